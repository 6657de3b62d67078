//! Does what a command asks for, whether it comes from a comment, a button or the API.

use super::gate_request::GateRequest;
use super::job_instructions::set_unsaved_state;
use super::publish;
use super::pull_work::{OpenPull, PullWork, SeenPull, build_stack_rows};
use crate::api::repository_api::PullRequest;
use crate::api::work_error::WorkError;
use crate::pull::apply_division::ApplyDivision;
use crate::pull::apply_gate::{
    CommandOrigin, GateFailure, GateMoment, describe_failures, describe_lock, describe_state,
};
use crate::pull::comment_command::{CommandVerb, CommentCommand, HELP};
use crate::pull::comment_options::CommentArguments;
use crate::pull::markdown::code_span;
use crate::pull::pull_view::{CommitView, LoadedRun, StackView};
use crate::pull::resolve_change::ChangeResolver;
use crate::store::github_server::RunRequest;
use crate::store::pull_rows::PullState;
use crate::store::queue_job::WorkScope;
use crate::store::resolved_change::ResolvedChange;
use crate::store::run_options::put_options;
use crate::store::work_queue::WorkItem;
use std::collections::BTreeSet;
use suil_base::core::{clock, digest, nearest::find_nearest};
use suil_base::git::BareClone;
use suil_terraform::graph::PathGlob;
use suil_terraform::store::{
    AuditAction, AuditEntry, PlanOptions, StackRunMode, StackRunState, StackRunTrigger, StackState, StoreLockAttempt,
    new_id,
};

/// The largest number of commands in a minute for each pull request.
const MOST_COMMANDS: usize = 10;

/// The fault of a word in a command that destroys.
pub(super) const NOT_REMOVED: &str = "is not removed by this pull request";

/// A command with its author.
pub struct CommandRequest<'a> {
    pub command: &'a CommentCommand,
    pub who: &'a str,
    /// True for a program with a key. Rules about people do not apply to it.
    pub is_program: bool,
    /// The comment that gets the reactions.
    pub comment: Option<i64>,
    pub origin: CommandOrigin,
    pub trigger: StackRunTrigger,
    /// The item of the queue. It remembers the run that the command starts.
    pub item: &'a WorkItem,
}

/// The result of a command.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum CommandOutcome {
    /// Jobs were started.
    Started,
    Answered(String),
    Refused(String),
}

impl CommandOutcome {
    /// A refusal with one reason, which is Markdown.
    pub(super) fn refuse(title: &str, code: &'static str, reason: String) -> CommandOutcome {
        CommandOutcome::Refused(describe_failures(title, &[GateFailure { code, reason }]))
    }
}

/// The commit that a command works on: the head of an open pull request, or the merge commit if merges apply.
pub(super) struct CommandSubject {
    pub pull: PullRequest,
    pub clone: BareClone,
    pub change: ResolvedChange,
    pub commit: String,
    pub trigger: StackRunTrigger,
}

