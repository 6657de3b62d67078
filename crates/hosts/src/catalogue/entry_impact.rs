//! Compares the data of each node in two revisions of a workspace.
//!
//! Only the input of a node's modules and of its connection is compared: other values do not affect it. Values are
//! compared as they are written, because a schema decides what they mean, and in their order.

mod lookup_comparison;
mod value_difference;

pub(super) use value_difference::is_written_alike;
pub use value_difference::{DifferenceKind, ValueDifference};

use super::build_catalogue::Catalogue;
use super::node_entry::NodeEntry;
use super::node_selection::{NodeSelection, select_nodes};
use super::workspace::Workspace;
use crate::library::{RESOURCES_MODULE, VARS_KEY};
use lookup_comparison::{LookupComparison, UnreadFacts};
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::{CollectMap, Problems, Result};
use suil_base::data::Vault;

/// Two revisions of a workspace and the entries of the same nodes in both.
pub struct ComparedCatalogues {
    pub before: Catalogue,
    pub after: Catalogue,
    /// The problems of nodes that are left out, in `after` and in `before`.
    pub problems: (Problems, Problems),
    /// The files of OS layers that differ. Before a node is probed, it is not known which of them it reads.
    os: Vec<String>,
    /// The files in `lib/` that differ, of those that an expression will use once its facts are read.
    library: Vec<String>,
}

/// The effect of a change on the data of one node.
#[derive(Clone, Debug)]
pub struct NodeEntryImpact<'a> {
    pub node: String,
    /// `None` if the node is new.
    pub before: Option<&'a NodeEntry>,
    /// `None` if the node was removed.
    pub after: Option<&'a NodeEntry>,
    /// In the order of the data.
    pub values: Vec<ValueDifference>,
    /// Files that differ, and whose effect is not known until the node is probed: OS layers, and functions for `!CODE`.
    pub unseen: Vec<String>,
    /// The facts that its lookups gain or lose, and that were never read.
    pub unread: UnreadFacts,
}

impl ComparedCatalogues {
    /// Builds the entries of the nodes that are selected in either revision, so a node that changes its role is in
    /// both. A node that is broken in one of them is left out of both.
    ///
    /// # Errors
    /// The problems of both revisions, those of `after` first, if no node can be compared. A problem in both counts for
    /// `after`.
    pub fn build(
        before: &Workspace,
        after: &Workspace,
        selection: &NodeSelection,
    ) -> Result<ComparedCatalogues, (Problems, Problems)> {
        let mut warnings = after.warnings();
        let chosen =
            match (select_nodes(after, selection, &mut warnings), select_nodes(before, selection, &mut Vec::new())) {
                (Err(problems), Err(_)) => return Err((problems, Problems::new())),
                (now, then) => now.into_iter().chain(then).flatten().map(|(name, _)| name).collect::<BTreeSet<_>>(),
            };
        let os = find_changed_os_layers(before, after);
        let build = |workspace: &Workspace, warnings| {
            let there: BTreeSet<&str> = workspace.node_names().collect();
            let names = chosen.iter().filter(|name| there.contains(name.as_str()));
            let cards = names.map(|name| (name.clone(), workspace.node_file(name))).collect();
            Catalogue::build_nodes(workspace, cards, warnings, Default::default())
        };
        let names = [before, after].map(|workspace| workspace.node_names().collect::<BTreeSet<&str>>());
        let trees = [before.tree(), after.tree()];
        // `after` is built first, since `before` uses its parsed files.
        let (mut after, wrong_after) = build(after, warnings);
        let (mut before, mut wrong_before) = build(before, Vec::new());
        wrong_before.retain(|problem| !wrong_after.contains(problem));
        if !wrong_after.is_empty() || !wrong_before.is_empty() {
            let mut broken = BTreeSet::new();
            for (catalogue, names) in [&mut before, &mut after].into_iter().zip(&names) {
                catalogue.entries.retain(|entry| !entry.found.has_broken_answer());
                let built: BTreeSet<&str> = catalogue.entries.iter().map(|entry| &*entry.name).collect();
                let there = chosen.iter().filter(|name| names.contains(name.as_str()));
                broken.extend(there.filter(|name| !built.contains(name.as_str())).cloned());
            }
            for catalogue in [&mut before, &mut after] {
                catalogue.entries.retain(|entry| !broken.contains(&*entry.name));
            }
            if before.entries.is_empty() && after.entries.is_empty() {
                return Err((wrong_after, wrong_before));
            }
        }

        let used = after.entries.iter().flat_map(|entry| entry.found.list_unevaluated_library_files());
        let differs = |path: &&String| trees[0].read(path).ok() != trees[1].read(path).ok();
        let library = BTreeSet::from_iter(used).into_iter().filter(differs).cloned().collect();
        Ok(ComparedCatalogues { before, after, problems: (wrong_after, wrong_before), os, library })
    }

