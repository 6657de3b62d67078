//! The scripts around an operation: what the node saves, records and watches.

use super::pending_triggers::PendingTriggers;
use super::{managed_updates, service_scripts};
use crate::node::SessionStep;
use crate::plan::{ActionCode, Operation, OperationAction, Reach, ReplacedFile, node_memory::MemoryUpdate};
use crate::run::node::NodeRun;
use crate::run::node::checks::access;
use crate::run::node::journal::journal_records;
use crate::run::node::scope::service_rollback;
use std::borrow::Cow;
use suil_base::core::shell;

impl<'a> NodeRun<'a> {
    /// The step of an operation, which begins with the questions of its guard. `triggers` are those that it requests.
    pub(crate) fn build_operation_step(
        &self,
        operation: &'a Operation,
        triggers: &MemoryUpdate,
        pending: &PendingTriggers,
    ) -> SessionStep<'a> {
        let (change, id) = (&operation.change, operation.id);
        let mut step = SessionStep::new(&change.title, &change.action);
        if let Some(guard) = &change.guard {
            // They come first: a command that is no longer needed triggers nothing.
            step.before.push_str(&guard.tests);
            if let Some(run) = &guard.action_without_tests {
                step.action.to_mut().code = ActionCode::Script(run.clone());
            }
        }
        if let Some(script) = &change.checked_script {
            step.action.to_mut().code = ActionCode::Script(script.clone());
        }
        step.before.push_str(&triggers.to_script(&self.planned_node.node));
        step.before.push_str(&operation.undo_memory.before.deferred_scripts(&self.planned_node.node).concat());
        if may_take_long(operation) {
            step.before.push_str(MemoryUpdate::FLUSH);
        }
        let [save, release] = self.build_journal_scripts(operation);
        step.before.push_str(&save);
        let is_watched = self.index.find_service(operation).is_some();
        if self.watches_network(operation) {
            let steps = service_rollback::find_rollback_steps(&[operation], self.plan, &Default::default());
            let steps = service_scripts::join_ids(&steps);
            step.before.push_str(&format!("suil_watch_net {id} '{steps}'\n"));
            step.after = format!("suil_check_net {id} {}\n", if is_watched { "goes-on" } else { "ends" });
        }
        step.before.push_str(&service_scripts::build_preparation(self, operation));
        step.before.extend(operation.originals.iter().map(ReplacedFile::to_script));
        step.before.push_str(&change.preparation);
        step.after.insert_str(0, &release);
        if is_watched {
            step.before.push_str("service_is_watched=yes\n");
            let ready = service_scripts::find_readiness(operation)
                .map(|ready| format!(" {} {}", ready.timeout.as_secs(), shell::quote(&ready.probe.to_test())));
            step.after.push_str(&format!("suil_watch_service {id}{}\n", ready.unwrap_or_default()));
        } else {
            self.add_records(&mut step, operation, pending);
        }
        step
    }

    /// The step that completes the operation of a watched service.
    pub(crate) fn build_verdict_step(&self, operation: &'a Operation, pending: &PendingTriggers) -> SessionStep<'a> {
        let [hold, release] = journal_records::build_hold_scripts(operation);
        let mut step = SessionStep {
            title: operation.change.title.as_str().into(),
            before: service_scripts::select_service(self, operation) + &hold,
            action: Cow::Owned(OperationAction::script("suil_await_service\n")),
            after: release,
            has_contents: false,
        };
        self.add_records(&mut step, operation, pending);
        step
    }

    /// Adds the changes of the node's lists after a success: its own trigger has run, and suil manages its resources.
    fn add_records(&self, step: &mut SessionStep<'_>, operation: &Operation, pending: &PendingTriggers) {
        let mut update = managed_updates::build_update(self, operation);
        update.join(pending.build_completion(operation));
        update.join(operation.undo_memory.after.clone());

        let [before, after] = update.deferred_scripts(&self.planned_node.node);
        step.before.push_str(&before);
        step.after.push_str(&after);
    }

    /// True if the node compares its network before and after the operation.
    pub(crate) fn watches_network(&self, operation: &Operation) -> bool {
        !operation.change.guards_access
            && self.planned_node.session.is_remote()
            && access::may_change_network(operation)
    }

    /// True if the step of the operation calls functions of `collector/guards/`.
    pub(crate) fn needs_guard_functions(&self, operation: &Operation) -> bool {
        operation.change.service.is_some() || self.watches_network(operation)
    }
}

/// True for a package, a command and the like. A power cut meanwhile must not lose the list entries of earlier operations.
pub(super) fn may_take_long(operation: &Operation) -> bool {
    !operation.module.is_empty()
        && operation.resources.iter().any(|id| matches!(id.footprint().reach, Reach::Node | Reach::Program))
}
