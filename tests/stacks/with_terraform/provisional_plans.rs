//! Tests the plans of stacks that read outputs which other stacks are about to change.

use crate::common::terraform_tree::{TerraformTree, assert_says, local_backend, local_state};

const NET: &str = r#"
resource "terraform_data" "vpc" { triggers_replace = "first" }
output "vpc" { value = terraform_data.vpc.id }
output "zones" { value = toset(["a"]) }
output "note" { value = "old" }
"#;

const DB: &str = r#"
resource "terraform_data" "database" { triggers_replace = data.terraform_remote_state.net.outputs.vpc }
resource "terraform_data" "zone" { for_each = data.terraform_remote_state.net.outputs.zones }
resource "terraform_data" "note" { input = data.terraform_remote_state.net.outputs.note }
output "id" { value = terraform_data.database.id }
"#;

fn applied_tree() -> TerraformTree {
    let tree = TerraformTree::new();
    tree.stack("net", NET);
    tree.stack("db", &(local_state("net") + DB));
    tree.apply_all();
    tree
}

#[test]
#[ignore = "needs Terraform"]
fn only_values_that_an_apply_decides_are_unknown() {
    let tree = applied_tree();
    tree.edit("stacks/net/main.tf", "\"old\"", r#""n$${e}w \"%%{x}\"""#);
    tree.edit("stacks/net/main.tf", "[\"a\"]", "[\"a\", \"b\"]");
    let planned = tree.infra("plan --all --text").expect(0);
    assert_says(&planned, &["1 to add, 1 to change; waits for", r#""old" -> "n${e}w \"%{x}\"""#, "!replace", "!suil_"]);
    tree.infra("apply --all --confirm").expect(0);

    tree.edit("stacks/net/main.tf", "first", "second");
    assert_says(&tree.apply_all(), &["stacks/db   provisional  1 to replace, 1 output; waits for stacks/net"]);
    tree.assert_settled(&["stacks/net", "stacks/db"]);
}

#[test]
#[ignore = "needs Terraform"]
fn a_reference_that_can_never_work_fails() {
    let tree = applied_tree();
    tree.edit("stacks/db/main.tf", "outputs.note", "outputs.fresh");
    for selection in ["--all", "--stacks stacks/db"] {
        assert_says(&tree.infra(&format!("plan {selection}")).expect(1), &["attribute named \"fresh\""]);
    }
    // The code of the other stack has it, so its apply will.
    tree.edit("stacks/net/main.tf", "output \"note\"", "output \"fresh\"");
    let alone = tree.infra("plan --stacks stacks/db").expect(0);
    assert_says(&alone, &["provisional  1 to change;", "stacks/net: fresh", "!stacks/net: vpc"]);

    tree.edit("stacks/db/main.tf", "outputs.fresh", "outputs.note");
    let removed = tree.infra("plan --all").expect(1);
    assert_says(&removed, &["data.terraform_remote_state.net.outputs is object", "attribute named \"note\"", "!suil_"]);
}

#[test]
#[ignore = "needs Terraform"]
fn a_block_for_several_states_keeps_the_outputs_that_do_not_change() {
    let tree = TerraformTree::new();
    tree.stack("east", NET);
    tree.stack("west", NET);
    let all = r#"
data "terraform_remote_state" "all" {
  for_each = toset(["east", "west"])
  backend  = "local"
  config   = { path = "../../states/${each.key}.tfstate" }
}
resource "terraform_data" "peers" { triggers_replace = [for state in data.terraform_remote_state.all : state.outputs.vpc] }
resource "terraform_data" "note" { input = data.terraform_remote_state.all["east"].outputs.note }
"#;
    tree.stack("hub", all);
    tree.write("stacks/hub/.stackorder.yaml", "depends_on: [stacks/east, stacks/west]\n");
    tree.apply_all();
    tree.edit("stacks/east/main.tf", "old", "new");
    assert_says(&tree.apply_all(), &["provisional  1 to change; waits for stacks/east", "!replace"]);
    tree.assert_settled(&["stacks/hub"]);
}

#[test]
#[ignore = "needs Terraform"]
fn a_provisional_plan_finds_the_files_beside_the_tree() {
    let tree = TerraformTree::new();
    tree.write("infra/stackorder.yaml", "version: 1\nstacks: {backends: all}\n");
    tree.write("users/anna.json", "{}");
    tree.write("modules/m/main.tf", "variable \"note\" {}\nresource \"terraform_data\" \"m\" { input = var.note }\n");
    tree.write("infra/stacks/net/main.tf", &(local_backend("net") + NET));
    let reader = r#"
resource "terraform_data" "user" { for_each = fileset("${path.module}/../../../users", "*.json") }
module "m" {
  source = "../../../modules/m"
  note   = data.terraform_remote_state.net.outputs.note
}
"#;
    tree.write("infra/stacks/db/main.tf", &(local_backend("db") + &local_state("net") + reader));
    tree.infra("apply --repo-root infra --all --fresh --confirm").expect(0);
    tree.edit("infra/stacks/net/main.tf", "old", "new");
    assert_says(&tree.infra("plan --repo-root infra --all").expect(0), &["provisional  1 to change; waits"]);
}

#[test]
#[ignore = "needs Terraform"]
fn a_layer_waits_only_for_the_outputs_that_its_templates_read() {
    let tree = TerraformTree::new();
    let backend = "terraform {\n  backend \"local\" {}\n}\n";
    tree.write("environments/prod/env.tfvars", "");
    for name in ["net", "db"] {
        tree.write(&format!("stacks/{name}/layers/prod/layer.tfvars"), "");
    }
    tree.write("stacks/net/base/main.tf", &format!("{backend}{NET}"));
    let reader = "resource \"terraform_data\" \"it\" { input = \"{{ output('vpc', stack='net') }}\" }\n";
    tree.write("stacks/db/base/main.tf", &format!("{backend}{reader}"));
    tree.apply_all();
    tree.edit("stacks/net/base/main.tf", "old", "new");
    assert_says(&tree.infra("plan --all").expect(0), &["stacks/db:prod   planned  no changes"]);
    tree.edit("stacks/net/base/main.tf", "output \"vpc\"", "output \"network\"");
    assert_says(&tree.infra("plan --all").expect(1), &["removes the output `vpc`"]);
    tree.edit("stacks/db/base/main.tf", "'vpc'", "'netwrok'");
    assert_says(&tree.infra("plan --all").expect(1), &["has no output `netwrok`"]);
}

#[test]
#[ignore = "needs Terraform"]
fn a_saved_plan_is_not_applied_with_the_outputs_of_before_another_run() {
    let tree = applied_tree();
    tree.edit("stacks/db/main.tf", "outputs.note }", "outputs.note }\nresource \"terraform_data\" \"more\" {}");
    tree.infra("plan --stacks stacks/db").expect(0);
    tree.edit("stacks/net/main.tf", "old", "new");
    // The second apply changes nothing, and must not hide the first.
    for _ in 0..2 {
        tree.infra("apply --stacks stacks/net --fresh --confirm").expect(0);
    }
    let waiting = tree.infra("apply --stacks stacks/db --confirm").expect(3);
    assert_says(&waiting, &["needs approval  1 to add, 1 to change", "not shown: terraform_data.note"]);
    assert!(!tree.read("states/db.tfstate").contains("more"));

    tree.edit("stacks/net/main.tf", "new", "newer");
    tree.infra("plan --all").expect(0);
    for stack in ["net", "db"] {
        tree.infra(&format!("apply --stacks stacks/{stack} --confirm")).expect(0);
    }
    tree.assert_settled(&["stacks/db"]);
}

#[test]
#[ignore = "needs Terraform and providers"]
fn a_plan_that_needs_the_resources_of_a_dependency_says_what_to_apply_first() {
    let tree = TerraformTree::new();
    tree.stack("a", "resource \"local_file\" \"it\" {\n  filename = \"../../made\"\n  content  = \"x\"\n}\n");
    tree.stack("b", "data \"local_file\" \"it\" { filename = \"../../made\" }\n");
    tree.write("stacks/b/.stackorder.yaml", "depends_on: [stacks/a]\n");
    let advice = "apply --fresh --stacks stacks/a";
    assert_says(&tree.infra("apply --all --fresh --confirm").expect(1), &[&format!("`suil infra {advice}`")]);
    tree.infra(&format!("{advice} --confirm")).expect(0);
    tree.apply_all();
}
