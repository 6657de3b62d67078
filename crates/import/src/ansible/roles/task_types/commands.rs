//! Commands, which need a guard in suil, and waits.

use super::super::ansible_task::{AnsibleTask, FREE_FORM};
use super::super::starlark_code::{CodeType, Precedence, StarlarkCode};
use super::super::task_conditions::{TaskGuards, test_path};
use super::super::task_writer::TaskWriter;
use super::{Calls, Converted, ResourceCall, TaskArguments, clean_path};
use suil_base::core::shell;

/// Characters that mean something to a shell, but not to Ansible's `command`.
const SHELL_SYNTAX: [char; 15] = ['|', '&', ';', '<', '>', '(', ')', '`', '*', '?', '[', '{', '#', '!', '\n'];

/// Programs that stop the machine, which would cut off an undo.
const SHUTDOWN_PROGRAMS: [&str; 6] = ["halt", "kexec", "poweroff", "reboot", "shutdown", "telinit"];

pub fn convert_command(task: &mut TaskArguments) -> Calls {
    let (run, folder) = (task.take_command()?, task.take("chdir")?.map(|path| clean_path(&path)).transpose()?);
    let in_folder = |path: StarlarkCode| match (&folder, path.to_outline().starts_with(['/', '{', '~'])) {
        (Some(folder), false) => clean_path(&StarlarkCode::concat([folder.clone(), "/".into(), path])),
        _ => clean_path(&path),
    };
    // Ansible reads these paths as patterns.
    let to_guard_path = |path: StarlarkCode| match in_folder(path)? {
        path if path.to_outline().contains(['?', '[']) => Err("its `creates` or `removes` is a pattern".to_owned()),
        path if path.constant.is_some() => Ok(path),
        path => Ok(path.convert_unless_omitted("plain_path", CodeType::Text)),
    };

    let mut guards = std::mem::take(&mut task.guards.attributes);
    guards.extend(task.take("creates")?.map(to_guard_path).transpose()?.map(|path| ("creates", path)));
    guards.extend(task.take("removes")?.map(to_guard_path).transpose()?.map(|path| ("only_if", test_path(&path))));
    let changes = task.guards.changes.take();
    if guards.is_empty() && changes.is_none() {
        if task.task.flag_keyword("changed_when") == Some(false) && task.task.keyword("register").is_some() {
            return Err(
                "it reads the node, which a module does with `output` in `facts()`, before any change".to_owned()
            );
        }
        return Err("a command needs a guard such as `creates` or `unless`".to_owned());
    }
    if guards.iter().enumerate().any(|(at, (name, _))| guards.iter().take(at).any(|(other, _)| other == name)) {
        return Err("it has two guards of the same kind".to_owned());
    }
    if task.task.keyword("until").is_some() {
        return Err("`until` has no exact counterpart: `retries` repeats a command that fails".to_owned());
    }
    // With `needs`, suil evaluates a test after the changes before it.
    let needs = task.list_earlier().filter(|_| guards.iter().any(|(name, _)| *name != "creates"));
    let environment = task.environment.take().map(|given| task.writer.scope.translate_value(given)).transpose()?;
    let folder = folder.unwrap_or_else(|| StarlarkCode::atom("login_home(config)", CodeType::Text));

    // Ansible would also notify a handler if its files got their old content back. A guard marks work that is done only once.
    let runs_again = task.guards.is_handler && guards.is_empty() && !stops_machine(&run);
    let mut call = ResourceCall::new("command", task.name_command()).with("run", run).with("cwd", folder);
    call.attributes.extend(guards);
    Ok(vec![
        call.with("user", task.user.take())
            .with("environment", environment)
            .with("triggered_by", changes)
            .with("undo", runs_again.then(|| "again".into()))
            .with("needs", needs),
    ])
}

fn stops_machine(run: &StarlarkCode) -> bool {
    let code = run.text.replace("\\n", " ");
    code.split(|c: char| !c.is_alphanumeric() && !"_-.".contains(c)).any(|word| SHUTDOWN_PROGRAMS.contains(&word))
}

/// The line for sh of a command that only tests something.
pub fn read_probe_command(writer: &mut TaskWriter, task: &AnsibleTask) -> Converted<StarlarkCode> {
    let mut arguments = TaskArguments::new(writer, task, TaskGuards::default())?;
    let line = arguments.take_command()?;
    let may_fail = task.flag_keyword("failed_when") == Some(false) || task.flag_keyword("ignore_errors") == Some(true);
    arguments.finish()?;
    Some(line).filter(|line| may_fail && line.kind == CodeType::Text).ok_or_else(String::new)
}

