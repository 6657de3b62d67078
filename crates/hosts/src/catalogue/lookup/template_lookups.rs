//! Lookups in the templates of layers. They are not part of the data.

use super::super::workspace::Workspace;
use super::lookup_formatter::SecretOpener;
use super::{LookupCache, check_answer};
use std::sync::Arc;
use suil_base::core::{Place, Problems, Result};
use suil_base::data::{LookupQuery, YamlValue};

/// The lookups of one run, with their shared cache.
pub struct TemplateLookups {
    answers: LookupCache,
}

impl TemplateLookups {
    /// Starts without answers. `open` decrypts the secrets that the template may read.
    pub fn new(open: Arc<SecretOpener>) -> TemplateLookups {
        let mut answers = LookupCache::default();
        answers.open = Some(open);
        TemplateLookups { answers }
    }

    /// The values that a lookup finds on all nodes, as texts, in the order of the nodes' names. `place` is that of the
    /// lookup.
    ///
    /// # Errors
    /// A value is not text, is another lookup, or is a secret that cannot be decrypted; or a required value does not
    /// exist.
    pub fn ask(&mut self, workspace: &Workspace, lookup: &Arc<LookupQuery>, place: Place) -> Result<Vec<YamlValue>> {
        let answer = self.answers.answer(workspace, lookup, place, None);
        let problems: Problems = std::mem::take(&mut self.answers.problems);
        if !problems.is_empty() {
            return Err(problems);
        }
        // A layer is not a node, so `self` excludes none.
        match check_answer(lookup, place, &answer, u32::MAX) {
            Some(problem) => Err(problem.into()),
            None => Ok(answer.list(u32::MAX, lookup.self_).to_vec()),
        }
    }
}
