//! The final values of one node: its data with the defaults of its modules, and its facts.

use super::super::fact_store::{ModuleFacts, PROBE};
use super::super::node_file::NodeFile;
use super::super::node_system::NodeSystem;
use super::super::workspace::Workspace;
use super::super::yaml_layer::collect_problems;
use super::fact_sources::FactSource;
use super::{LookupCache, NodeLookups, fact_path};
use crate::library::VARS_KEY;
use std::collections::hash_map::Entry;
use std::sync::Arc;
use suil_base::core::{
    Mask, Place, PlainValue, Problem, Problems, nearest::find_nearest, secret_digest::HIDDEN_SECRET,
};
use suil_base::data::{Ciphertext, LookupQuery, Plaintext, YamlKind, YamlValue, yaml_value::StoredSecret};

/// The names under `suil` that need no probe.
pub(super) const WRITTEN_NAMES: [&str; 3] = ["node", "role", "roles"];

/// The parts of a node whose entry is being built.
#[derive(Clone, Copy)]
pub struct OwnData<'a> {
    pub system: &'a NodeSystem,
    pub modules: &'a [String],
    /// The merged layers.
    pub data: &'a YamlValue,
}

/// The result of reading a dotted path.
pub enum FoundValue {
    Value(YamlValue),
    /// The key is known, and the node has no value for it.
    Empty,
    /// The value depends on facts that are not read.
    Unknown,
    /// The node does not have the module, and no data for it.
    NoModule,
    NoKey,
}

impl FoundValue {
    pub fn into_value(self) -> Option<YamlValue> {
        match self {
            FoundValue::Value(value) => Some(value),
            _ => None,
        }
    }
}

/// Reads the values of one node. A value may itself contain markers, which are resolved first.
pub struct NodeValues<'a> {
    pub workspace: &'a Workspace,
    pub node_file: &'a NodeFile,
    /// `None` if a lookup reads the node. Then only the needed keys are merged.
    own: Option<OwnData<'a>>,
    pub cache: &'a mut LookupCache,
    pub lookups: NodeLookups,
    /// The markers that are being resolved.
    pub trail: Vec<(Arc<LookupQuery>, Place)>,
    pub problems: Problems,
    /// True if the marker that is being resolved has read a value that another node, or a program on a node, decides.
    pub has_read_foreign_value: bool,
    /// The number of values in the last value that was expanded.
    pub expanded_size: usize,
}

