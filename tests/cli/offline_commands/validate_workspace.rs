//! `suil validate`.

use super::workspace_lists::reef;
use crate::common::files::read_repository_file;
use crate::common::sandbox::Sandbox;

#[test]
fn a_sound_workspace_says_so() {
    reef().run(&["validate"]).is(0, "2 nodes, 2 roles: no problem\n", "");
    reef().run(&["validate", "--output", "json"]).is(
        0,
        "{\n  \"version\": 1,\n  \"nodes\": 2,\n  \"roles\": 2,\n  \"problems\": []\n}\n",
        "",
    );
}

/// Case L04 of the shared corpus. Its module gets the schema that the ninth line of the case mentions.
#[test]
fn nine_typing_mistakes_are_told_in_one_go() {
    let sandbox = Sandbox::copy("tests/cases/open/L04-typos/input");
    for n in 1..=9 {
        let text = std::fs::read_to_string(sandbox.path().join(format!("bad/{n}.yaml"))).expect("a bad node");
        sandbox.write(&format!("data/nodes/web-{n}.example.net.yaml"), &text);
    }
    sandbox.write("modules/nginx/code/config.star", "Config = schema(workers = t.int(default = 2))\n");
    let left = sandbox.run(&["validate"]);
    assert_eq!((left.status, left.stdout.as_str()), (1, ""));
    let wanted = [
        (1, "ngnix", "did you mean `nginx`?"),
        (2, "wbe", "did you mean `web`?"),
        (3, "postgers", "expected a folder under `modules/`"),
        (4, "feild", "did you mean `field`?"),
        (5, "v5", "expected one of `v4`, `v6`, `any`"),
        (6, "none", "expected one of `include`, `exclude`, `only`"),
        (7, "{val}", "expected `{value}`"),
        (8, "!replce", "did you mean `!replace`?"),
        (9, "wrokers", "did you mean `workers`?"),
    ];
    for (n, word, help) in wanted {
        let place = format!("data/nodes/web-{n}.example.net.yaml:");
        let told = left.stderr.split("\n\n").any(|p| p.contains(&place) && p.contains(word) && p.contains(help));
        assert!(told, "{n}\n{}", left.stderr);
    }
}

#[test]
fn one_fault_in_a_role_is_told_once_for_all_its_nodes() {
    let sandbox = reef();
    sandbox.write("modules/surf/code/config.star", "Config = schema(port = t.int(), hosts = t.list(t.int()))\n");
    sandbox.write("data/nodes/kelp-01.yaml", "role: reef\n");
    let want = "\
suil: module `surf`: `hosts[0]` is a string
 --> data/roles/reef.yaml:2:26
  |
2 | surf: {port: 80, hosts: [a]}
  |                          ^ expected a whole number
note: rule: modules/surf/code/config.star:1:48
";
    sandbox.run(&["validate"]).is(1, "", want);
}

#[test]
fn a_template_is_rendered_and_its_fault_found() {
    let sandbox = reef();
    sandbox.write(
        "modules/surf/code/main.star",
        "def resources(config):\n    return [file(\"/x\", content = render(\"x.j2\", config))]\n",
    );
    sandbox.write("modules/surf/templates/x.j2", "port={{ prot }}\n");
    let left = sandbox.run(&["validate"]);
    assert_eq!(left.status, 1);
    assert!(left.stderr.contains("modules/surf/templates/x.j2:1:"), "{}", left.stderr);
    assert!(left.stderr.contains("prot"), "{}", left.stderr);
}

#[test]
fn files_that_no_node_reads_are_checked_too() {
    let sandbox = reef();
    sandbox.write("data/stray.yaml", "surf: {port: 80}\n");
    sandbox.write("data/roles/idle.yaml", "modules: [surf]\nsruf: {port: 80}\n");
    sandbox.write("modules/surf/data/os/debian/99.yaml", "surf: [\n");
    let left = sandbox.run(&["validate"]);
    assert_eq!((left.status, left.stdout.as_str()), (1, ""));
    for words in [
        "suil: warning: `data/stray.yaml` does not match any layer of the `hierarchy`",
        " --> data/roles/idle.yaml:2:1",
        "did you mean `surf`?",
        " --> modules/surf/data/os/debian/99.yaml:1:7",
    ] {
        assert!(left.stderr.contains(words), "{words}: {}", left.stderr);
    }
    assert_eq!(left.stderr.matches("sruf").count(), 2, "told once, with its line: {}", left.stderr);
}

