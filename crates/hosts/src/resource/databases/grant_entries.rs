//! The ids under which a node records the grants that suil manages, so that they can be revoked once they leave the data.
//!
//! All grants of a user in a database share the entry `USER on DATABASE`, whose removal revokes all rights there. Each grant
//! also has an entry for its scope, such as `USER on DATABASE.*`, so that suil revokes the old rights when `on` is narrowed.

use crate::resource::shared::ResourceId;

/// Separates the user from the database.
pub const ON: &str = " on ";
pub const WHOLE_DATABASE: &str = ".*";

pub fn to_grant_entry(user: &str, on: &str) -> ResourceId {
    ResourceId::new("grant", &format!("{user}{ON}{}", on.split_once('.').map_or(on, |(database, _)| database)))
}

pub fn to_scope_entry(user: &str, on: &str) -> ResourceId {
    ResourceId::new("grant", &format!("{user}{ON}{on}{}", if on.contains('.') { "" } else { WHOLE_DATABASE }))
}
