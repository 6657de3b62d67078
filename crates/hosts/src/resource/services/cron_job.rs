//! A cron job from its attributes, and its text for `/etc/cron.d`.

use super::cron_schedule::check_schedule;
use crate::resource::ResourceAttributes;
use suil_base::core::{Problem, shell};

/// Variables that cron itself reads, so they must stay in its file.
const SETTINGS_OF_CRON: &[&str] = &["MAILTO", "MAILFROM", "SHELL", "HOME", "CRON_TZ"];

#[derive(Clone)]
pub(super) struct CronJob {
    pub schedule: String,
    pub user: String,
    pub command: String,
    variables: Vec<CronVariable>,
}

#[derive(Clone)]
struct CronVariable {
    name: String,
    value: String,
    /// The value in the form that cron reads.
    quoted: String,
    is_secret: bool,
}

/// The script of a job with secrets. It is not in `/etc/cron.d`, which the job's user may be unable to enter.
pub(super) fn find_script_path(job: &str) -> String {
    format!("/etc/suil-cron/{job}")
}

impl CronJob {
    pub fn read(from: &ResourceAttributes<'_>) -> Result<CronJob, Problem> {
        let missing = |key: &str| from.attribute_problem(key, "is missing");
        let schedule = from.line("schedule")?.ok_or_else(|| {
            missing("schedule").expected("expected five fields such as `30 3 * * *`, or a word such as `@daily`")
        })?;
        check_schedule(&schedule)
            .map_err(|expected| from.attribute_problem("schedule", &format!("is `{schedule}`")).expected(expected))?;

        let command =
            from.line("command")?.ok_or_else(|| missing("command").expected("expected a shell command on one line"))?;

        // cron would take the first word as the user, and run the others.
        let user = from.account("user")?.unwrap_or_else(|| "root".to_owned());
        if user.contains(char::is_whitespace) {
            return Err(from
                .attribute_problem("user", &format!("is `{user}`"))
                .expected("expected a name without spaces"));
        }

        let settings = from.lines("environment")?;
        let variables = settings.iter().enumerate().map(|(index, setting)| CronVariable::read(from, index, setting));
        Ok(CronJob { schedule, user, command, variables: variables.collect::<Result<_, _>>()? })
    }

    /// Returns the text of a script for the job's secrets, and makes the job run it. All users can read the command that cron starts.
    pub fn move_secrets_to_script(&mut self, from: &ResourceAttributes<'_>) -> Option<String> {
        let is_moved = |variable: &mut CronVariable| {
            let name = variable.name.trim();
            let is_of_shell = !name.contains(['.', '-']) && !name.starts_with(|c: char| c.is_ascii_digit());
            variable.is_secret && is_of_shell && !SETTINGS_OF_CRON.contains(&name)
        };
        let exports: String =
            self.variables.extract_if(.., is_moved).map(|variable| variable.format_export()).collect();
        if exports.is_empty() && !from.secrets.has("command") {
            return None;
        }

        let command = std::mem::replace(&mut self.command, format!(". {}", find_script_path(from.name)));
        // cron would have removed this escape.
        Some(format!("{exports}{}\n", command.replace("\\%", "%")))
    }

    /// The variables as `NAME=value`.
    pub fn list_settings(&self) -> Vec<String> {
        self.variables.iter().map(|variable| format!("{}={}", variable.name, variable.value)).collect()
    }

    pub fn format_crontab(&self) -> String {
        let variables: String = self.variables.iter().map(|one| format!("{}={}\n", one.name, one.quoted)).collect();
        format!("{variables}{} {} {}\n", self.schedule.trim(), self.user, shell::escape_for_cron(&self.command))
    }
}

impl CronVariable {
    fn read(from: &ResourceAttributes<'_>, index: usize, setting: &str) -> Result<CronVariable, Problem> {
        // With other characters, the line could be a job.
        let is_name =
            |name: &str| !name.is_empty() && name.chars().all(|c| c.is_ascii_alphanumeric() || "_.-".contains(c));
        let Some((name, value)) = setting.split_once('=').filter(|(name, _)| is_name(name.trim())) else {
            return Err(from
                .attribute_problem("environment", &format!("contains `{}`", setting.escape_debug()))
                .expected("expected NAME=value"));
        };

        let quoted = quote_variable(value).ok_or_else(|| {
            from.problem(&format!("`{name}` in `environment` begins with a quote, and has both kinds of quotes"))
                .about_attribute("environment")
                .expected("expected only one kind, since cron has no escapes")
        })?;
        let is_secret = from.secrets.has_item("environment", &index.to_string());
        Ok(CronVariable { name: name.to_owned(), value: value.to_owned(), quoted, is_secret })
    }

    /// The line of a script that sets the value which cron would set.
    fn format_export(&self) -> String {
        let quoted = self.quoted.trim();
        let value = ['"', '\''].into_iter().find_map(|quote| quoted.strip_prefix(quote)?.strip_suffix(quote));
        format!("export {}={}\n", self.name.trim(), shell::quote(value.unwrap_or(quoted)))
    }
}

/// cron ignores an empty value, and the whole file if a value goes on after its closing quote. A value that is in quotes as a
/// whole stays as it is.
fn quote_variable(value: &str) -> Option<String> {
    let Some(quote) = value.trim().chars().next().filter(|first| matches!(first, '"' | '\'')) else {
        return Some(if value.is_empty() { "\"\"" } else { value }.to_owned());
    };
    let other = if quote == '"' { '\'' } else { '"' };
    match value.matches(quote).count() == 2 && value.trim_end().ends_with(quote) {
        true => Some(value.to_owned()),
        false => (!value.contains(other)).then(|| format!("{other}{value}{other}")),
    }
}
