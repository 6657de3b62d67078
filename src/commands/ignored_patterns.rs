//! Completes the `.gitignore` of a new workspace or tree of stacks.

use std::path::Path;
use suil_base::core::{Problem, file};

/// Adds the lines of `wanted` that the `.gitignore` in `root` lacks. Returns false if it has all patterns already.
pub fn add_ignored_patterns(root: &Path, wanted: &str) -> Result<bool, Problem> {
    let path = root.join(".gitignore");
    if path.symlink_metadata().is_err() {
        std::fs::create_dir_all(root).map_err(|e| Problem::io("make folder", root, &e))?;
        return file::write(&path, wanted.as_bytes(), 0o644).map(|()| true);
    }

    let old = file::read(&path).map_err(|e| Problem::io("read", &path, &e))?;
    let old = String::from_utf8_lossy(&old);
    let missing: Vec<&str> = wanted.lines().filter(|line| !old.lines().any(|own| own.trim() == *line)).collect();
    if missing.iter().all(|line| line.starts_with('#')) {
        return Ok(false);
    }
    file::append_lines(&path, &missing, 0o644).map(|()| true)
}
