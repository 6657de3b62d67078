//! Recognises operations that only remove a file, a symlink or an empty folder, so that a node can run many of them as one script.
//! `collector/files/removed-paths.sh` and `collector/undo/leaving-paths.sh` are the other end.

use crate::resource::shared::path::{RemovalCommand, parent_folder};
use crate::resource::shared::{ActionCode, FileCopy, NodeState, ResourceChange};
use suil_base::core::shell;

/// A path that an operation removes without doing anything else.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RemovedPath<'a> {
    path: &'a str,
    kind: RemovedKind,
}

/// What the plan has found at the path.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum RemovedKind {
    /// A file that is small enough for the journal.
    File,
    Link,
    Folder,
}

impl<'a> RemovedPath<'a> {
    /// `None` if the change does more, or if its undo needs more than a copy of the path.
    pub fn read(change: &'a ResourceChange) -> Option<RemovedPath<'a>> {
        let ActionCode::RemovePath { path, command } = &change.action.code else { return None };
        let [state] = change.undo.states.as_slice() else { return None };
        let kind = match (command, state) {
            (RemovalCommand::File, NodeState::File(_, FileCopy::Small)) => RemovedKind::File,
            (RemovalCommand::File, NodeState::Entry(_)) => RemovedKind::Link,
            (RemovalCommand::EmptyFolder, NodeState::Entry(_)) => RemovedKind::Folder,
            _ => return None,
        };

        let is_plain = state.path() == Some(path.as_str())
            && change.action.uploads.is_empty()
            && change.preparation.is_empty()
            && change.undo.find_script().is_none();
        is_plain.then_some(RemovedPath { path, kind })
    }

    fn is_folder(&self) -> bool {
        self.kind == RemovedKind::Folder
    }

    fn folder(&self) -> &'a str {
        parent_folder(self.path)
    }

    fn name(&self) -> &'a str {
        self.path.rsplit('/').next().unwrap_or(self.path)
    }

    /// True if one call on the node can handle both paths.
    fn shares_call(&self, other: &RemovedPath<'_>) -> bool {
        self.kind == other.kind && (self.is_folder() || self.folder() == other.folder())
    }
}

/// The script that saves these paths in the journal, each for the operation with its id, and then waits for the disk.
pub fn build_saving_script(paths: &[(usize, RemovedPath<'_>)]) -> String {
    let mut script = String::new();
    for group in paths.chunk_by(|(_, one), (_, next)| one.shares_call(next)) {
        let Some((_, first)) = group.first() else { continue };
        script += &match first.kind {
            RemovedKind::File => format!("journal_save_leaving file {}", shell::quote(first.folder())),
            RemovedKind::Link => format!("journal_save_leaving link {}", shell::quote(first.folder())),
            RemovedKind::Folder => "journal_save_leaving_folders".to_owned(),
        };

        for (id, removed) in group {
            let name = if removed.is_folder() { removed.path } else { removed.name() };
            script += &format!(" {id}:{}", shell::quote(name));
        }
        script.push('\n');
    }
    script + "journal_sync_all\n"
}

/// The script that removes these paths in their order. It stops at the first path that it cannot remove.
pub fn build_removing_script(paths: &[RemovedPath<'_>]) -> String {
    let mut script = String::new();
    for group in paths.chunk_by(RemovedPath::shares_call) {
        let Some(first) = group.first() else { continue };
        if first.is_folder() {
            script.extend(group.iter().map(|folder| RemovalCommand::EmptyFolder.to_script(folder.path)));
        } else {
            let names: String = group.iter().map(|file| format!(" ./{}", shell::quote(file.name()))).collect();
            script += &format!("remove_files_in {}{names}\n", shell::quote(first.folder()));
        }
    }
    script
}
