//! The places in which Ansible finds hosts, variables and settings.

use super::{convert, list_section, read_final_data};
use crate::common::sandbox::Sandbox;
use serde_json::json;

#[test]
fn subfolders_of_an_inventory_are_read() {
    for source in ["a", "a/inventory"] {
        for top in ["a/inventory/hosts.ini", "a/inventory/us/web.ini"] {
            let sandbox = Sandbox::with(&[(top, "[web]\nw1\n"), ("a/inventory/eu/db.ini", "[db]\nd1\n")]);
            assert!(convert(&sandbox, source).contains("with 2 nodes and 2 roles"), "{source} {top}");
        }
        let sandbox = Sandbox::with(&[
            ("a/inventory/hosts.ini", "[web]\nw1\n"),
            ("a/inventory/eu/db.ini", "[db]\nd1 size=2\n"),
            ("a/inventory/eu/group_vars/db.yml", "size: 3\n"),
            ("a/inventory/eu/notes", "these are [no hosts\n"),
        ]);
        convert(&sandbox, source);
        assert_eq!(read_final_data(&sandbox, "d1")["vars"], json!({"size": 2}));
        assert_eq!(list_section(&sandbox, "Not taken over"), ["group_vars", "notes"]);
    }
}

#[test]
fn files_that_the_search_passes_over_are_listed() {
    let sandbox =
        Sandbox::with(&[("a/hosts", "w1\n"), ("a/eu/hosts", "d1\n"), ("a/test.ini", "t1\n"), ("a/roles/r/x.ini", "")]);
    assert!(convert(&sandbox, "a").contains("with 1 node"));
    assert_eq!(list_section(&sandbox, "Not taken over"), ["hosts", "test.ini"]);
}

#[test]
fn every_way_to_name_an_inventory_finds_the_same_variables() {
    for source in ["a", "a/envs/prod", "a/envs/prod/", "a/envs/prod/hosts"] {
        let sandbox = Sandbox::with(&[
            ("a/site.yml", "- hosts: web\n"),
            ("a/group_vars/all.yml", "shared: 1\n"),
            ("a/envs/prod/hosts", "[web]\nw1\n"),
            ("a/envs/prod/group_vars/web.yml", "own: 2\n"),
        ]);
        convert(&sandbox, source);
        assert_eq!(read_final_data(&sandbox, "w1")["vars"], json!({"shared": 1, "own": 2}), "{source}");
    }
    let sandbox = Sandbox::with(&[("hosts.d/web.ini", "[web]\nw1\n"), ("hosts.d/db.ini", "[db]\nd1\n")]);
    assert!(convert(&sandbox, "hosts.d").contains("with 2 nodes"));
}

#[test]
fn a_parent_group_of_a_later_inventory_overrides_its_child_in_an_earlier_one() {
    let sandbox = Sandbox::with(&[
        ("ansible.cfg", "[defaults]\ninventory = one,two\n"),
        ("one/hosts", "[web]\nw1\n[site:children]\nweb\n"),
        ("one/group_vars/web.yml", "x: child\n"),
        ("two/hosts", "[db]\nd1\n"),
        ("two/group_vars/site.yml", "x: parent\n"),
    ]);
    convert(&sandbox, ".");
    assert_eq!(read_final_data(&sandbox, "w1")["vars"]["x"], "parent");
}

#[test]
fn the_settings_of_ansible_cfg_are_taken_or_listed() {
    let sandbox = Sandbox::with(&[
        (
            "a/ansible.cfg",
            "[defaults]\ninventory = hosts\nremote_user = admin\nremote_port = 2200\nprivate_key_file = ~/.ssh/a\n\
             hash_behaviour = merge\nforce_handlers = yes\nforks = 9\n[ssh_connection]\nssh_args = -J gate\n",
        ),
        ("a/hosts", "[web]\nw1\nw2 ansible_user=own\n[old]\no1 ansible_user=own\n[old:vars]\nansible_ssh_user=old\n"),
        ("a/group_vars/all.yml", "opts: {a: 1, list: [1], deep: {x: 1}}\n"),
        ("a/group_vars/web.yml", "opts: {b: 2, list: [2], deep: {y: 2}}\n"),
    ]);
    convert(&sandbox, "a");
    let want = json!({
        "deployment": {"ssh_user": "admin", "ssh_port": 2200, "ssh_key": "~/.ssh/a", "ssh_options": ["ProxyJump=gate"]},
        "vars": {"opts": {"a": 1, "b": 2, "list": [2], "deep": {"x": 1, "y": 2}}},
    });
    assert_eq!(read_final_data(&sandbox, "w1"), want);
    assert_eq!(read_final_data(&sandbox, "w2")["deployment"]["ssh_user"], "own");
    // Ansible prefers the older name, also from a lower layer.
    assert_eq!(read_final_data(&sandbox, "o1")["deployment"]["ssh_user"], "old");
    assert_eq!(list_section(&sandbox, "Not taken over"), ["force_handlers"]);
}

#[test]
fn the_login_user_of_plays_is_taken_if_they_share_it() {
    let with_second = |user: &str| {
        let plays = format!("- {{hosts: web, remote_user: deploy}}\n- {{hosts: all, remote_user: {user}}}\n");
        let sandbox = Sandbox::with(&[("a/hosts", "[web]\nw1\n"), ("a/site.yml", &plays)]);
        convert(&sandbox, "a");
        (read_final_data(&sandbox, "w1")["deployment"].clone(), list_section(&sandbox, "Not taken over").len())
    };
    assert_eq!(with_second("deploy"), (json!({"ssh_user": "deploy"}), 0));
    assert_eq!(with_second("root"), (json!({}), 2));
}

#[test]
fn a_group_cannot_name_a_file_elsewhere() {
    let sandbox = Sandbox::with(&[("a/hosts", "[../../../out]\nw1\n")]);
    let left = sandbox.run(&["init", "--from-ansible", "a", "new"]);
    assert!(left.status == 1 && left.stderr.contains("cannot be the name of a role"), "{left:?}");
    assert!(!sandbox.path().join("new").exists());
}

#[test]
fn a_no_break_space_in_an_inventory_is_named() {
    for text in ["web:\u{a0}\n  hosts:\n    w1:\n", "web:\u{a0}\n  hosts: {w1: {}}\n"] {
        let sandbox = Sandbox::with(&[("a/hosts.yml", text)]);
        let said = sandbox.run(&["init", "--from-ansible", "a/hosts.yml", "new"]).expect(1).stderr;
        assert!(said.contains("line 1: unexpected no-break space (U+00A0)"), "{said}");
    }
}
