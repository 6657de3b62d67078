//! Plans every node of a round that can be planned now, in the order that the schedule gives.

use super::fact_reader::FactReader;
use super::order_conflicts::{read_precedence, refuse_conflict};
use super::{HostDriver, node_commands::list_problems};
use crate::catalogue::{
    self, BrokenNode, Catalogue, FactDependency, FactSource, NodeSelection, Workspace, fact_dependency,
};
use crate::plan::{ModuleFilter, ModuleSet};
use crate::run::read::saved_nodes::{self, SavedConnections};
use crate::run::rounds::{self, BlockedLayer, DeferredNode, LayerDependency, RolePrecedence, RoundSchedule};
use crate::run::{self, LayerSelection, PlannedRun, PreparedNode, TerraformLayerRunner};
use std::collections::BTreeSet;
use std::sync::Arc;
use suil_base::core::{Problems, Result, problem};
use suil_base::data::LookupQuery;

/// The plan of one round.
pub struct PlannedRound {
    pub catalogue: Catalogue,
    pub planned_run: PlannedRun,
    pub connections: SavedConnections,
    /// The nodes that wait for a later round.
    pub waiting: Vec<DeferredNode>,
    /// The dependencies of the layers that wait for a later round.
    pub layers: Vec<LayerDependency>,
    pub precedence: RolePrecedence,
    /// The dependencies on facts, including those for which no node waits.
    pub facts: Vec<FactDependency>,
}

/// A round while it is planned.
pub struct RoundPlanner<'a> {
    driver: &'a HostDriver,
    /// The nodes that are planned so far.
    pub catalogue: Catalogue,
    pub connections: SavedConnections,
    /// Selected nodes with invalid data. The next plan contains them as failed.
    pub(super) broken: Vec<BrokenNode>,
    schedule: RoundSchedule,
    /// False if all nodes are planned at once, and only layers wait.
    may_defer_nodes: bool,
    template_lookups: Vec<Arc<LookupQuery>>,
    facts: FactReader<'a>,
}

/// Finds the dependencies among the selected nodes and their layers, and the lookups in the templates of these layers.
///
/// # Errors
/// The selection matches nothing, or nodes and layers wait for each other.
pub fn find_schedule(
    (workspace, modules, layers): (&Workspace, &ModuleSet, &dyn TerraformLayerRunner),
    (selection, only): (&NodeSelection, &ModuleFilter),
    blocked: &[BlockedLayer],
    may_defer_nodes: bool,
) -> Result<(RoundSchedule, Vec<Arc<LookupQuery>>)> {
    let outputs = match may_defer_nodes {
        true => fact_dependency::find_fact_dependencies(workspace, selection, modules.list_layer_modules())?,
        false => Vec::new(),
    };
    if let Some(problem) = fact_dependency::find_cycle(&outputs) {
        return Err(problem.into());
    }
    let nodes = &catalogue::select_node_names(workspace, selection)?;
    let found = layers.find_dependencies(&LayerSelection { workspace, modules, nodes, only }, &outputs)?;
    Ok((RoundSchedule::new(outputs, found.dependencies, blocked), found.lookups))
}

