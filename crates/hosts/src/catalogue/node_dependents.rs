//! Finds the nodes that depend on others: through an address in their data, a lookup, or `after`.

use super::lookup::{LookupAnswer, LookupResult};
use super::{Catalogue, NodeEntry, NodeRoles, Workspace};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::net::IpAddr;
use std::sync::Arc;
use suil_base::core::{CollectMap, PlainValue};
use suil_base::data::{ResolvedScalar, YamlKind, YamlValue};

/// The number of witnesses with the same roles.
const MOST_OF_ONE_KIND: usize = 3;

/// An index of all nodes. They are numbered by their positions in `entries`.
pub struct NodeDependents {
    /// Sorted by name.
    entries: Vec<NodeEntry>,
    /// The names and addresses of each node.
    addresses: Vec<Vec<String>>,
    by_address: HashMap<String, Vec<usize>>,
    by_lookup: Vec<(Arc<LookupAnswer>, Vec<usize>)>,
    by_earlier_role: HashMap<String, Vec<usize>>,
    /// The results of the lookups of all nodes.
    pub reads: Vec<LookupResult>,
}

#[derive(Clone, Debug)]
pub struct ChosenWitness {
    pub node: String,
    /// The witnesses of other roles that it depends on, such as the application between a proxy and a changed database.
    pub through: Vec<String>,
}

/// The evidence that a node depends on another one, the best first. `after` alone also links production to staging.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum DependencyEvidence {
    Data,
    AfterInSameGroups,
    After,
}

impl NodeEntry {
    /// False if `deployment.witness` says no.
    pub fn may_be_witness(&self) -> bool {
        let setting =
            self.deployment().and_then(|settings| settings.get("witness")?.scalar().map(|scalar| scalar.resolved));
        setting != Some(ResolvedScalar::Bool(false))
    }

    fn list_addresses(&self) -> Vec<String> {
        let mut addresses = vec![self.name.to_string()];
        addresses.extend(self.find_deployment_text("ssh_host"));

        if let Some(identity) = self.system.identity.values() {
            for value in ["hostname", "fqdn", "addresses"].iter().filter_map(|key| identity.get(key)) {
                let items =
                    if let PlainValue::List(items) = value { items.as_slice() } else { std::slice::from_ref(value) };
                addresses.extend(items.iter().filter_map(PlainValue::as_str).map(str::to_owned));
            }
        }

        addresses.retain(|address| address != "localhost" && !address.parse().is_ok_and(|ip: IpAddr| ip.is_loopback()));
        addresses
    }
}

/// Calls `visit` for each word of the value that could be a name or an address.
fn visit_words(value: &YamlValue, visit: &mut impl FnMut(&str)) {
    match &value.kind {
        YamlKind::Scalar(scalar) => {
            for word in scalar.text.split(|c: char| !c.is_alphanumeric() && !".-_:".contains(c)) {
                // An IPv6 address has colons, and other addresses may have a port.
                visit(word);
                if word.contains(':') {
                    word.split(':').for_each(&mut *visit);
                }
            }
        }
        YamlKind::List(items) => items.iter().for_each(|item| visit_words(item, visit)),
        YamlKind::Map(map) => map.values().for_each(|entry| visit_words(&entry.value, visit)),
        YamlKind::Secret(_) | YamlKind::Lookup(_) => {}
    }
}

fn add_reader(readers: &mut Vec<usize>, reader: usize) {
    if readers.last() != Some(&reader) {
        readers.push(reader);
    }
}

impl NodeDependents {
    pub fn new(workspace: &Workspace, catalogue: Catalogue) -> NodeDependents {
        let Catalogue { entries, reads, .. } = catalogue;
        let addresses: Vec<Vec<String>> = entries.iter().map(NodeEntry::list_addresses).collect();
        let mut by_address: HashMap<String, Vec<usize>> =
            addresses.iter().flatten().map(|address| (address.clone(), Vec::new())).collect();
        let mut by_lookup: HashMap<*const LookupAnswer, (Arc<LookupAnswer>, Vec<usize>)> = HashMap::new();
        let mut by_earlier_role: HashMap<String, Vec<usize>> = HashMap::new();

        // A role that is not selected may have an invalid `after`, which is no reason to stop this run.
        let roles: BTreeSet<&str> = entries.iter().flat_map(|entry| entry.roles.iter()).collect();
        let orders: BTreeMap<&str, _> =
            roles.into_iter().filter_map(|role| Some((role, workspace.role_order([role]).ok()?))).collect_map();

        for (reader, entry) in entries.iter().enumerate() {
            let merged = entry.merged();
            let sections = merged.as_ref().and_then(YamlValue::map).into_iter().flatten();
            let values = sections.filter(|(key, _)| &***key != "deployment").map(|(_, section)| &section.value);
            for value in values.chain(entry.found.list_own_values()) {
                visit_words(value, &mut |word| {
                    by_address.get_mut(word).into_iter().for_each(|readers| add_reader(readers, reader))
                });
            }

            for answer in entry.found.list_foreign_answers() {
                add_reader(
                    &mut by_lookup.entry(Arc::as_ptr(answer)).or_insert_with(|| (answer.clone(), Vec::new())).1,
                    reader,
                );
            }

            for earlier in entry.roles.iter().filter_map(|role| Some(orders.get(role)?.before(role))).flatten() {
                add_reader(by_earlier_role.entry(earlier.to_owned()).or_default(), reader);
            }
        }

        let by_lookup = by_lookup.into_values().collect();
        NodeDependents { entries, addresses, by_address, by_lookup, by_earlier_role, reads }
    }

