//! Tests the stock modules with the data of `data-example` on a real node.

use crate::common::{
    files::copy_from_repository,
    fleet::{fleet_dir, node_address, run_on_node},
    processes::CommandOutput,
};
use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

const NODE: &str = "debian4";

/// Copies `data-example`. Changes only the address of `web-01.example.com` and the settings that a container cannot
/// have.
fn workspace() -> tempfile::TempDir {
    let folder = tempfile::tempdir().expect("a folder");
    copy_from_repository("data-example", folder.path());
    let node = folder.path().join("data/nodes/web-01.example.com.yaml");
    let fleet = fleet_dir();
    let more = format!(
        "deployment:\n  ssh_host: {}\n  ssh_key: {}\n  ssh_options: [UserKnownHostsFile={}, IdentitiesOnly=yes]\n\
         ssh:\n  allow_users: [root]\n",
        node_address(NODE),
        fleet.join("key").display(),
        fleet.join("known_hosts").display(),
    );
    fs::write(&node, fs::read_to_string(&node).expect("the node") + &more).expect("the node");
    folder
}

fn apply(workspace: &Path) -> CommandOutput {
    let mut command = Command::new(env!("CARGO_BIN_EXE_suil"));
    command.args(["apply", "--node", "web-01.example.com", "--confirm"]).current_dir(workspace).stdin(Stdio::null());
    CommandOutput::from(command.output().expect("suil runs"))
}

#[test]
#[ignore = "needs the fleet"]
fn the_example_makes_a_web_server_and_a_second_run_finds_nothing_to_do() {
    let workspace = workspace();
    apply(workspace.path()).expect(0);
    let serves = "mkdir -p /srv/www; echo here >/srv/www/index.html; curl -s -H 'Host: example.com' localhost";
    assert_eq!(run_on_node(NODE, serves), "here\n");
    assert_eq!(run_on_node(NODE, "id -nG alice; getent shadow alice | cut -d: -f2 | cut -c1-3"), "alice adm\n$6$\n");
    let sshd = run_on_node(NODE, "sshd -T | grep -E '^(passwordauthentication|allowusers) ' | sort");
    assert_eq!(sshd, "allowusers alice\nallowusers deploy\nallowusers root\npasswordauthentication no\n");
    assert!(run_on_node(NODE, "cat /etc/hosts").contains("192.0.2.21 db-01.example.com\n"));
    let again = apply(workspace.path()).expect(0);
    assert!(again.stdout.contains("plan: nothing to do on "), "{}", again.stdout);
}
