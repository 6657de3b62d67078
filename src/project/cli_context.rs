//! The options that every command has.

use super::{Settings, workspace::digest_key};
use crate::ui::{self, OutputFormat};
use std::path::{Path, PathBuf};
use suil_base::core::Problems;

/// The input of every command.
#[derive(Clone)]
pub struct CliContext {
    pub workspace: Option<PathBuf>,
    pub output: OutputFormat,
    /// Overrides the login user that the data sets for a node.
    pub login_user: Option<String>,
    /// The text of `--reason`, for the locks of nodes.
    pub reason: Option<String>,
}

impl CliContext {
    /// Reads the settings of the environment and of the workspace at `root`.
    pub fn settings(&self, root: &Path) -> Result<Settings, Problems> {
        let settings = Settings::read(root)?;
        ui::set_colour(settings.colour);
        digest_key::use_workspace_key(root);
        Ok(settings)
    }
}
