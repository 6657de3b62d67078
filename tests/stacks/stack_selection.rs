//! Which stacks a command reaches, and which program runs them. A script replaces Terraform.

use crate::common::{files::write_program, git::git, sandbox::Sandbox, terraform_tree::assert_says};

const STAND_IN: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/common/stand-in.sh");
const LOCAL: &str = "terraform {\n  backend \"local\" {}\n}\n";
const STACKS: [&str; 4] = ["live/dev/net", "live/dev/web", "live/prod/db", "live/prod/db/replica"];
const COMMANDS_FOR_ANY_TREE: [&str; 6] =
    ["plan", "affected", "validate", "plan --all", "apply --all --fresh --confirm", "destroy --all --confirm"];

fn create_tree() -> Sandbox {
    let sandbox = Sandbox::new().set("SUIL_TERRAFORM_BIN", STAND_IN);
    let settings = "stacks: {backends: all, discover: ['live/**'], exclude: [old]}";
    sandbox.write("stackorder.yaml", &format!("version: 1\n{settings}\n"));
    sandbox.write(".gitignore", ".suil/\n.terraform/\n*.tfstate\ncalls\nstate/\n");
    STACKS.iter().for_each(|stack| sandbox.write(&format!("{stack}/main.tf"), LOCAL));
    sandbox.write("live/dev/web/.stackorder.yaml", "depends_on: [live/dev/net]\n");

    git(&sandbox.path(), &["init", "-qb", "main"]);
    commit(&sandbox);
    sandbox
}

fn commit(sandbox: &Sandbox) {
    git(&sandbox.path(), &["add", "-A"]);
    git(&sandbox.path(), &["commit", "-q", "--allow-empty", "-m", "next"]);
}

fn infra(sandbox: &Sandbox, folder: &str, words: &str) -> crate::common::processes::CommandOutput {
    sandbox.run_in(folder, &[], &Vec::from_iter(["infra"].into_iter().chain(words.split(' '))))
}

fn list_planned(sandbox: &Sandbox, folder: &str, selection: &str) -> String {
    let planned = infra(sandbox, folder, &format!("plan --output json {selection}")).expect(0).json();
    let mut keys =
        Vec::from_iter(planned["stacks"].as_array().expect("stacks").iter().filter_map(|one| one["stack"].as_str()));
    keys.sort_unstable();
    keys.join(" ").replace("live/", "")
}

#[test]
fn a_folder_selects_the_stacks_below_it_and_a_key_only_its_stack() {
    let sandbox = create_tree();
    for (folder, selection, selected) in [
        ("", "--stacks live/dev", "dev/net dev/web"),
        ("", "--stacks live/prod/", "prod/db prod/db/replica"),
        ("", "--stacks live/prod/db", "prod/db"),
        ("live/dev", "--stacks .", "dev/net dev/web"),
        ("live", "--stacks prod", "prod/db prod/db/replica"),
        ("", "--all --exclude-stacks live/prod", "dev/net dev/web"),
        ("", "--stacks live --exclude-stacks live/prod/db,live/*/net", "dev/web prod/db/replica"),
    ] {
        assert_eq!(list_planned(&sandbox, folder, selection), selected, "{folder} {selection}");
    }

    for selection in ["--stacks live/de", "--all --exclude-stacks live/prd"] {
        assert_says(&infra(&sandbox, "", &format!("plan {selection}")).expect(64), &["does not exist"]);
    }
}

#[test]
fn all_stops_before_it_leaves_the_current_folder() {
    for command in ["apply --all --fresh --confirm", "destroy --all --confirm"] {
        let sandbox = create_tree();
        assert_says(
            &infra(&sandbox, "live/dev", command).expect(3),
            &[
                "`--all` reaches 2 stacks outside the current folder `live/dev`",
                "`--stacks live/dev`",
                "run the command in",
            ],
        );
        assert!(!sandbox.path().join("live/calls").exists(), "Terraform was not started");

        assert_says(
            &infra(&sandbox, "live/dev", &format!("{command} --exclude-stacks live/prod")).expect(0),
            &["!--all"],
        );
        assert_says(&infra(&sandbox, "live", command).expect(0), &["!outside"]);
    }
}

