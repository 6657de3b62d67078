//! `facts/<node>/`: the last facts of a node, one file per module, and the probe.

use crate::catalogue::Workspace;
use crate::plan::{ModuleState, node_memory::PendingTrigger};
use chrono::{DateTime, Utc};
use std::collections::BTreeMap;
use std::fs;
use std::io::{Read, Seek, SeekFrom};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use suil_base::core::secret_digest::{self, DigestForm};
use suil_base::core::{CollectMap, Mask, PlainValue, Problem, clock, file, file_tree::TreeBounds};

/// The content of `facts/<node>/<module>.yaml` besides the facts.
#[derive(Clone, Default, Debug)]
pub struct ModuleRecord {
    /// The signature of the module when it was last applied. If the current one differs, the module has changed.
    pub signature: Option<String>,
    /// Pending triggers, by the id of the resource.
    pub owed: BTreeMap<String, PendingTrigger>,
}

fn parse_pending_triggers(document: &PlainValue) -> BTreeMap<String, PendingTrigger> {
    let parse = |(id, why): (&String, &PlainValue)| {
        let action = document.get_path(&["owed_actions", id]).and_then(PlainValue::as_str);
        Some((id.clone(), PendingTrigger::from_stored(why.as_str()?.to_owned(), action)))
    };
    document.get("owed").and_then(PlainValue::as_map).into_iter().flatten().filter_map(parse).collect_map()
}

fn set_pending_triggers(document: &mut PlainValue, triggers: &BTreeMap<String, PendingTrigger>) {
    let reasons = triggers.iter().map(|(id, trigger)| (id.clone(), PlainValue::from(&trigger.why)));
    document.set("owed", reasons.collect::<PlainValue>());

    let actions = triggers.iter().map(|(id, trigger)| (id.clone(), PlainValue::from(trigger.action_name())));
    document.set("owed_actions", actions.collect::<PlainValue>());
}

/// The number of bytes at the end of a file that contain its timestamp, unless it has many pending triggers.
const TAIL: u64 = 1024;

/// When facts of `node` were last read, by their timestamps; `None` if that never happened.
pub fn find_last_read(root: &Path, node: &str) -> Option<DateTime<Utc>> {
    let entries = fs::read_dir(root.join("facts").join(node)).ok()?;
    let files =
        entries.flatten().map(|entry| entry.path()).filter(|path| path.extension().is_some_and(|e| e == "yaml"));
    files.filter_map(|path| read_timestamp(&path)).max()
}

/// The timestamp comes after the facts, which may be long.
fn read_timestamp(path: &Path) -> Option<DateTime<Utc>> {
    let mut file = fs::File::open(path).ok()?;
    let size = file.metadata().ok().filter(|found| found.is_file())?.len();
    let mut tail = |from: u64| -> Option<Vec<u8>> {
        let mut bytes = Vec::new();
        file.seek(SeekFrom::Start(from)).and_then(|_| file.read_to_end(&mut bytes)).ok()?;
        Some(bytes)
    };
    let found = parse_timestamp(&tail(size.saturating_sub(TAIL))?);
    if size > TAIL { found.or_else(|| parse_timestamp(&tail(0)?)) } else { found }
}

fn parse_timestamp(bytes: &[u8]) -> Option<DateTime<Utc>> {
    let text = String::from_utf8_lossy(bytes);
    let stamp = text.lines().rev().find_map(|line| line.strip_prefix("timestamp:"))?;
    DateTime::parse_from_rfc3339(stamp.trim().trim_matches(['\'', '"'])).ok().map(|at| at.to_utc())
}

/// The folder of one node's facts.
pub struct FactsFolder {
    root: PathBuf,
    path: PathBuf,
    /// True if no symlink lies between the workspace and the folder.
    is_inside: OnceLock<bool>,
    environment: Option<Arc<str>>,
}

impl FactsFolder {
    pub fn new(root: &Path, node: &str) -> FactsFolder {
        let path = root.join("facts").join(node);
        FactsFolder { root: root.to_owned(), path, is_inside: OnceLock::new(), environment: None }
    }

    /// A folder that gets the digests of secrets with the key of the node's environment, whichever nodes the run has.
    pub fn for_writing(workspace: &Workspace, node: &str) -> FactsFolder {
        FactsFolder {
            environment: workspace.find_environment(node).map(Arc::from),
            ..FactsFolder::new(workspace.root(), node)
        }
    }

