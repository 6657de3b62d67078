//! The settings and caches that all layers of a run share.

use super::envelope_opener::EnvelopeOpener;
use super::environment_reads::EnvironmentReads;
use super::layer_variables::{LayerVariable, LayerVariables};
use super::remote_state::{LayerChain, RemoteStateReader, StateCache, StateReadError};
use super::source_tree::{SourceEntryKind, SourceTree};
use super::{LayerSettingsReader, NodeLookupSource, OutputEntries, OutputEntry, StackLayer, TreeOptions};
use crate::layer::envelope::EnvelopeKeys;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use suil_base::core::{JsonValue, Mask, Problem, Problems, Result, file_tree::FileTree, problem::ProblemKind, shell};
use suil_base::git::{GitIndex, GitRepository};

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
    /// The `env.tfvars` of all environments, sorted by name and not decrypted.
    environments: OnceLock<Result<Vec<(String, LayerVariables)>>>,
    git_index: OnceLock<Option<GitIndex>>,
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
            git_index: OnceLock::new(),
            plain: Mutex::new(HashMap::new()),
            options,
        }
    }

    /// The value of `stacks_environments`, and whether an envelope in it was decrypted. Only the variables in `reads` are
    /// decrypted. Envelopes without a key stay encrypted, or all of them if the tree wants that.
    pub(super) fn open_environments(&self, reads: &EnvironmentReads) -> Result<(JsonValue, bool)> {
        let environments = self.environments.get_or_init(|| self.read_environments()).as_ref().map_err(Clone::clone)?;
        let is_closed = self.sources.settings()?.closed;

        let mut values = indexmap::IndexMap::new();
        let mut opened = false;
        for (environment, variables) in environments {
            let mut read = variables.clone();
            read.0.retain(|name, _| !is_closed && reads.contains(environment, name));
            opened |= self.secrets.open(&mut read, true).map_err(note_shared_file)?;

            let choose = |(name, closed): (&String, &LayerVariable)| {
                (name.clone(), read.0.get(name).unwrap_or(closed).value.clone())
            };
            values.insert(environment.clone(), variables.0.iter().map(choose).collect());
        }
        Ok((JsonValue::Map(values), opened))
    }

    fn read_environments(&self) -> Result<Vec<(String, LayerVariables)>> {
        let markers = self.sources.settings()?.markers;
        let folder = self.root.join(&self.options.environments);

        let (mut found, mut problems) = (Vec::new(), Problems::new());
        for item in self.sources.folder(&folder)?.iter().filter(|item| item.kind == SourceEntryKind::Folder) {
            let path = folder.join(&item.name).join("env.tfvars");
            let Some(kind) = self.sources.kind(&path) else { continue };

            let mut variables = LayerVariables::new(markers);
            if kind == SourceEntryKind::File {
                match self.sources.variables(&path) {
                    Ok(attributes) => variables.merge_file(&attributes),
                    Err(more) => problems.extend(note_shared_file(more)),
                }
            }
            found.push((item.text().to_owned(), variables));
        }
        if problems.is_empty() { Ok(found) } else { Err(problems) }
    }

    /// A `.gitignore` has no effect on a file that git tracks already.
    pub(super) fn refuse_tracked_secrets(&self, layer: &StackLayer, entries: &OutputEntries) -> Result<(), Problem> {
        // A tree outside git has no index.
        let index = self.git_index.get_or_init(|| GitRepository::containing(&self.root).tracked().ok());
        let (Some(index), Ok(folder)) = (index, layer.output.strip_prefix(&self.root)) else { return Ok(()) };

        let private = entries.iter().filter(|(_, entry)| matches!(entry, OutputEntry::Text { mode: 0o600, .. }));
        let names = private.map(|(name, _)| name.as_os_str()).chain([OsStr::new("terraform.tfstate")]);
        let mut paths = names.map(|name| folder.join(name).display().to_string());
        let Some(tracked) = paths.find(|path| index.files.contains(path)) else { return Ok(()) };

        let folder = shell::quote(&layer.output.display().to_string()).to_string();
        Err(Problem::new(format!("git tracks `{tracked}`, which would get a decrypted secret"))
            .note("if a commit has that secret already, replace the secret")
            .help(format!("run `git rm -r --cached {folder}`. The files stay, and git ignores them from then on"))
            .kind(ProblemKind::Refused))
    }

    /// The variables in a layer's plain files, decrypted, for `variable()` in templates of other layers; and whether
    /// there was an envelope.
    pub fn plain_variables(&self, layer: &StackLayer) -> Result<OpenedVariables> {
        if let Some(found) = self.plain.lock().get(&layer.path) {
            return found.clone();
        }
        let found = super::variable_levels::merge_plain_files(self, layer).and_then(|mut variables| {
            let opened = self.secrets.open(&mut variables, false)?;
            Ok((Arc::new(variables), opened))
        });
        self.plain.lock().insert(layer.path.clone(), found.clone());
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

fn note_shared_file(problems: Problems) -> Problems {
    problems
        .into_iter()
        .map(|problem| problem.note("every layer of the tree reads this file for `stacks_environments`"))
        .collect()
}
