//! Finds the services that a plan takes over.

use super::Takeover;
use crate::plan::{DesiredState, NodePlan, Operation};
use crate::resource::node_memory::{ListState, ManagedList, NodeMemory};
use crate::resource::originals::list_written_files;
use crate::resource::{Facts, OperationVerb, PathClaim, Resource, ResourceId, ServiceSettings, find_running_settings};
use std::cell::LazyCell;
use std::collections::BTreeSet;
use std::sync::Arc;

impl DesiredState {
    /// The takeovers of a plan. Only the node can tell what they change.
    pub fn find_takeovers(&self, plan: &NodePlan, facts: &Facts) -> Vec<Takeover> {
        let is_reaction = |one: &&Operation| one.change.service.is_some() && !one.triggered_by.is_empty();
        let mut reactions = plan.operations.iter().filter(is_reaction).peekable();

        // On a node without a list, no service would ever count as managed. If the list only cannot be read, any service may
        // belong to others.
        let memory = NodeMemory::read(facts);
        if reactions.peek().is_none() || memory.list_state == ListState::Unstorable {
            return Vec::new();
        }

        let known = KnownFiles { written: list_written_files(&memory.managed), list: &memory.managed };
        reactions.filter_map(|reaction| self.find_takeover(reaction, plan, facts, &known)).collect()
    }

    fn find_takeover(
        &self,
        reaction: &Operation,
        plan: &NodePlan,
        facts: &Facts,
        known: &KnownFiles<'_>,
    ) -> Option<Takeover> {
        let mut declarations: Vec<_> = self.resources().filter(|one| reaction.resources.contains(&one.id())).collect();
        // The module that knows the settings has the main files. Others only add a file of their own.
        let is_main =
            |one: &&Arc<dyn Resource>| find_running_settings(&***one, facts).is_some_and(ServiceSettings::is_declared);
        if declarations.iter().any(is_main) {
            declarations.retain(is_main);
        }
        let (service, settings) =
            declarations.iter().find_map(|one| Some((one.normal_name(), find_running_settings(&***one, facts)?)))?;

        let triggers: BTreeSet<&ResourceId> = reaction.triggered_by.iter().collect();
        let is_cause = |operation: &&Operation| operation.resources.iter().any(|id| triggers.contains(id));
        let causes: Vec<&Operation> = plan.operations.iter().filter(is_cause).collect();
        let is_foreign = |operation: &&&Operation| !operation.resources.iter().any(|id| known.contains(id));
        let foreign = causes.iter().filter(is_foreign);
        let replaced_files = self.list_replaced_files(foreign.clone().copied());

        // The data names a file that it removes, but not the settings that are lost with it.
        let removals: Vec<&&Operation> =
            foreign.filter(|one| settings.read.is_some() && one.change.verb == OperationVerb::Remove).collect();
        let removed_files =
            removals.iter().flat_map(|one| &one.resources).flat_map(|id| id.footprint().paths).collect();

        let is_takeover = !removals.is_empty() || !replaced_files.is_empty() || !known.has_service(&declarations);
        let operations = causes.iter().map(|operation| operation.id).collect();
        is_takeover.then(|| Takeover {
            service,
            settings: settings.clone(),
            operations,
            replaced_files,
            removed_files,
            ..Takeover::default()
        })
    }

    /// An edit does only what the data says. A new content also drops what the data does not mention.
    fn list_replaced_files<'a>(&self, operations: impl Iterator<Item = &'a Operation>) -> Vec<String> {
        let is_whole = |resource: &&Arc<dyn Resource>| matches!(resource.claim(), Some((_, PathClaim::Whole)));
        let whole = LazyCell::new(|| self.resources().filter(is_whole).map(|one| one.id()).collect::<BTreeSet<_>>());
        let find_path = |Operation { change, resources, .. }: &Operation| {
            let file =
                change.replaces.first().filter(|file| change.verb == OperationVerb::Change && !file.is_folder())?;
            resources.iter().any(|id| whole.contains(id)).then(|| file.path.clone())
        };
        operations.filter_map(find_path).collect()
    }
}

/// The files that suil manages on a node.
struct KnownFiles<'a> {
    list: &'a ManagedList,
    written: BTreeSet<String>,
}

impl KnownFiles<'_> {
    fn contains(&self, id: &ResourceId) -> bool {
        self.list.contains(id) || id.footprint().paths.iter().any(|path| self.written.contains(path))
    }

    /// True if it has a file of the service. The service alone may be listed only because it should run.
    fn has_service(&self, declarations: &[&Arc<dyn Resource>]) -> bool {
        let triggers = declarations.iter().flat_map(|service| service.triggers()).map(|trigger| trigger.on);
        let files: Vec<ResourceId> = triggers.filter(|id| !id.footprint().paths.is_empty()).collect();
        match files.is_empty() {
            true => declarations.iter().any(|service| self.list.contains(&service.list_entry())),
            false => files.iter().any(|id| self.contains(id)),
        }
    }
}
