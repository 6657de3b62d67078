//! Tests that a script of several lines names the line at which it fails, and that finding that line changes nothing else.

use crate::common::node_sandbox::NodeSandbox;
use crate::common::terraform_tree::assert_says;

/// The script begins in line 7 of the role.
fn create_sandbox(script: &str) -> NodeSandbox {
    let sandbox = NodeSandbox::new(&[]);
    let script = script.replace('\n', "\n      ");
    sandbox.resources(&[&format!("command a:\n    cwd: @\n    creates: @/out\n    run: |\n      {script}")]);
    sandbox
}

#[test]
fn the_error_points_at_the_failed_command() {
    for (script, lines, place, output) in [
        ("true\n\n# why\nfalse\ntouch out", "its line 4\n", "demo.yaml:10:7", "status 1 and printed nothing"),
        ("echo hello\nexit 7", "its line 2\n", "demo.yaml:8:7", ": hello"),
        ("true\nfor a in 1; do\n  ls /missing\ndone\ntouch out", "its lines 2 to 4\n", "demo.yaml:8:7", "ls: cannot"),
    ] {
        let sandbox = create_sandbox(script);
        assert_says(&sandbox.apply(&["--confirm"]).expect(1), &[lines, place, output, "!suil: failed at"]);
        assert_eq!(sandbox.read_node_file("out"), "none");
    }
}

#[test]
fn texts_continued_lines_and_the_last_status_stay_as_they_are() {
    let script = "cat >out <<'END'\none }\n$two\nEND\nsay()\n{\n  echo \"$1\" >>out\n}\nsay 'three\nfour'\nsay \\\n  five\n\
                  [ a = b ] && true\nsay $?\necho six |\n  cat >>out\ncase a in\na) say seven ;;\nesac # end";
    let sandbox = create_sandbox(script);
    sandbox.apply(&["--confirm"]).expect(0);
    assert_eq!(sandbox.read_node_file("out"), "one }\n$two\nthree\nfour\nfive\n1\nsix\nseven\n");
}

#[test]
fn the_syntax_of_bash_needs_its_first_line() {
    let script = "if [[ -d a ]]; then rmdir a; fi\ntouch out";
    assert_says(&create_sandbox(script).apply(&["--dry-run"]).expect(1), &["has `[[`, but sh runs it", "#!/bin/bash"]);

    for script in [&format!("#!/bin/bash\n{script}"), "bash -e <<'END'\n[[ -d . ]]\nEND\ntouch out"] {
        let sandbox = create_sandbox(script);
        assert_says(&sandbox.apply(&["--confirm"]).expect(0), &["!warning"]);
        assert_eq!(sandbox.read_node_file("out"), "");
    }
}

#[test]
fn a_script_with_a_syntax_error_runs_no_line() {
    let sandbox = create_sandbox("touch out\nif true; then");
    sandbox.apply(&["--confirm"]).expect(1);
    assert_eq!(sandbox.read_node_file("out"), "none");
}

#[test]
fn a_failure_says_if_the_next_run_would_skip_the_command() {
    let sandbox = NodeSandbox::new(&[]);
    sandbox.resources(&["command a: {cwd: @, run: touch out; false, unless: test -e out}"]);
    assert_says(&sandbox.apply(&["--confirm"]).expect(1), &["will skip this unfinished command", "!to continue"]);

    // Unlike `unless`, the path of `creates` does not hide an unfinished command.
    let output = create_sandbox("touch out\nfalse").apply(&["--confirm"]).expect(1);
    assert_says(&output, &["!will skip", "to continue"]);
}
