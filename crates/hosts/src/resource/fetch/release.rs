//! `release`: a copy of a program's source that is built and migrated. Each version gets a new folder, so nothing changes the
//! release that is serving. A `link` with the attribute `release` switches to it.

use super::checkout;
use crate::impl_declared;
use crate::resource::commands::command_settings::{CommandEnvironment, read_timeout, read_user};
use crate::resource::commands::script_failures::prepare_script;
use crate::resource::shared::facts::job_user::{check_job_user, request_account};
use crate::resource::shared::*;
use std::time::Duration;
use suil_base::core::{digest, shell};

pub const KIND: ResourceKind = ResourceKind {
    name: "release",
    purpose: "Builds each version of an application in a new folder.",
    naming: ResourceNaming { placeholder: "PATH", meaning: "the absolute path of the folder that holds the releases" },
    attributes: ReleaseAttributes::TABLE,
    build,
    join: None,
    footprint: |_| Footprint::NODE,
    tools: &["awk", "find", "timeout"],
    failure: FailedChange::Partial,
    undo: UndoRule::ByChange("suil cannot reverse a migration"),
    // `old_releases` removes its folders.
    removal: None,
    mount_order: MountOrder::ByPath,
};

#[derive(Debug, Attributes, Wanted)]
struct ReleaseAttributes {
    /// The folder on the node to copy, such as a checkout.
    #[attribute(read = GivenAttribute::path)]
    source: String,
    /// The version that `source` contains; a new version causes a new build.
    version: String,
    /// A shell command that builds the application in the new folder.
    #[attribute(shown_as = Code, secret)]
    build: Option<String>,
    /// A shell command that runs after the build, on one node at a time.
    #[attribute(shown_as = Code, secret)]
    migrate: Option<String>,
    /// Files and folders in `source`; `migrate` runs only if one of them has changed.
    migration_paths: Vec<String>,
    /// `yes` if the old code works after a migration, so that suil may restore it.
    backward_compatible: bool,
    /// Paths in each release that become symlinks, with the folders that they point to.
    #[attribute(shown_as = Pairs, read = read_links, for_stock_modules)]
    links: Vec<String>,
    /// The user who runs `build` and `migrate`.
    #[attribute(read = read_user, if_omitted = "the user that suil works as, usually root")]
    user: Option<String>,
    /// Environment variables for `build` and `migrate`.
    environment: CommandEnvironment,
    /// The time limit for the commands.
    #[attribute(default = "30m", read = read_timeout, not_wanted)]
    timeout: Option<Duration>,
}

/// `built` and `migrated` list the releases that have passed that step, each as `/NAME` of its folder.
#[derive(Fields)]
struct ReleaseFact {
    /// The operating system and its version.
    system: String,
    built: Vec<String>,
    migrated: Vec<String>,
    /// The files of the source that were changed in the serving release.
    edited: Option<Vec<String>>,
}

/// The number of characters of a version in the name of its folder.
const LONGEST_LABEL: usize = 24;
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(1800);
/// Never used, since the steps are not retried. It is the default delay of a `command`.
const DELAY: Duration = Duration::from_secs(5);

#[derive(Debug)]
struct ReleaseResource {
    common: CommonAttributes,
    attributes: ReleaseAttributes,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let folder = from.absolute_path("path", from.name)?;
    let attributes = ReleaseAttributes::read(from)?;
    if path::is_below(&folder, &attributes.source) {
        let problem = from.attribute_problem("source", "contains the releases");
        return Err(problem.expected("expected a folder beside them"));
    }
    Ok(Arc::new(ReleaseResource { common: from.common(folder)?, attributes }))
}

/// Returns a flat list, in which each path in the release is followed by its target.
fn read_links(given: &GivenAttribute<'_>) -> Result<Vec<String>, Problem> {
    let mut links = Vec::new();
    for (name, target) in given.value.as_map().ok_or_else(|| given.wrong_type("a mapping from paths to folders"))? {
        if name.split('/').any(|part| ["", ".", ".."].contains(&part)) {
            let problem = given.problem(&format!("has the path `{}`", name.escape_debug()));
            return Err(problem.expected("expected a path inside the release, such as `public/uploads`"));
        }
        links.extend([name.clone(), given.check_path(target.as_str().unwrap_or_default())?]);
    }
    Ok(links)
}

