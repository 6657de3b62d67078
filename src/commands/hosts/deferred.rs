//! Defers nodes and layers that read facts or outputs which the run may still change.

mod deferred_layers;
mod fact_readers;
mod state_outputs;

pub use deferred_layers::{BlockedLayer, DeferralCheck};

use super::host_run::HostRun;
use crate::commands::SelectionArgs;
use crate::commands::workspace::loaded_workspace::LoadedWorkspace;
use deferred_layers::{DeferredLayers, LayerDependency, LayerSelection};
use std::collections::BTreeSet;
use suil_base::core::{PlainValue, Problem, Problems, problem};
use suil_hosts::catalogue::{self, Catalogue, FactDependency, Workspace, fact_dependency};
use suil_hosts::run::{self, PlannedRun, PreparedNode, layer_runner};

/// The nodes and the layers that are not planned yet.
#[derive(Default)]
pub struct DeferredWork {
    /// The dependencies on outputs of layers.
    needs: Vec<FactDependency>,
    /// The dependencies on other facts. `None` if all nodes are planned at once.
    fact_needs: Option<Vec<FactDependency>>,
    selected: BTreeSet<String>,
    nodes: BTreeSet<String>,
    deferred_layers: DeferredLayers,
}

impl DeferredWork {
    /// Separates the selected nodes: those that can be planned at once, as a selection, and the deferred ones. Layers
    /// that earlier rounds `blocked` stay blocked.
    ///
    /// # Errors
    /// The selection matches nothing, or nodes and layers wait for each other.
    pub fn split(
        loaded: &LoadedWorkspace,
        asked: &SelectionArgs,
        selection: catalogue::NodeSelection,
        blocked: &[BlockedLayer],
    ) -> Result<(catalogue::NodeSelection, DeferredWork), Problems> {
        let workspace = &loaded.workspace;
        let needs =
            fact_dependency::find_fact_dependencies(workspace, &selection, loaded.modules.list_layer_modules())?;
        if let Some(problem) = fact_dependency::find_cycle(&needs) {
            return Err(problem.into());
        }
        let all = catalogue::select_node_names(workspace, &selection)?;
        let deferred_layers = find_deferred_layers(loaded, asked, &all, &needs, blocked)?;
        let nodes: BTreeSet<String> = needs.iter().map(|need| need.reader.clone()).collect();
        let first = match nodes.is_empty() {
            true => selection,
            false => catalogue::NodeSelection::names(all.difference(&nodes).map(String::as_str)),
        };
        Ok((first, DeferredWork { needs, fact_needs: Some(Vec::new()), selected: all, nodes, deferred_layers }))
    }

    /// The same, with every node planned at once and only layers deferred.
    ///
    /// # Errors
    /// As [`DeferredWork::split`].
    pub fn only_layers(
        loaded: &LoadedWorkspace,
        asked: &SelectionArgs,
        selection: &catalogue::NodeSelection,
    ) -> Result<DeferredWork, Problems> {
        let all = catalogue::select_node_names(&loaded.workspace, selection)?;
        Ok(DeferredWork {
            deferred_layers: find_deferred_layers(loaded, asked, &all, &[], &[])?,
            selected: all,
            ..DeferredWork::default()
        })
    }

    /// Returns the check that tells whether a layer is deferred, and why.
    pub fn deferral_check(&self) -> DeferralCheck {
        self.deferred_layers.deferral_check()
    }

    /// True if no node is deferred.
    pub fn is_empty(&self) -> bool {
        self.nodes.is_empty()
    }

    /// True if the node is deferred.
    pub fn has_node(&self, node: &str) -> bool {
        self.nodes.contains(node)
    }

