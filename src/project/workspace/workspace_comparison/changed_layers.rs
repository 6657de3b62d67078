//! Finds changed layers of nodes, and the nodes that read their outputs.

use super::WorkspaceVersion;
use crate::project::stacks::stack_tree::{self, ChangedPathsArgs, StackTreeArgs};
use crate::project::stacks::{layer_options, layer_run, workspace_lookup};
use crate::project::workspace::loaded_workspace::LoadedWorkspace;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use suil_base::core::{PlainValue, Problem, Problems, file_tree::FileTree};
use suil_base::git::GitRepository;
use suil_hosts::catalogue::{
    FactDependency, NodeEntry, NodeSelection, entry_impact::ComparedCatalogues, fact_dependency,
};
use suil_hosts::plan::ModuleSet;
use suil_hosts::plan::node_impact::{LayerChange, LayerImpact, LayerRead};
use suil_terraform::graph;
use suil_terraform::layer::{
    RenderContext, TreeOptions,
    compare::{LayerComparison, LayerDiff},
};

/// The layers whose rendered code differs, and the nodes whose data reads their outputs.
#[derive(Default)]
pub struct ChangedLayers {
    /// By node, each with the module to which it belongs.
    layers: BTreeMap<String, Vec<(String, LayerImpact)>>,
    /// By node, each with the module that uses the value.
    reads: BTreeMap<String, BTreeSet<(String, LayerRead)>>,
}

/// A layer that is assigned to a node.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct NodeLayer {
    /// The root of the layered tree.
    pub root: PathBuf,
    pub node: String,
    pub module: String,
    /// `<stack>/<layer>`, or the key of a stack.
    pub layer: String,
    /// True if it is an entry of `stacks`.
    pub is_key: bool,
}

impl NodeLayer {
    /// The layers in the config of a module of `node`, in the workspace at `workspace`.
    pub fn list(workspace: &Path, node: &str, module: &str, config: &PlainValue) -> Vec<NodeLayer> {
        let root = workspace.join(config.get("root").and_then(PlainValue::as_str).unwrap_or("infra"));
        let mut layers = Vec::new();
        for (field, is_key) in [("layers", false), ("stacks", true)] {
            let names = config.get_list(field);
            for name in names.iter().filter_map(PlainValue::as_str) {
                layers.push(NodeLayer {
                    root: root.clone(),
                    node: node.into(),
                    module: module.into(),
                    layer: name.into(),
                    is_key,
                });
            }
        }
        layers
    }

    /// The key of the layer in the graph of a tree with the stacks folder `stacks`.
    pub fn key(&self, stacks: &Path) -> String {
        if self.is_key {
            return self.layer.clone();
        }
        let (stack, layer) = self.layer.split_once('/').unwrap_or_default();
        graph::stack_key::format_key(&format!("{}/{stack}", stacks.display()), layer)
    }

    /// The prefix of the layer's outputs in the facts of its node.
    pub fn output_prefix(&self) -> String {
        format!("{}.{}.", self.module, self.layer)
    }

    /// True if a fact of `node` is an output of the layer.
    pub fn has_output(&self, node: &str, field: &str) -> bool {
        self.node == node && field.starts_with(&self.output_prefix())
    }
}

