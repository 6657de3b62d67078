//! Terraform layers that are assigned to a node. They are read and applied on the control machine, whatever the node's
//! transport is.

use super::observer::{HostRunEvent, HostRunObserver};
use super::rounds::{LayerDeferral, LayerDependency, NodeLayerId};
use super::{HostRunContext, HostRunner};
use crate::catalogue::output_nodes::OutputNodes;
use crate::catalogue::{FactDependency, FactSource, FactStore, NodeEntry, Workspace};
use crate::plan::{
    CollectedFacts, CollectorKind, DesiredState, ModuleFilter, ModuleSet, ModuleState, NodePlan, Plan, SavedLayerPlan,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use suil_base::core::{Place, PlainValue, Problem, Problems};
use suil_base::data::LookupQuery;
use tokio::sync::mpsc;

/// The layers of a node to read.
pub struct LayerRequest<'a> {
    pub node: &'a str,
    /// The public config of the module that names them.
    pub config: &'a PlainValue,
    /// Returns the place of a value in that config.
    pub place: &'a dyn Fn(&[&str]) -> Option<Place>,
    /// Receives progress messages.
    pub tell: &'a dyn Fn(&str),
    /// True if only the deferred layers are read: the results of the others are kept.
    pub only_deferred: bool,
}

/// The nodes and modules of a run whose layers are looked at.
pub struct LayerSelection<'a> {
    pub workspace: &'a Workspace,
    pub modules: &'a ModuleSet,
    pub nodes: &'a BTreeSet<String>,
    pub only: &'a ModuleFilter,
}

/// The inputs of the layers of a run.
#[derive(Default)]
pub struct LayerDependencies {
    /// The dependencies on selected nodes.
    pub dependencies: Vec<LayerDependency>,
    /// The lookups in all templates.
    pub lookups: Vec<Arc<LookupQuery>>,
}

/// Runs Terraform for layers. The program implements this trait, since this crate knows nothing of Terraform.
///
/// Its methods block while Terraform runs.
pub trait TerraformLayerRunner: Send + Sync {
    /// Renders and plans the layers that a module names, and keeps the plans.
    ///
    /// # Errors
    /// All problems of one of the layers. If a layer only has to wait for another one that must be applied first, that
    /// is part of the facts.
    fn read(&self, request: &LayerRequest<'_>) -> Result<PlainValue, Problems>;

    /// Finds the problems of the layers in a module's public config before anything is rendered.
    ///
    /// # Errors
    /// The layer does not exist, or another node has it as well.
    fn check(&self, node: &str, config: &PlainValue, place: &dyn Fn(&[&str]) -> Option<Place>) -> Result<(), Problems>;

    /// Applies the saved plan of a layer of `node`, and returns Terraform's output. `tell` receives progress messages.
    ///
    /// # Errors
    /// The plan no longer exists or is stale, or Terraform failed.
    fn apply(
        &self,
        node: &str,
        layer: &SavedLayerPlan,
        may_take_back: bool,
        tell: &dyn Fn(&str),
    ) -> Result<String, Problem>;

    /// Finds the dependencies of the selected nodes' layers. `outputs` are the dependencies of the nodes' data.
    ///
    /// # Errors
    /// The graph of a tree cannot be built, a setting is invalid, or nodes and layers wait for each other.
    fn find_dependencies(
        &self,
        selection: &LayerSelection<'_>,
        outputs: &[FactDependency],
    ) -> Result<LayerDependencies, Problems>;

    /// Sets the layers that [`TerraformLayerRunner::read`] must not plan.
    fn set_deferrals(&self, deferrals: &BTreeMap<NodeLayerId, LayerDeferral>);

    /// The lookups in the templates of the layers whose outputs are among `facts`.
    fn list_output_lookups(&self, context: &HostRunContext, facts: &[FactSource]) -> Vec<Arc<LookupQuery>>;

    /// Reads the outputs among `facts` from the states of their layers, and adds them to the facts of the run.
    fn read_outputs(&self, context: &HostRunContext, facts: &[FactSource]);

    /// Reads the outputs that list nodes again, after the layers of `holders` were applied.
    fn read_output_nodes(&self, context: &HostRunContext, holders: &[String]) -> Result<OutputNodes, Problems>;

    /// Returns a runner that has planned nothing yet, and whose templates use `facts`.
    fn begin_next_round(&self, facts: &Arc<FactStore>) -> Arc<dyn TerraformLayerRunner>;
}

/// The modules whose facts are layers, each with its public config.
pub(super) fn find_layer_modules<'a>(parts: impl IntoIterator<Item = &'a ModuleState>) -> Vec<(String, PlainValue)> {
    filter_layer_modules(parts)
        .map(|module_state| (module_state.name.clone(), module_state.config.public.clone()))
        .collect()
}

/// The modules of a node whose facts are layers.
fn filter_layer_modules<'a>(parts: impl IntoIterator<Item = &'a ModuleState>) -> impl Iterator<Item = &'a ModuleState> {
    let with_layers = |module_state: &&ModuleState| {
        module_state.collector.as_ref().is_some_and(|c| c.language == CollectorKind::Layers)
    };
    parts.into_iter().filter(with_layers)
}

/// The problems of the layers in a module's public config that can be found without reading the layers.
pub fn check_layers(
    layers: &dyn TerraformLayerRunner,
    entry: &NodeEntry,
    module: &str,
    config: &PlainValue,
) -> Problems {
    layers.check(&entry.name, config, &|path| find_config_place(entry, module, path)).err().unwrap_or_default()
}

