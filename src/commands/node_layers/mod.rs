//! Terraform layers that are assigned to a node by its role: reads their facts, and applies their saved plans.
//!
//! Input: the config of the module `infra` for one node. Output: for each layer its outputs, with digests of sensitive
//! ones, and its planned changes; and a plan file for each layer with changes, until it is applied or suil ends.

mod layer_facts;
mod layer_order;
mod layer_plans;
mod stack_locks;

pub use stack_locks::{StackLock, StackLocks};

use layer_facts::LayerFacts;
use layer_plans::{LayerApplyProgress, LayerPlan, LayerPlans};
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::path::{Component, Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use suil_base::core::{
    Cancellation, Mask, Place, PlainValue, Problem, Problems, Result, nearest::find_nearest, problem::ProblemKind,
};
use suil_hosts::run::LayerRequest;
use suil_terraform::driver::{TerraformTool, terraform_command::TerraformCommandResult, terraform_errors};
use suil_terraform::graph::{self, Graph};
use suil_terraform::layer::{self, EnvelopeOpener, RenderContext, StackLayer, TreeOptions};

/// The parts of a tree's settings that depend on the environment.
pub trait LayerEnvironment: Send + Sync {
    /// Begins a run for the tree at `root`.
    ///
    /// # Errors
    /// A setting is invalid.
    fn start_run(&self, root: &Path) -> Result<RenderContext>;

    /// Opens the store with the locks of the tree.
    ///
    /// # Errors
    /// The store cannot be opened.
    fn open_locks(&self, root: &Path) -> Result<StackLocks>;

    /// The name of its repository.
    fn repo(&self, root: &Path) -> String;

    /// Why the layer `name` of `node` is deferred: facts that its templates read may still change.
    fn find_deferral(&self, _node: &str, _name: &str) -> Option<LayerDeferral> {
        None
    }
}

/// A deferred layer.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LayerDeferral {
    /// The dependency, in words.
    pub why: String,
    /// True if it is not known yet whether it must wait. Then nothing is read of it, and its facts contain `open:
    /// true`.
    pub open: bool,
}

/// The layered trees of a workspace whose layers are assigned to nodes.
pub struct NodeLayers {
    workspace: PathBuf,
    options: TreeOptions,
    ground: Box<dyn LayerEnvironment>,
    mask: Mask,
    plans: LayerPlans,
    /// Interrupts Terraform while it only reads. A layer that is being applied is completed.
    cancellation: Cancellation,
    /// True if a layer was applied: states that are read from now on contain the result.
    applied: AtomicBool,
    /// The keys of each tree, by its root. The user is asked for each only once.
    secrets: Mutex<BTreeMap<PathBuf, EnvelopeOpener>>,
    /// The node of each layer.
    holders: Mutex<BTreeMap<PathBuf, String>>,
    /// The output folders of layers that waited for another one.
    waited: Mutex<BTreeSet<PathBuf>>,
    /// The graph of each tree, by its root.
    graphs: Mutex<BTreeMap<PathBuf, Arc<Graph>>>,
    /// The last facts of each planned layer, by its output folder.
    found: Mutex<BTreeMap<PathBuf, LayerFacts>>,
}

/// The config of the module.
struct NodeLayersConfig {
    root: PathBuf,
    layers: Vec<String>,
    tool: Option<String>,
}

/// The place of a value of the config.
pub type PlaceLookup<'a> = &'a dyn Fn(&[&str]) -> Option<Place>;

impl NodeLayers {
    /// `ground` begins a new run each time layers are read, so that applied changes are seen. Secrets are added to
    /// `mask`.
    pub fn new(
        workspace: &Path,
        options: TreeOptions,
        ground: impl LayerEnvironment + 'static,
        mask: Mask,
        cancellation: Cancellation,
    ) -> NodeLayers {
        NodeLayers {
            plans: LayerPlans::new(workspace),
            workspace: workspace.to_owned(),
            options,
            ground: Box::new(ground),
            mask,
            cancellation,
            applied: AtomicBool::new(false),
            secrets: Mutex::default(),
            holders: Mutex::default(),
            waited: Mutex::default(),
            graphs: Mutex::default(),
            found: Mutex::default(),
        }
    }

