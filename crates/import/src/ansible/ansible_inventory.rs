//! An Ansible inventory: hosts, groups and their variables, in Ansible's order of precedence.

use super::ansible_value::AnsibleValue;
use super::source_comments::SourceComments;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::rc::Rc;
use suil_base::core::{CollectMap, OrderBy};

/// A variable with the place where it was written.
#[derive(Clone, Debug)]
pub struct AnsibleVariable {
    pub name: String,
    pub value: Rc<AnsibleValue>,
    /// Relative to the folder of the inventory or the playbooks.
    pub file: Rc<str>,
    /// True if its mappings are merged over those of a lower variable: `hash_behaviour = merge`.
    pub merges: bool,
    /// True for a setting of `ansible.cfg` or of the plays, which Ansible still reads there.
    pub is_outside_inventory: bool,
}

impl AnsibleVariable {
    pub fn new(name: &str, value: AnsibleValue, file: &Rc<str>) -> AnsibleVariable {
        AnsibleVariable {
            name: name.to_owned(),
            value: Rc::new(value),
            file: file.clone(),
            merges: false,
            is_outside_inventory: false,
        }
    }
}

/// Variables in the order of their files. No name is there twice.
#[derive(Clone, Debug, Default)]
pub struct AnsibleVariables(Vec<AnsibleVariable>);

impl AnsibleVariables {
    /// Adds a variable, in place of an earlier one of that name.
    pub fn set(&mut self, mut variable: AnsibleVariable) {
        let is_merged =
            |lower: &&AnsibleVariable| variable.merges && lower.value.map().and(variable.value.map()).is_some();
        if let Some(lower) = self.get(&variable.name).filter(is_merged) {
            variable.value = Rc::new(variable.value.merge_over(&lower.value, &lower.file));
        }
        self.0.retain(|known| known.name != variable.name);
        self.0.push(variable);
    }

    pub fn extend(&mut self, more: &AnsibleVariables) {
        more.iter().for_each(|variable| self.set(variable.clone()));
    }

    pub fn iter(&self) -> impl Iterator<Item = &AnsibleVariable> {
        self.0.iter()
    }

    pub fn iter_mut(&mut self) -> impl Iterator<Item = &mut AnsibleVariable> {
        self.0.iter_mut()
    }

    pub fn retain(&mut self, keep: impl FnMut(&AnsibleVariable) -> bool) {
        self.0.retain(keep);
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn get(&self, name: &str) -> Option<&AnsibleVariable> {
        self.0.iter().find(|variable| variable.name == name)
    }
}

#[derive(Clone, Debug, Default)]
pub struct AnsibleGroup {
    /// The number of groups that the inventory names before this one.
    position: usize,
    /// In the order of the inventory. A name may be there twice.
    pub children: Vec<String>,
    /// Each host with its position in the group.
    pub hosts: BTreeMap<String, usize>,
    /// From the inventory file.
    pub variables: AnsibleVariables,
}

/// The hosts and groups of an inventory. The group `all` contains all hosts, whether it is written or not.
#[derive(Clone, Debug, Default)]
pub struct AnsibleInventory {
    pub groups: BTreeMap<String, AnsibleGroup>,
    /// Each host with its variables from the inventory file.
    pub hosts: BTreeMap<String, AnsibleVariables>,
    /// The hosts that only a cloud lists. `suil nodes sync` maintains their roles.
    pub synced_hosts: BTreeSet<String>,
    /// The names of the variables that only the cloud gives these hosts.
    pub cloud_variables: BTreeSet<String>,
    /// Also those of `group_vars` and `host_vars`.
    pub comments: SourceComments,
}

pub const ALL: &str = "all";
pub const UNGROUPED: &str = "ungrouped";

impl AnsibleInventory {
    pub fn group(&mut self, name: &str) -> &mut AnsibleGroup {
        let position = self.groups.len();
        self.groups.entry(name.to_owned()).or_insert_with(|| AnsibleGroup { position, ..AnsibleGroup::default() })
    }

    pub fn add_host(&mut self, group: &str, host: &str) -> &mut AnsibleVariables {
        let hosts = &mut self.group(group).hosts;
        let position = hosts.len();
        hosts.entry(host.to_owned()).or_insert(position);
        self.hosts.entry(host.to_owned()).or_default()
    }

    /// The groups of a host except `all`, in the order in which their variables are read: parents before children, then
    /// by `ansible_group_priority`, then by name.
    pub fn groups_of(&self, host: &str) -> Vec<&str> {
        let direct = self.groups.iter().filter(|(_, group)| group.hosts.contains_key(host));
        self.add_parent_groups(direct.map(|(name, _)| name.as_str()).collect(), &self.find_parents())
    }

