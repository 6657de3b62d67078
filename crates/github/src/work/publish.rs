//! Writes the checks and the comment of a pull request, if they differ from what GitHub has.

use super::pull_locks::{describe_holder, find_foreign_locks, list_removed_stacks};
use crate::api::api_client::GithubError;
use crate::api::repository::Repository;
use crate::api::server_settings::to_delta;
use crate::api::work_error::WorkError;
use crate::pull::apply_gate::describe_lock;
use crate::pull::check_content::{ANNOTATIONS_AT_ONCE, CheckContent, CheckStatus, CheckWriter};
use crate::pull::markdown::{code_block, code_span, format_run_url};
use crate::pull::pull_comment::{CommentWriter, MARKER};
use crate::pull::pull_view::{CommitView, LoadedRun, StackView, counts_for_head};
use crate::pull::resolve_change::describe_removed;
use crate::store::github_server::GithubServer;
use crate::store::known_checks::{KnownCheck, find_known_check, list_open_checks, put_known_check};
use crate::store::pull_rows::{self, PullRow, PullState};
use crate::store::queue_job::WorkScope;
use crate::store::resolved_change::{CheckAnnotation, ResolvedChange};
use serde_json::{Value, json};
use suil_base::core::plural::format_count;
use suil_base::core::{clock, digest};
use suil_terraform::graph::AffectedReason;
use suil_terraform::store::{StackCheckState, StackPhase, StackRunMode};

/// The number of refused checks of stacks after which the others wait. Each attempt counts towards GitHub's limits.
const MOST_REFUSALS: usize = 5;

/// The state of a pull request that is written to GitHub.
pub struct Publication<'a> {
    pub server: &'a GithubServer,
    pub repo: &'a Repository,
    pub pull: &'a PullRow,
    pub change: &'a ResolvedChange,
    pub runs: &'a [LoadedRun],
    pub view: &'a CommitView,
}

