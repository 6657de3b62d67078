//! The commands, each with its options and its help. `cli` lists them and calls one; output is formatted in `ui`.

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

/// Help text: how the command line names a recorded run.
pub const RUN_NAMES: &str = "Name a run by its id, by a unique prefix of the id, by `latest`, or by `-1` for the one \
                         before the latest, `-2` for the one before that.";

/// The result of a command: an exit code, or all problems of the stage that failed.
pub type CliResult = Result<ExitKind, Problems>;
