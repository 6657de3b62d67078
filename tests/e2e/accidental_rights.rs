//! Tests that nobody becomes root through a group that the data does not name. sudo itself is the judge.

use crate::common::fleet::{FleetWorkspace, node_address, run_on_node};

/// `helpers` gets root only through aliases, and the groups `later` and `docker` do not exist yet.
const RULES: &str = "groupadd helpers; groupadd plain
printf '%s\\n' 'User_Alias STAFF = %helpers' 'Cmnd_Alias ANY = ALL' 'STAFF ALL=(ALL) ANY' '%later ALL=(ALL) ALL' >/etc/sudoers.d/by-hand";

#[test]
#[ignore = "needs the fleet"]
fn on_debian() {
    run_on_node("debian1", "groupadd admin; sed -i '/^%sudo/i %admin ALL=(ALL) ALL' /etc/sudoers");
    check_rights("debian1");
}

#[test]
#[ignore = "needs the fleet"]
fn on_noble() {
    check_rights("noble1");
}

#[test]
#[ignore = "needs the fleet"]
fn on_resolute() {
    check_rights("resolute1");
}

/// One lookup would take longer than suil waits for all answers.
#[test]
#[ignore = "needs the fleet"]
fn sudo_answers_on_a_node_whose_name_server_is_silent() {
    let node = "debian1";
    let workspace = FleetWorkspace::new(&[node]);
    // A login through sudo would wait too.
    workspace.node(node, &node_address(node), "  ssh_user: root\n");
    run_on_node(node, RULES);
    run_on_node(
        node,
        r#"useradd -G helpers kim; hostname renamed
        systemd-run -q python3 -c 'import signal, socket; s = socket.socket(type=socket.SOCK_DGRAM); s.bind(("127.0.0.1", 53)); signal.pause()'
        until ss -Hlun | grep -q 127.0.0.1:53; do sleep 0.1; done
        rm -f /etc/resolv.conf; printf '%s\n' 'nameserver 127.0.0.1' 'options timeout:30 attempts:5' >/etc/resolv.conf"#,
    );

    let refusal = workspace.apply_users(node, "{name: plain, admin: yes}, {name: helpers}", 1).stderr;
    assert!(refusal.contains("the new user `helpers` would") && !refusal.contains("user `plain`"), "{refusal}");

    let failure = workspace.apply_users(node, "{name: kim, admin: no}", 1).stderr;
    assert!(failure.contains("`kim` has full sudo rights"), "{failure}");
}

fn check_rights(node: &str) {
    let workspace = FleetWorkspace::new(&[node]);
    run_on_node(node, RULES);

    check_new_users(node, &workspace);
    check_existing_users(node, &workspace);
}

fn may_become_root(node: &str, user: &str) -> bool {
    run_on_node(node, &format!("sudo -l -U {user} /usr/bin/id >/dev/null 2>&1; echo $?")) == "0\n"
}

fn check_new_users(node: &str, workspace: &FleetWorkspace) {
    let names = ["admin", "sudo", "docker", "disk", "helpers", "later"];
    let users = names.map(|name| format!("{{name: {name}}}")).join(", ");
    let accounts = run_on_node(node, "cat /etc/passwd /etc/group");

    let refusal = workspace.apply_users(node, &format!("{{name: plain}}, {users}"), 1).stderr;
    for name in names {
        assert!(refusal.contains(&format!("the new user `{name}` would")), "{refusal}");
    }
    assert!(refusal.contains("`group: users`") && refusal.contains("--> data/roles/"), "{refusal}");
    assert!(!refusal.contains("user `plain`"), "{refusal}");
    assert_eq!(run_on_node(node, "cat /etc/passwd /etc/group"), accounts);

    workspace.apply_users(
        node,
        "{name: plain}, {name: admin, admin: no, group: users}, {name: helpers, group: helpers}",
        0,
    );
    assert!(!may_become_root(node, "admin") && !may_become_root(node, "plain") && may_become_root(node, "helpers"));
}

fn check_existing_users(node: &str, workspace: &FleetWorkspace) {
    run_on_node(node, "useradd -g admin eva; useradd -G helpers kim");
    let users = "{name: eva, admin: no}, {name: kim, admin: no}";

    let failure = workspace.apply_users(node, users, 1).stderr;
    assert!(failure.contains("`eva` has full sudo rights as a member of admin, granted in /etc/sudoers:"), "{failure}");
    assert!(failure.contains("`kim` has full sudo rights"), "{failure}");

    // Groups in the data are meant.
    workspace.apply_users(node, "{name: eva, admin: no, group: admin}, {name: kim, admin: no, groups: [helpers]}", 0);

    // A later rule takes the rights away again.
    run_on_node(node, "printf '%s\\n' 'eva ALL=(ALL) ALL' 'eva,kim ALL=(ALL) !ALL' >/etc/sudoers.d/zz");
    workspace.apply_users(node, users, 0);
}

#[test]
#[ignore = "needs the fleet"]
fn a_lost_layer_revokes_no_sudo_rule_until_it_is_deleted() {
    let workspace = FleetWorkspace::new(&["debian1"]);
    workspace.write("data/common.yaml", &format!("{}  - sites/{{site}}.yaml\n", workspace.read("data/common.yaml")));
    workspace.role("modules: [resources]\n");
    workspace.write("data/sites/berlin.yaml", "resources:\n  sudoer ops: {rule: 'daemon ALL=(root) /bin/true'}\n");
    workspace.node("debian1", &node_address("debian1"), "site: berlin\n");
    workspace.apply("debian1", 0);

    workspace.node("debian1", &node_address("debian1"), "site: germany\n");
    let refusal = workspace.apply("debian1", 3).stderr;
    assert!(refusal.contains("still valid: sudoer ops") && refusal.contains("data/sites/berlin.yaml"), "{refusal}");
    run_on_node("debian1", "test -e /etc/sudoers.d/ops");

    std::fs::remove_file(workspace.path().join("data/sites/berlin.yaml")).expect("removed");
    workspace.apply("debian1", 0);
    run_on_node("debian1", "test ! -e /etc/sudoers.d/ops");
}
