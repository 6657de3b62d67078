//! Finds the stacks that have or read a state, in the whole tree, including folders that its configuration leaves out.

use super::config::{ConfigPurpose, ConfigText};
use super::layer_scan::LayerTree;
use super::scan_cache::ScanCache;
use super::scanned_tree::ScannedTree;
use super::state_location::{StateLocation, is_same_state};
use super::tree_listing::{TreeListing, TreeReader};
use super::{Graph, Stack, TreePlace, VertexKind, graph_scan, orphaned_output, stack_key, symlinks, terraform_folder};
use crate::layer::TreeOptions;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use suil_base::core::{CollectMap, Result, file_tree::FileTree};

/// The input of the search.
pub struct StateUserQuery<'a> {
    /// `owner/name` of the repository.
    pub repo: &'a str,
    pub root: &'a Path,
    pub options: &'a TreeOptions,
    /// Settings of backends from outside the tree, which come last.
    pub backend_config: &'a [String],
    /// The keys of removed stacks, and the places of their states if they are known.
    pub removed: &'a [(String, Option<String>)],
}

/// All folders of a tree that have a backend.
pub struct StateUsers {
    graph: Graph,
    /// The folders with files, and whether they contain code.
    folders: BTreeMap<String, bool>,
    /// The keys of the removed stacks that the tree does not have.
    removed: BTreeSet<String>,
}

/// The stack of a tree whose state is at a place in suil's store.
pub fn find_stack_of_state<'a>(graph: &'a Graph, place: &str) -> Option<&'a Stack> {
    let is_at = |stack: &&Stack| stack.state.as_deref().is_some_and(|state| is_same_state(place, state));
    graph.stacks.iter().filter(|stack| !stack.external).find(is_at)
}

/// True for a path relative to the root of its tree: every tree may have such a file.
pub fn is_file_of_tree(place: &str) -> bool {
    place.strip_prefix("local://").is_some_and(|path| !path.starts_with('/') && !path.starts_with("../"))
}

/// The schemes of places, which are the kinds of backends.
const SCHEMES: [&str; 12] =
    ["s3", "gcs", "azurerm", "pg", "local", "consul", "kubernetes", "remote", "oss", "cos", "oci", "inmem"];

/// Parses a place such as `s3://bucket/object`. It only looks like a URI: the name of the object is not escaped.
fn parse_place(uri: &str) -> Option<StateLocation> {
    let (name, more) = uri.split_once('?').unwrap_or((uri, ""));
    let (store, prefix) = more.split_once("workspace_key_prefix=").unwrap_or((more, ""));
    let (scheme, address) = name.split_once("://")?;
    let (kind, address) = match scheme {
        "http" | "https" => ("http", name),
        _ => (SCHEMES.into_iter().find(|kind| *kind == scheme)?, address),
    };
    let (store, workspace_prefix) = (store.trim_end_matches('&').to_owned(), prefix.to_owned());
    Some(StateLocation { kind, address: address.to_owned(), store, workspace_prefix })
}

impl StateUsers {
    /// Searches the files on the disk.
    pub fn of_disk(query: &StateUserQuery) -> Result<StateUsers> {
        let listing = super::list_files(query.root, query.options, false)?;
        let context = super::create_keyless_context(query.root, query.options);
        let files = TreeReader::Disk(query.root);
        let cache = super::cached_graph::read_scan_cache(query.root);
        StateUsers::scan(query, files, &listing, &cache, &LayerTree { context: &context, root: query.root })
    }

    /// The folders with a backend, except layers.
    pub fn list_backend_folders(&self) -> BTreeSet<&str> {
        let stacks = self.graph.stacks.iter().filter(|stack| !stack.external && stack.layer.is_none());
        stacks.filter(|stack| stack.backend.is_some()).map(|stack| stack.path.as_str()).collect()
    }

    /// Searches the files of a revision.
    pub fn of_revision(query: &StateUserQuery, tree: &Arc<dyn FileTree>) -> Result<StateUsers> {
        let listing = TreeListing::of_tree(&**tree)?;
        let context = super::create_keyless_context(query.root, query.options).of_revision(Arc::clone(tree));
        let layers = LayerTree { context: &Arc::new(context), root: query.root };
        StateUsers::scan(query, TreeReader::Tree(&**tree), &listing, &ScanCache::default(), &layers)
    }

