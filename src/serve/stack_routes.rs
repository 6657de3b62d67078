//! The routes for repositories, their graphs, and stacks.

use super::graph_cache::IndexedGraph;
use super::run_routes::runs_to_plain_value;
use super::server_state::ServerState;
use super::stack_words::{LastDriftCheck, drift_to_plain_value, outcome_to_plain_value};
use axum::response::{IntoResponse, Response};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::Arc;
use suil_base::core::{OrderBy, PlainValue};
use suil_github::http::api_response::{ApiError, ApiResponse, ApiResult, SerializedResponse};
use suil_github::http::pagination::{PageRequest, PathParams, QueryParams, check_fields};
use suil_github::server::authentication::VisibleRepos;
use suil_github::server::served_graphs;
use suil_terraform::graph::{Graph, Stack, VertexKind};
use suil_terraform::store::{KnownStack, LastApplies, StackOutcome, StackPhase, StackRunFilter, StoreLock};

/// Used in place of the name of the served repository, and of the owner of one without an owner.
const THIS: &str = "-";

/// The graph of a repository that is served. `-/-` is the only one, or the first that the caller may see.
///
/// # Errors
/// It is another repository, or its configuration is invalid.
pub fn find_served_graph(
    server: &ServerState,
    visible: &VisibleRepos,
    owner: &str,
    name: &str,
) -> Result<Arc<IndexedGraph>, ApiError> {
    let whole = if owner == THIS { name.to_owned() } else { format!("{owner}/{name}") };
    let wanted = Some(whole.as_str()).filter(|whole| *whole != THIS);
    let graph = server.tree.graph(visible, wanted)?;
    match wanted.is_none_or(|wanted| graph.graph.repo.eq_ignore_ascii_case(wanted)) {
        true => Ok(graph),
        false => Err(ApiError::not_found(format!(
            "this server does not serve the repository `{owner}/{name}`; `-/-` is the one that it serves"
        ))),
    }
}

fn repo_to_plain_value(indexed_graph: &IndexedGraph) -> PlainValue {
    let graph = &indexed_graph.graph;
    let own = indexed_graph.own_stacks().count();
    PlainValue::from_iter([
        ("repo", PlainValue::from(&graph.repo)),
        ("sha", PlainValue::from(graph.sha.clone())),
        ("tree_hash", PlainValue::from(&graph.tree_hash)),
        ("stacks", PlainValue::from(own)),
        ("external", PlainValue::from(graph.stacks.len() - own)),
        ("modules", PlainValue::from(graph.modules.len())),
        ("edges", PlainValue::from(graph.edges.len())),
        ("warnings", PlainValue::from(graph.warnings.len())),
        ("waves", PlainValue::from(indexed_graph.waves.values().max().map_or(0, |last| last + 1))),
        (
            "cycles",
            indexed_graph
                .cycles
                .iter()
                .map(|cycle| cycle.iter().map(PlainValue::from).collect::<PlainValue>())
                .collect(),
        ),
    ])
}

pub fn list_repos(server: &Arc<ServerState>, (visible, asked): (VisibleRepos, QueryParams)) -> ApiResult {
    let page = PageRequest::from_query(&asked, &[])?;
    let graphs = match server.github() {
        None => vec![server.current_graph()?],
        // A repository whose tree cannot be read is left out.
        Some(github) => {
            let repos = served_graphs::list_visible(github, &visible)?;
            repos.iter().filter_map(|repo| super::graph_cache::read_served_graph(github, repo, None).ok()).collect()
        }
    };
    page.paginate(graphs, |known| known.graph.repo.clone(), |known| repo_to_plain_value(known)).into_api_result("repos")
}

pub fn get_repo(
    server: &Arc<ServerState>,
    (visible, PathParams((owner, name))): (VisibleRepos, PathParams<(String, String)>),
) -> ApiResult {
    Ok(ApiResponse(repo_to_plain_value(&*find_served_graph(server, &visible, &owner, &name)?)))
}

