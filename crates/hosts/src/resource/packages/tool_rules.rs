//! The rules in which the package tools of nodes differ.

use super::installed_package::InstalledPackage;
use super::repository_settings::{RepositoryFault, RepositorySettings};
use super::tools::{apk, apt, dnf, pacman, zypper};
use crate::resource::shared::PackageTool;

pub struct ToolRules {
    /// The family of systems that uses it.
    pub family: &'static str,
    /// The name of its database in a node's answer.
    pub database: &'static str,
    /// Reads the lines of that database for one package.
    pub parse: fn(&str) -> InstalledPackage,
    /// Formats the line of that database for a name and a version, to predict the state after an installation.
    pub format_installed: fn(&str, &str) -> String,
    /// True if a desired version may omit the epoch and the release: `1.1` for `4:1.1-1.el9`.
    pub has_short_versions: bool,
    /// True if a desired version may have `*` before its end.
    pub has_inner_star: bool,
    /// True if an upgrade names the new version. False for a tool that would then pin the package to it.
    pub upgrades_by_version: bool,
    /// True if it can install from a chosen repository or from a file.
    pub takes_source: bool,
    /// True if it can remove configuration files, too.
    pub purges: bool,
    /// The command or the file with which a user releases a held package.
    pub release_hold: &'static str,
    /// The prefixes of the configuration paths that decide which packages the tool finds.
    pub settings: &'static [&'static str],
    /// The path of a repository's key, from the repository's name and its `key_name`.
    pub key_path: fn(&str, Option<&str>) -> String,
    /// The path of the file that tells the tool about a repository, from the repository's name.
    pub source_path: fn(&str) -> String,
    /// True if all repositories are blocks of one file.
    pub shares_source_file: bool,
    /// The text of a repository, from its name and the path of its key.
    pub format_source: fn(&RepositorySettings, &str, &str) -> String,
    /// Says why the tool cannot use a repository as declared.
    pub find_fault: fn(&RepositorySettings) -> Option<RepositoryFault>,
}

impl PackageTool {
    /// True for a file in which a tool holds packages at their versions.
    pub fn is_pin_file(path: &str) -> bool {
        let starts = [
            "/etc/apt/preferences",
            "/etc/dnf/plugins/versionlock.list",
            "/etc/dnf/versionlock.toml",
            "/etc/zypp/locks",
        ];
        starts.iter().any(|start| path.starts_with(start))
    }

    pub const ALL: [PackageTool; 5] =
        [PackageTool::Apt, PackageTool::Dnf, PackageTool::Zypper, PackageTool::Apk, PackageTool::Pacman];

    pub fn rules(self) -> &'static ToolRules {
        match self {
            PackageTool::Apt => &apt::RULES,
            PackageTool::Dnf => &dnf::RULES,
            PackageTool::Zypper => &zypper::RULES,
            PackageTool::Apk => &apk::RULES,
            PackageTool::Pacman => &pacman::RULES,
        }
    }

    pub fn for_family(family: &str) -> Option<PackageTool> {
        PackageTool::ALL.into_iter().find(|tool| tool.rules().family == family)
    }

    /// The tool that changes the packages in this database. The family decides between several.
    pub fn for_database(database: &str, family: &str) -> Option<PackageTool> {
        let mut tools = PackageTool::for_family(family).into_iter().chain(PackageTool::ALL);
        tools.find(|tool| tool.rules().database == database)
    }
}
