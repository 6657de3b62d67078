//! Tests lookups of facts in runs, on several nodes that are this machine.

use crate::common::{git::git, node_sandbox::NodeSandbox, processes::CommandOutput};
use std::fs;

/// Another module than the one with the fact makes the key.
const KEY: &str = r#"
def resources(config):
    path = "@/key-" + config.suil.node
    return [command("key", run = "echo of-%s >%s" % (config.suil.node, path), creates = path)]
"#;
const CLIENT: &str = "def facts(config):\n    return {\"key\": read_file(\"@/key-\" + config.suil.node)}\n";
const SERVER: &str =
    "def resources(config):\n    return [file(\"@/at-\" + config.suil.node, content = \" \".join(config.of))]\n";
const LOOKUP: &str = "!LOOKUP {from: facts, field: client.key, role: app}";

fn create_sandbox() -> NodeSandbox {
    let sandbox = NodeSandbox::new(&[]);
    fs::remove_dir_all(sandbox.path().join("data/nodes")).expect("no nodes");
    sandbox.module("key", "", KEY);
    sandbox.module("client", "", CLIENT);
    sandbox.module("server", "of = t.list(t.string())", SERVER);
    sandbox.write("data/roles/app.yaml", "modules: [key, client]\n");
    sandbox.write("data/roles/store.yaml", &format!("modules: [server]\nserver: {{of: {LOOKUP}}}\n"));
    for (node, role) in [("a", "app"), ("b", "app"), ("s", "store")] {
        add_node(&sandbox, node, role);
    }
    sandbox
}

/// The node logs each login, and refuses it while `down-NODE` exists.
fn add_node(sandbox: &NodeSandbox, node: &str, role: &str) {
    let (disk, own) = (sandbox.node(), sandbox.node().with_file_name(format!("run-{node}")));
    fs::create_dir_all(&own).expect("a folder");
    let (disk, own) = (disk.display(), own.display());
    let login = format!(
        "[ ! -e {disk}/down-{node} ] && echo {node} >>{disk}/logins && XDG_RUNTIME_DIR={own} HOME={own} exec sh"
    );
    sandbox.write(
        &format!("data/nodes/{node}.yaml"),
        &format!("role: {role}\ndeployment: {{transport: exec, exec: [sh, -c, '{login}']}}\n"),
    );
}

fn apply(sandbox: &NodeSandbox, nodes: &str) -> CommandOutput {
    sandbox.suil(&["apply", "--node", nodes, "--confirm"])
}

fn forget_facts(sandbox: &NodeSandbox) {
    fs::remove_dir_all(sandbox.path().join("facts")).expect("facts");
}

#[test]
fn a_reader_waits_for_the_sources_that_change() {
    let sandbox = create_sandbox();
    let planned = sandbox.suil(&["plan", "--node", "*"]).expect(0).stdout;
    assert!(planned.contains("`client.key` of `a`"), "{planned}");
    apply(&sandbox, "*").expect(0);
    assert_eq!(sandbox.read_node_file("at-s"), "of-a of-b");
    add_node(&sandbox, "c", "app");
    apply(&sandbox, "*").expect(0);
    assert_eq!(sandbox.read_node_file("at-s"), "of-a of-b of-c");
}

#[test]
fn an_undo_in_a_new_clone_reads_the_facts_that_its_health_checks_need() {
    let sandbox = create_sandbox();
    let checked = SERVER.replace(")]\n", "), health_check(\"keys\", run = \"echo >>@/checked\")]\n");
    sandbox.module("server", "of = t.list(t.string())", &checked);
    apply(&sandbox, "*").expect(0);
    add_node(&sandbox, "c", "app");
    apply(&sandbox, "*").expect(0);

    forget_facts(&sandbox);
    sandbox.remove_node_file("checked");
    let undo = sandbox.suil(&["undo", "--node", "s", "--confirm"]).expect(0);
    assert_eq!(sandbox.read_node_file("at-s"), "of-a of-b");
    assert!(sandbox.read_node_file("checked") != "none" && !undo.stderr.contains("skipped"), "{}", undo.stderr);
}

#[test]
fn a_new_source_affects_its_reader_in_a_clone_without_facts() {
    let sandbox = create_sandbox();
    for command in [&["init"][..], &["add", "."], &["commit", "-m", "Start"]] {
        git(&sandbox.path(), command);
    }
    add_node(&sandbox, "c", "app");

    let compared = sandbox.suil(&["diff", "HEAD"]).expect(0).stdout;
    assert!(compared.contains("client.key of c may have changed"), "{compared}");
    assert_eq!(sandbox.suil(&["config", "--affected", "HEAD", "--output", "json"]).expect(0).nodes(), ["c", "s"]);
}