impl PullWork<'_> {
    /// Runs a command, and answers with reactions and comments. Nobody without push permission gets an answer.
    pub fn run_command(&self, request: &CommandRequest<'_>) -> Result<(), WorkError> {
        let api = self.server.api(self.repo);
        if !request.is_program && !api.may_push(request.who)? {
            return self.note_ignored(request);
        }
        if let Some(is_first) = self.exceeds_limit(request.item)? {
            let text = format!("**Too many commands**\n\nThis pull request accepts {MOST_COMMANDS} in a minute.\n");
            return if is_first { publish::reply(self.server, self.repo, self.number, &text) } else { Ok(()) };
        }
        let react = |content: &str| match request.comment {
            Some(comment) => match api.react(comment, content) {
                // The comment was deleted.
                Err(crate::api::api_client::GithubError::Refused { .. }) => Ok(()),
                reacted => reacted,
            },
            None => Ok(()),
        };
        react("eyes")?;
        // GitHub may fail at any time, and then all of this is repeated. So the answer is a job of its own, and a run that was
        // started is not started again.
        let has_started = match &request.item.run {
            Some(run) => self.server.store.run(run)?.is_some(),
            None => false,
        };
        let outcome = if has_started { CommandOutcome::Started } else { self.execute(request)? };
        let is_accepted = !matches!(outcome, CommandOutcome::Refused(_));
        let labels = format!("verb=\"{}\",accepted=\"{is_accepted}\"", request.command.verb.word());
        self.server.add_to_count("commands_total", labels);
        self.server.request_progress(self.repo.id, WorkScope::Pull(self.number), clock::now())?;
        match outcome {
            CommandOutcome::Started => react("rocket")?,
            CommandOutcome::Answered(text) => self.request_reply(text)?,
            CommandOutcome::Refused(text) => {
                self.request_reply(text)?;
                react("confused")?;
            }
        }
        Ok(())
    }

    fn note_ignored(&self, request: &CommandRequest<'_>) -> Result<(), WorkError> {
        let entry = AuditEntry {
            id: new_id(),
            at: clock::now(),
            action: AuditAction::CommandIgnored,
            who: request.who.to_owned(),
            repo: self.repo.name.to_lowercase(),
            stack: String::new(),
            run: None,
            reason: format!("{} in #{}", request.command.verb.word(), self.number),
        };
        Ok(self.server.store.add_audit_entries(&[entry])?)
    }

    /// Counts the command, but no repetition of it. `Some` if there are too many; true for the first one over the limit.
    fn exceeds_limit(&self, item: &WorkItem) -> Result<Option<bool>, WorkError> {
        let name = format!("commands {}", WorkScope::Pull(self.number).to_subject(self.repo.id));
        let now = clock::now().timestamp();
        let known = self.server.database.value(&name)?.unwrap_or_default();
        let digest = digest::sha256(format!("{} {}", item.id, item.received).as_bytes());
        let own = digest.get(..16).unwrap_or_default();
        let is_recent = |entry: &&str| {
            entry.split_once(':').and_then(|(time, _)| time.parse().ok()).is_some_and(|time: i64| now - time < 60)
        };
        let mut entries: Vec<&str> = known.split(' ').filter(is_recent).collect();
        let at = entries.iter().position(|entry| entry.ends_with(own));
        let new = format!("{now}:{own}");
        if at.is_none() {
            entries.push(&new);
            self.server.database.set_value(&name, &entries.join(" "))?;
        }
        let count = at.map_or(entries.len(), |at| at + 1);
        Ok((count > MOST_COMMANDS).then_some(count == MOST_COMMANDS + 1))
    }

    /// Runs a command without an answer at GitHub.
    pub fn execute(&self, request: &CommandRequest<'_>) -> Result<CommandOutcome, WorkError> {
        let CommentCommand { verb, keys } = request.command;
        let refuse = |reason: String| Ok(CommandOutcome::refuse("Not understood", "option", reason));
        let arguments = match CommentArguments::parse(keys) {
            _ if *verb == CommandVerb::Help => return Ok(describe_help(keys.first())),
            Ok(arguments) if *verb == CommandVerb::Plan || !arguments.has_options() => arguments,
            Ok(_) => return refuse("options belong to `suil plan`; `suil apply` then applies that plan".to_owned()),
            Err(reason) => return refuse(reason),
        };
        let keys = &arguments.keys;
        match verb {
            CommandVerb::Help => Ok(describe_help(None)),
            CommandVerb::Unlock => self.unlock(keys, request.who),
            CommandVerb::Cancel => self.cancel(),
            CommandVerb::Plan => self.plan_again(request, &arguments),
            CommandVerb::Apply | CommandVerb::Resume => self.apply(request, keys),
            CommandVerb::Destroy => self.destroy(request, keys),
        }
    }

    fn unlock(&self, keys: &[String], who: &str) -> Result<CommandOutcome, WorkError> {
        let runs = self.load_runs(None)?;
        if runs.iter().any(|run| run.run.mode == StackRunMode::Apply && run.is_active()) {
            let failure = GateFailure {
                code: "in_flight",
                reason: "its apply is still running; wait, or comment `suil cancel`".to_owned(),
            };
            return Ok(CommandOutcome::Refused(describe_failures("Not unlocked", &[failure])));
        }
        let known: BTreeSet<String> =
            runs.iter().flat_map(|run| &run.stacks).map(|stack| stack.stack.clone()).collect();
        let wanted = match keys.is_empty() {
            true => None,
            false => Some(known.into_iter().filter(|key| keys.iter().any(|word| matches_key(word, key))).collect()),
        };
        let released = self.release_locks(wanted.as_ref(), who, "suil unlock")?;
        if released.is_empty() {
            return Ok(CommandOutcome::Answered("This pull request holds no lock\n".to_owned()));
        }
        let lines: String = released.iter().map(|key| format!("- {}\n", code_span(key))).collect();
        Ok(CommandOutcome::Answered(format!("**Unlocked**\n\n{lines}")))
    }

    /// Plans are cancelled at GitHub. Of an apply, only what has not begun is cancelled.
    fn cancel(&self) -> Result<CommandOutcome, WorkError> {
        let runs = self.load_runs(None)?;
        let mut cancelled = 0;
        for run in runs.into_iter().filter(LoadedRun::is_active) {
            cancelled += 1;
            match run.run.mode {
                StackRunMode::Plan => self.cancel_workflows(&run.run.id)?,
                _ => self.withdraw_jobs(&run.run.id)?,
            }
            let mut rest: Vec<_> = run.stacks.into_iter().filter(|stack| stack.state == StackState::Pending).collect();
            rest.iter_mut().for_each(|stack| (stack.state, stack.ended) = (StackState::Skipped, Some(clock::now())));
            self.server.store.put_stacks(&rest)?;
        }
        Ok(CommandOutcome::Answered(match cancelled {
            0 => "Nothing is running\n".to_owned(),
            _ => "**Cancelled**\n\nWhat has begun ends by itself. `suil resume` continues.\n".to_owned(),
        }))
    }

    /// The stacks that a command names, or all affected ones.
    ///
    /// # Errors
    /// A failure for each key that names no affected stack.
    pub fn select(&self, view: &CommitView, keys: &[String]) -> Result<Vec<StackView>, Vec<GateFailure>> {
        let is_wanted = |stack: &&StackView| keys.is_empty() || keys.iter().any(|word| matches_key(word, &stack.key));
        let failures: Vec<GateFailure> = keys
            .iter()
            .filter(|word| !view.affected().any(|stack| matches_key(word, &stack.key)))
            .map(|word| GateFailure { code: "stack", reason: describe_unaffected(word, view) })
            .collect();
        if failures.is_empty() { Ok(view.affected().filter(is_wanted).cloned().collect()) } else { Err(failures) }
    }

    /// Finds the commit for a command, or the reason why the pull request has none.
    pub(super) fn find_subject(
        &self,
        request: &CommandRequest<'_>,
    ) -> Result<Result<CommandSubject, GateFailure>, WorkError> {
        let seen = self.look(request.who)?;
        if let Some(commit) = seen.pull.merge_commit_sha.clone().filter(|_| seen.state == PullState::Merged)
            && let Some((clone, change)) = super::merge_apply::find_merge_to_apply(self, &seen.pull)?
        {
            return Ok(Ok(CommandSubject { pull: seen.pull, clone, change, commit, trigger: StackRunTrigger::Push }));
        }
        Ok(require_open(seen).map(|open| CommandSubject::from_open(open, request)))
    }

    fn plan_again(
        &self,
        request: &CommandRequest<'_>,
        arguments: &CommentArguments,
    ) -> Result<CommandOutcome, WorkError> {
        let refused =
            |failures: &[GateFailure]| Ok(CommandOutcome::Refused(describe_failures("Not planned", failures)));
        let CommentArguments { keys, options, discards_unsaved_state } = arguments;
        let CommandSubject { clone, change, commit, trigger, .. } = match self.find_subject(request)? {
            Ok(subject) => subject,
            Err(failure) => return refused(&[failure]),
        };
        let graph = self.server.clones.graph(&clone, self.repo, &commit, None)?;
        let all: Vec<&str> = change.stacks.iter().map(|stack| stack.key.as_str()).collect();
        let known = graph.stacks.iter().filter(|stack| !stack.external).map(|stack| stack.key.as_str());
        let (known, fault): (BTreeSet<&str>, _) = match options.destroy {
            true => (change.removed.iter().map(|stack| stack.key.as_str()).collect(), NOT_REMOVED),
            false => (known.chain(all.iter().copied()).collect(), "does not exist"),
        };
        let unknown = keys.iter().filter(|word| !known.iter().any(|key| matches_key(word, key)));
        let failures: Vec<GateFailure> =
            unknown.map(|word| GateFailure { code: "stack", reason: format!("{} {fault}", code_span(word)) }).collect();
        if !failures.is_empty() {
            return refused(&failures);
        }
        let wanted: Vec<&str> = match keys.is_empty() {
            true => all,
            false => known.into_iter().filter(|key| keys.iter().any(|word| matches_key(word, key))).collect(),
        };
        if wanted.is_empty() {
            return Ok(CommandOutcome::Answered("This pull request affects no stacks\n".to_owned()));
        }
        for key in wanted.iter().filter(|_| *discards_unsaved_state) {
            set_unsaved_state(self.server, self.repo, key, None)?;
        }
        self.replace_active_plans(&commit, &wanted)?;
        let run = self
            .server
            .create_run(self.repo, RunRequest { trigger, ..self.build_request(request, StackRunMode::Plan, &commit) });
        self.server.queue.remember_run(request.item, &run.id)?;
        put_options(self.server, &run.id, options)?;
        self.server.store.begin(&run, &build_stack_rows(&run.id, &change, &wanted))?;
        Ok(CommandOutcome::Started)
    }

    /// Ends running plans whose stacks are all planned again.
    fn replace_active_plans(&self, head: &str, wanted: &[&str]) -> Result<(), WorkError> {
        let runs = self.load_runs(Some(head))?;
        for run in runs.iter().filter(|run| run.run.mode == StackRunMode::Plan && run.is_active()) {
            if run.stacks.iter().all(|stack| wanted.contains(&stack.stack.as_str())) {
                self.server.store.advance(&run.run.id, StackRunState::Superseded)?;
                self.cancel_workflows(&run.run.id)?;
            }
        }
        Ok(())
    }

    fn build_request<'a>(
        &self,
        request: &'a CommandRequest<'_>,
        mode: StackRunMode,
        commit: &'a str,
    ) -> RunRequest<'a> {
        let reason = format!("suil {} in #{}", request.command.verb.word(), self.number);
        RunRequest {
            mode,
            trigger: request.trigger,
            scope: WorkScope::Pull(self.number),
            commit,
            who: request.who,
            reason,
        }
    }

    /// Applies what has not been applied yet. So it also continues after a failure.
    fn apply(&self, request: &CommandRequest<'_>, keys: &[String]) -> Result<CommandOutcome, WorkError> {
        let refused =
            |failures: &[GateFailure]| Ok(CommandOutcome::Refused(describe_failures("Not applied", failures)));
        let seen = self.look(request.who)?;
        if seen.state == PullState::Merged
            && let Some(outcome) = super::merge_apply::resume_merge(self, &seen.pull, request)?
        {
            return Ok(outcome);
        }
        let open = match require_open(seen) {
            Ok(open) => open,
            Err(failure) => return refused(&[failure]),
        };
        let head = open.pull.head.sha.as_str();
        let runs = self.load_runs(None)?;
        let view = self.view_commit(&open.change, head, &runs)?;
        let stacks = match self.select(&view, keys) {
            Ok(stacks) => stacks,
            Err(failures) => return refused(&failures),
        };
        let is_running = runs.iter().any(|run| run.run.mode == StackRunMode::Apply && run.is_active());
        let stacks: Vec<StackView> = stacks.into_iter().filter(|stack| is_running || !stack.apply.is_done()).collect();
        if stacks.is_empty() {
            return Ok(CommandOutcome::Answered("**Nothing to apply**\n".to_owned()));
        }
        self.begin_apply(request, &CommandSubject::from_open(open, request), &runs, &stacks)
    }

    /// Checks the rules for an apply of these stacks, and starts it.
    pub(super) fn begin_apply(
        &self,
        request: &CommandRequest<'_>,
        subject: &CommandSubject,
        runs: &[LoadedRun],
        stacks: &[StackView],
    ) -> Result<CommandOutcome, WorkError> {
        let CommandSubject { pull, clone, change, commit, trigger } = subject;
        let destroy = request.command.verb == CommandVerb::Destroy;
        let title = if destroy { "Not destroyed" } else { "Not applied" };
        let refused = |failures: &[GateFailure]| Ok(CommandOutcome::Refused(describe_failures(title, failures)));

        let division = ApplyDivision { environments: self.server.backend.apply_environments(), change, stacks };
        let (stacks, waiting) = &division.select_own();
        match (stacks.is_empty(), waiting.is_empty()) {
            (true, true) => return Ok(CommandOutcome::Answered("**Nothing to do in this environment**\n".to_owned())),
            (true, false) => return refused(waiting),
            (false, false) => self.request_reply(describe_failures(title, waiting))?,
            (false, true) => {}
        }

        let gate = GateRequest {
            server: self.server,
            repo: self.repo,
            clone,
            pull,
            change,
            runs,
            stacks,
            graph: &*ChangeResolver { clones: &self.server.clones, clone, repo: self.repo }.default_graph()?,
            who: request.who,
            is_program: request.is_program,
            origin: request.origin.clone(),
        };
        let failures = gate.check(if pull.merged { GateMoment::AfterMerge } else { GateMoment::BeforeMerge })?;
        if !failures.is_empty() {
            return refused(&failures);
        }
        if self.server.backend.hand_over_apply(commit, division.list_environments()) {
            return Ok(CommandOutcome::Started);
        }
        let run = RunRequest { trigger: *trigger, ..self.build_request(request, StackRunMode::Apply, commit) };
        let run = self.server.create_run(self.repo, run);
        self.server.queue.remember_run(request.item, &run.id)?;
        put_options(self.server, &run.id, &PlanOptions { destroy, ..PlanOptions::default() })?;
        let keys: Vec<String> = stacks.iter().map(|stack| stack.key.clone()).collect();
        let names: Vec<&str> = keys.iter().map(String::as_str).collect();
        self.server.store.begin(&run, &build_stack_rows(&run.id, change, &names))?;
        if let StoreLockAttempt::Held(locks) =
            self.server.backend.take_locks(self.server, self.repo, &run, &change.add_former_keys(&keys))?
        {
            // Another run was faster than this one.
            self.server.store.advance(&run.id, StackRunState::Failed)?;
            let holders = locks.iter().map(|lock| GateFailure {
                code: "lock",
                reason: describe_lock(&lock.stack, &super::pull_locks::describe_holder(self.server, lock)),
            });
            return refused(&holders.collect::<Vec<_>>());
        }
        Ok(CommandOutcome::Started)
    }
}

