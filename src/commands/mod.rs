//! The commands, which connect hosts and Terraform. Command lines are parsed in `cli`; output is formatted in `ui`.

pub mod adopt_nodes;
pub mod apply_nodes;
mod change_by_command;
pub mod collect_facts;
pub mod compare_host_runs;
pub mod compare_revisions;
mod confirm_apply;
pub mod create_workspace;
pub mod decrypt_value;
pub mod deferred;
pub mod digest_key;
pub mod edit_secrets;
pub mod editor;
pub mod encrypt_value;
pub mod explain_key;
pub mod explain_resource;
pub mod export_schemas;
pub mod failed_nodes;
pub mod from_ansible;
pub mod generate_key;
pub mod host_run;
pub mod http_agent;
pub mod infra;
pub mod install_modules;
pub mod key_settings;
mod layer_text;
pub mod list_host_runs;
pub mod list_modules;
pub mod list_nodes;
pub mod list_roles;
pub mod list_secrets;
pub mod loaded_plan;
pub mod loaded_workspace;
pub mod login_args;
pub mod login_prompts;
pub mod node_layers;
pub mod open_session;
pub mod open_workspace;
mod outdated_outputs;
mod pager;
pub mod pick_roles;
pub mod plan_args;
pub mod plan_file;
pub mod print_configs;
pub mod print_outcomes;
pub mod private_folder;
pub mod prune_host_runs;
pub mod read_stdin;
pub mod rekey_secrets;
pub mod release_node_locks;
pub mod report_file;
pub mod rollout_args;
pub mod run_command;
pub mod secret_update;
pub mod selection_args;
pub mod settings;
pub mod show_host_run;
pub mod show_module;
pub mod stop_signals;
pub mod test_modules;
mod untaken;
pub mod validate_workspace;
pub mod workspace_comparison;

pub use selection_args::SelectionArgs;
pub use settings::Settings;

use crate::ui::{self, ExitKind, OutputFormat};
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
