//! The packages of a `python_environment`: those that are wanted, and those that are installed.

use crate::resource::shared::*;
use indexmap::IndexMap;
use lazy_regex::regex_captures;
use pep440_rs::{Version, VersionSpecifiers};

#[derive(Debug)]
pub struct PythonPackage {
    /// As given: `flask`, `flask[async]==3.0.3` or `flask>=3,<4`. Spaces are removed.
    pub text: String,
    /// In the form in which pip compares names.
    pub name: String,
    /// Empty if any version will do.
    versions: VersionSpecifiers,
    /// The optional features in brackets, such as `async`. Each may need further packages.
    pub extras: Vec<String>,
}

impl AttributeValue for Vec<PythonPackage> {
    const TYPE: AttributeType = AttributeType::Texts;
    const DEFAULT: AttributeDefault = AttributeDefault::Nothing;
    const EMPTY: Option<Self> = Some(Vec::new());

    fn read(given: &GivenAttribute<'_>) -> Result<Self, Problem> {
        let expected = "expected names of packages, such as `flask`, `flask==3.0.3` or `flask>=3,<4`";
        let refuse = |text: &str| given.problem(&format!("contains `{}`", text.escape_debug())).expected(expected);
        given.list()?.iter().map(|text| parse_package(text).ok_or_else(|| refuse(text))).collect()
    }
}

fn parse_package(text: &str) -> Option<PythonPackage> {
    let (name, versions) = text.split_at(text.find(['=', '<', '>', '~', '!']).unwrap_or(text.len()));
    let (name, versions) = (name.trim_end_matches(' '), versions.replace(' ', ""));
    let text = format!("{name}{versions}");
    if versions.contains(char::is_whitespace) {
        return None;
    }
    let versions = versions.parse().ok()?;

    let (_, name, extras) =
        regex_captures!(r"^([A-Za-z0-9][A-Za-z0-9._-]*)(?:\[([A-Za-z0-9][A-Za-z0-9._,-]*)\])?$", name)?;
    let extras = extras.split(',').filter(|extra| !extra.is_empty()).map(normalize_name).collect();
    Some(PythonPackage { text, name: normalize_name(name), versions, extras })
}

/// `Zope.Interface` and `zope_interface` are the same package.
fn normalize_name(name: &str) -> String {
    let words = name.split(['.', '_', '-']).filter(|word| !word.is_empty());
    words.collect::<Vec<_>>().join("-").to_ascii_lowercase()
}

impl PythonPackage {
    pub fn accepts(&self, version: &str) -> bool {
        self.versions.is_empty() || version.parse::<Version>().is_ok_and(|version| self.versions.contains(&version))
    }

    /// `3.0.3`, `>=3, <4` or `installed`.
    pub fn describe_versions(&self) -> String {
        non_empty(&self.versions.to_string()).unwrap_or("installed").trim_start_matches('=').to_owned()
    }

    /// Returns a version that pip could choose, to predict the state after an installation: a bound itself, or a
    /// version just above it.
    pub fn find_example_version(&self) -> String {
        let bounds = self.versions.iter().map(|bound| bound.version());
        let mut near = bounds.flat_map(|bound| [bound.to_string(), format!("{}.0.0.1", bound.only_release())]);
        near.find(|version| self.accepts(version)).unwrap_or_else(|| "0".to_owned())
    }

    /// Returns the package in `line`, if an extra of this package needs it on every system. A line is the folder of a package and
    /// its requirement: `web-1.0.dist-info/METADATA:Requires-Dist: psycopg>=3; extra == "pg"`.
    pub fn find_extra_package(&self, line: &str) -> Option<String> {
        let (folder, rest) = line.split_once(".dist-info/METADATA:Requires-Dist:")?;
        let (name, _) = folder.rsplit('/').next()?.rsplit_once('-')?;
        let (needed, condition) = rest.split_once(';')?;
        let extra = condition.trim().strip_prefix("extra")?.trim_matches([' ', '=', '"', '\'']);
        let needed = needed.trim().split(|c: char| !c.is_ascii_alphanumeric() && !"._-".contains(c)).next()?;

        let is_meant = normalize_name(name) == self.name && self.extras.contains(&normalize_name(extra));
        is_meant.then(|| normalize_name(needed))
    }
}

/// The version of each installed package, by its normal name.
pub type InstalledVersions = IndexMap<String, String>;

/// Reads the names of folders such as `zope_interface-7.2`. If a package has several, the first one is used.
pub fn parse_installed(folders: &[String]) -> InstalledVersions {
    let mut versions = InstalledVersions::new();
    for (name, version) in folders.iter().filter_map(|folder| folder.rsplit_once('-')) {
        versions.entry(normalize_name(name)).or_insert(version.to_owned());
    }
    versions
}
