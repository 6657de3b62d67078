//! `suil run`: one command on many nodes, without modules, facts, plan or record. `command_plan.rs` is for commands that
//! change their nodes.

use crate::catalogue::{BrokenNode, Catalogue};
use crate::node::{NodeFailure, NodeFailureReason, NodeSession, NodeTarget, ScriptOutput, UserScript};
use crate::plan::NodeCount;
use crate::run::for_each_node::{NodeResult, explain_stop};
use crate::run::observer::HostRunEvent;
use crate::run::read::prepare::build_target;
use crate::run::{HostRunContext, HostRunOptions, HostRunner};
use std::time::Duration;
use suil_base::core::{Problem, problem::ProblemKind};

/// The command, and how to run it.
#[derive(Clone, Debug)]
pub struct RemoteCommand {
    pub script: UserScript,
    /// The timeout. After it, the processes of the command are terminated.
    pub limit: Duration,
}

/// The result on one node.
#[derive(Clone, Debug)]
pub struct CommandReply {
    pub node: String,
    pub answer: Result<ScriptOutput, NodeFailure>,
    /// A problem after the command, for example a machine that did not come back.
    pub later: Option<Box<Problem>>,
    pub seconds: f64,
}

impl CommandReply {
    /// `done`, `failed` or `not reached`: an unreachable node is not the same as a failed command.
    pub fn outcome(&self) -> &'static str {
        match &self.answer {
            Ok(outcome) if outcome.status == 0 && self.later.is_none() => "done",
            Ok(_) => "failed",
            Err(failure) if matches!(failure.reason, NodeFailureReason::Limit | NodeFailureReason::Lost) => "failed",
            Err(_) => "not reached",
        }
    }

    pub fn problem(&self) -> Option<&Problem> {
        self.answer.as_ref().err().map(|failure| &failure.problem).or(self.later.as_ref()).map(|problem| &**problem)
    }
}

/// Turns the problems of the unreachable nodes into warnings if they are within `limit`.
pub fn tolerate_unreachable(replies: &mut [CommandReply], limit: NodeCount) {
    let most = limit.allowed_unreachable(replies.len());
    let unreached = replies.iter_mut().filter(|reply| reply.outcome() == "not reached");
    let failures: Vec<_> =
        unreached.filter_map(|reply| reply.answer.as_mut().err()).filter(|one| one.is_unreachable()).collect();
    if failures.len() <= most {
        failures.into_iter().for_each(|failure| failure.problem.kind = ProblemKind::Warning);
    }
}

/// The connection settings of the nodes of the catalogue, in its order. Removes the nodes whose settings are invalid, and
/// returns them.
pub fn build_targets(
    context: &HostRunContext,
    catalogue: &mut Catalogue,
    options: &HostRunOptions,
) -> (Vec<NodeTarget>, Vec<BrokenNode>) {
    let mut targets = Vec::with_capacity(catalogue.entries.len());
    let mut broken = Vec::new();
    catalogue.entries.retain(|entry| match build_target(&context.vault, entry, options.login_user.as_deref()) {
        Ok(target) => {
            targets.push(target);
            true
        }
        Err(problems) => {
            broken.push(BrokenNode { name: entry.name.to_string(), problems });
            false
        }
    });
    (targets, broken)
}

impl From<NodeResult<ScriptOutput>> for CommandReply {
    fn from(NodeResult { node, answer, seconds }: NodeResult<ScriptOutput>) -> CommandReply {
        CommandReply { node, answer, later: None, seconds }
    }
}

impl RemoteCommand {
    /// Runs the command on one node, and closes the session. A stop request terminates the command.
    pub(crate) async fn run(self, runner: HostRunner, mut session: NodeSession) -> Result<ScriptOutput, NodeFailure> {
        let node = session.node().to_owned();
        runner.observer.event(&HostRunEvent::Phase { node: &node, phase: "running" });
        let answer = tokio::select! {
            answer = session.run_user_script(&self.script, self.limit) => answer,
            () = runner.cancellation.wait_for_request() => Err(NodeFailure {
                reason: NodeFailureReason::Limit,
                ..explain_stop(&node, "in the middle of the command, which was terminated")
            }),
        };
        session.close().await;
        answer.map_err(|mut failure| {
            // The node was reached, so its address is right.
            failure.problem.place = None;
            failure
        })
    }
}
