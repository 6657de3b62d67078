//! Layers that a run plans later: their templates read facts of nodes that the same run reads or changes, or they
//! depend on a layer that is assigned to another node.

use super::state_outputs::list_template_lookups;
use crate::commands::SelectionArgs;
use crate::commands::hosts::node_layers::LayerDeferral;
use crate::commands::infra::{layer_options, stack_tree};
use crate::commands::workspace::{
    loaded_workspace::LoadedWorkspace,
    workspace_comparison::{NodeLayer, find_node_layers},
};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use suil_base::core::{FileId, Place, Problem, Problems, digraph::find_cycles, file};
use suil_base::data::LookupQuery;
use suil_hosts::catalogue::{Catalogue, FactDependency, NodeSelection, fact_dependency, join_names};
use suil_hosts::run::{PlannedRun, layer_runner};
use suil_terraform::graph::{self, Edge, Graph, VertexKind};
use suil_terraform::layer::TreeOptions;

/// A layer of a node: `<stack>/<layer>`.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct NodeLayerId {
    pub node: String,
    pub name: String,
}

/// A dependency of a layer on another node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LayerDependency {
    pub layer: NodeLayerId,
    /// The node on which it depends.
    pub provider: String,
    pub what: LayerDependencyKind,
    /// The place in the layer.
    pub place: Option<Place>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum LayerDependencyKind {
    /// A fact, beginning with the module's name.
    Fact(String),
    /// An output of a layer of the other node, read from its facts: the field, and the layer.
    Output(String, String),
    /// A layer of the other node, with the module that it is assigned to.
    Layer(String, String),
}

/// The nodes and modules of a run whose layers are looked at.
pub struct LayerSelection<'a> {
    pub loaded: &'a LoadedWorkspace,
    /// The selected nodes.
    pub nodes: &'a BTreeSet<String>,
    /// All modules whose facts are layers.
    pub modules: &'a BTreeSet<String>,
    /// The command line may select some modules.
    pub arguments: &'a SelectionArgs,
}

/// The layers that are not planned at first, and those that an earlier round could not reach.
#[derive(Default)]
pub struct DeferredLayers {
    holds: Vec<LayerDependency>,
    /// Layers for which it is not known yet whether they must wait.
    open: BTreeSet<NodeLayerId>,
    back: DeferralCheck,
    /// The lookups in the templates of all layers of the run.
    pub lookups: Vec<Arc<LookupQuery>>,
}

/// Tells whether a layer is deferred, and why. All clones share the answers.
#[derive(Clone, Default)]
pub struct DeferralCheck(Arc<Mutex<BTreeMap<NodeLayerId, LayerDeferral>>>);

impl DeferralCheck {
    /// Why a layer is not planned now.
    pub fn get(&self, node: &str, name: &str) -> Option<LayerDeferral> {
        let layer = NodeLayerId { node: node.to_owned(), name: name.to_owned() };
        self.0.lock().unwrap_or_else(PoisonError::into_inner).get(&layer).cloned()
    }

    fn set(&self, layer: &NodeLayerId, wait: Option<LayerDeferral>) {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        match wait {
            Some(wait) => drop(all.insert(layer.clone(), wait)),
            None => drop(all.remove(layer)),
        }
    }
}

/// A layer that this run will not reach, and why.
#[derive(Clone, Debug)]
pub struct BlockedLayer {
    pub layer: NodeLayerId,
    pub by: String,
    pub problem: Problem,
}

impl BlockedLayer {
    /// True if the dependency is an output of this layer.
    pub fn has_output(&self, need: &FactDependency) -> bool {
        let NodeLayerId { node, name } = &self.layer;
        let rest = need.field.split_once('.').and_then(|(_, rest)| rest.strip_prefix(name.as_str()));
        *node == need.provider && rest.is_some_and(|rest| rest.starts_with('.'))
    }
}

