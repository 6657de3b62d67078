//! `directory`: a folder and its "access", which is its owner, group and mode. Missing parent folders are created.

use super::ChangeResult;
use super::access_below::AccessBelow;
use super::file::{FileResource, format_attribute_names};
use super::file_access::DesiredAccess;
use super::folder_content::{ExclusiveFolder, PathList};
use crate::impl_declared;
use crate::resource::shared::node_memory::NodeMemory;
use crate::resource::shared::path::{self, ContentDetail, PathState, PathType};
use crate::resource::shared::*;
use crate::resource::storage::mounts_below::{reject_mounts, request_inner_mounts, request_mounts};
use suil_base::core::shell;

pub const KIND: ResourceKind = ResourceKind {
    name: "directory",
    purpose: "Manages a folder, and creates missing parents.",
    naming: ResourceNaming { placeholder: "PATH", meaning: "the folder's absolute path" },
    attributes: DirectoryAttributes::TABLE,
    build,
    join: None,
    footprint: Footprint::of_path,
    tools: &[],
    failure: FailedChange::Partial,
    undo: UndoRule::BY_CHANGE,
    // A folder that has left the data can be pruned, unless it is a mount point or contains more than the run removes.
    removal: Some(RemovalRule::by_ensure(RemovalTurn::Folders, RemovalGuard::Entries)),
    mount_order: MountOrder::ByPath,
};

#[derive(Attributes)]
struct DirectoryAttributes {
    #[attribute(flatten)]
    ownership: Ownership,
    /// The group for a new folder; an existing folder keeps its group.
    #[attribute(read = GivenAttribute::account, for_stock_modules)]
    initial_group: Option<String>,
    /// The permissions in octal, such as `0750`.
    #[attribute(if_omitted = "unchanged, or `0755` if new")]
    mode: Option<Mode>,
    /// `yes` gives newly created parents the same owner, group and mode.
    parents: bool,
    /// `yes` also sets the owner, group and permissions of everything inside, without making files executable.
    recursive: bool,
    /// The resources that may be in the folder, such as `file /srv/app/a.conf`; everything else in it is deleted.
    #[attribute(shown_as = Texts)]
    only: Option<Vec<ResourceId>>,
    /// `absent` removes the folder if it is empty.
    ensure: Ensure,
    /// `yes` lets `ensure: absent` delete a folder with its contents.
    purge: bool,
}

const DEFAULT_MODE: u32 = 0o755;

const ENTRIES_FACT: &str = "folder_entries";

#[derive(Debug)]
struct DirectoryResource {
    common: CommonAttributes,
    /// The owner, group and mode.
    access: DesiredAccess,
    /// The access of a folder that does not exist yet.
    initial_access: DesiredAccess,
    /// True if missing parent folders get `initial_access` too.
    shares_access: bool,
    present: bool,
    /// True if `absent` removes the folder with its content, and not only an empty folder.
    purge: bool,
    /// For `recursive`: the access of everything in the folder.
    below: Option<AccessBelow>,
    /// For `only`: the paths that may stay in the folder.
    only: Option<ExclusiveFolder>,
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let path = from.absolute_path("path", from.name)?;
    let DirectoryAttributes { ownership, initial_group, mode, parents, recursive, only, ensure, purge } =
        Attributes::read(from)?;

    let present = ensure.is_present();
    if purge && present {
        return Err(from
            .attribute_problem("purge", "is only valid with `ensure = \"absent\"`")
            .expected("expected `ensure = \"absent\"` as well"));
    }
    if !present && is_top_level(&path) {
        return Err(from.problem("a top-level folder of a node is never removed").expected("expected a deeper path"));
    }

    let only = only.map(|only| ExclusiveFolder::new(from, &path, only)).transpose()?;
    if !present && (recursive || only.is_some()) {
        return Err(from
            .problem("it is absent, but `recursive` or `only` is set")
            .about_attribute("only")
            .expected("expected one of the two"));
    }

    // An existing folder keeps the values that the data does not set.
    let enforces_defaults = false;
    let access = DesiredAccess::new(ownership, mode, DEFAULT_MODE, enforces_defaults);
    if recursive && access.given().is_empty() {
        return Err(from
            .attribute_problem("recursive", "is set, but changes nothing")
            .expected("expected `owner`, `group` or `mode`"));
    }
    if recursive && is_top_level(&path) {
        return Err(from
            .attribute_problem("recursive", "would change everything in a top-level folder of the node")
            .expected("expected a deeper path"));
    }