/// The place of a value in a module's config.
fn find_config_place(entry: &NodeEntry, module: &str, path: &[&str]) -> Option<Place> {
    let path: Vec<&str> = std::iter::once(module).chain(path.iter().copied()).collect();
    entry.get_path(&path).map(|value| value.place)
}

/// Reads the layers of `modules`, one after the other.
pub(super) async fn read_layers(
    runner: &HostRunner,
    entry: &NodeEntry,
    modules: Vec<(String, PlainValue)>,
) -> Result<CollectedFacts, Problems> {
    read_module_layers(runner, entry, modules, false).await
}

/// Reads the deferred layers.
pub(super) async fn read_deferred_layers(
    runner: &HostRunner,
    entry: &NodeEntry,
    modules: Vec<(String, PlainValue)>,
) -> Result<CollectedFacts, Problems> {
    read_module_layers(runner, entry, modules, true).await
}

async fn read_module_layers(
    runner: &HostRunner,
    entry: &NodeEntry,
    modules: Vec<(String, PlainValue)>,
    only_deferred: bool,
) -> Result<CollectedFacts, Problems> {
    let mut collected = CollectedFacts::new();
    for (module, config) in modules {
        let (layers, entry, name) = (Arc::clone(&runner.context.layers), entry.clone(), module.clone());
        let node = entry.name.to_string();
        let work = move |node: &str, tell: &dyn Fn(&str)| {
            let place = |path: &[&str]| find_config_place(&entry, &module, path);
            layers.read(&LayerRequest { node, config: &config, place: &place, tell, only_deferred })
        };
        let read = run_blocking(&node, work, &*runner.observer).await.map_err(|problem| *problem)?;
        collected.insert(name, Ok(read?));
    }
    Ok(collected)
}

/// The nodes on which a plan applies layers.
pub fn find_nodes_with_layers(plan: &Plan) -> Vec<String> {
    let works = |node: &&NodePlan| node.operations.iter().any(|operation| operation.change.action.layer.is_some());
    plan.nodes.iter().filter(works).map(|node| node.node.clone()).collect()
}

/// True if it is not known yet whether a layer of a module can be planned. Then its facts are incomplete.
pub(super) fn has_undecided_layers(collected: &CollectedFacts, module: &str) -> bool {
    let facts = collected.get(module).and_then(|facts| facts.as_ref().ok());
    let mut layers = facts.and_then(|facts| facts.get("layers")?.as_map()).into_iter().flatten();
    layers.any(|(_, layer)| layer.get("open").is_some())
}

/// The layers of these nodes that could not be planned before others were applied.
pub fn list_unplanned_layers(context: &HostRunContext, nodes: &[String]) -> Vec<NodeLayerId> {
    let mut unplanned = Vec::new();
    for node in nodes {
        for module in context.modules.list_layer_modules() {
            let facts = context.workspace.facts().read_stored(node, module).ok().flatten().unwrap_or_default();
            let layers = facts.values.get("layers").and_then(PlainValue::as_map).into_iter().flatten();
            let waiting = layers.filter(|(_, layer)| layer.get("waits").is_some() || layer.get("waited").is_some());
            unplanned.extend(waiting.map(|(name, _)| NodeLayerId { node: node.clone(), name: name.clone() }));
        }
    }
    unplanned
}

/// True if a fact of a node is about to change or is unknown: it comes from a layer that Terraform would change, or
/// from another module with operations.
pub(super) fn is_fact_pending(
    open_node: Option<(&DesiredState, &CollectedFacts)>,
    plan: &NodePlan,
    field: &str,
) -> bool {
    let (module, path) = field.split_once('.').unwrap_or((field, ""));
    let has_layers =
        |(desired, _): &(&DesiredState, _)| filter_layer_modules(&desired.parts).any(|part| part.name == module);
    let Some((_, collected)) = open_node.filter(has_layers) else {
        return plan.operations.iter().any(|operation| operation.module == module);
    };
    let Some(Ok(facts)) = collected.get(module) else { return false };
    let layers = facts.get("layers").and_then(PlainValue::as_map).into_iter().flatten();
    let mut read =
        layers.filter(|(name, _)| path.strip_prefix(name.as_str()).is_some_and(|rest| rest.starts_with('.')));
    read.any(|(_, layer)| layer.get("clean").and_then(PlainValue::as_bool) != Some(true))
}

/// Runs a blocking function on its own thread, and passes on its messages.
pub(super) async fn run_blocking<T: Send + 'static>(
    node: &str,
    work: impl FnOnce(&str, &dyn Fn(&str)) -> T + Send + 'static,
    observer: &dyn HostRunObserver,
) -> Result<T, Box<Problem>> {
    let (told, mut hears) = mpsc::unbounded_channel::<String>();
    let name = node.to_owned();
    let work = tokio::task::spawn_blocking(move || {
        // After a stop, nothing receives the messages.
        work(&name, &|words: &str| drop(told.send(words.to_owned())))
    });
    while let Some(words) = hears.recv().await {
        observer.event(&HostRunEvent::Phase { node, phase: &words });
    }
    work.await.map_err(|error| Box::new(Problem::new(format!("node `{node}`: suil itself failed: {error}"))))
}
