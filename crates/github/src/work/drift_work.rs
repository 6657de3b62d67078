//! Drift: plans the stacks of the default branch, and keeps one issue for each stack that has drifted.

use super::pull_work::build_stack_rows;
use super::run_progress::{NextStep, RunContext};
use crate::api::repository::Repository;
use crate::api::work_error::WorkError;
use crate::pull::markdown::{code_block, code_span, format_run_url};
use crate::pull::pull_view::{CommitView, LoadedRun, describe_counts};
use crate::pull::resolve_change::ChangeResolver;
use crate::store::clone_cache::branch_ref;
use crate::store::github_server::{GithubServer, RunRequest};
use crate::store::queue_job::WorkScope;
use crate::store::resolved_change::{ResolvedChange, ResolvedStack};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use suil_base::core::clock;
use suil_terraform::graph::Graph;
use suil_terraform::store::{
    ChangeCounts, DriftRow, DriftState, StackOutcome, StackRunMode, StackRunRow, StackRunTrigger, StackState, new_id,
};

/// The start of the names of values for checks whose results are not written yet. The id of the run follows.
const OPEN: &str = "drift open ";
/// The label of the issues.
const LABEL: &str = "stackorder-drift";
/// The end of an issue whose stack was clean at the last check.
const CLEAN: &str = "<!-- stackorder:clean -->";

/// The stacks of the default branch as a change that affects all of them at once.
pub fn describe_all(graph: &Graph) -> ResolvedChange {
    ResolvedChange {
        stacks: graph.stacks.iter().filter(|stack| !stack.external).map(ResolvedStack::from).collect(),
        ..ResolvedChange::default()
    }
}

/// Moves a run of the default branch on. All its stacks may begin at once.
pub fn advance_branch_run(
    server: &GithubServer,
    repo: &Repository,
    change: &ResolvedChange,
    run: StackRunRow,
) -> Result<LoadedRun, WorkError> {
    let mut run = LoadedRun::load(&*server.store, &server.database, run)?;
    let context = RunContext {
        server,
        repo,
        scope: WorkScope::DefaultBranch,
        change,
        view: &CommitView { stacks: Vec::new() },
        max_parallel: usize::MAX,
        barrier: true,
        choose_step: &|_| Ok(NextStep::Begin),
        is_superseded: &|_| Ok(false),
    };
    context.advance(&mut run)?;
    Ok(run)
}

/// Starts a drift check of the stacks `wanted`, or of all. Locked stacks are left out.
pub fn begin_drift(server: &GithubServer, repo: &Repository, wanted: &[String]) -> Result<(), WorkError> {
    let clone = server.fetch_clone(repo, None, None)?;
    let commit = clone.commit(&branch_ref(&repo.branch))?;
    let graph = ChangeResolver { clones: &server.clones, clone: &clone, repo }.default_graph()?;
    let change = describe_all(&graph);
    let locked: BTreeSet<String> = server
        .store
        .locks()?
        .into_iter()
        .filter(|lock| lock.repo.eq_ignore_ascii_case(&repo.name))
        .map(|lock| lock.stack)
        .collect();
    let keys = change.stacks.iter().map(|stack| stack.key.as_str());
    let keys: Vec<&str> = keys
        .filter(|key| !locked.contains(*key) && (wanted.is_empty() || wanted.iter().any(|one| one == key)))
        .collect();
    if keys.is_empty() {
        return Ok(());
    }
    let request = RunRequest {
        mode: StackRunMode::Drift,
        trigger: StackRunTrigger::Schedule,
        scope: WorkScope::DefaultBranch,
        commit: &commit,
        who: "github",
        reason: "drift".to_owned(),
    };
    let run = server.create_run(repo, request);
    // It is removed when the result and the issues are written.
    server.database.set_value(&format!("{OPEN}{}", run.id), &repo.id.to_string())?;
    server.store.begin(&run, &build_stack_rows(&run.id, &change, &keys))?;
    Ok(server.request_progress(repo.id, WorkScope::DefaultBranch, clock::now())?)
}

/// Moves drift checks on, and updates the issues of those that have ended.
pub fn progress_drift(server: &GithubServer, repo: &Repository) -> Result<(), WorkError> {
    let mut open = server.database.values(OPEN)?;
    open.retain(|(_, id)| *id == repo.id.to_string());
    if open.is_empty() {
        return Ok(());
    }
    let clone = server.open_clone(repo)?;
    let graph = ChangeResolver { clones: &server.clones, clone: &clone, repo }.default_graph()?;
    let change = describe_all(&graph);
    for (name, _) in open {
        let Some(run) = server.store.run(name.trim_start_matches(OPEN))? else {
            server.database.remove_value(&name)?;
            continue;
        };
        let run = advance_branch_run(server, repo, &change, run)?;
        if !run.is_active() {
            record_drift(server, repo, &run, graph.policy.opens_drift_issues)?;
            server.database.remove_value(&name)?;
        }
    }
    Ok(())
}

