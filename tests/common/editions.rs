//! The edition of a test's workspace.
//!
//! Tests use the newest edition, as `suil init` does. [`write_file`](super::files::write_file) adds it to each
//! `data/common.yaml` that names no edition. A test about an older edition calls [`set_edition`] or [`remove_edition`].

use std::fs;
use std::path::Path;
use suil_hosts::edition::Edition;

pub const NEWEST_EDITION: Edition = Edition::ALL[Edition::ALL.len() - 1];

pub const COMMON_FILE: &str = "data/common.yaml";

/// Returns the text of a `data/common.yaml` with the newest edition, unless the text already names an edition.
pub fn default_to_newest_edition(common: &str) -> String {
    if common.contains("edition:") { common.to_owned() } else { append_edition(common, NEWEST_EDITION) }
}

/// Changes the edition of the workspace in `root`.
pub fn set_edition(root: &Path, edition: Edition) {
    fs::write(root.join(COMMON_FILE), append_edition(&read_without_edition(root), edition)).expect("a file");
}

/// Turns the workspace in `root` into a workspace from before the editions.
pub fn remove_edition(root: &Path) {
    fs::write(root.join(COMMON_FILE), read_without_edition(root)).expect("a file");
}

/// The edition comes last, so that the lines which the test has written keep their numbers in messages.
fn append_edition(common: &str, edition: Edition) -> String {
    format!("{}\nedition: {}\n", common.trim_end_matches('\n'), edition.number())
}

fn read_without_edition(root: &Path) -> String {
    let common = fs::read_to_string(root.join(COMMON_FILE)).expect("a workspace");
    common.split_inclusive('\n').filter(|line| !line.starts_with("edition:")).collect()
}