/// The graph, with data for a drawing: waves, locks, drift, the stacks of a run.
#[derive(Serialize)]
struct GraphResponse<'a> {
    #[serde(flatten)]
    graph: &'a Graph,
    waves: &'a BTreeMap<String, usize>,
    cycles: &'a [Vec<String>],
    locks: PlainValue,
    drift: PlainValue,
    run: PlainValue,
}

pub fn get_graph(
    server: &Arc<ServerState>,
    (visible, PathParams((owner, name)), asked): (VisibleRepos, PathParams<(String, String)>, QueryParams),
) -> Result<Response, ApiError> {
    check_fields(&asked, &["ref", "run"])?;
    let current = find_served_graph(server, &visible, &owner, &name)?;
    let repo = current.graph.repo.clone();
    let indexed_graph = match asked.get_non_empty("ref") {
        None => current,
        Some(name) => server.tree.graph_of_revision(name, &repo)?,
    };
    let store = server.store()?;
    let run = match (asked.get_non_empty("run"), &store) {
        (None, _) => PlainValue::Null,
        (Some(id), None) => return Err(ApiError::not_found(format!("run `{id}` does not exist"))),
        (Some(id), Some(store)) => {
            let own = server.repo_filter(&repo);
            let run = store.run(id)?.filter(|run| own.is_none_or(|own| own.eq_ignore_ascii_case(&run.repo)));
            let run = run.ok_or_else(|| ApiError::not_found(format!("run `{id}` does not exist")))?;
            let mut told = runs_to_plain_value(&**store, std::slice::from_ref(&run))?.pop().unwrap_or_default();
            told.set("stacks", PlainValue::from_serialize(&store.stacks(id)?));
            told
        }
    };
    let (locks, drift) = match &store {
        Some(store) => (server.locks(&**store, &repo)?, LastDriftCheck::judge_all(&**store, store.drift(&repo)?)?),
        None => (Vec::new(), Vec::new()),
    };
    let drawn = GraphResponse {
        graph: &indexed_graph.graph,
        waves: &indexed_graph.waves,
        cycles: &indexed_graph.cycles,
        locks: PlainValue::from_serialize(&locks),
        drift: drift.iter().map(LastDriftCheck::to_plain_value).collect(),
        run,
    };
    Ok(SerializedResponse(&drawn).into_response())
}

/// The rows of the store for the stacks of the tree, by key.
#[derive(Default)]
struct StackStoreRows {
    seen: HashMap<String, KnownStack>,
    locks: HashMap<String, StoreLock>,
    drift: HashMap<String, LastDriftCheck>,
    applies: LastApplies,
}

impl StackStoreRows {
    fn read(server: &ServerState, repo: &str) -> Result<StackStoreRows, ApiError> {
        let mut beside = StackStoreRows::default();
        if let Some(store) = server.store()? {
            beside.seen = store.known_stacks(repo)?.into_iter().map(|one| (one.key.clone(), one)).collect();
            beside.locks = server.locks(&*store, repo)?.into_iter().map(|one| (one.stack.clone(), one)).collect();
            let checks = LastDriftCheck::judge_all(&*store, store.drift(repo)?)?;
            beside.drift = checks.into_iter().map(|check| (check.row.stack.clone(), check)).collect();
            beside.applies = store.last_applies(repo)?;
        }
        Ok(beside)
    }

    fn row(&self, key: &str, stack: Option<&Stack>, wave: Option<usize>) -> PlainValue {
        let mut row =
            stack.map_or_else(|| PlainValue::from_iter([("key", PlainValue::from(key))]), PlainValue::from_serialize);
        row.set("wave", wave);
        row.set("id", self.seen.get(key).map(|seen| PlainValue::from(&seen.id)));
        row.set("seen", self.seen.get(key).map(PlainValue::from_serialize));
        row.set("lock", self.locks.get(key).map(PlainValue::from_serialize));
        row.set("drift", self.drift.get(key).map(LastDriftCheck::to_plain_value));
        row.set("last_apply", self.applies.get(key).map(|last| last.end.word()));
        row
    }
}

