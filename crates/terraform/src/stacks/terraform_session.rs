//! Runs Terraform for one stack: prepares, plans and applies it. Each step starts the program once.

use super::apply_log::{ApplyLog, OUTPUTS, ProvisionerKeys};
use super::folder_overlay::FolderOverlay;
use super::init::InitRequirements;
use super::lost_inputs::lacks_remote_outputs;
use super::restore_removed::LOGS;
use super::second_plan::PlanValues;
use super::stack_hook::has_hooks;
use super::state_version::StateHeader;
use super::terraform_stack::TerraformPurpose;
use super::{PlanSummary, StackEnvironment, StateLockTimeout, TerraformStack};
use crate::driver::{
    SecretSource, WorkingFolder, empty_if_missing, list_narrowing_arguments,
    terraform_command::{TerraformCommand, TerraformCommandResult, TerraformObserver},
    terraform_errors,
};
use crate::graph::{Graph, find_state_file};
use crate::layer::{self, ResolverNotes, StateRead};
use crate::store::PlanOptions;
use serde_json::Value;
use std::collections::BTreeSet;
use std::ffi::{OsStr, OsString};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use suil_base::core::{Problem, Problems, file_tree, problem::ProblemKind, shell};

/// The longest output of a step that is kept, in bytes, such as the text of a plan.
const TEXT: usize = 256 * 1024;
/// The longest error output of a step that is kept, in bytes.
const ERROR: usize = 64 * 1024;
/// The step that changes resources.
pub const APPLY: &str = "apply";
/// The largest plan as JSON, in bytes.
const JSON: usize = 512 * 1024 * 1024;
/// The JSON of a plan without changes, if nothing needs Terraform's own.
const NO_CHANGES: &str = r#"{"format_version":"1.2","resource_changes":[],"output_changes":{},"applyable":false}"#;
/// The largest number of lines of a warning.
const WARNING_LINES: usize = 8;

/// Why a step failed.
#[derive(Clone, Debug)]
pub struct TerraformFailure {
    pub problem: Box<Problem>,
    /// Terraform's output, with secrets redacted.
    pub text: String,
    /// True if the problem shows only the first errors of `text`.
    pub is_shortened: bool,
    pub interrupted: bool,
    /// True if Terraform is still running, and suil no longer waits for it.
    pub left: bool,
    /// The log of an apply that had begun, with secrets redacted.
    pub log: Option<String>,
    /// The file with the state that this apply could not save.
    pub unsaved: Option<PathBuf>,
}

impl TerraformFailure {
    /// A failure whose text includes the help. A pull request shows only the text.
    pub fn with_help(problem: Problem) -> TerraformFailure {
        let help = problem.help.as_ref().map(|help| format!("\nhelp: {help}")).unwrap_or_default();
        let failure = TerraformFailure::from(problem);
        TerraformFailure { text: failure.text + &help, ..failure }
    }
}

impl From<Problem> for TerraformFailure {
    fn from(problem: Problem) -> TerraformFailure {
        let lines: Vec<&str> = problem.notes.iter().map(|note| note.text.as_str()).collect();
        let text = [vec![problem.what.as_str()], lines].concat().join("\n");
        let interrupted = problem.kind == ProblemKind::Interrupted;
        TerraformFailure {
            problem: problem.into(),
            text,
            is_shortened: false,
            interrupted,
            left: false,
            log: None,
            unsaved: None,
        }
    }
}

/// A new plan.
#[derive(Default)]
pub struct TerraformPlan {
    pub summary: PlanSummary,
    /// The text for users, with secrets redacted.
    pub text: String,
    /// The result of `terraform show -json`. It contains secrets.
    pub shown: Value,
    /// The same with secrets redacted.
    pub redacted: Value,
    /// The state from which it was made, if that is known.
    pub(super) state: Option<StateHeader>,
    /// True if an apply would change something, according to Terraform's exit code.
    pub differs: bool,
    /// Terraform's warnings.
    pub warnings: Problems,
    /// True if OpenTofu has encrypted the plan file.
    pub is_encrypted: bool,
}