#[test]
fn each_source_is_logged_in_to_once_and_an_unselected_one_is_not_changed() {
    let sandbox = create_sandbox();
    apply(&sandbox, "*").expect(0);
    add_node(&sandbox, "t", "store");
    for nodes in ["*", "[st]"] {
        forget_facts(&sandbox);
        sandbox.remove_node_file("logins");
        apply(&sandbox, nodes).expect(0);
        let mut logins: Vec<char> = sandbox.read_node_file("logins").replace('\n', "").chars().collect();
        logins.sort_unstable();
        assert_eq!(String::from_iter(logins), "abst", "{nodes}");
    }
    sandbox.write_node_file("key-a", "new");
    sandbox.remove_node_file("key-b");
    apply(&sandbox, "s").expect(0);
    assert_eq!([sandbox.read_node_file("at-s"), sandbox.read_node_file("key-b")], ["new", "none"]);
}

#[test]
fn a_lookup_over_a_thousand_nodes_reads_each_once() {
    let sandbox = create_sandbox();
    let mut nodes: Vec<String> = (2..1000).map(|number| format!("n{number:03}")).collect();
    nodes.iter().for_each(|node| add_node(&sandbox, node, "app"));
    nodes.splice(..0, ["a", "b"].map(str::to_owned));
    add_node(&sandbox, "t", "store");
    let logged = "def facts(config):\n    return {\"key\": output(\"echo %s | tee -a @/reads\" % config.suil.node)}\n";
    sandbox.module("client", "", logged);
    apply(&sandbox, "[st]").expect(0);
    let list_sources = |log| {
        let text = sandbox.read_node_file(log);
        let mut lines: Vec<String> =
            text.lines().filter(|node| !["s", "t"].contains(node)).map(str::to_owned).collect();
        lines.sort();
        lines
    };
    assert_eq!([list_sources("logins"), list_sources("reads")], [nodes.clone(), nodes.clone()]);
    assert_eq!([sandbox.read_node_file("at-s"), sandbox.read_node_file("at-t")], [nodes.join(" "), nodes.join(" ")]);
}

#[test]
fn a_source_that_is_down_is_named_and_never_dropped() {
    let sandbox = create_sandbox();
    apply(&sandbox, "*").expect(0);
    sandbox.write_node_file("down-b", "");
    let ran = apply(&sandbox, "s").expect(0);
    assert!(
        ran.stderr.contains("node `b` cannot be read, so lookups use its facts that were stored"),
        "{}",
        ran.stderr
    );
    for (nodes, more) in [("s", ""), ("*", ""), ("s", ", required: no")] {
        forget_facts(&sandbox);
        let lookup = LOOKUP.replace('}', &format!("{more}}}"));
        sandbox.write("data/roles/store.yaml", &format!("modules: [server]\nserver: {{of: {lookup}}}\n"));
        let ran = apply(&sandbox, nodes).expect(1);
        assert!(ran.stderr.contains("`client.key` is not known for node `b`"), "{}", ran.stderr);
        assert_eq!(sandbox.read_node_file("at-s"), "of-a of-b");
    }
    // Facts that are older than the field do not say that the node has no value.
    sandbox.write("facts/b/client.yaml", "facts: {other: x}\n");
    let one = LOOKUP.replace("role: app", "nodes: b, one: yes");
    sandbox.module("server", "of = t.list(t.string()), one = t.string()", SERVER);
    sandbox.write("modules/server/data/server.yaml", "server: {of: [], one: x}\n");
    sandbox.write("data/nodes/s.yaml", &format!("{}server: {{one: {one}}}\n", sandbox.read("data/nodes/s.yaml")));
    let ran = apply(&sandbox, "s").expect(1);
    assert!(ran.stderr.contains("is not known for node `b`") && !ran.stderr.contains("layer"), "{}", ran.stderr);
    forget_facts(&sandbox);
    apply(&sandbox, "a").expect(0);
    assert!(sandbox.suil(&["validate"]).expect(0).stderr.contains("`client.key` of node `b` was never read"));
}

#[test]
fn the_facts_that_the_config_of_a_source_needs_are_read_first() {
    for (marker, access) in [
        ("!VALUE facts.version.major", "config.major"),
        ("!VALUE facts.version.major", "config.get('major', 'old')"),
        ("!LOOKUP {from: facts, field: version.major, nodes: v, one: yes}", "config.major"),
    ] {
        let sandbox = create_sandbox();
        let read = |name: &str, path: &str| format!("def facts(config):\n    return {{'{name}': read_file({path})}}\n");
        sandbox.module("version", "", &read("major", "'@/major'"));
        sandbox.module("client", "major = t.string(default = 'old')", &read("key", &format!("'@/key-' + {access}")));
        sandbox.write("data/roles/app.yaml", &format!("modules: [version, client]\nclient:\n  major: {marker}\n"));
        sandbox.write("data/roles/third.yaml", "modules: [version]\n");
        add_node(&sandbox, "v", "third");
        sandbox.write_node_file("key-old", "wrong");
        for major in ["16", "17"] {
            sandbox.write_node_file("major", major);
            sandbox.write_node_file(&format!("key-{major}"), major);
            let ran = apply(&sandbox, "s").expect(0);
            assert_eq!((sandbox.read_node_file("at-s"), &*ran.stderr), (format!("{major} {major}"), ""), "{marker}");
        }
    }
}

