//! Finds deleted layers of which only an output folder is left: git removes tracked files, but not the others.

use std::collections::HashSet;
use std::path::{Path, PathBuf};
use suil_base::core::{Problem, parallel_map::parallel_map};
use suil_base::git::GitRepository;
use suil_terraform::layer::{self, TreeOptions};

/// The folders in `bare` that were layers in the history. They contain nothing but an output folder, and are relative
/// to `root`.
pub fn find_deleted_layers(root: &Path, bare: &[String]) -> Result<HashSet<String>, Problem> {
    if bare.is_empty() {
        return Ok(HashSet::new());
    }
    // Outside git, a new folder cannot be distinguished from a deleted layer.
    let Ok(git) = GitRepository::find(root) else { return Ok(HashSet::new()) };
    let had = parallel_map(bare, |folder| git.last_commit_with(folder));
    let mut gone = HashSet::new();
    for (folder, had) in bare.iter().zip(had) {
        gone.extend(had?.map(|_| folder.clone()));
    }
    Ok(gone)
}

/// The folders without deleted layers.
pub fn exclude_deleted_layers(
    root: &Path,
    folders: Vec<PathBuf>,
    options: &TreeOptions,
) -> Result<Vec<PathBuf>, Problem> {
    let name = |path: &Path| layer::to_tree_path(root, path);
    let bare: Vec<String> =
        folders.iter().filter(|path| has_only_output(path, options)).filter_map(|path| name(path)).collect();
    let gone = find_deleted_layers(root, &bare)?;
    Ok(folders.into_iter().filter(|path| name(path).is_none_or(|name| !gone.contains(&name))).collect())
}

fn has_only_output(folder: &Path, options: &TreeOptions) -> bool {
    let output = options.output.components().next();
    let Ok(entries) = std::fs::read_dir(folder) else { return false };
    entries.flatten().all(|entry| output.is_some_and(|output| entry.file_name() == output.as_os_str()))
}