impl TerraformPlan {
    pub(super) fn values(&self) -> PlanValues<'_> {
        PlanValues { json: &self.shown, redacted: &self.redacted }
    }
}

/// The inputs of one plan.
#[derive(Clone, Copy)]
pub(super) struct PlanRequest<'a> {
    pub purpose: TerraformPurpose,
    /// The plan is written to this file.
    pub file: &'a Path,
    pub options: &'a PlanOptions,
    /// False if the workspace does not exist. Then the plan uses an empty local state, and its file cannot be applied.
    pub has_workspace: bool,
}

/// A Terraform session in the folder of one stack.
pub struct TerraformSession<'a> {
    pub environment: &'a StackEnvironment,
    pub graph: &'a Graph,
    pub stack: &'a TerraformStack,
    /// A private folder for the output of this run's programs.
    pub logs: &'a Path,
    pub watch: &'a (dyn TerraformObserver + Sync),
}

impl TerraformSession<'_> {
    /// The folder for the output of a run's programs.
    pub fn logs(environment: &StackEnvironment, run: &str) -> PathBuf {
        environment.work_folder().join("logs").join(run)
    }

    /// Renders the stack if it is a layer.
    pub fn render(&self) -> Result<(), TerraformFailure> {
        self.render_with_reads(BTreeSet::new()).0
    }

    pub(super) fn render_and_list_reads(&self) -> Result<Vec<StateRead>, TerraformFailure> {
        let (rendered, reads) = self.render_with_reads(BTreeSet::new());
        rendered.map(|()| reads)
    }

    /// The same as if the states lacked the `removed` outputs, given by stack and name. Returns also the values that the
    /// templates looked for in states.
    pub(super) fn render_with_reads(
        &self,
        removed: BTreeSet<(String, String)>,
    ) -> (Result<(), TerraformFailure>, Vec<StateRead>) {
        let notes = Arc::new(ResolverNotes::without_outputs(removed));
        (self.render_with_notes(&notes), notes.list_state_reads())
    }

    fn render_with_notes(&self, notes: &Arc<ResolverNotes>) -> Result<(), TerraformFailure> {
        let Some(layer) = &self.stack.layer else { return Ok(()) };
        let told = |problems| merge_problems(self.stack, "cannot be rendered", problems);
        let context = (self.environment.layers.begin)().map_err(told)?;
        let refused = match &self.stack.removed_source {
            None => layer::render_layer_with_notes(&context, layer, notes).map_err(told)?.refused,
            Some(removed_source) => {
                let old = Arc::new(context.of_revision(removed_source.revision.clone()).strict());
                let rendered = layer::render_layer_into(&old, layer, &self.stack.folder);
                rendered.map_err(|problems| told(file_tree::note_revision(problems, removed_source.revision.name())))?
            }
        };
        match refused.is_empty() {
            true => Ok(()),
            false => Err(merge_problems(self.stack, "is rendered to code that Terraform rejects", refused)),
        }
    }

    /// The folder, data, workspace and settings for a start.
    pub(super) fn working_folder(&self, purpose: TerraformPurpose) -> WorkingFolder {
        let mut at = self.stack.working_folder(purpose);
        // Without variable files, the code need not be read.
        if (!at.inputs.variables.is_empty() || at.inputs.secrets.is_some())
            && let Ok(needs) = InitRequirements::read(self.stack)
        {
            at.inputs.needs_variables = needs.needs_variables;
            at.inputs.has_ephemeral = !needs.ephemeral_variables.is_empty();
        }
        at
    }

    /// The reasons why a plan with these options does not cover the whole stack.
    pub(super) fn list_partial(&self, purpose: TerraformPurpose, options: &PlanOptions) -> Vec<String> {
        let mut reasons = options.to_arguments();
        reasons.retain(|argument| !argument.starts_with("-replace="));
        let own = self.stack.working_folder(purpose).inputs.environment;
        for (name, inherited) in &self.environment.plan_variables {
            let value = own.iter().find(|(own, _)| own == name).map_or(inherited, |(_, [reading, _])| reading);
            let arguments = list_narrowing_arguments(value.as_deref().unwrap_or_default());
            reasons.extend(arguments.iter().map(|argument| format!("{argument} in {name}")));
        }
        reasons.extend(self.find_state_of_earlier_job().map(|_| "an unsaved state is not pushed yet".to_owned()));
        reasons.iter().map(|reason| self.environment.redactor.redact_text(reason)).collect()
    }

    /// Makes a plan in the folder of the stack, or in a changed copy of it.
    ///
    /// # Errors
    /// Terraform failed, or its JSON is not a plan.
    pub(super) fn plan(
        &self,
        copy: Option<&FolderOverlay>,
        request: PlanRequest<'_>,
    ) -> Result<TerraformPlan, TerraformFailure> {
        let PlanRequest { purpose, file, options, has_workspace } = request;
        let own_copy = (copy.is_none() && !has_workspace).then(|| self.copy_folder()).transpose()?;
        let at = match copy.or(own_copy.as_ref()) {
            Some(copy) if !has_workspace => self.use_empty_backend(copy, purpose)?,
            Some(copy) => self.working_folder(purpose).with_path(&copy.folder),
            None => self.working_folder(purpose),
        };
        let mut arguments = self.stack.plan_arguments(self.environment, purpose, file);
        arguments.extend(options.to_arguments().into_iter().map(OsString::from));
        let mut ended = self.run(&at, &arguments)?;
        if ended.code == 1 && ended.needs_init() {
            self.initialise_again(purpose)?;
            ended = self.run(&at, &arguments)?;
        }

        // Without a refresh, Terraform takes the outputs of other stacks from its own state.
        let errors = String::from_utf8_lossy(&ended.stderr);
        let skips_refresh = purpose == TerraformPurpose::Destroy && ended.code == 1 && lacks_remote_outputs(&errors);
        if skips_refresh {
            arguments.push("-refresh=false".into());
            ended = self.run(&at, &arguments)?;
        }

        if !matches!(ended.code, 0 | 2) || ended.left || ended.interrupted {
            let reads_states =
                InitRequirements::read(self.stack).is_ok_and(|needs| needs.far || !needs.states.is_empty());
            if reads_states && !ended.interrupted {
                // Terraform saves the part of the plan that it has made, and its errors may quote secrets of other states.
                self.learn_secrets_of_plan(&at, file);
            }
            return Err(self.to_failure("plan", &ended));
        }
        let stdout = String::from_utf8_lossy(&ended.stdout);
        let unchanged = terraform_errors::find_no_changes(&stdout).filter(|_| ended.code == 0);
        let (mut shown, text) = match unchanged.filter(|text| !self.needs_json(text, purpose)) {
            Some(text) => (serde_json::from_str(NO_CHANGES).unwrap_or_default(), text),
            None => (self.show(&at, file)?, stdout.as_ref()),
        };
        if let Some(copy) = copy.or(own_copy.as_ref()) {
            copy.restore_paths(&mut shown);
        }

        if purpose == TerraformPurpose::Plan {
            let checked = self.check_unread_variables(&shown);
            checked.map_err(|problems| merge_problems(self.stack, "has variables that are never read", problems))?;
        }
        if purpose == TerraformPurpose::Plan && ended.code == 2 {
            self.check_ciphertexts(&shown).map_err(TerraformFailure::with_help)?;
        }

        let mut redacted = shown.clone();
        self.environment.redactor.redact_plan(&mut redacted);
        let summary = PlanSummary::read(&redacted)
            .map_err(|problem| Problem { what: format!("{}: {}", self.stack.title, problem.what), ..problem })?;
        let text = self.redacted_text(text.as_bytes());
        Ok(TerraformPlan {
            summary,
            warnings: self
                .list_warnings(&text)
                .into_iter()
                .chain(skips_refresh.then(|| self.lost_inputs_warning("apply")))
                .chain(self.warn_of_hidden_values(&shown))
                .chain(self.warn_of_unmarked_secrets(&shown))
                .collect(),
            text: trim_plan_text(&text).to_owned(),
            redacted,
            state: self.read_planned_state(&at, file, ended.code == 2),
            shown,
            differs: ended.code == 2,
            is_encrypted: is_encrypted(file),
        })
    }

    /// True if a plan without changes is converted to JSON, which starts all providers once more. Only the JSON has
    /// the version of the program, and says which values in a warning are secret.
    fn needs_json(&self, text: &str, purpose: TerraformPurpose) -> bool {
        self.environment.needs_plan_json
            || purpose == TerraformPurpose::Drift
            || !self.stack.stack.tool_version.is_empty()
            || text.contains("Warning: ")
            || has_hooks(&self.environment.root)
    }

    /// Converts a plan file to JSON, and learns the secrets of the states that it reads.
    fn show(&self, at: &WorkingFolder, file: &Path) -> Result<Value, TerraformFailure> {
        let shown =
            self.run_checked(at, &["show".as_ref(), "-json".as_ref(), "-no-color".as_ref(), file.as_os_str()])?;
        let value = serde_json::from_slice(&shown).map_err(|e| {
            Problem::new(format!("{}: the output of `terraform show` is not JSON: {e}", self.stack.title))
        })?;
        self.learn_secrets_of_states(&value, file);
        self.learn_former_secrets(&value);
        Ok(value)
    }

    /// Learns the secrets in a plan file, since provisioners and errors may print them. Returns its JSON, which contains them.
    pub(super) fn learn_secrets_of_plan(&self, at: &WorkingFolder, file: &Path) -> Value {
        if !file.metadata().is_ok_and(|found| found.len() > 0) {
            return Value::Null;
        }

        // If this fails, so does the command that uses the file.
        let plan = self.show(at, file).unwrap_or_default();
        self.environment.redactor.redact_plan(&mut plan.clone());
        plan
    }

    /// Returns the result of `terraform output -json`, which contains secrets.
    pub fn read_outputs(&self) -> Result<Vec<u8>, TerraformFailure> {
        let at = self.working_folder(TerraformPurpose::Plan);
        self.initialise_if_needed(TerraformPurpose::Plan)?;
        if !self.has_workspace(&at)? {
            return Ok(b"{}".to_vec());
        }

        // An output may repeat a secret without being marked as sensitive.
        at.inputs.secrets.as_ref().map(SecretSource::open).transpose()?;
        self.run_checked(&at, &["output", "-json", "-no-color"])
    }

    /// True if there is a state, even an empty one.
    pub fn has_state(&self, purpose: TerraformPurpose) -> Result<bool, TerraformFailure> {
        Ok(!self.pull_state(&self.working_folder(purpose))?.is_empty())
    }

    /// Reads the state without creating a workspace. The result is empty if there is no state.
    pub fn read_state(&self) -> Result<Vec<u8>, TerraformFailure> {
        let purpose = TerraformPurpose::Drift;
        if self.stack.removed_source.is_none() {
            if let Some(state) = self.read_local_state() {
                return Ok(state);
            }
            match self.render().and_then(|()| self.initialise_if_needed(purpose)) {
                Ok(true) => {}
                Ok(false) => return Ok(Vec::new()),
                // The backend alone is enough, if only the code is broken or a module is missing.
                Err(failure) => {
                    let place = self.state_place().filter(|_| !failure.interrupted);
                    let state = place.and_then(|place| self.read_former_state(&place, purpose).ok());
                    return state.filter(|state| !state.is_empty()).ok_or(failure);
                }
            }
        }
        self.pull_state(&self.working_folder(purpose))
    }

    /// Reads the state from the backend. The result is empty if the backend has no state.
    pub(super) fn pull_state(&self, at: &WorkingFolder) -> Result<Vec<u8>, TerraformFailure> {
        if !self.stack.tool.has_workspace(at) {
            return Ok(Vec::new());
        }
        self.run_checked(at, &["state", "pull"]).map(empty_if_missing)
    }

    /// Reads the state from a local file without `init`, which would fail if a module is missing. `None` if Terraform
    /// is needed to read it, for example because it is encrypted.
    pub(super) fn read_local_state(&self) -> Option<Vec<u8>> {
        match std::fs::read(self.find_local_state()?) {
            Ok(state) => {
                let value: Value = serde_json::from_slice(&state).ok()?;
                value.get("resources").is_some_and(Value::is_array).then_some(state)
            }
            Err(e) => (e.kind() == std::io::ErrorKind::NotFound).then(Vec::new),
        }
    }

    fn find_local_state(&self) -> Option<PathBuf> {
        let is_known = self.stack.stack.state.is_some() && self.stack.removed_source.is_none();
        find_state_file(&self.environment.root, &self.state_place().filter(|_| is_known)?.uri)
    }

    /// Terraform writes a local state for all users to read. A group that may write the state keeps its access.
    fn close_local_state(&self) {
        let Some(state) = self.find_local_state() else { return };

        for path in [state.with_added_extension("backup"), state] {
            let Ok(mode) = path.metadata().map(|found| found.mode()) else { continue };
            let kept = if mode & 0o020 == 0 { 0o700 } else { 0o770 };
            // The state may belong to another member of that group.
            let _ = std::fs::set_permissions(&path, std::fs::Permissions::from_mode(mode & kept));
        }
    }

    /// Applies the plan in `file`, and returns Terraform's output. Without changes, the values of the outputs are left out,
    /// since suil has not learned the secrets of such a plan.
    ///
    /// # Errors
    /// Terraform failed, was interrupted, or is still running without suil.
    pub(super) fn apply(&self, file: &Path, has_changes: bool) -> Result<String, TerraformFailure> {
        let wait = StateLockTimeout::to_argument(self.environment.state_patience.apply);
        let words = [APPLY, "-input=false", "-no-color"].map(OsString::from);
        let words: Vec<OsString> = words.into_iter().chain(wait).chain([file.into()]).collect();
        let progress = ApplyLog::new(self.watch, &self.environment.redactor);
        let block = self.block_errored_file()?;
        let observer: &dyn TerraformObserver = if has_changes { &progress } else { self.watch };
        let mut ended = self.start(&self.working_folder(TerraformPurpose::Apply), &words, observer)?;
        if self.stack.layer.is_some() || self.stack.inputs.secrets.is_some() {
            self.close_local_state();
        }
        if ended.left {
            std::mem::forget(block);
        }
        if let Some(errors) = self.save_printed_state()? {
            ended.stderr = errors.into_bytes();
        }
        let mut log =
            self.redacted_text(ProvisionerKeys::filter_text(&String::from_utf8_lossy(&ended.stdout)).as_bytes());
        log.truncate(log.find(&format!("\n{OUTPUTS}\n")).filter(|_| !has_changes).unwrap_or(log.len()));
        progress.finish(&log);
        if ended.is_success() {
            return Ok(log);
        }
        let mut failure = self.to_failure(APPLY, &ended);
        let own = self.unsaved_state_path();
        // The file of a removed stack is still in the temporary copy of the tree.
        let is_in_copy = self.stack.removed_source.is_some()
            && self.stack.folder.join(own.file_name().unwrap_or_default()).is_file();
        if is_in_copy {
            let (name, place) = (own.file_name().unwrap_or_default().display(), self.environment.relative_path(&own));
            *failure.problem = failure.problem.note(format!("`{name}` was moved to `{place}`"));
        }
        if let Err(unsaved) = self.check_state_is_saved() {
            failure.problem.notes.extend(unsaved.notes);
            failure.problem.help = unsaved.help;
        }
        failure.unsaved = (is_in_copy || own.is_file()).then_some(own);
        Err(TerraformFailure { log: Some(log), ..failure })
    }

    /// The warnings in the output of a plan or an apply.
    pub(super) fn list_warnings(&self, text: &str) -> Problems {
        let warnings = terraform_errors::extract_warnings(text, WARNING_LINES).into_iter().filter_map(|lines| {
            // suil itself says that a plan is partial.
            let (first, rest) = lines.split_first().filter(|(first, _)| !terraform_errors::is_about_targets(first))?;
            let warning = Problem::warning(format!("{}: Terraform warns: {first}", self.stack.title));
            Some(rest.iter().fold(warning, |warning, line| warning.note(*line)))
        });
        warnings.collect()
    }

    /// Starts Terraform once, and returns its output. It must succeed.
    pub(super) fn run_checked(
        &self,
        at: &WorkingFolder,
        words: &[impl AsRef<OsStr>],
    ) -> Result<Vec<u8>, TerraformFailure> {
        let ended = self.run(at, words)?;
        if ended.is_success() && !ended.interrupted {
            Ok(ended.stdout)
        } else {
            Err(self.to_failure(to_command(words), &ended))
        }
    }

    /// Starts Terraform once.
    pub(super) fn run(
        &self,
        at: &WorkingFolder,
        words: &[impl AsRef<OsStr>],
    ) -> Result<TerraformCommandResult, TerraformFailure> {
        self.start(at, words, self.watch)
    }

    fn start(
        &self,
        at: &WorkingFolder,
        words: &[impl AsRef<OsStr>],
        observer: &dyn TerraformObserver,
    ) -> Result<TerraformCommandResult, TerraformFailure> {
        let command = to_command(words);
        // Output for programs is not shown as progress.
        let is_json = matches!(command, "show" | "state" | "output");
        let observer = if is_json { &() } else { observer };
        let errors = self.printed_state_path().filter(|_| command == APPLY);
        if let Some(removed_source) = &self.stack.removed_source {
            let link = removed_source.copy.join(LOGS);
            match std::os::unix::fs::symlink(self.logs, &link) {
                Err(e) if e.kind() != std::io::ErrorKind::AlreadyExists => {
                    return Err(Problem::io("link", &link, &e).into());
                }
                _ => {}
            }
        }
        let name = log_name(self.stack, command);
        let job = TerraformCommand {
            arguments: words.iter().map(|word| word.as_ref().to_owned()).collect(),
            environment: Vec::new(),
            logs: self.logs,
            name: &name,
            limits: (if is_json { JSON } else { TEXT }, ERROR),
            errors: errors.as_deref(),
            precious: command == APPLY,
            patience: self.environment.patience,
        };
        let started = self.stack.tool.start(at, &job, &self.environment.cancellation, observer);
        Ok(started.map_err(|problem| match problem.help {
            // A secret that cannot be decrypted has a place, and its own help.
            Some(_) if problem.place.is_some() => problem,
            Some(_) if self.stack.tool == self.environment.tofu => {
                problem.help("install OpenTofu, or set SUIL_TOFU_BIN")
            }
            Some(_) => problem.help("install Terraform, or set SUIL_TERRAFORM_BIN or STACKS_TERRAFORM_PATH"),
            None => problem,
        })?)
    }

    fn redacted_text(&self, bytes: &[u8]) -> String {
        self.environment.redactor.redact_text(&terraform_errors::remove_colours(&String::from_utf8_lossy(bytes)))
    }

    pub(super) fn to_failure(&self, step: &str, ended: &TerraformCommandResult) -> TerraformFailure {
        let program = self.stack.tool.program.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let text = self.redacted_text(&ended.stderr);
        let text = if text.trim().is_empty() { self.redacted_text(&ended.stdout) } else { text };
        let title = &self.stack.title;
        let mut problem = match (ended.left, ended.interrupted) {
            (true, _) => Problem::new(format!("{title}: `{program} {step}` is still running")),
            (_, true) => Problem::new(format!("{title}: `{program} {step}` was interrupted")),
            _ => Problem::new(format!("{title}: `{program} {step}` failed")),
        };
        problem = layer::error_lines::from_terraform(text.as_bytes()).into_iter().fold(problem, Problem::note);
        if step == APPLY && terraform_errors::is_stale_plan(&text) {
            problem = problem.help(format!("plan it again: `{}`", self.stack.plan_command));
        }
        if let Some(id) = terraform_errors::find_lock_id(&text) {
            let at = self.stack.working_folder(TerraformPurpose::Apply);
            let unlock = self.stack.tool.format_command(&at, &format!("force-unlock {}", shell::quote(id)));
            problem =
                problem.help(format!("wait for the Terraform that holds the lock; if it has ended, run `{unlock}`"));
        }
        if terraform_errors::needs_reconfigure(&text) || terraform_errors::needs_migration(&text) {
            let [copy, keep] =
                ["init -migrate-state", "init -reconfigure"].map(|words| self.stack.format_terraform_command(words));
            problem =
                Problem::new(format!("{}: its backend has changed since the last `terraform init`", self.stack.title));
            problem = match terraform_errors::needs_migration(&text) {
                true => problem.help(format!("its state is still a local file; move it with `{copy}`")),
                false => problem
                    .note("Terraform says: Backend configuration changed")
                    .help(format!("move the state with `{copy}`; if it must not be moved, run `{keep}`")),
            };
        }
        if terraform_errors::lacks_exclude(&text) {
            problem =
                problem.help("only OpenTofu has `-exclude`; with Terraform, name the other resources with `--target`");
        }
        if ended.left {
            problem = problem.help("when it has ended, continue with `suil infra resume`");
        }
        if ended.interrupted || ended.left {
            problem = problem.kind(ProblemKind::Interrupted);
        }
        let is_shortened = layer::error_lines::is_shortened(&text);
        TerraformFailure { text, is_shortened, interrupted: ended.interrupted, left: ended.left, ..problem.into() }
    }
}

