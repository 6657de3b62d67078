//! The commands, which connect hosts and Terraform. Command lines are parsed in `cli`; output is formatted in `ui`.

pub mod editor;
pub mod hosts;
pub mod http_agent;
pub mod infra;
pub mod modules;
mod pager;
pub mod private_folder;
pub mod read_stdin;
pub mod secrets;
pub mod settings;
pub mod stop_signals;
pub mod workspace;

pub use settings::Settings;
pub use workspace::selection_args::SelectionArgs;

use crate::ui::{self, ExitKind, OutputFormat};
use secrets::digest_key;
use std::path::{Path, PathBuf};
use suil_base::core::Problems;

/// The result of a command: an exit code, or all problems of the stage that failed.
pub type CliResult = Result<ExitKind, Problems>;

/// The input of every command.
#[derive(Clone)]
pub struct CliContext {
    pub workspace: Option<PathBuf>,
    pub output: OutputFormat,
    /// The user to log in as on nodes, instead of that of the data.
    pub login_user: Option<String>,
    /// The text of `--reason`, for the locks of nodes.
    pub reason: Option<String>,
}

impl CliContext {
    /// Reads the settings of the environment and of the workspace at `root`.
    ///
    /// # Errors
    /// `.env` cannot be read, or a setting is invalid.
    pub fn settings(&self, root: &Path) -> Result<Settings, Problems> {
        let settings = Settings::read(root)?;
        ui::set_colour(settings.colour);
        digest_key::use_workspace_key(root);
        Ok(settings)
    }
}
