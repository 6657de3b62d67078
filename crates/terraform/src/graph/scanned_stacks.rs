//! The stacks of a tree during a scan: those with and without layers, and removed ones.

use super::instances::{self, ResolvedStack};
use super::layer_scan::{self, LayerTree, ScannedLayer};
use super::scanned_tree::{ScanFindings, ScannedTree};
use super::stack_folders::{self, StackFolder};
use super::state_location::{self, StateLocation};
use super::terraform_folder::{TerraformFolder, display_folder};
use super::visible_settings::select_visible_settings;
use super::{Stack, StateBackend, TreePlace, stack_key};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use suil_base::core::Result;

pub struct ScannedStacks {
    /// The stacks without layers, then one for each layer, then removed ones.
    pub all: Vec<ResolvedStack>,
    /// The number of stacks without layers.
    pub plain: usize,
    /// The states, by the keys of their stacks.
    pub states: HashMap<String, StateLocation>,
    /// The folders of the stacks without layers.
    folders: BTreeMap<String, StackFolder>,
    layers: Vec<ScannedLayer>,
}

impl ScannedStacks {
    /// Finds all stacks, and renders the layers.
    pub fn find(tree: &ScannedTree, layers: &LayerTree, found: &mut ScanFindings) -> Result<ScannedStacks> {
        let layered = layer_scan::find_layered_stacks(tree.listing, &layers.context.options);
        if !layered.is_empty() {
            // Without these settings no layer can be rendered, and the dependencies are not known.
            layers.context.sources.settings()?;
        }
        let folders = stack_folders::find_stack_folders(tree, &layered, found);
        let layers = layer_scan::scan_layers(tree, layers, &layered, found);
        let mut all: Vec<ResolvedStack> = Vec::new();
        for folder in folders.values() {
            found.warnings.extend(folder.code.warnings.iter().cloned());
            let stacks = instances::resolve_stacks(tree, folder, found);
            found
                .discovery
                .without_workspace
                .extend(stacks.iter().filter(|stack| lacks_workspace(folder, stack)).map(|stack| stack.key.clone()));
            all.extend(stacks);
        }
        let plain = all.len();
        for layer in &layers {
            found.warnings.extend(layer.code.warnings.iter().cloned());
            all.push(layer.resolved.clone());
        }
        let mut stacks = ScannedStacks { all, plain, states: HashMap::new(), folders, layers };
        stacks.states = stacks.locate_states(tree);
        stacks.add_removed(tree);
        Ok(stacks)
    }

    /// The folder in which the code of each stack runs, and that code. Removed stacks, which are last, have none.
    pub fn list_code(&self) -> Vec<(&str, &TerraformFolder)> {
        let plain = self.all.iter().take(self.plain).filter_map(|stack| self.folders.get(&stack.path));
        let layers = self.layers.iter().map(|layer| (layer.output.as_str(), &layer.code));
        plain.map(|folder| (folder.path.as_str(), &folder.code)).chain(layers).collect()
    }

    /// The stacks whose states the templates of a layer read, with the places in the templates, by the layer's key.
    pub fn template_reads(&self) -> HashMap<&str, &BTreeMap<String, Option<TreePlace>>> {
        self.layers.iter().map(|layer| (layer.resolved.key.as_str(), &layer.reads)).collect()
    }

    /// Builds the vertices of the graph, without the files that the code reads elsewhere.
    pub fn build_stacks(&self, tree: &ScannedTree) -> Vec<Stack> {
        let owners: BTreeSet<&str> = self.folders.keys().map(String::as_str).collect();
        let build = |stack: &ResolvedStack| build_stack(tree, stack, self.states.get(&stack.key), &owners);
        let mut stacks: Vec<Stack> = self.all.iter().map(build).collect();
        for (stack, layer) in stacks.iter_mut().skip(self.plain).zip(&self.layers) {
            stack.layer = Some(layer.path.clone());
            stack.watch_globs = layer.globs.iter().cloned().collect();
            stack.host_reads = layer.host_reads.clone();
            let watched: BTreeSet<String> = stack.watch_paths.drain(..).chain(layer.watch.iter().cloned()).collect();
            stack.watch_paths = watched.into_iter().collect();
        }
        stacks
    }

    fn locate_states(&self, tree: &ScannedTree) -> HashMap<String, StateLocation> {
        let mut states = HashMap::new();
        for (number, (stack, (folder, _))) in self.all.iter().zip(self.list_code()).enumerate() {
            let Some((kind, settings)) = &stack.backend else { continue };
            // The kinds of backends that make a folder a stack do not matter for layers, which are always stacks.
            if kind != "s3" && !tree.root.every_backend && number < self.plain {
                continue;
            }
            if let Ok(state) = state_location::locate_state(kind, settings, &stack.workspace, folder) {
                states.insert(stack.key.clone(), state);
            }
        }
        states
    }

    /// Adds the requested removed stacks, each with its state and without code, so that edges can lead to them.
    fn add_removed(&mut self, tree: &ScannedTree) {
        for (key, state) in &tree.removed {
            if !self.all.iter().any(|stack| stack.key == *key) {
                let (path, instance) = stack_key::split_key(key);
                let (path, instance) = (path.to_owned(), instance.to_owned());
                self.all.push(ResolvedStack { key: key.clone(), path, instance, ..ResolvedStack::default() });
                self.states.insert(key.clone(), state.clone());
            }
        }
    }
}

/// True if the code of a stack is written for workspaces, and its configuration says nothing about them.
fn lacks_workspace(folder: &StackFolder, stack: &ResolvedStack) -> bool {
    let Some((kind, settings)) = &stack.backend else { return false };
    let is_configured =
        folder.own.workspace.is_some() || !stack.instance.is_empty() || stack.config.env.contains_key("TF_WORKSPACE");
    let has_sign = folder.code.uses_workspace || settings.contains_key("workspace_key_prefix");
    has_sign && !is_configured && !matches!(kind.as_str(), "cloud" | "remote")
}

/// `owners` are the folders of the stacks without layers.
fn build_stack(
    tree: &ScannedTree,
    stack: &ResolvedStack,
    state: Option<&StateLocation>,
    owners: &BTreeSet<&str>,
) -> Stack {
    let backend = stack.backend.as_ref();
    // A file belongs to the deepest stack that contains it. Files that do not belong to this stack are watched.
    let owner = |path: &str| {
        let folders = stack_key::ancestors(stack_key::parent_folder(path)).chain([""]);
        folders.into_iter().find(|folder| owners.contains(folder)).map(str::to_owned)
    };
    let watched = stack.reads.iter().filter(|path| owner(path).as_deref() != Some(stack.path.as_str()));
    Stack {
        key: stack.key.clone(),
        path: display_folder(&stack.path).to_owned(),
        instance: stack.instance.clone(),
        workspace: stack.workspace.clone(),
        repo: tree.repo.to_owned(),
        backend: backend.map(|(kind, settings)| StateBackend {
            kind: kind.clone(),
            settings: select_visible_settings(kind, settings),
        }),
        state: state.map(StateLocation::uri),
        environment: stack.environment.clone(),
        tool: stack.tool.clone(),
        tool_version: stack.tool_version.clone(),
        plan_output: stack.plan_output.clone(),
        config: stack.config.clone(),
        external: false,
        watch_paths: watched.cloned().collect(),
        layer: None,
        unmapped: stack.unmapped,
        prevent_destroy: stack.prevent_destroy,
        watch_globs: Vec::new(),
        host_reads: Vec::new(),
    }
}
