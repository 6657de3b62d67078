//! Runs Terraform for one stack: prepares, plans and applies it. Each step starts the program once.

use super::init::InitRequirements;
use super::restore_removed::LOGS;
use super::terraform_stack::TerraformPurpose;
use super::{PlanSummary, StackEnvironment, StateLockTimeout, TerraformStack, digest_inputs};
use crate::driver::{
    UNSAVED_STATE, WorkingFolder, WorkspaceChoice, empty_if_missing, hide_secret_settings, secret_names,
    terraform_command::{TerraformCommand, TerraformCommandResult, TerraformObserver},
    terraform_errors,
};
use crate::layer;
use serde_json::Value;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use suil_base::core::{Problem, file_tree, problem::ProblemKind};

/// The longest output of a step that is kept, in bytes, such as the text of a plan.
const TEXT: usize = 256 * 1024;
/// The longest error output of a step that is kept, in bytes.
const ERROR: usize = 64 * 1024;
/// The step that changes resources.
pub const APPLY: &str = "apply";
/// The largest plan as JSON, in bytes.
const JSON: usize = 512 * 1024 * 1024;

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
        let (text, interrupted) = (problem.what.clone(), problem.kind == ProblemKind::Interrupted);
        TerraformFailure { problem: problem.into(), text, interrupted, left: false }
    }
}

/// A new plan.
#[derive(Clone, Debug, Default)]
pub struct TerraformPlan {
    pub summary: PlanSummary,
    /// The text for users, with secrets redacted.
    pub text: String,
    /// The result of `terraform show -json`, with secrets redacted.
    pub shown: Value,
    /// True if an apply would change something, according to Terraform's exit code.
    pub differs: bool,
    /// The version of the program that made it.
    pub version: String,
}

/// One start of Terraform for a stack.
struct TerraformStep<'a> {
    /// The command, such as `plan`. Its log has the same name.
    name: &'a str,
    arguments: Vec<OsString>,
    purpose: TerraformPurpose,
    /// How many bytes of its output are kept.
    output_limit: usize,
    /// As [`TerraformCommand::precious`].
    precious: bool,
}

