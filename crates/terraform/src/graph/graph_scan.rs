//! Scans a tree and builds its graph.

use super::file_reads::{self, FolderOwners, WatchedFiles};
use super::instances::ResolvedStack;
use super::layer_scan::LayerTree;
use super::scan_cache::ScanCache;
use super::scanned_stacks::ScannedStacks;
use super::scanned_tree::{ScanFindings, ScannedTree};
use super::stack_index::StackIndex;
use super::state_read_results::StateReadResults;
use super::state_reads::{StateRead, StateReadFinder};
use super::symlinks::TreeSymlink;
use super::terraform_folder::{TerraformFolder, display_folder};
use super::terraform_modules::{self, TerraformModules};
use super::tree_listing::{StampFilter, TreeListing, TreeReader};
use super::{
    Edge, Graph, GraphWarning, ModulePath, Stack, StateBlock, TerraformModuleOrigin, Vertex, VertexKind, WarningCode,
    computed_sources, config, edges, read_cycles, stack_variables,
};
use crate::hcl::{self, VariableValues};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use suil_base::core::{CollectMap, OrderBy, Result, parallel_map::parallel_map_in_chunks, problem};

/// The settings for rendering layers.
const SETTINGS: &str = "stacks.yaml";

/// The endings of files that affect the graph, besides code.
const DATA: [&str; 4] = [".tfvars", ".tfvars.json", ".tfvars.jinja", ".tfbackend"];

/// True for a file whose content affects the graph in every folder.
pub fn is_graph_file(name: &str) -> bool {
    hcl::is_code(name)
        || DATA.iter().any(|end| name.ends_with(end))
        || matches!(name, config::ROOT_FILE | config::STACK_FILE | SETTINGS)
}

/// The files whose stamps a listing needs: all with `whole`, otherwise those that affect the graph.
pub fn choose_stamp_filter(whole: bool) -> StampFilter<'static> {
    if whole { &|_| true } else { &is_graph_file }
}

/// Builds the graph of the listed files and symlinks.
pub fn scan_tree(
    files: TreeReader,
    listing: &TreeListing,
    cache: &ScanCache,
    repo: &str,
    layers: &LayerTree,
    links: Vec<TreeSymlink>,
    purpose: config::ConfigPurpose,
) -> Result<Graph> {
    scan_opened_tree(ScannedTree::open(files, listing, cache, repo, &layers.context.options, links, purpose)?, layers)
}

/// Builds the graph of a tree whose root configuration has been read.
pub fn scan_opened_tree(tree: ScannedTree, layers: &LayerTree) -> Result<Graph> {
    let mut found = ScanFindings::default();
    let stacks = ScannedStacks::find(&tree, layers, &mut found)?;
    let runs = stacks.list_code();
    let codes: BTreeMap<&str, &TerraformFolder> = runs.iter().copied().collect_map();
    let variables = computed_sources::read_stack_variables(&tree, stacks.all.iter().zip(runs.iter().copied()));
    let modules = terraform_modules::find_modules(&tree, &codes, &variables, &mut found);
    let finder = StateReadFinder::new(&codes, &modules, tree.options);
    let TreeEdges { mut edges, mut module_paths, state_blocks, computed_blocks, unordered_reads } =
        find_tree_edges(&tree, &stacks, &runs, &finder, &mut found);
    check_ignore_globs(&tree, &mut found);
    found.warnings.extend(tree.root.warnings.iter().cloned());
    record_unread_files(&tree);
    problem::sort(&mut found.problems);
    if !found.problems.is_empty() {
        return Err(found.problems);
    }
    let external = edges::collect_external_stacks(&mut edges);
    let mut nodes = stacks.build_stacks(&tree);
    let folders: Vec<&str> = runs.iter().map(|(folder, _)| *folder).collect();
    add_watched_files(&tree, &modules, &stacks.all, &folders, &mut nodes);
    // The variables of a layer are known only when it is rendered.
    warn_unknown_reads(&modules, folders.get(..stacks.plain).unwrap_or_default(), &mut found);
    nodes.extend(external);
    let graph = build_graph(&tree, nodes, modules.modules.into_values().collect(), edges, found.warnings);
    module_paths.sort();
    let (closed, discovery) = (modules.closed, found.discovery);
    Ok(Graph { closed, module_paths, state_blocks, computed_blocks, unordered_reads, discovery, ..graph })
}

/// How the stacks and modules of a tree depend on each other.
#[derive(Default)]
struct TreeEdges {
    edges: Vec<Edge>,
    module_paths: Vec<ModulePath>,
    state_blocks: Vec<StateBlock>,
    computed_blocks: Vec<super::ComputedBlock>,
    unordered_reads: Vec<Edge>,
}

/// Finds all edges. `runs` is the code of the stacks, each with its folder.
fn find_tree_edges(
    tree: &ScannedTree,
    stacks: &ScannedStacks,
    runs: &[(&str, &TerraformFolder)],
    finder: &StateReadFinder,
    found: &mut ScanFindings,
) -> TreeEdges {
    let modules = finder.modules;
    // Removed stacks come after the others, and run nowhere.
    let folders = runs.iter().map(|(folder, _)| *folder).chain(std::iter::repeat(""));
    let names = StackIndex::new(&stacks.all, folders, &stacks.states);
    edges::warn_shared_states(&names, found);
    let mut all = TreeEdges::default();
    let mut state_reads: HashMap<(&str, VariableValues), Vec<StateRead>> = HashMap::new();
    let mut results = StateReadResults::default();
    let asked = stacks.template_reads();
    for (stack, (folder, code)) in stacks.all.iter().zip(runs) {
        let variables = match finder.is_reading(folder) {
            true => stack_variables::set_variables(tree, stack, code),
            false => VariableValues::new(),
        };
        let reads = state_reads
            .entry((folder, variables))
            .or_insert_with_key(|(_, values)| finder.find_reads(folder, values.clone()));
        let asked = asked.get(stack.key.as_str()).copied();
        let runs = edges::StackCode { stack, folder, reads, own: stacks.states.get(&stack.key), asked };
        all.edges.extend(edges::find_edges(tree, &runs, &names, &stacks.states, &mut results, found));
        all.add_modules(modules, VertexKind::Stack, &stack.key, folder);
    }
    for module in modules.modules.values().filter(|module| module.kind == TerraformModuleOrigin::Local) {
        all.add_modules(modules, VertexKind::Module, &module.key, &module.path);
    }
    all.unordered_reads = read_cycles::break_cycles(&mut all.edges, &results.ranks, found);
    all.computed_blocks = Vec::from_iter(std::mem::take(&mut results.computed_blocks));
    all.state_blocks = results.finish(found);
    all
}

