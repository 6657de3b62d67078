//! The entries of grants in the node's list.
//!
//! All grants of a user in a database share the entry `USER on DATABASE`, whose removal revokes all rights there. Each grant
//! also has one for its scope, such as `USER on DATABASE.*`, so that a plan names the old rights of a grant that has shrunk.

use super::grant::KIND;
use crate::resource::{PlainValue, Resource, ResourceId};
use std::sync::Arc;

/// Separates the user from the database.
pub const ON: &str = " on ";
/// The end of the scope of a whole database.
pub const WHOLE: &str = ".*";
/// The end of the title of an operation that removes one scope.
pub const SPARING: &str = ", except what the data grants";

/// A grant in the data.
#[derive(Clone, Debug)]
pub struct GrantScope {
    /// The parts of `on` after the database.
    pub inside: Vec<String>,
    pub rights: Vec<String>,
}

pub fn to_grant_entry(user: &str, on: &str) -> ResourceId {
    ResourceId::new(KIND.name, &format!("{user}{ON}{}", on.split_once('.').map_or(on, |(database, _)| database)))
}

pub fn to_scope_entry(user: &str, on: &str) -> ResourceId {
    ResourceId::new(KIND.name, &format!("{user}{ON}{on}{}", if on.contains('.') { "" } else { WHOLE }))
}

/// Returns the grants of the data for the user and the database of `removal`; `None` unless that removes one scope.
pub fn find_spared_grants(removal: &dyn Resource, declared: &[(&str, &Arc<dyn Resource>)]) -> Option<Vec<GrantScope>> {
    let entry = Some(removal.list_entry()).filter(|entry| *entry != removal.id())?;
    let sharing =
        declared.iter().filter(|(_, one)| one.kind() == KIND.name && one.is_wanted() && one.list_entry() == entry);
    let read = |wanted: PlainValue| {
        let rights =
            wanted.get("rights")?.as_list()?.iter().filter_map(PlainValue::as_str).map(str::to_owned).collect();
        Some(GrantScope { inside: wanted.get("on")?.as_str()?.split('.').skip(1).map(str::to_owned).collect(), rights })
    };
    Some(sharing.filter_map(|(_, one)| read(one.wanted())).collect())
}
