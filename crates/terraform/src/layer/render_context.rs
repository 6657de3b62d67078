//! The settings and caches that all layers of a run share.

use super::envelope_opener::EnvelopeOpener;
use super::layer_variables::LayerVariables;
use super::remote_state::{LayerChain, RemoteStateReader, StateCache, StateReadError};
use super::source_tree::{SourceEntryKind, SourceTree};
use super::{LayerSettingsReader, NodeLookupSource, StackLayer, TreeOptions};
use crate::layer::envelope::EnvelopeKeys;
use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use suil_base::core::{JsonValue, Mask, Problem, Problems, Result, file_tree::FileTree};

/// Variables, and whether they contained an envelope.
type OpenedVariables = (Arc<LayerVariables>, bool);

/// A run for the tree at one root, shared by threads.
pub struct RenderContext {
    pub options: TreeOptions,
    pub sources: SourceTree,
    pub secrets: EnvelopeOpener,
    pub(super) states: Arc<StateCache>,
    /// For a run of a revision, the run of the working tree: states do not belong to a revision.
    pub(super) present: Option<Arc<RenderContext>>,
    /// False if states must not be read.
    pub(super) reads: bool,
    /// Answers `lookup()`; `None` without host data.
    pub hosts: Option<Arc<dyn NodeLookupSource>>,
    /// False if `lookup()` may lack nodes whose facts were never read, because the result is only compared or checked.
    pub(super) needs_all_nodes: bool,
    /// Reads the settings for Terraform in the configuration of layers.
    pub settings: LayerSettingsReader,
    /// True if suil starts Terraform in the folders that it renders.
    pub is_for_terraform: bool,
    root: PathBuf,
    environments: OnceLock<Result<(Arc<JsonValue>, bool)>>,
    plain: Mutex<HashMap<PathBuf, Result<OpenedVariables>>>,
}

impl RenderContext {
    /// Begins a run at `root`. Values that `keys` decrypt are added to `mask`.
    pub fn new(root: &Path, options: TreeOptions, keys: EnvelopeKeys, mask: Mask) -> RenderContext {
        RenderContext::from_sources(
            SourceTree::new(root, None, options.outside),
            options,
            EnvelopeOpener::new(keys, mask),
        )
    }

    /// A run for a revision of the same tree, with the same keys. Envelopes without a key stay encrypted. The current
    /// states of layers are used, and are read once for both runs.
    pub fn of_revision(self: &Arc<RenderContext>, revision: Arc<dyn FileTree>) -> RenderContext {
        let hosts = self.hosts.as_ref().map(|hosts| hosts.of_revision(revision.clone()));
        let context = RenderContext::from_sources(
            SourceTree::new(&self.root, Some(revision), false),
            self.options.clone(),
            self.secrets.lenient(),
        );
        RenderContext {
            hosts,
            states: Arc::clone(&self.states),
            present: Some(Arc::clone(self)),
            reads: self.reads,
            needs_all_nodes: false,
            settings: self.settings.clone(),
            ..context
        }
    }

    /// The same run, in which envelopes without a key stay encrypted, and lookups may lack facts.
    #[must_use]
    pub fn lenient(self) -> RenderContext {
        let secrets = self.secrets.lenient();
        RenderContext { secrets, needs_all_nodes: false, ..self }
    }

    /// The same run, in which an envelope without a key is a problem.
    #[must_use]
    pub fn strict(self) -> RenderContext {
        let secrets = self.secrets.strict();
        RenderContext { secrets, needs_all_nodes: true, ..self }
    }

    /// The same run, in which templates that read states fail, so that no program is started.
    #[must_use]
    pub fn without_states(self) -> RenderContext {
        RenderContext { reads: false, ..self }
    }

    fn from_sources(sources: SourceTree, options: TreeOptions, secrets: EnvelopeOpener) -> RenderContext {
        RenderContext {
            root: sources.root().to_owned(),
            sources,
            secrets,
            states: Arc::default(),
            present: None,
            reads: true,
            is_for_terraform: false,
            hosts: None,
            needs_all_nodes: true,
            settings: LayerSettingsReader::default(),
            environments: OnceLock::new(),
            plain: Mutex::new(HashMap::new()),
            options,
        }
    }

