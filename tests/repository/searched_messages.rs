//! Checks that no product code searches, compares or edits suil's own messages and titles, so that they can be reworded.

use super::sleeping_tests::find_test_code;
use regex::Regex;
use std::fs;
use std::path::Path;
use std::sync::LazyLock;

/// The files that may have one such search.
const EXCEPTIONS: &[&str] = &[
    // They avoid printing a name or a fingerprint twice.
    "crates/hosts/src/node/transport/server_key.rs",
    "crates/import/src/ansible/inventory_reader.rs",
    "src/ui/host_runs/run_words.rs",
    "src/ui/plan/brief_details.rs",
    "src/ui/plan/mod.rs",
    // They compare two texts of the same origin, whatever their wording is.
    "crates/hosts/src/run/record/run_history/run_difference.rs",
    "src/commands/workspace/validate_workspace.rs",
    "src/ui/host_runs/run_details.rs",
    // It finds a shared constant, which passes through the template engine as text.
    "crates/terraform/src/layer/lint/mod.rs",
    // It removes a made-up key from a message, and decides nothing.
    "src/project/stacks/workspace_lookup.rs",
];

/// Returns the numbers of the lines with a search.
fn find_searches(text: &str) -> Vec<usize> {
    static SEARCH: LazyLock<Regex> = LazyLock::new(|| {
        let message = r"(\.what|\.title|\bhelp|\bnote\.text)(\s*\.as_(str|deref)\(\))?";
        let method = r"contains|starts_with|ends_with|strip_\w+|r?split(n|_once)?|replacen?|r?find|matches";
        let pattern = format!(r"{message}\s*(\.({method})\(|[=!]= )|[=!]= [&*\w.]+\.(what|title|help)\b[^(]");
        Regex::new(&pattern).expect("a pattern")
    });
    SEARCH.find_iter(text).map(|found| text[..found.start()].matches('\n').count() + 1).collect()
}

#[test]
fn no_product_code_searches_a_message() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let entries = ["crates", "src"].into_iter().flat_map(|folder| ignore::Walk::new(root.join(folder)));
    let paths = entries.map(|entry| entry.expect("an entry").into_path());

    let mut found = Vec::new();
    for path in paths.filter(|path| path.extension() == Some("rs".as_ref())) {
        let text = fs::read_to_string(&path).expect("a text");
        let path = path.strip_prefix(root).expect("a path inside");
        let end = find_test_code(path, &text).unwrap_or(usize::MAX);
        let lines: Vec<usize> = find_searches(&text).into_iter().filter(|line| *line < end).collect();

        let allowed = EXCEPTIONS.iter().filter(|file| path == Path::new(file)).count();
        if lines.len() > allowed {
            found.extend(lines.iter().map(|line| format!("{}:{line}", path.display())));
        }
    }

    found.sort();
    assert!(found.is_empty(), "use a value, such as `Problem::subjects`, and not the text in:\n{}", found.join("\n"));
}

#[test]
fn planted_searches_are_found() {
    for code in ["p.what.contains(a)", "p.what\n  .ends_with(a)", "c.title == a", "a != c.title;", "help.replace(a, b)"]
    {
        assert_eq!(find_searches(code), [1], "{code}");
    }
    assert_eq!(find_searches("p.what = mask.apply(&p.what);"), [0; 0]);
}
