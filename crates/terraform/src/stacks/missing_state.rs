//! Detects that the state of an applied stack is missing, for example after a change of its backend. A missing state is
//! not the same as an empty one.

use super::plan_json::{get_list, get_text, list_prior_resources};
use super::terraform_session::{TerraformFailure, TerraformSession};
use super::terraform_stack::TerraformPurpose;
use crate::store::{StackPhase, Store};
use chrono::DateTime;
use serde_json::Value;
use suil_base::core::Problem;

/// The problem that there is no state, although the store says that the stack was applied and not destroyed since.
/// `shown` is a plan of the stack as JSON.
///
/// # Errors
/// The store or the state cannot be read.
pub fn find_missing_state(
    store: &dyn Store,
    session: &TerraformSession<'_>,
    purpose: TerraformPurpose,
    shown: &Value,
) -> Result<Option<Problem>, TerraformFailure> {
    let (environment, key) = (session.environment, session.stack.key());
    if list_prior_resources(shown).iter().any(|resource| get_text(resource, "mode") == "managed") {
        return Ok(None);
    }
    let last = |phase| store.last_outcome(&environment.repo, key, phase);
    let Some(applied) = last(StackPhase::Apply)?.filter(|outcome| outcome.error.is_none()) else { return Ok(None) };
    if last(StackPhase::Destroy)?.is_some_and(|gone| gone.ended > applied.ended) {
        return Ok(None);
    }
    let state = session.pull_state(&session.working_folder(purpose))?;
    let was_replaced = is_blank(&state) && store.has_changed_since(&environment.repo, key, DateTime::UNIX_EPOCH)?;
    if !state.is_empty() && !was_replaced {
        return Ok(None);
    }
    let title = &session.stack.title;
    let mut problem =
        Problem::new(format!("{title}: it was applied, but its state does not exist in the configured backend"));
    if let Some(state) = &session.stack.stack.state {
        problem = problem.note(format!("suil looked for it in {}", environment.redactor.redact_text(state)));
    }
    let help = "if the backend was changed, move the state there first: `terraform init -migrate-state`";
    Ok(Some(problem.help(help)))
}

/// True for the state that Terraform writes for a new workspace, also in place of a lost one. A state whose resources were
/// destroyed has been written more than once.
fn is_blank(state: &[u8]) -> bool {
    let state: Value = serde_json::from_slice(state).unwrap_or_default();
    state.get("serial").and_then(Value::as_u64).is_some_and(|serial| serial <= 1)
        && get_list(&state, "resources").is_empty()
        && state.get("outputs").and_then(Value::as_object).is_some_and(|outputs| outputs.is_empty())
}
