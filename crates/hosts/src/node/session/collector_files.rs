//! The shell functions of `collector/`. The folder of a file decides when it is sent, so a new file needs no entry.

use crate::built_in_files::{COLLECTOR_FILES, read_collector_file};
use std::sync::LazyLock;

/// The functions for reading a node: `common/` first, then the folder `facts/` of each subject.
pub static LIBRARY: LazyLock<Vec<&str>> = LazyLock::new(|| [select(is_common), select(is_facts)].concat());

/// The functions for changing a node. `guards/boot.sh` is a script of its own.
pub static CHANGE_LIBRARY: LazyLock<Vec<&str>> = LazyLock::new(|| select(|path| !is_common(path) && !is_facts(path)));

fn is_common(path: &str) -> bool {
    path.starts_with("common/")
}

fn is_facts(path: &str) -> bool {
    path.contains("/facts/")
}

/// The texts of some files, in the order of their paths.
fn select(keep: fn(&str) -> bool) -> Vec<&'static str> {
    let is_function_file = |path: &str| path.contains('/') && path.ends_with(".sh") && path != "guards/boot.sh";
    let paths = COLLECTOR_FILES.keys().filter(|path| is_function_file(path) && keep(path));
    paths.map(|path| read_collector_file(path)).collect()
}