impl DeferredLayers {
    /// Finds the dependencies of the selected nodes' layers on each other and on other nodes. `needs` are the
    /// dependencies of nodes' data. Layers in `blocked` stay blocked.
    ///
    /// # Errors
    /// The graph of a tree cannot be built, a setting is invalid, or nodes and layers wait for each other.
    pub fn find(
        selection: &LayerSelection<'_>,
        needs: &[FactDependency],
        blocked: &[BlockedLayer],
    ) -> Result<DeferredLayers, Problems> {
        let LayerSelection { loaded, nodes, modules, arguments } = selection;
        let asked: BTreeSet<String> = modules.iter().filter(|name| arguments.has_module(name)).cloned().collect();
        let holders: Vec<String> = match asked.is_empty() {
            true => Vec::new(),
            false => {
                fact_dependency::filter_nodes_with_modules(&loaded.workspace, nodes.iter().map(String::as_str), &asked)
            }
        };
        if holders.is_empty() {
            return Ok(DeferredLayers::default());
        }
        // Problems of a node are reported when the run builds its catalogue.
        let holders = NodeSelection::names(holders.iter().map(String::as_str));
        let entries = Catalogue::build_valid(&loaded.workspace, &holders).map(|(found, _)| found.entries);
        let entries = entries.unwrap_or_default();
        let holdings: Vec<NodeLayer> =
            entries.iter().flat_map(|entry| find_node_layers(loaded, loaded.version(), entry, &asked)).collect();
        let (mut deferred_layers, mut within) = (DeferredLayers::default(), Vec::new());
        let roots: BTreeSet<&PathBuf> = holdings.iter().map(|holding| &holding.root).collect();
        let options = layer_options::read(false)?;
        for root in roots.into_iter().filter(|root| root.is_dir()) {
            let of_tree: Vec<&NodeLayer> = holdings.iter().filter(|holding| holding.root == *root).collect();
            let opened = NodeLayerTree::new(root, loaded, &options)?;
            for holding in &of_tree {
                deferred_layers.holds.extend(opened.fact_dependencies(selection, holding, &holdings));
                deferred_layers.lookups.extend(list_template_lookups(&opened.graph, &opened.key(holding)));
                let (others, own) = opened.layer_dependencies(holding, &of_tree);
                deferred_layers.holds.extend(others);
                within.extend(own);
            }
        }
        if let Some(problem) = check_cycles(needs, &deferred_layers.holds, &within, &holdings) {
            return Err(problem.into());
        }
        deferred_layers.holds.retain(|hold| !blocked.iter().any(|one| one.layer == hold.layer));
        deferred_layers.open = deferred_layers.holds.iter().map(|hold| hold.layer.clone()).collect();
        for layer in &deferred_layers.open {
            deferred_layers.back.set(layer, Some(LayerDeferral { why: deferred_layers.why(layer, None), open: true }));
        }
        for BlockedLayer { layer, by, .. } in blocked {
            let wait = LayerDeferral { why: format!("it waits for `{by}`, which was not applied"), open: false };
            deferred_layers.back.set(layer, Some(wait));
        }
        Ok(deferred_layers)
    }

    pub fn deferral_check(&self) -> DeferralCheck {
        self.back.clone()
    }

    /// The nodes with layers that need not wait any more, because their dependencies are complete and will not change.
    pub fn release(&mut self, planned_run: &PlannedRun) -> BTreeSet<String> {
        let waits = |layer: &NodeLayerId| {
            let mut holds = self.holds.iter().filter(|hold| hold.layer == *layer);
            holds.any(|hold| hold.is_pending(planned_run))
        };
        let free: Vec<NodeLayerId> = self.open.iter().filter(|layer| !waits(layer)).cloned().collect();
        for layer in &free {
            self.open.remove(layer);
            self.holds.retain(|hold| hold.layer != *layer);
            self.back.set(layer, None);
        }
        free.into_iter().map(|layer| layer.node).collect()
    }

    /// Defers the remaining layers, and returns their nodes.
    pub fn defer_rest(&mut self, planned_run: &PlannedRun) -> BTreeSet<String> {
        self.holds.retain(|hold| hold.is_pending(planned_run));
        let rest = std::mem::take(&mut self.open);
        for layer in &rest {
            self.back.set(layer, Some(LayerDeferral { why: self.why(layer, Some(planned_run)), open: false }));
        }
        rest.into_iter().map(|layer| layer.node).collect()
    }

    /// The dependencies of the deferred layers.
    pub fn dependencies(&self) -> &[LayerDependency] {
        &self.holds
    }

