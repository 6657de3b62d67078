//! The entries of grants in the node's list.
//!
//! All grants of a user in a database share the entry `USER on DATABASE`, whose removal revokes all rights there. Each grant
//! also has one for its scope, such as `USER on DATABASE.*`, so that a plan names the old rights of a grant that has shrunk.

use crate::resource::shared::ResourceId;

/// Separates the user from the database.
pub const ON: &str = " on ";
/// The end of the scope of a whole database.
pub const WHOLE: &str = ".*";

pub fn to_grant_entry(user: &str, on: &str) -> ResourceId {
    ResourceId::new("grant", &format!("{user}{ON}{}", on.split_once('.').map_or(on, |(database, _)| database)))
}

pub fn to_scope_entry(user: &str, on: &str) -> ResourceId {
    ResourceId::new("grant", &format!("{user}{ON}{on}{}", if on.contains('.') { "" } else { WHOLE }))
}
