//! Finds a value for one instance or one run that loses against a variable file.
//!
//! Terraform's order is: `TF_VAR_NAME`, the files that it loads by itself, `TF_CLI_ARGS`, and then the `var_files` that suil passes. suil
//! never changes that order, since live values would change with it.

use super::TerraformSession;
use super::secret_variables::{list_variable_files, read_final_values};
use super::unread_variables::is_declared_in;
use crate::driver::{VariableArgument, list_variable_arguments};
use crate::hcl::{self, HclVariable};
use crate::layer::envelope::has_ciphertext;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use suil_base::core::file::normalize_path;
use suil_base::core::{FileId, JsonValue, Place, Problem, Problems, problem::ProblemKind};

/// For whom a value is meant.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ValueScope {
    Common,
    Instance,
    Run,
    /// An exported variable is Terraform's usual way to give a default, so it may be meant to lose.
    Shell,
}

struct Assignment {
    value: JsonValue,
    scope: ValueScope,
    /// For messages.
    source: String,
    /// `None` unless it is in a file.
    place: Option<Place>,
}

/// By variable, the weakest first.
#[derive(Default)]
struct Assignments(BTreeMap<String, Vec<Assignment>>);

impl TerraformSession<'_> {
    /// Returns the warnings.
    ///
    /// # Errors
    /// A value for this instance or this run would not be used (refused).
    pub(super) fn check_beaten_values(&self) -> Result<Problems, Problems> {
        let mut problems = Problems::new();
        for (name, assignments) in &self.list_assignments().0 {
            let Some((winner, losers)) = assignments.split_last() else { continue };
            let loser = losers.iter().rev().find(|loser| is_beaten(loser, winner));
            if let Some(loser) = loser.filter(|_| is_declared_in(&self.stack.folder, name)) {
                problems.push(self.explain_beaten_value(name, loser, winner));
            }
        }

        let (warnings, refusals): (Problems, Problems) =
            problems.into_iter().partition(|one| one.kind == ProblemKind::Warning);
        if refusals.is_empty() { Ok(warnings) } else { Err(refusals) }
    }

    /// The variables of the stack whose values come from the shell, as JSON.
    pub(super) fn list_given_values(&self) -> BTreeMap<String, String> {
        let find_value = |(name, assignments): (String, Vec<Assignment>)| {
            let winner = assignments.last().filter(|one| matches!(one.scope, ValueScope::Run | ValueScope::Shell))?;
            is_declared_in(&self.stack.folder, &name).then(|| (name, winner.value.to_json()))
        };
        self.list_assignments().0.into_iter().filter_map(find_value).collect()
    }

    fn explain_beaten_value(&self, name: &str, loser: &Assignment, winner: &Assignment) -> Problem {
        let what =
            format!("{}: {} overrides the value of `{name}` from {}", self.stack.title, winner.source, loser.source);
        let help = match (loser.scope, loser.place) {
            (ValueScope::Instance, Some(_)) => {
                "list the common file first in `var_files`, or remove one of the two values"
            }
            _ => "change the value in that file, or remove one of the two values",
        };
        let kind = if loser.scope == ValueScope::Shell { ProblemKind::Warning } else { ProblemKind::Refused };
        Problem { place: winner.place, ..Problem::new(what).help(help).kind(kind) }
    }

    fn list_assignments(&self) -> Assignments {
        let (stack, root) = (self.stack, self.stack.root(self.environment));
        let config = &stack.stack.config;
        let choose_scope = |setting: &str| match config.instance_settings.contains(setting) {
            true => ValueScope::Instance,
            false => ValueScope::Common,
        };

        let mut assignments = Assignments::default();
        for (name, value) in self.environment.shell_variables.iter().filter(|(name, _)| !config.env.contains_key(*name))
        {
            assignments.add_text(name.trim_start_matches("TF_VAR_"), value, ValueScope::Shell, format!("${name}"));
        }
        for (name, values) in &config.env {
            if let Some((variable, value)) = name.strip_prefix("TF_VAR_").zip(values.plan.as_ref()) {
                assignments.add_text(variable, value, choose_scope(name), format!("`{name}` in `env`"));
            }
        }

        let find_arguments = |(name, inherited): &(&'static str, Option<String>)| match config.env.get(*name) {
            Some(values) => Some((*name, values.plan.clone()?, choose_scope(name))),
            None => Some((*name, inherited.clone()?, ValueScope::Run)),
        };
        // Terraform puts the arguments for the command before those for all commands.
        let arguments = Vec::from_iter(self.environment.plan_variables.iter().rev().filter_map(find_arguments));
        if assignments.0.is_empty() && arguments.is_empty() && config.instance_settings.is_empty() {
            return assignments;
        }

        for path in list_variable_files(&stack.folder, &[]) {
            assignments.add_file(root, path, ValueScope::Common);
        }
        for (name, text, scope) in arguments {
            for argument in list_variable_arguments(&text) {
                match argument {
                    VariableArgument::Value(variable, value) => {
                        assignments.add_text(&variable, &value, scope, name.to_owned())
                    }
                    VariableArgument::File(path) => assignments.add_file(root, stack.folder.join(path), scope),
                }
            }
        }
        for file in &config.var_files {
            assignments.add_file(root, stack.folder.join(file), choose_scope(file));
        }

        assignments.let_secrets_win();
        assignments
    }
}

impl Assignments {
    fn add_text(&mut self, variable: &str, text: &str, scope: ValueScope, source: String) {
        let assignment = Assignment { value: JsonValue::Str(text.to_owned()), scope, source, place: None };
        self.0.entry(variable.to_owned()).or_default().push(assignment);
    }

    /// Terraform reports a file that cannot be read.
    fn add_file(&mut self, root: &Path, path: PathBuf, scope: ValueScope) {
        for HclVariable { name, value, place } in read_final_values(root, &[normalize_path(&path)]).unwrap_or_default()
        {
            let source = format!("`{}`", place.path().display());
            self.0.entry(name).or_default().push(Assignment { value, scope, source, place: Some(place) });
        }
    }

    /// suil passes the decrypted values of the stack's files last.
    fn let_secrets_win(&mut self) {
        for assignments in self.0.values_mut() {
            let last_file = assignments.iter().rposition(|one| one.place.is_some() && one.scope != ValueScope::Run);
            if let Some(at) =
                last_file.filter(|at| assignments.get(*at).is_some_and(|one| has_ciphertext(&one.value.to_json())))
            {
                let secret = assignments.remove(at);
                assignments.push(secret);
            }
        }
    }
}

fn is_beaten(loser: &Assignment, winner: &Assignment) -> bool {
    let is_meant_to_lose = match loser.scope {
        ValueScope::Common => true,
        // One file of an instance may override another one.
        ValueScope::Instance => winner.scope == ValueScope::Run || winner.scope == loser.scope && loser.place.is_some(),
        ValueScope::Run | ValueScope::Shell => winner.scope == ValueScope::Run,
    };
    !is_meant_to_lose && normalize_value(&loser.value) != normalize_value(&winner.value)
}

/// Terraform converts between a text and the number, list or object that it spells.
fn normalize_value(value: &JsonValue) -> JsonValue {
    let JsonValue::Str(text) = value else { return value.clone() };
    let parsed = hcl::read_variables(FileId::new("", format!("value = {text}\n"))).ok().and_then(|mut all| all.pop());
    parsed.map_or_else(|| value.clone(), |variable| variable.value)
}