/// suil has no kind for the rules of firewalld, but `firewall-cmd` can test each of them.
pub fn convert_firewalld(task: &mut TaskArguments) -> Calls {
    let kinds = ["service", "port", "rich_rule", "source", "interface"];
    let kind = kinds
        .into_iter()
        .find(|kind| task.task.argument(&[kind]).is_some())
        .ok_or("it has no service, port, source or rich rule")?;
    let quote = |value: StarlarkCode| {
        value.as_str().map_or(StarlarkCode::call("quote.shell", std::slice::from_ref(&value), CodeType::Text), |text| {
            shell::quote(text).as_str().into()
        })
    };
    let value = task.require(kind)?;
    let zone = task.take("zone")?.map_or("".into(), |zone| StarlarkCode::concat([" --zone=".into(), quote(zone)]));
    let (verb, guard) = match task.take_word("state", "")?.as_str() {
        "enabled" => ("add", "unless"),
        "disabled" => ("remove", "only_if"),
        other => return Err(format!("the state `{other}` has no counterpart")),
    };
    let is_permanent = task.take_switch("permanent", false)?;
    let scopes = [
        (task.take_switch("immediate", false)? || !is_permanent).then_some(""),
        is_permanent.then_some(" --permanent"),
    ];
    let needs = task.list_earlier();
    let to_call = |scope: &str| {
        let line = |verb: &str| {
            let (start, option) = (format!("firewall-cmd{scope}"), format!(" --{verb}-{}=", kind.replace('_', "-")));
            StarlarkCode::concat([start.as_str().into(), zone.clone(), option.as_str().into(), quote(value.to_text())])
        };
        let call = ResourceCall::new("command", line(verb)).with("run", line(verb)).with(guard, line("query"));
        call.with("guards_access", (verb == "remove").then(|| true.into())).with("needs", needs.clone())
    };
    Ok(scopes.into_iter().flatten().map(to_call).collect())
}

pub fn convert_wait(task: &mut TaskArguments) -> Calls {
    ["localhost", "127.0.0.1"].into_iter().for_each(|host| task.ignore_if("host", host));
    ["started", "present"].into_iter().for_each(|state| task.ignore_if("state", state));
    task.ignore("delay sleep connect_timeout");
    let call = ResourceCall::new("wait", task.name_command()).with("port", task.take_number("port")?);
    let call = task.pass(call, "path")?;
    if call.attributes.len() != 1 {
        return Err("it waits for neither one port nor one path".to_owned());
    }
    let timeout = StarlarkCode::concat([task.take("timeout")?.unwrap_or("300".into()), "s".into()]);
    Ok(vec![call.with("timeout", timeout).with("needs", task.list_earlier())])
}

impl TaskArguments<'_, '_> {
    /// The value of `run`.
    fn take_command(&mut self) -> Converted<StarlarkCode> {
        self.ignore("warn");
        if let Some(words) = self.take("argv")? {
            return Ok(words);
        }
        let text = self.take(FREE_FORM)?.map_or_else(|| self.require("cmd"), Ok)?.to_text();
        let outline = text.to_outline();
        if self.task.action == "shell" {
            return Ok(self
                .take("executable")?
                .map_or(text.clone(), |program| StarlarkCode::list(vec![program, "-c".into(), text])));
        }
        if outline.contains('$') || outline.contains(" ~") || outline.starts_with('~') {
            return Err("Ansible expands variables and `~` in its arguments, although it starts no shell".to_owned());
        }
        let is_plain = text.constant.is_some() && !outline.contains(SHELL_SYNTAX);
        Ok(if is_plain { text } else { StarlarkCode::call("ansible.words", &[text], CodeType::List) })
    }

    /// A name that no other command of the node has.
    pub(super) fn name_command(&self) -> StarlarkCode {
        let (scope, own) = (&self.writer.scope, self.task.name());
        let has_twin = scope.roles().all.iter().filter(|role| role.module != scope.owner.module).any(|role| {
            role.list_tasks("tasks/").iter().any(|task| task.name() == own)
                || self.task.file.shown.contains("/handlers/")
                    && role.list_handlers().iter().any(|task| task.name() == own)
        });
        let start = if has_twin || own.is_none() || scope.is_in_included_role() {
            format!("{}: ", scope.owner.module)
        } else {
            String::new()
        };
        let mut name = start + &own.unwrap_or_else(|| self.task.action.clone()).replace(['{', '}'], "");
        let (base, is_taken) = (name.clone(), |name: &str| {
            self.writer.declared.iter().any(|(_, call)| call.name.to_outline().starts_with(name))
        });
        name = (2..)
            .map(|number| format!("{base} ({number})"))
            .find(|other| !is_taken(other))
            .filter(|_| is_taken(&name))
            .unwrap_or(name);
        let items = self
            .writer
            .list_loop_variables()
            .into_iter()
            .flat_map(|item| [": ".into(), StarlarkCode::new(item, Precedence::Atom, CodeType::Unknown)]);
        StarlarkCode::concat([name.as_str().into()].into_iter().chain(items))
    }
}
