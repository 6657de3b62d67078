//! Recognises the resources that a call of `tree` has declared.

use super::{directory, file};
use crate::resource::shared::Resource;
use std::collections::HashSet;
use std::sync::Arc;
use suil_base::core::Place;

/// Returns the places in module code that call `tree`. No other call declares both folders and files.
pub fn list_tree_places(resources: &[Arc<dyn Resource>]) -> HashSet<Place> {
    let [folders, files]: [HashSet<Place>; 2] = [directory::KIND.name, file::KIND.name].map(|kind| {
        resources.iter().filter(|resource| resource.kind() == kind).filter_map(|resource| resource.place()).collect()
    });
    &folders & &files
}
