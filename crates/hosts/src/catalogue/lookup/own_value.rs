//! Resolves the markers in the data of one node.

use super::joined_text::TextUse;
use super::node_values::{FoundValue, NodeValues};
use super::{check_answer, to_address};
use std::sync::Arc;
use suil_base::core::{Place, Problem};
use suil_base::data::{LookupQuery, YamlEntry, YamlKind, YamlValue, yaml_value::LookupSource};

/// The largest number of values of which each reads the next.
const DEEPEST: usize = 100;

/// The largest number of values that tags add to the data of a node. Values that contain each other twice would double with each step.
const MOST_VALUES: usize = 100_000;
/// A text counts as one further value for each of these bytes.
const BYTES_OF_A_VALUE: usize = 1024;

/// The answer to a `!VALUE`, a `!TEXT`, a `!FILE` or a `!CODE`.
#[derive(Clone, Debug, Default)]
pub struct OwnValue {
    /// `None` if the module knows the key, and the node has no value for it.
    pub value: Option<YamlValue>,
    /// True if the value depends on facts that are not read.
    pub is_unknown: bool,
    /// As [`NodeValues::has_read_foreign_value`].
    pub is_foreign: bool,
    /// The values of that sort which a `!CODE` has read.
    pub foreign_inputs: Vec<YamlValue>,
    /// The keys inside the value for which a `!CODE` gives `None`.
    pub omitted_keys: Arc<[String]>,
    /// True if the value is a mapping of entries, which replace the key of a `!CODE` in `resources`.
    pub gives_resources: bool,
    /// The number of values in it. A lookup of other nodes counts as one.
    pub size: usize,
    /// The place where the value of a `!VALUE` was written.
    pub source: Option<Place>,
    /// The other things that were read: a path, and the place of its value unless it is a fact.
    pub parts: Vec<(String, Option<Place>)>,
}

