//! Finds the inputs of a layer and its references to others, without starting a program.

use super::layer_resolver::{LayerResolver, ResolverNotes};
use super::remote_state::LayerChain;
use super::render_layer::{BuiltLayer, build_with_resolver};
use super::{RenderContext, StackLayer};
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use suil_base::core::Result;
use suil_base::template::layer_template::{JinjaAnswer, JinjaResolver, LayerReference, NodeLookup};

/// The inputs of a layer. Values that its templates would read from states and hosts are unknown here.
#[derive(Debug)]
pub struct LayerInspection {
    pub built: Result<BuiltLayer>,
    pub seen: TemplateDependencies,
}

/// The data that the templates of a layer read, as far as they could be rendered.
#[derive(Clone, Debug, Default)]
pub struct TemplateDependencies {
    /// The files, with symlinks resolved.
    pub files: BTreeSet<PathBuf>,
    /// Layers whose variable files they read, by folder.
    pub variables: BTreeMap<PathBuf, StackLayer>,
    /// Layers whose states they read, by folder, with the names of the outputs and resources.
    pub states: BTreeMap<PathBuf, BTreeSet<String>>,
    /// The lookups of host data, each once.
    pub lookups: Vec<NodeLookup>,
}

/// Inspects a layer.
pub fn inspect_layer(context: &Arc<RenderContext>, layer: &StackLayer) -> LayerInspection {
    let notes: Arc<ResolverNotes> = Arc::default();
    let asked = LayerResolver {
        context: Arc::clone(context),
        layer: layer.clone(),
        chain: LayerChain::new(layer),
        notes: Arc::clone(&notes),
    };
    let recorder = Arc::new(DependencyRecorder { asked, seen: Mutex::default() });
    let built = build_with_resolver(context, layer, recorder.clone(), &notes);
    let seen = recorder.seen.lock().clone();
    LayerInspection { built, seen }
}

/// Answers lookups from the tree, and records all lookups.
struct DependencyRecorder {
    asked: LayerResolver,
    seen: Mutex<TemplateDependencies>,
}

impl DependencyRecorder {
    fn note(&self, note: impl FnOnce(&mut TemplateDependencies)) {
        note(&mut self.seen.lock());
    }

    fn state(&self, name: &str, target: &LayerReference) -> Result<JinjaAnswer, String> {
        let other = self.asked.resolve_layer(target)?;
        self.note(|seen| {
            seen.states.entry(other.path).or_default().insert(name.to_owned());
        });
        Ok(JinjaAnswer::Unknown)
    }
}

impl JinjaResolver for DependencyRecorder {
    fn file(&self, path: &str) -> Result<String, String> {
        let full = self.asked.layer.path.join(path);
        let real = self.asked.context.sources.real_path(&full).unwrap_or(full);
        self.note(|seen| {
            seen.files.insert(real);
        });
        self.asked.file(path)
    }

    fn variable(&self, name: &str, target: &LayerReference) -> Result<JinjaAnswer, String> {
        let other = self.asked.resolve_layer(target)?;
        self.note(|seen| {
            seen.variables.insert(other.path.clone(), other);
        });
        self.asked.variable(name, target)
    }

    fn output(&self, name: &str, target: &LayerReference) -> Result<JinjaAnswer, String> {
        self.state(name, target)
    }

    fn resource(&self, address: &str, target: &LayerReference) -> Result<JinjaAnswer, String> {
        self.state(address, target)
    }

    fn lookup(&self, asked: &NodeLookup) -> Result<JinjaAnswer, String> {
        self.note(|seen| {
            if !seen.lookups.contains(asked) {
                seen.lookups.push(asked.clone());
            }
        });
        Ok(JinjaAnswer::Unknown)
    }
}

/// A path as in a graph: relative to the root, with `/` between names.
pub fn to_tree_path(root: &Path, path: &Path) -> Option<String> {
    path.strip_prefix(root).ok()?.to_str().map(str::to_owned)
}
