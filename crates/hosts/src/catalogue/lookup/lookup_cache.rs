//! Answers each lookup once for all nodes that share its marker.

use super::super::fact_store::{ModuleFacts, PROBE};
use super::super::node_file::NodeFile;
use super::super::workspace::Workspace;
use super::fact_sources::FactSource;
use super::lookup_formatter::{self, LookupFormatter, SecretOpener};
use super::lookup_selector::LookupSelector;
use super::node_values::{FoundValue, NodeValues};
use super::{LookupAnswer, LookupResult, NodeLookups, fact_path, to_address};
use std::collections::{BTreeSet, HashMap, HashSet};
use std::sync::Arc;
use suil_base::core::{OrderBy, Place, PlainValue, Problem, Problems, Result, nearest::find_nearest};
use suil_base::data::{
    LookupQuery, ResolvedScalar, YamlEntry, YamlKind, YamlMap, YamlValue,
    yaml_value::{LookupSource, SelfInclusion},
};

/// The largest number of lookups of which each reads the next.
const DEEPEST: usize = 16;

/// The address of a marker, and the environment of its readers if the answer depends on that.
type MarkerKey = (usize, Option<Arc<str>>);
/// The marker, and what else its readers have in common if the answer depends on them.
type AnswerKey = (MarkerKey, String);
/// The environment and the roles of a job's nodes, and the name of the job.
type JobKey = (Option<Arc<str>>, Vec<String>, String);

/// The answers to all lookups so far.
#[derive(Default)]
pub struct LookupCache {
    answers: HashMap<AnswerKey, LookupResult>,
    /// The lookups that are being answered, with their fields.
    trail: Vec<(AnswerKey, String, Place)>,
    /// For each marker with `same`, its nodes by their values.
    groups: HashMap<MarkerKey, Arc<NodeGrouping>>,
    /// The values in the data of nodes, by field and node. Only the fields: the sections around them would take several
    /// times the memory of the node files.
    fields: HashMap<String, HashMap<u32, Option<YamlValue>>>,
    /// By node and [`FactSource::reading_name`].
    pub(super) facts: HashMap<(u32, String), Option<Arc<ModuleFacts>>>,
    /// The files of `!FILE`, by path.
    pub(super) files: HashMap<String, YamlValue>,
    pub(super) computed: super::computed_value::ComputedValues,
    /// The node that runs each job.
    pub(super) job_nodes: HashMap<JobKey, String>,
    pub problems: Problems,
    pub warnings: Problems,
    pub(super) open: Option<Arc<SecretOpener>>,
    /// True if an answer may have too few or too many values.
    pub(super) accepts_any_answer: bool,
}

#[derive(Default)]
struct NodeGrouping {
    nodes: HashMap<String, Vec<Arc<NodeFile>>>,
    used: UsedFacts,
}

/// The facts that an answer depends on, while it is put together.
#[derive(Clone, Default)]
struct UsedFacts {
    facts: Vec<FactSource>,
    /// The addresses of other answers whose facts are in the list.
    answers: HashSet<usize>,
    files: BTreeSet<String>,
    is_broken: bool,
}

impl UsedFacts {
    fn add(&mut self, lookups: NodeLookups) {
        self.is_broken |= lookups.has_broken_answer();
        self.files.extend(lookups.list_files().map(str::to_owned));
        self.facts.extend(lookups.own_facts);
        for (_, answer) in lookups.by_marker.into_values() {
            if self.answers.insert(Arc::as_ptr(&answer) as usize) {
                self.facts.extend(answer.facts.iter().cloned());
            }
        }
    }
}

/// A lookup while it is answered.
struct OpenLookup<'a> {
    workspace: &'a Workspace,
    query: &'a LookupQuery,
    place: Place,
    /// The environment of the reader, unless the lookup names its own.
    environment: Option<Arc<str>>,
    used: UsedFacts,
    /// The nodes whose value is a default.
    defaults: Vec<Arc<str>>,
    lacking: Vec<(u32, Arc<str>)>,
}

