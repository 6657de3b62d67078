//! The state of a package on a node.

use super::package::request_package;
use crate::resource::shared::{Choice, Facts, Fields, PackageTool};
use suil_base::core::glob_matcher;

#[derive(Default, Fields)]
pub(super) struct PackageFact {
    /// The name of the package database: `apt`, `rpm`, `apk` or `pacman`.
    tool: String,
    /// The database's lines about the package.
    pub lines: String,
    /// The packages that provide a virtual name, separated by spaces.
    provided_by: String,
    /// Whether the package is held at its version. Only set for tools whose `lines` do not show it.
    held: Option<bool>,
    /// Whether the package is installed, and whether only as a dependency. Only set for apt and pacman.
    #[field(name = "there")]
    pub presence: Option<Presence>,
}

#[derive(Clone, Copy, PartialEq, Eq, Choice)]
pub(super) enum Presence {
    No,
    Yes,
    Dependency,
}

impl PackageFact {
    /// The answer of a node that lacks the package.
    pub fn of_family(family: &str) -> PackageFact {
        let tool = PackageTool::for_family(family).unwrap_or_default().rules().database.to_owned();
        PackageFact { tool, ..PackageFact::default() }
    }
}

/// The state of a package on a node.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub enum PackageState {
    #[default]
    Absent,
    /// Removed, but its configuration files still exist (dpkg only).
    Leftovers,
    Installed,
    /// The state in dpkg's words: `half-configured`, `half-installed`, …
    Broken(String),
}

/// One package, with all its installed versions and architectures.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct InstalledPackage {
    pub tool: PackageTool,
    pub state: PackageState,
    pub versions: Vec<String>,
    pub held: bool,
    /// The packages that provide a virtual name.
    pub provided_by: Vec<String>,
    /// True if it was installed as a dependency, so that the tool may remove it with the other package (apt and pacman).
    pub is_dependency: bool,
}

impl InstalledPackage {
    /// Fails with the node's message if the state is unknown.
    pub fn find(name: &str, facts: &Facts) -> Result<InstalledPackage, String> {
        InstalledPackage::read(&facts.read(&request_package(name))?, &facts.family)
    }

    /// Fails if the answer names an unknown package tool, or none.
    pub(super) fn read(fact: &PackageFact, family: &str) -> Result<InstalledPackage, String> {
        let tool = PackageTool::for_database(&fact.tool, family);
        let tool = tool.ok_or_else(|| format!("the node answered with the package tool `{}`", fact.tool))?;

        let mut installed = (tool.rules().parse)(&fact.lines);
        installed.tool = tool;
        installed.held |= fact.held == Some(true) && !installed.versions.is_empty();
        installed.provided_by = fact.provided_by.split_whitespace().map(str::to_owned).collect();
        installed.is_dependency = fact.presence == Some(Presence::Dependency);
        Ok(installed)
    }

    pub fn add_version(&mut self, version: &str) {
        if !version.is_empty() && !self.versions.iter().any(|known| known == version) {
            self.versions.push(version.to_owned());
        }
    }

    /// The versions as a diff shows them.
    pub fn describe(&self) -> Option<String> {
        match &self.state {
            PackageState::Absent => None,
            PackageState::Leftovers => Some("configuration files only".to_owned()),
            PackageState::Installed => Some(self.versions.join(", ")),
            PackageState::Broken(words) => Some(format!("{words}, needs repair")),
        }
    }
}

/// True if `installed` is the `wanted` version, in which `*` matches any text. Some tools allow `1.1` for `4:1.1-1.el9`.
pub fn version_fits(tool: PackageTool, wanted: &str, installed: &str) -> bool {
    let pattern = Vec::from_iter(wanted.chars());
    let fits =
        |version: &str| glob_matcher::matches_items(&pattern, version.chars(), |c| *c == '*', |c, other| *c == other);

    // A full version is `EPOCH:VERSION-RELEASE`.
    let without_epoch = installed.split_once(':').map_or(installed, |(_, version)| version);
    let without_release = without_epoch.rsplit_once('-').map_or(without_epoch, |(version, _)| version);
    let fits_short_form = fits(without_epoch) || fits(without_release);
    fits(installed) || (tool.rules().has_short_versions && fits_short_form)
}