    pub fn find_entry(&self, node: &str) -> Option<&NodeEntry> {
        self.entries.get(self.find_position(node)?)
    }

    fn find_position(&self, node: &str) -> Option<usize> {
        self.entries.binary_search_by(|entry| (*entry.name).cmp(node)).ok()
    }

    /// A few nodes of each role that depend on the `changed` nodes, directly or through each other. The direct ones come first.
    pub fn choose_witnesses(&self, changed: &[&str], is_eligible: impl Fn(&NodeEntry) -> bool) -> Vec<ChosenWitness> {
        let mut providers: Vec<usize> = changed.iter().filter_map(|node| self.find_position(node)).collect();
        let mut known: BTreeSet<usize> = providers.iter().copied().collect();
        let mut counts: BTreeMap<&NodeRoles, usize> = BTreeMap::new();
        let mut witnesses = Vec::new();

        while !providers.is_empty() {
            let mut best_evidence: BTreeMap<&NodeRoles, DependencyEvidence> = BTreeMap::new();
            for (evidence, reader) in self.list_dependents(&std::mem::take(&mut providers)) {
                let Some(entry) = self.entries.get(reader) else { continue };
                let is_best = *best_evidence.entry(&entry.roles).or_insert(evidence) == evidence;

                let count = counts.entry(&entry.roles).or_default();
                if is_best && *count < MOST_OF_ONE_KIND && known.insert(reader) && is_eligible(entry) {
                    *count += 1;
                    witnesses.push((reader, entry));
                    providers.push(reader);
                }
            }
        }
        self.link_witnesses(changed, &witnesses)
    }

    /// The other nodes whose lookups read one of the `providers` in their own environment, by name, each with such a provider.
    pub fn list_readers(&self, providers: &[&str]) -> Vec<(&NodeEntry, &str)> {
        let providers: BTreeMap<&str, &NodeEntry> =
            providers.iter().filter_map(|node| self.find_entry(node)).map(|entry| (&*entry.name, entry)).collect_map();

        let mut found: BTreeMap<usize, &str> = BTreeMap::new();
        for (answer, readers) in &self.by_lookup {
            // A fact that does not exist yet gives no value.
            let of_facts = answer.list_source_nodes().filter_map(|node| providers.get(node));
            let of_values = providers.values().filter(|entry| !answer.range_of_node(entry.number).is_empty());
            let mut by_environment = BTreeMap::new();
            for provider in of_values.chain(of_facts).copied() {
                by_environment.entry(&provider.environment).or_insert(&*provider.name);
            }

            for reader in readers {
                let provider = self.entries.get(*reader).and_then(|entry| by_environment.get(&entry.environment));
                let Some(&provider) = provider else { continue };
                let known = found.entry(*reader).or_insert(provider);
                *known = (*known).min(provider);
            }
        }

        let readers = found.into_iter().filter_map(|(reader, provider)| Some((self.entries.get(reader)?, provider)));
        readers.filter(|(entry, _)| !providers.contains_key(&*entry.name)).collect()
    }

