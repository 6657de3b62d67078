//! Finds out whether a plan repeats a change that someone has taken back with `suil undo`.

use crate::plan::node_memory::{
    AppliedNote, MemoryUpdate, NodeMemory, StoredEntry, UndoAuthor, UndoneValues, UnfinishedUndo, WantedContent,
    digest_declaration, name_path_subject, name_subject,
};
use crate::plan::{NewerRun, NodePlan, Operation, RepeatedChange};
use crate::run::HostRunner;
use crate::run::read::planned_node::PlannedNode;
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::{CollectMap, Mask};

/// The value of a resource that is not in the data, such as one that a prune removes.
const UNDECLARED: &str = "-";
/// The largest number of values that are remembered of one run.
const MOST_VALUES: usize = 200;

/// The values that the plan sets.
pub(super) fn describe_values(planned_node: &PlannedNode, plan: &NodePlan, runner: &HostRunner) -> UndoneValues {
    let changed: BTreeSet<String> = plan.operations.iter().flat_map(list_subjects).take(MOST_VALUES).collect();
    UndoneValues {
        run: runner.run_id.to_string(),
        values: digest_values(planned_node, changed, runner.context.vault.mask()),
    }
}

/// Returns `None` if the data of any value differs from the undone run, because someone has then corrected the change.
pub(crate) fn find_repeated_change(
    runner: &HostRunner,
    planned_node: &PlannedNode,
    plan: &NodePlan,
) -> Option<RepeatedChange> {
    let memory = NodeMemory::read(&planned_node.facts);
    let has_all_modules = runner.options.modules.is_empty();

    let mut changes = Vec::new();
    for undone in &memory.undone_values {
        let Some(author) = memory.undo_authors.iter().find(|author| author.run == undone.run) else { continue };
        let operations = Vec::from_iter(plan.operations.iter().filter(|operation| changes_any(operation, undone)));
        if operations.is_empty() {
            continue;
        }

        let values = digest_values(planned_node, undone.values.keys().cloned().collect(), runner.context.vault.mask());
        let is_corrected = undone
            .values
            .values()
            .zip(values.values())
            .any(|(before, now)| (has_all_modules || now != UNDECLARED) && differs_for_certain(before, now));
        if !is_corrected {
            changes.push(RepeatedChange {
                author: UndoAuthor::clone(author),
                is_own_undo: author.clone == runner.context.checkout.identity().clone,
                operations: operations.iter().map(|one| (one.id, one.change.title.clone())).collect(),
            });
        }
    }
    changes.into_iter().min_by_key(|change| change.is_own_undo)
}

/// An undo is settled once a run changes one of its values. An idle run settles nothing, since it may come from an old commit.
pub(super) fn forget_settled_undos(memory: &NodeMemory, plan: &NodePlan) -> MemoryUpdate {
    let mut update = MemoryUpdate::default();
    if plan.operations.is_empty() {
        return update;
    }

    let mut open_runs = BTreeSet::new();
    for undone in &memory.undone_values {
        let has_author = memory.undo_authors.iter().any(|author| author.run == undone.run);
        if has_author && !plan.operations.iter().any(|operation| changes_any(operation, undone)) {
            open_runs.insert(&undone.run);
        } else {
            update.forget(undone);
        }
    }

    for author in memory.undo_authors.iter().filter(|author| !open_runs.contains(&author.run)) {
        update.forget(author);
    }
    update
}

/// Applying an older commit of the main branch with consent undoes the newer runs, just as `suil undo` would.
pub(super) fn remember_rollbacks(
    runner: &HostRunner,
    planned_node: &PlannedNode,
    memory: &NodeMemory,
    plan: &NodePlan,
) -> MemoryUpdate {
    let mut update = MemoryUpdate::default();
    for NewerRun { run, .. } in plan.newer_work.runs.iter().filter(|newer| !newer.is_unmerged) {
        if !matches!(runner.context.checkout.count_distance(run), Some((0, 1..))) {
            continue;
        }

        let subjects = plan.operations.iter().flat_map(|operation| &operation.subjects);
        let notes = subjects.filter_map(|subject| memory.find_note(subject)).filter(|note| note.run == run.key);
        let values = notes.take(MOST_VALUES).filter_map(|note| {
            Some((UndoneValues::name_subject(&note.subject), recall_value(planned_node, memory, note)?))
        });

        update.remember(&UndoneValues { run: run.id.clone(), values: values.collect_map() });
        update.remember(&describe_author(runner, &run.id));
    }
    update
}

