//! Judges the access from the files of a node, without a login. Some changes act only at the next boot, so that no test
//! login shows them.

use crate::built_in_files::read_collector_file;
use crate::node::{NodeFailure, NodeFailureReason, ScriptAnswer};
use crate::run::read::planned_node::PlannedNode;
use std::time::Duration;
use suil_base::core::{Problem, shell};

const LIMIT: Duration = Duration::from_secs(30);

/// Records on the node whether a login would work after a boot. The first record counts until the guard ends.
pub(crate) async fn record_login(planned_node: &mut PlannedNode) -> Result<(), NodeFailure> {
    call_function(planned_node, "boot_record").await.map(drop)
}

/// Fails if a login after a boot would have worked at [`record_login`], and would not work now.
pub(crate) async fn check_login(planned_node: &mut PlannedNode) -> Result<(), NodeFailure> {
    let Some(ScriptAnswer::LockedOut { text }) = call_function(planned_node, "boot_check").await?.pop() else {
        return Ok(());
    };
    Err(NodeFailure::local(Problem::new(text)))
}

/// The user that the files of sshd admit.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum AdmittedUser {
    /// The user of this session, as far as suil can tell.
    Own,
    /// Only the user of the data.
    Usual,
    Neither,
}

/// Chooses the user of the next logins, so that none fails: fail2ban would count it. This matters only with `--user`.
pub(crate) async fn choose_login(planned_node: &mut PlannedNode) -> Result<AdmittedUser, NodeFailure> {
    if planned_node.session.usual_user().is_none() {
        return Ok(AdmittedUser::Own);
    }
    let admitted = find_admitted_user(planned_node).await?;
    planned_node.session.set_login_forbidden(admitted != AdmittedUser::Own);
    Ok(admitted)
}

/// Fails if sshd has just read files that newly refuse every login of suil. A test login would only count for fail2ban.
pub(crate) async fn check_reloaded_files(planned_node: &mut PlannedNode) -> Result<(), NodeFailure> {
    match find_admitted_user(planned_node).await? {
        AdmittedUser::Neither => check_login(planned_node).await,
        _ => Ok(()),
    }
}

async fn find_admitted_user(planned_node: &mut PlannedNode) -> Result<AdmittedUser, NodeFailure> {
    Ok(match call_function(planned_node, "boot_choose_login").await?.as_slice() {
        [ScriptAnswer::AdmitsUsualUser] => AdmittedUser::Usual,
        [ScriptAnswer::AdmitsNobody] => AdmittedUser::Neither,
        _ => AdmittedUser::Own,
    })
}

async fn call_function(planned_node: &mut PlannedNode, function: &str) -> Result<Vec<ScriptAnswer>, NodeFailure> {
    let session = &mut planned_node.session;
    if !session.is_remote() {
        return Ok(Vec::new());
    }
    let user = shell::quote(session.usual_user().unwrap_or(session.user()));
    let program = read_collector_file("guards/boot.sh");
    let script = format!("{program}{function} {user} 2>/dev/null\n");
    match session.run("checking the next start of sshd", &script, LIMIT).await {
        Ok(output) => Ok(output.answers),
        Err(failure) if failure.reason == NodeFailureReason::Lost => Err(failure),
        // A missing answer is no reason for an undo.
        Err(_) => Ok(Vec::new()),
    }
}