    /// The nodes whose data has this one of `reads`.
    pub fn list_readers_of_lookup(&self, read: &LookupResult) -> impl Iterator<Item = &NodeEntry> + use<'_> {
        let found = self.by_lookup.iter().find(|(answer, _)| Arc::ptr_eq(answer, &read.answer));
        found.into_iter().flat_map(|(_, readers)| readers).filter_map(|reader| self.entries.get(*reader))
    }

    fn link_witnesses(&self, changed: &[&str], witnesses: &[(usize, &NodeEntry)]) -> Vec<ChosenWitness> {
        let changed_roles: BTreeSet<&NodeRoles> =
            changed.iter().filter_map(|node| Some(&self.find_entry(node)?.roles)).collect();
        let mut chosen: Vec<ChosenWitness> = witnesses
            .iter()
            .map(|(_, entry)| ChosenWitness { node: entry.name.to_string(), through: Vec::new() })
            .collect();

        // The waiting nodes of the changed role excuse nothing, or no witness could judge a canary.
        for (position, provider) in witnesses.iter().filter(|(_, entry)| !changed_roles.contains(&entry.roles)) {
            let dependents = self.list_dependents(&[*position]);
            for ((reader, entry), witness) in witnesses.iter().zip(&mut chosen) {
                if entry.roles != provider.roles
                    && !self.comes_after(*position, entry)
                    && dependents.iter().any(|(_, dependent)| dependent == reader)
                {
                    witness.through.push(provider.name.to_string());
                }
            }
        }
        chosen
    }

    /// A server's data names its clients too, in its firewall for example, so only `after` tells them apart.
    fn comes_after(&self, node: usize, earlier: &NodeEntry) -> bool {
        earlier
            .roles
            .iter()
            .filter_map(|role| self.by_earlier_role.get(role))
            .any(|later| later.binary_search(&node).is_ok())
    }

    fn list_dependents(&self, providers: &[usize]) -> BTreeSet<(DependencyEvidence, usize)> {
        let entries = || providers.iter().filter_map(|provider| self.entries.get(*provider));
        let addresses: BTreeSet<&String> =
            providers.iter().filter_map(|provider| self.addresses.get(*provider)).flatten().collect();
        let by_address = addresses.into_iter().filter_map(|address| self.by_address.get(address));

        let is_read = |answer: &LookupAnswer| entries().any(|entry| !answer.range_of_node(entry.number).is_empty());
        let by_lookup = self.by_lookup.iter().filter(|(answer, _)| is_read(answer)).map(|(_, readers)| readers);
        let mut dependents: BTreeSet<_> =
            by_address.chain(by_lookup).flatten().map(|reader| (DependencyEvidence::Data, *reader)).collect();

        let roles: BTreeSet<&str> = entries().flat_map(|entry| entry.roles.iter()).collect();
        let groups: BTreeSet<_> = entries().map(|entry| &entry.groups).collect();
        for reader in roles.into_iter().filter_map(|role| self.by_earlier_role.get(role)).flatten() {
            let has_same_groups = self.entries.get(*reader).is_some_and(|entry| groups.contains(&entry.groups));
            dependents.insert((
                if has_same_groups { DependencyEvidence::AfterInSameGroups } else { DependencyEvidence::After },
                *reader,
            ));
        }

        let environments: BTreeSet<_> = entries().map(|entry| &entry.environment).collect();
        dependents
            .retain(|(_, reader)| self.entries.get(*reader).is_some_and(|one| environments.contains(&one.environment)));
        dependents
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::catalogue::{Catalogue, NodeSelection};

    #[test]
    fn a_few_nodes_of_each_dependent_role_are_witnesses() {
        let files = [
            ("common", "hierarchy: ['roles/{role}.yaml', 'stage/{stage}.yaml', 'nodes/{node}.yaml']"),
            ("roles/db", "vars: {port: 5432}"),
            ("roles/app", "vars: {url: 'postgres://app@192.0.2.1:5432/shop', near: 192.0.2.22}"),
            ("roles/proxy", "vars: {members: !LOOKUP {field: vars.near, role: app}}"),
            ("roles/jobs", "after: [db]"),
            ("roles/mail", "vars: {store: 127.0.0.1}"),
            ("nodes/db-1", "{role: db, stage: live, deployment: {ssh_host: 192.0.2.1}}"),
            ("nodes/db-2", "{role: db, stage: test, deployment: {ssh_host: 192.0.2.2}}"),
            ("nodes/app-1", "{role: app, deployment: {witness: no}}"),
            ("nodes/app-2", "role: app"),
            ("nodes/app-3", "role: app"),
            ("nodes/app-4", "role: app"),
            ("nodes/app-5", "role: app"),
            ("nodes/proxy", "role: proxy"),
            ("nodes/jobs-1", "{role: jobs, stage: live}"),
            ("nodes/jobs-2", "{role: jobs, stage: test}"),
            ("nodes/mail", "{role: mail, deployment: {ssh_host: 127.0.0.1}}"),
        ];
        let folder = tempfile::tempdir().expect("a folder");
        for (name, text) in files {
            let path = folder.path().join(format!("data/{name}.yaml"));
            std::fs::create_dir_all(path.parent().expect("a parent")).expect("folders");
            std::fs::write(path, text).expect("a file");
        }

        let workspace = Workspace::open(folder.path()).expect("a workspace");
        let catalogue = Catalogue::build(&workspace, &NodeSelection::default()).expect("a catalogue");
        let dependents = NodeDependents::new(&workspace, catalogue);

        for (changed, wanted) in
            [("db-1", "app-2 app-3 app-4 jobs-1 proxy"), ("db-2", "jobs-2"), ("app-5", "proxy"), ("mail", "")]
        {
            let witnesses = dependents.choose_witnesses(&[changed], NodeEntry::may_be_witness);
            assert_eq!(Vec::from_iter(witnesses.iter().map(|witness| &*witness.node)).join(" "), wanted, "{changed}");
        }

        let witnesses = dependents.choose_witnesses(&["db-1"], NodeEntry::may_be_witness);
        let links: Vec<String> = witnesses.iter().map(|witness| witness.through.join(" ")).collect();
        assert_eq!(links, ["", "", "", "", "app-2 app-3 app-4"]);
    }
}
