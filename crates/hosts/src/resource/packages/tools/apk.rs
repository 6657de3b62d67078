//! apk of Alpine.

use crate::resource::packages::installed_package::{InstalledPackage, PackageState};
use crate::resource::packages::repository_settings::{RepositoryFault, RepositorySettings};
use crate::resource::packages::tool_rules::ToolRules;

pub const RULES: ToolRules = ToolRules {
    family: "alpine",
    database: "apk",
    parse: parse_apk,
    format_installed: |name, version| format!("{name}\t{version}\tnoarch\n"),
    has_short_versions: false,
    has_inner_star: false,
    upgrades_by_version: false,
    takes_source: false,
    purges: false,
    release_hold: "`/etc/apk/world`",
    settings: &["/etc/apk/"],
    key_path: |name, key_name| format!("/etc/apk/keys/{}", key_name.map_or(format!("{name}.rsa.pub"), str::to_owned)),
    source_path: |name| format!("/etc/apk/repositories.d/{name}.list"),
    shares_source_file: false,
    format_source,
    find_fault,
};

/// Reads lines of `name version arch`, separated by tabs, and a fourth field if a part of the package is broken.
fn parse_apk(lines: &str) -> InstalledPackage {
    let mut package = InstalledPackage::default();
    for line in lines.lines() {
        let fields: Vec<&str> = line.split('\t').collect();
        let [_, version, _, rest @ ..] = fields.as_slice() else { continue };
        package.state = rest.first().map_or(PackageState::Installed, |fault| PackageState::Broken((*fault).to_owned()));
        package.add_version(version);
    }
    package
}

/// One address a line. apk has no other way to disable a repository than a comment.
fn format_source(settings: &RepositorySettings, _name: &str, _key: &str) -> String {
    let comment_sign = if settings.enabled { "" } else { "#" };
    settings.uris.iter().map(|uri| format!("{comment_sign}{uri}\n")).collect()
}

fn find_fault(settings: &RepositorySettings) -> Option<RepositoryFault> {
    if settings.uris.is_empty() {
        let expected = "expected an address such as `https://dl-cdn.alpinelinux.org/alpine/v3.22/community`";
        return Some(RepositoryFault { what: "`uris` is missing", expected });
    }
    if settings.trusted {
        return Some(RepositoryFault {
            what: "`trusted` is not possible on Alpine: apk accepts unsigned packages from every repository or from none",
            expected: "expected a signed repository and its `key`",
        });
    }
    (!settings.key.as_ref()?.is_rsa()).then_some(RepositoryFault {
        what: "`key` is a PGP key, which apk cannot use",
        expected: "expected the text of an RSA key, which begins with `-----BEGIN PUBLIC KEY-----`",
    })
}
