//! Reads the facts that the lookups of selected nodes need, and defers the readers of facts that the run may change.

use super::DeferredWork;
use crate::commands::hosts::host_run::HostRun;
use crate::ui;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use suil_base::core::{Problems, digraph::Digraph};
use suil_base::data::LookupQuery;
use suil_hosts::catalogue::{
    self, BrokenNode, Catalogue, FactDependency, FactSource, NodeEntry, NodeSelection, PROBE, TemplateLookups,
};
use suil_hosts::run::{PlannedRun, read_sources::SourceRequests};

impl HostRun {
    /// Returns the catalogue with fresh facts in its lookups. With `may_defer`, it lacks the readers that must wait.
    ///
    /// # Errors
    /// As [`HostRun::plan_nodes`].
    pub(super) fn complete_lookups(
        &mut self,
        mut catalogue: Catalogue,
        mut may_defer: bool,
    ) -> Result<Catalogue, Problems> {
        if self.read_awaited_facts(FactSource::list_needed_probes(self.workspace(), &catalogue.entries))? {
            catalogue = self.rebuild_nodes(catalogue);
        }
        // A fact may decide which other facts are needed.
        while self.read_awaited_facts(FactSource::list_needed(&catalogue.entries).cloned().collect())? {
            if std::mem::take(&mut may_defer) {
                self.deferred.defer_readers(&catalogue.entries);
            }
            catalogue = self.rebuild_nodes(catalogue);
        }
        self.warn_of_failed_sources(FactSource::list_needed(&catalogue.entries));
        Ok(catalogue)
    }

    /// Builds the entries again with the newest facts, without the nodes that wait.
    fn rebuild_nodes(&self, catalogue: Catalogue) -> Catalogue {
        let names = catalogue.entries.iter().map(|entry| &*entry.name).filter(|name| !self.deferred.has_node(name));
        let mut next = self.build_nodes(names.collect());
        next.join(Catalogue { warnings: catalogue.warnings, ..Catalogue::default() });
        next
    }

    /// Reads the facts that the templates of the run's layers need, except those of plans that the layers wait for.
    ///
    /// # Errors
    /// As [`HostRun::plan_nodes`].
    pub(super) fn read_template_facts(&mut self) -> Result<(), Problems> {
        let lookups = std::mem::take(&mut self.deferred.deferred_layers.lookups);
        while self.read_awaited_facts(self.list_template_facts(&lookups))? {}
        Ok(())
    }

    fn list_template_facts(&self, lookups: &[Arc<LookupQuery>]) -> Vec<FactSource> {
        if lookups.is_empty() {
            return Vec::new();
        }
        let planned: BTreeSet<(&str, &str)> = self.list_layer_needs().collect();
        let mut facts = TemplateLookups::list_facts(self.workspace(), lookups);
        facts.retain(|fact| !planned.contains(&(&*fact.node, &*fact.field)));
        facts
    }

    /// The nodes and fields that deferred layers wait for.
    fn list_layer_needs(&self) -> impl Iterator<Item = (&str, &str)> {
        self.layer_dependencies().iter().filter_map(|hold| Some((hold.provider.as_str(), hold.field()?)))
    }

    /// Hands the facts of the plans so far to the nodes and layers that wait for them.
    pub(super) fn publish_awaited_facts(&self, planned_run: &PlannedRun) {
        let outputs = self.deferred.needs.iter().map(|need| (need.provider.as_str(), need.field.as_str()));
        let all = outputs.chain(self.list_layer_needs());
        let wanted: BTreeSet<_> =
            all.map(|(node, field)| (node, field.split('.').next().unwrap_or_default())).collect();
        if !wanted.is_empty() {
            self.context().publish_planned_facts(planned_run, &wanted);
        }
    }

    /// Reads those of `facts` that the run has not tried to read. False if that is none.
    fn read_awaited_facts(&mut self, mut facts: Vec<FactSource>) -> Result<bool, Problems> {
        facts.retain(|fact| fact.is_awaited(self.workspace().facts()));
        let layers = self.find_wanted_layers(&facts);
        // Only a rendered layer tells where its state is.
        self.read_facts_of_nodes(&self.list_template_facts(&self.list_lookups_of_layers(&layers)))?;
        self.read_states(&layers);
        self.read_facts_of_nodes(&facts)?;
        Ok(!facts.is_empty())
    }

    fn read_facts_of_nodes(&mut self, facts: &[FactSource]) -> Result<(), Problems> {
        let Some(mut requests) = SourceRequests::find(self.context(), facts, &self.deferred.selected) else {
            return Ok(());
        };
        let addresses = requests.list_connection_facts(self.context());
        self.read_states(&self.find_wanted_layers(&addresses));
        self.warn_of_failed_sources(addresses.iter());
        let mut last_count = usize::MAX;
        loop {
            self.read_sources(requests.clone())?;
            // `facts()` of a source may need a fact of a third node.
            let Some((blocked, needed)) = requests.take_blocked() else { return Ok(()) };
            if !self.read_awaited_facts(needed)? && blocked.count_modules() >= last_count {
                return Ok(());
            }
            (last_count, requests) = (blocked.count_modules(), blocked);
        }
    }