impl NodeValues<'_> {
    /// Resolves the markers in a value, and all markers that they depend on.
    pub fn resolve_all(&mut self, value: &YamlValue) {
        match &value.kind {
            YamlKind::Lookup(lookup) if let Some(merge) = &lookup.merge => {
                merge.parts.iter().for_each(|part| self.resolve_all(part));
                if self.problems.is_empty() {
                    self.problems
                        .extend(self.lookups.merge_parts(merge, self.node_file.number).err().into_iter().flatten());
                }
            }
            YamlKind::Lookup(lookup) if lookup.reads_other_nodes() => self.resolve_lookup(lookup, value.place),
            YamlKind::Lookup(lookup) => self.resolve_own_value(lookup, value.place),
            YamlKind::List(list) => {
                for item in list.iter() {
                    self.resolve_all(item);
                    self.check_lost_keys(item);
                }
            }
            YamlKind::Map(map) => map.values().for_each(|slot| self.resolve_all(&slot.value)),
            YamlKind::Scalar(_) | YamlKind::Secret(_) => {}
        }
    }

    /// An item of a list is often a rule, which may allow more without one of its keys.
    fn check_lost_keys(&mut self, item: &YamlValue) {
        for (key, YamlEntry { value, .. }) in item.map().into_iter().flatten() {
            let YamlKind::Lookup(lookup) = &value.kind else { continue };
            // There, `None` is a condition that the user has written.
            if lookup.from == LookupSource::Code {
                continue;
            }
            let Some((_, own)) = self.lookups.own.get(&to_address(lookup)) else { continue };
            if own.value.is_some() || own.is_unknown || &**key == super::SOURCE_KEY || !self.problems.is_empty() {
                continue;
            }

            let what =
                format!("a node has no value for `{}`, so `{key}` of this item would have its default", lookup.field);
            let problem = Problem::new(what)
                .at(value.place)
                .note(format!("it is part of the data of node `{}`", self.node_file.name))
                .help("move the item to a layer whose nodes all have the value");
            self.problems.push(problem);
        }
    }

    fn resolve_lookup(&mut self, lookup: &Arc<LookupQuery>, place: Place) {
        if self.lookups.by_marker.contains_key(&to_address(lookup)) {
            return;
        }
        let (answer, node) =
            (self.cache.answer(self.workspace, lookup, place, Some(self.node_file)), self.node_file.number);
        if !self.cache.accepts_any_answer && answer.is_good() && !answer.is_unknown(lookup, node) {
            self.problems.extend(check_answer(lookup, place, &answer, node));
        }
        self.lookups.by_marker.insert(to_address(lookup), (lookup.clone(), answer));
    }

    fn resolve_own_value(&mut self, lookup: &Arc<LookupQuery>, place: Place) {
        if self.lookups.own.contains_key(&to_address(lookup)) {
            return;
        }
        if let Some(from) = self.trail.iter().position(|(other, _)| Arc::ptr_eq(other, lookup)) {
            let problem = self.circle_problem(from);
            return self.problems.push(problem);
        }
        if self.trail.len() >= DEEPEST {
            return self.problems.push(Problem::new(format!("more than {DEEPEST} values read each other")).at(place));
        }
        self.trail.push((lookup.clone(), place));
        let was_foreign = std::mem::take(&mut self.has_read_foreign_value);
        self.expanded_size = 0;
        let own = match lookup.from {
            LookupSource::Text => self.join_text(&lookup.field, place, TextUse::Data),
            LookupSource::File => self.read_file(&lookup.field, place),
            LookupSource::Code => self.compute(lookup, place),
            _ => self.read_value(lookup, place),
        };
        let is_foreign = std::mem::replace(&mut self.has_read_foreign_value, was_foreign);
        self.trail.pop();

        // An error about the value is an error of the line that reads it.
        let value = own.value.map(|value| YamlValue { place, ..value });
        let size = match &value {
            Some(text @ YamlValue { kind: YamlKind::Scalar(_), .. }) => self.count_values(text).0,
            _ => self.expanded_size,
        };
        self.lookups.own.insert(to_address(lookup), (lookup.clone(), OwnValue { value, is_foreign, size, ..own }));
    }

    /// Returns the number of values after the resolved markers are replaced. `None` if they add too many, which is a problem.
    pub(super) fn check_size(&mut self, value: &YamlValue) -> Option<usize> {
        let (written, added) = self.count_values(value);
        if added <= MOST_VALUES {
            return Some(written + added);
        }

        if self.problems.is_empty() {
            let largest = self.lookups.own.values().map(|(_, own)| own).max_by_key(|own| own.size);
            let place =
                self.trail.last().map(|(_, place)| *place).or(largest.and_then(|own| Some(own.value.as_ref()?.place)));
            let problem = Problem::new("`!VALUE` adds more than 100,000 values to the data of a node");
            self.problems
                .push(Problem { place, ..problem.help("check for values that contain each other several times") });
        }
        None
    }

    /// The numbers of written values, and of those that the node's own markers add.
    pub(super) fn count_values(&self, value: &YamlValue) -> (usize, usize) {
        let add = |(written, added), item: &YamlValue| {
            let (more_written, more_added) = self.count_values(item);
            (written + more_written, added + more_added)
        };
        match &value.kind {
            YamlKind::List(list) => list.iter().fold((1, 0), add),
            YamlKind::Map(map) => map.values().map(|entry| &entry.value).fold((1, 0), add),
            YamlKind::Lookup(lookup) if let Some(merge) = &lookup.merge => merge.parts.iter().fold((0, 0), add),
            YamlKind::Lookup(lookup) => (1, self.lookups.own.get(&to_address(lookup)).map_or(0, |(_, own)| own.size)),
            YamlKind::Scalar(scalar) => (1 + scalar.text.len() / BYTES_OF_A_VALUE, 0),
            YamlKind::Secret(_) => (1, 0),
        }
    }

    fn read_value(&mut self, lookup: &LookupQuery, place: Place) -> OwnValue {
        match self.read(&lookup.field, place) {
            FoundValue::Value(value) if value.place == place => {
                OwnValue { value: Some(value), parts: vec![(lookup.field.clone(), None)], ..OwnValue::default() }
            }
            FoundValue::Value(value) => {
                OwnValue { source: Some(value.place), value: Some(value), ..OwnValue::default() }
            }
            FoundValue::Empty => OwnValue::default(),
            FoundValue::Unknown => OwnValue { is_unknown: true, ..OwnValue::default() },
            FoundValue::NoModule | FoundValue::NoKey => {
                self.report_missing_value(&format!("`{}`", lookup.to_marker()), &lookup.field, place);
                OwnValue::default()
            }
        }
    }

    fn circle_problem(&self, from: usize) -> Problem {
        let circle = self.trail.get(from..).unwrap_or_default();
        let names = circle.iter().chain(circle.first()).map(|(lookup, _)| format!("`{}`", lookup.field));
        let what = format!("values read each other in a circle: {}", names.collect::<Vec<_>>().join(" -> "));
        let problem = Problem::new(what).help("write one of these values without `!VALUE`");
        let mut places = circle.iter().map(|(lookup, place)| (format!("`{}` is read at", lookup.field), *place));
        let problem = places.next().map(|(_, place)| problem.clone().at(place)).unwrap_or(problem);
        places.fold(problem, |problem, (text, place)| problem.note_at(text, place))
    }
}
