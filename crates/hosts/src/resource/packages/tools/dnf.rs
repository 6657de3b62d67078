//! dnf, with the database of rpm.

use crate::resource::packages::installed_package::{InstalledPackage, PackageState};
use crate::resource::packages::repository_settings::RepositorySettings;
use crate::resource::packages::tool_rules::ToolRules;

pub const RULES: ToolRules = ToolRules {
    family: "redhat",
    database: "rpm",
    parse: parse_rpm,
    format_installed,
    has_short_versions: true,
    has_inner_star: true,
    upgrades_by_version: true,
    takes_source: true,
    purges: false,
    release_hold: "`dnf versionlock delete`",
    settings: &["/etc/yum", "/etc/dnf/", "/etc/pki/"],
    key_path: |name, _| format!("/etc/pki/rpm-gpg/RPM-GPG-KEY-{name}"),
    source_path: |name| format!("/etc/yum.repos.d/{name}.repo"),
    shares_source_file: false,
    format_source,
    find_fault: RepositorySettings::find_pgp_key_fault,
};

/// Reads lines of `name epoch version release arch`, separated by tabs, optionally after the mark `=` and a tab. Messages of rpm,
/// such as "package x is not installed", have no tabs and are ignored.
pub fn parse_rpm(lines: &str) -> InstalledPackage {
    let mut package = InstalledPackage::default();
    for line in lines.lines() {
        let fields: Vec<&str> = line.strip_prefix("=\t").unwrap_or(line).split('\t').collect();
        let [name, epoch, version, release, _] = fields.as_slice() else { continue };
        // The database contains imported keys as packages with this name.
        if *name == "gpg-pubkey" {
            continue;
        }
        package.state = PackageState::Installed;
        match *epoch {
            "0" => package.add_version(&format!("{version}-{release}")),
            epoch => package.add_version(&format!("{epoch}:{version}-{release}")),
        }
    }
    package
}

/// The line that [`parse_rpm`] would read after an installation.
fn format_installed(name: &str, version: &str) -> String {
    let (epoch, rest) = version.split_once(':').unwrap_or(("0", version));
    let (version, release) = rest.split_once('-').unwrap_or((rest, "1"));
    format!("=\t{name}\t{epoch}\t{version}\t{release}\tnoarch\n")
}

fn format_source(settings: &RepositorySettings, name: &str, key_path: &str) -> String {
    let mut text = format!("[{name}]\nname={}\n", settings.description.as_deref().unwrap_or(name));
    if !settings.uris.is_empty() {
        text.push_str(&format!("baseurl={}\n", settings.uris.join("\n        ")));
    }
    text.extend(settings.metalink.iter().map(|address| format!("metalink={address}\n")));
    text.extend(settings.mirrorlist.iter().map(|address| format!("mirrorlist={address}\n")));
    text.push_str(&format!("enabled={}\n", u8::from(settings.enabled)));
    text.push_str(&format!("gpgcheck={}\n", u8::from(!settings.trusted)));
    if settings.key.is_some() {
        text.push_str(&format!("gpgkey=file://{key_path}\n"));
    }
    text
}
