//! `suil nodes sync`, and `modules` in a layer for all nodes.

use crate::common::{processes::CommandOutput, sandbox::Sandbox};
use serde_json::{Value, json};

const COMMON: &str = "hierarchy: [all.yaml, 'roles/{role}.yaml', 'sites/{site}.yaml', 'nodes/{node}.yaml']\n";

fn create_workspace() -> Sandbox {
    Sandbox::with(&[
        ("data/common.yaml", COMMON),
        ("data/all.yaml", "modules: [first]\n"),
        ("data/roles/web.yaml", "modules: [second]\n"),
        ("data/roles/zone.yaml", "{}\n"),
        ("data/sites/berlin.yaml", "first: {city: Berlin}\n"),
        ("modules/first/requires.yaml", "requires: []\n"),
        ("modules/second/requires.yaml", "requires: []\n"),
    ])
}

fn sync(sandbox: &Sandbox, text: &str, options: &[&str]) -> CommandOutput {
    sandbox.write("list.json", text);
    sandbox.run(&[&["nodes", "sync", "list.json"], options].concat())
}

fn read_synced(sandbox: &Sandbox) -> String {
    std::fs::read_to_string(sandbox.path().join("data/synced-nodes.yaml")).expect("the file")
}

fn read_node(sandbox: &Sandbox, node: &str) -> Value {
    let printed = sandbox.run(&["config", "--merged", "--node", node, "--output", "json"]).expect(0);
    serde_json::from_str::<Value>(&printed.stdout).expect("JSON")["nodes"][0].clone()
}

fn list_hosts(count: usize) -> String {
    json!({"web": (0..count).map(|number| format!("w{number}")).collect::<Vec<_>>(), "site_berlin": ["w0"]}).to_string()
}

#[test]
fn the_file_has_only_names_roles_groups_and_addresses_and_node_files_override_it() {
    let variables =
        json!({"ansible_host": {"__ansible_unsafe": "192.0.2.1"}, "ansible_port": 2222, "db_password": "CANARY"});
    let list = json!({
        "_meta": {"hostvars": {"w1": variables, "no": {"site": "paris"}}},
        "all": {"children": ["zone", "tag_x"], "vars": {"token": "CANARY"}},
        "zone": {"children": ["web"]}, "web": {"hosts": ["w1", "no"]}, "site_berlin": {"hosts": ["w1"]}, "tag_x": {"hosts": ["w1"]},
    });
    let sandbox = create_workspace().input(&format!("\u{feff}{list:#}").replace('\n', "\r\n"));
    let printed = sandbox.run(&["nodes", "sync", "-", "-vv"]).expect(0);
    assert!(
        printed.stdout.contains("+ w1  ")
            && printed.stdout.contains("left out: tag_x\n")
            && !format!("{printed:?}").contains("CANARY"),
        "{printed:?}"
    );
    let entries = "\"no\": {roles: [zone, web], site: paris}\n\
                   w1: {roles: [zone, web], site: berlin, deployment: {ssh_host: \"192.0.2.1\", ssh_port: 2222}}\n";
    assert_eq!(
        read_synced(&sandbox).split_once('\n').expect("a header").1.replace("host: 192.0.2.1", "host: \"192.0.2.1\""),
        entries
    );
    assert_eq!(sandbox.run(&["validate"]).expect(0).stderr, "");
    assert!(sandbox.run(&["nodes", "sync", "-"]).expect(0).stdout.contains("is up to date"));
    let node = read_node(&sandbox, "w1");
    assert_eq!((&node["modules"], &node["data"]["first"]["city"]), (&json!(["first", "second"]), &json!("Berlin")));
    sandbox.write("data/nodes/w1.yaml", "role: zone\ndeployment: {ssh_port: 22}\n");
    let node = read_node(&sandbox, "w1");
    assert_eq!(
        (&node["modules"], &node["deployment"]),
        (&json!(["first"]), &json!({"ssh_host": "192.0.2.1", "ssh_port": 22}))
    );
    assert!(
        sandbox.run(&["explain", "w1", "deployment.ssh_host"]).expect(0).stdout.contains("data/synced-nodes.yaml:3:")
    );
}

#[test]
fn removing_more_than_a_tenth_needs_confirmation() {
    let sandbox = create_workspace();
    sync(&sandbox, &list_hosts(20), &[]).expect(0);
    assert!(sync(&sandbox, &list_hosts(18), &[]).expect(0).stdout.contains("- w19  "));
    let before = read_synced(&sandbox);
    assert!(sync(&sandbox, &list_hosts(16), &[]).expect(3).stderr.contains("would remove 2 of 18"));
    sync(&sandbox, &list_hosts(16), &["--dry-run", "--confirm"]).expect(0);
    assert_eq!(read_synced(&sandbox), before);
    sync(&sandbox, &list_hosts(16), &["--confirm"]).expect(0);
    assert_eq!(read_synced(&sandbox).lines().count(), 17);
}