    /// The problems in the data of nodes that wait for layers, except those that depend on what they wait for.
    pub fn problems(&self, workspace: &Workspace) -> (Catalogue, Problems) {
        if self.needs.is_empty() {
            return Default::default();
        }
        let readers: BTreeSet<&str> = self.needs.iter().map(|need| need.reader.as_str()).collect();
        let selection = catalogue::NodeSelection::names(readers);
        let (catalogue, problems) =
            Catalogue::build_valid(workspace, &selection).unwrap_or_else(|p| (Catalogue::default(), p));
        let waits = |problem: &Problem| self.needs.iter().any(|need| Some(need.place) == problem.place);
        (catalogue, problems.into_iter().filter(|problem| !waits(problem)).collect())
    }

    /// Removes and returns the nodes whose dependencies will not change any more.
    fn take_ready(&mut self, planned_run: &PlannedRun) -> BTreeSet<String> {
        let waiting: BTreeSet<String> = self.pending(planned_run).map(|need| need.reader.clone()).collect();
        let ready = self.nodes.difference(&waiting).cloned().collect();
        self.nodes = waiting;
        ready
    }

    /// The open dependencies, by the name of the waiting node.
    fn pending(&self, planned_run: &PlannedRun) -> impl Iterator<Item = &FactDependency> {
        let is_waiting = |need: &&FactDependency| self.nodes.contains(&need.reader);
        let outputs = self.needs.iter().filter(is_waiting);
        let outputs = outputs.filter(|need| layer_runner::is_fact_pending(planned_run, &need.provider, &need.field));
        // An operation of any module may change a fact. A node that failed has none, and its stored facts count.
        let changing: BTreeSet<&str> = planned_run.plan.nodes_with_operations().collect();
        let facts = self.fact_needs.iter().flatten().filter(is_waiting);
        let facts =
            facts.filter(|need| self.nodes.contains(&need.provider) || changing.contains(need.provider.as_str()));
        let mut all: Vec<&FactDependency> = outputs.chain(facts).collect();
        all.sort_by_key(|need| &need.reader);
        all.into_iter()
    }
}

/// A node that is still deferred at the end, with its dependencies.
#[derive(Clone, Debug)]
pub struct DeferredNode {
    pub node: String,
    /// The facts that it waits for, with their nodes.
    pub needs: Vec<FactDependency>,
}

impl DeferredNode {
    /// `{node, for: [{node, field}]}`.
    pub fn to_plain_value(&self) -> PlainValue {
        let need = |need: &FactDependency| {
            PlainValue::from_iter([
                ("node", PlainValue::from(&need.provider)),
                ("field", PlainValue::from(&need.field)),
            ])
        };
        PlainValue::from_iter([("node", PlainValue::from(&self.node)), ("for", self.needs.iter().map(need).collect())])
    }

    /// Why it cannot be planned, in one line.
    pub fn why(&self) -> String {
        const NAMED: usize = 5;
        let named = self.needs.iter().take(NAMED).map(|need| format!("`{}` of `{}`", need.field, need.provider));
        let more = self.needs.len().checked_sub(NAMED).filter(|more| *more > 0).map(|more| format!("and {more} more"));
        let needs: Vec<String> = named.chain(more).collect();
        format!("its data reads {}, which must be applied first", needs.join(", "))
    }

    /// The result of the node if a dependency is `gone`, or if the run was `halted` and starts nothing more.
    fn blocked_outcome(&self, gone: impl Fn(&FactDependency) -> bool, halted: bool) -> Option<run::NodeOutcome> {
        let need = self.needs.iter().find(|need| halted || gone(need))?;
        let problem = Problem::new(format!("node `{}` was not started: it waits for `{}`", self.node, need.provider))
            .at(need.place)
            .note(format!("its data reads `{}`", need.field))
            .help("fix this, then run `suil apply --failed` to continue");
        Some(run::NodeOutcome::NotReached { problems: vec![problem] })
    }
}

/// The warning of a node whose layers could not all be planned when the saved plan was made.
pub fn unplanned_layers_warning(node: &str) -> Problem {
    Problem::warning(format!("node `{node}`: a layer that waited for others can be planned now"))
        .note("the applied plan does not contain this layer")
        .help(format!("`suil apply --node {node}` plans it"))
}

