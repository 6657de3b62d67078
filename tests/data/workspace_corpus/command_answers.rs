//! Runs the same corpus through the command `suil config --merged --output json`, with one process for each case.

use super::{Case, corpus, corrected_answers, first_difference, yaml};
use crate::common::expected_digests::add_key;
use std::collections::BTreeMap;
use std::fs;
use std::process::Command;
use std::sync::LazyLock;
use suil_base::core::PlainValue;

struct Left {
    status: Option<i32>,
    stdout: String,
    stderr: String,
}

fn run(case: &Case) -> Left {
    let select = match (case.says("role"), case.says("node")) {
        (Some(role), None) => ["--role", role],
        (None, Some(node)) => ["--node", node],
        _ => panic!("{} selects neither a role nor a node", case.name),
    };
    let output = Command::new(env!("CARGO_BIN_EXE_suil"))
        .args(["config", "--merged", "--output", "json"])
        .args(select)
        .current_dir(case.folder.join("workspace"))
        .env_clear()
        .env("SUIL_AGE_KEY_FILE", corpus().join("keys/TEST-ONLY-identity.txt"))
        .output()
        .expect("suil starts");
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).expect("UTF-8");
    Left {
        status: output.status.code(),
        stdout: bare(&remove_known_keys(text(output.stdout))),
        stderr: text(output.stderr),
    }
}

/// Returns the output with plain digests, because the corpus has those and the program makes its digests with a key.
fn remove_known_keys(stdout: String) -> String {
    static KNOWN: LazyLock<BTreeMap<String, String>> = LazyLock::new(|| {
        let identity = fs::read_to_string(corpus().join("keys/TEST-ONLY-identity.txt")).expect("identity");
        let mut texts: Vec<String> = Case::all()
            .iter()
            .map(|case| case.folder.join("expected.yaml"))
            .filter_map(|path| fs::read_to_string(path).ok())
            .collect();
        texts.push(include_str!("corrected_answers.rs").to_owned());
        let digests =
            texts.iter().flat_map(|text| text.match_indices("sha256:").filter_map(|(at, _)| text.get(at..at + 71)));
        digests.map(|plain| (add_key(plain, &identity), plain.to_owned())).collect()
    });
    let keyed = stdout.match_indices("hmac-sha256:").filter_map(|(at, _)| stdout.get(at..at + 76));
    let known: Vec<(&str, &String)> = keyed.filter_map(|keyed| Some((keyed, KNOWN.get(keyed)?))).collect();
    known.into_iter().fold(stdout.clone(), |text, (keyed, plain)| text.replace(keyed, plain))
}

/// Returns the result as in the corpus, without the fields that suil adds to every result. Output without a result
/// gives an empty text.
fn bare(stdout: &str) -> String {
    let Ok(PlainValue::Map(mut result)) = PlainValue::from_json(stdout) else { panic!("no result: {stdout}") };
    assert_eq!(result.shift_remove("version"), Some(PlainValue::Int(1)));
    assert!(result.shift_remove("problems").is_some_and(|problems| problems.as_list().is_some()));
    let nodes = result.get_mut("nodes").and_then(|nodes| match nodes {
        PlainValue::List(nodes) => Some(nodes.iter_mut()),
        _ => None,
    });
    for node in nodes.into_iter().flatten() {
        let PlainValue::Map(node) = node else { panic!("no node: {node:?}") };
        let roles = node.shift_remove("roles");
        assert_eq!(roles, node.get("role").map(|role| PlainValue::from(vec![role.clone()])));
    }
    if result.is_empty() { String::new() } else { PlainValue::Map(result).to_json() + "\n" }
}

/// Returns the messages, with each place at the beginning of its line.
fn said(stderr: &str) -> String {
    let place = |line: &str| line.trim_start().strip_prefix("--> ").map(str::to_owned).unwrap_or(line.to_owned());
    stderr.lines().map(place).collect::<Vec<_>>().join("\n")
}

/// Words that no message may have: Rust's own, and error numbers of the system.
const FOREIGN: [&str; 9] =
    ["panicked", "RUST_BACKTRACE", "os error", "Some(", "None", "alloc::", "core::", "serde", "unwrap"];

fn refused(left: &Left) -> Option<String> {
    if (left.status, left.stdout.as_str()) != (Some(1), "") || !left.stderr.starts_with("suil: ") {
        return Some(format!("  want status 1 and an empty stdout, found {:?} and {:?}", left.status, left.stdout));
    }
    FOREIGN.iter().find(|word| left.stderr.contains(**word)).map(|word| format!("  {word:?} is no word for a person"))
}

fn judge(case: &Case, left: &Left) -> Option<String> {
    if let Some(wants) = corrected_answers::TABLE.iter().find(|row| row.0 == case.name).map(|row| &row.1) {
        let shown = said(&left.stderr);
        let found = PlainValue::from_json(&left.stdout);
        let problems = Vec::new();
        let judge = |want: &corrected_answers::Want| match (left.status, &found) {
            (Some(0), Ok(plain)) => want.judge(Ok((plain, shown.clone())), &shown, str::to_owned).err(),
            _ => refused(left).or_else(|| want.judge(Err(&problems), &shown, str::to_owned).err()),
        };
        return wants.iter().find_map(judge);
    }
    if case.says("expect") == Some("error") {
        let needle = case.says("error_contains").expect("error_contains");
        let named = left.stderr.contains(needle);
        return refused(left).or_else(|| (!named).then(|| format!("  nothing names {needle:?}")));
    }
    let want = yaml(&case.folder.join("expected.yaml")).to_json() + "\n";
    match left.status {
        Some(0) if left.stdout == want => None,
        Some(0) => Some(first_difference(&want, &left.stdout)),
        status => Some(format!("  unexpected status {status:?}")),
    }
}

#[test]
fn the_command_prints_every_case_in_the_shape_of_the_corpus() {
    let cases = Case::all();
    assert!(cases.len() > 130, "only {} cases were found", cases.len());
    let mut failures = Vec::new();
    for case in &cases {
        let left = run(case);
        failures.extend(judge(case, &left).map(|words| format!("{}\n{words}\n{}", case.name, left.stderr)));
    }
    assert!(failures.is_empty(), "{} of {} cases fail:\n\n{}", failures.len(), cases.len(), failures.join("\n\n"));
}
