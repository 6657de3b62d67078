//! Tests the first run on a host that has only root.

use crate::common::fleet::{FleetWorkspace, fleet_dir};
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