impl CommandSubject {
    fn from_open(OpenPull { pull, clone, change }: OpenPull, request: &CommandRequest<'_>) -> CommandSubject {
        CommandSubject { commit: pull.head.sha.clone(), pull, clone, change, trigger: request.trigger }
    }
}

/// The stacks of an open pull request, or the reason why it has none.
fn require_open(seen: SeenPull) -> Result<OpenPull, GateFailure> {
    let Some(open) = seen.open else {
        return Err(GateFailure {
            code: "pull_request",
            reason: describe_state(seen.state).unwrap_or_default().to_owned(),
        });
    };
    match &open.change.failure {
        Some(failure) => {
            let line = failure.details.lines().next().unwrap_or(&failure.title);
            Err(GateFailure { code: "resolve", reason: format!("{}; push a repair", code_span(line)) })
        }
        None => Ok(open),
    }
}

/// The list of commands. A word that is none of them is named first.
fn describe_help(unknown: Option<&String>) -> CommandOutcome {
    let Some(word) = unknown else { return CommandOutcome::Answered(HELP.to_owned()) };
    let near = find_nearest(word, CommandVerb::ALL.iter().map(|verb| verb.word()));
    let near = near.map(|near| format!(" Did you mean `suil {near}`?")).unwrap_or_default();
    CommandOutcome::Answered(format!("{} is no command.{near}\n\n{HELP}", code_span(word)))
}

