//! The layer whose state a surgery command works on, and the options that name it.

use super::undo_state_edit::warn_interrupted_edits;
use crate::commands::CliContext;
use crate::commands::hosts::host_run;
use crate::commands::infra::{layer_options, layer_run, layer_selection};
use crate::ui;
use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use suil_base::core::{Mask, Problem, Problems, Result};
use suil_terraform::driver::TerraformTool;
use suil_terraform::layer::{RenderContext, StackLayer, TreeOptions};
use suil_terraform::surgery::{PulledState, StateClient, StateEdit, TerraformAddress, TerraformState};

/// The options that all surgery commands have.
#[derive(clap::Args, Debug)]
pub struct LayerTargetArgs {
    /// The layer whose state is used [default: the current folder]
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

/// A tree of layers whose states can be edited.
pub struct StateEditTree {
    pub root: PathBuf,
    pub render_context: Arc<RenderContext>,
    tool: TerraformTool,
    pub mask: Mask,
    /// The user and the command line, for the record of an edit.
    by: String,
}

/// The layer whose state is edited, with its tree.
pub struct LayerTarget {
    tree: StateEditTree,
    pub layer: StackLayer,
}

impl Deref for LayerTarget {
    type Target = StateEditTree;

    fn deref(&self) -> &StateEditTree {
        &self.tree
    }
}

impl StateEditTree {
    /// Finds the tree of the named layer, or of the current folder, which need not be a layer.
    pub fn find(common: &LayerTargetArgs, context: &CliContext) -> Result<StateEditTree> {
        let options = layer_options::read(common.allow_outside)?;
        let here = layer_options::find_current_folder()?;
        let root = match &common.layer {
            Some(word) => find_layer(Some(word), &here, &options)?.root,
            None => layer_selection::find_tree_root(&[], &here, &options)?,
        };
        StateEditTree::new(root, options, context)
    }

    fn new(root: PathBuf, options: TreeOptions, context: &CliContext) -> Result<StateEditTree> {
        layer_run::check_terraform_variables()?;
        let mask = Mask::for_output();
        let render_context = Arc::new(layer_run::begin(context, &root, options, &mask)?);
        let tool = TerraformTool::new(&render_context.options.terraform);
        Ok(StateEditTree { root, render_context, tool, mask, by: host_run::describe_invocation(None) })
    }

    /// Renders a layer, and initialises Terraform there if that was never done.
    pub fn open(&self, layer: &StackLayer) -> Result<StateClient> {
        let client = StateClient::open(&self.render_context, layer, &self.tool)?;
        ui::print_warnings(&client.warnings, &self.mask);
        Ok(client)
    }

    /// Begins an edit. `undoes` is the id of the edit that it undoes.
    pub fn new_edit<'a>(&'a self, surgery: &'a str, undoes: Option<&'a str>) -> StateEdit<'a> {
        StateEdit { root: &self.root, surgery, by: &self.by, undoes }
    }
}

impl LayerTarget {
    /// Finds the named layer, or the layer of the current folder. Warns of interrupted edits in its tree.
    pub fn new(common: &LayerTargetArgs, context: &CliContext) -> Result<LayerTarget> {
        let options = layer_options::read(common.allow_outside)?;
        let layer = find_layer(common.layer.as_deref(), &layer_options::find_current_folder()?, &options)?;
        let target = LayerTarget { tree: StateEditTree::new(layer.root.clone(), options, context)?, layer };
        warn_interrupted_edits(&target)?;
        Ok(target)
    }

    /// Returns the pulled state, or a problem if the layer has none.
    pub fn state<'a>(&self, client: &StateClient, pulled: &'a PulledState) -> Result<&'a TerraformState, Problem> {
        pulled.state.as_ref().ok_or_else(|| Problem::new(format!("layer `{}` has no state", client.label())))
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
