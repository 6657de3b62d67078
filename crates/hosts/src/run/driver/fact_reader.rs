//! Reads the facts that lookups need, from nodes and from the states of layers.

use super::HostDriver;
use crate::catalogue::{self, FactSource, TemplateLookups};
use crate::node::NodeTarget;
use crate::run::for_each_node::NodeResult;
use crate::run::read::read_sources::{SourceRequests, read_source};
use crate::run::rounds::RoundSchedule;
use std::collections::BTreeSet;
use std::sync::Arc;
use suil_base::core::Result;
use suil_base::data::LookupQuery;

impl HostDriver {
    /// Reads the requested facts of `targets`, and stores them.
    pub(super) fn read_sources(
        &self,
        targets: &[NodeTarget],
        requests: Arc<SourceRequests>,
    ) -> Result<Vec<NodeResult<()>>> {
        self.visit_nodes(targets, "reading facts for lookups", move |runner, session| {
            read_source(runner, requests, session)
        })
    }
}

/// Fills the fact store of one round.
pub(super) struct FactReader<'a> {
    pub driver: &'a HostDriver,
    pub selected: BTreeSet<String>,
    /// The nodes and outputs that a warning has named, because they cannot be read.
    pub failed_sources: BTreeSet<String>,
    /// The nodes and modules whose facts are read even with `--facts stored`, because the node's own data needs them.
    pub own_facts: BTreeSet<(Arc<str>, String)>,
}

impl FactReader<'_> {
    /// Reads the `facts` that the run has not tried to read yet. False if there are none.
    pub fn read_awaited(&mut self, mut facts: Vec<FactSource>, schedule: &RoundSchedule) -> Result<bool> {
        let context = &*self.driver.context;
        facts.retain(|fact| fact.is_awaited(context.workspace.facts()));
        if self.driver.options.uses_stored_facts {
            for fact in
                facts.iter().filter(|fact| !self.own_facts.contains(&(fact.node.clone(), fact.module().to_owned())))
            {
                fact.use_stored(context.workspace.facts());
            }
        }
        // Only a rendered layer tells where its state is.
        let lookups = context.layers.list_output_lookups(context, &facts);
        self.read_nodes(&self.list_template_facts(&lookups, schedule), schedule)?;
        context.layers.read_outputs(context, &facts);
        self.read_nodes(&facts, schedule)?;
        Ok(!facts.is_empty())
    }

    /// The facts that templates of layers read, except the facts that will come from the plans of this round.
    pub fn list_template_facts(&self, lookups: &[Arc<LookupQuery>], schedule: &RoundSchedule) -> Vec<FactSource> {
        if lookups.is_empty() {
            return Vec::new();
        }
        let planned: BTreeSet<(&str, &str)> = schedule.list_layer_needs().collect();
        let mut facts = TemplateLookups::list_facts(&self.driver.context.workspace, lookups);
        facts.retain(|fact| !planned.contains(&(&*fact.node, &*fact.field)));
        facts
    }

    pub fn add_own_facts<'a>(&mut self, facts: impl Iterator<Item = &'a FactSource>) {
        self.own_facts.extend(facts.map(|fact| (fact.node.clone(), fact.module().to_owned())));
    }

    pub fn warn_of_failed_sources<'a>(&mut self, facts: impl Iterator<Item = &'a FactSource>) {
        let store = self.driver.context.workspace.facts();
        let facts = facts.filter(|fact| !fact.uses_stored(store));
        self.driver.frontend.warn(&catalogue::warn_of_failed_sources(store, facts, &mut self.failed_sources));
    }

    fn read_nodes(&mut self, facts: &[FactSource], schedule: &RoundSchedule) -> Result<()> {
        let (driver, context) = (self.driver, &*self.driver.context);
        let Some(mut requests) = SourceRequests::find(context, facts, &self.selected) else { return Ok(()) };
        let addresses = requests.list_connection_facts(context);
        context.layers.read_outputs(context, &addresses);
        self.warn_of_failed_sources(addresses.iter());
        let mut last_count = usize::MAX;
        loop {
            let (targets, shared) =
                (requests.build_targets(context, driver.options.login_user.as_deref()), Arc::new(requests));
            shared.finish(context, driver.read_sources(&targets, shared.clone())?);
            // `facts()` of a source may need a fact of a third node.
            let Some((blocked, needed)) = shared.take_blocked() else { return Ok(()) };
            if !self.read_awaited(needed, schedule)? && blocked.count_modules() >= last_count {
                return Ok(());
            }
            (last_count, requests) = (blocked.count_modules(), blocked);
        }
    }
}
