//! Reads the facts that the lookups of selected nodes need, and defers the readers of facts that the run may change.

use super::DeferredWork;
use crate::commands::hosts::host_run::HostRun;
use crate::ui;
use std::collections::BTreeMap;
use suil_base::core::{Problems, digraph::Digraph};
use suil_hosts::catalogue::{BrokenNode, Catalogue, FactDependency, FactSource, NodeEntry, NodeSelection, PROBE};
use suil_hosts::run::read_sources::SourceRequests;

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
        // A fact may decide which other facts are needed.
        while let Some(requests) = SourceRequests::find(self.context(), &catalogue.entries, &self.deferred.selected) {
            ui::print_warnings(&self.read_sources(requests)?, &self.mask());
            if std::mem::take(&mut may_defer) {
                self.deferred.defer_readers(&catalogue.entries);
            }
            let names = catalogue.entries.iter().map(|entry| &*entry.name).filter(|name| !self.deferred.has_node(name));
            let mut next = self.build_nodes(names.collect());
            next.join(Catalogue { warnings: catalogue.warnings, ..Catalogue::default() });
            catalogue = next;
        }
        Ok(catalogue)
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

impl DeferredWork {
    /// Defers each node that reads a fact of a module on another selected node. Nodes that read each other cannot
    /// wait, and names and addresses seldom change: for these, a second plan follows if the run changes the facts.
    fn defer_readers(&mut self, entries: &[NodeEntry]) {
        let Some(fact_needs) = &mut self.fact_needs else { return };
        let numbers: BTreeMap<&str, usize> = self.selected.iter().map(String::as_str).zip(0..).collect();
        let to_edge = |reader: &str, provider: &str| Some((*numbers.get(reader)?, *numbers.get(provider)?));
        let list_reads = || {
            let all = entries.iter().flat_map(|entry| entry.list_looked_up_facts().map(move |fact| (entry, fact)));
            let of_modules = all.filter(|(_, fact): &(_, &FactSource)| fact.module() != PROBE && !fact.is_of_layers);
            of_modules.filter_map(|(entry, fact)| Some((to_edge(&entry.name, &fact.node)?, entry, fact)))
        };
        let outputs = self.needs.iter().filter_map(|need| to_edge(&need.reader, &need.provider));
        let graph = Digraph::new(numbers.len(), list_reads().map(|(edge, ..)| edge).chain(outputs));
        let groups = graph.strong_components().into_iter().enumerate();
        let components: BTreeMap<usize, usize> =
            groups.flat_map(|(component, nodes)| nodes.into_iter().map(move |node| (node, component))).collect();
        for (_, entry, fact) in list_reads().filter(|((from, to), ..)| components.get(from) != components.get(to)) {
            let [reader, provider, field] = [&entry.name, &fact.node, &fact.field].map(|text| text.to_string());
            self.nodes.insert(reader.clone());
            fact_needs.push(FactDependency { reader, provider, key: String::new(), field, place: fact.place });
        }
        fact_needs.sort_by(|a, b| (&a.reader, &a.provider, &a.field).cmp(&(&b.reader, &b.provider, &b.field)));
        fact_needs.dedup_by(|a, b| (&a.reader, &a.provider, &a.field) == (&b.reader, &b.provider, &b.field));
    }
}