    /// Why a layer is deferred, in words.
    fn why(&self, layer: &NodeLayerId, planned_run: Option<&PlannedRun>) -> String {
        let mut reads: BTreeMap<&LayerDependencyKind, Vec<&str>> = BTreeMap::new();
        for hold in self.holds.iter().filter(|hold| hold.layer == *layer) {
            reads.entry(&hold.what).or_default().push(&hold.provider);
        }
        let lost = |node: &str| {
            let planned_node =
                |found: &PlannedRun| found.nodes.iter().any(|(name, ready)| name == node && ready.is_ok());
            planned_run.is_some_and(|found| found.nodes.iter().any(|(name, _)| name == node) && !planned_node(found))
        };
        let words = reads.iter().map(|(what, nodes)| {
            let ends = match nodes.iter().all(|node| lost(node)) {
                true => "which could not be read",
                false => "which must be applied first",
            };
            format!("{} of {}, {ends}", what.describe(), join_names(nodes))
        });
        words.collect::<Vec<String>>().join("; ")
    }
}

impl LayerDependency {
    /// True if the dependency is about to change, or is unknown.
    fn is_pending(&self, planned_run: &PlannedRun) -> bool {
        match &self.what {
            LayerDependencyKind::Fact(field) | LayerDependencyKind::Output(field, _) => {
                layer_runner::is_fact_pending(planned_run, &self.provider, field)
            }
            LayerDependencyKind::Layer(module, layer) => {
                layer_runner::is_fact_pending(planned_run, &self.provider, &format!("{module}.{layer}.output"))
            }
        }
    }

    /// The path of the fact on which it depends.
    pub(super) fn field(&self) -> Option<&str> {
        match &self.what {
            LayerDependencyKind::Fact(field) | LayerDependencyKind::Output(field, _) => Some(field),
            LayerDependencyKind::Layer(..) => None,
        }
    }

    /// The layer of the other node on which it depends.
    fn needed_layer(&self) -> Option<NodeLayerId> {
        match &self.what {
            LayerDependencyKind::Fact(_) => None,
            LayerDependencyKind::Output(_, name) | LayerDependencyKind::Layer(_, name) => {
                Some(NodeLayerId { node: self.provider.clone(), name: name.clone() })
            }
        }
    }
}

impl LayerDependencyKind {
    fn describe(&self) -> String {
        match self {
            LayerDependencyKind::Fact(field) | LayerDependencyKind::Output(field, _) => {
                format!("its template reads `{field}`")
            }
            LayerDependencyKind::Layer(_, name) => format!("it needs layer `{name}`"),
        }
    }
}

/// A layered tree with layers that are assigned to nodes.
struct NodeLayerTree<'a> {
    root: &'a Path,
    workspace: &'a Path,
    stacks: &'a Path,
    graph: Graph,
}

