//! Recognises the resources that a call of `tree` has declared. In the code of a module, `tree` copies a whole folder
//! to the node: it declares a `directory` or a `file` for each path in it.

use super::{directory, file};
use crate::resource::shared::Resource;
use std::collections::HashSet;
use std::sync::Arc;
use suil_base::core::Place;

/// Returns the places (file, line and column) that call `tree`. No other call declares both folders and files, so these
/// are the places that both kinds have in common.
pub fn list_tree_places(resources: &[Arc<dyn Resource>]) -> HashSet<Place> {
    let [folders, files]: [HashSet<Place>; 2] = [directory::KIND.name, file::KIND.name].map(|kind| {
        resources.iter().filter(|resource| resource.kind() == kind).filter_map(|resource| resource.place()).collect()
    });
    &folders & &files
}
