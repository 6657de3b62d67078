//! Tests that an undo of a shared password starts the worker of another node again, and nothing else.

use super::takeovers::assert_has;
use crate::common::fleet::{FleetWorkspace, node_address, run_on_node, wait_for_success};

const STORE: &str = "debian1";
const FRONT: &str = "debian2";

/// The worker on `front` gives up as soon as `store` has another password. `old` has failed before, and `other` runs.
fn start_estate() -> FleetWorkspace {
    let workspace = FleetWorkspace::new(&[STORE, FRONT]);
    for (node, role) in [(STORE, "store"), (FRONT, "front")] {
        let path = format!("data/nodes/{node}.yaml");
        workspace.write(&path, &workspace.read(&path).replace("role: web", &format!("role: {role}")));
    }

    run_on_node(
        STORE,
        "systemd-run -q -p StandardError=append:/run/requests python3 -m http.server -d /srv 8000
        curl -s --retry 60 --retry-delay 1 --retry-connrefused localhost:8000",
    );
    declare(&workspace, ["one", "one"], "");
    workspace.suil(&["apply", "--node", "*", "--confirm"]).expect(0);

    // `other` exits with an error when it is stopped.
    let script = r#"add() { printf '[Service]\nExecStart=/bin/sh -c "%s"\n[Install]\nWantedBy=multi-user.target\n' "$2" >/etc/systemd/system/$1.service; }
        add worker 'while curl -s http://STORE:8000/word | cmp - /etc/word; do sleep 0.2; done; curl -s STORE:8000/gave-up; exit 1'
        add old 'test -e /run/tried && exec sleep infinity; touch /run/tried; exit 1'
        add other "trap 'exit 1' TERM; sleep infinity & wait"
        systemctl enable -q --now worker old other"#;
    run_on_node(FRONT, &script.replace("STORE", &node_address(STORE)));
    wait_for_success(FRONT, "systemctl is-failed old");
    workspace
}

fn declare(workspace: &FleetWorkspace, [served, expected]: [&str; 2], more: &str) {
    let store = format!("modules: [resources]\nresources:\n  file /srv/word: {{content: {served}}}\n  {more}\n");
    workspace.write("data/roles/store.yaml", &store);

    let front =
        format!("modules: [resources]\nafter: [store]\nresources:\n  file /etc/word: {{content: {expected}}}\n");
    workspace.write("data/roles/front.yaml", &front);
}

fn list_states() -> String {
    run_on_node(FRONT, "systemctl is-active worker old other | xargs echo -n")
}

/// A resource for `store` that lasts until the worker has seen the new password and given up.
fn await_refusal(then: &str) -> String {
    let wait = "until grep -q gave-up /run/requests; do sleep 0.1; done; truncate -s 0 /run/requests";
    format!("command pause: {{run: '{wait}; {then}', triggered_by: [file /srv/word], undo: 'true'}}")
}

#[test]
#[ignore = "needs the fleet"]
fn an_automatic_undo_starts_the_worker_of_a_witness() {
    let workspace = start_estate();
    let started = "node `debian2`: worker.service had failed, and was started again";

    // Only the worker shows the damage, so the undo stays only if the worker returns.
    declare(&workspace, ["typo", "one"], &await_refusal("true"));
    let failed = workspace.suil(&["apply", "--role", "store", "--confirm"]).expect(1);
    assert_has(&(failed.stdout + &failed.stderr), &[started, "; recovered"]);
    assert_eq!((run_on_node(STORE, "cat /srv/word"), list_states()), ("one".into(), "active failed active".into()));

    // A rotation fails before it reaches the worker's node.
    declare(&workspace, ["two", "two"], &await_refusal("false"));
    let failed = workspace.suil(&["apply", "--node", "*", "--confirm", "--undo-on-failure"]).expect(1);
    assert_has(&failed.stderr, &[started]);
    assert_eq!(list_states(), "active failed active");
}

#[test]
#[ignore = "needs the fleet"]
fn suil_undo_starts_the_worker_of_a_dependent_node() {
    let workspace = start_estate();
    let rotate = |selection: &str| {
        declare(&workspace, ["two", "two"], &await_refusal("true"));
        workspace.suil(&["apply", selection, "--confirm", "--accept", "worker"]).expect(0);
        wait_for_success(FRONT, "systemctl is-failed worker");
    };
    let undo = |selection: &str| workspace.suil(&["undo", selection, "--confirm"]).expect(0).stderr;

    // The node is only a witness, and someone has stopped another service there on purpose.
    rotate("--role=store");
    run_on_node(FRONT, "systemctl stop other");
    assert_has(&undo("--role=store"), &["node `debian2`: worker.service had failed, and was started again"]);
    assert_eq!(list_states(), "active failed failed");

    // The node is a part of the run.
    rotate("--node=*");
    undo("--node=*");
    assert_eq!(list_states(), "active failed failed");

    rotate("--role=store");
    workspace.suil(&["hold", FRONT, "--reason", "hotfix"]).expect(0);
    assert_has(&undo("--role=store"), &["worker.service has failed, and was not started again", "hotfix"]);
    assert_eq!(list_states(), "failed failed failed");
}
