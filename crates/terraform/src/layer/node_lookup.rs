//! The interface to host data. This crate does not know the catalogue, so the caller provides the answers.

use std::sync::Arc;
use suil_base::core::{JsonValue, Result, file_tree::FileTree};
use suil_base::template::layer_template::NodeLookup;

/// Answers `lookup()` from host data, offline.
pub trait NodeLookupSource: Send + Sync {
    /// The list of values for a lookup. With `needs_all_nodes`, it must not lack a node whose facts were never read.
    ///
    /// # Errors
    /// The lookup is invalid, a value cannot be looked up, or a required value does not exist.
    fn lookup(&self, asked: &NodeLookup, needs_all_nodes: bool) -> Result<NodeLookupResult>;

    /// The same for a revision of the layered tree.
    fn of_revision(&self, revision: Arc<dyn FileTree>) -> Arc<dyn NodeLookupSource>;
}

/// The result of a lookup.
#[derive(Clone, PartialEq, Debug)]
pub struct NodeLookupResult {
    pub value: JsonValue,
    /// The secret parts of the value.
    pub secrets: Vec<JsonValue>,
}
