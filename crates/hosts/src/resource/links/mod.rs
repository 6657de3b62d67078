//! Symlinks. They are apart from `files`, because a link may point to a release of `fetch`.

pub(super) mod link;
pub mod reverted_link;

pub use link::find_link_target;
