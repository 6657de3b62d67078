//! Tests that a stack can be destroyed when its dependency, its branch or its store is gone.

use crate::common::terraform_tree::{TerraformTree, assert_says, local_state};

const NET: &str = "output \"v\" { value = \"old\" }\n";

fn format_resource(input: &str) -> String {
    format!("resource \"terraform_data\" \"pot\" {{ input = {input} }}\n")
}

#[test]
#[ignore = "needs Terraform"]
fn a_reader_is_destroyed_after_its_dependency() {
    for loss in ["terraform -chdir=stacks/net destroy -auto-approve", "rm states/net.tfstate"] {
        let tree = TerraformTree::new();
        tree.stack("net", NET);
        tree.stack("web", &(local_state("net") + &format_resource("data.terraform_remote_state.net.outputs.v")));
        tree.apply_all();

        tree.shell(loss).expect(0);
        assert_says(&tree.infra("destroy --stacks stacks/web --confirm").expect(0), &["1 destroyed", "last apply"]);
    }
}

#[test]
#[ignore = "needs Terraform"]
fn a_layer_is_listed_and_destroyed_after_its_dependency() {
    let tree = TerraformTree::new();
    tree.layer("net", NET);
    tree.layer("web", &format_resource("\"{{ output('v', stack='net') }}\""));
    tree.apply_all();

    tree.infra("terraform --stack stacks/net:prod destroy -auto-approve").expect(0);
    assert_says(&tree.infra("surgery list --layer stacks/web/layers/prod").expect(0), &["terraform_data.pot"]);
    assert_says(&tree.infra("destroy --stacks stacks/web:prod --confirm").expect(0), &["1 destroyed", "last render"]);
}

#[test]
#[ignore = "needs Terraform"]
fn a_removed_stack_is_destroyed_after_a_squash_merge_and_without_a_store() {
    for has_store in [true, false] {
        let tree = TerraformTree::new();
        tree.stack("net", NET);
        tree.commit();
        tree.shell("git checkout -qb feature").expect(0);
        tree.stack("web", &format_resource("1"));
        tree.commit();
        tree.apply_all();

        tree.shell("git checkout -q main; git merge --squash feature; git branch -D feature; touch notes").expect(0);
        tree.commit();
        tree.shell("rm -r stacks/web").expect(0);
        tree.commit();

        if !has_store {
            tree.forget_runs();
            assert_says(&tree.infra("destroy --removed --confirm").expect(3), &["name it with `--stacks`"]);
        }
        assert_says(&tree.infra("destroy --removed --stacks stacks/web --confirm").expect(0), &["1 destroyed"]);
    }
}
