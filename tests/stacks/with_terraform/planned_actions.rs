//! Tests that every action of a plan is shown, counted and applied.

use crate::common::{processes::CommandOutput, sandbox::Sandbox};
use std::process::{Command, Stdio};
use suil_base::core::PlainValue;

const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/bin:/bin";
const RESOURCE: &str = "resource \"terraform_data\" \"db\" {}\n";
const REMOVED: &str = "removed {\n  from = terraform_data.db\n  lifecycle {\n    destroy = false\n  }\n}\n";

fn tree() -> Sandbox {
    let sandbox = Sandbox::new().set("PATH", PATH);
    write_stack(&sandbox, "db", RESOURCE);
    sandbox
}

fn write_stack(sandbox: &Sandbox, name: &str, code: &str) {
    sandbox.write(&format!("stacks/{name}/main.tf"), &format!("terraform {{\n  backend \"local\" {{}}\n}}\n{code}"));
}

#[track_caller]
fn run(sandbox: &Sandbox, arguments: &[&str]) -> CommandOutput {
    let ended = sandbox.run(&[&["infra"], arguments].concat());
    assert!(matches!(ended.status, 0 | 2), "{}{}", ended.stdout, ended.stderr);
    ended
}

#[test]
#[ignore = "needs Terraform"]
fn what_a_plan_forgets_is_shown_counted_and_applied() {
    let sandbox = tree();
    run(&sandbox, &["apply", "--all", "--fresh", "--confirm"]);
    write_stack(&sandbox, "db", REMOVED);
    let told = run(&sandbox, &["plan", "--all", "--detailed-exitcode"]);
    assert_eq!(told.status, 2);
    assert!(told.stdout.contains("planned  1 to forget\n"), "{}", told.stdout);
    let told = run(&sandbox, &["plan", "--all", "--output", "json"]);
    let json = PlainValue::from_json(&told.stdout).expect("JSON");
    let summary = &json.get("stacks").and_then(PlainValue::as_list).expect("stacks")[0];
    let forgets = summary.get_path(&["summary", "forgets"]).and_then(PlainValue::as_int);
    let addresses = summary.get_path(&["summary", "addresses", "forgets"]).and_then(PlainValue::as_list);
    assert_eq!((forgets, addresses.map(<[PlainValue]>::len)), (Some(1), Some(1)), "{}", told.stdout);
    let told = run(&sandbox, &["apply", "--all", "--confirm"]);
    assert!(told.stdout.contains("applied  1 forgotten\n"), "{}", told.stdout);
    let told = run(&sandbox, &["runs", "show"]);
    assert!(told.stdout.contains(".1"), "{}", told.stdout);
}

/// Such a stack has no other difference, so an apply could leave it out by mistake.
#[test]
#[ignore = "needs Terraform"]
fn a_stack_that_only_follows_another_forgets_all_the_same() {
    let sandbox = tree();
    write_stack(&sandbox, "net", "resource \"terraform_data\" \"a\" {}\n");
    sandbox.write("stacks/db/.stackorder.yaml", "depends_on: [stacks/net]\n");
    run(&sandbox, &["apply", "--all", "--fresh", "--confirm"]);
    write_stack(&sandbox, "db", REMOVED);
    write_stack(&sandbox, "net", "resource \"terraform_data\" \"b\" {}\n");
    sandbox.write("changed", "stacks/net/main.tf\n");
    let told = run(&sandbox, &["plan", "--changed-from", "changed"]);
    assert!(told.stdout.contains("stacks/db   planned  1 to forget\n"), "{}", told.stdout);
    run(&sandbox, &["apply", "--changed-from", "changed", "--confirm"]);
    let state = std::fs::read_to_string(sandbox.path().join("stacks/db/terraform.tfstate")).expect("a state");
    assert!(!state.contains("terraform_data"), "{state}");
}

#[test]
#[ignore = "needs Terraform"]
fn a_provisional_plan_counts_imports_and_additions_apart() {
    let sandbox = tree();
    write_stack(
        &sandbox,
        "net",
        "resource \"terraform_data\" \"a\" {}\noutput \"id\" {\n  value = terraform_data.a.id\n}\n",
    );
    let reads = "data \"terraform_remote_state\" \"net\" {\n  backend = \"local\"\n  config = {\n    path = \"../net/terraform.tfstate\"\n  }\n}\n\
                 import {\n  to = terraform_data.db\n  id = \"one\"\n}\n\
                 resource \"terraform_data\" \"db\" {\n  input = data.terraform_remote_state.net.outputs.id\n}\n";
    write_stack(&sandbox, "db", reads);
    let told = run(&sandbox, &["plan", "--all", "--text"]);
    assert!(told.stdout.contains("1 to change, 1 to import; waits for stacks/net"), "{}", told.stdout);
    assert!(told.stdout.contains("Plan: 1 to import, 0 to add, 1 to change, 0 to destroy."), "{}", told.stdout);
}

/// Runs suil on a terminal of 80 columns, and types `answer`.
fn on_a_terminal(sandbox: &Sandbox, answer: &str, arguments: &str) -> (i32, String) {
    let line = format!("stty cols 80; exec {} infra {arguments}", env!("CARGO_BIN_EXE_suil"));
    let mut command = Command::new("script");
    command.args(["-qec", &line, "/dev/null"]).current_dir(sandbox.path());
    command
        .env_clear()
        .env("PATH", PATH)
        .env("HOME", sandbox.path().join("../home"))
        .env("TERM", "xterm")
        .env("SHELL", "/bin/sh");
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("script runs");
    let mut stdin = child.stdin.take().expect("stdin");
    std::io::Write::write_all(&mut stdin, answer.as_bytes()).expect("written");
    let output = child.wait_with_output().expect("it ends");
    drop(stdin);
    (output.status.code().unwrap_or(-1), String::from_utf8_lossy(&output.stdout).into_owned())
}

#[test]
#[ignore = "needs Terraform"]
fn an_apply_without_a_plan_plans_and_asks_if_a_user_can_answer() {
    let sandbox = tree();
    let refused = sandbox.run(&["infra", "apply", "--all", "--confirm"]);
    assert_eq!(refused.status, 3, "{}", refused.stderr);
    assert!(refused.stderr.contains("run `suil infra plan --stacks stacks/db` first"), "{}", refused.stderr);
    let state = sandbox.path().join("stacks/db/terraform.tfstate");
    let (status, said) = on_a_terminal(&sandbox, "n\n", "apply --all");
    assert!(said.contains("1 to add") && said.contains("Apply? [y/N]") && !state.exists(), "{status} {said}");
    let (status, said) = on_a_terminal(&sandbox, "y\n", "apply --all");
    assert_eq!(status, 0, "{said}");
    assert!(said.contains("1 added") && state.exists(), "{said}");
    // The files of a stack changed after its plan, so suil shows the new plan.
    run(&sandbox, &["plan", "--all"]);
    write_stack(&sandbox, "db", REMOVED);
    let (status, said) = on_a_terminal(&sandbox, "y\n", "apply --all");
    assert_eq!(status, 0, "{said}");
    assert!(said.contains("1 to forget") && said.contains("1 forgotten"), "{said}");
}
