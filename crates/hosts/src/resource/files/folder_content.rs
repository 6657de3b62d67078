//! The attribute `only` of `directory`, which removes the strays: all paths in the folder that belong to none of the
//! listed resources. Also has [`PathList`], in which a node reports the paths in a folder.

use super::{directory, file};
use crate::resource::shared::node_memory::{ManagedList, NodeMemory};
use crate::resource::shared::path::is_below;
use crate::resource::shared::*;
use crate::resource::storage::mounts_below;
use std::borrow::Cow;
use std::collections::BTreeSet;
use suil_base::core::{plural::format_count, shell};

const STRAYS_FACT: &str = "strays";

/// `tree` copies a folder of a module to the node. It marks its `only` with an entry of this kind.
pub const OF_TREE: &str = "tree";

/// The number of paths that a plan lists.
const SHOWN_PATHS: usize = 100;

/// The most that the undo journal saves for one removal. `journal_most_kib` on the node has the same value.
const JOURNAL_KIB: u64 = 10 * 1024;

/// A list of paths on a node, relative to a folder, as the shell function `fact_list` reports it.
#[derive(Debug, Default)]
pub struct PathList {
    /// The number of all paths.
    pub count: usize,
    /// Sorted. If there are too many, some are missing.
    pub paths: Vec<String>,
    /// True if the undo journal can keep all of them, with their content.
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
    /// The node saves what is removed in both cases. With `of_removals`, the plan adds that it may be too large for
    /// that.
    pub fn build_removal_undo(&self) -> Undo {
        if self.fits_journal { Undo::saves([NodeState::Removals]) } else { Undo::of_removals() }
    }

    /// The diff for a plan: the first paths, and then the number of the remaining ones.
    pub fn to_attributes(&self, folder: &str, before: Option<&str>, after: Option<&str>) -> Vec<AttributeDiff> {
        let paths = self.paths.iter().take(SHOWN_PATHS);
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
    /// The paths that stay, relative to the folder and sorted.
    kept: Vec<String>,
    is_of_tree: bool,
}

/// True for a file that is only there to make git store its folder.
pub fn is_placeholder_file(path: &str) -> bool {
    path.rsplit('/').next().is_some_and(|name| [".gitkeep", ".keep", ".gitignore"].contains(&name))
}

/// The folders above a relative path: `a` and `a/b` for `a/b/c`.
fn list_parents(path: &str) -> impl Iterator<Item = &str> {
    path.match_indices('/').filter_map(|(end, _)| path.get(..end))
}

impl ExclusiveFolder {
    /// Fails if `only` lists a resource that has no path in the folder.
    pub fn new(from: &ResourceAttributes<'_>, folder: &str, only: Vec<ResourceId>) -> Result<ExclusiveFolder, Problem> {
        if folder.matches('/').count() < 2 {
            return Err(from
                .attribute_problem("only", "would remove the content of a top-level folder of the node")
                .expected("expected a deeper path"));
        }

        let (tree_marks, ids): (Vec<_>, Vec<_>) = only.into_iter().partition(|id| id.kind() == OF_TREE);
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
        Ok(ExclusiveFolder { folder: folder.to_owned(), kept, is_of_tree: !tree_marks.is_empty() })
    }

    /// For a `tree`, also keeps the folders that suil once created without files. git does not store empty folders, so
    /// a fresh clone lacks them although nobody has removed them.
    pub fn spare_formerly_empty(&self, list: &ManagedList) -> Cow<'_, ExclusiveFolder> {
        if !self.is_of_tree {
            return Cow::Borrowed(self);
        }

        // `list` has the resources that suil has managed on the node. The lost ones are no longer in the tree.
        let lost = |kind| list.list_kind(kind).map(ResourceId::name).filter(|path| self.removes(path));
        let lost_files = lost(file::KIND.name).filter(|path| !is_placeholder_file(path));
        let once_filled: BTreeSet<&str> = lost_files.flat_map(path::list_folders_above).collect();

        let mut spared = self.clone();
        let empty = lost(directory::KIND.name).filter(|folder| !once_filled.contains(folder));
        spared.kept.extend(empty.filter_map(|folder| folder.get(self.folder.len() + 1..)).map(str::to_owned));
        spared.kept.sort();
        Cow::Owned(spared)
    }

    pub fn request(&self) -> FactRequest {
        FactRequest::typed::<PathList>(STRAYS_FACT, [self.folder.as_str(), &self.kept.join("\n")])
    }

