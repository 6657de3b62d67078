//! Finds the edits that a user has made since a plan. Files that Terraform wrote are no edits.

use super::init::InitRequirements;
use super::input_files::{FileDigests, InputPlaces, list_differences};
use super::plan_files::PlanMetadata;
use super::terraform_session::TerraformSession;
use crate::layer::is_terraform_input;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use suil_base::core::{Problem, digest, problem::ProblemKind};

/// The use of the files that are compared with a plan.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum FileUse {
    /// The plan file is applied. A layer must be rendered.
    SavedPlan,
    /// It is not decided yet. The output folder of a layer does not count, since it changes with the outputs that its
    /// templates read. Nor do the files that other stacks have generated.
    Undecided,
    /// The same for a new plan, which would contain each edit. A file of the user counts even if it changed while the Terraform
    /// of another stack ran.
    NewPlan,
}

impl TerraformSession<'_> {
    /// Returns the problem if a user has changed an input since the plan.
    ///
    /// # Errors
    /// A file cannot be read.
    pub(super) fn find_edit(&self, metadata: &PlanMetadata, usage: FileUse) -> Result<Option<Problem>, Problem> {
        if metadata
            .settings
            .as_ref()
            .is_some_and(|planned| *planned != self.digest_settings(&metadata.ephemeral_variables))
        {
            return Ok(Some(self.edit_problem().note("its `env`, its `var_files` or its workspace has changed")));
        }
        if usage == FileUse::SavedPlan || self.stack.layer.is_none() {
            return self.compare_files(&self.input_places(), metadata.files.as_ref(), metadata, usage);
        }
        let sources = self.source_places().zip(metadata.sources.as_ref());
        sources.map_or(Ok(None), |(places, planned)| self.compare_files(&places, Some(planned), metadata, usage))
    }

    /// The digest of the settings that decide the values of a plan. A plan file contains all variables but the ephemeral ones.
    /// The digest needs no key: `env` is committed in plain text, and the digest lies only beside that plan file.
    pub(super) fn digest_settings(&self, ephemeral_variables: &BTreeSet<String>) -> String {
        let (inputs, root) = (&self.stack.inputs, self.stack.root(self.environment));
        let is_in_plan =
            |name: &str| name.strip_prefix("TF_VAR_").is_some_and(|variable| !ephemeral_variables.contains(variable));

        let variables = inputs.environment.iter().filter(|(name, _)| is_in_plan(name));
        let variables: Vec<_> = variables.map(|(name, [reading, _])| (name, reading)).collect();
        let files: Vec<_> =
            inputs.variables.iter().map(|file| file.strip_prefix(root).unwrap_or(file).to_string_lossy()).collect();
        digest::sha256(serde_json::json!([variables, files, self.stack.stack.workspace]).to_string().as_bytes())
    }

    /// Terraform reports code that cannot be read, and then there is no plan.
    pub(super) fn list_ephemeral_variables(&self) -> BTreeSet<String> {
        if self.stack.inputs.environment.is_empty() {
            return BTreeSet::new();
        }
        InitRequirements::read(self.stack).map(|needs| needs.ephemeral_variables).unwrap_or_default()
    }

    fn edit_problem(&self) -> Problem {
        let problem = Problem::new(format!("the files of {} changed after it was planned", self.stack.title));
        problem.help("plan it again").kind(ProblemKind::Refused)
    }

    /// Reads the sources of a layer. `None` for other stacks.
    ///
    /// # Errors
    /// A file cannot be read.
    pub(super) fn read_sources(&self) -> Result<Option<FileDigests>, Problem> {
        self.source_places().map(|places| Ok(places.read()?.files)).transpose()
    }

    fn compare_files(
        &self,
        places: &InputPlaces,
        planned: Option<&FileDigests>,
        metadata: &PlanMetadata,
        usage: FileUse,
    ) -> Result<Option<Problem>, Problem> {
        let mut now = places.read()?;
        if now.digest == metadata.tree || Some(&now.files) == planned {
            return Ok(None);
        }
        let problem = self.edit_problem();
        // The plans of older versions list no files.
        let Some(planned) = planned else { return Ok(Some(problem)) };
        let find = |now: &FileDigests| {
            let writes = self.read_known_writes();
            let is_edit = |path: &&str| {
                let digest = now.get(*path);
                let is_written = digest.is_none() && metadata.generated.contains(*path)
                    || metadata
                        .written
                        .get(*path)
                        .is_some_and(|file| digest.is_none() || digest == file.before.as_ref())
                    || match usage == FileUse::NewPlan
                        && planned.contains_key(*path)
                        && !metadata.generated.contains(*path)
                    {
                        true => writes.has_own(path, digest),
                        false => writes.has(path, digest),
                    };
                (places.is_code(path) || !is_written)
                    && (usage == FileUse::SavedPlan || !writes.has_target(path, digest))
            };
            list_differences(planned, now).into_iter().find(is_edit).map(str::to_owned)
        };
        if find(&now.files).is_some() {
            // Another Terraform may have completed a file and its record since the first look.
            now = places.read()?;
        }
        Ok(find(&now.files).map(|path| problem.note(format!("`{path}` has changed"))))
    }

    pub(super) fn input_places(&self) -> InputPlaces {
        InputPlaces {
            root: self.stack.root(self.environment).to_owned(),
            parts: self.stack.parts.clone(),
            foreign: self.stack.foreign.clone(),
            variables: self.stack.inputs.variables.clone(),
        }
    }

    /// The base of a layer, the code and variables of its levels, and its inputs outside the output folder.
    fn source_places(&self) -> Option<InputPlaces> {
        let layer = self.stack.layer.as_ref().filter(|_| self.stack.removed_source.is_none())?;
        let options = &self.environment.layers.options;
        let mut levels = vec![layer.root.join(&options.stacks), layer.stack.clone(), layer.path.clone()];
        levels.extend(layer.subenvironment(options).into_iter().chain([layer.environment(options)]));
        let mut places = self.input_places();
        places.parts.retain(|part| !part.starts_with(&self.stack.folder));
        places.parts.push(layer.stack.join(&options.base));
        places.parts.extend(levels.iter().flat_map(|level| list_level_files(level)));
        places.foreign.insert(self.stack.folder.clone());
        Some(places)
    }
}

/// The files of code and variables directly in a folder, and the templates for them.
fn list_level_files(folder: &Path) -> impl Iterator<Item = PathBuf> {
    let is_source = |name: &str| !name.starts_with('.') && is_terraform_input(name.trim_end_matches(".jinja"));
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    entries.filter(move |entry| is_source(&entry.file_name().to_string_lossy())).map(|entry| entry.path())
}
