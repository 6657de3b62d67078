//! Puts a secret into every attribute of every kind and every secret field of the stock modules. After each apply, the user `nobody`
//! searches the node, and the test searches suil's output and the workspace. `canary_sweep/exempt.yaml` lists what is left out.

mod canary_node;
mod kind_attempts;

use crate::common::fleet::run_on_node;
use canary_node::{CanaryNode, NODE, read_table};
use kind_attempts::{has_container_example, list_attempts};
use std::collections::BTreeSet;
use suil_base::core::PlainValue;
use suil_hosts::library::ModuleLibrary;
use suil_hosts::plan::ModuleSet;
use suil_hosts::resource::kinds::TABLE;

fn read_text<'a>(fields: &'a PlainValue, key: &str) -> &'a str {
    fields.get(key).and_then(PlainValue::as_str).unwrap_or_default()
}

/// Every third kind shares a node, so that three tests run side by side.
fn sweep_kinds(share: usize) {
    let is_chosen = |name: &str| std::env::var("KINDS").map_or(true, |names| names.split(',').any(|one| one == name));
    let node = CanaryNode::start();
    let mut leaks = Vec::new();

    for kind in TABLE.iter().skip(share).step_by(3).filter(|kind| is_chosen(kind.name)) {
        for attempt in list_attempts(kind) {
            leaks.extend(node.apply(&attempt).leaks.iter().map(|leak| format!("{}: {leak}", attempt.title)));
        }
    }
    assert!(leaks.is_empty(), "{} leaks:\n{}", leaks.len(), leaks.join("\n"));
}

#[test]
#[ignore = "needs the fleet"]
fn the_first_third_of_the_kinds_hides_or_refuses_each_secret() {
    sweep_kinds(0);
}

#[test]
#[ignore = "needs the fleet"]
fn the_second_third_of_the_kinds_hides_or_refuses_each_secret() {
    sweep_kinds(1);
}

#[test]
#[ignore = "needs the fleet"]
fn the_last_third_of_the_kinds_hides_or_refuses_each_secret() {
    sweep_kinds(2);
}

#[test]
fn a_kind_that_needs_a_kernel_of_its_own_has_only_public_attributes() {
    for kind in TABLE.iter().filter(|kind| !has_container_example(kind)) {
        let titles = Vec::from_iter(list_attempts(kind).into_iter().map(|attempt| attempt.title));
        assert_eq!(titles, [""; 0], "the sweep cannot apply `{}`", kind.name);
    }
}

#[test]
#[ignore = "needs the fleet"]
fn the_stock_modules_hide_each_secret() {
    let node = CanaryNode::start();
    let mut leaks = Vec::new();

    for (title, case) in read_table("modules").as_map().expect("modules") {
        let module = title.split(' ').next().expect("a module");
        node.run(read_text(case, "before"));
        let mut data = case.get("data").expect("data").to_json_line();
        if let Some(path) = case.get("key_file").and_then(PlainValue::as_str) {
            data = data.replace("KEY_FILE", &run_on_node(NODE, &format!("cat {path}")).replace('\n', "\\n"));
        }

        let data = PlainValue::from_json(&data).expect("JSON");
        let outcome = node.apply_module(module, &data, "");
        let exit = case.get("exit").map_or("0".to_owned(), PlainValue::to_json_line);
        assert_eq!(outcome.exit.to_string(), exit, "{module}:\n{}", outcome.output);
        leaks.extend(outcome.leaks.iter().map(|leak| format!("{module}: {leak}")));
    }
    assert!(leaks.is_empty(), "{} leaks:\n{}", leaks.len(), leaks.join("\n"));
}

#[test]
fn the_sweep_has_data_for_each_secret_field_of_the_stock_modules() {
    let folder = tempfile::tempdir().expect("a folder");
    let modules = ModuleSet::open(&ModuleLibrary::open(folder.path()).expect("modules"));
    let mut declared = BTreeSet::new();
    for module in modules.iter() {
        let fields = module.fields().expect("a schema").unwrap_or_default();
        let secrets =
            fields.into_iter().filter(|field| field.kind.contains("secret") || field.path.ends_with("secrets"));
        declared.extend(secrets.map(|field| format!("{} {}", module.name(), field.path)));
    }

    let mut swept = BTreeSet::new();
    for (title, case) in read_table("modules").as_map().expect("modules") {
        let module = title.split(' ').next().expect("a module");
        let fields = case.get("fields").and_then(PlainValue::as_list).expect("fields");
        swept.extend(fields.iter().filter_map(PlainValue::as_str).map(|field| format!("{module} {field}")));
    }
    assert_eq!(swept, declared);
}

#[test]
#[ignore = "needs the fleet"]
fn the_search_finds_the_secrets_that_the_data_makes_public() {
    let resources = r#"{
        "file /srv/open": {"content": "SECRET", "mode": "0644"},
        "unit app.service": {"content": "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true SECRET\n"},
        "service app": {"running": true}
    }"#;
    let outcome = CanaryNode::start().apply_module("resources", &PlainValue::from_json(resources).expect("JSON"), "");

    assert_eq!(outcome.exit, 0, "{}", outcome.output);
    for place in ["file: /srv/open", "process list: ", "systemctl show: ExecStart"] {
        assert!(outcome.leaks.iter().any(|leak| leak.starts_with(place)), "{place}: {:?}", outcome.leaks);
    }
}
