//! The layers of a node, and their merge. Layers that many nodes share are merged once.

mod merge_cache;

use super::layer_keys::YamlLayerKind;
use super::layer_pattern::{PatternValues, PatternVariable};
use super::node_file::NodeFile;
use super::node_layers::{MergedNode, NodeLayers};
use super::node_roles::{NodeGroups, NodeRoles};
use super::node_system::NodeSystem;
use super::role_conflicts::{RoleConflict, find_role_conflicts};
use super::run_order::{ListedModules, ResourceTurns};
use super::workspace::Workspace;
use super::yaml_layer::{YamlLayer, collect_problems};
use merge_cache::MergeCache;
use parking_lot::Mutex;
use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use suil_base::core::{Problems, Result};
use suil_base::data::YamlValue;

/// The values that determine the layers of a node, apart from its own file.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct LayerKey {
    /// In the order of their layers.
    pub roles: NodeRoles,
    pub groups: NodeGroups,
    pub listed: Arc<ListedModules>,
    pub family: Option<String>,
    pub release: Option<String>,
}

/// The layers of all nodes with the same key.
#[derive(Debug)]
pub struct LayerSet {
    pub layer_key: LayerKey,
    /// In run order.
    pub modules: Arc<[String]>,
    resource_turns: Option<Arc<ResourceTurns>>,
    role_conflicts: Arc<[RoleConflict]>,
    steps: Vec<LayerSetStep>,
    /// The number of layers at the bottom that are the same for every node.
    shared: usize,
    /// The merged value of those layers.
    bottom: Option<YamlValue>,
    problems: Problems,
}

#[derive(Clone, Debug)]
enum LayerSetStep {
    Shared(Arc<YamlLayer>),
    OfNode(NodeLayerPattern),
    /// The node's entry in the file of `suil nodes sync`.
    Synced,
}

/// A pattern that contains `{node}`, with the other values that it was chosen for.
#[derive(Clone, Debug)]
struct NodeLayerPattern {
    /// The index of the pattern.
    number: usize,
    /// If the pattern contains `{role}`.
    role: Option<String>,
    /// If the pattern contains `{module}`.
    module: Option<String>,
}

/// The layer sets of a workspace, and the merges that they share.
#[derive(Debug, Default)]
pub struct LayerSets {
    stacks: Mutex<HashMap<LayerKey, Arc<LayerSet>>>,
    merged: Mutex<MergeCache>,
    /// The lists of modules that nodes have. Most nodes have that of their role.
    listed: Mutex<HashSet<Arc<ListedModules>>>,
}

impl LayerKey {
    pub fn new(node_file: &NodeFile, listed: Arc<ListedModules>, system: &NodeSystem) -> LayerKey {
        let roles = node_file.layer_roles.iter().map(|(role, _)| role.as_str()).collect();
        let groups = node_file.groups.clone();
        LayerKey { roles, groups, listed, family: system.family.clone(), release: system.release() }
    }

    /// The key for lookups: without OS layers, so that it does not depend on a probe.
    pub fn without_os(&self) -> LayerKey {
        LayerKey { family: None, release: None, ..self.clone() }
    }

    fn pattern_values<'a>(
        &'a self,
        node: Option<&'a str>,
        role: Option<&'a str>,
        module: Option<&'a str>,
    ) -> PatternValues<'a> {
        PatternValues {
            node,
            module,
            role,
            groups: &self.groups,
            family: self.family.as_deref(),
            release: self.release.as_deref(),
        }
    }
}

impl LayerSets {
    pub fn get(&self, workspace: &Workspace, layer_key: &LayerKey) -> Arc<LayerSet> {
        if let Some(stack) = self.stacks.lock().get(layer_key) {
            return stack.clone();
        }
        let stack = Arc::new(self.build(workspace, layer_key));
        self.stacks.lock().insert(layer_key.clone(), stack.clone());
        stack
    }

    /// Returns the list, shared with all nodes that have the same.
    pub fn share_modules(&self, listed: ListedModules) -> Arc<ListedModules> {
        let mut lists = self.listed.lock();
        if let Some(known) = lists.get(&listed) {
            return known.clone();
        }
        let listed = Arc::new(listed);
        lists.insert(listed.clone());
        listed
    }

