//! Finds the edits that a user has made since a plan. Files that Terraform wrote are no edits.

use super::init::InitRequirements;
use super::input_files::{FileDigests, InputPlaces, list_differences};
use super::plan_files::PlanMetadata;
use super::stack_inputs::InputFilter;
use super::terraform_session::TerraformSession;
use std::collections::BTreeSet;
use suil_base::core::{Problem, problem::ProblemKind};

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
    pub(super) fn find_edit(&self, metadata: &PlanMetadata, usage: FileUse) -> Result<Option<Problem>, Problem> {
        if metadata.settings.as_ref().is_some_and(|planned| {
            *planned != self.stack.digest_settings(self.environment, &metadata.ephemeral_variables)
        }) {
            return Ok(Some(self.edit_problem().note("its `env`, its `var_files` or its workspace has changed")));
        }
        if usage == FileUse::SavedPlan || self.stack.layer.is_none() {
            return self.compare_files(
                &self.stack.find_input_places(self.environment),
                metadata.files.as_ref(),
                metadata,
                usage,
            );
        }
        let sources = self.stack.find_source_places(self.environment).zip(metadata.sources.as_ref());
        sources.map_or(Ok(None), |(places, planned)| self.compare_files(&places, Some(planned), metadata, usage))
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
    pub(super) fn read_sources(&self) -> Result<Option<FileDigests>, Problem> {
        self.stack.find_source_places(self.environment).map(|places| Ok(places.read()?.files)).transpose()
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
        let filter = InputFilter::new(self.environment, self.graph);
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
                    && filter.is_input(self.stack, places, path)
            };
            list_differences(planned, now).into_iter().find(is_edit).map(str::to_owned)
        };
        if find(&now.files).is_some() {
            // Another Terraform may have completed a file and its record since the first look.
            now = places.read()?;
        }
        Ok(find(&now.files).map(|path| problem.note(format!("`{path}` has changed"))))
    }
}
