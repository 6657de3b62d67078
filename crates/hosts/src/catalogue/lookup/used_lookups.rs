//! Finds the lookups that a part of a node's data uses, directly or through other values such as `vars`.

use super::super::node_entry::NodeEntry;
use super::{FactSource, LookupAnswer, to_address};
use std::collections::HashSet;
use suil_base::data::{YamlKind, YamlValue, yaml_value::LookupSource};

#[derive(Default)]
pub struct UsedLookups<'a>(Vec<&'a LookupAnswer>);

impl<'a> UsedLookups<'a> {
    /// The facts of each lookup. Entries that share an answer get the same slice.
    pub fn list_facts(&self) -> impl Iterator<Item = &'a [FactSource]> {
        self.0.iter().copied().map(|answer| answer.facts.as_slice())
    }

    pub fn has_unread_facts(&self) -> bool {
        self.0.iter().any(|answer| !answer.unread.is_empty())
    }

    /// True if a lookup reads the data or the facts of `provider`.
    pub fn reads_node(&self, provider: &NodeEntry) -> bool {
        self.reads_data_of(provider) || self.list_facts().flatten().any(|fact| fact.node == provider.name)
    }

    /// True if a lookup has a value of `provider` without reading any of its facts.
    pub fn reads_data_of(&self, provider: &NodeEntry) -> bool {
        self.0.iter().any(|answer| {
            !answer.range_of_node(provider.number).is_empty()
                && answer.list_source_nodes().all(|node| node != &*provider.name)
        })
    }
}

impl NodeEntry {
    /// The lookups that the data under these top-level keys uses.
    pub fn find_used_lookups(&self, keys: &[String]) -> UsedLookups<'_> {
        let mut open: Vec<YamlValue> = keys.iter().filter_map(|key| self.merged_slice(key)).collect();
        let mut seen = HashSet::new();
        let mut used = UsedLookups::default();

        while let Some(value) = open.pop() {
            let marker = match &value.kind {
                YamlKind::Lookup(marker) if seen.insert(to_address(marker)) => marker,
                YamlKind::List(items) => {
                    open.extend(items.iter().cloned());
                    continue;
                }
                YamlKind::Map(map) => {
                    open.extend(map.values().map(|entry| entry.value.clone()));
                    continue;
                }
                _ => continue,
            };
            open.extend(marker.list_merged_parts().iter().cloned());
            used.0.extend(self.found.find_answer(marker).map(|answer| &**answer));

            let Some((_, own)) = self.found.own.get(&to_address(marker)) else { continue };
            match marker.from {
                LookupSource::File => {}
                // It tells what it reads only once it has a value.
                LookupSource::Text | LookupSource::Code if own.is_unknown => {
                    return UsedLookups(self.found.by_marker.values().map(|(_, answer)| &**answer).collect());
                }
                LookupSource::Text | LookupSource::Code => {
                    open.extend(own.parts.iter().filter_map(|(path, _)| self.find_enclosing_value(path)));
                }
                _ => open.extend(self.find_enclosing_value(&marker.field)),
            }
        }
        used
    }

    /// The innermost written value on a dotted path, with lookups not resolved.
    fn find_enclosing_value(&self, path: &str) -> Option<YamlValue> {
        let mut keys = path.split('.');
        let section = self.merged_slice(keys.next()?)?;

        let mut value = &section;
        while let Some(inner) = keys.next().and_then(|key| value.get(key)) {
            value = inner;
        }
        Some(value.clone())
    }

    /// False if the resources under `key` have none of these kinds, whatever the lookups find.
    pub fn may_list_kind(&self, key: &str, kinds: &[&str]) -> bool {
        let Some(resources) = self.merged_slice(key) else { return false };
        resources.map().is_none_or(|entries| {
            entries.iter().any(|(label, entry)| {
                kinds.iter().any(|kind| label.starts_with(*kind)) || matches!(entry.value.kind, YamlKind::Lookup(_))
            })
        })
    }
}
