//! The routes for runs over nodes.

use super::host_cache::HostSnapshot;
use super::host_run_cache::CachedHostRun;
use super::node_routes::find_hosts;
use super::server_state::ServerState;
use crate::ui::host_runs::run_details::{RunReader, group_nodes};
use crate::ui::host_runs::run_words::{
    describe_result, format_origin, format_sign, list_details, list_errors, list_output,
};
use crate::ui::{Paint, node_names::fold_names, terminal_text::format_duration};
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use suil_base::core::{OrderBy, PlainValue, Problem, clock};
use suil_github::http::api_response::{ApiError, ApiResponse, ApiResult};
use suil_github::http::pagination::{PageRequest, PathParams, QueryParams, ResultPage};
use suil_hosts::run::RunRecord;
use suil_hosts::run::record::run_history::run_report::{NodeReport, OperationReport};
use suil_hosts::run::record::run_history::{HostRunState, RunReport};

/// The report of the ended run that was last asked for. An open page asks again and again, and the record may be large.
#[derive(Default)]
pub struct LastReport(Mutex<Option<Arc<RunReport>>>);

impl LastReport {
    fn read(&self, run: &RunRecord) -> Result<Arc<RunReport>, Problem> {
        if let Some(report) = self.0.lock().as_ref().filter(|report| report.head.id == run.id) {
            return Ok(report.clone());
        }

        // A record keeps the configs that it has read, so the cached one is not used.
        let report = Arc::new(RunRecord::from_folder(run.path()).report()?);
        if report.head.state == HostRunState::Ended {
            *self.0.lock() = Some(report.clone());
        }
        Ok(report)
    }
}

/// `{id, state, started, …}` of a run. If its record is broken, that is in the value.
pub fn host_run_to_plain_value(past: &CachedHostRun) -> PlainValue {
    let mut row = match &past.head {
        Ok(head) => head.to_plain_value(&past.run),
        Err(_) => PlainValue::from_iter([
            ("id", PlainValue::from(&past.run.id)),
            ("state", PlainValue::from("broken")),
            ("result", PlainValue::from("broken")),
            ("started", PlainValue::from(clock::format_timestamp(past.run.started()))),
        ]),
    };
    row.set("problem", past.head.as_ref().err().map(|problem| PlainValue::from(&problem.what)));
    row
}

/// The runs over nodes, the newest first.
pub fn list_host_runs(server: &Arc<ServerState>, asked: QueryParams) -> ApiResult {
    let page = PageRequest::from_query(&asked, &["mode", "result"])?;
    let snapshot = find_hosts(server)?.snapshot()?;

    let (mode, result) = (asked.get_non_empty("mode"), asked.get_non_empty("result"));
    let fits = |past: &&Arc<CachedHostRun>| {
        let head = past.head.as_ref().ok();
        mode.is_none_or(|mode| head.is_some_and(|head| head.mode == mode))
            && result.is_none_or(|result| head.map_or("broken", |head| head.judge()) == result)
    };

    let start = match &page.after {
        None => 0,
        Some(after) => {
            let position = snapshot.runs.iter().position(|past| past.run.id == *after);
            position.ok_or_else(|| ApiError::invalid("`cursor` is not a known run"))? + 1
        }
    };
    let mut rest = snapshot.runs.iter().skip(start).filter(fits);
    let shown = Vec::from_iter(rest.by_ref().take(page.limit));

    let next = rest.next().and(shown.last()).map(|past| past.run.id.clone());
    let items = shown.iter().map(|past| host_run_to_plain_value(past)).collect();
    ResultPage { items, next, total: Some(snapshot.runs.iter().filter(fits).count()) }.into_api_result("runs")
}

fn find_run<'a>(snapshot: &'a HostSnapshot, id: &str) -> Result<&'a RunRecord, ApiError> {
    let past = snapshot.runs.iter().find(|past| past.run.id == id);
    past.map(|past| &past.run).ok_or_else(|| ApiError::not_found(format!("run `{id}` does not exist")))
}

/// A run over nodes: the result of each node, and its plan.
pub fn get_host_run(server: &Arc<ServerState>, PathParams(id): PathParams<String>) -> ApiResult {
    let snapshot = find_hosts(server)?.snapshot()?;
    let run = find_run(&snapshot, &id)?;
    Ok(ApiResponse(server.last_report.read(run)?.to_plain_value(run)))
}

