//! The modules that are built into the binary, from the repository's `modules/`.

use crate::built_in_files::MODULE_FILES;
use std::collections::BTreeSet;
use std::sync::Arc;

/// The folder with the code that modules share. It is no module.
pub const SHARED_CODE: &str = "lib";

/// The names of all stock modules, which are folders.
pub fn list_modules() -> BTreeSet<String> {
    let folders = MODULE_FILES.keys().filter_map(|path| Some(path.split_once('/')?.0));
    folders.filter(|folder| *folder != SHARED_CODE).map(str::to_owned).collect()
}

/// The content of a file of a stock module.
pub fn read_file(module: &str, rel: &str) -> Option<Arc<[u8]>> {
    MODULE_FILES.get(format!("{module}/{rel}").as_str()).map(|content| Arc::from(*content))
}

pub fn has_file(module: &str, rel: &str) -> bool {
    MODULE_FILES.contains_key(format!("{module}/{rel}").as_str())
}

/// The names of the files or of the folders directly in `dir` of a stock module, sorted.
pub fn list_children(module: &str, dir: &str, folders: bool) -> Vec<String> {
    let prefix = match dir.trim_matches('/') {
        "" => format!("{module}/"),
        dir => format!("{module}/{dir}/"),
    };
    let names: BTreeSet<String> = MODULE_FILES
        .range(prefix.as_str()..)
        .map_while(|(path, _)| path.strip_prefix(&prefix))
        .filter_map(|below| match (below.split_once('/'), folders) {
            (None, false) => Some(below.to_owned()),
            (Some((folder, _)), true) => Some(folder.to_owned()),
            _ => None,
        })
        .collect();
    names.into_iter().collect()
}