    /// Renders and plans the layers of a node, dependencies first.
    ///
    /// A layer that depends on one that is not applied yet is deferred, and its facts say so, since its inputs are
    /// about to change. If another layer fails in that situation, it is deferred, too, because it may have a dependency
    /// that is not in the graph.
    ///
    /// # Errors
    /// A layer does not exist, belongs to another node, cannot be rendered, or cannot be planned.
    pub fn read(&self, request: &LayerRequest<'_>) -> Result<PlainValue> {
        let node = request.node;
        let wanted = self.parse_config(request.config);
        let layers = self.layers(node, &wanted, request.place)?;
        let Some((_, first)) = layers.first() else {
            return Ok(PlainValue::from_iter([("layers", PlainValue::map())]));
        };
        let render_context = Arc::new(self.run(&first.root)?);
        let tool = TerraformTool::new(wanted.tool.unwrap_or_else(|| render_context.options.terraform.clone()));
        let reader = LayerReader { node_layers: self, request, render_context, tool };
        let (mut facts, mut states, mut problems) = (PlainValue::map(), PlainValue::map(), Problems::new());
        // The layers that are not applied yet, and for each whether that is still open.
        let mut pending: BTreeMap<usize, (&str, bool)> = BTreeMap::new();
        for (at, needs) in self.order(&first.root, &layers)? {
            let Some((name, layer)) = layers.get(at) else { continue };
            let waiting = |wait: LayerDeferral| Ok(reader.defer_layer(name, layer, wait));
            let needed = needs.iter().find_map(|need| pending.get(need)).map(|(before, open)| LayerDeferral {
                why: format!("it reads `{before}`, which must be applied first"),
                open: *open,
            });
            let held = needed.or_else(|| self.ground.find_deferral(node, name));
            let open = held.as_ref().is_some_and(|wait| wait.open);
            let known = if request.only_deferred { self.get_last_facts(layer) } else { None };
            let found = match (held, known) {
                (Some(wait), _) => waiting(wait),
                (None, Some(known)) => Ok(known),
                (None, None) => {
                    let one = reader.plan_layer(name, layer);
                    one.inspect(|found| self.save_facts(layer, found)).or_else(|found| match pending.values().next() {
                        Some((before, open)) if problems.is_empty() => {
                            let why = format!(
                                "`{before}` must be applied first, and {}",
                                layer_facts::summarize_problems(&found)
                            );
                            waiting(LayerDeferral { why, open: *open })
                        }
                        _ => Err(found),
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
                    facts.set(name, found.outputs);
                    states.set(name, found.state);
                }
                Err(found) => problems.extend(found),
            }
        }
        facts.set("layers", states);
        if problems.is_empty() { Ok(facts) } else { Err(problems) }
    }

    /// The indexes of the layers in the order of applying, each with its dependencies.
    fn order(&self, root: &Path, layers: &[(String, StackLayer)]) -> Result<Vec<(usize, BTreeSet<usize>)>> {
        let keys: Vec<String> = layers.iter().map(|(_, layer)| layer.key()).collect();
        if keys.len() < 2 {
            return Ok(layer_order::order_layers(&Graph::default(), &keys));
        }
        let mut graphs = self.graphs.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(graph) = graphs.get(root) {
            return Ok(layer_order::order_layers(graph, &keys));
        }
        let begun = graph::ScanStart::now(root);
        let listing = graph::list_files(root, &self.options, false)?;
        let graph = graph::scan_listing(root, &self.ground.repo(root), &self.options, &listing, begun)?.graph;
        let graph = Arc::new(graph);
        graphs.insert(root.to_owned(), Arc::clone(&graph));
        Ok(layer_order::order_layers(&graph, &keys))
    }

    fn get_last_facts(&self, layer: &StackLayer) -> Option<LayerFacts> {
        self.found.lock().unwrap_or_else(PoisonError::into_inner).get(&layer.output).cloned()
    }

    fn save_facts(&self, layer: &StackLayer, found: &LayerFacts) {
        self.found.lock().unwrap_or_else(PoisonError::into_inner).insert(layer.output.clone(), found.clone());
    }

    /// Finds the problems of a node's config before anything is rendered.
    ///
    /// # Errors
    /// A layer does not exist, or another node has it as well.
    pub fn check(&self, node: &str, config: &PlainValue, places: PlaceLookup<'_>) -> Result<()> {
        self.layers(node, &self.parse_config(config), places).map(drop)
    }

    /// True if the layer has waited for another one since suil started. `now` is true if it waits now.
    fn was_deferred(&self, layer: &StackLayer, now: bool) -> bool {
        let mut waited = self.waited.lock().unwrap_or_else(PoisonError::into_inner);
        if now { !waited.insert(layer.output.clone()) } else { waited.contains(&layer.output) }
    }

    /// Applies the saved plan of the layer `name` of `node`. `digest` is that of the actions that the user saw; `tell`
    /// receives Terraform's messages.
    ///
    /// # Errors
    /// The plan no longer exists, the layer has changed since, another run has its lock, or Terraform failed.
    pub fn apply(&self, node: &str, name: &str, digest: &str, tell: &dyn Fn(&str)) -> Result<String, Problem> {
        let Some(plan) = self.plans.take(node, name, digest) else {
            let what = format!("layer `{name}`: the plan that was shown no longer exists");
            let problem = Problem::new(what).kind(ProblemKind::Refused);
            return Err(problem.help(format!("`suil apply --node {node}` plans it again")));
        };
        let stack_locks =
            self.ground.open_locks(&plan.root).map_err(|problems| problems.into_iter().next().unwrap_or_default())?;
        let lock = self.lock(&stack_locks, &plan.stack)?;
        self.applied.store(true, Ordering::SeqCst);
        let applied = self.apply_plan(&plan, tell);
        let ended = lock.end(applied.is_ok());
        applied.and_then(|said| ended.map(|()| said))
    }

    fn cancellation(&self) -> Cancellation {
        match self.applied.load(Ordering::SeqCst) {
            true => self.cancellation.without_first_request(),
            false => self.cancellation.clone(),
        }
    }

    /// Locks a stack. The lock of an interrupted run over nodes is taken over after its Terraform has ended.
    fn lock<'a>(&self, stack_locks: &'a StackLocks, stack: &str) -> Result<StackLock<'a>, Problem> {
        match stack_locks.take(stack) {
            Err(problem) if problem.kind == ProblemKind::Refused => {
                if self.plans.is_left_running() {
                    return Err(problem.note("a Terraform process that an earlier suil started is still running"));
                }
                if stack_locks.release_abandoned(stack)? { stack_locks.take(stack) } else { Err(problem) }
            }
            taken => taken,
        }
    }

