//! Tests states in S3: one that Terraform could not save, and one that does not exist.

use crate::common::{
    node_sandbox::NodeSandbox,
    processes::{CommandOutput, wait_until},
    s3_server::S3Bucket,
    terraform_tree::find_suil_folder,
};
use std::fs;

const POT: &str = "resource \"terraform_data\" \"pot\" {}\n";

fn create_terraform_node(modules: &[&str]) -> NodeSandbox {
    let mut sandbox = NodeSandbox::new(modules);
    sandbox.set("PATH", &format!("{}:/usr/local/bin:/usr/bin:/bin", find_suil_folder()));
    sandbox.set("CHECKPOINT_DISABLE", "1");
    sandbox.set("AWS_EC2_METADATA_DISABLED", "true");
    sandbox
}

fn shell(sandbox: &NodeSandbox, script: &str) -> CommandOutput {
    CommandOutput::from(sandbox.command_of("sh", &["-ec", script]).output().expect("sh"))
}

/// Returns a resource that adds a line to `created` on the node, and then waits while `hold` exists.
fn counted_resource(sandbox: &NodeSandbox) -> String {
    sandbox.write_node_file("hold", "");
    let command = format!("cd {}; echo pot >>created; while [ -e hold ]; do sleep 0.1; done", sandbox.node().display());
    format!("resource \"terraform_data\" \"pot\" {{\n  provisioner \"local-exec\" {{ command = \"{command}\" }}\n}}\n")
}

/// Runs an apply whose bucket is gone when Terraform saves the state.
fn apply_without_saving(sandbox: &NodeSandbox, bucket: &S3Bucket, apply: &[&str]) -> CommandOutput {
    let child = sandbox.start(apply);
    wait_until("Terraform creates the resource", || sandbox.node().join("created").exists());
    bucket.remove();
    sandbox.remove_node_file("hold");
    let failed = CommandOutput::from(child.wait_with_output().expect("an end")).expect(1);
    bucket.create();
    failed
}

/// Returns the command that the help advises.
#[track_caller]
fn find_push_command(ran: &CommandOutput) -> &str {
    let (_, rest) = ran.stderr.split_once("save it: `").unwrap_or_else(|| panic!("no help in\n{}", ran.stderr));
    rest.split('`').next().expect("a command")
}

#[test]
#[ignore = "needs Terraform and moto"]
fn a_stack_is_not_applied_again_before_its_state_is_saved() {
    let instance = "instances: {dev: {workspace: dev}}\n";
    for (settings, variables) in [("", ""), (instance, "TF_WORKSPACE=dev TF_DATA_DIR=.terraform/suil/dev")] {
        let (sandbox, bucket) = (create_terraform_node(&[]), S3Bucket::new());
        sandbox.write("stackorder.yaml", "version: 1\n");
        sandbox.write("stacks/a/.stackorder.yaml", settings);
        sandbox.write("stacks/a/main.tf", &(bucket.backend("a") + &counted_resource(&sandbox)));
        let apply = ["infra", "apply", "--all", "--fresh", "--confirm"];
        let failed = apply_without_saving(&sandbox, &bucket, &apply);
        let runs = sandbox.suil(&["infra", "runs", "--output", "json"]).expect(0).json();
        let resume = ["infra", "resume", runs["runs"][0]["id"].as_str().expect("an id")];
        let refused = sandbox.suil(&resume);
        assert_eq!((refused.status, sandbox.read_node_file("created").as_str()), (3, "pot\n"), "{refused:?}");
        let push = find_push_command(&failed);
        assert_eq!(find_push_command(&refused), push);
        assert_eq!(find_push_command(&sandbox.suil(&["infra", "plan", "--all"]).expect(0)), push);
        assert_eq!(find_push_command(&sandbox.suil(&["infra", "apply", "--all", "--confirm"]).expect(3)), push);
        assert_eq!(find_push_command(&sandbox.suil(&apply).expect(3)), push);

        shell(&sandbox, push).expect(0);
        sandbox.suil(&resume).expect(0);
        assert_eq!(sandbox.read_node_file("created"), "pot\n");
        shell(&sandbox, &format!("{variables} terraform -chdir=stacks/a plan -detailed-exitcode")).expect(0);
    }
}

