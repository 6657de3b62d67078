//! `old_releases`: removes the releases that suil put into a folder, when its symlink `current` gets another target. The
//! new target and the one before it stay. `collector/fetch/facts/releases.sh` decides what a release is.

use super::release::{find_release_path, find_release_source};
use crate::impl_declared;
use crate::resource::shared::node_memory::NodeMemory;
use crate::resource::shared::*;

pub const KIND: ResourceKind = ResourceKind {
    name: "old_releases",
    purpose: "Deletes all releases but the current and the previous one.",
    naming: ResourceNaming { placeholder: "PATH", meaning: "the absolute path of the folder that holds the releases" },
    attributes: OldReleasesAttributes::TABLE,
    build,
    join: None,
    footprint: Footprint::of_tool,
    tools: &["awk"],
    failure: FailedChange::Partial,
    undo: UndoRule::Never("the files of the release are deleted"),
    // It leaves nothing that suil knows.
    removal: None,
    mount_order: MountOrder::ByPath,
};

#[derive(Attributes)]
struct OldReleasesAttributes {
    /// The folder name of the new release, if no `release` builds it.
    #[attribute(for_stock_modules)]
    current: Option<String>,
    /// The address of a repository whose checkouts also count as releases.
    #[attribute(for_stock_modules)]
    repo: Option<String>,
}

#[derive(Default, Fields)]
struct OldReleasesFact {
    /// The names of the releases that can be removed.
    releases: Vec<String>,
    /// For each release that is kept because it was changed on the node, one of its changed files.
    changed: Option<Vec<String>>,
}

#[derive(Debug)]
struct OldReleases {
    common: CommonAttributes,
    /// The attribute `current`. `None` if the `release` of the same folder builds the new release.
    new_release_name: Option<String>,
    /// The attribute `repo`, or `-` if it is not set.
    repo: String,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let path = from.absolute_path("path", from.name)?;
    let OldReleasesAttributes { current, repo } = Attributes::read(from)?;
    if let Some(current) = current.as_ref().filter(|name| name.is_empty() || name.contains('/')) {
        let problem = from.attribute_problem("current", &format!("is `{}`", current.escape_debug()));
        return Err(problem.expected(format!("expected the name of a folder in {path}")));
    }
    let repo = repo.unwrap_or("-".to_owned());
    Ok(Arc::new(OldReleases { common: from.common(path)?, new_release_name: current, repo }))
}

impl_declared!(OldReleases, KIND.name);

impl Resource for OldReleases {
    fn requests(&self) -> Vec<FactRequest> {
        vec![self.request()]
    }

    fn wanted(&self) -> PlainValue {
        PlainValue::from_iter([("path", PlainValue::from(self.name())), ("current", self.new_release_name.to_value())])
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, _force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let fact: OldReleasesFact = facts.require(self, &self.request())?;
        let built_release_path = find_release_path(facts, self.name());
        if self.new_release_name.is_none() && built_release_path.is_none() {
            return Err(path::unknown_state_problem(self, "it has no `current`, and no `release` has this folder"));
        }
        // If a `release` builds the new release, old ones are removed only by a plan that moves the symlink `current`.
        if self.new_release_name.is_none() && !effects.has(&Effect::Replaced(format!("{}/current", self.name()))) {
            return Ok(Vec::new());
        }

        // A run is "unproven" until its checks have passed. The new release may then be broken, and the older ones are
        // the way back.
        if built_release_path.is_some() && NodeMemory::read(facts).has_unproven_runs() {
            return Ok(Vec::new());
        }

        let mut changes = Vec::new();
        for release in fact.releases.iter().map(|name| format!("{}/{name}", self.name())) {
            let mut used_paths = effects.declared_paths.iter().chain(&built_release_path);
            let is_in_use = used_paths.any(|used| path::is_below(used, &release));
            if !is_in_use {
                changes.push(ResourceChange {
                    verb: OperationVerb::Remove,
                    title: format!("remove the old release {release}"),
                    action: OperationAction::call("remove_release", [release.as_str(), &self.repo]),
                    ..ResourceChange::default()
                });
            }
        }
        Ok(changes)
    }

    fn warn(&self, facts: &Facts) -> Option<Problem> {
        let mut changed = facts.read::<OldReleasesFact>(&self.request()).ok()?.changed?;
        // The folder that the releases are copied from is no old release.
        if let Some(source) = find_release_source(facts, self.name()) {
            changed.retain(|file| !path::is_below(file, source));
        }

        let what = format!("old releases in {} stay, because files were added or changed", self.name());
        let help = "delete them on the node. What `build` of `apps` has added is no obstacle, but a later change is";
        let problem = changed.iter().take(5).fold(Problem::warning(what), Problem::note);
        (!changed.is_empty()).then(|| problem.help(help))
    }

    fn simulate(&self, facts: &mut Facts) {
        facts.put(&self.request(), &OldReleasesFact::default());
    }
}

/// The folder whose entries `resource` removes once nothing uses them. Their removal therefore triggers nothing.
pub fn find_swept_folder(resource: &dyn Resource) -> Option<&str> {
    Some(resource.downcast::<OldReleases>()?.name())
}

impl OldReleases {
    /// Without `new_release_name`, the request names `..`, which is no release. The node then lists all releases that
    /// are not in use.
    fn request(&self) -> FactRequest {
        let new_release_name = self.new_release_name.as_deref().unwrap_or("..");
        FactRequest::typed::<OldReleasesFact>(KIND.name, [self.name(), new_release_name, &self.repo])
    }
}
