//! Opens a tree of stacks: its files, graph, settings and store, and the workspace around it.

pub mod changed_path_list;
pub mod envelope_keys;
pub mod host_reads;
pub mod host_workspace;
pub mod layer_options;
pub mod layer_run;
pub mod orphaned_output;
pub mod outside_changes;
pub mod stack_context;
pub mod stack_discovery;
pub mod stack_lock;
pub mod stack_selection;
pub mod stack_settings;
pub mod stack_tree;
pub mod tree_root;
pub mod tree_scan;
pub mod workspace_lookup;