/// How the deferred nodes and layers continue after a round.
#[derive(Default)]
pub struct NextRound {
    /// The nodes of the next round.
    pub nodes: Vec<String>,
    /// The results of the nodes that are never planned.
    pub left: Vec<(String, run::NodeOutcome)>,
    /// Layers that will not be applied because a dependency failed.
    pub blocked: Vec<BlockedLayer>,
}

/// Finds the nodes of the next round, and the results of the others. `holds` are the dependencies of layers.
pub fn find_next_round(
    mut waiting: Vec<DeferredNode>,
    holds: &[LayerDependency],
    outcomes: &[(String, run::NodeOutcome)],
    halted: bool,
) -> NextRound {
    let mut next = NextRound::default();
    let ended = |node: &str| outcomes.iter().find(|(name, _)| name == node).map(|(_, end)| !end.is_failure());
    loop {
        let NextRound { left, blocked, .. } = &next;
        let fails = |node: &str| !ended(node).unwrap_or_else(|| !left.iter().any(|(name, _)| name == node));
        let gone = |need: &FactDependency| fails(&need.provider) || blocked.iter().any(|one| one.has_output(need));
        let found: Vec<(String, run::NodeOutcome)> =
            waiting.iter().filter_map(|one| Some((one.node.clone(), one.blocked_outcome(gone, halted)?))).collect();
        let new = |hold: &&LayerDependency| blocked.iter().all(|one| one.layer != hold.layer);
        let mut lost: Vec<BlockedLayer> = Vec::new();
        for hold in holds.iter().filter(new).filter(|hold| halted || hold.fails(fails, blocked)) {
            if lost.iter().all(|one| one.layer != hold.layer) {
                lost.push(hold.to_blocked());
            }
        }
        if found.is_empty() && lost.is_empty() {
            break;
        }
        waiting.retain(|one| !found.iter().any(|(node, _)| *node == one.node));
        next.left.extend(found);
        next.blocked.extend(lost);
    }
    let mut nodes: BTreeSet<String> = waiting.into_iter().map(|one| one.node).collect();
    let open = holds.iter().filter(|hold| next.blocked.iter().all(|one| one.layer != hold.layer));
    // A failed node is not continued.
    nodes.extend(open.map(|hold| hold.layer.node.clone()).filter(|node| ended(node) == Some(true)));
    next.nodes = nodes.into_iter().collect();
    next
}

/// The dependencies of the selected nodes' layers.
fn find_deferred_layers(
    loaded: &LoadedWorkspace,
    asked: &SelectionArgs,
    selected: &BTreeSet<String>,
    needs: &[FactDependency],
    blocked: &[BlockedLayer],
) -> Result<DeferredLayers, Problems> {
    let modules = loaded.modules.list_layer_modules();
    let selection = LayerSelection { loaded, nodes: selected, modules, arguments: asked };
    DeferredLayers::find(&selection, needs, blocked)
}

impl HostRun {
    /// The dependencies of layers that are not part of the plan because they wait for other nodes.
    pub fn layer_dependencies(&self) -> &[LayerDependency] {
        self.deferred.deferred_layers.dependencies()
    }

    /// The nodes whose layers were applied successfully, and which have other layers that waited for them.
    pub fn nodes_with_deferred_layers(
        &self,
        nodes: &[String],
        outcomes: &[(String, run::NodeOutcome)],
        blocked: &[BlockedLayer],
    ) -> Vec<String> {
        let modules = self.context().modules.list_layer_modules();
        let well = |node: &&String| {
            outcomes.iter().any(|(name, outcome)| name == *node && matches!(outcome, run::NodeOutcome::Done { .. }))
        };
        let unfinished = nodes.iter().filter(well);
        let stays = |node: &str, name: &str| {
            let blocked = blocked.iter().map(|one| &one.layer);
            let held = self.layer_dependencies().iter().map(|hold| &hold.layer);
            blocked.chain(held).any(|layer| layer.node == node && layer.name == name)
        };
        let has = |node: &&String| {
            layer_runner::has_unfinished_layers(self.workspace().facts(), node, modules, &|name| stays(node, name))
        };
        unfinished.filter(has).cloned().collect()
    }

