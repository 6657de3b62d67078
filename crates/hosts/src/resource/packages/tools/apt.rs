//! apt, with the database of dpkg.

use crate::resource::packages::installed_package::{InstalledPackage, PackageState};
use crate::resource::packages::repository_settings::{RepositoryFault, RepositorySettings};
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
    find_fault,
};

/// Reads lines of `name want eflag status version arch`, separated by tabs. The package is broken if one architecture is.
pub fn parse_dpkg(lines: &str) -> InstalledPackage {
    let mut package = InstalledPackage::default();
    for line in lines.lines() {
        let fields: Vec<&str> = line.split('\t').collect();
        let [_, want, flag, status, version, _] = fields.as_slice() else { continue };
        // dpkg keeps a hold after its package was removed, but then it does not count.
        package.held |= *want == "hold" && !["not-installed", "config-files"].contains(status);
        let state = match (*flag, *status) {
            (_, "not-installed") => continue,
            (_, "config-files") => PackageState::Leftovers,
            // The next run of dpkg processes triggers; the package itself is complete.
            ("ok", "installed" | "triggers-awaited" | "triggers-pending") => PackageState::Installed,
            (_, status) => PackageState::Broken(status.to_owned()),
        };
        if state != PackageState::Leftovers {
            package.add_version(version);
        }
        // Combine it with the other architectures: broken wins over installed, and installed over leftovers.
        package.state = match (std::mem::take(&mut package.state), state) {
            (broken @ PackageState::Broken(_), _) => broken,
            (PackageState::Installed, PackageState::Leftovers) => PackageState::Installed,
            (_, state) => state,
        };
    }
    package
}

/// The text of a `.sources` file, without the fields that are empty.
fn format_source(settings: &RepositorySettings, _name: &str, key_path: &str) -> String {
    let fields = [
        ("Types", settings.types.join(" ")),
        ("URIs", settings.uris.join(" ")),
        ("Suites", settings.suites.join(" ")),
        ("Components", settings.components.join(" ")),
        ("Architectures", settings.architectures.join(" ")),
        ("Signed-By", if settings.key.is_some() { key_path } else { "" }.to_owned()),
        ("Trusted", if settings.trusted { "yes" } else { "" }.to_owned()),
        ("Enabled", if settings.enabled { "" } else { "no" }.to_owned()),
    ];
    fields.iter().filter(|(_, value)| !value.is_empty()).map(|(name, value)| format!("{name}: {value}\n")).collect()
}

fn find_fault(settings: &RepositorySettings) -> Option<RepositoryFault> {
    let fault = RepositoryFault { what: "`suites` is missing", expected: "expected it for an apt repository" };
    settings.suites.is_empty().then_some(fault).or_else(|| settings.find_pgp_key_fault())
}
