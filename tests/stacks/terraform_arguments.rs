//! Tests the environment that Terraform gets, with a script in its place: arguments in `TF_CLI_ARGS` that suil refuses,
//! and the workspace of each start.

use crate::common::{files::write_program, processes::CommandOutput, sandbox::Sandbox};

/// Creates a stack whose Terraform records the workspace of each start.
fn tree(config: &str) -> Sandbox {
    let sandbox = Sandbox::new();
    let stand_in = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/common/stand-in.sh");
    let log = "echo \"$2 ${TF_WORKSPACE-none} ${TF_DATA_DIR-none}\" >> starts";
    write_program(&sandbox.path().join("tool"), &format!("#!/bin/sh\n{log}\nexec {stand_in} \"$@\"\n"));
    sandbox.write("stacks/a/main.tf", "terraform {\n  backend \"local\" {}\n}\n");
    sandbox.write("stacks/a/.stackorder.yaml", config);
    let tool = sandbox.path().join("tool").display().to_string();
    sandbox.set("SUIL_TERRAFORM_BIN", &tool)
}

fn starts(sandbox: &Sandbox) -> Vec<String> {
    let text = std::fs::read_to_string(sandbox.path().join("starts")).unwrap_or_default();
    text.lines().map(str::to_owned).collect()
}

#[track_caller]
fn well(left: &CommandOutput) {
    assert_eq!(left.status, 0, "{}{}", left.stdout, left.stderr);
}

#[test]
fn each_start_is_told_its_workspace_and_its_data_folder() {
    let foreign = [("TF_WORKSPACE", "dev"), ("TF_DATA_DIR", "/nowhere")];
    let sandbox = tree("workspace: prod\n");
    well(&sandbox.run_in("", &foreign, &["infra", "apply", "--all", "--fresh", "--confirm"]));
    let want = ["init prod", "workspace none", "plan prod", "show prod", "apply prod"];
    let data = sandbox.path().join("stacks/a/.terraform/suil/prod").display().to_string();
    assert_eq!(starts(&sandbox), want.map(|start| format!("{start} {data}")), "an instance has its own data");
    let sandbox = tree("env: {TF_DATA_DIR: /elsewhere}\n");
    well(&sandbox.run_in("", &foreign, &["infra", "plan", "--all"]));
    assert_eq!(starts(&sandbox), ["init", "plan", "show"].map(|start| format!("{start} default .terraform")));
}

#[test]
fn arguments_that_change_the_place_or_the_plan_are_refused_before_anything_starts() {
    for (name, value, argument) in [
        ("TF_CLI_ARGS", "-chdir=/x", "-chdir"),
        ("TF_CLI_ARGS_plan", "-lock=false -state=x", "-state"),
        ("TF_CLI_ARGS_apply", "--state-out=x", "-state-out"),
        ("TF_CLI_ARGS_init", "-backend-config='path=x y'", "-backend-config"),
        ("TF_CLI_ARGS_init", "-reconfigure", "-reconfigure"),
        ("TF_CLI_ARGS_plan", "-out x", "-out"),
        ("TF_CLI_ARGS_plan", "-destroy", "-destroy"),
    ] {
        let sandbox = tree("");
        for command in [["infra", "plan", "--all"].as_slice(), &["infra", "drift", "--all"]] {
            let left = sandbox.run_in("", &[(name, value)], command);
            assert_eq!(left.status, 3, "{name}={value}: {}", left.stderr);
            assert!(left.stderr.starts_with(&format!("suil: `{argument}` in {name} ")), "{}", left.stderr);
        }
        assert!(starts(&sandbox).is_empty());
    }
    let sandbox = tree("env: {TF_CLI_ARGS_plan: -out=x}\n");
    let left = sandbox.run(&["infra", "plan", "--all"]);
    assert!(left.status == 3 && left.stderr.contains("`env` of stack `stacks/a` sets it"), "{}", left.stderr);
}

#[test]
fn other_arguments_are_left_to_terraform() {
    let sandbox = tree("");
    let others = [("TF_CLI_ARGS", "-no-color"), ("TF_CLI_ARGS_plan", "-parallelism=2 -target=a.b -var 'x=-destroy'")];
    well(&sandbox.run_in("", &others, &["infra", "plan", "--all"]));
}
