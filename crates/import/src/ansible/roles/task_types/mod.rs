//! Converts a task to resources. A converter takes each argument that it understands, and any other argument makes the task a `todo`.

mod accounts;
mod commands;
mod databases;
mod file_edits;
mod files;
mod machine;
mod services;
mod software;

pub use commands::read_probe_command;

use super::Converted;
use super::ansible_task::{AnsibleTask, FREE_FORM};
use super::starlark_code::{CodeType, StarlarkCode};
use super::task_conditions::TaskGuards;
use super::task_writer::TaskWriter;
use crate::ansible::ansible_value::{AnsibleValue, parse_flag};
use std::fmt;

type Calls = Converted<Vec<ResourceCall>>;

type TaskConverter = fn(&mut TaskArguments) -> Calls;

/// The names of Ansible's modules, and their converters.
const CONVERTERS: [(&str, TaskConverter); 30] = [
    ("acl", file_edits::convert_acl),
    ("alternatives", software::convert_alternatives),
    ("apk apt dnf dnf5 package pacman yum zypper", software::convert_package),
    ("apt_repository", software::convert_apt_repository),
    ("authorized_key", accounts::convert_authorized_key),
    ("blockinfile", file_edits::convert_block),
    ("command shell", commands::convert_command),
    ("copy template", files::convert_copy),
    ("cron", services::convert_cron),
    ("file", files::convert_file),
    ("firewalld", commands::convert_firewalld),
    ("get_url", software::convert_download),
    ("git", software::convert_git),
    ("group", accounts::convert_group),
    ("hostname timezone", machine::convert_name),
    ("ini_file", file_edits::convert_ini_setting),
    ("lineinfile", file_edits::convert_line),
    ("modprobe", machine::convert_kernel_module),
    ("mount", machine::convert_mount),
    ("mysql_db", databases::convert_mysql_database),
    ("mysql_user", databases::convert_mysql_user),
    ("pip", software::convert_pip),
    ("postgresql_db", databases::convert_postgresql_database),
    ("postgresql_user", databases::convert_postgresql_user),
    ("reboot", machine::convert_reboot),
    ("replace", file_edits::convert_replace),
    ("service systemd systemd_service", services::convert_service),
    ("sysctl", machine::convert_sysctl),
    ("user", accounts::convert_user),
    ("wait_for", commands::convert_wait),
];

/// Modules without an exact counterpart, and the nearest thing in suil.
const ADVICE: [(&str, &str); 9] = [
    ("apt_key deb822_repository rpm_key yum_repository", "declare a `repository` with its key"),
    ("docker_container podman_container", "declare a `container`"),
    ("filesystem lvg lvol", "declare a `filesystem` or a `volume`"),
    ("find getent slurp stat", "a module reads the node in `facts()`, before any change"),
    ("iptables ufw", "use the stock module `firewall`"),
    ("locale_gen", "`locale` generates one, but also sets LANG"),
    ("postgresql_privs", "declare a `grant`"),
    ("raw script", "declare a `command` with a guard"),
    ("unarchive", "declare an `archive`, which owns its whole folder"),
];

#[derive(Clone)]
pub struct ResourceCall {
    kind: &'static str,
    name: StarlarkCode,
    /// An attribute with an empty name is written as `**value`.
    attributes: Vec<(&'static str, StarlarkCode)>,
    /// True if the call returns a list of resources.
    pub is_list: bool,
    /// The list of a comprehension, which repeats the call for each `name`.
    each: Option<StarlarkCode>,
}

impl ResourceCall {
    fn new(kind: &'static str, name: StarlarkCode) -> ResourceCall {
        ResourceCall { kind, name, attributes: Vec::new(), is_list: false, each: None }
    }

    fn with(mut self, attribute: &'static str, value: impl Into<Option<StarlarkCode>>) -> ResourceCall {
        self.attributes.extend(value.into().filter(|value| !value.is_null()).map(|value| (attribute, value)));
        self
    }

    fn get(&self, attribute: &str) -> Option<&StarlarkCode> {
        self.attributes.iter().find(|(name, _)| *name == attribute).map(|(_, value)| value)
    }

    /// True if this argument of the task is a whole attribute, so that its `None` means "not given".
    fn passes_on(&self, argument: &str) -> bool {
        self.attributes.iter().any(|(_, value)| value.omitted_argument.as_deref() == Some(argument))
    }

    /// True if it reacts to any earlier change of the module.
    pub fn needs_changes(&self) -> bool {
        self.get("triggered_by") == Some(&read_earlier_resources())
    }

