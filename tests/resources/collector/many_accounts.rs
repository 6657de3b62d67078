//! Tests that reading many accounts gives each its own answer, and takes no more work than their number.

use super::posix_shells::{Shell, shells};
use std::io::BufRead;
use std::path::Path;
use suil_base::core::shell;
use suil_hosts::resource::{FactRequest, Facts, fact};

/// The code that gives a node these users. Each has a group, a key and a sudo rule, and all are members of `team`.
fn build_node(folder: &Path, names: &[String]) -> String {
    let mut lines = format!("/etc/group:team:x:50:{}\n", names.join(","));
    std::fs::create_dir(folder.join("sudoers")).expect("a folder");

    for (number, name) in (2000..).zip(names) {
        let home = folder.join(name);
        lines += &format!("/etc/passwd:{name}:x:{number}:{number}::{}:/bin/sh\n", home.display());
        lines += &format!("/etc/group:{name}:x:{number}:\n/etc/shadow:{name}:*:1:0:{number}:7:::\n");

        std::fs::create_dir_all(home.join(".ssh")).expect("a home");
        std::fs::write(home.join(".ssh/authorized_keys"), format!("key of {name}\n")).expect("a key");
        std::fs::write(folder.join("sudoers").join(name), format!("{name} ALL=(ALL) ALL\n")).expect("a rule");
    }
    let at = folder.display();
    format!("known_lines={} sudoers_folder={at}/sudoers\nsshd_find_unsafe_path() {{ :; }}\n", shell::quote(&lines))
}

fn list_requests(name: &str) -> [FactRequest; 5] {
    [
        FactRequest::new("user", [name, "", ""]),
        FactRequest::new("group", [name]),
        FactRequest::new("authorized_keys", [name]),
        FactRequest::new("account", [name]),
        FactRequest::new("sudoers_after", [name]),
    ]
}

/// Returns the facts of these users, and the number of commands that the shell has run for them.
fn read_accounts(shell: &Shell, names: &[String]) -> (Facts, usize) {
    let folder = tempfile::tempdir().expect("a folder");
    let requests = Vec::from_iter(names.iter().flat_map(|name| list_requests(name)));
    let script = format!("{}set -ux\n{}", build_node(folder.path(), names), fact::build_request_script(&requests));

    let output = shell.run(&script, &[]);
    (fact::parse_facts(&requests, &output.stdout), output.stderr.lines().count())
}

#[test]
fn ten_times_the_users_take_at_most_twelve_times_the_commands() {
    for shell in shells() {
        let count_commands = |users: usize| {
            let names = Vec::from_iter((0..users).map(|number| format!("user{number:03}")));
            let (facts, commands) = read_accounts(&shell, &names);
            assert!(facts.answers.keys().all(|request| facts.known_fields(request).is_ok()), "{}", shell.name);
            commands
        };

        let (few, many) = (count_commands(10), count_commands(100));
        assert!(many <= 12 * few, "{}: {few} and {many} commands", shell.name);
    }
}

#[test]
fn similar_names_get_their_own_answers() {
    let names = ["a.b", "a-b", "a_b", "a", "ab", "a$"].map(str::to_owned);
    for shell in shells() {
        let (facts, _) = read_accounts(&shell, &names);
        let read = |request: &FactRequest, field: &str| facts.known_fields(request).expect("known").text(field);

        for (number, name) in (2000..).zip(&names) {
            let [user, group, keys, ..] = list_requests(name);
            let found = [
                read(&user, "uid"),
                read(&user, "group"),
                read(&user, "groups"),
                read(&group, "gid"),
                read(&keys, "content"),
            ];
            let wanted =
                [number.to_string(), name.clone(), "team".to_owned(), number.to_string(), format!("key of {name}\n")];
            assert_eq!(found, wanted.map(Some), "{}", shell.name);
        }
    }
}

#[test]
fn an_undo_changes_only_the_lines_of_its_account() {
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("group");
    std::fs::write(&file, "a.b:x:1:\naxb:x:2:a.b\n007:x:3:axb,a.b,c\n7:x:4:c").expect("a file");

    let cases = [
        ("account_with_line $1 a.b 'y\\n:9:'", "a.b:y\\n:9: axb:x:2:a.b 007:x:3:axb,a.b,c 7:x:4:c"),
        ("account_with_line $1 a.b ''", "axb:x:2:a.b 007:x:3:axb,a.b,c 7:x:4:c"),
        ("account_with_line $1 a x:5:", "a.b:x:1: axb:x:2:a.b 007:x:3:axb,a.b,c 7:x:4:c a:x:5:"),
        ("account_with_member $1 '' a.b ''", "a.b:x:1: axb:x:2: 007:x:3:axb,c 7:x:4:c"),
        ("account_with_member $1 7 c ''", "a.b:x:1: axb:x:2:a.b 007:x:3:axb,a.b,c 7:x:4:"),
        ("account_with_member $1 a.b c yes", "a.b:x:1:c axb:x:2:a.b 007:x:3:axb,a.b,c 7:x:4:c"),
        ("account_with_member $1 axb a yes", "a.b:x:1: axb:x:2:a.b,a 007:x:3:axb,a.b,c 7:x:4:c"),
        ("account_with_member $1 007 c yes", "a.b:x:1: axb:x:2:a.b 007:x:3:axb,a.b,c 7:x:4:c"),
    ];
    for shell in shells() {
        for (call, wanted) in cases {
            let run = |end: &str| shell.run(&format!("set -eu\n{call}{end}\n"), &[file.to_str().expect("text")]);
            let printed = String::from_utf8_lossy(&run("").stdout).into_owned();
            assert_eq!(printed, wanted.replace(' ', "\n") + "\n", "{}: {call}", shell.name);

            // Otherwise a part of the file would replace the whole.
            assert!(!run(" >/dev/full").status.success(), "{}: {call}", shell.name);
        }
    }
}