impl<'a> TerraformStep<'a> {
    fn new(name: &'a str, arguments: Vec<OsString>, purpose: TerraformPurpose) -> TerraformStep<'a> {
        TerraformStep { name, arguments, purpose, output_limit: TEXT, precious: false }
    }
}

/// A Terraform session in the folder of one stack.
pub struct TerraformSession<'a> {
    pub environment: &'a StackEnvironment,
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
        let Some(layer) = &self.stack.layer else { return Ok(()) };
        let told = |problems| merge_problems(self.stack, "cannot be rendered", problems);
        let context = Arc::new((self.environment.layers.begin)().map_err(told)?);
        let refused = match &self.stack.removed_source {
            None => layer::render_layer(&context, layer).map_err(told)?.refused,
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

    /// Prepares the folder for a plan: runs `init` if needed, and creates the workspace if it does not exist.
    ///
    /// # Errors
    /// A variable file is missing, or Terraform failed.
    pub fn prepare(&self, purpose: TerraformPurpose, again: bool) -> Result<InitRequirements, TerraformFailure> {
        let missing = self.stack.missing_variable_files(self.environment);
        if !missing.is_empty() {
            return Err(merge_problems(self.stack, "cannot be planned", missing));
        }
        for entry in self.stack.backend() {
            if let Some((_, value)) =
                entry.split_once('=').filter(|(name, value)| secret_names::is_sensitive_setting(name, value))
            {
                self.environment.redactor.add(value.trim());
            }
        }
        let needs = InitRequirements::read(self.stack)?;
        if !again && needs.are_met(self.stack) {
            return Ok(needs);
        }
        self.initialise(purpose, &needs)?;
        if !matches!(self.stack.stack.workspace.as_str(), "" | "default") {
            let mut words = ["workspace", "select", "-or-create"].map(OsString::from).to_vec();
            words.extend(self.early_variables(&needs));
            words.push((&self.stack.stack.workspace).into());
            // Terraform refuses to select a workspace while `TF_WORKSPACE` is set.
            let at = self.stack.working_folder(purpose).with_workspace(WorkspaceChoice::Code);
            let step = TerraformStep::new("workspace", words, purpose);
            let ended = self.run_step(&at, step)?;
            self.check_success("workspace", ended)?;
        }
        needs.remember(self.stack)?;
        Ok(needs)
    }

    /// Runs `init`. Returns false if the workspace of the stack does not exist.
    fn initialise(&self, purpose: TerraformPurpose, needs: &InitRequirements) -> Result<bool, TerraformFailure> {
        let _turn = needs.lock(self.environment, self.stack)?;
        let mut words = self.stack.init_arguments();
        words.extend(self.early_variables(needs));
        let _covers = hide_secret_settings(self.logs, &mut words)?;
        let at = self.stack.working_folder(purpose);
        let mut ended = self.run_step(&at, TerraformStep::new("init", words.clone(), purpose))?;
        let other = match ended.is_success() {
            true => None,
            false => at.without_missing_workspace(&String::from_utf8_lossy(&ended.stderr)),
        };
        if let Some(other) = &other {
            ended = self.run_step(other, TerraformStep::new("init", words, purpose))?;
        }
        self.check_success("init", ended)?;
        Ok(other.is_none())
    }

    /// Makes a plan and writes it to `file`.
    ///
    /// # Errors
    /// Terraform failed, or its JSON is not a plan.
    pub fn plan(&self, purpose: TerraformPurpose, file: &Path) -> Result<TerraformPlan, TerraformFailure> {
        let ended = self.start_plan(&self.stack.folder, purpose, file)?;
        let ended = match ended.code {
            1 if ended.needs_init() => {
                self.prepare(purpose, true)?;
                self.start_plan(&self.stack.folder, purpose, file)?
            }
            _ => ended,
        };
        self.read_plan(&self.stack.folder, ended, purpose, file)
    }

    /// Runs `plan` in `folder`, which is that of the stack or a copy of it.
    pub(super) fn start_plan(
        &self,
        folder: &Path,
        purpose: TerraformPurpose,
        file: &Path,
    ) -> Result<TerraformCommandResult, TerraformFailure> {
        let arguments = self.stack.plan_arguments(self.environment, purpose, file);
        let at = self.stack.working_folder(purpose).with_path(folder);
        self.run_step(&at, TerraformStep::new("plan", arguments, purpose))
    }

    /// Reads a plan that Terraform made in `folder`.
    pub(super) fn read_plan(
        &self,
        folder: &Path,
        ended: TerraformCommandResult,
        purpose: TerraformPurpose,
        file: &Path,
    ) -> Result<TerraformPlan, TerraformFailure> {
        if !matches!(ended.code, 0 | 2) || ended.left || ended.interrupted {
            return Err(self.to_failure("plan", &ended));
        }
        let words = ["show", "-json", "-no-color"].map(OsString::from);
        let words = words.into_iter().chain([file.into()]).collect();
        let at = self.stack.working_folder(purpose).with_path(folder);
        let shown =
            self.run_step(&at, TerraformStep { output_limit: JSON, ..TerraformStep::new("show", words, purpose) })?;
        if !shown.is_success() {
            return Err(self.to_failure("show", &shown));
        }
        let mut value: Value = serde_json::from_slice(&shown.stdout).map_err(|e| {
            Problem::new(format!("stack `{}`: the output of `terraform show` is not JSON: {e}", self.stack.key()))
        })?;
        self.environment.redactor.redact_plan(&mut value);
        let summary = PlanSummary::read(&value).map_err(|problem| Problem {
            what: format!("stack `{}`: {}", self.stack.key(), problem.what),
            ..problem
        })?;
        let text = self.redacted_text(&ended.stdout);
        let version = value.get("terraform_version").and_then(Value::as_str).unwrap_or_default().to_owned();
        Ok(TerraformPlan {
            version,
            summary,
            text: trim_plan_text(&text).to_owned(),
            shown: value,
            differs: ended.code == 2,
        })
    }

    /// True if there is a state, even an empty one.
    ///
    /// # Errors
    /// Terraform failed.
    pub fn has_state(&self, purpose: TerraformPurpose) -> Result<bool, TerraformFailure> {
        Ok(!self.pull_state(purpose)?.is_empty())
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
            let needs = InitRequirements::read(self.stack)?;
            if !needs.are_met(self.stack) && !self.initialise(purpose, &needs)? {
                return Ok(Vec::new());
            }
        }
        self.pull_state(purpose)
    }

    /// Checks that the backend has the results of the last apply.
    ///
    /// # Errors
    /// Terraform could not save them.
    pub fn check_state_is_saved(&self) -> Result<(), Problem> {
        // The folder of a removed stack is a temporary one; its files return to the tree.
        let at =
            self.stack.working_folder(TerraformPurpose::Apply).with_path(&self.stack.tree_folder(self.environment));
        let checked = self.stack.tool.check_state_is_saved(&at, &format!("stack `{}`", self.stack.key()));
        checked.map_err(|problem| match &self.stack.removed_source {
            Some(removed) => problem.note(format!("first restore its code from commit {}", removed.revision.name())),
            None => problem,
        })
    }

