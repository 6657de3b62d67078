//! Compares real resources with the states of stacks.
//!
//! Input: stacks, and earlier results. Output: new results, which are written to the store, and what has changed since.
//! Nothing is applied, no state is written, and no lock is taken, neither suil's nor Terraform's.

mod outside_changes;

use crate::driver::terraform_command::TerraformObserver;
use crate::graph::Graph;
use crate::stacks::prepare_folder::PreparedFolder;
use crate::stacks::terraform_session::PlanRequest;
use crate::stacks::{
    PlanSummary, RunObserver, StackEnvironment, TerraformFailure, TerraformPurpose, TerraformSession, TerraformStack,
    rules::{TaskOrder, TaskResult},
    schedule::{self, Concurrency},
};
use crate::store::{self, DriftRow, DriftState, PlanOptions, StackPhase, Store};
use chrono::TimeDelta;
use parking_lot::Mutex;
use std::collections::{BTreeSet, HashMap};
use std::path::Path;
use suil_base::core::{OrderBy, Problem, Problems, clock, file, problem::ProblemKind};

/// The drift of one stack.
#[derive(Clone, Debug)]
pub struct DriftCheck {
    /// The latest result.
    pub drift: DriftRow,
    /// The result before that; `None` if the stack was not checked now.
    pub before: Option<DriftRow>,
    /// True if the stack was checked now.
    pub fresh: bool,
    pub problems: Problems,
    /// The reasons why a new check did not cover the whole stack.
    pub partial: Vec<String>,
}

crate::words! {
    /// The change since the last check.
    DriftChange {
        Nothing = "none",
        /// It has drifted; before, it was clean or unknown.
        Drifted = "drifted",
        /// It had drifted before, and other resources have drifted now.
        Other = "other",
        /// It had drifted before, and is clean now.
        Gone = "gone",
        /// The check had another result before, and now cannot tell whether the stack has drifted.
        Failed = "failed",
    }
}

impl DriftCheck {
    pub fn change(&self) -> DriftChange {
        if !self.fresh {
            return DriftChange::Nothing;
        }
        let before = self.before.as_ref().map(|before| before.state);
        match (before, self.drift.state) {
            (Some(before), now) if before == now && now != DriftState::Drifted => DriftChange::Nothing,
            (_, DriftState::Failed | DriftState::NoState | DriftState::Partial) => DriftChange::Failed,
            (Some(DriftState::Drifted), DriftState::Drifted) => match self.before.as_ref() {
                Some(before) if before.addresses != self.drift.addresses => DriftChange::Other,
                _ => DriftChange::Nothing,
            },
            (_, DriftState::Drifted) => DriftChange::Drifted,
            (Some(DriftState::Drifted), DriftState::Clean) => DriftChange::Gone,
            (_, DriftState::Clean) => DriftChange::Nothing,
        }
    }
}

/// The options of a drift check.
#[derive(Clone, Copy, Debug)]
pub struct DriftOptions<'a> {
    pub graph: &'a Graph,
    /// The number of stacks that are checked at once.
    pub parallel: usize,
    /// Results that are younger than this are used again, except failures and results that an apply may have outdated.
    pub max_age: Option<TimeDelta>,
}

/// Receives the progress of a drift check.
pub trait DriftObserver: RunObserver {
    /// A stack was checked.
    fn checked(&self, stack: &str, state: DriftState);
}