    fn warn_of_failed_sources<'a>(&mut self, facts: impl Iterator<Item = &'a FactSource>) {
        let store = self.workspace().facts().clone();
        let warnings = catalogue::warn_of_failed_sources(&store, facts, &mut self.failed_sources);
        ui::print_warnings(&warnings, &self.mask());
    }

    /// Builds the entries of these nodes. The next plan contains those with invalid data as failed.
    pub(super) fn build_nodes(&self, names: Vec<&str>) -> Catalogue {
        if names.is_empty() {
            return Catalogue::default();
        }
        let built = Catalogue::build_usable(self.workspace(), &NodeSelection::names(names.iter().copied()));
        let (catalogue, broken) = built.unwrap_or_else(|problems| {
            let broken = names.iter().map(|name| BrokenNode { name: (*name).to_owned(), problems: problems.clone() });
            (Catalogue::default(), broken.collect())
        });
        self.add_broken_nodes(broken);
        catalogue
    }
}

/// The selected nodes that share the answer of a lookup, and those whose facts it reads; each with its number.
struct SharedAnswer<'a> {
    readers: Vec<(usize, &'a NodeEntry)>,
    sources: Vec<(usize, &'a FactSource)>,
}

impl DeferredWork {
    /// Defers each node that reads a fact of a module on another selected node. Nodes that read each other cannot
    /// wait, and names and addresses seldom change: for these, a second plan follows if the run changes the facts.
    fn defer_readers(&mut self, entries: &[NodeEntry]) {
        let Some(fact_needs) = &mut self.fact_needs else { return };
        let numbers: BTreeMap<&str, usize> = self.selected.iter().map(String::as_str).zip(0..).collect();
        let number = |node: &str| numbers.get(node).copied();
        let mut edges: Vec<(usize, usize)> =
            self.needs.iter().filter_map(|need| number(&need.reader).zip(number(&need.provider))).collect();
        // Each answer is a vertex between its readers and its sources, so that nodes which all read each other do not
        // give a square of edges.
        let (mut vertices, mut answers) = (HashMap::new(), Vec::<SharedAnswer<'_>>::new());
        for (reader, entry) in entries.iter().filter_map(|entry| Some((number(&entry.name)?, entry))) {
            for facts in entry.list_looked_up_facts().filter(|facts| !facts.is_empty()) {
                let at = *vertices.entry(facts.as_ptr()).or_insert_with(|| {
                    let of_modules = facts.iter().filter(|fact| fact.module() != PROBE && !fact.is_of_layers);
                    let sources = of_modules.filter_map(|fact| Some((number(&fact.node)?, fact))).collect();
                    answers.push(SharedAnswer { readers: Vec::new(), sources });
                    answers.len() - 1
                });
                answers.get_mut(at).into_iter().for_each(|answer| answer.readers.push((reader, entry)));
            }
        }
        for (answer, vertex) in answers.iter().zip(numbers.len()..) {
            edges.extend(answer.readers.iter().map(|(reader, _)| (*reader, vertex)));
            edges.extend(answer.sources.iter().map(|(source, _)| (vertex, *source)));
        }
        let groups = Digraph::new(numbers.len() + answers.len(), edges).strong_components().into_iter().enumerate();
        let components: HashMap<usize, usize> =
            groups.flat_map(|(component, nodes)| nodes.into_iter().map(move |node| (node, component))).collect();
        for SharedAnswer { readers, sources } in &answers {
            let mut by_component: BTreeMap<_, Vec<&FactSource>> = BTreeMap::new();
            sources
                .iter()
                .for_each(|(source, fact)| by_component.entry(components.get(source)).or_default().push(fact));
            for (number, entry) in readers {
                let others = by_component.iter().filter(|(component, _)| **component != components.get(number));
                for fact in others.flat_map(|(_, facts)| facts) {
                    let [reader, provider, field] = [&entry.name, &fact.node, &fact.field].map(|text| text.to_string());
                    self.nodes.insert(reader.clone());
                    fact_needs.push(FactDependency { reader, provider, key: String::new(), field, place: fact.place });
                }
            }
        }
        fact_needs.sort_by(|a, b| (&a.reader, &a.provider, &a.field).cmp(&(&b.reader, &b.provider, &b.field)));
        fact_needs.dedup_by(|a, b| (&a.reader, &a.provider, &a.field) == (&b.reader, &b.provider, &b.field));
    }
}
