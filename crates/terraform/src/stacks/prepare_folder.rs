//! Prepares the folder of a stack for Terraform: runs `init`, and creates the workspace.

use super::init::InitRequirements;
use super::terraform_session::{TerraformFailure, TerraformSession, merge_problems};
use super::terraform_stack::TerraformPurpose;
use crate::driver::{WorkspaceChoice, secret_names, terraform_errors};

impl TerraformSession<'_> {
    /// Runs `init` if it is needed, or with `upgrades` in any case. Creates the workspace if it does not exist.
    ///
    /// # Errors
    /// A variable file is missing, or Terraform failed.
    pub(super) fn prepare(
        &self,
        purpose: TerraformPurpose,
        upgrades: bool,
    ) -> Result<InitRequirements, TerraformFailure> {
        let missing = self.stack.missing_variable_files(self.environment);
        if !missing.is_empty() {
            return Err(merge_problems(self.stack, "cannot be planned", missing));
        }
        let settings = self.stack.inputs.backend.iter().filter_map(|entry| entry.split_once('='));
        for (_, value) in settings.filter(|(name, value)| secret_names::is_sensitive_setting(name, value)) {
            self.environment.redactor.add(value.trim());
        }
        let needs = InitRequirements::read(self.stack)?;
        if upgrades || !needs.are_met(self.stack) {
            self.initialise_with_workspace(purpose, &needs, upgrades)?;
        }
        Ok(needs)
    }

    /// True if the user asks for the newest modules and providers.
    pub(super) fn wants_upgrade(&self) -> bool {
        let mut variables = self.stack.inputs.environment.iter();
        let is_asked = |words: &Option<String>| words.as_ref().is_some_and(|words| words.contains("-upgrade"));
        self.environment.upgrades || variables.any(|(name, [words, _])| name == "TF_CLI_ARGS_init" && is_asked(words))
    }

    /// Runs `init` because Terraform has asked for it.
    pub(super) fn initialise_again(&self, purpose: TerraformPurpose) -> Result<(), TerraformFailure> {
        self.initialise_with_workspace(purpose, &InitRequirements::read(self.stack)?, false)
    }

    /// Runs `init` if it is needed, and creates no workspace. Returns false if that of the stack does not exist.
    pub(super) fn initialise_if_needed(&self, purpose: TerraformPurpose) -> Result<bool, TerraformFailure> {
        let needs = InitRequirements::read(self.stack)?;
        Ok(needs.are_met(self.stack) || self.initialise(purpose, &needs, false)?)
    }

    fn initialise_with_workspace(
        &self,
        purpose: TerraformPurpose,
        needs: &InitRequirements,
        upgrades: bool,
    ) -> Result<(), TerraformFailure> {
        self.initialise(purpose, needs, upgrades)?;
        let workspace = self.stack.stack.workspace.as_str();
        if !matches!(workspace, "" | "default") {
            // Terraform refuses to select a workspace while `TF_WORKSPACE` is set.
            let at = self.working_folder(purpose).with_workspace(WorkspaceChoice::Code);
            self.run_checked(&at, &["workspace", "select", "-or-create", workspace])?;
        }
        Ok(needs.remember(self.stack)?)
    }

    /// Runs `init`. Returns false if the workspace of the stack does not exist.
    fn initialise(
        &self,
        purpose: TerraformPurpose,
        needs: &InitRequirements,
        upgrades: bool,
    ) -> Result<bool, TerraformFailure> {
        let _locks = needs.lock(self.environment, self.stack)?;
        let (plugins, data) = (&self.environment.plugins, self.stack.data_folder());
        let cache = plugins.lend(&self.stack.folder, &data)?.to_str().map(str::to_owned);
        let mut at = self.working_folder(purpose);
        at.inputs.environment.push(("TF_PLUGIN_CACHE_DIR".to_owned(), [cache, None]));
        let mut words = vec!["init", "-input=false", "-no-color"];
        words.extend(upgrades.then_some("-upgrade"));
        let (mut may_reconfigure, mut has_workspace) = (InitRequirements::has_same_state(self.stack), true);
        let ended = loop {
            let ended = self.run(&at, &words)?;
            let stderr = String::from_utf8_lossy(&ended.stderr);
            if ended.is_success() || ended.interrupted {
                break ended;
            } else if may_reconfigure && terraform_errors::needs_reconfigure(&stderr) {
                may_reconfigure = false;
                words.push("-reconfigure");
            } else if let Some(other) = at.without_missing_workspace(&stderr) {
                (at, has_workspace) = (other, false);
            } else {
                break ended;
            }
        };
        plugins.take_back(&self.stack.folder, &data)?;
        if ended.is_success() && !ended.interrupted { Ok(has_workspace) } else { Err(self.to_failure("init", &ended)) }
    }
}