/// Checks the stacks, and writes the results to the store. They are in the order of the stacks. After a stop request,
/// some are missing.
pub fn check_drift(
    environment: &StackEnvironment,
    units: &[TerraformStack],
    store: &dyn Store,
    ask: DriftOptions<'_>,
    observer: &dyn DriftObserver,
) -> Result<Vec<DriftCheck>, Problem> {
    let mut known: HashMap<String, DriftRow> =
        store.drift(&environment.repo)?.into_iter().map(|drift| (drift.stack.clone(), drift)).collect();
    let now = clock::now();
    let young = |drift: &DriftRow| {
        ask.max_age.is_some_and(|most| now - drift.at < most)
            && match drift.state {
                DriftState::Clean => {
                    let mut sources =
                        ask.graph.edges.iter().filter(|edge| edge.kind.orders() && edge.from.key == drift.stack);
                    sources
                        .all(|edge| matches!(store.has_changed_since(&drift.repo, &edge.to.key, drift.at), Ok(false)))
                }
                DriftState::Drifted => {
                    matches!(store.has_changed_since(&drift.repo, &drift.stack, drift.at), Ok(false))
                }
                _ => false,
            }
    };
    let due: Vec<&TerraformStack> = units.iter().filter(|stack| !known.get(stack.key()).is_some_and(young)).collect();
    let logs = TerraformSession::logs(environment, &store::new_id());
    let found: Mutex<HashMap<String, DriftCheck>> = Mutex::default();
    let work = |at: usize| {
        let Some(stack) = due.get(at) else { return TaskResult::Done };
        observer.begun(stack.key());
        let watch = &DriftOutputForwarder { environment, observer, key: stack.key() };
        let check = check_stack(&TerraformSession { environment, graph: ask.graph, stack, logs: &logs, watch }, store);
        if !environment.cancellation.is_requested() {
            observer.checked(stack.key(), check.drift.state);
            found.lock().insert(stack.key().to_owned(), check);
        }
        TaskResult::Done
    };
    // They are independent, since a check changes nothing that another one reads.
    let order = TaskOrder::new(vec![Vec::new(); due.len()]);
    let concurrency = Concurrency { parallel: ask.parallel, barrier: false };
    schedule::run_tasks(
        &order,
        &BTreeSet::new(),
        concurrency,
        &|| environment.cancellation.is_requested(),
        &work,
        &|_, _| {},
    );
    let _ = std::fs::remove_dir_all(&logs);
    let mut found = found.into_inner();
    let mut rows: Vec<DriftRow> = found.values().map(|check| check.drift.clone()).collect();
    rows.order_by(|a, b| a.stack.cmp(&b.stack));
    store.put_drift(&rows)?;
    // Only the store knows since when a state exists.
    let since: HashMap<String, DriftRow> =
        store.drift(&environment.repo)?.into_iter().map(|drift| (drift.stack.clone(), drift)).collect();
    let looks = units.iter().filter_map(|stack| {
        let before = known.remove(stack.key());
        match found.remove(stack.key()) {
            Some(check) => {
                let drift =
                    since.get(stack.key()).filter(|row| row.id == check.drift.id).cloned().unwrap_or(check.drift);
                Some(DriftCheck { drift, before, ..check })
            }
            None if due.iter().any(|due| due.key() == stack.key()) => None,
            None => Some(DriftCheck {
                drift: before?,
                before: None,
                fresh: false,
                problems: Problems::new(),
                partial: Vec::new(),
            }),
        }
    });
    Ok(looks.collect())
}

/// Checks one stack.
fn check_stack(session: &TerraformSession<'_>, store: &dyn Store) -> DriftCheck {
    let TerraformSession { environment, stack, logs, .. } = session;
    let plan = logs.join(format!("{}.drift", stack.slug()));
    let looked = plan_stack(session, store, &plan);
    let _ = std::fs::remove_file(&plan);
    let now = clock::now();
    let row = |state, summary: &PlanSummary, error: Option<String>| {
        let (summary, addresses) = (summary.counts(), summary.addresses.clone());
        let (repo, stack) = (environment.repo.clone(), stack.key().to_owned());
        let (id, commit) = (store::new_id(), environment.sha.clone());
        DriftRow { id, repo, stack, state, summary, addresses, error, commit, run: None, at: now, since: now }
    };
    let (nothing, mut partial) =
        (PlanSummary::default(), session.list_partial(TerraformPurpose::Drift, &PlanOptions::default()));
    let (drift, mut problems) = match looked {
        Ok(None) => {
            let lost = session.check_is_new(store, TerraformPurpose::Drift, None).err();
            let text = lost.as_ref().map(|failure| failure.text.clone());
            (row(DriftState::NoState, &nothing, text), lost.map(|failure| *failure.problem).into_iter().collect())
        }
        Ok(Some(FoundDrift { summary, warnings, .. })) if !summary.is_empty() => {
            (row(DriftState::Drifted, &summary, None), warnings)
        }
        Ok(Some(FoundDrift { doubt: Some(problem), .. })) => {
            partial.push("it may use outdated outputs of other stacks".to_owned());
            let failure = TerraformFailure::with_help(problem);
            (row(DriftState::Partial, &nothing, Some(failure.text)), vec![*failure.problem])
        }
        Ok(Some(found)) if partial.is_empty() => (row(DriftState::Clean, &nothing, None), found.warnings),
        Ok(Some(_)) => {
            let problem = Problem::new(format!("{}: its plan is partial, so it may have drifted", stack.title))
                .note(partial.join(", "))
                .help("unset the variable, or give it an empty value for `drift` in `env`");
            let failure = TerraformFailure::with_help(problem);
            (row(DriftState::Partial, &nothing, Some(failure.text)), vec![*failure.problem])
        }
        Err(failure) => (row(DriftState::Failed, &nothing, Some(failure.text)), vec![*failure.problem]),
    };
    problems.extend(session.check_state_is_saved().err().map(|problem| problem.kind(ProblemKind::Warning)));
    DriftCheck { drift, before: None, fresh: true, problems, partial }
}

struct FoundDrift {
    summary: PlanSummary,
    warnings: Problems,
    /// The reason why the stack may have more drift than `summary` shows.
    doubt: Option<Problem>,
}

