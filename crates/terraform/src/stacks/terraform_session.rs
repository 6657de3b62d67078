//! Runs Terraform for one stack: prepares, plans and applies it. Each step starts the program once.

use super::init::InitRequirements;
use super::restore_removed::LOGS;
use super::stack_hook::has_hooks;
use super::terraform_stack::TerraformPurpose;
use super::{PlanSummary, StackEnvironment, StateLockTimeout, TerraformStack};
use crate::driver::{
    UNSAVED_STATE, WorkingFolder, empty_if_missing,
    terraform_command::{TerraformCommand, TerraformCommandResult, TerraformObserver},
    terraform_errors,
};
use crate::graph::Graph;
use crate::layer::{self, ResolverNotes, StateRead};
use serde_json::Value;
use std::collections::BTreeSet;
use std::ffi::{OsStr, OsString};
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
    pub interrupted: bool,
    /// True if Terraform is still running, and suil no longer waits for it.
    pub left: bool,
}

impl From<Problem> for TerraformFailure {
    fn from(problem: Problem) -> TerraformFailure {
        let lines: Vec<&str> = problem.notes.iter().map(|note| note.text.as_str()).collect();
        let text = [vec![problem.what.as_str()], lines].concat().join("\n");
        let interrupted = problem.kind == ProblemKind::Interrupted;
        TerraformFailure { problem: problem.into(), text, interrupted, left: false }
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
    pub redacted: Vec<u8>,
    /// True if an apply would change something, according to Terraform's exit code.
    pub differs: bool,
    /// Terraform's warnings.
    pub warnings: Problems,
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
    ///
    /// # Errors
    /// It cannot be rendered.
    pub fn render(&self) -> Result<(), TerraformFailure> {
        self.render_with_reads(BTreeSet::new()).0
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
        if !at.inputs.variables.is_empty()
            && let Ok(needs) = InitRequirements::read(self.stack)
        {
            (at.inputs.needs_variables, at.inputs.has_ephemeral) = (needs.needs_variables, needs.has_ephemeral);
        }
        at
    }

    /// Makes a plan in `folder`, which is that of the stack or a copy of it, and writes it to `file`.
    ///
    /// # Errors
    /// Terraform failed, or its JSON is not a plan.
    pub(super) fn plan(
        &self,
        folder: &Path,
        purpose: TerraformPurpose,
        file: &Path,
    ) -> Result<TerraformPlan, TerraformFailure> {
        let at = self.working_folder(purpose).with_path(folder);
        let arguments = self.stack.plan_arguments(self.environment, purpose, file);
        let mut ended = self.run(&at, &arguments)?;
        if ended.code == 1 && ended.needs_init() {
            self.initialise_again(purpose)?;
            ended = self.run(&at, &arguments)?;
        }
        if !matches!(ended.code, 0 | 2) || ended.left || ended.interrupted {
            if !ended.interrupted {
                // Terraform saves the part of the plan that it has made, and its errors may quote secrets.
                self.learn_secrets_of_plan(&at, file);
            }
            return Err(self.to_failure("plan", &ended));
        }
        let stdout = String::from_utf8_lossy(&ended.stdout);
        let unchanged = terraform_errors::find_no_changes(&stdout).filter(|_| ended.code == 0);
        let (shown, text) = match unchanged.filter(|text| !self.needs_json(text, purpose)) {
            Some(text) => (serde_json::from_str(NO_CHANGES).unwrap_or_default(), text),
            None => (self.show(&at, file)?, stdout.as_ref()),
        };
        let mut redacted = shown.clone();
        self.environment.redactor.redact_plan(&mut redacted);
        let summary = PlanSummary::read(&redacted)
            .map_err(|problem| Problem { what: format!("{}: {}", self.stack.title, problem.what), ..problem })?;
        let text = self.redacted_text(text.as_bytes());
        Ok(TerraformPlan {
            summary,
            warnings: self.list_warnings(&text),
            text: trim_plan_text(&text).to_owned(),
            redacted: redacted.to_string().into_bytes(),
            shown,
            differs: ended.code == 2,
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
        Ok(value)
    }

    /// Learns the secrets in a plan file, if the stack reads states. Terraform hides all other secrets by itself.
    fn learn_secrets_of_plan(&self, at: &WorkingFolder, file: &Path) {
        let reads_states = InitRequirements::read(self.stack).is_ok_and(|needs| needs.far || !needs.states.is_empty());
        if reads_states && file.metadata().is_ok_and(|found| found.len() > 0) {
            // If this fails, so does the command that uses the file.
            let _ = self.show(at, file);
        }
    }

    /// Returns the result of `terraform output -json`, which contains secrets.
    ///
    /// # Errors
    /// Terraform failed.
    pub fn read_outputs(&self) -> Result<Vec<u8>, TerraformFailure> {
        let at = self.working_folder(TerraformPurpose::Plan);
        self.initialise_if_needed(TerraformPurpose::Plan)?;
        self.run_checked(&at, &["output", "-json", "-no-color"])
    }

    /// True if there is a state, even an empty one.
    ///
    /// # Errors
    /// Terraform failed.
    pub fn has_state(&self, purpose: TerraformPurpose) -> Result<bool, TerraformFailure> {
        Ok(!self.pull_state(&self.working_folder(purpose))?.is_empty())
    }

    /// Reads the state without creating a workspace. The result is empty if there is no state.
    ///
    /// # Errors
    /// The layer cannot be rendered, or Terraform failed.
    pub fn read_state(&self) -> Result<Vec<u8>, TerraformFailure> {
        let purpose = TerraformPurpose::Drift;
        if self.stack.removed_source.is_none() {
            if let Some(state) = self.read_local_state() {
                return Ok(state);
            }
            self.render()?;
            if !self.initialise_if_needed(purpose)? {
                return Ok(Vec::new());
            }
        }
        self.pull_state(&self.working_folder(purpose))
    }

    /// Checks that the backend has the results of the last apply.
    ///
    /// # Errors
    /// Terraform could not save them.
    pub fn check_state_is_saved(&self) -> Result<(), Problem> {
        // The folder of a removed stack is a temporary one; its files return to the tree.
        let at =
            self.stack.working_folder(TerraformPurpose::Apply).with_path(&self.stack.tree_folder(self.environment));
        let checked = self.stack.tool.check_state_is_saved(&at, &self.stack.title);
        checked.map_err(|problem| match &self.stack.removed_source {
            Some(removed) => problem.note(format!("first restore its code from commit {}", removed.revision.name())),
            None => problem,
        })
    }

    /// Reads the state from the backend. The result is empty if the backend has no state.
    pub(super) fn pull_state(&self, at: &WorkingFolder) -> Result<Vec<u8>, TerraformFailure> {
        self.run_checked(at, &["state", "pull"]).map(empty_if_missing)
    }

    /// Reads the state from a local file without `init`, which would fail if a module is missing. `None` if Terraform
    /// is needed to read it, for example because it is encrypted.
    fn read_local_state(&self) -> Option<Vec<u8>> {
        let path = self.environment.root.join(self.stack.stack.state.as_deref()?.strip_prefix("local://")?);
        match std::fs::read(&path) {
            Ok(state) => {
                let value: Value = serde_json::from_slice(&state).ok()?;
                value.get("resources").is_some_and(Value::is_array).then_some(state)
            }
            Err(e) => (e.kind() == std::io::ErrorKind::NotFound).then(Vec::new),
        }
    }

    /// Applies the plan in `file`, and returns Terraform's output.
    ///
    /// # Errors
    /// Terraform failed, was interrupted, or is still running without suil.
    pub(super) fn apply(&self, file: &Path) -> Result<String, TerraformFailure> {
        self.learn_secrets_of_plan(&self.working_folder(TerraformPurpose::Plan), file);
        let wait = StateLockTimeout::to_argument(self.environment.state_patience.apply);
        let words = [APPLY, "-input=false", "-no-color"].map(OsString::from);
        let words: Vec<OsString> = words.into_iter().chain(wait).chain([file.into()]).collect();
        let ended = self.run(&self.working_folder(TerraformPurpose::Apply), &words)?;
        match ended.is_success() {
            true => Ok(self.redacted_text(&ended.stdout)),
            false => Err(self.to_failure(APPLY, &ended)),
        }
    }

    /// The warnings in the output of a plan or an apply.
    pub(super) fn list_warnings(&self, text: &str) -> Problems {
        let warnings = terraform_errors::extract_warnings(text, WARNING_LINES).into_iter().filter_map(|lines| {
            let (first, rest) = lines.split_first()?;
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
        let command = to_command(words);
        // Output for programs is not shown as progress.
        let is_json = matches!(command, "show" | "state" | "output");
        let observer: &dyn TerraformObserver = if is_json { &() } else { self.watch };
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
            precious: command == APPLY,
            patience: self.environment.patience,
        };
        let started = self.stack.tool.start(at, &job, &self.environment.cancellation, observer);
        Ok(started.map_err(|problem| match problem.help {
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
            problem = problem.help(format!("plan it again: `{}`", self.stack.plan_command)).kind(ProblemKind::Refused);
        }
        if let Some(id) = terraform_errors::find_lock_id(&text) {
            let at = self.stack.working_folder(TerraformPurpose::Apply);
            let unlock = self.stack.tool.format_command(&at, &format!("force-unlock {}", shell::quote(id)));
            problem =
                problem.help(format!("wait for the Terraform that holds the lock; if it has ended, run `{unlock}`"));
        }
        if step == APPLY
            && let Err(unsaved) = self.check_state_is_saved()
        {
            problem.notes.extend(unsaved.notes);
            problem.help = unsaved.help;
        }
        // Terraform's message names a path in the temporary copy of the tree, which will be removed.
        if self.stack.removed_source.is_some() && self.stack.folder.join(UNSAVED_STATE).is_file() {
            let place = self.stack.tree_folder(self.environment).join(UNSAVED_STATE);
            problem =
                problem.note(format!("`{UNSAVED_STATE}` was moved to `{}`", self.environment.relative_path(&place)));
        }
        if ended.left {
            problem = problem.help("when it has ended, continue with `suil infra resume`");
        }
        if ended.interrupted || ended.left {
            problem = problem.kind(ProblemKind::Interrupted);
        }
        TerraformFailure { problem: problem.into(), text, interrupted: ended.interrupted, left: ended.left }
    }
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
    TerraformFailure { problem: problem.into(), text, interrupted: false, left: false }
}