    /// True if both are about the same thing, and want different states.
    pub fn contradicts(&self, other: &ResourceCall) -> bool {
        const PARTS: [&str; 7] = ["acl", "authorized_key", "block", "command", "line", "replace", "setting"];
        const PATHS: [&str; 6] = ["checkout", "directory", "download", "file", "link", "tree"];
        let has_content = |call: &ResourceCall| {
            ["content", "source", "template", "url", "target"].iter().any(|key| call.get(key).is_some())
        };
        let is_own = |name: &str| ["", "needs", "reload_on", "restart_on"].contains(&name);
        let differs = |(name, value): &(&str, StarlarkCode)| {
            !is_own(name) && other.get(name).is_some_and(|own| own.text != value.text)
        };
        let is_absent = |call: &ResourceCall| call.get("ensure").and_then(StarlarkCode::as_str) == Some("absent");
        let is_comparable = self.each.is_none() && other.each.is_none();
        let is_same_kind = self.kind == other.kind && !PARTS.contains(&self.kind)
            || PATHS.contains(&self.kind) && PATHS.contains(&other.kind);
        let has_other_content = has_content(self) && has_content(other) && self.attributes != other.attributes;
        is_comparable
            && is_same_kind
            && self.name.text == other.name.text
            && (is_absent(self) != is_absent(other) || has_other_content || self.attributes.iter().any(differs))
    }
}

impl fmt::Display for ResourceCall {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}({}", if self.each.is_some() { "[" } else { "" }, self.kind, self.name)?;
        for (name, value) in &self.attributes {
            if name.is_empty() { write!(f, ", **{value}")? } else { write!(f, ", {name} = {value}")? }
        }
        write!(f, ")")?;
        self.each.as_ref().map_or(Ok(()), |names| write!(f, " for name in {names}]"))
    }
}

/// The parts of a task that its converter has not taken yet.
struct TaskArguments<'w, 'a> {
    writer: &'w mut TaskWriter<'a>,
    task: &'w AnsibleTask,
    rest: Vec<(String, AnsibleValue)>,
    guards: TaskGuards,
    /// The user of `become_user`, unless that is root.
    user: Option<StarlarkCode>,
    environment: Option<&'w AnsibleValue>,
    /// The names of the taken arguments that may be `omit`.
    omittable: Vec<String>,
}

pub fn convert_task(writer: &mut TaskWriter, task: &AnsibleTask, guards: TaskGuards) -> Calls {
    let is_listed = |names: &str| names.split(' ').any(|name| name == task.action);
    let Some((_, convert)) = CONVERTERS.iter().find(|(names, _)| is_listed(names)) else {
        let advice = ADVICE.iter().find(|(names, _)| is_listed(names)).map(|(_, advice)| format!(": {advice}"));
        return Err(format!("`{}` has no exact counterpart{}", task.action, advice.unwrap_or_default()));
    };
    if writer.scope.role.has_collection_module(&task.action) {
        return Err(format!("the collection of the role has its own module `{}`", task.action));
    }

    let mut arguments = TaskArguments::new(writer, task, guards)?;
    let calls = convert(&mut arguments)?;
    match arguments.omittable.iter().find(|name| !calls.iter().any(|call| call.passes_on(name))) {
        Some(name) => Err(format!("its `{name}` may be `omit`, and is not an attribute of its own in suil")),
        None => arguments.finish().map(|()| calls),
    }
}

impl<'w, 'a> TaskArguments<'w, 'a> {
    fn new(writer: &'w mut TaskWriter<'a>, task: &'w AnsibleTask, guards: TaskGuards) -> Converted<Self> {
        writer.scope.has_task_without_become |= task.keyword("become").is_none();
        let user = match task.flag_keyword("become") {
            Some(false) => Some(StarlarkCode::atom("config.suil.ssh_user", CodeType::Text)),
            _ => task.keyword("become_user").map(|user| writer.scope.translate_value(user)).transpose()?,
        };
        let rest = task.arguments.iter().filter(|(_, value)| !value.is_null()).cloned().collect();
        let (user, environment) = (user.filter(|user| user.as_str() != Some("root")), task.keyword("environment"));
        Ok(TaskArguments { writer, task, rest, guards, user, environment, omittable: Vec::new() })
    }

    fn finish(self) -> Converted<()> {
        match self.rest.first() {
            Some((name, _)) if name == FREE_FORM => Err("suil cannot read its arguments".to_owned()),
            Some((name, _)) => Err(format!("`{name}` of `{}` has no counterpart", self.task.action)),
            None if !self.guards.is_empty() => Err(TaskGuards::UNUSED.to_owned()),
            None if self.user.is_some() => Err("it runs as another user than root".to_owned()),
            None if self.environment.is_some() => Err("only a command has an `environment`".to_owned()),
            None => Ok(()),
        }
    }

    /// `names` has the aliases of an argument, separated by spaces.
    fn take_raw(&mut self, names: &str) -> Option<AnsibleValue> {
        let at = self.rest.iter().position(|(key, _)| key == names || names.split(' ').any(|name| name == key))?;
        Some(self.rest.remove(at).1)
    }

    /// Drops arguments that do not change the result.
    fn ignore(&mut self, names: &str) {
        self.rest.retain(|(key, _)| !names.split(' ').any(|name| name == key));
    }

    /// Drops arguments if they have this value, which is what suil does anyway.
    fn ignore_if(&mut self, names: &str, wanted: &str) {
        let is_wanted = |value: &AnsibleValue| {
            value.to_text().as_deref() == Some(wanted)
                || value.to_flag().is_some_and(|flag| Some(flag) == parse_flag(wanted))
        };
        self.rest.retain(|(key, value)| !(names.split(' ').any(|name| name == key) && is_wanted(value)));
    }

