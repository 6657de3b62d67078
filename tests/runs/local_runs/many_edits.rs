//! Tests files with so many edits that suil joins them into one operation.

use crate::common::node_sandbox::{NODE, NodeSandbox};
use crate::common::terraform_tree::assert_says;
use crate::common::test_key::{IDENTITY, RECIPIENT};
use std::path::Path;

fn create_sandbox(content: &str) -> NodeSandbox {
    let sandbox = NodeSandbox::new(&[]);
    sandbox.write("data/common.yaml", &(sandbox.read("data/common.yaml") + "prune: yes\n"));
    sandbox.write_node_file("f", content);
    sandbox
}

/// One text for each number, which replaces `§`.
fn repeat(text: &str, numbers: impl IntoIterator<Item = usize>) -> Vec<String> {
    numbers.into_iter().map(|number| text.replace('§', &format!("{number:02}"))).collect()
}

fn declare(sandbox: &NodeSandbox, entries: &[String]) {
    let entries = Vec::from_iter(entries.iter().map(String::as_str));
    sandbox.resources(if entries.is_empty() { &["{}"] } else { &entries });
}

#[track_caller]
fn apply(sandbox: &NodeSandbox, entries: &[String]) -> Vec<String> {
    declare(sandbox, entries);
    sandbox.apply(&["--confirm"]).expect(0);
    sandbox.performed()
}

fn measure_folder(path: &Path) -> u64 {
    match std::fs::read_dir(path) {
        Ok(entries) => entries.map(|entry| measure_folder(&entry.expect("an entry").path())).sum(),
        Err(_) => path.metadata().expect("a file").len(),
    }
}

#[test]
fn the_node_keeps_a_few_copies_of_the_file_and_an_undo_restores_it() {
    let content = "a long line of the node\n".repeat(10_000);
    let sandbox = create_sandbox(&content);

    assert_eq!(apply(&sandbox, &repeat("'line @/f: new §': {}", 0..30)), ["make 30 edits in @/f"]);
    assert_eq!(sandbox.read_node_file("f"), content.clone() + &repeat("new §\n", 0..30).concat());
    let kept_bytes = measure_folder(sandbox.managed_list_path().parent().expect("a folder"));
    assert!(kept_bytes < 4 * content.len() as u64, "{kept_bytes}");

    sandbox.suil(&["undo", "--node", NODE, "--confirm"]).expect(0);
    assert_eq!(sandbox.read_node_file("f"), content);
}

#[test]
fn each_joined_edit_is_taken_back_by_itself() {
    for (entry, before, after) in [
        ("'line @/f: new §': {}", "", "new §\n"),
        ("'line @/f: §': {match: '^k§ ', line: k§ new}", "k§ old\n", "k§ new\n"),
        ("'block @/f: §': {content: same}", "", "# BEGIN §\nsame\n# END §\n"),
        ("'setting @/f: k§': {value: 2}", "k§ = 1\n", "k§ = 2\n"),
        ("'setting @/f: [s§] k': {value: 2}", "", "\n[s§]\nk = 2\n"),
        ("'setting @/f: [s§] k': {value: 2}", "[s§]\nj = 1\n", "[s§]\nj = 1\nk = 2\n"),
        ("'replace @/f: old§': {text: new§}", "a old§\n", "a new§\n"),
    ] {
        let build_text = |is_edited: fn(usize) -> bool| {
            let parts = (0..24).flat_map(|number| repeat(if is_edited(number) { after } else { before }, [number]));
            "x = 1\n".to_owned() + &String::from_iter(parts)
        };
        let sandbox = create_sandbox(&build_text(|_| false));

        assert_eq!(apply(&sandbox, &repeat(entry, 0..24)), ["make 24 edits in @/f"]);
        assert_eq!(sandbox.read_node_file("f"), build_text(|_| true));
        assert_eq!(apply(&sandbox, &repeat(entry, (0..24).step_by(2))), ["take back 12 edits of @/f"]);
        assert_eq!(sandbox.read_node_file("f"), build_text(|number| number % 2 == 0));
        apply(&sandbox, &[]);
        assert_eq!(sandbox.read_node_file("f"), build_text(|_| false));
    }
}

#[test]
fn an_edit_that_builds_on_an_earlier_one_gets_its_own_copy() {
    let sandbox = create_sandbox("old\n");
    let mut entries = repeat("'line @/f: line §': {}", 0..10);
    entries.push("'replace @/f: old': {text: middle}".to_owned());
    let all = [entries.clone(), vec!["'replace @/f: middle': {text: new}".to_owned()]].concat();

    assert_eq!(apply(&sandbox, &all), ["make 11 edits in @/f", "replace text in @/f"]);
    apply(&sandbox, &entries);
    assert!(sandbox.read_node_file("f").starts_with("middle\nline 00\n"));
}

