//! Renamed and cloned machines, two names for one machine, and two workspaces on one machine.

use super::*;

#[test]
#[ignore = "needs the fleet"]
fn a_renamed_node_keeps_its_history() {
    let Team { anna, ben, folder: _folder } = Team::start();
    for drop_ins in ["a=1", "a=2 b=x", "a=3 b=x"] {
        anna.configure(drop_ins);
        anna.push();
        anna.apply("");
    }

    ben.git("pull; mv data/nodes/web.yaml data/nodes/front.yaml");
    assert_eq!(ben.read_status()["last_apply"]["node"], "web");
    ben.suil("undo --node front --confirm", 0);
    assert_shop_says("2 x");

    ben.git("mv data/nodes/front.yaml data/nodes/shop.yaml");
    ben.configure("a=2");
    assert_has(&ben.apply("--prune"), &["was renamed from front"]);
    assert_shop_says("2");
    assert!(!ben.apply("").contains("renamed"));

    for lines in ["2 x", "1"] {
        ben.suil("undo --node shop --confirm", 0);
        assert_shop_says(lines);
    }
}

#[test]
#[ignore = "needs the fleet"]
fn a_clone_inherits_and_a_second_name_is_refused() {
    let Team { anna, folder: _folder, .. } = Team::start();
    anna.configure("a=1");
    anna.apply("");

    anna.workspace.write("data/roles/idle.yaml", "modules: []\n");
    let add_node = |name: &str, deployment: &str| {
        anna.workspace
            .write(&format!("data/nodes/{name}.yaml"), &format!("role: idle\ndeployment: {{{deployment}}}\n"));
    };

    let snapshot = run_on_node(NODE, "tar -czC / etc/shop.d var/lib/suil | base64 -w0");
    run_on_node("debian2", &format!("echo {snapshot} | base64 -d | tar -xzC /"));
    add_node("staging", &format!("ssh_host: {}", node_address("debian2")));
    assert_has(&anna.suil("apply --node staging --prune --confirm", 0).stdout, &["is a clone of web"]);
    assert_eq!(run_on_node("debian2", "ls /etc/shop.d"), "0-base\n");

    // With a port, only a login shows that the address is the same.
    for port in ["", ", ssh_port: 22"] {
        add_node("copy", &format!("ssh_host: {}{port}", node_address(NODE)));
        let refused = anna.suil("apply --node copy --prune --confirm", 3);
        assert_has(&refused.stderr, &["`web` and `copy` are the same machine"]);
    }
    add_node("copy", &format!("ssh_host: {}, shares_machine: yes", node_address(NODE)));
    anna.apply("--prune");
    anna.apply("--prune");
    assert_shop_says("1");
}

#[test]
#[ignore = "needs the fleet"]
fn two_workspaces_leave_each_other_alone() {
    let Team { anna, folder: _folder, .. } = Team::start();
    anna.configure("a=1");
    anna.apply("");

    let other = Colleague { name: "other", workspace: FleetWorkspace::new(&[NODE]) };
    other.configure("b=x");
    other.apply("--prune");
    other.git("init; add data; commit -m Other");

    for colleague in [&anna, &other, &anna] {
        assert_has(&colleague.apply("--prune"), &["nothing to do"]);
    }
    assert_shop_says("1 x");

    other.configure("a=2 b=x");
    assert_has(&other.suil("plan --node *", 0).stderr, &["changes what `web` in the workspace", "/etc/shop.d/a"]);

    other.configure("a=1 b=x");
    other.apply("");
    anna.configure("c=y");
    assert_has(&anna.apply("--prune"), &["another node on this machine lists it too"]);

    other.git("mv data/nodes/debian1.yaml data/nodes/web.yaml");
    assert_has(&other.try_apply("--prune", 3).stderr, &["another workspace uses this name"]);
    assert_shop_says("1 x y");
}

#[test]
#[ignore = "needs the fleet"]
fn a_list_without_a_memory_is_inherited_and_gains_one() {
    let Team { anna, ben, folder: _folder } = Team::start();
    anna.configure("a=1 b=x");
    anna.push();
    anna.apply("");
    run_on_node(NODE, "sed -i -n '/^file\t/p' /var/lib/suil/managed");

    ben.git("pull; mv data/nodes/web.yaml data/nodes/front.yaml");
    let read_files = || run_on_node(NODE, "find /var/lib/suil -printf '%p %C@\\n'");
    let before = read_files();
    assert_has(&ben.suil("plan --node front --detailed-exitcode", 0).stdout, &["was renamed from web"]);
    assert_eq!(read_files(), before);

    ben.apply("");
    let before = read_files();
    ben.apply("");
    assert_eq!(read_files(), before);

    let log = ben.suil("plan --node front -vv", 0).stderr;
    assert_eq!(log.matches("front: script").count(), 1, "one round trip reads the node with its memory:\n{log}");

    // The inherited lines now have the new name of the node.
    let list = run_on_node(NODE, "cat /var/lib/suil/managed");
    assert!(list.lines().all(|line| line.split('\t').count() == 4 && line.ends_with("\tmade\tfront")), "{list}");

    ben.configure("a=1");
    ben.apply("--prune");
    assert_shop_says("1");
}

#[test]
#[ignore = "needs the fleet"]
fn a_name_from_a_newer_commit_is_no_earlier_name() {
    let Team { anna, ben, folder: _folder } = Team::start();
    anna.configure("a=1");
    anna.push();
    anna.apply("");
    ben.git("pull");

    anna.git("mv data/nodes/web.yaml data/nodes/front.yaml");
    anna.push();
    anna.apply("");
    assert_has(&ben.suil("plan --node web", 0).stdout, &["is called front in work that this checkout lacks"]);
    ben.git("pull");

    anna.workspace.node("second", &node_address(NODE), "  shares_machine: yes\n");
    anna.push();
    anna.suil("apply --node second --confirm", 0);
    ben.apply("");
    assert_has(&run_on_node(NODE, "cat /var/lib/suil/managed"), &["\tsecond\n"]);
}
