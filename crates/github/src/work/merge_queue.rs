//! The checks of a merge queue: GitHub waits for them on the commit of the queue.

use super::fork_checks::list_fork_checks;
use super::publish::sync_check;
use super::pull_locks::list_removed_stacks;
use super::pull_work::PullWork;
use crate::api::event_payload::EventPayload;
use crate::api::repository::Repository;
use crate::api::work_error::WorkError;
use crate::pull::check_content::{CheckContent, CheckStatus, CheckWriter};
use crate::pull::resolve_change::ChangeResolver;
use crate::store::clone_cache::branch_ref;
use crate::store::github_server::GithubServer;
use crate::store::pull_rows::{self, ChangeRow, PullState};
use crate::store::resolved_change::ResolvedChange;
use suil_base::git::BareClone;

/// Writes the conclusions of the pull request on the commit of the queue.
pub fn check_merge_group(server: &GithubServer, repo: &Repository, payload: &EventPayload) -> Result<(), WorkError> {
    let Some(group) = &payload.merge_group else { return Ok(()) };
    let prefix = &server.settings.checks;
    let write = |checks: Vec<CheckContent>| {
        checks.iter().try_for_each(|check| sync_check(server, repo, &group.head_sha, check))
    };
    let applies_on_merge =
        ChangeResolver { clones: &server.clones, clone: &server.open_clone(repo)?, repo }.default_graph()?.policy.mode
            == "on_merge";
    // If the merge applies, the check of the apply exists only after it.
    let count = if applies_on_merge { 1 } else { 2 };
    let fail = |title: &str| {
        let new = |name: &str| CheckContent::new(format!("{prefix}/{name}"), CheckStatus::Failure, title);
        write(["plan", "apply"].into_iter().take(count).map(new).collect())
    };
    let Some(number) = parse_queued_pull(&group.head_ref) else { return fail("unknown merge group") };
    server.database.set_value(&format!("queue {} {}", repo.id, group.head_sha), &number.to_string())?;
    let pull = pull_rows::find_pull(&server.database, repo.id, number)?;
    if pull.as_ref().is_some_and(|pull| pull.state == PullState::Fork) {
        let checks = list_fork_checks(server, repo, number)?;
        return match checks.iter().all(|check| check.status == CheckStatus::Success) {
            true => write(checks),
            false => fail("Not run: pull request from a fork"),
        };
    }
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
    let work = PullWork { server, repo, number };
    let view = work.view_commit(&change, &pull.head, &work.load_runs(Some(&pull.head))?)?;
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
    let removed = list_removed_stacks(server, repo, number, &change)?;
    write([writer.plan(None), writer.apply(&removed)].into_iter().take(count).map(close).collect())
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
    let resolver = ChangeResolver { clones: &server.clones, clone, repo };
    Ok(!resolver.list_changed_between(&branch, base, change)?.is_empty())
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