/// True for a plan file that is JSON with encrypted data. Other plan files are zip archives.
fn is_encrypted(file: &Path) -> bool {
    let mut start = [0; 16];
    let read = std::fs::File::open(file).and_then(|mut file| std::io::Read::read_exact(&mut file, &mut start));
    read.is_ok() && start.starts_with(b"{\"meta\"")
}

fn to_command(words: &[impl AsRef<OsStr>]) -> &str {
    words.first().and_then(|word| word.as_ref().to_str()).unwrap_or_default()
}

/// The name of the output files for a step of a stack.
pub fn log_name(stack: &TerraformStack, step: &str) -> String {
    format!("{}.{step}", stack.slug())
}

/// The text of a plan without the part about the saved file.
fn trim_plan_text(text: &str) -> &str {
    let end = text.find("\nSaved the plan to: ").unwrap_or(text.len());
    let text = text.get(..end).unwrap_or(text).trim_end();
    text.trim_end_matches(|c: char| c == '─' || c.is_whitespace())
}

/// Combines several problems of one stack.
pub(super) fn merge_problems(stack: &TerraformStack, what: &str, problems: Vec<Problem>) -> TerraformFailure {
    if let [one] = problems.as_slice() {
        return TerraformFailure::from(one.clone());
    }
    let mut problem = Problem::new(format!("{} {what}", stack.title));
    for one in &problems {
        problem = match one.place {
            Some(place) => problem.note_at(one.what.clone(), place),
            None => problem.note(one.what.clone()),
        };
    }
    let text = problems.iter().map(|one| one.what.clone()).collect::<Vec<_>>().join("\n");
    TerraformFailure { text, ..problem.into() }
}
