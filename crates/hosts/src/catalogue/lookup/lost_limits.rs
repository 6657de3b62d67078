//! Refuses a `!CODE` whose `None` leaves out a key that limits access. Such a key has no value that would be safe in its place.

use super::node_values::NodeValues;
use super::to_address;
use suil_base::core::Problem;
use suil_base::data::{YamlKind, YamlValue};

/// Modules, each with a key in its data without which it admits more.
const LIMITS: &[(&str, &str)] =
    &[("ssh", "allow_users"), ("ssh", "allow_groups"), ("nginx", "users"), ("firewall", "to")];

impl NodeValues<'_> {
    /// `data` is the merged data of the node, with its markers resolved.
    pub(super) fn check_lost_limits(&mut self, data: &YamlValue) {
        for (module, limit) in LIMITS {
            if let Some(section) = data.get(module).filter(|_| self.lookups.has_code()) {
                self.find_lost_limit(section, "", limit);
            }
        }
    }

    /// `key` is the key of `value`.
    fn find_lost_limit(&mut self, value: &YamlValue, key: &str, limit: &str) {
        match &value.kind {
            YamlKind::Map(map) => map.iter().for_each(|(key, entry)| self.find_lost_limit(&entry.value, key, limit)),
            YamlKind::List(items) => items.iter().for_each(|item| self.find_lost_limit(item, "", limit)),
            YamlKind::Lookup(marker) if value.as_code().is_some() => {
                // With `None`, the value of a lower layer stays.
                marker.list_merged_parts().iter().for_each(|part| self.find_lost_limit(part, "", limit));

                let own = self.lookups.own.get(&to_address(marker));
                let is_lost_inside =
                    own.is_some_and(|(_, own)| own.omitted_keys.iter().any(|omitted| omitted == limit));
                if is_lost_inside || key == limit && self.lookups.expand(value, self.node_file.number).is_none() {
                    let problem = Problem::new(format!("`!CODE` gives `None` for `{limit}`, which would open access"))
                        .at(value.place)
                        .note(format!("it is part of the data of node `{}`", self.node_file.name))
                        .help(format!("give `{limit}` a value. Where no limit is wanted, do not write the key at all"));
                    self.problems.push(problem);
                }
            }
            _ => {}
        }
    }
}
