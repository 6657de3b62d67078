//! Tests the first run on a host that has only root.

use crate::common::fleet::{FleetWorkspace, fleet_dir, run_on_console};
use std::fs;

const NODE: &str = "debian3";
const USER: &str = "steward";

#[test]
#[ignore = "needs the fleet"]
fn the_first_run_as_root_creates_the_user_of_all_later_runs() {
    let workspace = FleetWorkspace::new(&[NODE]);
    let common = workspace.read("data/common.yaml").replace("ssh_user: deploy", &format!("ssh_user: {USER}"));
    workspace.write("data/common.yaml", &common);
    workspace.role("modules: []\n");
    let warned = workspace.suil(&["plan", "--node", NODE, "--user", "root"]).expect(0).stderr;
    assert!(warned.contains("has no user `steward`, and its data creates none"), "{warned}");
    let key = fs::read_to_string(fleet_dir().join("key.pub")).expect("a key");
    let user = format!("{{name: {USER}, ssh_keys: ['{}'], admin: true}}", key.trim());
    workspace.role(&format!("modules: [accounts]\naccounts: {{users: [{user}]}}\n"));
    workspace.suil(&["plan", "--node", NODE, "--user", "root", "--out", "saved"]).expect(0);
    let refused = workspace.suil(&["apply", "--plan", "saved", "--confirm"]).expect(3);
    assert!(refused.stderr.contains("ssh_user"), "{}", refused.stderr);
    workspace.suil(&["apply", "--plan", "saved", "--confirm", "--user", "root"]).expect(0);
    workspace.apply(NODE, 0);
    assert_eq!(workspace.outcome(NODE), "nothing to do");
}

/// fail2ban counts each refused login, also one from before it was installed.
#[test]
#[ignore = "needs the fleet"]
fn a_run_that_forbids_root_leaves_no_refused_login() {
    let workspace = FleetWorkspace::new(&[NODE]);
    let common = workspace.read("data/common.yaml").replace("ssh_user: deploy", &format!("ssh_user: {USER}"));
    workspace.write("data/common.yaml", &common);
    let key = fs::read_to_string(fleet_dir().join("key.pub")).expect("a key");
    let user = format!("{{name: {USER}, ssh_keys: ['{}'], admin: true}}", key.trim());
    workspace.role(&format!(
        "modules: [accounts, ssh]\naccounts: {{users: [{user}]}}\nssh: {{password_login: no, root_login: 'no'}}\n"
    ));
    workspace.suil(&["apply", "--node", NODE, "--user", "root", "--confirm"]).expect(0);
    let log = run_on_console(NODE, "journalctl --sync; journalctl -q -o cat -t sshd").expect("a log");
    assert!(log.contains(&format!("Accepted publickey for {USER}")), "{log}");
    assert!(!log.contains("REFUSED") && !log.contains("authenticating user"), "{log}");
}

/// Between the change of its file and its reload, sshd admits only the old user, and its files only the new one.
#[test]
#[ignore = "needs the fleet"]
fn a_new_administrator_replaces_the_old_one_without_a_refused_login() {
    let key = fs::read_to_string(fleet_dir().join("key.pub")).expect("a key");
    let new = format!("{{name: {USER}, ssh_keys: ['{}'], admin: true}}", key.trim());
    // On the second node, the old user loses its key before sshd admits the new one.
    for (node, modules) in [("debian1", "accounts, ssh"), ("debian2", "accounts, retire, ssh")] {
        let workspace = FleetWorkspace::new(&[node]);
        workspace.role("modules: [ssh]\nssh: {password_login: no, allow_users: [deploy]}\n");
        workspace.apply(node, 0);
        let common = workspace.read("data/common.yaml").replace("ssh_user: deploy", &format!("ssh_user: {USER}"));
        workspace.write("data/common.yaml", &common);
        let remove = "command('retire', run = 'rm /home/deploy/.ssh/authorized_keys', only_if = 'test -e /home/deploy/.ssh/authorized_keys', guards_access = True)";
        workspace.write("modules/retire/code/main.star", &format!("def resources(config):\n    return [{remove}]\n"));
        workspace.role(&format!(
            "modules: [{modules}]\naccounts: {{users: [{new}]}}\nssh: {{password_login: no, allow_users: [{USER}]}}\n"
        ));
        workspace.suil(&["apply", "--node", node, "--user", "deploy", "--confirm"]).expect(0);
        let log = run_on_console(node, "journalctl --sync; journalctl -q -o cat -t sshd").expect("a log");
        assert!(log.contains(&format!("Accepted publickey for {USER}")), "{log}");
        assert!(!log.contains("not allowed") && !log.contains("authenticating user"), "{log}");
    }
}

#[test]
#[ignore = "needs the fleet"]
fn a_key_whose_removal_was_undone_is_still_suils_own() {
    let workspace = FleetWorkspace::new(&[NODE]);
    let old = fs::read_to_string(fleet_dir().join("key.pub")).expect("a key");
    let new = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl";
    let user = |key: &str| format!("{{name: {USER}, ssh_keys: ['{}'], admin: true}}", key.trim());
    workspace.apply_users(NODE, &user(&old), 0);
    let common = workspace.read("data/common.yaml");
    workspace.write("data/common.yaml", &common.replace("ssh_user: deploy", &format!("ssh_user: {USER}")));
    let said = workspace.apply_users(NODE, &user(new), 1).stderr;
    assert!(said.contains("shut suil out") && said.contains("were undone"), "{said}");
    workspace.write("data/common.yaml", &common);
    workspace.apply_users(NODE, &user(new), 0);
    let keys = run_on_console(NODE, &format!("cat /home/{USER}/.ssh/authorized_keys")).expect("the keys");
    assert_eq!(keys.trim(), new);
}
