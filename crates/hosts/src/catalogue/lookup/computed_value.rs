//! `!CODE`: reads the values that an expression names, and lets the interpreter compute its result.

use super::super::entry_impact::is_written_alike;
use super::super::fact_store::PROBE;
use super::super::node_system::NodeSystem;
use super::node_values::{FoundValue, NodeValues, WRITTEN_NAMES};
use super::own_value::OwnValue;
use crate::library::VARS_KEY;
use std::collections::HashMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;
use suil_base::core::{Place, PlainValue, Problem, Problems, Result};
use suil_base::data::expression::{ComputedValue, DataRead, Expression};
use suil_base::data::{LookupQuery, YamlEntry, YamlKind, YamlMap, YamlValue};

/// The results so far, by the place of the tag and the hash of the inputs. Each has its inputs.
#[derive(Default)]
pub struct ComputedValues(HashMap<(Place, u64), (YamlValue, ComputedValue)>);

/// The values that one expression has read on one node.
struct ExpressionInputs {
    tag: Place,
    values: YamlMap,
    /// The paths that the node does not have. They are only an error if the evaluation gets there.
    missing: Vec<Vec<String>>,
    own: OwnValue,
}

impl NodeValues<'_> {
    pub(super) fn compute(&mut self, lookup: &LookupQuery, tag: Place) -> OwnValue {
        let Some(compiler) = self.workspace.expression_compiler() else {
            return OwnValue { is_unknown: true, ..OwnValue::default() };
        };
        let expression = match compiler.compile(&lookup.field, tag, &|name| self.is_data_name(name)) {
            Ok(expression) => expression,
            Err(problems) => {
                let problems = Vec::from_iter(problems.into_iter().map(|problem| self.suggest_variable(problem, tag)));
                self.problems.extend(problems);
                return OwnValue::default();
            }
        };
        self.lookups.library_files = expression.library_files();

        let known_problems = self.problems.len();
        let mut inputs =
            ExpressionInputs { tag, values: YamlMap::new(), missing: Vec::new(), own: OwnValue::default() };
        expression.reads().iter().for_each(|read| self.add_read(read, &mut inputs));
        let ExpressionInputs { values, missing, own, .. } = inputs;
        if own.is_unknown || self.problems.len() > known_problems {
            return own;
        }

        match self.cache.computed.evaluate(&*expression, values, tag) {
            Ok(ComputedValue { value, gives_resources, omitted_keys }) => {
                self.expanded_size = value.as_ref().map_or(0, |value| self.count_values(value).0);
                OwnValue { value, gives_resources, omitted_keys, ..own }
            }
            Err(problems) => {
                self.report_failure(problems, &missing);
                own
            }
        }
    }

    /// A template knows a variable by its bare name, so users try that in an expression too.
    fn suggest_variable(&mut self, problem: Problem, tag: Place) -> Problem {
        let variables = self.read_section(VARS_KEY, "", tag).flatten();
        match variables.iter().filter_map(YamlValue::map).flat_map(YamlMap::keys).find(|name| problem.is_about(name)) {
            Some(name) => problem.help(format!("did you mean `{VARS_KEY}.{name}`?")),
            None => problem,
        }
    }

    fn is_data_name(&self, name: &str) -> bool {
        [VARS_KEY, PROBE, "facts", "deployment"].contains(&name)
            || self.is_key_of_node_file(name)
            || self.workspace.library().get(name).is_some()
    }

    fn is_key_of_node_file(&self, name: &str) -> bool {
        ["role", "roles"].contains(&name) || self.workspace.groups().iter().any(|group| **group == *name)
    }

    fn add_read(&mut self, DataRead { keys, is_optional }: &DataRead, inputs: &mut ExpressionInputs) {
        match keys.as_slice() {
            [name, ..] if self.is_key_of_node_file(name) => {
                let name = std::slice::from_ref(name);
                inputs.set(name, YamlValue::from_plain_value(&PlainValue::Null, inputs.tag));
                self.add_path(name, true, inputs);
            }
            [name] if name == PROBE => {
                for fact in WRITTEN_NAMES.into_iter().chain(NodeSystem::list_fact_names()) {
                    self.add_path(&[name.clone(), fact.to_owned()], false, inputs);
                }
            }
            _ => {
                inputs.make_mapping(keys.get(..1).unwrap_or_default());
                self.add_path(keys, *is_optional, inputs);
            }
        }
    }

    fn add_path(&mut self, keys: &[String], is_optional: bool, inputs: &mut ExpressionInputs) {
        let (path, tag) = (keys.join("."), inputs.tag);
        let had_foreign_value = std::mem::take(&mut self.has_read_foreign_value);
        let found = self.read(&path, tag);
        let is_foreign = self.has_read_foreign_value;
        self.has_read_foreign_value |= had_foreign_value;

        match found {
            FoundValue::Value(value) => {
                inputs.own.foreign_inputs.extend(is_foreign.then(|| value.clone()));
                inputs.own.parts.push((path, Some(value.place).filter(|source| *source != tag)));
                inputs.set(keys, value);
            }
            FoundValue::Unknown => inputs.own.is_unknown = true,
            // A field that a module knows is `None` without a value. A missing variable may be a typing error.
            FoundValue::Empty if !is_optional && keys.len() > 1 && !path.starts_with("vars.") => {
                inputs.set(keys, YamlValue::from_plain_value(&PlainValue::Null, tag));
            }
            FoundValue::Empty | FoundValue::NoModule | FoundValue::NoKey => {
                inputs.missing.push(keys.to_vec());
                match keys {
                    [_] | [_, _] | [] => {}
                    // The other keys of that mapping stay unread, because the expression itself may be one of them.
                    [parent @ .., _] if self.has_mapping(&parent.join("."), tag) => _ = inputs.make_mapping(parent),
                    [parent @ .., _] => self.add_path(parent, false, inputs),
                }
            }
        }
    }

    /// A key that the node lacks gets the same explanation as with `!VALUE`.
    fn report_failure(&mut self, problems: Problems, missing: &[Vec<String>]) {
        for problem in problems {
            let cause = missing.iter().rev().find(|keys| keys.last().is_some_and(|key| problem.is_about(key)));
            match (cause, problem.place) {
                (Some(keys), Some(place)) => {
                    let path = keys.join(".");
                    self.report_missing_value(&format!("`{path}` of the `!CODE`"), &path, place);
                }
                _ => self.problems.push(self.note_node(problem)),
            }
        }
    }

    fn note_node(&self, problem: Problem) -> Problem {
        problem.note(format!("it is part of the data of node `{}`", self.node_file.name))
    }

    /// Only a key of `resources` may give resources. There, an empty list is no resource at all.
    pub(super) fn check_computed_resources(&mut self, data: &YamlValue) {
        let mut misplaced: HashMap<usize, Option<Place>> = HashMap::new();
        for (address, (_, own)) in self.lookups.own.iter().filter(|(_, (_, own))| own.gives_resources) {
            misplaced.insert(*address, own.value.as_ref().map(|value| value.place));
        }

        let mut open = Vec::from_iter(data.get(crate::library::RESOURCES_MODULE).map(|resources| (resources, false)));
        while let Some((value, is_entry)) = open.pop() {
            match &value.kind {
                YamlKind::Map(entries) if !is_entry => open.extend(entries.values().map(|entry| (&entry.value, true))),
                YamlKind::Lookup(marker) => {
                    open.extend(marker.list_merged_parts().iter().map(|part| (part, is_entry)));
                    let address = super::to_address(marker);
                    if let Some((_, own)) =
                        self.lookups.own.get_mut(&address).filter(|_| is_entry && value.as_code().is_some())
                    {
                        misplaced.remove(&address);
                        own.value.take_if(|value| value.list().is_some_and(<[YamlValue]>::is_empty));
                    }
                }
                _ => {}
            }
        }

        for place in misplaced.into_values() {
            let problem = Problem::new("this `!CODE` gives resources, but it is not the value of a key in `resources`")
                .help("write it below `resources`, with any label as its key: `backups: !CODE …`");
            self.problems.push(Problem { place, ..problem });
        }
    }
}

