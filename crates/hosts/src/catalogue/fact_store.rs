//! The facts that data and module code read: those that this run has read, or else those in `facts/`.

use parking_lot::{Mutex, MutexGuard};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use suil_base::core::{PlainValue, Problem, clock, file_tree::TreeBounds};
use zeroize::Zeroizing;

/// The name under which the probe is stored, beside the facts of modules.
pub const PROBE: &str = "suil";

/// The facts of one module on one node.
#[derive(Clone, Default)]
pub struct ModuleFacts {
    pub values: PlainValue,
    /// The texts of secret facts, by name. Stored facts have none.
    pub secrets: BTreeMap<String, Zeroizing<String>>,
    /// When stored facts were read.
    pub timestamp: Option<String>,
}

impl ModuleFacts {
    /// Such as `3 h ago`.
    pub fn describe_age(&self) -> String {
        self.timestamp.as_deref().and_then(clock::format_age).unwrap_or_else(|| "at an unknown time".to_owned())
    }
}

/// The facts of all nodes of a workspace.
pub struct FactStore {
    root: PathBuf,
    has_begun: AtomicBool,
    run: Arc<Mutex<RunReadings>>,
    /// The nodes and modules whose files were used.
    loaded: Mutex<BTreeSet<(String, String)>>,
}

#[derive(Default)]
struct RunReadings {
    /// By node and module: the facts, or why they cannot be read. An output that was read from the state of its layer
    /// has its whole path in place of the module.
    by_module: HashMap<(String, String), Result<Arc<ModuleFacts>, String>>,
    remedies: HashMap<String, String>,
    /// By node, the values of the sensitive outputs of each of its layers. Facts have only their digests.
    sensitive_outputs: HashMap<String, PlainValue>,
}

impl FactStore {
    pub(super) fn new(root: &Path) -> FactStore {
        FactStore { root: root.to_owned(), has_begun: false.into(), run: Arc::default(), loaded: Mutex::default() }
    }

    /// A store with all that this run reads, in which stored facts replace those that it has not tried to read.
    pub(super) fn share_readings(&self) -> FactStore {
        FactStore { run: self.run.clone(), ..FactStore::new(&self.root) }
    }

    fn lock(&self) -> MutexGuard<'_, RunReadings> {
        self.run.lock()
    }

    fn find_reading(&self, node: &str, module: &str) -> Option<Result<Arc<ModuleFacts>, String>> {
        let run = self.lock();
        if run.by_module.is_empty() { None } else { run.by_module.get(&(node.to_owned(), module.to_owned())).cloned() }
    }

    /// From now on, lookups use stored facts only after the run has failed to read them.
    pub fn begin_run(&self) {
        self.has_begun.store(true, Ordering::Relaxed);
    }

    pub(super) fn is_for_run(&self) -> bool {
        self.has_begun.load(Ordering::Relaxed)
    }

    /// True if a run has begun, and has not tried to read these facts yet.
    pub fn is_awaited(&self, node: &str, module: &str) -> bool {
        self.is_for_run() && self.find_reading(node, module).is_none()
    }

    /// True if the run has read any facts for data or code.
    pub fn has_readings(&self) -> bool {
        !self.lock().by_module.is_empty()
    }

    pub fn add_facts(&self, node: &str, module: &str, facts: ModuleFacts) {
        self.lock().by_module.insert((node.to_owned(), module.to_owned()), Ok(Arc::new(facts)));
    }

    /// Replaces the values of a layer's sensitive outputs, a map by name.
    pub fn set_sensitive_outputs(&self, node: &str, layer: &str, values: PlainValue) {
        self.lock().sensitive_outputs.entry(node.to_owned()).or_insert_with(PlainValue::map).set(layer, values);
    }

    /// The value at `LAYER.OUTPUT`, or at a path below it, if this run has read that sensitive output.
    pub(super) fn find_sensitive_output(&self, node: &str, path: &str) -> Option<PlainValue> {
        Some(super::lookup::find_fact(self.lock().sensitive_outputs.get(node)?, path)?.0.clone())
    }

    /// Records why the run cannot read these facts: the first problem, with its first note.
    pub fn add_failure(&self, node: &str, module: &str, problems: &[Problem]) {
        let first = problems.first().into_iter();
        let texts = first.flat_map(|one| [&one.what].into_iter().chain(one.notes.first().map(|note| &note.text)));
        let reason = texts.map(String::as_str).collect::<Vec<_>>().join(": ");
        self.lock().by_module.insert((node.to_owned(), module.to_owned()), Err(reason));

        if let Some(help) = problems.first().and_then(|problem| problem.help.clone()) {
            self.lock().remedies.insert(node.to_owned(), help);
        }
    }

    /// The help of the problem for which the node could not be read.
    pub fn find_remedy(&self, node: &str) -> Option<String> {
        self.lock().remedies.get(node).cloned()
    }

    /// The nodes and modules whose stored facts were used so far.
    pub fn list_loaded(&self) -> BTreeSet<(String, String)> {
        self.loaded.lock().clone()
    }

    pub fn find_failure(&self, node: &str, module: &str) -> Option<String> {
        self.find_reading(node, module)?.err()
    }

    /// The facts that this run has read.
    pub fn find_fresh(&self, node: &str, module: &str) -> Option<Arc<ModuleFacts>> {
        self.find_reading(node, module)?.ok()
    }

    /// The newest facts; `None` if they were never read.
    pub fn read(&self, node: &str, module: &str) -> Result<Option<Arc<ModuleFacts>>, Problem> {
        self.find_fresh(node, module).map_or_else(|| self.read_stored(node, module), |fresh| Ok(Some(fresh)))
    }

    /// The facts in `facts/`; `None` if it has none.
    pub fn read_stored(&self, node: &str, module: &str) -> Result<Option<Arc<ModuleFacts>>, Problem> {
        let shown = Path::new("facts").join(node).join(format!("{module}.yaml"));
        let text =
            match TreeBounds::of_workspace(&self.root).and_then(|bounds| bounds.read_text(&self.root.join(&shown))) {
                Ok(text) => text,
                Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(None),
                Err(error) => return Err(Problem::io("read", &shown, &error)),
            };
        let document = PlainValue::from_yaml(&text).map_err(|words| {
            Problem::new(format!("the facts in `{}` are not valid: {words}", shown.display()))
                .help(format!("`suil facts --node {node}` reads them again"))
        })?;
        self.loaded.lock().insert((node.to_owned(), module.to_owned()));
        let timestamp = document.get("timestamp").and_then(PlainValue::as_str).map(str::to_owned);
        let values = document.get("facts").cloned().unwrap_or_default();
        Ok(Some(Arc::new(ModuleFacts { values, timestamp, ..ModuleFacts::default() })))
    }
}

impl std::fmt::Debug for FactStore {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("FactStore")
    }
}
