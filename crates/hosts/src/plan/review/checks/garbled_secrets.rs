//! Finds the secrets that a program would get with other characters, because systemd or cron takes some of them for syntax.

use crate::plan::desired_state::{ModuleState, find_secret_file};
use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::resource::{list_wanted_lines, list_written_lines, services::cron};
use crate::rules::Rule;
use std::cell::LazyCell;
use std::collections::BTreeSet;
use suil_base::core::{PlainValue, Problem, shell};

const REMEDY: &str = r#"put the value in single quotes. If the secret has one itself, use a `template` with `"{{ NAME | replace('\\', '\\\\') | replace('"', '\\"') }}"`"#;

pub(super) fn check_environment_files(input: &ReviewInput<'_>) -> Vec<Concern> {
    let environment_files = LazyCell::new(|| list_environment_files(input));
    let operations = LazyCell::new(|| input.plan.index_operations());
    let mut concerns = Vec::new();

    for part in &input.desired.parts {
        for resource in &part.resources {
            let Some(path) = find_secret_file(&**resource) else { continue };
            let Some(operation) = operations.get(&resource.id()).and_then(|at| input.plan.operations.get(*at)) else {
                continue;
            };
            if !environment_files.contains(path) {
                continue;
            }

            let old_text = operation.change.diff.text.as_ref().map_or("", |text| &text.before);
            let old_lines = BTreeSet::from_iter(old_text.lines());
            for line in list_written_lines(&**resource, input.facts) {
                let Some(name) = find_garbled_variable(part, &line).filter(|_| !old_lines.contains(&*line)) else {
                    continue;
                };
                let what = format!(
                    "systemd would change the secret of `{name}` in {path}, because it has a backslash or a quote"
                );
                let problem = Problem { place: operation.place, ..Problem::new(what).help(REMEDY) };
                concerns.push(Concern::new(Rule::GarbledSecret, input.name_node(problem)));
            }
        }
    }
    concerns
}

/// The variable that this line of an environment file sets, if systemd would read a secret in it with other characters.
fn find_garbled_variable<'a>(part: &ModuleState, line: &'a str) -> Option<&'a str> {
    let (name, written) = line.split_once('=')?;
    let (name, written) = (name.trim(), written.trim());
    if name.starts_with(['#', ';']) || part.has_secret_in(name) || !part.has_secret_in(written) {
        return None;
    }

    let value = read_value(written);
    if value == written || is_only_quoted(written, &value) {
        return None;
    }

    // A secret that a template has escaped is in the value, but not in the line.
    let secrets = part.config.list_secrets();
    let (intact, others): (Vec<&str>, Vec<&str>) =
        secrets.iter().map(|secret| secret.trim()).partition(|secret| value.contains(secret));
    (intact.is_empty() || others.iter().any(|secret| written.contains(secret))).then_some(name)
}

/// suil cannot tell a secret's `\%` from the escape that people write in `date +\%F`.
pub(super) fn check_cron_jobs(input: &ReviewInput<'_>) -> Vec<Concern> {
    let mut concerns = Vec::new();

    for part in &input.desired.parts {
        for job in part
            .resources
            .iter()
            .filter(|one| one.kind() == cron::KIND.name && one.declaration().secrets.has("command"))
        {
            let command = job.declaration().attributes.get("command").and_then(PlainValue::as_str).unwrap_or_default();
            let has_secret = |secret: &str| command.contains(secret) || command.contains(&*shell::quote(secret));
            let is_garbled = |secret: &str| secret.contains("\\%") && secret != command.trim() && has_secret(secret);
            let is_written = input.plan.operations.iter().any(|operation| operation.resources.contains(&job.id()));

            if is_written && part.config.list_secrets().iter().any(|secret| is_garbled(secret.trim())) {
                let what = format!("cron `{}` would lose a backslash of the secret in its command", job.name());
                let problem =
                    Problem { place: job.place(), ..Problem::new(what).help("pass the secret in `environment`") };
                concerns.push(Concern::new(Rule::GarbledSecret, input.name_node(problem)));
            }
        }
    }
    concerns
}

fn list_environment_files(input: &ReviewInput<'_>) -> BTreeSet<String> {
    let in_units = |path: &str| path.contains("/systemd/system/");
    let units = input.desired.resources().filter(|one| one.claim().is_some_and(|(path, _)| in_units(path)));
    let lines = units.flat_map(|unit| {
        let texts = unit.texts().into_iter().flat_map(|(_, text)| Vec::from_iter(text.lines().map(str::to_owned)));
        texts.chain(list_wanted_lines(&**unit, input.facts))
    });

    let read_path =
        |line: String| Some(line.trim().strip_prefix("EnvironmentFile=")?.trim_start_matches('-').to_owned());
    lines.filter_map(read_path).collect()
}

fn is_only_quoted(written: &str, value: &str) -> bool {
    ['"', '\''].iter().any(|quote| written == format!("{quote}{value}{quote}"))
}

/// The value of one line, by the rules of `EnvironmentFile=` in systemd.exec(5). A quote has its meaning only at the start, or right
/// after another quoted part.
fn read_value(written: &str) -> String {
    let (mut value, mut chars) = (String::new(), written.trim().chars().peekable());

    while let Some(quote) = chars.next_if(|c| matches!(c, '"' | '\'')) {
        while let Some(c) = chars.next().filter(|c| *c != quote) {
            let escaped = chars.next_if(|next| quote == '"' && c == '\\' && "\"\\`$".contains(*next));
            value.push(escaped.unwrap_or(c));
        }
    }
    while let Some(c) = chars.next() {
        value.extend(if c == '\\' { chars.next() } else { Some(c) });
    }
    value
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_read_as_systemd_reads_it() {
        for (written, value) in [
            (r#"a b$c"d'e#f"#, r#"a b$c"d'e#f"#),
            (r"a\nb\\c", r"anb\c"),
            (r"'a\b'", r"a\b"),
            (r"'a'b'", "ab'"),
            (r#""a\"b\\c\d""#, r#"a"b\c\d"#),
            (r#"'a'"'"'b'"#, "a'b"),
        ] {
            assert_eq!(read_value(written), value, "{written}");
        }
    }
}
