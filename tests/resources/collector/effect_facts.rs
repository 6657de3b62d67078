//! Tests the questions about how a node's programs use its files, under every shell: mounts, units, keys of sysctl,
//! homes.

use super::posix_shells::shells;
use super::system_facts::WITHOUT_DATABASE;
use crate::common::files::write_program;
use std::path::Path;
use suil_hosts::resource::{FactRequest, Facts, fact};

/// Checks the answers under every shell; `before` runs before the questions.
fn under_every_shell(before: &str, requests: &[FactRequest], check: impl Fn(&str, &Facts)) {
    for shell in shells() {
        let output = shell.run(&format!("set -u\n{before}\n{}", fact::build_request_script(requests)), &[]);
        assert_eq!(String::from_utf8_lossy(&output.stderr), "", "{}", shell.name);
        check(shell.name, &fact::parse_facts(requests, &output.stdout));
    }
}

fn text(facts: &Facts, request: &FactRequest, field: &str) -> String {
    facts.known_fields(request).unwrap_or_else(|words| panic!("{request:?}: {words}")).text(field).unwrap_or_default()
}

fn write(root: &Path, name: &str, text: &str) {
    let path = root.join(name);
    std::fs::create_dir_all(path.parent().expect("a folder")).expect("folders");
    std::fs::write(path, text).expect("written");
}

#[test]
fn what_is_mounted_is_compared_by_folder_and_by_device() {
    let root = tempfile::tempdir().expect("a folder");
    let at = |name: &str| root.path().join(name).display().to_string();
    for name in ["here", "other"] {
        std::fs::create_dir(at(name)).expect("a folder");
    }
    std::os::unix::fs::symlink(at("here"), at("link")).expect("a link");
    std::os::unix::fs::symlink("/dev/null", at("by-label")).expect("a link");
    let here = at("here");
    write(
        root.path(),
        "mountinfo",
        &format!(
            "20 1 8:1 / / rw - ext4 /dev/sda1 rw\n21 20 0:9 /lost {here} rw - tmpfs tmpfs rw\n\
             22 20 8:1 /srv/here {here} ro,noexec shared:1 master:2 - ext4 /dev/sda1 rw\n\
             23 20 1:3 / /null rw - ext4 /dev/null rw\n24 20 1:3 / /root\\040fs rw - ext4 /dev/root rw\n"
        ),
    );
    let ask = |word: &str, how: &str, source: &str| FactRequest::new("mount", [word, how, source, word]);
    let requests = [
        ask(&here, "bind", &at("link")),
        ask(&here, "bind", &at("other")),
        ask("/null", "device", &at("by-label")),
        ask("/null", "device", "/dev/zero"),
        ask("/root\\040fs", "device", "/dev/null"),
        ask("/null", "device", "/dev/disk/by-partuuid/none"),
        ask("/nothing", "bind", &here),
        ask("/null", "-", ""),
    ];
    under_every_shell(&format!("mount_table='{}'", at("mountinfo")), &requests, |shell, facts| {
        let same: Vec<String> = requests.iter().map(|request| text(facts, request, "same")).collect();
        assert_eq!(same, ["yes", "no", "yes", "no", "yes", "no", "", ""], "{shell}");
        assert_eq!(text(facts, &requests[0], "now"), format!("/dev/sda1 {here} ext4 ro,noexec"), "{shell}");
        assert_eq!(text(facts, &requests[0], "root"), "/srv/here", "{shell}");
        assert_eq!(text(facts, &requests[6], "now"), "", "{shell}");
    });
}

