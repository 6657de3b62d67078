//! The defaults in the schemas of modules, for values that other data reads. The catalogue runs no module code, so
//! the workspace gets them from outside.

use crate::library::ModuleLibrary;
use std::fmt::Debug;
use std::sync::Arc;
use suil_base::core::Result;
use suil_base::data::{YamlValue, expression::ExpressionCompiler};
use suil_base::template::ModuleFiles;

/// Knows the schemas of modules.
pub trait SchemaDefaults: Debug + Send + Sync {
    /// Adds the defaults of missing keys to the data of a module. Lookups in the data are left as they are.
    fn add_defaults(&self, module: &str, data: Option<&YamlValue>) -> Result<Option<YamlValue>>;

    /// True if the schema has this key. It may have no value.
    fn has_key(&self, module: &str, path: &[&str]) -> Result<bool>;

    /// The top-level keys of the schema.
    fn keys(&self, module: &str) -> Vec<String>;

    /// True if the value at this path is code for a shell, or may contain some.
    fn may_be_code(&self, module: &str, path: &[&str]) -> bool;

    /// The interpreter for `!CODE`. `workspace` has the files of the workspace, by their paths from its top.
    fn open_expressions(&self, workspace: Arc<dyn ModuleFiles>) -> Box<dyn ExpressionCompiler>;

    /// True if the facts of the module are Terraform layers.
    fn has_layers(&self, module: &str) -> bool;
}

/// Makes the defaults for the modules of a workspace. Nothing is compiled before it is needed.
pub type SchemaDefaultsSource = fn(&ModuleLibrary) -> Arc<dyn SchemaDefaults>;
