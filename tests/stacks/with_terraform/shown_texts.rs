//! Tests what suil shows of Terraform's work: no secret of another state, and all that a user needs.

use crate::common::{
    s3_server::S3Bucket,
    terminal::TerminalSession,
    terraform_tree::{TerraformTree, assert_says, local_backend, local_state},
};

const NET: &str =
    "output \"pw\" {\n  value     = \"canary-first\"\n  sensitive = true\n}\noutput \"host\" { value = \"harbor\" }\n";
const DB: &str = r#"
locals { net = data.terraform_remote_state.net.outputs }
resource "terraform_data" "it" {
  input = "${local.net.pw}@${local.net.host}"
  provisioner "local-exec" { command = "echo ${local.net.pw}; test -e ../../go" }
}
"#;

/// Plans and applies a reader by itself, so that no plan of the other stack can tell its secrets.
fn read_secret(tree: &TerraformTree, source: &str) {
    let apply_source = || {
        tree.shell(&format!("terraform -chdir={source} init; terraform -chdir={source} apply -auto-approve")).expect(0)
    };
    apply_source();
    assert_says(&tree.infra("plan --stacks stacks/db --text").expect(0), &["***@harbor", "!canary"]);
    assert_says(&tree.infra("apply --stacks stacks/db --confirm").expect(1), &["local-exec", "!canary"]);
    tree.write("go", "");
    tree.infra("resume").expect(0);
    tree.edit(&format!("{source}/main.tf"), "first", "second");
    apply_source();
    assert_says(&tree.infra("plan --stacks stacks/db --text").expect(0), &["will be", "!canary"]);
    assert_eq!(tree.shell("grep -rla canary .suil --exclude='*.tfplan' || true").stdout, "");
    tree.write("stacks/db/bad.tf", "output \"bad\" { value = tonumber(local.net.pw) }\n");
    assert_says(&tree.infra("plan --stacks stacks/db").expect(1), &["Invalid function argument", "!canary"]);
    // The old values are shown although the code no longer reads the state.
    tree.write("stacks/db/bad.tf", "");
    tree.stack("db", "");
    assert_says(&tree.infra("plan --stacks stacks/db --text").expect(0), &["***@harbor", "!canary"]);
}

#[test]
#[ignore = "needs Terraform"]
fn a_state_that_is_read_during_the_apply_is_masked() {
    let tree = TerraformTree::new();
    tree.stack("net", NET);
    tree.apply_all();
    let late = local_state("net").replace("  backend =", "  depends_on = [terraform_data.first]\n  backend =");
    tree.stack("db", &format!("{late}resource \"terraform_data\" \"first\" {{}}\n{DB}"));
    assert_says(&tree.infra("apply --stacks stacks/db --fresh --confirm").expect(1), &["echo ***", "!canary"]);
}

#[test]
#[ignore = "needs Terraform"]
fn the_members_of_a_sensitive_output_in_json_are_masked() {
    let tree = TerraformTree::new();
    tree.stack("net", &NET.replace("\"canary-first\"", "jsonencode({ word = \"canary\" })"));
    tree.apply_all();
    let reader = "resource \"terraform_data\" \"it\" { input = data.terraform_remote_state.net.outputs.pw }\n";
    tree.stack("db", &(local_state("net") + reader));
    assert_says(&tree.infra("plan --stacks stacks/db --text").expect(0), &["word = \"***\"", "!canary"]);
}

#[test]
#[ignore = "needs Terraform"]
fn a_sensitive_output_of_a_local_state_is_masked_in_its_reader() {
    let tree = TerraformTree::new();
    tree.stack("net", NET);
    tree.stack("db", &(local_state("net") + DB));
    read_secret(&tree, "stacks/net");
}

#[test]
#[ignore = "needs Terraform and moto"]
fn a_sensitive_output_in_s3_is_masked_whether_the_tree_has_its_code_or_not() {
    for source in ["stacks/net", ".elsewhere"] {
        let (tree, bucket) = (TerraformTree::new(), S3Bucket::new());
        tree.write(&format!("{source}/main.tf"), &(bucket.backend("net") + NET));
        tree.write("stacks/db/main.tf", &(local_backend("db") + &bucket.remote_state("net") + DB));
        read_secret(&tree, source);
    }
}

