//! The folders with a backend that a change touches, and that nothing plans because they are neither stacks nor excluded.

use super::changed_path_index::ChangedPathIndex;
use super::{Graph, WarningCode, is_graph_file, stack_key};
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::CollectMap;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct SkippedFolder {
    pub path: String,
    /// True if it is skipped only because its backend is not S3.
    pub has_other_backend: bool,
}

/// Returns the folders, sorted; without `changed`, all of them. A folder that a stack calls as a module is planned with that stack.
pub fn list_skipped_folders(graph: &Graph, changed: Option<&[String]>) -> Vec<SkippedFolder> {
    let mut folders: BTreeMap<&str, bool> =
        graph.discovery.left_out.iter().map(|path| (path.as_str(), false)).collect_map();
    for warning in
        graph.warnings.iter().filter(|one| matches!(one.code, WarningCode::BackendNotS3 | WarningCode::RootStack))
    {
        folders.insert(&warning.subject, warning.code == WarningCode::BackendNotS3);
    }
    folders.retain(|path, _| graph.modules.iter().all(|module| module.path != *path));
    let Some(changed) = changed.filter(|_| !folders.is_empty()) else {
        return Vec::from_iter(
            folders
                .into_iter()
                .map(|(path, has_other_backend)| SkippedFolder { path: path.to_owned(), has_other_backend }),
        );
    };

    let index = ChangedPathIndex::new(graph);
    let stack_folders: BTreeSet<&str> = graph.stacks.iter().map(|stack| stack.path.as_str()).collect();
    let find_folder = |path: &String| {
        // The root also has the files of other tools, and the settings of the tree.
        let is_root_code = !path.contains('/') && is_graph_file(path) && !path.ends_with(".yaml");
        let mut above = stack_key::ancestors(path).chain(is_root_code.then_some(stack_key::ROOT));
        let nearest = above.find(|folder| folders.contains_key(folder) || stack_folders.contains(folder))?;
        Some(SkippedFolder { path: nearest.to_owned(), has_other_backend: *folders.get(nearest)? })
    };

    let touched: BTreeSet<SkippedFolder> =
        changed.iter().filter(|path| !index.is_ignored(path)).filter_map(find_folder).collect();
    touched.into_iter().collect()
}

impl SkippedFolder {
    /// What the user can write. The text is valid Markdown.
    pub fn advise(&self) -> &'static str {
        if self.has_other_backend {
            "set `stacks.backends: all` in `stackorder.yaml`, or list the folder in `stacks.exclude`"
        } else {
            "list the folder in `stacks.include` of `stackorder.yaml`, or in `stacks.exclude`"
        }
    }
}
