//! The parts of a desired state that come from the node: the facts that its modules declare and use.

use super::{CollectedFacts, DesiredState, ModuleState};
use crate::catalogue::ModuleFacts;
use crate::module::{DeclaredFact, ModuleConfig};
use crate::resource::{FactRequest, Facts, Resource, ResourceDeclaration};
use std::sync::Arc;
use suil_base::core::{PlainValue, Problem, digest, secret_digest::HIDDEN_SECRET};
use zeroize::Zeroizing;

/// The configs and resources of a node, to find out later whether new facts change them.
#[derive(Clone)]
pub struct DesiredSnapshot {
    pub ssh_user: String,
    modules: Vec<ModuleSnapshot>,
    /// Replaces the modules after [`DesiredSnapshot::shrink`].
    digest: Option<String>,
}

#[derive(Clone)]
struct ModuleSnapshot {
    config: Arc<ModuleConfig>,
    resources: Vec<Arc<dyn Resource>>,
}

impl DesiredState {
    pub(super) fn request_declared_facts(&self) -> impl Iterator<Item = FactRequest> {
        self.parts.iter().flat_map(|part| &part.declared).map(DeclaredFact::request)
    }

    /// True if the resources of a module depend on its facts.
    pub fn takes_facts(&self) -> bool {
        self.parts.iter().any(|part| part.module.takes_facts())
    }

    /// False if a module has no resources yet, because facts are missing.
    pub fn is_complete(&self) -> bool {
        self.parts.iter().all(|part| part.config.is_complete)
    }

    pub fn take_snapshot(&self) -> DesiredSnapshot {
        let copy =
            |part: &ModuleState| ModuleSnapshot { config: part.config.clone(), resources: part.resources.clone() };
        DesiredSnapshot {
            ssh_user: self.ssh_user.clone(),
            modules: self.parts.iter().map(copy).collect(),
            digest: None,
        }
    }
}

impl DesiredSnapshot {
    /// Keeps only a digest, so that the configs and resources can be freed.
    pub fn shrink(&mut self) {
        (self.digest, self.modules) = (Some(self.to_digest()), Vec::new());
    }

    /// A fact under `suil` is only covered if a resource depends on it.
    pub fn to_digest(&self) -> String {
        let describe = |module: &ModuleSnapshot| {
            let data = module.config.public.as_map().into_iter().flatten().filter(|(key, _)| *key != "suil");
            let mut text: String = data.map(|(key, value)| format!("{key:?} {}\n", value.to_json_line())).collect();
            for resource in &module.resources {
                let ResourceDeclaration { attributes, content, .. } = resource.declaration();
                let content = content.as_ref().map(|content| content.sha256());
                text += &format!("{:?} {} {content:?}\n", resource.id(), attributes.to_json_line());
            }
            digest::sha256(Zeroizing::new(text).as_bytes())
        };
        self.digest
            .clone()
            .unwrap_or_else(|| digest::sha256(self.modules.iter().map(describe).collect::<String>().as_bytes()))
    }
}

impl ModuleState {
    /// True if it declares facts, or if its resources depend on those of its collector.
    pub fn uses_own_facts(&self) -> bool {
        !self.declared.is_empty() || self.module.takes_facts()
    }

    /// The facts for lookups and for `resources()`.
    pub fn to_module_facts(
        &self,
        node: &str,
        facts: &Facts,
        collected: &CollectedFacts,
    ) -> Result<ModuleFacts, Problem> {
        if let Some(Err(words)) = collected.get(&self.name) {
            return Err(self.unknown_facts_problem(node, words));
        }
        let mut found = ModuleFacts { values: self.report(facts, collected), ..ModuleFacts::default() };
        for fact in &self.declared {
            let of_node = |problem: Problem| Problem { what: format!("node `{node}`: {}", problem.what), ..problem };
            if let (PlainValue::Str(text), true) = (fact.read(facts).map_err(of_node)?, fact.is_secret) {
                found.secrets.insert(fact.name.clone(), text.into());
            }
        }
        Ok(found)
    }

    /// The facts of `facts()` that were read, with a placeholder for each secret.
    pub fn add_declared_values(&self, facts: &Facts, values: &mut PlainValue) {
        for fact in &self.declared {
            match fact.read(facts) {
                Ok(PlainValue::Str(_)) if fact.is_secret => values.set(&fact.name, HIDDEN_SECRET),
                Ok(value) => values.set(&fact.name, value),
                Err(_) => {}
            }
        }
    }

    /// Refuses to plan a module that lacks facts: its resources would count as leftovers.
    pub(super) fn check_facts(&self, facts: &Facts) -> Result<(), Problem> {
        self.declared.iter().try_for_each(|fact| fact.read(facts).map(drop))?;
        match self.config.is_complete {
            true => Ok(()),
            false => Err(Problem::new(format!("module `{}` depends on facts that are not known", self.name))),
        }
    }
}
