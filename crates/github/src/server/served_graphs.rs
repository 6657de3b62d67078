//! Graphs of the repositories for the page and the API.

use super::authentication::VisibleRepos;
use crate::api::repository::Repository;
use crate::api::work_error::WorkError;
use crate::http::api_response::ApiError;
use crate::store::clone_cache::branch_ref;
use crate::store::github_server::GithubServer;
use crate::store::repositories;
use std::sync::Arc;
use suil_base::core::{Problem, Problems};
use suil_terraform::graph::Graph;

/// The repositories that a caller may see, by name.
pub fn list_visible(server: &GithubServer, visible: &VisibleRepos) -> Result<Vec<Repository>, Problem> {
    let mut repos = repositories::list_repositories(&server.database)?;
    repos.retain(|repo| repo.is_active && visible.contains(&repo.name));
    Ok(repos)
}

/// The repository with this name, or the first one.
///
/// # Errors
/// There is none that the caller may see.
pub fn find_visible(server: &GithubServer, visible: &VisibleRepos, name: Option<&str>) -> Result<Repository, ApiError> {
    let found = list_visible(server, visible)?
        .into_iter()
        .find(|repo| name.is_none_or(|name| repo.name.eq_ignore_ascii_case(name)));
    found.ok_or_else(|| match name {
        Some(name) => ApiError::not_found(format!("the repository `{name}` does not exist")),
        None => ApiError::not_found("no repository has sent a webhook yet"),
    })
}

/// The graph of the default branch, or of a revision.
pub fn read_graph(server: &GithubServer, repo: &Repository, revision: Option<&str>) -> Result<Arc<Graph>, Problems> {
    let read = || {
        let clone = server.open_clone(repo)?;
        let name = revision.unwrap_or(&repo.branch);
        let commit = clone.commit(&branch_ref(name)).or_else(|_| clone.commit(name))?;
        server.clones.graph(&clone, repo, &commit, None)
    };
    read().map_err(|error: WorkError| match error {
        WorkError::Problems(problems) => problems,
        error => vec![Problem::new(error.to_string())],
    })
}