#[test]
fn a_line_that_takes_its_place_from_an_earlier_edit_is_taken_back() {
    let sandbox = create_sandbox("[a]\nx\n");
    let entries = repeat("'line @/f: [b§]': {}", 0..10);
    apply(&sandbox, &[entries.clone(), vec![r"'line @/f: new': {after: '^\['}".to_owned()]].concat());

    apply(&sandbox, &entries);
    assert_eq!(sandbox.read_node_file("f"), "[a]\nx\n".to_owned() + &repeat("[b§]\n", 0..10).concat());
}

#[test]
fn edits_of_two_files_may_alternate_and_a_created_file_goes_with_its_last_line() {
    let sandbox = create_sandbox("x\n");
    let entries = repeat("'line @/f: a §': {}\n  'line @/g: b §': {create: yes}", 0..12);

    assert_eq!(apply(&sandbox, &entries), ["make 12 edits in @/f", "set a line in @/g", "make 11 edits in @/g"]);
    assert_eq!(sandbox.read_node_file("g"), repeat("b §\n", 0..12).concat());
    apply(&sandbox, &[]);
    assert_eq!(["f", "g"].map(|name| sandbox.read_node_file(name)), ["x\n", "none"]);
}

#[test]
fn only_the_edits_that_change_the_file_fire_their_triggers() {
    let sandbox = create_sandbox("line 03\n");
    let commands = repeat("command c§: {run: touch @/c§, triggered_by: ['line @/f: line §']}", [3, 7]);

    let performed = apply(&sandbox, &[repeat("'line @/f: line §': {}", 0..12), commands].concat());
    assert_eq!(performed, ["make 11 edits in @/f", "run c07"]);
}

#[test]
fn a_refused_content_leaves_the_file_as_it_was() {
    let sandbox = create_sandbox("x\n");
    declare(&sandbox, &repeat("'line @/f: line §': {validate: '! grep -q 07 %s'}", 0..12));

    assert_says(&sandbox.apply(&["--confirm"]).expect(1), &["make 12 edits", "refused the new content"]);
    assert_eq!(sandbox.read_node_file("f"), "x\n");
}

#[test]
fn the_node_repeats_the_edits_if_an_earlier_operation_has_changed_the_file() {
    let sandbox = create_sandbox("x = 1\n");
    let command = vec!["command c: {run: 'echo y = 1 >>@/f; touch @/c', creates: @/c}".to_owned()];
    let edits = repeat("'line @/f: a§ = 1': {}\n  'setting @/f: b§': {value: 2}", 0..6);

    assert_eq!(apply(&sandbox, &[command, edits].concat()), ["run c", "make 12 edits in @/f"]);
    assert_eq!(sandbox.read_node_file("f"), "x = 1\ny = 1\n".to_owned() + &repeat("a§ = 1\nb§ = 2\n", 0..6).concat());
}

#[test]
fn a_file_that_changes_after_the_plan_is_not_overwritten() {
    let sandbox = create_sandbox("x\n");
    sandbox.write_node_file("g", "");
    let intruder = vec!["'line @/g: a': {validate: 'echo by hand >>@/f; true %s'}".to_owned()];
    declare(&sandbox, &[intruder, repeat("'line @/f: line §': {}", 0..12)].concat());

    assert_says(&sandbox.apply(&["--confirm"]).expect(1), &["make 12 edits", "changed after the plan was made"]);
    assert_eq!(sandbox.read_node_file("f"), "x\nby hand\n");
}

#[test]
fn a_secret_among_the_edits_is_neither_shown_nor_remembered() {
    let sandbox = create_sandbox("");
    sandbox.remove_node_file("f");
    sandbox.write(".env", &format!("SUIL_AGE_KEY={IDENTITY}\nSUIL_AGE_RECIPIENT={RECIPIENT}\n"));
    sandbox.data(&format!("vars:\n  word: {}", sandbox.suil(&["encrypt", "Canary71"]).expect(0).stdout));
    let mut entries = repeat("'line @/f: line §': {create: yes}", 0..12);
    entries.insert(5, "'line @/f: x': {line: !TEXT 'guest {vars.word}'}".to_owned());
    declare(&sandbox, &entries);

    assert_says(&sandbox.apply(&["--confirm", "--full"]).expect(0), &["make 12 edits", "!Canary71"]);
    assert!(sandbox.read_node_file("f").contains("guest Canary71\n"));
    assert!(!std::fs::read_to_string(sandbox.managed_list_path()).expect("a list").contains("Canary71"));
}
