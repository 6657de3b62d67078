//! Tests that the work for many resources of one kind grows no faster than their number.

use super::posix_shells::{Shell, shells};
use std::os::unix::fs::MetadataExt;
use suil_base::core::{PlainValue, shell};
use suil_hosts::resource::{
    FactAnswer, FactFields, FactRequest, Facts, PlannedChange, PlannedEffects, build_resource, fact, plan_changes,
};

/// Returns the output of `script`, and the number of commands that the shell has run for it.
fn count_commands(shell: &Shell, setup: &str, script: &str) -> (Vec<u8>, usize) {
    let output = shell.run(&format!("{setup}\nset -ux\n{script}"), &[]);
    let commands = output.stderr.split(|byte| *byte == b'\n').filter(|line| line.starts_with(b"+")).count();
    (output.stdout, commands)
}

fn read_facts(shell: &Shell, setup: &str, requests: &[FactRequest]) -> (Facts, usize) {
    let (output, commands) = count_commands(shell, setup, &fact::build_request_script(requests));
    (fact::parse_facts(requests, &output), commands)
}

#[track_caller]
fn assert_linear(count: impl Fn(&Shell, usize) -> usize) {
    for shell in shells() {
        let (few, many) = (count(&shell, 6), count(&shell, 60));
        assert!(many <= 12 * few, "{}: {few} and {many} commands", shell.name);
    }
}

#[test]
fn the_table_of_mounts_is_read_once() {
    assert_linear(|shell, size| {
        let table = tempfile::NamedTempFile::new().expect("a file");
        let folders = Vec::from_iter((0..size).map(|number| format!("/srv/m{number}")));
        let lines =
            (2..).zip(&folders).map(|(id, folder)| format!("{id} 1 0:9 {folder} {folder} rw - ramfs none rw\n"));
        std::fs::write(&table, String::from_iter(lines)).expect("a table");

        let requests =
            Vec::from_iter(folders.iter().map(|folder| FactRequest::new("mount", [folder, "-", "", folder])));
        let (facts, commands) = read_facts(shell, &format!("mount_table={}", table.path().display()), &requests);
        for (request, folder) in requests.iter().zip(&folders) {
            assert_eq!(facts.known_fields(request).expect("known").text("root").as_ref(), Some(folder));
        }
        commands
    });
}

#[test]
fn each_home_is_resolved_once_and_a_shared_one_is_found() {
    assert_linear(|shell, size| {
        let folder = tempfile::tempdir().expect("a folder");
        let (top, uid) = (folder.path().display(), folder.path().metadata().expect("a folder").uid());

        let (mut accounts, mut homes) = (String::new(), format!("guest:{top}/link\n"));
        for number in 0..size {
            std::fs::create_dir_all(format!("{top}/u{number}/inner")).expect("a home");
            accounts += &format!("/etc/passwd:u{number}:x:{uid}:1::{top}/u{number}:/bin/sh\n");
            homes += &format!("u{number}:{top}/u{number}\n");
        }
        std::os::unix::fs::symlink("u1/inner", format!("{top}/link")).expect("a link");

        let [accounts, homes] = [&accounts, &homes].map(|lines| shell::quote(lines));
        let setup = format!("known_lines={accounts}\nhome_list_homes() {{ printf %s {homes}; }}\n")
            + "fact_mounts() { fact \"$1\" \"$3\"; }";
        let request = |number| FactRequest::new("leaving_home", [format!("u{number}").as_str(), "-"]);
        let requests = Vec::from_iter((0..size).map(request));

        let (facts, commands) = read_facts(shell, &setup, &requests);
        let reasons = requests.iter().filter_map(|request| facts.known_fields(request).expect("known").text("shared"));
        assert_eq!(String::from_iter(reasons), format!("{top}/u1 contains the home of guest"), "{}", shell.name);
        commands
    });
}

#[test]
fn one_operation_may_save_many_things() {
    assert_linear(|shell, size| {
        let folder = tempfile::tempdir().expect("a folder");
        let setup = format!("journal_own={} journal_step=1", folder.path().display());
        let script = "journal_choose_name && true >\"$journal_own/$journal_name\"\n".repeat(size);

        let (_, commands) = count_commands(shell, &setup, &script);
        assert_eq!(folder.path().read_dir().expect("a folder").count(), size);
        commands
    });
}

