//! Compares each kind in YAML with the same kind in Starlark.

use super::example::Example;
use super::trial::to_starlark;
use crate::common::files::write_file;
use std::sync::Arc;
use suil_base::core::PlainValue;
use suil_hosts::library::ModuleLibrary;
use suil_hosts::module::ModuleConfigHeader;
use suil_hosts::plan::{ModuleSet, module_input::ModuleInput, operation_order::plan_node};
use suil_hosts::resource::{Facts, kinds::TABLE};

/// Leaves out the quotes wherever YAML allows it, so that `0640` and `1.0` are no strings.
fn to_yaml(attributes: &PlainValue) -> String {
    let given = attributes.as_map().into_iter().flatten().filter(|(key, value)| *key != "name" && !value.is_null());
    let format = |(key, value): (&String, &PlainValue)| match value.as_str() {
        Some(text) if !text.is_empty() && text.chars().all(|c| c.is_alphanumeric() || c == '.') => {
            format!("{key:?}: {text}")
        }
        _ => format!("{key:?}: {}", value.to_json_line()),
    };
    format!("{{{}}}", Vec::from_iter(given.map(format)).join(", "))
}

/// The declaration, and the plan for an empty node.
fn describe(modules: &ModuleSet, module: &str, data: &str) -> String {
    let module = modules.get(module).expect("a module");
    let layer = suil_base::data::load_data_file("a.yaml".as_ref(), data.as_bytes()).expect(data).expect("a layer");
    let header = ModuleConfigHeader::default();
    let config = module.test_config(layer.plain(), &header).expect(data);
    let resources = module.resources(&Arc::new(config)).expect(data);

    let mut facts = Facts { family: "debian".to_owned(), ..Facts::default() };
    suil_hosts::resource::add_absent_facts(&mut facts, &resources);
    let resource = resources[0].clone();
    let plan = plan_node("node", &[ModuleInput { resources, ..ModuleInput::default() }], &facts);

    let changes = Vec::from_iter(plan.operations.iter().map(|operation| &operation.change));
    let problems = Vec::from_iter(plan.problems.iter().map(|problem| &problem.what));
    format!(
        "{} {:?} {:?} {:?} {changes:?} {problems:?}",
        resource.id(),
        resource.wanted(),
        resource.requests(),
        resource.triggers()
    )
}

#[test]
fn each_example_and_each_of_its_changes_gives_the_same_plan_from_yaml() {
    let folder = tempfile::tempdir().expect("a folder");
    for example in TABLE.iter().map(Example::read) {
        let (kind, mut attributes) = (example.kind.name, example.attributes());

        let mut versions = vec![attributes.clone()];
        for (name, case) in example.list_cases("changes") {
            attributes.set(name, case.get("to").cloned().unwrap_or_default());
            let others = case.get("with").and_then(PlainValue::as_map).into_iter().flatten();
            others.for_each(|(key, value)| attributes.set(key, value.clone()));
            versions.push(attributes.clone());
        }

        let calls = to_starlark(&versions.iter().cloned().collect());
        write_file(
            folder.path(),
            "modules/app/code/main.star",
            &format!("def resources(config):\n    return {kind}(**{calls}[config.at])\n"),
        );
        let modules = ModuleSet::open(&ModuleLibrary::open(folder.path()).expect("modules"));

        for (at, attributes) in versions.iter().enumerate() {
            let data = format!("{kind} {}: {}", super::example::read_text(attributes, "name"), to_yaml(attributes));
            assert_eq!(
                describe(&modules, "resources", &data),
                describe(&modules, "app", &format!("at: {at}")),
                "{data}"
            );
        }
    }
}
