//! Recognises that an edit in the data is the new version of an edit that the node remembers.

use super::file_edit::find_edit;
use crate::resource::shared::Resource;
use crate::resource::shared::node_memory::RememberedEdit;

/// True if `new` is a later version of `remembered`, and would leave the text of the earlier version in the file.
pub fn is_replaced_by(remembered: &RememberedEdit, new: &dyn Resource) -> bool {
    let (old_id, new_id) = (&remembered.id, new.id());
    if new_id.kind() != old_id.kind() || new_id.find_edited_file() != old_id.find_edited_file() {
        return false;
    }
    let Ok(old) = remembered.to_resource() else { return false };
    let (Some((_, old_edit)), Some((_, new_edit))) = (find_edit(&*old), find_edit(new)) else { return false };

    if new_id == *old_id {
        return old_edit.find_replacement() != new_edit.find_replacement();
    }
    old.is_wanted() && old_edit.find_first_word().is_some_and(|word| new_edit.find_first_word() == Some(word))
}
