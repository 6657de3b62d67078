//! Warnings of a module's code and templates on one node.

use super::{ModuleConfig, mask_problems};
use parking_lot::Mutex;
use suil_base::core::{Place, Problems};

/// The warnings of all calls with one config.
#[derive(Debug, Default)]
pub struct CodeWarnings {
    given: Mutex<Problems>,
    /// The places of the calls of `todo`.
    reached_todos: Mutex<Vec<Option<Place>>>,
}

impl Clone for CodeWarnings {
    /// A config is copied for trials with other values, whose warnings are not those of the node.
    fn clone(&self) -> CodeWarnings {
        CodeWarnings::default()
    }
}

impl ModuleConfig {
    /// The warnings of the functions that were called with this config, each once.
    pub fn list_warnings(&self) -> Problems {
        self.warnings.given.lock().clone()
    }

    pub(super) fn add_reached_todo(&self, place: Option<Place>) {
        self.warnings.reached_todos.lock().push(place);
    }

    pub(super) fn list_reached_todos(&self) -> Vec<Option<Place>> {
        self.warnings.reached_todos.lock().clone()
    }

    pub(crate) fn add_warnings(&self, warnings: Problems) {
        let mut known = self.warnings.given.lock();
        for warning in mask_problems(warnings, self) {
            if !known.contains(&warning) {
                known.push(warning);
            }
        }
    }
}
