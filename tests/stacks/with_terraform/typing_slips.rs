//! Tests that a slip in a dependency or in a variable file applies nothing.

use crate::common::terraform_tree::{TerraformTree, assert_says};

const CODE: &str = "variable \"protect\" { default = false }\noutput \"protect\" { value = var.protect }\n";

#[test]
#[ignore = "needs Terraform"]
fn a_dependency_that_does_not_exist_stops_only_its_stack() {
    let tree = TerraformTree::new();
    tree.stack("db", CODE);
    tree.stack("app", CODE);
    tree.write("stacks/app/.stackorder.yaml", "depends_on: [stacks/bd]\n");

    let advice = ["stacks/app/.stackorder.yaml:1:", "did you mean `stacks/db`?"];
    assert_says(&tree.infra("validate").expect(1), &advice);
    assert_says(&tree.infra("apply --stacks stacks/app --fresh --confirm").expect(3), &advice);
    tree.infra("apply --stacks stacks/db --fresh --confirm").expect(0);

    tree.write("stacks/app/.stackorder.yaml", "depends_on: [stacks/db, acme/other//stacks/net]\n");
    tree.infra("apply --stacks stacks/app --fresh --confirm").expect(0);
}

#[test]
#[ignore = "needs Terraform"]
fn a_misspelt_variable_is_refused_and_a_shared_or_unrelated_one_is_not() {
    let tree = TerraformTree::new();
    tree.stack("app", CODE);
    tree.apply_all();

    // Terraform names only two of the variables that it does not know.
    tree.write("stacks/app/terraform.tfvars", "one = 1\ntwo = 2\nthree = 3\nprotcet = true\n");
    let refused = tree.infra("apply --all --fresh --confirm");
    assert_ne!(refused.status, 0);
    assert_says(&refused, &["stacks/app/terraform.tfvars:4:", "did you mean `protect`?"]);

    tree.write("stacks/app/terraform.tfvars", "one = 1\n");
    tree.write("shared.tfvars", "protects = true\n");
    tree.write("stacks/app/.stackorder.yaml", "var_files: [../../shared.tfvars]\n");
    assert_says(&tree.infra("apply --all --fresh --confirm"), &["shared.tfvars:1:", "did you mean `protect`?"]);

    tree.stack("db", "variable \"protects\" { default = false }\n");
    tree.infra("apply --all --fresh --confirm").expect(0);
}

#[test]
#[ignore = "needs Terraform"]
fn a_variable_file_that_its_layer_never_reads_stops_an_apply_but_no_destroy() {
    let tree = TerraformTree::new();
    tree.layer("app", "resource \"terraform_data\" \"it\" {}\n");
    tree.write("environments/prod/other.tfvars", "");
    tree.apply_all();

    tree.write("stacks/app/layers/prod/layer.tfvars.json", "{}");
    let refused = tree.infra("apply --all --fresh --confirm");
    assert_ne!(refused.status, 0);
    assert_says(&refused, &["layer.tfvars.json` is never read"]);
    tree.infra("destroy --all --confirm").expect(0);
}
