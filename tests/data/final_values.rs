//! Tests the tags that read final values: lookups with `fields` and `same`, `!TEXT` and `!FILE`.

use crate::common::{
    git_sandbox::GitSandbox,
    sandbox::Sandbox,
    test_key::{IDENTITY, RECIPIENT},
};
use serde_json::{Value, json};

const PROBE: &str = "facts:
  family: debian
  release: 12
  codename: bookworm
  version: '12.5'
  hostname: a
  fqdn: a
  address: 192.0.2.1
  address6: null
  addresses: [192.0.2.1]
  virtualization: none
timestamp: '2020-01-01T00:00:00Z'
";

/// The node `r` has `data` under `reader`.
fn create_sandbox(data: &str) -> Sandbox {
    Sandbox::with(&[
        (
            "data/common.yaml",
            "hierarchy: ['os/{family}.yaml', 'sites/{site}.yaml', 'roles/{role}.yaml', 'nodes/{node}.yaml']\n",
        ),
        ("data/os/debian.yaml", "app: {user: www-data}\n"),
        ("data/roles/web.yaml", "modules: [app]\n"),
        ("data/roles/api.yaml", "modules: [app]\n"),
        ("data/nodes/a.yaml", "role: web\nsite: fra\napp: {port: 81, name: !VALUE site}\n"),
        ("data/nodes/b.yaml", "role: api\nsite: fra\n"),
        ("data/nodes/c.yaml", "role: web\nsite: ams\n"),
        ("data/nodes/r.yaml", &format!("site: fra\nmodules: [reader]\nreader:\n  {}\n", data.replace('\n', "\n  "))),
        ("facts/a/suil.yaml", PROBE),
        ("facts/b/suil.yaml", &PROBE.replace("192.0.2.1", "192.0.2.2")),
        (
            "modules/app/code/config.star",
            "Config = schema(port = t.port(default = 80), name = t.string(optional = True), user = t.string(default = 'app'))\n",
        ),
        ("modules/reader/requires.yaml", ""),
    ])
}

fn read_value(sandbox: &Sandbox) -> Value {
    sandbox.run(&["explain", "r", "reader.it", "--output", "json"]).expect(0).json()["value"].clone()
}

#[test]
fn each_tag_gives_the_final_value() {
    for (data, wanted) in [
        (
            "it: !LOOKUP {role: [web, api], same: [site], fields: {n: suil.node, at: suil.address, port: app.port, name: app.name}}",
            json!([{"n": "a", "at": "192.0.2.1", "port": 81, "name": "fra"}, {"n": "b", "at": "192.0.2.2", "port": 80}]),
        ),
        ("it: !LOOKUP {fields: {port: app.port}}", json!([{"port": 81}, {"port": 80}, {"port": 80}])),
        ("it: !LOOKUP {nodes: a, fields: {user: app.user}, one: yes}", json!({"user": "www-data"})),
        ("it: !LOOKUP {field: app.name}", json!(["fra"])),
        (
            "it: !LOOKUP {field: suil.address, nodes: '[ab]', format: '{node}={value}'}",
            json!(["a=192.0.2.1", "b=192.0.2.2"]),
        ),
        ("it: !TEXT '{{{suil.node}}} {reader.v}/{site}'\nv: 1.10", json!("{r} 1.10/fra")),
        ("it: !FILE keys/one", json!("key")),
        ("it: !FILE keys/two", json!("a\nb\n")),
    ] {
        let sandbox = create_sandbox(data);
        sandbox.write("keys/one", "\u{feff}key\r\n");
        sandbox.write("keys/two", "a\r\nb\r\n");
        assert_eq!(read_value(&sandbox), wanted, "{data}");
    }
}

