//! Notices that a command has failed halfway, but has done enough for its guard. The next run would then skip the rest of it.

use crate::node::NodeSession;
use crate::plan::Operation;
use std::time::Duration;
use suil_base::core::{Advice, Problem};

const LIMIT: Duration = Duration::from_secs(30);

/// Replaces the advice to continue, if that would not run the user's command again.
pub(super) async fn explain_satisfied_guard(
    session: &mut NodeSession,
    operation: &Operation,
    problem: Problem,
) -> Problem {
    let guard = operation
        .change
        .guard
        .as_ref()
        .filter(|guard| guard.action_without_tests.is_some() && !operation.is_of_stock_module());
    let Some(guard) = guard else { return problem };

    // Without an answer, the problem of the command itself is more important.
    let Ok(output) = session.run("asking the command's guard again", &guard.tests, LIMIT).await else {
        return problem;
    };
    let Some(reason) = output.find_guard_refusal() else { return problem };

    let advice = Advice::for_node(&session.target().node)
        .repeat_after("remove what the command has left on the node, or let its guard test its last step. Then run ");
    problem.note(format!("the next run will skip this unfinished command, because {reason} now")).advise(advice)
}
