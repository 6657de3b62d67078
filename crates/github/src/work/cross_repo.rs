//! Plans in other repositories after an apply: `propagate.cross_repo: plan`.

use super::drift_work::{advance_branch_run, describe_all};
use super::pull_work::{PullWork, build_stack_rows};
use crate::api::repository::Repository;
use crate::api::work_error::WorkError;
use crate::pull::markdown::{code_span, format_run_url};
use crate::pull::pull_view::{CommitView, LoadedRun, PlanStatus, describe_counts};
use crate::pull::resolve_change::ChangeResolver;
use crate::store::clone_cache::branch_ref;
use crate::store::github_server::{GithubServer, RunRequest};
use crate::store::queue_job::{QueueJob, WorkScope};
use crate::store::repositories;
use std::collections::BTreeSet;
use suil_base::core::{Problem, clock};
use suil_terraform::graph::{self, AffectedQuery, Graph, stack_key};
use suil_terraform::store::{StackRunMode, StackRunRow, StackRunTrigger, StackState};

/// The start of the names of values for runs whose result is not reported yet. The id of the run follows; the value is the
/// repository of the run, and the pull request that caused it.
const OPEN: &str = "follows ";

/// The stacks of another repository that depend on these ones.
fn find_dependents(other: &Graph, repo: &str, applied: &BTreeSet<String>) -> Vec<String> {
    let is_applied = |key: &str| {
        stack_key::split_repository(key)
            .is_some_and(|(name, key)| name.eq_ignore_ascii_case(repo) && applied.contains(key))
    };
    let direct = other.edges.iter().filter(|edge| is_applied(&edge.to.key)).map(|edge| edge.from.key.clone());
    let requested: Vec<String> = direct.collect::<BTreeSet<_>>().into_iter().collect();
    if requested.is_empty() {
        return requested;
    }
    let affected = graph::find_affected(other, &AffectedQuery { changed: Vec::new(), requested }).affected;
    affected.into_iter().map(|stack| stack.key).collect()
}

/// Plans the stacks of other repositories that depend on what the run has applied.
pub fn plan_dependents(work: &PullWork<'_>, run: &str) -> Result<(), WorkError> {
    let (server, repo) = (work.server, work.repo);
    let clone = server.open_clone(repo)?;
    if !(ChangeResolver { clones: &server.clones, clone: &clone, repo }.default_graph()?.policy.plans_other_repos) {
        return Ok(());
    }
    let stacks = server.store.stacks(run)?.into_iter().filter(|stack| stack.state == StackState::Applied);
    let applied: BTreeSet<String> = stacks.map(|stack| stack.stack).collect();
    let others = repositories::list_repositories(&server.database)?.into_iter();
    for other in others.filter(|one| one.is_active && one.installation == repo.installation && one.id != repo.id) {
        // Another attempt may have begun it.
        let cause = format!("{} {run}", other.id);
        if server.database.value(&format!("{OPEN}{cause}"))?.is_some() {
            continue;
        }
        begin_plans(work, &other, &applied)?;
        server.database.set_value(&format!("{OPEN}{cause}"), "begun")?;
    }
    Ok(())
}

fn begin_plans(work: &PullWork<'_>, other: &Repository, applied: &BTreeSet<String>) -> Result<(), WorkError> {
    let server = work.server;
    let clone = server.fetch_clone(other, None, None)?;
    let commit = clone.commit(&branch_ref(&other.branch))?;
    let graph = ChangeResolver { clones: &server.clones, clone: &clone, repo: other }.default_graph()?;
    let keys = find_dependents(&graph, &work.repo.name, applied);
    if keys.is_empty() {
        return Ok(());
    }
    let cause = format!("{}#{}", work.repo.name, work.number);
    let request = RunRequest {
        mode: StackRunMode::Plan,
        trigger: StackRunTrigger::Push,
        scope: WorkScope::DefaultBranch,
        commit: &commit,
        who: "github",
        reason: format!("apply of {cause}"),
    };
    let run = StackRunRow { change: Some(cause), ..server.create_run(other, request) };
    let names: Vec<&str> = keys.iter().map(String::as_str).collect();
    server.store.begin(&run, &build_stack_rows(&run.id, &describe_all(&graph), &names))?;
    let value = format!("{} {} {}", other.id, work.repo.id, work.number);
    server.database.set_value(&format!("{OPEN}{}", run.id), &value)?;
    Ok(server.request_progress(other.id, WorkScope::DefaultBranch, clock::now())?)
}

/// Moves these plans of a repository on, and reports those that have ended.
pub fn progress_plans(server: &GithubServer, repo: &Repository) -> Result<(), WorkError> {
    for (name, value) in server.database.values(OPEN)? {
        let numbers: Vec<i64> = value.split(' ').filter_map(|word| word.parse().ok()).collect();
        let [own, cause, pull] = numbers.as_slice() else { continue };
        if *own != repo.id {
            continue;
        }
        let Some(run) = server.store.run(name.trim_start_matches(OPEN))? else {
            server.database.remove_value(&name)?;
            continue;
        };
        let clone = server.open_clone(repo)?;
        let change = describe_all(&*ChangeResolver { clones: &server.clones, clone: &clone, repo }.default_graph()?);
        let run = advance_branch_run(server, repo, &change, run)?;
        if !run.is_active() {
            if let Some(text) = describe_plans(server, repo, &run) {
                server.request_job(*cause, *pull, &QueueJob::Reply(text))?;
            }
            server.database.remove_value(&name)?;
        }
    }
    Ok(())
}

/// The comment about stacks that would change; `None` if there are none.
fn describe_plans(server: &GithubServer, repo: &Repository, run: &LoadedRun) -> Option<String> {
    let change = crate::store::resolved_change::ResolvedChange::default();
    let view = CommitView::new(&change, [run], &[]);
    let lines = view.stacks.iter().filter(|stack| !stack.is_unchanged()).map(|stack| {
        let result = match stack.plan {
            PlanStatus::Planned => describe_counts(&stack.counts),
            _ => "the plan failed".to_owned(),
        };
        format!("- {}: {result}\n", code_span(&stack.key))
    });
    let lines: String = lines.collect();
    let url = format_run_url(&server.settings.base_url, &run.run.id);
    (!lines.is_empty())
        .then(|| format!("**This apply changes plans of {}**\n\n{lines}\n[run]({url})\n", code_span(&repo.name)))
}

/// Removes the notes about runs that were followed before.
pub fn remove_old_notes(server: &GithubServer) -> Result<(), Problem> {
    let mut begun = server.database.values(OPEN)?.into_iter().filter(|(_, value)| value == "begun");
    begun.try_for_each(|(name, _)| server.database.remove_value(&name))
}
