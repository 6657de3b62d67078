//! Finds the secrets that a program would get with other characters, because systemd or cron takes some of them for syntax.

use crate::plan::review::{Concern, evidence::ReviewInput};
use crate::resource::{list_wanted_lines, services::cron};
use crate::rules::Rule;
use std::collections::BTreeSet;
use suil_base::core::{PlainValue, Problem, shell};

const REMEDY: &str = r#"put the value in single quotes. If the secret has one itself, use a `template` with `"{{ NAME | replace('\\', '\\\\') | replace('"', '\\"') }}"`"#;

pub(super) fn check_environment_files(input: &ReviewInput<'_>) -> Vec<Concern> {
    let mut concerns = Vec::new();
    let mut environment_files = None;
    let secret_writers = input.desired.resources().filter(|resource| resource.declaration().secrets.is_written());
    let secret_writers = BTreeSet::from_iter(secret_writers.map(|resource| resource.id()));

    for operation in &input.plan.operations {
        let Some(text) = &operation.change.diff.text else { continue };
        let Some(part) = input.desired.parts.iter().find(|part| part.name == operation.module) else { continue };
        let has_secret = |id: &_| secret_writers.contains(id);
        let Some(file) = operation.change.replaces.first().filter(|_| operation.resources.iter().any(has_secret))
        else {
            continue;
        };
        if !environment_files.get_or_insert_with(|| list_environment_files(input)).contains(&file.path) {
            continue;
        }

        let new_lines = text.after.lines().filter(|line| !text.before.lines().any(|old| old == *line));
        for (name, written) in new_lines.filter_map(|line| line.split_once('=')) {
            let value = read_value(written);
            let is_changed = value != written.trim() && !is_only_quoted(written.trim(), &value);
            let is_intact = || part.config.list_secrets().iter().any(|secret| value.contains(secret.trim()));
            let is_name = !name.trim_start().starts_with(['#', ';']) && !part.has_secret_in(name);

            if is_name && is_changed && part.has_secret_in(written) && !is_intact() {
                let problem = Problem::new(format!(
                    "systemd would change the secret of `{}` in {}, because it has a backslash or a quote",
                    name.trim(),
                    file.path
                ))
                .help(REMEDY);
                concerns.push(Concern::new(
                    Rule::GarbledSecret,
                    input.name_node(Problem { place: operation.place, ..problem }),
                ));
            }
        }
    }
    concerns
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
