//! Tests that `resume` does only what was approved, and not yet replaced.

use super::stack_team::{APPLY, StackTeam, with_both_stores};
use crate::common::terminal::TerminalSession;
use crate::common::terraform_tree::{TerraformTree, assert_says};
use std::process::Command;

with_both_stores!(
    a_run_whose_plan_has_failed_was_never_approved
    a_later_apply_replaces_a_failed_destroy
    an_unfinished_apply_comes_before_a_plan
    a_later_apply_of_one_stack_does_not_strand_the_others
    a_dependency_stays_if_its_dependent_was_kept
    a_dependency_stays_if_a_colleague_has_rebuilt_its_dependent
    a_protected_stack_is_not_destroyed
    a_folder_resumes_only_its_own_stacks
);

const TOKEN: &str = "echo 'variable \"token\" {}' >stacks/web/token.tf";

/// The script that gives a stack a resource whose creation or destruction fails while the file `STACK.broken` exists.
fn add_fragile(stack: &str, when: &str) -> String {
    let provisioner =
        format!("provisioner \"local-exec\" {{\n when = {when}\n command = \"test ! -e ../../../{stack}.broken\"\n }}");
    format!(
        "echo 'resource \"terraform_data\" \"fragile\" {{\n {provisioner}\n}}' >stacks/{stack}/fragile.tf; touch ../{stack}.broken"
    )
}

fn a_run_whose_plan_has_failed_was_never_approved(team: &StackTeam) {
    team.run("anna", &format!("{TOKEN}; suil infra destroy --all --confirm")).expect(1);
    team.run("anna", "TF_VAR_token=x suil infra plan --stacks stacks/web").expect(0);

    let resumed = team.run("anna", "TF_VAR_token=x suil infra resume --confirm");
    assert_says(&resumed.expect(3), &["nobody has approved"]);
    assert_eq!((team.count_resources("db"), team.count_resources("web")), (1, 1));
}

fn a_later_apply_replaces_a_failed_destroy(team: &StackTeam) {
    team.run("anna", &format!("{}; {APPLY}", add_fragile("db", "destroy"))).expect(0);
    team.run("anna", "suil infra destroy --stacks stacks/db --confirm").expect(1);
    assert_says(&team.run("anna", "suil infra plan --base HEAD --exclude-stacks stacks/web").expect(0), &["stacks/db"]);
    team.run("anna", APPLY).expect(0);

    assert_says(&team.run("anna", "rm ../db.broken; suil infra resume").expect(3), &["has replaced it"]);
    assert_eq!(team.count_resources("db"), 1);
}

fn an_unfinished_apply_comes_before_a_plan(team: &StackTeam) {
    team.run("anna", &format!("{}; {APPLY}", add_fragile("db", "create"))).expect(1);
    team.run("anna", &format!("{TOKEN}; suil infra plan --stacks stacks/web")).expect(1);

    let resumed = team.run("anna", "rm ../db.broken; TF_VAR_token=x suil infra resume --confirm").expect(0);
    assert_says(&resumed, &["resuming run", "the apply that", "1 replaced"]);
    assert_says(&team.run("anna", "TF_VAR_token=x suil infra resume").expect(0), &["the plan that"]);
}

fn a_later_apply_of_one_stack_does_not_strand_the_others(team: &StackTeam) {
    team.run("anna", &format!("{}; {}; {APPLY}", add_fragile("db", "create"), add_fragile("web", "create"))).expect(1);
    team.run(
        "anna",
        "rm ../*.broken stacks/db/fragile.tf; resize db 2; suil infra apply --stacks stacks/db --fresh --confirm",
    )
    .expect(0);

    assert_says(&team.run("anna", "suil infra resume").expect(0), &["`stacks/db` is skipped", "1 replaced"]);
    assert_says(
        &team.run("anna", "suil infra plan --all --detailed-exitcode; suil infra locks").expect(0),
        &["no locks"],
    );
}

fn a_dependency_stays_if_its_dependent_was_kept(team: &StackTeam) {
    let depend = "echo 'depends_on: [stacks/db]' >stacks/web/.stackorder.yaml";
    team.run("anna", &format!("{depend}; {}; {APPLY}", add_fragile("web", "destroy"))).expect(0);
    team.run("anna", "suil infra destroy --all --confirm").expect(1);
    team.run("anna", "suil infra apply --stacks stacks/web --fresh --confirm").expect(0);

    for _ in 0..2 {
        assert_says(
            &team.run("anna", "suil infra resume").expect(3),
            &["the approval to destroy stack `stacks/db` is outdated"],
        );
    }
    assert_eq!((team.count_resources("db"), team.count_resources("web")), (1, 1));
}