    fn scan(
        query: &StateUserQuery,
        files: TreeReader,
        listing: &TreeListing,
        cache: &ScanCache,
        layers: &LayerTree,
    ) -> Result<StateUsers> {
        let links = symlinks::find_symlinks(&files, listing);
        let mut tree =
            ScannedTree::open(files, listing, cache, query.repo, query.options, links, ConfigPurpose::Compare)?;
        tree.root.include_every_backend();
        if tree.holds_code("") {
            tree.root.include.push(ConfigText::default());
        }
        tree.root.add_outer_backend_config(query.backend_config);
        let place = |(key, state): &(String, Option<String>)| Some((key.clone(), parse_place(state.as_deref()?)?));
        tree.removed = query.removed.iter().filter_map(place).collect();
        let mut graph = graph_scan::scan_opened_tree(tree, layers)?;
        let is_asked = |key: &String| query.removed.iter().any(|(removed, _)| removed == key);
        // When git removes a layer, it leaves its output folder.
        let bare = orphaned_output::find_orphaned_layers(&graph, listing).into_iter().map(|(key, _)| key);
        orphaned_output::remove_stacks(&mut graph, &bare.filter(is_asked).collect());
        let is_there = |key: &String| graph.stacks.iter().any(|stack| stack.key == *key && stack.backend.is_some());
        let removed = query.removed.iter().map(|(key, _)| key.clone()).filter(|key| !is_there(key)).collect();
        let folders = listing.folders.iter().filter(|(_, folder)| !folder.files.is_empty());
        let folders = folders.map(|(path, folder)| (path.clone(), terraform_folder::holds_code(folder)));
        Ok(StateUsers { folders: folders.collect_map(), removed, graph })
    }

    /// The stacks of the tree, and folders that would be stacks because of their backends.
    pub fn stacks(&self) -> impl Iterator<Item = &Stack> {
        self.graph.stacks.iter().filter(|stack| !stack.external && stack.backend.is_some())
    }

    /// True if the tree still has the code of a stack, even if its configuration leaves it out.
    pub fn has_code(&self, key: &str) -> bool {
        let (path, instance) = stack_key::split_key(key);
        if self.stacks().any(|stack| stack.key == key) {
            return true;
        }
        let has_files = self.folders.get(if path == stack_key::ROOT { "" } else { path });
        if instance.is_empty() {
            return has_files == Some(&true);
        }
        // If a folder has other instances or layers, one that is missing was removed.
        let has_others = self.stacks().any(|stack| stack.path == path && !stack.instance.is_empty());
        let is_layer = |folder: &str| {
            let below = folder.strip_prefix(path).and_then(|rest| rest.strip_prefix('/')?.split_once('/'));
            below.is_some_and(|(_, name)| name == instance)
        };
        !has_others && (has_files == Some(&true) || self.folders.keys().any(|folder| is_layer(folder)))
    }

    /// The stack whose state is at a place.
    pub fn find_user(&self, place: &str) -> Option<&Stack> {
        self.stacks().find(|stack| stack.state.as_deref().is_some_and(|state| is_same_state(place, state)))
    }

    /// The stacks that depend on a removed stack: `from`, `to`, and the place in the code.
    pub fn find_readers(&self) -> Vec<(&str, &str, Option<&TreePlace>)> {
        let removed: Vec<String> = self.removed.iter().cloned().collect();
        let edges = self.graph.edges.iter().filter(|edge| edge.kind.orders() && edge.to.kind == VertexKind::Stack);
        let edges = edges.filter(|edge| self.removed.contains(&edge.to.key));
        let mut found: Vec<_> =
            edges.map(|edge| (edge.from.key.as_str(), edge.to.key.as_str(), edge.at.as_ref())).collect();
        for reader in orphaned_output::find_dependents(&self.graph, &removed) {
            if !found.iter().any(|(from, to, _)| (*from, *to) == (reader.0, reader.1)) {
                found.push(reader);
            }
        }
        found
    }

    /// A stack that may have the state of a removed one: both have the same kind of backend, and one of the places is
    /// unknown. `is_stack` returns whether the configuration includes a stack, by its key.
    pub fn find_possible_user(&self, removed: &Stack, is_stack: impl Fn(&str) -> bool) -> Option<&Stack> {
        let kind = |stack: &Stack| match stack.backend.as_ref().map(|backend| backend.kind.as_str()) {
            Some("cloud" | "remote") => "remote".to_owned(),
            other => other.unwrap_or("local").to_owned(),
        };
        let same = self.stacks().filter(|stack| kind(stack) == kind(removed));
        let mut unknown = same.filter(|stack| match removed.state {
            None => true,
            Some(_) => stack.state.is_none() && is_stack(&stack.key),
        });
        unknown.next()
    }
}
