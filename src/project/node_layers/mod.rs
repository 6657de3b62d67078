//! Terraform layers that are assigned to a node by its role: reads their facts, and applies their saved plans.
//!
//! Input: the config of the module `infra` for one node. Output: for each layer its outputs, with digests of sensitive
//! ones, and its planned changes; and a plan file for each layer with changes, until it is applied or suil ends.

mod held_stack;
mod layer_dependencies;
mod layer_facts;
mod layer_order;
mod layer_tree;
mod listed_nodes;
mod state_outputs;

use super::CliContext;
use super::stacks::{layer_options, workspace_lookup};
use super::workspace::workspace_comparison::NodeLayer;
use crate::ui;
use held_stack::{HeldStack, HeldStackId};
use layer_facts::LayerFacts;
use layer_tree::{LayerTree, LayerWork};
use parking_lot::Mutex;
use state_outputs::OutputReader;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use suil_base::core::{
    Advice, Cancellation, Mask, NextCommand, Place, PlainValue, Problem, Problems, Result, problem::ProblemKind,
};
use suil_base::data::LookupQuery;
use suil_hosts::catalogue::output_nodes::OutputNodes;
use suil_hosts::catalogue::{FactDependency, FactSource, FactStore};
use suil_hosts::plan::SavedLayerPlan;
use suil_hosts::run::rounds::{LayerDeferral, NodeLayerId};
use suil_hosts::run::{HostRunContext, LayerDependencies, LayerRequest, LayerSelection, TerraformLayerRunner};
use suil_terraform::layer::TreeOptions;
use suil_terraform::stacks::{RunObserver, StackEnvironment, TerraformStack};
use suil_terraform::store::StateVersion;

/// The layered trees of a workspace whose layers are assigned to nodes. A tree is opened when the first node needs it.
pub struct NodeLayers {
    workspace: PathBuf,
    context: CliContext,
    mask: Mask,
    /// The facts of the run, for templates.
    facts: Option<Arc<FactStore>>,
    /// The layers that wait for facts of nodes.
    deferrals: Mutex<BTreeMap<NodeLayerId, LayerDeferral>>,
    /// Interrupts Terraform while it only reads. A layer that is being applied is completed.
    cancellation: Cancellation,
    /// True if a layer was applied: states that are read from now on contain the result.
    applied: AtomicBool,
    /// By their roots.
    trees: Mutex<BTreeMap<PathBuf, Arc<LayerTree>>>,
    /// The saved plans, by node and layer.
    plans: Mutex<BTreeMap<(String, String), HeldPlan>>,
    /// The node of each layer.
    holders: Mutex<BTreeMap<HeldStackId, String>>,
    /// The layers that waited for another one.
    waited: Mutex<BTreeSet<HeldStackId>>,
    /// The last facts of each planned layer.
    found: Mutex<BTreeMap<HeldStackId, LayerFacts>>,
    /// The warnings that were printed. A layer is planned several times.
    warnings: Mutex<Problems>,
}

/// A saved plan.
struct HeldPlan {
    tree: Arc<LayerTree>,
    stack: TerraformStack,
    /// The digest of its actions.
    digest: String,
    /// The state from which it was made, until that has been compared with the present one.
    state: Option<StateVersion>,
}

/// The place of a value of the config.
pub type PlaceLookup<'a> = &'a dyn Fn(&[&str]) -> Option<Place>;

impl TerraformLayerRunner for NodeLayers {
    fn check(&self, node: &str, config: &PlainValue, places: PlaceLookup<'_>) -> Result<()> {
        self.layers(node, config, places).map(drop)
    }

