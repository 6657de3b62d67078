//! Lookups: finds their values on other nodes, and replaces each marker by them.
//!
//! A marker is answered once for all entries that contain it, and replaced only when the data of an entry is used. Ten
//! thousand nodes that each list every other node would be a hundred million values, which are never needed at once.

mod computed_commands;
mod computed_value;
mod fact_path;
mod fact_sources;
mod job_nodes;
mod joined_text;
mod lookup_answer;
mod lookup_cache;
pub mod lookup_formatter;
mod lookup_result;
mod lookup_selector;
mod lost_limits;
mod node_values;
mod own_value;
mod shell_code;
mod template_lookups;
mod used_lookups;
mod workspace_file;

pub use fact_sources::{FactSource, warn_of_failed_sources, warn_of_stored_facts, warn_of_unread_facts};
pub use lookup_answer::LookupAnswer;
pub use lookup_cache::LookupCache;
pub(super) use lookup_cache::read_section;
pub use lookup_formatter::{SecretOpener, join_names};
pub use lookup_result::LookupResult;
pub(super) use lookup_selector::LookupSelector;
pub use node_values::OwnData;
pub use template_lookups::{TemplateAnswer, TemplateLookups};
pub use used_lookups::UsedLookups;

pub(super) use fact_path::find_fact;

use super::node_file::NodeFile;
use super::workspace::Workspace;
use lookup_selector::describe_selection;
use node_values::NodeValues;
use own_value::OwnValue;
use std::collections::HashMap;
use std::sync::Arc;
use suil_base::core::{Place, Problem, Result};
use suil_base::data::{
    LookupQuery, YamlEntry, YamlKind, YamlMap, YamlValue,
    expression::SOURCE_KEY,
    is_same_value,
    merge::DeferredMerge,
    merge_layer,
    yaml_value::{LookupSource, SelfInclusion},
};

/// The answers to the markers of one entry, by the address of the marker. Its `Arc` keeps the address valid.
#[derive(Clone, Debug, Default)]
pub struct NodeLookups {
    by_marker: HashMap<usize, (Arc<LookupQuery>, Arc<LookupAnswer>)>,
    /// The answers to `!VALUE`, `!TEXT`, `!FILE` and `!CODE`.
    own: HashMap<usize, (Arc<LookupQuery>, OwnValue)>,
    /// The files in `lib/`, if the data has a `!CODE`.
    library_files: Arc<[String]>,
    /// The facts of the node itself that these have used.
    own_facts: Vec<FactSource>,
    pub job_nodes: job_nodes::JobNodes,
}

/// The result of replacing the markers in a value.
enum Expansion {
    /// The value contains no marker, or only those whose facts are not read yet.
    Same,
    Value(YamlValue),
    /// The value is a lookup of one value that found nothing.
    Nothing,
}

fn to_address(lookup: &Arc<LookupQuery>) -> usize {
    Arc::as_ptr(lookup) as usize
}

impl NodeLookups {
    /// Answers every marker in the data of a node.
    ///
    /// # Errors
    /// The problems of its markers. Those of other nodes are in `cache`.
    pub fn resolve(
        workspace: &Workspace,
        node_file: &NodeFile,
        own: OwnData<'_>,
        cache: &mut LookupCache,
    ) -> Result<NodeLookups> {
        let mut values = NodeValues::new(workspace, node_file, Some(own), cache);
        values.resolve_all(own.data);
        values.check_size(own.data);
        values.check_computed_resources(own.data);
        if values.problems.is_empty() {
            values.check_lost_limits(own.data);
        }

        if let Some(resources) = own.data.get(crate::library::RESOURCES_MODULE).filter(|_| values.problems.is_empty()) {
            values.protect_commands(resources, &[]);
            values.protect_computed_commands(crate::library::RESOURCES_MODULE, resources);
        }
        if let Some(apps) = own.data.get(crate::library::APPS_MODULE).filter(|_| values.problems.is_empty()) {
            values.protect_release_commands(apps);
            values.protect_computed_commands(crate::library::APPS_MODULE, apps);
            if own.modules.iter().any(|module| module == crate::library::APPS_MODULE) {
                values.lookups.job_nodes = job_nodes::choose_job_nodes(&mut values, apps)?;
            }
        }
        if values.problems.is_empty() { Ok(values.lookups) } else { Err(values.problems) }
    }

    /// The same for a part of a node's data. A marker that cannot be answered has no value.
    pub fn resolve_partly(workspace: &Workspace, node_file: &NodeFile, own: OwnData<'_>) -> NodeLookups {
        let mut cache = LookupCache::default();
        let mut values = NodeValues::new(workspace, node_file, Some(own), &mut cache);
        values.resolve_all(own.data);
        values.lookups
    }