#[test]
fn a_stored_fact_with_a_masked_secret_does_not_replace_a_source_that_is_down() {
    let sandbox = create_sandbox();
    apply(&sandbox, "*").expect(0);
    sandbox.write_node_file("down-b", "");
    for stored in ["'user ‹secret a847cb3ca619›'", "['user ‹secret a847cb3ca619›']", "'user ‹secret›'"] {
        sandbox.write("facts/b/client.yaml", &format!("facts: {{key: {stored}}}\n"));
        let ran = apply(&sandbox, "s").expect(1);
        let words = "node `b` cannot be read, and the stored value of `client.key` contains a secret";
        assert!(ran.stderr.contains(words) && !ran.stderr.contains("secret fact"), "{}", ran.stderr);
        assert_eq!(sandbox.read_node_file("at-s"), "of-a of-b");
    }
}

#[test]
fn a_stored_null_does_not_say_that_a_source_that_is_down_has_no_value() {
    let sandbox = create_sandbox();
    apply(&sandbox, "*").expect(0);
    sandbox.write_node_file("down-b", "");
    sandbox.write("facts/b/client.yaml", "facts: {key: null}\n");
    let ran = apply(&sandbox, "s").expect(1);
    assert!(ran.stderr.contains("`client.key` is not known for node `b`"), "{}", ran.stderr);
    assert_eq!(sandbox.read_node_file("at-s"), "of-a of-b");
}

#[test]
fn a_lookup_in_an_os_layer_works_in_the_first_run() {
    let sandbox = create_sandbox();
    let common = sandbox.read("data/common.yaml").replace("hierarchy: [", "hierarchy: [\"os/{family}.yaml\", ");
    sandbox.write("data/common.yaml", &common);
    sandbox.write("data/roles/store.yaml", "modules: [server]\n");
    for family in ["debian", "redhat", "suse", "alpine", "arch"] {
        sandbox.write(&format!("data/os/{family}.yaml"), &format!("server: {{of: !replace [{LOOKUP}]}}\n"));
    }
    sandbox.write_node_file("key-a", "new");
    apply(&sandbox, "s").expect(0);
    assert_eq!(sandbox.read_node_file("at-s"), "new");
}

#[test]
fn the_stored_facts_of_a_lost_module_do_not_count() {
    let sandbox = create_sandbox();
    apply(&sandbox, "*").expect(0);
    sandbox.write("data/nodes/b.yaml", &(sandbox.read("data/nodes/b.yaml") + "modules: !delete [client]\n"));
    apply(&sandbox, "s").expect(0);
    assert_eq!(sandbox.read_node_file("at-s"), "of-a");
}

#[test]
fn nodes_that_read_each_other_get_a_second_plan() {
    let sandbox = create_sandbox();
    let lookup = LOOKUP.replace('}', ", self: exclude, required: no}");
    sandbox.write("data/roles/app.yaml", &format!("modules: [key, client, server]\nserver: {{of: {lookup}}}\n"));
    apply(&sandbox, "*").expect(0);
    assert_eq!(["at-a", "at-b", "at-s"].map(|file| sandbox.read_node_file(file)), ["of-b", "of-a", "of-a of-b"]);
    sandbox.suil(&["plan", "--node", "*", "--detailed-exitcode"]).expect(0);
}

#[test]
fn a_node_uses_its_own_fact_in_the_first_run() {
    for value in ["!VALUE facts.client.key", "!LOOKUP {from: facts, field: client.key, self: only, one: yes}"] {
        let sandbox = create_sandbox();
        sandbox.write_node_file("key-a", "own");
        sandbox.write("data/roles/app.yaml", &format!("modules: [client, server]\nserver: {{of: [{value}]}}\n"));
        apply(&sandbox, "a").expect(0);
        assert_eq!(sandbox.read_node_file("at-a"), "own", "{value}");
    }
}

#[test]
fn a_refused_line_break_names_the_node_that_it_came_from() {
    let sandbox = create_sandbox();
    sandbox.module("server", "of = t.list(t.string(pattern = \".*\"))", SERVER);
    sandbox.write_node_file("key-a", "one\n");
    sandbox.write_node_file("key-b", "one\ntwo\n");
    let said = apply(&sandbox, "*").expect(1).stderr;
    assert!(said.contains("found a line break") && said.contains("from node `b` has several lines"), "{said}");
    assert!(!said.contains("from node `a`"), "{said}");
}
