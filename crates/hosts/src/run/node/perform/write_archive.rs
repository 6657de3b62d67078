//! Creates the files and folders of consecutive operations from one archive. The node unpacks it in a private folder, and
//! then renames its top level. `collector/files/written-files.sh` is the other end.

use super::{managed_updates, write_files};
use crate::node::SessionStep;
use crate::plan::node_memory::{MemoryUpdate, escape_word};
use crate::plan::written_file::{NewEntry, build_staging_line, is_plain_folder};
use crate::plan::{FileContent, Operation, OperationAction};
use crate::run::node::NodeRun;
use crate::run::node::journal::journal_records::format_record;
use std::borrow::Cow;
use std::collections::{BTreeMap, HashSet};
use suil_base::core::shell;

/// Fewer operations are not worth the round trip of an upload.
const FEWEST_ENTRIES: usize = 50;
/// The archive is in memory, for each node that is being changed.
const MOST_ENTRIES: usize = 20_000;
const MOST_BYTES: usize = 16 << 20;
/// This many names fit into the kernel's limit for arguments.
const NAMES_OF_A_CALL: usize = 1000;

impl<'a> NodeRun<'a> {
    /// The first of `operations` that only create paths below one folder, and that are `free` of other duties. Empty if a
    /// step without an archive would do as well.
    pub(crate) fn find_archived_operations<'o>(
        &self,
        operations: &'o [Operation],
        is_free: impl Fn(&Operation) -> bool,
    ) -> &'o [Operation] {
        let top = operations.first().and_then(read_new_entry).map(|first| first.folder());
        let Some(top) = top.filter(|top| is_plain_folder(&self.planned_node.facts, top)) else { return &[] };
        let (mut folders, mut bytes) = (HashSet::from([top]), 0);
        let mut fits = |operation: &'o Operation| {
            let Some(entry) = read_new_entry(operation).filter(|entry| folders.contains(entry.folder())) else {
                return false;
            };
            match entry.content {
                Some(content) => bytes += content.len(),
                None => drop(folders.insert(entry.path)),
            }
            bytes <= MOST_BYTES && is_free(operation)
        };
        let count = operations.iter().take(MOST_ENTRIES).take_while(|operation| fits(operation)).count();
        let is_worth = count >= FEWEST_ENTRIES && count > write_files::find_written_files(operations, &is_free).len();
        operations.get(..count).filter(|_| is_worth).unwrap_or_default()
    }

    /// The step for operations of [`NodeRun::find_archived_operations`]. If it fails, it has created nothing, and the
    /// operations run without an archive. `triggers` are those that the first one requests.
    pub(crate) fn build_archive_step(&self, operations: &[Operation], triggers: &MemoryUpdate) -> SessionStep<'a> {
        let entries: Vec<NewEntry<'_>> = operations.iter().filter_map(read_new_entry).collect();
        let (mut records, mut managed) = (String::new(), MemoryUpdate::default());
        for (operation, entry) in operations.iter().zip(&entries) {
            managed.join(managed_updates::build_update(self, operation));
            if self.needs_records(operation) {
                records += &self.build_step_records(operation);
                records += &format_record(operation.id, ["path", entry.path, "missing", "-"]);
            }
        }
        let [listed, claims] = managed.format_new_entries();
        let top = entries.first().map_or("/", NewEntry::folder);
        // Writing to memory does not fail, and the node would refuse an empty archive.
        let archive = pack_entries(top, &entries, [("records", &records), ("listed", &listed), ("claims", &claims)])
            .unwrap_or_default();
        let script = build_staging_line(top, &self.name_staging_folder(operations))
            + &build_unpacking_script(top, &entries, &self.planned_node.node);
        let action = OperationAction::script(script)
            .with_upload(FileContent::Bytes(archive.into()), entries.first().map(|first| first.path));
        SessionStep {
            title: format!("write {} paths in {top}", entries.len()).into(),
            before: triggers.to_script(&self.planned_node.node),
            action: Cow::Owned(action),
            after: MemoryUpdate::FLUSH.to_owned(),
            has_contents: false,
        }
    }
}

fn read_new_entry(operation: &Operation) -> Option<NewEntry<'_>> {
    let is_plain = write_files::is_plain(operation)
        && operation.originals.is_empty()
        && operation.change.undo.find_script().is_none();
    NewEntry::read(operation.change.verb, &operation.change.action).filter(|_| is_plain)
}

/// A tar archive with the entries below `new/`, and the `notes` beside that folder. Only the owner may read them.
fn pack_entries(top: &str, entries: &[NewEntry<'_>], notes: [(&str, &str); 3]) -> std::io::Result<Vec<u8>> {
    let mut archive = tar::Builder::new(Vec::new());
    let notes = notes.map(|(name, text)| (name.to_owned(), Some(text.as_bytes())));
    let entries = entries.iter().map(|entry| (format!("new/{}", entry.name_below(top)), entry.content));
    for (name, content) in notes.into_iter().chain([("new".to_owned(), None)]).chain(entries) {
        let mut header = tar::Header::new_gnu();
        header.set_entry_type(if content.is_some() { tar::EntryType::Regular } else { tar::EntryType::Directory });
        header.set_mode(if content.is_some() { 0o600 } else { 0o700 });
        header.set_uid(0);
        header.set_gid(0);
        header.set_size(content.map_or(0, <[u8]>::len) as u64);
        archive.append_data(&mut header, name, content.unwrap_or_default())?;
    }
    archive.into_inner()
}

/// Owners and modes are set as for a single file, since versions of tar treat them differently.
fn build_unpacking_script(top: &str, entries: &[NewEntry<'_>], node: &str) -> String {
    let quote_name = |entry: &NewEntry<'_>| shell::quote(&format!("./{}", entry.name_below(top)));
    let mut by_access: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    entries.iter().for_each(|entry| by_access.entry(entry.access).or_default().push(quote_name(entry)));
    let mut script = format!("unpack_entries {}\n", shell::quote(top));
    for (access, names) in by_access {
        script.extend(
            names.chunks(NAMES_OF_A_CALL).map(|names| format!("set_new_access {access} {}\n", names.join(" "))),
        );
    }
    let names: Vec<String> = entries.iter().filter(|entry| entry.folder() == top).map(quote_name).collect();
    script + &format!("put_entries {} {}\n", shell::quote(&escape_word(node)), names.join(" "))
}
