//! Runs the example of `docs/hosts/cluster-example.md`, and facts that a run changes.

use crate::common::files::read_repository_file;
use crate::common::fleet::{FleetWorkspace, node_address, run_on_node};
use crate::manual::readme_commands::fences;

const FRONT: &str = "debian1";

/// A fresh clone with the files of the page.
fn clone_example(backends: &[&str]) -> FleetWorkspace {
    let workspace = FleetWorkspace::new(&[]);
    for fence in fences(&read_repository_file("docs/hosts/cluster-example.md")) {
        let (_, path) = fence.info.split_once(' ').expect("a path");
        workspace.write(path, &(fence.body.join("\n") + "\n"));
    }
    add_node(&workspace, FRONT, "front");
    backends.iter().for_each(|node| add_node(&workspace, node, "app"));
    workspace
}

fn add_node(workspace: &FleetWorkspace, node: &str, role: &str) {
    let text = format!("role: {role}\ndeployment: {{ssh_host: {}}}\n", node_address(node));
    workspace.write(&format!("data/nodes/{node}.yaml"), &text);
}

fn check_cluster(backends: &[&str]) {
    let front = node_address(FRONT);
    let ask = format!("for _ in 1 2 3 4 5 6; do busybox wget -qO- http://{front}/; done | sort -u");
    let greetings: String = backends.iter().map(|node| format!("{node} at {}\n", node_address(node))).collect();
    assert_eq!(run_on_node(backends[0], &ask), greetings);
    for node in backends {
        let login =
            format!("su saver -c 'ssh -o BatchMode=yes -o StrictHostKeyChecking=accept-new archive@{front} whoami'");
        assert_eq!(run_on_node(node, &login), "archive\n");
    }
}

#[test]
#[ignore = "needs the fleet"]
fn one_apply_sets_it_up_one_adds_a_node_and_a_second_clone_has_nothing_to_do() {
    let backends = ["debian2", "debian3", "debian4"];
    let workspace = clone_example(&backends[..2]);
    workspace.suil(&["validate"]).expect(0);
    workspace.apply("*", 0);
    check_cluster(&backends[..2]);
    add_node(&workspace, backends[2], "app");
    workspace.apply("*", 0);
    check_cluster(&backends);
    for selection in [FRONT, "*"] {
        let ran = clone_example(&backends).suil(&["plan", "--node", selection, "--detailed-exitcode"]).expect(0);
        assert_eq!(ran.stderr, "");
    }
}

#[test]
#[ignore = "needs the fleet"]
fn a_new_host_name_reaches_the_files_in_the_same_apply() {
    let workspace = FleetWorkspace::new(&[FRONT]);
    workspace.role("modules: [named]\n");
    let main = r#"
def resources(config):
    own = config.suil
    return [hostname("other"), file("/srv/name", content = " ".join([own.hostname, own.codename, own.version, own.virtualization]))]
"#;
    workspace.module("named", "Config = schema()\n", main);
    workspace.apply(FRONT, 0);
    let wanted = run_on_node(FRONT, "printf 'other bookworm %s %s' $(cat /etc/debian_version) $(systemd-detect-virt)");
    assert_eq!(run_on_node(FRONT, "cat /srv/name"), wanted);
    workspace.suil(&["plan", "--node", FRONT, "--detailed-exitcode"]).expect(0);
}
