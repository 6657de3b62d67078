//! Warnings about outputs in the facts of a node that are older than the last apply of their layer.
//!
//! `suil infra apply` does not write `facts/`, and a run reads only the facts of its own nodes again.

use super::deferred::DeferredWork;
use crate::commands::SelectionArgs;
use crate::commands::infra::stack_tree::{self, StackTreeArgs};
use crate::commands::infra::{layer_options, tree_root};
use crate::commands::workspace::loaded_workspace::LoadedWorkspace;
use crate::commands::workspace::workspace_comparison::{NodeLayer, find_layer_modules, find_node_layers};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use suil_base::core::{Place, Problem, Problems, problem::ProblemKind};
use suil_hosts::catalogue::{Catalogue, FactSource, LookupResult, NodeSelection};
use suil_hosts::run::facts_folder::FactsFolder;

/// Warns of each layer that was applied after the facts that the selected nodes' data uses. Layers that this run reads
/// again are left out. A store that cannot be read is a warning, too.
pub fn warn_of_outdated_outputs(
    loaded: &LoadedWorkspace,
    selection: &SelectionArgs,
    catalogue: &Catalogue,
    deferred: &DeferredWork,
) -> Problems {
    let (waiting, _) = deferred.problems(&loaded.workspace);
    let is_read_again = |node: &str, module: &str| {
        let is_selected = deferred.has_node(node) || catalogue.entries.iter().any(|entry| *entry.name == *node);
        is_selected && selection.has_module(module)
    };
    let layers = find_used_layers(loaded, catalogue.reads.iter().chain(&waiting.reads), is_read_again);
    let roots: BTreeSet<&Path> = layers.keys().map(|layer| layer.root.as_path()).collect();
    let to_warning =
        |problem: Problem| problem.note("the outputs of layers in facts/ may be outdated").kind(ProblemKind::Warning);
    let check =
        |root| check_tree(loaded, root, &layers).unwrap_or_else(|all| all.into_iter().map(to_warning).collect());
    roots.into_iter().flat_map(check).collect()
}

/// The layers whose outputs the lookups take from the facts of an earlier run, each with the place of its first lookup.
fn find_used_layers<'a>(
    loaded: &LoadedWorkspace,
    lookups: impl Iterator<Item = &'a LookupResult>,
    is_read_again: impl Fn(&str, &str) -> bool,
) -> BTreeMap<NodeLayer, Place> {
    let outputs = lookups.flat_map(LookupResult::facts).filter(|fact| fact.is_of_layers);
    let reads: Vec<&FactSource> = outputs.filter(|fact| !is_read_again(&fact.node, fact.module())).collect();
    if reads.is_empty() {
        return BTreeMap::new();
    }
    // Problems of a node are reported by the runs that select it.
    let holders = NodeSelection::names(reads.iter().map(|fact| &*fact.node).collect::<BTreeSet<_>>());
    let modules = find_layer_modules(&loaded.modules);
    let entries = Catalogue::build_valid(&loaded.workspace, &holders).map(|(found, _)| found.entries);
    let layers = entries.iter().flatten().flat_map(|entry| find_node_layers(loaded, loaded.version(), entry, &modules));
    let with_place = |layer: NodeLayer| {
        let fact = reads.iter().find(|fact| layer.has_output(&fact.node, &fact.field))?;
        Some((layer, fact.place))
    };
    layers.filter_map(with_place).collect()
}

/// Returns the warnings for those of `layers` that are in the tree at `root`.
fn check_tree(
    loaded: &LoadedWorkspace,
    root: &Path,
    layers: &BTreeMap<NodeLayer, Place>,
) -> Result<Problems, Problems> {
    // A checkout for hosts alone may lack the tree.
    let Ok(real_root) = root.canonicalize() else { return Ok(Problems::new()) };
    let tree = StackTreeArgs { repo_root: Some(real_root), repo: None };
    let Some(view) = tree_root::open_existing_store(&tree, &loaded.context)? else { return Ok(Problems::new()) };
    let (_, repo) = stack_tree::find_root_and_repo(&tree, &loaded.context)?;
    let stacks = layer_options::read(false)?.stacks;
    let mut warnings = Problems::new();
    for (layer, place) in layers.iter().filter(|(layer, _)| layer.root == root) {
        let facts = FactsFolder::new(loaded.workspace.root(), &layer.node);
        if let Some(read) = facts.find_read_time(&layer.module)
            && view.store.has_changed_since(&repo, &layer.key(&stacks), read)?
        {
            warnings.push(outdated_outputs_warning(layer).at(*place));
        }
    }
    Ok(warnings)
}

fn outdated_outputs_warning(NodeLayer { node, layer, .. }: &NodeLayer) -> Problem {
    Problem::warning(format!("layer `{layer}` has changed since the facts of `{node}` were read"))
        .note("this run does not read these facts again, so the lookup may give an old output")
        .help(format!("`suil facts --node {node}` reads them again"))
}
