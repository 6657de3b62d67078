//! The stacks of a pull request that other commits have changed: an apply of the pull request would undo that.

use super::resolve_change::ChangeResolver;
use crate::api::repository_api::PullRequest;
use crate::api::work_error::WorkError;
use crate::store::clone_cache::branch_ref;
use crate::store::resolved_change::{ResolvedChange, ResolvedStack};
use std::collections::BTreeSet;
use std::sync::Arc;
use suil_terraform::graph::{self, AffectedQuery, AffectedReason, Graph, ROOT_FILE, watch_changed_settings};

impl ChangeResolver<'_> {
    /// The affected stacks that the base branch has changed since the merge base, or since the merge.
    pub fn find_outdated_stacks(&self, pull: &PullRequest, change: &ResolvedChange) -> Result<Vec<String>, WorkError> {
        let base = self.clone.commit(&branch_ref(&pull.base.branch))?;
        let since = match pull.merge_commit_sha.clone().filter(|_| pull.merged) {
            Some(merge) => merge,
            None => self.clone.merge_base(&base, &pull.head.sha)?,
        };
        self.list_changed_between(&since, &base, change)
    }

    /// The stacks of `change` whose files or settings differ between two commits, or that the later one no longer has.
    pub fn list_changed_between(
        &self,
        earlier: &str,
        later: &str,
        change: &ResolvedChange,
    ) -> Result<Vec<String>, WorkError> {
        if earlier == later || change.list_all().next().is_none() {
            return Ok(Vec::new());
        }
        let changed = self.clone.changed_paths(earlier, later)?;
        let old = self.find_valid_graph(earlier)?;
        let new = self.find_valid_graph(later)?.map_or_else(|| self.default_graph(), Ok)?;
        let mut new = Arc::unwrap_or_clone(new);
        if changed.iter().any(|path| path == ROOT_FILE) {
            watch_changed_settings(&mut new, old.as_deref());
        }
        let graphs = std::iter::once(&new).chain(old.as_deref());
        let mut keys: BTreeSet<String> = graphs.flat_map(|graph| list_changed(graph, changed.clone())).collect();
        let kept: BTreeSet<&String> = new.stacks.iter().map(|stack| &stack.key).collect();
        keys.extend(
            old.iter().flat_map(|old| &old.stacks).map(|stack| &stack.key).filter(|key| !kept.contains(key)).cloned(),
        );
        let is_changed = |stack: &&ResolvedStack| stack.list_keys().any(|key| keys.contains(key));
        Ok(change.list_all().filter(is_changed).map(|stack| stack.key.clone()).collect())
    }

    /// The graph of a commit; `None` if its configuration is invalid.
    pub(super) fn find_valid_graph(&self, commit: &str) -> Result<Option<Arc<Graph>>, WorkError> {
        match self.clones.graph(self.clone, self.repo, commit, None) {
            Err(WorkError::Problems(_)) => Ok(None),
            graph => graph.map(Some),
        }
    }
}

/// The stacks that these paths affect, without those that only depend on others.
pub fn list_changed(graph: &Graph, changed: Vec<String>) -> Vec<String> {
    let affected = graph::find_affected(graph, &AffectedQuery { changed, requested: Vec::new() }).affected.into_iter();
    let direct = affected.filter(|stack| stack.reasons.iter().any(|reason| *reason != AffectedReason::Dependent));
    direct.map(|stack| stack.key).collect()
}
