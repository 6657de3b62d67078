//! Finds the mounts and mount options that an undo leaves. `collector/storage/states.sh` reads them.

use super::UndoPlanner;
use super::journal_report::SavedThing;
use super::restore_states::StateHistory;
use crate::resource::NodeState;
use std::collections::BTreeSet;

impl UndoPlanner<'_> {
    pub(super) fn check_mounts(&mut self) {
        for state in self.list_states() {
            let step = state.record.step;
            if self.find_step(step).is_some_and(|step| step.is_undone) {
                continue;
            }

            if state.kind == NodeState::MEMORY_FILES && self.has_other_files(&state) {
                self.keep_step(step, "it is in memory, so unmounting it would delete the files that it has by now");
            } else if state.kind == NodeState::MOUNT_OPTIONS {
                for option in list_new_lines(&state, "?option ") {
                    self.leave(
                        step,
                        &format!("the option {option} of {}", state.key),
                        "it may apply until the next mount",
                    );
                }
            }
        }
    }

    fn has_other_files(&self, state: &StateHistory<'_>) -> bool {
        let mut files: BTreeSet<&str> = list_new_lines(state, "?file ").collect();
        for record in &self.report.records {
            if let SavedThing::Path { path, .. } = &record.saved {
                files.remove(path.as_str());
            }
        }
        !files.is_empty()
    }
}

/// The names that the state has gained since the run began, without their prefix.
fn list_new_lines<'s>(state: &'s StateHistory<'_>, prefix: &'s str) -> impl Iterator<Item = &'s str> {
    let names = state.now.into_iter().flat_map(|now| now.keys());
    names.filter(|name| !state.before.contains_key(*name)).filter_map(move |name| name.strip_prefix(prefix))
}
