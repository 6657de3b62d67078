//! Tests plans that restart their machine, and go on afterwards.

use crate::common::fleet::{FleetWorkspace, run_on_node};

const NODE: &str = "debian3";

const MAIN: &str = r#"
def resources(config):
    flag = file("/srv/restart/flag", content = "1\n")
    ssh = service("ssh", restart_on = [flag])
    return [
        directory("/srv/restart", owner = "games"),
        flag,
        ssh,
        wait("sshd", port = 22, needs = [ssh]),
        reboot("a test", triggered_by = [flag], test = "test -e /srv/restart/flag"),
        command(
            "after",
            run = "printf '%s\n' \"$(id -un) $WORD $(cat /proc/sys/kernel/random/boot_id)\" >/srv/restart/after",
            user = "games",
            environment = {"WORD": "went on"},
            creates = "/srv/restart/after",
        ),
    ]
"#;

#[test]
#[ignore = "needs the fleet"]
fn a_plan_goes_on_after_the_restart_of_its_machine() {
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.role("modules: [restart]\n");
    workspace.module("restart", "Config = schema()\n", MAIN);
    let before = run_on_node(NODE, "cat /proc/sys/kernel/random/boot_id");
    let applied = workspace.apply(NODE, 0);
    assert!(applied.stdout.contains("wait for sshd"), "{}", applied.stdout);
    let after = run_on_node(NODE, "cat /proc/sys/kernel/random/boot_id");
    assert_ne!(before, after);
    assert_eq!(run_on_node(NODE, "cat /srv/restart/after"), format!("games went on {after}"));
    workspace.apply(NODE, 0);
    assert_eq!(workspace.outcome(NODE), "nothing to do");
}
