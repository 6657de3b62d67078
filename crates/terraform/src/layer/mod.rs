//! Renders layers: merges the levels of variables, renders the templates, and replaces the output folder.
//!
//! Input: a tree, one of its layers, settings from the environment. Output: the layer's output folder, in which
//! Terraform runs; or all problems, and then nothing has changed. Begin reading at `render_layer.rs`.

pub mod compare;
pub mod envelope;
mod envelope_opener;
mod environment_reads;
mod generated_files;
mod layer_inspection;
mod layer_resolver;
mod layer_settings;
mod layer_variables;
mod linked_sources;
pub mod lint;
pub mod lock_file;
mod node_lookup;
pub mod output_entries;
pub mod output_files;
mod output_folder;
mod remote_state;
mod render_context;
mod render_layer;
mod render_settings;
pub mod settings_reader;
mod source_tree;
mod stack_layer;
mod state_encryption;
mod tree_options;
pub mod unread_files;
pub mod variable_levels;

pub use envelope_opener::EnvelopeOpener;
pub use environment_reads::uses_all_variables;
pub use layer_inspection::{LayerInspection, TemplateDependencies, inspect_layer, to_tree_path};
pub use layer_resolver::{NOT_READ, ResolverNotes, StateRead};
pub use layer_settings::{LayerSettings, LayerSettingsReader};
pub use layer_variables::{LayerVariable, LayerVariables};
pub use node_lookup::{NodeLookupResult, NodeLookupSource};
pub use output_entries::{OutputEntries, OutputEntry};
pub use output_folder::{IGNORE_RULES, is_state_file, is_terraform_input};
pub use remote_state::error_lines;
pub use render_context::RenderContext;
pub use render_layer::{
    BuiltLayer, RenderStage, RenderedLayer, build_layer, build_layer_with_notes, render_layer, render_layer_into,
    render_layer_with_notes, render_layers,
};
pub use render_settings::RenderSettings;
pub use source_tree::{SourceEntry, SourceEntryKind, SourceTree};
pub use stack_layer::{LayerName, StackLayer, has_layer, to_relative_path};
pub use state_encryption::{copy_encryption, is_encrypted_state};
pub use tree_options::TreeOptions;