impl LookupCache {
    pub fn accepting_any_answer() -> LookupCache {
        LookupCache { accepts_any_answer: true, ..LookupCache::default() }
    }

    /// Answers a lookup in the data of `reader`, or in a template.
    pub fn answer(
        &mut self,
        workspace: &Workspace,
        lookup: &Arc<LookupQuery>,
        place: Place,
        reader: Option<&NodeFile>,
    ) -> Arc<LookupAnswer> {
        let known = self.problems.len();
        let environment =
            reader.and_then(|reader| reader.environment.clone()).filter(|_| lookup.environments.is_empty());
        let (used, defaults, lacking) = Default::default();
        let mut open = OpenLookup { workspace, query: lookup, place, environment, used, defaults, lacking };
        let alone = reader.filter(|_| lookup.self_ == SelfInclusion::Only);
        let group = match reader.filter(|_| !lookup.same.is_empty()) {
            Some(reader) if alone.is_none() => self.find_group(&mut open, reader, true),
            _ => Some(alone.map(|reader| reader.name.to_string()).unwrap_or_default()),
        };
        let Some(group) = group else { return Arc::new(self.finish(open, Vec::new(), known)) };
        let key = ((to_address(lookup), open.environment.clone()), group.clone());
        if let Some(result) = self.answers.get(&key) {
            return result.answer.clone();
        }
        if let Some(problem) = self.check_trail(&key, place) {
            self.problems.push(problem);
            return Arc::new(self.finish(open, Vec::new(), known));
        }
        self.check_names(&mut open);
        self.problems.extend(workspace.check_lookup_environments(lookup, place));
        self.trail.push((key.clone(), lookup.field.clone(), place));
        let mut nodes = match alone {
            Some(reader) => self.list_nodes(&open, [&*reader.name]),
            None if lookup.same.is_empty() => self.list_nodes(&open, workspace.node_names()),
            None => self.list_group(&mut open, &key.0, &group),
        };
        // A marker in a node's own file has no other reader, and may be the value that it reads on the others.
        if let Some(reader) = reader.filter(|reader| reader.layer.whole.place.file == place.file)
            && lookup.self_ == SelfInclusion::Exclude
        {
            nodes.retain(|node| node.name != reader.name);
        }
        let mut found = Vec::new();
        for node in nodes {
            match self.read_items(&mut open, &node) {
                Ok(items) => found.extend(items.into_iter().map(|item| (node.number, item))),
                Err(problems) => self.problems.extend(problems),
            }
        }
        self.trail.pop();
        let answer = Arc::new(self.finish(open, found, known));
        self.answers.insert(key, LookupResult { lookup: lookup.clone(), place, group, answer: answer.clone() });
        answer
    }

    /// All lookups so far with their results, by place. Those of a node's own values are left out.
    pub fn results(&self) -> Vec<LookupResult> {
        let shared = self.answers.values().filter(|result| result.lookup.self_ != SelfInclusion::Only);
        let mut reads: Vec<LookupResult> = shared.cloned().collect();
        reads.order_by_key(|read| {
            (read.place.path(), read.place.line, read.place.column, read.answer.environment.clone(), read.group.clone())
        });
        reads
    }

