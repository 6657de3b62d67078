//! Runs the scripts of `.ci/` in a small repository: which tests a change selects, the schedule, and the lints of Python.

use crate::common::{files::copy_from_repository, git::git, processes::CommandOutput, sandbox::Sandbox};
use std::process::Command;

const PARTS: &str = "\
builds bare
stacks rules

/docs/*
/README.md
    manual
/modules/*
    hosts
    cycle
/modules/{name}/*
    +cycle::{name}
";

const TESTS: &str = "\
plain main repository::words
plain main manual::links
plain main manual_pages::all
plain hosts plan::order
core main cycle::ssh
modules main cycle::php
modules main cycle::time
";

/// The test of the part `rules`. Like the real tests, it finds its input by a path that is compiled in.
const LIBRARY: &str = concat!(
    "mod rule_model { #[test] fn what_is_applied() {",
    r#"assert_eq!(std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/input")).unwrap(), "good");"#,
    "} }"
);

fn create_repository() -> Sandbox {
    let sandbox = Sandbox::with(&[
        ("Cargo.toml", "[package]\nname = 'suil-small'\nedition = '2024'\n"),
        ("src/lib.rs", LIBRARY),
        ("input", "good"),
        (".gitignore", "/target\n"),
        ("listed-tests", TESTS),
    ]);
    for folder in [".ci", ".config"] {
        copy_from_repository(folder, &sandbox.path().join(folder));
    }
    sandbox.write(".ci/parts", PARTS);
    sandbox.write(".ci/passed", "# The table\n");
    sandbox.write(".ci/bare-test", "#!/bin/sh\n");
    sandbox.write(".ci/exempt-python", "");

    run_shell(&sandbox, "cargo generate-lockfile --offline").expect(0);
    git(&sandbox.path(), &["init"]);
    commit_all(&sandbox);
    sandbox
}

/// Returns the commit as the table has it.
fn commit_all(sandbox: &Sandbox) -> String {
    git(&sandbox.path(), &["add", "."]);
    git(&sandbox.path(), &["commit", "--allow-empty", "-m", "Change"]);
    git(&sandbox.path(), &["rev-parse", "--short=12", "HEAD"]).trim().to_owned()
}

fn run_shell(sandbox: &Sandbox, script: &str) -> CommandOutput {
    let mut shell = Command::new("sh");
    shell.args(["-c", script]).current_dir(sandbox.path()).env("CARGO_TARGET_DIR", sandbox.path().join("target"));
    shell.output().expect("sh starts").into()
}

/// Returns the rows of `.ci/passed` without their seconds.
fn read_results(sandbox: &Sandbox) -> String {
    run_shell(sandbox, "awk '!/^#/ { print $1, $3, $4 }' .ci/passed").stdout
}

#[test]
#[ignore = "needs Python"]
fn a_path_selects_the_tests_of_all_its_rules() {
    let sandbox = create_repository();
    let select = |path: &str| run_shell(&sandbox, &format!(".ci/select-tests select {path} <listed-tests"));

    select("docs/a/b.md").is(0, "plain manual::links\nplain repository::words\n", "");
    select("modules/php/code/main.star").is(
        0,
        "core cycle::ssh\nmodules cycle::php\nplain plan::order\nplain repository::words\n",
        "The change also concerns these parts of `.ci/long`: modules\n",
    );

    sandbox.write(".ci/parts", &PARTS.replace("manual", "renamed"));
    select("").is(1, "", ".ci/parts:6: `renamed` names no test\n");
}

#[test]
#[ignore = "needs the tools of `.ci/run`"]
fn an_unknown_path_runs_the_whole_gate() {
    let sandbox = create_repository();
    sandbox.write(".ci/run", "#!/bin/sh\nexit 7\n");
    commit_all(&sandbox);
    run_shell(&sandbox, ".ci/changed").expect(2);

    git(&sandbox.path(), &["mv", "input", "README.md"]);
    commit_all(&sandbox);
    sandbox.write("new/docs/a b.md", "");
    let paths = "These paths may concern everything, so all of `.ci/run` runs:\ninput\nnew/docs/a b.md\n";
    run_shell(&sandbox, ".ci/changed HEAD~").is(7, paths, "");
}

#[test]
#[ignore = "needs rsync"]
fn due_tests_the_commit_and_not_the_edited_files() {
    let sandbox = create_repository();
    let good_commit = commit_all(&sandbox);
    run_shell(&sandbox, "cargo test --no-run").expect(0);
    sandbox.write("input", "broken");
    run_shell(&sandbox, ".ci/long due 60").expect(0);
    assert_eq!(read_results(&sandbox), format!("bare {good_commit} passed\nrules {good_commit} passed\n"));
    run_shell(&sandbox, ".ci/long overdue").is(0, "", "");

    // The build of an uncommitted repair must not pass for the commit either.
    let bad_commit = commit_all(&sandbox);
    sandbox.write("src/lib.rs", &LIBRARY.replace("good", "broken"));
    run_shell(&sandbox, "cargo test").expect(0);
    run_shell(&sandbox, ".ci/long due 60").expect(1);
    assert_eq!(read_results(&sandbox), format!("bare {bad_commit} passed\nrules {good_commit} failed\n"));
    assert!(run_shell(&sandbox, ".ci/long overdue").expect(1).stdout.contains("its last run failed"));
}

#[test]
#[ignore = "needs rsync"]
fn the_part_that_has_waited_longest_runs_even_if_it_does_not_fit() {
    let sandbox = create_repository();
    let [older, newer, head] = [(); 3].map(|()| commit_all(&sandbox));
    sandbox.write(".ci/passed", &format!("# The table\nbare 900 {newer} passed\nrules 900 {older} passed\n"));

    run_shell(&sandbox, ".ci/long due 1").expect(0);
    assert_eq!(read_results(&sandbox), format!("bare {newer} passed\nrules {head} passed\n"));
}

#[test]
#[ignore = "needs Cargo"]
fn the_build_of_another_clone_does_not_pass_for_this_one() {
    let sandbox = create_repository();
    sandbox.write("input", "broken");

    run_shell(&sandbox, "git clone . ../other && ../other/.ci/long rules").expect(0);
    assert!(run_shell(&sandbox, ".ci/long rules").expect(101).stdout.contains("1 failed"));
}

#[test]
#[ignore = "needs Cargo"]
fn a_part_is_overdue_without_a_recent_pass_in_this_history() {
    let sandbox = create_repository();
    let commits: Vec<String> = (0..=151).map(|_| commit_all(&sandbox)).collect();

    for (row, reason) in [
        (String::new(), "no pass is recorded"),
        (format!("rules 1 {} passed", commits[0]), "it passed 151 commits ago"),
        ("rules 1 0123456789ab passed".to_owned(), "it passed at 0123456789ab, which is not in this history"),
    ] {
        sandbox.write(".ci/passed", &format!("bare 1 {} passed\n{row}\n", commits[1]));
        let help = "help: run `.ci/long due MINUTES`, and commit `.ci/passed`";
        run_shell(&sandbox, ".ci/long overdue").is(1, &format!("overdue: {:24} {reason}\n{help}\n", "rules"), "");
    }
}

#[test]
#[ignore = "needs ruff and mypy"]
fn new_python_is_linted_and_needs_types_outside_tests() {
    const UNTYPED: &str = "#!/usr/bin/env python3\ndef double(number):\n    return 2 * number\n";
    let sandbox = create_repository();
    sandbox.write(".ci/exempt-python", "old.py\n");

    for (path, text, finding) in [
        ("old.py", "import os\n", None),
        ("tests/new.py", "import os\n", Some("imported but unused")),
        ("tests/new.py", "x=1\n", Some("+x = 1")),
        ("tests/new.py", UNTYPED, None),
        ("program", UNTYPED, Some("no-untyped-def")),
    ] {
        sandbox.write(path, text);
        let output = run_shell(&sandbox, &format!(".ci/lint {path}")).expect(i32::from(finding.is_some()));
        assert!(output.stdout.contains(finding.unwrap_or_default()), "{path}: {}", output.stdout);
    }

    let output = run_shell(&sandbox, "rm old.py; .ci/lint old.py").expect(1);
    assert!(output.stderr.contains("`old.py` does not exist"), "{}", output.stderr);
}
