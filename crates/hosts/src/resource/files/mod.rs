//! Files, folders, symlinks, and parts of files.

mod access_below;
pub(super) mod acl;
pub(super) mod block;
pub(super) mod copied_file;
pub(crate) mod directory;
mod edit_attributes;
mod edited_lines;
pub(crate) mod file;
pub mod file_access;
mod file_attributes;
mod file_changes;
pub mod file_edit;
pub mod folder_content;
pub(super) mod joined_edits;
mod kept_lines;
pub(super) mod line;
mod line_search;
pub(super) mod other_writer;
pub(super) mod path_conflict;
pub mod removed_path;
pub(super) mod replace;
pub mod replaced_edit;
pub mod reverted_edit;
pub(super) mod setting;
pub mod setting_separator;
pub mod shared_content;
pub mod tree_places;
pub mod written_file;

/// The changes that a part of a comparison finds.
pub(super) type ChangeResult = Result<Vec<crate::resource::shared::ResourceChange>, suil_base::core::Problem>;
