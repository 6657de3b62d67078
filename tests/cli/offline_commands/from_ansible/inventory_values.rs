//! The values that `suil inventory` gives to groups, and to hosts after the data has changed.

use super::{convert, file, read_final_data};
use crate::common::{processes::CommandOutput, sandbox::Sandbox};
use serde_json::{Value, json};

const HOSTS: &str = "[web]\nw1\nw2 port=90\n[prod:children]\nweb\n[prod:vars]\nansible_group_priority=5\n[spare]\n";

const OF_ALL: &str = "port: 8080\nmetrics_port: '{{ port + 1 }}'\ndomain: example.com\nurl: 'https://{{ domain }}'\n\
                      site: {home: \"{{ lookup('env', 'HOME') }}\", size: 1}\n";

fn import() -> Sandbox {
    let sandbox = Sandbox::with(&[
        ("a/hosts", HOSTS),
        ("a/ansible.cfg", "[defaults]\nremote_user = ben\n"),
        ("a/group_vars/all.yml", OF_ALL),
        ("a/group_vars/prod.yml", "tier: gold\n"),
        ("a/group_vars/spare.yml", "name: '{{ inventory_hostname }}.{{ domain }}'\nservers: \"{{ groups['web'] }}\"\n"),
    ]);
    convert(&sandbox, "a");
    sandbox
}

fn run_inventory(sandbox: &Sandbox, variables: &[(&str, &str)]) -> CommandOutput {
    sandbox.run_in("new", variables, &["inventory", "--reveal-secrets"])
}

fn list(sandbox: &Sandbox) -> Value {
    serde_json::from_str(&run_inventory(sandbox, &[]).expect(0).stdout).expect("JSON")
}

fn read_host(sandbox: &Sandbox, host: &str) -> Value {
    list(sandbox)["_meta"]["hostvars"][host].clone()
}

fn set_first_node(sandbox: &Sandbox, data: &str) {
    sandbox.write("new/data/nodes/w1.yaml", &format!("roles: [prod, web]\n{data}"));
}

#[test]
fn each_group_has_its_own_variables_and_children() {
    let listed = list(&import());

    let of_all = json!({
        "port": 8080, "metrics_port": "{{ port + 1 }}", "domain": "example.com", "url": "https://{{ domain }}",
        "site": {"home": "{{ lookup('env', 'HOME') }}", "size": 1},
    });
    assert_eq!(listed["all"]["vars"], of_all);
    assert_eq!(listed["web"], json!({"hosts": ["w1", "w2"]}));
    assert_eq!(
        listed["spare"]["vars"],
        json!({"name": "{{ inventory_hostname }}.{{ domain }}", "servers": "{{ groups['web'] }}"})
    );

    let of_prod =
        json!({"hosts": ["w1", "w2"], "children": ["web"], "vars": {"tier": "gold", "ansible_group_priority": 5}});
    assert_eq!(listed["prod"], of_prod);
    assert_eq!(listed["_meta"]["hostvars"]["w1"].get("ansible_group_priority"), None);
}

#[test]
fn a_value_of_a_group_that_needs_a_node_fails_its_task() {
    let sandbox = import();
    let tags = "{peers: !LOOKUP {field: suil.node, role: web}, lines: !TEXT \"{suil.node}\\r\\n\", memory: !VALUE suil.memory}";
    sandbox.write("new/data/roles/spare.yaml", &format!("vars: {tags}\n"));
    let variables = list(&sandbox)["spare"]["vars"].clone();

    assert_eq!(variables["peers"], json!(["w1", "w2"]));
    for name in ["lines", "memory"] {
        assert!(variables[name].to_string().contains("mandatory('only a node of suil"), "{variables}");
    }
}

#[test]
fn a_group_brings_back_nothing_that_a_node_has_lost() {
    let sandbox = import();
    set_first_node(&sandbox, "vars: {tier: !delete }\n");
    sandbox.write("new/data/nodes/w2.yaml", "roles: [web]\n");
    let listed = list(&sandbox);

    assert_eq!([listed["_meta"]["hostvars"]["w1"].get("tier"), listed["prod"]["vars"].get("tier")], [None, None]);
    assert!(run_inventory(&sandbox, &[]).stderr.contains("the group `prod` does not pass `tier` on"));
    assert_eq!(listed["prod"].get("children"), None);
}