/// The stacks of the tree, with removed ones if they are requested.
pub fn list_stacks(
    server: &Arc<ServerState>,
    (visible, PathParams((owner, name)), asked): (VisibleRepos, PathParams<(String, String)>, QueryParams),
) -> ApiResult {
    let page = PageRequest::from_query(&asked, &["q", "environment", "removed"])?;
    let indexed_graph = find_served_graph(server, &visible, &owner, &name)?;
    let beside = StackStoreRows::read(server, &indexed_graph.graph.repo)?;
    let words = asked.get("q").map(|q| q.to_lowercase()).unwrap_or_default();
    let environment = asked.get_non_empty("environment");
    let fits = |key: &str, own: &str| {
        words.split_whitespace().all(|word| key.to_lowercase().contains(word))
            && environment.is_none_or(|wanted| wanted == own)
    };
    let mut rows: Vec<(String, Option<&Stack>)> = match asked.contains_key("removed") {
        false => indexed_graph
            .own_stacks()
            .filter(|stack| fits(&stack.key, &stack.environment))
            .map(|stack| (stack.key.clone(), Some(stack)))
            .collect(),
        true => {
            let gone = beside.seen.values().filter(|seen| seen.removed.is_some() && fits(&seen.key, ""));
            gone.map(|seen| (seen.key.clone(), None)).collect()
        }
    };
    rows.order_by(|a, b| a.0.cmp(&b.0));
    page.paginate(
        rows,
        |row| row.0.clone(),
        |(key, stack)| beside.row(key, *stack, indexed_graph.waves.get(key).copied()),
    )
    .into_api_result("stacks")
}

/// The graph and the key of a stack, from its id in the store or from its key. A key may be that of several
/// repositories; then the first one counts.
///
/// # Errors
/// No stack has this id, or it may be in a repository whose configuration is invalid.
pub fn find_stack(
    server: &ServerState,
    visible: &VisibleRepos,
    id: &str,
) -> Result<(Arc<IndexedGraph>, String), ApiError> {
    let names = match server.github() {
        None => vec![None],
        Some(github) => served_graphs::list_visible(github, visible)?.into_iter().map(|repo| Some(repo.name)).collect(),
    };
    let mut unreadable = None;
    for name in names {
        let indexed_graph = match server.tree.graph(visible, name.as_deref()) {
            Ok(indexed_graph) => indexed_graph,
            Err(error) => {
                unreadable.get_or_insert(error);
                continue;
            }
        };
        if indexed_graph.stack(id).is_some() {
            return Ok((indexed_graph, id.to_owned()));
        }
        let seen = server.store()?.map(|store| store.known_stacks(&indexed_graph.graph.repo)).transpose()?;
        if let Some(one) = seen.unwrap_or_default().into_iter().find(|one| one.id == id || one.key == id) {
            return Ok((indexed_graph, one.key));
        }
    }
    Err(unreadable.unwrap_or_else(|| ApiError::not_found(format!("stack `{id}` does not exist"))))
}

/// A stack: its dependencies, the stacks that depend on it, the last result of each phase, its drift results, and its
/// newest runs.
pub fn get_stack(
    server: &Arc<ServerState>,
    (visible, PathParams(id)): (VisibleRepos, PathParams<String>),
) -> ApiResult {
    Ok(ApiResponse(read_stack(server, &visible, &id)?))
}

