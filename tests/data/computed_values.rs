//! Tests `!CODE`: what it reads, what it gives, and that it keeps secrets and the facts of nodes harmless.

use crate::common::git_sandbox::GitSandbox;
use crate::common::node_sandbox::{NODE, NodeSandbox};
use crate::common::terraform_tree::assert_says;
use crate::common::test_key::{IDENTITY, RECIPIENT};
use serde_json::{Value, json};

const VARS: &str = "vars:
  staff: [{name: ann, team: ops}, {name: bob, team: shop}]
  app: {name: shop, mode: 0640, version: 1.10, debug: off}
";

/// The role has `VARS`, and the file of the node has `node_data`.
fn create_sandbox(node_data: &str) -> NodeSandbox {
    let mut sandbox = NodeSandbox::new(&[]);
    sandbox.set("SUIL_AGE_KEY", IDENTITY);
    sandbox.set("SUIL_AGE_RECIPIENT", RECIPIENT);
    sandbox.write("data/roles/demo.yaml", &format!("modules: [resources]\n{VARS}"));
    sandbox.write(
        "lib/names.star",
        "def shout(text):\n    return text.upper() + '!'\n\ndef broken():\n    zero = 0\n    return 1 // zero\n",
    );
    sandbox.data(&node_data.replace('@', &sandbox.node().display().to_string()));
    sandbox
}

fn explain(sandbox: &NodeSandbox, key: &str) -> Value {
    sandbox.suil(&["explain", NODE, key, "--output", "json"]).expect(0).json()["value"].clone()
}

