//! Explains why a stack is affected.

use crate::commands::CliResult;
use crate::project::CliContext;
use crate::project::stacks::host_workspace::HostWorkspace;
use crate::project::stacks::stack_tree::{self, ChangedPathsArgs, StackTreeArgs};
use crate::ui::{self, ExitKind, Paint};
use suil_base::core::PlainValue;
use suil_terraform::graph::{self, OtherChanges};

/// Show why a stack is affected, and its dependencies
#[derive(clap::Args, Debug)]
#[command(after_help = "Example: suil infra why stacks/eks")]
pub struct ExplainStackOptions {
    /// The stack: its key or its folder
    #[arg(value_name = "STACK")]
    stack: String,
    #[command(flatten)]
    tree: StackTreeArgs,
    #[command(flatten)]
    since: ChangedPathsArgs,
}

/// Prints why a stack is affected, what it depends on, and what depends on it.
pub fn explain_stack(options: &ExplainStackOptions, context: &CliContext) -> CliResult {
    let ExplainStackOptions { stack, tree, since } = options;
    let explicit = since.base.is_some() || since.changed_from.is_some();
    let (tree, changes) = match stack_tree::open(tree, Some(since), context) {
        Err(_) if !explicit => stack_tree::open(tree, None, context)?,
        opened => opened?,
    };
    let changed = changes.as_ref().map(stack_tree::ChangedPaths::paths);
    let host_workspace = HostWorkspace::open(&tree, context);
    let told = host_workspace
        .as_ref()
        .zip(changes.as_ref())
        .map(|(host_workspace, changes)| host_workspace.layers_with_changed_data(&tree, changes))
        .transpose()?;
    let drawn = host_workspace.and_then(|around| around.try_add_nodes(&tree.graph));
    let graph = drawn.as_ref().unwrap_or(&tree.graph);
    let removed = changes.as_ref().map(|changes| tree.removed_stacks(changes)).transpose()?.unwrap_or_default();
    let removed_states = graph::list_removed_state_readers(&removed);
    let others = OtherChanges { host_data: told.unwrap_or_default(), removed_states, ..OtherChanges::default() };
    let why = graph::explain_stack(graph, &tree.resolve_stack(stack), changed.as_deref(), &others)?;
    let text = || ui::graph::render_explanation(&why, changed.is_some(), ui::terminal_width(), Paint::ON);
    ui::print_result(context.output, text, || PlainValue::from_serialize(&why))?;
    Ok(ExitKind::Done)
}
