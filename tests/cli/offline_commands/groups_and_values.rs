//! Groups of nodes, several roles or none, and values that other modules read.

use crate::common::sandbox::Sandbox;

const FILES: &[(&str, &str)] = &[
    (
        "data/common.yaml",
        "hierarchy:\n  - all.yaml\n  - roles/{role}.yaml\n  - sites/{site}.yaml\n  - tiers/{tier}-{site}.yaml\n  - nodes/{node}.yaml\n",
    ),
    (
        "modules/door/code/config.star",
        "Config = schema(\n    port = t.int(default = 22),\n    hosts = t.list(t.string(), default = []),\n    name = t.string(optional = True),\n)\n",
    ),
    (
        "modules/wall/code/config.star",
        "Config = schema(\n    open = t.list(t.int(), default = []),\n    first = t.int(optional = True),\n    place = t.string(optional = True),\n    name = t.string(optional = True),\n)\n",
    ),
    ("data/roles/web.yaml", "modules: [door]\ndoor: {hosts: [web]}\n"),
    (
        "data/roles/log.yaml",
        "modules: [wall]\ndoor: {hosts: [log], port: 23}\nwall:\n  open: [80, !VALUE door.port]\n  first: !VALUE wall.open.1\n  place: !VALUE site\n  name: !VALUE door.name\n",
    ),
    ("data/sites/berlin.yaml", "door: {hosts: [berlin]}\n"),
    ("data/tiers/prod-berlin.yaml", "door: {port: 24}\n"),
    ("data/nodes/n1.yaml", "roles: [log, web]\nsite: berlin\ntier: prod\n"),
    ("data/nodes/n2.yaml", "role: web\nmodules: [wall]\nsite: rome\nwall: {open: [!VALUE door.port]}\n"),
    ("data/nodes/n3.yaml", "modules: [door]\n"),
];

fn create_grouped_workspace(more: &[(&str, &str)]) -> Sandbox {
    let sandbox = Sandbox::with(FILES);
    more.iter().for_each(|(path, text)| sandbox.write(path, text));
    sandbox
}

fn compact(sandbox: &Sandbox, args: &[&str]) -> String {
    let left = sandbox.run(args);
    assert_eq!((left.status, left.stderr.as_str()), (0, ""), "{args:?} {left:?}");
    left.stdout.split_whitespace().collect()
}

