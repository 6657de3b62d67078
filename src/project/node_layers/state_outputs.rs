//! Reads the outputs that lookups need from the states of their layers, if no plan of the run has them.
//!
//! suil plans nothing for that, runs no hook, and does not log in to the node that has the layer.

use super::held_stack::HeldStack;
use super::layer_facts::{self, LayerOutputs};
use super::layer_tree::LayerTree;
use crate::project::CliContext;
use crate::project::stacks::{host_reads::to_lookup_query, layer_options, layer_run, stack_tree, workspace_lookup};
use crate::project::workspace::workspace_comparison::NodeLayer;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use suil_base::core::{Mask, PlainValue, Problem, Result, parallel_map::parallel_map};
use suil_base::data::LookupQuery;
use suil_hosts::catalogue::{Catalogue, FactSource, ModuleFacts, NodeSelection, Workspace};
use suil_hosts::plan::ModuleSet;
use suil_hosts::run::HostRunContext;
use suil_hosts::run::record::facts_folder::FactsFolder;
use suil_terraform::graph::Graph;
use suil_terraform::layer::RenderContext;

/// The layers whose states a run must read, by their tree and the program of their node.
#[derive(Default)]
pub struct WantedLayers(BTreeMap<(PathBuf, Option<String>), FieldsByLayer>);

/// The paths that lookups read in each layer.
type FieldsByLayer = BTreeMap<NodeLayer, Vec<String>>;

/// The lookups in the templates of the layer with this key, as far as they decide which facts are read.
pub fn list_template_lookups(graph: &Graph, key: &str) -> Vec<Arc<LookupQuery>> {
    let reads = graph.stacks.iter().filter(|stack| stack.key == key).flat_map(|stack| &stack.host_reads);
    reads.map(to_lookup_query).map(Arc::new).collect()
}

/// Reads outputs into the facts of a run.
pub struct OutputReader<'a> {
    pub workspace: &'a Workspace,
    pub modules: &'a ModuleSet,
    pub mask: &'a Mask,
    pub cli_context: &'a CliContext,
}

