//! Restarts a node's machine in the middle of its plan: waits for it, logs in again, and locks it again.

use super::managed_updates;
use crate::node::{NodeFailure, NodeFailureReason, NodeSession, ScriptAnswer, ScriptOutput};
use crate::plan::{MachineRestart, Operation, node_memory::MemoryUpdate};
use crate::run::node::{NodeRun, lock};
use std::time::{Duration, Instant};
use suil_base::core::duration::format_duration;
use suil_base::core::{Problem, clock, shell};
use tokio::sync::Mutex;

/// The order of restarts in a run. Without `--batch`, only one machine is down at a time.
#[derive(Debug, Default)]
pub struct RestartQueue {
    /// True if the batches of the run decide.
    is_open: bool,
    /// The node that did not come back.
    lost: Mutex<Option<String>>,
}

impl RestartQueue {
    pub fn new(is_open: bool) -> RestartQueue {
        RestartQueue { is_open, lost: Mutex::default() }
    }
}

/// The limit of a short question.
const QUESTION: Duration = Duration::from_secs(60);
const PAUSE: Duration = Duration::from_secs(3);

/// Restarts the machine of a node. `before` runs first, and may end the operation. The result is that of a script.
///
/// # Errors
/// The node did not come back, or another run has locked it.
pub(crate) async fn restart_machine(
    node_run: &mut NodeRun<'_>,
    operation: &Operation,
    restart: &MachineRestart,
    triggers: &[MemoryUpdate; 2],
) -> Result<ScriptOutput, NodeFailure> {
    let queue = node_run.runner.restarts.clone();
    if !node_run.planned_node.session.is_remote() {
        return Ok(refuse("suil runs on this machine, so it cannot restart it".to_owned()));
    }
    let mut turn = None;
    while !queue.is_open && turn.is_none() {
        turn = queue.lost.try_lock().ok();
        if turn.is_none() {
            node_run.report_phase("waiting for the restart of another node");
            node_run.wait_on_node(PAUSE).await?;
            if node_run.runner.cancellation.is_requested() {
                return Ok(refuse("the run was stopped before the restart".to_owned()));
            }
        }
    }
    if let Some(lost) = turn.as_ref().and_then(|turn| turn.as_ref()) {
        return Ok(refuse(format!("suil restarts no further machine, because `{lost}` did not come back")));
    }
    let [records, _] = node_run.build_journal_scripts(operation);
    let session = &mut node_run.planned_node.session;
    let questions = operation.change.guard.as_ref().map_or("", |guard| guard.tests.as_str());
    // The restart deletes the session's folder, with the changes of the list that wait there.
    let before =
        format!("{questions}{}{records}{}boot_mark\n", triggers[0].to_script(&node_run.plan.node), MemoryUpdate::FLUSH);
    let output = session.run(&operation.change.title, &format!("set -eu\n{before}"), QUESTION).await?;
    if output.status != 0 {
        return Ok(output);
    }
    let Some(mark) = find_mark(output) else {
        return Ok(refuse("the node does not say when it has started".to_owned()));
    };

    match session.run(&operation.change.title, "restart_machine\n", QUESTION).await {
        Ok(output) if output.status != 0 => return Ok(output),
        Err(failure) if failure.reason != NodeFailureReason::Lost => return Err(failure),
        _ => {}
    }
    node_run.report_phase("restarting");
    let until = clock::instant() + restart.timeout;
    match return_to_node(node_run, &mark, restart, until).await {
        Ok(()) => {}
        Err(failure) => {
            if let Some(turn) = &mut turn {
                **turn = Some(node_run.planned_node.node.clone());
            }
            return Err(failure);
        }
    }
    lock::lock_node(node_run.runner, &mut node_run.planned_node.session).await?;
    let left = until.saturating_duration_since(clock::instant()).as_secs().max(1);
    let tests = ["has_booted"].into_iter().chain(restart.test.as_deref());
    let tests: String = tests.map(|test| format!("wait_for {left} {}\n", shell::quote(test))).collect();
    let list_update = managed_updates::build_update(node_run, operation).to_script(&node_run.plan.node);
    let script = format!("set -eu\n{tests}{}{list_update}", triggers[1].to_script(&node_run.plan.node));
    node_run.planned_node.session.run(&operation.change.title, &script, Duration::from_secs(left * 2) + QUESTION).await
}

fn refuse(words: String) -> ScriptOutput {
    ScriptOutput { status: 1, stderr: words, ..ScriptOutput::default() }
}

/// Logs in again and again until the machine has another mark.
async fn return_to_node(
    node_run: &mut NodeRun<'_>,
    mark: &str,
    restart: &MachineRestart,
    until: Instant,
) -> Result<(), NodeFailure> {
    loop {
        tokio::time::sleep(PAUSE).await;
        let failure = match node_run.planned_node.session.open_again().await {
            Ok(mut session) => match read_mark(&mut session).await {
                Some(found) if found != mark => {
                    node_run.planned_node.session = session;
                    return Ok(());
                }
                _ => {
                    session.close().await;
                    None
                }
            },
            Err(failure) => Some(failure),
        };
        if clock::instant() >= until {
            let node = &node_run.planned_node.node;
            let waited = format_duration(restart.timeout);
            let what = format!("node `{node}`: it did not come back within {waited} after its restart");
            let mut problem = Problem::new(what).help(format!("look at the console of `{node}`"));
            match failure {
                Some(failure) => problem = problem.note(failure.problem.what),
                None => problem = problem.note("it still runs, and has not restarted"),
            }
            return Err(NodeFailure { reason: NodeFailureReason::Lost, problem: Box::new(problem) });
        }
    }
}

async fn read_mark(session: &mut NodeSession) -> Option<String> {
    find_mark(session.run("reading the start of the machine", "boot_mark\n", QUESTION).await.ok()?)
}

fn find_mark(output: ScriptOutput) -> Option<String> {
    output.answers.into_iter().find_map(|answer| match answer {
        ScriptAnswer::Boot { mark } => Some(mark),
        _ => None,
    })
}