#[test]
fn a_wrong_tag_is_refused_at_its_place() {
    let doubling: String = (1..30).map(|n| format!("\nv{n}: !TEXT '{{reader.v{0}}}{{reader.v{0}}}'", n - 1)).collect();
    let chain: String = (0..200).map(|n| format!("v{n}: !VALUE reader.v{}\n", n + 1)).collect();
    for (data, words) in [
        ("it: !LOOKUP {role: web, fields: {p: app.prot}}", "did you mean `app.port`?"),
        ("it: !LOOKUP {fields: {p: app.port}, field: app.port}", "both `fields` and `field`"),
        ("it: !LOOKUP {same: [app.port], field: app.port}", "node `r` has no `app.port`"),
        ("it: !LOOKUP {nodes: r, fields: {p: reader.it}}", "lookups read each other in a circle"),
        ("it: !LOOKUP {role: [web, apy], field: app.name}", "did you mean `api`?"),
        ("it: !LOOKUP {role: [web, apy], same: [site], field: app.name, required: no}", "role `apy` has no file"),
        ("it: !VALUE suil.adress", "did you mean `suil.address`?"),
        ("it: !TEXT '{reader.it}'", "in a circle"),
        ("it: !TEXT '{reader.v}'\nv: [1]", "`{reader.v}` of the `!TEXT` is a list"),
        ("it: !TEXT 'a {site | upper}'", "found `{site | upper}`"),
        (&format!("v0: x{doubling}"), "the `!TEXT` is too long"),
        (&chain, "more than 100 values"),
        ("it: !FILE ../outside", "names no file of the workspace"),
        ("it: !FILE .env", "names no file of the workspace"),
        ("it: !FILE hidden", "leads to a private file"),
        ("it: !FILE outside", "outside the workspace"),
        ("it: !FILE key", "contains a private key"),
        ("it: !FILE vault", "is encrypted with Ansible Vault"),
        ("it: !FILE pointer", "is a Git LFS pointer"),
        ("it: !FILE missing", "help: create the file"),
    ] {
        let sandbox = create_sandbox(data);
        sandbox.write(".private", "text");
        sandbox.write("key", "AGE-SECRET-KEY-1");
        sandbox.write("vault", "$ANSIBLE_VAULT;1.1;AES256\n6162\n");
        sandbox.write("pointer", "version https://git-lfs.github.com/spec/v1\noid sha256:00\nsize 1\n");
        for (link, target) in [("hidden", ".private"), ("outside", "/etc/passwd")] {
            std::os::unix::fs::symlink(target, sandbox.path().join(link)).expect("a link");
        }
        let said = sandbox.run(&["config", "--node", "r"]).expect(1).stderr;
        assert!(said.contains(words) && said.contains("--> data/nodes/r.yaml:"), "{data}: {said}");
    }
}

#[test]
fn a_node_that_is_left_out_is_named() {
    for (data, wanted, words) in [
        (
            "it: !LOOKUP {role: web, field: suil.address}",
            json!(["192.0.2.1"]),
            "`suil.address` of node `c` was never read",
        ),
        ("it: !LOOKUP {nodes: c, fields: {u: app.user}}", json!("!LOOKUP app.user"), "of node `c` was never read"),
        ("it: !VALUE suil.address", json!("!VALUE suil.address"), "`suil.address` of node `r` was never read"),
    ] {
        let sandbox = create_sandbox(data);
        assert_eq!(read_value(&sandbox), wanted, "{data}");
        for args in [&["validate"][..], &["explain", "r", "reader.it"], &["config", "--node", "r"]] {
            let said = sandbox.run(args).expect(0).stderr;
            assert_eq!(said.matches(words).count(), 1, "{data}, {args:?}: {said}");
        }
    }
}

#[test]
fn explain_names_the_source_of_each_item() {
    let sandbox = create_sandbox("it: !LOOKUP {nodes: '[ab]', fields: {at: suil.address, port: app.port}}");
    let said = sandbox.run(&["explain", "r", "reader.it"]).expect(0).stdout;
    for line in [
        "suil.address of a: a fact, read ",
        "app.port of a: data/nodes/a.yaml:3:13",
        "app.port of b: modules/app/code/config.star:1:",
    ] {
        assert!(said.contains(line), "{line} in {said}");
    }
}

