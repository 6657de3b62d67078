//! The user, the environment and the attempts of a command: for the resource `command`, and for `run()` in `deploy()`.

use crate::resource::attributes::ResourceAttributes;
use crate::resource::{AttributeDiff, NodeState, OperationAttempts, ScriptTurn, Undo, UndoScript};
use std::time::Duration;
use suil_base::core::duration::format_duration;
use suil_base::core::{PlainValue, Problem, digest, shell};

/// The attributes that [`CommandSettings::read`] reads.
pub const ATTRIBUTES: [&str; 5] = ["user", "environment", "timeout", "retries", "delay"];

const DELAY: Duration = Duration::from_secs(5);
const MOST_RETRIES: i64 = 1000;

/// How a command runs, besides its text and its folder.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct CommandSettings {
    /// `None`: the user that suil works as.
    pub user: Option<String>,
    /// Names and values. A value may be a secret.
    environment: Vec<(String, String)>,
    pub attempts: OperationAttempts,
}

impl CommandSettings {
    /// Reads [`ATTRIBUTES`].
    ///
    /// # Errors
    /// One of them is invalid.
    pub fn read(from: &ResourceAttributes<'_>) -> Result<CommandSettings, Problem> {
        let user = from.account("user")?;
        if user.as_ref().is_some_and(|user| user.bytes().all(|byte| byte.is_ascii_digit())) {
            return Err(from.attribute_problem("user", "is a number").expected("expected the name of a user"));
        }
        let timeout = from.duration("timeout")?;
        if timeout.is_some_and(|timeout| timeout.is_zero()) {
            return Err(from
                .attribute_problem("timeout", "is zero")
                .expected("expected a duration such as `90s`, `10m` or `1h`"));
        }
        let retries = from.number("retries")?.unwrap_or(0);
        if !(0..=MOST_RETRIES).contains(&retries) {
            return Err(from
                .attribute_problem("retries", &format!("is {retries}"))
                .expected(format!("expected a number from 0 to {MOST_RETRIES}")));
        }
        let attempts = OperationAttempts {
            timeout,
            retries: u32::try_from(retries).unwrap_or(0),
            delay: from.duration("delay")?.unwrap_or(DELAY),
        };
        Ok(CommandSettings { user, environment: read_environment(from)?, attempts })
    }

    /// The script in the environment of the settings. It still has to run as their user.
    pub fn add_environment(&self, script: &str) -> String {
        let exports =
            self.environment.iter().map(|(name, value)| format!("export {name}={}\n", quote_value(name, value)));
        exports.collect::<String>() + script
    }

    /// Returns a script that runs `script` as the user. `script` must end at its first failure by itself.
    pub fn run_as_user(&self, script: String) -> String {
        match &self.user {
            Some(user) => format!("run_as {} {}", shell::quote(user), shell::quote(&script)),
            None => script,
        }
    }

    /// The settings in a plan. The values of the environment are never shown.
    pub fn attributes(&self) -> Vec<AttributeDiff> {
        let names: Vec<&str> = self.environment.iter().map(|(name, _)| name.as_str()).collect();
        let OperationAttempts { retries, delay, .. } = self.attempts;
        let shown = [
            ("user", self.user.clone()),
            ("environment", (!names.is_empty()).then(|| names.join(", "))),
            ("retries", (retries > 0).then(|| format!("up to {retries}, {} apart", format_duration(delay)))),
        ];
        let attribute = |(name, after): (&str, Option<String>)| {
            after.map(|after| AttributeDiff { name: name.to_owned(), before: None, after: Some(after) })
        };
        shown.into_iter().filter_map(attribute).collect()
    }

    /// Adds the user, and the environment with the digests of its values.
    pub fn wanted(&self, into: &mut PlainValue) {
        if let Some(user) = &self.user {
            into.set("user", user);
        }
        if !self.environment.is_empty() {
            let digests = self.environment.iter().map(|(name, value)| {
                (name.clone(), PlainValue::from(format!("sha256:{}", digest::sha256(value.as_bytes()))))
            });
            into.set("environment", digests.collect::<PlainValue>());
        }
    }

    /// The values of the environment, whose sha256 is in [`CommandSettings::wanted`].
    pub fn hashed_contents(&self) -> impl Iterator<Item = &[u8]> {
        self.environment.iter().map(|(_, value)| value.as_bytes())
    }
}

/// The access guard around a script of the user, and its way back.
#[derive(Debug)]
pub struct ScriptGuard {
    /// True if the script could cut suil's own access.
    pub guards_access: bool,
    /// Restores what suil cannot save itself.
    undo: Option<String>,
}

