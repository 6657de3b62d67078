//! The stack or layer whose state a surgery command works on, and the options that name it.

use super::undo_state_edit::warn_interrupted_edits;
use crate::commands::infra::layer_selection;
use crate::project::stacks::stack_context::StackContext;
use crate::project::stacks::stack_lock::StackLock;
use crate::project::stacks::stack_tree::{self, StackTreeArgs};
use crate::project::stacks::{layer_options, layer_run, tree_root};
use crate::project::{CliContext, invocation};
use crate::ui;
use std::cell::{OnceCell, RefCell};
use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use suil_base::core::{Cancellation, Mask, Problem, Problems, Result};
use suil_terraform::driver::TerraformTool;
use suil_terraform::layer::{RenderContext, StackLayer, TreeOptions};
use suil_terraform::surgery::{PulledState, StateClient, StateEdit, TerraformAddress, TerraformState};

/// The options that all surgery commands have.
#[derive(clap::Args, Debug)]
pub struct LayerTargetArgs {
    /// The stack, instance or layer whose state is used [default: the current folder]
    #[arg(long, value_name = "KEY", conflicts_with = "layer")]
    pub stack: Option<String>,
    /// The layer whose state is used, by its folder or a short name
    #[arg(long, value_name = "LAYER")]
    pub layer: Option<String>,
    /// Let templates read files outside the tree
    #[arg(long)]
    pub allow_outside: bool,
}

/// The options of all surgery commands that change a state.
#[derive(clap::Args, Debug)]
pub struct StateEditArgs {
    #[command(flatten)]
    pub common: LayerTargetArgs,
    /// Only show what would be done
    #[arg(long)]
    pub dry_run: bool,
}

/// The owner of a state.
pub enum StateOwner {
    Layer(Box<StackLayer>),
    /// The key of a stack.
    Stack(String),
}

/// A tree whose states can be edited.
pub struct StateEditTree {
    pub root: PathBuf,
    pub render_context: Arc<RenderContext>,
    tool: TerraformTool,
    pub mask: Mask,
    /// The user and the command line, for the record of an edit.
    by: String,
    context: CliContext,
    /// The tree is scanned only if a command needs that, since it renders all layers.
    stacks: OnceCell<Result<StackContext>>,
    /// `None` for a command that changes nothing.
    locks: Option<RefCell<Vec<StackLock>>>,
}

/// The stack or layer whose state is edited, with its tree.
pub struct LayerTarget {
    tree: StateEditTree,
    pub owner: StateOwner,
}

impl Deref for LayerTarget {
    type Target = StateEditTree;

    fn deref(&self) -> &StateEditTree {
        &self.tree
    }
}

impl StateEditTree {
    /// Finds the tree of the named layer, or of the current folder. With `writes`, it locks the stacks that it opens.
    pub fn find(common: &LayerTargetArgs, writes: bool, context: &CliContext) -> Result<StateEditTree> {
        let options = layer_options::read(common.allow_outside)?;
        let here = layer_options::find_current_folder()?;
        let root = match &common.layer {
            Some(word) => find_layer(Some(word), &here, &options)?.root,
            None => layer_selection::find_tree_root(&[], &here, &options)
                .or_else(|_| tree_root::find_root(None, context))?,
        };
        StateEditTree::new(root, options, writes, context)
    }

    fn new(root: PathBuf, options: TreeOptions, writes: bool, context: &CliContext) -> Result<StateEditTree> {
        layer_run::check_terraform_variables()?;
        let mask = Mask::for_output();
        let render_context = Arc::new(layer_run::begin(context, &root, options, &mask)?);
        let tool = TerraformTool::new(&render_context.options.terraform);
        let (by, context) = (invocation::describe_invocation(None), context.clone());
        Ok(StateEditTree {
            root,
            render_context,
            tool,
            mask,
            by,
            context,
            stacks: OnceCell::new(),
            locks: writes.then(RefCell::default),
        })
    }

    fn stacks(&self) -> Result<&StackContext> {
        let open = || {
            let place = StackTreeArgs { repo_root: Some(self.root.clone()), repo: None };
            let (tree, _) = stack_tree::open(&place, None, &self.context)?;
            StackContext::within_run(tree, self.mask.clone(), Cancellation::default(), &self.context)
        };
        self.stacks.get_or_init(open).as_ref().map_err(Clone::clone)
    }

    /// The stack that `word` names.
    pub fn find_stack(&self, word: &str) -> Result<StateOwner> {
        Ok(StateOwner::Stack(self.stacks()?.find_stack(word)?.key().to_owned()))
    }