impl<'a> NodeLayerTree<'a> {
    fn new(
        root: &'a Path,
        loaded: &'a LoadedWorkspace,
        options: &'a TreeOptions,
    ) -> Result<NodeLayerTree<'a>, Problems> {
        let place = stack_tree::StackTreeArgs { repo_root: Some(root.to_owned()), repo: None };
        let (opened, _) = stack_tree::open(&place, None, &loaded.context)?;
        Ok(NodeLayerTree { root, workspace: loaded.workspace.root(), stacks: &options.stacks, graph: opened.graph })
    }

    /// The key of a layer in the graph.
    fn key(&self, holding: &NodeLayer) -> String {
        holding.key(self.stacks)
    }

    /// The facts of this run that the templates of a layer read.
    fn fact_dependencies(
        &self,
        selection: &LayerSelection<'_>,
        holding: &NodeLayer,
        all: &[NodeLayer],
    ) -> Vec<LayerDependency> {
        let LayerSelection { loaded, nodes, modules, arguments } = selection;
        let key = self.key(holding);
        let stack = self.graph.stacks.iter().find(|stack| stack.key == key);
        let mut holds = Vec::new();
        for read in stack.into_iter().flat_map(|stack| &stack.host_reads).filter(|read| read.facts) {
            let module = read.field.split('.').next().unwrap_or_default();
            if !arguments.has_module(module) {
                continue;
            }
            let place = read.at.as_ref().and_then(|at| self.place(at));
            for provider in
                fact_dependency::find_nodes_with_module(&loaded.workspace, &read.nodes, read.role.as_deref(), module)
            {
                let what = match modules.contains(module) {
                    false => LayerDependencyKind::Fact(read.field.clone()),
                    true => match find_output_layer(all, &provider, &read.field) {
                        // A layer that reads its own outputs gets those of its last apply.
                        Some(other) if provider != holding.node || other.layer != holding.layer => {
                            LayerDependencyKind::Output(read.field.clone(), other.layer.clone())
                        }
                        _ => continue,
                    },
                };
                if nodes.contains(&provider) {
                    let layer = NodeLayerId { node: holding.node.clone(), name: holding.layer.clone() };
                    holds.push(LayerDependency { layer, provider, what, place });
                }
            }
        }
        holds
    }

    /// The dependencies of a layer in the graph: layers of other nodes, and of its own node.
    fn layer_dependencies(
        &self,
        holding: &NodeLayer,
        all: &[&NodeLayer],
    ) -> (Vec<LayerDependency>, Vec<(NodeLayerId, NodeLayerId)>) {
        let held: BTreeMap<String, &NodeLayer> = all.iter().map(|other| (self.key(other), *other)).collect();
        let of = |holding: &NodeLayer| NodeLayerId { node: holding.node.clone(), name: holding.layer.clone() };
        let (mut holds, mut own) = (Vec::new(), Vec::new());
        let key = self.key(holding);
        let (mut open, mut seen) = (vec![key.as_str()], BTreeSet::from([key.as_str()]));
        while let Some(from) = open.pop() {
            let next = |edge: &&Edge| edge.from.key == from && edge.kind.orders() && edge.to.kind == VertexKind::Stack;
            for edge in self.graph.edges.iter().filter(next) {
                if !seen.insert(&edge.to.key) {
                    continue;
                }
                open.push(&edge.to.key);
                match held.get(&edge.to.key) {
                    Some(other) if other.node != holding.node => holds.push(LayerDependency {
                        layer: of(holding),
                        provider: other.node.clone(),
                        what: LayerDependencyKind::Layer(other.module.clone(), other.layer.clone()),
                        place: edge.at.as_ref().and_then(|at| self.place(at)),
                    }),
                    Some(other) => own.push((of(holding), of(other))),
                    None => {}
                }
            }
        }
        holds.sort_by(|a, b| (&a.provider, &a.what).cmp(&(&b.provider, &b.what)));
        (holds, own)
    }

    /// A place in the tree, with a path relative to the workspace.
    fn place(&self, at: &graph::TreePlace) -> Option<Place> {
        let path = self.root.join(&at.file);
        let text = file::read_text(&path).ok()?;
        let shown = path.strip_prefix(self.workspace).unwrap_or(&path);
        Some(Place { file: FileId::new(shown, text), line: at.line, column: at.column, width: 1 })
    }
}

/// The layer whose output is at `field` in the facts of `node`.
fn find_output_layer<'a>(all: &'a [NodeLayer], node: &str, field: &str) -> Option<&'a NodeLayer> {
    all.iter().find(|holding| holding.has_output(node, field))
}

/// A node or a layer that can be deferred.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum NodeOrLayer {
    Node(String),
    Layer(NodeLayerId),
}

impl NodeOrLayer {
    fn describe(&self) -> String {
        match self {
            NodeOrLayer::Node(name) => format!("`{name}`"),
            NodeOrLayer::Layer(layer) => format!("`{}` of `{}`", layer.name, layer.node),
        }
    }
}

/// Why one waits for another.
struct WaitForEdge {
    words: String,
    place: Option<Place>,
    /// True if both are layers of one node, whose order comes from their tree.
    within: bool,
}

