//! Tests of `suil diff` and `--affected`, on git repositories that each test makes. Both tell what a change does to
//! every node, without contacting a node and without changing the repository.

mod affected_option;
mod data_changes;
mod diff_text;
mod git_revisions;
mod layer_changes;
mod module_changes;
mod secret_changes;
mod unprobed_nodes;
