//! `suil init --from-ansible`. The inventories here are small ones of our own, in the layouts that people use.

mod ansible_vaults;
mod beside_ansible;
mod collection_roles;
mod converted_values;
mod copied_comments;
mod draft_facts;
mod included_templates;
mod inventory_layouts;
mod inventory_values;
mod later_changes;
mod marked_drafts;
mod role_drafts;
mod role_todos;
mod undone_handlers;

use crate::common::sandbox::Sandbox;
use serde_json::Value;
use std::fs;

/// Converts the inventory `source` to the folder `new`, which `validate` must accept, and returns what was printed.
#[track_caller]
fn convert(sandbox: &Sandbox, source: &str) -> String {
    let left = sandbox.run(&["init", "--from-ansible", source, "new"]);
    assert_eq!((left.status, left.stderr.as_str()), (0, ""), "{left:?}");
    let valid = sandbox.run(&["validate", "--workspace", "new"]);
    assert_eq!(valid.status, 0, "{valid:?}");
    assert!(!valid.stderr.contains("warning"), "{valid:?}");
    left.stdout
}

#[track_caller]
fn file(sandbox: &Sandbox, path: &str) -> String {
    fs::read_to_string(sandbox.path().join("new").join(path)).expect(path)
}

/// The data of a node without white space.
fn config(sandbox: &Sandbox, node: &str) -> String {
    let left = sandbox.run(&["config", "--workspace", "new", "--merged", "--node", node, "--output", "json"]);
    assert_eq!(left.status, 0, "{left:?}");
    left.stdout.split_whitespace().collect()
}

/// The final data of a node: `deployment`, and the variables as `vars`.
#[track_caller]
fn read_final_data(sandbox: &Sandbox, node: &str) -> Value {
    let left = sandbox.run(&["config", "--workspace", "new", "--node", node, "--output", "json"]);
    assert_eq!(left.status, 0, "{left:?}");
    let node = &serde_json::from_str::<Value>(&left.stdout).expect("JSON")["nodes"][0];
    serde_json::json!({"deployment": node["deployment"], "vars": node["config"]["vars"]})
}

/// The names in one section of the list.
fn list_section(sandbox: &Sandbox, title: &str) -> Vec<String> {
    let list = file(sandbox, "from-ansible.md");
    let section = list.split("\n## ").find(|section| section.starts_with(title)).unwrap_or_default();
    section.lines().filter_map(|line| line.split('`').nth(1)).map(str::to_owned).collect()
}

#[test]
fn an_ini_inventory_with_variables_beside_it() {
    let sandbox = Sandbox::with(&[
        (
            "a/hosts",
            "lonely ansible_connection=local\n\n[web]\nweb[01:03].example.com:2222 zone=a # first\n\n[db]\n\
             db1 ansible_host=192.0.2.7 ansible_ssh_private_key_file=~/.ssh/db size=\"two words\"\n\n\
             [berlin:children]\nweb\ndb\n\n[berlin:vars]\nansible_user=deploy\nntp=pool\nports=[80, 443]\n",
        ),
        (
            "a/group_vars/all.yml",
            "ntp: other\nmode: 0644\nempty:\nnested: {a: 1, b: [x, yes]}\nproxy: '{{ lookup(\"env\", \"X\") }}'\n",
        ),
        ("a/group_vars/web/main.yml", "user: www\nclass: c\nnested: {c: 3}\nowner: '{{ user }}'\n"),
        ("a/group_vars/web/vault.yml", "$ANSIBLE_VAULT;1.1;AES256\n6162\n"),
        ("a/group_vars/gone.yml", "x: 1\n"),
        ("a/host_vars/db1.yaml", "password: !vault |\n  $ANSIBLE_VAULT;1.1;AES256\n  6162\nsize: 5\n"),
        ("a/site.yml", "- hosts: web\n  vars: {x: 1}\n  roles: [geerlingguy.nginx, {role: own.thing}]\n"),
    ]);
    let told = convert(&sandbox, "a");
    for want in [
        "created a workspace in new with 5 nodes and 3 roles\n",
        "  group_vars/all.yml:5  proxy: an expression: {{ lookup(\"env\", \"X\") }}\n",
        "  group_vars/gone.yml  gone.yml: the inventory has no group of this name",
        "  group_vars/web/vault.yml  vault.yml: encrypted",
        "  host_vars/db1.yaml:1  password: encrypted",
        "  site.yml:2  vars: variables of a play",
        "  web: geerlingguy.nginx -> nginx\n",
    ] {
        assert!(told.contains(want), "{want}\n{told}");
    }
    assert_eq!(file(&sandbox, "data/nodes/web02.example.com.yaml").lines().next(), Some("roles: [berlin, web]"));
    let web = config(&sandbox, "web02.example.com");
    for want in [
        "\"deployment\":{\"ssh_user\":\"deploy\",\"ssh_port\":2222}",
        "\"nested\":{\"c\":3}",
        "\"owner\":\"www\"",
        "\"class\":\"c\"",
        "\"zone\":\"a\"",
        "\"mode\":420",
        // `group_vars/all` overrides variables of groups in the inventory file, in Ansible as well.
        "\"ntp\":\"other\"",
        "\"ports\":[80,443]",
    ] {
        assert!(web.contains(want), "{want}\n{web}");
    }
    let db = config(&sandbox, "db1");
    assert!(db.contains("\"ssh_host\":\"192.0.2.7\",\"ssh_key\":\"~/.ssh/db\"") && db.contains("\"size\":5"), "{db}");
    assert!(config(&sandbox, "lonely").contains("\"deployment\":{\"transport\":\"local\"}"));
    assert!(file(&sandbox, "from-ansible.md").contains("| own.thing | none: write a module |"));
    // A second run writes nothing.
    let again = sandbox.run(&["init", "--from-ansible", "a", "new"]);
    assert!(again.status == 1 && again.stderr.contains("is already a workspace"), "{again:?}");
}

