//! Keeps the placeholders of secrets off the nodes.
//!
//! Module code gets a placeholder for each secret in `module_config()`, and in facts that were masked. If its result
//! changes in a trial with other placeholders, the code would write one to the node, perhaps encoded or hashed.

use super::{Module, ModuleConfig, QueuedOperation};
use crate::resource::Resource;
use std::sync::Arc;
use suil_base::core::{Place, PlainValue, Problem, Result};

/// The start of all placeholders, and its replacement in a trial.
const PLACEHOLDER: &str = "‹secret";
const OTHER: &str = "«Other";

/// A resource or an operation that depends on a placeholder.
struct AffectedResult {
    name: String,
    place: Option<Place>,
}

/// Returns `value` with other placeholders, or `None` if it has none.
fn replace_placeholders(value: &PlainValue) -> Option<PlainValue> {
    let mut changed = has_placeholder(value).then(|| value.clone())?;
    changed.visit_texts(&mut |text| *text = text.replace(PLACEHOLDER, OTHER));
    Some(changed)
}

fn has_placeholder(value: &PlainValue) -> bool {
    match value {
        PlainValue::Str(text) => text.contains(PLACEHOLDER),
        PlainValue::List(items) => items.iter().any(has_placeholder),
        PlainValue::Map(map) => map.values().any(has_placeholder),
        _ => false,
    }
}

/// The dotted path of each placeholder in `value`, with a copy of `value` in which only that placeholder is replaced.
fn list_single_changes(value: &PlainValue) -> Vec<(String, PlainValue)> {
    let mut all = Vec::new();
    for (key, item) in value.as_map().into_iter().flatten() {
        for (path, item) in list_single_changes(item) {
            let mut changed = value.clone();
            changed.set(key, item);
            all.push((format!(".{key}{path}"), changed));
        }
    }
    let items = value.as_list().unwrap_or_default();
    for (at, item) in items.iter().enumerate() {
        for (path, item) in list_single_changes(item) {
            let changed = items.iter().enumerate().map(|(n, other)| if n == at { &item } else { other });
            all.push((format!(".{at}{path}"), changed.cloned().collect()));
        }
    }
    all.extend(value.as_str().and_then(|_| replace_placeholders(value)).map(|changed| (String::new(), changed)));
    all
}

impl Module {
    /// Refuses a result of `call` that depends on a secret of another module.
    pub(super) fn refuse_foreign_secrets<T: NodeEffect>(
        &self,
        config: &ModuleConfig,
        result: &[T],
        call: impl Fn(&Arc<ModuleConfig>) -> Result<Vec<T>>,
    ) -> Result<(), Problem> {
        for (other, values) in config.others.iter().filter(|_| !config.is_trial) {
            let try_values = |changed: PlainValue| {
                let mut trial = config.to_trial();
                trial.others.insert(other.clone(), changed);
                find_affected(result, &call(&Arc::new(trial)).ok()?)
            };
            let Some(affected) = replace_placeholders(values).and_then(try_values) else { continue };
            let used =
                list_single_changes(values).into_iter().find(|(_, changed)| try_values(changed.clone()).is_some());
            let key = used.map_or(".KEY".to_owned(), |(path, _)| path);
            let problem = self.describe_affected(affected, &format!("a secret in `{other}{key}`"));
            return Err(problem.note("`module_config()` returns a placeholder instead of each secret").help(format!(
                "add a field `t.secret()` to this module, and set it to `!VALUE {other}{key}` in the data"
            )));
        }
        Ok(())
    }

    /// Refuses resources and operations that depend on a masked part of the node's facts. `facts` is the argument with
    /// which `deploy()` has queued `queued`.
    pub fn refuse_masked_facts(
        &self,
        config: &ModuleConfig,
        (queued, facts, force): (&[QueuedOperation], &PlainValue, bool),
    ) -> Result<(), Problem> {
        let in_resources = || {
            let mut header = config.plain.get("suil")?.clone();
            header.set("facts", replace_placeholders(header.get("facts")?)?);
            let mut trial = config.to_trial();
            let own = self.resources(&Arc::new(trial.clone())).ok()?;
            trial.plain.0.set("suil", header);
            find_affected(&own, &self.resources(&Arc::new(trial)).ok()?)
        };
        let in_operations = || {
            let changed = queued.first().and_then(|_| replace_placeholders(facts))?;
            find_affected(queued, &self.deploy(&Arc::new(config.to_trial()), &changed, force).ok()?)
        };
        let Some(affected) = in_resources().or_else(in_operations) else { return Ok(()) };
        Err(self
            .describe_affected(affected, "a fact in which a secret is masked")
            .help("read it in `facts()` with `secret = True`, and use it in `resources()`"))
    }

    fn describe_affected(&self, AffectedResult { name, place }: AffectedResult, source: &str) -> Problem {
        Problem { place, ..Problem::new(format!("module `{}`: `{name}` uses {source}", self.name())) }
    }
}

/// A resource or an operation.
pub(super) trait NodeEffect {
    fn has_same_effect(&self, other: &Self) -> bool;
    fn describe(&self) -> (String, Option<Place>);
}

impl NodeEffect for Arc<dyn Resource> {
    fn has_same_effect(&self, other: &Self) -> bool {
        let (own, other) = (self.declaration(), other.declaration());
        own.name == other.name && own.attributes == other.attributes && own.content == other.content
    }

    fn describe(&self) -> (String, Option<Place>) {
        (self.id().to_string(), self.place())
    }
}

impl NodeEffect for QueuedOperation {
    fn has_same_effect(&self, other: &Self) -> bool {
        self.change.action == other.change.action
    }

    fn describe(&self) -> (String, Option<Place>) {
        (self.change.title.clone(), self.place)
    }
}

/// A trial with more or fewer results has only compared a placeholder, which is allowed.
fn find_affected<T: NodeEffect>(own: &[T], trial: &[T]) -> Option<AffectedResult> {
    let pairs = own.iter().zip(trial).filter(|_| own.len() == trial.len());
    let (name, place) = pairs.into_iter().find(|(own, other)| !own.has_same_effect(other))?.0.describe();
    Some(AffectedResult { name, place })
}
