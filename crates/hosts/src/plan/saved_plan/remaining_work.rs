//! Decides what is left of an approved plan if its node has done a part of it meanwhile, as a replica does.

use super::SavedOperation;
use crate::plan::{Operation, OperationVerb, ResourceId};
use crate::resource::ChangeNote;
use std::collections::{BTreeSet, HashSet};

/// Returns the ids of the `approved` operations that are no longer needed, or `None` if the node needs anything that was not
/// approved. `was` describes the approved operations, and `is` the operations that the node needs now.
///
/// A restart is still needed if its cause is done, unless suil did that: `by_other_run`. A triggered command is not, because
/// the node that did its cause has run it too.
pub fn find_finished_operations(
    approved: &[Operation],
    (was, is): (&[SavedOperation], &[SavedOperation]),
    by_other_run: bool,
) -> Option<BTreeSet<usize>> {
    let mut needed = is.iter().peekable();
    let mut finished = BTreeSet::new();
    let mut remaining_causes: HashSet<&ResourceId> = HashSet::new();

    for (operation, described) in approved.iter().zip(was) {
        if needed.next_if(|now| is_same_work(operation, described, now)).is_some() {
            remaining_causes.extend(&operation.resources);
            continue;
        }

        // Its cause is still to come, so something else has changed.
        if operation.triggered_by.iter().any(|cause| remaining_causes.contains(cause)) {
            return None;
        }
        if by_other_run || !is_service_reaction(operation) {
            finished.insert(operation.id);
        }
    }
    needed.peek().is_none().then_some(finished)
}

/// An operation may have lost its references to finished operations.
fn is_same_work(approved: &Operation, was: &SavedOperation, is: &SavedOperation) -> bool {
    let had_precondition = matches!(approved.change.judged_then, Some(ChangeNote::Precondition(_)));
    was.changed_fields(is).all(|field| field == "triggered_by" || field == "judged_then" && had_precondition)
}

/// No fact of the node shows whether such an operation has run.
fn is_service_reaction(operation: &Operation) -> bool {
    let is_reaction =
        operation.change.verb == OperationVerb::Run && !operation.triggered_by.is_empty() && !operation.is_pending;
    let has_unit = |id: &ResourceId| !id.footprint().units.is_empty();

    is_reaction && (operation.change.service.is_some() || operation.resources.iter().any(has_unit))
}

#[cfg(test)]
mod tests {
    use super::*;
    use suil_base::core::{Mask, PlainValue};

    /// `a b r<ab` has two changes, and a restart after both. `x` is a command.
    fn build_plan(text: &str) -> (Vec<Operation>, Vec<SavedOperation>) {
        let to_id = |name: &str| match name {
            "r" | "s" => ResourceId::new("service", name),
            "x" => ResourceId::new("command", name),
            _ => ResourceId::new("file", name),
        };
        let mut operations = Vec::new();
        for (word, id) in text.split_whitespace().zip(1..) {
            let (name, causes) = word.split_once('<').unwrap_or((word, ""));
            let triggered_by = causes.chars().map(|cause| to_id(&cause.to_string())).collect();
            let mut operation = Operation { id, resources: vec![to_id(name)], triggered_by, ..Operation::default() };
            operation.change.verb = if causes.is_empty() { OperationVerb::Change } else { OperationVerb::Run };
            operations.push(operation);
        }
        let describe =
            |operation: &Operation| SavedOperation::from_operation(operation, PlainValue::Null, &Mask::new());
        let described = operations.iter().map(describe).collect();
        (operations, described)
    }

    #[test]
    fn a_node_gets_the_rest_and_nothing_new() {
        let cases: [(&str, &str, bool, Option<&[usize]>); 14] = [
            ("a b c", "a b c", false, Some(&[])),
            ("a b c", "b", false, Some(&[1, 3])),
            ("a b c", "", false, Some(&[1, 2, 3])),
            ("a b c", "b d", false, None),
            ("a b c", "c b", false, None),
            ("a", "a a", false, None),
            ("a b r<ab", "b r<b", false, Some(&[1])),
            ("a r<a s<r", "", false, Some(&[1])),
            ("a r<a s<r", "", true, Some(&[1, 2, 3])),
            ("a x<a", "", false, Some(&[1, 2])),
            ("a r<a x<r", "", false, Some(&[1, 3])),
            ("a b x<ab", "b x<b", false, Some(&[1])),
            ("a r<a", "a", false, None),
            ("a b", "b r<b", false, None),
        ];
        for (approved, needed, by_other_run, expected) in cases {
            let ((operations, was), (_, is)) = (build_plan(approved), build_plan(needed));
            let finished = find_finished_operations(&operations, (&was, &is), by_other_run).map(Vec::from_iter);
            assert_eq!(finished.as_deref(), expected, "{approved} -> {needed}");
        }
    }
}
