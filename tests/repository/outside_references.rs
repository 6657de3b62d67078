//! Pages, comments and descriptions of cases refer to no document that a clone lacks.

use regex::Regex;
use std::path::Path;

const ROOT: &str = env!("CARGO_MANIFEST_DIR");
const FOLDERS: [&str; 10] =
    [".ci", ".github", "benches", "collector", "crates", "docs", "modules", "site", "src", "tests"];
/// The folders of a case that contain invented trees.
const INVENTED: [&str; 4] = ["expected", "input", "repo", "workspace"];
/// Pages that suil writes for its user.
const WRITTEN: [&str; 1] = ["from-ansible.md"];

/// Adds the paths of the files below `folder`, which is empty or ends with a slash.
fn list_files(folder: &str, found: &mut Vec<String>) {
    for entry in std::fs::read_dir(Path::new(ROOT).join(folder)).expect("a folder") {
        let entry = entry.expect("an entry");
        let name = entry.file_name().to_string_lossy().into_owned();
        if !entry.file_type().expect("a type").is_dir() {
            found.push(format!("{folder}{name}"));
        } else if !folder.is_empty() || FOLDERS.contains(&name.as_str()) {
            list_files(&format!("{folder}{name}/"), found);
        }
    }
}

struct ReferenceFinder {
    /// The pages of the repository, each with a leading slash.
    pages: Vec<String>,
    /// The name of a page, but not within a URL or as the value of an option.
    page: Regex,
    /// A document without a file name, or a number of its sections or sources.
    unnamed: Regex,
}

impl ReferenceFinder {
    fn new(files: &[String]) -> ReferenceFinder {
        let unnamed = r"(?-u)\b[Tt]he (behaviour document|design document|specification[.,;:])|^spec:|\bR\d\d [\w.-]+/|\b([Ii]ssue|[Ff]inding) \d";
        ReferenceFinder {
            pages: files.iter().filter(|file| file.ends_with(".md")).map(|file| format!("/{file}")).collect(),
            page: Regex::new(r"(?-u)(?:^|[ (`\[])(?:\.*/)*(\w[\w./-]*\.md)\b").expect("a pattern"),
            unnamed: Regex::new(unnamed).expect("a pattern"),
        }
    }

    fn is_missing(&self, page: &str) -> bool {
        let end = format!("/{}", page.trim_start_matches("modules/NAME/"));
        !WRITTEN.contains(&page) && !self.pages.iter().any(|known| known.ends_with(&end))
    }

    /// The lines of prose in a file that refer to a missing document.
    fn find_lines(&self, file: &str, text: &str) -> Vec<String> {
        let (is_page, is_case) = (file.ends_with(".md"), file.ends_with("/case.yaml"));
        let (mut in_code, mut found) = (false, Vec::new());
        for (at, line) in text.lines().map(str::trim_start).enumerate() {
            in_code ^= is_page && line.starts_with("```");
            let is_prose = if is_page { !in_code } else { line.starts_with("//") || line.starts_with("# ") };
            if is_prose && self.page.captures_iter(line).any(|name| self.is_missing(&name[1]))
                || (is_prose || is_case) && self.unnamed.is_match(line)
            {
                found.push(format!("{file}:{}: {line}", at + 1));
            }
        }
        found
    }
}

#[test]
fn no_text_refers_to_a_document_that_a_clone_lacks() {
    let mut files = Vec::new();
    list_files("", &mut files);
    assert!(files.len() > 1000, "only {} files were found", files.len());
    let finder = ReferenceFinder::new(&files);
    let mut found = Vec::new();
    let is_invented = |file: &str| file.starts_with("tests/") && file.split('/').any(|name| INVENTED.contains(&name));
    for file in files.iter().filter(|file| !is_invented(file)) {
        // Pictures and links to folders have no text.
        let Ok(text) = std::fs::read_to_string(Path::new(ROOT).join(file)) else { continue };
        found.extend(finder.find_lines(file, &text));
    }
    assert!(found.is_empty(), "state the fact, or name a file of the repository:\n{}", found.join("\n"));
}

#[test]
fn each_kind_of_reference_is_found() {
    let finder = ReferenceFinder::new(&["docs/data.md".to_owned()]);
    for (file, text, count) in [
        ("a.md", "If a case and PLAN.md differ", 1),
        ("a.md", "See [data](../../notes/data.md).", 1),
        ("a.md", "Paths follow the behaviour document.", 1),
        ("a.md", "R56 chef/chef#1", 1),
        ("a/case.yaml", "spec: [\"4\"]", 1),
        ("a.rs", "    // As `docs/old.md` says.", 1),
        ("a.sh", "# For issue 12.", 1),
        ("a.md", "See [data](../docs/data.md#merge), https://example.com/b.md and chef/chef#1.", 0),
        ("a.md", "```\ncat report.md\n```", 0),
    ] {
        assert_eq!(finder.find_lines(file, text).len(), count, "{text}");
    }
}