impl Publication<'_> {
    /// Writes everything that changed, but not more often than `times.quiet`. The last state is always written.
    pub fn write(&self) -> Result<(), WorkError> {
        let due = self.pull.written + to_delta(self.server.settings.times.quiet);
        if clock::now() < due {
            return Ok(self.server.request_progress(self.repo.id, WorkScope::Pull(self.pull.number), due)?);
        }
        let own: Vec<&LoadedRun> = self.runs.iter().filter(|run| counts_for_head(&run.run, &self.pull.head)).collect();
        let view = self.view;
        if matches!(self.pull.state, PullState::Open) {
            self.write_summary_checks(view, &own)?;
        }
        self.write_merge_checks()?;
        let row = self.write_comment(view, &own)?;
        if row != *self.pull {
            pull_rows::put_pull(&self.server.database, &row)?;
        }
        // GitHub limits how many can be created in a minute, so these come last.
        if self.pull.state == PullState::Open && self.change.failure.is_none() {
            self.write_stack_checks(view, &own)?;
        }
        Ok(())
    }

    fn applies_before_merge(&self) -> bool {
        !self.change.applies_on_merge && !self.change.is_only_planned
    }

    fn table(&self, view: &CommitView) -> String {
        self.comment(view, &[]).table(200)
    }

    fn comment<'b>(&'b self, view: &'b CommitView, notes: &'b [String]) -> CommentWriter<'b> {
        let mode = self.runs.iter().any(|run| run.run.mode == StackRunMode::Apply && run.is_active());
        CommentWriter {
            view,
            notes,
            commit: &self.pull.head,
            hosts: self.change.hosts.as_ref(),
            failure: self.change.failure.as_ref(),
            base_url: &self.server.settings.base_url,
            can_apply: self.pull.state == PullState::Open && !mode && self.applies_before_merge(),
        }
    }

    fn text(&self, stack: &StackView) -> Option<String> {
        let read_approved =
            || self.server.store.plan_text(stack.plan_run.as_ref()?, &stack.key, StackPhase::Plan).ok()?;
        stack.applied_plan.clone().or_else(read_approved)
    }

    fn write_summary_checks(&self, view: &CommitView, runs: &[&LoadedRun]) -> Result<(), WorkError> {
        let (server, revision) = (self.server, self.pull.head.as_str());
        let (table, prefix) = (self.table(view), server.settings.checks.as_str());
        let writer = CheckWriter { prefix, view, table: &table, base_url: &server.settings.base_url };
        let sync = |check: CheckContent| sync_check(server, self.repo, revision, &check);
        if let Some(hosts) = &self.change.hosts {
            sync(hosts.to_check(&server.settings.base_url))?;
        }
        if let Some(failure) = &self.change.failure {
            let mut resolve =
                CheckContent::new(format!("{prefix}/resolve"), CheckStatus::Failure, failure.title.as_str());
            resolve.text = Some(code_block(&failure.details));
            resolve.annotations.clone_from(&self.change.annotations);
            sync(resolve)?;
            return sync(CheckContent::new(format!("{prefix}/plan"), CheckStatus::Failure, "not resolved"));
        }
        sync(describe_resolved(prefix, self.change))?;
        let refusal = find_refusal(runs);
        let mut plan = writer.plan(refusal.and_then(|text| text.lines().next()));
        plan.summary = refusal.map_or(plan.summary, str::to_owned);
        sync(plan)?;
        if self.applies_before_merge() {
            sync(writer.apply(&list_removed_stacks(server, self.repo, self.pull.number, self.change)?))?;
        }
        Ok(())
    }

    fn write_stack_checks(&self, view: &CommitView, runs: &[&LoadedRun]) -> Result<(), WorkError> {
        let server = self.server;
        let writer =
            CheckWriter { prefix: &server.settings.checks, view, table: "", base_url: &server.settings.base_url };
        let checks = writer.stacks(|stack| self.text(stack)).into_iter().chain(self.list_named_checks(runs)?);
        let mut refusals = 0;
        for check in checks {
            let written = write_check(server, self.repo, &self.pull.head, &check);
            if let Err(WorkError::Github(GithubError::Limited { until })) = written {
                // Only these checks wait, and not the command or the event that has led here.
                return Ok(server.request_progress(self.repo.id, WorkScope::Pull(self.pull.number), until)?);
            }
            refusals += usize::from(report_refusal(server, &check, written)?);
            if refusals == MOST_REFUSALS {
                break;
            }
        }
        Ok(())
    }

    /// The checks that jobs have reported, such as those of other programs.
    fn list_named_checks(&self, runs: &[&LoadedRun]) -> Result<Vec<CheckContent>, WorkError> {
        let (server, mut found) = (self.server, Vec::new());
        for run in runs {
            for check in server.store.checks(&run.run.id)? {
                let status = match check.state {
                    StackCheckState::Pass => CheckStatus::Success,
                    StackCheckState::Warn => CheckStatus::Neutral,
                    StackCheckState::Fail => CheckStatus::Failure,
                };
                let name = format!("{}/{}: {}", server.settings.checks, check.name, check.stack);
                let title = if check.summary.is_empty() { check.state.word() } else { check.summary.as_str() };
                let text = Some(check.details.as_str()).filter(|text| !text.is_empty()).map(code_block);
                let url = check.url.unwrap_or_else(|| format_run_url(&server.settings.base_url, &run.run.id));
                found.push(CheckContent {
                    run: run.run.id.clone(),
                    url,
                    text,
                    // It is the text of a job, and a summary is Markdown.
                    summary: code_span(title),
                    ..CheckContent::new(name, status, title)
                });
            }
        }
        Ok(found)
    }

    /// Writes the check of an apply that the merge started, on the merge commit.
    fn write_merge_checks(&self) -> Result<(), WorkError> {
        let newest = self.runs.iter().rev().find(|run| run.applies_merge());
        let Some(revision) = newest.and_then(|run| run.run.commit.clone()) else { return Ok(()) };
        let (table, prefix) = (self.table(self.view), self.server.settings.checks.as_str());
        let writer = CheckWriter { prefix, view: self.view, table: &table, base_url: &self.server.settings.base_url };
        sync_check(self.server, self.repo, &revision, &writer.apply(&[]))
    }

    /// The notes of the comment: locks of others, the change itself, the base branch.
    fn list_notes(&self, runs: &[&LoadedRun]) -> Result<Vec<String>, WorkError> {
        let mut notes = Vec::new();
        if self.pull.state == PullState::Open {
            if let Some(title) = find_refusal(runs).and_then(|text| text.lines().next()) {
                let check = format!("{}/plan", self.server.settings.checks);
                notes.push(format!("{title}: the check {} says what to do", code_span(&check)));
            }
            notes.extend(self.list_rule_notes()?);
            for lock in find_foreign_locks(self.server, self.repo, self.pull.number)? {
                if self.change.stack(&lock.stack).is_some() {
                    notes.push(describe_lock(&lock.stack, &describe_holder(self.server, &lock)));
                }
            }
        }
        for (key, job) in runs.iter().flat_map(|run| &run.jobs) {
            if job.result.as_ref().is_some_and(|result| result.replanned) {
                notes.push(format!(
                    "{} was planned again before its apply, since the merge commit has other files. The new plan changes the \
                     same addresses",
                    code_span(key)
                ));
            }
        }
        notes.extend(self.change.notes.iter().chain(&self.pull.notes).cloned());

        for destroyed in self.view.stacks.iter().filter(|stack| stack.destroys && stack.apply.is_done()) {
            notes.retain(|note| *note != describe_removed(&destroyed.key));
        }
        Ok(notes)
    }

    /// Says why stacks are in the comment or cannot be applied, if the diff does not show that.
    fn list_rule_notes(&self) -> Result<Vec<String>, WorkError> {
        let kept = self
            .change
            .stacks
            .iter()
            .filter(|stack| stack.reasons.iter().any(|reason| reason == AffectedReason::Requested.word()));
        let kept = kept.map(|stack| {
            format!("{} stays affected, since an earlier commit was applied to it", code_span(&stack.key))
        });
        let removed = list_removed_stacks(self.server, self.repo, self.pull.number, self.change)?.into_iter().map(|key| {
            let key = code_span(&key);
            format!("{key} was applied, and is no longer in the code: restore it, or destroy it and comment `suil unlock` with its key")
        });
        let planned =
            format!("pull requests into other branches than {} are only planned", code_span(&self.repo.branch));
        let planned = (self.change.is_only_planned && !self.change.stacks.is_empty()).then_some(planned);
        Ok(kept.chain(removed).chain(planned).collect())
    }

    /// Creates or changes the comment. Returns the new row of the pull request.
    fn write_comment(&self, view: &CommitView, runs: &[&LoadedRun]) -> Result<PullRow, WorkError> {
        let row = self.pull.clone();
        let has_hosts = self.change.hosts.as_ref().is_some_and(|hosts| !hosts.rows.is_empty());
        let is_empty = view.stacks.is_empty() && !has_hosts && self.change.notes.is_empty();
        if is_empty && row.comment.is_none() || row.state == PullState::Fork {
            return Ok(row);
        }
        let notes = self.list_notes(runs)?;
        let body = self.comment(view, &notes).write(|stack| self.text(stack));
        let digest = digest::sha256(body.as_bytes());
        if row.comment_digest.as_ref() == Some(&digest) {
            return Ok(row);
        }
        let api = self.server.api(self.repo);
        let changed = row.comment.map(|id| api.change_comment(id, &body).map(|()| id));
        let id = match changed {
            // Someone has deleted it.
            None | Some(Err(GithubError::Refused { .. })) => self.create_comment(&body)?,
            Some(changed) => changed?,
        };
        Ok(PullRow { comment: Some(id), comment_digest: Some(digest), written: clock::now(), ..row })
    }

    /// Creates the comment, unless a lost answer has hidden an earlier one. Only the oldest stays.
    fn create_comment(&self, body: &str) -> Result<i64, WorkError> {
        let api = self.server.api(self.repo);
        let comments = api.comments(self.pull.number)?.into_iter();
        let is_own = |comment: &crate::api::repository_api::IssueComment| {
            comment.user.as_ref().is_some_and(|user| user.kind == "Bot")
                && comment.body.as_deref().is_some_and(|text| text.starts_with(MARKER))
        };
        let mut own = comments.filter(is_own);
        let Some(first) = own.next() else { return Ok(api.create_comment(self.pull.number, body)?) };
        for other in own {
            api.delete_comment(other.id)?;
        }
        match api.change_comment(first.id, body) {
            // It belongs to another App.
            Err(GithubError::Refused { .. }) => Ok(api.create_comment(self.pull.number, body)?),
            changed => Ok(changed.map(|()| first.id)?),
        }
    }
}

