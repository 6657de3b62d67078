//! `command`: a shell command that runs if a guard says that it is needed, or if another resource changed.

use super::command_settings::{CommandSettings, ScriptGuard};
use super::script_failures::{find_interpreter, prepare_script};
use super::script_lines::build_numbered_script;
use super::unfinished_command::{self, StartNote};
use crate::common_methods;
use crate::resource::AttributeType::{Code, Flag, Ids, Number, Pairs, Text};
use crate::resource::files::path::{self, ContentDetail, PathState, PathType};
use crate::resource::services::job_user::{check_job_user, request_account};
use crate::resource::*;
use suil_base::core::shell;

pub const KIND: ResourceKind = ResourceKind {
    name: "command",
    purpose: "Runs a command or a script when a condition calls for it.",
    naming: ResourceNaming::TITLE,
    attributes: ATTRIBUTES,
    build,
    join: None,
    facts: &[("test", &["status"]), (unfinished_command::FACT, &["state=finished", "state=unfinished note changed"])],
    footprint: |_| Footprint::without_paths(Reach::Program),
    tools: &[],
    failure: FailedChange::Partial,
    undo: UndoRule::ByChange("the command has no `undo`"),
    // It leaves nothing that suil knows.
    removal: None,
    mount_order: MountOrder::ByPath,
};

const ATTRIBUTES: &[Attribute] = &[
    Code.named("run", "a shell command, or a list of arguments; a script stops at the first command that fails")
        .required(),
    Text.named("cwd", "the working directory, like Ansible's `chdir`; `~anna` is anna's home"),
    Text.named("creates", "a path; the command runs only if this path is missing"),
    Code.named("unless", "a shell command as a test; `run` is skipped if the test succeeds"),
    Code.named("only_if", "a shell command as a test; `run` is skipped if the test fails"),
    Ids.named("triggered_by", "the command runs only after one of these resources has changed"),
    Text.named("user", "the user who runs the command").if_omitted("the user that suil works as, usually root"),
    Pairs.named("environment", "environment variables; plans show only their names"),
    Text.named("timeout", "the time limit for each attempt").defaults_to("30m"),
    Number.named("retries", "how often to try again after a failure").defaults_to("0"),
    Text.named("delay", "the pause between two attempts").defaults_to("5s"),
    Flag.named("guards_access", "`yes` tests a new login afterwards, and runs `undo` as root if the login fails")
        .defaults_to("no"),
    Code.named(
        "undo",
        "a shell command that takes the change back; with `triggered_by`, the word `again` repeats `run`",
    ),
    Code.named(
        "preview",
        "a shell command that changes the same files as `run` and nothing else, for the isolated preview of a takeover",
    )
    .for_stock_modules(),
];

/// The fact for the result of a guard.
pub const TEST: &str = "test";

#[derive(Debug)]
struct CommandResource {
    common: CommonAttributes,
    run: String,
    cwd: Option<String>,
    creates: Option<String>,
    /// Set for `creates` in a command of the user. Stock modules create that path last.
    start_note: Option<StartNote>,
    unless: Option<String>,
    only_if: Option<String>,
    preview: Option<String>,
    triggered_by: Vec<ResourceId>,
    settings: CommandSettings,
    guard: ScriptGuard,
}

fn build(from: &ResourceAttributes<'_>) -> Result<Arc<dyn Resource>, Problem> {
    let run = match from.value("run") {
        Some(PlainValue::List(_)) => shell::join(from.list("run")?.unwrap_or_default().iter().map(String::as_str)),
        _ => from.required("run")?,
    };
    let path = |key: &str| match from.text(key)? {
        Some(path) => from.absolute_path(&format!("`{key}`"), &path).map(Some),
        None => Ok(None),
    };
    let (creates, settings) = (path("creates")?, CommandSettings::read(from)?);
    let noted_path = creates.as_ref().filter(|_| !from.place.is_some_and(is_stock_place));
    let command = CommandResource {
        start_note: noted_path.map(|path| StartNote::new(path, settings.attempts)),
        common: from.common(from.name)?,
        run,
        cwd: from.text("cwd")?.filter(|cwd| is_home(cwd)).map_or_else(|| path("cwd"), |home| Ok(Some(home)))?,
        creates,
        unless: from.text("unless")?,
        only_if: from.text("only_if")?,
        preview: from.text("preview")?,
        triggered_by: from.ids("triggered_by")?,
        settings,
        guard: ScriptGuard::read(from)?,
    };
    if command.run.trim().is_empty() {
        return Err(from.attribute_problem("run", "is empty").expected("expected a command"));
    }
    let guarded = command.creates.is_some() || command.unless.is_some() || command.only_if.is_some();
    if !guarded && command.triggered_by.is_empty() {
        return Err(from
            .problem("it would run every time")
            .expected("expected one of `creates`, `unless`, `only_if`, `triggered_by`"));
    }
    if command.guard.runs_again() && command.triggered_by.is_empty() {
        return Err(from
            .attribute_problem("undo", "is `again`, but the command has no `triggered_by`")
            .expected("expected a command that takes its change back"));
    }
    Ok(Arc::new(command))
}

