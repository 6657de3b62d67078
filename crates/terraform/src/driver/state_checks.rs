//! Recognises a state that does not exist, and one that Terraform could not save.

use super::{DEFAULT_WORKSPACE, TerraformTool, WorkingFolder, WorkspaceChoice, working_folder::DATA_FOLDER};
use serde::Deserialize;
use serde::de::IgnoredAny;
use std::path::Path;
use suil_base::core::{Problem, problem::ProblemKind, shell};

/// The file to which Terraform writes a state that it cannot store in the backend.
pub const UNSAVED_STATE: &str = "errored.tfstate";

/// Empties the output of `state pull` if there is no state. With a local backend it is empty already. With `s3`,
/// Terraform prints a new state that has no lineage.
pub fn empty_if_missing(pulled: Vec<u8>) -> Vec<u8> {
    #[derive(Deserialize)]
    struct StateHead {
        lineage: String,
        resources: Option<Vec<IgnoredAny>>,
    }
    let is_new = |head: StateHead| head.lineage.is_empty() && head.resources.is_none_or(|all| all.is_empty());
    let is_missing = pulled.trim_ascii().is_empty() || serde_json::from_slice(&pulled).is_ok_and(is_new);
    if is_missing { Vec::new() } else { pulled }
}

impl TerraformTool {
    /// Checks that an apply may begin in a folder. `whose` names the stack or layer.
    ///
    /// # Errors
    /// The backend lacks the results of an earlier apply, so Terraform would create its resources again.
    pub fn check_state_is_saved(&self, at: &WorkingFolder, whose: &str) -> Result<(), Problem> {
        let file = at.path.join(UNSAVED_STATE);
        if !file.exists() {
            return Ok(());
        }
        let mut problem = Problem::new(format!("{whose}: Terraform could not save the state of an apply"))
            .kind(ProblemKind::Refused)
            .note(format!("it is in `{UNSAVED_STATE}`; another apply would create its resources again"))
            .note("if it was pushed already, only remove the file");
        if at.data != Path::new(DATA_FOLDER) {
            problem = problem.note("all instances of the folder share this file: push it only for the one that failed");
        }
        let push = self.format_command(at, &format!("state push {UNSAVED_STATE} && rm {UNSAVED_STATE}"));
        Err(problem.help(format!("when the backend works again, save it: `{push}`")))
    }

    /// Returns a command for a user's shell that runs the program with the folder, data and workspace of `at`.
    pub fn format_command(&self, at: &WorkingFolder, arguments: &str) -> String {
        let mut variables = String::new();
        if at.data != Path::new(DATA_FOLDER) {
            variables += &format!("TF_DATA_DIR={} ", shell::quote(&at.data.to_string_lossy()));
        }
        if let WorkspaceChoice::Named(name) = &at.workspace
            && name != DEFAULT_WORKSPACE
        {
            variables += &format!("TF_WORKSPACE={} ", shell::quote(name));
        }
        let [folder, program] = [&at.path, &self.program].map(|path| shell::quote(&path.to_string_lossy()));
        format!("(cd {folder} && {variables}{program} {arguments})")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_state_is_missing_only_without_lineage_and_resources() {
        let is_missing = |text: &str| empty_if_missing(text.into()).is_empty();
        assert!(is_missing(" \n"));
        assert!(is_missing(r#"{"version": 4, "serial": 0, "lineage": "", "outputs": {}, "resources": []}"#));
        assert!(!is_missing(r#"{"version": 4, "serial": 3, "lineage": "a1", "resources": []}"#));
        assert!(!is_missing(r#"{"version": 4, "serial": 0, "lineage": "", "resources": [{}]}"#));
        assert!(!is_missing(r#"{"version": 4, "serial": 3, "lineage": "a1", "reso"#));
    }
}