#[test]
fn a_tree_without_settings_has_the_same_safeguards() {
    let sandbox = create_tree();
    git(&sandbox.path(), &["mv", "live", "stacks"]);
    git(&sandbox.path(), &["rm", "-qf", "stackorder.yaml", "stacks/dev/web/.stackorder.yaml"]);
    commit(&sandbox);
    assert_says(&infra(&sandbox, "stacks/dev", "destroy --all --confirm").expect(3), &["outside the current folder"]);

    sandbox.write("other/main.tf", LOCAL);
    assert_says(&infra(&sandbox, "", "plan").expect(1), &["`other` has changed and has a backend"]);
}

#[test]
fn a_safeguard_can_be_switched_off_only_in_a_revision_that_is_compared() {
    for (setting, place) in
        [("strict: false", "stackorder.yaml:3:9"), ("apply: {only_shown: false}", "stackorder.yaml:3:21")]
    {
        let sandbox = create_tree();
        let write_settings = |setting: &str| {
            sandbox.write(
                "stackorder.yaml",
                &format!("version: 1\nstacks: {{backends: all, discover: ['live/**']}}\n{setting}\n"),
            );
        };

        write_settings(setting);
        commit(&sandbox);
        for command in ["validate", "plan --all"] {
            assert_says(&infra(&sandbox, "", command).expect(1), &[place, "can no longer be `false`", "CHANGELOG.md"]);
        }

        git(&sandbox.path(), &["checkout", "-qb", "upgrade"]);
        write_settings(&setting.replace("false", "true"));
        git(&sandbox.path(), &["rm", "-qr", "live/prod/db/replica"]);
        commit(&sandbox);
        assert_says(
            &infra(&sandbox, "", "affected").expect(2),
            &["removed: live/prod/db/replica", "!live/dev", "!cannot tell"],
        );
    }
}

#[test]
fn a_destroy_reaches_neither_an_excluded_dependent_nor_the_stacks_below_a_removed_one() {
    let sandbox = create_tree();
    infra(&sandbox, "", "apply --all --fresh --confirm").expect(0);

    let refused =
        infra(&sandbox, "", "destroy --stacks live/dev --exclude-stacks live/dev/web --with-dependents --confirm");
    assert_says(&refused.expect(3), &["`live/dev/web` depends on a stack to destroy"]);

    git(&sandbox.path(), &["rm", "-q", "live/prod/db/main.tf"]);
    assert_says(&infra(&sandbox, "", "destroy --stacks live/prod/db --confirm").expect(64), &["--removed"]);
}

#[test]
fn a_folder_with_a_backend_that_is_no_stack_fails_only_if_it_has_changed() {
    let sandbox = create_tree();
    for path in ["old/main.tf", "tools/examples/one/main.tf", "other/README.md"] {
        sandbox.write(path, LOCAL);
    }
    assert_says(&infra(&sandbox, "", "plan").expect(0), &["!never applied"]);

    sandbox.write("other/main.tf", LOCAL);
    for command in ["plan", "apply --confirm", "affected"] {
        assert_says(
            &infra(&sandbox, "", command).expect(1),
            &["`other` has changed and has a backend, but is not a stack"],
        );
    }

    commit(&sandbox);
    sandbox.write("other/README.md", "changed\n");
    for command in COMMANDS_FOR_ANY_TREE {
        assert_says(
            &infra(&sandbox, "", command).expect(0),
            &["note: 1 folder with a backend is not a stack: `other`"],
        );
    }
}

#[test]
fn an_unchanged_folder_with_another_backend_than_s3_gets_a_note() {
    let sandbox = create_tree();
    sandbox.write("stackorder.yaml", "version: 1\nstrict: true\nstacks: {discover: [live/prod/**]}\n");
    sandbox.write(
        "live/prod/db/main.tf",
        "terraform {\n  backend \"s3\" {\n    bucket = \"b\"\n    key = \"k\"\n  }\n}\n",
    );
    commit(&sandbox);

    for command in COMMANDS_FOR_ANY_TREE {
        assert_says(&infra(&sandbox, "", command).expect(0), &["`live/prod/db/replica`", "stacks.backends"]);
    }
}

#[test]
fn a_new_private_key_stays_out_of_git() {
    let sandbox = create_tree();
    infra(&sandbox, "live", "genkey --private-key-path k[1].pem").expect(0);
    commit(&sandbox);

    assert_eq!(git(&sandbox.path(), &["ls-files", "*.pem"]).trim(), "live/public.pem");
}

