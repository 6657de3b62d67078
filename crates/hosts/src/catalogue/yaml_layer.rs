//! Reads the layer files of a workspace, and parses each once.

use super::jinja_in_data::explain_unquoted_jinja;
use super::layer_keys::{self, YamlLayerKind};
use crate::library::{ModuleDir, ModuleLibrary};
use parking_lot::Mutex;
use std::collections::HashMap;
use std::path::Path;
use std::sync::Arc;
use suil_base::core::{Problem, Problems, Result, file_tree::FileTree};
use suil_base::data::{self, TaggedValue};

/// One layer: the content of a file.
#[derive(Debug)]
pub struct YamlLayer {
    /// Its index in the order of reading.
    pub id: u32,
    /// The path for messages.
    pub shown: String,
    /// The whole content.
    pub whole: TaggedValue,
    /// The content without the keys that control the run (`role`, `modules`, `after`, `batch`, hooks, groups).
    pub data: TaggedValue,
    /// Unknown keys. The rest of the layer is still used, so that other problems are found as well.
    pub problems: Problems,
}

impl YamlLayer {
    /// `groups` are the keys of node files that the hierarchy names.
    pub fn new(
        id: u32,
        shown: &Path,
        whole: TaggedValue,
        kind: YamlLayerKind,
        library: &ModuleLibrary,
        groups: &[Arc<str>],
    ) -> YamlLayer {
        let problems = layer_keys::check(&whole, kind, library, groups);
        let data = match kind {
            YamlLayerKind::Module | YamlLayerKind::Other => whole.clone(),
            _ => whole.filtered(|key| !layer_keys::is_control_key(kind, key, library, groups)),
        };
        YamlLayer { id, shown: shown.display().to_string(), whole, data, problems }
    }
}

type LoadedLayer = Result<Option<Arc<YamlLayer>>>;

/// The parsed files, by their paths from the workspace.
type ParsedFiles = Arc<Mutex<HashMap<String, LoadedLayer>>>;

/// The files of a workspace that have been read.
#[derive(Debug)]
pub struct YamlLayerCache {
    tree: Arc<dyn FileTree>,
    loaded: ParsedFiles,
    /// The files of another revision. Those that are the same are not parsed again.
    beside: Option<ParsedFiles>,
    /// The keys of node files that the hierarchy names.
    groups: Vec<Arc<str>>,
}

/// The text of a layer file.
struct LayerText<'a> {
    /// From the workspace.
    path: &'a str,
    /// The path for messages.
    shown: &'a Path,
    bytes: &'a [u8],
}

impl YamlLayerCache {
    pub fn new(tree: Arc<dyn FileTree>, beside: Option<&YamlLayerCache>, groups: Vec<Arc<str>>) -> YamlLayerCache {
        let beside = beside.map(|files| files.loaded.clone());
        YamlLayerCache { tree, loaded: ParsedFiles::default(), beside, groups }
    }

    /// The layer at `path`, from the workspace; `None` if there is no such file or it is empty.
    pub fn layer(&self, path: &str, kind: YamlLayerKind, library: &ModuleLibrary) -> LoadedLayer {
        self.load_once(path, |id| match self.tree.read(path) {
            Ok(bytes) => {
                let text = LayerText { path, shown: &self.tree.display_path(path), bytes: &bytes };
                self.parse(id, text, kind, library)
            }
            Err(error) if is_absent(&error) => Ok(None),
            Err(error) => Err(Problem::io("read", &self.tree.display_path(path), &error).into()),
        })
    }

    /// True if the file exists.
    pub fn exists(&self, path: &str) -> bool {
        self.tree.is_file(path)
    }

    /// A data file of a module.
    pub fn module_layer(&self, module: &ModuleDir, rel: &str, library: &ModuleLibrary) -> LoadedLayer {
        let path = module.path(rel);
        self.load_once(&path, |id| match module.read(rel)? {
            Some(bytes) => {
                let text = LayerText { path: &path, shown: &module.display_path(rel), bytes: &bytes };
                self.parse(id, text, YamlLayerKind::Module, library)
            }
            None => Ok(None),
        })
    }

    fn load_once(&self, path: &str, read: impl FnOnce(u32) -> LoadedLayer) -> LoadedLayer {
        let mut loaded = self.loaded.lock();
        if let Some(known) = loaded.get(path) {
            return known.clone();
        }
        let id = loaded.len() as u32;
        let result = read(id);
        loaded.insert(path.to_owned(), result.clone());
        result
    }

    fn parse(&self, id: u32, text: LayerText<'_>, kind: YamlLayerKind, library: &ModuleLibrary) -> LoadedLayer {
        let LayerText { path, shown, bytes } = text;
        let whole = match self.find_parsed(path, bytes) {
            Some(whole) => whole,
            None => match data::load_data_file(shown, bytes).map_err(explain_unquoted_jinja)? {
                Some(whole) => whole,
                None => return Ok(None),
            },
        };
        Ok(Some(Arc::new(YamlLayer::new(id, shown, whole, kind, library, &self.groups))))
    }

    /// The parsed file of the other revision, if it has the same path and text.
    fn find_parsed(&self, path: &str, bytes: &[u8]) -> Option<TaggedValue> {
        let beside = self.beside.as_ref()?.lock();
        let Ok(Some(layer)) = beside.get(path)? else { return None };
        let same = layer.whole.place.file.text().as_bytes() == bytes;
        same.then(|| layer.whole.clone())
    }
}

/// True if the file does not exist; false if it only cannot be read.
pub fn is_absent(error: &std::io::Error) -> bool {
    matches!(error.kind(), std::io::ErrorKind::NotFound | std::io::ErrorKind::NotADirectory)
}

/// Returns the value, or adds the errors to `problems`.
pub fn collect_problems<T>(result: Result<T>, problems: &mut Problems) -> Option<T> {
    result.map_err(|more| problems.extend(more)).ok()
}
