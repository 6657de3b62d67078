//! `recursive` of `directory`: the owner, group and mode of everything below a folder.

use super::file::format_attribute_names;
use super::file_access::DesiredAccess;
use super::folder_content::PathList;
use crate::resource::shared::access_paths::contains_access_path;
use crate::resource::shared::*;
use suil_base::core::{plural::format_count, shell};

/// The most paths whose access the node saves for an undo.
const MOST_SAVED_PATHS: usize = 2000;

/// The wanted owner, group and mode of everything below a folder, which suil calls their access.
#[derive(Debug)]
pub struct AccessBelow {
    pub folder: String,
    pub access: DesiredAccess,
}

struct AccessBelowFact {
    /// An account or a program that the node does not have yet. Then no paths are listed.
    missing: Option<String>,
    differing: PathList,
    /// One line for each differing path: its type and mode in hexadecimal, then its name, as in `81a4 ./a.conf`.
    modes: Option<String>,
}

impl Fields for AccessBelowFact {
    fn read(reader: &mut FieldReader<'_>) -> AccessBelowFact {
        let missing: Option<String> = reader.read("missing");
        let differing = if missing.is_some() { PathList::default() } else { Fields::read(reader) };
        AccessBelowFact { missing, differing, modes: reader.read("modes") }
    }

    fn write(&self, fields: &mut FactFields) {
        fields.write("missing", &self.missing);
        fields.write("modes", &self.modes);
        self.differing.write(fields);
    }
}

impl AccessBelow {
    pub fn request(&self) -> FactRequest {
        let [owner, group, mode] = self.access.list_given();
        FactRequest::typed::<AccessBelowFact>("access_below", [self.folder.as_str(), &owner, &group, &mode])
    }

    pub fn compare(
        &self,
        resource: &dyn Resource,
        facts: &Facts,
        force: bool,
    ) -> Result<Option<ResourceChange>, Problem> {
        let fact: AccessBelowFact = facts.require(resource, &self.request())?;
        let (folder, count) = (&self.folder, fact.differing.count);
        if count == 0 && fact.missing.is_none() && !force {
            return Ok(None);
        }

        // One line of the diff for each path. Its new value is filled in below.
        let mut attributes = fact.differing.to_attributes(folder, None, None);
        for listed in &mut attributes {
            let mode = self.choose_mode(&fact, &listed.name).or(self.access.mode).map(path::format_mode);
            let values = [self.access.owner.as_deref(), self.access.group.as_deref(), mode.as_deref()];
            listed.after = Some(Vec::from_iter(values.into_iter().flatten()).join(" "));
        }

        let paths = if fact.missing.is_some() { "everything".to_owned() } else { format_count(count, "path") };
        let script = format!("set_access_below {} {}\n", shell::quote(folder), self.access.format_given());
        let limit =
            (count > MOST_SAVED_PATHS).then(|| UndoLimit::Unsaved("it changes more than 2000 paths".to_owned()));
        Ok(Some(ResourceChange {
            title: format!("set {} of {paths} in {folder}", format_attribute_names(&self.access.given())),
            diff: ResourceDiff { attributes, text: None },
            action: OperationAction::script(script),
            // The plan names no state to save, because the script finds the paths and saves their access itself.
            undo: Undo { limit, ..Undo::needless() },
            judged_then: fact.missing.map(|name| ChangeNote::Advice(format!("`{name}` does not exist yet"))),
            // If suil's own login depends on a path in the folder, a new login is tested afterwards.
            guards_access: contains_access_path(folder),
            ..ResourceChange::default()
        }))
    }

    /// The mode that a listed path gets. A file gets no special bits, and execute bits only if it has one already.
    fn choose_mode(&self, fact: &AccessBelowFact, path: &str) -> Option<u32> {
        const FOLDER: u32 = 0o40000;
        let ending = format!(" .{}", path.strip_prefix(&self.folder)?);
        let mut lines = fact.modes.as_ref()?.lines();

        let kept_bits = match lines.find_map(|line| u32::from_str_radix(line.strip_suffix(&ending)?, 16).ok())? {
            old_mode if old_mode & FOLDER != 0 => 0o7777,
            old_mode if old_mode & 0o111 != 0 => 0o777,
            _ => 0o666,
        };
        Some(self.access.mode? & kept_bits)
    }
}