    /// Renders and plans the layers of a node, dependencies first.
    ///
    /// A layer that depends on one that is not applied yet is deferred, and its facts say so, since its inputs are
    /// about to change. If another layer fails in that situation, it is deferred, too, because it may have a dependency
    /// that is not in the graph.
    fn read(&self, request: &LayerRequest<'_>) -> Result<PlainValue> {
        let node = request.node;
        let layers = self.layers(node, request.config, request.place)?;
        let Some((_, first)) = layers.first() else {
            return Ok(PlainValue::from_iter([("layers", PlainValue::map())]));
        };
        let tree = self.open_tree(&first.root)?;
        let mut environment =
            StackEnvironment { cancellation: self.cancellation(), ..tree.context.environment.clone() };
        // Nothing is applied while the layers are read, so each state is read once.
        let render_context = (environment.layers.begin)()?;
        environment.layers.begin = Arc::new(move || Ok(render_context.clone()));
        let keys: Vec<String> = layers.iter().map(|(_, layer)| layer.key.clone()).collect();
        let order = layer_order::order_layers(&tree.context.graph, &keys);
        let tool = request.config.get("tool").and_then(PlainValue::as_str).map(str::to_owned);
        let reader = LayerReader { node_layers: self, request, tree, environment, tool };
        let (mut facts, mut states, mut problems) = (PlainValue::map(), PlainValue::map(), Problems::new());
        // The layers that are not applied yet, and for each whether that is still open.
        let mut pending: BTreeMap<usize, (&str, bool)> = BTreeMap::new();
        for (at, needs) in order {
            let Some((name, layer)) = layers.get(at) else { continue };
            let waiting = |wait: LayerDeferral| Ok(reader.defer_layer(name, layer, wait));
            let needed = needs.iter().find_map(|need| pending.get(need)).map(|(before, open)| LayerDeferral {
                why: format!("it reads `{before}`, which must be applied first"),
                open: *open,
            });
            let held = needed.or_else(|| {
                self.deferrals.lock().get(&NodeLayerId { node: node.to_owned(), name: name.clone() }).cloned()
            });
            let open = held.as_ref().is_some_and(|wait| wait.open);
            let known = if request.only_deferred { self.found.lock().get(&layer.id()).cloned() } else { None };
            let found = match (held, known) {
                (Some(wait), _) => waiting(wait),
                (None, Some(known)) => Ok(known),
                (None, None) => {
                    let one = reader.plan_layer(name, layer);
                    one.inspect(|found| drop(self.found.lock().insert(layer.id(), found.clone()))).or_else(|found| {
                        match pending.values().next() {
                            Some((before, open)) if problems.is_empty() => {
                                let why = format!(
                                    "`{before}` must be applied first, and {}",
                                    layer_facts::summarize_problems(&found)
                                );
                                waiting(LayerDeferral { why, open: *open })
                            }
                            _ => Err(found),
                        }
                    })
                }
            };
            match found {
                Ok(mut found) => {
                    if !found.clean {
                        pending.insert(at, (name, open));
                        if found.plan.is_some() && self.was_deferred(layer, false) {
                            found.state.set("waited", true);
                        }
                    }
                    if let Some(store) = &self.facts {
                        store.set_sensitive_outputs(node, name, found.secrets);
                    }
                    facts.set(name, found.outputs);
                    states.set(name, found.state);
                }
                Err(found) => problems.extend(found),
            }
        }
        facts.set("layers", states);
        if problems.is_empty() { Ok(facts) } else { Err(problems) }
    }

    fn apply(
        &self,
        node: &str,
        layer: &SavedLayerPlan,
        may_take_back: bool,
        tell: &dyn Fn(&str),
    ) -> Result<String, Problem> {
        let held = self.plans.lock().remove(&(node.to_owned(), layer.name.clone()));
        let Some(HeldPlan { tree, stack, .. }) = held.filter(|held| held.digest == layer.plan) else {
            let problem = Problem::new(format!("layer `{}`: the plan that was shown no longer exists", layer.name));
            return Err(problem
                .advise(Advice::for_node(node).command(NextCommand::Repeat).text(" plans it again"))
                .kind(ProblemKind::Refused));
        };
        self.check_held_states(node)?;

        self.applied.store(true, Ordering::SeqCst);
        let (sender, lines) = std::sync::mpsc::channel();
        let applied = std::thread::scope(|scope| {
            let worker = scope.spawn(|| {
                let environment = tree.context.environment.clone();
                LayerWork { tree: &tree, environment, stack, observer: &ApplyProgress(sender) }.apply(may_take_back)
            });
            lines.iter().for_each(|line| tell(&line));
            worker.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
        });
        let (output, warnings) = applied.map_err(|problem| match problem.help {
            Some(_) => problem,
            None => problem.advise(Advice::for_node(node).fix_and_continue()),
        })?;
        self.warn(warnings);
        Ok(output)
    }

    fn find_dependencies(
        &self,
        selection: &LayerSelection<'_>,
        outputs: &[FactDependency],
    ) -> Result<LayerDependencies> {
        layer_dependencies::find_dependencies(&self.context, selection, outputs)
    }

    fn set_deferrals(&self, deferrals: &BTreeMap<NodeLayerId, LayerDeferral>) {
        self.deferrals.lock().clone_from(deferrals);
    }

    fn list_output_lookups(&self, run: &HostRunContext, facts: &[FactSource]) -> Vec<Arc<LookupQuery>> {
        let reader = OutputReader::for_run(run, &self.context);
        reader.list_lookups_of_layers(&reader.find_wanted_layers(facts))
    }

    fn read_outputs(&self, run: &HostRunContext, facts: &[FactSource]) {
        let reader = OutputReader::for_run(run, &self.context);
        reader.read_states(&reader.find_wanted_layers(facts));
    }

