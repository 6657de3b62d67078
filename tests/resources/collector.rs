//! Runs the code that runs on nodes, under every shell that a node may have.

mod access_backup;
mod adopted_setup;
mod device_facts;
mod effect_facts;
mod file_actions;
mod links_of_others;
mod managed_list;
mod many_accounts;
mod many_resources;
mod offered_versions;
mod other_tools;
mod other_users;
mod path_facts;
mod pending_triggers;
pub mod posix_shells;
mod recursive_removals;
mod removed_paths;
mod resource_cases;
mod selinux_facts;
mod service_guard;
mod system_facts;
mod tool_words;
mod written_files;

/// A node's shell reads the files one after another, and would keep only the last of two functions.
#[test]
fn no_two_functions_have_one_name() {
    let definition = regex::Regex::new(r"(?m)^\w+\(\)").expect("a pattern");
    let mut files = std::collections::BTreeMap::new();
    for path in crate::common::files::list_collector_files() {
        for name in definition.find_iter(&std::fs::read_to_string(&path).expect("a script")) {
            assert_eq!(files.insert(name.as_str().to_owned(), path.clone()), None, "{} in {path:?}", name.as_str());
        }
    }
    assert!(files.len() > 100);
}

/// A misspelt name would fail only on a node.
#[test]
fn each_function_that_rust_names_exists() {
    let library = crate::common::files::read_node_library();
    let call = regex::Regex::new(r#"(OperationAction::call|FactRequest::new)\(\s*"(\w+)""#).expect("a pattern");
    let mut names = Vec::new();
    let mut open = vec![std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("crates/hosts/src/resource")];
    while let Some(path) = open.pop() {
        open.extend(std::fs::read_dir(&path).into_iter().flatten().map(|entry| entry.expect("an entry").path()));
        let text = std::fs::read_to_string(&path).unwrap_or_default();
        for found in call.captures_iter(text.split("#[cfg(test)]").next().unwrap_or_default()) {
            names.push(format!("{}{}", if &found[1] == "FactRequest::new" { "facts_" } else { "" }, &found[2]));
        }
    }
    for tool in suil_hosts::resource::PackageTool::ALL {
        names.extend([format!("{}_change", tool.name()), format!("facts_package_{}", tool.rules().database)]);
    }
    assert!(names.len() > 40, "{names:?}");
    names.retain(|name| !library.contains(&format!("\n{name}() ")));
    assert_eq!(names, Vec::<String>::new());
}

/// Many functions save `$IFS`, which fails under `set -u` once any other function has unset it.
#[test]
fn no_function_unsets_the_field_separator() {
    for path in crate::common::files::list_collector_files() {
        assert!(!std::fs::read_to_string(&path).expect("a script").contains("unset IFS"), "{path:?}");
    }
}