#[cfg(test)]
mod tests {
    use super::super::tools::{apt::parse_dpkg, dnf::parse_rpm};
    use super::*;
    use std::path::PathBuf;
    use suil_base::core::PlainValue;

    fn case(name: &str) -> String {
        let folder = PathBuf::from("../../tests/cases/open/O02-package-queries");
        std::fs::read_to_string(folder.join(name)).expect("the case is there")
    }

    /// The lines for a name, as `facts_package` selects them.
    fn lines_of(text: &str, name: &str) -> String {
        let picked = text.lines().filter(|line| {
            let first = line.split('\t').next().unwrap_or_default();
            line.contains('\t') && (first == name || first.starts_with(&format!("{name}:")))
        });
        picked.map(|line| format!("{line}\n")).collect()
    }

    #[test]
    fn recorded_answers_of_dpkg_count_as_the_case_says() {
        let expect = PlainValue::from_json(&case("expect.json")).expect("json");
        let text = case("input/dpkg-query.txt");
        let names = expect.get_path(&["installed"]).and_then(PlainValue::as_map).expect("names");
        assert!(names.len() > 10);
        let mut held = Vec::new();
        for (name, want) in names {
            let found = parse_dpkg(&lines_of(&text, name));
            let shown = match found.state {
                PackageState::Installed => PlainValue::Bool(true),
                PackageState::Broken(_) => PlainValue::from("broken"),
                PackageState::Absent | PackageState::Leftovers => PlainValue::Bool(false),
            };
            assert_eq!(&shown, want, "{name}");
            if found.held {
                held.push(PlainValue::from(name));
            }
        }
        assert_eq!(expect.get("held").and_then(PlainValue::as_list), Some(held.as_slice()));
        assert_eq!(parse_dpkg(&lines_of(&text, "git")).versions, ["1:2.39.2-1.1"]);
        assert_eq!(parse_dpkg(&lines_of(&text, "nginx")).state, PackageState::Leftovers);
        assert_eq!(
            parse_dpkg(&lines_of(&text, "postgresql-15")).describe().as_deref(),
            Some("half-configured, needs repair")
        );
        assert_eq!(parse_dpkg(&lines_of(&text, "libc6")).versions, ["2.36-9"], "both architectures are of one version");
    }

    #[test]
    fn recorded_answers_of_rpm_keep_every_version_and_no_words() {
        let text = case("input/rpm-q.txt");
        let kernel = parse_rpm(&lines_of(&text, "kernel-core"));
        assert_eq!(kernel.versions, ["5.14.0-427.13.1.el9_4", "5.14.0-427.20.1.el9_4"]);
        let perl = lines_of(&text, "perl-libs");
        assert_eq!(perl.lines().count(), 2);
        assert_eq!(parse_rpm(&perl).versions, ["4:5.32.1-481.el9"]);
        assert_eq!(parse_rpm(&lines_of(&text, "gpg-pubkey")).state, PackageState::Absent);
        let words: String = text.lines().filter(|line| !line.contains('\t')).map(|line| format!("{line}\n")).collect();
        assert!(words.contains("nosuch") && words.contains("nginx"));
        assert_eq!(parse_rpm(&words).state, PackageState::Absent);
    }

    #[test]
    fn a_wanted_version_fits_by_star_and_for_rpm_without_release() {
        for (tool, wanted, found, fits) in [
            ("apt", "1.1", "1.1", true),
            ("apt", "1.1", "1.1-1", false),
            ("apt", "1.1*", "1.1-1", true),
            ("apt", "1:2.*-1", "1:2.39-1", true),
            ("apt", "1.*.3*5", "1.2.3.4.5", true),
            ("apt", "1.*.3*5", "1.2.3.4.6", false),
            ("apt", "*", "1.1", true),
            ("rpm", "1.1", "1.1-1.el9", true),
            ("rpm", "1.1-1.el9", "4:1.1-1.el9", true),
            ("rpm", "1", "1.1-1.el9", false),
            ("apk", "1.1-r0", "1.1-r0", true),
            ("pacman", "1.1", "2:1.1-3", true),
        ] {
            assert_eq!(
                version_fits(PackageTool::for_database(tool, "").expect("a tool"), wanted, found),
                fits,
                "{tool} {wanted} {found}"
            );
        }
    }
}
