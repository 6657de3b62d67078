//! Tests that an undo restores the whole state of paths and units, and leaves programs that agree with their files.

use super::takeovers::{NODE, apply_with, assert_has};
use super::undone_runs::{create_workspace, declare};
use crate::common::fleet::{FleetWorkspace, run_on_node};
use crate::common::processes::CommandOutput;
use suil_base::core::shell;

fn undo(workspace: &FleetWorkspace, exit: i32) -> CommandOutput {
    workspace.suil(&["undo", "--node", NODE, "--confirm"]).expect(exit)
}

/// The apply must change the output of `reader`, and the undo must restore it. Returns the plan of the undo.
#[track_caller]
fn apply_and_undo(workspace: &FleetWorkspace, resources: &str, reader: &str) -> String {
    apply_with_flags_and_undo(workspace, &[], resources, reader)
}

#[track_caller]
fn apply_with_flags_and_undo(workspace: &FleetWorkspace, flags: &[&str], resources: &str, reader: &str) -> String {
    let before = run_on_node(NODE, reader);
    declare(workspace, resources);
    apply_with(workspace, flags, 0);
    assert_ne!(run_on_node(NODE, reader), before, "{resources}");

    let plan = undo(workspace, 0).stdout;
    assert_eq!(run_on_node(NODE, reader), before, "{resources}\n{plan}");
    plan
}

#[test]
#[ignore = "needs the fleet"]
fn paths_get_back_their_bits_and_attributes_with_each_tool() {
    const PURGE: &str = "[directory('/srv/t', ensure = 'absent', purge = True)]";
    let workspace = create_workspace();
    run_on_node(
        NODE,
        r"set -e; cp /usr/bin/getfattr /root; cd /srv; mkdir -p plain 't/a\b c' t/sub; chmod 700 t; chown nobody t/sub
        setfacl -m u:deploy:rwx,d:u:deploy:rx t; setfacl -m g:adm:r t/a*; setfattr -n user.note -v 1 t t/a*; setfattr -n user.empty t
        for name in -n %s tool; do echo $name >t/sub/$name; done; setcap cap_net_raw=ep t/sub/tool; chmod 4755 t/sub/-n
        ln -s tool t/sub/link; chown -h nobody t/sub/link; setfacl -m d:u:daemon:rwx /srv",
    );
    let reader = "find /srv -printf '%p %y %m %u %g %l\\n' | sort; find /srv -print0 | sort -z | xargs -0 /root/getfattr -hd -m - -e hex";

    for missing_tool in ["none", "getfattr", "perl"] {
        run_on_node(NODE, &format!("rm -f /usr/bin/{missing_tool}"));
        apply_and_undo(
            &workspace,
            "[directory('/srv/plain', mode = '2775'), directory('/srv/t', owner = 'daemon', recursive = True)]",
            reader,
        );

        apply_and_undo(&workspace, PURGE, reader);
    }

    run_on_node(NODE, "ln /srv/t/sub/tool /srv/t/twin");
    assert_has(&apply_and_undo(&workspace, PURGE, reader), &["/srv/t/twin", "not as a hard link"]);
}

#[test]
#[ignore = "needs the fleet"]
fn a_later_acl_is_a_conflict_and_a_lost_one_is_named() {
    let workspace = create_workspace();
    run_on_node(NODE, "mkdir -m 770 /srv/t; setfacl -m u:deploy:rwx /srv/t");
    declare(&workspace, "[directory('/srv/t', owner = 'daemon')]");
    workspace.apply(NODE, 0);

    run_on_node(NODE, "setfacl -x u:deploy /srv/t; ln -s /bin/true /usr/local/sbin/setfattr");
    assert_has(&undo(&workspace, 3).stderr, &["/srv/t differs in its ACL"]);
    let forced = workspace.suil(&["undo", "--node", NODE, "--confirm", "--force"]).expect(1);
    assert_has(&forced.stderr, &["is not as before run", "/srv/t differs in its ACL"]);
}

#[test]
#[ignore = "needs the fleet"]
fn a_unit_is_enabled_in_the_same_way_again() {
    let workspace = create_workspace();
    run_on_node(
        NODE,
        r"printf '[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n' |
            tee /opt/a.service /lib/systemd/system/b.service /lib/systemd/system/c.service; echo Also=cron.service >>/lib/systemd/system/c.service",
    );
    let reader = "find /etc/systemd/system /run/systemd/system -type l -printf '%p %l\\n' | sort; systemctl is-enabled a b c || :";

    for (set_up, service) in [
        ("link /opt/a.service", "'a', enabled = True"),
        ("enable a", "'a', enabled = False"),
        ("enable --runtime b", "'b', enabled = True"),
        ("add-wants graphical.target b", "'b', masked = True"),
        ("disable --runtime b", "'b', enabled = False"),
        ("enable cron", "'c', enabled = True"),
    ] {
        run_on_node(NODE, &format!("systemctl {set_up}"));
        apply_and_undo(&workspace, &format!("[service({service})]"), reader);
    }
}