#[test]
fn a_hidden_mount_does_not_count_in_any_order_of_the_table() {
    let root = tempfile::tempdir().expect("a folder");
    // The id, the id of the parent, and the folder.
    let mounts =
        [(1, 1, "/"), (2, 1, "/a/b"), (3, 1, "/a"), (4, 3, "/a/c"), (5, 3, "/a"), (6, 5, "/a/d"), (7, 2, "/a/b/e")];
    let mut lines = mounts.map(|(id, parent, folder)| format!("{id} {parent} 0:9 /{id} {folder} rw - ramfs none rw\n"));
    let requests = ["/", "/a", "/a/b", "/a/c", "/a/d", "/a/b/e"].map(|at| FactRequest::new("mount", [at, "-", "", at]));
    for _ in 0..2 {
        write(root.path(), "table", &lines.concat());
        under_every_shell(&format!("mount_table='{}/table'", root.path().display()), &requests, |shell, facts| {
            let found = requests.each_ref().map(|request| text(facts, request, "root"));
            assert_eq!(found, ["/1", "/5", "", "", "/6", ""], "{shell}");
        });
        lines.reverse();
    }
}

#[test]
fn a_unit_that_systemd_refuses_to_answer_about_spoils_no_other_answer() {
    let tools = tempfile::tempdir().expect("a folder");
    let refuse = "case \"$*\" in *'bad@.service'*) echo 'Unit name bad@.service is not valid' >&2; exit 1 ;; esac\n\
                  printf 'Id=ssh.service\\nLoadState=loaded\\nWantedBy=multi-user.target\\nTriggeredBy=\\n'";
    write_program(&tools.path().join("systemctl"), &format!("#!/bin/sh\n{refuse}\n"));
    let requests = ["bad@.service", "ssh.service"].map(|unit| FactRequest::new("service", [unit]));
    under_every_shell(&format!("PATH={}:$PATH", tools.path().display()), &requests, |shell, facts| {
        assert!(facts.known_fields(&requests[0]).expect_err(shell).contains("not valid"), "{shell}");
        assert_eq!(text(facts, &requests[1], "load"), "loaded", "{shell}");
        assert_eq!(text(facts, &requests[1], "pulled_by"), "multi-user.target", "{shell}");
    });
}

#[test]
fn a_package_for_all_architectures_is_there_for_each() {
    let tools = tempfile::tempdir().expect("a folder");
    let lines =
        "printf 'adduser\\tinstall\\tok\\tinstalled\\t3.1\\tall\\nbash\\tinstall\\tok\\tinstalled\\t5.2\\tamd64\\n'";
    write_program(&tools.path().join("dpkg-query"), &format!("#!/bin/sh\n{lines}\n"));
    write_program(&tools.path().join("apt-cache"), "#!/bin/sh\nexit 100\n");
    let before = format!("{WITHOUT_DATABASE}PATH={}:$PATH", tools.path().display());
    let requests = ["adduser:amd64", "bash:amd64", "bash:i386"].map(|name| FactRequest::new("package", [name]));
    under_every_shell(&before, &requests, |shell, facts| {
        let count = |n: usize| text(facts, &requests[n], "lines").lines().count();
        assert_eq!([count(0), count(1), count(2)], [1, 1, 0], "{shell}");
    });
}

#[test]
fn the_files_of_sysctl_are_those_that_a_boot_reads() {
    let root = tempfile::tempdir().expect("a folder");
    write(root.path(), "usr/lib/sysctl.d/99-protect.conf", "# fs.of_x = 0\nfs.of_x = 1\nfs.of_y=1\n");
    write(root.path(), "usr/lib/sysctl.d/98-hidden.conf", "fs.of_x = 2\n");
    write(root.path(), "usr/lib/sysctl.d/97-off.conf", "fs.of_x = 3\n");
    write(root.path(), "etc/sysctl.d/98-hidden.conf", "fs.of_x = 4\n");
    write(root.path(), "etc/sysctl.d/README", "fs.of_x = 5\n");
    std::os::unix::fs::symlink("/dev/null", root.path().join("etc/sysctl.d/97-off.conf")).expect("a link");
    let request = FactRequest::new("sysctl", ["fs.of_x", "/proc/sys/kernel/ostype", "/nonexistent"]);
    let at = root.path().display().to_string();
    under_every_shell(&format!("sysctl_root='{at}'"), std::slice::from_ref(&request), |shell, facts| {
        let later = text(facts, &request, "later").replace(&at, "");
        let wanted = "/etc/sysctl.d/98-hidden.conf:1:fs.of_x = 4\n/usr/lib/sysctl.d/99-protect.conf:2:fs.of_x = 1\n";
        assert_eq!(later, wanted, "{shell}");
    });
}