#[test]
#[ignore = "needs Terraform and moto"]
fn a_layer_of_a_role_is_not_applied_again_before_its_state_is_saved() {
    let (sandbox, bucket) = (create_terraform_node(&["infra"]), S3Bucket::new());
    sandbox.data("infra: {layers: [kiln/harbor]}\n");
    sandbox.write("infra/environments/harbor/env.tfvars", "");
    sandbox.write("infra/stacks/kiln/layers/harbor/layer.tfvars", "");
    sandbox.write("infra/stacks/kiln/base/main.tf", &(bucket.backend("kiln") + &counted_resource(&sandbox)));
    let failed = apply_without_saving(&sandbox, &bucket, &["apply", "--role", "demo", "--confirm"]);
    let refused = sandbox.apply(&["--confirm"]);
    assert_eq!((refused.status, sandbox.read_node_file("created").as_str()), (3, "pot\n"), "{refused:?}");
    assert_eq!(find_push_command(&refused), find_push_command(&failed));

    shell(&sandbox, find_push_command(&failed)).expect(0);
    sandbox.apply(&["--confirm"]).expect(0);
    assert_eq!((sandbox.outcome().as_str(), sandbox.read_node_file("created").as_str()), ("nothing to do", "pot\n"));
}

#[test]
#[ignore = "needs Terraform and moto"]
fn a_state_that_is_gone_is_not_taken_for_an_empty_one() {
    let (sandbox, bucket) = (create_terraform_node(&[]), S3Bucket::new());
    sandbox.write("stackorder.yaml", "version: 1\n");
    sandbox.write(".gitignore", ".suil/\n.terraform/\n");
    sandbox.write("stacks/a/main.tf", &(bucket.backend("a") + POT));
    sandbox.write("stacks/b/main.tf", &bucket.backend("b"));
    let commit = "git add . && git -c user.name=a -c user.email=a@example.com commit -qm next";
    shell(&sandbox, &format!("git init -qb main && {commit}")).expect(0);
    sandbox.suil(&["infra", "apply", "--stacks", "stacks/a", "--fresh", "--confirm"]).expect(0);
    let state = bucket.read_object("a");
    bucket.remove_object("a");
    for (command, status) in [(&["infra", "plan", "--all"], 3), (&["infra", "drift", "stacks/a"], 1)] {
        let ran = sandbox.suil(command).expect(status);
        assert!(ran.stderr.contains("it was applied, but its state does not exist"), "{command:?}: {ran:?}");
    }

    fs::remove_dir_all(sandbox.path().join("stacks/a")).expect("removed");
    shell(&sandbox, commit).expect(0);
    let destroy = ["infra", "destroy", "--removed", "--confirm"];
    let refused = sandbox.suil(&destroy).expect(3);
    assert!(refused.stderr.contains("it has no state, so nothing can be destroyed"), "{refused:?}");
    bucket.write_object("a", &state);
    sandbox.suil(&destroy).expect(0);
    assert!(state.contains("\"pot\"") && !bucket.read_object("a").contains("\"pot\""));
}

#[test]
#[ignore = "needs Terraform and moto"]
fn a_resource_moves_to_a_layer_that_was_never_applied() {
    let (sandbox, bucket) = (create_terraform_node(&[]), S3Bucket::new());
    let [old, new] = ["stacks/kiln/layers/harbor", "stacks/kiln/layers/harbor_blue"];
    let give_pot_to = |owner: &str| {
        for layer in [old, new] {
            sandbox.write(&format!("{layer}/layer.tfvars"), &format!("has_pot = {}\n", layer == owner));
        }
    };
    sandbox.write("environments/harbor/env.tfvars", "");
    let code = bucket.backend("{{ var.stacks_layer }}") + "{% if var.has_pot %}\n" + POT + "{% endif %}\n";
    sandbox.write("stacks/kiln/base/main.tf", &code);
    give_pot_to(old);
    sandbox.suil(&["infra", "apply", "--stacks", "stacks/kiln:harbor", "--fresh", "--confirm"]).expect(0);
    let listed = sandbox.suil(&["infra", "surgery", "list", "--layer", new, "--output", "json"]).expect(0);
    assert!(listed.json()["lineage"].is_null(), "{listed:?}");

    give_pot_to(new);
    sandbox.suil(&["infra", "surgery", "move", "terraform_data.pot", "--layer", old, "--to", new]).expect(0);
    let have_pot = || ["harbor", "harbor_blue"].map(|key| bucket.read_object(key).contains("\"pot\""));
    assert_eq!(have_pot(), [false, true]);
    for layer in [old, new] {
        shell(&sandbox, &format!("terraform -chdir={layer}/stacks.out plan -detailed-exitcode")).expect(0);
    }
    sandbox.suil(&["infra", "surgery", "undo", "--layer", old]).expect(0);
    assert_eq!(have_pot(), [true, false]);
}
