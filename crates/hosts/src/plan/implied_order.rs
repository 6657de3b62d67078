//! Lets a resource follow its owner, its folder and its package, whichever modules declare them. The written order changes only
//! if the node does not have that thing yet, so that the resource could not succeed before it.

use super::module_input::{ModuleInput, OrderEntry, list_entries, split_inputs};
use crate::module::is_stock_place;
use crate::resource::used_resources::{
    acts_on_content, find_used_folder, is_package, is_package_source, list_used_accounts, list_used_packages,
};
use crate::resource::{Facts, OperationVerb, PlannedEffects, Resource, ResourceId};
use std::collections::HashMap;
use std::ops::Range;
use suil_base::core::{OrderBy, digraph::Digraph};

/// The resources of a node in their present order.
struct OrderedResources<'a> {
    entries: Vec<OrderEntry<'a>>,
    positions: HashMap<ResourceId, usize>,
    facts: &'a Facts,
}

/// A module waits at a resource whose package a later module installs, until that module has also set the package up.
pub fn wait_for_packages(inputs: Vec<ModuleInput>, facts: &Facts) -> Vec<ModuleInput> {
    let ordered = OrderedResources::new(&inputs, facts);

    // For each module that waits, the module that it waits for.
    let mut awaited: HashMap<usize, usize> = HashMap::new();
    let mut ranked = Vec::with_capacity(ordered.entries.len());
    for (position, entry) in ordered.entries.iter().enumerate() {
        let package = ordered.find_later_package(position).and_then(|package| ordered.entries.get(package));
        if let Some(package) = package.filter(|package| package.module > entry.module) {
            let module = awaited.entry(entry.module).or_default();
            *module = package.module.max(*module);
        }

        let can_wait = !entry.resource.is_some_and(|resource| is_package_source(&**resource));
        let rank = match awaited.get(&entry.module) {
            Some(module) if can_wait => (*module, true),
            _ => (entry.module, false),
        };
        ranked.push((rank, *entry));
    }
    if awaited.is_empty() {
        return inputs;
    }

    ranked.order_by_key(|(rank, _)| *rank);
    split_inputs(&inputs, &Vec::from_iter(ranked.into_iter().map(|(_, entry)| entry)))
}

/// Moves a missing owner, folder or package before the first resource that uses it, together with all that it needs itself.
pub fn move_used_resources_first(inputs: Vec<ModuleInput>, facts: &Facts) -> Vec<ModuleInput> {
    let ordered = OrderedResources::new(&inputs, facts);
    let count = ordered.entries.len();
    let mut moves = Vec::new();
    for position in 0..count {
        let later = ordered
            .list_used(position)
            .into_iter()
            .filter(|used| *used > position && ordered.can_move(*used, position));
        moves.extend(later.chain(ordered.find_later_package(position)).map(|used| (position, used)));
    }
    if moves.is_empty() {
        return inputs;
    }

    let kept_pairs = (0..count)
        .flat_map(|position| ordered.list_earlier_needs(position).into_iter().map(move |needed| (position, needed)));
    let kept_pairs: Vec<(usize, usize)> = kept_pairs.collect();

    // What the data says wins over what is only implied.
    let components = Digraph::new(count, kept_pairs.iter().chain(&moves).copied()).strong_components();
    for cycle in components.iter().filter(|component| component.len() > 1) {
        moves.retain(|(position, used)| !(cycle.contains(position) && cycle.contains(used)));
    }

    let order = Digraph::new(count, kept_pairs.into_iter().chain(moves)).order_needs_first();
    split_inputs(
        &inputs,
        &Vec::from_iter(order.into_iter().filter_map(|position| ordered.entries.get(position).copied())),
    )
}

