//! One node in a saved plan: its connection and system, the inputs of the plan, and the operations.

use super::{SavedOperation, short_digest, sort_keys};
use crate::catalogue::NodeEntry;
use crate::plan::{
    CollectedFacts, DesiredState, ForceReason, ModuleHistory, NodePlan, Operation, desired_state::ModuleState,
};
use crate::resource::path::PathDigest;
use crate::resource::{FactAnswer, Facts, Resource};
use serde::Serialize;
use std::collections::BTreeMap;
use suil_base::core::{CollectMap, Mask, PlainValue, secret_digest};

/// One node, at the time of the plan or now.
#[derive(Clone, Debug, Default, Serialize)]
pub struct SavedNode {
    #[serde(rename = "node")]
    pub name: String,
    pub role: String,
    /// If the node has not exactly one role.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub roles: Vec<String>,
    /// `debian 12`; empty if the node was never probed.
    pub system: String,
    /// The settings that decide the address and the login user, as text or as a digest.
    pub connection: BTreeMap<String, String>,
    /// In run order.
    pub modules: Vec<SavedModule>,
    /// A digest of all facts of each resource.
    pub facts: BTreeMap<String, String>,
    pub operations: Vec<SavedOperation>,
}

/// One module on one node.
#[derive(Clone, Debug, Default, Serialize)]
pub struct SavedModule {
    #[serde(rename = "module")]
    pub name: String,
    /// Each value of the public config, by its dotted path.
    pub config: BTreeMap<String, SavedValue>,
    /// A digest of each fact of the module's own collector.
    pub collected: BTreeMap<String, String>,
    /// A digest of the records of earlier runs: a signature that differs from the current one, and pending triggers.
    pub past: String,
}

/// One value of a config.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(transparent)]
pub struct SavedValue {
    pub digest: String,
    /// The path of keys, since a dotted path can be ambiguous. Not in the file.
    #[serde(skip)]
    pub path: Vec<String>,
}

/// The inputs of a node.
pub struct NodeInputs<'a> {
    pub entry: &'a NodeEntry,
    pub connection: &'a BTreeMap<String, String>,
    pub desired: &'a DesiredState,
}

/// Answers about a node that are known only after its facts were read.
pub struct NodeAnswers<'a> {
    pub facts: &'a Facts,
    pub collected: &'a CollectedFacts,
    pub past: &'a dyn Fn(&ModuleState) -> ModuleHistory,
    pub plan: &'a NodePlan,
}

impl SavedNode {
    /// Describes a node before its facts were read. `mask` decides how digests of secrets are written.
    pub fn from_inputs(view: &NodeInputs<'_>, mask: &Mask) -> SavedNode {
        let entry = view.entry;
        let system = [entry.family().map(str::to_owned), entry.release()];
        SavedNode {
            name: entry.name.to_string(),
            role: entry.roles.first().unwrap_or_default().to_owned(),
            roles: entry.roles.iter().filter(|_| entry.roles.iter().count() > 1).map(str::to_owned).collect(),
            system: system.into_iter().flatten().collect::<Vec<_>>().join(" "),
            connection: view.connection.iter().map(|(key, value)| (key.clone(), mask.apply(value))).collect_map(),
            modules: view.desired.parts.iter().map(|part| SavedModule::from_state(part, mask)).collect(),
            ..SavedNode::default()
        }
    }

    /// Names only the node and its modules.
    pub fn from_names(desired: &DesiredState) -> SavedNode {
        let modules =
            desired.parts.iter().map(|part| SavedModule { name: part.name.clone(), ..SavedModule::default() });
        SavedNode { name: desired.node.clone(), modules: modules.collect(), ..SavedNode::default() }
    }

    /// Adds the facts of the node, and its operations.
    #[must_use]
    pub fn with_answers(self, desired: &DesiredState, asked: &NodeAnswers<'_>, mask: &Mask) -> SavedNode {
        let mut node = self;
        for (module_state, own) in desired.parts.iter().zip(&mut node.modules) {
            let collected = asked.collected.get(&module_state.name).and_then(|facts| facts.clone().ok());
            let mut facts = collected.unwrap_or_else(PlainValue::map);
            module_state.add_declared_values(asked.facts, &mut facts);
            own.collected = digest_facts(&facts, mask);
            own.past = digest_history((asked.past)(module_state), mask);
            for resource in &module_state.resources {
                node.facts.insert(mask.apply(resource.id().as_str()), digest_answers(&**resource, asked.facts, mask));
            }
        }
        let resources = desired.parts.iter().flat_map(|module_state| &module_state.resources);
        let contents: BTreeMap<String, String> = resources
            .filter_map(|resource| Some((resource.id().to_string(), find_content_digest(&**resource, asked.facts)?)))
            .collect_map();
        let step = |operation: &Operation| {
            let replaces = operation
                .resources
                .iter()
                .filter_map(|id| contents.get(id.as_str()))
                .map(|sha256| PlainValue::from(mask.apply(sha256)));
            SavedOperation::from_operation(operation, replaces.collect(), mask)
        };
        node.operations = asked.plan.operations.iter().map(step).collect();
        node
    }
}

