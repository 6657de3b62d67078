//! Checks that the workflows in `docs/automation/github` install the version of Terraform that `tool_version` names.

use crate::common::{processes::CommandOutput, sandbox::Sandbox, terraform_tree::find_suil_folder};
use serde_json::Value;
use std::process::Command;

const LOCAL: &str = "terraform {\n  backend \"local\" {}\n}\n";

fn read_steps(workflow: &str, job: &str) -> Vec<Value> {
    let path = format!("{}/docs/automation/github/{workflow}", env!("CARGO_MANIFEST_DIR"));
    let file: Value = serde_saphyr::from_str(&std::fs::read_to_string(path).expect("a workflow")).expect("YAML");
    file["jobs"][job]["steps"].as_array().expect("steps").clone()
}

/// The position of the step whose `key` begins with `start`.
fn find_step(steps: &[Value], key: &str, start: &str) -> usize {
    steps.iter().position(|step| step[key].as_str().is_some_and(|text| text.starts_with(start))).expect(start)
}

#[test]
fn a_job_of_a_server_installs_the_version_of_its_stack() {
    for workflow in ["stackorder-run.yml", "stackorder-run-enterprise.yml"] {
        let steps = read_steps(workflow, "stack");
        let version = &steps[find_step(&steps, "uses", "hashicorp/setup-terraform")]["with"]["terraform_version"];
        assert!(version.to_string().contains("matrix.tool_version"), "{workflow}: {version}");
    }
}

#[test]
#[ignore = "needs jq"]
fn a_job_without_a_server_reads_the_version_from_its_checkout() {
    for job in ["plan", "apply"] {
        let steps = read_steps("suil.yml", job);
        let reading = find_step(&steps, "id", "versions");
        let installation = find_step(&steps, "uses", "hashicorp/setup-terraform");
        assert!(find_step(&steps, "uses", "actions/checkout") < reading && reading < installation);
        assert!(steps[installation]["with"].to_string().contains("steps.versions.outputs.terraform"));

        for (settings, outputs) in [
            ("", ""),
            ("tool_version: 1.10", "terraform=1.10\n"),
            ("tool_version: 1.8.2\ntool: tofu", "tofu=1.8.2\n"),
            ("misspelt: setting", ""),
        ] {
            let sandbox = Sandbox::with(&[("stacks/a/main.tf", LOCAL), ("stacks/b/main.tf", LOCAL)]);
            sandbox.write("stackorder.yaml", "version: 1\nstacks: {backends: all}\n");
            sandbox.write("stacks/b/.stackorder.yaml", settings);

            let mut shell = Command::new("bash");
            shell.args(["-e", "-c", steps[reading]["run"].as_str().expect("a script")]).current_dir(sandbox.path());
            shell.env("PATH", format!("{}:{}", find_suil_folder(), std::env::var("PATH").expect("PATH")));
            CommandOutput::from(shell.env("GITHUB_OUTPUT", "outputs").output().expect("bash starts")).expect(0);

            let written = std::fs::read_to_string(sandbox.path().join("outputs")).expect("the outputs");
            assert_eq!(written, outputs, "{job}: {settings}");
        }
    }
}
