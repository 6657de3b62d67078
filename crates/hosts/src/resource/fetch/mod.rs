//! Content from other machines: downloads, archives and git checkouts.

pub(super) mod archive;
mod archive_attributes;
pub(super) mod checkout;
mod checkout_attributes;
mod checkout_fact;
pub(super) mod download;
mod known_address;
pub(super) mod old_releases;
pub(super) mod release;
pub(super) mod web_source;
