//! Finds stacks that a revision had and the tree no longer has.

use super::layer_scan::LayerTree;
use super::scan_cache::ScanCache;
use super::tree_listing::{ListedFolder, TreeListing, TreeReader};
use super::{
    EdgeKind, Graph, RemovedStack, StateUserQuery, StateUsers, TerraformModuleOrigin, TreePlace, VertexKind, config,
    graph_scan, scanned_tree, stack_key, symlinks, terraform_folder,
};
use crate::hcl;
use crate::layer::{RenderContext, TreeOptions};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use suil_base::core::file_tree::FileTree;
use suil_base::core::{CollectMap, Problems};
use suil_base::git::GitChange;

/// True if these changes may have removed stacks: a file was removed, the configuration changed, or code changed in a
/// folder that is not a stack of `graph`, for example one that lost its backend.
pub fn may_remove_stacks(changes: &[GitChange], graph: &Graph) -> bool {
    let known = list_known_folders(graph);
    changes.iter().any(|change| may_remove_stack(change, &known))
}

fn may_remove_stack(change: &GitChange, known: &BTreeSet<&str>) -> bool {
    change.gone
        || is_config_file(&change.path)
        || hcl::is_code(stack_key::file_name(&change.path)) && !known.contains(stack_key::parent_folder(&change.path))
}

/// The folders whose code is a stack or a module.
fn list_known_folders(graph: &Graph) -> BTreeSet<&str> {
    let modules = graph.modules.iter().filter(|module| module.kind == TerraformModuleOrigin::Local);
    let stacks = graph.stacks.iter().map(|stack| if stack.path == stack_key::ROOT { "" } else { &stack.path });
    stacks.chain(modules.map(|module| module.path.as_str())).collect()
}

fn is_config_file(path: &str) -> bool {
    matches!(stack_key::file_name(path), config::STACK_FILE) || path == config::ROOT_FILE
}

/// The stacks of the old tree, which `context` reads from `old`, that `graph` does not have. A stack comes after those
/// that depend on it, which is the order of destroying. Only the folders in `changes` are read, unless the tree has
/// layers or the root configuration changed. Unreadable code of the old tree is ignored.
///
/// # Errors
/// The configuration of the old tree is invalid, so its stacks are not known.
pub fn find_removed_stacks(
    old: &dyn FileTree,
    context: &Arc<RenderContext>,
    root: &Path,
    graph: &Graph,
    changes: &[GitChange],
) -> Result<Vec<RemovedStack>, Problems> {
    let layered = context.sources.is_folder(&root.join(&context.options.environments));
    let Some(listing) = list_changed_folders(old, changes, graph, layered) else { return Ok(Vec::new()) };
    let cache = ScanCache::default();
    let layers = LayerTree { context, root };
    let files = TreeReader::Tree(old);
    let before = graph_scan::scan_tree(
        files,
        &listing,
        &cache,
        &graph.repo,
        &layers,
        symlinks::find_symlinks(&files, &listing),
        config::ConfigPurpose::Compare,
    )?;
    let known: BTreeSet<&str> = graph.stacks.iter().map(|stack| stack.key.as_str()).collect();
    let gone: BTreeSet<String> = before
        .stacks
        .iter()
        .filter(|stack| !stack.external && !known.contains(stack.key.as_str()))
        .map(|stack| stack.key.clone())
        .collect();
    let order = super::StackOrder::new(&before);
    let waves = order.waves(&gone).unwrap_or_else(|_| vec![gone.iter().cloned().collect()]);
    let stacks: BTreeMap<&str, &super::Stack> =
        before.stacks.iter().map(|stack| (stack.key.as_str(), stack)).collect_map();
    let needs = |key: &str| {
        let own = before.edges.iter().filter(|edge| edge.from.kind == VertexKind::Stack && edge.from.key == key);
        own.filter(|edge| edge.kind != EdgeKind::UsesModule).map(|edge| edge.to.key.clone()).collect()
    };
    let told = waves.iter().rev().flatten().filter_map(|key| stacks.get(key.as_str()));
    let removed = told.map(|stack| RemovedStack {
        key: stack.key.clone(),
        path: stack.path.clone(),
        instance: stack.instance.clone(),
        state: stack.state.clone(),
        needs: needs(&stack.key),
        at: match &stack.layer {
            Some(folder) => super::layer_scan::find_layer_backend(&layers, folder),
            None => find_folder_backend(old, &listing, &stack.path),
        },
        now: None,
        in_tree: false,
        read_by: Vec::new(),
    });
    Ok(removed.collect())
}

