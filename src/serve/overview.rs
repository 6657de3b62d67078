//! The route for the start page: counts, and problems that need attention.

use super::node_routes::{host_run_to_plain_value, node_to_plain_value};
use super::run_routes::runs_to_plain_value;
use super::server_state::ServerState;
use std::sync::Arc;
use suil_base::core::{PlainValue, Problem, Problems};
use suil_github::http::api_response::{ApiError, ApiResponse, ApiResult};
use suil_github::server::authentication::VisibleRepos;
use suil_terraform::store::{
    DriftRow, DriftState, ProcessLiveness, StackPhase, StackRunFilter, StackRunMode, StackRunState, Store,
};

/// The number of rows of each kind on the first page.
const FEW: usize = 10;

/// The number of failed applies that are searched for stacks which have not recovered.
const FAILED_RUNS: u32 = 50;

pub fn get_overview(server: &Arc<ServerState>, visible: VisibleRepos) -> ApiResult {
    Ok(ApiResponse(PlainValue::from_iter([
        ("name", PlainValue::from(server.name())),
        ("suil", PlainValue::from(env!("CARGO_PKG_VERSION"))),
        ("token", PlainValue::from(server.token.is_some())),
        ("infra", summarize_stacks(server, &visible)?),
        ("hosts", summarize_nodes(server)),
    ])))
}

fn problems_to_plain_value(problems: &Problems) -> PlainValue {
    let told = |problem: &Problem| crate::ui::output::problem_to_plain_value(problem, &suil_base::core::Mask::new());
    problems.iter().map(told).collect()
}

/// The summary of stacks. If the tree cannot be read, runs and locks are still shown.
fn summarize_stacks(server: &ServerState, visible: &VisibleRepos) -> Result<PlainValue, ApiError> {
    let indexed_graph = server.tree.first_graph(visible);
    let repo = indexed_graph.as_ref().map(|known| known.graph.repo.clone()).unwrap_or_default();
    let mut out = match &indexed_graph {
        Ok(indexed_graph) => {
            let own = indexed_graph.own_stacks().count();
            let mut environments: Vec<&str> =
                indexed_graph.own_stacks().map(|stack| stack.environment.as_str()).collect();
            environments.sort_unstable();
            environments.dedup();
            PlainValue::from_iter([
                ("repo", PlainValue::from(&indexed_graph.graph.repo)),
                ("sha", PlainValue::from(indexed_graph.graph.sha.clone())),
                ("stacks", PlainValue::from(own)),
                ("modules", PlainValue::from(indexed_graph.graph.modules.len())),
                ("edges", PlainValue::from(indexed_graph.graph.edges.len())),
                ("warnings", PlainValue::from(indexed_graph.graph.warnings.len())),
                ("environments", PlainValue::from(environments.len())),
                ("waves", PlainValue::from(indexed_graph.waves.values().max().map_or(0, |last| last + 1))),
                ("cycles", PlainValue::from(indexed_graph.cycles.len())),
                ("problems", PlainValue::from(Vec::new())),
            ])
        }
        Err(wrong) => {
            let none = ["repo", "sha", "stacks", "modules", "edges", "warnings", "environments", "waves", "cycles"];
            let mut out: PlainValue = none.into_iter().map(|key| (key, PlainValue::Null)).collect();
            out.set("problems", problems_to_plain_value(wrong));
            out
        }
    };
    let store = server.store()?;
    let (mut locks, mut drift, mut runs, mut failed) = (Vec::new(), Vec::new(), Vec::new(), 0);
    if let Some(store) = &store {
        let repos = match server.github() {
            Some(_) => visible.names(),
            None => server.repo_filter(&repo).map(|repo| vec![repo.to_lowercase()]),
        };
        locks = store.locks()?;
        locks.retain(|lock| repos.as_ref().is_none_or(|repos| repos.contains(&lock.repo.to_lowercase())));
        drift = match server.github() {
            Some(_) => server.drift(&**store, visible)?,
            None => store.drift(&repo)?,
        };
        failed = count_failed_stacks(&**store, repos.clone())?;
        runs = runs_to_plain_value(
            &**store,
            &store.runs(&StackRunFilter { repos, limit: Some(FEW as u32), ..StackRunFilter::default() })?,
        )?;
    }
    let drifted: Vec<&DriftRow> = drift.iter().filter(|one| one.state == DriftState::Drifted).collect();
    out.set("store", store.map(|store| PlainValue::from(shorten_store_path(&store.place(), server))));
    out.set(
        "locks",
        PlainValue::from_iter([
            ("count", PlainValue::from(locks.len())),
            (
                "left_over",
                PlainValue::from(locks.iter().filter(|lock| lock.liveness() == ProcessLiveness::Gone).count()),
            ),
            ("first", locks.iter().take(FEW).map(PlainValue::from_serialize).collect()),
        ]),
    );
    out.set(
        "drift",
        PlainValue::from_iter([
            ("looked_at", PlainValue::from(drift.len())),
            ("count", PlainValue::from(drifted.len())),
            (
                "failed",
                PlainValue::from(
                    drift.iter().filter(|one| !matches!(one.state, DriftState::Clean | DriftState::Drifted)).count(),
                ),
            ),
            ("first", drifted.iter().take(FEW).map(PlainValue::from_serialize).collect()),
        ]),
    );
    out.set("failed", failed);
    out.set("runs", runs);
    Ok(out)
}