#[test]
#[ignore = "needs the fleet"]
fn a_linked_unit_gets_its_earlier_definition() {
    let workspace = create_workspace();
    run_on_node(
        NODE,
        r"cd /opt; mkdir v1 v2; for n in 1 2; do printf '[Service]\nExecStart=/bin/sleep %sd\n' $n >v$n/a.service; done
        touch -d yesterday v1/a.service; ln -s v1 current; ln -s /opt/current/a.service /etc/systemd/system; systemctl start a",
    );
    let running = "ps -o args= -p $(systemctl show --value -p MainPID a)";
    let file = r"file('/opt/v1/a.service', content = '[Service]\nExecStart=/bin/sleep 3d\n')";

    let link = "[link('/opt/current', target = 'v2'), service('a', restart_on = ['link /opt/current'])]";
    apply_and_undo(&workspace, link, running);

    // This run replaces a file that was made by hand.
    let restart = format!("[{file}, service('a', restart_on = ['file /opt/v1/a.service'])]");
    apply_with_flags_and_undo(&workspace, &["--take-over", "a"], &restart, running);

    let reload =
        "command('load', run = 'systemctl daemon-reload', triggered_by = ['file /opt/v1/a.service'], undo = 'true')";
    apply_and_undo(&workspace, &format!("[{file}, {reload}]"), "systemctl show -p ExecStart a | grep -o 'sleep .d'");
}

#[test]
#[ignore = "needs the fleet"]
fn hard_links_change_their_owner_and_get_it_back() {
    let workspace = create_workspace();
    run_on_node(NODE, "cd /srv; mkdir -p t/a t/b; touch t/a/f; ln t/a/f t/g; ln t/g t/b/h");

    for (old, new) in [("deploy", "root"), ("root", "deploy"), ("deploy", "daemon")] {
        run_on_node(NODE, &format!("chown -R {old} /srv/t"));
        let folder = format!("[directory('/srv/t', owner = '{new}', recursive = True)]");
        apply_and_undo(&workspace, &folder, "find /srv/t -printf '%p %u %n\\n'");
    }
}

#[test]
#[ignore = "needs the fleet"]
fn a_path_that_cannot_be_written_does_not_stop_the_rest() {
    let workspace = create_workspace();
    for version in [1, 2] {
        let program = format!("'echo {version} >/run/version; ' + GOOD");
        declare(&workspace, &format!("app('a', {program}) + [file('/srv/stuck', content = '{version}')]"));
        workspace.apply(NODE, 0);
    }

    run_on_node(NODE, "mount -o bind,ro /srv /srv");
    assert_has(&undo(&workspace, 1).stderr, &["restore /srv/stuck"]);
    assert_eq!(run_on_node(NODE, "cat /run/version /srv/stuck; umount /srv"), "1\n2");
    undo(&workspace, 0);
    assert_eq!(run_on_node(NODE, "cat /srv/stuck"), "1");
}

#[test]
#[ignore = "needs the fleet"]
fn a_mount_gets_its_live_options_back_and_keeps_new_files() {
    let workspace = create_workspace();
    let tmpfs =
        |path: &str, options: &str| format!("mount('{path}', source = 'tmpfs', type = 'tmpfs', options = '{options}')");
    let reader = "grep /srv/ /proc/mounts /etc/fstab";
    run_on_node(NODE, "mkdir /srv/m; mount -t tmpfs tmpfs /srv/m");

    for (set_up, options) in [
        (":", "ro,noatime,size=1m"),
        ("echo 'tmpfs /srv/m tmpfs defaults 0 0' >>/etc/fstab", "size=1m,nr_inodes=99,noexec"),
        ("sed -i s/defaults/size=2m/ /etc/fstab; mount -o remount,size=6m /srv/m", "size=8m"),
        (":", "size=6m"),
    ] {
        run_on_node(NODE, set_up);
        apply_and_undo(&workspace, &format!("[{}]", tmpfs("/srv/m", options)), reader);
    }

    let new_mount = format!("[{}, file('/srv/n/own', content = '1')]", tmpfs("/srv/n", "size=1m"));
    apply_and_undo(&workspace, &new_mount, reader);
    workspace.apply(NODE, 0);
    run_on_node(NODE, "touch /srv/n/data");
    assert_has(&undo(&workspace, 0).stdout, &["unmounting it would delete"]);
    assert_eq!(run_on_node(NODE, "ls /srv/n; grep -c /srv/n /etc/fstab"), "data\n1\n");

    run_on_node(NODE, "chown daemon /srv/n; chmod 750 /srv/n");
    declare(&workspace, "[mount('/srv/n', ensure = 'absent')]");
    workspace.apply(NODE, 0);
    assert_has(&undo(&workspace, 0).stdout, &["the files in /srv/n", "only in memory"]);
    assert_eq!(run_on_node(NODE, "stat -c %U:%a /srv/n"), "daemon:750\n");
}