/// True for `~` and `~anna`, which need no quotes in a shell.
fn is_home(cwd: &str) -> bool {
    cwd.strip_prefix('~').is_some_and(|user| user.chars().all(|c| c.is_ascii_alphanumeric() || "._-@".contains(c)))
}

/// The first line of a test, for the plan.
fn shorten_test(test: &str) -> String {
    match test.trim().split_once('\n') {
        Some((first, _)) => format!("{first} …"),
        None => test.to_owned(),
    }
}

/// The result of the guards.
enum GuardVerdict {
    Run,
    Done,
    /// The result is not known yet: the operation runs the guard itself.
    Later(String),
}

impl Resource for CommandResource {
    common_methods!("command");

    fn explain_drift(&self, _rest: &ResourceChange, _node: &str, is_done: bool) -> Option<DriftAdvice> {
        let note = match &self.creates {
            _ if !is_done => "the command was not needed when the plan was made, but it is needed now".to_owned(),
            Some(path) => format!("the command ran, but {path} is still missing"),
            None if self.only_if.is_some() => "the command ran, but its `only_if` still succeeds".to_owned(),
            None => "the command ran, but its `unless` still fails".to_owned(),
        };
        let help = "make sure that `run` changes what `creates`, `unless` or `only_if` check, and list in `needs` the resources that they depend on";
        Some(DriftAdvice { note: Some(note), help: help.to_owned().into() })
    }

    fn verify(&self, facts: &Facts) -> Option<LastingDifference> {
        let note = self.start_note.as_ref()?.find_if_outdated(facts)?;
        let what = format!(
            "command `{}` has not finished, so it would run again, but {} has changed since",
            self.name(),
            self.creates.as_ref()?
        );

        let help = format!("if someone has finished it by hand, delete {note} on the node");
        Some(LastingDifference {
            problem: path::add_place(self, Problem::new(what).help(help)),
            blocks: vec![self.id()],
            consent: Some(self.name().to_owned()),
            ..LastingDifference::default()
        })
    }

    /// A command that creates the folder itself prepares its mount.
    fn uses_path(&self, folder: &str) -> bool {
        let created = self.creates.as_deref().filter(|created| *created != folder);
        created.into_iter().chain([self.name()]).any(|own| path::is_below(own, folder))
    }

    fn requests(&self) -> Vec<FactRequest> {
        let tests = [&self.unless, &self.only_if].into_iter().flatten().map(|test| self.test(test));
        let paths = self.creates.iter().map(|path| path::request_path(path, ContentDetail::Nothing));
        let account = self.settings.user.iter().map(|user| request_account(user));
        tests.chain(paths).chain(account).chain(self.start_note.iter().map(StartNote::request)).collect()
    }

    fn wanted(&self) -> PlainValue {
        let mut wanted = PlainValue::map();
        // The command may contain a secret.
        wanted.set("run", format!("sha256:{}", suil_base::core::digest::sha256(self.run.as_bytes())));
        for (name, value) in
            [("cwd", &self.cwd), ("creates", &self.creates), ("unless", &self.unless), ("only_if", &self.only_if)]
        {
            if let Some(value) = value {
                wanted.set(name, value);
            }
        }
        self.settings.wanted(&mut wanted);
        wanted
    }

    fn texts(&self) -> Vec<(String, String)> {
        vec![("run".to_owned(), self.run.clone())]
    }

