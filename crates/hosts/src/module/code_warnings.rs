//! Warnings of a module's code and templates on one node.

use super::{ModuleConfig, mask_problems};
use std::sync::Mutex;
use suil_base::core::Problems;

/// The warnings of all calls with one config.
#[derive(Debug, Default)]
pub struct CodeWarnings(Mutex<Problems>);

impl Clone for CodeWarnings {
    /// A config is copied for trials with other values, whose warnings are not those of the node.
    fn clone(&self) -> CodeWarnings {
        CodeWarnings::default()
    }
}

impl ModuleConfig {
    /// The warnings of the functions that were called with this config, each once.
    pub fn list_warnings(&self) -> Problems {
        self.warnings.0.lock().unwrap_or_else(|e| e.into_inner()).clone()
    }

    pub(crate) fn add_warnings(&self, warnings: Problems) {
        let mut known = self.warnings.0.lock().unwrap_or_else(|e| e.into_inner());
        for warning in mask_problems(warnings, self) {
            if !known.contains(&warning) {
                known.push(warning);
            }
        }
    }
}
