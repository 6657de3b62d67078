//! Tests what an undo restores, and when suil says that changes were undone.

use crate::common::fleet::{FleetWorkspace, change_node, install_package, run_on_node};

const NODE: &str = "debian3";
const LOCK_OUT: &str = r#"sudoer("zz-shut", rule = "deploy ALL=(ALL:ALL) !ALL")"#;

/// Applies `resources`, expects this outcome of the node, and returns the error.
fn apply_failing(resources: &str, outcome: &str) -> String {
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.role("modules: [wrong]\n");
    workspace.module("wrong", "Config = schema()\n", &format!("def resources(config):\n    return [{resources}]\n"));
    let error = workspace.suil(&["apply", "--node", NODE, "--confirm"]).stderr;
    assert_eq!(workspace.outcome(NODE), outcome, "{error}");
    error
}

/// Checks that `resources` are undone, and that `state` prints the same as before.
fn assert_undone(resources: &str, state: &str) {
    let before = run_on_node(NODE, state);
    let error = apply_failing(resources, "failed");
    assert!(error.contains("were undone"), "{error}");
    assert_eq!(run_on_node(NODE, state), before, "{error}");
}

#[test]
#[ignore = "needs the fleet"]
fn nothing_is_called_undone_while_a_login_fails() {
    let error = apply_failing(
        r#"command("shut", run = "echo 'deploy ALL=(ALL:ALL) !ALL' >/etc/sudoers.d/zz-shut", unless = "false", guards_access = True)"#,
        "in doubt",
    );
    assert!(error.contains("a new login still fails") && !error.contains("were undone"), "{error}");
}

#[test]
#[ignore = "needs the fleet"]
fn a_file_that_was_not_applied_is_undone_and_proven_changes_stay() {
    for (between, application) in [("true", "false"), ("false", "true")] {
        let _back = change_node(NODE, "echo old >/etc/security/gate", "rm -f /etc/security/gate /etc/security/proven");
        let resources = format!(
            r#"file("/etc/security/proven", content = "new\n"), file("/etc/security/gate", content = "new\n"),
               command("between", run = "{between}", unless = "false"),
               command("load", run = "{application}", triggered_by = ["file /etc/security/gate"], guards_access = True)"#
        );
        assert_undone(&resources, "cat /etc/security/gate");
        assert_eq!(run_on_node(NODE, "cat /etc/security/proven"), "new\n");
    }
}

#[test]
#[ignore = "needs the fleet"]
fn a_run_that_fails_early_leaves_an_sshd_that_can_start() {
    assert_undone(
        r#"file("/etc/ssh/sshd_config.d/zz-shut.conf", content = "NoSuchOption yes\n"),
           command("other", run = "false", unless = "false"), file("/etc/security/later", content = "")"#,
        "sshd -t",
    );
}

#[test]
#[ignore = "needs the fleet"]
fn a_command_that_did_not_run_is_not_undone() {
    run_on_node(NODE, "mkdir /run/gate");
    let resources = format!(
        r#"file("/run/gate/closed", content = ""),
           command("close", run = "true", unless = "test -e /run/gate/closed", guards_access = True, undo = "touch /run/gate/opened"),
           {LOCK_OUT}"#
    );
    assert_undone(&resources, "find /run/gate -name opened");
}

#[test]
#[ignore = "needs the fleet"]
fn new_addresses_and_links_go_but_not_the_links_and_groups_of_other_programs() {
    run_on_node(NODE, "ip link add left type veth peer name right && ip addr add 192.0.2.5/24 dev left");
    let change = "ip link add wrong0 type bridge; ip link set left master wrong0 mtu 1300 up; \
                  ip addr add 198.51.100.5/24 dev left; ip addr add 198.51.100.6/24 dev left; \
                  ip addr add 2001:db8::5/64 dev left; ip addr del 192.0.2.5/24 dev left";
    let resources = format!(
        r#"command("move", run = "{change}", unless = "false", guards_access = True),
           command("other", run = "ip link add other0 type bridge; groupadd other0", only_if = "true"), {LOCK_OUT}"#
    );
    assert_undone(&resources, "ip -br addr | grep -v other0; cat /sys/class/net/left/mtu /sys/class/net/left/flags");
    run_on_node(NODE, "ip link show other0 && getent group other0");
}

