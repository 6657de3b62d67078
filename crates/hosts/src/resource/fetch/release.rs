//! `release`: a copy of a program's source that is built and migrated. Each version gets a new folder, so nothing changes the
//! release that is serving. A `link` with the attribute `release` switches to it.

use super::checkout;
use crate::common_methods;
use crate::resource::AttributeType::{Code, Flag, Pairs, Text, Texts};
use crate::resource::commands::command_settings::CommandSettings;
use crate::resource::commands::script_failures::prepare_script;
use crate::resource::fact_simulation::simulate_answer;
use crate::resource::files::path;
use crate::resource::services::job_user::{check_job_user, request_account};
use crate::resource::*;
use crate::resource::{ChangeTraits, SwitchPreparation};
use std::time::Duration;
use suil_base::core::{digest, shell};

pub const KIND: ResourceKind = ResourceKind {
    name: "release",
    purpose: "Builds each version of an application in a new folder.",
    naming: ResourceNaming { placeholder: "PATH", meaning: "the absolute path of the folder that holds the releases" },
    attributes: ATTRIBUTES,
    build,
    join: None,
    facts: &[("release", &["system built migrated"])],
    footprint: |_| Footprint::NODE,
    tools: &["awk", "find", "timeout"],
    failure: FailedChange::Partial,
    undo: UndoRule::ByChange("suil cannot reverse a migration"),
    // `old_releases` removes its folders.
    removal: None,
    mount_order: MountOrder::ByPath,
};

const ATTRIBUTES: &[Attribute] = &[
    Text.named("source", "the folder on the node to copy, such as a checkout").required(),
    Text.named("version", "the version that `source` contains; a new version causes a new build").required(),
    Code.named("build", "a shell command that builds the application in the new folder"),
    Code.named("migrate", "a shell command that runs after the build, on one node at a time"),
    Texts.named("migration_paths", "files and folders in `source`; `migrate` runs only if one of them has changed"),
    Flag.named("backward_compatible", "`yes` if the old code works after a migration, so that suil may restore it")
        .defaults_to("no"),
    Pairs
        .named("links", "paths in each release that become symlinks, with the folders that they point to")
        .for_stock_modules(),
    Text.named("user", "the user who runs `build` and `migrate`")
        .if_omitted("the user that suil works as, usually root"),
    Pairs.named("environment", "environment variables for `build` and `migrate`"),
    Text.named("timeout", "the time limit for the commands").defaults_to("30m"),
];

/// The number of characters of a version in the name of its folder.
const LONGEST_LABEL: usize = 24;
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(1800);

#[derive(Debug)]
struct ReleaseResource {
    common: CommonAttributes,
    source: String,
    version: String,
    build: Option<String>,
    migrate: Option<String>,
    migration_paths: Vec<String>,
    is_backward_compatible: bool,
    /// Each path in the release, and then its target.
    links: Vec<String>,
    settings: CommandSettings,
}

fn build(from: &ResourceAttributes<'_>) -> Result<Arc<dyn Resource>, Problem> {
    let folder = from.absolute_path("path", from.name)?;
    let source = from.absolute_path("`source`", &from.required("source")?)?;
    if path::is_below(&folder, &source) {
        return Err(from
            .attribute_problem("source", "contains the releases")
            .expected("expected a folder beside them"));
    }

    Ok(Arc::new(ReleaseResource {
        common: from.common(folder)?,
        source,
        version: from.required("version")?,
        build: from.text("build")?,
        migrate: from.text("migrate")?,
        migration_paths: from.list("migration_paths")?.unwrap_or_default(),
        is_backward_compatible: from.boolean("backward_compatible")?.unwrap_or(false),
        links: read_links(from)?,
        settings: CommandSettings::read(from)?,
    }))
}

fn read_links(from: &ResourceAttributes<'_>) -> Result<Vec<String>, Problem> {
    let mut links = Vec::new();
    for (name, target) in from.value("links").and_then(PlainValue::as_map).into_iter().flatten() {
        if name.split('/').any(|part| ["", ".", ".."].contains(&part)) {
            let problem = from.attribute_problem("links", &format!("has the path `{}`", name.escape_debug()));
            return Err(problem.expected("expected a path inside the release, such as `public/uploads`"));
        }
        links.extend([name.clone(), from.absolute_path("`links`", target.as_str().unwrap_or_default())?]);
    }
    Ok(links)
}