/// A run in the words of `suil runs show`. Equal nodes are one group, and failures come first.
pub fn list_run_groups(
    server: &Arc<ServerState>,
    (PathParams(id), asked): (PathParams<String>, QueryParams),
) -> ApiResult {
    let page = PageRequest::from_query(&asked, &["node"])?;
    let snapshot = find_hosts(server)?.snapshot()?;
    let run = find_run(&snapshot, &id)?;
    let report = server.last_report.read(run)?;

    let nodes = match asked.get_non_empty("node") {
        None => report.nodes.as_slice(),
        Some(name) => {
            let node = report.nodes.iter().find(|node| node.node == name);
            std::slice::from_ref(node.ok_or_else(|| ApiError::not_found(format!("run `{id}` had no node `{name}`")))?)
        }
    };
    let mut groups =
        Vec::from_iter(group_nodes(nodes, RunReader::Owner, Paint::OFF).into_iter().map(|(nodes, _)| nodes));
    groups.order_by_key(|nodes| nodes.first().map(|node| rank_node(node)));

    let numbered = Vec::from_iter(groups.into_iter().enumerate());
    let shown = page.paginate(numbered, |(number, _)| format!("{number:06}"), |(_, nodes)| describe_group(nodes));
    let mut answer = shown.into_api_result("groups")?;
    answer.0.set("run", report.head.to_plain_value(run));
    answer.0.set("errors", PlainValue::from_serialize(&report.errors));
    answer.0.set("took", report.head.seconds.map(format_duration));
    answer.0.set("nodes", report.nodes.len());
    answer.0.set("undone_by", list_undos(&snapshot, &id, nodes));
    Ok(answer)
}

/// The node that has failed comes before the nodes that the run then did not reach.
fn rank_node(node: &NodeReport) -> usize {
    let order = ["failed", "in doubt", "running", "not reached", "done", "planned", "waiting"];
    order.iter().position(|word| *word == node.end.outcome).unwrap_or(order.len())
}

/// The later undos of the run, each with the `nodes` on which it has taken the run back. An undo of another clone has no id.
fn list_undos(snapshot: &HostSnapshot, id: &str, nodes: &[NodeReport]) -> PlainValue {
    let own = snapshot
        .runs
        .iter()
        .flat_map(|undo| undo.undone_runs.iter().map(|(run, node)| (Some(&*undo.run.id), run, node)));
    let noted = snapshot.nodes.iter().filter_map(|node| Some((None, node.undone_run.as_ref()?, &node.row.name)));

    let mut remaining = BTreeSet::from_iter(nodes.iter().map(|node| node.node.as_str()));
    let mut by_undo: BTreeMap<Option<&str>, Vec<&str>> = BTreeMap::new();
    for (undo, _, node) in own.chain(noted).filter(|(_, run, node)| *run == id && remaining.remove(node.as_str())) {
        by_undo.entry(undo).or_default().push(node);
    }

    let describe = |(undo, nodes): (Option<&str>, Vec<&str>)| {
        PlainValue::from_iter([("run", PlainValue::from(undo)), ("names", fold_names(nodes).join(", ").into())])
    };
    by_undo.into_iter().map(describe).collect()
}

/// A group shows the operations and problems of its first node.
fn describe_group(nodes: &[&NodeReport]) -> PlainValue {
    let Some(first) = nodes.first() else { return PlainValue::Null };
    let describe_node = |node: &&NodeReport| {
        PlainValue::from_iter([
            ("node", PlainValue::from(&node.node)),
            ("took", node.seconds.map(format_duration).into()),
        ])
    };

    PlainValue::from_iter([
        ("names", PlainValue::from(fold_names(nodes.iter().map(|node| node.node.as_str())).join(", "))),
        ("nodes", nodes.iter().map(describe_node).collect()),
        ("roles", first.roles.iter().map(PlainValue::from).collect()),
        ("outcome", PlainValue::from(&first.end.outcome)),
        ("result", PlainValue::from(describe_result(first))),
        ("operations", first.steps.iter().map(describe_operation).collect()),
        ("checks", first.checks.iter().map(|line| PlainValue::from(&line.text)).collect()),
        ("errors", PlainValue::from_serialize(&list_errors(first))),
    ])
}

fn describe_operation(step: &OperationReport) -> PlainValue {
    PlainValue::from_iter([
        ("id", PlainValue::from(step.id)),
        ("status", PlainValue::from(step.fate.as_str())),
        ("sign", PlainValue::from(format_sign(step, Paint::OFF))),
        ("title", PlainValue::from(&step.title)),
        ("origin", PlainValue::from(format_origin(step))),
        ("place", PlainValue::from(step.place.clone())),
        ("took", PlainValue::from(step.seconds.map(format_duration))),
        ("details", PlainValue::from_serialize(&list_details(step))),
        ("problem", PlainValue::from(step.problem.clone())),
        ("output", PlainValue::from(list_output(step).join("\n"))),
    ])
}
