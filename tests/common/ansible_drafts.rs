//! Does what the owner of an imported workspace does.

use super::processes::CommandOutput;
use serde_json::Value;
use std::path::Path;

pub const LIST_DRAFTS: [&str; 4] = ["modules", "--drafts", "--output", "json"];

/// Removes the mark of each draft without a todo or an error. `listed` is the output of [`LIST_DRAFTS`].
pub fn switch_finished_drafts_on(workspace: &Path, listed: &CommandOutput) {
    let listed: Value = serde_json::from_str(&listed.stdout).unwrap_or_else(|_| panic!("{listed:?}"));

    for draft in listed["drafts"].as_array().expect("the drafts") {
        if draft["todos"] == Value::Array(Vec::new()) && draft["unreached"] == 0 && draft["error"].is_null() {
            switch_draft_on(workspace, draft["module"].as_str().expect("its name"));
        }
    }
}

pub fn switch_draft_on(workspace: &Path, name: &str) {
    let path = workspace.join("modules").join(name).join("requires.yaml");
    let text = std::fs::read_to_string(&path).expect("the file with the mark");

    assert!(text.contains("stays_with_ansible: yes\n"), "{name} has no mark");
    std::fs::write(path, text.replace("stays_with_ansible: yes\n", "")).expect("the file is written");
}
