//! Metrics for Prometheus, and the health check.

use super::attention::AttentionState;
use super::server_state::ServerState;
use axum::extract::State;
use axum::http::header;
use axum::response::{IntoResponse, Response};
use std::fmt::Write as _;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use suil_base::core::clock;
use suil_github::http::api_response::ApiError;
use suil_github::server::authentication::VisibleRepos;
use suil_github::store::github_server::GithubServer;
use suil_terraform::store::{DriftState, ProcessLiveness, StackRunFilter, StackRunState};

/// The largest number of runs that are counted for a state.
const MOST: u32 = 1000;

/// Succeeds if the tree can be scanned and the store can be read.
pub async fn check_ready(State(server): State<Arc<ServerState>>) -> Result<&'static str, ApiError> {
    server
        .run_blocking(|server| {
            // This route needs no token, so the response reveals nothing about the workspace.
            let bad = |what: &str| ApiError::unavailable(format!("{what} cannot be read"));
            // A GitHub server is ready before the first repository is known.
            if server.github().is_none() {
                server.tree.first_graph(&VisibleRepos::default()).map_err(|_| bad("the tree"))?;
            }
            server
                .store()
                .map_err(|_| bad("the store"))?
                .map(|store| store.locks())
                .transpose()
                .map_err(|_| bad("the store"))?;
            Ok("ready\n")
        })
        .await
}

/// The metrics in Prometheus' text format.
struct MetricsText(String);

impl MetricsText {
    fn family(&mut self, name: &str, kind: &str, help: &str) {
        let _ = writeln!(self.0, "# HELP suil_{name} {help}\n# TYPE suil_{name} {kind}");
    }

    fn gauge(&mut self, name: &str, help: &str, value: f64) {
        self.family(name, "gauge", help);
        let _ = writeln!(self.0, "suil_{name} {value}");
    }

    fn labelled(&mut self, name: &str, label: &str, word: &str, value: f64) {
        let _ = writeln!(self.0, "suil_{name}{{{label}=\"{word}\"}} {value}");
    }
}

