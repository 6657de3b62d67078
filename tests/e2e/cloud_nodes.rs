//! Tests sshd on a node with cloud-init and `ssh.socket`.

use crate::common::fleet::{FleetWorkspace, run_on_node};

const NODE: &str = "cloud1";

fn create_workspace() -> FleetWorkspace {
    let workspace = FleetWorkspace::new(&[NODE]);
    run_on_node(NODE, "cloud-init status --wait | grep 'status: done'");
    workspace
}

/// Applies the data, and expects exactly one sshd, which systemd knows, on these ports.
fn apply(workspace: &FleetWorkspace, units: &str, settings: &str, exit: i32, ports: &str) {
    workspace.role(&format!(
        "modules: [services, ssh]\nservices: {{units: {{{units}}}}}\nssh: {{password_login: no, {settings}}}\n"
    ));
    workspace.apply(NODE, exit);
    expect_one_sshd(ports);
    if exit == 0 {
        workspace.suil(&["plan", "--node", NODE, "--detailed-exitcode"]).expect(0);
    }
}

fn expect_one_sshd(ports: &str) {
    assert_eq!(run_on_node(NODE, "pgrep -f '^sshd: .*listener'"), run_on_node(NODE, "systemctl show -P MainPID ssh"));
    assert_eq!(run_on_node(NODE, "ss -Hltn | grep -oP ':\\K[0-9]+(?= )' | sort -un | xargs").trim(), ports);
}

#[test]
#[ignore = "needs the fleet"]
fn the_socket_follows_the_ports_of_the_data() {
    let workspace = create_workspace();
    apply(&workspace, "", "port: [22, 2222]", 0, "22 2222");
    apply(&workspace, "", "port: [2222]", 1, "22 2222");
    apply(&workspace, "", "port: [22, 2200]", 0, "22 2200");

    workspace.suil(&["undo", "--node", NODE, "--confirm"]).expect(0);
    expect_one_sshd("22 2222");
    apply(&workspace, "", "", 0, "22");
    assert_eq!(run_on_node(NODE, "systemctl is-enabled ssh.service ssh.socket"), "disabled\nenabled\n");
}

#[test]
#[ignore = "needs the fleet"]
fn every_switch_between_socket_and_service_leaves_one_sshd() {
    let workspace = create_workspace();
    let service = "ssh.socket: disabled, ssh: enabled";
    apply(&workspace, service, "port: [2222]", 1, "22");

    for units in [service, "ssh: enabled, ssh.socket: disabled", "ssh.socket: disabled"] {
        apply(&workspace, units, "port: [22, 2222]", 0, "22 2222");
        run_on_node(NODE, "! systemctl is-active ssh.socket");
        workspace.suil(&["undo", "--node", NODE, "--confirm"]).expect(0);
        expect_one_sshd("22");
    }

    apply(&workspace, service, "port: [22, 2222]", 0, "22 2222");
    apply(&workspace, "ssh.socket: enabled", "port: [22, 2222]", 0, "22 2222");
    apply(&workspace, service, "port: [22]", 0, "22");
}

#[test]
#[ignore = "needs the fleet"]
fn an_sshd_that_systemd_has_forgotten_is_replaced() {
    let workspace = create_workspace();
    run_on_node(NODE, "systemctl disable -q --now ssh.socket; systemctl restart ssh; systemctl enable -q ssh");
    apply(&workspace, "", "port: [22, 2222]", 0, "22 2222");
}

#[test]
#[ignore = "needs the fleet"]
fn a_new_port_keeps_the_addresses_of_a_limited_socket() {
    let workspace = create_workspace();
    run_on_node(
        NODE,
        "mkdir -p /etc/systemd/system/ssh.socket.d && cd /etc/systemd/system/ssh.socket.d
        printf '[Socket]\\nListenStream=\\nListenStream=%s:22\\n' $(hostname -I | cut -d ' ' -f 1) >private.conf
        systemctl daemon-reload; systemctl stop ssh.socket ssh.service; systemctl start ssh.socket ssh.service",
    );

    apply(&workspace, "", "port: [22, 2222]", 0, "22 2222");
    let hosts = run_on_node(NODE, "ss -Hltn | awk '{ print $4 }' | sed 's/:[0-9]*$//' | sort -u");
    assert_eq!(hosts, run_on_node(NODE, "hostname -I | cut -d ' ' -f 1"));

    run_on_node(NODE, "systemctl start nginx");
    workspace.role("modules: [ssh]\nssh: {password_login: no, port: [22, 80]}\n");
    let failure = workspace.apply(NODE, 1).stderr;
    assert!(failure.contains("port 80 is used by nginx"), "{failure}");
    expect_one_sshd("22 80 2222");
}
