//! Prepares the folder of a stack for Terraform: runs `init`, and finds or creates the workspace.

use super::folder_overlay::FolderOverlay;
use super::init::InitRequirements;
use super::terraform_session::{TerraformFailure, TerraformSession, merge_problems};
use super::terraform_stack::TerraformPurpose;
use crate::driver::{
    DEFAULT_WORKSPACE, StoredBackend, WorkingFolder, WorkspaceChoice, lacks_workspace, parse_workspaces, secret_names,
    terraform_errors,
};
use crate::graph::Stack;
use suil_base::core::{Problem, file};

/// An initialised folder.
pub(super) struct PreparedFolder {
    pub needs: InitRequirements,
    /// False if the backend does not have the workspace of the stack. Terraform would create it, even for a plan.
    pub has_workspace: bool,
}

impl TerraformSession<'_> {
    /// Runs `init` if it is needed, or with `upgrades` in any case.
    pub(super) fn prepare(
        &self,
        purpose: TerraformPurpose,
        upgrades: bool,
    ) -> Result<PreparedFolder, TerraformFailure> {
        let missing = self.stack.missing_variable_files(self.environment);
        if !missing.is_empty() {
            return Err(merge_problems(self.stack, "cannot be planned", missing));
        }
        let settings = self.stack.inputs.backend.iter().filter_map(|entry| entry.split_once('='));
        for (_, value) in settings.filter(|(name, value)| secret_names::is_sensitive_setting(name, value)) {
            self.environment.redactor.add(value.trim());
        }
        let needs = InitRequirements::read(self.stack)?;
        let is_initialised = !upgrades && needs.are_met(self.stack);
        let has_workspace = (is_initialised || self.initialise(purpose, &needs, upgrades)?)
            && self.has_workspace(&self.working_folder(purpose))?;
        // HCP Terraform can only plan in an existing workspace, and a local workspace is just an empty folder.
        let has_workspace = has_workspace || purpose != TerraformPurpose::Drift && !self.has_remote_workspaces();
        if has_workspace && !is_initialised {
            self.select_workspace(purpose, &needs)?;
        }
        Ok(PreparedFolder { needs, has_workspace })
    }

    /// True if the user asks for the newest modules and providers.
    pub(super) fn wants_upgrade(&self) -> bool {
        let mut variables = self.stack.inputs.environment.iter();
        let is_asked = |words: &Option<String>| words.as_ref().is_some_and(|words| words.contains("-upgrade"));
        self.environment.upgrades || variables.any(|(name, [words, _])| name == "TF_CLI_ARGS_init" && is_asked(words))
    }

    /// Runs `init` because Terraform has asked for it.
    pub(super) fn initialise_again(&self, purpose: TerraformPurpose) -> Result<(), TerraformFailure> {
        let needs = InitRequirements::read(self.stack)?;
        self.initialise(purpose, &needs, false)?;
        match self.has_workspace(&self.working_folder(purpose))? {
            true => self.select_workspace(purpose, &needs),
            false => Ok(()),
        }
    }

    /// Runs `init` if it is needed, and creates no workspace. Returns false if `init` has found the workspace missing.
    pub(super) fn initialise_if_needed(&self, purpose: TerraformPurpose) -> Result<bool, TerraformFailure> {
        let needs = InitRequirements::read(self.stack)?;
        if needs.are_met(self.stack) {
            return Ok(true);
        }
        let has_workspace = self.initialise(purpose, &needs, false)?;
        if self.working_folder(purpose).named_workspace().is_none() {
            needs.remember(self.stack)?;
        }
        Ok(has_workspace)
    }

    /// Selects the workspace of the stack, creates it if it is missing, and records that the folder is ready.
    pub(super) fn select_workspace(
        &self,
        purpose: TerraformPurpose,
        needs: &InitRequirements,
    ) -> Result<(), TerraformFailure> {
        let at = self.working_folder(purpose);
        let workspace = if self.has_remote_workspaces() {
            self.stack.stack.choose_workspace(&at.inputs)
        } else {
            self.stack.stack.workspace.clone()
        };
        if !matches!(workspace.as_str(), "" | DEFAULT_WORKSPACE) {
            // Terraform refuses to select a workspace while `TF_WORKSPACE` is set.
            self.run_checked(
                &at.with_workspace(WorkspaceChoice::Code),
                &["workspace", "select", "-or-create", &workspace],
            )?;
        }
        Ok(needs.remember(self.stack)?)
    }

    /// True if the backend keeps each workspace as a state in remote storage, such as S3.
    fn has_remote_workspaces(&self) -> bool {
        let kind = self.stack.stack.backend.as_ref().map(|backend| backend.kind.as_str());
        !matches!(kind, None | Some("local" | "cloud" | "remote"))
    }

    /// False if a backend in remote storage does not have the workspace of `at`.
    pub(super) fn has_workspace(&self, at: &WorkingFolder) -> Result<bool, TerraformFailure> {
        match at.named_workspace().filter(|_| self.has_remote_workspaces()) {
            Some(name) => Ok(!lacks_workspace(&self.list_workspaces(at)?, name)),
            None => Ok(true),
        }
    }

    /// The workspaces in the backend of an initialised folder; empty if it has none, or does not let the user list them.
    pub(super) fn list_workspaces(&self, at: &WorkingFolder) -> Result<Vec<String>, TerraformFailure> {
        if !self.has_remote_workspaces()
            && let Some(state) =
                StoredBackend::find_local_state(&at.clone().with_workspace(WorkspaceChoice::Named("any".to_owned())))
        {
            let folders = state.ancestors().nth(2).and_then(|all| all.read_dir().ok()).into_iter().flatten().flatten();
            let used = folders.filter(|folder| folder.path().join("terraform.tfstate").exists());
            let mut names: Vec<String> = used.filter_map(|folder| folder.file_name().into_string().ok()).collect();
            names.sort();
            return Ok(names);
        }
        let ended = self.run(at, &["workspace", "list"])?;
        if ended.interrupted {
            return Err(self.to_failure("workspace list", &ended));
        }
        Ok(if ended.is_success() { parse_workspaces(&ended.stdout) } else { Vec::new() })
    }

    /// Gives a copy of the code a local backend without states, so that a plan does not create the missing workspace.
    pub(super) fn use_empty_backend(
        &self,
        copy: &FolderOverlay,
        purpose: TerraformPurpose,
    ) -> Result<WorkingFolder, Problem> {
        let data = copy.folder.join(".suil-data");
        file::ensure_private_folder(&data)?;
        for name in ["modules", "providers"] {
            let (installed, link) = (self.stack.data_folder().join(name), data.join(name));
            if installed.exists() {
                std::os::unix::fs::symlink(installed, &link).map_err(|e| Problem::io("link", &link, &e))?;
            }
        }
        // Override files are read in the order of their names.
        FolderOverlay::put(&copy.folder, "zzz_suil_backend_override.tf.json", &StoredBackend::write_empty(&data)?)?;
        Ok(WorkingFolder { data, ..self.working_folder(purpose).with_path(&copy.folder) })
    }

    /// Runs `init`. Returns false if it has found the workspace of the stack missing.
    fn initialise(
        &self,
        purpose: TerraformPurpose,
        needs: &InitRequirements,
        upgrades: bool,
    ) -> Result<bool, TerraformFailure> {
        let _locks = needs.lock(self.environment, self.stack)?;
        let (plugins, data) = (&self.environment.plugins, self.stack.data_folder());
        let cache = plugins.lend(&self.stack.folder, &data)?.to_str().map(str::to_owned);
        let mut own = self.working_folder(purpose);
        own.inputs.environment.push(("TF_PLUGIN_CACHE_DIR".to_owned(), [cache, None]));
        // The user may have no access to the state of `default`, so the own workspace is tried next.
        let mut fallback = (self.has_remote_workspaces() && own.named_workspace().is_some()).then(|| own.clone());
        let mut at = if fallback.is_some() { own.in_default_workspace() } else { own };
        let mut words = vec!["init", "-input=false", "-no-color"];
        words.extend(upgrades.then_some("-upgrade"));
        words.extend(self.stack.has_removed_backend_config().then_some("-reconfigure"));

        let mut has_workspace = true;
        let ended = loop {
            let ended = self.run(&at, &words)?;
            let stderr = String::from_utf8_lossy(&ended.stderr);
            if ended.is_success() || ended.interrupted {
                break ended;
            } else if terraform_errors::needs_reconfigure(&stderr)
                && !words.contains(&"-reconfigure")
                && self.may_reconfigure(&at)
            {
                words.push("-reconfigure");
            } else if let Some(own) = fallback.take_if(|_| terraform_errors::is_state_unreadable(&stderr)) {
                at = own;
            } else if let Some(other) = at.without_missing_workspace(&stderr) {
                (at, has_workspace) = (other, false);
            } else {
                break ended;
            }
        };
        plugins.take_back(&self.stack.folder, &data)?;
        if !ended.is_success() || ended.interrupted {
            return Err(self.to_failure("init", &ended));
        }

        self.stack.remember_backend_config()?;
        Ok(has_workspace)
    }

    /// True if `init` may forget its earlier backend: the state is in the same place, git also shows where it was, or the folder
    /// is a copy of another stack.
    fn may_reconfigure(&self, at: &WorkingFolder) -> bool {
        if InitRequirements::has_same_state(self.stack) || self.environment.plan_options.new_state {
            return true;
        }
        let others = self.graph.stacks.iter().filter(|other| other.path != self.stack.stack.path);
        let mut known = others
            .filter_map(Stack::state_place)
            .chain(self.list_places_in_git().into_iter().map(|former| former.place));
        StoredBackend::read(at).is_some_and(|earlier| known.any(|place| earlier.is_at(&place.kind, &place.settings)))
    }
}
