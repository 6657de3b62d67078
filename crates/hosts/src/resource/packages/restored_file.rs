//! Gives a file of a removed package its original content back, so that the next installation does not start with suil's text.

use super::package_contents::PackagedOriginal;
use crate::impl_declared;
use crate::resource::files::{file, shared_content::request_digest};
use crate::resource::shared::changes::originals;
use crate::resource::shared::node_memory::{NodeMemory, name_path_subject};
use crate::resource::shared::path::{PathState, PathType};
use crate::resource::shared::*;
use suil_base::core::shell;

#[derive(Debug)]
pub struct RestoredFile {
    common: CommonAttributes,
    /// The original may contain a secret, so its digest is in no script and no diff.
    original: PackagedOriginal,
}

impl RestoredFile {
    pub fn new(original: &PackagedOriginal) -> RestoredFile {
        let common = CommonAttributes::without_declaration(file::KIND.name, &original.path);
        RestoredFile { common, original: original.clone() }
    }
}

impl_declared!(RestoredFile, file::KIND.name);

impl Resource for RestoredFile {
    fn requests(&self) -> Vec<FactRequest> {
        vec![request_digest(self.name())]
    }

    fn wanted(&self) -> PlainValue {
        PlainValue::from_texts([("path", self.name()), ("source", &self.original.copy)])
    }

    /// The file is not declared, so the node must not list it as managed by suil.
    fn is_wanted(&self) -> bool {
        false
    }

    fn compare(&self, facts: &Facts, _: &PlannedEffects, _force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let PackagedOriginal { path, copy, sha256, .. } = &self.original;
        let found: PathState = facts.require(self, &request_digest(path))?;
        let has_original_content = found.sha256.as_ref() == Some(sha256);
        if found.kind != PathType::File || has_original_content {
            return Ok(Vec::new());
        }

        // The node notes a digest if suil has written the whole file. If suil has written only some lines, the others may have
        // been edited by hand, so the node first keeps a copy.
        let is_written_whole =
            NodeMemory::read(facts).find_note(&name_path_subject(path)).is_some_and(|note| note.digest.is_some());
        let preparation =
            if is_written_whole { String::new() } else { ReplacedFile::new(path, FoundFile::Edited).to_script() };

        let replaced = ReplacedFile::with_state(path, &found);
        Ok(vec![ResourceChange {
            title: format!("restore the original of {path}"),
            action: OperationAction::call("restore_original", [copy, path]),
            guard: Some(CommandGuard::only_if(&format!("[ -f {} ]", shell::quote(path)), "its package has removed it")),
            preparation,
            remarks: Vec::from_iter((!is_written_whole).then(|| ("keeps", originals::EDITED_COPY.to_owned()))),
            // The node stops listing the file as one that suil has changed.
            removed_parts: Vec::from_iter(replaced.list_entry()),
            replaces: vec![replaced],
            guards_access: found.is_access_path(path),
            ..ResourceChange::default()
        }])
    }

    fn claim(&self) -> Option<(&str, PathClaim)> {
        Some((self.name(), PathClaim::Whole))
    }

    fn simulate(&self, facts: &mut Facts) {
        let sha256 = &self.original.sha256;
        path::simulate_state(facts, &request_digest(self.name()), |state| state.sha256 = Some(sha256.clone()));
    }
}
