//! `python_environment`: a virtual environment of Python with packages that pip installs.

use super::python_package::{InstalledVersions, PythonPackage, parse_installed};
use crate::impl_declared;
use crate::resource::files::{directory, other_writer};
use crate::resource::shared::*;
use suil_base::core::shell;

pub const KIND: ResourceKind = ResourceKind {
    name: "python_environment",
    purpose: "Creates a virtual environment and installs packages with pip.",
    naming: ResourceNaming { placeholder: "PATH", meaning: "the absolute path of the environment's folder" },
    attributes: PythonAttributes::TABLE,
    build,
    join: None,
    footprint: Footprint::of_tool,
    tools: &["awk", "find"],
    failure: FailedChange::Partial,
    undo: UndoRule::ByChange("the packages of pip stay as they are"),
    removal: Some(RemovalRule {
        build: |id| build_absent(directory::KIND.name, id.name(), []),
        ..RemovalRule::by_ensure(RemovalTurn::Folders, RemovalGuard::Always("its program may keep data in it"))
    }),
    mount_order: MountOrder::ByPath,
};

#[derive(Debug, Attributes, Wanted)]
struct PythonAttributes {
    /// The packages in pip's notation, such as `flask==3.0.3`.
    #[attribute(not_wanted)]
    packages: Vec<PythonPackage>,
    /// The absolute path of a `requirements.txt` on the node.
    #[attribute(read = GivenAttribute::path)]
    requirements: Option<String>,
    /// The user who owns the folder and runs pip.
    #[attribute(default = "root", read = GivenAttribute::account)]
    owner: String,
}

#[derive(Fields)]
struct EnvironmentFact {
    state: EnvironmentState,
    /// The folder of each installed package, as `NAME-VERSION`.
    packages: Vec<String>,
    /// True if the node has python3.
    python: bool,
    /// `NAME:NUMBER`; empty if the folder is missing.
    owner: String,
    /// A sentence about a user other than the owner who can write to the environment; empty if nobody can.
    writer: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, Choice)]
enum EnvironmentState {
    /// The environment's Python is gone, for example after an upgrade.
    Broken,
    Absent,
    Present,
    /// The folder contains something else.
    Other,
}

#[derive(Default, Fields)]
struct ExtrasFact {
    /// The requirements of the installed packages that depend on an *extra*, such as `async` in `flask[async]`.
    lines: Vec<String>,
}

#[derive(Fields)]
struct RequirementsFact {
    state: RequirementsState,
    /// The file, and the files that it includes.
    files: Vec<String>,
}

#[derive(Clone, Copy, Choice)]
enum RequirementsState {
    Outdated,
    Missing,
    Installed,
}

#[derive(Debug)]
struct PythonEnvironment {
    common: CommonAttributes,
    attributes: PythonAttributes,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let path = from.absolute_path("path", from.name)?;
    if path.matches('/').count() < 2 {
        return Err(from.problem("a top-level folder cannot be an environment").expected("expected a deeper path"));
    }
    Ok(Arc::new(PythonEnvironment { attributes: PythonAttributes::read(from)?, common: from.common(path)? }))
}

impl_declared!(PythonEnvironment, KIND.name);

impl Resource for PythonEnvironment {
    fn requests(&self) -> Vec<FactRequest> {
        let has_extras = self.attributes.packages.iter().any(|package| !package.extras.is_empty());
        let mut requests = vec![self.request()];
        requests.extend(has_extras.then(|| self.request_extras()));
        requests.extend(self.request_requirements());
        requests
    }

    fn wanted(&self) -> PlainValue {
        let mut wanted = self.attributes.to_wanted();
        wanted.set("packages", PlainValue::from_iter(self.list_packages().map(PlainValue::from)));
        wanted
    }

    fn wanted_path(&self) -> WantedPath {
        WantedPath { owner: Some(self.attributes.owner.clone()), ..WantedPath::default() }
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let fact: EnvironmentFact = facts.require(self, &self.request())?;
        if fact.state == EnvironmentState::Other {
            let problem = self.problem("the folder contains something else");
            return Err(problem.expected("expected a virtual environment, or nothing"));
        }

        let PythonAttributes { requirements, owner, .. } = &self.attributes;
        // A broken environment is made anew too.
        let is_new = fact.state != EnvironmentState::Present;
        let (mut missing, diff) = self.compare_packages(&fact.read_versions(), facts, force);
        missing.extend(self.find_outdated_requirements(facts, effects)?);
        let other_owner = fact.find_other_owner(owner);
        if !is_new && missing.is_empty() && other_owner.is_none() {
            return Ok(Vec::new());
        }

        let mut change = ResourceChange {
            title: match is_new {
                true => format!("make the Python environment {}", self.name()),
                false if missing.is_empty() => format!("set owner of the Python environment {}", self.name()),
                false => format!("install {} in {}", missing.join(", "), self.name()),
            },
            diff,
            action: self.build_action(),
            brings: vec![Effect::Path(self.name().to_owned()), Effect::Filled(self.name().to_owned())],
            ..ResourceChange::default()
        };
        if fact.state == EnvironmentState::Absent {
            change.verb = OperationVerb::Create;
            change.undo = Undo::leaves(self.name().to_owned(), "a Python environment may hold data");
        }
        if is_new && requirements.is_some() {
            change.diff.add("requirements", None, requirements.as_deref());
        }
        if other_owner.is_some() {
            change.diff.add("owner", other_owner, Some(owner));
            change.action.surround(&format!("give_folder {}\n", shell::join([owner.as_str(), self.name()])), "");
        }

        // Root must not run code that another user can change. If the environment gets a new owner other than root, the
        // node checks this after the change.
        let is_for_root = ["root", "0"].contains(&owner.as_str());
        if other_owner.is_none() || is_for_root {
            let writer = fact.writer.as_deref().unwrap_or_default();
            change.judged_then = other_writer::check_other_writer(self, owner, writer, effects)?;
        }
        if !fact.python {
            if !effects.any_package() {
                let help = "declare package(\"python3-venv\") before it";
                return Err(self.problem("the node has no python3").help(help));
            }
            // A change has room for one note in the plan, so this replaces any note about another writer.
            change.judged_then = Some(ChangeNote::Precondition("python3 must come with a package".to_owned()));
        }
        Ok(vec![change])
    }

