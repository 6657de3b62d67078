//! Chooses the steps that are sent to a node together. They are built as if each of them succeeds: the node stops at the
//! first that does not.

use super::node_progress::{NodeProgress, StartedService};
use super::pending_triggers::PendingTriggers;
use super::shared_reloads::share_unit_reloads;
use super::step_scripts::may_take_long;
use super::{managed_updates, remove_paths, write_files};
use crate::node::SessionStep;
use crate::plan::{Operation, node_memory::MemoryUpdate};
use crate::run::node::NodeRun;
use crate::run::node::ledger::OperationState;

/// The limits of a sequence. The node's shell has all of its text in memory, and copies that for each process.
const MOST_STEPS: usize = 500;
const MOST_BYTES: usize = 1024 * 1024;

/// The work of one step.
#[derive(Clone, Copy)]
pub(crate) enum PlanStep<'a> {
    /// The whole of an operation, or the start of a service that is then watched.
    Operation(&'a Operation),
    /// Operations whose files are written together, or whose paths are removed together.
    Files(&'a [Operation]),
    /// Operations whose files and folders arrive in one archive.
    Archive(&'a [Operation]),
    /// Waits for the end of the watch of a service.
    Verdict(&'a Operation),
}

impl<'a> PlanStep<'a> {
    pub fn operations(self) -> &'a [Operation] {
        match self {
            PlanStep::Operation(operation) | PlanStep::Verdict(operation) => std::slice::from_ref(operation),
            PlanStep::Files(operations) | PlanStep::Archive(operations) => operations,
        }
    }
}

pub(crate) struct StepSequence<'a> {
    pub steps: Vec<(PlanStep<'a>, SessionStep<'a>)>,
    /// The triggers that are pending now, and all that the steps request.
    pub requested: PendingTriggers,
    /// The state after the steps.
    ahead: NodeProgress<'a>,
    bytes: usize,
}

/// True if suil itself has work right before or after the operation. Then nothing else is sent with it, and no other
/// service is being watched.
pub(crate) fn runs_alone(operation: &Operation) -> bool {
    let change = &operation.change;
    change.guards_access
        || change.traits.one_node_at_a_time.is_some()
        || change.restart.is_some()
        || change.action.layer.is_some()
        || change.attempts.timeout.is_some()
        || change.attempts.retries > 0
}

impl<'a> StepSequence<'a> {
    /// Returns the next steps. They are empty only if the next operation is no longer needed.
    pub fn build(node_run: &NodeRun<'a>, progress: &NodeProgress<'a>) -> StepSequence<'a> {
        let requested = progress.pending.clone();
        let mut sequence = StepSequence { steps: Vec::new(), requested, ahead: progress.clone(), bytes: 0 };
        sequence.add_steps(node_run);
        sequence.add_intents(node_run);
        share_unit_reloads(&mut sequence.steps);
        // In a step, so that its output says if the list cannot be written. The next sequence follows a full one at once.
        let is_last = !sequence.is_full() || sequence.ahead.rest(node_run.plan).is_empty();
        if let Some((_, last)) = sequence.steps.last_mut().filter(|(_, last)| is_last && !last.after.is_empty()) {
            last.after.push_str(MemoryUpdate::FLUSH);
        }
        sequence
    }

    fn add_steps(&mut self, node_run: &NodeRun<'a>) {
        while let Some(operation) = self.ahead.rest(node_run.plan).first() {
            self.add_verdicts(node_run, |service| runs_alone(operation) || holds_back(node_run, service, operation));
            let must_be_first = runs_alone(operation)
                || self.may_need_archive(node_run)
                || SessionStep::has_streamed_uploads(&operation.change.action);
            let is_needed = self.ahead.pending.is_needed(operation)
                && !node_run.finished_meanwhile.contains(&operation.id)
                && node_run.state.ledger.state(operation.id) != OperationState::Dropped;
            if self.is_full() || must_be_first && !self.steps.is_empty() || !is_needed {
                return;
            }
            self.add_operation(node_run, operation);
            if runs_alone(operation) {
                break;
            }
            // A package takes longer than a watch. If suil is killed after it, the services need no second restart.
            self.add_verdicts(node_run, |_| operation.change.action.changes_packages());
        }
        self.add_verdicts(node_run, |_| true);
    }

    /// Quick steps share one wait for the disk. A package or a command ends such a group, since it may bring the paths of later steps.
    /// An archive has the intents among its own files.
    fn add_intents(&mut self, node_run: &NodeRun<'a>) {
        let is_quick = |step: &PlanStep<'_>| !step.operations().iter().any(may_take_long);

        for group in self.steps.chunk_by_mut(|(one, _), (next, _)| is_quick(one) && is_quick(next)) {
            let creating = group.iter().filter(|(step, _)| matches!(step, PlanStep::Operation(_) | PlanStep::Files(_)));
            let script =
                managed_updates::build_intent_script(node_run, creating.flat_map(|(step, _)| step.operations()));
            if let Some((_, first)) = group.first_mut() {
                first.before.insert_str(0, &script);
            }
        }
    }

    /// True if the next operations are too many for a step without an archive.
    fn may_need_archive(&self, node_run: &NodeRun<'a>) -> bool {
        let rest = self.ahead.rest(node_run.plan);
        let next = rest.get(..=write_files::MOST_FILES).unwrap_or(rest);
        !self.ahead.avoids_archives && !node_run.find_archived_operations(next, |_| true).is_empty()
    }

    fn is_full(&self) -> bool {
        self.steps.len() >= MOST_STEPS || self.bytes >= MOST_BYTES
    }

    /// The id of the last operation that may start.
    pub fn last(&self) -> usize {
        self.ahead.last
    }

    fn add_verdicts(&mut self, node_run: &NodeRun<'a>, is_awaited: impl Fn(&Operation) -> bool) {
        let awaited: Vec<_> = self.ahead.watched.extract_if(.., |service| is_awaited(service.operation)).collect();
        for StartedService { operation, .. } in awaited {
            self.steps
                .push((PlanStep::Verdict(operation), node_run.build_verdict_step(operation, &self.ahead.pending)));
            self.ahead.pending.complete(operation);
        }
    }

    fn add_operation(&mut self, node_run: &NodeRun<'a>, operation: &'a Operation) {
        self.requested.add(node_run, operation);
        let triggers = self.ahead.pending.add(node_run, operation);
        let ahead = &self.ahead;
        let is_free = |later: &Operation| {
            !node_run.finished_meanwhile.contains(&later.id)
                && !ahead.pending.gains_from(node_run, later)
                && !ahead.pending.has(later)
                && !ahead.watched.iter().any(|service| holds_back(node_run, service.operation, later))
        };
        let rest = if operation.id > ahead.written_alone { ahead.rest(node_run.plan) } else { &[] };
        // An upload must be at the start of a sequence.
        let may_upload = self.steps.is_empty() && !ahead.avoids_archives;
        let archived = if may_upload { node_run.find_archived_operations(rest, is_free) } else { &[] };
        let removals = remove_paths::find_removals(rest, is_free);
        let (step, script) = match write_files::find_written_files(rest, is_free) {
            _ if !archived.is_empty() => {
                (PlanStep::Archive(archived), node_run.build_archive_step(archived, &triggers))
            }
            _ if removals.len() > 1 => (PlanStep::Files(removals), node_run.build_removal_step(removals, &triggers)),
            files @ [_, _, ..] => (PlanStep::Files(files), node_run.build_files_step(files, &triggers)),
            _ => (PlanStep::Operation(operation), node_run.build_operation_step(operation, &triggers, &ahead.pending)),
        };
        for operation in step.operations() {
            self.ahead.last = operation.id;
            self.bytes += operation.change.action.uploads.iter().map(|one| one.content.size() as usize).sum::<usize>();
            match node_run.index.find_service(operation) {
                Some(_) => self.ahead.watched.push(StartedService::new(operation)),
                None => self.ahead.pending.complete(operation),
            }
        }
        self.bytes += script.before.len() + script.after.len();
        self.steps.push((step, script));
    }
}

fn holds_back(node_run: &NodeRun<'_>, watched: &Operation, later: &Operation) -> bool {
    node_run.index.find_service(watched).is_some_and(|service| service.holds_back(watched, later, &node_run.index))
}
