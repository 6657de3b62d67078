//! The commands. Command lines are parsed in `cli`; output is formatted in `ui`.

mod confirm_apply;
pub mod editor;
pub mod hosts;
mod ignored_patterns;
pub mod infra;
pub mod modules;
mod pager;
pub mod read_stdin;
pub mod secret_update;
pub mod secrets;
pub mod workspace;

use crate::ui::ExitKind;
use suil_base::core::Problems;

/// The result of a command: an exit code, or all problems of the stage that failed.
pub type CliResult = Result<ExitKind, Problems>;