#[test]
#[ignore = "needs Terraform"]
fn warnings_are_shown_and_a_long_error_says_where_its_rest_is() {
    let tree = TerraformTree::new();
    let check = "check \"it\" {\n  assert {\n    condition     = terraform_data.it.input == 2\n    error_message = \"too small\"\n  }\n}\n";
    tree.stack("a", &format!("resource \"terraform_data\" \"it\" {{ input = 1 }}\n{check}"));
    for command in ["apply --all --fresh --confirm", "plan --all", "drift --all"] {
        let ran = tree.infra(command).expect(0);
        assert_eq!(ran.stderr.matches("Terraform warns: Check block assertion failed").count(), 1, "{ran:?}");
        assert_says(&ran, &["too small"]);
    }
    tree.stack("a", &(0..20).map(|at| format!("output \"o{at}\" {{ value = var.none{at} }}\n")).collect::<String>());
    let failed = tree.infra("plan --all").expect(1);
    assert_says(&failed, &["more lines"]);
    let command =
        failed.stderr.split("`suil infra ").nth(1).and_then(|rest| rest.split('`').next()).expect("a command");
    assert_eq!(tree.infra(command).stdout.matches("Error: Reference to undeclared").count(), 20);
}

#[test]
#[ignore = "needs Terraform and moto"]
fn the_lock_of_another_terraform_comes_with_the_command_that_releases_it() {
    let (tree, bucket) = (TerraformTree::new(), S3Bucket::new());
    tree.write("stacks/a/main.tf", &bucket.backend("a").replace("    region ", "    use_lockfile = true\n    region "));
    let lock =
        r#"{"ID": "4f1c", "Operation": "OperationTypeApply", "Who": "berta@quay", "Created": "2026-01-02T03:04:05Z"}"#;
    bucket.write_object("a.tflock", lock);
    let failed = tree.0.run_in("", &[("TF_CLI_ARGS_plan", "-lock-timeout=0s")], &["infra", "plan", "--all"]).expect(1);
    assert_says(&failed, &["berta@quay", "2026-01-02"]);
    let command = failed.stderr.split("run `").nth(1).and_then(|rest| rest.split('`').next()).expect("a command");
    tree.shell(&format!("echo yes | {command}")).expect(0);
    tree.infra("plan --all").expect(0);
}

#[test]
#[ignore = "needs Terraform"]
fn the_question_lists_the_addresses() {
    let tree = TerraformTree::new();
    tree.stack("a", "resource \"terraform_data\" \"pot\" {}\noutput \"id\" { value = terraform_data.pot.id }\n");
    let mut apply = std::process::Command::new(env!("CARGO_BIN_EXE_suil"));
    apply
        .args(["infra", "apply", "--all"])
        .current_dir(tree.0.path())
        .env("PATH", std::env::var("PATH").expect("a path"));
    let mut terminal = TerminalSession::start(apply.env("NO_COLOR", "1").env("CHECKPOINT_DISABLE", "1"));
    terminal.answer("Apply?", "n");
    let asked = terminal.finish(0).replace('\r', "");
    assert!(asked.contains("stacks/a\n  + terraform_data.pot\n  ~ output.id\n"), "{asked}");
}

#[test]
#[ignore = "needs Terraform"]
fn a_plan_without_changes_is_converted_to_json_only_for_those_who_need_it() {
    let tree = TerraformTree::new();
    tree.stack("a", "resource \"terraform_data\" \"pot\" {}\n");
    tree.apply_all();
    let has_values = |words: &str| {
        tree.infra(words).expect(0);
        tree.shell("grep -l planned_values .suil/plans/*.json").status == 0
    };
    assert!(!has_values("plan --all") && has_values("plan --all --output json"));
    tree.write(".stackorder/hooks/post-plan.sh", "grep -q planned_values \"$SUIL_PLAN_JSON\"\n");
    tree.shell("chmod +x .stackorder/hooks/post-plan.sh").expect(0);
    assert!(has_values("plan --all"));
}