    fn hashed_contents(&self) -> Vec<&[u8]> {
        std::iter::once(self.run.as_bytes()).chain(self.settings.hashed_contents()).collect()
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, _force: bool) -> Result<Vec<ResourceChange>, Problem> {
        if let Some(user) = &self.settings.user {
            check_job_user(self, user, facts, effects)?;
        }
        if !self.triggered_by.is_empty() {
            return Ok(Vec::new());
        }
        let asks = self.unless.is_some() || self.only_if.is_some();
        let verdict = match asks && self.common.needs.iter().any(|need| effects.changed.contains(need)) {
            // A resource that it needs changes first, and may change the result of the guard.
            true => GuardVerdict::Later(self.describe_guards()),
            false => self.check_guards(facts, effects).map_err(|words| path::unknown_state_problem(self, &words))?,
        };
        let mut change = self.change(verdict);
        if let Some(change) = change.as_mut().filter(|_| self.is_unfinished(facts)) {
            change.remarks.push(("again", "an earlier run has started it, and it has not finished".to_owned()));
        }
        Ok(Vec::from_iter(change))
    }

    fn triggers(&self) -> Vec<ResourceTrigger> {
        self.triggered_by.iter().map(|on| ResourceTrigger { on: on.clone(), action: TriggerAction::Run }).collect()
    }

    fn fire(&self, what: TriggerAction, _facts: &Facts, own_changes: &[ResourceChange]) -> Option<ResourceChange> {
        if what != TriggerAction::Run || !own_changes.is_empty() {
            return None;
        }
        // The resource that triggers it changes earlier in the plan and may change the result of the guards, so the
        // operation runs them itself.
        let guarded = self.creates.is_some() || self.unless.is_some() || self.only_if.is_some();
        self.change(if guarded { GuardVerdict::Later(self.describe_guards()) } else { GuardVerdict::Run })
    }

    fn simulate(&self, facts: &mut Facts) {
        if let Some(creates) = &self.creates {
            let asked = path::request_path(creates, ContentDetail::Nothing);
            path::simulate_path(facts, creates, &asked, |fields| {
                if fields.bytes("type") == Some(b"missing") {
                    fields.set("type", "file");
                    fields.set("type_is_guessed", "yes");
                }
            });
        }
        for (test, status) in [(&self.unless, "0"), (&self.only_if, "1")] {
            if let Some(test) = test {
                facts.insert(self.test(test), FactAnswer::Known(FactFields::from_pairs([("status", status)])));
            }
        }
    }
}

impl CommandResource {
    fn test(&self, test: &str) -> FactRequest {
        FactRequest::new(TEST, [self.build_test(test).as_str()])
    }

    /// The command in its folder and its environment.
    fn add_surroundings(&self, command: &str) -> String {
        let command = match &self.cwd {
            Some(home) if is_home(home) => format!("cd {home} 2>/dev/null || cd 2>/dev/null || cd /\n{command}"),
            Some(cwd) => format!("cd {} || exit 126\n{command}", shell::quote(cwd)),
            None => command.to_owned(),
        };
        self.settings.add_environment(&command)
    }

    /// A guard or an undo, run as the user of the command.
    fn build_test(&self, test: &str) -> String {
        self.settings.run_as_user(self.add_surroundings(test))
    }

    fn check_guards(&self, facts: &Facts, effects: &PlannedEffects) -> Result<GuardVerdict, String> {
        let mut later = false;
        if let Some(creates) = &self.creates {
            let found = PathState::read(facts, &path::request_path(creates, ContentDetail::Nothing))?;
            if found.kind != PathType::Missing && !self.is_unfinished(facts) {
                return Ok(GuardVerdict::Done);
            }
        }
        for (test, done_at_success) in [(&self.unless, true), (&self.only_if, false)] {
            let Some(test) = test else { continue };
            let answer = facts.known_fields(&self.test(test))?;
            let status = answer.text("status").ok_or_else(|| format!("`{test}` ended without a status"))?;
            let missing = matches!(status.as_str(), "126" | "127");
            let unsure = answer.text("unsure").map_or(missing, |word| word == "yes");
            match status.as_str() {
                // A program or a server that the guard needs is missing, and an earlier operation may install it.
                _ if unsure && !effects.changed.is_empty() => later = true,
                _ if unsure => {
                    let said = answer.text("said").unwrap_or_default();
                    let what = if missing { "cannot be run" } else { "gave no answer" };
                    return Err(format!("`{}` {what}: {}", shorten_test(test), said.trim()));
                }
                "0" if done_at_success => return Ok(GuardVerdict::Done),
                "0" => {}
                _ if done_at_success => {}
                _ => return Ok(GuardVerdict::Done),
            }
        }
        Ok(if later { GuardVerdict::Later(self.describe_guards()) } else { GuardVerdict::Run })
    }