    /// `known` is the number of problems before the lookup.
    fn finish(&mut self, open: OpenLookup<'_>, found: Vec<(u32, YamlValue)>, known: usize) -> LookupAnswer {
        let OpenLookup { workspace, query, place, environment, used, defaults, lacking } = open;
        let (nodes, values): (Vec<u32>, Vec<YamlValue>) = found.into_iter().unzip();
        let facts: Vec<FactSource> = used.facts.into_iter().map(|fact| FactSource { place, ..fact }).collect();
        let unread: Vec<FactSource> = facts.iter().filter(|fact| !fact.is_read).cloned().collect();
        let may_be_misspelt =
            query.from == LookupSource::Facts && values.is_empty() && query.self_ != SelfInclusion::Only;
        LookupAnswer {
            near: may_be_misspelt.then(|| self.suggest_field(&query.field)).flatten(),
            plain: unread.is_empty() && values.iter().all(|value| value.scalar().is_some()),
            broken: used.is_broken || self.problems.len() > known,
            uses_stored_facts: !workspace.facts().is_for_run(),
            values: Arc::new(values),
            defaults: describe_defaults(query, place, &defaults),
            lacking,
            nodes,
            facts,
            unread,
            files: used.files,
            environment,
        }
    }

    /// Reports each role, module and group that does not exist.
    fn check_names(&mut self, open: &mut OpenLookup<'_>) {
        for problem in LookupSelector::new(open.workspace, open.query, None).find_unknown_names(open.place) {
            open.used.is_broken = true;
            if !self.problems.contains(&problem) {
                self.problems.push(problem);
            }
        }
    }

    fn check_trail(&self, key: &AnswerKey, place: Place) -> Option<Problem> {
        let Some(from) = self.trail.iter().position(|(open, ..)| open == key) else {
            let what = || format!("more than {DEEPEST} lookups read each other");
            return (self.trail.len() >= DEEPEST).then(|| Problem::new(what()).at(place));
        };
        let circle = self.trail.get(from..).unwrap_or_default();
        let names: Vec<String> =
            circle.iter().chain(circle.first()).map(|(_, field, _)| format!("`{field}`")).collect();
        let problem = Problem::new(format!("lookups read each other in a circle: {}", names.join(" -> "))).at(place);
        let note = |problem: Problem, (_, field, place): &(_, String, Place)| {
            problem.note_at(format!("`{field}` is read at"), *place)
        };
        Some(circle.iter().skip(1).fold(problem, note).help("write one of these values without a tag"))
    }

