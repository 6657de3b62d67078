//! Lists of the paths in a folder, and `only` of `directory`: the paths that may be in it.

use super::{directory, file};
use crate::resource::shared::node_memory::{ManagedList, NodeMemory};
use crate::resource::shared::path::is_below;
use crate::resource::shared::*;
use crate::resource::storage::mounts_below;
use std::borrow::Cow;
use std::collections::BTreeSet;
use suil_base::core::shell;

const STRAYS_FACT: &str = "strays";

/// The kind of an entry in `only` which says that the others come from the source of a `tree`.
pub const OF_TREE: &str = "tree";

/// The number of paths that a plan lists.
const SHOWN: usize = 100;

/// `journal_most_kib` of the node.
const JOURNAL_KIB: u64 = 10 * 1024;

/// A list of paths on a node, relative to a folder. It is the answer of `fact_list`.
#[derive(Debug, Default)]
pub struct PathList {
    pub count: usize,
    /// Sorted. If there are too many, some are missing.
    pub paths: Vec<String>,
    /// True if the journal can keep all of them, with their content.
    pub fits_journal: bool,
}

impl Fields for PathList {
    fn read(reader: &mut FieldReader<'_>) -> PathList {
        let count = reader.read::<u64>("count") as usize;
        let lines: Vec<String> = reader.read("list");
        let mut paths = Vec::from_iter(lines.iter().map(|line| line.strip_prefix("./").unwrap_or(line).to_owned()));
        paths.sort();

        let size = reader.read::<Option<String>>("removed_kib").and_then(|kib| kib.parse::<u64>().ok());
        PathList { count, paths, fits_journal: count == 0 || size.is_some_and(|kib| kib < JOURNAL_KIB) }
    }

    fn write(&self, fields: &mut FactFields) {
        fields.write("count", &(self.count as u64));
        fields.write("list", &self.paths);
        fields.write("removed_kib", &self.fits_journal.then_some(0u64));
    }
}

impl PathList {
    pub fn build_removal_undo(&self) -> Undo {
        if self.fits_journal { Undo::saves([NodeState::Removals]) } else { Undo::of_removals() }
    }

    /// The first paths, and the number of the others.
    pub fn to_attributes(&self, folder: &str, before: Option<&str>, after: Option<&str>) -> Vec<AttributeDiff> {
        let paths = self.paths.iter().take(SHOWN);
        let mut shown =
            Vec::from_iter(paths.map(|path| AttributeDiff::new(&format!("{folder}/{path}"), before, after)));
        if self.count > shown.len() {
            shown.push(AttributeDiff::new(&format!("and {} more", self.count - shown.len()), before, after));
        }
        shown
    }
}

/// A folder that may contain only the paths of some resources.
#[derive(Clone, Debug)]
pub struct ExclusiveFolder {
    folder: String,
    /// Relative to the folder, sorted.
    kept: Vec<String>,
    is_of_tree: bool,
}

/// True for a file that is only there to make git store its folder.
pub fn is_placeholder_file(path: &str) -> bool {
    path.rsplit('/').next().is_some_and(|name| [".gitkeep", ".keep", ".gitignore"].contains(&name))
}

impl ExclusiveFolder {
    /// `only` is the attribute of that name.
    ///
    /// # Errors
    /// It contains a resource without a path in the folder.
    pub fn new(from: &ResourceAttributes<'_>, folder: &str, only: Vec<ResourceId>) -> Result<ExclusiveFolder, Problem> {
        if folder.matches('/').count() < 2 {
            return Err(from
                .attribute_problem("only", "would remove the content of a top-level folder of the node")
                .expected("expected a deeper path"));
        }

        let (marks, ids): (Vec<_>, Vec<_>) = only.into_iter().partition(|id| id.kind() == OF_TREE);
        let mut kept = Vec::new();
        for id in ids {
            let paths = id.footprint().paths.into_iter();
            let inside = paths.filter_map(|path| Some(path.strip_prefix(folder)?.strip_prefix('/')?.to_owned()));
            let inside: Vec<String> = inside.filter(|path| !path.is_empty() && !path.contains('\n')).collect();
            if inside.is_empty() {
                return Err(from
                    .attribute_problem("only", &format!("contains `{id}`"))
                    .expected(format!("expected resources with a path in {folder}")));
            }
            kept.extend(inside);
        }
        kept.sort();
        kept.dedup();
        Ok(ExclusiveFolder { folder: folder.to_owned(), kept, is_of_tree: !marks.is_empty() })
    }

    /// The same folder, which also keeps the folders that were empty in an earlier source. git does not store an empty folder, so
    /// a clone lacks it by no choice of its user. In the node's list, such a folder has no files.
    pub fn spare_formerly_empty(&self, list: &ManagedList) -> Cow<'_, ExclusiveFolder> {
        if !self.is_of_tree {
            return Cow::Borrowed(self);
        }

