//! The workspace around a layered tree: which layers read its data, and which of its nodes depend on layers.

use super::host_reads::to_lookup_query;
use super::stack_tree::{ChangedPaths, StackTree};
use super::{layer_options, layer_run, workspace_lookup};
use crate::project::CliContext;
use crate::project::workspace::loaded_workspace::LoadedWorkspace;
use crate::project::workspace::workspace_comparison::{NodeLayer, find_node_layers};
use crate::ui::{self, Paint, TextTable};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use suil_base::core::{Mask, PlainValue, Problems, file_tree::FileTree, problem::ProblemKind::Warning};
use suil_base::git::{GitRepository, may_concern_nodes};
use suil_hosts::catalogue::{self, Catalogue, FactDependency, NodeSelection, fact_dependency};
use suil_terraform::graph::{AffectedSet, Edge, EdgeKind, Graph, GraphHost, Stack, TreePlace, Vertex, VertexKind};
use suil_terraform::layer::compare::{LayerComparison, LayerDiff};

/// The workspace around a layered tree. It is loaded only when it is needed, so its problems do not affect runs over
/// stacks without host data.
pub struct HostWorkspace {
    context: CliContext,
    root: PathBuf,
    tree: PathBuf,
    loaded: OnceLock<LoadedWorkspace>,
}

/// A node that depends on affected stacks.
#[derive(Default)]
pub struct AffectedNode {
    /// The keys of the affected layers that are assigned to it.
    holds: BTreeSet<String>,
    /// The outputs of affected layers that its data reads, each with the node that has them.
    reads: BTreeSet<(String, String)>,
}

impl HostWorkspace {
    /// The workspace at or above the tree; `None` without a workspace, or if the tree has no layers.
    pub fn open(tree: &StackTree, context: &CliContext) -> Option<HostWorkspace> {
        if tree.graph.stacks.iter().all(|stack| stack.layer.is_none()) {
            return None;
        }
        HostWorkspace::find(tree, context)
    }

    /// The same for any tree, if the user asks for nodes.
    pub fn find(tree: &StackTree, context: &CliContext) -> Option<HostWorkspace> {
        let root = context.workspace.clone().or_else(|| catalogue::find_workspace(&tree.root))?;
        let context = CliContext { workspace: Some(root.clone()), ..context.clone() };
        Some(HostWorkspace { context, root, tree: tree.root.clone(), loaded: OnceLock::new() })
    }

    /// The workspace.
    fn loaded(&self) -> Result<&LoadedWorkspace, Problems> {
        if let Some(loaded) = self.loaded.get() {
            return Ok(loaded);
        }
        let loaded = self.context.load_workspace()?;
        Ok(self.loaded.get_or_init(|| loaded))
    }

    /// The keys of the layers whose templates read changed host data. If the base revision is unknown, all layers that
    /// read host data are included as soon as a data file has changed.
    pub fn layers_with_changed_data(&self, tree: &StackTree, changes: &ChangedPaths) -> Result<Vec<String>, Problems> {
        let root = self.root.as_path();
        let changed = match &changes.base {
            Some(base) => {
                GitRepository::containing(root).changes(base)?.iter().any(|change| may_concern_nodes(&change.path))
            }
            None => self.is_tree_root() && changes.changes.iter().any(|change| may_concern_nodes(&change.path)),
        };
        let asking: Vec<&Stack> = if changed { self.layers_with_lookups(tree) } else { Vec::new() };
        if asking.is_empty() {
            return Ok(Vec::new());
        }
        let Some(base) = &changes.base else { return Ok(asking.iter().map(|stack| stack.key.clone()).collect()) };
        let mask = Mask::for_output();
        let options = layer_options::read(false)?;
        let run = |revision: Option<Arc<dyn FileTree>>| {
            let mut render_context = layer_run::begin(&self.context, &self.tree, options.clone(), &mask)?.lenient();
            render_context.hosts = Some(workspace_lookup::new_workspace_lookup(root, &self.tree, &mask, revision));
            Ok::<_, Problems>(Arc::new(render_context))
        };
        let revision = GitRepository::find(root)?.revision(&format!("{base}...HEAD"))?;
        let both = LayerComparison {
            revision: base.clone(),
            before: run(Some(Arc::new(revision)))?,
            after: run(None)?,
            mask: mask.clone(),
        };
        let folder = |stack: &&Stack| self.tree.join(stack.layer.as_deref().unwrap_or_default());
        let paths: Vec<PathBuf> = asking.iter().map(folder).collect();
        let differs = |compared: &Result<LayerDiff, Problems>| match compared {
            Ok(compared) => !compared.files.is_empty(),
            // A layer that cannot be compared counts as different.
            Err(_) => true,
        };
        let compared = both.compare(&paths);
        let differing = asking.iter().zip(&compared).filter(|(_, compared)| differs(compared));
        Ok(differing.map(|(stack, _)| stack.key.clone()).collect())
    }

    /// True if the layered tree and the workspace have the same root.
    fn is_tree_root(&self) -> bool {
        is_same_path(&self.tree, &self.root)
    }

