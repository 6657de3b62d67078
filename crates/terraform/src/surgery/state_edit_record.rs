//! The record of an edit: the old states, and the progress. It is written before the first push and before each one, so
//! that an interrupted edit can be undone.

use super::StateClient;
use super::terraform_state::TerraformState;

use chrono::{DateTime, Duration, Utc};
use serde::{Deserialize, Serialize};
use std::fs;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use suil_base::core::{
    OrderBy, Problem, Result, clock, file,
    file_lock::{self, FileLock, LockMode},
    problem::ProblemKind,
};

/// The number of records that are kept, whatever their age.
const KEPT: usize = 20;
/// Older records are removed, since states contain secrets.
const DAYS: i64 = 30;

const MANIFEST: &str = "manifest.json";

/// The content of a record's manifest.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StateEditManifest {
    pub version: u32,
    /// `import`, `remove`, `rename`, `move`, `edit` or `undo`.
    pub surgery: String,
    pub started: String,
    /// The user and the command.
    pub by: String,
    pub outcome: StateEditOutcome,
    /// In the order of pushing.
    pub layers: Vec<StateEditLayer>,
    /// The id of the record that this one undoes.
    #[serde(default)]
    pub undoes: Option<String>,
}

/// The result of an edit.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StateEditOutcome {
    /// Still running, or interrupted.
    Open,
    Done,
    /// It failed, and all states were restored.
    TakenBack,
    Undone,
}

/// A state that an edit changes.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StateEditLayer {
    /// The layer's folder, relative to the root.
    pub layer: String,
    pub step: StatePushStatus,
    /// The old state; `None` if the layer had none.
    pub before: Option<StateFingerprint>,
    /// The new state, if it is known.
    pub after: Option<StateFingerprint>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StatePushStatus {
    Waiting,
    /// Started; it is unknown whether it succeeded.
    Pushing,
    Pushed,
    /// Pushed, and then replaced by the old state again.
    TakenBack,
}

impl StatePushStatus {
    /// `waiting`, `pushing`, `pushed` or `taken back`.
    pub fn word(self) -> &'static str {
        match self {
            StatePushStatus::Waiting => "waiting",
            StatePushStatus::Pushing => "pushing",
            StatePushStatus::Pushed => "pushed",
            StatePushStatus::TakenBack => "taken back",
        }
    }
}

/// Identifies a state.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct StateFingerprint {
    pub lineage: String,
    pub serial: u64,
    pub digest: String,
}

impl StateFingerprint {
    pub fn from_state(state: &TerraformState) -> StateFingerprint {
        StateFingerprint { lineage: state.lineage().to_owned(), serial: state.serial(), digest: state.digest() }
    }
}

impl StateEditLayer {
    pub fn new(label: &str, before: Option<&TerraformState>, after: Option<&TerraformState>) -> StateEditLayer {
        let (before, after) = (before.map(StateFingerprint::from_state), after.map(StateFingerprint::from_state));
        StateEditLayer { layer: label.to_owned(), step: StatePushStatus::Waiting, before, after }
    }
}

/// A record on the disk.
#[derive(Debug)]
pub struct StateEditRecord {
    /// When it began. The name of its folder also contains the layers.
    pub id: String,
    pub manifest: StateEditManifest,
    folder: PathBuf,
    /// Locked while the edit is running.
    lock: Option<FileLock>,
}

/// The folder with the records of the tree at `root`.
pub fn records_folder(root: &Path) -> PathBuf {
    root.join(".suil/surgery")
}

fn file_name(at: usize) -> String {
    format!("{}.tfstate", at + 1)
}

impl StateEditRecord {
    /// Begins a record with the old state of each layer; `None` if a layer has none.
    pub fn begin(
        root: &Path,
        manifest: StateEditManifest,
        states: &[Option<&[u8]>],
    ) -> Result<StateEditRecord, Problem> {
        let home = records_folder(root);
        let suil = root.join(".suil");
        for folder in [&suil, &home] {
            let made = fs::DirBuilder::new().mode(0o700).create(folder);
            match made {
                Err(e) if e.kind() != std::io::ErrorKind::AlreadyExists => {
                    return Err(Problem::io("make folder", folder, &e));
                }
                _ => {}
            }
        }
        file::ensure_private_folder(&home)?;
        let (id, folder) = create_record_folder(&home, &manifest)?;
        let mut record = StateEditRecord { id, manifest, folder, lock: None };
        record.lock = record.take_lock()?;
        for (at, bytes) in states.iter().enumerate() {
            if let Some(bytes) = bytes {
                file::write(&record.folder.join(file_name(at)), bytes, 0o600)?;
            }
        }
        record.write()?;
        Ok(record)
    }

