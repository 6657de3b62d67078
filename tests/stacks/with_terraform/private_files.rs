//! Decrypted secrets stay out of git, away from other users of the machine, and out of the layers that do not read them.

use crate::common::terraform_tree::{TerraformTree, assert_says, find_advice};
use crate::common::test_key::{IDENTITY, RECIPIENT};

const OUTPUT: &str = "stacks/db/layers/prod/stacks.out";
const COMMIT: &str = "git -c user.name=a -c user.email=a@example.com commit -qm next";

/// A layer in `dev` and in `prod`, each with a secret and with its state in the output folder. No `.gitignore` exists.
fn create_layers() -> TerraformTree {
    let tree = TerraformTree(TerraformTree::new().0.set("SUIL_AGE_KEY", IDENTITY));
    for environment in ["dev", "prod"] {
        let encrypt = format!("printf canary-{environment} | SUIL_AGE_RECIPIENT={RECIPIENT} suil encrypt --from-stdin");
        let secret = tree.shell(&encrypt).expect(0).stdout;
        tree.write(&format!("environments/{environment}/env.tfvars"), &format!("pw = \"{}\"\n", secret.trim()));
        tree.write(&format!("stacks/db/layers/{environment}/layer.tfvars"), "");
    }

    tree.write("stacks/db/base/main.tf", "resource \"terraform_data\" \"db\" { input = var.pw }\n");
    tree.shell("git init -qb main").expect(0);
    tree
}

fn find_in_git(tree: &TerraformTree) -> String {
    tree.shell("git add -A; git grep -al --cached canary || true").expect(0).stdout
}

#[test]
#[ignore = "needs Terraform"]
fn neither_git_nor_another_user_finds_the_secret_of_a_layer() {
    let tree = create_layers();
    tree.infra("plan --all").expect(0);
    tree.infra("apply --all --confirm").expect(0);
    assert!(tree.read(&format!("{OUTPUT}/terraform.tfstate")).contains("canary-prod"));

    assert_eq!(find_in_git(&tree), "");
    let search =
        "find stacks .suil -type d ! -perm -o=x -prune -o -type f -perm -o=r -exec grep -al canary {} + || true";
    assert_eq!(tree.shell(search).expect(0).stdout, "");
}

#[test]
#[ignore = "needs Terraform"]
fn a_layer_gets_the_secret_of_another_environment_only_if_it_reads_it() {
    let tree = create_layers();
    let search = "grep -rl canary-prod stacks/db/layers/dev || true";
    tree.apply_all();
    assert_eq!(tree.shell(search).stdout, "");

    tree.edit("stacks/db/base/main.tf", "var.pw", "var.stacks_environments.prod.pw");
    tree.apply_all();
    assert_says(&tree.shell(search), &["terraform.tfstate"]);
}

#[test]
#[ignore = "needs Terraform"]
fn a_tracked_file_gets_no_secret() {
    let tree = create_layers();
    tree.write(&format!("{OUTPUT}/zzz.auto.tfvars.json"), "{}");
    tree.shell(&format!("git add -A; {COMMIT}")).expect(0);

    let refused = tree.infra("render --all --init never").expect(3);
    assert_eq!(find_in_git(&tree), "");

    tree.shell(find_advice(&refused, "git rm")).expect(0);
    tree.infra("render --all --init never").expect(0);
    assert_eq!(find_in_git(&tree), "");
}

#[test]
#[ignore = "needs Terraform"]
fn after_init_git_ignores_states_but_not_lock_files() {
    let tree = TerraformTree::new();
    let code =
        "terraform {\n  backend \"local\" {}\n}\nresource \"terraform_data\" \"db\" { input = \"can${\"ary\"}\" }\n";
    tree.write("stacks/db/main.tf", code);
    tree.write("stacks/db/.terraform.lock.hcl", "");
    tree.shell("git init -qb main; rm stackorder.yaml; suil infra init").expect(0);

    tree.apply_all();
    assert!(tree.read("stacks/db/terraform.tfstate").contains("canary"));
    assert_eq!(find_in_git(&tree), "");
    assert_says(&tree.shell("git ls-files"), &[".terraform.lock.hcl", "!.suil", "!.terraform/"]);
}

#[test]
#[ignore = "needs Terraform"]
fn a_password_in_the_environment_is_masked_and_not_stored() {
    let tree = TerraformTree::new();
    let provisioner = "provisioner \"local-exec\" { command = \"echo got $MYSQL_PWD $db_pass; exit 1\" }";
    tree.stack("db", &format!("resource \"terraform_data\" \"db\" {{\n  {provisioner}\n}}\n"));

    let ran = tree.shell("MYSQL_PWD=canary-one db_pass=canary-two suil infra apply --all --fresh --confirm").expect(1);
    assert_says(&ran, &["got *** ***", "!canary"]);
    assert_eq!(tree.shell("grep -ral canary . || true").stdout, "");
}

#[test]
#[ignore = "needs Terraform"]
fn a_changed_variable_outdates_a_plan_whatever_its_name() {
    for name in ["private_subnet", "key_name", "password"] {
        let tree = TerraformTree::new();
        tree.stack(
            "net",
            &format!("variable \"{name}\" {{}}\nresource \"terraform_data\" \"a\" {{ input = var.{name} }}\n"),
        );
        tree.write("stackorder.yaml", &format!("{}env: {{TF_VAR_{name}: first}}\n", tree.read("stackorder.yaml")));
        tree.infra("plan --all").expect(0);

        tree.edit("stackorder.yaml", "first", "second");
        assert_says(&tree.infra("apply --all --confirm").expect(3), &["plan it again"]);
    }
}