impl TreeEdges {
    /// Adds the modules that the code in `folder` uses, which belongs to a stack or module.
    fn add_modules(&mut self, modules: &TerraformModules, kind: VertexKind, key: &str, folder: &str) {
        let user = Vertex { kind, key: key.to_owned() };
        self.edges.extend(modules.edges(&user, folder));
        self.module_paths.extend(modules.paths_of(&user, folder));
    }
}

/// Adds the files that the code of each stack reads elsewhere, and those in its configuration.
fn add_watched_files(
    tree: &ScannedTree,
    modules: &TerraformModules,
    stacks: &[ResolvedStack],
    folders: &[&str],
    nodes: &mut [Stack],
) {
    let locals = modules.modules.values().filter(|module| module.kind == TerraformModuleOrigin::Local);
    let owners = FolderOwners {
        stacks: stacks.iter().map(|stack| stack.path.as_str()).collect(),
        modules: locals.map(|module| module.path.as_str()).collect(),
    };
    let mut read: BTreeMap<&str, WatchedFiles> = BTreeMap::new();
    let mut existing = BTreeMap::new();
    for ((stack, folder), node) in stacks.iter().zip(folders).zip(nodes) {
        let by_code = read
            .entry(folder)
            .or_insert_with(|| file_reads::find_watched_files(tree, modules, &owners, (folder, &stack.path)));
        if by_code.is_empty() && stack.watch.is_empty() {
            continue;
        }
        let mut watched = by_code.clone();
        stack.watch.iter().for_each(|pattern| watched.add_configured(tree, folder, pattern));
        watched.add_existing(tree, &mut existing);
        watched.paths.extend(node.watch_paths.drain(..));
        watched.globs.extend(node.watch_globs.drain(..));
        node.watch_paths = watched.paths.into_iter().collect();
        node.watch_globs = watched.globs.into_iter().collect();
    }
}

/// Warns of stacks that read a file whose path begins with a variable: its value is known only when Terraform runs.
fn warn_unknown_reads(modules: &TerraformModules, folders: &[&str], found: &mut ScanFindings) {
    for folder in folders.iter().collect::<BTreeSet<_>>() {
        for at in modules.unknown_reads.get(*folder).into_iter().flatten() {
            let what = format!("`{}` reads a file whose name is in a variable", display_folder(folder));
            let message =
                format!("{what}; suil only detects changes of the file if `watch` in `.stackorder.yaml` lists it");
            found.warn(WarningCode::FileDynamic, display_folder(folder), message, Some(at.clone()));
        }
    }
}

/// Builds the graph, with all lists sorted.
fn build_graph(
    tree: &ScannedTree,
    mut stacks: Vec<Stack>,
    modules: Vec<super::TerraformModule>,
    mut edges: Vec<Edge>,
    mut warnings: Vec<GraphWarning>,
) -> Graph {
    stacks.order_by(|a, b| a.key.cmp(&b.key));
    edges.order_by(|a, b| (&a.from, a.kind, &a.to).cmp(&(&b.from, b.kind, &b.to)));
    warnings.sort();
    warnings.dedup_by(|a, b| (a.code, &a.subject, &a.message) == (b.code, &b.subject, &b.message));
    Graph {
        repo: tree.repo.to_owned(),
        sha: None,
        tree_hash: tree.cache.tree_hash(),
        stacks,
        modules,
        nodes: None,
        edges,
        warnings,
        policy: tree.root.policy.clone(),
        links: tree.links.clone(),
        module_paths: Vec::new(),
        closed: BTreeMap::new(),
        state_blocks: Vec::new(),
        computed_blocks: Vec::new(),
        planned_reads: Default::default(),
        unordered_reads: Vec::new(),
        discovery: super::StackDiscovery::default(),
    }
}

fn check_ignore_globs(tree: &ScannedTree, found: &mut ScanFindings) {
    for pattern in &tree.root.policy.ignore {
        if let Err(words) = super::path_glob::PathGlob::new(pattern) {
            let message = format!("`stacks.ignore` has the invalid pattern `{pattern}`: {words}; it ignores nothing");
            found.warn(WarningCode::IgnoreGlob, pattern, message, None);
        }
    }
}

/// Adds every file that the digest of the tree covers and that was not read before.
fn record_unread_files(tree: &ScannedTree) {
    let paths: Vec<String> = tree
        .listing
        .folders
        .iter()
        .flat_map(|(folder, entries)| {
            let names = entries.files.iter().filter(|entry| is_graph_file(&entry.name));
            names.map(move |entry| super::scanned_tree::join_path(folder, &entry.name))
        })
        .collect();
    parallel_map_in_chunks(&paths, |path| {
        // Broken symlinks and unreadable files are reported where they matter.
        let _ = tree.cache.record_file(&tree.files, tree.listing, path);
    });
}
