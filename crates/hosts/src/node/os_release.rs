//! Finds the operating system of a node from its os-release. The file is parsed, never run by a shell.

use std::collections::BTreeMap;
use suil_base::core::{CollectMap, PlainValue};

/// The release of a system: its major version, or that it has none.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SystemRelease {
    Number(i64),
    /// A rolling or unversioned system: Arch, Tumbleweed, Debian testing and sid.
    Rolling,
}

impl From<SystemRelease> for PlainValue {
    fn from(release: SystemRelease) -> PlainValue {
        match release {
            SystemRelease::Number(n) => PlainValue::Int(n),
            SystemRelease::Rolling => PlainValue::from("rolling"),
        }
    }
}

impl std::fmt::Display for SystemRelease {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            SystemRelease::Number(n) => write!(f, "{n}"),
            SystemRelease::Rolling => f.write_str("rolling"),
        }
    }
}

const FAMILIES: &[(&str, &[&str])] = &[
    ("debian", &["debian", "ubuntu", "raspbian", "devuan", "linuxmint"]),
    ("redhat", &["rhel", "fedora", "centos", "rocky", "almalinux", "ol", "amzn"]),
    ("suse", &["suse", "opensuse", "opensuse-leap", "opensuse-tumbleweed", "sles", "sled"]),
    ("alpine", &["alpine", "postmarketos"]),
    ("arch", &["arch", "archlinux", "archarm", "manjaro"]),
];

/// Returns the family of a system by its `ID`, then by each word of `ID_LIKE` in order.
pub fn find_family(id: &str, like: &str) -> Option<&'static str> {
    let named = |word: &str| FAMILIES.iter().find(|(_, ids)| ids.contains(&word)).map(|(family, _)| *family);
    named(id).or_else(|| like.split_whitespace().find_map(named))
}

/// The family, release and `ID` in the text of an os-release; `None` if the system is of no known family.
pub fn identify_system(os_release: &str) -> Option<(&'static str, SystemRelease, String)> {
    let values = parse_assignments(os_release.as_bytes());
    let value = |name: &str| values.get(name).map(String::as_str).unwrap_or_default();
    let id = value("ID");
    let family = find_family(id, value("ID_LIKE"))?;
    Some((family, find_release(family, &values), id.to_owned()))
}

/// The names of the families, for messages.
pub(super) fn list_families() -> String {
    FAMILIES.iter().map(|(family, _)| format!("`{family}`")).collect::<Vec<_>>().join(", ")
}

/// The releases of Debian and Ubuntu by their code names, and those of Debian by the names of Devuan.
const CODE_NAMES: &[(i64, &[&str])] = &[
    (11, &["bullseye", "chimaera"]),
    (12, &["bookworm", "daedalus"]),
    (13, &["trixie", "excalibur"]),
    (18, &["bionic"]),
    (20, &["focal"]),
    (22, &["jammy"]),
    (24, &["noble"]),
    (26, &["resolute"]),
];

/// Returns the release. A relative of Debian or Ubuntu has that of its base, whatever its own number is.
pub(super) fn find_release(family: &str, values: &BTreeMap<String, String>) -> SystemRelease {
    let value = |name: &str| values.get(name).map(String::as_str).unwrap_or_default();
    let is_relative = family == "debian" && !["debian", "ubuntu"].contains(&value("ID"));
    let find = |key| CODE_NAMES.iter().find(|(_, names)| is_relative && names.contains(&value(key)));
    match ["UBUNTU_CODENAME", "DEBIAN_CODENAME", "VERSION_CODENAME"].into_iter().find_map(find) {
        Some((release, _)) => SystemRelease::Number(*release),
        None => parse_release(family, value("ID"), value("VERSION_ID")),
    }
}

/// Returns the major number of `VERSION_ID`. Rolling systems may have a date there.
fn parse_release(family: &str, id: &str, version: &str) -> SystemRelease {
    if family == "arch" || id == "opensuse-tumbleweed" {
        return SystemRelease::Rolling;
    }
    let major: String = version.chars().take_while(char::is_ascii_digit).collect();
    major.parse().map_or(SystemRelease::Rolling, SystemRelease::Number)
}

/// Reads the assignments of an os-release as a shell would, with comments, quotes and escapes. The last assignment of a
/// name wins.
pub(super) fn parse_assignments(bytes: &[u8]) -> BTreeMap<String, String> {
    let text = String::from_utf8_lossy(bytes);
    text.lines().filter_map(parse_assignment).collect_map()
}

fn parse_assignment(line: &str) -> Option<(String, String)> {
    let line = line.trim_end().trim_start();
    let (key, value) = line.split_once('=')?;
    let good = |c: char| c.is_ascii_uppercase() || c.is_ascii_digit() || c == '_';
    (!key.is_empty() && key.chars().all(good)).then(|| (key.to_owned(), unquote_value(value)))
}

fn unquote_value(value: &str) -> String {
    let mut out = String::new();
    let mut quote = None;
    let mut chars = value.chars();
    while let Some(c) = chars.next() {
        match (quote, c) {
            (None, '"' | '\'') => quote = Some(c),
            (Some(open), _) if c == open => quote = None,
            (Some('\''), _) => out.push(c),
            (None, '\\') => out.extend(chars.next()),
            (Some(_), '\\') => match chars.next() {
                Some(next @ ('"' | '$' | '`' | '\\')) => out.push(next),
                Some(next) => out.extend(['\\', next]),
                None => out.push('\\'),
            },
            // Unquoted text ends at white space.
            (None, c) if c.is_whitespace() => break,
            _ => out.push(c),
        }
    }
    out
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_relative_has_the_release_of_its_base() {
        for (text, release) in [
            ("ID=linuxmint\nVERSION_ID=22\nVERSION_CODENAME=wilma\nUBUNTU_CODENAME=noble", 24),
            ("ID=linuxmint\nVERSION_ID=6\nVERSION_CODENAME=faye\nDEBIAN_CODENAME=bookworm", 12),
            ("ID=devuan\nVERSION_ID=5\nVERSION_CODENAME=daedalus", 12),
            ("ID=ubuntu\nVERSION_ID=25.10\nUBUNTU_CODENAME=questing", 25),
        ] {
            assert_eq!(super::identify_system(text).expect("a system").1, super::SystemRelease::Number(release));
        }
    }
}