/// Returns the path of the release that is declared for `folder`, such as `/opt/shop/v2-5d41402a`.
///
/// The digest covers all that needs a new build: the commit, the commands, the user, and the release of the operating system.
pub fn find_release_path(facts: &Facts, folder: &str) -> Option<String> {
    let (request, FactAnswer::Known(fields)) = facts.find(KIND.name, folder)? else { return None };
    let [_, source, version, recipe] = request.args.as_slice() else { return None };

    let commit = checkout::read_commit(facts, source).unwrap_or_else(|| version.clone());
    let system = fields.text("system").unwrap_or_default();
    let digest = digest::sha256(shell::join([source.as_str(), recipe, &commit, &system]).as_bytes());

    // The way back from a branch is its previous commit, which was built under the branch's name. A new tag is built again,
    // since a build may read it.
    let built = fields.text("built").unwrap_or_default();
    if commit.eq_ignore_ascii_case(version)
        && let Some(name) = built.lines().find(|name| name.ends_with(&format!("-{digest:.8}")))
    {
        return Some(format!("{folder}{name}"));
    }

    let label = version.replace(|c: char| !c.is_ascii_alphanumeric() && !"._".contains(c), "-");
    Some(format!("{folder}/{:.LONGEST_LABEL$}-{digest:.8}", label.trim_start_matches(['.', '-'])))
}

/// Returns the source of the release that is declared for `folder`.
pub fn find_release_source<'f>(facts: &'f Facts, folder: &str) -> Option<&'f String> {
    facts.find(KIND.name, folder)?.0.args.get(1)
}

impl Resource for ReleaseResource {
    common_methods!("release");

    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request(), request_account(self.user())]
    }

    fn wanted(&self) -> PlainValue {
        let mut wanted = PlainValue::map();
        wanted.set("source", &self.source);
        wanted.set("version", &self.version);
        for (step, code) in self.texts() {
            wanted.set(&step, format!("sha256:{}", digest::sha256(code.as_bytes())));
        }

        if !self.migration_paths.is_empty() {
            wanted.set("migration_paths", self.migration_paths.iter().map(PlainValue::from).collect::<PlainValue>());
        }
        if self.is_backward_compatible {
            wanted.set("backward_compatible", true);
        }
        if !self.links.is_empty() {
            wanted.set("links", self.links.iter().map(PlainValue::from).collect::<PlainValue>());
        }

        self.settings.wanted(&mut wanted);
        wanted
    }

    fn texts(&self) -> Vec<(String, String)> {
        let steps = [("build", &self.build), ("migrate", &self.migrate)];
        steps.into_iter().filter_map(|(step, code)| Some((step.to_owned(), code.clone()?))).collect()
    }

    fn hashed_contents(&self) -> Vec<&[u8]> {
        self.build.iter().chain(&self.migrate).map(String::as_bytes).chain(self.settings.hashed_contents()).collect()
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, _force: bool) -> Result<Vec<ResourceChange>, Problem> {
        check_job_user(self, self.user(), facts, effects)?;
        let fields = facts.known_fields(&self.request()).map_err(|words| path::unknown_state_problem(self, &words))?;
        let release = find_release_path(facts, self.name()).unwrap_or_default();
        let is_listed = |field| fields.text(field).unwrap_or_default().lines().any(|name| release.ends_with(name));

        let mut changes = Vec::new();
        if !is_listed("built") {
            let script = self.build_script(self.build.as_deref().unwrap_or_default());
            let arguments = [&release, self.user(), &script, &self.source];
            let arguments = arguments.into_iter().chain(self.links.iter().map(String::as_str));
            changes.push(ResourceChange {
                title: format!("build {release}"),
                action: OperationAction::call("build_release", arguments),
                undo: Undo::leaves(format!("release {release}"), "it is deleted after later deploys"),
                traits: ChangeTraits { before_switch: Some(SwitchPreparation::Isolated), ..ChangeTraits::default() },
                brings: vec![Effect::Path(release.clone()), Effect::Filled(release.clone())],
                ..self.describe_step(self.build.as_deref())
            });
        }

        if let Some(code) = &self.migrate
            && !is_listed("migrated")
        {
            changes.push(self.describe_migration(&release, code));
        }
        Ok(changes)
    }

    fn list_edited_files(&self, facts: &Facts) -> Vec<String> {
        let edited = facts.known_fields(&self.request()).ok().and_then(|fields| fields.text("edited"));
        edited.iter().flat_map(|names| names.lines()).map(|name| format!("{}/current/{name}", self.name())).collect()
    }

    fn simulate(&self, facts: &mut Facts) {
        simulate_answer(facts, &self.request(), &[], |_| ());
        let release = find_release_path(facts, self.name()).unwrap_or_default();
        let name = release.strip_prefix(self.name()).unwrap_or_default();

        simulate_answer(facts, &self.request(), &[], |fields| {
            fields.set("built", name);
            fields.set("migrated", name);
        });
    }
}

