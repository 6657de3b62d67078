//! Links in the README and the manual: the file that each one names exists, and so does the heading.

use regex::Regex;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

const ROOT: &str = env!("CARGO_MANIFEST_DIR");

#[test]
fn every_relative_link_leads_to_a_file_and_to_a_heading_of_it() {
    let mut pages: Vec<PathBuf> = ["README.md", "CONTRIBUTING.md", "SECURITY.md"].map(PathBuf::from).to_vec();
    pages.extend(list_pages(Path::new("docs")));
    pages.sort();
    let texts: BTreeMap<PathBuf, String> = pages.into_iter().map(|path| (path.clone(), read_prose(&path))).collect();

    let link = Regex::new(r"\]\(([^()\s]+)\)").expect("a pattern");
    let code = Regex::new("`[^`]*`").expect("a pattern");
    let (mut checked, mut broken) = (0, Vec::new());
    for (page, text) in &texts {
        for (at, line) in text.lines().enumerate() {
            for found in link.captures_iter(&code.replace_all(line, "code")) {
                let target = &found[1];
                if target.contains("://") {
                    continue;
                }
                checked += 1;
                let (file, anchor) = target.split_once('#').unwrap_or((target, ""));
                let path = if file.is_empty() { page.clone() } else { join_path(page, file) };
                let exists = Path::new(ROOT).join(&path).exists();
                if !exists || !anchor.is_empty() && !texts.get(&path).is_some_and(|t| anchors(t).contains(anchor)) {
                    broken.push(format!("{}:{}: {target}", page.display(), at + 1));
                }
            }
        }
    }
    assert!(checked > 50, "only {checked} links were found");
    assert!(broken.is_empty(), "these links lead nowhere:\n{}", broken.join("\n"));
}

/// The Markdown files in a folder of the repository and below it.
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
    pages
}

/// The text of a page with empty lines in place of its code blocks.
fn read_prose(path: &Path) -> String {
    let text = std::fs::read_to_string(Path::new(ROOT).join(path)).expect("a page");
    let mut in_code = false;
    let lines = text.lines().map(|line| {
        let fence = line.trim_start().starts_with("```");
        in_code ^= fence;
        if fence || in_code { "\n".to_owned() } else { format!("{line}\n") }
    });
    lines.collect()
}

/// `docs/hosts/data.md` and `../../README.md` give `README.md`.
fn join_path(page: &Path, link: &str) -> PathBuf {
    let mut path = page.parent().map(Path::to_owned).unwrap_or_default();
    for step in link.split('/') {
        match step {
            "." => {}
            ".." => assert!(path.pop(), "{}: {link} leaves the repository", page.display()),
            step => path.push(step),
        }
    }
    path
}

/// The anchors of a page's headings, as GitHub makes them.
fn anchors(text: &str) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    for line in text.lines().filter(|line| line.starts_with('#')) {
        let title = line.trim_start_matches('#').trim().to_lowercase();
        let kept = title.chars().filter(|c| c.is_alphanumeric() || matches!(c, ' ' | '-' | '_'));
        let anchor = kept.collect::<String>().replace(' ', "-");
        let next = (1..).map(|n| format!("{anchor}-{n}")).find(|name| !found.contains(name));
        match found.contains(&anchor) {
            true => found.extend(next),
            false => drop(found.insert(anchor)),
        }
    }
    found
}