    fn is_unfinished(&self, facts: &Facts) -> bool {
        self.start_note.as_ref().is_some_and(|note| note.is_unfinished(facts))
    }

    /// A subshell instead of `sh -c`: the command may contain a secret, and all users can read the arguments of processes. `set -e`
    /// stays on, so a command of several lines ends at the first failure.
    fn build_run(&self, code: &str) -> String {
        let run = self.add_surroundings(code);
        match &self.settings.user {
            Some(_) => self.settings.run_as_user(format!("set -e\n{run}")) + "\n",
            None => format!("(\nset +u\n{run}\n)\n"),
        }
    }

    fn build_checked_script(&self) -> String {
        let code = prepare_script(&self.run);
        let user = self.settings.user.as_deref();

        let numbered = find_interpreter(&self.run)
            .is_none()
            .then(|| build_numbered_script(&self.add_surroundings(""), &code, user));
        let script = numbered.flatten().unwrap_or_else(|| self.build_run(&code));
        self.start_note.as_ref().map_or(script.clone(), |note| note.surround(&script))
    }

    fn describe_guards(&self) -> String {
        let guards = [
            self.creates.as_ref().map(|path| format!("`{path}` is missing")),
            self.unless.as_ref().map(|test| format!("`{}` fails", shorten_test(test))),
            self.only_if.as_ref().map(|test| format!("`{}` succeeds", shorten_test(test))),
        ];
        format!("it runs only if {}", guards.into_iter().flatten().collect::<Vec<_>>().join(" and "))
    }

    /// The guards to run again right before `run`. Their results may have changed since the plan was made.
    fn build_guard(&self, run: String) -> Option<CommandGuard> {
        let mut questions = String::new();
        if let Some(creates) = &self.creates {
            let why = shell::quote(&format!("`{creates}` is there"));
            let is_unfinished = self.start_note.as_ref().map(|note| format!(" || {}", note.build_test()));
            let is_needed = format!("[ ! -e {} ]{}", shell::quote(creates), is_unfinished.unwrap_or_default());
            questions.push_str(&format!("{is_needed} || no_longer_needed {why}\n"));
        }
        for (word, test) in [("unless", &self.unless), ("only_if", &self.only_if)] {
            let Some(test) = test else { continue };
            let (short, test) = (shell::quote(&shorten_test(test)), shell::quote(&self.build_test(test)));
            questions.push_str(&format!("ask_again {word} {short} {test}\n"));
        }
        (!questions.is_empty()).then_some(CommandGuard { questions, run: Some(run) })
    }

    fn change(&self, verdict: GuardVerdict) -> Option<ResourceChange> {
        let mut script = String::new();
        let judged_then = match verdict {
            GuardVerdict::Done => return None,
            GuardVerdict::Run => None,
            GuardVerdict::Later(words) => {
                if let Some(creates) = &self.creates {
                    script.push_str(&format!("[ ! -e {} ] || exit 0\n", shell::quote(creates)));
                }
                if let Some(test) = &self.unless {
                    script.push_str(&format!(
                        "if (\nset +eu\n{}\n) >/dev/null 2>&1; then exit 0; fi\n",
                        self.build_test(test)
                    ));
                }
                if let Some(test) = &self.only_if {
                    script.push_str(&format!("(\nset +eu\n{}\n) >/dev/null 2>&1 || exit 0\n", self.build_test(test)));
                }
                Some(ChangeNote::Guards(words))
            }
        };
        let run = self.build_run(&self.run);
        script.push_str(&run);
        let surround = |code: &str| self.build_test(&format!("set -e\n{code}"));
        Some(ResourceChange {
            verb: OperationVerb::Run,
            title: format!("run {}", self.name()),
            diff: ResourceDiff { attributes: self.settings.attributes(), text: None },
            undo: self.guard.build_undo(&script, !self.triggered_by.is_empty(), surround),
            action: OperationAction::script(script),
            shown_code: (self.name() != self.run.trim()).then(|| self.run.clone()),
            checked_script: (!self.place().is_some_and(is_stock_place)).then(|| self.build_checked_script()),
            judged_then,
            preview: self.preview.as_ref().map(|preview| self.add_surroundings(preview)),
            guards_access: self.guard.guards_access,
            guard: self.build_guard(run),
            attempts: self.settings.attempts,
            brings: self.creates.iter().map(|path| Effect::Path(path.clone())).collect(),
            ..ResourceChange::default()
        })
    }
}
