//! Indexes the stacks of a tree by key, folder and state.

use super::instances::ResolvedStack;
use super::stack_key;
use super::state_location::{self, StateLocation};
use super::state_reads::StateQuery;
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// Finds the stack for a name or a state.
pub struct StackIndex<'a> {
    keys: HashMap<&'a str, &'a ResolvedStack>,
    paths: HashMap<&'a str, Vec<&'a ResolvedStack>>,
    pub states: BTreeMap<&'a StateLocation, Vec<&'a str>>,
    workspaces: WorkspaceIndex<'a>,
}

/// The stacks with a given state.
pub enum StacksOfState<'a> {
    /// No stack of the tree has it.
    Absent,
    /// These stacks have it, at this place.
    Known(&'a StateLocation, Vec<&'a str>),
    /// It belongs to a workspace of these stacks, whose configuration names none.
    InWorkspace(Vec<&'a str>),
    /// One of these stacks has it, but it is not known which one.
    Several(Vec<&'a str>),
}

impl<'a> StackIndex<'a> {
    /// `folders` are those in which the code of each stack runs.
    pub fn new(
        stacks: &'a [ResolvedStack],
        folders: impl Iterator<Item = &'a str>,
        states: &'a HashMap<String, StateLocation>,
    ) -> StackIndex<'a> {
        let mut names = StackIndex {
            keys: HashMap::new(),
            paths: HashMap::new(),
            states: BTreeMap::new(),
            workspaces: WorkspaceIndex::default(),
        };
        for (stack, folder) in stacks.iter().zip(folders) {
            names.keys.insert(&stack.key, stack);
            names.paths.entry(&stack.path).or_default().push(stack);
            if let Some(state) = states.get(&stack.key) {
                names.states.entry(state).or_default().push(&stack.key);
            }
            names.workspaces.add(stack, folder);
        }
        names
    }

    /// The key of the stack for an entry in the configuration of `from`, if there is one.
    pub fn resolve(&self, from: &ResolvedStack, target: &str) -> Option<String> {
        if self.keys.contains_key(target) {
            return Some(target.to_owned());
        }
        if target.contains(':') {
            return None;
        }
        let own = stack_key::format_key(target, &from.instance);
        let there = self.paths.get(target)?;
        match (self.keys.contains_key(own.as_str()), there.as_slice()) {
            (true, _) => Some(own),
            (false, [only]) => Some(only.key.clone()),
            _ => None,
        }
    }
}

impl<'a> StackIndex<'a> {
    /// The stacks whose state a block reads.
    pub fn find_stacks_of_state(&self, query: &StateQuery) -> StacksOfState<'a> {
        let StateLocation { kind, address, store, workspace_prefix } = &query.location;
        let list = |store: &str, is_same: &dyn Fn(&StateLocation) -> bool| -> Vec<&'a StateLocation> {
            let first = StateLocation { kind, address: address.clone(), store: store.to_owned(), ..Default::default() };
            self.states.range::<StateLocation, _>(first..).map(|(state, _)| *state).take_while(|s| is_same(s)).collect()
        };
        let is_same_name = |state: &StateLocation| state.kind == *kind && state.address == *address;
        let mut found = list(store, &|state| is_same_name(state) && state.store == *store);
        if found.is_empty() && query.is_store_open {
            found = list("", &is_same_name);
        }
        // In the workspace `default`, the prefix is not part of the name. Stacks that differ only in the prefix have
        // their states in other workspaces, so the one with the same prefix is meant, or the one without a prefix.
        for prefix in [workspace_prefix.as_str(), ""] {
            if found.iter().any(|state| state.workspace_prefix == prefix) {
                found.retain(|state| state.workspace_prefix == prefix);
            }
        }
        let keys = |state: &&'a StateLocation| self.states.get(*state).into_iter().flatten().copied();
        match found.as_slice() {
            [] => match self.workspaces.find_stacks(query) {
                keys if keys.is_empty() => StacksOfState::Absent,
                keys => StacksOfState::InWorkspace(keys),
            },
            [only] => StacksOfState::Known(only, keys(only).collect()),
            several => StacksOfState::Several(several.iter().flat_map(keys).collect()),
        }
    }
}

/// The place of the states of all workspaces of a stack.
#[derive(PartialEq, Eq, Hash)]
struct WorkspacePlace {
    kind: &'static str,
    /// The text before and after the name of the workspace.
    before: String,
    behind: String,
}

/// The stacks whose configuration names no workspace.
#[derive(Default)]
struct WorkspaceIndex<'a> {
    /// Their stores and keys.
    stacks: HashMap<WorkspacePlace, Vec<(String, &'a str)>>,
    /// The lengths of the texts before the name.
    lengths: BTreeSet<usize>,
}

/// A name that no workspace can have.
const ANY: &str = "\u{1}";

impl<'a> WorkspaceIndex<'a> {
    fn add(&mut self, stack: &'a ResolvedStack, folder: &str) {
        let Some((kind, settings)) = stack.backend.as_ref().filter(|_| stack.workspace.is_empty()) else { return };
        // Without a prefix, it could be any workspace of the organization.
        if matches!(kind.as_str(), "remote" | "cloud") && !settings.contains_key("workspaces.prefix") {
            return;
        }
        let Ok(state) = state_location::locate_state(kind, settings, ANY, folder) else { return };
        let Some((before, behind)) = state.address.split_once(ANY) else { return };
        self.lengths.insert(before.len());
        let place = WorkspacePlace { kind: state.kind, before: before.to_owned(), behind: behind.to_owned() };
        self.stacks.entry(place).or_default().push((state.store, &stack.key));
    }

    fn find_stacks(&self, query: &StateQuery) -> Vec<&'a str> {
        let StateLocation { kind, address, store, .. } = &query.location;
        let mut found = Vec::new();
        for length in self.lengths.range(..=address.len()) {
            let Some((before, rest)) = address.split_at_checked(*length) else { continue };
            // The name ends at the next slash or at the end of the text, or it is the one in the block.
            let slash = rest.find('/').unwrap_or(rest.len());
            let named =
                (query.workspace != "default" && rest.starts_with(&query.workspace) && query.workspace.len() != slash)
                    .then_some(query.workspace.len());
            for end in [Some(slash), named].into_iter().flatten().filter(|end| *end > 0) {
                let behind = rest.get(end..).unwrap_or_default();
                let place = WorkspacePlace { kind, before: before.to_owned(), behind: behind.to_owned() };
                let stacks = self.stacks.get(&place).into_iter().flatten();
                let stacks = stacks.filter(|(own, _)| own == store || query.is_store_open);
                found.extend(stacks.map(|(_, key)| *key));
            }
        }
        found
    }
}
