//! Finds the stacks that are not as the tree says, by their last applies. No Terraform is started.

use super::restore_removed::list_last_commits;
use super::stack_inputs::InputReader;
use super::state_identity::scan_commit;
use super::{StackEnvironment, TerraformStack, check_removal, list_removed};
use crate::graph::{EdgeKind, Graph, Stack};
use crate::store::{ApplyEnd, KnownStack, LastApplies, LastApply, ProcessLiveness, StackPhase, StackState, Store};
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::{Problem, Result, shell};
use suil_base::git::GitRepository;

/// The number of commits that are searched for removed stacks which the store has never seen.
const RECENT_REMOVALS: usize = 10;

crate::words! {
    LeftBehindReason {
        /// Its last apply has failed, or was killed.
        Unfinished = "unfinished",
        UnfinishedDestroy = "unfinished_destroy",
        Partial = "partial",
        OtherInputs = "other_inputs",
        /// Its last apply came from a commit that this checkout lacks.
        OtherCommit = "other_commit",
        /// A stack whose state it reads has changed its outputs since.
        NewOutputs = "new_outputs",
        Removed = "removed",
    }
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LeftBehindStack {
    pub key: String,
    pub reason: LeftBehindReason,
}

impl LeftBehindStack {
    pub fn describe(&self) -> &'static str {
        match self.reason {
            LeftBehindReason::Unfinished => "its last apply has not finished",
            LeftBehindReason::UnfinishedDestroy => "its destruction has not finished",
            LeftBehindReason::Partial => "its last apply was partial",
            LeftBehindReason::OtherInputs => "its last apply had other inputs",
            LeftBehindReason::OtherCommit => "it was applied from a commit that this checkout lacks",
            LeftBehindReason::NewOutputs => "it reads outputs that have changed since its last apply",
            LeftBehindReason::Removed => "it was removed from the tree, and the store knows of no destroy",
        }
    }

    /// The command that brings it in line with the tree.
    pub fn format_command(&self) -> String {
        let command = match self.reason {
            LeftBehindReason::Removed => "destroy --removed",
            LeftBehindReason::UnfinishedDestroy => "destroy",
            LeftBehindReason::OtherCommit => "plan",
            _ => "apply --fresh",
        };
        format!("suil infra {command} --stacks {}", shell::quote(&self.key))
    }
}

/// The stacks of the graph, among those that `is_meant` accepts. A stack without a record is unknown, and is not listed.
pub fn list_unapplied_stacks(
    environment: &StackEnvironment,
    graph: &Graph,
    store: &dyn Store,
    is_meant: impl Fn(&str) -> bool,
) -> Result<Vec<LeftBehindStack>, Problem> {
    let mut comparison = None;
    judge_last_applies(&environment.repo, graph, store, is_meant, |stack, last| {
        let begin =
            || InputComparison { reader: InputReader::new(environment, graph), graph, known_commits: BTreeMap::new() };
        comparison.get_or_insert_with(begin).find_difference(stack, last)
    })
}

/// The same for all stacks, as far as the store tells. Without a checkout, their inputs cannot be compared.
pub fn list_unfinished_stacks(graph: &Graph, store: &dyn Store) -> Result<Vec<LeftBehindStack>, Problem> {
    judge_last_applies(&graph.repo, graph, store, |_| true, |_, _| Ok(None))
}

fn judge_last_applies(
    repo: &str,
    graph: &Graph,
    store: &dyn Store,
    is_meant: impl Fn(&str) -> bool,
    mut compare_inputs: impl FnMut(&Stack, &LastApply) -> Result<Option<LeftBehindReason>, Problem>,
) -> Result<Vec<LeftBehindStack>, Problem> {
    let last_applies = store.last_applies(repo)?;
    let stacks = graph.stacks.iter().filter(|stack| !stack.external && is_meant(&stack.key));
    let recorded = Vec::from_iter(stacks.filter_map(|stack| Some((stack, last_applies.get(&stack.key)?))));
    if recorded.is_empty() {
        return Ok(Vec::new());
    }

    let working = store.locks()?.into_iter().filter(|lock| lock.liveness() == ProcessLiveness::Alive);
    let working_runs = BTreeSet::from_iter(working.map(|lock| lock.run));
    let readers = list_outdated_readers(graph, &last_applies);

    let mut left = Vec::new();
    for (stack, last) in recorded.into_iter().filter(|(_, last)| !working_runs.contains(&last.run)) {
        let reason = match last.end {
            ApplyEnd::Destroyed => None,
            ApplyEnd::UnfinishedDestroy => Some(LeftBehindReason::UnfinishedDestroy),
            ApplyEnd::Unfinished => Some(LeftBehindReason::Unfinished),
            ApplyEnd::Partial => Some(LeftBehindReason::Partial),
            ApplyEnd::Complete => {
                let reads_old_outputs = readers.contains(stack.key.as_str());
                compare_inputs(stack, last)?.or(reads_old_outputs.then_some(LeftBehindReason::NewOutputs))
            }
        };
        left.extend(reason.map(|reason| LeftBehindStack { key: stack.key.clone(), reason }));
    }
    Ok(left)
}