    fn apply_plan(&self, plan: &LayerPlan, tell: &dyn Fn(&str)) -> Result<String, Problem> {
        let LayerPlan { node, name, .. } = plan;
        let check_state_is_saved = || plan.tool.check_state_is_saved(&plan.at, &format!("layer `{name}`"));
        check_state_is_saved()?;
        let words = ["apply".as_ref(), "-input=false".as_ref(), "-no-color".as_ref(), plan.path().as_os_str()];
        let told = LayerApplyProgress { tell, mask: &self.mask };
        let ended = plan.run(&words, &Cancellation::default(), &told)?;
        let (said, complaint) = (self.text(&ended.stdout), self.text(&ended.stderr));
        if ended.is_success() {
            return Ok(said);
        }
        if terraform_errors::is_stale_plan(&complaint) {
            let what = format!("layer `{name}` has changed since its plan was made, and was not applied");
            let problem = Problem::new(what).kind(ProblemKind::Refused);
            return Err(problem.help(format!("`suil apply --node {node}` plans it again")));
        }
        let problem = Problem::new(format!("layer `{name}`: `{} apply` failed", plan.tool.program.display()));
        let mut problem = layer_facts::add_terraform_errors(problem, &complaint, &said, ended.code);
        if let Err(unsaved) = check_state_is_saved() {
            problem.notes.extend(unsaved.notes);
            return Err(Problem { help: unsaved.help, ..problem });
        }
        Err(problem.help(format!("fix this, then run `suil apply --node {node}` to continue")))
    }

    fn text(&self, bytes: &[u8]) -> String {
        self.mask.apply(&terraform_errors::remove_colours(&String::from_utf8_lossy(bytes)))
    }

    fn parse_config(&self, config: &PlainValue) -> NodeLayersConfig {
        let text = |key: &str| config.get(key).and_then(PlainValue::as_str);
        let layers = config.get("layers").and_then(PlainValue::as_list).unwrap_or_default();
        NodeLayersConfig {
            root: self.workspace.join(text("root").unwrap_or("infra")),
            layers: layers.iter().filter_map(PlainValue::as_str).map(str::to_owned).collect(),
            tool: text("tool").map(str::to_owned),
        }
    }