    /// The layers with lookups of host data.
    fn layers_with_lookups<'a>(&self, tree: &'a StackTree) -> Vec<&'a Stack> {
        let layers = || tree.graph.stacks.iter().filter(|stack| stack.layer.is_some() && !stack.external);
        let paths: BTreeSet<&str> = layers().map(|stack| stack.path.as_str()).collect();
        let shared = |path: &str| path.split_once('/').map_or("", |(folder, _)| folder).to_owned();
        let asking =
            |path: &&str| has_lookup(&self.tree.join(path), true) || has_lookup(&self.tree.join(shared(path)), false);
        let asking: BTreeSet<&str> = paths.into_iter().filter(asking).collect();
        layers().filter(|stack| asking.contains(stack.path.as_str())).collect()
    }

    /// The layers of this tree that are assigned to nodes, each with its key in the graph. Problems of a node are
    /// reported when the node is planned.
    fn node_layers(&self, modules: &BTreeSet<String>) -> Result<Vec<(NodeLayer, String)>, Problems> {
        let loaded = self.loaded()?;
        let workspace = &loaded.workspace;
        let holders = fact_dependency::find_nodes_with_modules(workspace, modules);
        if holders.is_empty() {
            return Ok(Vec::new());
        }
        let options = layer_options::read(false)?;
        let selection = NodeSelection::names(holders.iter().map(String::as_str));
        let entries =
            Catalogue::build_valid(workspace, &selection).map(|(catalogue, _)| catalogue.entries).unwrap_or_default();
        let held =
            entries.iter().flat_map(|entry| find_node_layers(loaded.workspace.root(), &loaded.modules, entry, modules));
        let keyed = held.filter(|holding| is_same_path(&holding.root, &self.tree)).map(|holding| {
            let key = holding.key(&options.stacks);
            (holding, key)
        });
        Ok(keyed.collect())
    }

    /// The nodes with affected layers, and those whose data reads the outputs of affected layers.
    pub fn affected_nodes(&self, affected: &AffectedSet) -> Result<BTreeMap<String, AffectedNode>, Problems> {
        let mut nodes: BTreeMap<String, AffectedNode> = BTreeMap::new();
        let keys: BTreeSet<&str> = affected.affected.iter().map(|stack| stack.key.as_str()).collect();
        if keys.is_empty() {
            return Ok(nodes);
        }
        let loaded = self.loaded()?;
        let modules = loaded.modules.list_layer_modules();
        // The prefixes of outputs in the facts, by node: in `begins` those of affected layers, in `held` those of all
        // layers. If a node reads an affected output, its own layers are affected, too.
        let mut begins: BTreeSet<(String, String)> = BTreeSet::new();
        let mut held: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for (holding, key) in self.node_layers(modules)? {
            held.entry(holding.node.clone()).or_default().insert(holding.output_prefix());
            if keys.contains(key.as_str()) {
                begins.insert((holding.node.clone(), holding.output_prefix()));
                nodes.entry(holding.node).or_default().holds.insert(key);
            }
        }
        if held.is_empty() {
            return Ok(nodes);
        }
        let needs = fact_dependency::find_fact_dependencies(&loaded.workspace, &NodeSelection::default(), modules)?;
        loop {
            let reads = |need: &&FactDependency| {
                begins.iter().any(|(node, field)| *node == need.provider && need.field.starts_with(field.as_str()))
            };
            let found: Vec<&FactDependency> = needs.iter().filter(reads).collect();
            let known = begins.len();
            for need in found {
                let reader = nodes.entry(need.reader.clone()).or_default();
                reader.reads.insert((need.provider.clone(), need.field.clone()));
                let own = held.get(&need.reader).into_iter().flatten();
                begins.extend(own.map(|field| (need.reader.clone(), field.clone())));
            }
            if begins.len() == known {
                return Ok(nodes);
            }
        }
    }

    /// The result of [`HostWorkspace::add_nodes`]. If the workspace is broken, prints a warning and returns `None`.
    pub fn try_add_nodes(&self, graph: &Graph) -> Option<Graph> {
        let told = |problems: Problems| {
            let warnings: Problems = problems.into_iter().map(|problem| problem.kind(Warning)).collect();
            ui::print_warnings(&warnings, &Mask::new());
        };
        self.add_nodes(graph.clone()).map_err(told).ok()
    }

    /// The graph with the nodes whose data reads outputs of its layers, and the nodes that its layers read.
    ///
    /// # Errors
    /// The workspace is broken, or a setting is invalid.
    pub fn add_nodes(&self, graph: Graph) -> Result<Graph, Problems> {
        let loaded = self.loaded()?;
        let workspace = &loaded.workspace;
        let modules = loaded.modules.list_layer_modules();
        let held = self.node_layers(modules)?;
        let needs = if held.is_empty() {
            Vec::new()
        } else {
            fact_dependency::find_fact_dependencies(workspace, &NodeSelection::default(), modules)?
        };
        let mut edges: BTreeMap<(Vertex, EdgeKind, Vertex), Edge> = BTreeMap::new();
        // All fields that one reads of another form one edge, with the place of the first.
        let mut add = |from: Vertex, kind: EdgeKind, to: Vertex, field: &str, at: Option<TreePlace>| {
            let new = Edge { from: from.clone(), to: to.clone(), kind, inferred: true, meta: BTreeMap::new(), at };
            let fields = edges.entry((from, kind, to)).or_insert(new).meta.entry("fields".to_owned()).or_default();
            if !fields.split(' ').any(|known| known == field) {
                fields.extend(if fields.is_empty() { ["", field] } else { [" ", field] });
            }
        };
        let end = |kind, key: &str| Vertex { kind, key: key.to_owned() };
        for need in &needs {
            let brings = |held: &&(NodeLayer, String)| held.0.has_output(&need.provider, &need.field);
            let Some((_, key)) = held.iter().find(brings) else { continue };
            let (from, to) = (end(VertexKind::Node, &need.reader), end(VertexKind::Stack, key));
            add(from, EdgeKind::ReadsOutput, to, &need.field, Some(need.place.into()));
        }
        for stack in graph.stacks.iter().filter(|stack| !stack.external) {
            for read in &stack.host_reads {
                for node in fact_dependency::find_looked_up_nodes(workspace, &to_lookup_query(read)) {
                    let (from, to) = (end(VertexKind::Stack, &stack.key), end(VertexKind::Node, &node));
                    add(from, EdgeKind::ReadsHostData, to, &read.field, read.at.clone());
                }
            }
        }
        let ends = edges.keys().flat_map(|(from, _, to)| [from, to]).filter(|end| end.kind == VertexKind::Node);
        let names: BTreeSet<&str> = ends.map(|end| end.key.as_str()).collect();
        let host = |name: &&str| {
            let role = workspace
                .node_file(name)
                .map(|node_file| node_file.roles.first().map(str::to_owned))
                .ok()
                .flatten()
                .unwrap_or_default();
            GraphHost { key: (*name).to_owned(), role }
        };
        let hosts = names.iter().map(host).collect();
        Ok(graph.with_nodes(hosts, edges.into_values()))
    }
}

