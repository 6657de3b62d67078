//! Tests logins with keys where OpenSSH does not use PAM, as on Alpine. It takes the password `!` for a lock.

use crate::common::fleet::{FleetWorkspace, fleet_dir, run_on_node};
use std::process::Command;

const NODE: &str = "debian2";

const BEFORE: &str = "cp -p /etc/shadow /etc/shadow.kept; usermod -p '*' root; usermod -p '*' deploy; useradd -m found
echo 'UsePAM no' >/etc/ssh/sshd_config.d/00-pam.conf; systemctl restart ssh";

fn can_log_in(user: &str) -> bool {
    let mut ssh = Command::new("ssh");
    ssh.arg("-F").arg(fleet_dir().join("ssh_config")).args(["-n", "-o", "BatchMode=yes", "-l", user, NODE, "true"]);
    ssh.output().expect("ssh runs").status.success()
}

#[test]
#[ignore = "needs the fleet"]
fn users_that_suil_has_created_can_log_in() {
    run_on_node(NODE, BEFORE);
    let key = std::fs::read_to_string(fleet_dir().join("key.pub")).expect("the fleet is up");
    let user = |name: &str| format!("{{name: {name}, ssh_keys: ['{}']}}", key.trim());
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.apply_users(NODE, &user("ida"), 0);
    assert!(can_log_in("ida"));

    // An older suil has left ida like this. jon is created without the account tools.
    run_on_node(NODE, "usermod -p '!' ida; mv /usr/sbin/useradd /usr/sbin/useradd.away");
    let names = ["ida", "jon", "found"];
    workspace.apply_users(NODE, &names.map(user).join(", "), 0);
    assert_eq!(names.map(can_log_in), [true, true, false]);
}
