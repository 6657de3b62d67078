//! Recognises that an edit in the data, such as a `line` or a `replace`, is the new version of an edit that the node
//! remembers.

use super::file_edit::{ContentRewrite, find_edit};
use crate::resource::shared::node_memory::RememberedEdit;
use crate::resource::shared::{Resource, ResourceId};
use std::collections::{HashMap, HashSet};

/// The edits in the data that the node does not remember in this form.
#[derive(Default)]
pub struct NewEdits<'a> {
    by_id: HashMap<ResourceId, &'a dyn ContentRewrite>,
    /// The file and the first word of each `line` without `match`.
    first_words: HashSet<(&'a str, &'a str)>,
}

impl<'a> NewEdits<'a> {
    pub fn new(resources: impl Iterator<Item = &'a dyn Resource>) -> NewEdits<'a> {
        let mut edits = NewEdits::default();
        for resource in resources {
            let Some((edit, rewrite)) = find_edit(resource) else { continue };
            edits.by_id.insert(resource.id(), rewrite);
            edits.first_words.extend(rewrite.find_first_word().map(|word| (edit.path.as_str(), word)));
        }
        edits
    }

    /// True if one of them is a later version of `remembered`, and would leave the text of the earlier version in the file.
    pub fn replace(&self, remembered: &RememberedEdit, has_left_data: bool) -> bool {
        let with_same_id = self.by_id.get(&remembered.id);
        if with_same_id.is_none() && (!has_left_data || self.first_words.is_empty()) {
            return false;
        }
        let Ok(old) = remembered.to_resource() else { return false };
        let Some((old_edit, old_rewrite)) = find_edit(&*old) else { return false };

        // A `replace` keeps its id when its new text changes. Other kinds have no replacement, and overwrite their old
        // text.
        if let Some(new_rewrite) = with_same_id {
            return old_rewrite.find_replacement() != new_rewrite.find_replacement();
        }
        // A `line` without `match` gets a new id with each text. `Port 23` is the new version of `Port 22`.
        let has_successor = |word: &str| self.first_words.contains(&(old_edit.path.as_str(), word));
        old.is_wanted() && old_rewrite.find_first_word().is_some_and(has_successor)
    }
}