fn read_stack(server: &ServerState, visible: &VisibleRepos, id: &str) -> Result<PlainValue, ApiError> {
    let (indexed_graph, key) = find_stack(server, visible, id)?;
    let repo = indexed_graph.graph.repo.clone();
    let beside = StackStoreRows::read(server, &repo)?;
    let mut out = beside.row(&key, indexed_graph.stack(&key), indexed_graph.waves.get(&key).copied());
    let (needs, users) = indexed_graph.edges(VertexKind::Stack, &key);
    out.set("depends_on", PlainValue::from_serialize(&needs));
    out.set("depended_on_by", PlainValue::from_serialize(&users));
    let about = indexed_graph.graph.warnings.iter().filter(|one| {
        one.subject == key
            || indexed_graph.stack(&key).is_some_and(|stack| stack.path == one.subject)
            || one.subject.split(" -> ").any(|end| end == key)
    });
    out.set("warnings", about.map(PlainValue::from_serialize).collect::<PlainValue>());
    let (mut last, mut history, mut runs) = (PlainValue::map(), PlainValue::from(Vec::new()), Vec::new());
    let store = server.store()?;
    for phase in StackPhase::ALL {
        let outcome = store.as_ref().map(|store| store.last_outcome(&repo, &key, *phase)).transpose()?.flatten();
        last.set(
            phase.word(),
            outcome.map(|outcome: StackOutcome| {
                let mut told = outcome_to_plain_value(&outcome);
                told.set("run", &outcome.run);
                told
            }),
        );
    }
    if let Some(store) = &store {
        history = store.drift_history(&repo, &key, 20)?.iter().map(drift_to_plain_value).collect();
        let filter = StackRunFilter {
            repo: server.repo_filter(&repo),
            stack: Some(key.clone()),
            limit: Some(20),
            ..StackRunFilter::default()
        };
        runs = runs_to_plain_value(&**store, &store.runs(&filter)?)?;
    }
    out.set("last", last);
    out.set("drift_history", history);
    out.set("runs", runs);
    Ok(out)
}

pub fn list_locks(server: &Arc<ServerState>, (visible, asked): (VisibleRepos, QueryParams)) -> ApiResult {
    let page = PageRequest::from_query(&asked, &[])?;
    let locks = server.store()?.map(|store| server.visible_locks(&*store, &visible)).transpose()?;
    let mut locks = locks.unwrap_or_default();
    let name = |lock: &StoreLock| format!("{}//{}", lock.repo, lock.stack);
    locks.order_by_key(name);
    let store = server.store()?;
    let runs: BTreeSet<&str> = locks.iter().map(|lock| lock.run.as_str()).collect();
    let mut pulls: HashMap<String, Option<i64>> = HashMap::new();
    for id in runs {
        let run = store.as_ref().map(|store| store.run(id)).transpose()?.flatten();
        pulls.insert(id.to_owned(), run.and_then(|run| run.pull_request()));
    }
    let row = |lock: &StoreLock| {
        let mut row = PlainValue::from_serialize(lock);
        row.set("pr", pulls.get(&lock.run).copied().flatten());
        row
    };
    page.paginate(locks, name, row).into_api_result("locks")
}

/// The latest drift result of every stack in the tree; with `state`, only the results with this state.
pub fn list_drift(server: &Arc<ServerState>, (visible, asked): (VisibleRepos, QueryParams)) -> ApiResult {
    let page = PageRequest::from_query(&asked, &["state"])?;
    let state = asked.get_non_empty("state");
    let mut found = match server.store()? {
        Some(store) => LastDriftCheck::judge_all(&*store, server.drift(&*store, &visible)?)?,
        None => Vec::new(),
    };
    found.retain(|check| state.is_none_or(|state| check.row.state.word() == state));

    // Several repositories may have the same key.
    let name = |LastDriftCheck { row: one, .. }: &LastDriftCheck| match server.github() {
        Some(_) => format!("{}//{}", one.repo, one.stack),
        None => one.stack.clone(),
    };
    found.order_by_key(name);
    page.paginate(found, name, LastDriftCheck::to_plain_value).into_api_result("drift")
}