/// Why GitHub has refused to start the newest plans.
fn find_refusal<'a>(runs: &[&'a LoadedRun]) -> Option<&'a str> {
    let newest = runs.iter().rev().find(|run| run.run.mode == StackRunMode::Plan)?;
    newest.dispatches.iter().find_map(|dispatch| dispatch.error.as_deref())
}

fn describe_resolved(prefix: &str, change: &ResolvedChange) -> CheckContent {
    let title = match (change.stacks.len(), change.wave_count()) {
        (0, _) => "no stacks affected".to_owned(),
        (stacks, waves) => {
            let count = format_count;
            format!("{} affected in {}", count(stacks, "stack"), count(waves, "wave"))
        }
    };
    let annotations = change.annotations.clone();
    CheckContent { annotations, ..CheckContent::new(format!("{prefix}/resolve"), CheckStatus::Success, title) }
}

/// Writes a check run if it has changed. If GitHub refuses it, the work goes on, and the next update tries it again.
pub fn sync_check(
    server: &GithubServer,
    repo: &Repository,
    revision: &str,
    check: &CheckContent,
) -> Result<(), WorkError> {
    report_refusal(server, check, write_check(server, repo, revision, check))?;

    let is_required = matches!(check.name.strip_prefix(&server.settings.checks), Some("/plan" | "/apply"));
    if is_required {
        let written = server.backend.write_status(server, repo, revision, &check.to_status_json());
        report_refusal(server, check, written.map_err(WorkError::from))?;
    }
    Ok(())
}