/// Plans a stack, and returns its drift; `None` if it has no state.
fn plan_stack(
    session: &TerraformSession<'_>,
    store: &dyn Store,
    plan: &Path,
) -> Result<Option<FoundDrift>, TerraformFailure> {
    let purpose = TerraformPurpose::Drift;
    file::ensure_private_folder(session.logs)?;
    let reads = session.render_and_list_reads()?;
    // A plan would create the folder of a local workspace.
    if session.working_folder(purpose).named_workspace().is_some()
        && session.read_local_state().is_some_and(|state| state.is_empty())
    {
        return Ok(None);
    }
    let PreparedFolder { needs, has_workspace: true } = session.prepare(purpose, false)? else { return Ok(None) };
    let archives = session.lock_archives(&needs, None)?;
    let request = PlanRequest { purpose, file: plan, options: &PlanOptions::default(), has_workspace: true };
    let (planned, _) = session.watch_files(|| session.plan(None, request))?;
    drop(archives);
    if session.lacked_state(&planned, purpose)? {
        return Ok(None);
    }
    let mut drift = outside_changes::find_undone_changes(&planned.shown);
    if !planned.summary.is_empty() && !needs.states.is_empty() {
        let state = serde_json::from_slice(&session.pull_state(&session.working_folder(purpose))?).unwrap_or_default();
        outside_changes::add_changed_inputs(&mut drift, &planned, &state, &needs);
        let last = store.last_outcome(&session.environment.repo, session.stack.key(), StackPhase::Apply)?;
        if drift.is_empty() && last.is_some_and(|applied| applied.error.is_some()) {
            let what = format!("{}: its last apply failed, and its plan still has changes", session.stack.title);
            let problem = Problem::new(what).note("its state does not show which outputs of other stacks are in use");
            return Err(problem.help("complete the apply: `suil infra resume`").into());
        }
    }

    let doubt = if planned.summary.is_empty() {
        None
    } else {
        outside_changes::add_changed_sources(&mut drift, session, store, &planned, &reads)?
    };
    let doubt = doubt.or_else(|| Some(session.warn_of_former_reads(&needs).pop()?.kind(ProblemKind::Failed)));

    let summary = outside_changes::redact_names(drift, &session.environment.redactor);
    Ok(Some(FoundDrift { summary, warnings: planned.warnings, doubt }))
}

/// Passes Terraform's output to the observer.
struct DriftOutputForwarder<'a> {
    environment: &'a StackEnvironment,
    observer: &'a dyn DriftObserver,
    key: &'a str,
}

impl TerraformObserver for DriftOutputForwarder<'_> {
    fn line(&self, line: &str) {
        let line = line.trim();
        if !line.is_empty() {
            self.observer.phase(self.key, &self.environment.redactor.redact_text(line));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn drift(state: DriftState, changes: &[&str]) -> DriftRow {
        let now = clock::now();
        let addresses = store::ChangedAddresses {
            changes: changes.iter().map(|one| (*one).to_owned()).collect(),
            ..store::ChangedAddresses::default()
        };
        DriftRow {
            id: String::new(),
            repo: String::new(),
            stack: "a".to_owned(),
            state,
            summary: store::ChangeCounts::default(),
            addresses,
            error: None,
            commit: None,
            run: None,
            at: now,
            since: now,
        }
    }

    #[test]
    fn what_is_new_is_told_by_the_look_before() {
        use DriftState::{Clean, Drifted, Failed};
        for (before, now, want) in [
            (None, drift(Clean, &[]), DriftChange::Nothing),
            (None, drift(Drifted, &["a"]), DriftChange::Drifted),
            (Some(drift(Clean, &[])), drift(Drifted, &["a"]), DriftChange::Drifted),
            (Some(drift(Failed, &[])), drift(Drifted, &["a"]), DriftChange::Drifted),
            (Some(drift(Drifted, &["a"])), drift(Drifted, &["a"]), DriftChange::Nothing),
            (Some(drift(Drifted, &["a"])), drift(Drifted, &["a", "b"]), DriftChange::Other),
            (Some(drift(Drifted, &["a"])), drift(Clean, &[]), DriftChange::Gone),
            (Some(drift(Clean, &[])), drift(Failed, &[]), DriftChange::Failed),
            (Some(drift(Failed, &[])), drift(Failed, &[]), DriftChange::Nothing),
            (Some(drift(Failed, &[])), drift(Clean, &[]), DriftChange::Nothing),
        ] {
            let look = DriftCheck { drift: now, before, fresh: true, partial: Vec::new(), problems: Problems::new() };
            assert_eq!(look.change(), want, "{look:?}");
            assert_eq!(DriftCheck { fresh: false, ..look }.change(), DriftChange::Nothing);
        }
    }
}