    /// The layers by name. Each must belong only to this node.
    fn layers(
        &self,
        node: &str,
        wanted: &NodeLayersConfig,
        places: PlaceLookup<'_>,
    ) -> Result<Vec<(String, StackLayer)>> {
        let mut problems = Problems::new();
        let mut layers = Vec::new();
        for (at, name) in wanted.layers.iter().enumerate() {
            match self.layer(node, name, &wanted.root) {
                Ok(layer) => layers.push((name.clone(), layer)),
                Err(mut problem) => {
                    problem.place = problem.place.or_else(|| places(&["layers", &at.to_string()]));
                    problems.push(problem);
                }
            }
        }
        if problems.is_empty() { Ok(layers) } else { Err(problems) }
    }

    fn layer(&self, node: &str, name: &str, root: &Path) -> Result<StackLayer, Problem> {
        let odd = Path::new(name).components().any(|part| !matches!(part, Component::Normal(_)));
        let parts = name.split_once('/').filter(|(_, layer)| !odd && !layer.contains('/'));
        let Some((stack, layer)) = parts else {
            return Err(
                Problem::new(format!("`{name}` is not the name of a layer")).expected("expected `<stack>/<layer>`")
            );
        };
        let folder = root.join(&self.options.stacks).join(stack).join(&self.options.layers).join(layer);
        if !folder.is_dir() {
            let shown = root.strip_prefix(&self.workspace).unwrap_or(root);
            let problem = Problem::new(format!("layer `{name}` does not exist in `{}`", shown.display()));
            let known = self.list_layers(root);
            return Err(match find_nearest(name, known.iter().map(String::as_str)) {
                Some(near) => problem.help(format!("did you mean `{near}`?")),
                None if known.is_empty() => problem.help("set `root` of the module `infra` to the tree of layers"),
                None => problem.help("`suil infra render --all` renders all layers"),
            });
        }
        let found = StackLayer::find(&folder, &self.options)?;
        let mut holders = self.holders.lock().unwrap_or_else(PoisonError::into_inner);
        match holders.entry(found.path.clone()).or_insert_with(|| node.to_owned()) {
            holder if holder == node => Ok(found),
            holder => Err(Problem::new(format!("two nodes have the layer `{name}`, `{holder}` and `{node}`"))
                .help("keep it on one of them: other nodes can read its outputs from the facts of that node")),
        }
    }

    /// The names of all layers in a tree, for "did you mean".
    fn list_layers(&self, root: &Path) -> Vec<String> {
        let folders = |path: PathBuf| {
            let entries = std::fs::read_dir(path).into_iter().flatten().flatten();
            entries.filter_map(|entry| entry.file_name().into_string().ok()).collect::<Vec<_>>()
        };
        let stacks = root.join(&self.options.stacks);
        let of = |stack: String| {
            let layers = folders(stacks.join(&stack).join(&self.options.layers));
            layers.into_iter().map(move |layer| format!("{stack}/{layer}"))
        };
        folders(stacks.clone()).into_iter().flat_map(of).collect()
    }

    /// A new run for the tree at `root`, with the keys of the first one.
    fn run(&self, root: &Path) -> Result<RenderContext> {
        let mut render_context = self.ground.start_run(root)?;
        let mut secrets = self.secrets.lock().unwrap_or_else(PoisonError::into_inner);
        match secrets.get(root) {
            Some(known) => render_context.secrets = known.strict(),
            None => drop(secrets.insert(root.to_owned(), render_context.secrets.strict())),
        }
        Ok(render_context)
    }

    /// The path of the output folder, relative to the workspace.
    fn display_folder(&self, layer: &StackLayer) -> String {
        layer.output.strip_prefix(&self.workspace).unwrap_or(&layer.output).display().to_string()
    }

    /// Plans the layer. If Terraform requires it, `init` runs first.
    fn plan(&self, plan: &LayerPlan) -> Result<(), Problem> {
        let mut out = OsString::from("-out=");
        out.push(plan.path());
        let words = ["plan".as_ref(), "-input=false".as_ref(), "-no-color".as_ref(), out.as_os_str()];
        let first = plan.run(&words, &self.cancellation(), &())?;
        if first.is_success() {
            return Ok(());
        }
        if !first.needs_init() {
            return Err(self.to_command_problem(plan, "plan", &first));
        }
        self.init(plan)?;
        self.run_checked(plan, &words).map(drop)
    }

    /// Runs a command that must succeed.
    fn run_checked(&self, plan: &LayerPlan, words: &[&OsStr]) -> Result<TerraformCommandResult, Problem> {
        let command = words.first().map(|word| word.to_string_lossy()).unwrap_or_default();
        self.check_success(plan, &command, plan.run(words, &self.cancellation(), &())?)
    }