#[test]
fn after_a_merge_an_apply_says_why_it_selects_nothing() {
    let sandbox = create_tree();
    sandbox.write("live/dev/web/more.tf", "locals {}\n");
    commit(&sandbox);

    assert_says(&infra(&sandbox, "", "apply --confirm").expect(0), &["nothing differs from main", "`--base HEAD~1`"]);
    assert_eq!(list_planned(&sandbox, "", "--base HEAD~1"), "dev/web");
}

#[test]
fn a_plan_outlives_a_commit_but_not_a_change_of_its_inputs() {
    for (edit, status) in [
        (None, 0),
        (Some(("live/dev/net/main.tf", "locals {}\n")), 3),
        (Some(("live/dev/net/.stackorder.yaml", "backend_config: [path=x]\n")), 3),
    ] {
        let sandbox = create_tree();
        sandbox.write("live/dev/net/more.tf", "locals {}\n");
        infra(&sandbox, "", "plan --stacks live/dev/net").expect(0);

        if let Some((path, text)) = edit {
            sandbox.write(path, &if path.ends_with(".tf") { format!("{LOCAL}{text}") } else { text.to_owned() });
        }
        commit(&sandbox);
        commit(&sandbox);
        infra(&sandbox, "", "apply --stacks live/dev/net --confirm").expect(status);

        let calls = std::fs::read_to_string(sandbox.path().join("live/calls")).expect("calls");
        assert_eq!((calls.matches("net: plan").count(), calls.contains("net: applied")), (1, status == 0), "{calls}");
        commit(&sandbox);
        infra(&sandbox, "", "apply --stacks live/dev/net --confirm").expect(3);
    }
}

#[test]
fn a_terraform_command_runs_in_each_selected_stack_also_after_a_failure() {
    let sandbox = create_tree();
    sandbox.write("live/does/net/fail-plan", "broken\n");
    sandbox.write("live/state/web", "");

    let failed = infra(&sandbox, "", "terraform --stacks live/dev plan -out=plan").expect(1);
    assert_says(&failed, &["== live/dev/web", "`terraform plan` failed in 1 of 2 stacks\nnote: `live/dev/net`"]);

    infra(&sandbox, "", "terraform validate --all --exclude-stacks live/dev/net").expect(0);
    let calls = std::fs::read_to_string(sandbox.path().join("live/calls")).expect("calls");
    assert!(
        calls.contains("web: validate") && calls.contains("db: validate") && !calls.contains("net: validate"),
        "{calls}"
    );

    assert_says(&infra(&sandbox, "", "terraform --all destroy").expect(64), &["only one stack"]);
}

#[test]
fn tool_version_selects_an_installed_program() {
    let sandbox = Sandbox::with(&[("stacks/a/main.tf", LOCAL)]);
    for (version, folder) in
        [("1.11.4", "bin"), ("1.9.8", "mise/installs/terraform/1.9.8"), ("1.5.7", "tenv/Terraform/1.5.7")]
    {
        let script = format!("#!/bin/sh\necho '{{\"terraform_version\": \"{version}\"}}'\n");
        write_program(&sandbox.path().join(folder).join("terraform"), &script);
    }
    let [path, mise, tenv] =
        ["bin:/usr/bin:/bin", "mise", "tenv"].map(|name| format!("{}/{name}", sandbox.path().display()));
    let sandbox = sandbox.set("PATH", &path).set("MISE_DATA_DIR", &mise).set("TENV_ROOT", &tenv);

    let run = |wanted: &str, variables: &[(&str, &str)]| {
        let settings = format!("version: 1\nstacks: {{backends: all}}\ntool_version: '{wanted}'\n");
        sandbox.write("stackorder.yaml", &settings);
        sandbox.run_in("", variables, &["infra", "terraform", "--stack", "stacks/a", "version"])
    };
    for (wanted, used) in [("1.5.7", "1.5.7"), ("1.9", "1.9.8"), ("~> 1.5", "1.11.4"), ("< 1.11", "1.9.8")] {
        assert_says(&run(wanted, &[]).expect(0), &[used]);
    }

    assert_says(&run("1.6.0", &[]).expect(1), &["`1.6.0` of `terraform` is not installed", "1.5.7, 1.9.8, 1.11.4"]);
    assert_says(&run("1.5.7", &[("SUIL_TERRAFORM_BIN", "terraform")]).expect(0), &["1.11.4"]);
}
