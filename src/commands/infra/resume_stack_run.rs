//! Continues an unfinished run over stacks.

use super::apply_stacks::PlanReview;
use super::stack_run_lookup::choose_stack_run;
use super::stack_run_output::StackCommand;
use crate::commands::{CliResult, RUN_NAMES};
use crate::project::stacks::stack_context::{ConcurrencyArgs, StackContext};
use crate::project::stacks::stack_tree::StackTreeArgs;
use crate::project::{CliContext, invocation};
use crate::ui::stack_runs::summarize_error;
use crate::ui::{self, stack_run_view};
use std::collections::HashMap;
use suil_base::core::{Problem, clock, problem::ProblemKind};
use suil_terraform::stacks::{OrderedStacks, SelectedStack, adopt_run, check_approval, check_returned, rules::is_done};
use suil_terraform::store::{
    AuditAction, AuditEntry, ProcessIdentity, ProcessLiveness, StackRunFilter, StackRunMode, StackRunRow,
    StackRunState, StackState, StackStatusRow, Store, StoreLock,
};

/// Continue a run that failed or was interrupted
#[derive(clap::Args, Debug)]
#[command(after_help = RUN_NAMES)]
pub struct ResumeStackRunOptions {
    /// The run [default: the newest that is not done]
    #[arg(value_name = "RUN", allow_negative_numbers = true)]
    run: Option<String>,
    #[command(flatten)]
    tree: StackTreeArgs,
    #[command(flatten)]
    concurrency: ConcurrencyArgs,
    /// Accepted for scripts; `resume` never asks
    #[arg(long, alias = "yes", hide = true)]
    confirm: bool,
}

/// Continues a run that failed or was interrupted, with the stacks that are not done. If no run is named, suil
/// continues the newest approved run that is unfinished, or else a plan.
pub fn resume_stack_run(options: &ResumeStackRunOptions, context: &CliContext) -> CliResult {
    let stack_context = StackContext::new(&options.tree, context)?;
    let run = find_run_to_resume(&stack_context, options.run.as_deref())?;
    let rows = stack_context.store.stacks(&run.id)?;
    let chosen =
        rows.iter().map(|row| SelectedStack { key: row.stack.clone(), reasons: Vec::new(), via: row.via.clone() });
    let chosen: Vec<SelectedStack> = chosen.collect();
    let gone =
        chosen.iter().map(|one| &one.key).filter(|key| !stack_context.graph.stacks.iter().any(|s| s.key == **key));
    let gone: Vec<String> = gone.cloned().collect();
    let backwards = run.mode == StackRunMode::Destroy;
    let left = rows.iter().filter(|row| !is_done(row.state)).map(|row| row.stack.clone());
    let (left, present): (Vec<String>, Vec<String>) = left.partition(|key| gone.contains(key));
    if backwards {
        let returned = check_returned(&stack_context.environment, &run, &present)?;
        if !returned.is_empty() {
            return Err(returned);
        }
    }
    let restored = match backwards && !gone.is_empty() {
        true => Some(stack_context.restore_for_resume(&gone, &left)?),
        false => None,
    };
    let (graph, set) = match &restored {
        Some(restored) => (&restored.graph, stack_context.select_with_restored(restored, chosen, backwards)?),
        None => (
            &stack_context.graph,
            OrderedStacks::new(&stack_context.environment, &stack_context.graph, chosen, backwards)?,
        ),
    };
    let run = adopt_run(
        &*stack_context.store,
        &run,
        &ProcessIdentity::current(&stack_context.environment.user),
        &invocation::format_user_at_host(),
    )?;
    note_earlier_attempts(&*stack_context.store, &run, &rows)?;
    ui::print_stderr(&format!(
        "resuming run {}: the {} that {} began at {}\n",
        run.id,
        run.mode,
        run.who,
        clock::format_timestamp(run.started)
    ));

    let mut by_key: HashMap<String, StackStatusRow> = rows.into_iter().map(|row| (row.stack.clone(), row)).collect();
    let rows = set.chosen.iter().filter_map(|chosen| by_key.remove(&chosen.key)).collect();
    let progress = stack_run_view::StackProgressView::new(&stack_context.environment.cancellation);
    let work = stack_context.run_inputs(graph, &set, &options.concurrency, &progress).stored_run(run, rows);
    let mut command = StackCommand::new(work, &progress, &stack_context, context);
    let work = &mut command.work;
    if work.run.mode == StackRunMode::Plan {
        work.resume_plan()?;
        command.plan()?;
        command.print_statuses(&command.work.statuses(), false)?;
        return Ok(command.report_problems("`suil infra resume` continues the run"));
    }
    progress.begin("checking what is left to do", set.len());
    let taken = work.resume();
    progress.end();
    let bases = match taken {
        Ok(taken) => taken,
        Err(problems) => {
            work.mark_failed();
            return Err(problems);
        }
    };
    command.apply_approved_plans(&bases, PlanReview::BeforeFailure)
}