impl AffectedNode {
    /// `{node, holds: [key], reads: [{node, field}]}`.
    pub fn to_plain_value(&self, node: &str) -> PlainValue {
        let read = |(node, field): &(String, String)| {
            PlainValue::from_iter([("node", PlainValue::from(node)), ("field", PlainValue::from(field))])
        };
        PlainValue::from_iter([
            ("node", PlainValue::from(node)),
            ("holds", self.holds.iter().map(PlainValue::from).collect()),
            ("reads", self.reads.iter().map(read).collect()),
        ])
    }
}

/// The nodes as text for users.
pub fn render_nodes(nodes: &BTreeMap<String, AffectedNode>, columns: Option<usize>, paint: Paint) -> String {
    if nodes.is_empty() {
        return String::new();
    }
    let mut table = TextTable::new(["NODE", "HOLDS", "READS"]);
    for (node, touched) in nodes {
        let holds: Vec<&str> = touched.holds.iter().map(String::as_str).collect();
        let reads: Vec<String> = touched.reads.iter().map(|(node, field)| format!("{field} of {node}")).collect();
        table.row([node.clone(), holds.join(", "), reads.join(", ")]);
    }
    format!("\n{}", table.render(columns, paint))
}

fn is_same_path(a: &Path, b: &Path) -> bool {
    a == b || a.canonicalize().ok().zip(b.canonicalize().ok()).is_some_and(|(a, b)| a == b)
}

/// The deepest level at which a stack's code is searched.
const DEPTH: usize = 16;
/// Larger files are not hand-written templates.
const LARGEST: u64 = 1 << 20;

/// True if a code or variable file in `folder` calls `lookup(`; with `below`, also in its subfolders.
fn has_lookup(folder: &Path, below: bool) -> bool {
    fn walk(folder: &Path, depth: usize) -> bool {
        let Ok(entries) = std::fs::read_dir(folder) else { return false };
        entries.flatten().any(|entry| {
            let (path, name) = (entry.path(), entry.file_name());
            let name = name.to_string_lossy();
            match entry.file_type() {
                Ok(kind) if kind.is_dir() => {
                    depth > 0 && !name.starts_with('.') && name != "stacks.out" && walk(&path, depth - 1)
                }
                Ok(_) => {
                    let code = [".tf", ".jinja", ".json", ".tfvars", ".j2"].iter().any(|end| name.ends_with(end));
                    let small = || std::fs::metadata(&path).is_ok_and(|meta| meta.is_file() && meta.len() <= LARGEST);
                    code && small() && std::fs::read(&path).is_ok_and(|bytes| contains_bytes(&bytes, b"lookup("))
                }
                Err(_) => false,
            }
        })
    }
    walk(folder, if below { DEPTH } else { 0 })
}

fn contains_bytes(bytes: &[u8], word: &[u8]) -> bool {
    bytes.windows(word.len()).any(|window| window == word)
}