#[test]
fn empty_or_broken_input_changes_nothing() {
    let sandbox = create_workspace();
    sync(&sandbox, &list_hosts(2), &[]).expect(0);
    let before = read_synced(&sandbox);
    for text in [
        "",
        "{}",
        "[]",
        r#"{"_meta": {"hostvars": {}}, "all": {"children": ["ungrouped"]}}"#,
        r#"{"web": ["w0", "w1"], "password": "CANARY"#,
        r#"{"error": "CANARY"}"#,
        r#"{"web": {"host": ["w0"]}, "zone": ["w1"]}"#,
        r#"{"web": ["w0", "../w1"]}"#,
        r#"{"web": ["w0"], "site_a": ["w0"], "site_b": ["w0"]}"#,
        r#"{"web": ["w0"], "_meta": {"hostvars": {"w0": {"ansible_host": "-oProxyCommand=CANARY"}}}}"#,
    ] {
        let failed = sync(&sandbox, text, &["--confirm"]).expect(1);
        assert!(
            failed.stderr.contains("nothing was changed") && !failed.stderr.contains("CANARY"),
            "{text}\n{failed:?}"
        );
        assert_eq!(read_synced(&sandbox), before, "{text}");
    }
}

#[test]
fn a_node_can_remove_a_module_of_the_layer_for_all_nodes() {
    let sandbox = create_workspace();
    sandbox.write("data/nodes/plain.yaml", "site: berlin\n");
    sandbox.write("data/nodes/own.yaml", "role: web\nmodules: !delete [first]\n");
    assert_eq!(
        ["plain", "own"].map(|node| read_node(&sandbox, node)["modules"].clone()),
        [json!(["first"]), json!(["second"])]
    );
    assert_eq!(sandbox.run(&["validate"]).expect(0).stderr, "");
}

