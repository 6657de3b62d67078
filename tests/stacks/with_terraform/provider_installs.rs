//! Tests the plugin cache, and when `init` runs again.

use crate::common::{
    s3_server::S3Bucket,
    terraform_tree::{TerraformTree, assert_says},
};

const PET: &str = "resource \"random_pet\" \"it\" {}\n";

#[test]
#[ignore = "needs Terraform and providers"]
fn no_init_writes_a_provider_of_the_cache_again() {
    let tree = TerraformTree::new();
    let identify = || tree.shell("stat -c '%i %y' .suil/plugins/*/*/random/*/*/terraform-provider-*").expect(0).stdout;
    tree.stack("a", PET);
    tree.infra("plan --all").expect(0);
    let first = identify();
    tree.stack("b", PET);
    tree.stack("c", PET);
    tree.shell("cp stacks/a/.terraform.lock.hcl stacks/c").expect(0);
    tree.infra("plan --all").expect(0);
    assert_eq!(identify(), first);
    assert_eq!(tree.shell("find stacks -type f -name 'terraform-provider-*'").stdout, "", "no stack has a copy");

    tree.shell("rm -r .suil/plugins").expect(0);
    tree.infra("apply --all --confirm").expect(0);
    tree.assert_settled(&["stacks/b"]);
}

#[test]
#[ignore = "needs Terraform"]
fn a_module_on_a_branch_follows_it_with_upgrade() {
    let tree = TerraformTree::new();
    let commit = |name: &str| {
        tree.write("remote/main.tf", &format!("resource \"terraform_data\" \"{name}\" {{}}\n"));
        let git = "git -C remote -c user.name=a -c user.email=a@example.com";
        tree.shell(&format!("{git} init -qb main; {git} add .; {git} commit -qm next")).expect(0);
    };
    commit("first");
    tree.stack(
        "a",
        &format!("module \"m\" {{ source = \"git::file://{}?ref=main\" }}\n", tree.0.path().join("remote").display()),
    );
    tree.infra("plan --all").expect(0);
    commit("second");
    assert_says(&tree.infra("plan --all --text").expect(0), &["terraform_data.first"]);
    assert_says(&tree.infra("plan --all --text --upgrade").expect(0), &["terraform_data.second"]);
    commit("third");
    let planned = tree.0.run_in("", &[("TF_CLI_ARGS_init", "-upgrade")], &["infra", "plan", "--all", "--text"]);
    assert_says(&planned.expect(0), &["terraform_data.third"]);
}

#[test]
#[ignore = "needs Terraform and moto"]
fn new_settings_of_a_backend_are_taken_only_if_the_state_stays_in_its_place() {
    let (tree, bucket) = (TerraformTree::new(), S3Bucket::new());
    tree.write("stacks/a/main.tf", &(bucket.backend("first") + "resource \"terraform_data\" \"it\" {}\n"));
    tree.apply_all();
    tree.edit("stacks/a/main.tf", "    region ", "    encrypt = true\n    region ");
    tree.infra("plan --all --detailed-exitcode").expect(0);
    tree.edit("stacks/a/main.tf", "first", "second");
    assert_says(&tree.infra("plan --all").expect(1), &["Backend configuration changed"]);
}