    /// True if a node that one of the markers reads has a problem.
    pub fn has_broken_answer(&self) -> bool {
        self.by_marker.values().any(|(_, answer)| !answer.is_good())
    }

    /// The same with nothing in place of the texts that lookups find.
    pub fn without_texts(&self) -> NodeLookups {
        let mut short = self.clone();
        let found = short.by_marker.values_mut().map(|(_, answer)| answer);
        found.filter(|answer| answer.is_plain()).for_each(|answer| *answer = Arc::default());
        short
    }

    fn has_code(&self) -> bool {
        self.own.values().any(|(marker, _)| marker.from == LookupSource::Code)
    }

    /// The files in `lib/`, if a `!CODE` has no value until facts are read.
    pub(super) fn list_unevaluated_library_files(&self) -> &[String] {
        let is_waiting = self.own.values().any(|(marker, own)| marker.from == LookupSource::Code && own.is_unknown);
        if is_waiting { &self.library_files } else { &[] }
    }

    /// The answer to a `!LOOKUP` of the entry.
    pub fn find_answer(&self, lookup: &Arc<LookupQuery>) -> Option<&Arc<LookupAnswer>> {
        Some(&self.by_marker.get(&to_address(lookup))?.1)
    }

    /// The answers that may have values of other nodes.
    pub(super) fn list_foreign_answers(&self) -> impl Iterator<Item = &Arc<LookupAnswer>> {
        self.by_marker.values().filter(|(lookup, _)| lookup.self_ != SelfInclusion::Only).map(|(_, answer)| answer)
    }

    /// The values of `!VALUE`, `!TEXT` and `!FILE`.
    pub(super) fn list_own_values(&self) -> impl Iterator<Item = &YamlValue> {
        self.own.values().filter_map(|(_, own)| own.value.as_ref())
    }

    /// The paths that `!FILE` and `!CODE` have read, also on the nodes that its lookups read.
    pub(super) fn list_files(&self) -> impl Iterator<Item = &str> {
        let own = self.own.values().map(|(lookup, _)| lookup).filter(|lookup| lookup.from == LookupSource::File);
        let foreign = self.by_marker.values().flat_map(|(_, answer)| &answer.files);
        own.map(|lookup| &lookup.field).chain(foreign).chain(&*self.library_files).map(String::as_str)
    }

    /// The place where the value of a `!VALUE` was written.
    pub fn find_source(&self, lookup: &Arc<LookupQuery>) -> Option<Place> {
        self.own.get(&to_address(lookup))?.1.source
    }

    /// The values that a `!TEXT`, a `!FILE` or a `!VALUE` of a fact has read: each with its path, and its place if
    /// it has one.
    pub fn list_parts(&self, lookup: &Arc<LookupQuery>) -> &[(String, Option<Place>)] {
        self.own.get(&to_address(lookup)).map_or(&[], |(_, own)| &own.parts)
    }

    /// True if the marker has no value until facts are read.
    fn is_unknown(&self, lookup: &Arc<LookupQuery>, node: u32) -> bool {
        match self.find_answer(lookup) {
            Some(answer) => answer.is_unknown(lookup, node),
            None => self.own.get(&to_address(lookup)).is_some_and(|(_, own)| own.is_unknown),
        }
    }

    /// The value with every marker replaced: by its items in a list, else by a list or by one value. `None` if the
    /// value itself is a marker for one value that was not found. Parts without markers are shared, not copied.
    pub fn expand(&self, value: &YamlValue, node: u32) -> Option<YamlValue> {
        if self.by_marker.is_empty() && self.own.is_empty() {
            return Some(value.clone());
        }
        match self.expand_changed(value, node) {
            Expansion::Same => Some(value.clone()),
            Expansion::Value(value) => Some(value),
            Expansion::Nothing => None,
        }
    }

    fn expand_changed(&self, value: &YamlValue, node: u32) -> Expansion {
        let kind = match &value.kind {
            YamlKind::Lookup(lookup) if let Some(merge) = &lookup.merge => {
                // A merge that fails was reported when the markers were resolved.
                return self.merge_parts(merge, node).unwrap_or(Expansion::Same);
            }
            YamlKind::Lookup(lookup) if self.is_unknown(lookup, node) => return Expansion::Same,
            YamlKind::Lookup(lookup) if lookup.one => {
                return match self.find_one(lookup, node) {
                    Some(found) => Expansion::Value(YamlValue { place: value.place, ..found }),
                    None => Expansion::Nothing,
                };
            }
            YamlKind::Lookup(lookup) => YamlKind::List(self.list_values(lookup, node)),
            YamlKind::List(list) => match self.expand_list(list, node) {
                Some(list) => YamlKind::List(Arc::new(list)),
                None => return Expansion::Same,
            },
            YamlKind::Map(map) => {
                let mut copy: Option<YamlMap> = None;
                for (key, slot) in map.iter() {
                    let expansion = self.expand_changed(&slot.value, node);
                    if matches!(expansion, Expansion::Same) {
                        continue;
                    }
                    let copy = copy.get_or_insert_with(|| YamlMap::clone(map));
                    match expansion {
                        Expansion::Value(entries) if self.gives_resources(&slot.value) => {
                            replace_label(copy, key, &entries);
                        }
                        Expansion::Value(value) => drop(copy.insert(key.clone(), YamlEntry { key: slot.key, value })),
                        _ if &**key == SOURCE_KEY && slot.value.as_code().is_some() => {
                            copy.insert(key.clone(), admit_nobody(slot));
                        }
                        _ => drop(copy.shift_remove(key)),
                    }
                }
                match copy {
                    Some(copy) => YamlKind::Map(Arc::new(copy)),
                    None => return Expansion::Same,
                }
            }
            YamlKind::Scalar(_) | YamlKind::Secret(_) => return Expansion::Same,
        };
        Expansion::Value(YamlValue { kind, place: value.place })
    }