/// The number of stacks whose last apply has failed.
fn count_failed_stacks(store: &dyn Store, repos: Option<Vec<String>>) -> Result<usize, Problem> {
    let (mode, state) = (Some(StackRunMode::Apply), Some(StackRunState::Failed));
    let mut count = 0;
    for run in
        store.runs(&StackRunFilter { repos, mode, state, limit: Some(FAILED_RUNS), ..StackRunFilter::default() })?
    {
        for outcome in
            store.outcomes(&run.id)?.iter().filter(|one| one.phase == StackPhase::Apply && one.error.is_some())
        {
            let last = store.last_outcome(&run.repo, &outcome.stack, StackPhase::Apply)?;
            count += usize::from(last.is_some_and(|last| last.run == run.id));
        }
    }
    Ok(count)
}

/// The path of the store, relative to the root of the tree.
fn shorten_store_path(place: &str, server: &ServerState) -> String {
    let root = server.tree.root();
    std::path::Path::new(place).strip_prefix(root).map_or_else(|_| place.to_owned(), |path| path.display().to_string())
}

/// The summary of nodes; null without a workspace.
fn summarize_nodes(server: &ServerState) -> PlainValue {
    let Some(hosts) = &server.hosts else { return PlainValue::Null };
    match hosts.snapshot() {
        Err(wrong) => PlainValue::from_iter([
            ("nodes", PlainValue::Null),
            ("never_read", PlainValue::Null),
            ("failed", PlainValue::Null),
            ("differing", PlainValue::Null),
            ("first", PlainValue::from(Vec::new())),
            ("runs", PlainValue::from(Vec::new())),
            ("problems", problems_to_plain_value(&wrong)),
        ]),
        Ok(seen) => {
            let last_ends = seen.nodes.iter().filter_map(|one| Some(&one.last.as_ref()?.1));
            let failed: Vec<_> = seen.nodes.iter().filter(|one| one.failure.is_some()).collect();
            PlainValue::from_iter([
                ("nodes", PlainValue::from(seen.nodes.len())),
                ("never_read", PlainValue::from(seen.nodes.iter().filter(|one| one.facts.is_none()).count())),
                ("failed", PlainValue::from(failed.len())),
                (
                    "differing",
                    PlainValue::from(
                        last_ends.filter(|end| end.planned > 0 && !end.is_done() && !end.is_failure()).count(),
                    ),
                ),
                ("first", failed.iter().take(FEW).map(|one| node_to_plain_value(one, &seen)).collect()),
                ("runs", seen.runs.iter().take(FEW).map(|past| host_run_to_plain_value(past)).collect()),
                ("problems", PlainValue::from(Vec::new())),
            ])
        }
    }
}
