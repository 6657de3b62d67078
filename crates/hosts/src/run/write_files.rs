//! Writes the files of consecutive operations in one step.

use super::apply_node::NodeRun;
use super::managed_updates;
use super::observer::HostRunEvent;
use super::pending_triggers::PendingTriggers;
use crate::plan::written_file::{WrittenFile, build_writing_script};
use crate::plan::{NodePlan, Operation, OperationAction, OperationAttempts, ResourceId, managed_list};
use std::collections::BTreeSet;
use suil_base::core::clock;

/// The largest step: a run that is interrupted finishes the step that has begun.
const MOST_FILES: usize = 250;
const MOST_BYTES: usize = 256 * 1024;

/// The operations whose files are written already, by their ids.
#[derive(Default)]
pub(super) struct WrittenFiles {
    operations: BTreeSet<usize>,
    /// The last operation of the step. If the step failed, its operations are not tried together again.
    last: usize,
    /// The time for each.
    seconds: f64,
}

impl WrittenFiles {
    /// Reports an operation as performed if its file was written. False if it was not.
    pub fn report(&self, node_run: &NodeRun<'_>, operation: &Operation) -> bool {
        let is_written = self.operations.contains(&operation.id);
        if is_written {
            let (node, seconds) = (&node_run.planned_node.node, self.seconds);
            let observer = &node_run.runner.observer;
            if self.operations.first() != Some(&operation.id) {
                observer.event(&HostRunEvent::Starting { node, operation, of: node_run.plan.operations.len() });
            }
            observer.event(&HostRunEvent::Ended { node, operation, seconds, problem: None, output: "" });
        }
        is_written
    }
}

impl NodeRun<'_> {
    /// Writes the file of `first` and those of the operations after it, up to one that does anything else, unless
    /// `written` is about `first`. If that fails, each operation then runs by itself and reports its own problem.
    pub(super) async fn write_files(
        &mut self,
        written: WrittenFiles,
        first: &Operation,
        pending: &PendingTriggers,
    ) -> WrittenFiles {
        if first.id <= written.last {
            return written;
        }
        let found = match self.planned_node.bystanders.is_empty() && !self.runner.cancellation.is_requested() {
            true => find_written_files(self.plan, first.id, pending),
            false => Vec::new(),
        };
        if found.len() < 2 {
            return WrittenFiles::default();
        }
        let (runner, node) = (self.runner, &self.planned_node.node);
        runner.observer.event(&HostRunEvent::Starting { node, operation: first, of: self.plan.operations.len() });
        let mut managed = managed_list::ManagedListUpdate::default();
        for (operation, _) in &found {
            managed.join(managed_updates::build_update(&self.planned_node, operation, runner.context.vault.mask()));
        }
        let [mut before, after] = managed.scripts(node);
        before.extend(found.iter().map(|(operation, _)| super::file_copies::build_originals_script(operation)));
        let files: Vec<WrittenFile<'_>> = found.iter().map(|(_, file)| *file).collect();
        let staging = format!(".suil-{}-{}", self.planned_node.session.name(), first.id);
        let action = OperationAction::script(build_writing_script(&files, &staging));
        let title = format!("write {} files in {}", files.len(), files.first().map_or("", |file| file.folder));
        let (started, limit) = (clock::instant(), runner.options.operation_limit);
        let written = tokio::select! {
            ended = self.planned_node.session.perform_between(&title, [&before, &after], &action, limit) => {
                ended.is_ok_and(|outcome| outcome.status == 0)
            }
            () = runner.cancellation.wait_for_second_request() => false,
        };
        let operations = found.iter().map(|(operation, _)| operation.id);
        WrittenFiles {
            last: operations.clone().max().unwrap_or_default(),
            operations: operations.filter(|_| written).collect(),
            seconds: started.elapsed().as_secs_f64() / found.len() as f64,
        }
    }
}

/// The operations from `first` on that only write a file in the same folder, with the same access, and to which nothing
/// reacts.
fn find_written_files<'a>(
    plan: &'a NodePlan,
    first: usize,
    pending: &PendingTriggers,
) -> Vec<(&'a Operation, WrittenFile<'a>)> {
    let rest = || plan.operations.iter().skip_while(|operation| operation.id < first);
    // Most operations end here.
    if rest().take(2).filter_map(read_written_file).count() < 2 {
        return Vec::new();
    }
    let services = plan.operations.iter().filter_map(|operation| operation.change.service.as_ref());
    let mut causes: BTreeSet<&str> = services.flat_map(|service| &service.reacts_to).map(ResourceId::as_str).collect();
    causes.extend(plan.operations.iter().flat_map(|operation| &operation.triggered_by).map(ResourceId::as_str));
    let mut found: Vec<(&Operation, WrittenFile<'_>)> = Vec::new();
    let mut bytes = 0;
    for operation in rest().take(MOST_FILES) {
        let is_alone = operation.resources.iter().all(|id| !causes.contains(id.as_str())) && !pending.has(operation);
        let Some(file) = read_written_file(operation).filter(|_| is_alone) else { break };
        bytes += file.text.len();
        let is_alike =
            |(_, first): &(&Operation, WrittenFile<'_>)| first.folder == file.folder && first.access == file.access;
        if bytes > MOST_BYTES || !found.first().is_none_or(is_alike) {
            break;
        }
        found.push((operation, file));
    }
    found
}

/// The file of an operation that needs nothing before or after it.
fn read_written_file(operation: &Operation) -> Option<WrittenFile<'_>> {
    let is_plain = operation.resources.len() == 1
        && operation.triggered_by.is_empty()
        && !operation.change.guards_access
        && operation.change.undo.is_none()
        && operation.change.service.is_none()
        && operation.change.guard.is_none()
        && operation.change.restart.is_none()
        && operation.change.attempts == OperationAttempts::default();
    WrittenFile::read(operation.change.verb, &operation.change.action).filter(|_| is_plain)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::written_file::build_test_action;
    use crate::plan::{OperationVerb, ResourceChange};

    fn create(id: usize, path: &str) -> Operation {
        let action = build_test_action(path, "text\n");
        let change = ResourceChange { verb: OperationVerb::Create, action, ..ResourceChange::default() };
        Operation { id, resources: vec![ResourceId::new("file", path)], change, ..Operation::default() }
    }

    #[test]
    fn a_step_ends_before_an_operation_that_does_more() {
        let count = |change: &dyn Fn(&mut Operation)| {
            let mut operations: Vec<Operation> = (1..=5).map(|id| create(id, &format!("/srv/{id}"))).collect();
            operations.get_mut(3).into_iter().for_each(change);
            let plan = NodePlan { operations, ..NodePlan::default() };
            let found = |first| find_written_files(&plan, first, &PendingTriggers::empty()).len();
            [found(1), found(2), found(4)]
        };
        assert_eq!(count(&|_| {}), [5, 4, 2]);
        assert_eq!(count(&|operation| operation.change.verb = OperationVerb::Change), [5, 4, 2]);
        assert_eq!(count(&|operation| operation.change.verb = OperationVerb::Remove), [3, 2, 0]);
        assert_eq!(count(&|operation| operation.change.guards_access = true), [3, 2, 0]);
        assert_eq!(count(&|operation| operation.triggered_by = vec!["file /srv/1".into()]), [0, 2, 0]);
        assert_eq!(count(&|operation| *operation = create(4, "/other/4")), [3, 2, 1]);
    }
}
