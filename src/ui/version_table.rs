//! Formats the versions of modules, compared with the newest ones.

use super::{Paint, TextTable};
use suil_base::core::PlainValue;
use suil_base::core::plural::format_count;
use suil_terraform::graph::TerraformModuleOrigin;
use suil_terraform::versions::{PinKind, TerraformModuleVersion, VersionStatus};

/// The table of modules, and a summary line.
pub fn render(lags: &[TerraformModuleVersion], columns: Option<usize>, paint: Paint) -> String {
    let mut table = TextTable::new(["MODULE", "ASKED FOR", "NEWEST", "", "USED BY"]);
    for lag in lags {
        let pin = if lag.pin.is_empty() { "-" } else { &lag.pin };
        let standing = match lag.status {
            VersionStatus::Behind => format!("{} behind", lag.behind),
            _ => format_standing(lag).to_owned(),
        };
        let used = match lag.used_by.as_slice() {
            [one] => one.clone(),
            several => format_count(several.len(), "folder"),
        };
        let latest = lag.latest.clone().unwrap_or_else(|| "-".to_owned());
        table.row([lag.module.clone(), pin.to_owned(), latest, standing, used]);
    }
    let mut out = if lags.is_empty() { String::new() } else { table.render(columns, paint) + "\n" };
    let mut parts = Vec::new();
    let standings = [
        VersionStatus::Behind.word(),
        VersionStatus::Current.word(),
        VersionStatus::Unpinned.word(),
        PinKind::Tag.word(),
        PinKind::Branch.word(),
        PinKind::Commit.word(),
        VersionStatus::Unknown.word(),
        VersionStatus::NotLookedUp.word(),
        VersionStatus::Failed.word(),
    ];
    for standing in standings {
        match lags.iter().filter(|lag| format_standing(lag) == standing).count() {
            0 => {}
            n if parts.is_empty() => parts.push(format!("{} {standing}", format_count(n, "module"))),
            n => parts.push(format!("{n} {standing}")),
        }
    }
    if parts.is_empty() {
        parts.push("no modules from elsewhere".to_owned());
    }
    out.push_str(&format!("versions: {}\n", parts.join(", ")));
    out
}

/// The status of a module; for something that is not a version, its kind.
fn format_standing(lag: &TerraformModuleVersion) -> &'static str {
    match (lag.status, lag.named) {
        (VersionStatus::Unknown, Some(named)) => named.word(),
        (status, _) => status.word(),
    }
}

/// `{module, kind, pin, latest, behind, standing, named, used_by}`.
pub fn to_plain_value(lag: &TerraformModuleVersion) -> PlainValue {
    let kind = match lag.kind {
        TerraformModuleOrigin::Local => "local",
        TerraformModuleOrigin::Git => "git",
        TerraformModuleOrigin::Registry => "registry",
    };
    PlainValue::from_iter([
        ("module", PlainValue::from(&lag.module)),
        ("kind", PlainValue::from(kind)),
        ("pin", PlainValue::from(&lag.pin)),
        ("latest", PlainValue::from(lag.latest.clone())),
        ("behind", PlainValue::Int(i64::try_from(lag.behind).unwrap_or(i64::MAX))),
        ("standing", PlainValue::from(lag.status.word().replace(' ', "_"))),
        ("named", PlainValue::from(lag.named.map(|named| named.word().to_owned()))),
        ("used_by", lag.used_by.iter().map(PlainValue::from).collect()),
    ])
}
