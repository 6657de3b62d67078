//! pacman of Arch.

use crate::resource::packages::installed_package::{InstalledPackage, PackageState};
use crate::resource::packages::repository_settings::{RepositoryFault, RepositorySettings};
use crate::resource::packages::tool_rules::ToolRules;

pub const RULES: ToolRules = ToolRules {
    family: "arch",
    database: "pacman",
    parse: parse_pacman,
    format_installed: |name, version| format!("{name}\t{version}\n"),
    has_short_versions: true,
    has_inner_star: true,
    upgrades_by_version: true,
    takes_source: false,
    purges: true,
    release_hold: "`IgnorePkg` in /etc/pacman.conf",
    settings: &["/etc/pacman"],
    key_path: |name, _| format!("/etc/pacman.d/keys/{name}.asc"),
    source_path: |_| "/etc/pacman.conf".to_owned(),
    shares_source_file: true,
    format_source,
    find_fault,
};

/// Reads lines of `name version`, separated by tabs.
fn parse_pacman(lines: &str) -> InstalledPackage {
    let mut package = InstalledPackage::default();
    for (_, version) in lines.lines().filter_map(|line| line.split_once('\t')) {
        package.state = PackageState::Installed;
        package.add_version(version);
    }
    package
}

fn format_source(settings: &RepositorySettings, name: &str, _key: &str) -> String {
    let mut lines = vec![format!("[{name}]")];
    let level = if settings.trusted { "Optional TrustAll" } else { "Required" };
    lines.push(format!("SigLevel = {level}"));
    lines.extend(settings.uris.iter().map(|uri| format!("Server = {uri}")));
    lines.extend(settings.mirrorlist.iter().map(|path| format!("Include = {path}")));
    let comment_sign = if settings.enabled { "" } else { "#" };
    lines.iter().map(|line| format!("{comment_sign}{line}\n")).collect()
}

fn find_fault(settings: &RepositorySettings) -> Option<RepositoryFault> {
    if settings.uris.is_empty() && settings.mirrorlist.is_none() {
        let expected = "expected an address such as `https://repo.example.com/$repo/$arch`";
        return Some(RepositoryFault { what: "`uris` is missing", expected });
    }
    settings.find_pgp_key_fault()
}
