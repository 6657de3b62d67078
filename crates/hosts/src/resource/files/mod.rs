//! Files, folders, symlinks, and parts of files.

pub(super) mod acl;
pub(super) mod block;
mod copied_file;
pub(crate) mod directory;
pub(crate) mod file;
pub mod file_access;
pub mod file_edit;
pub mod folder_content;
mod kept_lines;
pub(super) mod line;
pub(super) mod link;
pub(super) mod other_writer;
pub mod path;
pub(super) mod path_conflict;
pub(super) mod replace;
pub mod reverted_edit;
pub mod reverted_link;
pub(super) mod setting;
pub mod setting_separator;
pub mod shared_content;
pub mod tree_places;
pub mod written_file;