/// Returns the path of the release that is declared for `folder`, such as `/opt/shop/v2-5d41402a`.
///
/// The digest at its end covers all that needs a new build: the commit, the commands, the user, and the version of the
/// operating system. The declared values are taken from the arguments of the resource's request in the facts.
pub fn find_release_path(facts: &Facts, folder: &str) -> Option<String> {
    let (request, _) = facts.find(KIND.name, folder)?;
    let ReleaseFact { system, built, .. } = facts.read(request).ok()?;
    let [_, source, version, recipe_digest] = request.args.as_slice() else { return None };

    let commit = checkout::read_commit(facts, source).unwrap_or_else(|| version.clone());
    let digest = digest::sha256(shell::join([source.as_str(), recipe_digest, &commit, &system]).as_bytes());

    // A deploy that pins an earlier commit reuses the release which was built from it under the name of a branch. A new
    // tag is built again, since the build may read the tag.
    if commit.eq_ignore_ascii_case(version)
        && let Some(name) = built.iter().find(|name| name.ends_with(&format!("-{digest:.8}")))
    {
        return Some(format!("{folder}{name}"));
    }

    let label = version.replace(|c: char| !c.is_ascii_alphanumeric() && !"._".contains(c), "-");
    Some(format!("{folder}/{:.LONGEST_LABEL$}-{digest:.8}", label.trim_start_matches(['.', '-'])))
}

/// Returns the source of the release that is declared for `folder`.
pub fn find_release_source<'f>(facts: &'f Facts, folder: &str) -> Option<&'f String> {
    let (request, _) = facts.find(KIND.name, folder)?;
    // The arguments begin with the folder and the source.
    request.args.get(1)
}

impl_declared!(ReleaseResource, KIND.name);

impl Resource for ReleaseResource {
    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request(), request_account(self.user())]
    }

    fn wanted(&self) -> PlainValue {
        self.attributes.to_wanted()
    }

    fn texts(&self) -> Vec<(String, String)> {
        let steps = [("build", &self.attributes.build), ("migrate", &self.attributes.migrate)];
        steps.into_iter().filter_map(|(step, code)| Some((step.to_owned(), code.clone()?))).collect()
    }

    fn hashed_contents(&self) -> Vec<&[u8]> {
        let ReleaseAttributes { build, migrate, environment, .. } = &self.attributes;
        build.iter().chain(migrate).map(String::as_bytes).chain(environment.hashed_contents()).collect()
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, _force: bool) -> Result<Vec<ResourceChange>, Problem> {
        check_job_user(self, self.user(), facts, effects)?;
        let fact: ReleaseFact = facts.require(self, &self.request())?;
        let release = find_release_path(facts, self.name()).unwrap_or_default();
        let is_listed = |names: &[String]| names.iter().any(|name| release.ends_with(name));

        let mut changes = Vec::new();
        if !is_listed(&fact.built) {
            let script = self.wrap_step_code(self.attributes.build.as_deref().unwrap_or_default());
            let arguments = [&release, self.user(), &script, &self.attributes.source];
            let arguments = arguments.into_iter().chain(self.attributes.links.iter().map(String::as_str));
            changes.push(ResourceChange {
                title: format!("build {release}"),
                action: OperationAction::call("build_release", arguments),
                undo: Undo::leaves(format!("release {release}"), "it is deleted after later deploys"),
                // The build needs no other server. Steps that would disturb the serving release wait for it.
                traits: ChangeTraits { before_switch: Some(SwitchPreparation::Isolated), ..ChangeTraits::default() },
                brings: vec![Effect::Path(release.clone()), Effect::Filled(release.clone())],
                ..self.begin_step(self.attributes.build.as_deref())
            });
        }

        if let Some(code) = &self.attributes.migrate
            && !is_listed(&fact.migrated)
        {
            changes.push(self.plan_migration(&release, code));
        }
        Ok(changes)
    }

    fn simulate(&self, facts: &mut Facts) {
        // `find_release_path` needs a fact to read. This adds a blank one if the facts have none.
        facts.simulate(&self.request(), |_: &mut ReleaseFact| ());
        let release = find_release_path(facts, self.name()).unwrap_or_default();
        let name = release.strip_prefix(self.name()).unwrap_or_default();

        facts.simulate(&self.request(), |fact: &mut ReleaseFact| {
            fact.built = vec![name.to_owned()];
            fact.migrated = vec![name.to_owned()];
        });
    }

    fn as_checkout(&self) -> Option<&dyn CheckoutRules> {
        Some(self)
    }
}

impl CheckoutRules for ReleaseResource {
    fn list_edited_files(&self, facts: &Facts) -> Vec<String> {
        let edited = facts.read(&self.request()).ok().and_then(|fact: ReleaseFact| fact.edited);
        edited.iter().flatten().map(|name| format!("{}/current/{name}", self.name())).collect()
    }
}

