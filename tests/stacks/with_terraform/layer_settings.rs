//! Tests that every start of Terraform gets the settings of its stack.

use crate::common::{
    s3_server::S3Bucket,
    terraform_tree::{TerraformTree, assert_says},
};

#[test]
#[ignore = "needs Terraform and moto"]
fn a_layer_has_one_state_and_one_set_of_variables_whatever_the_command() {
    let (tree, bucket) = (TerraformTree::new(), S3Bucket::new());
    let layer = "stacks/a/layers/prod";
    tree.write("environments/prod/env.tfvars", "");
    tree.write("more.tfvars", "colour = \"red\"\n");
    let settings = "backend_config: [key=right, secret_key=no-real-secret]\nenv: {TF_VAR_size: big}\nworkspace: live\n";
    tree.write(&format!("{layer}/.stackorder.yaml"), &format!("{settings}var_files: [../../../../../more.tfvars]\n"));
    let code = "variable \"size\" { default = \"small\" }\nvariable \"colour\" { default = \"grey\" }\n\
                resource \"terraform_data\" \"it\" { triggers_replace = [var.size, var.colour] }\n";
    tree.write("stacks/a/base/main.tf", &(bucket.backend("wrong") + code));
    tree.apply_all();
    let terraform = |words: &[&str]| tree.0.run_in(layer, &[], &[&["infra", "terraform"], words].concat());
    for first in [&["infra", "render"][..], &["infra", "terraform", "init"], &["infra", "render", "--init=never"]] {
        tree.shell(&format!("rm -r {layer}/stacks.out")).expect(0);
        tree.0.run_in(layer, &[], first).expect(0);
        terraform(&["plan", "-detailed-exitcode", "-out=saved"]).expect(0);
    }
    terraform(&["apply", "saved"]).expect(0);
    assert_says(&terraform(&["destroy", "-auto-approve", "-no-color"]).expect(0), &["1 destroyed"]);
    assert_eq!(tree.shell("find . -name '*.tfbackend.json'").stdout, "");
}

fn apply_with_variable_file(tool: &str, code: &str) {
    let tree = TerraformTree::new();
    tree.stack("a", &format!("{code}resource \"terraform_data\" \"it\" {{}}\n"));
    tree.write("stacks/a/own.tfvars", "phrase = \"correct horse battery staple\"\n");
    tree.write("stacks/a/.stackorder.yaml", &format!("tool: {tool}\nvar_files: [own.tfvars]\n"));
    tree.apply_all();
    tree.infra("drift --all").expect(0);
}

const EPHEMERAL: &str = "variable \"phrase\" { ephemeral = true }\n";

#[test]
#[ignore = "needs Terraform"]
fn an_apply_gets_ephemeral_variables() {
    apply_with_variable_file("terraform", EPHEMERAL);
}

#[test]
#[ignore = "needs Terraform and OpenTofu"]
fn opentofu_gets_the_variables_of_its_encryption() {
    let encryption = r#"
variable "phrase" {}
terraform {
  encryption {
    key_provider "pbkdf2" "it" {
      passphrase    = var.phrase
      iterations    = 200000
      hash_function = "sha256"
    }
    method "aes_gcm" "it" { keys = key_provider.pbkdf2.it }
    state { method = method.aes_gcm.it }
    plan { method = method.aes_gcm.it }
  }
}
"#;
    apply_with_variable_file("tofu", encryption);
    apply_with_variable_file("tofu", EPHEMERAL);
}
