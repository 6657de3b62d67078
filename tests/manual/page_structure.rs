//! The links and tables of the README and the manual, and the index.

use super::{ROOT, list_all_pages, list_pages, read_prose, to_anchor};
use regex::Regex;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

/// The documents that `.ci/package` ships.
const PACKAGED: [&str; 4] = ["README.md", "CHANGELOG.md", "SECURITY.md", "docs"];

#[test]
fn every_relative_link_leads_to_a_file_and_to_a_heading_of_it_in_a_package_too() {
    let is_packaged = |path: &Path| PACKAGED.iter().any(|top| path.starts_with(top));
    let (mut checked, mut broken) = (0, Vec::new());
    for page in list_all_pages() {
        for (path, anchor) in list_links(&page) {
            checked += 1;
            let exists = Path::new(ROOT).join(&path).exists() && (is_packaged(&path) || !is_packaged(&page));
            if !exists || !anchor.is_empty() && !anchors(&read_prose(&path)).contains(&anchor) {
                broken.push(format!("{}: {}#{anchor}", page.display(), path.display()));
            }
        }
    }
    assert!(checked > 50, "only {checked} links were found");
    assert!(broken.is_empty(), "these links lead nowhere, or out of a package:\n{}", broken.join("\n"));
}

#[test]
fn every_table_has_a_header() {
    let mut wrong = Vec::new();
    for page in list_all_pages() {
        let prose = read_prose(&page);
        let lines: Vec<&str> = prose.lines().map(str::trim).chain([""]).collect();
        for (at, three) in lines.windows(3).enumerate() {
            let is_start = !three[0].starts_with('|') && three[1].starts_with('|');
            if is_start && !(three[1].contains(char::is_alphabetic) && three[2].starts_with("| ---")) {
                wrong.push(format!("{}:{}", page.display(), at + 2));
            }
        }
    }
    assert!(wrong.is_empty(), "these tables have no header: {wrong:?}");
}

/// A folder with a `README.md` lists its pages there.
#[test]
fn the_index_lists_every_page() {
    let index = Path::new("docs/README.md");
    for page in list_pages(Path::new("docs")).iter().filter(|page| *page != index) {
        let own = page.with_file_name("README.md");
        let list = if own != *page && Path::new(ROOT).join(&own).exists() { &own } else { index };
        assert!(list_links(list).iter().any(|(path, _)| path == page), "{list:?} does not list {page:?}");
    }
}

/// The file and the anchor of each relative link of a page.
fn list_links(page: &Path) -> Vec<(PathBuf, String)> {
    // The first branch skips code.
    static LINK: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"`[^`\n]*`|\]\(([^()\s]+)\)").expect("a pattern"));
    let prose = read_prose(page);
    let targets = LINK.captures_iter(&prose).filter_map(|found| Some(found.get(1)?.as_str()));
    let links = targets.filter(|target| !target.contains("://")).map(|target| {
        let (file, anchor) = target.split_once('#').unwrap_or((target, ""));
        (if file.is_empty() { page.to_owned() } else { join_path(page, file) }, anchor.to_owned())
    });
    links.collect()
}

/// `docs/hosts/data.md` and `../README.md` give `docs/README.md`.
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
        let anchor = to_anchor(line.trim_start_matches('#').trim());
        let next = (1..).map(|n| format!("{anchor}-{n}")).find(|name| !found.contains(name));
        match found.contains(&anchor) {
            true => found.extend(next),
            false => drop(found.insert(anchor)),
        }
    }
    found
}