/// Finds nodes and layers that wait for each other, so none of them could be the first. `within` are the dependencies
/// between layers of one node.
fn check_cycles(
    needs: &[FactDependency],
    holds: &[LayerDependency],
    within: &[(NodeLayerId, NodeLayerId)],
    all: &[NodeLayer],
) -> Option<Problem> {
    let mut links: BTreeMap<NodeOrLayer, BTreeMap<NodeOrLayer, WaitForEdge>> = BTreeMap::new();
    let mut link = |from: NodeOrLayer, to: NodeOrLayer, words: String, place: Option<Place>| {
        links.entry(from).or_default().entry(to).or_insert(WaitForEdge { words, place, within: false });
    };
    for need in needs {
        let to = match find_output_layer(all, &need.provider, &need.field) {
            Some(holding) => {
                NodeOrLayer::Layer(NodeLayerId { node: holding.node.clone(), name: holding.layer.clone() })
            }
            None => NodeOrLayer::Node(need.provider.clone()),
        };
        let words = format!("the data of `{}` reads `{}` of `{}`", need.reader, need.field, need.provider);
        link(NodeOrLayer::Node(need.reader.clone()), to, words, Some(need.place));
    }
    for hold in holds {
        let NodeLayerId { node, name } = &hold.layer;
        let to = hold.needed_layer().map_or_else(|| NodeOrLayer::Node(hold.provider.clone()), NodeOrLayer::Layer);
        let words = match &hold.what {
            LayerDependencyKind::Fact(field) | LayerDependencyKind::Output(field, _) => {
                format!("the template of `{name}` reads `{field}` of `{}`", hold.provider)
            }
            LayerDependencyKind::Layer(_, other) => format!("`{name}` needs `{other}`"),
        };
        // The facts of its own node are read before its layers.
        if to != NodeOrLayer::Node(node.clone()) {
            link(NodeOrLayer::Layer(hold.layer.clone()), to, words, hold.place);
        }
    }
    for holding in all {
        let layer = NodeLayerId { node: holding.node.clone(), name: holding.layer.clone() };
        let words = format!("`{}` holds `{}`", holding.node, holding.layer);
        link(NodeOrLayer::Layer(layer), NodeOrLayer::Node(holding.node.clone()), words, None);
    }
    for (from, to) in within {
        let words = format!("`{}` needs `{}`", from.name, to.name);
        let links = links.entry(NodeOrLayer::Layer(from.clone())).or_default();
        links.entry(NodeOrLayer::Layer(to.clone())).or_insert(WaitForEdge { words, place: None, within: true });
    }
    let edges: Vec<_> =
        links.iter().flat_map(|(from, own)| own.iter().map(move |(to, link)| (from, to, link))).collect();
    // A cycle among the layers of one node is reported with the graph of their tree.
    let cycles = find_cycles(&edges, |(from, to, _)| (from, to));
    let cycle = cycles.iter().find(|cycle| cycle.iter().any(|(.., link)| !link.within))?;
    let names: Vec<String> = cycle.iter().chain(cycle.first()).map(|(from, ..)| from.describe()).collect();
    let problem = Problem::new(format!("nodes and layers wait for each other in a cycle: {}", names.join(" -> ")));
    let steps: Vec<&WaitForEdge> = cycle.iter().map(|(.., link)| *link).collect();
    let problem = match steps.iter().find_map(|link| link.place) {
        Some(place) => problem.at(place),
        None => problem,
    };
    let problem = steps.iter().fold(problem, |problem, link| match link.place {
        Some(place) => problem.note_at(format!("{} at", link.words), place),
        None => problem.note(link.words.clone()),
    });
    Some(problem.help("remove one of these reads, or move the value that is read into a layer of its own"))
}

impl LayerDependency {
    /// The result of the layer if its dependency failed.
    pub fn to_blocked(&self) -> BlockedLayer {
        let NodeLayerId { node, name } = &self.layer;
        let what = format!("layer `{name}` of node `{node}` was not started: it waits for `{}`", self.provider);
        let problem = Problem::new(what).note(self.what.describe());
        let problem = self.place.into_iter().fold(problem, Problem::at);
        let problem = problem.help("fix this, then run `suil apply --failed` to continue");
        BlockedLayer { layer: self.layer.clone(), by: self.provider.clone(), problem }
    }

    /// True if its dependency failed.
    pub fn fails(&self, failed: impl Fn(&str) -> bool, blocked: &[BlockedLayer]) -> bool {
        failed(&self.provider) || self.needed_layer().is_some_and(|layer| blocked.iter().any(|one| one.layer == layer))
    }
}
