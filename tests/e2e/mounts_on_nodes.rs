//! Tests that mounts leave no wrong line in /etc/fstab, hide nothing, and keep the login. `virtual_machines::storage` has disks
//! and boots.

use crate::common::fleet::{FleetWorkspace, run_on_node};
use crate::common::processes::CommandOutput;

const NODE: &str = "debian2";

/// Creates /etc/fstab and /srv/m on the node, and runs `before`.
fn prepare_node(node: &str, before: &str) {
    run_on_node(node, &format!("touch /etc/fstab; mkdir -p /srv/m; {before}"));
}

/// Applies these resources. `memory(…)` is a mount of tmpfs.
fn apply_resources(node: &str, resources: &str, exit: i32) -> CommandOutput {
    let workspace = FleetWorkspace::new(&[node]);
    let memory =
        "def memory(path, type = 'tmpfs', **more):\n    return mount(path, source = 'tmpfs', type = type, **more)\n";
    workspace.module(
        "own",
        "Config = schema()\n",
        &format!("{memory}def resources(config):\n    return [{resources}]\n"),
    );
    workspace.role("modules: [own]\n");
    workspace.apply(node, exit)
}

/// Expects a failure with these words, after which the mounts and /etc/fstab are as before.
fn expect_refusal(node: &str, resources: &str, words: &str) {
    let read_state = || run_on_node(node, "cat /etc/fstab; grep -e ' /srv/m' -e ' /home' /proc/mounts; true");
    let before = read_state();
    let refused = apply_resources(node, resources, 1);
    assert_eq!(read_state(), before, "{resources}");
    assert!(refused.stderr.contains(words), "{resources}: {}", refused.stderr);
}

#[test]
#[ignore = "needs the fleet"]
fn a_line_that_fails_is_not_written() {
    for node in [NODE, "busybox1"] {
        prepare_node(node, "");
        for wrong in [
            "mount('/srv/m', source = '/dev/vdz1', type = 'ext4', options = 'nofail')",
            "memory('/srv/m', options = 'notime', ensure = 'present')",
            "mount('none', source = '/srv/m/swap', type = 'swap', ensure = 'present')",
        ] {
            expect_refusal(node, wrong, "was not changed");
        }
        apply_resources(node, "memory('/srv/m', ensure = 'present')", 0);
        apply_resources(node, "memory('/srv/m')", 0);
        apply_resources(node, "memory('/srv/m', options = 'size=1m,noexec')", 0);
        expect_refusal(node, "memory('/srv/m', options = 'notime')", "was not changed");
        expect_refusal(node, "memory('/srv/m', type = 'tmpsf')", "was not changed");
    }
}

#[test]
#[ignore = "needs the fleet"]
fn a_wrong_line_of_an_earlier_run_is_reported() {
    prepare_node(NODE, "echo 'tmpfs /srv/m tmpfs notime 0 0' >>/etc/fstab; mount -t tmpfs tmpfs /srv/m");
    expect_refusal(NODE, "memory('/srv/m', options = 'notime')", "will fail at the next boot");
    run_on_node(NODE, "umount /srv/m");
    expect_refusal(NODE, "memory('/srv/m', options = 'notime')", "can stop the next boot");
    apply_resources(NODE, "memory('/srv/m', options = 'noatime')", 0);
}

#[test]
#[ignore = "needs the fleet"]
fn a_swap_file_stays_if_the_new_one_does_not_fit() {
    let before = "mount -t tmpfs -o size=4m tmpfs /srv/m; head -c 1M /dev/zero >/srv/m/swap; mkswap /srv/m/swap";
    prepare_node(NODE, before);
    expect_refusal(NODE, "swap('/srv/m/swap', size = '8M')", "has room for 4 MiB");
    run_on_node(NODE, "test -s /srv/m/swap");
}

#[test]
#[ignore = "needs the fleet"]
fn files_are_not_hidden() {
    prepare_node(NODE, "");
    // With `creates`, the plan would know the path, and mount first.
    let fill = "command('fill', run = 'touch /srv/m/.data', unless = 'test -e /srv/m/.data')";
    expect_refusal(NODE, &format!("{fill}, memory('/srv/m')"), "that would hide .data");
    expect_refusal(NODE, "memory('/srv/m')", "the folder is not empty");
}

#[test]
#[ignore = "needs the fleet"]
fn a_mount_that_hides_the_keys_is_undone() {
    prepare_node(NODE, "");
    expect_refusal(NODE, "memory('/home', hide_files = True)", "were undone");
}

#[test]
#[ignore = "needs the fleet"]
fn the_mount_with_the_keys_returns() {
    let keys = "/home/deploy/.ssh";
    let before = format!("cp -a {keys} /srv/m; echo '/srv/m/.ssh {keys} none bind 0 0' >>/etc/fstab; mount {keys}");
    prepare_node(NODE, &before);
    expect_refusal(NODE, &format!("memory('{keys}')"), "were undone");
}

#[test]
#[ignore = "needs the fleet"]
fn an_inner_mount_follows_the_outer_one_now_and_in_fstab() {
    prepare_node(NODE, "");
    for options in ["defaults", "noexec"] {
        apply_resources(NODE, &format!("memory('/srv/m/in'), memory('/srv/m', options = '{options}')"), 0);
        let found = run_on_node(NODE, "stat -c %m /srv/m/in && grep -o '/srv/m[/in]*' /etc/fstab");
        assert_eq!(found, "/srv/m/in\n/srv/m\n/srv/m/in\n");
    }
}

#[test]
#[ignore = "needs the fleet"]
fn a_tmpfs_gets_the_owner_of_its_folder_and_a_prune_keeps_its_files() {
    prepare_node(NODE, "");
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.role(
        "modules: [resources]
resources:
  directory /srv/cache: {owner: www-data, mode: '0750'}
  mount /srv/cache: {source: tmpfs, type: tmpfs}
  mount /srv/deep: {source: tmpfs, type: tmpfs}
  directory /srv/deep/sub:
",
    );
    workspace.apply(NODE, 0);
    let read_state = || run_on_node(NODE, "stat -c '%U %a' /srv/cache; ls /srv/cache; findmnt -no FSTYPE /srv/cache");
    run_on_node(NODE, "touch /srv/cache/data /srv/deep/sub/data");
    assert_eq!(read_state().trim(), "www-data 750\ndata\ntmpfs");

    workspace.role("modules: [resources]\n");
    let prune = || workspace.suil(&["apply", "--node", NODE, "--confirm", "--prune"]).expect(0).stdout;
    assert!(prune().contains("stays: its files are only in memory"));
    assert_eq!(read_state().trim(), "www-data 750\ndata\ntmpfs");
    assert_eq!(run_on_node(NODE, "ls /srv/deep/sub").trim(), "data");

    run_on_node(NODE, "rm /srv/cache/data");
    prune();
    assert_eq!(run_on_node(NODE, "findmnt /srv/cache; grep /srv/cache /etc/fstab; true").trim(), "");
}
