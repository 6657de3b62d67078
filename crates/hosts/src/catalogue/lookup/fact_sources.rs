//! The facts that the data of a node depends on, and those of them that are not read.

use super::super::fact_store::{FactStore, PROBE};
use super::super::node_entry::NodeEntry;
use super::lookup_formatter::name_nodes;
use super::{LookupAnswer, NodeLookups};
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::Arc;
use suil_base::core::{Place, Problem, Problems, Result, problem};

/// A fact that a marker reads.
#[derive(Clone, Debug)]
pub struct FactSource {
    pub node: Arc<str>,
    /// The dotted path, which begins with the module.
    pub field: Arc<str>,
    /// The place of the marker.
    pub place: Place,
    pub is_read: bool,
    /// True for an output of Terraform.
    pub is_of_layers: bool,
}

impl FactSource {
    pub fn module(&self) -> &str {
        self.field.split('.').next().unwrap_or_default()
    }

    /// The facts that these entries need and that are not read. Those of a shared lookup are listed once.
    pub fn list_unread(entries: &[NodeEntry]) -> impl Iterator<Item = &FactSource> {
        let mut seen = HashSet::new();
        let answers = entries.iter().flat_map(|entry| entry.found.list_answers());
        let shared = answers.filter(move |answer| seen.insert(Arc::as_ptr(answer))).flat_map(|answer| &answer.unread);
        // A run probes the node itself in any case.
        let own = entries.iter().flat_map(|entry| &entry.found.own_facts);
        shared.chain(own.filter(|fact| !fact.is_read && fact.module() != PROBE))
    }
}

impl NodeLookups {
    fn list_answers(&self) -> impl Iterator<Item = &Arc<LookupAnswer>> {
        self.by_marker.values().map(|(_, answer)| answer)
    }

    pub(super) fn list_unread_facts(&self) -> impl Iterator<Item = &FactSource> {
        let own = self.own_facts.iter().filter(|fact| !fact.is_read);
        own.chain(self.list_answers().flat_map(|answer| &answer.unread))
    }
}

impl NodeEntry {
    /// The facts that its lookups read, in no order.
    pub fn list_looked_up_facts(&self) -> impl Iterator<Item = &FactSource> {
        self.found.list_answers().flat_map(|answer| &answer.facts)
    }

    /// True if a value depends on facts that are not read.
    pub fn has_unread_facts(&self) -> bool {
        self.found.list_unread_facts().next().is_some()
    }

    /// True if a value depends on a probe of the node itself, and it has none.
    pub fn awaits_probe(&self) -> bool {
        self.found.own_facts.iter().any(|fact| !fact.is_read && fact.module() == PROBE)
    }

    /// Refuses an entry whose lookups lack a node: its plan would remove that node from files and lists.
    ///
    /// # Errors
    /// One problem for each marker, with the nodes.
    pub fn check_lookups_are_complete(&self, store: &FactStore) -> Result<()> {
        // With `required: false`, the data asks for an empty list until a layer is applied.
        let shared = self
            .found
            .by_marker
            .values()
            .flat_map(|(lookup, answer)| answer.unread.iter().filter(|fact| lookup.required || !fact.is_of_layers));
        let own = self.found.own_facts.iter().filter(|fact| !fact.is_read && fact.module() != PROBE);
        let explain = |(first, nodes): (&FactSource, String)| {
            let problem = Problem::new(format!("`{}` is not known for {nodes}", first.field)).at(first.place);
            match store.find_failure(&first.node, first.module()) {
                Some(reason) => problem
                    .note(reason)
                    .note("`facts/` has no earlier facts of it, and a plan without them would drop that node")
                    .help("repair the node, or take it out of the data"),
                None => problem.help(format!("`suil facts --node {}` reads it", first.node)),
            }
        };
        let problems: Problems = group_by_marker(shared.chain(own)).map(explain).collect();
        if problems.is_empty() { Ok(()) } else { Err(problems) }
    }
}

/// Warns of each marker that has no value, or lacks nodes, because their facts were never read.
pub fn warn_of_unread_facts(entries: &[NodeEntry]) -> Problems {
    let probes = entries.iter().flat_map(|entry| &entry.found.own_facts).filter(|fact| !fact.is_read);
    let warn = |(first, nodes): (&FactSource, String)| {
        Problem::warning(format!("`{}` of {nodes} was never read, so this value is incomplete", first.field))
            .at(first.place)
            .help(format!("`suil facts --node {}` reads it", first.node))
    };
    let mut warnings = group_by_marker(FactSource::list_unread(entries).chain(probes)).map(warn).collect();
    problem::sort(&mut warnings);
    warnings
}

/// For each marker, its first fact and the names of all nodes.
fn group_by_marker<'a>(facts: impl Iterator<Item = &'a FactSource>) -> impl Iterator<Item = (&'a FactSource, String)> {
    let mut markers: BTreeMap<_, (&FactSource, BTreeSet<&str>)> = BTreeMap::new();
    for fact in facts {
        let key = (fact.place.path(), fact.place.line, fact.place.column);
        markers.entry(key).or_insert_with(|| (fact, BTreeSet::new())).1.insert(&fact.node);
    }
    markers.into_values().filter_map(|(first, nodes)| Some((first, name_nodes(nodes)?)))
}
