//! The expected answer of a case, and the case as a workspace.

use crate::common::{processes::CommandOutput, sandbox::Sandbox};
use std::path::{Path, PathBuf};
use suil_base::core::PlainValue;

pub fn folder(case: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/cases/open").join(case)
}

pub fn text(case: &str, file: &str) -> String {
    let path = folder(case).join(file);
    std::fs::read_to_string(&path).unwrap_or_else(|e| panic!("{}: {e}", path.display()))
}

pub fn wanted(case: &str) -> PlainValue {
    PlainValue::from_json(&text(case, "expect.json")).expect("expect.json")
}

/// Creates a sandbox whose work folder is the input of a case, with a folder for every module that it names.
pub fn create_case_workspace(case: &str, modules: &[&str]) -> Sandbox {
    let sandbox = Sandbox::copy(&format!("tests/cases/open/{case}/input"));
    modules.iter().for_each(|module| sandbox.write(&format!("modules/{module}/requires.yaml"), ""));
    sandbox
}

pub fn map<'a>(value: &'a PlainValue, key: &str) -> impl Iterator<Item = (&'a String, &'a PlainValue)> {
    value.get(key).and_then(PlainValue::as_map).unwrap_or_else(|| panic!("no {key}")).iter()
}

/// Returns the words of a list.
pub fn words<'a>(value: &'a PlainValue, key: &str) -> impl Iterator<Item = &'a str> {
    let list = value.get(key).and_then(PlainValue::as_list).unwrap_or_else(|| panic!("no {key}"));
    list.iter().map(|word| word.as_str().expect("a word"))
}

/// True if `got` fits the expectation, which may use `any` and `never`. A missing value is "absent".
pub fn fits(want: &PlainValue, got: Option<&PlainValue>) -> bool {
    if let Some(any) = want.get("any").and_then(PlainValue::as_list) {
        return want.get("never") != got && any.iter().any(|want| fits(want, got));
    }
    match (want, got) {
        (PlainValue::Str(word), None) => word == "absent",
        (PlainValue::Map(want), Some(PlainValue::Map(got))) => {
            let no_more = got.keys().all(|key| want.contains_key(key));
            no_more && want.iter().all(|(key, want)| fits(want, got.get(key)))
        }
        (want, got) => Some(want) == got,
    }
}

/// Returns `config --merged` for the nodes that `select` names.
#[track_caller]
pub fn merged(sandbox: &Sandbox, select: &[&str]) -> PlainValue {
    let left = sandbox.run(&[&["config", "--merged", "--output", "json"], select].concat());
    assert_eq!(left.status, 0, "{}", left.stderr);
    PlainValue::from_json(&left.stdout).expect("JSON")
}

/// Returns the value of a node at a path such as `app.seq[0]`.
pub fn at<'a>(merged: &'a PlainValue, node: &str, path: &str) -> Option<&'a PlainValue> {
    let nodes = merged.get("nodes").and_then(PlainValue::as_list).expect("nodes");
    let node = nodes.iter().find(|one| one.get("name").and_then(PlainValue::as_str) == Some(node)).expect(node);
    let path = path.replace('[', ".").replace(']', "");
    node.get("data").and_then(|data| data.get_path(&path.split('.').collect::<Vec<_>>()))
}

/// Checks a failure with these words and without a result on stdout. With an output format for programs, the problems
/// are on stdout.
#[track_caller]
pub fn refused<'a>(left: &CommandOutput, words: impl IntoIterator<Item = &'a str>) {
    let told = PlainValue::from_json(&left.stdout).ok();
    let keys = told.as_ref().and_then(PlainValue::as_map).map(|map| map.keys().map(String::as_str).collect::<Vec<_>>());
    assert!(left.stdout.is_empty() || keys.is_some_and(|keys| keys == ["version", "problems"]), "{}", left.stdout);
    names_mistakes(left, words);
}

/// Checks the same for a command that continues with the nodes that have no mistake.
#[track_caller]
pub fn names_mistakes<'a>(left: &CommandOutput, words: impl IntoIterator<Item = &'a str>) {
    assert_eq!(left.status, 1, "{}", left.stderr);
    assert!(left.stderr.starts_with("suil: "), "{}", left.stderr);
    for word in words {
        assert!(left.stderr.contains(word), "nothing names {word:?} in\n{}", left.stderr);
    }
    for foreign in ["panicked", "os error", "Some(", "None", "stack backtrace"] {
        assert!(!left.stderr.contains(foreign), "{}", left.stderr);
    }
}

/// Checks that nothing was recorded and no node was contacted.
#[track_caller]
pub fn untouched(sandbox: &Sandbox) {
    for name in ["facts", ".runs", ".suil"] {
        assert!(!sandbox.path().join(name).exists(), "{name} was written");
    }
}
