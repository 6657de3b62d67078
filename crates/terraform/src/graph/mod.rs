//! The graph of stacks: their dependencies, and the stacks that a change affects.
//!
//! Input: the files of a tree, and the changed paths. Output: a [`Graph`], the [`AffectedSet`], and the order in which
//! the stacks run. Never starts Terraform or uses the network.
//!
//! The rules are those of Stackorder, as measured by `tests/conformance/infra-graph`. Deliberate differences are noted
//! at the items. Begin reading at `scan`.

mod affected_set;
mod cached_graph;
mod changed_path_index;
mod computed_sources;
mod config;
mod edges;
mod file_reads;
mod find_affected;
mod git_cache;
mod go_template;
mod graph_check;
mod graph_scan;
mod instances;
mod layer_scan;
pub mod missing_dependencies;
mod model;
mod module_source;
pub mod orphaned_output;
mod path_glob;
mod planned_reads;
mod read_cycles;
mod read_layer_settings;
mod reconfigured_stacks;
mod record_stacks;
mod removed_stacks;
mod renamed_stacks;
mod repository_paths;
mod scan_cache;
mod scanned_stacks;
mod scanned_tree;
mod skipped_folders;
mod stack_explanation;
mod stack_folders;
mod stack_index;
pub mod stack_key;
mod stack_order;
mod stack_search;
mod stack_variables;
mod state_location;
mod state_place;
mod state_read_results;
mod state_read_values;
mod state_reads;
mod state_store;
mod state_users;
mod symlinks;
mod terraform_folder;
mod terraform_modules;
pub mod terraform_settings;
mod tree_listing;
mod unlisted_instances;
mod visible_settings;

pub use crate::hcl::is_code;
pub use affected_set::{
    AffectedReason, AffectedSet, AffectedStack, CiMatrix, CiMatrixEntry, IndirectDependency, RemovedStack,
    StackLockHolder,
};
pub use cached_graph::CachedGraph;
pub use changed_path_index::ChangedPathIndex;
pub use config::{DriftSchedule, ROOT_FILE, STACK_FILE, ScheduleError, check_safeguards, find_configured_environment};
pub use find_affected::{AffectedQuery, OtherChanges, find_affected, find_affected_with};
pub use git_cache::{GitAnswer, GitCache, list_new_files, write_git_cache};
pub use graph_check::{GraphCheck, check};
pub use graph_scan::is_graph_file;
pub use model::{
    ComputedBlock, Edge, EdgeKind, EnvVarValues, Graph, GraphHost, GraphWarning, HostRead, ModulePath, Stack,
    StackRunPolicy, StateBackend, StateBlock, TerraformInputs, TerraformModule, TerraformModuleOrigin, TreePlace,
    Vertex, VertexKind, WarningCode,
};
pub use path_glob::PathGlob;
pub use read_layer_settings::{read_layer_settings, read_layer_stack};
pub use reconfigured_stacks::{is_set_up_alike, watch_changed_settings, watch_root_config};
pub use record_stacks::record_stacks;
pub use removed_stacks::{find_removed_stacks, list_removed_state_readers, may_remove_stacks, record_state_users};
pub use repository_paths::{RepositoryPaths, is_outside_tree};
pub use skipped_folders::{SkippedFolder, list_skipped_folders};
pub use stack_explanation::{ChangePathStep, StackExplanation, explain_stack, find_stack};
pub use stack_order::{StackOrder, explain_cycle_removal, format_cycle};
pub use stack_search::{StackDiscovery, StackPatterns, TERRAGRUNT, propose_patterns};
pub use state_location::is_same_state;
pub use state_place::{FormerState, FormerStates, find_state_file, resolve_path, resolve_state_uri};
pub use state_users::{StateUserQuery, StateUsers, find_stack_of_state, is_file_of_tree};
pub use symlinks::TreeSymlink;
pub use tree_listing::TreeListing;
pub use visible_settings::is_visible_setting;

use crate::layer::{RenderContext, TreeOptions, envelope::EnvelopeKeys};
use config::ConfigPurpose;
use std::path::Path;
use std::sync::Arc;
use suil_base::core::{Mask, Problem, Result, ScanTime, file_tree::FileTree};

/// A graph, and where it came from.
#[derive(Clone, Debug)]
pub struct GraphScan {
    pub graph: Graph,
    /// True if it came from the cache of an earlier scan of the same files.
    pub cached: bool,
    /// The digest of the listing.
    pub digest: String,
}