    fn write_masked(&self, name: &str, document: &PlainValue, mask: &Mask) -> Result<(), Problem> {
        let own_key = mask.has_secrets().then(|| secret_digest::find_environment_key(self.environment.as_deref()));
        let own_mask = own_key.flatten().map(|key| mask.with_digests(DigestForm::WithKey(key)));
        self.write(name, &own_mask.as_ref().unwrap_or(mask).apply_to_plain_value(document))
    }

    fn read(&self, path: &Path) -> std::io::Result<String> {
        // Resolving the whole path of each file costs more than reading it.
        let is_inside = *self.is_inside.get_or_init(|| !self.path.ancestors().take(2).any(Path::is_symlink));
        if is_inside && !path.is_symlink() {
            return file::read_text(path);
        }
        TreeBounds::of_workspace(&self.root)?.read_text(path)
    }

    /// The record of a module.
    pub fn read_record(&self, module: &str) -> ModuleRecord {
        let Ok(text) = self.read(&self.path.join(format!("{module}.yaml"))) else {
            return ModuleRecord::default();
        };
        let line = text.lines().rev().find_map(|line| line.strip_prefix("signature: "));
        // Only a run that failed, was interrupted or left modules out leaves `owed`, so the whole document is rarely
        // parsed.
        let owed = match text.contains("\nowed:") {
            true => PlainValue::from_yaml(&text).ok().as_ref().map(parse_pending_triggers),
            false => None,
        };
        ModuleRecord {
            signature: line.map(|line| line.trim_matches(['\'', '"']).to_owned()),
            owed: owed.unwrap_or_default(),
        }
    }

    /// Writes the probe to `suil.yaml`.
    pub fn write_probe(&self, probe: PlainValue) -> Result<(), Problem> {
        self.write("suil", &PlainValue::from_iter([("facts", probe), build_timestamp()]))
    }

    /// Writes a module's facts and its record for the next run.
    pub fn write_module(
        &self,
        module_state: &ModuleState,
        facts: PlainValue,
        also: &ModuleRecord,
        mask: &Mask,
    ) -> Result<(), Problem> {
        let mut document = PlainValue::from_iter([("facts", facts), build_timestamp()]);
        if let Some(signature) = &also.signature {
            document.set("signature", signature);
        }
        if !also.owed.is_empty() {
            set_pending_triggers(&mut document, &also.owed);
        }
        self.write_masked(&module_state.name, &document, mask)
    }

    /// Adds a pending trigger for a module that is not part of the run. Its facts do not change.
    pub fn add_pending_trigger(
        &self,
        module: &str,
        id: &str,
        trigger: &PendingTrigger,
        mask: &Mask,
    ) -> Result<(), Problem> {
        let mut document = self.read_document(module)?;
        let mut triggers = parse_pending_triggers(&document);
        if triggers.get(id).is_none_or(|known| trigger.includes(known)) {
            triggers.insert(id.to_owned(), trigger.clone());
        }

        set_pending_triggers(&mut document, &triggers);
        self.write_masked(module, &document, mask)
    }

    /// Replaces the outputs of one layer, and the names of the sensitive ones. If the file has other layers, it keeps
    /// their timestamp.
    pub fn write_outputs(
        &self,
        module: &str,
        layer: &str,
        outputs: PlainValue,
        sensitive: Vec<PlainValue>,
    ) -> Result<(), Problem> {
        let mut document = self.read_document(module)?;
        let copy = |value: &PlainValue, key: &str| value.get(key).cloned().unwrap_or_else(PlainValue::map);
        let mut facts = copy(&document, "facts");
        if facts.as_map().into_iter().flatten().all(|(key, _)| key == layer || key == "layers") {
            let (key, now) = build_timestamp();
            document.set(key, now);
        }
        let mut states = copy(&facts, "layers");
        let mut state = copy(&states, layer);
        if !sensitive.is_empty() || state.get("sensitive").is_some() {
            state.set("sensitive", sensitive);
            states.set(layer, state);
        }
        facts.set(layer, outputs);
        facts.set("layers", states);
        document.set("facts", facts);
        self.write(module, &document)
    }

