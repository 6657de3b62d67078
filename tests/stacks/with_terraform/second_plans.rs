//! Tests the plans that an apply of the command line makes in place of the approved ones.

use crate::common::node_sandbox::suil_binary;
use crate::common::terminal::TerminalSession;
use crate::common::terraform_tree::{TerraformTree, assert_says, find_advice, local_state};
use std::process::Command;

const NET: &str = "output \"v\" { value = \"old\" }\n";
const WEB: &str = r#"resource "terraform_data" "copy" { input = "{{ output('v', stack='net') }}" }
resource "terraform_data" "door" { input = "private" }
"#;

/// Two applied layers, and an edit of the output that `web` reads.
fn create_waiting_layer() -> TerraformTree {
    let tree = TerraformTree::new();
    tree.layer("net", NET);
    tree.layer("web", WEB);
    assert_says(&tree.apply_all(), &["not planned yet", "terraform_data.door will be created", "!warning"]);

    tree.edit("stacks/net/base/main.tf", "old", "new");
    tree
}

#[test]
#[ignore = "needs Terraform"]
fn a_waiting_layer_shows_its_own_edits_and_a_script_stops_before_the_rest() {
    let tree = create_waiting_layer();
    assert_says(&tree.infra("plan --all").expect(0), &["not planned yet", "!no changes"]);

    tree.edit("stacks/web/base/main.tf", "private", "public");
    assert_says(&tree.infra("plan --all --text").expect(0), &["1 to change; waits for", "\"private\" -> \"public\""]);

    assert_says(&tree.infra("apply --all --confirm").expect(3), &["needs approval", "not shown: terraform_data.copy"]);
    assert!(!tree.read("states/web.tfstate").contains("public"));

    tree.infra("plan --stacks stacks/web:prod").expect(0);
    tree.infra("apply --stacks stacks/web:prod --confirm").expect(0);
    assert!(tree.read("states/web.tfstate").contains("\"new\""));
}

#[test]
#[ignore = "needs Terraform"]
fn a_fresh_apply_without_a_question_applies_and_records_the_second_plan_of_a_layer() {
    let tree = create_waiting_layer();
    assert_says(&tree.infra("apply --all --fresh --confirm").expect(0), &["\"old\" -> \"new\"", "!warning"]);
    assert_says(&tree.infra("runs show --stack stacks/web:prod").expect(0), &["\"old\" -> \"new\""]);
}

#[test]
#[ignore = "needs Terraform"]
fn a_terminal_shows_the_second_plan_and_asks_again() {
    for (answer, exit) in [("n", 3), ("y", 0)] {
        let tree = create_waiting_layer();
        let mut command = Command::new(suil_binary());
        command.args(["infra", "apply", "--all"]).current_dir(tree.0.path());
        command.env("PATH", std::env::var("PATH").expect("a path")).env("CHECKPOINT_DISABLE", "1");

        let mut terminal = TerminalSession::start(&command);
        terminal.answer("Apply?", "y");
        terminal.wait_for("\"old\" -> \"new\"");
        terminal.answer("Apply these changes too?", answer);
        terminal.finish(exit);
        assert_eq!(tree.read("states/web.tfstate").contains("\"new\""), answer == "y");
    }
}

#[test]
#[ignore = "needs Terraform"]
fn a_secret_that_changes_between_the_plans_needs_approval() {
    let tree = TerraformTree::new();
    let code = r#"variable "pin" { sensitive = true }
resource "terraform_data" "copy" {
  triggers_replace = [data.terraform_remote_state.net.outputs.v, var.pin, abspath(path.module)]
}
"#;
    tree.stack("web", &(local_state("net") + code));
    let run = |pin: &str, words: &str| tree.shell(&format!("TF_VAR_pin=canary-{pin} suil infra {words} --all"));

    // `web` has no state in the first two rounds.
    for (round, (pin, exit)) in [("b", 3), ("a", 0), ("b", 3), ("a", 0)].into_iter().enumerate() {
        tree.stack("net", &NET.replace("old", &round.to_string()));
        run("a", "plan").expect(0);

        let applied = run(pin, "apply --confirm").expect(exit);
        assert_says(&applied, &["!canary", if exit == 0 { "!warning" } else { "another value: `triggers_replace`" }]);
    }
    tree.shell("! grep -r canary .suil").expect(0);
}