    /// The arguments for variable files, if the backend depends on variables. Only OpenTofu allows that, and Terraform
    /// does not know these arguments except for plans.
    fn early_variables(&self, needs: &InitRequirements) -> impl Iterator<Item = OsString> {
        self.stack.variable_arguments().filter(|_| needs.needs_variables)
    }

    /// Reads the state from the backend. The result is empty if the backend has no state.
    fn pull_state(&self, purpose: TerraformPurpose) -> Result<Vec<u8>, TerraformFailure> {
        let mut words = ["state", "pull"].map(OsString::from).to_vec();
        // Without variable files, the code need not be read.
        if !self.stack.variables.is_empty()
            && let Ok(needs) = InitRequirements::read(self.stack)
        {
            words.extend(self.early_variables(&needs));
        }
        let step = TerraformStep { output_limit: JSON, ..TerraformStep::new("state", words, purpose) };
        let pulled = self.run_step(&self.stack.working_folder(purpose), step)?;
        self.check_success("state", pulled).map(|pulled| empty_if_missing(pulled.stdout))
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

    /// Applies the plan in `file`.
    ///
    /// # Errors
    /// Terraform failed, was interrupted, or is still running without suil.
    pub fn apply(&self, file: &Path) -> Result<String, TerraformFailure> {
        let wait = StateLockTimeout::to_argument(self.environment.state_patience.apply);
        let words = [APPLY, "-input=false", "-no-color"].map(OsString::from);
        let words = words.into_iter().chain(wait).chain([file.into()]).collect();
        let purpose = TerraformPurpose::Apply;
        let step = TerraformStep { precious: true, ..TerraformStep::new(APPLY, words, purpose) };
        let ended = self.run_step(&self.stack.working_folder(purpose), step)?;
        match ended.is_success() {
            true => Ok(self.redacted_text(&ended.stdout)),
            false => Err(self.to_failure(APPLY, &ended)),
        }
    }

    /// The digest of the files from which its plan is made.
    ///
    /// # Errors
    /// One cannot be read.
    pub fn digest_inputs(&self) -> Result<String, Problem> {
        digest_inputs(self.stack.root(self.environment), &self.stack.parts, &self.stack.foreign)
    }

    fn check_success(
        &self,
        name: &str,
        ended: TerraformCommandResult,
    ) -> Result<TerraformCommandResult, TerraformFailure> {
        if ended.is_success() && !ended.interrupted { Ok(ended) } else { Err(self.to_failure(name, &ended)) }
    }

    /// Starts Terraform once.
    fn run_step(&self, at: &WorkingFolder, step: TerraformStep) -> Result<TerraformCommandResult, TerraformFailure> {
        // Output for programs is not shown as progress.
        let observer: &dyn TerraformObserver = if matches!(step.name, "show" | "state") { &() } else { self.watch };
        if let Some(removed_source) = &self.stack.removed_source {
            let link = removed_source.copy.join(LOGS);
            match std::os::unix::fs::symlink(self.logs, &link) {
                Err(e) if e.kind() != std::io::ErrorKind::AlreadyExists => {
                    return Err(Problem::io("link", &link, &e).into());
                }
                _ => {}
            }
        }
        let name = log_name(self.stack, step.name);
        let job = TerraformCommand {
            arguments: step.arguments,
            environment: self.stack.environment(self.environment, step.purpose),
            logs: self.logs,
            name: &name,
            limits: (step.output_limit, ERROR),
            precious: step.precious,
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
        let key = self.stack.key();
        let mut problem = match (ended.left, ended.interrupted) {
            (true, _) => Problem::new(format!("stack `{key}`: `{program} {step}` is still running")),
            (_, true) => Problem::new(format!("stack `{key}`: `{program} {step}` was interrupted")),
            _ => Problem::new(format!("stack `{key}`: `{program} {step}` failed")),
        };
        problem = layer::error_lines::from_terraform(text.as_bytes()).into_iter().fold(problem, Problem::note);
        if step == APPLY && terraform_errors::is_stale_plan(&text) {
            problem =
                problem.help(format!("plan it again: `suil infra plan --stacks {key}`")).kind(ProblemKind::Refused);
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
fn merge_problems(stack: &TerraformStack, what: &str, problems: Vec<Problem>) -> TerraformFailure {
    let key = stack.key();
    if let [one] = problems.as_slice() {
        return TerraformFailure::from(one.clone());
    }
    let mut problem = Problem::new(format!("stack `{key}` {what}"));
    for one in &problems {
        problem = match one.place {
            Some(place) => problem.note_at(one.what.clone(), place),
            None => problem.note(one.what.clone()),
        };
    }
    let text = problems.iter().map(|one| one.what.clone()).collect::<Vec<_>>().join("\n");
    TerraformFailure { problem: problem.into(), text, interrupted: false, left: false }
}
