//! The checks of a pull request from a fork. Its code is never fetched; GitHub names the changed files.

use super::publish::sync_check;
use crate::api::repository::Repository;
use crate::api::repository_api::PullRequest;
use crate::api::work_error::WorkError;
use crate::pull::check_content::{CheckContent, CheckStatus};
use crate::pull::resolve_change::ChangeResolver;
use crate::store::github_server::GithubServer;
use suil_terraform::graph::{self, AffectedQuery, is_graph_file};

/// GitHub lists up to this many files, so with more of them any stack may be affected.
const LISTED_FILES: usize = 3000;

pub fn write_fork_checks(server: &GithubServer, repo: &Repository, pull: &PullRequest) -> Result<(), WorkError> {
    list_fork_checks(server, repo, pull.number)?
        .iter()
        .try_for_each(|check| sync_check(server, repo, &pull.head.sha, check))
}

pub fn list_fork_checks(server: &GithubServer, repo: &Repository, number: i64) -> Result<Vec<CheckContent>, WorkError> {
    let clone = server.fetch_clone(repo, None, None)?;
    let graph = ChangeResolver { clones: &server.clones, clone: &clone, repo }.default_graph()?;
    let changed = server.api(repo).changed_files(number)?;
    // A file of Terraform or suil may make a new stack, which the default branch does not know.
    let may_add_stack = changed.len() >= LISTED_FILES
        || changed.iter().any(|path| is_graph_file(path.rsplit('/').next().unwrap_or(path)));
    let affected = graph::find_affected(&graph, &AffectedQuery { changed, requested: Vec::new() }).affected;
    let new = |name: &str, status, title: &str| CheckContent {
        url: server.settings.base_url.clone(),
        ..CheckContent::new(format!("{}/{name}", server.settings.checks), status, title)
    };
    let applies_on_merge = graph.policy.mode == "on_merge";
    if affected.is_empty() && !may_add_stack {
        let apply = (!applies_on_merge).then(|| new("apply", CheckStatus::Success, "nothing to apply"));
        return Ok([new("plan", CheckStatus::Success, "no stacks affected")].into_iter().chain(apply).collect());
    }
    // A neutral check lets a merge pass. If the merge applies, there must be a plan.
    let status = if applies_on_merge { CheckStatus::Failure } else { CheckStatus::Neutral };
    Ok(vec![new("plan", status, "Not run: pull request from a fork")])
}
