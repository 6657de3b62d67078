//! Tests what suil proposes when it refuses a tree.

use super::changed_files::state;
use super::state_places::reader;
use crate::common::sandbox::Sandbox;

#[test]
fn a_cycle_names_the_setting_that_drops_an_inferred_edge() {
    let read = reader("x", "s3", "bucket = \"b\"\nkey = \"b\"") + "locals {\n  x = data.terraform_remote_state.x\n}\n";
    let sandbox = Sandbox::with(&[
        ("stacks/a/main.tf", &(state("a") + &read)),
        ("stacks/b/main.tf", &state("b")),
        ("stacks/b/.stackorder.yaml", "depends_on: [stacks/a]\n"),
        ("changed", "stacks/a/main.tf\n"),
    ]);
    let ask = || sandbox.run(&["infra", "affected", "--changed-from", "changed"]);
    let left = ask();
    let help = "`ignore_inferred: [stacks/b]` in `stacks/a/.stackorder.yaml`";
    assert!(left.status == 1 && left.stderr.contains(help), "{left:?}");
    sandbox.write("stacks/a/.stackorder.yaml", "ignore_inferred: [stacks/b]\n");
    assert_eq!(ask().status, 2, "what it proposes helps");
}

#[test]
fn a_command_for_layers_says_so_in_a_tree_without_them() {
    let sandbox = Sandbox::with(&[("stacks/a/main.tf", &state("a"))]);
    let left = sandbox.run(&["infra", "lint", "--all"]);
    assert!(left.status != 0 && left.stderr.contains("this command only works on layers"), "{left:?}");
}

#[test]
fn a_command_for_layers_says_so_in_a_stack_without_them() {
    for more in ["README.md", "environments/dev/env.tfvars"] {
        let sandbox = Sandbox::with(&[
            ("stacks/a/main.tf", &state("a")),
            ("stacks/eu/dev/net/main.tf", &state("net")),
            (more, ""),
        ]);
        for (folder, command) in [("stacks/a", "render"), ("stacks/eu/dev/net", "render"), ("stacks/a", "lint")] {
            let left = sandbox.run_in(folder, &[], &["infra", command]);
            assert!(left.status != 0 && left.stderr.contains("this command only works on layers"), "{left:?}");
            assert!(!left.stderr.contains("create the folder"), "{left:?}");
        }
    }
}

#[test]
fn a_variable_without_a_value_leads_to_the_settings_that_give_it_one() {
    let read = reader("x", "s3", "bucket = var.bucket\nkey = \"b\"") + "variable \"bucket\" {}\n";
    let sandbox = Sandbox::with(&[
        ("stacks/a/main.tf", &(state("a") + &read)),
        ("stacks/b/main.tf", "terraform {\n  backend \"s3\" {\n    key = \"b\"\n  }\n}\n"),
        ("common.tfvars", "bucket = \"b\"\n"),
    ]);
    let made = sandbox.run(&["infra", "init"]);
    assert!(made.stderr.contains("`suil infra validate`"), "{made:?}");
    // The second graph may come from the cache.
    for _ in 0..2 {
        let left = sandbox.run(&["infra", "validate"]);
        let has_keys = left.stderr.contains("`var_files`") && left.stderr.contains("`backend_config`");
        assert!(has_keys && !left.stderr.contains("depends_on"), "{left:?}");
    }
    sandbox.write("stackorder.yaml", "version: 1\nvar_files: [../../common.tfvars]\nbackend_config: [bucket=b]\n");
    sandbox.run(&["infra", "validate"]).is(0, "2 stacks, 0 modules, 1 edge: nothing wrong\n", "");
}

#[test]
fn a_text_in_braces_that_is_no_template_can_be_written_raw() {
    let sandbox = Sandbox::with(&[
        ("environments/dev/env.tfvars", ""),
        ("stacks/kiln/layers/dev/l.tfvars", ""),
        ("stacks/kiln/base/main.tf", "locals {\n  x = \"{{EC2PrivateDNSName}}\"\n}\n"),
    ]);
    let render = || sandbox.run(&["infra", "render", "stacks/kiln/layers/dev"]);
    let left = render();
    let raw = "{% raw %}{{ EC2PrivateDNSName }}{% endraw %}";
    assert!(left.status == 1 && left.stderr.contains(raw), "{left:?}");
    sandbox.write("stacks/kiln/base/main.tf", &format!("locals {{\n  x = \"{raw}\"\n}}\n"));
    // A render starts Terraform, which may be missing here.
    let left = render();
    assert!(!left.stderr.contains("EC2PrivateDNSName"), "what it proposes helps: {left:?}");
}
