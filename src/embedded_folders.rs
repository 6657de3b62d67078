//! Embeds the stock modules and the shell code for nodes, and provides them to `suil-hosts`.

use rust_embed::Embed;
use std::borrow::Cow;
use suil_base::core::CollectMap;
use suil_hosts::built_in_files::{BuiltInFiles, FolderContent};

#[derive(Embed)]
#[folder = "modules"]
struct EmbeddedModules;

#[derive(Embed)]
#[folder = "collector"]
struct EmbeddedCollector;

inventory::submit!(BuiltInFiles {
    read_modules: read_folder::<EmbeddedModules>,
    read_collector: read_folder::<EmbeddedCollector>,
});

fn read_folder<Folder: Embed>() -> FolderContent {
    // With the feature `debug-embed`, every build borrows all paths and contents from the binary.
    let read_file = |path: Cow<'static, str>| match (Folder::get(&path)?.data, path) {
        (Cow::Borrowed(content), Cow::Borrowed(path)) => Some((path, content)),
        _ => None,
    };
    Folder::iter().filter_map(read_file).collect_map()
}