    /// The groups of a host that is only in this one.
    pub fn list_with_parents<'a>(&'a self, group: &'a str) -> Vec<&'a str> {
        self.add_parent_groups(vec![group], &self.find_parents())
    }

    /// The groups of all hosts, in one pass over the groups.
    pub fn list_groups_by_host(&self) -> BTreeMap<&str, Vec<&str>> {
        let mut direct: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for (name, group) in &self.groups {
            group.hosts.keys().for_each(|host| direct.entry(host).or_default().push(name));
        }

        let parents = self.find_parents();
        direct.into_iter().map(|(host, groups)| (host, self.add_parent_groups(groups, &parents))).collect_map()
    }

    fn add_parent_groups<'a>(&self, mut open: Vec<&'a str>, parents: &BTreeMap<&str, Vec<&'a str>>) -> Vec<&'a str> {
        let mut found: BTreeSet<&str> = BTreeSet::new();
        while let Some(name) = open.pop() {
            if name != ALL && found.insert(name) {
                open.extend(parents.get(name).into_iter().flatten());
            }
        }
        // Exactly the hosts without another group are in `ungrouped`.
        found.remove(UNGROUPED);
        if found.is_empty() {
            found.insert(UNGROUPED);
        }
        let mut groups: Vec<&str> = found.into_iter().collect();
        groups.order_by_key(|name| (self.depth(name, parents, 0), self.priority(name), *name));
        groups
    }

    /// The hosts of a group in Ansible's order: its own, then those of its children, level by level.
    pub fn list_hosts(&self, name: &str) -> Vec<&str> {
        let (mut open, mut seen) = (VecDeque::from([name]), BTreeSet::from([name]));
        if name == ALL {
            open.extend(self.list_top_groups().into_iter().filter(|child| seen.insert(*child)));
        }

        let (mut hosts, mut known) = (Vec::new(), BTreeSet::new());
        while let Some(name) = open.pop_front() {
            let Some(group) = self.groups.get(name) else { continue };
            let mut own: Vec<(&String, &usize)> = group.hosts.iter().collect();
            own.retain(|(host, _)| name != UNGROUPED || self.groups_of(host) == [UNGROUPED]);
            own.order_by_key(|(_, position)| **position);
            hosts.extend(own.into_iter().map(|(host, _)| host.as_str()).filter(|host| known.insert(*host)));
            open.extend(group.children.iter().map(String::as_str).filter(|child| seen.insert(*child)));
        }
        hosts
    }

    /// The children of `all`. Ansible adds each group without a parent after those that are written.
    fn list_top_groups(&self) -> Vec<&str> {
        let parents = self.find_parents();
        let mut orphans = Vec::from_iter(self.groups.iter().filter(|(name, _)| !parents.contains_key(name.as_str())));
        orphans.order_by_key(|(_, group)| group.position);

        let written = self.groups.get(ALL).into_iter().flat_map(|all| &all.children);
        let names = written.chain(orphans.into_iter().map(|(name, _)| name)).map(String::as_str);
        [UNGROUPED].into_iter().chain(names).collect()
    }

    fn find_parents(&self) -> BTreeMap<&str, Vec<&str>> {
        let mut parents: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for (name, group) in &self.groups {
            for child in group.children.iter().collect::<BTreeSet<_>>() {
                parents.entry(child).or_default().push(name);
            }
        }
        parents
    }

    /// The longest way from `all`. Groups in a circle end at the number of groups.
    fn depth(&self, name: &str, parents: &BTreeMap<&str, Vec<&str>>, steps: usize) -> usize {
        if steps > self.groups.len().min(64) {
            return steps;
        }
        let above = parents.get(name).into_iter().flatten().filter(|parent| **parent != ALL);
        above.map(|parent| self.depth(parent, parents, steps + 1) + 1).max().unwrap_or(1)
    }

    fn priority(&self, name: &str) -> i64 {
        let priority = self.groups.get(name).and_then(|group| group.variables.get("ansible_group_priority"));
        priority.and_then(|variable| variable.value.to_text()?.parse().ok()).unwrap_or(1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parents_come_before_children_and_then_names_decide() {
        let mut inventory = AnsibleInventory::default();
        inventory.add_host("web", "n1");
        inventory.add_host("berlin", "n1");
        inventory.add_host("db", "n2");
        inventory.group("zoo").children.push("web".to_owned());
        inventory.group("all").children.push("zoo".to_owned());
        assert_eq!(inventory.groups_of("n1"), ["berlin", "zoo", "web"]);
        assert_eq!(inventory.groups_of("n2"), ["db"]);
        inventory.group("web").children.push("zoo".to_owned());
        assert_eq!(inventory.groups_of("n1").len(), 3);
    }
}
