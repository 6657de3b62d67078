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

/// Without shellcheck on this machine the test does nothing.
#[test]
fn every_script_passes_shellcheck() {
    let folder = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("collector");
    let scripts = std::fs::read_dir(folder).expect("collector").map(|entry| entry.expect("an entry").path());
    let scripts: Vec<_> = scripts.filter(|path| path.extension().is_some_and(|end| end == "sh")).collect();
    assert!(scripts.len() >= 5);
    if let Ok(output) = std::process::Command::new("shellcheck").args(scripts).output() {
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
    }
}
