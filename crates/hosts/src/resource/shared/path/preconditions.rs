//! Checks whether the desired state of a path can be reached, and explains why not.

use super::{PathState, PathType, parent_folder, request_parent};
use crate::resource::shared::access_paths::is_access_path;
use crate::resource::shared::{
    ActionCode, ChangeNote, CommandGuard, Effect, Facts, NodeState, OperationAction, OperationVerb, PlannedEffects,
    ReplacedFile, Resource, ResourceChange, ResourceDiff, Undo,
};
use suil_base::core::{Problem, shell};

/// Adds the file, line and column at which `resource` is declared to a problem.
pub fn add_place(resource: &dyn Resource, problem: Problem) -> Problem {
    Problem { place: resource.place().or(problem.place), ..problem }
}

/// A fact is unknown, so no decision is possible.
pub fn unknown_state_problem(resource: &dyn Resource, reason: &str) -> Problem {
    resource.problem("its state is unknown").note(format!("the node reported: {reason}"))
}

/// The path has another type. suil never removes it to make room.
pub fn wrong_type_problem(resource: &dyn Resource, own_type: &PathType, followed_type: &PathType) -> Problem {
    let found = match own_type {
        PathType::Link => format!("a symlink to {}", followed_type.noun()),
        other => other.noun(),
    };
    let wanted = if resource.kind() == "download" { "file" } else { resource.kind() };
    let help = match followed_type {
        PathType::Directory if wanted == "file" => "add the name of the file to the path, or declare a `directory`",
        _ => "suil does not replace a path of another type: move it away on the node, or use another path",
    };
    resource
        .problem(&format!("the path is {found}"))
        .expected(format!("expected a {wanted}, or nothing at this path"))
        .help(help)
}

/// Refuses a *stray* symlink at the path: another user can change it, and its target belongs to a third user.
pub fn reject_stray_link(resource: &dyn Resource, found: &PathState) -> Result<(), Problem> {
    let Some(why) = &found.stray else { return Ok(()) };
    Err(resource.problem(why).help("remove the symlink on the node, or use the path that it points to"))
}

/// The path that a write to `path` changes, with all symlinks followed.
///
/// # Errors
/// A symlink is broken, leads into a missing folder, or is part of a loop.
pub fn resolve_links<'a>(resource: &dyn Resource, path: &'a str, found: &'a PathState) -> Result<&'a str, Problem> {
    match (&found.kind, &found.real) {
        (_, Some(real)) => Ok(real),
        (PathType::Link, None) => {
            let target = found.target.as_deref().unwrap_or_default();
            Err(resource.problem("the path is a broken symlink").note(format!("it points to `{target}`")))
        }
        _ => Ok(path),
    }
}

/// Checks that the folder of a path exists, or that an earlier operation creates it. Returns a line for the plan if that is known
/// only when the operation runs.
///
/// # Errors
/// The folder is missing, or the path is not a folder.
pub fn check_parent(
    resource: &dyn Resource,
    path: &str,
    facts: &Facts,
    effects: &PlannedEffects,
) -> Result<Option<ChangeNote>, Problem> {
    let folder = parent_folder(path);
    let found: PathState = facts.require(resource, &request_parent(path))?;
    reject_stray_link(resource, &found)?;

    let expect_from = |source: &str| Ok(Some(ChangeNote::Precondition(format!("{folder} must come with {source}"))));
    match found.follow_links().0 {
        PathType::Directory => Ok(None),
        _ if effects.has(&Effect::Path(folder.to_owned())) => Ok(None),
        PathType::Missing if effects.is_filled(folder) => expect_from("an earlier operation"),
        PathType::Missing if effects.any_package() => expect_from("a package"),
        PathType::Missing => {
            // A missing folder in the home of the resource's owner should get the same owner.
            let owner = resource.declaration().read_ownership().owner;
            let owner = owner.filter(|owner| folder.starts_with(&format!("/home/{owner}/")));
            let attributes = owner.map(|owner| format!(": {{owner: {owner}}}")).unwrap_or_default();
            Err(resource
                .problem(&format!("`{folder}` does not exist"))
                .help(format!("declare `directory {folder}{attributes}` before it")))
        }
        other => Err(resource
            .problem(&format!("`{folder}` is {}", other.noun()))
            .expected("expected a directory at this path")),
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum RemovalCommand {
    /// A file or a symlink.
    File,
    EmptyFolder,
    WholeFolder,
}

impl RemovalCommand {
    pub fn to_script(self, path: &str) -> String {
        let path = shell::quote(path);
        match self {
            RemovalCommand::File => format!("at_path {path} rm -f\n"),
            RemovalCommand::EmptyFolder => format!("at_path {path} rmdir\n"),
            RemovalCommand::WholeFolder => format!("remove_folder {path}\n"),
        }
    }
}

/// For a path that is missing and should stay missing: the conditional removal that is needed if an earlier operation may
/// create it.
pub fn build_expected_removal(path: &str, effects: &PlannedEffects, command: RemovalCommand) -> Vec<ResourceChange> {
    if !effects.may_bring_file(path) && !effects.may_bring_skeleton(path) {
        return Vec::new();
    }
    let (bringer, known_when) = name_bringer(path, effects);
    let exists = format!("[ -e {0} ] || [ -L {0} ]", shell::quote(path));
    vec![ResourceChange {
        verb: OperationVerb::Remove,
        title: format!("remove {path} if {bringer} brings it"),
        guard: Some(CommandGuard::only_if(&exists, "it does not exist")),
        action: OperationAction::script(command.to_script(path)),
        judged_then: Some(ChangeNote::Precondition(known_when.to_owned())),
        undo: build_removal_undo(path, command),
        guards_access: is_access_path(path),
        ..ResourceChange::default()
    }]
}

/// Returns two phrases for the plan: the operation that may create a file at `path`, and when suil will know whether it has.
pub fn name_bringer(path: &str, effects: &PlannedEffects) -> (&'static str, &'static str) {
    match effects.is_filled(path) || effects.may_bring_skeleton(path) {
        true => ("an earlier operation", "known only after its folder is filled"),
        false => ("a package", AFTER_INSTALL),
    }
}

/// Why it is not known yet whether there is something to do.
pub const AFTER_INSTALL: &str = "known only after the packages are installed";

/// The change that removes a path with `command`.
pub fn build_removal(path: &str, found: &PathState, command: RemovalCommand) -> ResourceChange {
    // A symlink itself is removed, not its target.
    let through = if found.kind == PathType::Link { String::new() } else { found.format_through(path) };
    ResourceChange {
        verb: OperationVerb::Remove,
        title: format!("remove {path}{through}"),
        diff: ResourceDiff::of("ensure", Some(&found.kind.noun()), Some("absent")),
        action: ActionCode::RemovePath { path: path.to_owned(), command }.into(),
        replaces: Vec::from_iter((found.kind == PathType::File).then(|| ReplacedFile::with_state(path, found))),
        // A file needs no undo of its own: the node saves each file in `replaces`.
        undo: if found.kind == PathType::File { Undo::default() } else { build_removal_undo(path, command) },
        guards_access: found.is_access_path(path),
        ..ResourceChange::default()
    }
}

fn build_removal_undo(path: &str, command: RemovalCommand) -> Undo {
    match command {
        RemovalCommand::WholeFolder => Undo::of_removals(),
        _ => Undo::saves([NodeState::Entry(path.to_owned())]),
    }
}