impl SavedModule {
    fn from_state(module_state: &ModuleState, mask: &Mask) -> SavedModule {
        let mut config = BTreeMap::new();
        // The key `suil` contains facts about the node itself and is not a module.
        for (key, value) in module_state.config.public.as_map().into_iter().flatten().filter(|(key, _)| *key != "suil")
        {
            collect_values(&mut vec![key.clone()], value, mask, &mut config);
        }
        SavedModule { name: module_state.name.clone(), config, ..SavedModule::default() }
    }
}

/// Each value in `value` with its path; empty lists and mappings count as values.
fn collect_values(path: &mut Vec<String>, value: &PlainValue, mask: &Mask, out: &mut BTreeMap<String, SavedValue>) {
    let mut below = |key: String, value: &PlainValue| {
        path.push(key);
        collect_values(path, value, mask, out);
        path.pop();
    };
    match value {
        PlainValue::Map(entries) if !entries.is_empty() => entries.iter().for_each(|(key, v)| below(key.clone(), v)),
        PlainValue::List(items) if !items.is_empty() => {
            items.iter().enumerate().for_each(|(at, v)| below(at.to_string(), v));
        }
        leaf => {
            // A secret is already replaced by its keyed digest here.
            let line = leaf.to_json_line();
            let digest = short_digest(secret_digest::restate(&line, mask.digest_form()).unwrap_or(line).as_bytes());
            out.insert(path.join("."), SavedValue { digest, path: path.clone() });
        }
    }
}

fn digest_facts(facts: &PlainValue, mask: &Mask) -> BTreeMap<String, String> {
    let entries = facts.as_map().into_iter().flatten();
    entries
        .map(|(key, value)| (key.clone(), digest_found(sort_keys(value).to_json_line().as_bytes(), mask)))
        .collect_map()
}

/// Only the answers count, not the requests: a request may contain the desired state, for example that of a file.
fn digest_answers(resource: &dyn Resource, facts: &Facts, mask: &Mask) -> String {
    let mut text = Vec::new();
    for request in resource.state_requests() {
        let about = request.args.first().map(String::as_str).unwrap_or_default();
        text.extend(format!("{} {about:?}\n", request.kind).into_bytes());
        match facts.get(&request) {
            Some(FactAnswer::Known(fields)) => {
                // The content is read only if it is not the desired one, and its digest is enough.
                let told = |name: &str| name != "content" || fields.bytes("sha256").is_none();
                for (name, value) in fields.0.iter().filter(|(name, _)| told(name)) {
                    text.extend(format!("{name} {}\n", value.len()).into_bytes());
                    text.extend(value);
                }
            }
            Some(FactAnswer::Unknown(words)) => text.extend(format!("unknown {words}\n").into_bytes()),
            None => {}
        }
    }
    digest_found(&text, mask)
}

/// The digest of text from a node, which may contain any secret.
fn digest_found(text: &[u8], mask: &Mask) -> String {
    secret_digest::digest_in_form(text, mask.digest_form()).chars().take(16).collect()
}

/// The digest of the current content of a path.
fn find_content_digest(resource: &dyn Resource, facts: &Facts) -> Option<String> {
    let requests = resource.requests();
    let own =
        requests.iter().find(|r| r.kind == "path" && r.args.first().is_some_and(|path| path == resource.name()))?;
    PathDigest::find(facts, own)
}

/// Empty if nothing is recorded, which is the usual case.
fn digest_history(past: ModuleHistory, mask: &Mask) -> String {
    let force = match past.force {
        ForceReason::No if past.owed.is_empty() => return String::new(),
        ForceReason::No => "no",
        ForceReason::Changed => "changed",
        ForceReason::Asked => "asked",
    };
    // The reasons are enough, because another action shows in the operations.
    let owed = past.owed.into_iter().map(|(id, trigger)| (id, PlainValue::from(trigger.why))).collect::<PlainValue>();
    digest_found(format!("{force} {}", owed.to_json_line()).as_bytes(), mask)
}