/// Why a word of a command names no affected stack.
fn describe_unaffected(word: &str, view: &CommitView) -> String {
    if word.starts_with('-') {
        return format!("{} is no stack: write the key alone, without options", code_span(word));
    }
    let near = find_nearest(word, view.affected().map(|stack| stack.key.as_str()));
    let near = near.map(|near| format!("; did you mean {}?", code_span(near))).unwrap_or_default();
    format!("{} is not affected{near}", code_span(word))
}

/// True if a word of a command names the stack: its key, or a pattern for its folder.
pub(super) fn matches_key(word: &str, key: &str) -> bool {
    if word.eq_ignore_ascii_case(key) {
        return true;
    }
    word.contains('*') && PathGlob::new(word).is_ok_and(|glob| glob.matches(key))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_word_names_one_stack_or_a_pattern_several() {
        for (word, key, want) in [
            ("stacks/prod/vpc", "stacks/prod/vpc", true),
            ("Stacks/Prod/VPC", "stacks/prod/vpc", true),
            ("stacks/prod", "stacks/prod/vpc", false),
            ("stacks/prod/*", "stacks/prod/vpc", true),
            ("stacks/*", "stacks/prod/vpc", false),
            ("stacks/**", "stacks/prod/vpc:eu", true),
            ("stacks/prod/vpc:*", "stacks/prod/vpc:eu", true),
        ] {
            assert_eq!(matches_key(word, key), want, "{word} {key}");
        }
    }
}
