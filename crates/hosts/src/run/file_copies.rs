//! The copies that a node makes before an operation: originals, which stay, and those for the case that it fails.

use crate::plan::{FailedChange, Operation, ReplacedFile};
use suil_base::core::shell;

/// The scripts before the operation, and after its success.
pub(super) fn build_scripts(operation: &Operation) -> [String; 2] {
    let keep = build_originals_script(operation);
    let files = operation.change.replaces.iter().filter(|_| operation.failure() == FailedChange::Restored);
    let paths: Vec<&str> = files.map(|file| file.path.as_str()).collect();
    if paths.is_empty() && operation.change.revert.is_none() {
        return [keep, String::new()];
    }
    let words = shell::join([operation.change.revert.as_deref().unwrap_or(":")].into_iter().chain(paths));
    [format!("{keep}hold_files {words}\n"), "release_files\n".to_owned()]
}

/// The same for a later step of the operation, which changes no file.
pub(super) fn build_revert_scripts(operation: &Operation) -> [String; 2] {
    let scripts = |revert: &String| [format!("hold_files {}\n", shell::quote(revert)), "release_files\n".to_owned()];
    operation.change.revert.as_ref().map(scripts).unwrap_or_default()
}

pub(super) fn build_originals_script(operation: &Operation) -> String {
    operation.originals.iter().map(ReplacedFile::to_script).collect()
}

/// The id of a failed operation, if it has left the earlier state.
pub(super) fn list_unchanged(operation: &Operation) -> Vec<usize> {
    (operation.failure() != FailedChange::Partial).then_some(operation.id).into_iter().collect()
}