        let lost = |kind: &'static str| {
            let paths = list.iter().filter(move |(id, _)| id.kind() == kind).map(|(id, _)| id.name());
            paths.filter(|path| self.removes(path))
        };
        let filled: BTreeSet<&str> = lost(file::KIND.name)
            .filter(|path| !is_placeholder_file(path))
            .flat_map(path::list_folders_above)
            .collect();

        let mut spared = self.clone();
        let empty = lost(directory::KIND.name).filter(|folder| !filled.contains(folder));
        spared.kept.extend(empty.filter_map(|folder| folder.get(self.folder.len() + 1..)).map(str::to_owned));
        spared.kept.sort();
        Cow::Owned(spared)
    }

    pub fn request(&self) -> FactRequest {
        FactRequest::typed::<PathList>(STRAYS_FACT, [self.folder.as_str(), &self.kept.join("\n")])
    }

    /// True if the folder loses `path`.
    pub fn removes(&self, path: &str) -> bool {
        let inside = path.strip_prefix(&self.folder).and_then(|rest| rest.strip_prefix('/'));
        let Some(inside) = inside else { return false };
        let mut above = inside.match_indices('/').filter_map(|(end, _)| inside.get(..end)).chain([inside]);
        let below = format!("{inside}/");
        let next = self.kept.get(self.kept.partition_point(|kept| *kept < below));
        !above.any(|path| self.kept.binary_search_by(|kept| kept.as_str().cmp(path)).is_ok())
            && !next.is_some_and(|kept| kept.starts_with(&below))
    }

    /// The change that removes everything else.
    ///
    /// # Errors
    /// The content is unknown, is too much to be listed, or is on another mount.
    pub fn compare(
        &self,
        resource: &dyn Resource,
        facts: &Facts,
        effects: &PlannedEffects,
    ) -> Result<Option<ResourceChange>, Problem> {
        let found: PathList = facts.require(resource, &self.request())?;
        self.spare_formerly_empty(&NodeMemory::read(facts).managed).remove_strays(resource, found, facts, effects)
    }

    fn remove_strays(
        &self,
        resource: &dyn Resource,
        found: PathList,
        facts: &Facts,
        effects: &PlannedEffects,
    ) -> Result<Option<ResourceChange>, Problem> {
        let lost = found.paths.iter().map(|path| format!("{}/{path}", self.folder));
        let loses_files = |point: &str| lost.clone().any(|path| is_below(&path, point) && self.removes(&path));
        let request = mounts_below::request_inner_mounts(&self.folder);
        let mounts = mounts_below::MountsBelow::read(resource, &self.folder, &request, facts, effects)?;
        mounts.reject(|point| point != self.folder && loses_files(point))?;
        mounts.reject_removal(|path| self.removes(path) && loses_files(path))?;

        if found.count > found.paths.len() {
            let help = if self.is_of_tree {
                "to keep a subfolder, give the source a folder of that name with only a `.gitkeep`. \
                 Otherwise remove the paths on the node"
            } else {
                "remove them on the node, or check the folder"
            };
            return Err(resource.problem(&format!("`only` would remove {} paths", found.count)).help(help));
        }

        let is_needed = |path: &&String| self.removes(&format!("{}/{path}", self.folder));
        let strays: Vec<String> = found.paths.iter().filter(is_needed).cloned().collect();
        let strays = PathList { count: strays.len(), paths: strays, fits_journal: found.fits_journal };
        if strays.count == 0 {
            return Ok(effects
                .may_bring_file(&format!("{}/", self.folder))
                .then(|| self.build_expected_removal(effects)));
        }

        // A folder goes with its content.
        let all: BTreeSet<&str> = strays.paths.iter().map(String::as_str).collect();
        let is_inner = |path: &&String| {
            path.match_indices('/').any(|(end, _)| path.get(..end).is_some_and(|above| all.contains(above)))
        };
        let outer = strays.paths.iter().filter(|path| !is_inner(path));
        let outer: Vec<String> = outer.map(|path| format!("{}/{path}", self.folder)).collect();
        let script: String = outer.iter().map(|path| path::RemovalCommand::WholeFolder.to_script(path)).collect();
        let count = if strays.count == 1 { "1 path".to_owned() } else { format!("{} paths", strays.count) };
        Ok(Some(ResourceChange {
            verb: OperationVerb::Remove,
            title: format!("remove {count} from {}", self.folder),
            diff: ResourceDiff {
                attributes: strays.to_attributes(&self.folder, Some("present"), Some("absent")),
                text: None,
            },
            action: OperationAction::script(script),
            undo: strays.build_removal_undo(),
            replaces: vec![ReplacedFile::new(&self.folder, FoundFile::Folder(outer))],
            guards_access: access_paths::contains_access_path(&self.folder),
            ..ResourceChange::default()
        }))
    }

    /// The change that removes what an earlier operation adds to the folder.
    pub fn build_expected_removal(&self, effects: &PlannedEffects) -> ResourceChange {
        let (bringer, judged) = path::name_bringer(&format!("{}/", self.folder), effects);
        let arguments = shell::join([self.folder.as_str(), &self.kept.join("\n")]);
        ResourceChange {
            verb: OperationVerb::Remove,
            title: format!("remove what {bringer} adds to {}", self.folder),
            action: OperationAction::script(format!("remove_strays {arguments}\n")),
            undo: Undo::of_removals(),
            guard: Some(CommandGuard::only_if(&format!("has_strays {arguments}"), "nothing was added")),
            judged_then: Some(ChangeNote::Precondition(judged.to_owned())),
            guards_access: access_paths::contains_access_path(&self.folder),
            ..ResourceChange::default()
        }
    }
}
