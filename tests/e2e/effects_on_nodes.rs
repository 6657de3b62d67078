//! Tests how programs on the node react to a change: a login, a package tool, systemd, the kernel.

use crate::common::fleet::{FleetWorkspace, fleet_dir, node_address, run_on_node};
use std::process::{Command, Stdio};

const NODE: &str = "debian2";

fn can_log_in(user: &str) -> bool {
    let fleet = fleet_dir();
    let known_hosts = format!("UserKnownHostsFile={}", fleet.join("known_hosts").display());
    let mut ssh = Command::new("ssh");
    ssh.args(["-o", "BatchMode=yes", "-o", "IdentitiesOnly=yes", "-o", &known_hosts, "-i"]).arg(fleet.join("key"));
    ssh.arg(format!("{user}@{}", node_address(NODE))).arg("true").stdin(Stdio::null());
    ssh.output().expect("ssh runs").status.success()
}

#[test]
#[ignore = "needs the fleet"]
fn a_user_whose_home_moves_can_still_log_in() {
    let key = run_on_node(NODE, "head -n 1 /root/.ssh/authorized_keys");
    let workspace = FleetWorkspace::new(&[NODE]);
    let role = |more: &str| {
        let user = format!("    - name: anna\n      ssh_keys: [\"{}\"]\n{more}", key.trim());
        workspace.role(&format!("modules: [accounts]\naccounts:\n  users:\n{user}"));
    };
    role("");
    workspace.suil(&["apply", "--node", NODE, "--confirm"]).expect(0);
    assert!(can_log_in("anna"));
    role("      home: /srv/home/anna\n");
    let moved = workspace.suil(&["apply", "--node", NODE, "--confirm"]).expect(0);
    assert!(moved.stdout.contains("moved to /srv/home/anna with its content"), "{}", moved.stdout);
    assert!(can_log_in("anna"));
    workspace.suil(&["apply", "--node", NODE, "--confirm"]).expect(0);
    assert_eq!(workspace.outcome(NODE), "nothing to do");

    role("      shell: /usr/bin/zsh\n");
    let refused = workspace.suil(&["apply", "--node", NODE, "--confirm"]).expect(1);
    assert!(refused.stderr.contains("the node has no login shell `/usr/bin/zsh`"), "{}", refused.stderr);
    assert!(can_log_in("anna"));
}

#[test]
#[ignore = "needs the fleet"]
fn a_version_is_kept_until_the_data_say_otherwise() {
    let workspace = FleetWorkspace::new(&[NODE]);
    let version =
        || run_on_node(NODE, "apt-get -qq -y upgrade fleet-tool >/dev/null; dpkg-query -W -f '${Version}' fleet-tool");
    let apply = |data: &str| {
        workspace.role(&format!("modules: [packages]\npackages:\n{data}"));
        workspace.suil(&["apply", "--node", NODE, "--confirm"]).expect(0);
        workspace.suil(&["apply", "--node", NODE, "--confirm"]).expect(0);
        assert_eq!(workspace.outcome(NODE), "nothing to do");
    };
    apply("  versions: {fleet-tool: \"1.0\"}\n");
    assert_eq!(version(), "1.0");
    apply("  versions: {fleet-tool: \"1.1*\"}\n");
    assert_eq!(version(), "1.1");
    apply("  versions: {fleet-tool: \"1.0\"}\n");
    apply("  install: [fleet-tool]\n");
    assert_eq!(version(), "1.1");
}
