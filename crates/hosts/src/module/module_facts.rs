//! `facts(config)`, and the facts that `resources(config, facts)` gets.

use super::declared_fact::DeclaredFact;
use super::interpreter::{
    FACT_FUNCTIONS, FACT_KEY, StarlarkCall, StarlarkCallResult, StarlarkReturnType, StarlarkReturnValue,
};
use super::{Module, ModuleConfig, ModuleInner};
use std::collections::BTreeMap;
use std::sync::Arc;
use suil_base::core::{PlainValue, Problem, Problems, Result, secret_digest};
use zeroize::Zeroizing;

/// The facts that suil itself adds to those of a module.
pub const RESOURCE_FACTS: [&str; 2] = ["files", "resources"];

impl ModuleInner {
    /// A function `facts` that declares nothing is a helper of the module.
    pub(super) fn declares_facts(&self) -> bool {
        self.read_fact_usage().0
    }

    pub(super) fn takes_facts(&self) -> bool {
        self.read_fact_usage().1
    }

    fn read_fact_usage(&self) -> (bool, bool) {
        *self.fact_usage.get_or_init(|| {
            let Ok(Some(program)) = self.program() else { return (false, false) };
            let declares = program.accepts_arguments("facts", 1, &[])
                && FACT_FUNCTIONS.iter().any(|function| program.sources.has_call(function));
            let accepts = |count| program.accepts_arguments("resources", count, &[]);
            (declares, accepts(2) && (declares || !accepts(1)))
        })
    }
}

impl Module {
    /// True if its resources depend on facts.
    pub fn takes_facts(&self) -> bool {
        self.inner.takes_facts()
    }

    /// The facts that `facts()` returns.
    pub fn declare_facts(&self, config: &Arc<ModuleConfig>) -> Result<Vec<DeclaredFact>> {
        if let Some(declared) = &config.declared {
            return Ok(declared.to_vec());
        }
        if !self.inner.declares_facts() {
            return Ok(Vec::new());
        }
        if let Some(shared) = self.inner.shared_facts.find(self.name(), config) {
            return Ok(shared);
        }

        let call =
            StarlarkCall { function: "facts", config, more: &[], returns: StarlarkReturnType::Plain, is_traced: false };
        let Some(StarlarkCallResult { answer: StarlarkReturnValue::Plain(answer), facts, reads, .. }) =
            self.call(&call)?
        else {
            return Ok(Vec::new());
        };
        let wrong = |what: String, fact: Option<&DeclaredFact>| {
            let problem = Problem::new(format!("module `{}`: {what}", self.name()));
            Problems::from(
                Problem { place: fact.and_then(|fact| fact.place).or(self.find_definition("facts")), ..problem }
                    .expected(
                        "expected a dict such as `{\"key\": read_file(…)}`; `resources(config, facts)` gets the values",
                    ),
            )
        };
        let map = answer.as_map().ok_or_else(|| wrong(format!("`facts()` returns {}", answer.type_name()), None))?;
        let mut declared = Vec::new();
        let mut unused: Vec<Option<&DeclaredFact>> = facts.iter().map(Some).collect();
        for (name, value) in map {
            let number =
                value.get(FACT_KEY).and_then(PlainValue::as_int).and_then(|number| usize::try_from(number).ok());
            let Some((number, fact)) = number.and_then(|number| Some((number, facts.get(number)?))) else {
                return Err(wrong(format!("`{name}` of `facts()` is {}", value.type_name()), None));
            };
            if RESOURCE_FACTS.contains(&name.as_str()) {
                return Err(wrong(format!("the fact `{name}` is one of suil itself"), Some(fact)));
            }
            unused.get_mut(number).map(Option::take);
            declared.push(DeclaredFact { name: name.clone(), ..fact.clone() });
        }
        match unused.into_iter().flatten().next() {
            Some(fact) => Err(wrong("`facts()` does not return this fact".to_owned(), Some(fact))),
            None => {
                self.inner.shared_facts.add(config, reads.take(), &declared);
                Ok(declared)
            }
        }
    }

    /// Returns the config with the facts for `resources()`, under `suil.facts`. There they count as values of the
    /// config: a secret one is masked like any other. Without all facts, the config is not complete.
    pub fn add_facts(
        &self,
        config: ModuleConfig,
        found: Option<&PlainValue>,
        secrets: &BTreeMap<String, Zeroizing<String>>,
    ) -> Result<ModuleConfig> {
        let config = Arc::new(config);
        let declared: Arc<[DeclaredFact]> = self.declare_facts(&config)?.into();
        let mut config = Arc::unwrap_or_clone(config);
        config.declared = Some(declared.clone());
        let Some(found) = found.filter(|found| declared.iter().all(|fact| found.get(&fact.name).is_some())) else {
            config.is_complete = declared.is_empty() && self.collector()?.is_none();
            return Ok(config);
        };
        let values = found.as_map().into_iter().flatten().filter(|(name, _)| !RESOURCE_FACTS.contains(&name.as_str()));
        let mut public: PlainValue = values.map(|(name, value)| (name.clone(), value.clone())).collect();
        let mut plain = public.clone();
        for (name, text) in secrets {
            config.mask.add(text);
            plain.set(name, text.as_str());
            public.set(name, secret_digest::digest_secret(text.as_bytes()));
        }
        for (whole, facts) in [(&mut config.plain.0, plain), (&mut config.public, public)] {
            let mut header = whole.get("suil").cloned().unwrap_or_else(PlainValue::map);
            header.set("facts", facts);
            whole.set("suil", header);
        }
        // Stored facts have a placeholder for each secret, and the code may reject it.
        let is_stored = |fact: &DeclaredFact| {
            let value = found.get(&fact.name).and_then(PlainValue::as_str);
            fact.is_secret && value == Some(secret_digest::HIDDEN_SECRET) && !secrets.contains_key(&fact.name)
        };
        if declared.iter().any(is_stored) && self.resources(&Arc::new(config.clone())).is_err() {
            (config.is_complete, config.lacks_secret_fact) = (false, true);
        }
        Ok(config)
    }

    fn find_definition(&self, function: &str) -> Option<suil_base::core::Place> {
        self.inner.sources.definition(&self.inner.files.display_path(super::MAIN).display().to_string(), function)
    }
}