impl<'a> RoundPlanner<'a> {
    /// Builds the catalogue of the nodes that need not wait. Layers that earlier rounds `blocked` stay blocked.
    ///
    /// # Errors
    /// As [`find_schedule`], or the data of all nodes is invalid.
    pub fn open(
        driver: &'a HostDriver,
        selection: &NodeSelection,
        blocked: &[BlockedLayer],
        may_defer_nodes: bool,
    ) -> Result<RoundPlanner<'a>> {
        let (context, workspace) = (&*driver.context, &driver.context.workspace);
        workspace.facts().begin_run();
        let project = (workspace, &*context.modules, &*context.layers);
        let (schedule, template_lookups) =
            find_schedule(project, (selection, &driver.options.modules), blocked, may_defer_nodes)?;
        context.layers.set_deferrals(schedule.deferrals());
        let selected = catalogue::select_node_names(workspace, selection)?;
        let built = match schedule.waiting_nodes() {
            waiting if waiting.is_empty() => Catalogue::build_usable(workspace, selection),
            // A deferred node may depend on a broken one.
            waiting => {
                let first = NodeSelection::names(selected.difference(waiting).map(String::as_str));
                Catalogue::build(workspace, &first).map(|catalogue| (catalogue, Vec::new()))
            }
        };
        let (catalogue, broken) =
            built.map_err(|problems| join_problems(problems, build_output_readers(workspace, &schedule).1))?;
        driver.frontend.check_catalogue(context, &catalogue, !schedule.waiting_nodes().is_empty())?;
        let facts = FactReader { driver, selected, failed_sources: BTreeSet::new(), own_facts: BTreeSet::new() };
        let connections = SavedConnections::new();
        Ok(RoundPlanner { driver, catalogue, connections, broken, schedule, may_defer_nodes, template_lookups, facts })
    }

    /// Reads the facts of lookups, and prepares the nodes that need not wait. A node with a problem does not stop the
    /// others.
    ///
    /// # Errors
    /// All nodes have problems, or a deferred one has.
    pub fn prepare(&mut self) -> Result<Vec<PreparedNode>> {
        let (context, options) = (&*self.driver.context, &*self.driver.options);
        let catalogue = std::mem::take(&mut self.catalogue);
        self.catalogue = self.complete_lookups(catalogue, self.may_defer_nodes)?;
        while self
            .facts
            .read_awaited(self.facts.list_template_facts(&self.template_lookups, &self.schedule), &self.schedule)?
        {
        }
        let (readers, mut problems) = build_output_readers(&context.workspace, &self.schedule);
        problems.extend(run::check_waiting_nodes(context, readers, options));
        let (prepared, broken) =
            run::prepare_usable_nodes(context, &self.catalogue, options, options.saved_form.is_some())
                .map_err(|found| join_problems(problems.clone(), found))?;
        let is_all_broken = prepared.is_empty() && !broken.is_empty() && self.schedule.waiting_nodes().is_empty();
        if is_all_broken || !problems.is_empty() {
            return Err(join_problems(problems, list_problems(&broken)));
        }
        self.broken.extend(broken);
        self.connections = saved_nodes::describe_connections(&prepared, self.driver.mask());
        Ok(prepared)
    }

    /// The selected nodes that are not in the catalogue yet, because they may have to wait.
    pub fn list_waiting_nodes(&self) -> impl Iterator<Item = &str> {
        self.schedule.waiting_nodes().iter().map(String::as_str)
    }

    /// Plans the prepared nodes, and then the deferred nodes and layers whose dependencies will not change.
    ///
    /// # Errors
    /// As [`RoundPlanner::prepare`], a node has to wait for one that comes after it, the known-hosts file cannot be
    /// written, or the user pressed Ctrl-C.
    pub fn plan(mut self, prepared: Vec<PreparedNode>) -> Result<PlannedRound> {
        if !self.schedule.waiting_nodes().is_empty() {
            self.schedule.set_precedence(read_precedence(&self.driver.context.workspace, &self.facts.selected)?);
        }

        let mut planned_run = PlannedRun::default();
        self.plan_nodes(&mut planned_run, prepared)?;
        if let Err(problems) = self.plan_deferred(&mut planned_run).and_then(|()| self.check_order(&planned_run)) {
            self.driver.abandon_plan(planned_run);
            return Err(problems);
        }
        let (waiting, layers) =
            (self.schedule.list_deferred_nodes(&planned_run), self.schedule.layer_dependencies().to_vec());
        let deferred = waiting.iter().map(|deferred| deferred.node.clone()).collect();

        let RoundPlanner { driver, catalogue, connections, schedule, .. } = self;
        let (precedence, facts) = schedule.into_order();
        let mut round = PlannedRound { catalogue, planned_run, connections, waiting, layers, precedence, facts };
        driver.drop_plans(&mut round, &deferred);
        Ok(round)
    }

    fn check_order(&self, planned_run: &PlannedRun) -> Result<()> {
        if self.driver.cancellation.is_requested() {
            return Ok(());
        }

        let (workspace, conflicts) = (&self.driver.context.workspace, self.schedule.list_conflicts(planned_run));
        let problems: Problems = conflicts.iter().filter_map(|conflict| refuse_conflict(workspace, conflict)).collect();
        if problems.is_empty() { Ok(()) } else { Err(problems) }
    }

    /// Connects to every node, and adds its plan to the run. Unknown hosts are listed together, with one question.
    fn plan_nodes(&mut self, planned_run: &mut PlannedRun, prepared: Vec<PreparedNode>) -> Result<()> {
        let (driver, awaited) = (self.driver, Arc::new(self.schedule.list_awaited_modules()));
        let plan = |nodes: Vec<PreparedNode>| {
            driver.run_stage("reading facts", nodes.len(), async |runner| runner.plan_nodes(nodes, &awaited).await)
        };

        let mut new_plans = plan(prepared);
        new_plans.add_broken_nodes(std::mem::take(&mut self.broken));
        let unknown = std::mem::take(&mut new_plans.unknown);
        if driver.learn_host_keys(&unknown.iter().map(|prepared| &prepared.target).collect::<Vec<_>>())? {
            new_plans.join(plan(unknown));
        }

        planned_run.join(new_plans);
        driver.review_run(planned_run);
        Ok(())
    }

    fn plan_deferred(&mut self, planned_run: &mut PlannedRun) -> Result<()> {
        let (driver, context) = (self.driver, &*self.driver.context);
        while !driver.cancellation.is_requested() {
            context.publish_planned_facts(planned_run);
            let ready = self.schedule.take_ready_nodes(planned_run);
            if !ready.is_empty() {
                let more = self.build_nodes(ready.iter().map(String::as_str).collect());
                let more = self.complete_lookups(more, false)?;
                let reads_outputs = self.schedule.output_dependencies().iter().any(|need| ready.contains(&need.reader));
                let checks_all = reads_outputs || driver.options.saved_form.is_some();
                let (prepared, broken) = run::prepare_usable_nodes(context, &more, &driver.options, checks_all)?;
                self.broken.extend(broken);
                // No layer is applied for a reader whose data is wrong.
                if !self.broken.is_empty() && reads_outputs {
                    return Err(list_problems(&self.broken));
                }
                self.connections.extend(saved_nodes::describe_connections(&prepared, driver.mask()));
                self.plan_nodes(planned_run, prepared)?;
                self.catalogue.join(more);
                context.publish_planned_facts(planned_run);
            }
            let released = self.schedule.release_layers(planned_run);
            if ready.is_empty() && released.is_empty() {
                break;
            }
            self.plan_layers(planned_run, &released);
        }
        driver.runtime.block_on(context.idle_sessions.close());
        let rest = self.schedule.defer_other_layers(planned_run);
        if !driver.cancellation.is_requested() {
            self.plan_layers(planned_run, &rest);
        }
        Ok(())
    }

    /// Reads the deferred layers of these nodes, and plans the nodes again.
    fn plan_layers(&self, planned_run: &mut PlannedRun, nodes: &BTreeSet<String>) {
        if !nodes.is_empty() {
            self.driver.context.layers.set_deferrals(self.schedule.deferrals());
            self.driver.run_stage("planning layers", nodes.len(), async |runner| {
                runner.plan_deferred_layers(planned_run, nodes, &self.schedule.list_awaited_modules()).await
            });
            self.driver.review_run(planned_run);
        }
    }

    /// Returns the catalogue with fresh facts in its lookups. With `may_defer`, it lacks the readers that must wait.
    fn complete_lookups(&mut self, mut catalogue: Catalogue, mut may_defer: bool) -> Result<Catalogue> {
        let probes = FactSource::list_needed_probes(&self.driver.context.workspace, &catalogue.entries);
        self.facts.add_own_facts(probes.iter());
        if self.facts.read_awaited(probes, &self.schedule)? {
            catalogue = self.rebuild_nodes(catalogue);
        }
        // A fact may decide which other facts are needed.
        while self.read_needed_facts(&catalogue)? {
            if std::mem::take(&mut may_defer) {
                let outputs = self.schedule.output_dependencies();
                self.schedule.defer_readers(rounds::find_fact_readers(
                    &catalogue.entries,
                    &self.facts.selected,
                    outputs,
                ));
            }
            catalogue = self.rebuild_nodes(catalogue);
        }
        self.facts.warn_of_failed_sources(FactSource::list_needed(&catalogue.entries));
        Ok(catalogue)
    }

    /// False if the run has tried to read all facts of the catalogue before.
    fn read_needed_facts(&mut self, catalogue: &Catalogue) -> Result<bool> {
        self.facts.add_own_facts(FactSource::list_own(&catalogue.entries));
        self.facts.read_awaited(FactSource::list_needed(&catalogue.entries).cloned().collect(), &self.schedule)
    }

    /// Builds the entries again with the newest facts, without the nodes that wait.
    fn rebuild_nodes(&mut self, catalogue: Catalogue) -> Catalogue {
        let names = catalogue.entries.iter().map(|entry| &*entry.name);
        let names = names.filter(|name| !self.schedule.waiting_nodes().contains(*name)).collect();
        let mut next = self.build_nodes(names);
        next.join(Catalogue { warnings: catalogue.warnings, ..Catalogue::default() });
        next
    }

    /// Builds the entries of these nodes. Nodes with invalid data are added to `broken`.
    fn build_nodes(&mut self, names: Vec<&str>) -> Catalogue {
        if names.is_empty() {
            return Catalogue::default();
        }
        let built =
            Catalogue::build_usable(&self.driver.context.workspace, &NodeSelection::names(names.iter().copied()));
        let (catalogue, broken) = built.unwrap_or_else(|problems| {
            let broken = names.iter().map(|name| BrokenNode { name: (*name).to_owned(), problems: problems.clone() });
            (Catalogue::default(), broken.collect())
        });
        self.broken.extend(broken);
        catalogue
    }
}

/// The entries of the nodes that wait for layers, and their problems, except the problems of the missing outputs.
fn build_output_readers(workspace: &Workspace, schedule: &RoundSchedule) -> (Catalogue, Problems) {
    let needs = schedule.output_dependencies();
    if needs.is_empty() {
        return Default::default();
    }
    let readers: BTreeSet<&str> = needs.iter().map(|need| need.reader.as_str()).collect();
    let built = Catalogue::build_valid(workspace, &NodeSelection::names(readers));
    let (catalogue, mut problems) = built.unwrap_or_else(|problems| (Catalogue::default(), problems));
    problems.retain(|problem| !needs.iter().any(|need| Some(need.place) == problem.place));
    (catalogue, problems)
}

fn join_problems(mut problems: Problems, more: Problems) -> Problems {
    problems.extend(more);
    problem::sort(&mut problems);
    problems
}