/// The unit of firewalld has this conflict.
#[test]
#[ignore = "needs the fleet"]
fn a_service_that_systemd_stopped_for_another_one_runs_again() {
    install_package(NODE, "nftables");
    run_on_node(
        NODE,
        "printf '[Unit]\\nConflicts=nftables.service\\n[Service]\\nExecStart=sleep infinity\\n' \
         >/run/systemd/system/old-wall.service && systemctl daemon-reload && systemctl start old-wall",
    );
    let resources = format!(r#"service("nftables", running = True), {LOCK_OUT}"#);
    assert_undone(&resources, "systemctl is-active old-wall nftables; true");
}

#[test]
#[ignore = "needs the fleet"]
fn both_kinds_of_undo_keep_capabilities_acls_and_extended_attributes() {
    for package in ["acl", "attr", "libcap2-bin"] {
        install_package(NODE, package);
    }
    let failing_service = r#"unit("gate.service", content = "[Service]\nType=oneshot\nExecStart=/bin/false\n"),
                             service("gate", running = True, restart_on = ["file /etc/security/gate", "unit gate.service"])"#;
    for (change, failure) in [(r#"ensure = "absent""#, LOCK_OUT), (r#"content = "new""#, failing_service)] {
        let _back = change_node(
            NODE,
            "cd /etc/security && echo old >gate && chown ops gate && setfacl -m u:deploy:r gate && \
             setfattr -n user.note -v kept gate && setcap cap_net_raw=ep gate",
            "rm /etc/security/gate; systemctl reset-failed",
        );
        assert_undone(
            &format!(r#"file("/etc/security/gate", {change}), {failure}"#),
            "cd /etc/security; cat gate; stat -c '%U %a' gate; getfattr -d -m - gate",
        );
    }
}

const LIST_FILES: &str =
    "find /etc/ssh /etc/sudoers.d -printf '%p %y %U %G %m %l\\n' -type f -exec sha256sum {} + | sort";

#[test]
#[ignore = "needs the fleet"]
fn the_content_of_a_folder_returns() {
    run_on_node(
        NODE,
        r#"cd /etc/sudoers.d; install -d -o ops -m 710 "it's"; echo x >"it's/a b"; ln -s /etc "it's/link""#,
    );
    for resources in [
        r#"directory("/etc/sudoers.d", only = [file("/etc/sudoers.d/README")])"#,
        r#"directory("/etc/sudoers.d", ensure = "absent", purge = True)"#,
        r#"directory("/etc/ssh", mode = "0755", recursive = True)"#,
    ] {
        assert_undone(resources, LIST_FILES);
    }
}

#[test]
#[ignore = "needs the fleet"]
fn of_a_large_folder_the_keys_return_and_suil_says_that_the_rest_did_not() {
    run_on_node(NODE, "cd ~deploy; seq 2100 | xargs touch; chown deploy *; chown root .; chmod 755 .");
    let error = apply_failing(r#"directory("/home/deploy", owner = "root", recursive = True)"#, "in doubt");
    assert!(
        error.contains("while a login works") && error.contains("was not restored: it has too many paths"),
        "{error}"
    );
}

#[test]
#[ignore = "needs the fleet"]
fn an_undone_sysctl_is_not_saved_for_the_next_boot() {
    assert_undone(
        &format!(r#"sysctl("net.ipv4.conf.all.log_martians", value = "1"), {LOCK_OUT}"#),
        "grep -r log_martians /etc/sysctl*; sysctl net.ipv4.conf.all.log_martians",
    );
}

#[test]
#[ignore = "needs the fleet"]
fn the_login_user_keeps_the_groups_that_sshd_wants() {
    run_on_node(
        NODE,
        "groupadd -U deploy admitted; printf 'AllowGroups admitted root\\nDenyGroups banned\\n' >/etc/ssh/sshd_config.d/0.conf; \
         systemctl restart ssh",
    );
    for group in
        [r#""admitted", ensure = "absent""#, r#""admitted", members = ["ops"]"#, r#""banned", members = ["deploy"]"#]
    {
        assert_undone(&format!("group({group})"), "id deploy");
    }
}

#[test]
#[ignore = "needs the fleet"]
fn the_package_of_the_login_shell_stays() {
    install_package(NODE, "mksh");
    run_on_node(NODE, "usermod -s /bin/mksh deploy");
    for more in ["", r#"package("fleet-lib"), "#] {
        let error = apply_failing(&format!(r#"{more}package("mksh", ensure = "absent")"#), "failed");
        assert!(error.contains("mksh is not removed: suil logs in as deploy"), "{error}");
    }
}
