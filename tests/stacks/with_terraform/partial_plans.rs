//! Tests that a plan which does not look at the whole stack is called partial.

use crate::common::terraform_tree::{TerraformTree, assert_says};

const TWO: &str = "resource \"terraform_data\" \"a\" {}\nresource \"terraform_data\" \"b\" {}\n";

#[test]
#[ignore = "needs Terraform"]
fn a_target_makes_a_partial_plan_and_a_replacement_does_not() {
    let tree = TerraformTree::new();
    tree.stack("app", TWO);
    assert_says(&tree.infra("plan --all --target terraform_data.a").expect(0), &["partial", "1 to add"]);
    assert_says(&tree.infra("apply --all --confirm").expect(0), &["partial", "1 added"]);
    assert_says(&tree.infra("runs show").expect(0), &["is partial: -target=terraform_data.a"]);
    let replaced = tree.infra("apply --stacks stacks/* --replace terraform_data.a --confirm").expect(0);
    assert_says(&replaced, &["1 added, 1 replaced", "!partial"]);
    tree.assert_settled(&["stacks/app"]);
}

#[test]
#[ignore = "needs Terraform"]
fn a_narrowed_drift_check_is_never_clean() {
    let tree = TerraformTree::new();
    tree.stack("app", TWO);
    tree.apply_all();
    let drift = ["infra", "drift", "--all"];
    assert_says(
        &tree.0.run_in("", &[("TF_CLI_ARGS_plan", "-target terraform_data.a")], &drift).expect(1),
        &["partial"],
    );
    tree.write("stacks/app/.stackorder.yaml", "env: {TF_CLI_ARGS_plan: -refresh=false}\n");
    assert_says(&tree.0.run(&drift).expect(1), &["partial", "-refresh=false"]);
    tree.write("stacks/app/.stackorder.yaml", "env: {TF_CLI_ARGS_plan: {plan: -refresh=false, drift: ''}}\n");
    assert_says(&tree.0.run(&drift).expect(0), &["!partial"]);
}