    /// Merges a `!CODE` with the value of another layer, as if its result were written in its place.
    fn merge_parts(&self, merge: &DeferredMerge, node: u32) -> Result<Expansion> {
        let [lower, upper] = &merge.parts;
        let is_unknown = |value: &Option<YamlValue>| value.as_ref().is_some_and(|value| value.as_code().is_some());

        let computed_upper = upper.as_code().map(|_| self.expand(upper, node));

        // Resources under one label replace each other. So does any value with another tag, such as a `!LOOKUP`.
        let has_other_tag = matches!(lower.kind, YamlKind::Lookup(_)) && lower.as_code().is_none();
        let is_replaced = self.gives_resources(lower)
            || self.gives_resources(upper)
            || has_other_tag && matches!(computed_upper, Some(Some(_)));
        let lower = if is_replaced { None } else { self.expand(lower, node) };
        if is_unknown(&lower) || computed_upper.as_ref().is_some_and(is_unknown) {
            return Ok(Expansion::Same);
        }

        let merged = match computed_upper {
            Some(None) => lower,
            Some(Some(computed)) => merge_layer(lower, &computed.into())?,
            None => merge_layer(lower, &merge.upper)?,
        };
        Ok(merged.and_then(|merged| self.expand(&merged, node)).map_or(Expansion::Nothing, Expansion::Value))
    }

    pub(super) fn gives_resources(&self, value: &YamlValue) -> bool {
        value.as_code().is_some_and(|code| match code.list_merged_parts() {
            [_, upper] => self.gives_resources(upper),
            _ => self.own.get(&to_address(code)).is_some_and(|(_, own)| own.gives_resources),
        })
    }

    fn expand_list(&self, list: &[YamlValue], node: u32) -> Option<Vec<YamlValue>> {
        let mut copy: Option<Vec<YamlValue>> = None;
        for (index, item) in list.iter().enumerate() {
            let expansion = self.expand_changed(item, node);
            if matches!(expansion, Expansion::Same) && copy.is_none() {
                continue;
            }
            let copy = copy.get_or_insert_with(|| list.iter().take(index).cloned().collect());
            match (&item.kind, expansion) {
                // The values of a lookup are inserted between the other items.
                (YamlKind::Lookup(_), Expansion::Value(found)) => match &found.kind {
                    YamlKind::List(items) => copy.extend(items.iter().cloned()),
                    _ => copy.push(found),
                },
                (_, Expansion::Value(changed)) => copy.push(keep_lost_source(item, changed)),
                (_, Expansion::Same) => copy.push(item.clone()),
                (_, Expansion::Nothing) => {}
            }
        }
        copy
    }

    fn find_one(&self, lookup: &Arc<LookupQuery>, node: u32) -> Option<YamlValue> {
        match lookup.reads_other_nodes() {
            true => self.list_values(lookup, node).first().cloned(),
            false => self.own.get(&to_address(lookup))?.1.value.clone(),
        }
    }

    fn list_values(&self, lookup: &Arc<LookupQuery>, node: u32) -> Arc<Vec<YamlValue>> {
        match self.by_marker.get(&to_address(lookup)) {
            Some((lookup, answer)) => answer.list(node, lookup.self_),
            None => Arc::default(),
        }
    }
}

/// Puts the entries that a `!CODE` gives in the place of their label. They get the place of the label, which decides when they run.
fn replace_label(resources: &mut YamlMap, label: &str, entries: &YamlValue) {
    let Some((position, _, label)) = resources.shift_remove_full(label) else { return };
    let written_count = resources.len();
    for (key, entry) in entries.map().into_iter().flatten() {
        YamlEntry { key: label.key, value: entry.value.clone() }.add_with_free_key(key, resources);
    }

    let added = resources.split_off(written_count);
    let below = resources.split_off(position);
    resources.extend(added.into_iter().chain(below));
}

