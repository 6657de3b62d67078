//! Shows that a commit has reached the default branch without a pull request, so that nothing has applied it.

use super::publish::sync_check;
use crate::api::repository::Repository;
use crate::api::server_settings::to_delta;
use crate::api::work_error::WorkError;
use crate::pull::base_changes::list_changed;
use crate::pull::check_content::{CheckContent, CheckStatus};
use crate::pull::markdown::code_span;
use crate::store::github_server::GithubServer;
use chrono::{DateTime, Utc};
use suil_base::core::clock;
use suil_base::core::plural::format_count;
use suil_base::git::BareClone;
use suil_terraform::graph::Graph;

/// A push to the default branch.
pub struct BranchPush<'a> {
    pub before: &'a str,
    pub after: &'a str,
    pub received: DateTime<Utc>,
}

/// Writes the apply check on the pushed commit, if it changes stacks and is not the merge of a pull request.
///
/// # Errors
/// GitHub, git or the store failed, or GitHub may not know of the merge yet.
pub fn check_push(
    server: &GithubServer,
    repo: &Repository,
    clone: &BareClone,
    graph: &Graph,
    push: &BranchPush<'_>,
) -> Result<(), WorkError> {
    let keys = list_changed(graph, clone.changed_paths(push.before, push.after)?);
    if keys.is_empty() || server.api(repo).is_merge_of_pull(push.after)? {
        return Ok(());
    }
    // A webhook may arrive before GitHub has marked the pull request as merged. A job starts late enough.
    let until = push.received + to_delta(server.settings.times.resend);
    if clock::now() < until && server.backend.abilities().has_job_for_each_stack {
        return Err(WorkError::Early { until });
    }
    let title = format!("{} pushed, but not applied", format_count(keys.len(), "stack"));
    let stacks: String = keys.iter().map(|key| format!("- {}\n", code_span(key))).collect();
    let summary = format!(
        "This commit did not come from a pull request, so nothing has applied its changes:\n\n{stacks}\n\
         Apply a pull request that changes these stacks, or run `suil infra apply --base {}` in a clone of the branch.\n",
        push.before.get(..12).unwrap_or(push.before)
    );
    let check = CheckContent::new(format!("{}/apply", server.settings.checks), CheckStatus::ActionRequired, title);
    sync_check(server, repo, push.after, &CheckContent { summary, url: server.settings.base_url.clone(), ..check })
}
