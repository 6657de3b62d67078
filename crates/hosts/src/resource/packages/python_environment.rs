//! `python_environment`: a virtual environment of Python with packages that pip installs.

use crate::common_methods;
use crate::resource::fact_simulation::simulate_answer;
use crate::resource::files::{directory, other_writer, path};
use crate::resource::*;

pub const KIND: ResourceKind = ResourceKind {
    name: "python_environment",
    attributes: &["packages", "owner"],
    build,
    join: None,
    facts: &[("python_environment", &["state packages python"])],
    footprint: Footprint::of_tool,
    rollback: FileRollback::Never,
    removal: Some(RemovalRule {
        build: |id| build_absent(directory::KIND.name, id.name(), []),
        ..RemovalRule::by_ensure(RemovalTurn::Folders, RemovalGuard::Always("its program may keep data in it"))
    }),
    mount_order: MountOrder::ByPath,
};

#[derive(Debug)]
struct PythonEnvironment {
    common: CommonAttributes,
    packages: Vec<PythonPackage>,
    owner: String,
}

#[derive(Debug)]
struct PythonPackage {
    /// As given: `flask` or `flask[async]==3.0.3`.
    text: String,
    /// In the form in which pip compares names.
    name: String,
    version: Option<String>,
}

fn build(from: &ResourceAttributes<'_>) -> Result<Arc<dyn Resource>, Problem> {
    let path = from.absolute_path("path", from.name)?;
    if path.matches('/').count() < 2 {
        return Err(from.problem("a top-level folder cannot be an environment").expected("expected a deeper path"));
    }
    let packages = from.list("packages")?.unwrap_or_default().into_iter().map(|text| {
        parse_package(&text).ok_or_else(|| {
            from.problem(&format!("`packages` contains `{}`", text.escape_debug()))
                .expected("expected names of packages, such as `flask` or `flask==3.0.3`")
        })
    });
    let packages = packages.collect::<Result<_, _>>()?;
    let owner = from.account("owner")?.unwrap_or_else(|| "root".to_owned());
    Ok(Arc::new(PythonEnvironment { common: from.common(path)?, packages, owner }))
}

fn parse_package(text: &str) -> Option<PythonPackage> {
    let (name, version) = match text.split_once("==") {
        Some((name, version)) => (name, Some(version.to_owned())),
        None => (text, None),
    };
    let is_word = |word: &str, more: &str| {
        word.starts_with(|c: char| c.is_ascii_alphanumeric())
            && word.chars().all(|c| c.is_ascii_alphanumeric() || more.contains(c))
    };
    let plain = match name.split_once('[') {
        Some((plain, extras)) if is_word(extras.strip_suffix(']')?, "._-,") => plain,
        Some(_) => return None,
        None => name,
    };
    let is_valid = is_word(plain, "._-") && version.as_ref().is_none_or(|version| is_word(version, ".+!_-"));
    is_valid.then(|| PythonPackage { text: text.to_owned(), name: normalize_name(plain), version })
}

/// `Zope.Interface` and `zope_interface` are the same package.
fn normalize_name(name: &str) -> String {
    let words = name.split(['.', '_', '-']).filter(|word| !word.is_empty());
    words.collect::<Vec<_>>().join("-").to_ascii_lowercase()
}

/// `3.0` and `3.0.0` are the same version.
fn normalize_version(version: &str) -> &str {
    let mut version = version;
    while let Some(shorter) = version.strip_suffix(".0") {
        version = shorter;
    }
    version
}

impl Resource for PythonEnvironment {
    common_methods!("python_environment");

    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request()]
    }

    fn wanted(&self) -> PlainValue {
        let packages: PlainValue = self.packages.iter().map(|package| PlainValue::from(&package.text)).collect();
        PlainValue::from_iter([("packages", packages), ("owner", PlainValue::from(&self.owner))])
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let fields = facts.known_fields(&self.request()).map_err(|words| path::unknown_state_problem(self, &words))?;
        let state = fields.text("state").unwrap_or_default();
        if state == "other" {
            let what = format!("python_environment `{}`: the folder contains something else", self.name());
            return Err(
                path::add_place(self, Problem::new(what)).expected("expected a virtual environment, or nothing")
            );
        }
        let is_new = state != "present";
        let found = if is_new { Vec::new() } else { read_packages(fields) };
        let find = |name: &str| found.iter().find(|(known, _)| known == name).map(|(_, version)| version.clone());
        let is_missing = |package: &&PythonPackage| match (find(&package.name), &package.version) {
            (Some(found), Some(wanted)) => normalize_version(&found) != normalize_version(wanted),
            (found, _) => found.is_none(),
        };
        let missing: Vec<&PythonPackage> =
            self.packages.iter().filter(|package| force || is_missing(package)).collect();
        if !is_new && missing.is_empty() {
            return Ok(Vec::new());
        }
        let writer = other_writer::reject_other_writer(self, &self.owner, fields, effects)?;
        let has_python = fields.text("python").as_deref() == Some("yes");
        if !has_python && !effects.any_package() {
            let what = format!("python_environment `{}`: the node has no python3", self.name());
            return Err(path::add_place(self, Problem::new(what)).help("declare package(\"python3-venv\") before it"));
        }
        let mut diff = ResourceDiff::default();
        for package in &missing {
            let after = package.version.clone().unwrap_or_else(|| "installed".to_owned());
            diff = diff.attribute(&package.name, find(&package.name), Some(after));
        }
        let names: Vec<&str> = missing.iter().map(|package| package.text.as_str()).collect();
        let words = [self.name(), &self.owner].into_iter().chain(names.iter().copied());
        Ok(vec![ResourceChange {
            verb: if state == "absent" { OperationVerb::Create } else { OperationVerb::Change },
            title: match is_new {
                true => format!("make the Python environment {}", self.name()),
                false => format!("install {} in {}", names.join(", "), self.name()),
            },
            diff,
            action: OperationAction::call("python_install", words),
            judged_then: (!has_python).then(|| "python3 must come with a package".to_owned()).or(writer),
            brings: vec![Effect::Path(self.name().to_owned())],
            ..ResourceChange::default()
        }])
    }

    fn claim(&self) -> Option<(&str, PathClaim)> {
        Some((self.name(), PathClaim::Access))
    }

    fn simulate(&self, facts: &mut Facts) {
        simulate_answer(facts, &self.request(), &[], |fields| {
            let mut packages =
                if fields.text("state").as_deref() == Some("present") { read_packages(fields) } else { Vec::new() };
            for package in &self.packages {
                let version = package.version.clone().unwrap_or_else(|| "0".to_owned());
                match packages.iter_mut().find(|(name, _)| *name == package.name) {
                    Some((_, found)) if package.version.is_some() => *found = version,
                    Some(_) => {}
                    None => packages.push((package.name.clone(), version)),
                }
            }
            let lines: Vec<String> =
                packages.iter().map(|(name, version)| format!("{}-{version}", name.replace('-', "_"))).collect();
            fields.set("state", "present");
            fields.set("packages", lines.join("\n"));
        });
    }
}

impl PythonEnvironment {
    fn request(&self) -> FactRequest {
        FactRequest::new("python_environment", [self.name(), &self.owner])
    }
}

/// The name and the version of each installed package, from lines such as `zope_interface-7.2`.
fn read_packages(fields: &FactFields) -> Vec<(String, String)> {
    let lines = fields.text("packages").unwrap_or_default();
    let read = |line: &str| line.rsplit_once('-').map(|(name, version)| (normalize_name(name), version.to_owned()));
    lines.lines().filter_map(read).collect()
}