/// A rule whose `from` has found no value admits nobody. Without the key, it would have its default and admit everybody.
fn keep_lost_source(written: &YamlValue, mut expanded: YamlValue) -> YamlValue {
    if let (Some((key, entry)), YamlKind::Map(rule)) =
        (written.map().and_then(|rule| rule.get_key_value(SOURCE_KEY)), &mut expanded.kind)
        && !rule.contains_key(key)
    {
        Arc::make_mut(rule).insert(key.clone(), admit_nobody(entry));
    }
    expanded
}

fn admit_nobody(source: &YamlEntry) -> YamlEntry {
    YamlEntry { key: source.key, value: YamlValue { kind: YamlKind::List(Arc::default()), place: source.value.place } }
}

/// The problem of a required lookup without a value, and of a lookup for one value that finds different ones.
fn check_answer(lookup: &LookupQuery, place: Place, answer: &LookupAnswer, node: u32) -> Option<Problem> {
    if answer.count(node, lookup.self_) == 0 {
        return lookup.required.then(|| no_result_problem(lookup, place, answer));
    }
    if let Some(problem) = check_lacking_nodes(lookup, place, answer, node) {
        return Some(problem);
    }

    let values = if lookup.one { answer.list(node, lookup.self_) } else { Arc::default() };
    let (first, other) = values.first().and_then(|first| {
        let other = values.iter().find(|value| !is_same_value(value, first))?;
        Some((first, other))
    })?;
    let show = |value: &YamlValue| value.scalar().map_or_else(String::new, |scalar| format!("`{}` at", scalar.text));
    Some(
        Problem::new(format!("lookup of `{}` finds {} values, not one", lookup.field, values.len()))
            .at(place)
            .expected("expected one value, or the same on all nodes, because of `one: yes`")
            .note_at(show(first), first.place)
            .note_at(show(other), other.place)
            .help("select the node with `nodes`, `role` or `self`, or remove `one`"),
    )
}

/// A lookup with a role or a module means all nodes that have it. Any other lookup may use its field to choose nodes.
fn check_lacking_nodes(lookup: &LookupQuery, place: Place, answer: &LookupAnswer, node: u32) -> Option<Problem> {
    if !lookup.required || lookup.roles.is_empty() && lookup.modules.is_empty() {
        return None;
    }

    let lacking = answer.lacking.iter().filter(|(number, _)| *number != node || lookup.self_ == SelfInclusion::Include);
    let names = lookup_formatter::name_nodes(lacking.map(|(_, name)| &**name))?;
    let problem = Problem::new(format!("lookup of `{}` finds no value on {names}", lookup.field))
        .at(place)
        .expected(format!("expected a value on each node{}", describe_selection(lookup)))
        .help("set the value there, or add `required: no` to leave such nodes out");
    Some(problem)
}

fn no_result_problem(lookup: &LookupQuery, place: Place, answer: &LookupAnswer) -> Problem {
    let mut among = match (lookup.nodes.as_str(), describe_selection(lookup).as_str()) {
        ("*", "") => "on any node".to_owned(),
        ("*", selection) => format!("on a node{selection}"),
        (nodes, selection) => format!("on a node{selection} named `{nodes}`"),
    };
    if !lookup.same.is_empty() {
        among += &format!(" with the same `{}`", lookup.same.join("`, `"));
    }
    if let Some(environment) = &answer.environment {
        among += &format!(" in `{environment}`");
    }
    let kind = match lookup.ip {
        None => "a value",
        Some(_) => "an address",
    };
    let itself = match lookup.self_ {
        SelfInclusion::Include => "",
        SelfInclusion::Exclude => " other than this node",
        SelfInclusion::Only => ", but only on this node",
    };
    let problem = Problem::new(format!("lookup of `{}` finds nothing", lookup.field))
        .at(place)
        .expected(format!("expected {kind} {among}{itself}"));
    if lookup.from == LookupSource::Facts {
        let (note, help) = match answer.uses_stored_facts {
            true => (
                "the lookup reads the facts that were last stored in facts/",
                "read the facts of the other nodes with `suil facts --node NODE`",
            ),
            false => ("this run has read the facts", "apply the nodes that get this fact"),
        };
        return problem.note(note).help(match answer.suggestion() {
            Some(near) => format!("did you mean `{near}`?"),
            None => format!("{help}, or add `required: false` to get an empty list until then"),
        });
    }
    if answer.environment.is_some() {
        return problem.help("set the field there, or add `environment: NAME` to read another environment");
    }
    if !lookup.fields.is_empty() {
        return problem
            .note("a node must have the modules of all fields")
            .help("add `required: false` to get an empty list");
    }
    problem.help("set the field there, or add `required: false` to get an empty list")
}
