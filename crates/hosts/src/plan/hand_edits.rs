//! Finds the files that were edited on the node after suil wrote them. The plan names them, and the node keeps copies.

use super::undo::JournalListing;
use super::{DesiredState, NodePlan};
use crate::resource::files::shared_content::request_digest;
use crate::resource::node_memory::{NodeMemory, name_path_subject};
use crate::resource::path::{PATH_FACT, PathDigest};
use crate::resource::{FactRequest, Facts, FoundFile, ReplacedFile, ResourceId};
use suil_base::core::PlainValue;

/// A resource with many files, such as a checkout, of which some were edited.
pub(super) struct EditedResource {
    pub id: ResourceId,
    /// `edited on the node since run …`
    pub description: String,
    pub files: Vec<String>,
}

impl DesiredState {
    /// The digests of the noted files that this run may remove. Nothing else reads their contents.
    pub(super) fn request_removed_contents(&self, memory: &NodeMemory) -> Vec<FactRequest> {
        let has_digest =
            |path: &String| memory.find_note(&name_path_subject(path)).is_some_and(|note| note.digest.is_some());
        let is_absent = |value: &PlainValue| value.as_str() == Some("absent");

        let absent = self.resources().filter(|one| one.declaration().attributes.get("ensure").is_some_and(is_absent));
        let removed = absent.map(|one| one.id()).chain(self.leftovers.list_removed_entries().map(|(_, id)| id));
        removed.flat_map(|id| id.footprint().paths).filter(has_digest).map(|path| request_digest(&path)).collect()
    }

    /// Marks the operations that overwrite an edit.
    pub(super) fn mark_hand_edits(&self, plan: &mut NodePlan, facts: &Facts) {
        let memory = NodeMemory::read(facts);
        let journal = JournalListing::read(&self.node, facts);

        for operation in &mut plan.operations {
            // An edit of single lines keeps what others have written.
            if operation.change.diff.text.as_ref().is_some_and(|text| text.shared) {
                continue;
            }
            for file in operation.change.replaces.iter().filter(|file| is_edited(&file.path, &memory, facts)) {
                operation.hand_edit = Some(describe_edit(&file.path, &memory, &journal));
                if matches!(file.found, FoundFile::Size(_)) {
                    operation.originals.push(ReplacedFile::new(&file.path, FoundFile::Edited));
                }
            }
        }

        for EditedResource { id, description, files } in self.list_edited_resources(facts) {
            if let Some(operation) = plan.operations.iter_mut().find(|operation| operation.resources.contains(&id)) {
                operation.hand_edit = Some(format!("{description}: {}", files.join(", ")));
            }
        }
    }

    pub(super) fn list_edited_resources(&self, facts: &Facts) -> Vec<EditedResource> {
        let mut edited = Vec::new();
        for resource in self.resources() {
            let Some(checkout) = resource.as_checkout() else { continue };
            let mut files = checkout.list_edited_files(facts);
            files.retain(|path| !self.resources().any(|one| one.claim().is_some_and(|(own, _)| own == path)));
            if files.is_empty() {
                continue;
            }

            let memory = NodeMemory::read(facts);
            let description = describe_edit(resource.name(), &memory, &JournalListing::read(&self.node, facts));
            edited.push(EditedResource { id: resource.id(), description, files });
        }
        edited
    }
}

fn is_edited(path: &str, memory: &NodeMemory, facts: &Facts) -> bool {
    // An undo that has stopped halfway leaves the notes of both contents.
    let Some(notes) = memory.notes.get(&name_path_subject(path)) else { return false };
    let kept = if memory.unfinished_undos.is_empty() { 1 } else { notes.len() };

    let requests = facts.answers.range(FactRequest::new(PATH_FACT, [path])..).map(|(request, _)| request);
    let mut requests =
        requests.take_while(|one| one.kind == PATH_FACT && one.args.first().is_some_and(|own| own == path));
    let found = requests.find_map(|request| PathDigest::find(facts, request));

    found
        .is_some_and(|sha256| notes.iter().rev().take(kept).all(|note| note.has_content(&sha256, facts) == Some(false)))
}

fn describe_edit(path: &str, memory: &NodeMemory, journal: &JournalListing) -> String {
    let note = memory.find_note(&name_path_subject(path));
    let Some(run) = note.and_then(|note| memory.find_run(&note.run)) else { return "edited on the node".to_owned() };

    match journal.find_unrecorded_run(memory, Some(run)) {
        Some(later) => format!("changed since {}, by hand or by an older suil in run {}", run.name(), later.id),
        None => format!("edited on the node since {}", run.name()),
    }
}
