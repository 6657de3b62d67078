//! `suil destroy STACK`: applies the plans that destroy the stacks which a pull request removes.

use super::command_work::{CommandOutcome, CommandRequest, NOT_REMOVED, matches_key};
use super::pull_work::PullWork;
use crate::api::work_error::WorkError;
use crate::pull::markdown::code_span;
use crate::pull::pull_view::{CommitView, PlanStatus, StackView};
use crate::pull::resolve_change::ChangeResolver;
use crate::store::resolved_change::{ResolvedChange, ResolvedStack};
use suil_terraform::graph::{Graph, find_stack_of_state};

const REFUSED: &str = "Not destroyed";

impl PullWork<'_> {
    /// Destroys the named stacks, under the same rules as an apply and with at least one approval.
    pub(super) fn destroy(&self, request: &CommandRequest<'_>, keys: &[String]) -> Result<CommandOutcome, WorkError> {
        let subject = match self.find_subject(request)? {
            Ok(subject) => subject,
            Err(failure) => return Ok(CommandOutcome::refuse(REFUSED, failure.code, failure.reason)),
        };
        let runs = self.load_runs(None)?;
        let view = self.view_commit(&subject.change, &subject.pull.head.sha, &runs)?;
        let default =
            ChangeResolver { clones: &self.server.clones, clone: &subject.clone, repo: self.repo }.default_graph()?;
        match select_removed(&subject.change, &view, &default, keys) {
            Ok(stacks) if stacks.is_empty() => Ok(CommandOutcome::Answered("**Nothing to destroy**\n".to_owned())),
            Ok(stacks) => self.begin_apply(request, &subject, &runs, &stacks),
            Err(reason) => Ok(CommandOutcome::refuse(REFUSED, "stack", reason)),
        }
    }
}

/// The named stacks that are not destroyed yet, or the reason why one of them cannot be destroyed.
fn select_removed(
    change: &ResolvedChange,
    view: &CommitView,
    default: &Graph,
    keys: &[String],
) -> Result<Vec<StackView>, String> {
    if keys.is_empty() {
        return Err("name the stacks to destroy".to_owned());
    }
    if let Some(word) = keys.iter().find(|word| !change.removed.iter().any(|stack| matches_key(word, &stack.key))) {
        return Err(format!("{} {NOT_REMOVED}", code_span(word)));
    }
    let is_named = |key: &str| keys.iter().any(|word| matches_key(word, key));
    let is_destroyed = |key: &str| view.find(key).is_some_and(|stack| stack.apply.is_done());
    let select = |stack: &ResolvedStack| {
        let key = code_span(&stack.key);
        if let Some(dependent) = stack.needs.iter().find(|need| !is_named(need) && !is_destroyed(need)) {
            return Err(format!("{} depends on {key}; destroy it first, or in the same comment", code_span(dependent)));
        }
        let user = stack.state.as_deref().and_then(|place| find_stack_of_state(default, place));
        if let Some(user) = user.filter(|user| user.key != stack.key) {
            return Err(format!("the state of {key} now belongs to {}", code_span(&user.key)));
        }
        let planned = view.find(&stack.key).filter(|known| known.destroys && known.plan == PlanStatus::Planned);
        let comment = code_span(&format!("suil plan --destroy {}", stack.key));
        planned.cloned().ok_or_else(|| format!("there is no plan that destroys {key}; comment {comment}"))
    };
    change.removed.iter().filter(|stack| is_named(&stack.key) && !is_destroyed(&stack.key)).map(select).collect()
}
