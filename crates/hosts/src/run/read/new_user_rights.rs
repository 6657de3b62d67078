//! Asks a node what its new users would get from the groups that only share their names, and from their numbers.

use crate::node::{NodeFailure, NodeSession, ScriptAnswer};
use crate::plan::review::evidence::AccidentalGroup;
use crate::plan::{
    DesiredState, NodePlan, Operation, Resource, UserAttributes, find_user_attributes, is_below, to_user_id,
};
use std::collections::BTreeMap;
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

    let script = format!("skip_silent_dns\nreport_group_rights {}\n", shell::join(users));
    let output = session.run("asking sudo about the groups of new users", &script, LIMIT).await?;

    let to_group = |answer| match answer {
        ScriptAnswer::GroupRights { group, text } => Some(AccidentalGroup { name: group, rights: text }),
        _ => None,
    };
    Ok(output.answers.into_iter().filter_map(to_group).collect())
}

/// The paths that the `uid` of each new user owns already, except those that the data gives to that user.
pub(crate) async fn find_inherited_files(
    session: &mut NodeSession,
    desired: &DesiredState,
    plan: &NodePlan,
) -> Result<BTreeMap<String, Vec<String>>, NodeFailure> {
    let created = plan.operations.iter().flat_map(|operation| &operation.created);
    let created: Vec<_> = created.filter(|id| **id == to_user_id(id.name())).collect();

    let mut script = String::new();
    for user in desired.resources().filter(|resource| !created.is_empty() && created.contains(&&resource.id())) {
        let Some(UserAttributes { uid: Some(uid), home, .. }) = find_user_attributes(&**user) else { continue };
        let home = home.clone().unwrap_or_else(|| format!("/home/{}", user.name()));
        script += &(shell::join(["report_inherited_files", user.name(), &uid.to_string(), &home]) + "\n");
    }
    if script.is_empty() {
        return Ok(BTreeMap::new());
    }
    let output = session.run("looking for the files of new users", &script, LIMIT).await?;

    let mut files: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for answer in output.answers {
        if let ScriptAnswer::InheritedFile { user, text: path } = answer
            && !desired.resources().any(|resource| gives_path_to(&**resource, &path, &user))
        {
            files.entry(user).or_default().push(path);
        }
    }
    Ok(files)
}

fn gives_path_to(resource: &dyn Resource, path: &str, user: &str) -> bool {
    is_below(path, resource.name()) && resource.declaration().read_ownership().owner.as_deref() == Some(user)
}
