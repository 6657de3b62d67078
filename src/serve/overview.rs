//! The route for the start page: counts, and what needs attention.

use super::attention::{Attention, AttentionState, group_by_state};
use super::graph_cache::{GraphSource, IndexedGraph};
use super::host_cache::{HostCache, HostSnapshot};
use super::node_run_routes::host_run_to_plain_value;
use super::run_routes::runs_to_plain_value;
use super::server_state::ServerState;
use super::stack_attention::{explain_drift, explain_left_behind, explain_lock, list_failed_hooks, list_failed_stacks};
use super::stack_words::LastDriftCheck;
use crate::ui::output::problem_to_plain_value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use suil_base::core::{Mask, PlainValue, Problems};
use suil_github::http::api_response::{ApiError, ApiResponse, ApiResult};
use suil_github::server::authentication::VisibleRepos;
use suil_terraform::stacks::{LeftBehindStack, list_unfinished_stacks};
use suil_terraform::store::{DriftState, ProcessLiveness, StackRunFilter, Store, StoreLock};

/// The number of rows of each kind on the first page.
const FEW: usize = 10;

pub fn get_overview(server: &Arc<ServerState>, visible: VisibleRepos) -> ApiResult {
    let (infra, stacks) = summarize_stacks(server, &visible)?;
    let snapshot = server.hosts.as_ref().map(HostCache::snapshot).transpose()?;
    let hosts = server.hosts.as_ref().zip(snapshot.as_ref()).map(|(hosts, snapshot)| summarize_nodes(hosts, snapshot));

    let nodes = || snapshot.iter().flat_map(|snapshot| &snapshot.nodes);
    let runs = BTreeMap::from_iter(nodes().filter_map(|node| node.troubled_run.as_ref()).map(|run| (&run.name, run)));
    let (nodes, runs) = (Vec::from_iter(nodes().flat_map(|node| &node.attention)), Vec::from_iter(runs.into_values()));

    Ok(ApiResponse(PlainValue::from_iter([
        ("name", PlainValue::from(server.name())),
        ("suil", PlainValue::from(env!("CARGO_PKG_VERSION"))),
        ("token", PlainValue::from(server.token.is_some())),
        ("attention", group_by_state(&nodes, &runs, &Vec::from_iter(&stacks))),
        ("infra", infra),
        ("hosts", PlainValue::from(hosts)),
    ])))
}

/// If the tree cannot be read, the summary has its problems and its last good state.
fn summarize_stacks(server: &ServerState, visible: &VisibleRepos) -> Result<(PlainValue, Vec<Attention>), ApiError> {
    let (graph, mut problems) = match server.tree.first_graph(visible) {
        Ok(graph) => (Some(graph), Problems::new()),
        Err(problems) => (server.tree.find_last_good(), problems),
    };
    let repo = graph.as_ref().map(|known| known.graph.repo.clone()).unwrap_or_default();
    let store = server.store()?;

    let (mut locks, mut drift, mut runs, mut attention) = (Vec::new(), Vec::new(), Vec::new(), Vec::new());
    if let Some(store) = &store {
        let repos = match server.github() {
            Some(_) => visible.names(),
            None => server.repo_filter(&repo).map(|repo| vec![repo.to_lowercase()]),
        };
        locks = store.locks()?;
        locks.retain(|lock| repos.as_ref().is_none_or(|repos| repos.contains(&lock.repo.to_lowercase())));
        let rows = match server.github() {
            Some(_) => server.drift(&**store, visible)?,
            None => store.drift(&repo)?,
        };
        drift = LastDriftCheck::judge_all(&**store, rows)?;
        attention = list_failed_stacks(&**store, repos.clone())?;
        attention.extend(list_failed_hooks(&**store, &repo)?);

        let newest = store.runs(&StackRunFilter { repos, limit: Some(FEW as u32), ..StackRunFilter::default() })?;
        runs = runs_to_plain_value(&**store, &newest)?;
    }

    // A failure or a lock comes first: it says more, and it has to be settled before another apply.
    let locked = locks.iter().map(|lock| lock.stack.clone());
    let named = BTreeSet::from_iter(attention.iter().map(|stack| stack.name.clone()).chain(locked));
    let mut summary = summarize_graph(graph.as_deref());
    summary.set("failed", attention.len());
    summary.set("checking", false);
    if let Some((graph, store)) = graph.as_ref().zip(store.as_ref()).filter(|_| problems.is_empty()) {
        match list_left_behind(server, graph, store) {
            Ok(None) => summary.set("checking", true),
            Ok(Some(left)) => {
                attention.extend(left.iter().filter(|stack| !named.contains(&stack.key)).map(explain_left_behind))
            }
            Err(found) => problems = found,
        }
    }
    attention.extend(drift.iter().filter(|check| !check.is_outdated).filter_map(|check| explain_drift(&check.row)));
    attention.extend(locks.iter().map(explain_lock));

    summary
        .set("problems", problems.iter().map(|one| problem_to_plain_value(one, &Mask::new())).collect::<PlainValue>());
    summary.set("store", store.map(|store| PlainValue::from(shorten_store_path(&store.place(), server))));
    summary.set("locks", summarize_locks(&locks));
    summary.set("drift", summarize_drift(&drift));
    summary.set("runs", runs);
    Ok((summary, attention))
}

