//! The routes for runs over stacks, the results of their stacks, and the audit log.

use super::server_state::ServerState;
use super::stack_attention::list_incidents;
use super::stack_routes;
use super::stack_words::{find_next_command, judge_run, judge_stack, outcome_to_plain_value};
use axum::Extension;
use axum::extract::State;
use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::Arc;
use suil_base::core::PlainValue;
use suil_github::http::api_response::{ApiError, ApiResponse, ApiResult};
use suil_github::http::pagination::{PageRequest, PathParams, QueryParams, ResultPage, check_fields};
use suil_github::pull::pull_view::LoadedRun;
use suil_github::server::authentication::VisibleRepos;
use suil_github::server::runner_api::{self, RunnerCall};
use suil_terraform::store::{
    AuditEntry, StackCheck, StackOutcome, StackPhase, StackRunFilter, StackRunMode, StackRunRow, StackRunState, Store,
};

/// The largest number of audit entries that are read to find a cursor.
const DEEPEST: usize = 100_000;

/// A value of an enumeration, if the parameter is given.
fn parse_enum_field<T: Copy + Display>(asked: &QueryParams, field: &str, all: &[T]) -> Result<Option<T>, ApiError> {
    let Some(text) = asked.get_non_empty(field) else { return Ok(None) };
    let words: Vec<String> = all.iter().map(T::to_string).collect();
    match all.iter().zip(&words).find(|(_, word)| *word == text) {
        Some((value, _)) => Ok(Some(*value)),
        None => Err(ApiError::invalid(format!("`{field}` is not one of {}", words.join(", ")))),
    }
}

fn read_run_page(
    server: &ServerState,
    asked: &QueryParams,
    repos: Option<Vec<String>>,
    stack: Option<String>,
) -> ApiResult {
    let page = PageRequest::from_query(asked, &["mode", "state", "stack"])?;
    let filter = StackRunFilter {
        repos,
        mode: parse_enum_field(asked, "mode", StackRunMode::ALL)?,
        state: parse_enum_field(asked, "state", StackRunState::ALL)?,
        stack: stack.or_else(|| asked.get_non_empty("stack").map(str::to_owned)),
        before: page.after.clone(),
        limit: u32::try_from(page.limit + 1).ok(),
        ..StackRunFilter::default()
    };
    let Some(store) = server.store()? else {
        return ResultPage::default().into_api_result("runs");
    };
    let mut runs = store.runs(&filter)?;
    let more = runs.len() > page.limit;
    runs.truncate(page.limit);
    let next = runs.last().filter(|_| more).map(|run| run.id.clone());
    ResultPage { items: runs_to_plain_value(&*store, &runs)?, next, total: None }.into_api_result("runs")
}

/// Runs with the number of their stacks in each state.
pub fn runs_to_plain_value(store: &dyn Store, runs: &[StackRunRow]) -> Result<Vec<PlainValue>, ApiError> {
    let ids: Vec<String> = runs.iter().map(|run| run.id.clone()).collect();
    let counts = store.counts(&ids)?;
    let describe = |run: &StackRunRow| {
        let mut row = run.to_plain_value(counts.get(&run.id).unwrap_or(&Vec::new()));
        row.set("result", judge_run(run));
        row
    };
    Ok(runs.iter().map(describe).collect())
}

pub fn list_runs(server: &Arc<ServerState>, (visible, asked): (VisibleRepos, QueryParams)) -> ApiResult {
    read_run_page(server, &asked, server.repo_names(&visible)?, None)
}

pub fn list_repo_runs(
    server: &Arc<ServerState>,
    (visible, PathParams((owner, name)), asked): (VisibleRepos, PathParams<(String, String)>, QueryParams),
) -> ApiResult {
    let graph = stack_routes::find_served_graph(server, &visible, &owner, &name)?;
    read_run_page(server, &asked, server.repo_filter(&graph.graph.repo).map(|repo| vec![repo.to_lowercase()]), None)
}

pub fn list_runs_of_stack(
    server: &Arc<ServerState>,
    (visible, PathParams(id), asked): (VisibleRepos, PathParams<String>, QueryParams),
) -> ApiResult {
    let (graph, key) = stack_routes::find_stack(server, &visible, &id)?;
    let repos = server.repo_filter(&graph.graph.repo).map(|repo| vec![repo.to_lowercase()]);
    read_run_page(server, &asked, repos, Some(key))
}

/// The run with this id, and its store.
fn find_run_in_store(
    server: &ServerState,
    visible: &VisibleRepos,
    id: &str,
) -> Result<(Arc<dyn Store>, StackRunRow), ApiError> {
    let lost = || ApiError::not_found(format!("run `{id}` does not exist"));
    let store = server.store()?.ok_or_else(lost)?;
    let run = store.run(id)?.filter(|run| visible.contains(&run.repo)).ok_or_else(lost)?;
    Ok((store, run))
}

