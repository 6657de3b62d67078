//! Tests the backup that protects access to a node under every shell: what it saves and restores.

use super::posix_shells::{Shell, shells};
use crate::common::files::read_repository_file;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

/// A journal of the session alone, and a guarded operation.
const OPEN: &str = "journal_open web-1; journal_step=0; suil_arm ''";

/// Runs `text` with the functions of the guard; `$R` is the folder of the test.
fn guarded(shell: &Shell, root: &Path, text: &str) -> String {
    let program =
        ["access", "network", "watch"].map(|name| read_repository_file(format!("collector/guards/{name}.sh"))).concat();
    let folder = root.join("private");
    fs::create_dir_all(&folder).expect("a folder");
    let head =
        format!("R='{}' suil_folder='{}' suil_armed=\nsuil_guard() {{ :; }}\n", root.display(), folder.display());
    let output = shell.run(&format!("{head}{program}\n{OPEN}\n{text}\n"), &[]);
    let said = String::from_utf8_lossy(&output.stderr);
    assert_eq!(said, "", "{}", shell.name);
    String::from_utf8(output.stdout).expect("text")
}

#[test]
fn files_links_and_folders_come_back_as_they_were_before_the_first_change() {
    for shell in shells() {
        let root = tempfile::tempdir().expect("a folder");
        let at = |name: &str| root.path().join(name);
        fs::write(at("it's"), "one\n").expect("a file");
        fs::set_permissions(at("it's"), fs::Permissions::from_mode(0o640)).expect("its mode");
        fs::create_dir(at("folder")).expect("a folder");
        fs::set_permissions(at("folder"), fs::Permissions::from_mode(0o750)).expect("its mode");
        std::os::unix::fs::symlink("it's", at("link")).expect("a link");
        let text = r#"
keep() { journal_save_entry "$R/$1" unknown; }
keep "it's" && keep link && keep folder && keep new || exit 1
echo two >"$R/it's"; keep "it's"; echo three >"$R/it's"; chmod 600 "$R/it's"
rm "$R/link"; chmod 777 "$R/folder"; mkdir "$R/new"; keep new/x; touch "$R/new/x"
suil_undo; echo "$?""#;
        assert_eq!(guarded(&shell, root.path(), text), "0\n", "{}", shell.name);
        let mode = |name: &str| fs::metadata(at(name)).expect("it").permissions().mode() & 0o777;
        assert_eq!(fs::read_to_string(at("it's")).expect("a file"), "one\n", "{}", shell.name);
        assert_eq!((mode("it's"), mode("folder"), at("new").exists()), (0o640, 0o750, false), "{}", shell.name);
        assert_eq!(fs::read_link(at("link")).expect("a link"), Path::new("it's"), "{}", shell.name);
    }
}

#[test]
fn a_new_folder_stays_with_an_older_file_that_was_moved_into_it() {
    let text = r#"
echo old >"$R/old"
keep_for_undo "$R/new" && mkdir "$R/new" && mv "$R/old" "$R/new"
keep_for_undo "$R/new/link" && ln -s . "$R/new/link"
suil_undo && ls "$R/new""#;
    for shell in shells() {
        let root = tempfile::tempdir().expect("a folder");
        assert_eq!(guarded(&shell, root.path(), text), "old\n", "{}", shell.name);
    }
}

#[test]
fn a_step_that_fails_is_said_and_keeps_none_from_being_done() {
    for shell in shells() {
        let root = tempfile::tempdir().expect("a folder");
        let text = "journal_script late title 'echo first'\njournal_script late title 'exit 3'\njournal_script late title 'echo last'\nsuil_undo 2>&1\necho $?";
        assert_eq!(guarded(&shell, root.path(), text), "last\nfirst\n1\n", "{}", shell.name);
    }
}