/// Builds the graph of the tree at `root`, or takes it from the cache. `repo` is the name of the repository
/// (`owner/name`).
///
/// # Errors
/// A folder cannot be listed, or the configuration has problems; all of them are returned.
pub fn scan(root: &Path, repo: &str) -> Result<Graph> {
    let options = TreeOptions::default();
    let begun = ScanStart::now(root);
    Ok(scan_listing(root, repo, &options, &list_files(root, &options, false)?, begun)?.graph)
}

/// Lists the tree at `root`. This is the first half of a scan, which does not need the name of the repository. With
/// `whole`, the stamps of all files are read, otherwise only of those that affect the graph.
pub fn list_files(root: &Path, options: &TreeOptions, whole: bool) -> Result<TreeListing> {
    let output = options.output.to_str();
    TreeListing::of_disk(root, output, graph_scan::choose_stamp_filter(whole))
}

/// Reads the cached graph of an earlier scan, which may be out of date. This can run while the tree is listed.
pub fn read_cached_graph(root: &Path) -> Option<CachedGraph> {
    cached_graph::read_graph_file(root)
}

/// The input of the second half of a scan.
pub struct ScanStart {
    /// A time before the tree was listed.
    pub scan_time: ScanTime,
    /// The graph of an earlier scan.
    pub before: Option<CachedGraph>,
    /// The digest of the listing, if it is known.
    pub digest: Option<String>,
}

impl ScanStart {
    /// Reads the cached graph now.
    pub fn now(root: &Path) -> ScanStart {
        ScanStart { scan_time: ScanTime::now(), before: read_cached_graph(root), digest: None }
    }
}

/// The second half of a scan: builds the graph of the listed files, or returns the cached one if nothing has changed.
pub fn scan_listing(
    root: &Path,
    repo: &str,
    options: &TreeOptions,
    listing: &TreeListing,
    begun: ScanStart,
) -> Result<GraphScan> {
    let digest = begun.digest.unwrap_or_else(|| cached_graph::digest_listing(listing));
    let links = symlinks::find_symlinks(&tree_listing::TreeReader::Disk(root), listing);
    let id = cached_graph::digest_inputs(
        &digest,
        &format!("{repo}\n{options:?}\n{links:?}\n{:?}", RepositoryPaths::find(root)),
    );
    if let Some(graph) = begun.before.and_then(|before| before.graph(root, &id)) {
        return Ok(GraphScan { graph: Graph { links, ..graph }, cached: true, digest });
    }
    let cache = cached_graph::read_scan_cache(root);
    let real = root.canonicalize().map_err(|e| Problem::io("find", root, &e))?;
    let layers = layer_scan::LayerTree { context: &create_keyless_context(&real, options), root: &real };
    let files = tree_listing::TreeReader::Disk(root);
    let graph = graph_scan::scan_tree(files, listing, &cache, repo, &layers, links, ConfigPurpose::Run)?;
    cached_graph::save_scan(root, listing, id, &graph, cache.into_scanned_files(), begun.scan_time);
    Ok(GraphScan { graph, cached: false, digest })
}

/// The graph of the tree at `root` in a revision, with layers. `repo` is the name of the repository. `backend_config`
/// are settings of backends from outside the tree, which come last.
///
/// # Errors
/// A folder cannot be listed, or the configuration has problems; all of them are returned.
pub fn scan_revision(
    old: &Arc<dyn FileTree>,
    repo: &str,
    root: &Path,
    options: &TreeOptions,
    backend_config: &[String],
) -> Result<Graph> {
    let root = root.canonicalize().map_err(|e| Problem::io("find", root, &e))?;
    let listing = TreeListing::of_tree(&**old)?;
    let context = Arc::new(create_keyless_context(&root, options).of_revision(Arc::clone(old)));
    let layers = layer_scan::LayerTree { context: &context, root: &root };
    let files = tree_listing::TreeReader::Tree(&**old);
    let (cache, links) = (scan_cache::ScanCache::default(), symlinks::find_symlinks(&files, &listing));
    let mut tree =
        scanned_tree::ScannedTree::open(files, &listing, &cache, repo, options, links, ConfigPurpose::Compare)?;
    tree.root.add_outer_backend_config(backend_config);
    graph_scan::scan_opened_tree(tree, &layers)
}

/// A context without keys: no secret is decrypted to build a graph.
pub fn create_keyless_context(root: &Path, options: &TreeOptions) -> Arc<RenderContext> {
    Arc::new(RenderContext::new(root, options.clone(), EnvelopeKeys::none(), Mask::new()).lenient())
}