    Ok(Arc::new(DirectoryResource {
        below: recursive.then(|| AccessBelow { folder: path.clone(), access: access.clone() }),
        only,
        initial_access: DesiredAccess { group: access.group.clone().or(initial_group), ..access.clone() },
        access,
        shares_access: parents,
        present,
        purge,
        common: from.common(path)?,
    }))
}

/// Builds the directory that stands in for a `file` with `or_directory` on a node where the path is a folder. Returns
/// `None` for the removal of a top-level folder, which suil never does.
pub(super) fn build_instead_of_file(file: &FileResource) -> Option<Arc<dyn Resource>> {
    if !file.present && is_top_level(&file.path) {
        return None;
    }

    let access = DesiredAccess { default_mode: DEFAULT_MODE, ..file.access.clone() };
    Some(Arc::new(DirectoryResource {
        common: file.common.clone(),
        initial_access: access.clone(),
        access,
        shares_access: false,
        present: file.present,
        purge: !file.present,
        below: None,
        only: None,
    }))
}

fn is_top_level(path: &str) -> bool {
    path::parent_folder(path) == "/"
}

impl_declared!(DirectoryResource, KIND.name);

impl Resource for DirectoryResource {
    fn requests(&self) -> Vec<FactRequest> {
        let mut requests = vec![self.request()];
        requests.extend(self.below.iter().map(AccessBelow::request));
        requests.extend(self.only.iter().flat_map(|only| [only.request(), request_inner_mounts(self.name())]));
        requests.extend((!self.present).then(|| request_mounts(self.name())));
        requests.extend(self.purge.then(|| self.request_entries()));
        requests.extend(self.request_parents().map(|(_, request)| request));
        requests
    }

    fn wanted(&self) -> PlainValue {
        let mut wanted = PlainValue::from_texts([("path", self.name())]);
        wanted.set("ensure", if self.present { "present" } else { "absent" });
        if self.present {
            self.access.wanted(&mut wanted);
            self.below.is_some().add_to(&mut wanted, "recursive");
        } else {
            wanted.set("purge", self.purge);
        }
        wanted
    }

    fn wanted_path(&self) -> WantedPath {
        if !self.present {
            return WantedPath::default();
        }
        WantedPath { is_recursive: self.below.is_some(), ..self.access.to_wanted_path() }
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem> {
        let mut state: PathState = facts.require(self, &self.request())?;
        if !self.present {
            return self.remove(&state, facts, effects);
        }

        path::reject_stray_link(self, &state)?;
        if effects.has(&Effect::Mounted(self.name().to_owned())) {
            return self.adjust_new_mount(&state, facts);
        }

        // The plan assumes that the `creates` of an earlier command is a file. It may be this folder, so
        // its creation is planned.
        if state.is_type_guessed && state.kind == PathType::File {
            state.kind = PathType::Missing;
        }
        match state.follow_links().0 {
            // A broken symlink also leads to `Missing`, but it is in the way, and the last arm refuses it.
            PathType::Missing if state.kind == PathType::Missing => self.create(&state, facts, effects),
            PathType::Directory => self.update(&state, facts, effects, force),
            other => Err(path::wrong_type_problem(self, &state.kind, other)),
        }
    }

    fn tools(&self) -> Vec<&'static str> {
        let reads_content = self.purge || self.below.is_some() || self.only.is_some();
        match self.present {
            _ if reads_content => vec!["awk", "find"],
            true => Vec::new(),
            false => vec!["awk"],
        }
    }

    fn claim(&self) -> Option<(&str, PathClaim)> {
        Some((self.name(), PathClaim::Whole))
    }