#[test]
#[ignore = "needs the fleet"]
fn a_repository_that_fails_gives_way_to_the_earlier_one() {
    let workspace = create_workspace();
    let apply_folder = |folder: &str, exit| {
        declare(
            &workspace,
            &format!("[repository('own', uris = 'file:/srv/{folder}', suites = './', trusted = True)]"),
        );
        workspace.apply(NODE, exit).stderr
    };

    // Alone, an entry for `second` works. Beside the node's own entry, it would stop apt.
    run_on_node(NODE, "cd /srv; cp -a fleet-repo first; cp -a fleet-repo second");
    apply_folder("first", 0);
    run_on_node(NODE, "echo 'deb [trusted=no] file:/srv/second ./' >/etc/apt/sources.list.d/by-hand.list");

    for journal in ["", "deployment: {undo: no}\n"] {
        workspace.role(&format!("modules: [app]\n{journal}"));
        for (folder, cause) in [
            ("nosuch", "the lists of repository own cannot be fetched"),
            ("second", "Conflicting values set for option Trusted"),
        ] {
            assert_has(&apply_folder(folder, 1), &[cause]);
            run_on_node(NODE, "apt-get --print-uris update && grep -q first /etc/apt/sources.list.d/own.sources");
        }
    }
}

#[test]
#[ignore = "needs the fleet"]
fn a_mount_that_cannot_be_saved_gives_way_to_the_earlier_one() {
    let workspace = create_workspace();
    run_on_node(
        NODE,
        "mkdir /srv/new /srv/m; mount -t tmpfs old /srv/m; echo data >/srv/m/file; mount -o bind,ro /etc/fstab /etc/fstab",
    );
    declare(&workspace, "[mount('/srv/m', source = '/srv/new', type = 'none', options = 'bind', hide_files = True)]");

    assert_has(&workspace.apply(NODE, 1).stderr, &["cannot replace /etc/fstab"]);
    assert_eq!(run_on_node(NODE, "cat /srv/m/file; find /run -name 'suil-mount*'"), "data\n");
}

#[test]
#[ignore = "needs the fleet"]
fn a_pin_stays_exactly_if_its_upgrade_does() {
    let workspace = create_workspace();
    let apply_version = |version: &str, exit| {
        workspace.role(&format!("modules: [packages]\npackages: {{versions: {{fleet-tool: '{version}'}}}}\n"));
        workspace.apply(NODE, exit).stdout
    };
    let read_pin = || run_on_node(NODE, "grep Pin: /etc/apt/preferences.d/suil");
    apply_version("1.0", 0);

    apply_version("9.9", 1);
    assert!(!undo(&workspace, 0).stdout.contains("keeps its new version"));
    assert_eq!(read_pin(), "Pin: version 1.0\n");

    assert_has(&apply_version("1.1", 0), &["its pin stays too"]);
    assert_has(&undo(&workspace, 0).stdout, &["its pin stays too"]);
    assert_eq!(read_pin(), "Pin: version 1.1\n");
    run_on_node(NODE, "! apt-get -s upgrade | grep DOWNGRADED");
}

#[test]
#[ignore = "needs the fleet"]
fn a_run_on_a_full_disk_leaves_a_marker() {
    let workspace = create_workspace();
    run_on_node(NODE, "mkdir -p /var/lib/suil/undo && mount -t tmpfs -o size=1m,mode=700 small /var/lib/suil/undo");
    declare(&workspace, "[file('/etc/a', content = 'a')]");
    workspace.apply(NODE, 0);

    run_on_node(NODE, "! cat /dev/zero >/var/lib/suil/undo/filler");
    declare(&workspace, "[file('/etc/b', content = 'b')]");
    workspace.apply(NODE, 0);
    let refusal = undo(&workspace, 3).stderr;
    assert_has(&refusal, &["has no journal of run"]);
    assert_eq!(run_on_node(NODE, "cat /etc/a /etc/b"), "ab");

    let advice = refusal.split('`').find_map(|part| part.strip_prefix("suil ")).expect("a command");
    workspace.suil(&Vec::from_iter(advice.split(' ').chain(["--confirm"]))).expect(0);
    run_on_node(NODE, "test ! -e /etc/a -a -e /etc/b");
}

#[test]
#[ignore = "needs the fleet"]
fn a_journal_of_899ed8b7_is_undone_with_its_accounts_and_services() {
    let workspace = create_workspace();
    run_on_node(NODE, include_str!("released_journals/before.sh"));
    let reader = "getent passwd old gone; id old; id gone; getent group team; find /srv -printf '%p %m\\n'
        until cmp -s /etc/old /run/old-has-read || [ $((n += 1)) = 200 ]; do sleep 0.1; done; cat /run/old-has-read
        systemctl is-enabled old idle; systemctl is-active old idle || :";
    let before = run_on_node(NODE, reader);

    let archive = shell::quote_for_printf(include_bytes!("released_journals/899ed8b7.tar.gz"));
    run_on_node(
        NODE,
        &format!(
            "set -e; printf {archive} | tar -xz -C /; groupadd -g 4300 team; usermod -s /bin/bash -aG team old; userdel gone
            systemctl restart old; systemctl enable -q --now idle"
        ),
    );
    undo(&workspace, 0);
    assert_eq!(run_on_node(NODE, reader), before);
}