/// Returns the number of calls of `getent`, and the users that exist. `on_missing` is its code for a name that it does not know.
fn look_up_users(shell: &Shell, names: &[&str], on_missing: &str) -> (usize, Vec<String>) {
    let calls = tempfile::NamedTempFile::new().expect("a file");
    let setup = format!(
        r#"known_lines=/etc/passwd:root:x:0:0::/root:/bin/sh
getent() (
    echo >>{}
    shift
    for name; do
        case $name in --) ;; root | remote | Remote) echo "$name:x:0:0::/none:" | tr R r ;; *) status=2; {on_missing} ;; esac
    done
    exit "${{status:-0}}"
)"#,
        calls.path().display()
    );

    let list_requests = |name: &&str| {
        let others = ["account", "authorized_keys", "group"].map(|kind| FactRequest::new(kind, [*name]));
        others.into_iter().chain([FactRequest::new("user", [*name, "", ""])])
    };
    let (facts, _) = read_facts(shell, &setup, &Vec::from_iter(names.iter().flat_map(list_requests)));

    let exists = |name: &&&str| {
        let answers = list_requests(name).map(|request| facts.known_fields(&request).expect("known"));
        let is_present =
            answers.map(|fields| fields.text("state").or(fields.text("account")).as_deref() == Some("present"));
        let is_present = Vec::from_iter(is_present);
        assert_eq!(is_present, [is_present[0]; 4], "{}: {name}", shell.name);
        is_present[0]
    };
    let existing = names.iter().filter(exists).map(|name| (*name).to_owned()).collect();
    (std::fs::read(&calls).expect("the calls").len(), existing)
}

#[test]
fn new_accounts_are_looked_up_together() {
    for shell in shells() {
        assert_eq!(look_up_users(&shell, &["a", "b", "c", "d"], ":"), (2, Vec::new()), "{}", shell.name);

        // A directory service may ignore the case of a name, and the getent of musl stops at the first missing name.
        for (name, on_missing) in [("remote", ":"), ("Remote", ":"), ("remote", "break")] {
            assert_eq!(look_up_users(&shell, &["a", "b", name], on_missing).1, [name], "{}", shell.name);
        }
    }
}

#[test]
fn sudo_is_asked_once_about_each_new_group() {
    // The second group has a rule of its own, and sudo gives no answer about the third.
    let sudo = r#"sudo() {
        echo >>"$CALLS"
        [ $4 != suil-member-3 ] && printf 'User %s may run:\n    (root) /bin/id\n' $4 || return 1
        [ $4 != suil-member-2 ] || echo '    (ALL)  ALL'
    }"#;
    for shell in shells() {
        let calls = tempfile::NamedTempFile::new().expect("a file");
        let setup = format!(
            "CALLS={} known_lines=/etc/group:disk:x:6:\n{sudo}\nmount() {{ :; }}\nfind_sudo_rule_of_group() {{ echo \"%$1\"; }}\n\
             unshare() (code=$4 && shift 5 && eval \"$code\")\nsuil_answer() {{ echo \"$2 $3\"; }}",
            calls.path().display()
        );

        let (output, _) = count_commands(&shell, &setup, "set -e\nreport_group_rights a.b a-b silent disk\n");
        let wanted = "group=a-b text=sudo allows its members `(ALL) ALL`\n\
                      group=silent text=sudo allows its members `%silent`\n\
                      group=disk text=its members can write to all disks\n";
        assert_eq!(String::from_utf8_lossy(&output), wanted, "{}", shell.name);
        assert_eq!(std::fs::read(&calls).expect("the calls").len(), 5, "{}", shell.name);
    }
}

#[test]
fn equal_secrets_in_a_journal_are_hashed_once() {
    let script = r#"sha256sum() { echo >&3; tr -d '\t' | tr a-z A-Z; }
        { printf '!a\tx:\n!a\tx\n!a\tx.\nb\tx\n!a\tx:\n!a\tx\n' | journal_hide_secrets >&2; } 3>&1"#;
    for shell in shells() {
        let output = shell.run(&format!("set -eu\nsuil_name=s\n{script}"), &[]);
        assert_eq!(output.stderr, b"!a\tS!AX:\n!a\tS!AX\n!a\tS!AX.\nb\tx\n!a\tS!AX:\n!a\tS!AX\n", "{}", shell.name);
        assert_eq!(output.stdout.len(), 3, "{}", shell.name);
    }
}