fn list_left_behind(
    server: &ServerState,
    graph: &Arc<IndexedGraph>,
    store: &Arc<dyn Store>,
) -> Result<Option<Vec<LeftBehindStack>>, Problems> {
    match &server.tree {
        GraphSource::Tree(tree) => tree.list_left_behind(graph.clone(), store.clone()),
        GraphSource::Github(_) => Ok(Some(list_unfinished_stacks(&graph.graph, &**store)?)),
    }
}

/// Without a graph, all values are null.
fn summarize_graph(known: Option<&IndexedGraph>) -> PlainValue {
    let count = |count: fn(&IndexedGraph) -> usize| PlainValue::from(known.map(count));
    PlainValue::from_iter([
        ("repo", PlainValue::from(known.map(|known| known.graph.repo.clone()))),
        ("sha", PlainValue::from(known.and_then(|known| known.graph.sha.clone()))),
        ("stacks", count(|known| known.own_stacks().count())),
        ("modules", count(|known| known.graph.modules.len())),
        ("edges", count(|known| known.graph.edges.len())),
        ("warnings", count(|known| known.graph.warnings.len())),
        ("environments", count(|known| BTreeSet::from_iter(known.own_stacks().map(|stack| &stack.environment)).len())),
        ("waves", count(|known| known.waves.values().max().map_or(0, |last| last + 1))),
        ("cycles", count(|known| known.cycles.len())),
    ])
}

fn summarize_locks(locks: &[StoreLock]) -> PlainValue {
    let left_over = locks.iter().filter(|lock| lock.liveness() == ProcessLiveness::Gone);
    PlainValue::from_iter([
        ("count", PlainValue::from(locks.len())),
        ("left_over", PlainValue::from(left_over.count())),
        ("first", locks.iter().take(FEW).map(PlainValue::from_serialize).collect()),
    ])
}

fn summarize_drift(drift: &[LastDriftCheck]) -> PlainValue {
    let current = || drift.iter().filter(|check| !check.is_outdated);
    let drifted = || current().filter(|check| check.row.state == DriftState::Drifted);
    let unchecked = current().filter(|check| !matches!(check.row.state, DriftState::Clean | DriftState::Drifted));
    PlainValue::from_iter([
        ("looked_at", PlainValue::from(drift.len())),
        ("count", PlainValue::from(drifted().count())),
        ("failed", PlainValue::from(unchecked.count())),
        ("first", drifted().take(FEW).map(LastDriftCheck::to_plain_value).collect()),
    ])
}

/// The path of the store, relative to the root of the tree.
fn shorten_store_path(place: &str, server: &ServerState) -> String {
    let root = server.tree.root();
    std::path::Path::new(place).strip_prefix(root).map_or_else(|_| place.to_owned(), |path| path.display().to_string())
}

fn summarize_nodes(hosts: &HostCache, snapshot: &HostSnapshot) -> PlainValue {
    let count = |count: usize| PlainValue::from(snapshot.has_all_nodes.then_some(count));
    let with_state = |state| snapshot.nodes.iter().filter(move |node| node.has_state(state));

    PlainValue::from_iter([
        ("nodes", count(snapshot.nodes.len())),
        ("never_read", count(snapshot.nodes.iter().filter(|one| one.facts.is_none()).count())),
        ("failed", count(with_state(AttentionState::Failed).count())),
        ("differing", count(with_state(AttentionState::Differs).count())),
        ("first", with_state(AttentionState::Failed).take(FEW).map(|node| node.to_plain_value()).collect()),
        ("runs", snapshot.runs.iter().take(FEW).map(|past| host_run_to_plain_value(past)).collect()),
        ("problems", hosts.list_mistakes(snapshot)),
    ])
}