#[test]
#[ignore = "needs Terraform"]
fn resume_does_not_undo_the_fix_of_a_colleague() {
    let tree = TerraformTree::new();
    let code = r#"variable "size" { default = "small" }
resource "terraform_data" "server" { input = { size = var.size, tag = "blue" } }
"#;
    tree.stack("web", code);
    tree.apply_all();

    let step = "resource \"terraform_data\" \"step\" {\n  provisioner \"local-exec\" { command = \"test -e ../../ready\" }\n}\n";
    tree.stack("web", &(code.replace("blue", "red") + step));
    tree.infra("apply --all --fresh --confirm").expect(1);
    tree.shell(
        "touch ready; terraform -chdir=stacks/web apply -auto-approve -var size=large -target terraform_data.server",
    )
    .expect(0);

    let state = tree.read("states/web.tfstate");
    for _ in 0..2 {
        assert_says(
            &tree.infra("resume").expect(3),
            &["needs approval", "not shown: `input` of terraform_data.server"],
        );
        assert_eq!(tree.read("states/web.tfstate"), state);
    }
}

#[test]
#[ignore = "needs Terraform"]
fn a_stale_plan_stops_all_stacks_and_a_race_is_a_failure() {
    let tree = TerraformTree::new();
    tree.stack("a", NET);
    tree.stack("b", NET);
    tree.infra("plan --all").expect(0);
    tree.shell("terraform -chdir=stacks/b apply -auto-approve").expect(0);

    let refused = tree.infra("apply --all --confirm").expect(3);
    tree.infra("resume").expect(3);
    assert!(!tree.0.path().join("states/a.tfstate").exists());
    tree.shell(find_advice(&refused, "suil infra plan")).expect(0);
    tree.infra("apply --all --confirm").expect(0);

    tree.edit("stacks/b/main.tf", "old", "new");
    tree.write(".stackorder/hooks/pre-apply.sh", "terraform -chdir=stacks/b apply -auto-approve\n");
    tree.shell("chmod +x .stackorder/hooks/*").expect(0);
    assert_says(
        &tree.infra("apply --stacks stacks/b --fresh --confirm").expect(1),
        &["Saved plan is stale", "suil infra plan"],
    );
}

#[test]
#[ignore = "needs Terraform"]
fn drift_is_not_clean_if_a_new_clone_cannot_tell() {
    let tree = create_waiting_layer();
    tree.infra("apply --stacks stacks/net:prod --fresh --confirm").expect(0);
    tree.forget_runs();
    assert_says(&tree.infra("drift --stacks stacks/web:prod").expect(1), &["partial", "cannot tell"]);
}

#[test]
#[ignore = "needs Terraform"]
fn a_second_plan_stops_without_any_settings_and_no_settings_hide_the_reader_of_a_layer() {
    let tree = create_waiting_layer();
    tree.shell("rm stackorder.yaml; suil infra plan --all").expect(0);
    assert_says(&tree.infra("apply --all --confirm").expect(3), &["needs approval"]);

    tree.layer("dns", &local_state("net"));
    tree.write("stackorder.yaml", "version: 1\n");
    assert_says(&tree.infra("validate").expect(0), &["2 edges"]);
}

#[test]
#[ignore = "needs Terraform"]
fn a_plan_hides_the_value_that_a_rotated_secret_replaces() {
    let tree = TerraformTree::new();
    tree.layer("net", "output \"v\" {\n  value = \"canary-one\"\n  sensitive = true\n}\n");
    tree.layer("web", &WEB.replace("{{", "connect {{"));
    tree.apply_all();

    tree.edit("stacks/net/base/main.tf", "canary-one", "canary-two");
    tree.infra("apply --stacks stacks/net:prod --fresh --confirm").expect(0);
    assert_says(&tree.infra("plan --all --text").expect(0), &["connect ‹secret", "!canary"]);
    tree.shell("! grep -r --include='*.json' --include='infra.db*' canary .suil").expect(0);
}

#[test]
#[ignore = "needs Terraform"]
fn a_plan_names_its_failed_check_and_the_apply_says_that_it_saw_old_values() {
    let tree = create_waiting_layer();
    tree.edit("stacks/web/base/main.tf", "private", "public");
    let hook = "case $SUIL_STACK in *web*) suil infra check --stack $SUIL_STACK --name doors --status fail; esac\n";
    tree.write(".stackorder/hooks/post-plan.sh", hook);

    let planned = tree.shell("chmod +x .stackorder/hooks/*; suil infra plan --all").expect(0);
    assert_says(&planned, &["warning: check `doors`"]);
    assert_says(&tree.infra("apply --all --confirm").expect(3), &["old values of stacks/net:prod"]);
}

#[test]
#[ignore = "needs Terraform"]
fn drift_from_before_an_apply_is_checked_again() {
    let tree = create_waiting_layer();
    tree.infra("apply --stacks stacks/net:prod --fresh --confirm").expect(0);
    tree.infra("drift --all").expect(2);

    tree.apply_all();
    tree.infra("drift --all --max-age 1h").expect(0);
}