impl<'a> OrderedResources<'a> {
    fn new(inputs: &'a [ModuleInput], facts: &'a Facts) -> OrderedResources<'a> {
        let entries = list_entries(inputs);
        let positions =
            entries.iter().enumerate().filter_map(|(position, entry)| Some((entry.resource?.id(), position)));
        OrderedResources { positions: positions.collect(), entries, facts }
    }

    fn get(&self, position: usize) -> Option<&'a dyn Resource> {
        self.entries.get(position)?.resource.map(|resource| &**resource)
    }

    fn find_all(&self, ids: impl IntoIterator<Item = ResourceId>) -> Vec<usize> {
        ids.into_iter().filter_map(|id| self.positions.get(&id).copied()).collect()
    }

    /// The positions of the owner, the group and the folder of a resource.
    fn list_used(&self, position: usize) -> Vec<usize> {
        let Some(resource) = self.get(position) else { return Vec::new() };
        let used = self.find_all(list_used_accounts(resource).into_iter().chain(find_used_folder(resource)));
        if used.is_empty() || resource.is_wanted() { used } else { Vec::new() }
    }

    /// The resources that must stay before this one.
    fn list_earlier_needs(&self, position: usize) -> Vec<usize> {
        let Some(resource) = self.get(position) else { return Vec::new() };
        let mut needs = [self.find_all(resource.needs()), self.list_used(position)].concat();
        needs.retain(|needed| *needed < position);

        if is_package(resource) {
            needs.extend((0..position).filter(|earlier| self.get(*earlier).is_some_and(is_package_source)));
        }
        needs
    }

    /// The position of a missing package that a resource of the user needs, if it comes too late. Stock modules know their order.
    fn find_later_package(&self, position: usize) -> Option<usize> {
        let resource = self.get(position).filter(|resource| !resource.place().is_some_and(is_stock_place))?;
        let is_earlier = |id: &ResourceId| self.positions.get(id).is_some_and(|other| *other < position);

        let first = self.find_all(list_used_packages(resource, is_earlier)).into_iter().min()?;
        (first > position && resource.is_wanted() && self.is_missing(first)).then_some(first)
    }

    /// True if the resource at `used` should move before the one at `user`.
    fn can_move(&self, used: usize, user: usize) -> bool {
        let Some(resource) = self.get(used).filter(|resource| !acts_on_content(*resource)) else { return false };

        // A package or a command may create accounts and folders. The written order may rely on one before `user`, and the moved
        // resource on one that it would pass.
        let has_program = |mut positions: Range<usize>| {
            positions
                .any(|position| self.get(position).is_some_and(|other| other.id().is_program() || is_package(other)))
        };
        let is_undeclared = |account: &ResourceId| account.name() != "root" && !self.positions.contains_key(account);
        let may_lose_account = list_used_accounts(resource).iter().any(is_undeclared) && has_program(user..used);
        !(may_lose_account && has_program(0..user)) && self.is_missing(used)
    }

    /// True if the plan creates the resource. One that cannot be compared yet depends on something else that is missing.
    fn is_missing(&self, position: usize) -> bool {
        let Some(resource) = self.get(position).filter(|resource| resource.is_wanted()) else { return false };
        match resource.compare(self.facts, &PlannedEffects::default(), false) {
            Ok(changes) => changes.iter().any(|change| change.verb == OperationVerb::Create),
            Err(_) => true,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::module_input::build_new_node;

    fn order(modules: &[&[&str]]) -> String {
        let (inputs, facts) = build_new_node(modules);
        let inputs = move_used_resources_first(wait_for_packages(inputs, &facts), &facts);
        Vec::from_iter(inputs.iter().flat_map(|input| &input.resources).map(|one| one.id().to_string())).join(", ")
    }

    #[test]
    fn a_resource_follows_its_owner_and_its_folder() {
        let modules: &[&[&str]] =
            &[&["file /a/f {owner: u}", "file /z"], &["file /y", "group g", "user u {group: g}", "directory /a"]];
        assert_eq!(order(modules), "group g, user u, directory /a, file /a/f, file /z, file /y");
    }

    #[test]
    fn a_module_waits_for_the_whole_module_of_its_package() {
        let modules: &[&[&str]] = &[
            &["file /a", "database_user kim {server: postgresql}", "file /b"],
            &["file /c"],
            &["package postgresql", "file /d"],
        ];
        assert_eq!(order(modules), "file /a, file /c, package postgresql, file /d, database_user kim, file /b");
        assert_eq!(order(&[&["file /etc/tool/a", "package tool"]]), "package tool, file /etc/tool/a");
    }

    #[test]
    fn an_order_that_may_be_on_purpose_stays() {
        for written in [
            &["file /srv/a/f", "directory /srv/a {owner: root, recursive: true}"][..],
            &["file /a/f", "directory /a {needs: [file /a/f]}"],
            &["directory /etc/tool", "file /etc/tool/a", "package tool"],
            &["package app", "file /a/f {owner: app}", "package docker.io", "user app {groups: [docker]}"],
            &["file /a/f {ensure: absent}", "directory /a"],
        ] {
            let ids = written.iter().map(|text| text.split(" {").next().unwrap_or_default());
            assert_eq!(order(&[written]), Vec::from_iter(ids).join(", "));
        }
    }
}