impl ReleaseResource {
    fn user(&self) -> &str {
        self.attributes.user.as_deref().unwrap_or("root")
    }

    /// The node needs only the folder. The other arguments let [`find_release_path`] name the release for other resources.
    fn request(&self) -> FactRequest {
        let ReleaseAttributes { source, version, build, migrate, links, .. } = &self.attributes;
        let [build, migrate] = [build, migrate].map(|code| code.as_deref().unwrap_or_default());
        let recipe = shell::join([build, migrate, self.user()].into_iter().chain(links.iter().map(String::as_str)));
        let recipe_digest = format!("{:.8}", digest::sha256(recipe.as_bytes()));
        FactRequest::typed::<ReleaseFact>(KIND.name, [self.name(), source, version, &recipe_digest])
    }

    fn plan_migration(&self, release: &str, code: &str) -> ResourceChange {
        let limit = self.attributes.timeout.unwrap_or(DEFAULT_TIMEOUT).max(Duration::from_secs(1));
        let (script, seconds) = (self.wrap_step_code(code), limit.as_secs().to_string());
        let mut change = ResourceChange {
            title: format!("migrate with {release}"),
            action: OperationAction::call("migrate_release", [release, self.user(), &script, &seconds]),
            traits: ChangeTraits {
                one_node_at_a_time: Some("migration"),
                is_irreversible: !self.attributes.backward_compatible,
                outlives_connection: true,
                // It may log in to other servers, with the credentials of the new version.
                before_switch: Some(SwitchPreparation::WithLogins),
                ..ChangeTraits::default()
            },
            ..self.begin_step(Some(code))
        };
        // The node stops a slow migration itself, and suil waits for its answer.
        change.attempts.timeout = Some(limit + Duration::from_secs(30));

        if !self.attributes.migration_paths.is_empty() {
            change.guard = Some(self.build_migration_condition(release, code));
            change.remarks.push(("only if changed", self.attributes.migration_paths.join(", ")));
        }
        if self.attributes.backward_compatible {
            change.undo = Undo::leaves(format!("the migration of {release}"), "it suits the old code");
        } else if self.attributes.migration_paths.is_empty() {
            let remark = "suil will not restore the old release if this one fails; `migration_paths` or \
                          `backward_compatible` would allow that";
            change.remarks.push(("note", remark.to_owned()));
        }
        change
    }

    /// Skips the migration if `migration_paths` are unchanged. Only the node has the files of both versions to compare.
    fn build_migration_condition(&self, release: &str, code: &str) -> CommandGuard {
        let command = digest::sha256(code.as_bytes());
        let paths = self.attributes.migration_paths.iter().map(String::as_str);
        let arguments = shell::join([release, &self.attributes.source, &command].into_iter().chain(paths));
        CommandGuard::only_if(&format!("has_new_migration {arguments}"), "`migration_paths` have not changed")
    }

    /// Returns the script for `build` or `migrate`. It replaces a `HOME` that is not writable: build tools keep caches
    /// in the home folder, which the account of a service often lacks.
    fn wrap_step_code(&self, code: &str) -> String {
        let (exports, code) = (self.attributes.environment.format_exports(), prepare_script(code));
        format!("{exports}[ -w \"$HOME\" ] || HOME=${{STATE_DIRECTORY:-$PWD}}\n{code}")
    }

    /// The common part of the changes that build and that migrate.
    fn begin_step(&self, code: Option<&str>) -> ResourceChange {
        ResourceChange {
            verb: OperationVerb::Run,
            diff: ResourceDiff::of("user", None, Some(self.user())),
            shown_code: code.map(str::to_owned),
            has_code_of_data: true,
            attempts: OperationAttempts { timeout: self.attributes.timeout, retries: 0, delay: DELAY },
            ..ResourceChange::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_that_are_no_mapping_are_refused() {
        let build_with = |links: &str| {
            let yaml = format!("{{source: /srv/source, version: v1, links: {links}}}");
            build_resource("release", "/srv/app", &PlainValue::from_yaml(&yaml).expect("yaml"), None, None)
        };
        build_with("{uploads: /srv/uploads}").expect("a mapping");
        for links in ["[uploads, /srv/uploads]", "uploads"] {
            let problem = build_with(links).expect_err(links);
            assert!(problem.what.starts_with("release `/srv/app`: `links` is "), "{}", problem.what);
        }
    }
}
