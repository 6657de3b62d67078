//! Compares `!CODE` with ten loops and conditions of Ansible, which are in `ansible_loops.yaml`.

use crate::common::sandbox::Sandbox;
use indexmap::IndexMap;
use serde::Deserialize;
use serde_json::Value;
use suil_base::core::digest::sha256;

const FACTS: &str = "facts:
  family: debian
  release: 12
  id: debian
  architecture: x86_64
  cpus: 2
  memory: 2048
  container: false
  codename: bookworm
  version: '12.5'
  hostname: node
  fqdn: node
  address: 192.0.2.10
  address6: null
  addresses: [192.0.2.10]
  virtualization: kvm
";

#[derive(Deserialize, Default)]
#[serde(default, deny_unknown_fields)]
struct LoopCase {
    source: String,
    vars: String,
    ansible: String,
    /// By default, `resources`.
    module: Option<String>,
    lookups: String,
    suil: String,
    further_characters: usize,
    resources: IndexMap<String, Value>,
}

fn read_cases() -> Vec<LoopCase> {
    let cases: Vec<LoopCase> = serde_saphyr::from_str(include_str!("ansible_loops.yaml")).expect("the cases");
    assert_eq!(cases.len(), 10);
    cases
}

#[test]
fn suil_needs_fewer_lines_and_only_the_recorded_further_characters() {
    let count_characters = |text: &str| text.chars().filter(|letter| !letter.is_whitespace()).count();

    for LoopCase { source, ansible, lookups, suil, further_characters, .. } in read_cases() {
        let suil = lookups + &suil;
        assert!(suil.lines().all(|line| line.len() <= 120), "{source}: a line is too long");
        assert!(suil.lines().count() < ansible.lines().count(), "{source}: too many lines");
        assert_eq!(count_characters(&suil).saturating_sub(count_characters(&ansible)), further_characters, "{source}");
    }
}

#[test]
fn each_expression_gives_the_resources_of_its_task() {
    for case in read_cases() {
        let sandbox = create_workspace(&case);

        // A stock module has further resources of its own.
        if case.module.is_none() {
            let listed = explain(&sandbox, &[]);
            let listed = listed["resources"].as_array().expect("a list").iter().map(|item| &item["resource"]);
            let names: Vec<&str> = listed.filter_map(Value::as_str).collect();
            assert_eq!(names, Vec::from_iter(case.resources.keys().map(String::as_str)), "{}", case.source);
        }

        for (resource, wanted) in &case.resources {
            let found = describe_resource(&sandbox, resource);
            assert!(includes(&found, wanted), "{}: `{resource}` is {found}, expected {wanted}", case.source);
        }
    }
}

fn create_workspace(case: &LoopCase) -> Sandbox {
    let indent = |text: &str| text.replace('\n', "\n  ");
    let module = case.module.as_deref().unwrap_or("resources");
    let mut role = format!("modules: [{module}]\n{module}:\n  {}\n", indent(&case.suil));

    let vars = format!("{}{}", case.vars, case.lookups);
    if !vars.is_empty() {
        role += &format!("vars:\n  {}\n", indent(&vars));
    }

    Sandbox::with(&[
        ("data/common.yaml", "{}\n"),
        ("data/roles/storage.yaml", &role),
        ("data/nodes/node-1.yaml", "role: storage\n"),
        ("data/nodes/node-2.yaml", "role: storage\n"),
        ("facts/node-1/suil.yaml", FACTS),
        ("facts/node-2/suil.yaml", FACTS),
        ("templates/filter.j2", "on\n"),
    ])
}

fn explain(sandbox: &Sandbox, resource: &[&str]) -> Value {
    sandbox.run(&[&["explain", "--resource", "node-1"], resource, &["--output", "json"]].concat()).expect(0).json()
}

/// Returns the wanted attributes of a resource, with the `lines` of its content.
fn describe_resource(sandbox: &Sandbox, resource: &str) -> Value {
    let explained = explain(sandbox, &[resource]);
    let lines = explained["lines"].as_array().into_iter().flatten().filter_map(|line| line["text"].as_str());

    let mut attributes = explained["wanted"].clone();
    attributes["lines"] = lines.map(str::trim).collect();
    attributes
}

/// True if `found` has all keys and items of `wanted`. suil shows contents and commands only as digests.
fn includes(found: &Value, wanted: &Value) -> bool {
    match (found, wanted) {
        (_, Value::Object(wanted)) => wanted.iter().all(|(key, value)| includes(&found[key], value)),
        (Value::Array(found), Value::Array(wanted)) => wanted.iter().all(|item| found.contains(item)),
        (Value::String(found), Value::String(wanted)) => found == wanted || found.ends_with(&sha256(wanted.as_bytes())),
        _ => false,
    }
}
