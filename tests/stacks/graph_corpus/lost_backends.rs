//! Tests stacks whose folder still exists, but whose code no longer has a backend that suil can read.

use super::affected_by_modules::committed;
use super::changed_files::{ask, state, words};
use crate::common::git::git;

#[test]
fn a_stack_whose_code_cannot_be_read_any_more_is_not_unaffected() {
    for (file, text) in [("main.tf", "terraform {\n"), ("main.tf.json", "{\"terraform\": ")] {
        let json = r#"{"terraform": {"backend": {"s3": {"bucket": "b", "key": "a"}}}}"#;
        let whole = if file.ends_with(".json") { json.to_owned() } else { state("a") };
        for folder in ["stacks/a", "envs/a"] {
            let other = format!("{}/main.tf", folder.replace("/a", "/b"));
            let sandbox = committed(&[(&format!("{folder}/{file}"), &whole), (&other, &state("b"))]);
            sandbox.write(&format!("{folder}/{file}"), text);
            for command in [["infra", "affected"], ["infra", "plan"]] {
                let refused = sandbox.run(&command);
                assert_eq!((refused.status, refused.stdout.as_str()), (1, ""), "{folder}/{file}: {refused:?}");
                let why = format!("suil: `{folder}/{file}` is only read in part: ");
                assert!(refused.stderr.contains(&why), "{refused:?}");
                assert!(refused.stderr.contains(&format!("note: `{folder}` was a stack before this change\n")));
            }
        }
    }
}

#[test]
fn a_stack_that_loses_its_backend_is_named() {
    let sandbox = committed(&[("envs/a/main.tf", &state("a")), ("envs/b/main.tf", &state("b"))]);
    sandbox.write("envs/a/main.tf", "locals {}\n");
    let (affected, answer) = ask(&sandbox, ".", &[]);
    assert_eq!((affected, words(&answer, "removed")), (String::new(), "envs/a".to_owned()));
    let told = sandbox.run(&["infra", "affected"]);
    assert!(told.stdout.contains("`envs/a` is no longer a stack"), "{told:?}");
}

#[test]
fn on_the_main_branch_itself_a_note_says_how_to_compare_with_the_last_commit() {
    let sandbox = committed(&[("envs/a/main.tf", &state("a"))]);
    git(&sandbox.path(), &["branch", "-M", "main"]);
    let told = sandbox.run(&["infra", "affected"]);
    assert!(told.stderr.contains("`--base HEAD~1` compares with the commit before the last one\n"), "{told:?}");
}
