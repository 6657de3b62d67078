//! The routes for nodes.

use super::attention::AttentionState;
use super::host_cache::{HostCache, HostSnapshot};
use super::node_overview::NodeOverview;
use super::node_run_routes::host_run_to_plain_value;
use super::server_state::ServerState;
use crate::commands::workspace::describe_node::{describe_modules, explain_listed_value};
use std::sync::Arc;
use suil_base::core::{OrderBy, PlainValue};
use suil_github::http::api_response::{ApiError, ApiResponse, ApiResult};
use suil_github::http::pagination::{PageRequest, PathParams, QueryParams};
use suil_terraform::graph::VertexKind;

/// The number of runs on the page of a node.
const RUNS: usize = 50;

pub fn find_hosts(server: &ServerState) -> Result<&HostCache, ApiError> {
    server.hosts.as_ref().ok_or_else(|| ApiError::not_found("this server has no nodes: it does not serve a workspace"))
}

fn find_node<'a>(snapshot: &'a HostSnapshot, name: &str) -> Result<&'a NodeOverview, ApiError> {
    let found = snapshot.nodes.iter().find(|one| one.row.name == name);
    found.ok_or_else(|| match snapshot.has_all_nodes {
        true => ApiError::not_found(format!("node `{name}` does not exist")),
        false => snapshot.problems.clone().into(),
    })
}

fn parse_state(word: &str) -> Result<AttentionState, ApiError> {
    let words = || AttentionState::OF_NODES.map(AttentionState::as_str).join(", ");
    let state = AttentionState::OF_NODES.into_iter().find(|state| state.as_str() == word);
    state.ok_or_else(|| ApiError::invalid(format!("`state` is not one of {}", words())))
}

pub fn list_nodes(server: &Arc<ServerState>, asked: QueryParams) -> ApiResult {
    let page = PageRequest::from_query(&asked, &["q", "state"])?;
    let words = asked.get("q").map(|q| q.to_lowercase()).unwrap_or_default();
    let state = asked.get_non_empty("state").map(parse_state).transpose()?;

    let hosts = find_hosts(server)?;
    let snapshot = hosts.snapshot()?;
    let fits = |one: &&NodeOverview| {
        let has_word = |word: &str| {
            one.row.name.contains(word) || one.row.roles.iter().any(|role| role.to_lowercase().contains(word))
        };
        words.split_whitespace().all(has_word) && state.is_none_or(|state| one.has_state(state))
    };
    let mut found: Vec<&NodeOverview> = snapshot.nodes.iter().filter(fits).collect();
    found.order_by(|a, b| a.row.name.cmp(&b.row.name));

    let mut answer =
        page.paginate(found, |one| one.row.name.clone(), |one| one.to_plain_value()).into_api_result("nodes")?;
    answer.0.set("problems", hosts.list_mistakes(&snapshot));
    Ok(answer)
}

/// A node with its newest runs.
pub fn get_node(server: &Arc<ServerState>, PathParams(name): PathParams<String>) -> ApiResult {
    let snapshot = find_hosts(server)?.snapshot()?;
    let mut node = find_node(&snapshot, &name)?.to_plain_value();

    let runs = snapshot.runs.iter().filter_map(|past| {
        let end = past.find_outcome(&name)?;
        let mut row = host_run_to_plain_value(past);
        row.set("outcome", &end.outcome);
        row.set("operations", end.operations);
        row.set("planned", end.planned);
        Some(row)
    });
    node.set("runs", runs.take(RUNS).collect::<PlainValue>());

    // If the tree cannot be read, the routes for stacks report it.
    let indexed_graph = server.find_last_good_graph().ok();
    let (needs, users) = indexed_graph.as_ref().map(|known| known.edges(VertexKind::Node, &name)).unwrap_or_default();
    node.set("depends_on", PlainValue::from_serialize(&needs));
    node.set("depended_on_by", PlainValue::from_serialize(&users));
    Ok(ApiResponse(node))
}

/// The modules of a node, with their public data and their resources. They are not cached.
pub fn list_node_modules(server: &Arc<ServerState>, PathParams(name): PathParams<String>) -> ApiResult {
    let hosts = find_hosts(server)?;
    find_node(&*hosts.snapshot()?, &name)?;
    Ok(ApiResponse(PlainValue::from_iter([("modules", describe_modules(&hosts.load_workspace()?, &name)?)])))
}

/// A value of a node, with every layer that has changed it.
pub fn explain_node_value(
    server: &Arc<ServerState>,
    PathParams((name, key)): PathParams<(String, String)>,
) -> ApiResult {
    let hosts = find_hosts(server)?;
    find_node(&*hosts.snapshot()?, &name)?;

    let explanation = explain_listed_value(&hosts.load_workspace()?, &name, &key)?;
    explanation
        .map(ApiResponse)
        .ok_or_else(|| ApiError::not_found(format!("node `{name}` has no single value `{key}`")))
}