    /// Those of `names` that the lookup selects.
    fn list_nodes<'a>(
        &mut self,
        open: &OpenLookup<'_>,
        names: impl IntoIterator<Item = &'a str>,
    ) -> Vec<Arc<NodeFile>> {
        let selector = LookupSelector::new(open.workspace, open.query, open.environment.as_deref());
        selector.list_nodes(names, open.place, &mut self.problems)
    }

    fn list_group(&mut self, open: &mut OpenLookup<'_>, marker: &MarkerKey, group: &str) -> Vec<Arc<NodeFile>> {
        if !self.groups.contains_key(marker) {
            let (known, mut grouping) = (self.problems.len(), NodeGrouping::default());
            for node in self.list_nodes(open, open.workspace.node_names()) {
                if let Some(group) = self.find_group(open, &node, false) {
                    grouping.nodes.entry(group).or_default().push(node);
                }
            }
            open.used.is_broken |= self.problems.len() > known;
            self.groups.insert(marker.clone(), Arc::new(NodeGrouping { used: open.used.clone(), ..grouping }));
        }
        let Some(grouping) = self.groups.get(marker) else { return Vec::new() };
        open.used = grouping.used.clone();
        grouping.nodes.get(group).cloned().unwrap_or_default()
    }

    /// The values of `same` on a node, as one text. `None` if one is missing, which is a problem for the reader.
    fn find_group(&mut self, open: &mut OpenLookup<'_>, node: &NodeFile, is_reader: bool) -> Option<String> {
        let (query, place) = (open.query, open.place);
        let read = |values: &mut NodeValues<'_>| {
            let mut parts = Vec::new();
            for path in &query.same {
                let FoundValue::Value(value) = values.read(path, place) else {
                    if is_reader && !values.has_unread_facts() {
                        let problem = Problem::new(format!("lookup with `same`: node `{}` has no `{path}`", node.name));
                        values.problems.push(problem.at(place).expected("expected a value that other nodes can share"));
                    }
                    return None;
                };
                parts.push(format!(
                    "{path}:{}",
                    value.to_plain_value(&mut |cipher, _| cipher.marker().into()).to_json_line()
                ));
            }
            Some(parts.join(","))
        };
        self.read_node(open, node, read)
    }

    /// Calls `read` with the final values of a node. `None` if it needs facts that are not read.
    fn read_node<T>(
        &mut self,
        open: &mut OpenLookup<'_>,
        node: &NodeFile,
        read: impl FnOnce(&mut NodeValues<'_>) -> Option<T>,
    ) -> Option<T> {
        let mut values = NodeValues::new(open.workspace, node, None, self);
        let found = read(&mut values).filter(|_| !values.has_unread_facts());
        let NodeValues { lookups, problems, .. } = values;
        open.used.add(lookups);
        self.problems.extend(problems);
        found
    }

    /// The items that one node adds to the answer.
    fn read_items(&mut self, open: &mut OpenLookup<'_>, node: &NodeFile) -> Result<Vec<YamlValue>> {
        let (lookup, marker) = (open.query, open.place);
        // The outer `None` is a value that is not known yet. A fact of a module may also come with a later round of the run.
        let value = match lookup.from {
            _ if !lookup.fields.is_empty() => {
                self.read_node(open, node, |values| Some(read_fields(values, lookup, marker)))
            }
            LookupSource::Facts => {
                self.read_node(open, node, |values| values.read_fact(&lookup.field, marker).into_value().map(Some))
            }
            _ => self.find_in_data(open, node)?,
        };
        let Some(value) = value else { return Ok(Vec::new()) };
        let is_set = |value: &YamlValue| value.scalar().is_none_or(|scalar| scalar.resolved != ResolvedScalar::Null);
        let Some(value) = value.filter(is_set) else {
            open.lacking.push((node.number, node.name.clone()));
            return Ok(Vec::new());
        };

        let role = lookup.roles.iter().map(String::as_str).find(|role| node.roles.contains(role));
        let role = role.or(node.roles.first()).unwrap_or_default();
        let formatter = LookupFormatter { lookup, node: &node.name, role, marker, open: self.open.as_deref() };
        if lookup.fields.is_empty() { formatter.texts(&value) } else { Ok(vec![formatter.refuse_secrets(value)?]) }
    }

    /// The value of `field` as the layers have it, or else its default. The outer `None` is a value that is not known yet.
    fn find_in_data(&mut self, open: &mut OpenLookup<'_>, node: &NodeFile) -> Result<Option<Option<YamlValue>>> {
        let (lookup, marker) = (open.query, open.place);
        let (top, _) = lookup.field.split_once('.').unwrap_or((&lookup.field, ""));
        let value = match self.fields.get(&lookup.field).and_then(|nodes| nodes.get(&node.number)) {
            Some(known) => known.clone(),
            None => {
                let value = find_written_value(open, node)?;
                self.fields.entry(lookup.field.clone()).or_default().insert(node.number, value.clone());
                value
            }
        };
        let is_own = |kind: &YamlKind| matches!(kind, YamlKind::Lookup(other) if !other.reads_other_nodes());
        let enters_list = lookup.field.split('.').any(|key| key.parse::<usize>().is_ok());
        let may_be_default = value.is_none() && !enters_list && open.workspace.library().get(top).is_some();
        if top != PROBE && !may_be_default && !value.as_ref().is_some_and(|value| value.any(&is_own)) {
            return Ok(Some(value));
        }

        let found = self.read_node(open, node, |values| match values.read(&lookup.field, marker) {
            FoundValue::Unknown => None,
            found => Some(found.into_value()),
        });
        let has_items = |value: &YamlValue| match value.scalar() {
            Some(scalar) => !scalar.text.is_empty(),
            None => value.list().is_none_or(|items| !items.is_empty()),
        };
        if may_be_default && found.iter().flatten().any(has_items) {
            open.defaults.push(node.name.clone());
        }
        Ok(found)
    }

    /// The most similar field in the facts, for a field that no node has.
    fn suggest_field(&self, field: &str) -> Option<String> {
        let (module, _) = field.split_once('.').unwrap_or((field, ""));
        let mut fields = BTreeSet::new();
        let of_module = self.facts.iter().filter(|((_, name), _)| name.split('.').next() == Some(module));
        for facts in of_module.filter_map(|(_, facts)| facts.as_ref()) {
            // The node knows the name, and has no value for it yet.
            if fact_path::find_fact(&facts.values, field.split_at(module.len()).1).is_some() {
                return None;
            }
            fact_path::collect_fields(&facts.values, module, &mut fields);
        }
        find_nearest(field, fields.iter().map(String::as_str)).map(str::to_owned)
    }
}

