//! Waits for servers that Terraform may have just created, until sshd lets suil in and cloud-init has finished.

use super::HostDriver;
use crate::catalogue::NodeSelection;
use crate::node::{NodeFailure, NodeFailureReason, NodeTarget, ScriptOutput, UserScript};
use crate::run::RemoteCommand;
use crate::run::SilentObserver;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::{Duration, Instant};
use suil_base::core::{Problem, Result, clock, duration::format_duration};

const PAUSE: Duration = Duration::from_secs(3);
const STATUS_LIMIT: Duration = Duration::from_secs(60);

/// Without its folder in /run, cloud-init takes no part in this boot. It prints `error` from the first error on, and has finished
/// only with `result.json`. That file never comes if systemd has no job for the last stage any more.
const READ_STATUS: &str = "[ -d /run/cloud-init ] || exit 0
case $(cloud-init status 2>/dev/null) in *running* | *'not started'* | *'not run'*) exit 75 ;; *error*) ;; *) exit 0 ;; esac
[ ! -e /run/cloud-init/result.json ] || exit 70
[ -d /run/systemd/system ] || exit 75
case $(systemctl list-jobs) in *cloud-final.service*) exit 75 ;; *) exit 70 ;; esac";
const RUNNING: i32 = 75;
const FAILED: i32 = 70;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ServerAge {
    /// This run may have created the server.
    New,
    /// suil waits only for cloud-init, since a server that does not answer may be dead.
    Unknown,
}

impl HostDriver {
    /// Nodes that are not ready within their `boot_timeout` are unreachable in the round that follows.
    pub(super) fn wait_for_boot(&mut self, nodes: &BTreeSet<String>, age: ServerAge) -> Result<()> {
        if nodes.is_empty() {
            return Ok(());
        }
        // The round reports invalid settings.
        let Ok(selected) = self.select_targets(&NodeSelection::names(nodes.iter().map(String::as_str))) else {
            return Ok(());
        };
        let mut booting: Vec<NodeTarget> = selected.targets.into_iter().filter(NodeTarget::uses_ssh).collect();

        let (begun, mut late) = (clock::instant(), Vec::new());
        while !booting.is_empty() && !self.cancellation.is_requested() {
            self.frontend.begin_stage("waiting for sshd and cloud-init", booting.len(), false);
            let unknown = self.poll_nodes(booting, age, begun, &mut late);
            self.frontend.end_stage();

            booting = unknown?;
            if !self.learn_host_keys(&Vec::from_iter(&booting))? {
                break;
            }
        }

        late.iter().for_each(|(target, failure)| self.context.unreachable.add(target, failure));
        Ok(())
    }

    /// Returns the nodes that have answered with an unknown host key.
    fn poll_nodes(
        &mut self,
        mut booting: Vec<NodeTarget>,
        age: ServerAge,
        begun: Instant,
        late: &mut Vec<(NodeTarget, NodeFailure)>,
    ) -> Result<Vec<NodeTarget>> {
        let command = RemoteCommand { script: UserScript::from_words(&[READ_STATUS.to_owned()]), limit: STATUS_LIMIT };
        let read_status = move |runner, session| command.run(runner, session);
        let mut unknown = Vec::new();

        loop {
            // Failed attempts are expected, so the user does not see them.
            let runner = self.build_runner(Arc::new(SilentObserver));
            let replies = self.runtime.block_on(runner.for_each_node(booting.clone(), read_status.clone()));
            // A context remembers the nodes that did not answer.
            self.context = Arc::new(self.context.begin_next_round(&self.context.workspace)?);

            for (target, reply) in std::mem::take(&mut booting).into_iter().zip(replies) {
                match (&reply.answer, find_delay(&reply.answer)) {
                    (Err(failure), _) if failure.reason == NodeFailureReason::UnknownHost => unknown.push(target),
                    (Err(failure), _) if age == ServerAge::Unknown => {
                        late.extend(failure.is_unreachable().then(|| (target, failure.clone())));
                    }
                    (Ok(output), _) if output.status == FAILED && age == ServerAge::New => {
                        self.frontend.warn(&[warn_of_cloud_init(&target.node)])
                    }
                    (_, Some(_)) if begun.elapsed() < target.boot_timeout => booting.push(target),
                    (_, Some(reason)) => late.push((target.clone(), explain_late_boot(&target, reason))),
                    (_, None) => {}
                }
            }

            if booting.is_empty() || self.cancellation.is_requested() {
                return Ok(unknown);
            }
            std::thread::sleep(PAUSE);
        }
    }
}

/// The reason to go on waiting. cloud-init may create the login user and its sudo rule after sshd has started.
fn find_delay(answer: &Result<ScriptOutput, NodeFailure>) -> Option<&str> {
    match answer {
        Ok(output) => (output.status == RUNNING).then_some("cloud-init is still running"),
        Err(failure) => {
            let is_refused =
                matches!(failure.reason, NodeFailureReason::Login | NodeFailureReason::Sudo | NodeFailureReason::Shell);
            (failure.is_unreachable() || is_refused).then_some(&failure.problem.what)
        }
    }
}

fn warn_of_cloud_init(node: &str) -> Problem {
    Problem::warning(format!("node `{node}`: cloud-init has ended with an error"))
        .help("`cloud-init status --long` on the node shows it")
}

fn explain_late_boot(target: &NodeTarget, reason: &str) -> NodeFailure {
    let problem =
        Problem::new(format!("node `{}` was not ready within {}", target.node, format_duration(target.boot_timeout)))
            .note(reason)
            .help("check the server's console, or raise `deployment.boot_timeout`; then run `suil apply --failed`");
    NodeFailure {
        reason: NodeFailureReason::Unreachable,
        problem: Box::new(Problem { place: target.place, ..problem }),
    }
}