    fn take_lock(&self) -> Result<Option<FileLock>, Problem> {
        let path = self.folder.join("lock");
        let lock = fs::OpenOptions::new().create(true).append(true).mode(0o600).open(&path);
        let lock = lock.map_err(|e| Problem::io("open", &path, &e))?;
        match FileLock::try_take(&lock, LockMode::Exclusive) {
            Ok(None) => Err(Problem::new(format!("surgery `{}` is still running", self.id)).kind(ProblemKind::Refused)),
            // Some network file systems have no locks. There, a running edit looks interrupted.
            lock => Ok(lock.unwrap_or_default()),
        }
    }

    /// Locks a record.
    ///
    /// # Errors
    /// The edit is still running.
    pub fn acquire(&mut self) -> Result<(), Problem> {
        if self.lock.is_none() {
            self.lock = self.take_lock()?;
        }
        Ok(())
    }

    /// Records its progress.
    pub fn write(&self) -> Result<(), Problem> {
        let text = serde_json::to_string_pretty(&self.manifest).unwrap_or_default() + "\n";
        file::write(&self.folder.join(MANIFEST), text.as_bytes(), 0o600)
    }

    /// Records the progress for one of its states.
    pub fn step(&mut self, at: usize, step: StatePushStatus) -> Result<(), Problem> {
        if let Some(part) = self.manifest.layers.get_mut(at) {
            part.step = step;
        }
        self.write()
    }

    /// Records its result.
    pub fn end(&mut self, outcome: StateEditOutcome) -> Result<(), Problem> {
        self.manifest.outcome = outcome;
        self.write()
    }

    /// The old state of one of its layers; `None` if it had none.
    ///
    /// # Errors
    /// The backup is missing, or has changed.
    pub fn backup(&self, at: usize, client: &StateClient) -> Result<Option<TerraformState>, Problem> {
        let Some(part) = self.manifest.layers.get(at) else { return Ok(None) };
        let Some(known) = &part.before else { return Ok(None) };
        let path = self.folder.join(file_name(at));
        let bytes = file::read(&path).map_err(|e| Problem::io("read the backup", &path, &e))?;
        match TerraformState::parse(&client.open_backup(bytes)?, &part.layer)? {
            Some(state) if state.digest() == known.digest => Ok(Some(state)),
            _ => Err(Problem::new(format!("the backup `{}` was changed or is damaged", path.display()))),
        }
    }

    /// Removes the record of an edit that changed nothing.
    pub fn discard(self) {
        // A failure to remove it is harmless.
        let _ = fs::remove_dir_all(&self.folder);
    }

    /// The result in one or two words: `done`, `undone`, `taken back`, `at work` or `cut off`.
    pub fn outcome(&self) -> &'static str {
        match self.manifest.outcome {
            StateEditOutcome::Done => "done",
            StateEditOutcome::Undone => "undone",
            StateEditOutcome::TakenBack => "taken back",
            StateEditOutcome::Open if self.is_cut_off() => "cut off",
            StateEditOutcome::Open => "at work",
        }
    }

    /// True if there may be something to undo.
    pub fn is_open(&self) -> bool {
        matches!(self.manifest.outcome, StateEditOutcome::Open | StateEditOutcome::Done)
    }

    /// The name of its folder, which begins with the ID.
    pub fn name(&self) -> String {
        self.folder.file_name().unwrap_or_default().to_string_lossy().into_owned()
    }

    /// Its folder, relative to the root.
    pub fn relative_path(&self, root: &Path) -> String {
        self.folder.strip_prefix(root).unwrap_or(&self.folder).display().to_string()
    }

    /// True if it has no result and is not running.
    pub fn is_cut_off(&self) -> bool {
        self.manifest.outcome == StateEditOutcome::Open
            && self.lock.is_none()
            && !file_lock::is_locked(&self.folder.join("lock"))
    }
}