#[test]
fn an_expression_reads_what_value_reads() {
    for (written, wanted) in [
        (r#"!CODE '[p.name for p in vars.staff if p.team == "ops"]'"#, json!(["ann"])),
        ("[first, !CODE '[p.name for p in vars.staff]', !CODE None]", json!(["first", "ann", "bob"])),
        ("!CODE vars.get('port', 80) * 2", json!(160)),
        ("!CODE vars.missing if 'web' in roles else suil.node", json!(NODE)),
        ("!CODE '[role for role in roles] + [role]'", json!(["demo", "demo"])),
        (r#"!CODE '[12 == "12", "12" != 12, 12 == "13"]'"#, json!([true, false, false])),
        ("!CODE shout(vars.app.name)", json!("SHOP!")),
        ("!CODE '[vars.app.mode, vars.app.version, vars.app.debug]'", json!(["0640", "1.10", false])),
        (r#"!CODE '{"a": None, "b": 1}'"#, json!({"b": 1})),
        ("{a: !CODE None, b: !CODE \"vars.it.get('c', 2)\"}", json!({"b": 2})),
        ("{port: 22, from: !CODE None}", json!({"port": 22, "from": []})),
        ("[{port: 22, from: !CODE None}]", json!([{"port": 22, "from": []}])),
        (r#"!CODE '[{"port": 22, "from": None}]'"#, json!([{"port": 22, "from": []}])),
    ] {
        assert_eq!(explain(&create_sandbox(&format!("vars:\n  it: {written}\n")), "vars.it"), wanted, "{written}");
    }
}

#[test]
fn a_result_merges_with_other_layers_like_a_written_value() {
    for (lower, upper, wanted) in [
        ("[1]", "!CODE '[2]'", json!([1, 2])),
        ("!CODE '[1]'", "[2]", json!([1, 2])),
        ("!CODE '[1]'", "!CODE '[2]'", json!([1, 2])),
        ("!CODE '[1, 2]'", "!delete [1]", json!([2])),
        ("[1]", "!CODE None", json!([1])),
        ("lower", "!CODE None", json!("lower")),
        ("!VALUE roles", "!CODE '[2]'", json!([2])),
        ("[1]", "!replace [!CODE '[2]']", json!([2])),
        ("!CODE dict(a = 1, b = 1)", "{b: !CODE 1 + 1}", json!({"a": 1, "b": 2})),
        ("!CODE 1", "!CODE 2", json!(2)),
    ] {
        let sandbox = create_sandbox(&format!("vars:\n  it: {upper}\n"));
        sandbox.write("data/roles/demo.yaml", &format!("vars:\n  it: {lower}\n"));
        assert_eq!(explain(&sandbox, "vars.it"), wanted, "{upper} over {lower}");
    }
}

#[test]
fn an_error_points_into_the_expression() {
    for (written, words, place) in [
        ("!CODE |\n    [p.name\n     for p in vars.staf]", "did you mean `vars.staff`?", ".yaml:5:15"),
        ("!CODE len(staff)", "did you mean `vars.staff`?", ".yaml:3:17"),
        ("!CODE 1 + nothing", "`nothing`", ".yaml:3:17"),
        ("!CODE broken()", "zero", "lib/names.star:6:12"),
        ("!CODE vars.it", "in a circle", ".yaml:3:7"),
        ("!CODE [a]", "has no expression", ".yaml:3:7"),
        ("!CODE 1 +", "`!CODE`", ".yaml:3:"),
        ("!CODE '[n for n in range(9999999)]'", "more than a million steps", ".yaml:3:"),
        ("!CODE package('vim')", "not the value of a key in `resources`", ".yaml:3:7"),
        ("!CODE dict(mode = 0o644)", "write a mode in quotes", ".yaml:3:7"),
    ] {
        assert_says(
            &create_sandbox(&format!("vars:\n  it: {written}\n")).suil(&["validate"]).expect(1),
            &[words, place],
        );
    }
}

#[test]
fn a_function_of_the_workspace_gives_resources() {
    let sandbox = create_sandbox(
        "resources:
  homes: !CODE '[home(\"@/\" + p.name) for p in vars.staff]'
  none: !CODE '[]'
  file @/only-in-production: !CODE None
  file @/debug: {content: !CODE vars.app.debug, mode: !CODE vars.app.mode}
  lines: !CODE '[line(\"@/list\", line = p.name, create = True) for p in vars.staff]'
",
    );
    let home = "def home(path):\n    folder = directory(path)\n    return [file(path + '/a', content = 'a', needs = [folder]), folder]\n";
    sandbox.write("lib/homes.star", home);

    sandbox.apply(&["--confirm"]).expect(0);
    let contents = ["ann/a", "bob/a", "debug", "list"].map(|path| sandbox.read_node_file(path));
    assert_eq!(contents, ["a", "a", "off", "ann\nbob\n"]);
    assert!(!sandbox.node().join("only-in-production").exists());
    assert_says(&sandbox.suil(&["plan", "--node", NODE]).expect(0), &["nothing to do"]);
}

#[test]
fn a_secret_passes_through_and_cannot_steer() {
    const SECRET: &str = "can'ary $(touch pwned)";
    let encrypted = create_sandbox("").suil(&["encrypt", SECRET]).expect(0).stdout;
    let create = |resources: &str| create_sandbox(&format!("vars:\n  key: {encrypted}resources:\n{resources}"));

    let sandbox = create(
        "  file @/url: {content: !CODE '\"db://%s/\" % vars.key + vars.key'}
  copy: !CODE command('copy', run = 'printf %s ' + vars.key + ' >@/copy', creates = '@/copy')
",
    );
    assert_says(&sandbox.apply(&["--confirm"]).expect(0), &["!ary $("]);
    assert_eq!(sandbox.read_node_file("url"), format!("db://{SECRET}/{SECRET}"));
    assert_eq!(sandbox.read_node_file("copy"), SECRET);

    for code in [
        "'a' if vars.key == 'x' else 'b'",
        "str(len('' + vars.key))",
        "('' + vars.key).upper()",
        "vars.key[0]",
        "('' + vars.key).replace('touch', '')",
        "str(('' + vars.key).startswith('can'))",
        "str('touch' in '' + vars.key)",
    ] {
        let refusal =
            create(&format!("  file @/a:\n    content: !CODE |\n      {code}\n")).suil(&["validate"]).expect(1);
        assert_says(&refusal, &["`!CODE`", "secret", "!ary $("]);
    }
}

#[test]
fn a_number_is_in_a_list_that_has_it_as_a_text() {
    let code = "str([vars.release in ['11', '12'], vars.release not in ('12',), 13 in ['12'], 'release' in vars])";
    let sandbox = create_sandbox(&format!(
        "vars: {{release: 12}}\nresources:\n  file @/a:\n    content: !CODE |\n      {code}\n"
    ));
    sandbox.apply(&["--confirm"]).expect(0);
    assert_eq!(sandbox.read_node_file("a"), "[True, False, False, True]");
}

#[test]
fn the_value_of_another_node_cannot_become_a_command() {
    let create = |address: &str, run: &str| {
        let sandbox = create_sandbox(&format!(
            "vars: {{peers: !LOOKUP {{nodes: peer, field: vars.address}}}}
resources:
  pings: !CODE |
    [command('ping', run = {run}, creates = '@/done') for peer in vars.peers]
"
        ));
        sandbox.write("data/nodes/peer.yaml", &format!("{{modules: [resources], vars: {{address: '{address}'}}}}\n"));
        sandbox.suil(&["validate"])
    };

    create("192.0.2.1", "'ping ' + peer").expect(0);
    create("a; reboot", "['ping', peer]").expect(0);
    for run in ["'ping ' + peer", "['sh', '-c', 'ping ' + peer]"] {
        assert_says(&create("a; reboot", run).expect(1), &["as a list of words"]);
    }
    for run in ["peer", "[peer]"] {
        assert_says(&create("reboot", run).expect(1), &["the program of a command"]);
    }
}

#[test]
fn none_never_opens_access() {
    for data in [
        "ssh: {allow_users: !CODE vars.get('admins')}",
        "nginx: {sites: [{name: a, root: /a, users: !CODE None}]}",
        "nginx: {sites: !CODE \"[dict(name = 'a', root = '/a', users = None)]\"}",
    ] {
        let refusal = create_sandbox(&format!("modules: [ssh, nginx]\n{data}\n")).suil(&["validate"]).expect(1);
        assert_says(&refusal, &["which would open access", ".yaml:3:"]);
    }
}

#[test]
fn two_roles_are_compared_by_what_their_expressions_give() {
    for (first, second, exit) in [
        ("!CODE '[1]'", "!CODE '[2]'", 0),
        ("{a: 1}", "!CODE dict(b = 2)", 0),
        ("1", "!CODE None", 0),
        ("{a: 1}", "!CODE dict(a = 2)", 1),
        ("[1]", "!CODE 2", 1),
    ] {
        let sandbox = create_sandbox("");
        sandbox.write(&format!("data/nodes/{NODE}.yaml"), "roles: [demo, first, second]\n");
        sandbox.write("data/roles/first.yaml", &format!("vars:\n  it: {first}\n"));
        sandbox.write("data/roles/second.yaml", &format!("vars:\n  it: {second}\n"));
        let validated = sandbox.suil(&["validate"]).expect(exit);
        assert_eq!(validated.stderr.contains("different values"), exit == 1, "{first} and {second}");
    }
}

#[test]
fn explain_shows_the_expression_and_what_it_has_read() {
    let sandbox = create_sandbox("vars:\n  it: !CODE len(vars.staff)\n");
    let explained = sandbox.suil(&["explain", NODE, "vars.it"]).expect(0);
    assert_says(
        &explained,
        &["set: \"!CODE len(vars.staff)", &format!("vars.staff of {NODE}: data/roles/demo.yaml:3:10")],
    );
}

#[test]
fn diff_follows_an_expression_into_the_library() {
    let sandbox = GitSandbox::new();
    sandbox.write("data/common.yaml", "hierarchy: ['roles/{role}.yaml', 'nodes/{node}.yaml']\n");
    sandbox.write("data/nodes/changed.yaml", "modules: [reader]\nreader: {it: !CODE one()}\n");
    sandbox.write("data/nodes/same.yaml", "modules: [reader]\nreader: {it: !CODE two()}\n");
    sandbox.write("data/nodes/unprobed.yaml", "modules: [reader]\nreader: {it: !CODE one() * suil.cpus}\n");
    sandbox.write("modules/reader/requires.yaml", "");
    sandbox.write("lib/a.star", "one = lambda: 'old'\ntwo = lambda: 2\n");
    sandbox.commit("first");

    sandbox.write("lib/a.star", "one = lambda: 'new'\ntwo = lambda: 1 + 1\n");
    assert_says(&sandbox.diff(&["HEAD"]), &["changed", "reader.it", "new", "!same", "lib/a.star"]);
}