/// Returns true if GitHub has refused a check. That is logged, and fails a job of GitHub Actions at its end.
fn report_refusal(
    server: &GithubServer,
    check: &CheckContent,
    written: Result<(), WorkError>,
) -> Result<bool, WorkError> {
    let Err(WorkError::Github(error @ GithubError::Refused { .. })) = written else { return written.map(|()| false) };
    server.log(&format!("cannot write the check `{}`: {error}", check.name));
    server.backend.note_refused_check(error);
    Ok(true)
}

/// A check run that has a conclusion is never opened again; a new one replaces it.
fn write_check(
    server: &GithubServer,
    repo: &Repository,
    revision: &str,
    check: &CheckContent,
) -> Result<(), WorkError> {
    let mut body = check.to_json();
    if !server.backend.abilities().has_buttons
        && let Some(fields) = body.as_object_mut()
    {
        fields.remove("actions");
    }
    let digest = digest::sha256(body.to_string().as_bytes());
    let known = find_known_check(&server.database, repo.id, revision, &check.name)?;
    if known.as_ref().is_some_and(|known| known.digest == digest) {
        return Ok(());
    }
    let api = server.api(repo);
    let same = known.as_ref().filter(|known| known.is_open || known.run == check.run && !check.status.is_open());
    let mut number = None;
    if let Some(old) = same.and_then(|known| known.number) {
        match api.change_check(old, &body) {
            Ok(()) => number = Some(old),
            // Another App has made it, or it no longer exists.
            Err(GithubError::Refused { .. }) => {}
            Err(error) => return Err(error.into()),
        }
    }
    let number = match number {
        Some(number) => number,
        None => {
            body["head_sha"] = serde_json::json!(revision);
            match api.create_check(&body) {
                Err(GithubError::Unsure(reason)) => {
                    // The answer was lost, but GitHub may have created it.
                    let found = api.find_check(revision, &check.name, &check.run)?;
                    let is_new = found.filter(|found| known.as_ref().and_then(|known| known.number) != Some(*found));
                    is_new.ok_or(GithubError::Unsure(reason))?
                }
                created => created?,
            }
        }
    };
    // GitHub adds the annotations of each request to the earlier ones.
    for more in check.annotations.chunks(ANNOTATIONS_AT_ONCE).skip(1) {
        let annotations: Value = more.iter().map(CheckAnnotation::to_json).collect();
        let output = json!({ "title": check.title, "summary": check.summary, "annotations": annotations });
        let added = api.change_check(number, &json!({ "output": output }));
        report_refusal(server, check, added.map_err(WorkError::from))?;
    }
    let known = KnownCheck { number: Some(number), run: check.run.clone(), is_open: check.status.is_open(), digest };
    Ok(put_known_check(&server.database, repo.id, revision, &check.name, &known)?)
}

/// Reads the checks that earlier jobs have written, so that this one changes them.
pub fn learn_checks(server: &GithubServer, repo: &Repository, revision: &str) -> Result<(), WorkError> {
    let text = |check: &Value, key: &str| check.get(key).and_then(Value::as_str).unwrap_or_default().to_owned();
    for check in server.api(repo).checks(revision)? {
        let name = text(&check, "name");
        if !name.starts_with(&format!("{}/", server.settings.checks)) && name != "suil/hosts" {
            continue;
        }
        let known = KnownCheck {
            number: check.get("id").and_then(Value::as_i64),
            run: text(&check, "external_id"),
            is_open: text(&check, "conclusion").is_empty(),
            digest: String::new(),
        };
        put_known_check(&server.database, repo.id, revision, &name, &known)?;
    }
    Ok(())
}

/// Ends the open checks of an older commit.
pub fn close_checks(server: &GithubServer, repo: &Repository, revision: &str, title: &str) -> Result<(), WorkError> {
    for (name, run) in list_open_checks(&server.database, repo.id, revision)? {
        let check = CheckContent {
            run,
            url: server.settings.base_url.clone(),
            ..CheckContent::new(name, CheckStatus::Cancelled, title)
        };
        sync_check(server, repo, revision, &check)?;
    }
    Ok(())
}

/// Writes a comment of its own, exactly once.
pub fn reply(server: &GithubServer, repo: &Repository, pull: i64, text: &str) -> Result<(), WorkError> {
    let api = server.api(repo);
    match api.create_comment(pull, text) {
        Err(GithubError::Unsure(reason)) => {
            let is_there = api.comments(pull)?.iter().any(|comment| comment.body.as_deref() == Some(text));
            if is_there { Ok(()) } else { Err(GithubError::Unsure(reason).into()) }
        }
        created => Ok(created.map(drop)?),
    }
}