/// A pipe may never end, and a device has no end.
#[test]
fn what_is_no_regular_file_is_refused_and_not_waited_for() {
    let wanted = "is_a_device.yaml`: it is not a regular file";
    for path in ["data/roles", "modules/surf/data", "modules/surf/data/os/debian"] {
        let sandbox = reef();
        std::fs::create_dir_all(sandbox.path().join(path)).expect("folders");
        std::os::unix::fs::symlink("/dev/zero", sandbox.path().join(path).join("is_a_device.yaml")).expect("a link");
        let left = sandbox.run(&["validate"]);
        assert_eq!((left.status, left.stdout.as_str()), (1, ""), "{path}");
        assert!(left.stderr.contains(wanted), "{path}: {}", left.stderr);
    }
}

#[test]
fn code_that_suil_never_calls_is_told() {
    let sandbox = reef();
    sandbox.write("modules/surf/code/main.star", "def resource(config):\n    return []\n");
    let want = "\
suil: module `surf`: `code/main.star` has no function that suil calls
 --> modules/surf/code/main.star:1:5
  |
1 | def resource(config):
  |     ^^^^^^^^ expected one of `resources(config)`, `expected(config)`, `deploy(config, facts, force)`, `check(config, facts)`
help: did you mean `resources` instead of `resource`?
";
    sandbox.run(&["validate"]).is(1, "", want);
}

/// Users often export such lists from spreadsheets.
#[test]
fn every_wrong_row_of_a_list_is_named_at_its_line_of_the_data() {
    const KEY: &str = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIDhcmFrO0b3xHRZpcP2CYzpUZlF1c0V5hb0Z0gBFkIhD anna@desk";
    let sandbox = Sandbox::new();
    sandbox.write(
        "data/common.yaml",
        "deployment: {ssh_user: root}\nhierarchy: [\"roles/{role}.yaml\", \"nodes/{node}.yaml\"]\n",
    );
    sandbox.write("data/nodes/n1.yaml", "role: web\n");
    sandbox.write("facts/n1/suil.yaml", "family: debian\nrelease: 12\n");
    let head = format!(
        "modules: [accounts]\naccounts:\n  users:\n    - name: anna\n      ssh_keys:\n        - |\n          {KEY}\n"
    );
    // A block of YAML ends with a line break.
    sandbox.write("data/roles/web.yaml", &head);
    assert_eq!(sandbox.run(&["validate"]).status, 0);
    let rows = "    - name: \"bert \"\n    - name: max muster\n    - {name: dora, comment: \"Ops: on call\"}\n    - {name: erik, ssh_keys: [ssh-rsa]}\n";
    sandbox.write("data/roles/web.yaml", &(head + rows));
    let found = sandbox.run(&["validate"]);
    assert_eq!(found.status, 1);
    for place in ["web.yaml:8:13", "web.yaml:9:13", "web.yaml:10:29", "web.yaml:11:31"] {
        assert!(found.stderr.contains(&format!(" --> data/roles/{place}")), "{place} in\n{}", found.stderr);
    }
}

#[test]
fn no_error_quotes_a_secret_that_is_written_in_plain_text() {
    let sandbox = reef();
    let schema =
        "Config = schema(port = t.int(), password = t.secret(), licence = t.secret(), codes = t.map(t.secret()))\n";
    sandbox.write("modules/safe/code/config.star", schema);
    let validate = |data: &str| {
        sandbox.write("data/nodes/safe.yaml", &format!("modules: [safe]\nsafe:\n  {data}\n"));
        sandbox.run(&["validate"]).stderr
    };
    let cases = [
        "licence: CANARY",
        "licence: |\n    CANARY",
        "licence: [CANARY]",
        "license: CANARY",
        "{licence: CANARY, port: x}",
        "codes: {a: CANARY}",
        "codes: a=CANARY",
        "- licence: CANARY",
        "password: a\n  password: CANARY",
        "password: \"CANARY",
        "password: CANARY: x",
        "password: !CANARY",
        "password: *CANARY",
        "password: !ENC[CANARY!]",
        "password CANARY",
        "url: https://me:CANARY@example.com",
        "{password:CANARY}",
        "{password: a,CANARY}",
        "secrets:\n    A: @CANARY",
        "licence: |\n    -----BEGIN PRIVATE KEY-----\n  CANARY\n  port: 1",
    ];
    let mut wrong = cases.map(validate).to_vec();
    wrong.retain(|errors| errors.contains("CANARY") || !errors.contains("--> data/nodes/safe.yaml:"));
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(validate("password: CANARY\n  port: many").contains("4 |   port: many"));
}

