//! Content from other machines: downloads, archives and git checkouts.

pub(super) mod archive;
pub(super) mod checkout;
pub(super) mod download;
pub(super) mod old_releases;
pub(super) mod web_source;