    fn build(&self, workspace: &Workspace, layer_key: &LayerKey) -> LayerSet {
        // The layers of modules follow their first mention, so that the run order changes no value.
        let modules = workspace.graph().order(&layer_key.listed.names);
        let mut role_layers = Vec::new();
        let mut problems = Problems::new();
        for name in &modules {
            problems.extend(workspace.library().absent(name).cloned());
        }
        let mut steps: Vec<LayerSetStep> = workspace.deployment_layer().into_iter().map(LayerSetStep::Shared).collect();
        let os = layer_key.family.as_ref().zip(layer_key.release.as_ref());
        for module in modules.iter().filter_map(|name| workspace.library().get(name)) {
            let layers = collect_problems(workspace.module_layers(module, os), &mut problems).unwrap_or_default();
            steps.extend(layers.into_iter().map(LayerSetStep::Shared));
        }
        for (number, pattern) in workspace.hierarchy().patterns.iter().enumerate() {
            steps.extend((number == workspace.hierarchy().node_number()).then_some(LayerSetStep::Synced));
            let modules: Vec<Option<&str>> = match pattern.uses(PatternVariable::Module) {
                true => modules.iter().map(|module| Some(module.as_str())).collect(),
                false => vec![None],
            };
            let roles: Vec<Option<&str>> = match pattern.uses(PatternVariable::Role) {
                true => layer_key.roles.iter().map(Some).collect(),
                false => vec![None],
            };
            for (role, module) in roles.iter().flat_map(|role| modules.iter().map(|module| (*role, *module))) {
                if pattern.uses(PatternVariable::Node) {
                    let (role, module) = (role.map(str::to_owned), module.map(str::to_owned));
                    steps.push(LayerSetStep::OfNode(NodeLayerPattern { number, role, module }));
                } else if let Some(path) = pattern.path(layer_key.pattern_values(None, role, module)) {
                    let kind = match number == workspace.hierarchy().role_number() {
                        true => YamlLayerKind::Role,
                        false => YamlLayerKind::Other,
                    };
                    let layer = collect_problems(workspace.layer(&path, kind), &mut problems).flatten();
                    role_layers.extend(role.zip(layer.clone()).map(|(role, layer)| (number, role, layer)));
                    steps.extend(layer.map(LayerSetStep::Shared));
                }
            }
        }

        let shared_layers: Vec<_> = steps.iter().filter_map(LayerSetStep::as_shared).collect();
        problems.extend(shared_layers.iter().flat_map(|layer| layer.problems.iter().cloned()));
        let bottom_layers: Vec<_> = steps.iter().map_while(LayerSetStep::as_shared).collect();
        let merged = self.merged.lock().merge(&bottom_layers);
        problems.extend(merged.problems);

        // A later pattern, such as `{site}/{role}.yaml`, is more specific, and may override any role.
        let patterns = role_layers.chunk_by(|(one, ..), (other, ..)| one == other);
        let role_conflicts = patterns.flat_map(|layers| {
            find_role_conflicts(
                workspace,
                &Vec::from_iter(layers.iter().map(|(_, role, layer)| (*role, layer.clone()))),
            )
        });

        let run_order = layer_key.listed.to_run_order(workspace.graph());
        LayerSet {
            layer_key: layer_key.clone(),
            resource_turns: ResourceTurns::new(&layer_key.listed, &run_order, &shared_layers).map(Arc::new),
            role_conflicts: role_conflicts.collect(),
            modules: run_order.into(),
            shared: bottom_layers.len(),
            steps,
            bottom: merged.value,
            problems,
        }
    }
}

impl LayerSetStep {
    fn as_shared(&self) -> Option<&Arc<YamlLayer>> {
        match self {
            LayerSetStep::Shared(layer) => Some(layer),
            LayerSetStep::OfNode(_) | LayerSetStep::Synced => None,
        }
    }
}

impl LayerSet {
    /// The merged data of `node`, with lookups not resolved.
    pub fn merge(&self, workspace: &Workspace, node: &str) -> Result<MergedNode> {
        let mut problems = self.problems.clone();
        let layers = self.node_layers(workspace, node, &mut problems);
        let value = layers.merge(&mut problems);
        if problems.is_empty() { Ok(MergedNode { layers, value }) } else { Err(problems) }
    }

    /// The merged value of `node` under the top-level key `top`, with lookups not resolved. Merges nothing else.
    pub fn slice(&self, workspace: &Workspace, node: &str, top: &str) -> Result<Option<YamlValue>> {
        let mut problems = self.problems.clone();
        let value = self.node_layers(workspace, node, &mut problems).slice(top, &mut problems);
        if problems.is_empty() { Ok(value) } else { Err(problems) }
    }

    fn node_layers(&self, workspace: &Workspace, node: &str, problems: &mut Problems) -> NodeLayers {
        let steps = self.steps.iter().skip(self.shared);
        let own = steps.filter_map(|step| self.layer(workspace, node, step, problems)).collect();
        NodeLayers {
            shared: self.bottom.clone(),
            own,
            resource_turns: self.resource_turns.clone(),
            role_conflicts: self.role_conflicts.clone(),
        }
    }

    /// Every layer of `node`, lowest first.
    pub fn layers(&self, workspace: &Workspace, node: &str) -> Result<Vec<Arc<YamlLayer>>> {
        let mut problems = self.problems.clone();
        let layers = self.steps.iter().filter_map(|step| self.layer(workspace, node, step, &mut problems)).collect();
        if problems.is_empty() { Ok(layers) } else { Err(problems) }
    }

    fn layer(
        &self,
        workspace: &Workspace,
        node: &str,
        step: &LayerSetStep,
        problems: &mut Problems,
    ) -> Option<Arc<YamlLayer>> {
        match step {
            LayerSetStep::Shared(layer) => Some(layer.clone()),
            LayerSetStep::Synced => {
                let layer = workspace.synced_layer(node)?;
                problems.extend(layer.problems.iter().cloned());
                Some(layer.clone())
            }
            LayerSetStep::OfNode(NodeLayerPattern { number, role, module }) => {
                let pattern = workspace.hierarchy().patterns.get(*number)?;
                let values = self.layer_key.pattern_values(Some(node), role.as_deref(), module.as_deref());
                let path = pattern.path(values)?;
                let kind = match *number == workspace.hierarchy().node_number() {
                    true => YamlLayerKind::Node,
                    false => YamlLayerKind::Other,
                };
                let layer = collect_problems(workspace.layer(&path, kind), problems).flatten()?;
                problems.extend(layer.problems.iter().cloned());
                Some(layer)
            }
        }
    }
}
