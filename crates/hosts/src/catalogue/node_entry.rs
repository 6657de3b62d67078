//! One node of the catalogue.

use super::fact_store::{FactStore, ModuleFacts};
use super::jinja_in_data::UnreplacedVariable;
use super::lookup::NodeLookups;
use super::node_hardware::NodeHardware;
use super::node_identity::NodeIdentity;
use super::node_layers::NodeLayers;
use super::node_roles::{NodeGroups, NodeRoles};
use super::node_system::NodeSystem;
use crate::library::RESOURCES_MODULE;
use std::collections::HashMap;
use std::sync::Arc;
use suil_base::core::{OrderBy, Place, PlainValue, Problem, Problems};
use suil_base::data::{YamlKind, YamlMap, YamlValue};

/// One node: its roles, its system, its modules in run order, its data.
#[derive(Clone, Debug)]
pub struct NodeEntry {
    pub name: Arc<str>,
    pub roles: NodeRoles,
    pub groups: NodeGroups,
    pub environment: Option<Arc<str>>,
    pub system: NodeSystem,
    /// True for a node that was never probed: its OS layers are missing.
    pub provisional: bool,
    /// True if other systems have an OS layer in `data/`, and that of the node has none or is not known.
    pub lacks_os_layer: bool,
    /// In run order.
    pub modules: Arc<[String]>,
    /// The start of the node's file.
    pub place: Place,
    pub(super) number: u32,
    pub(super) layers: NodeLayers,
    pub(super) has_secrets: bool,
    pub(super) unreplaced_variables: Vec<UnreplacedVariable>,
    pub(super) found: NodeLookups,
    /// `None` if module code must not see earlier facts.
    pub(super) facts: Option<Arc<FactStore>>,
}

impl NodeEntry {
    pub fn family(&self) -> Option<&str> {
        self.system.family.as_deref()
    }

    /// The node that runs each scheduled job of its applications, as a mapping.
    pub fn list_job_nodes(&self) -> PlainValue {
        self.found.job_nodes.iter().map(|(job, node)| (job.clone(), PlainValue::from(node))).collect()
    }

    /// The jobs that run on this node alone, as `APPLICATION/JOB`.
    pub fn list_own_jobs(&self) -> impl Iterator<Item = &str> {
        self.found.job_nodes.iter().filter(|(_, node)| ***node == *self.name).map(|(job, _)| job.as_str())
    }

    /// The field of each lookup that finds a module's default on some node, with the words for that.
    pub fn list_lookups_of_defaults(&self) -> Vec<(String, Problem)> {
        let mut found = Vec::from_iter(self.found.list_foreign_answers().filter_map(|answer| answer.defaults.clone()));
        found.order_by(|(one, _), (other, _)| one.cmp(other));
        found.dedup();
        found
    }

    /// Returns the other modules in run order, and for the key of each entry of `resources` how many of them run before it.
    /// `None` if all entries run at the place of `resources` in [`NodeEntry::modules`].
    pub fn list_resource_turns(&self) -> Option<(&[String], HashMap<Place, usize>)> {
        let turns = self.layers.resource_turns.as_ref()?;
        let entries = self.merged_slice(RESOURCES_MODULE)?;
        let written = entries.list_layer_values().into_iter().filter_map(YamlValue::map).flatten();
        let by_place = written.map(|(key, entry)| (entry.key, turns.find_turn(key)));
        Some((&turns.other_modules, by_place.collect()))
    }

    /// The release as text.
    pub fn release(&self) -> Option<String> {
        self.system.release()
    }

    /// The entry with examples for what only a connection can tell: unknown hardware, and the user that ssh chooses.
    /// `None` if it needs neither.
    pub fn with_example_facts(&self) -> Option<NodeEntry> {
        let has_user = self.deployment().is_some_and(|settings| settings.get("ssh_user").is_some());
        let has_identity = self.system.identity.values().is_some_and(|all| all.get(NodeIdentity::HOST_KEY).is_some());
        let mut changed = (self.system.hardware.is_none() || !has_user || !has_identity).then(|| self.clone())?;
        if !has_identity {
            changed.system.identity = NodeIdentity::example();
        }
        changed.system.hardware.get_or_insert_with(NodeHardware::example);
        changed.system.login.user = Some("example".to_owned());
        Some(changed)
    }

