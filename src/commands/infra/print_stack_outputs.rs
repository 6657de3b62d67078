//! Prints the outputs of stacks as one document.

use crate::commands::CliResult;
use crate::project::CliContext;
use crate::project::stacks::stack_context::StackContext;
use crate::project::stacks::stack_discovery::require_stacks;
use crate::project::stacks::stack_selection::StackSelection;
use crate::project::stacks::stack_tree::StackTreeArgs;
use crate::ui::{self, ExitKind};
use std::sync::OnceLock;
use suil_base::core::{PlainValue, Problem, Problems, problem::ProblemKind};
use suil_terraform::stacks::rules::{TaskOrder, TaskResult};
use suil_terraform::stacks::schedule::{Concurrency, run_tasks};
use suil_terraform::stacks::{TerraformSession, TerraformStack};
use suil_terraform::store::{self, ApplyEnd, LastApplies};

/// Print the outputs of stacks as one document
///
/// The document has the outputs by stack, as YAML or JSON. Sensitive values are masked. A stack whose
/// state cannot be read is `null`, and the exit code is then 1.
#[derive(clap::Args, Debug)]
#[command(after_help = "\
Examples:
  suil infra output
  suil infra output --stacks 'stacks/*:prod' --output json")]
pub struct StackOutputOptions {
    /// Select stacks as for `plan`: by key, folder or pattern [default: all]
    #[arg(long = "stacks", visible_alias = "stack", value_name = "STACK", value_delimiter = ',')]
    stacks: Vec<String>,
    /// Select every stack of the tree
    #[arg(long, conflicts_with = "stacks")]
    all: bool,
    /// Leave these stacks out
    #[arg(long, value_name = "STACK", value_delimiter = ',')]
    exclude_stacks: Vec<String>,
    #[command(flatten)]
    tree: StackTreeArgs,
}

/// A stack whose outputs cannot be read is `null` in the document.
pub fn print_stack_outputs(options: StackOutputOptions, context: &CliContext) -> CliResult {
    let StackOutputOptions { stacks, exclude_stacks, tree, .. } = options;
    let stack_context = StackContext::new(&tree, context)?;
    require_stacks(&stack_context.graph)?;
    let selection = StackSelection { all: stacks.is_empty(), stacks, exclude_stacks, ..StackSelection::default() };
    let stacks = stack_context.select_stacks(&selection, false)?.units;
    let last_applies = stack_context.store.last_applies(&stack_context.environment.repo)?;

    let (mut document, mut problems) = (PlainValue::map(), Problems::new());
    for (stack, result) in stacks.iter().zip(read_all_outputs(&stack_context, &stacks, &last_applies)) {
        let outputs = result.ok_or_else(|| Problem::new("interrupted").kind(ProblemKind::Interrupted))?;
        document.set(stack.key(), outputs.map_err(|problem| problems.push(problem)).unwrap_or(PlainValue::Null));
    }

    // Only now are the secrets of all stacks known. One stack may pass on the secret of another.
    document.visit_texts(&mut |text| *text = stack_context.environment.redactor.redact_text(text));
    ui::print_result(context.output, || document.to_yaml(), || PlainValue::from_iter([("stacks", document.clone())]))?;
    Ok(if problems.is_empty() { ExitKind::Done } else { ui::print_problems(&problems, &stack_context.mask) })
}

/// `None` for a stack that was not read, because the user has asked to stop.
fn read_all_outputs(
    stack_context: &StackContext,
    stacks: &[TerraformStack],
    last_applies: &LastApplies,
) -> Vec<Option<Result<PlainValue, Problem>>> {
    let StackContext { environment, graph, .. } = stack_context;
    let logs = TerraformSession::logs(environment, &store::new_id());
    let results = Vec::from_iter(stacks.iter().map(|_| OnceLock::new()));

    let read = |at: usize| {
        if let Some((stack, result)) = stacks.get(at).zip(results.get(at)) {
            let session = TerraformSession { environment, graph, stack, logs: &logs, watch: &() };
            let was_applied = last_applies.get(stack.key()).is_some_and(|last| last.end == ApplyEnd::Complete);
            result.get_or_init(|| session.read_public_outputs(was_applied).map_err(|failure| *failure.problem));
        }
        TaskResult::Done
    };
    let order = TaskOrder::new(vec![Vec::new(); stacks.len()]);
    let concurrency = Concurrency { parallel: graph.policy.max_parallel, barrier: false };
    run_tasks(&order, &Default::default(), concurrency, &|| environment.cancellation.is_requested(), &read, &|_, _| {});

    let _ = std::fs::remove_dir_all(&logs);
    results.into_iter().map(OnceLock::into_inner).collect()
}
