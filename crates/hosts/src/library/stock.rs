//! The modules that are built into the binary, from the repository's `modules/`.

use rust_embed::Embed;
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::{Arc, LazyLock};

#[derive(Embed)]
#[folder = "modules/"]
struct EmbeddedModules;

/// The paths of all files, sorted, so that those of one folder are found without reading the others.
static PATHS: LazyLock<Vec<Cow<'static, str>>> = LazyLock::new(|| {
    let mut paths: Vec<_> = EmbeddedModules::iter().collect();
    paths.sort();
    paths
});

/// The names of all stock modules, which are folders.
pub fn list_modules() -> BTreeSet<String> {
    EmbeddedModules::iter().filter_map(|path| path.split_once('/').map(|(module, _)| module.to_owned())).collect()
}

/// The content of a file of a stock module.
pub fn read_file(module: &str, rel: &str) -> Option<Arc<[u8]>> {
    EmbeddedModules::get(&format!("{module}/{rel}")).map(|file| Arc::from(&*file.data))
}

pub fn has_file(module: &str, rel: &str) -> bool {
    EmbeddedModules::get(&format!("{module}/{rel}")).is_some()
}

/// The names of the files or of the folders directly in `dir` of a stock module, sorted.
pub fn list_children(module: &str, dir: &str, folders: bool) -> Vec<String> {
    let prefix = match dir.trim_matches('/') {
        "" => format!("{module}/"),
        dir => format!("{module}/{dir}/"),
    };
    let names: BTreeSet<String> = PATHS
        .iter()
        .skip(PATHS.partition_point(|path| **path < *prefix))
        .map_while(|path| path.strip_prefix(&prefix))
        .filter_map(|below| match (below.split_once('/'), folders) {
            (None, false) => Some(below.to_owned()),
            (Some((folder, _)), true) => Some(folder.to_owned()),
            _ => None,
        })
        .collect();
    names.into_iter().collect()
}