    /// True if `path` is a stray: it is in the folder, and is neither a kept path nor inside or above one.
    pub fn removes(&self, path: &str) -> bool {
        let inside = path.strip_prefix(&self.folder).and_then(|rest| rest.strip_prefix('/'));
        let Some(inside) = inside else { return false };
        let is_kept = |path: &str| self.kept.binary_search_by(|kept| kept.as_str().cmp(path)).is_ok();

        let prefix = format!("{inside}/");
        // `kept` is sorted, so a path below `inside` would be the first one from `prefix` on.
        let next = self.kept.get(self.kept.partition_point(|kept| *kept < prefix));
        let contains_kept_path = next.is_some_and(|kept| kept.starts_with(&prefix));
        !is_kept(inside) && !list_parents(inside).any(is_kept) && !contains_kept_path
    }

    /// Returns the change that removes the strays. Fails if there are too many to list, or if a mount would lose files.
    pub fn compare(
        &self,
        resource: &dyn Resource,
        facts: &Facts,
        effects: &PlannedEffects,
    ) -> Result<Option<ResourceChange>, Problem> {
        let reported: PathList = facts.require(resource, &self.request())?;
        let spared = self.spare_formerly_empty(&NodeMemory::read(facts).managed);
        let to_absolute = |path: &String| format!("{}/{path}", self.folder);
        let mut paths = reported.paths.clone();
        paths.retain(|path| spared.removes(&to_absolute(path)));

        let loses_files = |mount_point: &str| paths.iter().any(|path| is_below(&to_absolute(path), mount_point));
        let request = mounts_below::request_inner_mounts(&self.folder);
        let mounts = mounts_below::MountsBelow::read(resource, &self.folder, &request, facts, effects)?;
        // Refuse to remove files below an inner mount point, or from the source of a mount.
        mounts.reject(|mount_point| mount_point != self.folder && loses_files(mount_point))?;
        mounts.reject_removal(|path| spared.removes(path) && loses_files(path))?;

        // The node has not listed all strays, so the plan could not name what it removes.
        if reported.count > reported.paths.len() {
            let help = if self.is_of_tree {
                "to keep a subfolder, give the source a folder of that name with only a `.gitkeep`. \
                 Otherwise remove the paths on the node"
            } else {
                "remove them on the node, or check the folder"
            };
            return Err(resource.problem(&format!("`only` would remove {} paths", reported.count)).help(help));
        }

        if paths.is_empty() {
            let may_gain_strays = effects.may_bring_file(&format!("{}/", self.folder));
            return Ok(may_gain_strays.then(|| spared.build_expected_removal(effects)));
        }

        // A folder is removed with its content, so the paths in it need no command of their own.
        let is_stray = |path: &str| paths.binary_search_by(|stray| stray.as_str().cmp(path)).is_ok();
        let outer = Vec::from_iter(paths.iter().filter(|path| !list_parents(path).any(is_stray)).map(to_absolute));
        let script: String = outer.iter().map(|path| path::RemovalCommand::WholeFolder.to_script(path)).collect();

        let strays = PathList { count: paths.len(), paths, fits_journal: reported.fits_journal };
        let attributes = strays.to_attributes(&self.folder, Some("present"), Some("absent"));
        Ok(Some(ResourceChange {
            verb: OperationVerb::Remove,
            title: format!("remove {} from {}", format_count(strays.count, "path"), self.folder),
            diff: ResourceDiff { attributes, text: None },
            action: OperationAction::script(script),
            undo: strays.build_removal_undo(),
            replaces: vec![ReplacedFile::new(&self.folder, FoundFile::Folder(outer))],
            guards_access: access_paths::contains_access_path(&self.folder),
            ..ResourceChange::default()
        }))
    }

    /// The change that removes what an earlier operation adds to the folder.
    pub fn build_expected_removal(&self, effects: &PlannedEffects) -> ResourceChange {
        // Two phrases for the plan: what may add files, such as "a package", and when that is known.
        let (bringer, when_known) = path::name_bringer(&format!("{}/", self.folder), effects);
        let arguments = shell::join([self.folder.as_str(), &self.kept.join("\n")]);
        ResourceChange {
            verb: OperationVerb::Remove,
            title: format!("remove what {bringer} adds to {}", self.folder),
            action: OperationAction::script(format!("remove_strays {arguments}\n")),
            undo: Undo::of_removals(),
            guard: Some(CommandGuard::only_if(&format!("has_strays {arguments}"), "nothing was added")),
            judged_then: Some(ChangeNote::Precondition(when_known.to_owned())),
            guards_access: access_paths::contains_access_path(&self.folder),
            ..ResourceChange::default()
        }
    }
}