impl ChangedLayers {
    /// Compares every layer that is assigned to a node in either version.
    ///
    /// # Errors
    /// A setting in the environment is invalid. A layer that cannot be compared is not an error, and counts as changed.
    pub fn compare(
        loaded: &LoadedWorkspace,
        before: WorkspaceVersion,
        after: WorkspaceVersion,
    ) -> Result<ChangedLayers, Problems> {
        let modules = |version: WorkspaceVersion| version.modules.list_layer_modules().clone();
        let names: BTreeSet<String> = modules(before).union(&modules(after)).cloned().collect();
        let mut holders: BTreeSet<String> =
            fact_dependency::find_nodes_with_modules(after.workspace, &names).into_iter().collect();
        holders.extend(fact_dependency::find_nodes_with_modules(before.workspace, &names));
        if holders.is_empty() {
            return Ok(ChangedLayers::default());
        }
        // Problems of selected nodes are reported elsewhere.
        let selection = NodeSelection::names(holders.iter().map(String::as_str));
        let Ok(entries) = ComparedCatalogues::build(before.workspace, after.workspace, &selection) else {
            return Ok(ChangedLayers::default());
        };
        let side = |entries: &[NodeEntry], version: WorkspaceVersion| {
            let of = |entry: &NodeEntry| find_node_layers(loaded.workspace.root(), version.modules, entry, &names);
            entries.iter().flat_map(of).collect::<BTreeSet<NodeLayer>>()
        };
        let (had, has) = (side(&entries.before.entries, before), side(&entries.after.entries, after));
        let mut held = ChangedLayers::default();
        let all: BTreeSet<&NodeLayer> = had.union(&has).collect();
        let roots: BTreeSet<&PathBuf> = all.iter().map(|holding| &holding.root).collect();
        for root in roots {
            let of_root = all.iter().copied().filter(|holding| holding.root == *root);
            let (stacks, layers): (Vec<&NodeLayer>, Vec<&NodeLayer>) = of_root.partition(|holding| holding.is_key);
            held.compare_tree(loaded, [before, after], root, &layers)?;
            held.compare_stacks(loaded, [before, after], root, &stacks);
        }
        held.add_readers(
            &fact_dependency::find_fact_dependencies(after.workspace, &NodeSelection::default(), &names)?,
            &has,
        );
        Ok(held)
    }

    /// Compares the layers of one tree.
    fn compare_tree(
        &mut self,
        loaded: &LoadedWorkspace,
        versions: [WorkspaceVersion; 2],
        root: &Path,
        all: &[&NodeLayer],
    ) -> Result<(), Problems> {
        let options = layer_options::read(false)?;
        let path = |holding: &&NodeLayer| {
            let (stack, layer) = holding.layer.split_once('/').unwrap_or_default();
            root.join(&options.stacks).join(stack).join(&options.layers).join(layer)
        };
        let paths: Vec<PathBuf> = all.iter().map(path).collect();
        let [before, after] = versions.map(|version| open_tree_version(loaded, version, root, &options));
        let (before, after) = match (before, after) {
            (Ok(before), Ok(after)) => (before, after),
            (Err(problems), _) | (_, Err(problems)) => {
                all.iter().for_each(|holding| self.add(holding, to_unknown_change(&problems)));
                return Ok(());
            }
        };
        let revision = versions[0].name.unwrap_or_default().to_owned();
        let both = LayerComparison { revision, before, after, mask: loaded.mask.clone() };
        for (holding, compared) in all.iter().zip(both.compare(&paths)) {
            match compared {
                Ok(LayerDiff { before: false, after: false, .. }) => {}
                Ok(LayerDiff { before: false, .. }) => self.add(holding, LayerChange::Added),
                Ok(LayerDiff { after: false, .. }) => self.add(holding, LayerChange::Removed),
                Ok(LayerDiff { files, .. }) if files.is_empty() => {}
                Ok(LayerDiff { files, .. }) => {
                    let names = files.iter().map(|file| file.path.display().to_string());
                    self.add(holding, LayerChange::Changed(names.collect()));
                }
                Err(problems) => self.add(holding, to_unknown_change(&problems)),
            }
        }
        Ok(())
    }

    /// Plain stacks have no rendered code, so the rules of `suil infra affected` decide.
    fn compare_stacks(
        &mut self,
        loaded: &LoadedWorkspace,
        [before, after]: [WorkspaceVersion; 2],
        root: &Path,
        all: &[&NodeLayer],
    ) {
        if all.is_empty() {
            return;
        }

        let since = ChangedPathsArgs { base: before.commit.map(str::to_owned), changed_from: None };
        let opened = match after.commit {
            None => stack_tree::open(
                &StackTreeArgs { repo_root: Some(root.to_owned()), repo: None },
                Some(&since),
                &loaded.context,
            ),
            Some(_) => Err(Problem::new("a stack can only be compared with the working tree").into()),
        };
        let (tree, changes) = match opened {
            Ok(opened) => opened,
            Err(problems) => return all.iter().for_each(|holding| self.add(holding, to_unknown_change(&problems))),
        };

        let query = graph::AffectedQuery {
            changed: changes.as_ref().map(|changes| changes.paths()).unwrap_or_default(),
            requested: Vec::new(),
        };
        for affected in graph::find_affected_with(&tree.graph, &query, &Default::default()).affected {
            let Some(holding) = all.iter().find(|holding| holding.layer == affected.key) else { continue };
            self.add(holding, LayerChange::Changed(vec![graph::stack_key::split_key(&affected.key).0.to_owned()]));
        }
    }