    fn read_output_nodes(&self, run: &HostRunContext, holders: &[String]) -> Result<OutputNodes> {
        OutputReader::for_run(run, &self.context).read_applied_nodes(holders)
    }

    fn begin_next_round(&self, facts: &Arc<FactStore>) -> Arc<dyn TerraformLayerRunner> {
        Arc::new(
            NodeLayers::new(&self.context, &self.workspace, &self.mask, self.cancellation.clone()).with_facts(facts),
        )
    }
}

impl NodeLayers {
    /// The layers of the workspace at `root`. Secrets are added to `mask`, and `cancellation` interrupts Terraform.
    pub fn new(context: &CliContext, root: &Path, mask: &Mask, cancellation: Cancellation) -> NodeLayers {
        NodeLayers {
            workspace: root.to_owned(),
            // The workspace is this one, even if a tree is outside it.
            context: CliContext { workspace: Some(root.to_owned()), ..context.clone() },
            mask: mask.clone(),
            facts: None,
            deferrals: Mutex::default(),
            cancellation,
            applied: AtomicBool::new(false),
            trees: Mutex::default(),
            plans: Mutex::default(),
            holders: Mutex::default(),
            waited: Mutex::default(),
            found: Mutex::default(),
            warnings: Mutex::default(),
        }
    }

    /// The same, with the facts that a run reads for the lookups of templates.
    #[must_use]
    pub fn with_facts(self, facts: &Arc<FactStore>) -> NodeLayers {
        NodeLayers { facts: Some(facts.clone()), ..self }
    }

    /// Makes the templates that `environment` renders use the facts of the run. Without `warns`, no warning says that
    /// they use stored ones.
    fn hand_over_facts(&self, environment: &mut StackEnvironment, warns: bool) {
        let Some(facts) = self.facts.clone() else { return };
        let (workspace, root, mask) = (self.workspace.clone(), environment.root.clone(), self.mask.clone());
        let begin = environment.layers.begin.clone();
        environment.layers.begin = Arc::new(move || {
            let mut render_context = begin()?;
            // The context is new, so nothing shares it yet.
            if let Some(own) = Arc::get_mut(&mut render_context) {
                own.hosts = Some(workspace_lookup::new_run_lookup(&workspace, &root, &mask, &facts, warns));
            }
            Ok(render_context)
        });
    }

    fn open_tree(&self, root: &Path) -> Result<Arc<LayerTree>> {
        let mut trees = self.trees.lock();
        if let Some(tree) = trees.get(root) {
            return Ok(tree.clone());
        }
        let mut tree = LayerTree::open(root, &self.workspace.join(".suil/held"), &self.mask, &self.context)?;
        self.hand_over_facts(&mut tree.context.environment, true);
        let tree = Arc::new(tree);
        trees.insert(root.to_owned(), tree.clone());
        Ok(tree)
    }

    /// Refuses the first layer of a node if the plan of a later one is stale.
    fn check_held_states(&self, node: &str) -> Result<(), Problem> {
        let unchecked: Vec<_> = self
            .plans
            .lock()
            .iter_mut()
            .filter(|((holder, _), _)| holder == node)
            .filter_map(|(_, held)| Some((held.state.take()?, held.tree.clone(), held.stack.clone())))
            .collect();

        unchecked.iter().try_for_each(|(state, tree, stack)| {
            tree.context.with_session(stack, |session| Ok(session.check_state_version(state)?))
        })
    }

    fn warn(&self, mut warnings: Problems) {
        let mut printed = self.warnings.lock();
        warnings.retain(|warning| !printed.contains(warning));
        ui::print_warnings(&warnings, &self.mask);
        printed.extend(warnings);
    }

    /// True if the layer has waited for another one since suil started. `now` is true if it waits now.
    fn was_deferred(&self, layer: &HeldStack, now: bool) -> bool {
        let mut waited = self.waited.lock();
        if now { !waited.insert(layer.id()) } else { waited.contains(&layer.id()) }
    }

    fn cancellation(&self) -> Cancellation {
        match self.applied.load(Ordering::SeqCst) {
            true => self.cancellation.without_first_request(),
            false => self.cancellation.clone(),
        }
    }