/// A run with its stacks, each with the results of its phases and its checks.
pub async fn get_run(
    State(server): State<Arc<ServerState>>,
    caller: Option<Extension<RunnerCall>>,
    visible: VisibleRepos,
    PathParams(id): PathParams<String>,
) -> ApiResult {
    if let (Some(Extension(call)), Some(api)) = (caller, &server.github_api) {
        return api.clone().run_blocking(move |api| runner_api::get_run(api, call, id)).await;
    }
    server.run_blocking(move |server| Ok(ApiResponse(read_run(server, &visible, &id)?))).await
}

fn read_run(server: &ServerState, visible: &VisibleRepos, id: &str) -> Result<PlainValue, ApiError> {
    let (store, run) = find_run_in_store(server, visible, id)?;
    let mut phases: BTreeMap<String, Vec<StackOutcome>> = BTreeMap::new();
    for outcome in store.outcomes(id)? {
        phases.entry(outcome.stack.clone()).or_default().push(outcome);
    }
    let mut checks: BTreeMap<String, Vec<StackCheck>> = BTreeMap::new();
    for check in store.checks(id)? {
        checks.entry(check.stack.clone()).or_default().push(check);
    }
    let counts = store.counts(&[id.to_owned()])?;
    let jobs = server.github().map(|github| LoadedRun::load(&*store, &github.database, run.clone())).transpose()?;
    let stacks = store.stacks(id)?;
    let next_command = find_next_command(&run, &stacks);
    let stacks = stacks.into_iter().map(|stack| {
        let mut row = PlainValue::from_serialize(&stack);
        row.set("result", judge_stack(&run, &stack));
        if let Some(log) = jobs.as_ref().and_then(|jobs| jobs.find_log(&stack.stack)) {
            row.set("log", PlainValue::from(log));
        }
        row.set(
            "phases",
            phases.get(&stack.stack).into_iter().flatten().map(outcome_to_plain_value).collect::<PlainValue>(),
        );
        row.set("checks", PlainValue::from_serialize(&checks.remove(&stack.stack).unwrap_or_default()));
        row
    });
    let stacks: PlainValue = stacks.collect();
    let mut whole = run.to_plain_value(counts.get(id).map_or(&Vec::new(), |counts| counts));
    let counts = whole.get("stacks").cloned().unwrap_or_default();
    whole.set("counts", counts);
    whole.set("result", judge_run(&run));
    whole.set("next_command", next_command);

    whole.set("incidents", PlainValue::from_serialize(&list_incidents(&*store, id)?));
    whole.set("stacks", stacks);
    Ok(whole)
}

/// The text of a plan, if it still exists.
pub fn get_plan_text(
    server: &Arc<ServerState>,
    (visible, PathParams((id, key)), asked): (VisibleRepos, PathParams<(String, String)>, QueryParams),
) -> ApiResult {
    check_fields(&asked, &["phase"])?;
    let phase = parse_enum_field(&asked, "phase", StackPhase::ALL)?;
    let (store, _) = find_run_in_store(server, &visible, &id)?;
    if !store.stacks(&id)?.iter().any(|stack| stack.stack == key) {
        return Err(ApiError::not_found(format!("run `{id}` has no stack `{key}`")));
    }
    let phase = phase.unwrap_or(StackPhase::Plan);
    let text = store.plan_text(&id, &key, phase)?;
    let text = text.ok_or_else(|| {
        ApiError::not_found(
            "the text of this plan does not exist: the plan was never made, or it is older than 30 days",
        )
    })?;
    Ok(ApiResponse(PlainValue::from_iter([
        ("run", PlainValue::from(id)),
        ("stack", PlainValue::from(key)),
        ("phase", PlainValue::from(phase.word())),
        ("text", PlainValue::from(text)),
    ])))
}

/// The audit log, the newest entries first.
pub fn list_audit(server: &Arc<ServerState>, (visible, asked): (VisibleRepos, QueryParams)) -> ApiResult {
    let page = PageRequest::from_query(&asked, &["stack", "run"])?;
    let (stack, run) = (asked.get_non_empty("stack"), asked.get_non_empty("run"));
    let Some(store) = server.store()? else {
        return ResultPage::default().into_api_result("audit");
    };
    let own = server.repo_names(&visible)?;
    // New entries are inserted at the front, so a cursor is the id of an entry, not its index.
    let mut limit = page.limit + 1;
    loop {
        let mut entries = store.audit(stack, run, u32::try_from(limit).unwrap_or(u32::MAX))?;
        let whole = entries.len() < limit;
        entries.retain(|entry| own.as_ref().is_none_or(|own| own.contains(&entry.repo.to_lowercase())));
        let start = match &page.after {
            None => Some(0),
            Some(after) => entries.iter().position(|entry| entry.id == *after).map(|at| at + 1),
        };
        if let Some(start) = start
            && (whole || entries.len() > start + page.limit)
        {
            let some: Vec<&AuditEntry> = entries.iter().skip(start).take(page.limit).collect();
            let more = entries.len() > start + some.len();
            let next = some.last().filter(|_| more).map(|entry| entry.id.clone());
            return ResultPage { items: some.iter().map(PlainValue::from_serialize).collect(), next, total: None }
                .into_api_result("audit");
        }
        if whole || limit > DEEPEST {
            return Err(ApiError::invalid("`cursor` is not a known entry of the audit"));
        }
        limit = limit * 2 + page.limit;
    }
}