/// Plans these kinds, names and attributes on this machine.
fn plan(declarations: &[(&str, String, &str)]) -> Vec<PlannedChange> {
    let resources = Vec::from_iter(declarations.iter().map(|(kind, name, yaml)| {
        build_resource(kind, name, &PlainValue::from_yaml(yaml).expect("YAML"), None, None).expect("a resource")
    }));
    let mut requests = Vec::from_iter(resources.iter().flat_map(|resource| resource.requests()));
    requests.push(FactRequest::new("tool", ["awk"]));

    let facts = shells()[0].ask(&requests);
    plan_changes(&resources, &facts, &mut PlannedEffects::default(), false).expect("a plan")
}

fn declare_parameters(count: usize) -> Vec<(&'static str, String, &'static str)> {
    (0..count).map(|number| ("sysctl", format!("vm.many_{number}"), "{value: 1, now: false}")).collect()
}

#[test]
fn many_kernel_parameters_save_their_file_once() {
    assert_eq!(plan(&declare_parameters(39)).len(), 39);

    let [joined] = <[PlannedChange; 1]>::try_from(plan(&declare_parameters(40))).expect("one change");
    assert_eq!(joined.change.title, "set 40 kernel parameters");
    assert_eq!((joined.resources.len(), joined.created.len(), joined.change.replaces.len()), (40, 40, 1));
    assert_eq!(joined.change.action.to_script().lines().count(), 40);
    assert!(joined.change.diff.has("vm.many_39 saved"));
}

#[test]
fn kernel_parameters_are_not_joined_across_anything_that_must_keep_its_place() {
    for (kind, name, yaml, changes) in [
        ("sysctl", "net.ipv4.conf.many.forwarding", "{value: 1, now: false}", 41),
        ("sysctl", "vm.other", "{value: 1, now: false, final: 'it stays'}", 41),
        ("sysctl", "vm.other", "{value: 1, now: false, needs: [sysctl vm.many_0]}", 41),
        ("command", "between", "{run: 'true', triggered_by: [sysctl vm.many_0]}", 40),
    ] {
        let mut declarations = declare_parameters(40);
        declarations.insert(20, (kind, name.to_owned(), yaml));
        assert_eq!(plan(&declarations).len(), changes, "{yaml}");
    }
}

#[test]
fn many_keys_of_a_user_write_their_file_once() {
    let line = |number: usize| format!("ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI{number:043} key-{number}");
    let lines = |numbers: std::ops::Range<usize>| numbers.map(|number| line(number) + "\n").collect::<String>();
    let other = "ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAABAQCother somebody\n";

    for (ensure, before, after, title, revoked) in [
        ("present", lines(0..1), lines(0..41), "set 40 keys of jane", 0),
        ("absent", lines(1..42), lines(41..42), "remove 40 keys of jane", 40),
    ] {
        let before = format!("{other}{before}");
        let resources = Vec::from_iter((0..41).map(|number| {
            let attributes = PlainValue::from_texts([("key", line(number).as_str()), ("ensure", ensure)]);
            build_resource("authorized_key", "jane", &attributes, None, None).expect("a key")
        }));
        let mut facts = Facts::default();
        let fields = FactFields::from_pairs([("account", "present"), ("home", "/home/jane"), ("content", &before)]);
        facts.insert(FactRequest::new("authorized_keys", ["jane"]), FactAnswer::Known(fields));

        let planned = plan_changes(&resources, &facts, &mut PlannedEffects::default(), false).expect("a plan");
        let [PlannedChange { resources, change, .. }] = planned.as_slice() else { panic!("{} changes", planned.len()) };
        assert_eq!((change.title.as_str(), resources.len(), change.replaces.len()), (title, 40, 1));
        assert_eq!((change.revokes.len(), change.guards_access), (revoked, revoked > 0));

        for shell in shells() {
            let home = tempfile::tempdir().expect("a folder");
            let (file, owner) = (home.path().join(".ssh/authorized_keys"), home.path().metadata().expect("an owner"));
            std::fs::create_dir(home.path().join(".ssh")).expect("a folder");
            std::fs::write(&file, &before).expect("a file");

            let account = format!("home={} uid={} gid={}", home.path().display(), owner.uid(), owner.gid());
            let output = shell.run(&format!("set -eu\nhome_of() {{ {account}; }}\n{}", change.action.to_script()), &[]);
            assert_eq!(String::from_utf8_lossy(&output.stderr), "", "{}", shell.name);
            assert_eq!(std::fs::read_to_string(&file).expect("the keys"), format!("{other}{after}"), "{}", shell.name);
        }
    }
}