    fn claim(&self) -> Option<(&str, PathClaim)> {
        Some((self.name(), PathClaim::Access))
    }

    fn simulate(&self, facts: &mut Facts) {
        facts.simulate(&self.request(), |fact: &mut EnvironmentFact| {
            let mut versions = fact.read_versions();
            for package in &self.attributes.packages {
                if !versions.get(&package.name).is_some_and(|version| package.accepts(version)) {
                    versions.insert(package.name.clone(), package.find_example_version());
                }
            }

            let folders = versions.iter().map(|(name, version)| format!("{}-{version}", name.replace('-', "_")));
            fact.packages = folders.collect();
            fact.state = EnvironmentState::Present;
            fact.owner = self.attributes.owner.clone();
        });

        // Without this answer, no package of an extra counts as missing.
        facts.answers.remove(&self.request_extras());
        if let Some(request) = self.request_requirements() {
            facts.simulate(&request, |fact: &mut RequirementsFact| fact.state = RequirementsState::Installed);
        }
    }
}

impl EnvironmentFact {
    fn read_versions(&self) -> InstalledVersions {
        parse_installed(if self.state == EnvironmentState::Present { &self.packages } else { &[] })
    }

    /// The name of the folder's owner, unless `wanted` is the name or the number of that user.
    fn find_other_owner(&self, wanted: &str) -> Option<&str> {
        let mut name_and_number = non_empty(&self.owner)?.split(':');
        let is_other = self.state != EnvironmentState::Absent && name_and_number.clone().all(|owner| owner != wanted);
        if is_other { name_and_number.next() } else { None }
    }
}

impl PythonEnvironment {
    fn request(&self) -> FactRequest {
        FactRequest::typed::<EnvironmentFact>(KIND.name, [self.name(), &self.attributes.owner])
    }

    fn request_extras(&self) -> FactRequest {
        FactRequest::typed::<ExtrasFact>("python_extras", [self.name()])
    }

    fn request_requirements(&self) -> Option<FactRequest> {
        let file = self.attributes.requirements.as_deref()?;
        Some(FactRequest::typed::<RequirementsFact>("python_requirements", [self.name(), file]))
    }

    fn list_packages(&self) -> impl Iterator<Item = &str> {
        self.attributes.packages.iter().map(|package| package.text.as_str())
    }

    /// Returns the packages that pip must install, and their differences.
    fn compare_packages(&self, versions: &InstalledVersions, facts: &Facts, force: bool) -> (Vec<&str>, ResourceDiff) {
        let extras: ExtrasFact = facts.read(&self.request_extras()).unwrap_or_default();

        let (mut missing, mut diff) = (Vec::new(), ResourceDiff::default());
        for package in &self.attributes.packages {
            let installed = versions.get(&package.name).map(String::as_str);
            let mut packages_of_extras = extras.lines.iter().filter_map(|line| package.find_extra_package(line));

            let mut after = package.describe_versions();
            if packages_of_extras.any(|name| !versions.contains_key(&name)) {
                after += &format!(", with {}", package.extras.join(", "));
            } else if !force && installed.is_some_and(|version| package.accepts(version)) {
                continue;
            }
            missing.push(package.text.as_str());
            diff.add(&package.name, installed, Some(&after));
        }
        (missing, diff)
    }

    /// Returns the file of the requirements if pip must read it. An earlier operation may write it, or a file that it includes.
    fn find_outdated_requirements(&self, facts: &Facts, effects: &PlannedEffects) -> Result<Option<&str>, Problem> {
        let Some((file, request)) = self.attributes.requirements.as_deref().zip(self.request_requirements()) else {
            return Ok(None);
        };
        let fact: RequirementsFact = facts.require(self, &request)?;

        let changed_paths: Vec<String> = effects.changed.iter().flat_map(|id| id.footprint().paths).collect();
        let is_rewritten = fact.files.iter().any(|file| effects.is_filled(file) || changed_paths.contains(file))
            || self.common.needs.iter().any(|need| effects.changed.contains(need));

        match fact.state {
            RequirementsState::Installed if !is_rewritten => Ok(None),
            RequirementsState::Missing if !is_rewritten && !effects.may_have_side_effects => Err(self
                .problem(&format!("the node has no {file}"))
                .help("declare the file or its checkout before the environment")),
            _ => Ok(Some(file)),
        }
    }

    /// pip gets all declared packages. With only the missing ones, it could change the version of another package.
    fn build_action(&self) -> OperationAction {
        let PythonAttributes { requirements, owner, .. } = &self.attributes;
        let function = if requirements.is_some() { "python_install_requirements" } else { "python_install" };
        let arguments = requirements.as_deref().into_iter().chain([self.name(), owner]);
        OperationAction::call(function, arguments.chain(self.list_packages()))
    }
}
