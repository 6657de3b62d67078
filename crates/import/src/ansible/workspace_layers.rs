//! Arranges the variables of an inventory in layers, so that every host keeps the value that Ansible gives it.

use super::ansible_inventory::{ALL, AnsibleInventory, AnsibleVariables, UNGROUPED};
use super::connection_variables::PREFIX;
use super::inventory_reader::VariableFiles;
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::CollectMap;

/// The module that has the variables.
pub const MODULE: &str = "vars";

/// The layer with the modules of a role.
pub const ROLE_PATTERN: &str = "roles/{role}.yaml";

/// True if a variable goes to the module. `suil` cannot be a field of a schema.
pub fn is_data(name: &str) -> bool {
    name == "ansible_managed" || !name.starts_with(PREFIX) && name != "suil"
}

/// The variables of groups, in Ansible's order of precedence. The group `all` has those of all hosts.
struct GroupVariables {
    inventory: BTreeMap<String, AnsibleVariables>,
    /// Of each `group_vars`: beside the inventories, then beside the playbooks.
    files: Vec<BTreeMap<String, AnsibleVariables>>,
}

/// A layer for all hosts, or one for each group.
pub struct LayerPlan {
    /// `all.yaml`, or `roles/{role}.yaml`.
    pub pattern: String,
    pub groups: BTreeMap<String, AnsibleVariables>,
}

impl LayerPlan {
    fn new(pattern: &str, groups: BTreeMap<String, AnsibleVariables>) -> LayerPlan {
        LayerPlan { pattern: pattern.to_owned(), groups }
    }

    /// Those layers of the plan that a host with these groups reads, by group.
    pub fn select<'a>(&'a self, groups: &[&str]) -> Vec<(&'a String, &'a AnsibleVariables)> {
        let names = if self.pattern.contains("{role}") { groups } else { &[ALL] };
        names.iter().filter_map(|name| self.groups.get_key_value(*name)).collect()
    }
}

/// Everything that is needed to write the workspace.
pub struct WorkspaceLayers {
    pub inventory: AnsibleInventory,
    pub plans: Vec<LayerPlan>,
    /// The own variables of each host.
    pub hosts: BTreeMap<String, AnsibleVariables>,
    /// The groups that are roles.
    pub roles: BTreeSet<String>,
}

impl WorkspaceLayers {
    /// `files` has the variables beside the inventories, then those beside the playbooks.
    pub fn new(inventory: AnsibleInventory, files: Vec<VariableFiles>) -> WorkspaceLayers {
        let mut of_hosts = inventory.hosts.clone();
        for (host, more) in files.iter().flat_map(|files| &files.hosts) {
            of_hosts.entry(host.clone()).or_default().extend(more);
        }
        let of_groups = inventory.groups.iter().map(|(name, group)| (name.clone(), group.variables.clone()));
        let files = files.into_iter().map(|files| files.groups).collect();
        let variables = GroupVariables { inventory: of_groups.collect_map(), files };
        let simple = build_simple_plans(&variables);
        let exact = build_exact_plans(&variables);
        let same = inventory.hosts.keys().all(|host| {
            let groups = inventory.groups_of(host);
            let (one, other) = (merge_plans(&simple, &groups), merge_plans(&exact, &groups));
            one.iter().all(|v| other.get(&v.name).is_some_and(|o| o.value == v.value))
        });
        let plans = if same { simple } else { exact };
        let has_data = |name: &str| plans.iter().any(|plan| plan.groups.get(name).is_some_and(|v| !v.is_empty()));
        // Hosts without a group are in `ungrouped`, which says nothing unless it has variables.
        let groups = inventory.groups.keys().map(String::as_str).filter(|name| ![ALL, UNGROUPED].contains(name));
        let roles = groups.chain(has_data(UNGROUPED).then_some(UNGROUPED)).map(str::to_owned).collect();
        WorkspaceLayers { inventory, plans, hosts: of_hosts, roles }
    }

    /// Adds variables below all others.
    pub fn add_defaults(&mut self, mut defaults: AnsibleVariables) {
        if defaults.is_empty() {
            return;
        }
        self.ensure_lowest_layer();
        if let Some(lowest) = self.plans.first_mut().map(|plan| plan.groups.entry(ALL.to_owned()).or_default()) {
            defaults.extend(lowest);
            *lowest = defaults;
        }
    }

    /// Makes the first plan a layer for all hosts.
    pub fn ensure_lowest_layer(&mut self) {
        if self.plans.first().is_none_or(|plan| plan.pattern == ROLE_PATTERN) {
            self.plans.insert(0, LayerPlan::new("inventory.yaml", BTreeMap::new()));
        }
    }

    pub fn count_nodes(&self) -> usize {
        self.inventory.hosts.len()
    }

    pub fn count_roles(&self) -> usize {
        self.roles.len()
    }

    /// The variables that Ansible gives each host.
    pub fn merge_host_variables(&self) -> BTreeMap<String, AnsibleVariables> {
        let merge = |(host, own): (&String, &AnsibleVariables)| {
            let mut merged = merge_plans(&self.plans, &self.inventory.groups_of(host));
            merged.extend(own);
            (host.clone(), merged)
        };
        self.hosts.iter().map(merge).collect_map()
    }
}

/// One layer for all hosts and one for each group: what people expect.
fn build_simple_plans(variables: &GroupVariables) -> Vec<LayerPlan> {
    let mut merged: BTreeMap<String, AnsibleVariables> = BTreeMap::new();
    for (group, more) in [&variables.inventory].into_iter().chain(&variables.files).flatten() {
        merged.entry(group.clone()).or_default().extend(more);
    }
    let all = merged.remove_entry(ALL).collect_map();
    vec![LayerPlan::new("all.yaml", all), LayerPlan::new(ROLE_PATTERN, merged)]
}

/// Ansible reads the variables of all groups in the inventory file before those in `group_vars`, so one of a parent in
/// `group_vars` overrides one of its child in the inventory. These layers keep that.
fn build_exact_plans(variables: &GroupVariables) -> Vec<LayerPlan> {
    let split = |of: &BTreeMap<String, AnsibleVariables>| {
        let mut groups = of.clone();
        (groups.remove(ALL).unwrap_or_default(), groups)
    };
    let one = |variables: AnsibleVariables| BTreeMap::from([(ALL.to_owned(), variables)]);
    let (all, roles) = split(&variables.inventory);
    let (of_all, of_groups): (Vec<_>, Vec<_>) = variables.files.iter().map(split).unzip();
    let mut all_files = AnsibleVariables::default();
    of_all.iter().for_each(|more| all_files.extend(more));
    let mut plans = vec![
        LayerPlan::new("inventory.yaml", one(all)),
        LayerPlan::new(ROLE_PATTERN, roles),
        LayerPlan::new("all.yaml", one(all_files)),
    ];
    for (number, groups) in (1..).zip(of_groups.into_iter().filter(|groups| !groups.is_empty())) {
        let folder = if number == 1 { "groups".to_owned() } else { format!("groups-{number}") };
        plans.push(LayerPlan::new(&format!("{folder}/{{role}}.yaml"), groups));
    }
    let is_used = |plan: &LayerPlan| plan.pattern.starts_with("roles/") || plan.groups.values().any(|v| !v.is_empty());
    plans.into_iter().filter(is_used).collect()
}

/// The variables of a host with these groups, without its own.
pub fn merge_plans(plans: &[LayerPlan], groups: &[&str]) -> AnsibleVariables {
    let mut merged = AnsibleVariables::default();
    plans.iter().flat_map(|plan| plan.select(groups)).for_each(|(_, more)| merged.extend(more));
    merged
}