#[test]
fn a_text_with_a_secret_is_a_secret() {
    let sandbox = create_sandbox("").set("SUIL_AGE_KEY", IDENTITY).set("SUIL_AGE_RECIPIENT", RECIPIENT);
    let [part, whole] = ["canary", "db://canary@r"].map(|text| sandbox.run(&["encrypt", text]).expect(0).stdout);
    let data = format!(
        "site: fra\nmodules: [reader]\nreader:\n  part: {part}  whole: {whole}  it: !TEXT 'db://{{reader.part}}@{{suil.node}}'\n"
    );
    sandbox.write("data/nodes/r.yaml", &data);
    let ran = sandbox.run(&["config", "--node", "r", "--output", "json"]).expect(0);
    let config = &ran.json()["nodes"][0]["config"]["reader"];
    assert!(
        config["it"] == config["whole"] && config["it"] != config["part"] && !ran.stdout.contains("canary"),
        "{config}"
    );
    sandbox.write("data/nodes/b.yaml", "reader: {it: !LOOKUP {nodes: r, fields: {it: reader.it}}}\n");
    assert!(sandbox.run(&["validate"]).expect(1).stderr.contains("finds a secret on node `r`"));
}

#[test]
fn diff_follows_a_text_to_its_file() {
    let sandbox = GitSandbox::new();
    sandbox.write("data/common.yaml", "hierarchy: ['roles/{role}.yaml', 'nodes/{node}.yaml']\n");
    sandbox
        .write("data/nodes/r.yaml", "modules: [reader]\nreader: {key: !FILE keys/one, it: !TEXT 'is {reader.key}'}\n");
    sandbox.write("modules/reader/requires.yaml", "");
    sandbox.write("keys/one", "old\n");
    sandbox.commit("first");
    sandbox.write("keys/one", "new\n");
    let said = sandbox.diff(&["HEAD"]).stdout;
    assert!(said.contains("is old") && said.contains("is new"), "{said}");
}

#[test]
fn a_misspelt_key_of_a_lookup_is_one_error() {
    for lookup in ["{feilds: {port: app.port}}", "{feild: app.port}"] {
        let told = create_sandbox(&format!("it: !LOOKUP {lookup}")).run(&["validate"]).expect(1).stderr;
        assert!(told.contains("did you mean `field") && !told.contains("has no `field`"), "{told}");
    }
}

#[test]
fn diff_says_that_it_uses_stored_facts() {
    let takes_facts =
        "def facts(config):\n    return {'it': exists('/a')}\ndef resources(config, facts):\n    return []\n";
    for (value, main) in
        [("!LOOKUP {field: suil.address, nodes: r, one: yes}", ""), ("!VALUE suil.address", ""), ("x", takes_facts)]
    {
        let sandbox = GitSandbox::new();
        let write = |more| {
            sandbox.write("data/nodes/r.yaml", &format!("modules: [reader]\nreader: {{it: {value}, more: {more}}}\n"));
        };
        sandbox.write("modules/reader/code/config.star", "Config = schema(it = t.any(), more = t.any())\n");
        sandbox.write(
            "modules/reader/code/main.star",
            if main.is_empty() { "def resources(config):\n    return []\n" } else { main },
        );
        sandbox.write("facts/r/suil.yaml", PROBE);
        sandbox.write("facts/r/reader.yaml", "facts: {it: true}\ntimestamp: '2020-01-01T00:00:00Z'\n");
        write(1);
        sandbox.commit("reader");
        write(2);
        let told = sandbox.suil(&["diff", "HEAD", "--node", "r"]).expect(0).stderr;
        assert!(
            told.contains("the comparison uses stored facts of node") && told.contains("days ago"),
            "{value}: {told}"
        );
    }
}

#[test]
fn an_item_that_loses_a_key_is_refused() {
    let sandbox = create_sandbox("it: [{port: 22, to: !VALUE suil.address6}]");
    sandbox.write("facts/r/suil.yaml", PROBE);

    let errors = sandbox.run(&["validate"]).expect(1).stderr;
    assert!(errors.contains("so `to` of this item would have its default"), "{errors}");
}

#[test]
fn a_lookup_sees_defaults() {
    assert_eq!(read_value(&create_sandbox("it: !LOOKUP {field: app.port}")), json!(["81", "80", "80"]));
}

#[test]
fn a_lookup_of_a_role_that_does_not_exist_is_refused_even_if_it_may_be_empty() {
    let sandbox = create_sandbox("it: !LOOKUP {role: apy, field: app.name, required: no}");
    let errors = sandbox.run(&["validate"]).expect(1).stderr;
    assert!(errors.contains("role `apy` has no file"), "{errors}");
}