    /// The layers and stacks of a config, by name.
    fn layers(&self, node: &str, config: &PlainValue, places: PlaceLookup<'_>) -> Result<Vec<(String, HeldStack)>> {
        let options = layer_options::read(false)?;
        let all = NodeLayer::list(&self.workspace, node, "", config);
        let locate = |problem: Problem, field: &str, at: usize| Problem {
            place: problem.place.or_else(|| places(&[field, &at.to_string()])),
            ..problem
        };

        let (mut layers, mut problems) = (Vec::new(), Problems::new());
        for (at, named) in all.chunk_by(|one, next| one.is_key == next.is_key).flat_map(|list| list.iter().enumerate())
        {
            match self.claim_layer(named, &options) {
                Ok(layer) => layers.push((named.layer.clone(), layer)),
                Err(problem) => problems.push(locate(problem, if named.is_key { "stacks" } else { "layers" }, at)),
            }
        }

        let outputs = config.get_list("nodes");
        for (at, output) in outputs.iter().filter_map(PlainValue::as_str).enumerate() {
            if !all.iter().any(|named| output.starts_with(&format!("{}.", named.layer))) {
                problems.push(locate(listed_nodes::unknown_output_problem(output), "nodes", at));
            }
        }
        if problems.is_empty() { Ok(layers) } else { Err(problems) }
    }

    /// Finds a layer, which must belong only to this node.
    fn claim_layer(&self, named: &NodeLayer, options: &TreeOptions) -> Result<HeldStack, Problem> {
        let NodeLayer { node, layer: name, .. } = named;
        let found = HeldStack::find(&self.workspace, named, options)?;

        match self.holders.lock().entry(found.id()).or_insert_with(|| node.clone()) {
            holder if holder == node => Ok(found),
            holder => Err(Problem::new(format!("two nodes have the layer `{name}`, `{holder}` and `{node}`"))
                .help("keep it on one of them: other nodes can read its outputs from the facts of that node")),
        }
    }

    /// The path of the output folder, relative to the workspace.
    fn display_folder(&self, layer: &HeldStack) -> String {
        layer.folder.strip_prefix(&self.workspace).unwrap_or(&layer.folder).display().to_string()
    }
}

/// Passes on Terraform's progress during an apply.
struct ApplyProgress(std::sync::mpsc::Sender<String>);

impl RunObserver for ApplyProgress {
    fn phase(&self, _stack: &str, line: &str) {
        // Matches `aws_instance.web: Still creating... [10s elapsed]`, but no values of outputs.
        if line.contains(": ") && line.contains("...") {
            // The receiver lives as long as the apply.
            let _ = self.0.send(line.to_owned());
        }
    }
}

/// The layers of one node, while they are read.
struct LayerReader<'a> {
    node_layers: &'a NodeLayers,
    request: &'a LayerRequest<'a>,
    tree: Arc<LayerTree>,
    environment: StackEnvironment,
    tool: Option<String>,
}

impl LayerReader<'_> {
    /// The facts of a layer without a plan: its current outputs, if they can be read, and the reason.
    fn defer_layer(&self, name: &str, layer: &HeldStack, wait: LayerDeferral) -> LayerFacts {
        let NodeLayers { mask, .. } = self.node_layers;
        let read = || {
            self.node_layers.was_deferred(layer, true);
            let mut work = self.begin_work(name, layer).ok()?;
            // The render only finds the state, so the age of its facts does not matter.
            work.environment.layers = self.tree.context.environment.layers.clone();
            self.node_layers.hand_over_facts(&mut work.environment, false);
            layer_facts::read_outputs(&work.read_outputs()?, mask)
        };
        // An open one will be read again.
        let outputs = if wait.open { None } else { read() };
        let folder = self.node_layers.display_folder(layer);
        let mut found = layer_facts::build_deferred_facts(&folder, &mask.apply(&wait.why), outputs.unwrap_or_default());
        if wait.open {
            found.state.set("open", true);
        }
        found
    }

    fn plan_layer(&self, name: &str, layer: &HeldStack) -> Result<LayerFacts> {
        let node_layers = self.node_layers;
        (self.request.tell)(&format!("planning {name}"));
        let work = self.begin_work(name, layer)?;
        let made = work.plan()?;
        let found = layer_facts::read_plan(&made.planned.shown, &node_layers.display_folder(layer), &node_layers.mask);
        node_layers.warn(made.warnings);
        if let Some(digest) = found.plan.clone() {
            let held =
                HeldPlan { tree: self.tree.clone(), stack: work.stack, digest, state: made.metadata.details.state };
            node_layers.plans.lock().insert((self.request.node.to_owned(), name.to_owned()), held);
        }
        Ok(found)
    }

    fn begin_work(&self, name: &str, layer: &HeldStack) -> Result<LayerWork<'_>> {
        let mut stack = self.tree.find_stack(name, layer, self.tool.as_deref())?;
        stack.plan_command = format!("suil apply --node {}", self.request.node);
        Ok(LayerWork { tree: &self.tree, environment: self.environment.clone(), stack, observer: &() })
    }
}