    fn simulate(&self, facts: &mut Facts) {
        let below = self.below.iter().map(AccessBelow::request);
        for request in below.chain(self.only.iter().map(ExclusiveFolder::request)) {
            facts.put(&request, &PathList::default());
        }
        if !self.present {
            return path::simulate_state(facts, &self.request(), PathState::simulate_removal);
        }

        for folder in self.parent_folders() {
            path::simulate_known_state(facts, folder, |state| {
                if state.is_missing() {
                    // A broken symlink is treated as missing, too.
                    state.kind = PathType::Missing;
                    DesiredAccess::of_new_path(DEFAULT_MODE).simulate(state, PathType::Directory);
                }
            });
        }
        path::simulate_state(facts, &self.request(), |state| self.access.simulate(state, PathType::Directory));
    }
}

/// For a directory with `only`, returns the paths that it may contain.
pub fn find_exclusive_folder(resource: &dyn Resource) -> Option<&ExclusiveFolder> {
    resource.downcast::<DirectoryResource>()?.only.as_ref()
}

/// True for a `directory` that gives its folder an owner, a group or a mode.
pub fn sets_folder_access(resource: &dyn Resource) -> bool {
    resource.downcast::<DirectoryResource>().is_some_and(|folder| folder.present && !folder.access.given().is_empty())
}

/// The common part of the changes that create a folder or its parents.
fn begin_creation(folder: &str, attributes: Vec<AttributeDiff>) -> ResourceChange {
    ResourceChange {
        verb: OperationVerb::Create,
        diff: ResourceDiff { attributes, text: None },
        brings: vec![Effect::Path(folder.to_owned())],
        undo: Undo::saves([NodeState::Access(folder.to_owned())]),
        ..ResourceChange::default()
    }
}

impl DirectoryResource {
    fn request(&self) -> FactRequest {
        path::request_path(&self.common.name, ContentDetail::Nothing)
    }

    fn create(&self, state: &PathState, facts: &Facts, effects: &PlannedEffects) -> ChangeResult {
        let missing_parents = self.find_missing_parents(facts, effects);
        let mut changes = self.make_parents(&missing_parents);

        let access = self.initial_access.script_arguments(state, None);
        changes.push(ResourceChange {
            title: format!("make directory {}{}", self.name(), state.format_through(self.name())),
            action: ActionCode::MakeDirectory { path: self.name().to_owned(), access }.into(),
            made_parents: missing_parents.iter().map(|(folder, _)| ResourceId::new(KIND.name, folder)).collect(),
            guards_access: state.is_access_path(self.name()),
            ..begin_creation(self.name(), self.initial_access.new_attributes(state))
        });

        // An earlier operation may bring the folder with a content.
        if effects.is_filled(self.name()) {
            if let Some(below) = &self.below {
                let force = true;
                changes.extend(below.compare(self, facts, force)?);
            }
            if let Some(only) = &self.only {
                // For a `tree`, the folders that suil once created empty stay, since git does not store empty folders.
                let only = only.spare_formerly_empty(&NodeMemory::read(facts).managed);
                changes.push(only.build_expected_removal(effects));
            }
        }
        Ok(changes)
    }

    /// The facts are about the folder that an earlier operation mounts over. Only what the data gives is set, because the
    /// filesystem may have an owner and a mode of its own.
    fn adjust_new_mount(&self, state: &PathState, facts: &Facts) -> ChangeResult {
        let mut changes = Vec::new();
        if sets_folder_access(self) {
            let (path, attributes) = (self.name(), self.access.given());
            let script = format!("set_given_access {} {}\n", shell::quote(path), self.access.format_given());
            changes.push(ResourceChange {
                title: format!("set {} of {path}", format_attribute_names(&attributes)),
                diff: ResourceDiff { attributes, text: None },
                action: OperationAction::script(script),
                undo: Undo::saves([NodeState::Access(path.to_owned())]),
                guards_access: state.is_access_path(path),
                ..ResourceChange::default()
            });
        }
        if let Some(below) = &self.below {
            changes.extend(below.compare(self, facts, true)?);
        }
        Ok(changes)
    }

    fn update(&self, state: &PathState, facts: &Facts, effects: &PlannedEffects, force: bool) -> ChangeResult {
        let mut changes = Vec::new();
        if force || !self.access.differs(state).is_empty() {
            let (shown_path, script_path) = (self.name(), self.name());
            let change = self.access.build_change(shown_path, script_path, state);
            changes.push(ResourceChange { brings: vec![Effect::Path(self.name().to_owned())], ..change });
        }

        if let Some(below) = &self.below {
            changes.extend(below.compare(self, facts, force)?);
        }
        if let Some(only) = &self.only {
            changes.extend(only.compare(self, facts, effects)?);
        }
        Ok(changes)
    }