    /// The number of nodes in either revision.
    pub fn count(&self) -> usize {
        let names = self.before.entries.iter().chain(&self.after.entries).map(|entry| &entry.name);
        names.collect::<BTreeSet<_>>().len()
    }

    /// Compares each node with itself, by name. Nodes with the same data are included: the code of their modules may
    /// differ.
    ///
    /// A secret that was only encrypted again counts as unchanged if `vault` can decrypt both.
    pub fn impacts<'a>(&'a self, vault: &'a Vault) -> impl Iterator<Item = NodeEntryImpact<'a>> {
        let (mut old, mut new) = (self.before.entries.iter().peekable(), self.after.entries.iter().peekable());
        let mut lookups = LookupComparison::default();
        std::iter::from_fn(move || {
            let first = [old.peek(), new.peek()].into_iter().flatten().map(|entry| entry.name.clone()).min()?;
            let before = old.next_if(|entry| entry.name == first);
            let after = new.next_if(|entry| entry.name == first);
            let values = match (before, after) {
                (Some(before), Some(after)) => compare_entries(before, after, &mut lookups, vault),
                _ => Vec::new(),
            };
            let mut unseen = Vec::new();
            if let Some(entry) = after.filter(|_| before.is_some()) {
                unseen.extend(self.os.iter().filter(|_| entry.provisional).cloned());
                let used = entry.found.list_unevaluated_library_files();
                unseen.extend(self.library.iter().filter(|path| used.contains(path)).cloned());
            }
            let unread = before.zip(after).map(|(before, after)| lookups.list_unread_differences(before, after));
            Some(NodeEntryImpact {
                node: first.to_string(),
                before,
                after,
                values,
                unseen,
                unread: unread.unwrap_or_default(),
            })
        })
    }
}

impl NodeEntryImpact<'_> {
    /// True if the node is new or removed, or its role, modules or data changed, as far as is known.
    pub fn has_changes(&self) -> bool {
        let (Some(before), Some(after)) = (self.before, self.after) else { return true };
        before.roles != after.roles
            || before.modules != after.modules
            || !self.values.is_empty()
            || !self.unseen.is_empty()
    }

    /// The modules that the node has in both revisions.
    pub fn modules_in_both(&self) -> impl Iterator<Item = &str> {
        let (before, after) = (list_modules(self.before), list_modules(self.after));
        after.iter().filter(|name| before.contains(name)).map(String::as_str)
    }

    pub fn modules_before(&self) -> &[String] {
        list_modules(self.before)
    }

    pub fn modules_after(&self) -> &[String] {
        list_modules(self.after)
    }
}

fn list_modules(entry: Option<&NodeEntry>) -> &[String] {
    entry.map(|entry| &*entry.modules).unwrap_or_default()
}

/// The paths of the OS layers that differ.
fn find_changed_os_layers(before: &Workspace, after: &Workspace) -> Vec<String> {
    let read = |workspace: &Workspace| {
        workspace
            .os_layer_files()
            .into_iter()
            .map(|path| (workspace.data_file(&path), path))
            .map(|(text, path)| (path, text))
            .collect_map()
    };
    let (old, new): (BTreeMap<String, _>, BTreeMap<String, _>) = (read(before), read(after));
    let order =
        |workspace: &Workspace| workspace.hierarchy().patterns.iter().map(|p| p.text.clone()).collect::<Vec<_>>();
    let moved = order(before) != order(after);
    let paths: BTreeSet<&String> = old.keys().chain(new.keys()).collect();
    let differs = |path: &&String| moved || old.get(*path) != new.get(*path);
    paths.into_iter().filter(differs).map(|path| format!("data/{path}")).collect()
}

/// The differences in the connection settings and the data of the modules that the node has now.
fn compare_entries(
    before: &NodeEntry,
    after: &NodeEntry,
    lookups: &mut LookupComparison,
    vault: &Vault,
) -> Vec<ValueDifference> {
    let mut found = value_difference::ValueComparison::new(vault);

    let has_module = |name: &str| after.modules.iter().any(|module| module == name);
    let vars = (has_module(RESOURCES_MODULE) && !has_module(VARS_KEY)).then_some(VARS_KEY);
    for key in std::iter::once("deployment").chain(vars).chain(after.modules.iter().map(String::as_str)) {
        let had = !has_module(key) || before.modules.iter().any(|module| module == key);
        let (old, new) = (had.then(|| before.merged_slice(key)).flatten(), after.merged_slice(key));
        // Most values are the same. Then the lists of their lookups are not needed.
        if let (Some(old), Some(new)) = (&old, &new)
            && is_written_alike(old, new)
            && lookups.finds_same(before, old, after, new)
        {
            continue;
        }
        let (old, new) = (old.and_then(|old| before.expand(&old)), new.and_then(|new| after.expand(&new)));
        found.compare(key, old.as_ref(), new.as_ref());
    }
    found.into_differences()
}