#[test]
fn groups_give_their_port_and_a_list_without_roles_needs_consent() {
    let sandbox = create_workspace();
    sync(&sandbox, r#"{"web": {"hosts": ["a"], "vars": {"ansible_port": 2222}}}"#, &[]).expect(0);
    sync(&sandbox, r#"{"other": ["a"]}"#, &[]).expect(3);
    assert!(read_synced(&sandbox).contains("a: {roles: [web], deployment: {ssh_port: 2222}}"));
}

#[test]
fn a_list_that_suil_could_not_read_again_is_not_written() {
    let groups = (0..40_000).map(|number| (format!("name_{number}"), json!([format!("w{number:0220}")])));
    let mut list = Value::Object(groups.collect());
    list["all"] = json!({"children": Vec::from_iter((0..40_000).map(|number| format!("name_{number}")))});

    let sandbox = create_workspace();
    assert!(sync(&sandbox, &list.to_string(), &[]).expect(1).stderr.contains("several workspaces"));
    assert!(!sandbox.path().join("data/synced-nodes.yaml").exists());
}

fn list_logins() -> String {
    let hosts = json!({
        "gate": {"ansible_host": "192.0.2.1", "ansible_connection": "ssh", "ansible_become_method": "doas"},
        "w1": {
            "ansible_host": "{{ network }}.7", "network": "10.0.0", "ansible_user": "{{ admin }}", "admin": "deploy",
            "ansible_ssh_private_key_file": "{{ lookup('env', 'HOME') }}/.ssh/web",
            "ansible_ssh_common_args": "-o ProxyJump={{ hostvars[groups['zone'][0]].ansible_host }}",
        },
        "w2": {"ansible_user": "{{ vault_user }}", "vault_user": "CANARY", "ansible_password": "CANARY"},
        "w3": {"ansible_ssh_common_args": "-o 'ProxyCommand=sshpass -p CANARY ssh gate'"},
        "here": {"ansible_connection": "local"},
        "windows": {"ansible_connection": "winrm"},
    });
    json!({"zone": ["gate"], "web": ["w1", "w2", "w3", "here", "windows"], "_meta": {"hostvars": hosts}}).to_string()
}

#[test]
fn with_the_setting_a_sync_takes_the_logins_but_no_secret() {
    let sandbox = create_workspace();
    sandbox.write("data/common.yaml", &format!("{COMMON}sync_logins: yes\n"));
    let printed = sync(&sandbox, &list_logins(), &[]).expect(0);

    let of_first = json!({"ssh_host": "10.0.0.7", "ssh_user": "deploy", "ssh_key": "~/.ssh/web", "ssh_options": ["ProxyJump=192.0.2.1"]});
    assert_eq!(read_node(&sandbox, "w1")["deployment"], of_first);
    assert_eq!(read_node(&sandbox, "gate")["deployment"]["sudo"], "doas");
    assert_eq!(read_node(&sandbox, "here")["deployment"], json!({"transport": "local"}));

    assert!(!format!("{printed:?}{}", read_synced(&sandbox)).contains("CANARY"), "{printed:?}");
    assert!(!read_synced(&sandbox).contains("windows"));
    for part in ["`ansible_user` of `w2`", "`ansible_password` of `w2`", "args` of `w3`", "left out `windows`"] {
        assert!(printed.stderr.contains(part), "{part}: {printed:?}");
    }
}

#[test]
fn by_default_a_sync_takes_user_key_and_sudo_but_nothing_that_runs_here() {
    let sandbox = create_workspace();
    let printed = sync(&sandbox, &list_logins(), &[]).expect(0);

    let of_first = json!({"ssh_host": "10.0.0.7", "ssh_user": "deploy", "ssh_key": "~/.ssh/web"});
    assert_eq!(read_node(&sandbox, "w1")["deployment"], of_first);
    assert_eq!(read_node(&sandbox, "gate")["deployment"]["sudo"], "doas");
    assert!(!read_synced(&sandbox).contains("local") && !read_synced(&sandbox).contains("CANARY"));
    for part in ["`ssh_options` of `w1`", "`transport` of `here`", "`sync_logins: yes`"] {
        assert!(printed.stderr.contains(part), "{part}: {printed:?}");
    }

    let variables = json!({"ansible_user": "a;b", "ansible_host_key_checking": false});
    sync(&sandbox, &json!({"web": ["w1"], "_meta": {"hostvars": {"w1": variables}}}).to_string(), &["--confirm"])
        .expect(0);
    assert!(read_synced(&sandbox).contains("w1: {roles: [web]}\n"), "{}", read_synced(&sandbox));
}

#[test]
fn with_the_setting_off_a_sync_takes_only_the_address() {
    let sandbox = create_workspace();
    sandbox.write("data/common.yaml", &format!("{COMMON}sync_logins: no\n"));
    let printed = sync(&sandbox, &list_logins(), &[]).expect(0);

    assert_eq!(printed.stderr, "");
    assert_eq!(read_node(&sandbox, "w1")["deployment"], json!({"ssh_host": "10.0.0.7"}));
    assert!(read_synced(&sandbox).contains("windows: {roles: [web]}\n"));
}

#[test]
fn a_host_that_leaves_its_roles_is_one_short_line_and_no_warning() {
    let sandbox = create_workspace();
    sandbox.write("data/all.yaml", "{}\n");
    sync(&sandbox, r#"{"web": ["w1"], "_meta": {"hostvars": {"w1": {"ansible_port": 22}}}}"#, &[]).expect(0);
    let moved = r#"{"other": ["w1"], "_meta": {"hostvars": {"w1": {"ansible_port": 22}}}}"#;

    assert!(sync(&sandbox, moved, &["--confirm"]).expect(0).stdout.contains("~ w1  {roles: [web]} -> {roles: []}\n"));
    assert!(!sandbox.run(&["validate"]).expect(0).stderr.contains("has no role"));
}

#[test]
fn an_address_that_needs_a_play_comes_from_the_file_of_its_node() {
    let sandbox = create_workspace();
    let list = r#"{"web": ["w1"], "_meta": {"hostvars": {"w1": {"ansible_host": "{{ lookup('env', 'A') }}"}}}}"#;
    assert!(sync(&sandbox, list, &[]).expect(1).stderr.contains("in a file for the node `w1`"));

    sandbox.write("data/nodes/w1.yaml", "deployment: {ssh_host: 192.0.2.1}\n");
    assert!(sync(&sandbox, list, &[]).expect(0).stderr.contains("`ansible_host` of `w1` is left out"));
}

#[test]
fn a_change_that_the_file_of_its_node_overrides_is_named_once() {
    let sandbox = create_workspace();
    sandbox.write("data/nodes/a.yaml", "deployment: {ssh_host: a.internal}\n");
    let sync_address = |address: &str| {
        let list = json!({"web": ["a"], "_meta": {"hostvars": {"a": {"ansible_host": address}}}});
        sync(&sandbox, &list.to_string(), &[]).expect(0).stderr
    };
    assert_eq!(sync_address("192.0.2.1"), "");

    let warning = sync_address("192.0.2.9");
    assert!(warning.contains("the list does not change `deployment.ssh_host` of `a`\n"), "{warning}");
    assert_eq!(sync_address("192.0.2.9"), "");
}