impl<'a> OutputReader<'a> {
    pub fn for_run(run: &'a HostRunContext, cli_context: &'a CliContext) -> OutputReader<'a> {
        OutputReader { workspace: &run.workspace, modules: &run.modules, mask: run.vault.mask(), cli_context }
    }

    /// The layers of those `facts` that are outputs, and that the run has not tried to read. An output that belongs to
    /// no layer of its node has no value.
    pub fn find_wanted_layers(&self, facts: &[FactSource]) -> WantedLayers {
        let store = self.workspace.facts();
        let mut by_module: BTreeMap<(&str, &str), BTreeSet<&str>> = BTreeMap::new();
        for fact in facts.iter().filter(|fact| fact.is_of_layers && fact.is_awaited(store)) {
            by_module.entry((&fact.node, fact.module())).or_default().insert(&fact.field);
        }
        let mut wanted = WantedLayers::default();
        for ((node, module), fields) in by_module {
            let config = match self.build_layer_config(node, module) {
                Ok(config) => config,
                Err(problems) => {
                    fields.iter().for_each(|field| store.add_failure(node, field, &problems));
                    continue;
                }
            };
            let tool = config.get("tool").and_then(PlainValue::as_str).map(str::to_owned);
            let layers = NodeLayer::list(self.workspace.root(), node, module, &config);
            for field in fields {
                let holders = layers.iter().filter(|layer| layer.has_output(node, &format!("{field}.")));
                match holders.max_by_key(|layer| layer.layer.len()) {
                    Some(layer) => {
                        let of_tree = wanted.0.entry((layer.root.clone(), tool.clone())).or_default();
                        of_tree.entry(layer.clone()).or_default().push(field.to_owned());
                    }
                    None if field.split('.').nth(1).is_none_or(|key| key == "layers") => {
                        store.add_failure(node, field, &[Problem::new("only a plan of its node reads it")]);
                    }
                    None => store.add_facts(node, field, ModuleFacts::default()),
                }
            }
        }
        wanted
    }

    pub(super) fn build_layer_config(&self, node: &str, module: &str) -> Result<PlainValue> {
        let catalogue = Catalogue::build(self.workspace, &NodeSelection::names([node]))?;
        let found = catalogue.entries.first().zip(self.modules.get(module));
        let config = found.map(|(entry, module)| ModuleSet::build_hidden_config(entry, module, "")).transpose()?;
        let unknown = || Problem::new(format!("the layers of node `{node}` depend on facts that are not known")).into();
        config.filter(|config| config.is_complete).map(|config| config.public).ok_or_else(unknown)
    }

    /// The lookups in the templates of these layers. The problems of a tree are reported when its states are read.
    pub fn list_lookups_of_layers(&self, wanted: &WantedLayers) -> Vec<Arc<LookupQuery>> {
        let list = |root: &Path, layers: &FieldsByLayer| -> Result<Vec<_>> {
            let place = stack_tree::StackTreeArgs { repo_root: Some(root.to_owned()), repo: None };
            let (stacks, (tree, _)) =
                (layer_options::read(false)?.stacks, stack_tree::open(&place, None, self.cli_context)?);
            Ok(layers.keys().flat_map(|layer| list_template_lookups(&tree.graph, &layer.key(&stacks))).collect())
        };
        wanted.0.iter().flat_map(|((root, _), layers)| list(root, layers).unwrap_or_default()).collect()
    }

    /// Reads the outputs of these layers, and stores them.
    pub fn read_states(&self, wanted: &WantedLayers) {
        let store = self.workspace.facts();
        for ((root, tool), layers) in &wanted.0 {
            for ((layer, fields), outputs) in
                layers.iter().zip(self.read_tree(root, tool.as_deref(), &Vec::from_iter(layers.keys())))
            {
                match outputs.and_then(|outputs| self.store_outputs(layer, outputs)) {
                    Ok(facts) => fields.iter().for_each(|field| store.add_facts(&layer.node, field, facts.clone())),
                    Err(problems) => fields.iter().for_each(|field| store.add_failure(&layer.node, field, &problems)),
                }
            }
        }
    }

    /// The outputs of these layers and stacks of one tree, in their order.
    pub(super) fn read_tree(
        &self,
        root: &Path,
        tool: Option<&str>,
        layers: &[&NodeLayer],
    ) -> Vec<Result<LayerOutputs>> {
        let (workspace, states) = (self.workspace.root(), self.open_states(root, tool));
        // Only a plain stack needs a scan of the tree.
        let scanned = OnceLock::new();

        let read = |named: &&NodeLayer| -> Result<LayerOutputs> {
            let states = states.as_ref().map_err(Clone::clone)?;
            let held = HeldStack::find(workspace, named, &states.options)?;

            let json = match &held.layer {
                Some(layer) => states.read_outputs(layer)?.to_json_line().into_bytes(),
                None => {
                    let open =
                        || LayerTree::open(&held.root, &workspace.join(".suil/held"), self.mask, self.cli_context);
                    let tree = scanned.get_or_init(open).as_ref().map_err(Clone::clone)?;
                    let stack = tree.find_stack(&named.layer, &held, tool)?;
                    tree.context
                        .with_session(&stack, |session| session.render().and_then(|()| session.read_outputs()))?
                }
            };

            let invalid = || Problem::new(format!("the outputs of layer `{}` are not valid", named.layer)).into();
            layer_facts::read_outputs(&json, self.mask).ok_or_else(invalid)
        };
        parallel_map(layers, read)
    }

    fn open_states(&self, root: &Path, tool: Option<&str>) -> Result<Arc<RenderContext>> {
        layer_run::check_terraform_variables()?;
        let (root, mask) = (root.canonicalize().map_err(|e| Problem::io("find", root, &e))?, self.mask);
        let mut tree = layer_run::begin(self.cli_context, &root, layer_options::read(false)?, mask)?;
        tree.options.terraform = tool.map_or(tree.options.terraform, str::to_owned);
        tree.hosts =
            Some(workspace_lookup::new_run_lookup(self.workspace.root(), &root, mask, self.workspace.facts(), false));
        Ok(Arc::new(tree))
    }

    /// Writes the outputs to `facts/`, and returns them as the facts of their module.
    ///
    /// # Errors
    /// The state has no outputs, but `facts/` has some: it may be a local file that only another clone has.
    fn store_outputs(
        &self,
        layer: &NodeLayer,
        LayerOutputs { values, sensitive, secrets }: LayerOutputs,
    ) -> Result<ModuleFacts> {
        let NodeLayer { node, module, layer: name, .. } = layer;
        let has_any = |outputs: &PlainValue| outputs.as_map().is_some_and(|map| !map.is_empty());
        let values = self.mask.apply_to_plain_value(&values);
        if has_any(&values) {
            // The run has them in memory, so a workspace that cannot be written does not matter.
            let _ = FactsFolder::new(self.workspace.root(), node).write_outputs(
                module,
                name,
                values.clone(),
                sensitive.clone(),
            );
        } else if let Some(stored) = self.workspace.facts().read_stored(node, module)?
            && stored.values.get(name).is_some_and(has_any)
        {
            let problem = Problem::new(format!("the state of layer `{name}` has no outputs, or is missing here"));
            return Err(problem.note(format!("if it was destroyed, `suil facts --node {node}` records that")).into());
        }
        self.workspace.facts().set_sensitive_outputs(node, name, secrets);
        let state = PlainValue::from_iter([("sensitive", PlainValue::from(sensitive))]);
        let states = PlainValue::from_iter([(name.as_str(), state)]);
        let values = PlainValue::from_iter([(name.as_str(), values), ("layers", states)]);
        Ok(ModuleFacts { values, ..ModuleFacts::default() })
    }
}
