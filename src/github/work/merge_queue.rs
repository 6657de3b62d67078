//! The checks of a merge queue: GitHub waits for them on the commit of the queue.

use super::publish::sync_check;
use super::pull_work::PullWork;
use crate::github::api::event_payload::EventPayload;
use crate::github::api::repository::Repository;
use crate::github::api::work_error::WorkError;
use crate::github::pull::check_content::{CheckContent, CheckStatus, CheckWriter};
use crate::github::pull::pull_view::CommitView;
use crate::github::pull::resolve_change::ChangeResolver;
use crate::github::store::clone_cache::branch_ref;
use crate::github::store::github_server::GithubServer;
use crate::github::store::pull_rows::{self, ChangeRow};
use crate::github::store::resolved_change::ResolvedChange;
use suil_base::git::BareClone;
use suil_terraform::graph::{self, AffectedQuery, AffectedReason};

/// Writes the conclusions of the pull request on the commit of the queue.
///
/// # Errors
/// GitHub, git or the store failed.
pub fn check_merge_group(server: &GithubServer, repo: &Repository, payload: &EventPayload) -> Result<(), WorkError> {
    let Some(group) = &payload.merge_group else { return Ok(()) };
    let prefix = &server.settings.checks;
    let write = |plan: CheckContent, apply: CheckContent| {
        sync_check(server, repo, &group.head_sha, &plan)?;
        sync_check(server, repo, &group.head_sha, &apply)
    };
    let fail = |title: &str| {
        let [plan, apply] =
            ["plan", "apply"].map(|name| CheckContent::new(format!("{prefix}/{name}"), CheckStatus::Failure, title));
        write(plan, apply)
    };
    let Some(number) = parse_queued_pull(&group.head_ref) else { return fail("unknown merge group") };
    server.database.set_value(&format!("queue {} {}", repo.id, group.head_sha), &number.to_string())?;
    let pull = pull_rows::find_pull(&server.database, repo.id, number)?;
    let change = match &pull {
        Some(pull) => pull_rows::find_change(&server.database, repo.id, number, &pull.head)?,
        None => None,
    };
    let (Some(pull), Some(ChangeRow { change, .. })) = (pull, change) else { return fail("unknown merge group") };
    let clone = server.fetch_clone(repo, Some(group.head_ref.trim_start_matches("refs/heads/")), None)?;
    if let Some(base) = &group.base_sha
        && is_changed_before(server, repo, &clone, base, &change)?
    {
        let before = server.database.value(&format!("queue {} {base}", repo.id))?;
        return fail(
            &before.map_or_else(
                || "affected by the queue, too".to_owned(),
                |before| format!("affected by #{before}, too"),
            ),
        );
    }
    let runs = PullWork { server, repo, number }.load_runs(Some(&pull.head))?;
    let view = CommitView::new(&change, &runs);
    let writer = CheckWriter {
        prefix,
        view: &view,
        table: "The checks of the pull request count.",
        base_url: &server.settings.base_url,
    };
    let close = |mut check: CheckContent| {
        // The queue waits for a conclusion.
        if check.status.is_open() {
            check.status = CheckStatus::Failure;
        }
        check
    };
    write(close(writer.plan(None)), close(writer.apply()))
}

/// True if a pull request before this one in the queue changes one of its stacks.
fn is_changed_before(
    server: &GithubServer,
    repo: &Repository,
    clone: &BareClone,
    base: &str,
    change: &ResolvedChange,
) -> Result<bool, WorkError> {
    let branch = clone.commit(&branch_ref(&repo.branch))?;
    if branch == base || !clone.has_commit(base) {
        return Ok(false);
    }
    let graph = ChangeResolver { clones: &server.clones, clone, repo }.default_graph()?;
    let query = AffectedQuery { changed: clone.changed_paths(&branch, base)?, requested: Vec::new() };
    let affected = graph::find_affected(&graph, &query).affected;
    let mut direct =
        affected.iter().filter(|stack| stack.reasons.iter().any(|reason| *reason != AffectedReason::Dependent));
    Ok(direct.any(|stack| change.stack(&stack.key).is_some()))
}

/// The number in `refs/heads/gh-readonly-queue/main/pr-42-<commit>`.
fn parse_queued_pull(name: &str) -> Option<i64> {
    let name = name.rsplit('/').next()?.strip_prefix("pr-")?;
    name.split('-').next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pull_request_of_a_queue_is_in_the_name_of_its_branch() {
        assert_eq!(parse_queued_pull("refs/heads/gh-readonly-queue/main/pr-42-1a2b"), Some(42));
        assert_eq!(parse_queued_pull("refs/heads/gh-readonly-queue/main/group-1"), None);
    }
}
