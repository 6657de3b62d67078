//! Checks that only the table of rules tells the editions apart. `Edition` has no order, so `<` does not even compile.

use super::sleeping_tests::find_test_code;
use regex::Regex;
use std::fs;
use std::path::Path;
use std::sync::LazyLock;

/// The editions with their defaults, and the table.
const ALLOWED: [&str; 2] = ["crates/hosts/src/edition.rs", "crates/hosts/src/rules/mod.rs"];

fn names_an_edition(line: &str) -> bool {
    static NAME: LazyLock<Regex> = LazyLock::new(|| {
        let rust = r"Edition::(First|Second|Third)|edition(\(\))?\.number\(\) *[<>=!]";
        let starlark = r"(^|[^.\w`])edition\(\)|suil\.edition";
        Regex::new(&format!("{rust}|{starlark}")).expect("a pattern")
    });
    NAME.is_match(line)
}

#[test]
fn no_product_code_compares_editions() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let entries = ["crates", "src", "modules"].into_iter().flat_map(|folder| ignore::Walk::new(root.join(folder)));

    let mut found = Vec::new();
    for path in entries.map(|entry| entry.expect("an entry").into_path()) {
        let name = path.strip_prefix(root).expect("a path inside");
        let is_code = path.extension().is_some_and(|ending| ending == "rs" || ending == "star" || ending == "j2");
        if !is_code || ALLOWED.iter().any(|allowed| name == Path::new(allowed)) {
            continue;
        }

        let text = fs::read_to_string(&path).expect("a text");
        let end = find_test_code(name, &text).unwrap_or(usize::MAX);
        let lines = text.lines().zip(1..end).filter(|(line, _)| names_an_edition(line));
        found.extend(lines.map(|(_, number)| format!("{}:{number}", name.display())));
    }
    assert!(found.is_empty(), "ask a `Rule`, or `edition_rule()` in a module, in:\n{}", found.join("\n"));
}

#[test]
fn planted_comparisons_are_found() {
    for code in
        ["edition == Edition::First", "entry.edition().number() > 1", "if edition() > 1:", "config.suil.edition"]
    {
        assert!(names_an_edition(code), "{code}");
    }
    assert!(!names_an_edition("Rule::LeftKey.is_enforced(entry.edition())"));
}