    /// Prepares every node that can be planned at once. A node with a problem does not stop the others.
    ///
    /// # Errors
    /// All nodes have problems, or a deferred one has.
    pub fn prepare(&mut self) -> Result<Vec<PreparedNode>, Problems> {
        let catalogue = std::mem::take(&mut self.catalogue);
        self.catalogue = self.complete_lookups(catalogue, true)?;
        self.read_template_facts()?;
        let (rest, mut problems) = self.deferred.problems(self.workspace());
        problems.extend(run::check_waiting_nodes(self.context(), rest, &self.options));
        match run::prepare_usable_nodes(self.context(), &self.catalogue, &self.options) {
            Ok((prepared, broken))
                if problems.is_empty() && (!prepared.is_empty() || broken.is_empty() || !self.deferred.is_empty()) =>
            {
                self.add_broken_nodes(broken);
                Ok(prepared)
            }
            Ok((_, broken)) => {
                problems.extend(broken.into_iter().flat_map(|node| node.problems));
                problem::sort(&mut problems);
                Err(problems)
            }
            Err(found) => {
                problems.extend(found);
                problem::sort(&mut problems);
                Err(problems)
            }
        }
    }

    /// Plans deferred nodes and layers whose dependencies will not change. `tell` is called with the prepared nodes of
    /// each step. Returns the nodes that are still deferred.
    ///
    /// # Errors
    /// As [`HostRun::prepare`] and [`HostRun::plan_nodes`].
    pub fn plan_deferred(
        &mut self,
        planned_run: &mut PlannedRun,
        mut tell: impl FnMut(&HostRun, &Catalogue, &[PreparedNode]) -> Result<(), Problem>,
    ) -> Result<Vec<DeferredNode>, Problems> {
        while !self.cancellation.is_requested() {
            self.publish_awaited_facts(planned_run);
            let ready = self.deferred.take_ready(planned_run);
            if !ready.is_empty() {
                let more = self.build_nodes(ready.iter().map(String::as_str).collect());
                let more = self.complete_lookups(more, false)?;
                let (prepared, broken) = run::prepare_usable_nodes(self.context(), &more, &self.options)?;
                self.add_broken_nodes(broken);
                // No layer is applied for a reader whose data is wrong.
                let problems = self.broken_node_problems();
                if !problems.is_empty() && self.deferred.needs.iter().any(|need| ready.contains(&need.reader)) {
                    return Err(problems);
                }
                tell(self, &more, &prepared)?;
                let found = self.plan_nodes(prepared, "reading facts")?;
                planned_run.join(found);
                self.catalogue.join(more);
                self.publish_awaited_facts(planned_run);
            }
            let free = self.deferred.deferred_layers.release(planned_run);
            if ready.is_empty() && free.is_empty() {
                break;
            }
            self.plan_deferred_layers(planned_run, &free);
        }
        self.close_idle_sessions();
        let rest = self.deferred.deferred_layers.defer_rest(planned_run);
        if !self.cancellation.is_requested() {
            self.plan_deferred_layers(planned_run, &rest);
        }
        let mut waiting: Vec<DeferredNode> = Vec::new();
        for need in self.deferred.pending(planned_run) {
            match waiting.last_mut() {
                Some(last) if last.node == need.reader => last.needs.push(need.clone()),
                _ => waiting.push(DeferredNode { node: need.reader.clone(), needs: vec![need.clone()] }),
            }
        }
        Ok(waiting)
    }
}
