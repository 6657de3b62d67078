//! Recognises that an edit in the data, such as a `line` or a `replace`, is the new version of an edit that the node
//! remembers.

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

    // A `replace` keeps its id when its new text changes. Other kinds have no replacement, and overwrite their old
    // text.
    if new_id == *old_id {
        return old_edit.find_replacement() != new_edit.find_replacement();
    }
    // A `line` without `match` gets a new id with each text. `Port 23` is the new version of `Port 22`.
    old.is_wanted() && old_edit.find_first_word().is_some_and(|word| new_edit.find_first_word() == Some(word))
}