    fn add(&mut self, holding: &NodeLayer, change: LayerChange) {
        let impact = LayerImpact { layer: holding.layer.clone(), change };
        self.layers.entry(holding.node.clone()).or_default().push((holding.module.clone(), impact));
    }

    /// Follows the outputs: a node that reads one may have layers itself, which other nodes read.
    fn add_readers(&mut self, needs: &[FactDependency], has: &BTreeSet<NodeLayer>) {
        let mut moved: BTreeSet<(String, String)> = BTreeSet::new();
        for (node, layers) in &self.layers {
            moved.extend(layers.iter().map(|(module, impact)| (node.clone(), format!("{module}.{}.", impact.layer))));
        }
        loop {
            let reads = |need: &&FactDependency| {
                moved.iter().any(|(node, layer)| *node == need.provider && need.field.starts_with(layer.as_str()))
            };
            let found: Vec<&FactDependency> = needs.iter().filter(reads).collect();
            let known = moved.len();
            for need in found {
                let read = LayerRead { node: need.provider.clone(), field: need.field.clone() };
                self.reads.entry(need.reader.clone()).or_default().insert((need.key.clone(), read));
                let own = has.iter().filter(|holding| holding.node == need.reader);
                moved.extend(own.map(|own| (own.node.clone(), own.output_prefix())));
            }
            if moved.len() == known {
                return;
            }
        }
    }

    /// True if a layer of the node has changed, or its data reads one that has.
    pub fn affects(&self, node: &str) -> bool {
        self.layers.contains_key(node) || self.reads.contains_key(node)
    }

    /// The changed layers of a node, for the selected modules.
    pub fn layers(&self, node: &str, only: &dyn Fn(&str) -> bool) -> Vec<LayerImpact> {
        let layers = self.layers.get(node).into_iter().flatten();
        layers.filter(|(module, _)| only(module)).map(|(_, impact)| impact.clone()).collect()
    }

    /// The values that a node's data reads from changed layers, for the selected modules.
    pub fn reads(&self, node: &str, only: &dyn Fn(&str) -> bool) -> Vec<LayerRead> {
        let reads = self.reads.get(node).into_iter().flatten().filter(|(module, _)| only(module));
        reads.map(|(_, read)| read.clone()).collect::<BTreeSet<LayerRead>>().into_iter().collect()
    }
}

/// The layers of a node. An invalid config has no layers, and is reported elsewhere.
pub fn find_node_layers(
    root: &Path,
    modules: &ModuleSet,
    entry: &NodeEntry,
    names: &BTreeSet<String>,
) -> Vec<NodeLayer> {
    let own = entry.modules.iter().filter(|name| names.contains(*name));
    let configs =
        own.filter_map(|name| Some((name, ModuleSet::build_hidden_config(entry, modules.get(name)?, "").ok()?.public)));
    configs.flat_map(|(module, config)| NodeLayer::list(root, &entry.name, module, &config)).collect()
}

/// The tree at `root` in a version, with its host data.
fn open_tree_version(
    loaded: &LoadedWorkspace,
    version: WorkspaceVersion,
    root: &Path,
    options: &TreeOptions,
) -> Result<Arc<RenderContext>, Problems> {
    let mut render_context =
        Arc::new(layer_run::begin(&loaded.context, root, options.clone(), &loaded.mask)?.lenient());
    if let Some(commit) = version.commit {
        let folders = [&options.environments, &options.stacks].map(|folder| format!("{}/", folder.display()));
        let revision = GitRepository::find(root)?.with_folders(folders.to_vec()).revision(commit)?;
        let mut past = render_context.of_revision(Arc::new(revision));
        let data: Arc<dyn FileTree> = Arc::new(GitRepository::find(loaded.workspace.root())?.revision(commit)?);
        past.hosts =
            Some(workspace_lookup::new_workspace_lookup(loaded.workspace.root(), root, &loaded.mask, Some(data)));
        render_context = Arc::new(past);
    }
    Ok(render_context)
}

fn to_unknown_change(problems: &Problems) -> LayerChange {
    LayerChange::Unknown(problems.first().map(|problem| problem.what.clone()).unwrap_or_default())
}