impl<'a> NodeValues<'a> {
    pub fn new(
        workspace: &'a Workspace,
        node_file: &'a NodeFile,
        own: Option<OwnData<'a>>,
        cache: &'a mut LookupCache,
    ) -> NodeValues<'a> {
        let (lookups, trail, problems, has_read_foreign_value, expanded_size) = Default::default();
        NodeValues { workspace, node_file, own, cache, lookups, trail, problems, has_read_foreign_value, expanded_size }
    }

    /// True if a value so far needed facts that are not read.
    pub fn has_unread_facts(&self) -> bool {
        self.lookups.list_unread_facts().next().is_some()
    }

    /// Reads a dotted path, for the marker at `place`.
    pub fn read(&mut self, path: &str, place: Place) -> FoundValue {
        let (module, rest) = path.split_once('.').unwrap_or((path, ""));
        let (node_file, is_module) = (self.node_file, self.workspace.library().get(module).is_some());
        match (module, rest) {
            ("roles", "") => return to_found_value(Some(&node_file.roles.to_plain_value()), node_file.role_place),
            (PROBE, _) if !is_module => return self.read_own_fact(rest, place),
            ("facts", _) if !is_module => return self.read_fact(rest, place),
            (_, "") if node_file.own_key(module).is_some() => {
                return to_found_value(Some(&node_file.own_key(module).into()), node_file.role_place);
            }
            (_, "") if self.workspace.groups().iter().any(|group| **group == *module) => return FoundValue::NoModule,
            _ => {}
        }
        let (known, has_module) = (self.problems.len(), self.has_module(module));
        let Some(written) = self.read_section(module, rest, place) else { return FoundValue::Unknown };
        let schemas = self.workspace.schema_defaults().filter(|_| has_module);
        let data = match schemas {
            Some(schemas) => {
                collect_problems(schemas.add_defaults(module, written.as_ref()), &mut self.problems).flatten()
            }
            None => written,
        };
        if let Some(value) = data.and_then(|data| self.find(&data, rest)) {
            return match self.expand(&value) {
                Some(value) if value.any(&|kind| matches!(kind, YamlKind::Lookup(_))) => FoundValue::Unknown,
                Some(value) => FoundValue::Value(value),
                None => FoundValue::Empty,
            };
        }
        let keys: Vec<&str> = rest.split('.').collect();
        match schemas.is_some_and(|schemas| schemas.has_key(module, &keys).unwrap_or(true)) {
            true => FoundValue::Empty,
            false if self.problems.len() > known => FoundValue::Empty,
            false if is_module && !has_module => FoundValue::NoModule,
            false if module == VARS_KEY && self.workspace.may_lack_variable(rest, place) => FoundValue::Empty,
            false => FoundValue::NoKey,
        }
    }

    /// True if the layers have a mapping at this path. Its values are not resolved.
    pub(super) fn has_mapping(&mut self, path: &str, place: Place) -> bool {
        let (module, rest) = path.split_once('.').unwrap_or((path, ""));
        let written = self.read_section(module, rest, place).flatten();
        written.and_then(|data| self.find(&data, rest)).is_some_and(|value| value.map().is_some())
    }

    fn has_module(&self, module: &str) -> bool {
        let has = |modules: &[String]| modules.iter().any(|name| name == module);
        match self.own {
            Some(own) => has(own.modules),
            None => self.node_file.lookup_layers(self.workspace).is_ok_and(|layers| has(&layers.modules)),
        }
    }

    /// The merged data of a module, if it has any. `None` if `rest` depends on a system that is not known.
    pub(super) fn read_section(&mut self, module: &str, rest: &str, place: Place) -> Option<Option<YamlValue>> {
        let (workspace, node_file) = (self.workspace, self.node_file);
        if let Some(own) = self.own {
            return Some(own.data.get(module).cloned());
        }
        let layers = match workspace.has_os_value(module, rest) {
            true => {
                let system = self.read_system("family", place)?;
                node_file.layer_key(workspace, &system).map(|key| workspace.layer_sets().get(workspace, &key))
            }
            false => node_file.lookup_layers(workspace),
        };
        let section = layers.and_then(|layers| layers.slice(workspace, &node_file.name, module));
        Some(collect_problems(section, &mut self.problems).flatten())
    }

    /// The system of the node, if it has the fact `name`.
    fn read_system(&mut self, name: &str, place: Place) -> Option<NodeSystem> {
        let (workspace, node) = (self.workspace, &self.node_file.name);
        let system = match self.own {
            Some(own) => Some(own.system.clone()),
            None if workspace.facts().is_awaited(node, PROBE) => None,
            None => collect_problems(workspace.probe(node).map_err(Problems::from), &mut self.problems),
        };
        let system = system.filter(|system| system.find_fact(name).is_some());
        let source = self.describe_source(&format!("{PROBE}.{name}"), place);
        self.lookups.own_facts.push(FactSource { is_read: system.is_some(), ..source });
        system
    }

    fn describe_source(&self, field: &str, place: Place) -> FactSource {
        let module = field.split('.').next().unwrap_or_default();
        let is_of_layers =
            module != PROBE && self.workspace.schema_defaults().is_some_and(|all| all.has_layers(module));
        FactSource { node: self.node_file.name.clone(), field: field.into(), place, is_read: false, is_of_layers }
    }

    /// The newest facts for `source`; `None` if they were never read, or if a run must read them first.
    fn load_facts(&mut self, source: &FactSource, can_be_read: bool) -> Result<Option<Arc<ModuleFacts>>, Problem> {
        let (store, key) = (self.workspace.facts(), (self.node_file.number, source.reading_name().to_owned()));
        if let Some(fresh) = source.find_fresh(store) {
            self.cache.facts.insert(key, Some(fresh.clone()));
            return Ok(Some(fresh));
        }
        let is_awaited = can_be_read && source.is_awaited(store);
        // Stored outputs let a run check the data of a node that waits for their layer.
        if is_awaited && !source.is_of_layers {
            return Ok(None);
        }
        let stored = match self.cache.facts.entry(key) {
            Entry::Occupied(known) => known.get().clone(),
            Entry::Vacant(slot) => slot.insert(store.read_stored(&source.node, source.module())?).clone(),
        };
        // Stored facts may be older than the field or its value, so they cannot tell a run that the node has none.
        let (path, has_failed) =
            (source.field.split_once('.').map_or("", |(_, path)| path), source.find_failure(store).is_some());
        Ok(stored.filter(|facts| match fact_path::find_fact(&facts.values, path) {
            _ if store.is_for_run() && fact_path::is_sensitive(&facts.values, path) => false,
            Some((value, _)) => !has_failed || !value.is_null(),
            None => !has_failed && !is_awaited,
        }))
    }

    /// Reads a path below `suil`.
    fn read_own_fact(&mut self, path: &str, place: Place) -> FoundValue {
        let (name, rest) = path.split_once('.').unwrap_or((path, ""));
        let node_file = self.node_file;
        let (value, place) = match name {
            "node" => (PlainValue::from(&*node_file.name), node_file.layer.whole.place),
            "role" => (PlainValue::from(node_file.roles.first()), node_file.role_place),
            "roles" => (node_file.roles.to_plain_value(), node_file.role_place),
            _ if !NodeSystem::list_fact_names().any(|known| known == name) => return FoundValue::NoKey,
            _ => match self.read_system(name, place).and_then(|system| system.find_fact(name)) {
                Some(value) => (value, place),
                None => return FoundValue::Unknown,
            },
        };
        to_found_value(fact_path::find_fact(&value, rest).map(|(found, _)| found), place)
    }

    /// Reads `module.path.to.field` from the facts of the node. The keys of facts may contain dots.
    pub fn read_fact(&mut self, field: &str, place: Place) -> FoundValue {
        let (module, rest) = field.split_once('.').unwrap_or((field, ""));
        let (workspace, node) = (self.workspace, &self.node_file.name);
        if module == PROBE && WRITTEN_NAMES.contains(&rest) {
            return self.read_own_fact(rest, place);
        }
        self.has_read_foreign_value = true;

        // A file may be left from a module that the node has lost.
        let is_module = workspace.library().get(module).is_some();
        if is_module && !self.has_module(module) {
            return FoundValue::NoModule;
        }
        let can_be_read = is_module || module == PROBE;
        let source = self.describe_source(field, place);
        let loaded = self.load_facts(&source, can_be_read).map_err(Problems::from);
        let Some(facts) = collect_problems(loaded, &mut self.problems) else { return FoundValue::Empty };
        let failure = source.find_failure(workspace.facts());
        if can_be_read {
            self.lookups.own_facts.push(FactSource { is_read: facts.is_some(), ..source });
        }
        let Some(facts) = facts else { return if can_be_read { FoundValue::Unknown } else { FoundValue::NoKey } };
        if fact_path::is_sensitive(&facts.values, rest) {
            return self.read_sensitive_output(field, rest, place);
        }

        let Some((found, _)) = fact_path::find_fact(&facts.values, rest) else { return FoundValue::NoKey };
        let json = found.to_json_line();
        let refusal = if facts.secrets.contains_key(rest) || json.contains(&format!("\"{HIDDEN_SECRET}\"")) {
            Problem::new(format!("`{field}` of node `{node}` is a secret fact"))
                .at(place)
                .expected("expected a fact without `secret = True`")
                .note("only the code of its module gets a secret fact")
        } else if has_masked_secret(&json) {
            masked_value_problem(field, node, failure).at(place)
        } else {
            return to_found_value(Some(found), place);
        };
        self.problems.push(refusal);
        FoundValue::Empty
    }

    /// Returns a sensitive output of Terraform as a secret. Outside a run, that secret has only a name.
    fn read_sensitive_output(&mut self, field: &str, path: &str, place: Place) -> FoundValue {
        let (store, node) = (self.workspace.facts(), &self.node_file.name);
        let cipher = match store.find_sensitive_output(node, path) {
            Some(PlainValue::Str(text)) => Ciphertext::from_known(Plaintext::new(text.into_bytes())),
            Some(PlainValue::List(_) | PlainValue::Map(_)) => {
                let problem =
                    Problem::new(format!("the sensitive output `{field}` of node `{node}` has several values"));
                self.problems.push(problem.at(place).help("look up one of them, by adding its key to the field"));
                return FoundValue::Empty;
            }
            Some(PlainValue::Null) => return FoundValue::Empty,
            Some(other) => Ciphertext::from_known(Plaintext::new(other.to_json_line().into_bytes())),
            None if store.is_for_run() => return FoundValue::Empty,
            None => Ciphertext::from_stored(StoredSecret::for_output(field)),
        };
        FoundValue::Value(YamlValue { kind: YamlKind::Secret(cipher.into()), place })
    }

    /// Follows a dotted path. The data decide whether a dot belongs to a key.
    fn find(&mut self, value: &YamlValue, path: &str) -> Option<YamlValue> {
        if path.is_empty() {
            return Some(value.clone());
        }
        match &value.kind {
            YamlKind::Lookup(_) => match self.expand(value)? {
                unknown @ YamlValue { kind: YamlKind::Lookup(_), .. } => Some(unknown),
                value => self.find(&value, path),
            },
            YamlKind::Map(map) => map.iter().find_map(|(key, slot)| {
                let rest = path.strip_prefix(&**key)?;
                let below = if rest.is_empty() { rest } else { rest.strip_prefix('.')? };
                self.find(&slot.value, below)
            }),
            YamlKind::List(list) => {
                let (index, below) = path.split_once('.').unwrap_or((path, ""));
                self.find(list.get(index.parse::<usize>().ok()?)?, below)
            }
            YamlKind::Scalar(_) | YamlKind::Secret(_) => None,
        }
    }

    /// The value with all of its markers replaced.
    pub(super) fn expand(&mut self, value: &YamlValue) -> Option<YamlValue> {
        self.resolve_all(value);
        self.expanded_size = self.check_size(value)?;
        self.has_read_foreign_value |= self.lookups.has_foreign_value(value);
        self.lookups.expand(value, self.node_file.number)
    }

    /// Reports that `subject`, which reads `path`, finds nothing.
    pub fn report_missing_value(&mut self, subject: &str, path: &str, place: Place) {
        // The node is in a note, so that the same mistake is shown once for all nodes.
        let problem = Problem::new(format!("{subject} finds nothing"))
            .at(place)
            .note(format!("it is part of the data of node `{}`", self.node_file.name));
        let problem = self.explain_missing_value(problem, path, place);
        self.problems.push(problem);
    }

    fn explain_missing_value(&mut self, problem: Problem, path: &str, place: Place) -> Problem {
        let (module, rest) = path.split_once('.').unwrap_or((path, ""));
        let (library, node) = (self.workspace.library(), &self.node_file.name);
        let is_module = library.get(module).is_some() || module == "deployment" || module == VARS_KEY;
        if module == PROBE {
            let names: Vec<&str> = WRITTEN_NAMES.into_iter().chain(NodeSystem::list_fact_names()).collect();
            let problem = problem.expected(format!("expected one of `{}`", names.join("`, `")));
            return find_nearest(rest, names)
                .iter()
                .fold(problem, |problem, near| problem.help(format!("did you mean `suil.{near}`?")));
        }
        if module == "facts" && !is_module || self.lookups.own_facts.iter().any(|fact| *fact.field == *path) {
            return problem
                .expected("expected a fact of a module of the node")
                .help(format!("`suil facts --node {node}` shows all"));
        }
        if !is_module {
            let problem = problem.expected("expected a path that begins with the name of a module");
            return match find_nearest(module, library.iter().map(|module| module.name.as_str()).chain([VARS_KEY])) {
                _ if self
                    .own
                    .is_some_and(|own| own.data.get(VARS_KEY).is_some_and(|vars| vars.get(module).is_some())) =>
                {
                    problem.help(format!("did you mean `{VARS_KEY}.{path}`?"))
                }
                Some(near) => problem.help(format!("did you mean `{near}`?")),
                None => problem.help("`suil modules` lists all"),
            };
        }
        if !self.has_module(module) && library.get(module).is_some() {
            return problem
                .expected(format!("expected a value in the data, because the node has no module `{module}`"))
                .help(format!("add `{module}` to the modules of the node or its role, or set `{path}`"));
        }
        let keys = self.workspace.schema_defaults().map(|schemas| schemas.keys(module)).unwrap_or_default();
        let written = self.read_section(module, rest, place).flatten();
        let known = written.iter().filter_map(YamlValue::map).flat_map(|map| map.keys().map(|key| &**key));
        let problem = problem.expected(format!("expected a key of `{module}`"));
        match find_nearest(rest.split('.').next().unwrap_or_default(), known.chain(keys.iter().map(String::as_str))) {
            Some(near) if !rest.starts_with(near) => problem.help(format!("did you mean `{module}.{near}`?")),
            _ if self.own.is_none() && module != crate::library::VARS_KEY => {
                problem.help(format!("if it is a fact of the module, write `facts.{path}`"))
            }
            _ => problem.help(format!("set `{path}` in a layer of this node")),
        }
    }
}

fn has_masked_secret(text: &str) -> bool {
    text.contains(HIDDEN_SECRET) || Mask::placeholder_digests(text).next().is_some()
}

/// `failure` is why the run cannot read the node.
fn masked_value_problem(field: &str, node: &str, failure: Option<String>) -> Problem {
    let note = "suil masks secrets in the facts that it keeps, so the real value is not known";
    match failure {
        Some(reason) => {
            Problem::new(format!("node `{node}` cannot be read, and the stored value of `{field}` contains a secret"))
                .note(reason)
                .note(note)
                .help("repair the node, or take it out of the data")
        }
        None => Problem::new(format!("the stored value of `{field}` of node `{node}` contains a secret"))
            .note(note)
            .help("let the fact print only the part that is not secret"),
    }
}

fn to_found_value(value: Option<&PlainValue>, place: Place) -> FoundValue {
    let value = value.filter(|value| !value.is_null());
    value.map_or(FoundValue::Empty, |value| FoundValue::Value(YamlValue::from_plain_value(value, place)))
}