/// Keys of network interfaces differ only in the middle. If each got the lines of all others, the answer would grow with the square.
#[test]
fn a_key_of_sysctl_gets_only_its_own_lines_in_every_spelling() {
    let root = tempfile::tempdir().expect("a folder");
    let at = root.path().display().to_string();
    let lines = "net.a.x = 1\nnet.b/1.x = 2\n - net/a/x\t=3\nnet/b.1/x=4\nnet.a.x_y = 5\nnet.a.x=6";
    write(root.path(), "etc/sysctl.d/own.conf", lines);
    write(root.path(), "proc/a:0", "7:8\n");

    let (file, value) = (format!("{at}/etc/sysctl.d/own.conf"), format!("{at}/proc/a:0"));
    let requests = [["net.a.x", &value, &file], ["net.c.x", "/nonexistent", &at], ["net.b/1.x", "/nonexistent", &file]]
        .map(|words| FactRequest::new("sysctl", words));

    under_every_shell(&format!("sysctl_root='{at}'"), &requests, |shell, facts| {
        let found = |field: &str| requests.each_ref().map(|request| text(facts, request, field).replace(&file, ""));
        let later = [":1:net.a.x = 1\n:3: - net/a/x\t=3\n:6:net.a.x=6\n", "", ":2:net.b/1.x = 2\n:4:net/b.1/x=4\n"];
        assert_eq!(found("later"), later, "{shell}");
        assert_eq!(found("lines"), ["net.a.x = 1\nnet.a.x=6\n", "", "net.b/1.x = 2\n"], "{shell}");
        assert_eq!(found("value"), ["7:8", "", ""], "{shell}");
    });
}

#[test]
fn a_key_of_sysctl_needs_its_module_and_a_file_that_the_boot_reads() {
    let root = tempfile::tempdir().expect("a folder");
    let at = root.path().display().to_string();
    let modules = "kernel/nf_conntrack.ko.xz:\nkernel/sctp.ko: kernel/xfs.ko\nkernel/ip_vs.ko:\n";
    write(root.path(), "lib/modules/1/modules.dep", modules);
    write(root.path(), "etc/modules-load.d/sctp.conf", "sctp\n");
    write(root.path(), "etc/modules-load.d/suil-net.ipv4.vs.conntrack.conf", "ip_vs\n");
    write(root.path(), "etc/sysctl.d/own", "");
    std::os::unix::fs::symlink("own", root.path().join("etc/sysctl.d/99-link.conf")).expect("a link");
    let requests = [
        ("net.nf_conntrack_max", "/etc/sysctl.d/new.conf"),
        ("net.sctp.rto_min", "/etc/sysctl.d/new"),
        ("net.ipv4.vs.conntrack", "/run/sysctl.d/new.conf"),
        ("fs.xfs.error_level", &format!("{at}/etc/sysctl.d/own")),
    ]
    .map(|(key, file)| FactRequest::new("sysctl", [key, "/nonexistent", file]));
    under_every_shell(&format!("sysctl_root='{at}'; uname() {{ echo 1; }}"), &requests, |shell, facts| {
        let found = |field: &str| requests.each_ref().map(|request| text(facts, request, field).replace(&at, ""));
        assert_eq!(found("module"), ["nf_conntrack", "sctp", "ip_vs", ""], "{shell}");
        assert_eq!(found("module_saved"), ["no", "yes", "own", "no"], "{shell}");
        assert_eq!(found("read_as"), ["/etc/sysctl.d/new.conf", "", "", "/etc/sysctl.d/99-link.conf"], "{shell}");
    });
}

