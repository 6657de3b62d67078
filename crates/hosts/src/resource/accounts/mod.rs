//! Users, groups, their keys and their sudo rules.

mod account_limits;
mod account_number;
pub(crate) mod authorized_key;
pub(crate) mod group;
pub mod key_removal;
mod keys_fact;
pub mod owned_data;
pub(super) mod sudoer;
pub(super) mod user;
pub mod user_attributes;
pub mod user_change;
mod user_fact;
mod user_login;
