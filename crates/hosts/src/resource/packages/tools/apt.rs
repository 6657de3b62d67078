//! apt, with the database of dpkg.

use crate::resource::packages::installed_package::{InstalledPackage, PackageState};
use crate::resource::packages::repository_settings::{RepositoryLack, RepositorySettings};
use crate::resource::packages::tool_rules::ToolRules;

pub const RULES: ToolRules = ToolRules {
    family: "debian",
    database: "apt",
    parse: parse_dpkg,
    format_installed: |name, version| format!("{name}\tinstall\tok\tinstalled\t{version}\tall\n"),
    has_short_versions: false,
    has_inner_star: true,
    upgrades_by_version: true,
    takes_source: true,
    purges: true,
    release_hold: "`apt-mark unhold`",
    settings: &["/etc/apt/"],
    key_path: |name, _| format!("/etc/apt/keyrings/{name}.asc"),
    source_path: |name| format!("/etc/apt/sources.list.d/{name}.sources"),
    shares_source_file: false,
    format_source,
    find_lack,
};

/// Reads lines of `name want eflag status version arch`, separated by tabs. If one architecture is broken, the package
/// is.
pub fn parse_dpkg(lines: &str) -> InstalledPackage {
    let mut out = InstalledPackage::default();
    for line in lines.lines() {
        let fields: Vec<&str> = line.split('\t').collect();
        let [_, want, flag, status, version, _] = fields.as_slice() else { continue };
        // A hold remains after its package was removed.
        out.held |= *want == "hold" && !["not-installed", "config-files"].contains(status);
        let state = match (*flag, *status) {
            (_, "not-installed") => continue,
            (_, "config-files") => PackageState::Leftovers,
            // The next run of dpkg processes triggers; the package itself is complete.
            ("ok", "installed" | "triggers-awaited" | "triggers-pending") => PackageState::Installed,
            (_, status) => PackageState::Broken(status.to_owned()),
        };
        if state != PackageState::Leftovers {
            out.add_version(version);
        }
        out.state = match (std::mem::take(&mut out.state), state) {
            (broken @ PackageState::Broken(_), _) => broken,
            (PackageState::Installed, PackageState::Leftovers) => PackageState::Installed,
            (_, state) => state,
        };
    }
    out
}

fn format_source(settings: &RepositorySettings, _name: &str, key: &str) -> String {
    let mut text = String::new();
    let mut line = |name: &str, words: &[String]| {
        if !words.is_empty() {
            text.push_str(&format!("{name}: {}\n", words.join(" ")));
        }
    };
    line("Types", &settings.types);
    line("URIs", &settings.uris);
    line("Suites", &settings.suites);
    line("Components", &settings.components);
    line("Architectures", &settings.architectures);
    if settings.key.is_some() {
        line("Signed-By", &[key.to_owned()]);
    }
    if settings.trusted {
        line("Trusted", &["yes".to_owned()]);
    }
    if !settings.enabled {
        line("Enabled", &["no".to_owned()]);
    }
    text
}

fn find_lack(settings: &RepositorySettings) -> Option<RepositoryLack> {
    let lack = RepositoryLack { what: "`suites` is missing", expected: "expected it for an apt repository" };
    settings.suites.is_empty().then_some(lack).or_else(|| settings.find_key_lack())
}