    fn init(&self, plan: &LayerPlan) -> Result<(), Problem> {
        self.check_success(plan, "init", plan.init(&self.cancellation())?).map(drop)
    }

    fn check_success(
        &self,
        plan: &LayerPlan,
        command: &str,
        ended: TerraformCommandResult,
    ) -> Result<TerraformCommandResult, Problem> {
        if ended.is_success() { Ok(ended) } else { Err(self.to_command_problem(plan, command, &ended)) }
    }

    /// The problem of a failed Terraform command, with its own message.
    fn to_command_problem(&self, plan: &LayerPlan, command: &str, ended: &TerraformCommandResult) -> Problem {
        let (name, program) = (&plan.name, plan.tool.program.display());
        if ended.interrupted {
            return Problem::new(format!("layer `{name}`: `{program} {command}` was interrupted"))
                .kind(ProblemKind::Interrupted);
        }
        let problem = Problem::new(format!("layer `{name}`: `{program} {command}` failed"));
        layer_facts::add_terraform_errors(problem, &self.text(&ended.stderr), &self.text(&ended.stdout), ended.code)
    }
}

/// The layers of one node, while they are read.
struct LayerReader<'a> {
    node_layers: &'a NodeLayers,
    request: &'a LayerRequest<'a>,
    render_context: Arc<RenderContext>,
    tool: TerraformTool,
}

impl LayerReader<'_> {
    /// The facts of a layer without a plan: its current outputs, if they can be read, and the reason.
    fn defer_layer(&self, name: &str, layer: &StackLayer, wait: LayerDeferral) -> LayerFacts {
        let node_layers = self.node_layers;
        let LayerDeferral { why, open } = wait;
        if open {
            // It will be read again.
            let mut found = layer_facts::build_deferred_facts(
                &node_layers.display_folder(layer),
                &node_layers.mask.apply(&why),
                layer_facts::LayerOutputs::default(),
            );
            found.state.set("open", true);
            return found;
        }
        node_layers.was_deferred(layer, true);
        // If it was never rendered, or cannot be rendered now, there is nothing to read.
        let _ = layer::render_layer(&self.render_context, layer);
        let words = ["output".as_ref(), "-json".as_ref(), "-no-color".as_ref()];
        let read = || {
            let plan = self.create_plan(name, layer).ok()?;
            let mut ended = plan.run(&words, &node_layers.cancellation(), &()).ok()?;
            if ended.needs_init() {
                node_layers.init(&plan).ok()?;
                ended = plan.run(&words, &node_layers.cancellation(), &()).ok()?;
            }
            layer_facts::read_outputs(
                Some(ended).filter(TerraformCommandResult::is_success)?.stdout.as_slice(),
                &node_layers.mask,
            )
        };
        let outputs = if layer.output.is_dir() { read() } else { None };
        layer_facts::build_deferred_facts(
            &node_layers.display_folder(layer),
            &node_layers.mask.apply(&why),
            outputs.unwrap_or_default(),
        )
    }

    fn plan_layer(&self, name: &str, layer: &StackLayer) -> Result<LayerFacts> {
        let (node_layers, tell) = (self.node_layers, self.request.tell);
        tell(&format!("rendering {name}"));
        let rendered = layer::render_layer(&self.render_context, layer)?;
        if !rendered.refused.is_empty() {
            return Err(rendered.refused);
        }
        tell(&format!("planning {name}"));
        let plan = self.create_plan(name, layer)?;
        node_layers.plan(&plan)?;
        let shown = node_layers.run_checked(&plan, &["show".as_ref(), "-json".as_ref(), plan.path().as_os_str()])?;
        let found = layer_facts::read_plan(&shown.stdout, &node_layers.display_folder(layer), &node_layers.mask)
            .map_err(|words| {
                Problem::new(format!(
                    "layer `{name}`: suil cannot read the output of `{} show -json`",
                    self.tool.program.display()
                ))
                .note(words)
            })?;
        if let Some(digest) = &found.plan {
            node_layers.plans.keep(plan, digest);
        }
        Ok(found)
    }

    /// Creates an empty file for the plan of a layer.
    fn create_plan(&self, name: &str, layer: &StackLayer) -> Result<LayerPlan> {
        Ok(LayerPlan {
            at: self.render_context.settings.working_folder(layer)?,
            tool: self.tool.clone(),
            root: layer.root.clone(),
            stack: layer.key(),
            node: self.request.node.to_owned(),
            name: name.to_owned(),
            digest: String::new(),
            file: self.node_layers.plans.create_file()?,
        })
    }
}
