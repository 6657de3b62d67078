//! Tests that a home folder is not removed or moved with data of others.

use crate::common::fleet::{FleetWorkspace, file_exists, run_on_node};

const NODE: &str = "debian2";

#[test]
#[ignore = "needs the fleet"]
fn a_home_with_a_mount_point_or_another_home_stays() {
    run_on_node(
        NODE,
        "useradd -m suil-lea && mkdir /srv/team ~suil-lea/team && touch /srv/team/file && mount --bind /srv/team ~suil-lea/team",
    );
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.role("modules: [app]\n");
    let apply = |attributes: &str, exit: i32, words: &str| {
        let main = format!("def resources(config):\n    return [user('suil-lea', {attributes})]\n");
        workspace.module("app", "Config = schema()\n", &main);
        let said = workspace.apply(NODE, exit).stderr;
        assert!(file_exists(NODE, "/srv/team/file") && said.contains(words), "{said}");
    };
    let removal = "ensure = 'absent', remove_home = True";
    for attributes in [removal, "home = '/run/lea'"] {
        apply(attributes, 1, "user `suil-lea`: /home/suil-lea/team is a mount point");
    }
    run_on_node(NODE, "umount ~suil-lea/team && useradd -M -d ~suil-lea/team suil-guest");
    apply(removal, 1, "contains the home of suil-guest");
    run_on_node(NODE, "userdel suil-guest");
    apply(removal, 0, "");
    assert!(!file_exists(NODE, "/home/suil-lea"));
}
