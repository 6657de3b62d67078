//! The ids under which a node records the grants that suil manages, so that they can be revoked once they leave the
//! data.
//!
//! All grants of a user in a database share the entry `USER on DATABASE`, whose removal revokes all rights there. Each
//! grant also has an entry for its scope, which is its attribute `on`, so that suil revokes the old rights when `on` is
//! narrowed.

use crate::resource::shared::ResourceId;

/// Separates the user from the database.
pub const ON: &str = " on ";
pub const WHOLE_DATABASE: &str = ".*";

/// The shared entry: `app on shop`, whether `on` is `shop` or `shop.sales`.
pub fn to_grant_entry(user: &str, on: &str) -> ResourceId {
    ResourceId::new("grant", &format!("{user}{ON}{}", on.split_once('.').map_or(on, |(database, _)| database)))
}

/// The entry for the scope: `app on shop.*` if `on` is `shop`, and `app on shop.sales` if it is `shop.sales`.
pub fn to_scope_entry(user: &str, on: &str) -> ResourceId {
    ResourceId::new("grant", &format!("{user}{ON}{on}{}", if on.contains('.') { "" } else { WHOLE_DATABASE }))
}
