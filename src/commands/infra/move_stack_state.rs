//! Copies the state of a stack from its former place.

use crate::commands::CliResult;
use crate::project::CliContext;
use crate::project::stacks::stack_context::{StackContext, to_graph_key};
use crate::project::stacks::stack_lock::StackLock;
use crate::project::stacks::stack_tree::StackTreeArgs;
use crate::ui::{self, ExitKind};
use suil_base::core::PlainValue;
use suil_base::core::plural::format_count;
use suil_terraform::stacks::MovedState;

/// Copy the state of a stack after its backend has changed
///
/// suil finds the previous backend in git or in its store. The state in the previous backend is left unchanged.
#[derive(clap::Args, Debug)]
#[command(after_help = "Example: suil infra move-state stacks/prod/app")]
pub struct MoveStackStateOptions {
    /// The stack
    #[arg(value_name = "STACK")]
    stack: String,
    /// The former key of the stack, if it was renamed
    #[arg(long, value_name = "KEY")]
    from: Option<String>,
    #[command(flatten)]
    tree: StackTreeArgs,
}

/// Copies the state of a stack to the place that its code names. `from` is its former key, if it was renamed.
pub fn move_stack_state(options: &MoveStackStateOptions, context: &CliContext) -> CliResult {
    let from = options.from.as_deref();
    let stack_context = StackContext::new(&options.tree, context)?;
    let stack = stack_context.find_stack(&options.stack)?;
    let _lock = StackLock::take(&stack_context, stack.key(), "suil infra move-state")?;
    let former_key = from.map(to_graph_key);
    let MovedState { from, to, resources, warnings } = stack_context
        .with_session(&stack, |session| session.move_state(&*stack_context.store, former_key.as_deref()))?;

    let text = || {
        let (count, to) = (format_count(resources, "resource"), to.as_deref().unwrap_or("the configured backend"));
        format!(
            "copied the state of {}, with {count}\n  from {from}\n  to   {to}\n\
             delete the old state after this change is merged\nnext: {}\n",
            stack.key(),
            stack.plan_command
        )
    };
    let value = || {
        PlainValue::from_iter([
            ("stack", PlainValue::from(stack.key())),
            ("from", PlainValue::from(&from)),
            ("to", PlainValue::from(to.as_deref())),
            ("resources", PlainValue::from(resources)),
        ])
    };
    ui::print_warnings(&warnings, &stack_context.mask);
    ui::print_result(context.output, text, value)?;
    Ok(ExitKind::Done)
}
