//! The apply that a merge starts, if `apply.mode` is `on_merge`.

use super::command_work::{CommandOutcome, CommandRequest};
use super::gate_request::GateRequest;
use super::publish;
use super::pull_work::{PullWork, build_stack_rows};
use crate::api::repository_api::{Account, PullRequest};
use crate::api::work_error::WorkError;
use crate::pull::apply_gate::{APPLY_WITH_NEWER, CommandOrigin, GateFailure, GateMoment, describe_failures};
use crate::pull::markdown::code_span;
use crate::pull::pull_view::LoadedRun;
use crate::pull::resolve_change::ChangeResolver;
use crate::store::github_server::RunRequest;
use crate::store::queue_job::WorkScope;
use crate::store::resolved_change::ResolvedChange;
use suil_base::git::BareClone;
use suil_terraform::store::{StackRunMode, StackRunRow, StackRunTrigger, StackState};

/// Applies the plans of a merged pull request, with the merge commit.
pub fn apply_merge(
    work: &PullWork<'_>,
    pull: &PullRequest,
    clone: &BareClone,
    change: &ResolvedChange,
) -> Result<(), WorkError> {
    let (server, repo) = (work.server, work.repo);
    let runs = work.load_runs(None)?;
    if runs.iter().any(LoadedRun::applies_merge) {
        return Ok(());
    }
    // A merge queue merges in the name of the person who has queued the pull request.
    let queued = match pull.merged_by.as_ref().is_some_and(Account::is_person) {
        true => None,
        false => server.api(repo).queued_by(work.number)?,
    };
    let merger = pull.merged_by.as_ref().map(|user| user.login.as_str());
    let who = queued.as_deref().or(merger).unwrap_or("ghost");
    let merge = MergedPull { work, pull, clone, change, runs, who, is_program: false };
    match merge.check(&[])? {
        Ok(None) => Ok(()),
        Ok(Some((run, keys))) => merge.begin(&run, &keys),
        Err(failures) => {
            publish::reply(server, repo, work.number, &describe_failures("Merged, but not applied", &failures))
        }
    }
}

/// The clone and the stacks of a merged pull request; `None` if its merge applies nothing.
pub fn find_merge_to_apply(
    work: &PullWork<'_>,
    pull: &PullRequest,
) -> Result<Option<(BareClone, ResolvedChange)>, WorkError> {
    if !work.server.backend.abilities().applies_merges {
        return Ok(None);
    }
    Ok(Some(work.find_merged_change(pull)?).filter(|(_, change)| change.applies_on_merge && !change.is_only_planned))
}

/// Applies what the apply of a merge has left. `None` if merges do not apply.
pub fn resume_merge(
    work: &PullWork<'_>,
    pull: &PullRequest,
    request: &CommandRequest<'_>,
) -> Result<Option<CommandOutcome>, WorkError> {
    let Some((clone, change)) = find_merge_to_apply(work, pull)? else { return Ok(None) };
    let refused =
        |failures: &[GateFailure]| Ok(Some(CommandOutcome::Refused(describe_failures("Not applied", failures))));
    let runs = work.load_runs(None)?;
    let is_program = request.is_program;
    let merge = MergedPull { work, pull, clone: &clone, change: &change, runs, who: request.who, is_program };
    match merge.check(&request.command.keys)? {
        Ok(None) => Ok(Some(CommandOutcome::Answered("**Nothing to apply**\n".to_owned()))),
        Ok(Some((run, keys))) => {
            work.server.queue.remember_run(request.item, &run.id)?;
            merge.begin(&run, &keys)?;
            Ok(Some(CommandOutcome::Started))
        }
        Err(failures) => refused(&failures),
    }
}

