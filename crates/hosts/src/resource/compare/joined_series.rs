//! Joins the changes of many resources that share a file into one change, so that the node saves that file once. These
//! resources are kernel parameters, and the SSH keys of one user.

use super::PlannedChange;
use crate::resource::accounts::authorized_key::{self, find_key_user};
use crate::resource::machine::sysctl;
use crate::resource::shared::*;

/// Fewer resources stay operations of their own, which succeed or fail one by one.
const FEWEST_JOINED: usize = 40;

/// What the resources of a series have in common.
#[derive(Clone, Copy, PartialEq)]
enum SharedFile<'a> {
    KernelParameters,
    KeysOf(&'a str),
}

impl<'a> SharedFile<'a> {
    fn find(resource: &'a dyn Resource) -> Option<SharedFile<'a>> {
        if resource.kind() == sysctl::KIND.name {
            return Some(SharedFile::KernelParameters);
        }
        (resource.kind() == authorized_key::KIND.name).then(|| SharedFile::KeysOf(find_key_user(resource.name())))
    }

    fn may_join(self, change: &ResourceChange) -> bool {
        match self {
            SharedFile::KernelParameters => {
                !change.guards_access && !matches!(change.judged_then, Some(ChangeNote::Precondition(_)))
            }
            // Adjacent changes of keys share their test of the login anyway, and a lockout restores their whole file.
            SharedFile::KeysOf(_) => true,
        }
    }
}

/// Replaces each long series of adjacent changes of one file by one change.
pub(super) fn join_long_series(changes: Vec<PlannedChange>, resources: &[Arc<dyn Resource>]) -> Vec<PlannedChange> {
    let series = changes.chunk_by(|one, next| may_go_together(one, next, resources));
    let lengths = Vec::from_iter(series.map(<[PlannedChange]>::len));

    let (mut remaining, mut joined) = (changes.into_iter(), Vec::new());
    for length in lengths {
        let series = remaining.by_ref().take(length);
        if length < FEWEST_JOINED {
            joined.extend(series);
        } else {
            joined.push(join_series(series.collect(), resources));
        }
    }
    joined
}

/// True if nothing has to happen between the two changes.
fn may_go_together(one: &PlannedChange, next: &PlannedChange, resources: &[Arc<dyn Resource>]) -> bool {
    // This includes the resources without a change, since a triggered command gets its change later.
    let Some(spanned @ [first, .., last]) = resources.get(one.turn..=next.turn) else { return false };
    let Some(file) = SharedFile::find(&**first) else { return false };

    spanned
        .iter()
        .all(|resource| SharedFile::find(&**resource) == Some(file) && resource.common().final_reason.is_none())
        && first.common().needs == last.common().needs
        && one.change.verb == next.change.verb
        && file.may_join(&one.change)
        && file.may_join(&next.change)
}

fn join_series(series: Vec<PlannedChange>, resources: &[Arc<dyn Resource>]) -> PlannedChange {
    let (verb, turn) = series.first().map(|first| (first.change.verb, first.turn)).unwrap_or_default();
    let action = if verb == OperationVerb::Remove { "remove" } else { "set" };
    let file = resources.get(turn).and_then(|first| SharedFile::find(&**first));

    let mut change = ResourceChange { verb, ..ResourceChange::default() };
    let actions = series.iter().map(|planned| &planned.change.action);
    if let Some(SharedFile::KeysOf(user)) = file {
        change.title = format!("{action} {} keys of {user}", series.len());
        change.action = authorized_key::join_actions(user, actions);
    } else {
        change.title = format!("{action} {} kernel parameters", series.len());
        change.action = OperationAction::script(actions.map(OperationAction::to_script).collect::<String>());
    }

    let (mut indexes, mut created) = (Vec::new(), Vec::new());
    for (number, planned) in (1..).zip(series) {
        let name = resources.get(planned.turn).map_or("", |resource| resource.name());
        for AttributeDiff { name: attribute, before, after } in &planned.change.diff.attributes {
            // The name of a key only repeats a piece of its value.
            let label = match file {
                Some(SharedFile::KeysOf(_)) => format!("{attribute} {number}"),
                _ => format!("{name} {attribute}"),
            };
            change.diff.add(&label, before.as_deref(), after.as_deref());
        }

        add_part(&mut change, name, planned.change);
        indexes.extend(planned.resources);
        created.extend(planned.created);
    }
    PlannedChange { resources: indexes, turn, change, created }
}

/// Adds everything but the action and the diff of the change of the resource `name`.
fn add_part(joined: &mut ResourceChange, name: &str, part: ResourceChange) {
    match part.judged_then {
        Some(precondition @ ChangeNote::Precondition(_)) => joined.judged_then = Some(precondition),
        note => joined.remarks.extend(note.map(|note| ("note", format!("{name}: {}", note.as_str())))),
    }

    for file in part.replaces {
        if joined.replaces.iter().all(|known| known.path != file.path) {
            joined.replaces.push(file);
        }
    }
    for effect in part.brings {
        if !joined.brings.contains(&effect) {
            joined.brings.push(effect);
        }
    }
    joined.undo.states.extend(part.undo.states);
    joined.obstacles.extend(part.obstacles);
    joined.revokes.extend(part.revokes);
    joined.guards_access |= part.guards_access;
}