    /// Renders a layer, and initialises Terraform if that is needed.
    pub fn open(&self, owner: &StateOwner) -> Result<StateClient> {
        let client = match owner {
            StateOwner::Layer(layer) => match StateClient::open(&self.render_context, layer, &self.tool) {
                Err(_) if self.has_lost_inputs(&layer.key()) => return self.open(&StateOwner::Stack(layer.key())),
                opened => opened?,
            },
            StateOwner::Stack(key) => {
                let stacks = self.stacks()?;
                let stack = stacks.find_stack(key)?;
                if let Some(locks) = &self.locks {
                    locks.borrow_mut().push(StackLock::take(stacks, key, "suil infra surgery")?);
                }
                let at = stacks.with_session(&stack, |session| session.open_state())?;
                let root = stacks.environment.root.clone();
                StateClient { label: key.clone(), root, tool: stack.tool, at, warnings: Problems::new() }
            }
        };
        ui::print_warnings(&client.warnings, &self.mask);
        Ok(client)
    }

    /// True if a layer cannot be rendered because outputs are gone, and its last render can be used instead.
    fn has_lost_inputs(&self, key: &str) -> bool {
        let Ok(stacks) = self.stacks() else { return false };
        let kept =
            stacks.find_stack(key).and_then(|stack| stacks.with_session(&stack, |session| session.render_or_keep()));
        matches!(kept, Ok(Some(_)))
    }

    /// Checks that a state without resources may get its first ones: that would hide the loss of the real state.
    pub fn check_may_create(&self, owner: &StateOwner, pulled: &PulledState) -> Result<()> {
        if pulled.state.as_ref().is_some_and(|state| !state.addresses().is_empty()) {
            return Ok(());
        }
        // A layer can be edited even if the rest of its tree cannot be scanned.
        let Ok(stacks) = self.stacks() else { return Ok(()) };
        let Ok(stack) = stacks.find_stack(&owner.key()) else { return Ok(()) };
        Ok(stacks.with_session(&stack, |session| session.check_may_create(&*stacks.store))?)
    }

    /// Begins an edit. `undoes` is the id of the edit that it undoes.
    pub fn new_edit<'a>(&'a self, surgery: &'a str, undoes: Option<&'a str>) -> StateEdit<'a> {
        StateEdit { root: &self.root, surgery, by: &self.by, undoes }
    }
}

impl StateOwner {
    pub fn key(&self) -> String {
        match self {
            StateOwner::Layer(layer) => layer.key(),
            StateOwner::Stack(key) => key.clone(),
        }
    }
}

impl LayerTarget {
    /// Finds the stack or layer by its name, or by the current folder. Warns of interrupted edits in its tree.
    pub fn new(common: &LayerTargetArgs, writes: bool, context: &CliContext) -> Result<LayerTarget> {
        let (options, here) = (layer_options::read(common.allow_outside)?, layer_options::find_current_folder()?);
        let is_in_stack = common.layer.is_none() && layer_selection::is_plain_stack(&here, &options);
        let target = match common.stack.as_deref().or(is_in_stack.then_some(".")) {
            Some(word) => {
                let tree = StateEditTree::find(common, writes, context)?;
                LayerTarget { owner: tree.find_stack(word)?, tree }
            }
            None => {
                let layer = find_layer(common.layer.as_deref(), &here, &options)?;
                let tree = StateEditTree::new(layer.root.clone(), options, writes, context)?;
                LayerTarget { tree, owner: StateOwner::Layer(layer.into()) }
            }
        };
        warn_interrupted_edits(&target)?;
        Ok(target)
    }

    /// Returns the pulled state, or a problem if the layer has none.
    pub fn state<'a>(&self, client: &StateClient, pulled: &'a PulledState) -> Result<&'a TerraformState, Problem> {
        let kind = if matches!(self.owner, StateOwner::Layer(_)) { "layer" } else { "stack" };
        pulled.state.as_ref().ok_or_else(|| Problem::new(format!("{kind} `{}` has no state", client.label())))
    }
}

/// Finds the one layer that `word` names, or without a word the layer of the current folder.
pub fn find_layer(word: Option<&str>, here: &Path, options: &TreeOptions) -> Result<StackLayer> {
    let words: Vec<String> = word.map(str::to_owned).into_iter().collect();
    let mut layers = layer_selection::select_layers(&words, false, here, options)?;
    match (layers.pop(), layers.len()) {
        (Some(layer), 0) => Ok(layer),
        (_, more) => {
            let what = format!("`{}` matches {} layers", word.unwrap_or_default(), more + 1);
            Err(Problem::usage(what).expected("expected one").into())
        }
    }
}

/// Parses addresses of resources, instances or modules.
pub fn parse_addresses(words: &[String]) -> Result<Vec<TerraformAddress>> {
    let (mut read, mut problems) = (Vec::new(), Problems::new());
    for word in words {
        match TerraformAddress::parse(word) {
            Ok(address) => read.push(address),
            Err(expected) => {
                problems.push(Problem::usage(format!("`{word}` is not a Terraform address")).expected(expected));
            }
        }
    }
    if problems.is_empty() { Ok(read) } else { Err(problems) }
}
