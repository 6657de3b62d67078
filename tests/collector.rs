//! Runs the code that runs on nodes, under every shell that a node may have.

mod access_backup;
mod adopted_setup;
mod device_facts;
mod effect_facts;
mod file_actions;
mod links_of_others;
mod managed_list;
mod offered_versions;
mod other_tools;
mod other_users;
mod path_facts;
mod pending_triggers;
pub mod posix_shells;
mod recursive_removals;
mod resource_cases;
mod service_guard;
mod system_facts;
mod tool_words;
mod written_files;

/// A node's shell reads the files one after another, and would keep only the last of two functions.
#[test]
fn no_two_functions_have_one_name() {
    let folder = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("collector");
    let definition = regex::Regex::new(r"(?m)^\w+\(\)").expect("a pattern");
    let mut files = std::collections::BTreeMap::new();
    let paths = std::fs::read_dir(folder).expect("collector").map(|entry| entry.expect("an entry").path());
    for path in paths.filter(|path| path.extension().is_some_and(|end| end == "sh")) {
        for name in definition.find_iter(&std::fs::read_to_string(&path).expect("a script")) {
            assert_eq!(files.insert(name.as_str().to_owned(), path.clone()), None, "{} in {path:?}", name.as_str());
        }
    }
    assert!(files.len() > 100);
}