fn a_dependency_stays_if_a_colleague_has_rebuilt_its_dependent(team: &StackTeam) {
    let depend = "echo 'depends_on: [stacks/db]' >stacks/web/.stackorder.yaml";
    team.run("anna", &format!("{depend}; {}; commit; git push -q; {APPLY}", add_fragile("db", "destroy"))).expect(0);
    team.run("anna", "suil infra destroy --all --confirm").expect(1);
    team.run("bert", "git pull -q; suil infra apply --stacks stacks/web --fresh --confirm").expect(0);

    assert_says(&team.run("anna", "rm ../db.broken; suil infra resume").expect(3), &["`stacks/web` exists again"]);
    assert!(team.tree.read("states/db.tfstate").contains("fragile"));
}

fn a_folder_resumes_only_its_own_stacks(team: &StackTeam) {
    team.run("anna", &format!("{}; {}; {APPLY}", add_fragile("db", "destroy"), add_fragile("web", "create"))).expect(1);
    team.run("anna", "suil infra destroy --stacks stacks/db --confirm").expect(1);

    let resume = "rm -f ../*.broken; cd stacks/web; suil infra resume";
    assert_says(&team.run("anna", resume).expect(0), &["the apply that"]);
    let refused = team.run("anna", resume).expect(3);
    assert_says(&refused, &["`stacks/db` outside the current folder", "suil infra resume 0"]);
    assert!(team.tree.read("states/db.tfstate").contains("fragile"));
}

fn a_protected_stack_is_not_destroyed(team: &StackTeam) {
    team.run("anna", &format!("{}; {APPLY}", add_fragile("web", "destroy"))).expect(0);
    team.run("anna", "suil infra destroy --stacks stacks/web --confirm").expect(1);
    let protect = "for stack in db web; do echo 'prevent_destroy: true' >stacks/$stack/.stackorder.yaml; done; commit";
    team.run("anna", &format!("rm ../web.broken; {protect}")).expect(0);

    for script in [
        "suil infra resume",
        "suil infra destroy --all --confirm",
        "suil infra terraform --stack stacks/db destroy -auto-approve",
        "suil infra terraform --stack stacks/db apply --destroy=true -auto-approve",
        "git rm -rq stacks/db; commit; suil infra destroy --removed --confirm",
    ] {
        assert_says(&team.run("anna", script).expect(3), &["`prevent_destroy: true`"]);
    }
    assert_eq!(team.count_resources("db"), 1);

    let lift = "git checkout -q HEAD~1 -- stacks/db; sed -i s/true/false/ stacks/db/.stackorder.yaml";
    team.run("anna", &format!("{lift}; suil infra destroy --stacks stacks/db --confirm")).expect(0);
    assert_eq!(team.count_resources("db"), 0);
}

#[test]
#[ignore = "needs Terraform"]
fn a_run_that_was_killed_at_its_question_is_not_resumed() {
    let tree = TerraformTree::new();
    tree.stack("a", "resource \"terraform_data\" \"kept\" {}\n");
    tree.apply_all();

    let mut command = Command::new("sh");
    command.args(["-c", "echo $$ >pid; exec \"$0\" infra destroy --all", env!("CARGO_BIN_EXE_suil")]);
    command
        .current_dir(tree.0.path())
        .env("PATH", std::env::var("PATH").expect("a PATH"))
        .env("CHECKPOINT_DISABLE", "1");
    let mut terminal = TerminalSession::start(&command);
    terminal.wait_for("Destroy?");
    tree.shell("kill -9 $(cat pid)").expect(0);
    terminal.wait_for("Killed");

    assert_says(&tree.infra("resume").expect(3), &["nobody has approved"]);
    assert!(tree.read("states/a.tfstate").contains("kept"));
}

#[test]
#[ignore = "needs Terraform"]
fn a_run_of_an_older_store_is_resumed_only_if_it_has_begun_to_apply() {
    let tree = TerraformTree::new();
    let provisioner = "provisioner \"local-exec\" { command = \"test -e ../../ready\" }";
    tree.stack("a", &format!("resource \"terraform_data\" \"a\" {{\n{provisioner}\n}}\n"));
    tree.stack("b", "variable \"token\" {}\n");
    tree.infra("apply --stacks stacks/a --fresh --confirm").expect(1);
    tree.infra("destroy --all --confirm").expect(1);

    let connection = rusqlite::Connection::open(tree.0.path().join(".suil/infra.db")).expect("a store");
    let to_layout_2 =
        "DROP TABLE approvals; DROP TABLE last_applies; DROP TABLE planned_reads; PRAGMA user_version = 2";
    connection.execute_batch(to_layout_2).expect("the old layout");

    assert_says(
        &tree.shell("suil infra plan --changed-from - --detailed-exitcode </dev/null").expect(0),
        &["!warning"],
    );
    tree.write("ready", "");
    assert_says(&tree.infra("resume").expect(0), &["the apply that", "1 replaced"]);
    assert_says(&tree.infra("resume").expect(3), &["nobody has approved"]);
}
