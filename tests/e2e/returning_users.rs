//! Tests users who are created again: after a removal that failed, and after another user got their number.

use crate::common::fleet::{FleetWorkspace, run_on_node};

const NODE: &str = "debian1";
const KEY: &str = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl kim@desk";

/// Prints whether PAM accepts the user, as sshd asks after it has accepted the key.
const LOGIN: &str =
    "chage -l kim | sed -n 's/^Account expires[^:]*: //p'; su kim -c 'test -w ~ && test -O ~/.ssh && echo in'";

#[test]
#[ignore = "needs the fleet"]
fn a_user_whose_removal_failed_can_log_in_again_if_the_data_keep_the_user() {
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.apply_users(NODE, &format!("{{name: kim, ssh_keys: ['{KEY}']}}"), 0);
    let own = "echo 'kim:own words' | chpasswd; grep ^kim: /etc/shadow | cut -d: -f2";
    let hash = run_on_node(NODE, own);
    run_on_node(
        NODE,
        "printf '[Service]\\nUser=kim\\nExecStart=/bin/sleep 1000\\n' >/run/systemd/system/kims.service; \
         systemctl daemon-reload; systemctl start kims",
    );
    let failed = workspace.apply_users(NODE, "{name: kim, absent: yes}", 1);
    assert!(failed.stderr.contains("kims.service still runs as kim"), "{}", failed.stderr);
    assert!(failed.stderr.contains("--> data/roles/web.yaml:2"), "the line of the data: {}", failed.stderr);
    let said = workspace.apply_users(NODE, &format!("{{name: kim, ssh_keys: ['{KEY}']}}"), 0).stdout;
    assert!(said.contains("locked by a removal that failed → open"), "{said}");
    assert_eq!(run_on_node(NODE, LOGIN), "never\nin\n");
    assert_eq!(run_on_node(NODE, "grep ^kim: /etc/shadow | cut -d: -f2"), hash);
    workspace.apply(NODE, 0);
    assert_eq!(workspace.outcome(NODE), "nothing to do");
}

#[test]
#[ignore = "needs the fleet"]
fn a_user_who_comes_back_gets_the_home_folder_and_no_old_jobs() {
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.apply_users(NODE, "{name: kim}", 0);
    run_on_node(NODE, "echo '0 0 1 1 * true' | crontab -u kim -; su kim -c 'echo mine >~/notes'");
    workspace.apply_users(NODE, "{name: kim, absent: yes}", 0);
    assert_eq!(
        run_on_node(NODE, "ls /var/spool/cron/crontabs; tail -n1 /home/kim/crontab.removed"),
        "0 0 1 1 * true\n"
    );
    run_on_node(NODE, "useradd -M -u $(stat -c %u /home/kim) kay");
    let said = workspace.apply_users(NODE, &format!("{{name: kim, ssh_keys: ['{KEY}']}}"), 0).stdout;
    assert!(said.contains("→ belongs to kim"), "{said}");
    assert_eq!(run_on_node(NODE, LOGIN), "never\nin\n");
    assert_eq!(
        run_on_node(NODE, "stat -c %U /home/kim/notes; crontab -l -u kim 2>&1; true"),
        "kim\nno crontab for kim\n"
    );
    workspace.apply(NODE, 0);
    assert_eq!(workspace.outcome(NODE), "nothing to do");
}

/// The fleet's own rule for the group `sudo` is in /etc/sudoers.d/fleet, which sudo reads after `eva`.
#[test]
#[ignore = "needs the fleet"]
fn an_administrator_needs_no_password_whatever_a_later_rule_says() {
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.role("modules: [accounts]\naccounts: {users: [{name: eva, admin: yes}, {name: kim, admin: yes}]}\n");
    workspace.suil(&["apply", "--node", NODE, "--confirm"]).expect(0);
    for user in ["eva", "kim"] {
        assert_eq!(run_on_node(NODE, &format!("su {user} -c 'sudo -n id -un'")), "root\n");
    }
    workspace.suil(&["apply", "--node", NODE, "--confirm"]).expect(0);
    assert_eq!(workspace.outcome(NODE), "nothing to do");
}

#[test]
#[ignore = "needs the fleet"]
fn a_new_user_does_not_get_the_group_of_a_removed_one() {
    // The gid of the removed user is the number after its uid, as it is once any other group exists.
    let leave_home = "useradd -m -u 3000 early; install -d -o 3001 -g 3002 -m 750 /home/gone; touch /home/gone/diary";
    run_on_node(NODE, leave_home);

    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.role("modules: [resources]\nresources:\n  user new:\n");
    workspace.apply(NODE, 0);
    assert_eq!(run_on_node(NODE, "id -u new; id -g new").trim(), "3003\n3003");
}