#[test]
fn links_addresses_and_routes_come_back_and_new_routes_go() {
    let before = [
        ("links", "1: lo: <UP> mtu 1\n2: eth0@if7: <UP> mtu 2\n"),
        (
            "addresses",
            "1: lo    inet 127.0.0.1/8 scope host lo\\       valid_lft forever\n\
             2: eth0    inet 10.0.0.5/16 brd 10.0.255.255 scope global eth0\\       valid_lft forever\n\
             2: eth0    inet6 fe80::1/64 scope link \\       valid_lft forever\n",
        ),
        (
            "routes-4",
            "default via 10.0.0.1 dev eth0 \n10.0.0.0/16 dev eth0 proto kernel scope link src 10.0.0.5 linkdown \n",
        ),
        ("routes-6", "fd00::/64 dev eth0 proto ra expires 9sec\n"),
    ];
    let text = r#"
need() { [ "$1" = ip ]; }
ip() {
    case $* in
        '-o link show up') cat "$R/links" ;;
        '-o addr show') cat "$R/addresses" ;;
        '-o -4 route show') cat "$R/routes-4" ;;
        '-o -6 route show') cat "$R/routes-6" ;;
        *) echo "ip $*" ;;
    esac
}
suil_keep_net
sed -i '/10.0.0.5/d' "$R/addresses"
printf '%s\n' 'blackhole 10.0.0.1 ' >"$R/routes-4"
suil_undo
echo "$?""#;
    let want = "ip link set dev lo up\nip link set dev eth0 up\nip addr replace 10.0.0.5/16 brd 10.0.255.255 dev eth0\n\
                ip -4 route del blackhole 10.0.0.1\nip -4 route replace default via 10.0.0.1 dev eth0\n\
                ip -4 route replace 10.0.0.0/16 dev eth0 proto kernel scope link src 10.0.0.5\n0\n";
    for shell in shells() {
        let root = tempfile::tempdir().expect("a folder");
        for (name, content) in before {
            fs::write(root.path().join(name), content).expect("a file");
        }
        assert_eq!(guarded(&shell, root.path(), text), want, "{}", shell.name);
    }
}

#[test]
fn the_rules_of_the_firewall_are_those_of_before_the_first_operation() {
    let text = r#"
need() { [ "$1" = nft ]; }
rules=one
nft() {
    case $* in
        'list ruleset') echo "table $rules" ;;
        '-f -') sed 's/^/nft: /' ;;
    esac
}
suil_keep_net
rules=two
suil_keep_net
suil_undo
echo "$?""#;
    for shell in shells() {
        let root = tempfile::tempdir().expect("a folder");
        assert_eq!(guarded(&shell, root.path(), text), "nft: flush ruleset\nnft: table one\n0\n", "{}", shell.name);
    }
}

#[test]
fn counters_are_no_change_of_the_network() {
    let text = r#"
need() { [ "$1" = nft ]; }
rules='counter packets 1 bytes 40 drop'
nft() { echo "$rules"; }
suil_watches_net() { false; }
suil_watch_net 1 ''
rules='counter packets 2 bytes 80 drop'
suil_net_same && echo same
rules='counter packets 2 bytes 80 accept'
suil_net_same || echo changed"#;
    for shell in shells() {
        let root = tempfile::tempdir().expect("a folder");
        assert_eq!(guarded(&shell, root.path(), text), "same\nchanged\n", "{}", shell.name);
    }
}

#[test]
#[ignore = "needs attr"]
fn a_removed_file_comes_back_with_its_extended_attributes() {
    let text = r#"
echo one >"$R/a" && setfattr -n user.note -v kept "$R/a" && keep_for_undo "$R/a" && rm "$R/a"
suil_undo && getfattr --absolute-names --only-values -n user.note "$R/a""#;
    for shell in shells() {
        let root = tempfile::tempdir().expect("a folder");
        assert_eq!(guarded(&shell, root.path(), text), "kept", "{}", shell.name);
    }
}

#[test]
fn only_chosen_operations_that_ran_are_undone() {
    let text = r#"
for suil_step in 1 2 12; do journal_step=$suil_step; suil_arm ''; journal_script late title "echo $suil_step"; done
suil_step=13; suil_arm ''
suil_undo 12 13 2>&1; echo all; suil_undo 2>&1"#;
    for shell in shells() {
        let root = tempfile::tempdir().expect("a folder");
        assert_eq!(guarded(&shell, root.path(), text), "12\nall\n12\n2\n1\n", "{}", shell.name);
    }
}
