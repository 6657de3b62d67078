//! Reads a state from a place that the code of the stack no longer names.

use crate::driver::{CommandInputs, StoredBackend, WorkingFolder, WorkspaceChoice, terraform_errors};
use crate::graph::{Stack, find_state_file, is_visible_setting, stack_key};
use crate::layer;
use crate::stacks::managed_resources::{ManagedResources, may_manage};
use crate::stacks::rules::{TaskOrder, TaskResult};
use crate::stacks::schedule::{Concurrency, run_tasks};
use crate::stacks::state_version::StateHeader;
use crate::stacks::{TerraformFailure, TerraformPurpose, TerraformSession, TerraformStack};
use crate::store::StatePlace;
use parking_lot::Mutex;
use serde_json::{Map, Value, json};
use std::collections::BTreeSet;
use std::sync::Arc;
use suil_base::core::{Problem, file, problem::ProblemKind};

#[derive(Default)]
pub(super) struct OwnerSearch {
    pub owner: Option<String>,
    /// The stacks whose states cannot be read.
    pub unread: BTreeSet<String>,
}

impl TerraformSession<'_> {
    /// Searches the other stacks for which `is_candidate` is true for one that has a copy of a former state.
    pub(super) fn find_new_owner(
        &self,
        resources: &ManagedResources,
        purpose: TerraformPurpose,
        is_candidate: impl Fn(&Stack) -> bool,
    ) -> OwnerSearch {
        let kinds = resources.list_kinds();
        let may_own = |other: &&Stack| {
            other.key != self.stack.key()
                && is_candidate(other)
                && !other.external
                && TerraformStack::for_reading(self.environment, self.graph, other)
                    .ok()
                    .is_none_or(|stack| may_manage(&stack, &kinds))
        };
        let others: Vec<&Stack> = self.graph.stacks.iter().filter(may_own).collect();

        let search = Mutex::new(OwnerSearch::default());
        let compare = |at: usize| {
            let Some(other) = others.get(at) else { return TaskResult::Done };
            let state = other.state_place().and_then(|place| self.read_resources(&place, purpose).ok());

            let mut search = search.lock();
            match state {
                Some(state) if resources.was_copied_to(&state) => search.owner = Some(other.key.clone()),
                Some(_) => {}
                None => drop(search.unread.insert(other.key.clone())),
            }
            TaskResult::Done
        };

        let order = TaskOrder::new(vec![Vec::new(); others.len()]);
        let concurrency = Concurrency { parallel: self.graph.policy.max_parallel, barrier: false };
        run_tasks(
            &order,
            &BTreeSet::new(),
            concurrency,
            &|| self.environment.cancellation.is_requested(),
            &compare,
            &|_, _| {},
        );
        search.into_inner()
    }

    /// Reads the unread states of `search` again, with the settings and credentials of their own stacks, if these stacks may have
    /// taken over the state of `former_key`.
    ///
    /// # Errors
    /// One of them still cannot be read (refused).
    pub(super) fn read_possible_heirs(
        &self,
        search: &mut OwnerSearch,
        former_key: &str,
        resources: &ManagedResources,
    ) -> Result<(), Problem> {
        for other in self.graph.stacks.iter().filter(|other| search.unread.contains(&other.key)).collect::<Vec<_>>() {
            let stack = TerraformStack::for_reading(self.environment, self.graph, other)?;
            let session = TerraformSession { stack: &stack, ..*self };
            if !session.may_continue(former_key) {
                continue;
            }

            let state = session.read_state().map_err(|failure| {
                let what =
                    format!("{}: suil cannot check whether `{}` already has this state", self.stack.title, other.key);
                let problem = layer::error_lines::from_problem(&failure.problem)
                    .into_iter()
                    .fold(Problem::new(what), Problem::note);
                let push = self.stack.format_terraform_command("state push FILE");
                problem
                    .help(format!(
                        "repeat the command with access to that state; or check it yourself, and run `{push}`"
                    ))
                    .kind(ProblemKind::Refused)
            })?;

            search.unread.remove(&other.key);
            if resources.was_copied_to(&ManagedResources::read(&state)) {
                search.owner = Some(other.key.clone());
            }
        }
        Ok(())
    }

    /// True if the stack has the same folder as the stack `former_key`, or was added when that was removed.
    fn may_continue(&self, former_key: &str) -> bool {
        stack_key::split_key(former_key).0 == self.stack.stack.path
            || self.list_places_in_git().iter().any(|former| former.key == former_key)
    }

    /// Reads the resources at `place` once in a run, however many renamed stacks ask for them.
    pub(super) fn read_resources(
        &self,
        place: &StatePlace,
        purpose: TerraformPurpose,
    ) -> Result<Arc<ManagedResources>, TerraformFailure> {
        let lock = || self.environment.revisions.states.lock();
        if let Some(resources) = lock().get(&place.uri) {
            return Ok(resources.clone());
        }

        let resources = Arc::new(ManagedResources::read(&self.read_former_state(place, purpose)?));
        lock().insert(place.uri.clone(), resources.clone());
        Ok(resources)
    }

    /// Reads the state at `place`. A missing state is read as empty. If the backend type is unchanged, it uses the
    /// stack's current credentials.
    pub(in crate::stacks) fn read_former_state(
        &self,
        place: &StatePlace,
        purpose: TerraformPurpose,
    ) -> Result<Vec<u8>, TerraformFailure> {
        let Some(path) = find_state_file(&self.environment.root, &place.uri) else {
            return self.pull_former_state(place, purpose);
        };
        let state = match file::read(&path) {
            Err(e) if e.kind() == std::io::ErrorKind::NotFound => return Ok(Vec::new()),
            read => read.map_err(|e| Problem::io("read", &path, &e))?,
        };

        if layer::is_encrypted_state(&state) {
            let settings = [("path".to_owned(), path.display().to_string())].into();
            return self
                .pull_former_state(&StatePlace { settings, workspace: String::new(), ..place.clone() }, purpose);
        }
        if StateHeader::read(&state).is_none() {
            return Err(Problem::new(format!("`{}` is not a valid state", path.display())).into());
        }
        Ok(state)
    }

    fn pull_former_state(&self, place: &StatePlace, purpose: TerraformPurpose) -> Result<Vec<u8>, TerraformFailure> {
        let own = self.working_folder(purpose);
        let present = StoredBackend::read(&own).filter(|backend| backend.kind == place.kind);
        let config = replace_place(present.map(|backend| backend.config).unwrap_or_default(), place);
        let block =
            if place.kind == "cloud" { json!({"cloud": config}) } else { json!({"backend": {&place.kind: config}}) };

        file::ensure_private_folder(self.logs)?;
        let failed = |e: std::io::Error| Problem::io("write into", self.logs, &e);
        let folder = file::create_temporary_folder(self.logs, "state-").map_err(failed)?;
        let code = json!({"terraform": block}).to_string();
        file::create_new(&folder.path().join("backend.tf.json"), code.as_bytes(), 0o600).map_err(failed)?;
        let is_encrypted = layer::copy_encryption(&self.stack.folder, folder.path())?;

        let setting = |name: &str| place.settings.get(name).map(String::as_str);
        let workspace = WorkspaceChoice::for_backend(&place.workspace, Some(&place.kind), setting);
        let inputs = CommandInputs { backend: Vec::new(), needs_variables: is_encrypted, ..own.inputs };
        let at = WorkingFolder { inputs, ..WorkingFolder::new(folder.path()).with_workspace(workspace) };

        // Reading a state needs no provider.
        let ended = self.stack.tool.capture_init(&at, &["init", "-input=false", "-no-color", "-plugin-dir=."])?;
        let errors = String::from_utf8_lossy(&ended.stderr);
        if terraform_errors::is_missing_bucket(&errors) {
            return Ok(Vec::new());
        }
        if !ended.status.success() && !terraform_errors::lacks_providers(&ended.stderr) {
            let problem = Problem::new(format!("{}: the former backend cannot be opened", self.stack.title));
            let lines = terraform_errors::extract_error_lines(&self.environment.redactor.redact_text(&errors), 8);
            return Err(lines.into_iter().fold(problem, Problem::note).into());
        }

        // One session reads several states at once, so each needs its own folder for Terraform's output.
        let logs = folder.path().join("logs");
        let stack = TerraformStack { removed_source: None, ..self.stack.clone() };
        TerraformSession { logs: &logs, stack: &stack, ..*self }.pull_state(&at)
    }
}

/// Replaces the settings that identify a state by the settings of `place`, and drops empty settings.
fn replace_place(mut config: Map<String, Value>, place: &StatePlace) -> Map<String, Value> {
    for (name, value) in &mut config {
        if let Some(map) = value.as_object_mut() {
            map.retain(|key, value| !value.is_null() && !is_visible_setting(&format!("{name}.{key}")));
        }
    }
    config.retain(|name, value| !value.is_null() && *value != json!({}) && !is_visible_setting(name));
    for (name, value) in &place.settings {
        match name.split_once('.') {
            None => drop(config.insert(name.clone(), json!(value))),
            Some((map, key)) => {
                let map = config.entry(map).or_insert_with(|| json!({})).as_object_mut();
                map.into_iter().for_each(|map| drop(map.insert(key.to_owned(), json!(value))));
            }
        }
    }
    config
}
