//! Values and expressions. The expected values are those of ansible-core 2.19.

use super::{convert, file, list_section, read_final_data};
use crate::common::sandbox::Sandbox;
use serde_json::{Value, json};
use std::fs;

const HOSTS: &str =
    "[web]\nw2.example.com ip=10.0.0.2\nw1 ip=10.0.0.1 only=here\n[db]\nd1 ip=10.1.0.1\nd2 ip=10.1.0.2\n";

const KNOWN: &str =
    "root: /srv\nport: 80\nflag: yes\nlist: [a, b]\nopts: {a: 1, gap: '{{ nowhere }}'}\nports: {80: http}\n";

/// Imports each text as the variable `vN` of all hosts.
fn import_texts<'a>(texts: impl IntoIterator<Item = &'a str>) -> Sandbox {
    let lines = texts.into_iter().enumerate().map(|(at, text)| format!("v{at}: {}\n", Value::from(text)));
    let sandbox = Sandbox::with(&[
        ("a/hosts", HOSTS),
        ("a/group_vars/all.yml", &(KNOWN.to_owned() + &lines.collect::<String>())),
        ("a/group_vars/web.yml", "root: /web\n"),
        ("a/files/key.pub", "ssh-ed25519 AAAA\n"),
        ("a/roles/one/defaults/main.yml", "home: '{{ base }}/one'\nbase: /opt\ntwice: 1\nasked: 2\nlater: 3\n"),
        ("a/roles/two/defaults/main.yml", "twice: 2\n"),
        ("a/roles/two/tasks/main.yml", "- set_fact: {later: 4}\n"),
    ]);
    convert(&sandbox, "a");
    sandbox
}

#[track_caller]
fn assert_values(sandbox: &Sandbox, cases: &[(&str, Value)]) {
    let data = read_final_data(sandbox, "w2.example.com");
    for (at, (text, want)) in cases.iter().enumerate() {
        assert_eq!(&data["vars"][format!("v{at}")], want, "{text}");
    }
}

#[test]
fn an_expression_without_logic_becomes_a_tag() {
    let cases = [
        ("{{ root }}/docs:{{ port }}", json!("/web/docs:80")),
        ("{{ opts.a }}", json!(1)),
        ("{{ list }}", json!(["a", "b"])),
        ("{{ list[1] | default('x') }}", json!("b")),
        ("{{ inventory_hostname }}", json!("w2.example.com")),
        ("{{ groups['db'] + ['x'] }}", json!(["d1", "d2", "x"])),
        ("{{ groups.db | map('extract', hostvars, 'ip') | list }}", json!(["10.1.0.1", "10.1.0.2"])),
        ("db://{{ hostvars['d2'].ip }}/", json!("db://10.1.0.2/")),
        ("{{ lookup('file', 'key.pub') }}", json!("ssh-ed25519 AAAA")),
        ("{{ home }}/x", json!("/opt/one/x")),
        ("{{ 60 * 60 }}", json!(3600)),
    ];
    let sandbox = import_texts(cases.iter().map(|(text, _)| *text));
    assert_values(&sandbox, &cases);
    assert_eq!(read_final_data(&sandbox, "d1")["vars"]["opts"], json!({"a": 1}));
    assert_eq!(list_section(&sandbox, "Not taken over"), ["opts.gap", "ports"]);
    assert_eq!(list_section(&sandbox, "Fixed values"), [""; 0]);
    sandbox.write("new/data/roles/web.yaml", &file(&sandbox, "data/roles/web.yaml").replace("/web\n", "/moved\n"));
    assert_eq!(read_final_data(&sandbox, "w1")["vars"]["v0"], "/moved/docs:80");
}

#[test]
fn an_expression_with_logic_becomes_its_result_on_each_host_and_is_listed() {
    let cases = [
        ("{{ root }}/{{ flag }}", json!("/web/True")),
        ("{{ only | default('none') }}", json!("none")),
        ("{{ inventory_hostname_short }}", json!("w2")),
        ("{{ 'web' in group_names }}", json!(true)),
        ("{{ groups['web'] }}", json!(["w2.example.com", "w1"])),
        ("{{ groups['web'] | map('extract', hostvars, 'ip') }}", json!(["10.0.0.2", "10.0.0.1"])),
        ("{{ groups.db | first }}:{{ port + 1 }}", json!("d1:81")),
        ("{% if flag %}on{% else %}off{% endif %}", json!("on")),
        ("{{ root }}\n", json!("/web\n")),
        ("{{ {'a': {'b': list | map('upper')}} }}", json!({"a": {"b": ["A", "B"]}})),
        (r"{{ root | regex_replace('^/(\w+)', '\1') }}", json!("web")),
    ];
    let sandbox = import_texts(cases.iter().map(|(text, _)| *text));
    assert_values(&sandbox, &cases);
    assert_eq!(list_section(&sandbox, "Fixed values").len(), cases.len());
    let (w1, d1) = (read_final_data(&sandbox, "w1"), read_final_data(&sandbox, "d1"));
    assert_eq!([&w1["vars"]["v1"], &d1["vars"]["v0"]], ["here", "/srv/True"]);
}