    /// The requests for the parent folders, from the top down. The plan needs to know a missing parent to give it the
    /// access of this folder, or to record it for a later removal. suil never removes a top-level folder, so that one
    /// is requested only with `parents`.
    fn request_parents(&self) -> impl Iterator<Item = (&str, FactRequest)> {
        let is_needed = |folder: &&str| self.present && (self.shares_access || !is_top_level(folder));
        let folders = self.parent_folders().into_iter().rev().filter(is_needed);
        folders.map(|folder| (folder, path::request_path(folder, ContentDetail::Nothing)))
    }

    fn find_missing_parents(&self, facts: &Facts, effects: &PlannedEffects) -> Vec<(&str, PathState)> {
        let states = self.request_parents().filter_map(|(folder, request)| Some((folder, facts.read(&request).ok()?)));
        let is_missing = |(folder, state): &(&str, PathState)| {
            state.kind == PathType::Missing && !effects.has(&Effect::Path((*folder).to_owned()))
        };
        states.filter(is_missing).collect()
    }

    /// The changes that create missing parents with the access of this folder. Without `parents`, only folders in the
    /// home of the owner are created this way, and they keep the default mode.
    fn make_parents(&self, missing: &[(&str, PathState)]) -> Vec<ResourceChange> {
        let home = self.access.owner.as_ref().map(|owner| format!("/home/{owner}/"));
        let is_shared = |folder: &str| self.shares_access || home.as_ref().is_some_and(|home| folder.starts_with(home));

        let mode = self.initial_access.mode.filter(|_| self.shares_access);
        let parent_access = DesiredAccess { mode, ..self.initial_access.clone() };
        let make = |(folder, state): &(&str, PathState)| {
            let (quoted, access) = (shell::quote(folder), parent_access.script_arguments(state, None));
            ResourceChange {
                title: format!("make directory {folder}"),
                action: OperationAction::script(format!("make_directory {quoted} {access}\n")),
                // A package or a new account may bring the folder first.
                guard: Some(CommandGuard::only_if(&format!("[ ! -e {quoted} ]"), "the folder exists")),
                made_parents: vec![ResourceId::new(KIND.name, folder)],
                ..begin_creation(folder, parent_access.new_attributes(state))
            }
        };
        missing.iter().filter(|(folder, _)| is_shared(folder)).map(make).collect()
    }

    fn request_entries(&self) -> FactRequest {
        FactRequest::typed::<PathList>(ENTRIES_FACT, [self.name()]).outside_state()
    }

    /// The parent folders that are created if they are missing.
    fn parent_folders(&self) -> Vec<&str> {
        path::list_folders_above(self.name()).filter(|folder| *folder != "/").collect()
    }

    fn remove(&self, state: &PathState, facts: &Facts, effects: &PlannedEffects) -> ChangeResult {
        let command = if self.purge { path::RemovalCommand::WholeFolder } else { path::RemovalCommand::EmptyFolder };
        match state.kind {
            // The removal is planned anyway if an earlier operation may create the folder.
            PathType::Missing => return Ok(path::build_expected_removal(self.name(), effects, command)),
            PathType::Directory => reject_mounts(self, facts, effects)?,
            ref other => return Err(path::wrong_type_problem(self, &state.kind, other)),
        }

        let mut change = path::build_removal(self.name(), state, command);
        change.title = format!("remove directory {}{}", self.name(), state.format_through(self.name()));
        if self.purge {
            change.title.push_str(" and all that is in it");
            let entries: PathList = facts.require(self, &self.request_entries())?;
            change.undo = entries.build_removal_undo();
            let lost = FoundFile::Folder(vec![self.name().to_owned()]);
            change.replaces.extend((entries.count > 0).then(|| ReplacedFile::new(self.name(), lost)));
            change.diff.attributes.extend(entries.to_attributes(self.name(), Some("present"), Some("absent")));
        } else {
            change.judged_then = Some(ChangeNote::Advice("it is removed only if it is empty".to_owned()));
        }
        Ok(vec![change])
    }
}
