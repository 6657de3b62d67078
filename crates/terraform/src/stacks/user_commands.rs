//! Prepares a stack for the Terraform commands that a user names.

use super::terraform_session::{TerraformFailure, TerraformSession};
use super::terraform_stack::TerraformPurpose;
use crate::driver::{DEFAULT_WORKSPACE, WorkingFolder, WorkspaceChoice, find_command};
use crate::store::Store;
use std::ffi::OsString;
use std::process::ExitStatus;
use suil_base::core::Problem;

/// The use that a Terraform command makes of the state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum StateAccess {
    /// It works without `init`.
    None,
    /// It needs the modules and providers, but no state.
    Code,
    /// It sets up the backend or its workspaces.
    Setup,
    Read,
    /// It changes the state, and creates no resources in it.
    Edit,
    Create,
}

impl StateAccess {
    /// The access of the command in Terraform's arguments. An unknown command may do anything.
    pub fn of(arguments: &[OsString]) -> StateAccess {
        let is_help =
            |word: &OsString| ["-help", "--help", "-h", "-version", "--version", "-v"].iter().any(|help| word == help);
        match find_command(arguments) {
            _ if arguments.iter().any(is_help) => StateAccess::None,
            ("" | "version" | "fmt" | "login" | "logout", _) => StateAccess::None,
            ("validate" | "get" | "test" | "modules" | "metadata", _) | ("workspace", "list" | "show") => {
                StateAccess::Code
            }
            ("providers", "lock" | "mirror") => StateAccess::Code,
            ("init" | "workspace", _) => StateAccess::Setup,
            ("plan" | "output" | "show" | "console" | "graph" | "providers", _) => StateAccess::Read,
            ("state", "list" | "show" | "pull" | "") => StateAccess::Read,
            ("state" | "taint" | "untaint" | "force-unlock" | "refresh" | "destroy", _) => StateAccess::Edit,
            _ => StateAccess::Create,
        }
    }

    /// True if the command needs the lock of its stack.
    pub fn needs_lock(self) -> bool {
        matches!(self, StateAccess::Setup | StateAccess::Edit | StateAccess::Create)
    }
}

impl TerraformSession<'_> {
    /// Renders and initialises the stack without creating its workspace. Returns the folder for commands on its state.
    pub fn open_state(&self) -> Result<WorkingFolder, TerraformFailure> {
        self.render_or_keep()?;
        self.initialise_if_needed(TerraformPurpose::Plan)?;
        Ok(self.working_folder(TerraformPurpose::Plan))
    }

    /// Checks that resources may be added to the state of an opened stack.
    ///
    /// # Errors
    /// The last apply is not saved, or the stack has lost its state and the user has not asked for a new one (refused).
    pub fn check_may_create(&self, store: &dyn Store) -> Result<(), TerraformFailure> {
        self.check_state_is_saved()?;
        match !self.environment.plan_options.new_state && self.lacks_state(TerraformPurpose::Plan)? {
            true => self.check_is_new(store, TerraformPurpose::Plan, None),
            false => Ok(()),
        }
    }

    /// The workspaces in the backend of the stack. `default` is included only if it has a state.
    pub fn list_used_workspaces(&self) -> Result<Vec<String>, TerraformFailure> {
        let mut names = self.list_workspaces(&self.open_state()?)?;
        names.retain(|name| name != DEFAULT_WORKSPACE);
        if !names.is_empty() && !self.lacks_state(TerraformPurpose::Plan)? {
            names.insert(0, DEFAULT_WORKSPACE.to_owned());
        }
        Ok(names)
    }

    /// Runs Terraform in suil's terminal, with the settings of the stack. Without `initialises`, no `init` runs before it.
    ///
    /// # Errors
    /// The stack cannot be prepared, or the command would create a state that must not be created.
    pub fn run_user_command(
        &self,
        store: &dyn Store,
        arguments: &[OsString],
        initialises: bool,
    ) -> Result<ExitStatus, TerraformFailure> {
        let (access, command) = (StateAccess::of(arguments), find_command(arguments));
        self.check_argument_ciphertexts(arguments)?;
        self.render()?;
        if initialises && access != StateAccess::None && command.0 != "init" {
            self.initialise_if_needed(TerraformPurpose::Plan)?;
        }
        let mut at = self.working_folder(TerraformPurpose::Plan);
        match access {
            StateAccess::Create => self.check_may_create(store)?,
            StateAccess::Edit if command == ("state", "push") => {}
            StateAccess::Read | StateAccess::Edit if !self.stack.tool.has_workspace(&at) => {
                let name = at.named_workspace().unwrap_or_default();
                let problem =
                    Problem::new(format!("{} has no state: the workspace `{name}` does not exist", self.stack.title));
                return Err(problem.help(format!("`{}` plans a new stack", self.stack.plan_command)).into());
            }
            // `init` would create the workspace, and `workspace` refuses to work while `TF_WORKSPACE` is set.
            StateAccess::Setup if at.workspace != WorkspaceChoice::User => at.workspace = WorkspaceChoice::Code,
            _ => {}
        }
        let status = self.stack.tool.run_in_terminal(&at, arguments)?;
        if !status.success() && access == StateAccess::Create {
            self.claim_errored_file()?;
        }
        Ok(status)
    }
}
