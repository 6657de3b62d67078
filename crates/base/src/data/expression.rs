//! What the data needs from the interpreter for `!CODE`. The code that reads data does not depend on the interpreter.

use super::{YamlMap, YamlValue};
use crate::core::{Place, Result};
use std::fmt::Debug;
use std::sync::Arc;

/// Compiles the expressions of one workspace.
pub trait ExpressionCompiler: Debug + Send + Sync {
    /// `is_data_name` is true for the first key of a path that `!VALUE` could read, such as `vars`.
    fn compile(&self, text: &str, tag: Place, is_data_name: &dyn Fn(&str) -> bool) -> Result<Arc<dyn Expression>>;
}

pub trait Expression: Send + Sync {
    /// All paths that an evaluation may read, known from the text alone. No path is inside another one.
    fn reads(&self) -> &[DataRead];

    /// The files in `lib/`, by their paths from the workspace.
    fn library_files(&self) -> Arc<[String]>;

    /// `inputs` has the first key of each read, and below it the paths that the node has.
    fn evaluate(&self, inputs: &YamlMap, tag: Place) -> Result<ComputedValue>;
}

/// A path in an expression, such as `vars.staff`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct DataRead {
    pub keys: Vec<String>,
    /// True if the expression expects that the last key may be missing, as in `vars.get("port", 80)`.
    pub is_optional: bool,
}

#[derive(Clone, Debug)]
pub struct ComputedValue {
    /// `None` if the expression gives `None`.
    pub value: Option<YamlValue>,
    /// True if the value is a mapping of entries for `resources`.
    pub gives_resources: bool,
    /// The keys that the mappings in the value have lost, because the expression gives `None` for them.
    pub omitted_keys: Arc<[String]>,
}

/// The key of a rule for the hosts that it admits. A rule without this key admits everybody, so it never gets lost.
pub const SOURCE_KEY: &str = "from";
