//! Joins the changes of many kernel parameters into one change, so that the node saves their common file once.

use super::PlannedChange;
use crate::resource::machine::sysctl;
use crate::resource::shared::*;

/// Fewer parameters stay operations of their own, which succeed or fail one by one.
const FEWEST_JOINED: usize = 40;

/// Replaces each long series of adjacent changes of parameters by one change.
pub(super) fn join_sysctl_changes(changes: Vec<PlannedChange>, resources: &[Arc<dyn Resource>]) -> Vec<PlannedChange> {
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
    let is_free = |planned: &PlannedChange| {
        !planned.change.guards_access && !matches!(planned.change.judged_then, Some(ChangeNote::Precondition(_)))
    };

    spanned.iter().all(|resource| resource.kind() == sysctl::KIND.name && resource.common().final_reason.is_none())
        && first.common().needs == last.common().needs
        && one.change.verb == next.change.verb
        && is_free(one)
        && is_free(next)
}

fn join_series(series: Vec<PlannedChange>, resources: &[Arc<dyn Resource>]) -> PlannedChange {
    let (verb, turn) = series.first().map(|first| (first.change.verb, first.turn)).unwrap_or_default();
    let action = if verb == OperationVerb::Remove { "remove" } else { "set" };
    let title = format!("{action} {} kernel parameters", series.len());

    let mut change = ResourceChange { verb, title, ..ResourceChange::default() };
    let (mut indexes, mut created, mut script) = (Vec::new(), Vec::new(), String::new());
    for planned in series {
        let key = resources.get(planned.turn).map_or("", |resource| resource.name());
        script += &planned.change.action.to_script();
        add_part(&mut change, key, planned.change);
        indexes.extend(planned.resources);
        created.extend(planned.created);
    }

    change.action = OperationAction::script(script);
    PlannedChange { resources: indexes, turn, change, created }
}

/// Adds everything but the action of the change of `key`.
fn add_part(joined: &mut ResourceChange, key: &str, part: ResourceChange) {
    for AttributeDiff { name, before, after } in part.diff.attributes {
        joined.diff.add(&format!("{key} {name}"), before.as_deref(), after.as_deref());
    }
    joined.remarks.extend(part.judged_then.map(|note| ("note", format!("{key}: {}", note.as_str()))));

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
}