#[test]
fn sshd_is_asked_for_the_files_of_keys_only_if_it_may_read_others() {
    let root = tempfile::tempdir().expect("a folder");
    let at = root.path().display().to_string();
    write(root.path(), "usual/config", "#AuthorizedKeysFile /x\nAuthorizedKeysFile\t.ssh/authorized_keys\n");
    write(root.path(), "central/config", "Match User root\n  authorizedkeysfile .ssh/authorized_keys /keys/%u\n");
    write(root.path(), "keys/root%0", "# ssh-rsa AAAAold\nno-pty ssh-rsa AAAAone a\nssh-rsa AAAAtwo\n");
    let request = FactRequest::new("authorized_keys", ["root"]);
    let central = format!("{at}/.ssh/authorized_keys\t\n{at}/keys/root%0\tAAAAone AAAAtwo ");
    for (folder, wanted) in [("usual", ""), ("central", central.as_str())] {
        let node = format!(
            "sshd_folder='{at}/{folder}'; home_from_fields() {{ home='{at}'; }}\n\
             sshd() {{ echo 'authorizedkeysfile .ssh/authorized_keys %h/keys/%u%%%U'; }}"
        );
        under_every_shell(&node, std::slice::from_ref(&request), |shell, facts| {
            assert_eq!(text(facts, &request, "key_files"), wanted, "{shell}");
        });
    }
}

/// Uses the account `root`, which every machine has.
#[test]
fn a_new_home_and_a_login_shell_are_looked_at() {
    let root = tempfile::tempdir().expect("a folder");
    write(root.path(), "file", "");
    let at = |name: &str| root.path().join(name).display().to_string();
    let ask = |home: &str, shell: &str| FactRequest::new("user", ["root", home, shell]);
    let requests = [
        ask("", ""),
        ask(&at("none"), "/bin/sh"),
        ask(&at("file"), &at("none")),
        ask(&at(""), &at("file")),
        ask("/root", "/"),
    ];
    under_every_shell("", &requests, |shell, facts| {
        let found = |field: &str| requests.each_ref().map(|request| text(facts, request, field));
        let owner = std::os::unix::fs::MetadataExt::uid(&root.path().metadata().expect("a folder")).to_string();
        assert_eq!(found("new_home"), ["", "missing", "other", owner.as_str(), ""], "{shell}");
        assert_eq!(found("shell_file"), ["", "program", "missing", "other", "other"], "{shell}");
    });
}

#[test]
fn a_rule_for_a_group_counts_only_in_a_file_that_sudo_reads_later() {
    let root = tempfile::tempdir().expect("a folder");
    write(root.path(), "fleet", "# %x ALL=(ALL) ALL\nDefaults env_reset\n%sudo ALL=(ALL:ALL) ALL");
    write(root.path(), "kim", "kim ALL=(ALL:ALL) NOPASSWD: ALL\n");
    write(root.path(), "zoe", "%ops ALL=(ALL:ALL) NOPASSWD: ALL\n");
    write(root.path(), "zz.old", "%sudo ALL=(ALL:ALL) ALL\n");
    let requests = ["anna", "kim", "zoe", "zzz"].map(|name| FactRequest::new("sudoers_after", [name]));
    under_every_shell(&format!("sudoers_folder={}", root.path().display()), &requests, |shell, facts| {
        let found: Vec<String> = requests.iter().map(|request| text(facts, request, "rules")).collect();
        assert_eq!(found, ["yes", "no", "no", "no"], "{shell}");
    });
}

#[test]
fn the_node_says_whether_it_has_an_account() {
    let requests = ["root", "no-such-user"].map(|name| FactRequest::new("account", [name]));
    under_every_shell("", &requests, |shell, facts| {
        let found = requests.each_ref().map(|request| text(facts, request, "account"));
        assert_eq!(found, ["present", "missing"], "{shell}");
    });
}