    fn take(&mut self, names: &str) -> Converted<Option<StarlarkCode>> {
        let Some(value) = self.take_raw(names) else { return Ok(None) };
        let mut code = self.writer.scope.translate_value(&value)?;
        if self.writer.scope.may_be_omit(&value) && code.constant.is_none() {
            code.omitted_argument = names.split(' ').next().map(str::to_owned);
            self.omittable.extend(code.omitted_argument.clone());
        }
        Ok(Some(code).filter(|code| !code.is_null()))
    }

    /// Declares that the converter handles the `None` of this argument itself.
    fn accept_omit(&mut self, name: &str) {
        self.omittable.retain(|omittable| omittable != name);
    }

    fn require(&mut self, names: &str) -> Converted<StarlarkCode> {
        self.take(names)?.ok_or_else(|| format!("it has no `{}`", names.split(' ').next().unwrap_or_default()))
    }

    fn take_flag(&mut self, names: &str) -> Converted<Option<StarlarkCode>> {
        let convert = |code: StarlarkCode| match code.to_literal().as_deref().map(parse_flag) {
            Some(flag) => flag.map(StarlarkCode::from).ok_or(format!("{code} is not a boolean")),
            None if code.kind == CodeType::Bool => Ok(code),
            None => Ok(code.convert_unless_omitted("to_bool", CodeType::Bool)),
        };
        self.take(names)?.map(convert).transpose()
    }

    /// An argument that decides which resource the task becomes, so that it must not be an expression.
    fn take_word(&mut self, names: &str, default: &str) -> Converted<String> {
        let word = self.take(names)?.map_or(Some(default.to_owned()), |code| code.to_literal());
        word.ok_or_else(|| format!("its `{}` is an expression", names.split(' ').next().unwrap_or_default()))
    }

    fn take_switch(&mut self, names: &str, default: bool) -> Converted<bool> {
        let flag = self.take_flag(names)?.map_or(Some(default), |code| code.as_bool());
        flag.ok_or_else(|| format!("its `{}` is an expression", names.split(' ').next().unwrap_or_default()))
    }

    /// A `state` of `present` or `absent`, as `ensure`.
    fn take_ensure(&mut self) -> Converted<Option<StarlarkCode>> {
        match self.take("state")?.filter(|state| state.as_str() != Some("present")) {
            Some(state) if state.as_str().is_some_and(|word| word != "absent") => {
                Err(format!("the state {state} has no counterpart"))
            }
            state => Ok(state),
        }
    }

    fn take_number(&mut self, names: &str) -> Converted<Option<StarlarkCode>> {
        let convert = |code: StarlarkCode| match code.to_literal().and_then(|text| text.parse::<i64>().ok()) {
            Some(number) => StarlarkCode::from_scalar(number.into()),
            None => code.convert_unless_omitted("to_int", CodeType::Unknown),
        };
        Ok(self.take(names)?.map(convert))
    }

    /// A list, which Ansible also accepts as a text with commas.
    fn take_list(&mut self, names: &str) -> Converted<Option<StarlarkCode>> {
        let convert = |code: StarlarkCode| match (code.as_str(), code.kind) {
            (Some(text), _) => StarlarkCode::list(
                text.split(',').map(str::trim).filter(|item| !item.is_empty()).map(Into::into).collect(),
            ),
            (_, CodeType::List) => code,
            _ => code.convert_unless_omitted("to_list", CodeType::List),
        };
        Ok(self.take(names)?.map(convert))
    }

    fn require_path(&mut self, names: &str) -> Converted<StarlarkCode> {
        clean_path(&self.require(names)?)
    }

    /// Passes the arguments with these names on as attributes of the same names.
    fn pass(&mut self, mut call: ResourceCall, names: &'static str) -> Converted<ResourceCall> {
        for name in names.split(' ') {
            call = call.with(name, self.take(name)?);
        }
        Ok(call)
    }

    /// `wanted`, if the module has a resource before this one.
    fn list_earlier(&self) -> Option<StarlarkCode> {
        (!self.writer.declared.is_empty()).then(read_earlier_resources)
    }
}

fn read_earlier_resources() -> StarlarkCode {
    StarlarkCode::atom("wanted", CodeType::List)
}

/// The path without doubled slashes and a last one.
fn clean_path(path: &StarlarkCode) -> Converted<StarlarkCode> {
    let (outline, last) = (path.to_outline(), path.list_pieces().len() - 1);
    if !outline.starts_with(['/', '{'])
        || outline.contains(['*', '$'])
        || outline.split('/').any(|part| part == ".." || part == ".")
    {
        return Err("its path is not absolute, or has a pattern or a variable of the shell".to_owned());
    }
    Ok(path.map_literals(|at, text| {
        let text = text.replace("//", "/");
        if at == last && outline != "/" { text.trim_end_matches('/').to_owned() } else { text }
    }))
}
