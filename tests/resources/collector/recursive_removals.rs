//! Tests that code for nodes removes folders only with `remove_folder`.

use regex::Regex;
use std::path::Path;

/// The end of a file's path, and a text in its lines that may remove a folder.
const ALLOWED: &[(&str, &str)] = &[
    ("common/remove.sh", "rm -rf -- \"$entry\""),
    // Single files, in a folder that only root can change.
    ("fetch/unpack.sh", "xargs -0r rm -f --"),
    // Single files and symlinks: it neither enters nor removes a folder.
    ("files/removed-paths.sh", "-maxdepth 0 \\( -type d -o ! -delete"),
    // Temporary folders of suil.
    ("session.sh", "rm -rf -- \"$suil_"),
    ("session.sh", "rm -rf -- ${managed_notes:+"),
    ("common/managed-notes.sh", "*.suil-*) rm -rf"),
    ("services/container.sh", "rm -rf -- \"$container_folder\""),
    ("undo/paths.sh", "rm -rf -- \"$journal_file\""),
    ("undo/restore-paths.sh", "rm -rf -- ./.suil-undo"),
    ("undo/upkeep.sh", "rm -rf -- \"$@\""),
    ("session.sh", "rm -rf -- \"$journal_own\""),
    ("journal_session.rs", "$journal_own"),
    ("files/originals.sh", "rm -rf -- \"$original_new\""),
    ("files/written-files.sh", "staged\""),
];

const REMOVAL: &str = r"\b(rm|userdel)\s([^;&|]*\s)?-([a-zA-Z]*[rR]|-recursive|-remove)|\s--?delete\b|--remove-(home|all-files)|-exec(dir)? rm\b|xargs.* rm\b|venv.*clear|git\b.* clean\b|rmtree";

fn find_removals(path: &Path, patterns: &[Regex; 2], found: &mut Vec<String>) {
    let name = path.to_string_lossy();
    if ["/tests", "tests.rs", "_test.rs", ".md"].iter().any(|end| name.ends_with(end)) {
        return;
    }
    if let Ok(entries) = std::fs::read_dir(path) {
        return entries.for_each(|entry| find_removals(&entry.expect("an entry").path(), patterns, found));
    }
    let [removal, harmless] = patterns;
    let text = String::from_utf8_lossy(&std::fs::read(path).expect("a file")).into_owned();
    for line in text.lines().take_while(|line| *line != "mod tests {") {
        let is_allowed = || ALLOWED.iter().any(|(file, words)| name.ends_with(file) && line.contains(words));
        if removal.is_match(line) && removal.is_match(&harmless.replace_all(line, "")) && !is_allowed() {
            found.push(format!("{name}: {line}"));
        }
    }
}

#[test]
fn one_function_removes_folders() {
    let patterns = [REMOVAL, r"^\s*(#|//).*"].map(|text| Regex::new(text).expect("a pattern"));
    for line in ["rm -fr a", "rm -f -R a", "userdel -r a", "find a -delete", "python3 -m venv --clear a"] {
        assert!(patterns[0].is_match(line), "{line}");
    }
    let mut found = Vec::new();
    for folder in ["collector", "modules", "crates/hosts/src"] {
        find_removals(&Path::new(env!("CARGO_MANIFEST_DIR")).join(folder), &patterns, &mut found);
    }
    assert_eq!(found, Vec::<String>::new(), "use remove_folder of collector/common/remove.sh");
}