#[test]
fn jinja_in_data_gets_a_warning_and_templates_of_other_programs_do_not() {
    let sandbox = super::workspace_lists::reef();
    let jinja = ["{{ x }}", "/{{root}}/docs", "{{ a.b | default(1) }}", "{{ lookup('env', 'A') }}"];
    let others = ["{{ .Name }}", "${{ github.sha }}", "{{ $labels.job }}", "{{ range .A }}x{{ end }}", "a\n{{ x }}"];
    for text in jinja.iter().chain(&others) {
        sandbox.write("data/nodes/kelp-01.yaml", &format!("role: reef\nsurf: {{hosts: !replace [{text:?}]}}\n"));
        let said = sandbox.run(&["validate"]).expect(0).stderr;
        assert_eq!(
            said.contains("is not replaced") && said.contains("kelp-01.yaml:2:"),
            jinja.contains(text),
            "{text}"
        );
    }
}

#[test]
fn a_refusal_of_a_stock_module_points_at_the_data() {
    for (module, data, place) in [
        ("valkey", "{port: 6380, settings: {bind: all}}", "3:33"),
        ("valkey", "{port: 6380, listen: [192.0.2.1]}", "3:31"),
        ("ssh", "{port: [22], root_login: 'no'}", "3:19"),
    ] {
        let sandbox = Sandbox::with(&[
            (
                "data/common.yaml",
                "deployment: {ssh_user: root}\nhierarchy: ['roles/{role}.yaml', 'nodes/{node}.yaml']\n",
            ),
            ("data/roles/web.yaml", "modules: []\n"),
            ("data/nodes/web.yaml", &format!("role: web\nmodules: [{module}]\n{module}: {data}\n")),
            ("facts/web/suil.yaml", "facts: {family: debian, release: 12}\n"),
        ]);
        let refused = sandbox.run(&["validate"]).expect(1).stderr;
        assert!(refused.contains(&format!("--> data/nodes/web.yaml:{place}\n")), "{refused}");
        assert!(!refused.contains("stock:") && !refused.contains(&format!("`: {module}: ")), "{refused}");
    }
}

#[test]
fn habits_from_ansible_get_their_remedy() {
    let sandbox = reef();
    sandbox.write("modules/surf/data/main.yaml", "workers: 2\n");
    let refused = sandbox.run(&["validate"]).expect(1).stderr;
    assert!(refused.contains("help: put the module's defaults below a key with its name"), "{refused}");
}

#[test]
fn a_huge_file_is_refused_before_it_is_read() {
    let sandbox = crate::common::node_sandbox::NodeSandbox::new(&["motd"]);
    sandbox.data("motd: {text: !FILE huge}\n");
    std::fs::File::create(sandbox.path().join("huge")).and_then(|file| file.set_len(1 << 40)).expect("a sparse file");
    let said = sandbox.suil(&["validate"]).expect(1).stderr;
    assert!(said.contains("`!FILE huge` is too long"), "{said}");
}

#[test]
fn stock_modules_warn_at_the_value() {
    for (modules, data, warning) in [
        (&["php"][..], "php: {version: '8.2', settings: {error_log: '${HOME}/log'}}", "`error_log` has `${…}`"),
        (&["postgresql"], r"postgresql: {settings: {log_line_prefix: 'a\tb'}}", "has a backslash"),
        (&["nginx", "firewall"], "nginx: {sites: [{name: a, root: /srv/a, listen: 8080}]}", "blocks port 8080"),
        (
            &["nginx", "firewall"],
            "nginx: {sites: [{name: a, root: /srv/a, listen: 81}]}\nfirewall: {allow: [{port: 79-82}]}",
            "",
        ),
    ] {
        let sandbox = crate::common::node_sandbox::NodeSandbox::new(modules);
        sandbox.data(&format!("{data}\n"));
        let probe = "version: 1\nfacts: {family: debian, release: 12, id: debian}\n";
        sandbox.write("facts/here.example.com/suil.yaml", probe);
        let said = sandbox.suil(&["validate"]).expect(0).stderr;
        assert!(said.contains(warning) && said.contains(".yaml:2:") != warning.is_empty(), "{said}");
    }
}

#[test]
fn the_encrypted_password_of_a_user_is_valid_without_a_key() {
    let sandbox = Sandbox::copy("data-example");
    std::fs::remove_file(sandbox.path().join(".env")).expect("the file that names the key");
    assert!(read_repository_file("data-example/data/modules/accounts.yaml").contains("password: !ENC["));
    sandbox.run(&["validate"]).expect(0);
}