#[test]
fn the_higher_layer_wins_in_any_section() {
    let sandbox = import();
    set_first_node(&sandbox, "vars: {metrics_port: 9200, site: {size: '{{ 2 }}'}}\ndeployment: {ssh_user: anna}\n");
    let first = read_host(&sandbox, "w1");

    assert_eq!([&first["metrics_port"], &first["ansible_user"]], [&json!(9200), &json!("anna")]);
    assert_eq!(first["site"], json!({"home": "{{ lookup('env', 'HOME') }}", "size": {"__ansible_unsafe": "{{ 2 }}"}}));

    // The import has written its result for this node, which must not replace the expression.
    assert!(file(&sandbox, "data/nodes/w2.yaml").contains("metrics_port: 91"));
    assert_eq!(read_host(&sandbox, "w2")["metrics_port"], "{{ port + 1 }}");
}

#[test]
fn the_results_of_an_older_import_do_not_replace_its_expressions() {
    let sandbox = import();
    let fields = ["port", "metrics_port", "domain", "url", "site", "tier"]
        .map(|name| format!("{name} = t.any(optional = True)"));
    sandbox.write("new/modules/vars/code/config.star", &format!("Config = schema({})\n", fields.join(", ")));
    sandbox.write(
        "new/data/nodes/w2.yaml",
        "role: web\nvars:\n  # hosts\n  port: 90\n  # group_vars/all.yml\n  metrics_port: 91\n",
    );
    set_first_node(&sandbox, "vars:\n  metrics_port: 9200\n");

    assert_eq!(
        ["w1", "w2"].map(|host| read_host(&sandbox, host)["metrics_port"].clone()),
        [json!(9200), json!("{{ port + 1 }}")]
    );
}

#[test]
fn a_new_variable_needs_no_schema_but_a_tag_for_its_braces() {
    let sandbox = import();
    set_first_node(&sandbox, "vars: {api: !TEXT 'api.{vars.domain}', tier: 5}\n");
    assert_eq!(sandbox.run_in("new", &[], &["validate"]).expect(0).stderr, "");
    assert_eq!(read_host(&sandbox, "w1")["api"], "api.{{ domain }}");

    set_first_node(&sandbox, "vars: {api: 'api.{{ domain }}'}\n");
    let warning = run_inventory(&sandbox, &[]).expect(0).stderr;
    assert!(warning.contains("`{{ domain }}` is not replaced") && warning.contains("api.{vars.domain}"), "{warning}");
}

#[test]
fn a_node_may_lack_a_variable_that_is_not_misspelt() {
    let sandbox = import();
    sandbox.write("new/data/nodes/new.yaml", "role: spare\nvars: {level: !VALUE vars.tier}\n");
    assert_eq!(read_host(&sandbox, "new").get("level"), None);

    sandbox.write("new/data/nodes/new.yaml", "role: spare\nvars: {level: !VALUE vars.teir}\n");
    assert!(sandbox.run_in("new", &[], &["validate"]).expect(1).stderr.contains("finds nothing"));
}

#[test]
fn only_the_secrets_of_the_named_groups_are_read() {
    let sandbox = Sandbox::new();
    let log = sandbox.path().join("calls");
    let store = format!("[sh, -c, 'echo $0 >>{}; echo CANARY-$0', '{{key}}']", log.display());
    let hierarchy = "hierarchy: [all.yaml, 'roles/{role}.yaml', 'nodes/{node}.yaml']";
    sandbox.write("new/data/common.yaml", &format!("{hierarchy}\nsecret_stores: {{own: {store}}}\n"));
    sandbox.write("new/data/all.yaml", "vars: {token: !SECRET_FROM {store: own, key: shared}}\n");
    for role in ["dev", "prod"] {
        sandbox.write(
            &format!("new/data/roles/{role}.yaml"),
            &format!("vars: {{token: !SECRET_FROM {{store: own, key: {role}}}}}\n"),
        );
        sandbox.write(&format!("new/data/nodes/{role}1.yaml"), &format!("role: {role}\n"));
    }

    for (groups, wanted) in [("dev", "dev"), ("dev, localhost", "dev shared"), ("", "dev prod shared")] {
        sandbox.write("calls", "");
        let printed = run_inventory(&sandbox, &[("SUIL_REVEAL_GROUPS", groups)]).expect(0).stdout;

        let calls = std::fs::read_to_string(&log).expect("the log");
        let mut calls = Vec::from_iter(calls.lines());
        calls.sort_unstable();
        assert_eq!(calls.join(" "), wanted);
        assert!(printed.contains("CANARY-dev") && printed.contains("CANARY-prod") == groups.is_empty(), "{printed}");
    }
    assert!(run_inventory(&sandbox, &[("SUIL_REVEAL_GROUPS", "dve")]).expect(1).stderr.contains("unknown group `dve`"));
}

