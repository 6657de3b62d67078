//! The dialects of templates, and fields that are not set, from the module's code to the file on the node.

use crate::common::node_sandbox::{NODE, NodeSandbox};
use crate::common::processes::CommandOutput;

const SCHEMA: &str = "b = t.string(optional = True), free = t.any(optional = True), \
    sites = t.list(t.object(name = t.string(), port = t.port(optional = True)), default = [])";

/// A workspace whose module writes `out` with the arguments `content`, after the line `first`.
fn build_workspace(first: &str, content: &str, template: &str) -> NodeSandbox {
    let sandbox = NodeSandbox::new(&["app"]);
    sandbox.data("app: {free: {n: 0}, sites: [{name: a, port: 81}, {name: b}]}\n");
    sandbox.module("app", SCHEMA, &format!("{first}\ndef resources(config):\n    return file(\"@/out\", {content})\n"));
    sandbox.write("modules/app/templates/t.j2", template);
    sandbox
}

/// Returns the file and the messages of an apply.
fn apply(sandbox: &NodeSandbox) -> (String, String) {
    let done = sandbox.apply(&["--confirm"]);
    assert_eq!(done.status, 0, "{}", done.stderr);
    (sandbox.read_node_file("out"), done.stderr)
}

#[test]
fn a_call_or_its_module_chooses_the_dialect() {
    let (ansible, own) = ("  a 12\n", "a 12");
    let whole = "template_dialect = \"ansible\"";
    for (first, content, want) in [
        ("", "template = \"t.j2\"", own),
        ("", "template = \"t.j2\", dialect = \"ansible\"", ansible),
        ("", "content = render(\"t.j2\", config, dialect = \"ansible\")", ansible),
        (whole, "template = \"t.j2\"", ansible),
        (whole, "content = render(\"t.j2\", config, dialect = \"suil\")", own),
    ] {
        let template = "  {% if true %}a {% endif %}{% for i in [1, 2] %}{{ i }}{% endfor %}\n";
        assert_eq!(apply(&build_workspace(first, content, template)).0, want, "{first} {content}");
    }
}

#[test]
fn another_dialect_is_a_variable_if_a_template_uses_it_and_else_an_error() {
    let content = "content = render(\"t.j2\", config, dialect = \"mysql\")";
    assert_eq!(apply(&build_workspace("", content, "{{ dialect }}")).0, "mysql");
    for (first, content, want) in [
        ("", content, "the dialect `mysql` is unknown"),
        ("template_dialect = \"ansibel\"", "template = \"t.j2\"", "`template_dialect` is not a dialect"),
    ] {
        let done = build_workspace(first, content, "text").suil(&["validate"]);
        assert!(done.status == 1 && done.stderr.contains(want), "{}", done.stderr);
    }
}

#[test]
fn an_unset_field_is_missing_for_default_and_defined_in_both_dialects() {
    let template = "#jinja2: trim_blocks: False\n{{ b | default('d') }} {{ b is defined }} {{ b is none }} \
        {{ free.n is defined }} {{ free.q.r | default(3) }} {{ 'no' | bool }}{% for site in sites %}\n\
        {{ site.port | default(80) }}{% endfor %} {{ sites | selectattr('port', 'defined') | length }}\n";
    for first in ["", "template_dialect = \"ansible\""] {
        let (text, messages) = apply(&build_workspace(first, "template = \"t.j2\"", template));
        assert_eq!(text, "d False True True 3 False\n81\n80 1\n");
        assert!(!messages.contains("warning"), "{messages}");
    }
}

#[test]
fn printing_an_unset_field_is_an_error_unless_ansible_prints_nothing() {
    for (first, status, want) in [("", 1, "none"), ("template_dialect = \"ansible\"", 0, "x\n[]\n")] {
        let sandbox = build_workspace(first, "template = \"t.j2\"", "{{ b | default('x') }}\n[{{ b }}]\n");
        for ran in [sandbox.suil(&["validate"]), sandbox.apply(&["--confirm"])] {
            let messages = ran.expect(status).stderr;
            assert!(messages.contains("`b` is not set") && messages.contains("templates/t.j2:2:5"), "{messages}");
        }
        assert_eq!(sandbox.read_node_file("out"), want);
    }
}

#[test]
fn an_unknown_name_gets_the_near_one_or_the_dialect() {
    for (first, template, want) in [
        ("", "{{ 1 | to_json }}", "did you mean `tojson`? Or, for a template of Ansible"),
        ("", "{{ 1 | uper }}", "did you mean `upper`?"),
        ("", "{{ 1 is defind }}", "did you mean `defined`?"),
        ("", "{{ ansible_managed }}", "dialect = \"ansible\""),
        ("template_dialect = \"ansible\"", "{{ 1 | regex_replce }}", "did you mean `regex_replace`?"),
        ("template_dialect = \"ansible\"", "{{ hostvars.a }}", "!LOOKUP"),
    ] {
        let done = build_workspace(first, "template = \"t.j2\"", template).suil(&["validate"]);
        assert!(done.status == 1 && done.stderr.contains(want), "{}", done.stderr);
    }
}

#[test]
fn bool_accepts_only_true_words_and_a_none_from_the_code_is_missing() {
    let content = "content = render(\"t.j2\", config, own = {\"key\": None})";
    for (template, text) in [
        ("{{ 'yes' | bool }} {{ 'enabled' | bool }} {{ 2 | bool }} {{ sites | bool }}", "True False False False"),
        ("{{ own.key is defined }} {{ own['key'] | default(1) }}", "False 1"),
    ] {
        let (written, messages) = apply(&build_workspace("", content, template));
        assert_eq!(written, text);
        assert!(!messages.contains("warning"), "{template}: {messages}");
    }

    let misspelt = build_workspace("", content, "{{ no_such_name | bool }}").suil(&["validate"]).expect(1);
    assert!(misspelt.stderr.contains("t.j2:1:"), "{}", misspelt.stderr);
}

#[test]
fn a_node_without_facts_does_not_hide_a_later_error() {
    let content = "template = \"t.j2\", dialect = \"ansible\"";
    let said =
        build_workspace("", content, "{{ ansible_fqdn }} {{ no_such_name }}").suil(&["validate"]).expect(0).stderr;
    assert!(said.contains("t.j2:1:23") && said.contains("with example facts"), "{said}");
    assert_eq!(build_workspace("", content, "{{ ansible_fqdn }}").suil(&["validate"]).expect(0).stderr, "");
}

/// Without a memory of its results, each of the trials would compute the hash again.
#[test]
fn a_password_is_hashed_once_for_all_trials() {
    let template = "{{ 'word' | password_hash('sha512', 'salt', rounds=100000) }}";
    let sandbox = build_workspace("", "template = \"t.j2\", dialect = \"ansible\"", template);
    sandbox.data(&format!("app: {{free: {{{}}}}}\n", (0..500).map(|n| format!("k{n}: v, ")).collect::<String>()));
    let resource = format!("file {}/out", sandbox.node().display());
    let limited = format!("ulimit -t 60; exec {} explain --resource {NODE} '{resource}'", sandbox.suil_path());
    CommandOutput::from(sandbox.command_of("sh", &["-c", &limited]).output().expect("sh runs")).expect(0);
}
