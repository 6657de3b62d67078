//! Removes the files, symlinks and empty folders of consecutive operations in one step.

use super::step_scripts::may_take_long;
use super::write_files::{MOST_FILES, is_plain};
use crate::node::SessionStep;
use crate::plan::node_memory::MemoryUpdate;
use crate::plan::removed_path::{RemovedPath, build_removing_script, build_saving_script};
use crate::plan::{FailedChange, Operation, OperationAction};
use crate::run::node::NodeRun;
use crate::run::node::checks::access::may_change_network;
use std::borrow::Cow;
use suil_base::core::shell;

impl<'a> NodeRun<'a> {
    /// The step for operations of [`find_removals`]. If it fails, it has removed only paths before the one that has failed. Then each
    /// operation runs by itself and reports its own problem. `triggers` are those that the first one requests.
    pub(crate) fn build_removal_step(&self, operations: &[Operation], triggers: &MemoryUpdate) -> SessionStep<'a> {
        let [before, after] = self.build_joint_scripts(operations, triggers, &self.build_leaving_script(operations));
        let paths: Vec<RemovedPath<'_>> = operations.iter().filter_map(read_removed_path).collect();

        SessionStep {
            title: format!("remove {} paths", paths.len()).into(),
            before,
            action: Cow::Owned(OperationAction::script(build_removing_script(&paths))),
            after,
            has_contents: false,
        }
    }

    /// The script that saves the paths of these operations in the journal.
    fn build_leaving_script(&self, operations: &[Operation]) -> String {
        let (mut records, mut paths) = (String::new(), Vec::new());
        for operation in operations.iter().filter(|operation| self.needs_records(operation)) {
            records += &self.build_step_records(operation);
            paths.extend(read_removed_path(operation).map(|path| (operation.id, path)));
        }

        if paths.is_empty() {
            return String::new();
        }
        format!("journal_write {}\n{}", shell::quote(&records), build_saving_script(&paths))
    }
}

/// The first of `operations` that only remove a path, and that are `free` of other duties.
pub(crate) fn find_removals(operations: &[Operation], is_free: impl Fn(&Operation) -> bool) -> &[Operation] {
    let fits = |operation: &&Operation| read_removed_path(operation).is_some() && is_free(operation);
    let count = operations.iter().take(MOST_FILES).take_while(fits).count();
    operations.get(..count).unwrap_or_default()
}

fn read_removed_path(operation: &Operation) -> Option<RemovedPath<'_>> {
    let path = RemovedPath::read(&operation.change)?;
    let needs_own_scripts =
        may_take_long(operation) || may_change_network(operation) || operation.failure() == FailedChange::Restored;
    (is_plain(operation) && !needs_own_scripts).then_some(path)
}