/// The run will overwrite its results, so the audit log keeps which stacks had failed or were interrupted.
fn note_earlier_attempts(store: &dyn Store, run: &StackRunRow, rows: &[StackStatusRow]) -> Result<(), Problem> {
    let outcomes = store.outcomes(&run.id)?;
    let describe = |row: &StackStatusRow| {
        let mut errors =
            outcomes.iter().filter(|outcome| outcome.stack == row.stack).filter_map(|outcome| outcome.error.as_deref());
        let reason = match (row.state, errors.next_back()) {
            (StackState::Failed, Some(error)) => format!("it had failed: {}", summarize_error(error)),
            (StackState::Failed, None) => "it had failed".to_owned(),
            (StackState::Applying | StackState::Unknown, _) => {
                "it was interrupted, and may have changed resources until then".to_owned()
            }
            _ => return None,
        };
        let entry = AuditEntry::about_stack(run, &row.stack, AuditAction::Resume, &reason);
        Some(AuditEntry { who: invocation::format_user_at_host(), ..entry })
    };
    store.add_audit_entries(&Vec::from_iter(rows.iter().filter_map(describe)))
}

/// Returns the run to continue.
fn find_run_to_resume(stack_context: &StackContext, named: Option<&str>) -> Result<StackRunRow, Problem> {
    let (store, repo) = (&*stack_context.store, &stack_context.environment.repo);
    let filter = StackRunFilter { repo: Some(repo.to_owned()), limit: Some(1000), ..StackRunFilter::default() };
    // Runs of an older suil may belong to another tree of the repository.
    let runs: Vec<StackRunRow> =
        store.runs(&filter)?.into_iter().filter(|run| run.repo.eq_ignore_ascii_case(repo)).collect();
    let Some(named) = named else {
        let locks = store.locks()?;
        let is_left = |lock: &StoreLock| lock.liveness() == ProcessLiveness::Gone;
        let open = |run: &&StackRunRow| {
            run.mode != StackRunMode::Drift
                && (run.state == StackRunState::Failed
                    || run.state == StackRunState::Applied
                        && locks.iter().any(|lock| lock.run == run.id && is_left(lock))
                    || !run.state.is_final() && run.process.liveness() != ProcessLiveness::Alive)
                && !(run.mode == StackRunMode::Plan && run.state == StackRunState::Planned)
        };
        let (plans, changes): (Vec<&StackRunRow>, Vec<&StackRunRow>) =
            runs.iter().filter(open).partition(|run| run.mode == StackRunMode::Plan);

        let mut first_refusal = None;
        for run in changes {
            match check_approval(store, run).and_then(|()| check_run_is_in_folder(stack_context, run)) {
                Ok(()) => return Ok(run.clone()),
                Err(refusal) if refusal.kind == ProblemKind::Refused => first_refusal.get_or_insert((&run.id, refusal)),
                Err(problem) => return Err(problem),
            };
        }
        return match (plans.first(), first_refusal) {
            (Some(plan), refusal) if refusal.as_ref().is_none_or(|(id, _)| **id < plan.id) => Ok((*plan).clone()),
            (_, Some((_, refusal))) => Err(refusal),
            _ => Err(Problem::new("no run can be resumed")
                .help("`suil infra runs` lists all runs")
                .kind(ProblemKind::Refused)),
        };
    };

    let run = choose_stack_run(runs, named).map_err(|problem| problem.kind(ProblemKind::Usage))?;
    let has_ended =
        run.state == StackRunState::Failed || !run.state.is_final() && run.process.liveness() == ProcessLiveness::Gone;
    if run.mode != StackRunMode::Plan && has_ended {
        check_approval(store, &run)?;
    }
    Ok(run)
}

/// As for `apply` and `destroy`, only a name reaches stacks outside the current folder.
fn check_run_is_in_folder(stack_context: &StackContext, run: &StackRunRow) -> Result<(), Problem> {
    let rows = stack_context.store.stacks(&run.id)?;
    let left = rows.iter().filter(|row| !is_done(row.state)).map(|row| row.stack.as_str());
    let Some(key) = stack_context.find_outside_folder(left) else { return Ok(()) };

    Err(Problem::new(format!("the unfinished {} reaches stack `{key}` outside the current folder", run.mode))
        .help(format!("to continue it, run `suil infra resume {}`", run.id))
        .kind(ProblemKind::Refused))
}
