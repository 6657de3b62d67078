//! Collects the output of a `suil run` that changes its nodes.

use super::remote_command::CommandReply;
use crate::node::{NodeFailure, NodeFailureReason, ScriptOutput};
use crate::plan::ActionCode;
use crate::run::node_outcome::NodeOutcome;
use crate::run::observer::{HostRunEvent, HostRunObserver};
use parking_lot::Mutex;
use std::collections::BTreeMap;

/// The output of each node so far.
#[derive(Debug, Default)]
pub struct CommandReplies {
    nodes: Mutex<BTreeMap<String, NodeOutput>>,
}

#[derive(Debug, Default)]
struct NodeOutput {
    output: ScriptOutput,
    seconds: f64,
}

impl HostRunObserver for CommandReplies {
    fn event(&self, event: &HostRunEvent<'_>) {
        let mut nodes = self.nodes.lock();
        match event {
            HostRunEvent::Printed { node, operation, output } => {
                let own = &mut nodes.entry((*node).to_owned()).or_default().output;
                let restarts = operation.change.restart.is_some();
                let is_maintenance = matches!(
                    operation.change.action.code,
                    ActionCode::PackageUpdates(_) | ActionCode::OutdatedServices
                );
                match output.status {
                    0 if restarts => own.stdout.push_str("restarted the machine\n"),
                    // The problem of the node contains the output.
                    status if status != 0 && (restarts || is_maintenance) => {}
                    _ if operation.id == 1 => *own = (*output).clone(),
                    status => {
                        own.status = status;
                        own.stdout += &output.stdout;
                        own.stderr += &output.stderr;
                    }
                }
            }
            HostRunEvent::Skipped { node, why, .. } => {
                let own = &mut nodes.entry((*node).to_owned()).or_default().output;
                if own.stdout.is_empty() {
                    own.stdout = format!("{why}\n");
                }
            }
            HostRunEvent::Ended { node, seconds, .. } => {
                nodes.entry((*node).to_owned()).or_default().seconds += seconds;
            }
            _ => {}
        }
    }
}

impl CommandReplies {
    /// The reply of each node, in the order of `outcomes`.
    pub fn take(&self, outcomes: &[(String, NodeOutcome)]) -> Vec<CommandReply> {
        let mut nodes = std::mem::take(&mut *self.nodes.lock());
        let mut reply = |(node, outcome): &(String, NodeOutcome)| {
            let NodeOutput { output, seconds } = nodes.remove(node).unwrap_or_default();
            let problem = outcome.problems().first().map(|problem| Box::new((*problem).clone()));
            let (answer, later) = match problem {
                // The status and the output of the command say what failed.
                _ if output.status != 0 => (Ok(output), None),
                Some(problem) if output.stdout.is_empty() && output.stderr.is_empty() => {
                    let is_untouched = matches!(outcome, NodeOutcome::NotReached { .. });
                    let reason = if is_untouched { NodeFailureReason::Local } else { NodeFailureReason::Lost };
                    (Err(NodeFailure { reason, problem }), None)
                }
                problem => (Ok(output), problem),
            };
            CommandReply { node: node.clone(), answer, later, seconds }
        };
        outcomes.iter().map(&mut reply).collect()
    }
}
