//! The files of the repository's `modules/` and `collector/`.
//!
//! The crate `suil` embeds them, so that an edit of one does not compile this crate again. The linker hands them down, so no
//! program or test has to call anything first.

use std::collections::BTreeMap;
use std::sync::LazyLock;

/// The contents of the files below a folder, by their relative paths.
pub type FolderContent = BTreeMap<&'static str, &'static [u8]>;

/// The source of the files. A program that uses this crate provides one with `inventory::submit!`.
pub struct BuiltInFiles {
    pub read_modules: fn() -> FolderContent,
    pub read_collector: fn() -> FolderContent,
}

inventory::collect!(BuiltInFiles);

pub(crate) static MODULE_FILES: LazyLock<FolderContent> = LazyLock::new(|| (find_source().read_modules)());
pub(crate) static COLLECTOR_FILES: LazyLock<FolderContent> = LazyLock::new(|| (find_source().read_collector)());

fn find_source() -> &'static BuiltInFiles {
    // No input can cause this. Without the files, suil would send empty scripts to nodes.
    inventory::iter::<BuiltInFiles>().next().expect("the program should link the crate `suil`, which embeds the files")
}

/// Returns the text of a file of `collector/`.
pub(crate) fn read_collector_file(path: &str) -> &'static str {
    let text = COLLECTOR_FILES.get(path).and_then(|bytes| std::str::from_utf8(bytes).ok());
    // The paths are constants. An empty script in place of a renamed guard would find no fault.
    text.expect("`collector/` should have this file, in UTF-8")
}

/// The tests of this crate read the files from the repository.
#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use std::path::Path;

    inventory::submit!(BuiltInFiles {
        read_modules: || read_folder("modules"),
        read_collector: || read_folder("collector"),
    });

    fn read_folder(name: &str) -> FolderContent {
        let root = Path::new("../..").join(name);
        let mut content = FolderContent::new();

        let mut pending = vec![root.clone()];
        while let Some(path) = pending.pop() {
            if path.is_dir() {
                pending.extend(fs::read_dir(&path).unwrap().map(|entry| entry.unwrap().path()));
            } else {
                let relative = path.strip_prefix(&root).unwrap().display().to_string();
                content.insert(relative.leak(), fs::read(&path).unwrap().leak());
            }
        }
        content
    }
}
