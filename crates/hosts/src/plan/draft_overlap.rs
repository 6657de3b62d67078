//! Finds the changes of a plan that take back the work of a role which stays with Ansible.

use super::{Facts, NodePlan};
use crate::resource::path::PathState;
use crate::resource::{self, PartRules, PathClaim, Resource, find_edit};
use std::sync::Arc;
use suil_base::core::Place;

/// What is known about a module that stays with Ansible.
pub struct MarkedDraft {
    pub name: String,
    /// `None` if its code fails on this node.
    pub resources: Option<Vec<Arc<dyn Resource>>>,
    pub code: String,
}

/// A resource that the plan changes, and that a marked draft wants differently.
#[derive(Clone, Debug)]
pub struct DraftOverlap {
    pub draft: String,
    pub module: String,
    pub resource: String,
    /// The resource of the draft, with its place. `None` if only a task that suil cannot evaluate names the path.
    pub declaration: Option<(String, Option<Place>)>,
}

/// A resource with the paths that it may own.
struct PlacedResource<'a> {
    resource: &'a Arc<dyn Resource>,
    paths: Vec<String>,
}

impl MarkedDraft {
    /// `desired` has the resources of the run. Restarts and other reactions take nothing back.
    pub fn find_overlaps(&self, plan: &NodePlan, desired: &[&Arc<dyn Resource>], facts: &Facts) -> Vec<DraftOverlap> {
        let declared = Vec::from_iter(self.resources.iter().flatten().map(PlacedResource::new));
        let unknown_tasks = self.read_unknown_tasks();

        let mut overlaps = Vec::new();
        for resource in desired {
            let id = resource.id();
            let mut changes = plan.operations.iter().filter(|operation| !operation.subjects.is_empty());
            let Some(operation) = changes.find(|operation| operation.resources.contains(&id)) else { continue };

            let changed = PlacedResource::new(resource);
            let opponent = declared.iter().find(|other| changed.contradicts(other, facts));
            let content_path = resource.claim().filter(|(_, claim)| *claim != PathClaim::Access);
            let is_named = content_path.is_some_and(|(path, _)| has_path(&unknown_tasks, path));
            let is_known = overlaps.iter().any(|known: &DraftOverlap| known.resource == id.as_str());

            if (opponent.is_some() || is_named) && !is_known {
                overlaps.push(DraftOverlap {
                    draft: self.name.clone(),
                    module: operation.module.clone(),
                    resource: id.to_string(),
                    declaration: opponent.map(|other| (other.resource.id().to_string(), other.resource.place())),
                });
            }
        }
        overlaps
    }

    /// True if its role may do more than its resources say.
    pub fn is_unfinished(&self) -> bool {
        self.resources.is_none() || self.code.contains("todo(")
    }

    /// The text of the tasks whose resources are not known. The import quotes each task below its `todo`.
    fn read_unknown_tasks(&self) -> String {
        if self.resources.is_none() {
            return self.code.clone();
        }

        let todos = self.code.split("todo(").skip(1);
        let lines = todos.flat_map(|rest| rest.lines().take_while(|line| !line.trim().is_empty()));
        Vec::from_iter(lines.filter(|line| line.trim_start().starts_with('#'))).join("\n")
    }
}

impl<'a> PlacedResource<'a> {
    fn new(resource: &'a Arc<dyn Resource>) -> PlacedResource<'a> {
        let mut paths = resource.id().footprint().paths;
        paths.extend(resource.claim().map(|(path, _)| path.to_owned()));
        PlacedResource { resource, paths }
    }

    /// True unless both resources can be satisfied at the same time.
    fn contradicts(&self, other: &PlacedResource<'_>, facts: &Facts) -> bool {
        let (own, theirs) = (&**self.resource, &**other.resource);
        if own.kind() == theirs.kind() && own.normal_name() == theirs.normal_name() {
            return !fulfils(own, theirs);
        }
        if self.paths.iter().any(|path| other.paths.contains(path)) {
            return !can_share_file(own, theirs, facts);
        }

        self.removes(other)
            || other.removes(self)
            || (self.contains(other) || other.contains(self))
                && !resource::find_conflicts([self.resource, other.resource]).is_empty()
    }

    fn contains(&self, other: &PlacedResource<'_>) -> bool {
        let is_inside = |path: &String| {
            self.paths.iter().any(|folder| path.strip_prefix(folder).is_some_and(|rest| rest.starts_with('/')))
        };
        other.paths.iter().any(is_inside)
    }

    /// True for an absent folder or account, and something that it would contain.
    fn removes(&self, other: &PlacedResource<'_>) -> bool {
        let is_part =
            self.contains(other) || other.resource.as_part().map(PartRules::part_of) == Some(self.resource.id());
        is_part && !self.resource.is_wanted() && other.resource.is_wanted()
    }
}

/// True if `own` has every attribute that `theirs` sets.
fn fulfils(own: &dyn Resource, theirs: &dyn Resource) -> bool {
    let (own_state, their_state) = (own.wanted(), theirs.wanted());
    let is_state = |name: &str| !["restart_on", "reload_on", "triggered_by", "needs"].contains(&name);

    let mut attributes = their_state.as_map().into_iter().flatten();
    own.is_wanted() == theirs.is_wanted()
        && attributes.all(|(name, value)| !is_state(name) || value.is_null() || own_state.get(name) == Some(value))
}

fn can_share_file(own: &dyn Resource, theirs: &dyn Resource, facts: &Facts) -> bool {
    let is_whole = |resource: &dyn Resource| resource.claim().is_none_or(|(_, claim)| claim == PathClaim::Whole);
    let Some((_, their_edit)) = find_edit(theirs) else { return !is_whole(own) && !is_whole(theirs) };
    let keeps_their_edit = |content: &[u8]| their_edit.rewrite(content).is_ok_and(|after| after == content);

    let Some((file, own_edit)) = find_edit(own) else {
        return !is_whole(own) || own.texts().iter().any(|(_, text)| keeps_their_edit(text.as_bytes()));
    };

    // Ansible runs before and after the plan.
    let present = file.requests().iter().find_map(|request| facts.read::<PathState>(request).ok()?.content);
    let edited = their_edit.rewrite(&present.unwrap_or_default()).and_then(|before| own_edit.rewrite(&before));
    edited.is_ok_and(|content| keeps_their_edit(&content))
}

/// True if the text has the path, and not only a longer one.
fn has_path(text: &str, path: &str) -> bool {
    let mut words = text.split(|c: char| c.is_whitespace() || "\"'=<>,;:|&(){}[]".contains(c));
    words.any(|word| word == path)
}
