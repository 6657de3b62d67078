//! Writes the files of consecutive operations in one step.

use super::{managed_updates, step_sequence};
use crate::node::SessionStep;
use crate::plan::node_memory::MemoryUpdate;
use crate::plan::written_file::{WrittenFile, build_writing_script};
use crate::plan::{FileCopy, NodeState, Operation, OperationAction, OperationVerb, ReplacedFile};
use crate::run::node::NodeRun;
use std::borrow::Cow;
use suil_base::core::shell;

/// The largest step: a run that is interrupted finishes the step that has begun.
pub(crate) const MOST_FILES: usize = 250;
const MOST_BYTES: usize = 256 * 1024;

/// The status of a step that has failed after it may have replaced some files. See `put_files` on the node.
pub(crate) const PARTLY_WRITTEN: i32 = 3;

impl<'a> NodeRun<'a> {
    /// The step for operations of [`find_written_files`]. If it fails, each of them runs by itself and reports its own
    /// problem. `triggers` are those that the first one requests.
    pub(crate) fn build_files_step(&self, operations: &[Operation], triggers: &MemoryUpdate) -> SessionStep<'a> {
        let [before, after] = self.build_joint_scripts(operations, triggers, &self.build_saving_script(operations));
        let files: Vec<WrittenFile<'_>> = operations.iter().filter_map(read_written_file).collect();
        let staging = self.name_staging_folder(operations);
        SessionStep {
            title: format!("write {} files in {}", files.len(), files.first().map_or("", |file| file.folder)).into(),
            before,
            action: Cow::Owned(OperationAction::script(build_writing_script(&files, &staging))),
            after,
            has_contents: true,
        }
    }

    /// The scripts before and after a step of several operations. `saving` is the script that writes their journal.
    pub(super) fn build_joint_scripts(
        &self,
        operations: &[Operation],
        triggers: &MemoryUpdate,
        saving: &str,
    ) -> [String; 2] {
        let mut managed = MemoryUpdate::default();
        let mut before = triggers.to_script(&self.planned_node.node) + saving;
        for operation in operations {
            managed.join(managed_updates::build_update(self, operation));
            before.extend(operation.originals.iter().map(ReplacedFile::to_script));
        }

        let [begin, after] = managed.deferred_scripts(&self.planned_node.node);
        [before + &begin, after]
    }

    pub(crate) fn name_staging_folder(&self, operations: &[Operation]) -> String {
        format!(".suil-{}-{}", self.planned_node.session.name(), operations.first().map_or(0, |first| first.id))
    }

    /// The script that saves the files of these operations in the journal.
    fn build_saving_script(&self, operations: &[Operation]) -> String {
        let (mut records, mut folder, mut lists) = (String::new(), "", [String::new(), String::new()]);
        for operation in operations.iter().filter(|operation| self.needs_records(operation)) {
            let Some(file) = read_written_file(operation) else { continue };
            records += &self.build_step_records(operation);
            folder = file.folder;
            lists[usize::from(file.is_changed)] += &format!("{}:{} ", operation.id, file.name);
        }
        if records.is_empty() {
            return String::new();
        }
        format!(
            "journal_write {}\njournal_save_files {}\n",
            shell::quote(&records),
            shell::join([folder, &lists[0], &lists[1]])
        )
    }
}

/// The first of `operations` that only write a file in the same folder, with the same access, and that are `free` of other
/// duties.
pub(crate) fn find_written_files(operations: &[Operation], is_free: impl Fn(&Operation) -> bool) -> &[Operation] {
    let Some(first) = operations.first().and_then(read_written_file) else { return &[] };
    let mut bytes = 0;
    let mut fits = |operation: &Operation| {
        let Some(file) = read_written_file(operation) else { return false };
        bytes += file.content.len();
        bytes <= MOST_BYTES && first.folder == file.folder && first.access == file.access && is_free(operation)
    };
    let count = operations.iter().take(MOST_FILES).take_while(|operation| fits(operation)).count();
    operations.get(..count).unwrap_or_default()
}

/// True for an operation that needs nothing before or after it.
pub(crate) fn is_plain(operation: &Operation) -> bool {
    operation.resources.len() == 1
        && operation.triggered_by.is_empty()
        && !step_sequence::runs_alone(operation)
        && operation.change.service.is_none()
        && operation.change.guard.is_none()
}

fn read_written_file(operation: &Operation) -> Option<WrittenFile<'_>> {
    let change = &operation.change;
    let is_easily_saved =
        change.verb == OperationVerb::Create || matches!(change.undo.states[..], [NodeState::File(_, FileCopy::Small)]);
    WrittenFile::read(change.verb, &change.action).filter(|_| is_easily_saved && is_plain(operation))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::written_file::build_test_action;
    use crate::plan::{OperationVerb, ResourceChange, ResourceId};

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
            let found = |first: usize| find_written_files(&operations[first - 1..], |_| true).len();
            [found(1), found(2), found(4)]
        };
        assert_eq!(count(&|_| {}), [5, 4, 2]);
        let replace = |operation: &mut Operation, copy| {
            operation.change.verb = OperationVerb::Change;
            operation.change.undo.states = vec![NodeState::File("/srv/4".to_owned(), copy)];
        };
        assert_eq!(count(&|operation| replace(operation, FileCopy::Small)), [5, 4, 2]);
        assert_eq!(count(&|operation| replace(operation, FileCopy::Private)), [3, 2, 0]);
        assert_eq!(count(&|operation| operation.change.verb = OperationVerb::Remove), [3, 2, 0]);
        assert_eq!(count(&|operation| operation.change.guards_access = true), [3, 2, 0]);
        assert_eq!(count(&|operation| operation.triggered_by = vec!["file /srv/1".into()]), [3, 2, 0]);
        assert_eq!(count(&|operation| *operation = create(4, "/other/4")), [3, 2, 1]);
    }
}