impl ScriptGuard {
    pub fn read(from: &ResourceAttributes<'_>) -> Result<ScriptGuard, Problem> {
        Ok(ScriptGuard { guards_access: from.boolean("guards_access")?.unwrap_or(false), undo: from.text("undo")? })
    }

    /// True for `undo = "again"`.
    pub fn runs_again(&self) -> bool {
        self.undo.as_deref().map(str::trim) == Some("again")
    }

    /// The undo of the script `run`. `surround` gives its code the folder, the environment and the user of the script.
    ///
    /// If the script makes a program read files, so does its undo, and runs after they are restored. A guarded undo runs as
    /// root, and goes on after a failure.
    pub fn build_undo(&self, run: &str, reads_files: bool, surround: impl Fn(&str) -> String) -> Undo {
        let turn = if reads_files { ScriptTurn::Late } else { ScriptTurn::Early };
        let script = match self.undo.as_deref().map(str::trim) {
            None => return Undo::default(),
            Some("true") => UndoScript::new(String::new(), turn),
            Some(_) if self.runs_again() => UndoScript::new(format!("set -e +u\n{run}"), ScriptTurn::Late),
            Some(code) if self.guards_access => UndoScript::new(format!("set +eu\n{code}"), ScriptTurn::Late),
            Some(code) => UndoScript::new(format!("set -e +u\n{}", surround(code)), turn),
        };
        Undo {
            script: Some(script),
            runs_again: self.runs_again(),
            ..Undo::saves(run.contains("keep_for_undo").then_some(NodeState::KeptByScript))
        }
    }
}

/// In a list such as `PATH=/opt/bin:$PATH`, the variable's own name means its present value. Any other `$` is text.
fn quote_value(name: &str, value: &str) -> String {
    let parts = Vec::from_iter(value.split(':'));
    let is_own_name = |part: &&str| **part == format!("${name}") || **part == format!("${{{name}}}");
    let Some(at) = parts.iter().position(is_own_name).filter(|_| parts.len() > 1) else {
        return shell::quote(value).to_string();
    };

    // An empty item would mean the current folder.
    let [before, after] = [parts.get(..at), parts.get(at + 1..)].map(|parts| parts.unwrap_or_default().join(":"));
    match (before.is_empty(), after.is_empty()) {
        (true, _) => format!("\"${{{name}:+${name}:}}\"{}", shell::quote(&after)),
        (false, true) => format!("{}\"${{{name}:+:${name}}}\"", shell::quote(&before)),
        (false, false) => format!("{}\"${{{name}:+:${name}}}\":{}", shell::quote(&before), shell::quote(&after)),
    }
}

/// A mapping, or a list of `NAME=value` as for `cron`.
fn read_environment(from: &ResourceAttributes<'_>) -> Result<Vec<(String, String)>, Problem> {
    const EXPECTED: &str = "expected names and values, such as `{\"PGHOST\": \"/run/postgresql\"}`";
    let Some(PlainValue::Map(map)) = from.value("environment") else {
        let settings = from.list("environment")?.unwrap_or_default().into_iter();
        let pair = |setting: String| match setting.split_once('=') {
            Some((name, value)) => check_variable(from, name, value),
            None => Err(from.attribute_problem("environment", "contains a text without `=`").expected(EXPECTED)),
        };
        return settings.map(pair).collect();
    };
    map.iter()
        .map(|(name, value)| match value {
            PlainValue::Str(text) => check_variable(from, name, text),
            PlainValue::Int(number) => check_variable(from, name, &number.to_string()),
            other => Err(from
                .attribute_problem("environment", &format!("sets `{}` to {}", name.escape_debug(), other.type_name()))
                .expected("expected a string")),
        })
        .collect()
}

fn check_variable(from: &ResourceAttributes<'_>, name: &str, value: &str) -> Result<(String, String), Problem> {
    let is_word = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_';
    if name.is_empty() || !name.bytes().all(is_word) || name.starts_with(|first: char| first.is_ascii_digit()) {
        return Err(from
            .attribute_problem("environment", &format!("contains the name `{}`", name.escape_debug()))
            .expected("expected letters, digits and underscores, and no digit at the start"));
    }
    if value.contains('\0') {
        return Err(from
            .problem(&format!("the value of `{name}` in `environment` contains a NUL byte"))
            .about_attribute("environment")
            .expected("expected text that a shell can store"));
    }
    Ok((name.to_owned(), value.to_owned()))
}