    /// The whole file of a module, or one without facts.
    fn read_document(&self, module: &str) -> Result<PlainValue, Problem> {
        let path = self.path.join(format!("{module}.yaml"));
        match self.read(&path) {
            Ok(text) => PlainValue::from_yaml(&text)
                .map_err(|_| Problem::new(format!("{} is no longer valid YAML", path.display())).help("remove it")),
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
                Ok(PlainValue::from_iter([("facts", PlainValue::map()), build_timestamp()]))
            }
            Err(error) => Err(Problem::io("read", &path, &error)),
        }
    }

    fn write(&self, name: &str, document: &PlainValue) -> Result<(), Problem> {
        // On most nodes, only the timestamp has changed.
        let (path, text) = (self.path.join(format!("{name}.yaml")), document.to_yaml());
        if find_timestamp_line(&text).is_some_and(|line| file::overwrite_part(&path, text.as_bytes(), line, 0o600)) {
            return Ok(());
        }

        self.create()?;
        file::write_unsynced(&path, text.as_bytes(), 0o600)
    }

    /// Creates the folder, unless it exists.
    pub(super) fn create(&self) -> Result<(), Problem> {
        if self.path.is_dir() {
            return Ok(());
        }
        if let Some(facts) = self.path.parent() {
            file::ensure_private_folder(facts)?;
        }
        file::ensure_private_folder(&self.path)
    }
}

fn find_timestamp_line(text: &str) -> Option<Range<usize>> {
    let start = text.rfind("\ntimestamp:")? + 1;
    Some(start..start + text.get(start..)?.find('\n')?)
}

fn build_timestamp() -> (&'static str, PlainValue) {
    ("timestamp", PlainValue::from(clock::format_timestamp(clock::now())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_newest_timestamp_tells_when_a_node_was_read() {
        let room = tempfile::tempdir().expect("a folder");
        let folder = room.path().join("facts/a");
        fs::create_dir_all(&folder).expect("a folder");
        assert_eq!(find_last_read(room.path(), "a"), None);
        assert_eq!(find_last_read(room.path(), "b"), None);
        let write = |name: &str, text: &str| fs::write(folder.join(name), text).expect("a file");
        let owed = "  x: y\n".repeat(400);
        write("suil.yaml", "facts: {}\ntimestamp: '2026-01-01T00:00:00Z'\n");
        write("long.yaml", &format!("facts: {{}}\ntimestamp: \"2026-01-03T00:00:00Z\"\nowed:\n{owed}"));
        write("old.yaml", "facts:\n  timestamp: 2027-01-01T00:00:00Z\ntimestamp: 2026-01-02T00:00:00Z\nsignature: x\n");
        write("broken.yaml", "timestamp: yesterday\n");
        write("note.txt", "timestamp: 2028-01-01T00:00:00Z\n");
        assert_eq!(
            find_last_read(room.path(), "a").map(clock::format_timestamp).as_deref(),
            Some("2026-01-03T00:00:00Z")
        );
    }

    #[test]
    fn unchanged_facts_keep_their_file_and_get_the_new_time() {
        use std::os::unix::fs::MetadataExt;

        let root = tempfile::tempdir().expect("a folder");
        let write = |cpus: i64, time: &str| {
            let document = PlainValue::from_iter([("facts", cpus.into()), ("timestamp", time.into())]);
            FactsFolder::new(root.path(), "a").write("suil", &document).expect("written");

            let path = root.path().join("facts/a/suil.yaml");
            assert_eq!(PlainValue::from_yaml(&file::read_text(&path).expect("the file")), Ok(document));
            path.metadata().expect("the file").ino()
        };

        let first = write(1, "2026-01-01T00:00:00Z");
        assert_eq!(write(1, "2026-01-02T00:00:00Z"), first);
        assert_ne!(write(2, "2026-01-03T00:00:00Z"), first);
    }

    #[test]
    fn a_recorded_reload_can_become_a_restart_but_not_the_reverse() {
        let root = tempfile::tempdir().expect("a folder");
        let folder = FactsFolder::new(root.path(), "a");
        for (added, recorded) in [("reload", "reload"), ("restart", "restart"), ("reload", "restart")] {
            let trigger = PendingTrigger::from_stored("why".to_owned(), Some(added));
            folder.add_pending_trigger("web", "service a", &trigger, &Mask::new()).expect("written");
            assert_eq!(folder.read_record("web").owed["service a"].action_name(), recorded);
        }
    }
}
