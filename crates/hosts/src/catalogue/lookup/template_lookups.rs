//! Lookups in the templates of layers. They are not part of the data.

use super::super::workspace::Workspace;
use super::fact_sources::{self, FactSource};
use super::lookup_formatter::SecretOpener;
use super::{LookupCache, check_answer};
use std::collections::BTreeSet;
use std::sync::Arc;
use suil_base::core::{FileId, Place, Problems, Result};
use suil_base::data::{LookupQuery, YamlValue};

/// The lookups of one run, with their shared cache.
pub struct TemplateLookups {
    answers: LookupCache,
}

/// The answer to the lookup of a template.
pub struct TemplateAnswer {
    /// As texts, in the order of the nodes' names.
    pub values: Vec<YamlValue>,
    /// About facts that are stored or missing.
    pub warnings: Problems,
}

impl TemplateLookups {
    /// The facts that these lookups read. Their problems are reported when the templates are rendered.
    pub fn list_facts(workspace: &Workspace, lookups: &[Arc<LookupQuery>]) -> Vec<FactSource> {
        let (mut answers, place) = (LookupCache::default(), Place::start(FileId::new("lookup", "")));
        lookups.iter().flat_map(|lookup| answers.answer(workspace, lookup, place, None).facts.clone()).collect()
    }

    /// Starts without answers. `open` decrypts the secrets that the template may read.
    pub fn new(open: Arc<SecretOpener>) -> TemplateLookups {
        let mut answers = LookupCache::default();
        answers.open = Some(open);
        TemplateLookups { answers }
    }

    /// Answers a lookup over all nodes. `place` is that of the lookup. With `needs_all_nodes`, a node whose facts were
    /// never read is an error, else a warning.
    ///
    /// # Errors
    /// A value is not text, is another lookup, or is a secret that cannot be decrypted; or a required value does not
    /// exist.
    pub fn ask(
        &mut self,
        workspace: &Workspace,
        lookup: &Arc<LookupQuery>,
        place: Place,
        needs_all_nodes: bool,
    ) -> Result<TemplateAnswer> {
        let answer = self.answers.answer(workspace, lookup, place, None);
        let problems: Problems = std::mem::take(&mut self.answers.problems);
        if !problems.is_empty() {
            return Err(problems);
        }
        let store = workspace.facts();
        // A layer may read its own outputs, and must be rendered before it has any.
        let is_needed = |fact: &&FactSource| !fact.is_of_layers || fact.find_failure(store).is_some();
        if needs_all_nodes || answer.is_unknown(lookup, u32::MAX) {
            fact_sources::refuse_unread_facts(store, answer.unread.iter().filter(is_needed))?;
        }
        // A layer is not a node, so `self` excludes none.
        if let Some(problem) = check_answer(lookup, place, &answer, u32::MAX) {
            return Err(problem.into());
        }
        let is_stored = |fact: &&FactSource| fact.find_fresh(store).is_none() && fact.find_failure(store).is_none();
        let stored =
            answer.facts.iter().filter(is_stored).map(|fact| (fact.node.to_string(), fact.module().to_owned()));
        let reader = format!("the lookup of `{}` in a layer", lookup.field);
        let mut warnings = fact_sources::warn_of_unread_facts(answer.unread.iter());
        warnings.extend(fact_sources::warn_of_failed_sources(store, answer.facts.iter(), &mut BTreeSet::new()));
        warnings.extend(fact_sources::warn_of_stored_facts(store, &reader, &stored.collect()));
        Ok(TemplateAnswer { values: answer.list(u32::MAX, lookup.self_).to_vec(), warnings })
    }
}
