//! Builds the catalogue: one entry for every selected node. The problems of all nodes are reported together.

use super::jinja_in_data::find_unreplaced_variables;
use super::layer_set::LayerSet;
use super::lookup::{FactSource, LookupCache, LookupResult, NodeLookups, OwnData, warn_of_unread_facts};
use super::node_entry::NodeEntry;
use super::node_file::NodeFile;
use super::node_layers::MergedNode;
use super::node_selection::{NodeSelection, SelectedNode, select_nodes};
use super::node_system::NodeSystem;
use super::workspace::Workspace;
use super::yaml_layer::collect_problems;
use parking_lot::Mutex;
use std::collections::HashSet;
use std::sync::Arc;
use suil_base::core::{OrderBy, Problems, Result, problem};

/// The entries of the selected nodes.
#[derive(Debug, Default)]
pub struct Catalogue {
    /// By name.
    pub entries: Vec<NodeEntry>,
    /// Problems that do not make the run fail.
    pub warnings: Problems,
    /// The results of the lookups in the entries.
    pub reads: Vec<LookupResult>,
}

/// A selected node that a run must leave out, and its problems.
#[derive(Clone, Debug)]
pub struct BrokenNode {
    pub name: String,
    pub problems: Problems,
}

impl Catalogue {
    /// Builds the entries of the selected nodes. Does not connect or decrypt.
    ///
    /// # Errors
    /// All problems of all selected nodes, and of the nodes that their lookups read, sorted by place.
    pub fn build(workspace: &Workspace, selection: &NodeSelection) -> Result<Catalogue> {
        let (catalogue, problems) = Catalogue::build_valid(workspace, selection)?;
        if problems.is_empty() { Ok(catalogue) } else { Err(problems) }
    }

    /// Builds the entries of the selected nodes with valid data. A node also counts as broken if a lookup in its data
    /// reads a broken node.
    ///
    /// # Errors
    /// The selection matches nothing, or only broken nodes.
    pub fn build_usable(workspace: &Workspace, selection: &NodeSelection) -> Result<(Catalogue, Vec<BrokenNode>)> {
        leave_out_broken_nodes(workspace, selection, Catalogue::build_valid)
    }

    /// Builds the entries of all selected nodes whose entry can be built, with the problems of the others, so that one
    /// node's problems do not hide another's. Only for checks; a run needs [`Catalogue::build_usable`].
    ///
    /// # Errors
    /// The selection matches nothing.
    pub fn build_valid(workspace: &Workspace, selection: &NodeSelection) -> Result<(Catalogue, Problems)> {
        let mut warnings = workspace.warnings();
        let cards = select_nodes(workspace, selection, &mut warnings)?;
        Ok(Catalogue::build_nodes(workspace, cards, warnings, LookupCache::default()))
    }

    /// Builds the entries of all nodes, only to find out who depends on whom. Includes the nodes whose required lookup
    /// has no value yet.
    pub fn build_for_dependents(workspace: &Workspace) -> Result<Catalogue> {
        let cards = select_nodes(workspace, &NodeSelection::default(), &mut Problems::new())?;
        Ok(Catalogue::build_nodes(workspace, cards, Problems::new(), LookupCache::accepting_any_answer()).0)
    }

    /// Builds the entries of these nodes, with the problems of those that cannot be built.
    pub(super) fn build_nodes(
        workspace: &Workspace,
        cards: Vec<SelectedNode>,
        mut warnings: Problems,
        mut answers: LookupCache,
    ) -> (Catalogue, Problems) {
        let mut problems = Problems::new();
        let mut entries = Vec::with_capacity(cards.len());
        for (node, node_file) in cards {
            let Some(node_file) = collect_problems(node_file, &mut problems) else {
                check_roles_of_broken_node(workspace, &node, &mut problems);
                continue;
            };
            let system = workspace.probe(&node_file.name).map_err(Problems::from);
            let entry = system.and_then(|probe| build_node_entry(workspace, &node_file, probe, &mut answers));
            entries.extend(collect_problems(entry, &mut problems));
        }
        let reads = answers.results();
        problems.append(&mut answers.problems);
        warnings.append(&mut answers.warnings);
        if !workspace.facts().is_for_run() {
            warnings.extend(warn_of_unread_facts(FactSource::list_used(&entries)));
        }
        problem::sort(&mut problems);
        // The cached probes have been read only now, so their warnings are new.
        let more: Problems = workspace.warnings().into_iter().filter(|warning| !warnings.contains(warning)).collect();
        warnings.extend(more);
        (Catalogue { entries, warnings, reads }, problems)
    }

    /// Adds the entries of other nodes.
    pub fn join(&mut self, more: Catalogue) {
        self.entries.extend(more.entries);
        self.entries.order_by(|a, b| a.name.cmp(&b.name));
        self.warnings
            .extend(more.warnings.into_iter().filter(|warning| !self.warnings.contains(warning)).collect::<Vec<_>>());
        self.reads.extend(more.reads);
    }

    /// Builds the entry of one node again after a fresh probe, from the files that were already read.
    ///
    /// # Errors
    /// All problems of the node, those of its OS layers included.
    pub fn rebuild(&mut self, workspace: &Workspace, node: &str, system: NodeSystem) -> Result<()> {
        let entry = rebuild_entry(workspace, node, system, &mut LookupCache::default())?;
        match self.entries.binary_search_by(|known| (*known.name).cmp(node)) {
            Ok(at) => self.entries.splice(at..=at, [entry]).for_each(drop),
            Err(at) => self.entries.insert(at, entry),
        }
        Ok(())
    }
}