#[test]
#[ignore = "needs Terraform"]
fn a_plan_hides_a_secret_that_the_layer_no_longer_uses() {
    for (is_new_clone, is_output_removed) in [(false, false), (true, false), (true, true)] {
        let tree = TerraformTree::new();
        tree.layer("net", "output \"v\" {\n  value = \"canary-one\"\n  sensitive = true\n}\n");
        tree.layer("web", WEB);
        tree.apply_all();
        if is_new_clone {
            tree.commit();
        }

        tree.layer("web", "");
        if is_output_removed {
            tree.layer("net", "");
            tree.infra("apply --stacks stacks/net:prod --fresh --confirm").expect(0);
        }
        if is_new_clone {
            for number in 0..30 {
                tree.layer("web", &format!("# Edit {number}, which is not applied.\n"));
                tree.commit();
            }
            tree.forget_runs();
        }

        assert_says(&tree.infra("plan --stacks stacks/web:prod --text").expect(0), &["\"private\" -> null", "!canary"]);
        tree.shell("! grep -r --include='*.json' --include='infra.db*' canary .suil").expect(0);
    }
}

#[test]
#[ignore = "needs Terraform"]
fn a_shallow_clone_hides_old_values_that_its_code_does_not_explain() {
    let tree = TerraformTree::new();
    tree.layer("net", "output \"v\" {\n  value = \"canary-one\"\n  sensitive = true\n}\n");
    tree.layer("web", WEB);
    tree.apply_all();
    tree.commit();

    tree.layer("web", "");
    tree.commit();
    tree.forget_runs();
    tree.shell("git rev-parse HEAD >.git/shallow").expect(0);

    let planned = tree.infra("plan --stacks stacks/web:prod --text").expect(0);
    assert_says(&planned, &["!canary", "will be destroyed", "old values", "git fetch --unshallow"]);
    tree.shell("! grep -r --include='*.json' --include='infra.db*' canary .suil").expect(0);
}

#[test]
#[ignore = "needs Terraform"]
fn a_saved_plan_is_not_applied_with_an_output_that_a_colleague_has_changed() {
    let copy = "resource \"terraform_data\" \"copy\" { input = data.terraform_remote_state.net.outputs.v }\n";
    for (new_code, exit) in [(NET.replace("old", "new"), 3), (format!("{NET}output \"unused\" {{ value = 1 }}\n"), 0)] {
        let tree = TerraformTree::new();
        tree.stack("net", NET);
        tree.apply_all();
        tree.stack("web", &(local_state("net") + copy));
        tree.infra("plan --stacks stacks/web").expect(0);

        tree.stack("net", &new_code);
        tree.shell("terraform -chdir=stacks/net apply -auto-approve").expect(0);
        tree.stack("net", NET);

        tree.infra("apply --stacks stacks/web --confirm").expect(exit);
        assert_eq!(tree.0.path().join("states/web.tfstate").exists(), exit == 0);
    }
}

#[test]
#[ignore = "needs Terraform"]
fn a_new_plan_of_the_same_code_does_not_clear_a_failed_check() {
    let tree = TerraformTree::new();
    tree.stack("net", NET);
    tree.infra("plan --all").expect(0);
    tree.infra("check --stack stacks/net --name ci --status fail").expect(0);

    let refused = tree.infra("apply --all --fresh --confirm").expect(3);
    tree.shell(find_advice(&refused, "suil infra check")).expect(0);
    tree.apply_all();
}

#[test]
#[ignore = "needs Terraform"]
fn a_layer_notices_an_output_that_was_applied_with_another_store() {
    for (mark, exit) in [("false", 2), ("true", 1)] {
        let tree = TerraformTree::new();
        tree.layer("net", &format!("output \"v\" {{\n  value = \"old-value\"\n  sensitive = {mark}\n}}\n"));
        tree.layer("web", WEB);
        tree.apply_all();
        tree.edit("stacks/web/base/main.tf", "private", "public");
        tree.infra("drift --all").expect(0);

        tree.edit("stacks/net/base/main.tf", "old", "new");
        tree.shell(
            "mv .suil .own; suil infra apply --stacks stacks/net:prod --fresh --confirm; rm -r .suil; mv .own .suil",
        )
        .expect(0);
        tree.infra("drift --all").expect(exit);
    }
}

#[test]
#[ignore = "needs Terraform"]
fn a_clean_result_is_not_reused_after_an_apply_of_a_source() {
    let tree = create_waiting_layer();
    tree.infra("drift --all").expect(0);
    tree.infra("apply --stacks stacks/net:prod --fresh --confirm").expect(0);
    tree.infra("drift --all --max-age 1h").expect(2);
}