    /// The newest facts of one of the node's modules; `None` if they were never read.
    pub fn read_facts(&self, module: &str) -> Result<Option<Arc<ModuleFacts>>, Problem> {
        self.facts.as_ref().map_or(Ok(None), |facts| facts.read(&self.name, module))
    }

    /// The same entry as if the facts of its modules were never read.
    #[must_use]
    pub fn without_module_facts(&self) -> NodeEntry {
        NodeEntry { facts: None, ..self.clone() }
    }

    /// The data under a top-level key, with lookups resolved and secrets still encrypted.
    pub fn slice(&self, key: &str) -> Option<YamlValue> {
        self.expand(&self.merged_slice(key)?)
    }

    /// The data under a top-level key, with lookups not resolved.
    pub(super) fn merged_slice(&self, key: &str) -> Option<YamlValue> {
        // The layers were merged before without a problem.
        self.layers.slice(key, &mut Problems::new())
    }

    /// A value of the merged data with its lookups resolved.
    pub(super) fn expand(&self, value: &YamlValue) -> Option<YamlValue> {
        self.found.expand(value, self.number)
    }

    /// The merged data, with lookups not resolved.
    pub(super) fn merged(&self) -> Option<YamlValue> {
        self.layers.merge(&mut Problems::new())
    }

    /// The same entry with nothing in place of the texts that lookups find, for checks that accept any text. In a role
    /// of thousands of nodes, the lists of all others are a square.
    #[must_use]
    pub fn without_found_texts(&self) -> NodeEntry {
        NodeEntry { found: self.found.without_texts(), ..self.clone() }
    }

    /// The connection settings as they were written; [`NodeEntry::connection_settings`] checks them.
    pub fn deployment(&self) -> Option<YamlValue> {
        self.slice("deployment")
    }

    /// A connection setting that is written as a text, such as `ssh_host`. It needs no key.
    pub fn find_deployment_text(&self, key: &str) -> Option<String> {
        Some(self.deployment()?.get(key)?.as_str()?.to_owned())
    }

    /// The data of all modules, in the order of the layers.
    pub fn data(&self) -> YamlMap {
        let merged = self.merged();
        let slots = merged.as_ref().and_then(YamlValue::map).into_iter().flatten();
        let slots = slots.filter(|(key, _)| &***key != "deployment");
        slots
            .filter_map(|(key, slot)| {
                let value = self.expand(&slot.value)?;
                Some((key.clone(), suil_base::data::YamlEntry { key: slot.key, value }))
            })
            .collect()
    }

    /// The value at a path of keys and list indexes, with lookups resolved.
    pub fn get_path(&self, path: &[&str]) -> Option<YamlValue> {
        let (top, below) = path.split_first()?;
        let value = self.slice(top)?;
        suil_base::data::trace::get_path(&value, below).cloned()
    }

    /// True if the entry contains a secret.
    pub fn has_secrets(&self) -> bool {
        self.has_secrets
    }

    /// The places of the secrets under each top-level key, in no order.
    pub fn secrets(&self) -> Vec<(Arc<str>, Place)> {
        let mut found = Vec::new();
        for (key, slot) in self.merged().as_ref().and_then(YamlValue::map).into_iter().flatten() {
            let mut places = Vec::new();
            find_secrets(&slot.value, &mut places);
            found.extend(places.into_iter().map(|place| (key.clone(), place)));
        }
        found
    }
}

fn find_secrets(value: &YamlValue, places: &mut Vec<Place>) {
    match &value.kind {
        YamlKind::Secret(_) => places.push(value.place),
        YamlKind::List(list) => list.iter().for_each(|item| find_secrets(item, places)),
        YamlKind::Map(map) => map.values().for_each(|slot| find_secrets(&slot.value, places)),
        YamlKind::Lookup(marker) => marker.list_merged_parts().iter().for_each(|part| find_secrets(part, places)),
        YamlKind::Scalar(_) => {}
    }
}
