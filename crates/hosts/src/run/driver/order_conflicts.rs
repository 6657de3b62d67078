//! Reads the order that `after` gives the nodes of a round, and refuses a run whose lookups need the opposite order.

use crate::catalogue::Workspace;
use crate::run::rounds::{OrderConflict, RolePrecedence};
use std::collections::BTreeSet;
use suil_base::core::{Problem, Result, problem::ProblemKind, shell};

/// A node with a broken file has no place in the order. Its plan reports the problem.
pub(super) fn read_precedence(workspace: &Workspace, nodes: &BTreeSet<String>) -> Result<RolePrecedence> {
    let files = Vec::from_iter(nodes.iter().filter_map(|node| workspace.node_file(node).ok()));
    let roles: BTreeSet<&str> = files.iter().flat_map(|file| file.roles.iter()).collect();

    // An invalid `after` is reported with the rollout of its role.
    let order = workspace.role_order(roles.into_iter().filter(|role| workspace.role_order([*role]).is_ok()))?;
    let nodes = files.iter().map(|file| (file.name.to_string(), file.environment.clone(), file.roles.clone()));
    Ok(RolePrecedence::new(nodes, &order))
}

pub(super) fn refuse_conflict(workspace: &Workspace, conflict: &OrderConflict<'_>) -> Option<Problem> {
    let (later, earlier) = conflict.ordered_nodes;
    let need = conflict.needs.iter().find(|need| need.reader == earlier).or(conflict.needs.first())?;
    let (reader, provider) = (&need.reader, &need.provider);

    let what = format!(
        "`after` puts node `{reader}` before `{provider}`, but it has to wait for `{}` of that node",
        need.field
    );
    let mut problem = Problem::new(what).kind(ProblemKind::Refused).at(need.place);

    let roles = workspace.node_file(later).ok().zip(workspace.node_file(earlier).ok());
    if let Some(place) = roles.and_then(|(later, earlier)| workspace.find_after_place(&later.roles, &earlier.roles)) {
        problem = problem.note_at(format!("`{later}` comes after `{earlier}` because of"), place);
    }

    let [reader, provider] = [reader, provider].map(|node| shell::quote(node));
    Some(problem.note("this run would create or change that value").help(format!(
        "run `suil apply --node {provider}` first, and then this command again; if `{provider}` needs the changes of `{reader}`, begin with `suil apply --node {reader}`"
    )))
}
