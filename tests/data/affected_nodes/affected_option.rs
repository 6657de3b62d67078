//! `--affected` selects the nodes that `diff` names, in every command that selects nodes.

use crate::common::git_sandbox::GitSandbox;
use serde_json::json;

const SITE: &str = "modules: [page]\npage:\n  title: Site\n";

#[test]
fn exactly_the_nodes_that_differ_are_selected() {
    let sandbox = GitSandbox::new();
    sandbox.write("data/roles/web.yaml", SITE);
    sandbox.write("data/nodes/db-3.yaml", "role: db\n");
    let config = |more: &[&str]| {
        sandbox.suil(&[&["config", "--output", "json", "--affected", "HEAD"], more].concat()).expect(0).nodes()
    };
    assert_eq!(config(&[]), ["db-3", "web-1", "web-2"]);
    assert_eq!(config(&["--role", "web"]), ["web-1", "web-2"]);
    assert_eq!(config(&["--node", "*-1"]), ["web-1"]);
}

#[test]
fn a_node_that_is_gone_is_told_of_and_not_selected() {
    let sandbox = GitSandbox::new();
    sandbox.remove("data/nodes/db-2.yaml");
    let ran = sandbox.suil(&["config", "--affected", "HEAD", "--output", "json"]).expect(0);
    assert!(ran.stderr.contains("warning: a node is gone since `HEAD`: `db-2`"), "{}", ran.stderr);
    assert!(ran.stderr.contains("no node is affected since `HEAD`"), "{}", ran.stderr);
    assert_eq!(ran.json()["nodes"], json!([]));
}

#[test]
fn where_nothing_is_affected_every_command_says_so_and_is_done() {
    let sandbox = GitSandbox::new();
    for command in [&["apply", "--dry-run"][..], &["apply", "--confirm"], &["facts"], &["config"]] {
        let ran = sandbox.suil(&[command, &["--affected", "HEAD"]].concat()).expect(0);
        assert_eq!(
            (ran.stdout.as_str(), ran.stderr.as_str()),
            ("", "suil: warning: no node is affected since `HEAD`\n")
        );
    }
    // `--affected` counts as a selection; without any selection `apply` refuses to run.
    let none = sandbox.suil(&["apply", "--dry-run"]).expect(64);
    assert!(none.stderr.contains("no node is selected"), "{}", none.stderr);
    let both = sandbox.suil(&["apply", "--plan", "plan.json", "--affected", "HEAD"]).expect(64);
    assert!(both.stderr.contains("`--plan` and `--affected` cannot be used together"), "{}", both.stderr);
    assert!(!sandbox.path().join(".runs").exists(), "nothing was run");
}

#[test]
fn an_apply_is_about_the_affected_nodes_alone() {
    let sandbox = GitSandbox::new();
    sandbox.write("data/all.yaml", "deployment: {transport: exec, exec: [\"false\"]}\n");
    sandbox.commit("two");
    sandbox.write("data/roles/web.yaml", SITE);
    let ran = sandbox.suil(&["apply", "--dry-run", "--affected", "HEAD"]).expect(1);
    assert!(ran.stdout.contains("web-1, web-2  web "), "{}", ran.stdout);
    assert!(!ran.stdout.contains("db-1") && !ran.stderr.contains("db-1"), "{}{}", ran.stdout, ran.stderr);
}
