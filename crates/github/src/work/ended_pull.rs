//! The work after a pull request was merged or closed: its locks, its last comment, and the stacks of its merge.

use super::gate_request::find_own_commit;
use super::publish;
use super::pull_work::PullWork;
use crate::api::repository_api::PullRequest;
use crate::api::work_error::WorkError;
use crate::pull::markdown::code_span;
use crate::pull::pull_view::list_applied;
use crate::pull::resolve_change::ChangeResolver;
use crate::store::clone_cache::pull_ref;
use crate::store::pull_rows;
use crate::store::resolved_change::ResolvedChange;
use suil_base::git::BareClone;

impl PullWork<'_> {
    pub(super) fn clean_up_merged(&self, pull: &PullRequest, was_open: bool) -> Result<(), WorkError> {
        if !self.is_applying()? {
            self.release_locks(None, "github", "merged")?;
        }
        if !was_open {
            return Ok(());
        }
        let (clone, change) = self.find_merged_change(pull)?;
        if change.is_only_planned || change.stacks.is_empty() {
            return Ok(());
        }
        if change.applies_on_merge && self.server.backend.abilities().applies_merges {
            return super::merge_apply::apply_merge(self, pull, &clone, &change);
        }
        let view = self.view_commit(&change, &pull.head.sha, &self.load_runs(None)?)?;
        let left = view.affected().filter(|stack| stack.is_left() && !stack.apply.is_running());
        let left: Vec<String> = left.map(|stack| format!("- {}\n", code_span(&stack.key))).collect();
        if !left.is_empty() {
            let text = format!(
                "**Merged, but not applied**\n\n{}\nApply a new pull request that changes these stacks.\n",
                left.concat()
            );
            publish::reply(self.server, self.repo, self.number, &text)?;
        }
        Ok(())
    }

    /// The stacks that a merged pull request affects, also if it was merged before the server saw it.
    pub fn find_merged_change(&self, pull: &PullRequest) -> Result<(BareClone, ResolvedChange), WorkError> {
        let (database, id) = (&self.server.database, (self.repo.id, self.number));
        let own = (!pull.is_from_fork()).then_some(self.number);
        let clone = self.server.fetch_clone(self.repo, None, own)?;
        let resolver = ChangeResolver { clones: &self.server.clones, clone: &clone, repo: self.repo };
        // Another base branch may have been deleted since.
        if !resolver.default_graph()?.policy.applies_into(&pull.base.branch, &self.repo.branch) {
            return Ok((clone, ResolvedChange { is_only_planned: true, ..ResolvedChange::default() }));
        }
        if pull.base.branch != self.repo.branch {
            self.server.fetch_clone(self.repo, Some(&pull.base.branch), None)?;
        }
        let is_known = pull_rows::choose_change(database, id, &pull.head.sha, &pull.base.branch)?;
        let known = pull_rows::find_change(database, id.0, id.1, &pull.head.sha)?.filter(|_| is_known);
        let mut change = match (known, &pull.merge_commit_sha) {
            (Some(row), _) => row.change,
            (None, Some(merge)) => {
                let applied = resolver.list_applied_at(find_own_commit(pull), &self.load_runs(None)?)?;
                // The base branch contains the change now, but its parent does not.
                resolver.resolve(find_own_commit(pull), &format!("{merge}^1"), &applied)?
            }
            (None, None) => ResolvedChange::default(),
        };
        if let Some(merge) = &pull.merge_commit_sha {
            resolver.follow_merge(&mut change, find_own_commit(pull), merge)?;
        }
        resolver.read_rules(&mut change, &pull.base.branch)?;
        pull_rows::put_change(database, id, &pull.head.sha, &pull.base.branch, &change)?;
        Ok((clone, change))
    }

    pub(super) fn clean_up_closed(&self, pull: &PullRequest, was_open: bool) -> Result<(), WorkError> {
        self.supersede_runs(&pull.head.sha)?;
        let applied = list_applied(&self.load_runs(None)?);
        if applied.is_empty() {
            self.release_locks(None, "github", "closed")?;
        } else if was_open {
            let stacks: String = applied.iter().map(|key| format!("- {}\n", code_span(key))).collect();
            let text = format!(
                "**Closed, but applied**\n\n{stacks}\nTheir locks stay, since the default branch does not have these \
                 changes. Reopen and merge this pull request, or revert the changes and comment `suil unlock`.\n"
            );
            publish::reply(self.server, self.repo, self.number, &text)?;
        }
        self.server.clones.open(&self.server.github, self.repo)?.forget(&pull_ref(self.number));
        Ok(())
    }
}
