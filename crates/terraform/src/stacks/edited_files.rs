//! Finds the edits that a user has made since a plan. Files that Terraform wrote are no edits.

use super::input_files::{FileDigests, InputPlaces, list_differences};
use super::plan_files::PlanMetadata;
use super::terraform_session::TerraformSession;
use crate::layer::is_terraform_input;
use std::path::{Path, PathBuf};
use suil_base::core::{Problem, problem::ProblemKind};

impl TerraformSession<'_> {
    /// Returns the problem if the plan file was made from other files than today's. A layer must be rendered.
    ///
    /// # Errors
    /// A file cannot be read.
    pub(super) fn find_edit(&self, metadata: &PlanMetadata) -> Result<Option<Problem>, Problem> {
        self.compare_files(&self.input_places(), metadata.files.as_ref(), metadata, false)
    }

    /// Returns the problem if a new plan would contain an edit. The output folder of a layer does not count, since it changes
    /// with the outputs that its templates read. Nor do the files that other stacks have generated meanwhile.
    ///
    /// # Errors
    /// A file cannot be read.
    pub(super) fn find_source_edit(&self, metadata: &PlanMetadata) -> Result<Option<Problem>, Problem> {
        match (self.source_places(), &metadata.sources) {
            (Some(places), Some(planned)) => self.compare_files(&places, Some(planned), metadata, true),
            _ if self.stack.layer.is_some() => Ok(None),
            _ => self.compare_files(&self.input_places(), metadata.files.as_ref(), metadata, true),
        }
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
        accepts_targets: bool,
    ) -> Result<Option<Problem>, Problem> {
        let mut now = places.read()?;
        if now.digest == metadata.tree || Some(&now.files) == planned {
            return Ok(None);
        }
        let problem = Problem::new(format!("the files of {} changed after it was planned", self.stack.title));
        let problem = problem.help("plan it again").kind(ProblemKind::Refused);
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
                    || writes.has(path, digest);
                (places.is_code(path) || !is_written) && !(accepts_targets && writes.has_target(path, digest))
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
