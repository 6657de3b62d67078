//! Checks the rules of an accepted apply again, since its jobs may have waited for days.

use super::gate_request::GateRequest;
use super::pull_work::{OpenPull, PullWork};
use crate::api::repository_api::{PullRequestReview, parse_time};
use crate::api::work_error::WorkError;
use crate::pull::apply_gate::{CommandOrigin, GateFailure, GateMoment, describe_failures};
use crate::pull::pull_view::applies_merge;
use crate::pull::resolve_change::ChangeResolver;
use crate::store::pull_rows;
use crate::store::server_keys::list_keys;
use suil_terraform::store::{StackRunRow, StackRunTrigger};

/// The rules that a review can break.
const REVIEW_RULES: [&str; 3] = ["approvals", "four_eyes", "code_owners"];

impl PullWork<'_> {
    /// Returns the rules that refuse the rest of the apply `run`.
    pub fn check_running_apply(&self, run: &StackRunRow, open: &OpenPull) -> Result<Vec<GateFailure>, WorkError> {
        let (server, repo) = (self.server, self.repo);
        let runs = self.load_runs(None)?;
        let own: Vec<String> = server.store.stacks(&run.id)?.into_iter().map(|stack| stack.stack).collect();
        let mut view = self.view_commit(&open.change, &open.pull.head.sha, &runs)?;
        view.stacks.retain(|stack| own.contains(&stack.key));
        let resolver = ChangeResolver { clones: &server.clones, clone: &open.clone, repo };
        let is_key = |name: &str| {
            name == "admin" || list_keys(&server.database).is_ok_and(|keys| keys.iter().any(|key| key.name == name))
        };
        let gate = GateRequest {
            server,
            repo,
            clone: &open.clone,
            pull: &open.pull,
            change: &open.change,
            runs: &runs,
            stacks: &view.stacks,
            graph: &*resolver.default_graph()?,
            who: &run.who,
            origin: CommandOrigin::None,
            is_program: run.trigger == StackRunTrigger::Rerequest
                && is_key(&run.who)
                && !server.api(repo).may_push(&run.who)?,
        };
        let mut failures = gate.check(GateMoment::BeforeMerge)?;
        // This apply itself is running.
        failures.retain(|failure| failure.code != "in_flight");
        Ok(failures)
    }

    /// True if the reviews no longer allow the apply `run`. The pull request gets one comment with the reasons.
    pub fn refuse_withdrawn_approval(&self, run: &StackRunRow) -> Result<bool, WorkError> {
        let (server, api) = (self.server, self.server.api(self.repo));
        // A dismissed review keeps the time of its submission.
        let may_withdraw = |review: &PullRequestReview| {
            let is_later = review
                .submitted_at
                .as_deref()
                .and_then(parse_time)
                .is_none_or(|at| at.timestamp() >= run.started.timestamp());
            review.state.eq_ignore_ascii_case("DISMISSED")
                || review.state.eq_ignore_ascii_case("CHANGES_REQUESTED") && is_later
        };
        if applies_merge(run) || !api.reviews(self.number)?.iter().any(may_withdraw) {
            return Ok(false);
        }
        let pull = api.pull(self.number)?;
        let row = pull_rows::find_change(&server.database, self.repo.id, self.number, &pull.head.sha)?;
        let Some(row) = row.filter(|_| Some(&pull.head.sha) == run.commit.as_ref()) else { return Ok(true) };
        let clone = server.fetch_clone(self.repo, Some(&pull.base.branch), Some(self.number))?;
        let mut failures = self.check_running_apply(run, &OpenPull { pull, clone, change: row.change })?;
        failures.retain(|failure| REVIEW_RULES.contains(&failure.code));
        let name = format!("withdrawn {} {}", self.repo.id, self.number);
        if !failures.is_empty() && server.database.value(&name)?.as_ref() != Some(&run.id) {
            server.database.set_value(&name, &run.id)?;
            self.request_reply(describe_failures("Not applied", &failures))?;
        }
        Ok(!failures.is_empty())
    }
}
