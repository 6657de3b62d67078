//! The routes for nodes, and for runs over them.

use super::host_cache::{CachedHostRun, HostCache, HostSnapshot, NodeOverview};
use super::server_state::ServerState;
use crate::commands::workspace::list_nodes::node_row_to_plain_value;
use std::sync::Arc;
use suil_base::core::{OrderBy, PlainValue, clock};
use suil_github::http::api_response::{ApiError, ApiResponse, ApiResult};
use suil_github::http::pagination::{PageRequest, PathParams, QueryParams, ResultPage};
use suil_hosts::run::record::run_history::RecordedOutcome;
use suil_terraform::graph::VertexKind;

fn find_hosts(server: &ServerState) -> Result<&HostCache, ApiError> {
    server.hosts.as_ref().ok_or_else(|| ApiError::not_found("this server has no nodes: it does not serve a workspace"))
}

fn find_node<'a>(snapshot: &'a HostSnapshot, name: &str) -> Result<&'a NodeOverview, ApiError> {
    let found = snapshot.nodes.iter().find(|one| one.row.name == name);
    found.ok_or_else(|| ApiError::not_found(format!("node `{name}` does not exist")))
}

/// The cached data about hosts.
///
/// # Errors
/// There is no workspace, or it cannot be read.
fn read_host_snapshot(server: &ServerState) -> Result<Arc<HostSnapshot>, ApiError> {
    Ok(find_hosts(server)?.snapshot()?)
}

/// `{id, state, started, …}` of a run. If its record is broken, that is in the value.
pub fn host_run_to_plain_value(past: &CachedHostRun) -> PlainValue {
    let mut row = match &past.head {
        Ok(head) => head.to_plain_value(&past.run),
        Err(_) => PlainValue::from_iter([
            ("id", PlainValue::from(&past.run.id)),
            ("state", PlainValue::from("broken")),
            ("started", PlainValue::from(clock::format_timestamp(past.run.started()))),
        ]),
    };
    row.set("problem", past.head.as_ref().err().map(|problem| PlainValue::from(&problem.what)));
    row
}

pub fn node_to_plain_value(line: &NodeOverview, seen: &HostSnapshot) -> PlainValue {
    let describe = |(number, end): &(usize, RecordedOutcome)| {
        let past = seen.runs.get(*number)?;
        let mode = past.head.as_ref().map(|head| head.mode.clone()).unwrap_or_default();
        Some(PlainValue::from_iter([
            ("id", PlainValue::from(&past.run.id)),
            ("started", PlainValue::from(clock::format_timestamp(past.run.started()))),
            ("mode", PlainValue::from(mode)),
            ("outcome", PlainValue::from(&end.outcome)),
            ("operations", PlainValue::from(end.operations)),
            ("planned", PlainValue::from(end.planned)),
            ("problems", end.problems.iter().map(PlainValue::from).collect()),
        ]))
    };
    let mut row = node_row_to_plain_value(&line.row, line.facts);
    row.set("last_run", line.last.as_ref().and_then(describe));
    row.set("failed_run", line.failure.as_ref().and_then(describe));
    row
}

pub fn list_nodes(server: &Arc<ServerState>, asked: QueryParams) -> ApiResult {
    let page = PageRequest::from_query(&asked, &["q"])?;
    let words = asked.get("q").map(|q| q.to_lowercase()).unwrap_or_default();
    let seen = read_host_snapshot(server)?;
    let fits = |one: &&NodeOverview| {
        words.split_whitespace().all(|word| {
            one.row.name.contains(word) || one.row.roles.iter().any(|role| role.to_lowercase().contains(word))
        })
    };
    let mut found: Vec<&NodeOverview> = seen.nodes.iter().filter(fits).collect();
    found.order_by(|a, b| a.row.name.cmp(&b.row.name));
    page.paginate(found, |one| one.row.name.clone(), |one| node_to_plain_value(one, &seen)).into_api_result("nodes")
}

/// A node with its newest runs.
pub fn get_node(server: &Arc<ServerState>, PathParams(name): PathParams<String>) -> ApiResult {
    let seen = read_host_snapshot(server)?;
    let mut node = node_to_plain_value(find_node(&seen, &name)?, &seen);
    let runs = seen.runs.iter().filter_map(|past| {
        let (_, end) = past.ends.iter().find(|(node, _)| *node == name)?;
        let mut row = host_run_to_plain_value(past);
        row.set("outcome", &end.outcome);
        row.set("operations", end.operations);
        row.set("planned", end.planned);
        Some(row)
    });
    node.set("runs", runs.take(50).collect::<PlainValue>());
    // If the tree cannot be read, the routes for stacks report it.
    let indexed_graph = server.current_graph().ok();
    let (needs, users) = indexed_graph.as_ref().map(|known| known.edges(VertexKind::Node, &name)).unwrap_or_default();
    node.set("depends_on", PlainValue::from_serialize(&needs));
    node.set("depended_on_by", PlainValue::from_serialize(&users));
    Ok(ApiResponse(node))
}

/// The modules of a node, with their public data and their resources.
pub fn list_node_modules(server: &Arc<ServerState>, PathParams(name): PathParams<String>) -> ApiResult {
    find_node(&*read_host_snapshot(server)?, &name)?;
    Ok(ApiResponse(PlainValue::from_iter([("modules", find_hosts(server)?.describe_modules(&name)?)])))
}

/// The runs over nodes, the newest first.
pub fn list_host_runs(server: &Arc<ServerState>, asked: QueryParams) -> ApiResult {
    let page = PageRequest::from_query(&asked, &[])?;
    let seen = read_host_snapshot(server)?;
    let start = match &page.after {
        None => 0,
        Some(after) => seen
            .runs
            .iter()
            .position(|past| past.run.id == *after)
            .map(|at| at + 1)
            .ok_or_else(|| ApiError::invalid("`cursor` is not a known run"))?,
    };
    let some: Vec<&Arc<CachedHostRun>> = seen.runs.iter().skip(start).take(page.limit).collect();
    let next = (seen.runs.len() > start + some.len()).then(|| some.last().map(|past| past.run.id.clone()));
    let items = some.iter().map(|past| host_run_to_plain_value(past)).collect();
    ResultPage { items, next: next.flatten(), total: Some(seen.runs.len()) }.into_api_result("runs")
}

/// A run over nodes: the result of each node, and its plan.
pub fn get_host_run(server: &Arc<ServerState>, PathParams(id): PathParams<String>) -> ApiResult {
    let seen = read_host_snapshot(server)?;
    let past = seen.runs.iter().find(|past| past.run.id == id);
    let past = past.ok_or_else(|| ApiError::not_found(format!("run `{id}` does not exist")))?;
    Ok(ApiResponse(past.run.report()?.to_plain_value(&past.run)))
}
