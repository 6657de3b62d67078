//! Tests `{{ name }}` in data, which Ansible would replace and suil does not.

use crate::common::node_sandbox::{NODE, NodeSandbox};
use crate::common::terraform_tree::assert_says;

fn create_sandbox(entries: &[&str]) -> NodeSandbox {
    let sandbox = NodeSandbox::new(&[]);
    sandbox.resources(entries);
    sandbox.data("vars: {app: shop, port: 8080, rights: 0640}\nfor_ansible: {password: '{{ app }}'}\n");
    sandbox
}

#[test]
fn a_password_a_name_a_path_an_owner_and_a_mode_stop_the_node() {
    for (entry, advice) in [
        ("user ops: {plain_password: '{{ app }}'}", "write `plain_password: !VALUE vars.app`"),
        ("user ops: {plain_password: '{{ unknown }}'}", "no such value in `vars`"),
        ("user ops: {plain_password: 'canary{{ app }}'}", "write `{vars.app}` in place of `{{ app }}`"),
        ("user ops: {groups: ['{{app}}']}", "write `!VALUE vars.app`"),
        ("directory /srv/{{ item }}:", "`tools: !CODE '[package(item) for item in vars.tools]'`"),
        ("directory /srv/{vars.app}:", "write `name: !TEXT \"/srv/{vars.app}\"`"),
        ("package {{ app }}:", "write `name: !VALUE vars.app`"),
        ("directory /srv/{{ port }}:", "write `name: !TEXT \"/srv/{vars.port}\"`"),
        ("link @/a: {target: '/{{ inventory_hostname }}'}", "write `target: !TEXT \"/{suil.node}\"`"),
        ("link @/a: {target: !TEXT '/{{ app }}'}", "write `{vars.app}` in place of `{{ app }}`"),
        ("file @/a: {mode: '{{ rights }}'}", "write `mode: !VALUE vars.rights`"),
        ("file @/a: {owner: '{{ app | lower }}'}", "only a `template` has filters"),
        ("file @/a:\n    owner: {{ app }}", "write `owner: !VALUE vars.app`"),
        ("link @/a: {target: {{ app }}/current}", "write `target: !TEXT \"{vars.app}/current\"`"),
    ] {
        let sandbox = create_sandbox(&["file @/first:", entry]);
        for output in [sandbox.suil(&["validate"]), sandbox.apply(&["--confirm"])] {
            let output = output.expect(1);
            assert_says(&output, &[advice, "data/roles/demo.yaml:", "!canary", "!in quotes"]);
            assert_eq!(output.stderr.matches("-->").count(), 1, "{}", output.stderr);
        }
        assert_eq!(sandbox.read_node_file("first"), "none", "{entry}");
    }
}

#[test]
fn a_variable_is_judged_by_the_attribute_that_reads_it() {
    let sandbox = create_sandbox(&["file a: {name: !TEXT '@/{vars.inner}'}"]);
    sandbox.data("vars: {app: shop, inner: '{{ app }}'}\n");
    assert_says(&sandbox.apply(&["--confirm"]).expect(1), &["write `inner: !VALUE vars.app`", "!warning"]);
    sandbox.suil(&["facts", NODE]).expect(0);
}

#[test]
fn an_own_variable_in_content_or_a_command_is_an_error_and_a_doubtful_text_a_warning() {
    for (entry, status, advice) in [
        ("file @/a: {content: \"a\\nb={{ port }}\\n\"}", 1, "`content: !TEXT`, and write `{vars.port}` in place of"),
        ("file @/a: {content: \"{{ ansible_facts['hostname'] }}\"}", 1, "write `content: !VALUE suil.hostname`"),
        ("command a: {run: 'echo {{ suil.node }}', unless: 'true'}", 1, "write `run: !TEXT \"echo {suil.node}\"`"),
        ("file @/a:\n    content: |-\n      a\n      {{ port }}", 1, "begin with `content: !TEXT |-`"),
        ("file @/a: {content: 'p={vars.port}'}", 1, "write `content: !TEXT \"p={vars.port}\"`"),
        ("file @/a: {content: '{{ prot }}'}", 0, "did you mean `{vars.port}`"),
        ("file @/a: {content: p=!VALUE vars.port}", 1, "write `content: !TEXT \"p={vars.port}\"`"),
        ("file @/a: {source: a.j2}", 0, "write `template: a.j2`"),
        ("file @/a: {content: !FILE files/a.j2}", 0, "write `template: a.j2`"),
    ] {
        let sandbox = create_sandbox(&[entry]);
        sandbox.write("files/a.j2", "{{ port }}\n");
        for output in [sandbox.suil(&["validate"]), sandbox.apply(&["--dry-run"])] {
            assert_says(&output.expect(status), &[if status == 0 { "warning" } else { "!warning" }, advice]);
        }
    }
}

#[test]
fn the_advised_line_gives_the_text_that_was_meant() {
    let sandbox = create_sandbox(&[r#"file @/a: {content: "a { \"{{ app }}:{{port}}\" {{ .Go }} }\n"}"#]);
    let error = sandbox.suil(&["validate"]).expect(1).stderr;
    let (_, line) = error.split_once("help: write `").expect("a line");

    sandbox.resources(&[&format!("file @/a:\n    {}", line.trim_end().trim_end_matches('`'))]);
    assert_says(&sandbox.apply(&["--confirm"]).expect(0), &["!warning"]);
    assert_eq!(sandbox.read_node_file("a"), "a { \"shop:8080\" {{ .Go }} }\n");
}

#[test]
fn braces_of_other_programs_stay_silent() {
    let sandbox = create_sandbox(&[
        "file @/a: {content: '{{ instance }} {{ .port }} {{ $labels.app }} ${{ app.name }} {{ index .A \"app\" }}'}",
        "file @/b: {content: !TEXT '{{{{ app }}}} ${{port}}'}",
        "command a: {run: 'docker ps --format {{json .}} {{end}}', unless: 'true'}",
        "file {{ app }}: {name: !TEXT '@/{vars.app}'}",
    ]);
    assert_says(&sandbox.apply(&["--confirm"]).expect(0), &["!warning"]);
    assert_eq!(sandbox.read_node_file("b"), "{{ app }} ${port}");
}

#[test]
fn an_unread_variable_that_resembles_a_used_one_is_refused() {
    let sandbox = NodeSandbox::new(&[]);
    sandbox.resources(&[
        "file @/a: {template: a.j2, mode: !VALUE vars.rights}\nvars: {cache_size: 1, dns1: a, rights: 0600}",
    ]);
    sandbox.write("templates/a.j2", "{{ cache_size }} {{ dns1 }} {{ workers | default(2) }}\n");
    sandbox.write("templates/unused.j2", "{{ prot }}\n");

    for (name, advice) in [
        ("cache_sise", "did you mean `cache_size`?"),
        ("rigths", "did you mean `rights`?"),
        ("worker", "did you mean `workers`?"),
        ("cache_size", "!warning"),
        ("package tree", "move it below `resources:`"),
        ("port", "!warning"),
        ("dns2", "!warning"),
        ("unrelated", "!warning"),
    ] {
        sandbox.data(&format!("vars: {{{name}: 5}}\n"));
        assert_says(&sandbox.apply(&["--dry-run"]).expect(i32::from(advice != "!warning")), &[advice]);
    }
}
