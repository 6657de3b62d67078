//! Finds the nodes outside of a run that look up its changing nodes, and that have changes themselves.

use super::choose_witnesses::list_changing_machines;
use super::planned_run::PlannedRun;
use super::read_node::read_node;
use crate::catalogue::{Catalogue, FactSource, NodeDependents, NodeEntry, NodeRoles, NodeSelection, join_names};
use crate::plan::FactOutlook;
use crate::run::read::read_sources::{SourceRequests, read_source};
use crate::run::rounds::PlanResults;
use crate::run::{HostRunner, PreparedNode, prepare_usable_nodes};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use suil_base::core::plural::format_count;
use suil_base::core::{OrderBy, Problem, Result, shell};

/// The largest number of readers that are planned. A small run must stay fast in a large fleet.
const MOST_PLANNED: usize = 20;
/// The largest number of facts that are read for their lookups, because `facts/` lacks them.
const MOST_READ: usize = 100;

impl HostRunner {
    /// Plans some of the readers without changing them. A reader that cannot be planned is not named.
    pub(crate) async fn warn_of_unselected_readers(
        &self,
        planned_run: &PlannedRun,
        dependents: &NodeDependents,
        is_selected: &dyn Fn(&str) -> bool,
    ) -> Result<Option<Problem>> {
        let changing = Vec::from_iter(list_changing_machines(&planned_run.plan));
        let mut readers = dependents.list_readers(&changing);
        readers.retain(|(entry, _)| {
            !is_selected(&entry.name) && planned_run.may_be_witness(entry, &self.context, &self.options)
        });
        if readers.is_empty() {
            return Ok(None);
        }

        // Such a reader gets its changes only through this run, so its plan would not show them yet.
        let reads_changing_fact = |entry: &&NodeEntry| {
            let mut facts = entry.list_looked_up_facts().flatten();
            facts.any(|fact| planned_run.predict_fact(&fact.node, &fact.field) == FactOutlook::Changes)
        };
        let (affected, others): (Vec<&NodeEntry>, Vec<_>) =
            readers.iter().map(|(entry, _)| *entry).partition(reads_changing_fact);

        let unplanned = others.len().saturating_sub(MOST_PLANNED);
        let mut named = self.to_silent_reader()?.list_nodes_with_changes(choose_sample(others)).await?;
        named.extend(affected.iter().map(|entry| entry.name.to_string()));

        readers.retain(|(entry, _)| named.contains(&*entry.name));
        let providers: BTreeSet<&str> = readers.iter().map(|(_, provider)| *provider).collect();
        Ok((!named.is_empty()).then(|| explain_readers(&named, providers, unplanned)))
    }

    async fn list_nodes_with_changes(&self, nodes: Vec<&str>) -> Result<BTreeSet<String>> {
        if nodes.is_empty() {
            return Ok(BTreeSet::new());
        }
        let (context, selection) = (&*self.context, NodeSelection::names(nodes));
        let (mut catalogue, _) = Catalogue::build_valid(&context.workspace, &selection)?;

        let unread = Vec::from_iter(FactSource::list_needed(&catalogue.entries).filter(|fact| !fact.is_read));
        let requests = SourceRequests::new(unread.into_iter(), &BTreeSet::new());
        if let Some(requests) = requests.filter(|requests| requests.count_modules() <= MOST_READ) {
            let (targets, requests) = (requests.build_targets(context, None), Arc::new(requests));
            self.for_each_node(targets, move |runner, session| read_source(runner, requests, session)).await;
            (catalogue, _) = Catalogue::build_valid(&context.workspace, &selection)?;
        }

        let (prepared, _) = prepare_usable_nodes(context, &catalogue, &self.options, false)?;
        let prepared = prepared.into_iter().map(|prepared| (prepared.entry.name.to_string(), prepared)).collect();
        let has_changes = |runner: HostRunner, prepared: PreparedNode, _| async move {
            let Ok(planned) = Box::pin(read_node(&runner, prepared)).await else { return false };
            let plan = planned.plan(&runner.options);
            planned.session.close().await;
            !plan.operations.is_empty()
        };

        let answers = tokio::select! {
            biased;
            () = self.cancellation.wait_for_request() => Vec::new(),
            answers = self.run_tasks(prepared, has_changes) => answers,
        };
        Ok(answers.into_iter().filter(|(_, answer)| matches!(answer, Ok(true))).map(|(node, _)| node).collect())
    }
}

/// Takes turns among the roles, so that a large role does not hide the others.
fn choose_sample(readers: Vec<&NodeEntry>) -> Vec<&str> {
    let mut counts: BTreeMap<&NodeRoles, usize> = BTreeMap::new();
    let mut turns = Vec::new();
    for entry in readers {
        let count = counts.entry(&entry.roles).or_default();
        *count += 1;
        turns.push((*count, &*entry.name));
    }

    turns.order_by_key(|turn| *turn);
    turns.into_iter().take(MOST_PLANNED).map(|(_, node)| node).collect()
}

fn explain_readers(readers: &BTreeSet<String>, providers: BTreeSet<&str>, unplanned: usize) -> Problem {
    let readers = Vec::from_iter(readers.iter().map(String::as_str));
    let (names, providers) = (join_names(&readers), join_names(&Vec::from_iter(providers)));
    let (what, them) = match readers.len() {
        1 => (format!("{names} looks up {providers} and has changes, but is not selected"), "it"),
        _ => (format!("{names} look up {providers} and have changes, but are not selected"), "them"),
    };

    let mut warning = Problem::warning(what);
    if unplanned > 0 {
        warning =
            warning.note(format!("suil has not checked {} with such lookups", format_count(unplanned, "more node")));
    }
    let selection = if readers.len() > MOST_PLANNED || unplanned > 0 { vec!["*"] } else { readers };
    let command = shell::join(["suil", "apply", "--node"].into_iter().chain(selection));
    warning.help(format!("select {them} too, or run `{command}`"))
}