#[test]
fn an_expression_whose_value_is_not_certain_is_listed_and_has_none() {
    let texts = [
        "{{ item.port | default(80) }}",
        "{{ set_by_a_task is defined }}",
        "{{ twice }}",
        "{{ asked | default(1) }}",
        "{{ later }}",
        "{{ opts }}",
        "{{ opts.gap | default(1) }}",
        "{{ ports[80] | default('none') }}",
        "{{ groups['made_by_a_play'] | default([]) }}",
        "{{ vars.root | default(1) }}",
        "{{ list | union(['z']) }}",
        "{% if flag %}{{ list }}{% endif %}",
        "{{ lookup('env', 'HOME') }}",
        "{{ lookup('file', '~/.ssh/id.pub', errors='ignore') }}",
        "{{ 60 | random }}",
        "{{ 2 ** 70 }}",
        "{{ v16 | upper }}",
        "!ENC[abc]",
    ];
    let sandbox = import_texts(texts);
    assert_values(&sandbox, &texts.map(|text| (text, Value::Null)));
    let listed = list_section(&sandbox, "Not taken over");
    for (at, text) in texts.iter().enumerate() {
        assert!(listed.contains(&format!("v{at}")), "{text}");
    }
}

#[test]
fn a_default_does_not_count_if_a_closed_vault_may_set_the_variable() {
    let sandbox = import_texts(["{{ only | default('none') }}"]);
    fs::remove_dir_all(sandbox.path().join("new")).expect("the workspace");
    sandbox.write("a/group_vars/db.yml", include_str!("vaults/file-1.2.vault"));
    convert(&sandbox, "a");
    assert_eq!(read_final_data(&sandbox, "d1")["vars"]["v0"], Value::Null);
    assert_eq!(read_final_data(&sandbox, "w1")["vars"]["v0"], "here");
}

#[test]
fn the_roles_that_the_plays_use_decide_what_an_expression_reads() {
    let variables = "workers: 2\nconns: '{{ workers * 100 }}'\nlisten: '{{ port | default(443) }}'\n\
        logs: '{{ root }}/logs'\nstale: '{{ unused }}/x'\nzone: '{{ own | default(1) }}'\n";
    for (play, is_complete) in [
        ("roles: [base, proxy]", true),
        ("roles: [base], tasks: [{ansible.builtin.include_role: {name: proxy}}]", true),
        ("roles: [{role: site}]", true),
        ("roles: [base, proxy, not.installed]", false),
        ("roles: [base, proxy], tasks: [{include_role: {name: '{{ chosen }}'}}]", false),
    ] {
        let sandbox = Sandbox::with(&[
            ("a/hosts", "[web]\nw1 port=8443 own=2\nw2\n"),
            ("a/ansible.cfg", "[defaults]\ninventory = hosts\nroles_path = vendor/roles:roles\n"),
            ("a/group_vars/web.yml", variables),
            ("a/site.yml", &format!("- {{hosts: web, {play}}}\n")),
            ("a/vendor/roles/proxy/defaults/main.yml", "port: 4443\nroot: /opt/app\n"),
            ("a/roles/old/defaults/main.yml", "root: /srv/legacy\nunused: /old\n"),
            ("a/roles/base/vars/main.yml", "workers: 16\n"),
            ("a/roles/site/meta/main.yml", "dependencies: [base, {role: proxy}]\n"),
        ]);
        convert(&sandbox, "a");
        let (data, listed) = (read_final_data(&sandbox, "w2"), list_section(&sandbox, "Not taken over"));
        let known = if is_complete { json!(["/opt/app/logs", 1]) } else { json!([null, null]) };
        assert_eq!(json!([data["vars"]["logs"], data["vars"]["zone"]]), known, "{play}");
        for name in ["conns", "listen", "stale"] {
            assert!(data["vars"][name].is_null() && listed.contains(&name.to_owned()), "{play}: {name}");
        }
        assert!(listed.contains(&"workers".to_owned()), "{play}");
    }
}

#[test]
fn scalars_have_the_types_that_ansible_gives_them() {
    let sandbox = Sandbox::with(&[
        ("a/hosts", "h ports=80,443 quoted=\"x #y\" dollar=\"a\\$b\" hex=0x1F huge=99999999999999999999 cut=x#y\n"),
        (
            "a/group_vars/all.yml",
            "commit: 1234e56\nfloat: 1.5e+3\nmap: 80:80\nsixty: 22:22\ninf: .inf\nint: !!int '3'\n1:30: key\n",
        ),
        ("a/host_vars/h.json", "{\"json\": 1e3}"),
    ]);
    convert(&sandbox, "a");
    let mut vars = read_final_data(&sandbox, "h")["vars"].clone();
    vars.as_object_mut().expect("a mapping").retain(|_, value| !value.is_null());
    let want = json!({
        "ports": [80, 443], "quoted": "x #y", "dollar": "a\\$b", "hex": 31, "cut": "x",
        "commit": "1234e56", "float": 1500.0, "map": "80:80", "json": 1000.0,
    });
    assert_eq!(vars, want);
    assert_eq!(list_section(&sandbox, "Not taken over"), ["sixty", "inf", "int", "1:30", "huge"]);
}

#[test]
fn a_value_that_templates_see_differently_is_listed() {
    let variables = "vlans: &v {10: ten}\nswitch: {on: 1}\nquoted: {'10': ten}\nmerged: {<<: *v}\nunset:\n\
        twice: {<<: {a: 1}, <<: {b: 2}}\nmade: '{{ {1: 2} }}'\n";
    let sandbox =
        Sandbox::with(&[("a/hosts", "h ini=\"{1: 'a'}\" nothing=None\n"), ("a/group_vars/all.yml", variables)]);
    convert(&sandbox, "a");
    let mut listed = list_section(&sandbox, "Not taken over");
    listed.sort();
    assert_eq!(listed, ["ini", "made", "merged", "nothing", "switch", "twice", "unset", "vlans"]);
}