impl ReleaseResource {
    fn user(&self) -> &str {
        self.settings.user.as_deref().unwrap_or("root")
    }

    /// The node needs only the folder. The other arguments let [`find_release_path`] name the release for other resources.
    fn request(&self) -> FactRequest {
        let [build, migrate] = [&self.build, &self.migrate].map(|code| code.as_deref().unwrap_or_default());
        let recipe = [build, migrate, self.user()].into_iter().chain(self.links.iter().map(String::as_str));
        let recipe = digest::sha256(shell::join(recipe).as_bytes());
        FactRequest::new(KIND.name, [self.name(), &self.source, &self.version, &format!("{recipe:.8}")])
    }

    fn describe_migration(&self, release: &str, code: &str) -> ResourceChange {
        // The node stops a slow migration itself, and suil waits for its answer.
        let mut attempts = self.settings.attempts;
        let limit = attempts.timeout.unwrap_or(DEFAULT_TIMEOUT).max(Duration::from_secs(1));
        attempts.timeout = Some(limit + Duration::from_secs(30));

        let mut change = ResourceChange {
            title: format!("migrate with {release}"),
            action: OperationAction::call(
                "migrate_release",
                [release, self.user(), &self.build_script(code), &limit.as_secs().to_string()],
            ),
            attempts,
            traits: ChangeTraits {
                one_node_at_a_time: Some("migration"),
                is_irreversible: !self.is_backward_compatible,
                outlives_connection: true,
                before_switch: Some(SwitchPreparation::WithLogins),
                ..ChangeTraits::default()
            },
            ..self.describe_step(Some(code))
        };

        if !self.migration_paths.is_empty() {
            change.guard = Some(self.build_migration_guard(release, code));
            change.remarks.push(("only if changed", self.migration_paths.join(", ")));
        }
        if self.is_backward_compatible {
            change.undo = Undo::leaves(format!("the migration of {release}"), "it suits the old code");
        } else if self.migration_paths.is_empty() {
            let remark = "suil will not restore the old release if this one fails; `migration_paths` or \
                          `backward_compatible` would allow that";
            change.remarks.push(("note", remark.to_owned()));
        }
        change
    }

    /// Only the node has the files of both versions.
    fn build_migration_guard(&self, release: &str, code: &str) -> CommandGuard {
        let command = digest::sha256(code.as_bytes());
        let paths = self.migration_paths.iter().map(String::as_str);
        let arguments = shell::join([release, &self.source, &command].into_iter().chain(paths));
        CommandGuard::only_if(&format!("has_new_migration {arguments}"), "`migration_paths` have not changed")
    }

    /// Build tools keep caches in the home folder, which the account of a service often lacks.
    fn build_script(&self, code: &str) -> String {
        let code = prepare_script(code);
        self.settings.add_environment(&format!("[ -w \"$HOME\" ] || HOME=${{STATE_DIRECTORY:-$PWD}}\n{code}"))
    }

    fn describe_step(&self, code: Option<&str>) -> ResourceChange {
        ResourceChange {
            verb: OperationVerb::Run,
            diff: ResourceDiff::default().attribute("user", None, Some(self.user().to_owned())),
            shown_code: code.map(str::to_owned),
            has_code_of_data: true,
            attempts: self.settings.attempts,
            ..ResourceChange::default()
        }
    }
}
