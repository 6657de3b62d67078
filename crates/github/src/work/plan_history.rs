//! The history of the approved plan of a stack that is about to be applied, from the store.

use crate::job::job_result::{ApprovedSource, ShownPlan};
use crate::store::github_server::GithubServer;
use crate::store::{pull_rows, repositories};
use chrono::{DateTime, Utc};
use suil_base::core::Problem;
use suil_terraform::stacks::ApprovedPlan;
use suil_terraform::store::{StackOutcome, StackPhase, StackRunFilter, StackRunMode, StackRunRow, StackState};

/// Describes `plan`, the approved plan of a stack in the apply `run`.
pub fn describe_approved(
    server: &GithubServer,
    run: &StackRunRow,
    stack: &str,
    plan: Option<&StackOutcome>,
) -> Result<ApprovedSource, Problem> {
    let Some(plan) = plan else { return Ok(ApprovedSource::default()) };
    let text = server.store.plan_text(&plan.run, stack, StackPhase::Plan)?;
    let ApprovedPlan { summary, unknown, details, .. } =
        ApprovedPlan::from_outcome(&StackOutcome { text, ..plan.clone() });
    let stored = Some(ShownPlan { summary, unknown, details });
    let (shown, fallback) = if plan.file.is_none() { (stored, None) } else { (None, stored) };
    let needs = list_needs(server, run, stack)?;
    Ok(ApprovedSource {
        attempted: was_attempted(server, run, stack, &plan.run)?,
        outdated: is_outdated(server, run, &needs, plan.started)?,
        shown,
        fallback,
    })
}

/// True if one of the stacks `needs` has changed since a plan was made.
pub fn is_outdated(
    server: &GithubServer,
    run: &StackRunRow,
    needs: &[String],
    made: DateTime<Utc>,
) -> Result<bool, Problem> {
    for need in needs {
        if server.store.has_changed_since(&run.repo, need, made)? {
            return Ok(true);
        }
    }
    Ok(false)
}

/// The affected stacks that come directly before a stack of a pull request.
fn list_needs(server: &GithubServer, run: &StackRunRow, stack: &str) -> Result<Vec<String>, Problem> {
    let repo = repositories::find_repository_by_name(&server.database, &run.repo)?;
    let Some((repo, number)) = repo.zip(run.pull_request()) else { return Ok(Vec::new()) };
    let Some(pull) = pull_rows::find_pull(&server.database, repo.id, number)? else { return Ok(Vec::new()) };
    let change = pull_rows::find_change(&server.database, repo.id, number, &pull.head)?;
    Ok(change.and_then(|row| row.change.stack(stack).map(|known| known.needs.clone())).unwrap_or_default())
}

/// True if an apply of this plan was started before, and did not succeed: then the stack has changed since the plan.
fn was_attempted(server: &GithubServer, run: &StackRunRow, stack: &str, plan: &str) -> Result<bool, Problem> {
    let filter = StackRunFilter {
        repo: Some(run.repo.clone()),
        change: run.change.clone(),
        mode: Some(StackRunMode::Apply),
        stack: Some(stack.to_owned()),
        ..StackRunFilter::default()
    };
    // The ids of runs are in the order of time.
    for earlier in server.store.runs(&filter)?.iter().filter(|one| one.id < run.id && one.id.as_str() > plan) {
        let state = server.store.stacks(&earlier.id)?.into_iter().find(|one| one.stack == stack).map(|one| one.state);
        if matches!(state, Some(StackState::Failed | StackState::Unknown)) {
            return Ok(true);
        }
    }
    Ok(false)
}
