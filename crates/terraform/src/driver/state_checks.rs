//! Recognises a state or a workspace that does not exist, and formats commands for a user's shell.

use super::terraform_errors::remove_colours;
use super::{TerraformTool, WorkingFolder, working_folder::DATA_FOLDER};
use serde::Deserialize;
use serde::de::IgnoredAny;
use std::path::Path;
use suil_base::core::shell;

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

/// Returns the names in the output of `workspace list`. An empty line separates them from a note.
pub fn parse_workspaces(stdout: &[u8]) -> Vec<String> {
    let text = remove_colours(&String::from_utf8_lossy(stdout));
    let lines = text.lines().take_while(|line| !line.trim().is_empty());
    lines.map(|line| line.trim_start_matches(['*', ' ']).trim_end().to_owned()).collect()
}

/// True if the workspace `name` is missing from a list. An empty list means that the backend could not list them.
pub fn lacks_workspace(listed: &[String], name: &str) -> bool {
    !listed.is_empty() && !listed.iter().any(|known| known == name)
}

impl TerraformTool {
    /// False if the backend does not have the workspace of `at`. Most commands would create it, even `state pull`.
    pub fn has_workspace(&self, at: &WorkingFolder) -> bool {
        at.named_workspace().is_none_or(|name| {
            let listed = self.capture(at, &["workspace", "list"]).ok().filter(|listed| listed.status.success());
            !lacks_workspace(&listed.map(|listed| parse_workspaces(&listed.stdout)).unwrap_or_default(), name)
        })
    }

    /// Returns a command for a user's shell that runs the program with the folder, data and workspace of `at`.
    pub fn format_command(&self, at: &WorkingFolder, arguments: &str) -> String {
        let [folder, program] = [&at.path, &self.program].map(|path| shell::quote(&path.to_string_lossy()));
        format!("(cd {folder} && {}{program} {arguments})", at.format_variables())
    }
}

impl WorkingFolder {
    /// The variables that a command in a shell needs for this data folder and workspace, each followed by a space.
    pub fn format_variables(&self) -> String {
        let data = (self.data != Path::new(DATA_FOLDER)).then_some(self.data.to_string_lossy());
        let variables = [("TF_DATA_DIR", data.as_deref()), ("TF_WORKSPACE", self.named_workspace())];
        variables.iter().filter_map(|(name, value)| Some(format!("{name}={} ", shell::quote((*value)?)))).collect()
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
