//! Environments in which one person alone can apply: no rule needs a second person, and GitHub asks no reviewers.

use super::markdown::code_span;
use crate::api::repository::Repository;
use crate::api::repository_api::EnvironmentState;
use crate::api::work_error::WorkError;
use crate::store::github_server::GithubServer;
use crate::store::resolved_change::ResolvedChange;
use std::collections::BTreeSet;
use suil_terraform::graph::StackRunPolicy;

/// A note for the comment if there are such environments.
pub fn describe_open_environments(
    server: &GithubServer,
    repo: &Repository,
    policy: &StackRunPolicy,
    change: &ResolvedChange,
) -> Result<Option<String>, WorkError> {
    if policy.require_approvals > 0 || policy.require_codeowner_review || policy.four_eyes {
        return Ok(None);
    }
    let environments = server.backend.apply_environments();
    let names: BTreeSet<&str> = change.stacks.iter().map(|stack| environments.choose(&stack.environment)).collect();
    let mut open = Vec::new();
    for name in names.into_iter().filter(|name| !name.is_empty()) {
        if matches!(server.api(repo).read_environment(name)?, EnvironmentState::Open | EnvironmentState::Missing) {
            open.push(code_span(name));
        }
    }
    Ok((!open.is_empty()).then(|| {
        let (noun, verb) = if open.len() == 1 { ("environment", "has") } else { ("environments", "have") };
        format!(
            "no second person has to approve an apply: the GitHub {noun} {} {verb} no reviewers, and \
             `apply.require_approvals` is 0",
            open.join(", ")
        )
    }))
}
