//! Tests what counts as drift.

use crate::common::s3_server::S3Bucket;
use crate::common::terraform_tree::{TerraformTree, assert_says, local_state};
use serde_json::json;

#[test]
#[ignore = "needs Terraform and providers"]
fn drift_is_a_change_outside_and_not_one_of_the_code() {
    let tree = TerraformTree::new();
    let file = "resource \"local_file\" \"it\" {\n  filename = \"../../made\"\n  content  = \"x\"\n}\n";
    tree.stack("a", &format!("resource \"random_pet\" \"old\" {{}}\n{file}"));
    tree.apply_all();
    tree.infra("drift --all").expect(0);
    let moved = "moved {\n  from = random_pet.old\n  to   = random_pet.new\n}\noutput \"new\" { value = 1 }\n";
    tree.stack("a", &format!("resource \"random_pet\" \"new\" {{}}\n{file}{moved}"));
    tree.infra("drift --all").expect(0);
    tree.write("made", "by hand");
    assert_says(&tree.infra("drift --all").expect(2), &["  - local_file.it\n", "!random_pet", "!output"]);
}

#[test]
#[ignore = "needs Terraform"]
fn an_output_that_its_reader_does_not_have_yet_is_named() {
    let tree = TerraformTree::new();
    tree.stack("net", "output \"note\" { value = \"old\" }\noutput \"unread\" { value = \"old\" }\n");
    let reader = "resource \"terraform_data\" \"it\" { input = data.terraform_remote_state.net.outputs.note }\n";
    tree.stack("db", &(local_state("net") + reader));
    tree.apply_all();
    tree.edit("stacks/net/main.tf", "old", "new");
    tree.infra("apply --stacks stacks/net --fresh --confirm").expect(0);
    let found = tree.infra("drift stacks/db --output json").expect(2).json();
    assert_eq!(found["stacks"][0]["attributes"], json!({"data.terraform_remote_state.net": ["outputs.note"]}));
    assert_says(
        &tree.infra("drift stacks/db --max-age 1h").expect(2),
        &["~ data.terraform_remote_state.net: outputs.note"],
    );
}

#[test]
#[ignore = "needs Terraform"]
fn a_new_output_and_one_that_a_template_reads_are_drift_too() {
    let tree = TerraformTree::new();
    let reader = |input: &str| format!("resource \"terraform_data\" \"it\" {{ input = {input} }}\n");
    tree.layer("net", "output \"note\" { value = \"old\" }\n");
    tree.layer("db", &(local_state("net") + &reader("try(data.terraform_remote_state.net.outputs.extra, 0)")));
    tree.layer("web", &reader("\"{{ output('note', stack='net') }}\""));
    tree.apply_all();
    tree.layer("net", "output \"note\" { value = \"new\" }\noutput \"extra\" { value = 1 }\n");
    tree.infra("drift --all").expect(0);
    tree.infra("apply --stacks stacks/net:prod --fresh --confirm").expect(0);
    let named = ["~ data.terraform_remote_state.net: outputs.extra\n", "~ stacks/net:prod: outputs\n"];
    assert_says(&tree.infra("drift --all").expect(2), &named);
}

#[test]
#[ignore = "needs Terraform"]
fn a_reader_whose_apply_failed_is_not_clean() {
    let tree = TerraformTree::new();
    tree.stack("net", "output \"note\" { value = \"true\" }\n");
    let run = "provisioner \"local-exec\" { command = self.triggers_replace }";
    let reader = format!(
        "resource \"terraform_data\" \"it\" {{\n  triggers_replace = data.terraform_remote_state.net.outputs.note\n  {run}\n}}\n"
    );
    tree.stack("db", &(local_state("net") + &reader));
    tree.apply_all();
    tree.edit("stacks/net/main.tf", "true", "false");
    tree.infra("apply --all --fresh --confirm").expect(1);
    assert_says(&tree.infra("drift stacks/db").expect(1), &["its last apply failed"]);
}

#[test]
#[ignore = "needs Terraform and moto"]
fn the_lost_state_of_a_workspace_is_neither_clean_nor_destroyed() {
    let (tree, bucket) = (TerraformTree::new(), S3Bucket::new());
    tree.write("stacks/a/main.tf", &(bucket.backend("a") + "resource \"terraform_data\" \"it\" {}\n"));
    tree.write("stacks/a/.stackorder.yaml", "workspace: prod\n");
    tree.apply_all();
    tree.shell("cd stacks/a; terraform init; terraform workspace delete -force prod").expect(0);
    let missing = ["its state does not exist"];
    assert_says(&tree.infra("drift --all").expect(1), &missing);
    assert_says(&tree.infra("plan --all").expect(3), &missing);
    let destroyed = tree.infra("destroy --all --confirm");
    assert_says(&destroyed, &missing);
    assert_ne!(destroyed.status, 0);
}
