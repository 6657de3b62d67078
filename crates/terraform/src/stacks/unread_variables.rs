//! Refuses to plan a stack whose variable files have a slip. Terraform would take the default in place of the value.

use super::TerraformSession;
use super::secret_variables::{list_variable_files, read_final_values};
use crate::hcl::{self, HclVariable};
use crate::layer::unread_files::check_own_variable_files;
use serde_json::Value;
use std::path::Path;
use suil_base::core::file::normalize_path;
use suil_base::core::{Problem, Result, file, nearest::is_misspelling, problem::ProblemKind};

impl TerraformSession<'_> {
    /// `plan` is the JSON of a plan.
    pub(super) fn check_unread_variables(&self, plan: &Value) -> Result<()> {
        if let Some(layer) = &self.stack.layer {
            return check_own_variable_files(&*(self.environment.layers.begin)()?, layer);
        }

        let Some(declared) = plan.pointer("/configuration/root_module/variables").and_then(Value::as_object) else {
            return Ok(());
        };
        // Terraform has read these files, so one that suil cannot parse is no reason to stop.
        let files = list_variable_files(&self.stack.folder, &self.stack.inputs.variables);
        let given = read_final_values(&self.environment.root, &files).unwrap_or_default();

        let has_its_default = |name: &&String| {
            let value = plan.get("variables").and_then(|variables| variables.get(name)?.get("value"));
            let default = declared.get(*name).and_then(|block| block.get("default"));
            given.iter().all(|variable| variable.name != **name)
                && value.filter(|value| !value.is_null()) == default.filter(|value| !value.is_null())
        };

        let mut problems = Vec::new();
        for HclVariable { name, place, .. } in given.iter().filter(|one| !declared.contains_key(&one.name)) {
            let Some(meant) = declared.keys().filter(has_its_default).find(|other| is_misspelling(name, other)) else {
                continue;
            };

            let is_shared = !normalize_path(&self.environment.root.join(place.path())).starts_with(&self.stack.folder);
            if is_shared && self.stack.neighbours.iter().any(|folder| is_declared_in(folder, name)) {
                continue;
            }

            let what = format!("{} has no variable `{name}`, so `{meant}` would keep its default", self.stack.title);
            let help = format!("did you mean `{meant}`? If not, set `{meant}` as well");
            problems.push(Problem::new(what).at(*place).help(help).kind(ProblemKind::Refused));
        }
        if problems.is_empty() { Ok(()) } else { Err(problems) }
    }
}

/// Any code that has the name in quotes counts, which also covers JSON.
pub(super) fn is_declared_in(folder: &Path, name: &str) -> bool {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    let mut code = entries.filter(|entry| entry.file_name().to_str().is_some_and(hcl::is_code));
    code.any(|entry| file::read_text(&entry.path()).is_ok_and(|text| text.contains(&format!("\"{name}\""))))
}
