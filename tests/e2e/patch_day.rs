//! Tests the command of a patch day: all updates in batches, with hooks and the restarts that are required.

use crate::common::fleet::{FleetWorkspace, run_on_node};

const BOOT: &str = "cut -d' ' -f22 /proc/1/stat";

#[test]
#[ignore = "needs the fleet"]
fn updates_are_installed_in_batches_and_only_required_restarts_are_made() {
    let workspace = FleetWorkspace::new(&["debian1", "debian2"]);
    workspace
        .role("modules: []\nbefore_batch: 'echo out $SUIL_NODES >>log'\nafter_batch: 'echo in $SUIL_NODES >>log'\n");
    let old = "apt-get -q -y --allow-downgrades install fleet-tool=1.0";
    run_on_node("debian1", old);
    run_on_node("debian2", "touch /run/reboot-required");
    let boots = || ["debian1", "debian2"].map(|node| run_on_node(node, BOOT));
    let before = boots();
    let options = ["--batch", "1", "--hooks", "--updates", "--reboot", "--reason", "patch day"];
    let ran = workspace.suil(&[&["run", "--role", "web"], &options[..]].concat()).expect(0);
    assert!(ran.stdout.contains("fleet-tool 1.0 → 1.1"), "{}", ran.stdout);
    assert!(ran.stdout.contains("a restart is required: the node has /run/reboot-required\nrestarted the machine\n"));
    let after = boots();
    assert_eq!((before[0] == after[0], before[1] == after[1]), (true, false), "{}", ran.stdout);
    assert_eq!(workspace.read("log"), "out debian1\nin debian1\nout debian2\nin debian2\n");
    assert_eq!((workspace.outcome("debian1"), workspace.outcome("debian2")), ("done".to_owned(), "done".to_owned()));
}
