//! Asks a node what its new users would get from the groups that only share their names.

use crate::node::{NodeFailure, NodeSession};
use crate::plan::review::evidence::AccidentalGroup;
use crate::plan::{NodePlan, Operation};
use std::time::Duration;
use suil_base::core::shell;

const LIMIT: Duration = Duration::from_secs(120);

pub(crate) async fn find_accidental_groups(
    session: &mut NodeSession,
    plan: &NodePlan,
) -> Result<Vec<AccidentalGroup>, NodeFailure> {
    let users = Vec::from_iter(plan.operations.iter().filter_map(Operation::find_user_with_unnamed_group));
    if users.is_empty() {
        return Ok(Vec::new());
    }

    let questions: String = users.iter().map(|user| format!("print_group_rights {}\n", shell::quote(user))).collect();
    let script = format!("skip_silent_dns\n{questions}");
    let output = session.run("asking sudo about the groups of new users", &script, LIMIT).await?;

    let answers = output.stdout.lines().filter_map(|line| line.split_once(' '));
    let answers = answers.filter(|(name, _)| users.contains(name));
    Ok(answers.map(|(name, rights)| AccidentalGroup { name: name.to_owned(), rights: rights.to_owned() }).collect())
}