/// While the apply of a stack is unfinished, that stack is listed in place of its readers.
fn list_outdated_readers<'a>(graph: &'a Graph, last_applies: &LastApplies) -> BTreeSet<&'a str> {
    let edges = graph.edges.iter().chain(&graph.unordered_reads).filter(|edge| edge.kind == EdgeKind::ReadsState);
    let reads = edges
        .map(|edge| (&edge.from.key, &edge.to.key))
        .chain(graph.state_blocks.iter().map(|block| (&block.from, &block.to)));

    let is_outdated = |(reader, source): &(&String, &String)| {
        let source = last_applies.get(*source).filter(|source| source.end != ApplyEnd::Unfinished);
        source.zip(last_applies.get(*reader)).is_some_and(|(source, reader)| source.outputs_changed > Some(reader.at))
    };
    reads.filter(is_outdated).map(|(reader, _)| reader.as_str()).collect()
}

struct InputComparison<'a> {
    reader: InputReader<'a>,
    graph: &'a Graph,
    /// Whether HEAD contains each commit.
    known_commits: BTreeMap<String, bool>,
}

impl InputComparison<'_> {
    fn find_difference(&mut self, stack: &Stack, last: &LastApply) -> Result<Option<LeftBehindReason>, Problem> {
        let Some(applied) = &last.inputs else { return Ok(None) };
        // Invalid settings of a stack are reported when it runs.
        let Ok(stack) = TerraformStack::without_version(self.reader.environment, self.graph, stack) else {
            return Ok(None);
        };
        if self.reader.read(&stack)?.digest() == applied.digest {
            return Ok(None);
        }

        let has_commit =
            self.reader.checkout.as_ref().zip(applied.checkout.as_ref()).is_none_or(|(checkout, state)| {
                let ask_git = || checkout.git.descends_from(&checkout.head, state) || checkout.git.is_shallow();
                *self.known_commits.entry(state.commit.clone()).or_insert_with(ask_git)
            });
        Ok(Some(if has_commit { LeftBehindReason::OtherInputs } else { LeftBehindReason::OtherCommit }))
    }
}

/// The removed stacks that were applied, and that `destroy --removed` would destroy.
pub fn list_undestroyed_stacks(environment: &StackEnvironment, store: &dyn Store) -> Result<Vec<LeftBehindStack>> {
    let mut removed = Vec::new();
    for stack in list_removed(store, &environment.repo)? {
        if may_have_resources(store, &stack)? {
            removed.push(stack);
        }
    }
    if removed.is_empty() {
        return Ok(Vec::new());
    }

    let keys = check_removal(environment, store, &removed)?.gone.into_iter();
    Ok(keys.map(|key| LeftBehindStack { key, reason: LeftBehindReason::Removed }).collect())
}

/// The stacks that were removed before this store could see them: by recent commits, or with one of the `named` keys or folders.
/// They may have been destroyed by another clone.
pub fn list_unseen_removals(
    environment: &StackEnvironment,
    graph: &Graph,
    store: &dyn Store,
    named: &[String],
) -> Result<BTreeSet<String>, Problem> {
    let Ok(git) = GitRepository::find(&environment.root) else { return Ok(BTreeSet::new()) };
    let known = store.known_stacks(&environment.repo)?;
    let is_unseen = |old: &&Stack| {
        let is_continued = |new: &Stack| {
            new.key == old.key || !named.contains(&old.key) && new.state.is_some() && new.state == old.state
        };
        !old.external && !graph.stacks.iter().any(is_continued) && known.iter().all(|stack| stack.key != old.key)
    };

    let mut commits = git.before_deletions(RECENT_REMOVALS)?;
    for name in named.iter().filter(|name| !name.contains('*') && known.iter().all(|stack| stack.key != **name)) {
        commits.extend(list_last_commits(environment, &git, name.trim_end_matches('/'))?);
    }

    let mut keys = BTreeSet::new();
    for commit in commits {
        let older = scan_commit(environment, &git, &commit);
        keys.extend(older.iter().flat_map(|older| &older.stacks).filter(is_unseen).map(|stack| stack.key.clone()));
    }
    Ok(keys)
}

fn may_have_resources(store: &dyn Store, stack: &KnownStack) -> Result<bool, Problem> {
    let find_last = |phase| store.last_outcome(&stack.repo, &stack.key, phase);
    if find_last(StackPhase::Apply)?.is_none_or(|apply| apply.details.options.destroy && apply.error.is_none()) {
        return Ok(false);
    }

    // An attempt to destroy it may have found that another stack manages its resources.
    let Some(plan) = find_last(StackPhase::Plan)? else { return Ok(true) };
    Ok(!store.stacks(&plan.run)?.iter().any(|row| row.stack == stack.key && row.state == StackState::Skipped))
}
