//! Checks the pages of the manual against each other and against the program.

mod ci_examples; // the pipelines in docs/automation/ci
mod generated_parts; // lists and tables that `BLESS=1` writes
mod guide_examples; // the number of examples in the guides
mod guide_rules; // what the guides must not use
mod manual_limits; // the numbers in docs/reference/limits.md
mod own_server; // the recipes on the server of `.ci/try-system`
mod page_structure; // links, tables and the index
pub mod readme_commands; // the commands that README.md shows
mod reference_examples; // the example of each kind and of each stock module
mod stack_workflows; // the workflows in docs/automation/github install the right Terraform

use crate::common::files::read_repository_file;
use std::path::{Path, PathBuf};

const ROOT: &str = env!("CARGO_MANIFEST_DIR");

/// The kinds of resources, and `tree`, which module code turns into files and directories.
fn list_kinds() -> impl Iterator<Item = &'static str> {
    suil_hosts::resource::KINDS.iter().copied().chain(["tree"])
}

/// The Markdown files in a folder of the repository and below it, sorted.
fn list_pages(folder: &Path) -> Vec<PathBuf> {
    let mut pages = Vec::new();
    for entry in std::fs::read_dir(Path::new(ROOT).join(folder)).expect("a folder") {
        let entry = entry.expect("an entry");
        let path = folder.join(entry.file_name());
        if entry.path().is_dir() {
            pages.extend(list_pages(&path));
        } else if path.extension().is_some_and(|extension| extension == "md") {
            pages.push(path);
        }
    }
    pages.sort();
    pages
}

/// The pages of the manual, and the documents at the top of the repository.
pub fn list_all_pages() -> Vec<PathBuf> {
    let mut pages = list_pages(Path::new("docs"));
    pages.extend(["README.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md"].map(PathBuf::from));
    pages
}

/// The text of a page with empty lines in place of its code blocks.
fn read_prose(path: &Path) -> String {
    let text = read_repository_file(path);
    let mut in_code = false;
    let lines = text.lines().map(|line| {
        let fence = line.trim_start().starts_with("```");
        in_code ^= fence;
        if fence || in_code { "\n".to_owned() } else { format!("{line}\n") }
    });
    lines.collect()
}

/// The title and the text of each section of the second level.
fn split_sections(text: &str) -> impl Iterator<Item = (&str, &str)> {
    text.split("\n## ").skip(1).filter_map(|section| section.split_once('\n'))
}

/// The anchor of a heading, as GitHub makes it.
fn to_anchor(title: &str) -> String {
    let kept = title.chars().filter(|c| c.is_alphanumeric() || matches!(c, ' ' | '-' | '_'));
    kept.collect::<String>().replace(' ', "-").to_lowercase()
}
