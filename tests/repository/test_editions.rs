//! Checks that tests and benches use the newest edition. Rust tests get it from `tests/common/editions.rs`, but scripts,
//! benches and the test cases of modules have to name it.

use crate::common::editions::NEWEST_EDITION;
use std::fs;
use std::path::{Path, PathBuf};

/// Corpora keep the workspaces that they have recorded.
const CORPORA: [&str; 2] = ["tests/cases", "tests/conformance"];

/// Returns the path and the text of each text file in these folders of the repository.
fn read_text_files(folders: [&str; 2]) -> Vec<(PathBuf, String)> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut files = Vec::new();

    for entry in folders.into_iter().flat_map(|folder| ignore::Walk::new(root.join(folder))) {
        let path = entry.expect("an entry").into_path();
        if let Ok(text) = fs::read_to_string(&path) {
            files.push((path.strip_prefix(root).expect("a path inside").to_owned(), text));
        }
    }
    files
}

fn names_newest_edition(text: &str) -> bool {
    text.contains(&format!("edition: {}", NEWEST_EDITION.number()))
}

#[test]
fn scripts_and_benches_write_the_newest_edition() {
    let mut older = Vec::new();

    for (path, text) in read_text_files(["tests", "benches"]) {
        let is_rust_test = path.starts_with("tests") && path.extension() == Some("rs".as_ref());
        let is_in_corpus = CORPORA.iter().any(|corpus| path.starts_with(corpus));
        let writes_workspace = text.contains("common.yaml") && text.contains("hierarchy");

        if writes_workspace && !is_rust_test && !is_in_corpus && !names_newest_edition(&text) {
            older.push(path);
        }
    }
    assert!(older.is_empty(), "these files write a data/common.yaml without the newest edition: {older:?}");
}

/// `suil test` uses edition 1 for a case that names no edition.
#[test]
fn the_cases_of_modules_name_the_newest_edition() {
    let mut older = Vec::new();

    for (path, text) in read_text_files(["modules", "data-example/modules"]) {
        let is_case = path.parent().is_some_and(|folder| folder.ends_with("tests"));
        let is_about_an_edition = path.file_name().is_some_and(|name| name.to_string_lossy().starts_with("edition-"));

        if is_case && !is_about_an_edition && !names_newest_edition(&text) {
            older.push(path);
        }
    }
    assert!(older.is_empty(), "add the newest `edition` to `node`, or call the case `edition-N…`: {older:?}");
}
