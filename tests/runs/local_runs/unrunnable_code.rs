//! Module code that would never run, and resources that are not returned.

use crate::common::sandbox::Sandbox;

const VALIDATE: &[&str] = &["validate"];
const PLAN: &[&str] = &["plan", "--node", "*"];
const APPLY: &[&str] = &["apply", "--node", "*", "--confirm"];
const EMPTY: &str = "def resources(config):\n    return []\n";

fn build_workspace(files: &[(&str, &str)]) -> Sandbox {
    let sandbox = Sandbox::with(&[
        (
            "data/common.yaml",
            "deployment: {transport: local, sudo: no}\nhierarchy: [\"roles/{role}.yaml\", \"nodes/{node}.yaml\"]\n",
        ),
        ("data/nodes/web.yaml", "modules: [app]\napp: {port: 81}\n"),
    ]);
    for (path, text) in files {
        sandbox.write(&format!("modules/app/{path}"), &text.replace("HERE", &sandbox.path().display().to_string()));
    }
    sandbox
}

#[test]
fn code_that_suil_cannot_run_is_an_error_at_its_file() {
    let misspelt = "def resource(config):\n    return []\n";
    for (path, text, expected) in [
        ("code/main.py", "from suil.sdk import Module\n", "in `code/main.star`"),
        ("code/config.py", "from suil.sdk import Config\n", "in `code/config.star`"),
        ("tasks/main.yml", "- name: a task\n", "in `code/main.star`"),
        ("tasks/install.yml", "- name: a task\n", "in `code/main.star`"),
        ("code/app.star", EMPTY, "in `code/main.star`"),
        ("code/config.star", &format!("Config = schema(port = t.port())\n{EMPTY}"), "in `code/main.star`"),
        ("main.star", EMPTY, "in `code/main.star`"),
        ("code/mian.star", EMPTY, "in `code/main.star`"),
        ("code/main.star", misspelt, "did you mean `resources`"),
        (
            "code/main.star",
            &format!("{misspelt}def check(config, facts):\n    return []\n"),
            "did you mean `resources`",
        ),
    ] {
        let sandbox = build_workspace(&[(path, text)]);
        for command in [VALIDATE, PLAN, APPLY] {
            let done = sandbox.run(command);
            let is_named = done.stderr.contains(&format!("modules/app/{path}:1:")) && done.stderr.contains(expected);
            assert!(done.status == 1 && is_named, "{command:?}: {}", done.stderr);
        }
    }
}

#[test]
fn data_and_facts_of_a_python_module_can_still_be_read() {
    let collector = "#!/bin/sh\necho '{\"key\": \"found\"}'\n";
    let sandbox = build_workspace(&[("code/main.py", "pass\n"), ("facts/collector.sh", collector)]);
    for (command, want) in [(&["config", "--merged", "--node", "web"][..], "port: 81"), (&["facts", "web"], "found")] {
        let done = sandbox.run(command);
        assert!(done.status == 0 && done.stdout.contains(want), "{command:?}: {}", done.stderr);
    }
}

#[test]
fn rewritten_modules_libraries_and_references_have_no_message() {
    let helper = "def resource(name):\n    return name\ndef deploy(config, facts, force):\n    resource(\"a\")\n";
    let reference = "def resources(config):\n    \
        return [directory(\"HERE/d\"), file(\"HERE/d/f\", content = \"\", needs = directory(\"HERE/d\"))]\n";
    let loader = format!("load(\"@modules//app/code/shared.star\", shared = \"resources\")\n{EMPTY}");
    for files in [
        &[("code/main.star", EMPTY), ("code/main.py", "pass\n"), ("tasks/main.yml", "[]\n")][..],
        &[("code/shared.star", EMPTY), ("../other/code/main.star", &loader)],
        &[("code/shared.star", "def name():\n    return 1\n")],
        &[("code/main.star", helper)],
        &[("code/main.star", reference)],
    ] {
        for command in [VALIDATE, PLAN] {
            let done = build_workspace(files).run(command);
            assert!(done.status == 0 && !done.stderr.contains("module `app`"), "{files:?}: {}", done.stderr);
        }
    }
}

#[test]
fn unused_code_is_a_warning_if_its_module_does_something_else_and_nothing_if_no_node_has_it() {
    let sandbox = build_workspace(&[
        ("code/app.star", EMPTY),
        ("data/app.yaml", "app: {port: 80}\n"),
        ("../library/code/shared.star", EMPTY),
    ]);
    for command in [VALIDATE, PLAN, APPLY] {
        let said = sandbox.run(command).expect(0).stderr;
        assert!(said.contains("warning: module `app`: suil cannot run") && !said.contains("library"), "{said}");
    }
}

#[test]
fn a_resource_that_is_not_returned_is_one_warning_at_its_call() {
    let body = "    for name in [\"a\", \"b\"]:\n        file(\"HERE/\" + name, content = \"\")\n    return []\n";
    for (function, commands, words) in [
        ("resources(config)", &[VALIDATE, PLAN, APPLY, &["test"]][..], "is not returned"),
        ("deploy(config, facts, force)", &[PLAN, APPLY, &["test"]], "is made in `deploy()`"),
    ] {
        let main = format!("def {function}:\n{body}");
        let sandbox = build_workspace(&[("code/main.star", &main), ("tests/empty.yaml", "operations: []\n")]);
        for command in commands {
            let done = sandbox.run(command);
            assert!(done.status == 0 && done.stderr.contains("code/main.star:3:9"), "{command:?}: {}", done.stderr);
            assert_eq!(done.stderr.matches(words).count(), 1, "{}", done.stderr);
        }
    }
}

#[test]
fn a_misspelt_function_beside_resources_is_a_warning() {
    for (function, near) in [("checks(config, facts)", "check"), ("fact(config)", "facts")] {
        let sandbox = build_workspace(&[("code/main.star", &format!("{EMPTY}def {function}:\n    return []\n"))]);
        for command in [VALIDATE, PLAN] {
            let said = sandbox.run(command).expect(0).stderr;
            assert!(said.contains(&format!("did you mean `{near}`")), "{command:?}: {said}");
        }
    }
}

#[test]
fn code_of_a_module_that_no_node_has_is_a_warning() {
    let sandbox = build_workspace(&[("code/main.star", EMPTY)]);
    sandbox.write("modules/old/tasks/main.yml", "- name: a task\n");
    let said = sandbox.run(VALIDATE).expect(0).stderr;
    assert!(said.starts_with("suil: warning: module `old`: suil cannot run `modules/old/tasks/main.yml`"), "{said}");
}
