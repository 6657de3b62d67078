//! One run over stacks, with the result of each stack.

use super::stack_run_lookup::{find_stack_run, no_runs_problem, to_store_key};
use crate::commands::{CliResult, RUN_NAMES};
use crate::project::CliContext;
use crate::project::stacks::stack_tree::StackTreeArgs;
use crate::project::stacks::tree_root;
use crate::ui::{self, ExitKind, Paint};
use std::collections::BTreeMap;
use suil_base::core::{PlainValue, Problem, clock, nearest::find_nearest};
use suil_terraform::store::{StackCheck, StackOutcome, StackPhase, StackStateCounts, StackStatusRow};

/// Show a run: its stacks wave by wave, the result of each, and all failures
#[derive(clap::Args, Debug)]
#[command(after_help = RUN_NAMES)]
pub struct ShowStackRunOptions {
    /// Which run
    #[arg(value_name = "RUN", default_value = "latest", allow_negative_numbers = true)]
    run: String,
    /// Show only this stack, with its plan and the log of its apply if they are still stored
    #[arg(long, value_name = "KEY")]
    stack: Option<String>,
    #[command(flatten)]
    tree: StackTreeArgs,
}

/// Prints a run and its stacks; with `stack`, that stack alone, its plan and its log.
pub fn show_stack_run(options: &ShowStackRunOptions, context: &CliContext) -> CliResult {
    let name = &options.run;
    let only = options.stack.as_deref();
    let view = tree_root::open_existing_store(&options.tree, context)?.ok_or_else(no_runs_problem)?;
    let run = find_stack_run(&view, name)?;
    let store = view.store;
    let mut stacks = store.stacks(&run.id)?;
    let counts = count_states(&stacks);
    let (mut text, mut log) = (None, None);
    if let Some(key) = only.map(to_store_key) {
        let Some(stack) = stacks.iter().find(|stack| stack.stack == key).cloned() else {
            let problem = Problem::new(format!("run `{}` has no stack `{key}`", run.id));
            let near = find_nearest(&key, stacks.iter().map(|stack| stack.stack.as_str()));
            return Err(match near {
                Some(near) => problem.help(format!("did you mean `{near}`?")).into(),
                None => problem.help(format!("`suil infra runs show {name}` lists its stacks")).into(),
            });
        };
        text = store.plan_text(&run.id, &key, StackPhase::Plan)?;
        for phase in [StackPhase::Apply, StackPhase::Destroy] {
            log = log.or(store.plan_text(&run.id, &key, phase)?);
        }
        stacks = vec![stack];
    }
    let mut outcomes: BTreeMap<String, Vec<StackOutcome>> = BTreeMap::new();
    for outcome in store.outcomes(&run.id)? {
        outcomes.entry(outcome.stack.clone()).or_default().push(outcome);
    }
    let mut checks: BTreeMap<String, Vec<StackCheck>> = BTreeMap::new();
    for check in store.checks(&run.id)? {
        checks.entry(check.stack.clone()).or_default().push(check);
    }
    let rows: Vec<ui::stack_runs::StackWithOutcomes> = stacks
        .into_iter()
        .map(|stack| ui::stack_runs::StackWithOutcomes {
            outcomes: outcomes.remove(&stack.stack).unwrap_or_default(),
            checks: checks.remove(&stack.stack).unwrap_or_default(),
            stack,
        })
        .collect();
    let value = || {
        let row = |row: &ui::stack_runs::StackWithOutcomes| {
            let mut plain = PlainValue::from_serialize(&row.stack);
            plain.set("outcomes", PlainValue::from_serialize(&row.outcomes));
            plain.set("checks", PlainValue::from_serialize(&row.checks));
            plain
        };
        let mut plain =
            PlainValue::from_iter([("run", run.to_plain_value(&counts)), ("stacks", rows.iter().map(row).collect())]);
        if only.is_some() {
            plain.set("text", text.as_deref().map(PlainValue::from));
            plain.set("log", log.as_deref().map(PlainValue::from));
        }
        plain
    };
    let told = || {
        ui::stack_runs::render_run(&run, &rows, text.as_deref(), only.is_some(), clock::now(), Paint::ON)
            + &ui::stack_runs::render_log(log.as_deref(), Paint::ON)
    };
    ui::print_result(context.output, told, value)?;
    Ok(ExitKind::Done)
}

fn count_states(stacks: &[StackStatusRow]) -> StackStateCounts {
    let mut counts = BTreeMap::new();
    for stack in stacks {
        *counts.entry(stack.state).or_insert(0) += 1;
    }
    counts.into_iter().collect()
}