    /// The value of `stacks_environments`: the `env.tfvars` of all environments, sorted by name; and whether an
    /// envelope in it was decrypted. Envelopes without a key stay encrypted, or all of them if the tree wants that.
    ///
    /// # Errors
    /// A file cannot be read, or an envelope is invalid.
    pub fn environments(&self) -> Result<(Arc<JsonValue>, bool)> {
        self.environments.get_or_init(|| self.read_environments()).clone()
    }

    fn read_environments(&self) -> Result<(Arc<JsonValue>, bool)> {
        let settings = self.sources.settings()?;
        let folder = self.root.join(&self.options.environments);
        let (mut found, mut opened, mut problems) = (indexmap::IndexMap::new(), false, Problems::new());
        for item in self.sources.folder(&folder)?.iter().filter(|item| item.kind == SourceEntryKind::Folder) {
            let path = folder.join(&item.name).join("env.tfvars");
            let Some(kind) = self.sources.kind(&path) else { continue };
            let read = || {
                let mut variables = LayerVariables::new(settings.markers);
                if kind == SourceEntryKind::File {
                    variables.merge_file(&self.sources.variables(&path)?);
                }
                let opened = !settings.closed && self.secrets.open(&mut variables, true)?;
                Ok::<_, Problems>((variables.value(), opened))
            };
            match read() {
                Ok((value, any)) => {
                    opened |= any;
                    found.insert(item.text().to_owned(), value);
                }
                Err(more) => {
                    let all = "every layer of the tree reads this file for `stacks_environments`";
                    problems.extend(more.into_iter().map(|problem| problem.note(all)));
                }
            }
        }
        if problems.is_empty() { Ok((Arc::new(JsonValue::Map(found)), opened)) } else { Err(problems) }
    }

    /// The variables in a layer's plain files, decrypted, for `variable()` in templates of other layers; and whether
    /// there was an envelope.
    ///
    /// # Errors
    /// A file cannot be read, or an envelope cannot be decrypted.
    pub fn plain_variables(&self, layer: &StackLayer) -> Result<OpenedVariables> {
        if let Some(found) = self.plain.lock().unwrap_or_else(PoisonError::into_inner).get(&layer.path) {
            return found.clone();
        }
        let found = super::variable_levels::merge_plain_files(self, layer).and_then(|mut variables| {
            let opened = self.secrets.open(&mut variables, false)?;
            Ok((Arc::new(variables), opened))
        });
        self.plain.lock().unwrap_or_else(PoisonError::into_inner).insert(layer.path.clone(), found.clone());
        found
    }

    /// The outputs in the state of a layer, as `terraform output -json` has them. No folder of the layer is written.
    ///
    /// # Errors
    /// The layer cannot be rendered, or Terraform cannot read its state.
    pub fn read_outputs(self: &Arc<RenderContext>, layer: &StackLayer) -> Result<JsonValue, Problem> {
        let state = RemoteStateReader::new(self, layer, &LayerChain::new(layer));
        state.and_then(|state| state.read_outputs().cloned()).map_err(|error| match error {
            StateReadError::Cycle(labels) => {
                Problem::new(format!("layers read each other: `{}`", labels.join("` -> `")))
            }
            StateReadError::Message(what, notes) => notes.into_iter().fold(Problem::new(what), Problem::note),
        })
    }

    /// The text of a file for templates, with LF instead of CRLF.
    pub(super) fn read_file(&self, layer: &StackLayer, path: &str) -> Result<String, String> {
        let full = layer.path.join(path);
        let real = self.sources.real_path(&full).map_err(|e| Problem::io("read", Path::new(path), &e).what)?;
        let root = self.sources.real_path(&layer.root).map_err(|e| Problem::io("read", &layer.root, &e).what)?;
        if !self.options.outside && !real.starts_with(&root) {
            return Err(format!("`{path}` is outside the root; use `--allow-outside` to let templates read it"));
        }
        match self.sources.text(&real) {
            Ok(file) => Ok(file.text().replace("\r\n", "\n").replace('\r', "\n")),
            Err(problems) => Err(problems.into_iter().next().map(|p| p.what).unwrap_or_default()),
        }
    }
}
