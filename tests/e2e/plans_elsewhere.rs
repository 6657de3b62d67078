//! Tests plans that are saved on one machine and applied from another.

use super::apply_on_nodes::{CONFIG, MAIN, performed, planned, reset};
use crate::common::fleet::{FleetWorkspace, change_node, node_address, run_on_console, run_on_node};
use serde_json::Value;
use std::fs;

const NODES: [&str; 2] = ["debian1", "debian2"];

fn workspace() -> FleetWorkspace {
    let workspace = FleetWorkspace::new(&NODES);
    workspace.role("modules: [e2e]\n");
    workspace.module("e2e", CONFIG, MAIN);
    for node in NODES {
        reset(node);
    }
    workspace
}

/// Saves a plan of the role in `plan.json`; returns its operations as `node id title`.
fn plan(workspace: &FleetWorkspace) -> Vec<String> {
    let ran = workspace.suil(&["plan", "--role", "web", "--out", "plan.json", "--output", "json"]).expect(0);
    planned(&ran.stdout)
}

fn apply(workspace: &FleetWorkspace, status: i32) -> crate::common::processes::CommandOutput {
    workspace.suil(&["apply", "--plan", "plan.json", "--confirm"]).expect(status)
}

/// Returns the files that changed on the nodes since `mark` was created.
fn touched() -> String {
    let find = "find /etc /opt /srv /home -xdev -newer /root/mark ! -path '/home/*/.bash_history' ! -path '/home/*'";
    NODES.iter().map(|node| run_on_node(node, find)).collect()
}

fn mark() {
    for node in NODES {
        run_on_node(
            node,
            "touch /root/mark; until touch /root/now && [ /root/now -nt /root/mark ]; do sleep 0.01; done",
        );
    }
}

#[test]
#[ignore = "needs the fleet"]
fn another_control_machine_does_exactly_what_was_planned() {
    let workspace = workspace();
    let titles = plan(&workspace);
    assert!(titles.len() > 20, "{titles:?}");
    // A checkout that has never contacted the nodes, a little later.
    for folder in ["facts", ".runs"] {
        fs::remove_dir_all(workspace.path().join(folder)).expect("a folder");
    }
    crate::common::clock::let_time_pass(std::time::Duration::from_secs(2));
    apply(&workspace, 0);
    assert_eq!(performed(&workspace.read(".runs/latest/events.jsonl")), titles, "the plan is the truth");
    for node in NODES {
        assert_eq!(workspace.outcome(node), "done");
    }
    mark();
    let again = apply(&workspace, 3);
    for node in NODES {
        let words = format!("node `{node}` is already as planned: this plan has nothing left to do");
        assert!(again.stderr.contains(&words), "{}", again.stderr);
    }
    assert_eq!(touched(), "");
    // The plan for a configured node is small, and includes a restart.
    workspace.role("modules: [e2e]\ne2e:\n  greeting: again\n");
    let titles = plan(&workspace);
    assert_eq!(titles.len(), 4, "{titles:?}");
    apply(&workspace, 0);
    assert_eq!(performed(&workspace.read(".runs/latest/events.jsonl")), titles);
    let record: Value = serde_json::from_str(&workspace.read(".runs/latest/plan.json")).expect("JSON");
    let saved: Value = serde_json::from_str(&workspace.read("plan.json")).expect("JSON");
    assert_eq!(record["saved"]["sha256"], saved["sha256"]);
}

#[test]
#[ignore = "needs the fleet"]
fn what_moved_on_one_node_is_named_and_no_node_is_changed() {
    let workspace = workspace();
    workspace.suil(&["apply", "--role", "web", "--confirm"]).expect(0);
    workspace.role("modules: [e2e]\ne2e:\n  greeting: again\n");
    plan(&workspace);
    for (spoil, back, words) in [
        ("systemctl stop fleet-svc", "systemctl start fleet-svc", "`service fleet-svc` on node `debian2`"),
        ("chmod 0600 /etc/e2e/svc.conf", "chmod 0640 /etc/e2e/svc.conf", "`file /etc/e2e/svc.conf` on node `debian2`"),
        (
            "sysctl -qw net.ipv4.ip_forward=0",
            "sysctl -qw net.ipv4.ip_forward=1",
            "`sysctl net.ipv4.ip_forward` on node",
        ),
        ("usermod -s /bin/bash e2e", "usermod -s /bin/sh e2e", "`user e2e` on node `debian2`"),
        ("rm /etc/cron.d/*e2e*", "true", "`cron e2e` on node `debian2`"),
    ] {
        let _undo = change_node("debian2", spoil, back);
        mark();
        let ran = apply(&workspace, 3);
        assert!(ran.stderr.contains(words), "{spoil}:\n{}", ran.stderr);
        assert!(!ran.stderr.contains("`debian1`"), "{spoil}: only what moved is named:\n{}", ran.stderr);
        assert_eq!(touched(), "", "{spoil}");
    }
    workspace.suil(&["apply", "--role", "web", "--confirm"]).expect(0);
}

#[test]
#[ignore = "needs the fleet"]
fn a_node_that_moved_elsewhere_is_not_even_connected_to() {
    let workspace = workspace();
    plan(&workspace);
    workspace.node("debian2", &node_address("debian1"), "");
    let ran = apply(&workspace, 3);
    let words = format!("`ssh_host` was `{}` and is now `{}`", node_address("debian2"), node_address("debian1"));
    assert!(ran.stderr.contains(&words) && ran.stderr.contains("data/nodes/debian2.yaml:3:13"), "{}", ran.stderr);
    assert!(!ran.stdout.contains("debian1"), "{}", ran.stdout);
}

#[test]
#[ignore = "needs the fleet"]
fn a_stopped_sshd_leaves_the_rest_of_the_plan() {
    let workspace = workspace();
    workspace.node("debian2", &node_address("debian2"), "  ssh_persist: false\n");
    plan(&workspace);
    run_on_node("debian2", "systemctl stop ssh ssh.socket");
    let ran = apply(&workspace, 1);
    assert!(ran.stderr.contains("node `debian2` is unreachable"), "{}", ran.stderr);
    assert_eq!((workspace.outcome("debian1"), workspace.outcome("debian2")), ("done".into(), "not reached".into()));
    run_on_console("debian2", "systemctl start ssh").expect("sshd starts");
    let ran = apply(&workspace, 3);
    assert!(ran.stderr.contains("node `debian1` is already as planned"), "{}", ran.stderr);
}
