//! Takes changes back. This is the only code that does, and it does only what the verdict has chosen.

mod automatic_undo;

pub(super) use automatic_undo::OpenUndo;

use super::checks::access;
use super::failed_services::build_start_script;
use super::finding::{Finding, RestoreEnd, RestoreScope};
use super::perform::service_scripts;
use super::{NodeRun, lock};
use crate::node::{NodeFailure, NodeFailureReason, RollbackStatus, ScriptAnswer, ScriptOutput};
use std::collections::BTreeSet;
use std::time::Duration;

/// The time that links and daemons get after the access is restored.
const RECOVERY: Duration = Duration::from_secs(30);

impl NodeRun<'_> {
    pub(super) async fn restore(&mut self, scope: &RestoreScope, open_undo: &mut OpenUndo) -> RestoreEnd {
        match scope {
            RestoreScope::Services { failed, steps, spared } => {
                self.roll_back_services(failed, steps, !spared.is_empty()).await
            }
            RestoreScope::UnappliedAccess { operations, .. } => self.roll_back_access(operations).await,
            RestoreScope::Access => self.restore_access().await,
            RestoreScope::AccessByNode => self.wait_for_node().await,
            RestoreScope::Undo(attempt) => RestoreEnd::Undone(self.undo_steps(attempt, open_undo).await),
            RestoreScope::KeepUndo => self.run_restore("recording the undo", &open_undo.keeping_script).await,
            RestoreScope::Redo { .. } => self.run_restore("applying the changes again", &open_undo.redo_script).await,
            RestoreScope::StoppedUnits(units) => {
                let script = build_start_script(&self.planned_node.session, units);
                self.run_restore("starting the stopped services", &script).await
            }
        }
    }

    fn describe_failure(&self, output: &ScriptOutput) -> String {
        self.output_filter.filter_program_output(output.stderr.trim().lines().last().unwrap_or("it printed nothing"))
    }

    async fn run_restore(&mut self, title: &str, script: &str) -> RestoreEnd {
        if script.is_empty() {
            return RestoreEnd::Restored;
        }

        self.report_phase(title);
        match self.planned_node.session.run(title, script, self.runner.options.operation_limit).await {
            // A redo may return to a service that does not start.
            Ok(output) if output.status == 0 || output.has_answer(&ScriptAnswer::Restored) => RestoreEnd::Restored,
            Ok(output) => RestoreEnd::Failed(self.describe_failure(&output)),
            Err(failure) => RestoreEnd::Failed(failure.problem.what),
        }
    }

    /// The services are rolled back together, since one may need another. `is_partial`: some of their new files stay.
    async fn roll_back_services(
        &mut self,
        failed: &BTreeSet<usize>,
        steps: &BTreeSet<usize>,
        is_partial: bool,
    ) -> RestoreEnd {
        let failed: Vec<_> = failed.iter().filter_map(|id| self.plan.find_operation(*id)).collect();
        let Some(slowest) = failed.iter().max_by_key(|operation| service_scripts::find_watch_time(self, operation))
        else {
            return RestoreEnd::Restored;
        };

        let mut script = service_scripts::select_service(self, slowest);
        script += &format!("suil_take_back {} || exit\n", service_scripts::join_ids(steps));
        if is_partial {
            let services = failed.iter().filter_map(|operation| operation.change.service.as_ref());
            script += "set -e\n";
            script.extend(services.map(service_scripts::build_check_script));
        }

        self.report_phase("undoing the changes");
        let limit = self.runner.options.operation_limit + service_scripts::find_watch_time(self, slowest);
        match self.planned_node.session.run("undoing the changes", &script, limit).await {
            Ok(output) if output.status == 0 => {
                let (mut restarted, mut stopped) = (BTreeSet::new(), BTreeSet::new());
                for answer in output.answers {
                    match answer {
                        ScriptAnswer::UnitRestarted { unit } => _ = restarted.insert(unit),
                        ScriptAnswer::UnitStopped { unit } => _ = stopped.insert(unit),
                        _ => {}
                    }
                }
                RestoreEnd::ServicesRestored { restarted, stopped }
            }
            Ok(output) if output.has_answer(&ScriptAnswer::Restored) => {
                RestoreEnd::OnlyFilesRestored(self.describe_failure(&output))
            }
            Ok(output) => RestoreEnd::Failed(self.describe_failure(&output)),
            Err(failure) => RestoreEnd::Failed(failure.problem.what),
        }
    }

    /// Undoes these guarded operations, or all if the list is empty, and then logs in again.
    async fn roll_back_access(&mut self, operations: &[usize]) -> RestoreEnd {
        self.report_phase("undoing the changes");
        let output = match self.planned_node.session.roll_back(operations).await {
            Ok(output) => output,
            Err(failure) => return RestoreEnd::NoLogin(failure),
        };

        match access::retry_access_proof(self.planned_node, RECOVERY).await {
            Err(failure) => RestoreEnd::NoLogin(failure),
            Ok(()) if output.status == 0 => RestoreEnd::Restored,
            Ok(()) => RestoreEnd::Failed(self.describe_failure(&output)),
        }
    }

    async fn restore_access(&mut self) -> RestoreEnd {
        let end = self.roll_back_access(&[]).await;
        if end.is_unfinished() {
            return end;
        }

        match self.planned_node.session.disarm_rollback().await {
            Ok(()) => end,
            // The node is still armed, so it will restore the state once more when the session ends.
            Err(failure) => RestoreEnd::NoLogin(NodeFailure { reason: NodeFailureReason::Lost, ..failure }),
        }
    }

    async fn wait_for_node(&mut self) -> RestoreEnd {
        self.report_phase("connection lost: waiting for the node to undo the changes");
        let status = self.planned_node.session.wait_for_rollback().await;

        // The lock has ended with the old session, and the checks that follow may have more to restore.
        if matches!(status, Ok(RollbackStatus::Taken))
            && let Err(failure) = lock::lock_node(self.runner, &mut self.planned_node.session).await
        {
            self.state.findings.push(Finding::Unreadable(*failure.problem));
        }
        RestoreEnd::ByNode(status)
    }
}