impl ExpressionInputs {
    fn set(&mut self, keys: &[String], value: YamlValue) {
        let tag = self.tag;
        if let Some((key, parent)) = keys.split_last()
            && let Some(mapping) = self.make_mapping(parent)
        {
            mapping.insert(key.as_str().into(), YamlEntry { key: tag, value });
        }
    }

    /// Returns the mapping at this path, which is added if it is new. `None` if another value is there.
    fn make_mapping(&mut self, keys: &[String]) -> Option<&mut YamlMap> {
        let empty = || YamlEntry { key: self.tag, value: YamlValue::from_plain_value(&PlainValue::map(), self.tag) };
        keys.iter().try_fold(&mut self.values, |mapping, key| {
            match &mut mapping.entry(key.as_str().into()).or_insert_with(empty).value.kind {
                YamlKind::Map(inner) => Some(Arc::make_mut(inner)),
                _ => None,
            }
        })
    }
}

impl ComputedValues {
    /// Evaluates an expression once for all nodes that give it the same inputs.
    fn evaluate(&mut self, expression: &dyn Expression, inputs: YamlMap, tag: Place) -> Result<ComputedValue> {
        let inputs = Arc::new(inputs);
        let whole = YamlValue { kind: YamlKind::Map(inputs.clone()), place: tag };
        let mut hasher = DefaultHasher::new();
        hash_value(&whole, &mut hasher);
        let key = (tag, hasher.finish());

        if let Some((_, result)) = self.0.get(&key).filter(|(known, _)| is_written_alike(known, &whole)) {
            return Ok(result.clone());
        }
        let result = expression.evaluate(&inputs, tag)?;
        self.0.insert(key, (whole, result.clone()));
        Ok(result)
    }
}

fn hash_value(value: &YamlValue, hasher: &mut DefaultHasher) {
    match &value.kind {
        YamlKind::Scalar(scalar) => scalar.text.hash(hasher),
        YamlKind::List(items) => items.iter().for_each(|item| hash_value(item, hasher)),
        YamlKind::Map(map) => {
            for (key, entry) in map.iter() {
                key.hash(hasher);
                hash_value(&entry.value, hasher);
            }
        }
        YamlKind::Secret(secret) => secret.base64.hash(hasher),
        YamlKind::Lookup(_) => {}
    }
}
