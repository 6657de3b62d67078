//! Finds the dependencies of layers: their templates read facts of nodes that the same run reads or changes, or they
//! depend on a layer that is assigned to another node.

use super::state_outputs::list_template_lookups;
use crate::project::CliContext;
use crate::project::stacks::{host_reads::to_lookup_query, layer_options, stack_tree};
use crate::project::workspace::workspace_comparison::{NodeLayer, find_node_layers};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use suil_base::core::{CollectMap, FileId, OrderBy, Place, Problem, Problems, digraph::find_cycles, file};
use suil_hosts::catalogue::{Catalogue, FactDependency, NodeSelection, fact_dependency};
use suil_hosts::run::rounds::{LayerDependency, LayerDependencyKind, NodeLayerId};
use suil_hosts::run::{LayerDependencies, LayerSelection};
use suil_terraform::graph::{self, Edge, Graph, VertexKind};

/// As [`suil_hosts::run::TerraformLayerRunner::find_dependencies`].
pub fn find_dependencies(
    context: &CliContext,
    selection: &LayerSelection<'_>,
    outputs: &[FactDependency],
) -> Result<LayerDependencies, Problems> {
    let LayerSelection { workspace, modules, nodes, only } = *selection;
    let mut asked = modules.list_layer_modules().clone();
    asked.retain(|name| only.is_empty() || only.contains(name));
    let holders: Vec<String> = match asked.is_empty() {
        true => Vec::new(),
        false => fact_dependency::filter_nodes_with_modules(workspace, nodes.iter().map(String::as_str), &asked),
    };
    if holders.is_empty() {
        return Ok(LayerDependencies::default());
    }
    // Problems of a node are reported when the run builds its catalogue.
    let holders = NodeSelection::names(holders.iter().map(String::as_str));
    let entries = Catalogue::build_valid(workspace, &holders).map(|(found, _)| found.entries).unwrap_or_default();
    let layers: Vec<NodeLayer> =
        entries.iter().flat_map(|entry| find_node_layers(workspace.root(), modules, entry, &asked)).collect();
    let (mut found, mut within) = (LayerDependencies::default(), Vec::new());
    let roots: BTreeSet<&PathBuf> = layers.iter().map(|layer| &layer.root).collect();
    let options = layer_options::read(false)?;
    for root in roots.into_iter().filter(|root| root.is_dir()) {
        let of_tree: Vec<&NodeLayer> = layers.iter().filter(|layer| layer.root == *root).collect();
        let place = stack_tree::StackTreeArgs { repo_root: Some(root.to_owned()), repo: None };
        let graph = stack_tree::open(&place, None, context)?.0.graph;
        let tree = NodeLayerTree { root, workspace: workspace.root(), stacks: &options.stacks, graph };
        for layer in &of_tree {
            found.dependencies.extend(tree.fact_dependencies(selection, layer, &layers));
            found.lookups.extend(list_template_lookups(&tree.graph, &tree.key(layer)));
            let (others, own) = tree.layer_dependencies(layer, &of_tree);
            found.dependencies.extend(others);
            within.extend(own);
        }
    }
    check_cycles(outputs, &found.dependencies, &within, &layers).map_or(Ok(found), |problem| Err(problem.into()))
}

/// A layered tree with layers that are assigned to nodes.
struct NodeLayerTree<'a> {
    root: &'a Path,
    workspace: &'a Path,
    stacks: &'a Path,
    graph: Graph,
}

impl NodeLayerTree<'_> {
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
        let LayerSelection { workspace, modules, nodes, only } = *selection;
        let key = self.key(holding);
        let stack = self.graph.stacks.iter().find(|stack| stack.key == key);
        let mut holds = Vec::new();
        for read in stack.into_iter().flat_map(|stack| &stack.host_reads).filter(|read| read.facts) {
            let module = read.field.split('.').next().unwrap_or_default();
            if !only.is_empty() && !only.contains(module) {
                continue;
            }
            let place = read.at.as_ref().and_then(|at| self.place(at));
            for provider in fact_dependency::find_looked_up_nodes(workspace, &to_lookup_query(read)) {
                let what = match modules.list_layer_modules().contains(module) {
                    false => LayerDependencyKind::Fact(read.field.clone()),
                    true => match find_output_layer(all, &provider, &read.field) {
                        // A layer that reads its own outputs gets the values from its last apply.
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
        let held: BTreeMap<String, &NodeLayer> = all.iter().map(|other| (self.key(other), *other)).collect_map();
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
        holds.order_by(|a, b| (&a.provider, &a.what).cmp(&(&b.provider, &b.what)));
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