/// Comments that the apply of a merge has failed or was partial, since nobody looks at the checks of a merged pull request.
pub fn report_failure(work: &PullWork<'_>, run: &LoadedRun) -> Result<(), WorkError> {
    let is_partial = |key: &str| run.outcome(key).is_some_and(|outcome| outcome.details.is_partial());
    let left = run
        .stacks
        .iter()
        .filter(|stack| !matches!(stack.state, StackState::Applied | StackState::Noop) || is_partial(&stack.stack));
    let left: String = left.map(|stack| format!("- {}\n", code_span(&stack.stack))).collect();
    let text = format!(
        "**Merged, but not applied**\n\n{left}\nComment `suil resume` to apply what is left, or merge a pull request with a fix.\n"
    );
    work.request_reply(text)
}

/// A merged pull request whose plans are to be applied.
struct MergedPull<'a> {
    work: &'a PullWork<'a>,
    pull: &'a PullRequest,
    clone: &'a BareClone,
    change: &'a ResolvedChange,
    runs: Vec<LoadedRun>,
    who: &'a str,
    /// True for a program with a key.
    is_program: bool,
}

/// A run that is not stored yet, and its stacks.
type NewRun = (StackRunRow, Vec<String>);

impl MergedPull<'_> {
    /// The run for what is left to apply of the named stacks or of all, if there is anything, or the rules against it.
    fn check(&self, keys: &[String]) -> Result<Result<Option<NewRun>, Vec<GateFailure>>, WorkError> {
        let (server, repo) = (self.work.server, self.work.repo);
        let Some(commit) = &self.pull.merge_commit_sha else { return Ok(Ok(None)) };
        let view = self.work.view_commit(self.change, &self.pull.head.sha, &self.runs)?;
        let mut stacks = match self.work.select(&view, keys) {
            Ok(stacks) => stacks,
            Err(failures) => return Ok(Err(failures)),
        };
        stacks.retain(|stack| stack.is_left());
        if stacks.is_empty() {
            return Ok(Ok(None));
        }
        // A later merge has taken these over, and must not hold up the others. If they are all, the rules refuse them.
        let overtaken = self.work.list_overtaken(self.pull, self.change)?;
        let (left_out, rest): (Vec<_>, Vec<_>) = stacks.into_iter().partition(|stack| overtaken.contains(&stack.key));
        let (stacks, left_out) = if rest.is_empty() { (left_out, rest) } else { (rest, left_out) };
        let graph = ChangeResolver { clones: &server.clones, clone: self.clone, repo }.default_graph()?;
        let gate = GateRequest {
            server,
            repo,
            clone: self.clone,
            pull: self.pull,
            change: self.change,
            runs: &self.runs,
            stacks: &stacks,
            graph: &graph,
            who: self.who,
            is_program: self.is_program,
            origin: CommandOrigin::None,
        };
        let failures = gate.check(GateMoment::AfterMerge)?;
        if !failures.is_empty() {
            return Ok(Err(failures));
        }
        if !left_out.is_empty() {
            let keys: String = left_out.iter().map(|stack| format!("- {}\n", code_span(&stack.key))).collect();
            let base = code_span(&self.pull.base.branch);
            self.work.request_reply(format!(
                "**Left out**\n\n{keys}\n{base} has newer changes of these stacks; {APPLY_WITH_NEWER}.\n"
            ))?;
        }
        let request = RunRequest {
            mode: StackRunMode::Apply,
            trigger: StackRunTrigger::Push,
            scope: WorkScope::Pull(self.work.number),
            commit,
            who: self.who,
            reason: format!("merge of #{}", self.work.number),
        };
        Ok(Ok(Some((server.create_run(repo, request), stacks.into_iter().map(|stack| stack.key).collect()))))
    }

    /// Stores the run. It takes its locks when its first jobs begin.
    fn begin(&self, run: &StackRunRow, keys: &[String]) -> Result<(), WorkError> {
        let keys: Vec<&str> = keys.iter().map(String::as_str).collect();
        Ok(self.work.server.store.begin(run, &build_stack_rows(&run.id, self.change, &keys))?)
    }
}
