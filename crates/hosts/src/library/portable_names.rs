//! Paths that are different files on Linux and the same file on macOS.

use std::collections::HashMap;
use unicode_normalization::UnicodeNormalization;

/// The paths of a module or an archive so far, by their form without case and with decomposed accents.
#[derive(Default)]
pub struct PortableNames(HashMap<String, String>);

impl PortableNames {
    /// Adds a path.
    ///
    /// # Errors
    /// An earlier path is the same file on macOS. The text names both.
    pub fn add(&mut self, path: &str) -> Result<(), String> {
        let folded = path.to_uppercase().to_lowercase().nfd().collect();
        match self.0.entry(folded).or_insert_with(|| path.to_owned()) {
            known if known == path => Ok(()),
            known => Err(format!("has both `{known}` and `{path}`, which are the same name on macOS")),
        }
    }
}
