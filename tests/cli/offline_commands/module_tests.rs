//! `suil test`.

use super::workspace_lists::reef;
use crate::common::sandbox::Sandbox;

fn surf(test: &str) -> Sandbox {
    let sandbox = reef();
    sandbox.write("modules/surf/code/config.star", "Config = schema(port = t.int(min = 1))\n");
    let main = "def resources(config):\n    return [file(\"/etc/surf\", content = \"port=%d\\n\" % config.port)]\n";
    sandbox.write("modules/surf/code/main.star", main);
    sandbox.write("modules/surf/tests/port.yaml", test);
    sandbox
}

#[test]
fn a_test_that_holds_is_ok() {
    let test = "\
config: {port: 8080}
resources:
  - file /etc/surf: {content: \"port=8080\\n\"}
operations: [write /etc/surf]
";
    surf(test).run(&["test", "surf"]).is(0, "MODULE  TEST  OUTCOME\nsurf    port  ok\n1 test, 0 failed\n", "");
}

#[test]
fn what_is_there_already_needs_no_operation() {
    let test = "\
config: {port: 80}
facts:
  - file /etc/surf: {content: \"port=80\\n\", owner: root, group: root}
operations: []
";
    surf(test).run(&["test", "surf"]).is(0, "MODULE  TEST  OUTCOME\nsurf    port  ok\n1 test, 0 failed\n", "");
}

#[test]
fn a_wrong_operation_is_shown_at_its_line() {
    let test = "config: {port: 80}\noperations: [write /etc/surv]\n";
    let want = "\
suil: module `surf`: test `port`: operation 1 is not as expected
 --> modules/surf/tests/port.yaml:2:14
  |
2 | operations: [write /etc/surv]
  |              ^^^^^^^^^^^^^^^ expected `write /etc/surv`, found `write /etc/surf`
note: found: `write /etc/surf`
";
    surf(test).run(&["test"]).is(1, "MODULE  TEST  OUTCOME\nsurf    port  failed\n1 test, 1 failed\n", want);
}

#[test]
fn a_fault_can_be_wanted() {
    let test = "config: {port: 0}\nfails: port\n";
    assert_eq!(surf(test).run(&["test", "surf"]).status, 0);
    let test = "config: {port: 1}\nfails: port\n";
    let left = surf(test).run(&["test", "surf"]);
    assert_eq!(left.status, 1);
    assert!(left.stderr.contains("it does not fail as expected"), "{left:?}");
}

#[test]
fn a_misspelt_key_of_a_test_is_an_error() {
    let left = surf("confg: {port: 1}\n").run(&["test", "surf"]);
    assert_eq!(left.status, 1);
    assert!(left.stderr.contains("unknown key `confg` in a test"), "{left:?}");
    assert!(left.stderr.contains("did you mean `config`?"), "{left:?}");
}

#[test]
fn every_test_of_the_stock_modules_and_of_the_example_holds() {
    let left = Sandbox::copy("data-example").run(&["test", "--all"]);
    assert_eq!((left.status, left.stderr.as_str()), (0, ""), "{}", left.stdout);
    for module in ["accounts", "motd", "nginx", "packages", "ssh", "sysctl", "time", "status"] {
        assert!(left.stdout.lines().any(|line| line.starts_with(module)), "{module} has no test");
    }
}

#[test]
fn a_value_adds_no_line_to_a_unit_or_a_crontab() {
    let (timer, cron) = ("timer('a', command = 'x', every = '1h'", "cron('a', command = 'x', schedule = '@daily'");
    let container = "container('a', image = 'docker.io/a'";
    let sandbox = Sandbox::new();
    sandbox.write("data/common.yaml", "hierarchy: [\"roles/{role}.yaml\", \"nodes/{node}.yaml\"]\n");
    let cases = [
        (timer, r"user = 'app\rUser=root'", "expected the name of an account"),
        (timer, "user = ' '", "expected the name of an account"),
        (timer, r"on_calendar = 'daily\nOnBootSec=0'", "contains a line break"),
        (timer, r"on_calendar = 'daily\x00Unit=b.service'", "contains a NUL byte"),
        (timer, r"description = 'a\\'", "ends with a backslash"),
        (cron, "user = 'root id;'", "expected a name without spaces"),
        (cron, "environment = ['* * * * * root id; A=b']", "expected NAME=value"),
        (container, r"volumes = ['a:/a\nUser=0']", "contains a line break"),
        (container, r"volumes = ['a:/a\\']", "ends with a backslash"),
    ];
    for (number, (call, attribute, error)) in cases.iter().enumerate() {
        let code = format!("def resources(config):\n    return [{call}, {attribute})]\n");
        sandbox.write(&format!("modules/m{number}/code/main.star"), &code);
        sandbox.write(&format!("modules/m{number}/tests/refused.yaml"), &format!("fails: {error}\n"));
    }
    let left = sandbox.run(&["test"]);
    assert_eq!(left.status, 0, "{}{}", left.stdout, left.stderr);
}

#[test]
fn a_wrong_content_is_shown_as_a_diff() {
    let failed =
        surf("config: {port: 80}\nresources:\n  - file /etc/surf: {content: port=81}\n").run(&["test", "surf"]);
    let want = "\
note: --- expected
      +++ found
      @@ -1 +1 @@
      -port=81
      \\ No newline at end of file
      +port=80
";
    assert!(failed.status == 1 && failed.stderr.ends_with(want), "{failed:?}");
}

#[test]
fn a_mapping_of_the_config_is_taken_wherever_a_dict_is() {
    let sandbox = surf("config: {a: {x: 1}}\nresources: []\n");
    sandbox.write("modules/surf/code/config.star", "Config = schema(a = t.map(t.int()))\n");
    let main = r#"
def resources(config):
    for a in [config.a, json.decode('{"x": 1}')]:
        updated, joined = {}, {}
        updated.update(a)
        joined |= a
        dict(a)["x"] = 2
        for made in [dict(a), dict(**a), (lambda x: {"x": x})(**a), {} | a, a | (a), updated, joined]:
            if made != {"x": 1}:
                fail(made)
        if (1 | 2) | (4 & 4) | (3 + 1) * (1 + 1) != 15:
            fail("`|` of numbers has changed")
    return []
"#;
    sandbox.write("modules/surf/code/main.star", main);
    sandbox.run(&["test", "surf"]).expect(0);
}