/// The answers to lookups for entries that are built one by one, so that each lookup is answered once for all of them.
/// An answer has the facts of the time when the first entry needed it.
#[derive(Default)]
pub struct SharedLookups(Mutex<LookupCache>);

impl SharedLookups {
    /// Builds the entry of one node after a fresh probe.
    pub fn build_entry(&self, workspace: &Workspace, node: &str, system: NodeSystem) -> Result<NodeEntry> {
        let shared = rebuild_entry(workspace, node, system.clone(), &mut self.0.lock())?;
        // Only the first entry gets the problems of a shared answer.
        match shared.found.has_broken_answer() {
            true => rebuild_entry(workspace, node, system, &mut LookupCache::default()),
            false => Ok(shared),
        }
    }
}

fn rebuild_entry(
    workspace: &Workspace,
    node: &str,
    system: NodeSystem,
    answers: &mut LookupCache,
) -> Result<NodeEntry> {
    let node_file = workspace.node_file(node)?;
    let entry = build_node_entry(workspace, &node_file, system, answers);
    let mut problems = std::mem::take(&mut answers.problems);
    problem::sort(&mut problems);
    entry.and_then(|entry| if problems.is_empty() { Ok(entry) } else { Err(problems) })
}

/// Builds the entries of the selected nodes with `build`, and separates the nodes with problems.
///
/// # Errors
/// The selection matches nothing, or only broken nodes.
pub(super) fn leave_out_broken_nodes(
    workspace: &Workspace,
    selection: &NodeSelection,
    build: fn(&Workspace, &NodeSelection) -> Result<(Catalogue, Problems)>,
) -> Result<(Catalogue, Vec<BrokenNode>)> {
    let (mut catalogue, problems) = build(workspace, selection)?;
    if problems.is_empty() {
        return Ok((catalogue, Vec::new()));
    }
    catalogue.entries.retain(|entry| !entry.found.has_broken_answer());
    if catalogue.entries.is_empty() {
        return Err(problems);
    }
    let usable: HashSet<&str> = catalogue.entries.iter().map(|entry| &*entry.name).collect();
    let selected = select_nodes(workspace, selection, &mut Problems::new())?;
    let broken = selected.into_iter().filter(|(name, _)| !usable.contains(name.as_str()));
    let broken = broken.map(|(name, _)| {
        // Only the problems of this node.
        let problems = match build(workspace, &NodeSelection::names([name.as_str()])) {
            Err(own) => own,
            Ok((_, own)) if !own.is_empty() => own,
            Ok(_) => problems.clone(),
        };
        BrokenNode { name, problems }
    });
    let broken = broken.collect();
    Ok((catalogue, broken))
}

/// Checks the roles of a node whose own file is broken, so that one run reports the problems of both.
fn check_roles_of_broken_node(workspace: &Workspace, node: &str, problems: &mut Problems) {
    for role in workspace.guess_roles(node) {
        if let Some(layer) = collect_problems(workspace.role_layer_of(&role), problems).flatten() {
            problems.extend(layer.problems.iter().cloned());
        }
    }
}

fn build_node_entry(
    workspace: &Workspace,
    node_file: &NodeFile,
    system: NodeSystem,
    answers: &mut LookupCache,
) -> Result<NodeEntry> {
    workspace.check_node_environment(node_file)?;

    let layer_key = node_file.layer_key(workspace, &system)?;
    let stack: Arc<LayerSet> = workspace.layer_sets().get(workspace, &layer_key);
    let merged = stack.merge(workspace, &node_file.name)?;
    finish_node_entry(workspace, node_file, system, stack.modules.clone(), merged, answers)
}

/// Completes the entry of a node whose layers are merged: resolves its lookups.
pub(super) fn finish_node_entry(
    workspace: &Workspace,
    node_file: &NodeFile,
    system: NodeSystem,
    modules: Arc<[String]>,
    merged: MergedNode,
    answers: &mut LookupCache,
) -> Result<NodeEntry> {
    let has_secrets = merged.value.as_ref().is_some_and(suil_base::data::YamlValue::has_secret);
    if has_secrets && let Some(data) = &merged.value {
        workspace.check_module_secrets(data)?;
    }

    let found = match &merged.value {
        Some(data) => {
            NodeLookups::resolve(workspace, node_file, OwnData { system: &system, modules: &modules, data }, answers)?
        }
        None => NodeLookups::default(),
    };

    let conflicts = merged.layers.role_conflicts.iter();
    let problems: Problems =
        conflicts.filter_map(|conflict| conflict.check_node(node_file, merged.value.as_ref()?, &found)).collect();
    if !problems.is_empty() {
        return Err(problems);
    }

    Ok(NodeEntry {
        name: node_file.name.clone(),
        roles: node_file.roles.clone(),
        groups: node_file.groups.clone(),
        environment: node_file.environment.clone(),
        provisional: !system.is_known(),
        lacks_os_layer: workspace.lacks_os_layer(&system),
        system,
        unreplaced_variables: merged.value.iter().flat_map(|data| find_unreplaced_variables(data, &modules)).collect(),
        modules,
        place: node_file.layer.whole.place,
        number: node_file.number,
        has_secrets,
        layers: merged.layers,
        found,
        facts: Some(workspace.facts().clone()),
    })
}