/// Stores the results of an ended check, and updates the issues.
fn record_drift(
    server: &GithubServer,
    repo: &Repository,
    run: &LoadedRun,
    opens_issues: bool,
) -> Result<(), WorkError> {
    let mut rows = Vec::new();
    for stack in &run.stacks {
        let outcome = run.outcome(&stack.stack);
        let summary = outcome.map(|outcome| outcome.summary).unwrap_or_default();
        let state = match stack.state {
            StackState::Planned if summary == ChangeCounts::default() => DriftState::Clean,
            StackState::Planned => DriftState::Drifted,
            _ if outcome.is_some_and(|outcome| outcome.details.no_state) => DriftState::NoState,
            _ if outcome.is_some_and(|outcome| outcome.details.is_partial()) => DriftState::Partial,
            _ => DriftState::Failed,
        };
        let now = clock::now();
        rows.push(DriftRow {
            id: new_id(),
            repo: repo.name.to_lowercase(),
            stack: stack.stack.clone(),
            state,
            summary,
            addresses: outcome.map(|outcome| outcome.addresses.clone()).unwrap_or_default(),
            error: outcome.and_then(|outcome| outcome.error.clone()),
            commit: run.run.commit.clone(),
            run: Some(run.run.id.clone()),
            at: now,
            since: now,
        });
    }
    // An earlier attempt may have failed at GitHub.
    let known = server.store.drift(&repo.name)?;
    let is_new = |row: &&DriftRow| !known.iter().any(|known| known.stack == row.stack && known.run == row.run);
    server.store.put_drift(&rows.iter().filter(is_new).cloned().collect::<Vec<_>>())?;
    if !opens_issues {
        return Ok(());
    }
    let issues = server.api(repo).issues(LABEL)?;
    rows.iter().try_for_each(|row| update_issue(server, repo, run, row, &issues))
}

fn issue_marker(key: &str) -> String {
    format!("<!-- stackorder:drift {key} -->")
}

/// Opens, changes or closes the issue of one stack. A failed check changes nothing.
fn update_issue(
    server: &GithubServer,
    repo: &Repository,
    run: &LoadedRun,
    row: &DriftRow,
    issues: &[Value],
) -> Result<(), WorkError> {
    let api = server.api(repo);
    let text = |issue: &Value, key: &str| issue.get(key).and_then(Value::as_str).unwrap_or_default().to_owned();
    let marker = issue_marker(&row.stack);
    let known = issues.iter().filter(|issue| text(issue, "body").lines().next() == Some(marker.as_str()));
    let known = known.max_by_key(|issue| issue.get("number").and_then(Value::as_i64));
    let number = known.and_then(|issue| issue.get("number")?.as_i64());
    let is_open = known.is_some_and(|issue| text(issue, "state") == "open");
    let body = write_issue(server, &marker, row, run.outcome(&row.stack));
    let old = known.map(|issue| text(issue, "body")).unwrap_or_default();
    let was_clean = old.trim_end().ends_with(CLEAN);
    match (row.state, number) {
        (DriftState::Drifted | DriftState::NoState, None) => {
            let title = format!("Drift detected in {}", row.stack);
            api.create_issue(&json!({ "title": title, "body": body, "labels": [LABEL] })).map(drop)?;
        }
        (DriftState::Drifted | DriftState::NoState, Some(number)) => {
            let addresses = |body: &str| body.split("```").nth(1).map(str::to_owned);
            if is_open && old != body {
                api.change_issue(number, &json!({ "body": body }))?;
            } else if !is_open && (was_clean || addresses(&old) != addresses(&body)) {
                // It stays closed only for the drift that a person has seen and accepted.
                api.change_issue(number, &json!({ "body": body, "state": "open" }))?;
            }
        }
        (DriftState::Clean, Some(number)) if is_open || !was_clean => {
            if is_open {
                api.create_comment(number, "The stack no longer differs from its code.")?;
            }
            let body = if was_clean { old } else { format!("{old}\n{CLEAN}\n") };
            api.change_issue(number, &json!({ "body": body, "state": "closed" }))?;
        }
        _ => {}
    }
    Ok(())
}

fn write_issue(server: &GithubServer, marker: &str, row: &DriftRow, outcome: Option<&StackOutcome>) -> String {
    let addresses = outcome.map(|outcome| outcome.addresses.lists()).into_iter().flatten();
    let addresses: String =
        addresses.flat_map(|(_, list)| list.iter().take(100).map(|address| format!("{address}\n"))).collect();
    let run = row.run.as_deref().unwrap_or_default();
    let (what, details) = match row.state {
        DriftState::NoState => (
            "has no state: it was never applied, or its state is lost".to_owned(),
            row.error.clone().unwrap_or_default(),
        ),
        _ => (format!("differs from its code: {}", describe_counts(&row.summary)), addresses),
    };
    format!(
        "{marker}\n{} {what}\n\n{}\n[run]({})\n",
        code_span(&row.stack),
        code_block(&details),
        format_run_url(&server.settings.base_url, run)
    )
}