/// Creates the folder of a new record, `<when>-<stack>-<layer>…`. If there are several in one second, the later ones
/// are called `<when>.2` and so on.
fn create_record_folder(home: &Path, manifest: &StateEditManifest) -> Result<(String, PathBuf), Problem> {
    let failed = |e: &std::io::Error| Problem::io("make a folder in", home, e);
    let when = clock::format_folder_name(clock::now());
    let mut layers = String::new();
    for part in &manifest.layers {
        let parts: Vec<&str> = part.layer.split('/').collect();
        let (stack, layer) = (parts.len().checked_sub(3).and_then(|at| parts.get(at)), parts.last());
        for word in [stack, layer].into_iter().flatten() {
            layers.push('-');
            layers.extend(word.chars().map(|c| if c.is_alphanumeric() || "@_".contains(c) { c } else { '_' }));
        }
    }
    // A file name has at most 255 bytes, and a character at most four.
    let layers: String = layers.chars().take(50).collect();
    for n in 1..1000 {
        let id = if n == 1 { when.clone() } else { format!("{when}.{n}") };
        let begins = format!("{id}-");
        let mut names = fs::read_dir(home).map_err(|e| failed(&e))?.flatten().map(|entry| entry.file_name());
        if names.any(|name| name.to_str().is_some_and(|name| name.starts_with(&begins))) {
            continue;
        }
        let folder = home.join(format!("{id}{layers}"));
        match fs::DirBuilder::new().mode(0o700).create(&folder) {
            Ok(()) => return Ok((id, folder)),
            Err(e) if e.kind() == std::io::ErrorKind::AlreadyExists => {}
            Err(e) => return Err(failed(&e)),
        }
    }
    Err(Problem::new(format!("cannot find a free name for a backup in `{}`", home.display())))
}

/// All records of a tree, the oldest first. A folder without a manifest is ignored, since its edit had not begun.
pub fn list_records(root: &Path) -> Result<Vec<StateEditRecord>, Problem> {
    let home = records_folder(root);
    let entries = match fs::read_dir(&home) {
        Err(e) if e.kind() == std::io::ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries.map_err(|e| Problem::io("list", &home, &e))?,
    };
    let mut records = Vec::new();
    for entry in entries {
        let entry = entry.map_err(|e| Problem::io("list", &home, &e))?;
        let (folder, Ok(name)) = (entry.path(), entry.file_name().into_string()) else { continue };
        let Some(end) = name.find('Z') else { continue };
        let id =
            name.get(end..).and_then(|rest| rest.split_once('-')).and_then(|(rest, _)| name.get(..end + rest.len()));
        let id = id.unwrap_or(&name).to_owned();
        let Ok(text) = file::read_text(&folder.join(MANIFEST)) else { continue };
        if let Ok(manifest) = serde_json::from_str::<StateEditManifest>(&text) {
            records.push(StateEditRecord { id, manifest, folder, lock: None });
        }
    }
    records.order_by(|a, b| (&a.manifest.started, &a.id).cmp(&(&b.manifest.started, &b.id)));
    Ok(records)
}

/// Removes old records of finished edits. If that fails, the next edit does it.
pub fn prune_records(root: &Path) {
    let records = list_records(root).unwrap_or_default();
    let many = records.len().saturating_sub(KEPT);
    let limit = clock::now() - Duration::days(DAYS);
    remove_unfinished(&records_folder(root), clock::now() - Duration::days(1));
    for record in records.into_iter().take(many) {
        let started = DateTime::parse_from_rfc3339(&record.manifest.started).map(|at| at.with_timezone(&Utc));
        if record.manifest.outcome != StateEditOutcome::Open && started.is_ok_and(|at| at < limit) {
            record.discard();
        }
    }
}

/// Removes folders from before `limit` without a manifest: their edits ended before they changed anything.
fn remove_unfinished(home: &Path, limit: DateTime<Utc>) {
    for entry in fs::read_dir(home).into_iter().flatten().flatten() {
        let path = entry.path();
        let made = entry.metadata().and_then(|found| found.modified());
        let old = made.is_ok_and(|at| DateTime::<Utc>::from(at) < limit);
        if old && path.is_dir() && !path.join(MANIFEST).exists() {
            let _ = fs::remove_dir_all(path);
        }
    }
}

/// Records that `record` was undone, and with it every interrupted undo of it.
pub fn mark_undone(root: &Path, mut record: StateEditRecord) -> Result<(), Problem> {
    for mut other in list_records(root)? {
        if other.manifest.undoes.as_deref() == Some(&record.id) && other.is_cut_off() {
            other.end(StateEditOutcome::Undone)?;
        }
    }
    record.end(StateEditOutcome::Undone)
}