/// Records for each removed stack what the tree at `root` still has of it: its code, its state, stacks that read that
/// state. Nothing is recorded if some code of the tree cannot be read.
pub fn record_state_users(removed: &mut [RemovedStack], graph: &Graph, root: &Path, options: &TreeOptions) {
    if removed.is_empty() {
        return;
    }
    let places: Vec<_> = removed.iter().map(|one| (one.key.clone(), one.state.clone())).collect();
    let query = StateUserQuery { repo: &graph.repo, root, options, backend_config: &[], removed: &places };
    let Ok(users) = StateUsers::of_disk(&query) else { return };
    let readers = users.find_readers();
    for one in removed {
        one.in_tree = users.has_code(&one.key);
        if one.in_tree {
            continue;
        }
        one.now = one.state.as_deref().and_then(|place| users.find_user(place)).map(|user| user.key.clone());
        if one.now.is_none() {
            let own = readers.iter().filter(|(_, to, _)| *to == one.key);
            let own: BTreeSet<&str> = own.map(|(from, ..)| *from).collect();
            one.read_by = own.into_iter().map(str::to_owned).collect();
        }
    }
}

/// The stacks that read a state of a removed stack, each with the key of that one.
pub fn list_removed_state_readers(removed: &[RemovedStack]) -> Vec<(String, String)> {
    removed.iter().flat_map(|one| one.read_by.iter().map(|reader| (reader.clone(), one.key.clone()))).collect()
}

/// The place of the backend in a folder of the old tree.
fn find_folder_backend(old: &dyn FileTree, listing: &TreeListing, path: &str) -> Option<TreePlace> {
    let cache = ScanCache::default();
    let code = terraform_folder::TerraformFolder::read(&TreeReader::Tree(old), listing, &cache, path, true);
    code.backend.as_ref().map(|kept| {
        let at = kept.place(kept.what.at);
        TreePlace { file: old.display_path(&at.file).display().to_string(), ..at }
    })
}

/// The relevant part of the old tree; `None` if it cannot be listed.
fn list_changed_folders(old: &dyn FileTree, changes: &[GitChange], graph: &Graph, whole: bool) -> Option<TreeListing> {
    if whole || changes.iter().any(|change| change.path == config::ROOT_FILE) {
        return TreeListing::of_tree(old).ok();
    }
    let mut listing = TreeListing::default();
    let known = list_known_folders(graph);
    let changed = changes.iter().filter(|change| may_remove_stack(change, &known));
    let folders: BTreeSet<&str> =
        changed.flat_map(|change| stack_key::ancestors(stack_key::parent_folder(&change.path))).collect();
    add_folder(old, "", false, &mut listing)?;
    for folder in folders {
        // Every file below a folder with code may define an instance.
        if let Some(deep) = add_folder(old, folder, false, &mut listing).filter(|deep| *deep) {
            add_folder(old, folder, deep, &mut listing);
        }
    }
    Some(listing)
}

/// Lists a folder, with everything below it if `deep`. Returns whether it contains code.
fn add_folder(old: &dyn FileTree, path: &str, deep: bool, listing: &mut TreeListing) -> Option<bool> {
    let entries = old.entries(path).ok()?;
    let mut folder = ListedFolder::default();
    for (name, is_folder) in entries {
        if !is_folder {
            folder.files.push(super::tree_listing::ListedFile { name, link: false, mark: None });
        } else if deep && !super::tree_listing::is_skipped(&name) {
            add_folder(old, &scanned_tree::join_path(path, &name), deep, listing);
        }
    }
    let code = terraform_folder::holds_code(&folder);
    listing.folders.insert(path.to_owned(), folder);
    Some(code)
}