#[test]
fn a_yaml_inventory_in_a_folder_of_its_own() {
    let sandbox = Sandbox::with(&[
        ("ansible.cfg", "[defaults]\ninventory = inventories/prod ; the default\n"),
        (
            "inventories/prod/hosts.yml",
            "all:\n  vars: {ansible_become: yes}\n  children:\n    cluster:\n      children:\n        server: {hosts: {192.0.2.1: }}\n        \
             agent:\n          hosts:\n            node-[a:c]: {labels: [x]}\n          vars:\n            \
             ansible_ssh_common_args: '-o ProxyJump=gate -o StrictHostKeyChecking=no'\n",
        ),
        ("inventories/prod/group_vars/cluster.yml", "level: prod\nversion: v1.2\n"),
        ("inventories/test/hosts.yml", "all: {hosts: {t: }}\n"),
        ("group_vars/all.yml", "level: any\nversion: 1\n"),
    ]);
    convert(&sandbox, ".");
    let node = config(&sandbox, "node-b");
    for want in [
        "\"roles\":[\"cluster\",\"agent\"]",
        "\"ssh_accept_unknown_hosts\":true,\"ssh_options\":[\"ProxyJump=gate\"]",
        "\"level\":\"prod\"",
        "\"labels\":[\"x\"]",
    ] {
        assert!(node.contains(want), "{want}\n{node}");
    }
}

#[test]
fn what_is_no_inventory_is_refused_with_a_remedy() {
    let sandbox = Sandbox::with(&[
        ("two/hosts", "a\n"),
        ("two/hosts-test", "b\n"),
        ("none/x.yml", "a: 1\n"),
        ("script/hosts", "#!/usr/bin/env python3\n"),
        ("plugin/inventory.yml", "plugin: amazon.aws.aws_ec2\n"),
        ("range/hosts", "web[01:3]\n"),
        ("empty/hosts", "# none\n"),
    ]);
    for (source, want) in [
        ("two", "`two` has several inventories"),
        ("none", "`none` has no inventory"),
        ("missing", "`missing` does not exist"),
        ("script", "ansible-inventory -i hosts --list --yaml"),
        ("plugin", "it names a plugin"),
        ("range", "`web[01:3]` is not a valid range of hosts"),
        ("empty", "has no hosts"),
    ] {
        let left = sandbox.run(&["init", "--from-ansible", source, "new"]);
        assert!(left.status == 1 && left.stderr.contains(want), "{source} {left:?}");
        assert!(!sandbox.path().join("new").exists(), "{source}");
    }
}

#[test]
fn files_of_other_editors_are_read_or_named() {
    let sandbox = Sandbox::with(&[
        ("a/hosts", "[web]\rn1 city=rom\r"),
        ("a/group_vars/web.yml", "\u{feff}zone: a\r\n"),
        ("a/host_vars/n1.yml", ""),
    ]);
    fs::write(sandbox.path().join("a/host_vars/n1.yml"), b"size: 1\ntown: M\xfcnchen\n").expect("a file");
    let told = convert(&sandbox, "a");
    let want = "host_vars/n1.yml:2  n1.yml: cannot be read: expected UTF-8, found the byte 0xfc";
    assert!(told.contains(want), "{told}");
    let n1 = config(&sandbox, "n1");
    assert!(n1.contains("\"city\":\"rom\"") && n1.contains("\"zone\":\"a\""), "{n1}");
}