#[test]
fn a_new_node_gets_the_results_of_its_group_and_a_stale_result_is_named() {
    let sandbox = Sandbox::with(&[
        ("a/hosts", "[web]\nw1 workers=5\nw2\n[db]\nd1\n"),
        ("a/group_vars/all.yml", "workers: 2\nthreads: '{{ workers * 4 }}'\n"),
        ("a/group_vars/web.yml", "workers: 3\n"),
    ]);
    convert(&sandbox, "a");
    sandbox.write("new/data/nodes/w3.yaml", "role: web\n");

    let threads = ["d1", "w1", "w2", "w3"].map(|node| read_final_data(&sandbox, node)["vars"]["threads"].clone());
    assert_eq!(threads, [8, 20, 12, 12]);
    assert!(!file(&sandbox, "data/nodes/w2.yaml").contains("threads"));
    assert_eq!(read_host(&sandbox, "w3")["threads"], "{{ workers * 4 }}");

    sandbox.write("new/data/nodes/w3.yaml", "role: web\nvars: {workers: 6}\n");
    let warning = sandbox.run_in("new", &[], &["validate"]).expect(0).stderr;
    assert!(warning.contains("another value of `threads` for node `w3`") && warning.contains("`24`"), "{warning}");

    sandbox.write("new/data/nodes/w3.yaml", "role: web\nvars: {workers: 6, threads: 99}\n");
    assert_eq!(sandbox.run_in("new", &[], &["validate"]).expect(0).stderr, "");
}

#[test]
fn a_node_without_the_parent_of_its_group_is_named() {
    let sandbox = import();
    sandbox.write("new/data/nodes/w3.yaml", "role: web\n");

    for printed in [run_inventory(&sandbox, &[]), sandbox.run_in("new", &[], &["validate"])] {
        assert!(printed.stderr.contains("`w3` has the role `web`, but not its parent group `prod`"), "{printed:?}");
    }
}

#[test]
fn a_text_with_lines_and_braces_is_still_an_expression() {
    let sandbox =
        Sandbox::with(&[("a/hosts", "w1\n"), ("a/group_vars/all.yml", "motd: |\n  { {{ inventory_hostname }}\n  }\n")]);
    convert(&sandbox, "a");

    assert_eq!(list(&sandbox)["all"]["vars"]["motd"], "{{ '{' }} {{ inventory_hostname }}\n}\n");
}

#[test]
fn a_sync_says_that_an_imported_node_keeps_its_roles() {
    let sandbox = import();
    sandbox.write("list.json", r#"{"prod": ["w1"], "web": ["w1"], "spare": ["w2"]}"#);
    let warning = sandbox.run(&["nodes", "sync", "list.json", "--workspace", "new"]).expect(0).stderr;

    assert!(warning.contains("the list does not change the roles of `w2`\n"), "{warning}");
}

#[test]
fn a_sync_says_that_an_imported_node_keeps_its_address() {
    let sandbox = Sandbox::with(&[("a/hosts", "[web]\nw1 ansible_host=192.0.2.1 ansible_port=2222\n")]);
    convert(&sandbox, "a");
    let sync = |address: &str| {
        let variables = json!({"w1": {"ansible_host": address, "ansible_port": "2222"}});
        sandbox.write("list.json", &json!({"web": ["w1"], "_meta": {"hostvars": variables}}).to_string());
        sandbox.run(&["nodes", "sync", "list.json", "--workspace", "new"]).expect(0).stderr
    };
    assert_eq!(sync("192.0.2.1"), "");

    // The second sync finds its own file up to date, but the node still has the old address.
    for warning in [sync("192.0.2.9"), sync("192.0.2.9")] {
        assert!(warning.contains("the list does not change `deployment.ssh_host` of `w1`\n"), "{warning}");
        assert!(!warning.contains("ssh_port"), "{warning}");
    }
}

#[test]
fn a_sync_says_that_an_imported_node_stays_unless_the_list_is_a_clouds() {
    let sandbox = import();
    let sync = |list: &str| {
        sandbox.write("list.json", list);
        sandbox.run(&["nodes", "sync", "list.json", "--confirm", "--workspace", "new"]).expect(0).stderr
    };

    let warning = sync(r#"{"prod": ["w1"], "web": ["w1"]}"#);
    assert!(warning.contains("the list does not remove `w2`\n"), "{warning}");
    assert_eq!(sync(r#"{"web": ["cloud-1"]}"#), "");
}