/// The script with which `suil undo` says that it has finished, and who has undone this run.
pub(crate) fn build_author_script(runner: &HostRunner, node: &str, run: &str) -> String {
    let mut update = MemoryUpdate::default();
    update.remember(&describe_author(runner, run));
    update.forget(&StoredEntry::new(UnfinishedUndo { run: run.to_owned() }));
    update.to_script(node)
}

fn describe_author(runner: &HostRunner, run: &str) -> UndoAuthor {
    let checkout = &runner.context.checkout;
    UndoAuthor {
        run: run.to_owned(),
        undo: runner.run_id.to_string(),
        user: checkout.user().to_owned(),
        clone: checkout.identity().clone.clone(),
    }
}

fn list_subjects(operation: &Operation) -> impl Iterator<Item = String> {
    operation.subjects.iter().map(|subject| UndoneValues::name_subject(subject))
}

fn changes_any(operation: &Operation, undone: &UndoneValues) -> bool {
    list_subjects(operation).any(|subject| undone.values.contains_key(&subject))
}

/// A value is the digest of a declaration, of its content, and the commit of its branch. An unknown part is empty.
fn format_value(declaration: &str, content: Option<&str>, commit: Option<&str>) -> String {
    [declaration, content.unwrap_or_default(), commit.unwrap_or_default()].join("/")
}

fn digest_values(planned_node: &PlannedNode, subjects: BTreeSet<String>, mask: &Mask) -> BTreeMap<String, String> {
    let PlannedNode { desired, facts, .. } = planned_node;
    let mut values: BTreeMap<_, _> = subjects.into_iter().map(|subject| (subject, UNDECLARED.to_owned())).collect_map();

    for module in &desired.parts {
        for resource in module.resources.iter().map(|one| &**one) {
            let Some(value) = values.get_mut(&UndoneValues::name_subject(&name_subject(resource))) else { continue };
            let has_secret = module.depends_on_secret(resource);

            let content = resource.declaration().content.as_ref().and_then(|content| {
                let wanted =
                    WantedContent { path: String::new(), sha256: content.sha256().to_string(), is_in_place: false };
                wanted.build_digest(resource, facts, mask).filter(|digest| !has_secret || digest.contains(':'))
            });
            let commit = resource.as_checkout().and_then(|checkout| checkout.find_wanted_commit(facts));
            *value =
                format_value(&digest_declaration(resource, has_secret, facts), content.as_deref(), commit.as_deref());
        }
    }
    values
}

/// The value that the run of a note has set. `None` if its content is not known, so that a correction would go unnoticed.
fn recall_value(planned_node: &PlannedNode, memory: &NodeMemory, note: &AppliedNote) -> Option<String> {
    let resource = planned_node.desired.resources().find(|one| name_subject(&***one) == note.subject);
    let mut content = note.digest.as_deref();

    if let Some(resource) = resource.filter(|one| content.is_none() && one.declaration().content.is_some()) {
        let file = WantedContent::list(&**resource, &planned_node.facts).into_iter().next()?;
        content = Some(memory.find_note(&name_path_subject(&file.path))?.digest.as_deref()?);
    }
    Some(format_value(note.declared.as_deref()?, content, None))
}

fn differs_for_certain(before: &str, now: &str) -> bool {
    // Digests of secrets begin with the name of their key, and cannot be compared once that key has been replaced.
    let has_other_key =
        |old: &str, new: &str| old.split_once(':').zip(new.split_once(':')).is_some_and(|(a, b)| a.0 != b.0);

    let mut parts = before.split('/').zip(now.split('/'));
    parts.any(|(old, new)| !old.is_empty() && !new.is_empty() && old != new && !has_other_key(old, new))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_parts_that_both_values_know_show_a_correction() {
        for (before, now, differs) in [
            ("a/b/c", "a/b/c", false),
            ("a/b/", "a/x/", true),
            ("a//c", "a//x", true),
            ("a//", "a//c", false),
            ("a/b/", UNDECLARED, true),
            ("k:a/k:b/", "k:a/k:x/", true),
            ("k:a/k:b/", "n:x/n:y/", false),
        ] {
            assert_eq!(differs_for_certain(before, now), differs, "{before} {now}");
        }
    }
}