/// The mapping of one node; `None` if it lacks the module of a field.
fn read_fields(values: &mut NodeValues<'_>, lookup: &LookupQuery, marker: Place) -> Option<YamlValue> {
    let mut map = YamlMap::new();
    for (name, path) in &lookup.fields {
        let is_fact = lookup.from == LookupSource::Facts && !path.starts_with("facts.");
        match if is_fact { values.read_fact(path, marker) } else { values.read(path, marker) } {
            FoundValue::Value(value) => drop(map.insert(name.as_str().into(), YamlEntry { key: marker, value })),
            // The other fields may need more facts.
            FoundValue::Empty | FoundValue::Unknown => {}
            FoundValue::NoModule => return None,
            FoundValue::NoKey => values.report_missing_value(&format!("`{path}` of `fields`"), path, marker),
        }
    }
    Some(YamlValue { kind: YamlKind::Map(Arc::new(map)), place: marker })
}

/// Follows the path up to its end, or up to a marker of the node's own values.
fn find_written_value(open: &OpenLookup<'_>, node: &NodeFile) -> Result<Option<YamlValue>> {
    let mut path = open.query.field.split('.');
    let mut value = read_section(open.workspace, node, path.next().unwrap_or_default())?;
    for key in path {
        match &value {
            Some(YamlValue { kind: YamlKind::Lookup(other), place }) if other.reads_other_nodes() => {
                return Err(
                    lookup_formatter::nested_lookup_problem(open.query, &node.name, other, open.place, *place).into()
                );
            }
            Some(YamlValue { kind: YamlKind::Lookup(_), .. }) => break,
            _ => value = value.and_then(|value| value.get(key).cloned()),
        }
    }
    Ok(value)
}

/// The data of a node for lookups, under a top-level key.
pub(crate) fn read_section(workspace: &Workspace, node_file: &NodeFile, top: &str) -> Result<Option<YamlValue>> {
    let text = |text: &str| lookup_formatter::to_string_value(text, node_file.role_place);
    Ok(match top {
        "role" => node_file.roles.first().map(text),
        "roles" => Some(YamlValue::from_plain_value(&node_file.roles.to_plain_value(), node_file.role_place)),
        "modules" => {
            let names: PlainValue = node_file.lookup_layers(workspace)?.modules.iter().map(PlainValue::from).collect();
            Some(YamlValue::from_plain_value(&names, node_file.role_place))
        }
        _ => match node_file.find_group(top).filter(|_| workspace.library().get(top).is_none()) {
            Some(name) => Some(text(name)),
            None => node_file.lookup_layers(workspace)?.slice(workspace, &node_file.name, top)?,
        },
    })
}

fn describe_defaults(lookup: &LookupQuery, place: Place, nodes: &[Arc<str>]) -> Option<(String, Problem)> {
    let (field, names) = (&lookup.field, lookup_formatter::name_nodes(nodes.iter().map(|node| &**node))?);
    let problem = Problem::new(format!("the lookup of `{field}` now also finds the default on {names}"))
        .at(place)
        .help("check that the longer list grants no access that you do not want");
    Some((field.clone(), problem))
}