pub async fn get_metrics(State(server): State<Arc<ServerState>>) -> Result<Response, ApiError> {
    let text = server.run_blocking(|shelf| collect_metrics(shelf).map(|text| text.0)).await?;
    Ok(([(header::CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")], text).into_response())
}

fn add_github_metrics(text: &mut MetricsText, github: &GithubServer) -> Result<(), ApiError> {
    let counts = github.queue.count()?;
    text.family("queue_depth", "gauge", "Webhooks and jobs that wait, and those that are being handled.");
    for (queue, count) in [("events", counts.events), ("jobs", counts.jobs), ("running", counts.running)] {
        text.labelled("queue_depth", "queue", queue, count as f64);
    }
    text.gauge("events_dead", "Webhooks that were given up after several attempts.", github.queue.count_dead()? as f64);
    let counts = github.counts();
    for (name, help) in [
        ("webhooks_total", "Webhooks that were stored, by event."),
        ("webhook_duplicates_total", "Webhooks that arrived again."),
        ("dispatches_total", "Workflow runs that were requested, by mode and result."),
        ("commands_total", "Commands of people and programs, by verb."),
    ] {
        text.family(name, "counter", help);
        for ((_, labels), count) in counts.iter().filter(|((own, _), _)| *own == name) {
            let labels = if labels.is_empty() { String::new() } else { format!("{{{labels}}}") };
            let _ = writeln!(text.0, "suil_{name}{labels} {count}");
        }
    }
    let lag = github.queue.oldest_event()?.map_or(0, |oldest| (clock::now() - oldest).num_milliseconds().max(0));
    text.gauge("webhook_lag_seconds", "Age of the oldest webhook that waits.", lag as f64 / 1000.0);
    text.gauge(
        "leader",
        "1 if this process does the periodic work.",
        f64::from(u8::from(github.is_leader.load(Ordering::Relaxed))),
    );
    text.family("stack_seconds", "summary", "Duration of stacks in jobs, by mode.");
    for (mode, (count, total)) in github.stack_times() {
        text.labelled("stack_seconds_sum", "mode", mode, total.as_secs_f64());
        text.labelled("stack_seconds_count", "mode", mode, count as f64);
    }
    text.family("github_rate_remaining", "gauge", "Requests that GitHub still allows in this hour, by installation.");
    for (installation, remaining) in github.github.remaining_requests() {
        text.labelled("github_rate_remaining", "installation", &installation.to_string(), remaining as f64);
    }
    text.family("github_requests_total", "counter", "Requests to GitHub, by method and status.");
    for ((method, status), count) in github.github.request_counts() {
        let _ = writeln!(text.0, "suil_github_requests_total{{method=\"{method}\",status=\"{status}\"}} {count}");
    }
    Ok(())
}

fn collect_metrics(server: &ServerState) -> Result<MetricsText, ApiError> {
    let mut text = MetricsText(String::new());
    text.family("build_info", "gauge", "The running version.");
    text.labelled("build_info", "version", env!("CARGO_PKG_VERSION"), 1.0);
    let indexed_graph = server.tree.first_graph(&VisibleRepos::default());
    text.gauge(
        "tree_readable",
        "1 if the last scan of the tree succeeded.",
        f64::from(u8::from(indexed_graph.is_ok())),
    );
    if let Ok(indexed_graph) = &indexed_graph {
        text.gauge("stacks", "Stacks in the tree.", indexed_graph.own_stacks().count() as f64);
        text.gauge("modules", "Modules in the tree, or used by its stacks.", indexed_graph.graph.modules.len() as f64);
        text.gauge("edges", "Edges of the graph.", indexed_graph.graph.edges.len() as f64);
        text.gauge("graph_warnings", "Warnings of the scan.", indexed_graph.graph.warnings.len() as f64);
        text.gauge("graph_cycles", "Dependency cycles among stacks.", indexed_graph.cycles.len() as f64);
    }
    if let Some(store) = server.store()? {
        let repo = indexed_graph.as_ref().map(|known| known.graph.repo.clone()).unwrap_or_default();
        let locks = if server.github().is_some() { store.locks()? } else { server.locks(&*store, &repo)? };
        text.gauge("locks", "Locks that are held.", locks.len() as f64);
        let left = locks.iter().filter(|lock| lock.liveness() == ProcessLiveness::Gone).count();
        text.gauge("locks_left_over", "Locks whose process no longer exists.", left as f64);
        let oldest = locks.iter().map(|lock| (clock::now() - lock.taken).num_seconds()).max().unwrap_or(0);
        text.gauge("oldest_lock_seconds", "Age of the oldest lock.", oldest as f64);
        let drift = match server.github() {
            Some(_) => server.drift(&*store, &VisibleRepos::default())?,
            None => store.drift(&repo)?,
        };
        text.family("drift_stacks", "gauge", "Stacks by the result of their last drift check.");
        for state in DriftState::ALL {
            let count = drift.iter().filter(|one| one.state == *state).count();
            text.labelled("drift_stacks", "state", state.word(), count as f64);
        }
        text.family("runs_open", "gauge", "Stack runs that have not ended, by state.");
        for state in StackRunState::ALL.iter().filter(|state| !state.is_final()) {
            let filter = StackRunFilter {
                repo: server.repo_filter(&repo).filter(|_| server.github().is_none()),
                state: Some(*state),
                limit: Some(MOST),
                ..StackRunFilter::default()
            };
            text.labelled("runs_open", "state", state.word(), store.runs(&filter)?.len() as f64);
        }
        if let Some(last) = store
            .runs(&StackRunFilter {
                repo: server.repo_filter(&repo).filter(|_| server.github().is_none()),
                limit: Some(1),
                ..StackRunFilter::default()
            })?
            .first()
        {
            text.gauge(
                "last_run_timestamp_seconds",
                "Start time of the newest stack run.",
                last.started.timestamp() as f64,
            );
        }
    }
    if let Some(hosts) = &server.hosts
        && let Ok(seen) = hosts.snapshot()
        && seen.has_all_nodes
    {
        text.gauge("nodes", "Nodes of the workspace.", seen.nodes.len() as f64);
        text.gauge(
            "nodes_never_read",
            "Nodes whose facts were never read.",
            seen.nodes.iter().filter(|one| one.facts.is_none()).count() as f64,
        );
        for (name, state, help) in [
            ("nodes_failed", AttentionState::Failed, "Nodes whose last apply or last run failed or did not complete."),
            ("nodes_running", AttentionState::Running, "Nodes that a run is changing, or that wait for their turn."),
            ("nodes_unproven", AttentionState::Unproven, "Nodes with a run whose checks have not passed."),
            ("nodes_on_hold", AttentionState::Held, "Nodes that are on hold."),
        ] {
            text.gauge(name, help, seen.nodes.iter().filter(|node| node.has_state(state)).count() as f64);
        }
        let oldest = seen.nodes.iter().filter_map(|one| one.facts).min();
        if let Some(oldest) = oldest {
            text.gauge(
                "oldest_facts_timestamp_seconds",
                "Time when the oldest facts of a node were read.",
                oldest.timestamp() as f64,
            );
        }
    }
    if let Some(github) = server.github() {
        add_github_metrics(&mut text, github)?;
    }
    text.family("http_responses_total", "counter", "Responses of this server, by status.");
    for (status, count) in server.response_counts() {
        text.labelled("http_responses_total", "status", &status.to_string(), count as f64);
    }
    Ok(text)
}