#[test]
fn each_role_and_each_group_is_a_layer() {
    let sandbox = create_grouped_workspace(&[]);
    let nodes = compact(&sandbox, &["config", "--node", "*", "--output", "json"]);
    for want in [
        r#""role":"log","roles":["log","web"]"#,
        r#""config":{"wall":{"open":[80,24],"first":24,"place":"berlin","name":null},"door":{"port":24,"hosts":["log","web","berlin"],"name":null}}"#,
        // The port is the default of the module's schema.
        r#""config":{"door":{"port":22,"hosts":["web"],"name":null},"wall":{"open":[22],"#,
        r#""role":null,"roles":[]"#,
    ] {
        assert!(nodes.contains(want), "{want}\n{nodes}");
    }
    let listed = sandbox.run(&["nodes"]).stdout;
    assert!(listed.starts_with("NODE  ROLE      SITE    TIER  SYSTEM"), "{listed}");
    let web = compact(&sandbox, &["config", "--role", "web", "--output", "json"]);
    assert!(
        web.contains(r#""name":"n1""#) && web.contains(r#""name":"n2""#) && !web.contains(r#""name":"n3""#),
        "{web}"
    );
    let roles = compact(&sandbox, &["roles", "--output", "json"]);
    assert!(roles.contains(r#""name":"web","nodes":["n1","n2"]"#), "{roles}");
}

#[test]
fn explain_names_the_reference_and_the_value() {
    let sandbox = create_grouped_workspace(&[]);
    let told = sandbox.run(&["explain", "n1", "wall.first"]).stdout;
    assert!(told.contains("data/roles/log.yaml:5:3  ") && told.contains("!VALUE wall.open.1"), "{told}");
    let told = sandbox.run(&["explain", "n2", "wall.open"]).stdout;
    assert!(told.starts_with("wall.open on n2: [22]"), "{told}");
    sandbox.write("data/nodes/n2.yaml", "role: web\nmodules: [wall]\nwall: {first: !VALUE door.port}\n");
    let told = sandbox.run(&["explain", "n2", "wall.first"]).stdout;
    let want = "lookup: 22";
    assert!(
        told.contains("data/nodes/n2.yaml:3:8 ")
            && told.contains("modules/door/code/config.star:2:")
            && told.contains(want),
        "{told}"
    );
}

#[test]
fn mistakes_are_named_with_their_places() {
    for (path, text, wants) in [
        (
            "data/nodes/n2.yaml",
            "role: web\nsiet: rome\n",
            &["data/nodes/n2.yaml:2:1", "unknown top-level key `siet`", "did you mean `site`?"] as &[&str],
        ),
        (
            "data/nodes/n2.yaml",
            "role: web\nrack: r1\n",
            &["unknown top-level key `rack`", "add `rack/{rack}.yaml` to the `hierarchy`"],
        ),
        (
            "data/nodes/n2.yaml",
            "role: web\nsite: {a: b}\n",
            &["data/nodes/n2.yaml:2:7", "`site` is not the name of a group"],
        ),
        ("data/nodes/n2.yaml", "role: web\nroles: [log]\n", &["has both `role` and `roles`"]),
        ("data/nodes/n2.yaml", "roles: [web, lgo]\n", &["data/nodes/n2.yaml:1:14", "did you mean `log`?"]),
        ("data/nodes/n2.yaml", "roles: [web, web]\n", &["has the role `web` twice"]),
        (
            "data/roles/web.yaml",
            "modules: [door]\nsite: rome\n",
            &["data/roles/web.yaml:2:1", "expected it in node files only"],
        ),
        (
            "data/common.yaml",
            "hierarchy: ['roles/{role}.yaml', 'x/{rol}.yaml', 'nodes/{node}.yaml']\n",
            &["unknown variable `{rol}`", "did you mean `{role}`?"],
        ),
        (
            "data/nodes/n2.yaml",
            "role: web\ndoor: {port: !VALUE door.prot}\n",
            &["data/nodes/n2.yaml:2:14", "`!VALUE door.prot` finds nothing", "node `n2`", "did you mean `door.port`?"],
        ),
        ("data/nodes/n2.yaml", "role: web\ndoor: {port: !VALUE dor.port}\n", &["did you mean `door`?"]),
        ("data/nodes/n2.yaml", "role: web\ndoor: {port: !VALUE wall.first}\n", &["the node has no module `wall`"]),
        ("data/nodes/n2.yaml", "role: web\ndoor:\n  port: !VALUE door.x.y\n", &["finds nothing"]),
        (
            "data/nodes/n2.yaml",
            "role: web\nmodules: [wall]\ndoor: {port: !VALUE wall.first}\nwall: {first: !VALUE door.port}\n",
            &[
                "values read each other in a circle: `wall.first` -> `door.port` -> `wall.first`",
                "data/nodes/n2.yaml:4:15",
            ],
        ),
        (
            "data/nodes/n2.yaml",
            "role: web\ndoor: {port: !VALUE }\n",
            &["names no value", "`!VALUE ssh.port` reads a value of the same node"],
        ),
        (
            "data/nodes/n2.yaml",
            "role: web\ndoor: {port: !LOOKUP {field: door.port, one: yes, nodes: 'n[14]'}}\n",
            &["finds 2 values, not one"],
        ),
        ("modules/door/requires.yaml", "require: [ssh]\n", &["requires.yaml:1:1", "did you mean `requires`?"]),
        ("data/sites/berln.yaml", "{}\n", &["`data/sites/berln.yaml` is not read: no node has this `site`"]),
        ("data/nodes/n3.yaml", "deployment: {ssh_host: x}\n", &["node `n3` has no role and no modules"]),
    ] {
        let left =
            create_grouped_workspace(&[(path, text), ("data/nodes/n4.yaml", "modules: [door]\ndoor: {port: 5}\n")])
                .run(&["validate"]);
        for want in wants {
            assert!(left.stderr.contains(want), "{text}\nwant {want}\n{}", left.stderr);
        }
    }
}

#[test]
fn a_lookup_may_give_one_value() {
    let one = "role: web\ndoor:\n  port: !LOOKUP {field: door.port, one: yes, nodes: n1}\n  name: !LOOKUP {field: door.nothing, one: yes, required: no}\n";
    let told = compact(
        &create_grouped_workspace(&[("data/nodes/n2.yaml", one)]),
        &["config", "--node", "n2", "--output", "json"],
    );
    assert!(told.contains(r#""door":{"port":24,"hosts":["web"],"name":null}"#), "{told}");
}

#[test]
fn connection_settings_may_read_a_module() {
    let node = (
        "data/nodes/n3.yaml",
        "modules: [door]\ndoor: {port: 2222}\ndeployment: {ssh_host: '192.0.2.9', ssh_port: !VALUE door.port}\n",
    );
    let left = create_grouped_workspace(&[node]).run(&["ssh", "n3", "--print"]);
    assert!(left.stdout.contains("2222"), "{left:?}");
}
