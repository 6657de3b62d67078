//! `secret_stores` of `data/common.yaml`: the programs that print the secrets of `!SECRET_FROM`.

use std::collections::BTreeMap;
use std::time::Duration;
use suil_base::core::source_text::trim_single_line;
use suil_base::core::{Place, Problem, duration::parse_timeout, nearest::find_nearest};
use suil_base::data::yaml_value::StoredSecret;
use suil_base::data::{ResolvedScalar, YamlValue};

const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30);

/// The stores of a workspace, by name.
#[derive(Clone, Debug, Default)]
pub struct SecretStores(BTreeMap<String, SecretStore>);

#[derive(Clone, Debug)]
pub struct SecretStore {
    /// The program and its arguments, with `{key}` and `{field}`.
    command: Vec<String>,
    pub timeout: Duration,
    ending: ValueEnding,
    /// True if its program prints a JSON object, in which `field` names the secret.
    pub prints_json: bool,
    /// True if its program may ask something on the terminal for each key.
    pub prompts: bool,
    pub place: Place,
}

/// The part of a program's output that is the secret.
#[derive(Clone, Copy, Debug)]
enum ValueEnding {
    /// A single line loses its newline, and several lines keep it.
    Guessed,
    FirstLine,
    Exact,
    AddedNewline,
    AddedWhitespace,
}

impl SecretStores {
    pub const KEY: &str = "secret_stores";

    pub fn read(value: &YamlValue) -> Result<SecretStores, Problem> {
        let stores = value.map().ok_or_else(|| {
            Problem::new(format!("`{}` is {}", SecretStores::KEY, value.type_name()))
                .at(value.place)
                .expected("expected a mapping from names to commands")
        })?;
        let stores = stores.iter().map(|(name, entry)| Ok((name.to_string(), SecretStore::read(name, &entry.value)?)));
        stores.collect::<Result<_, _>>().map(SecretStores)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the store of a secret.
    ///
    /// # Errors
    /// There is no such store, or the secret and the command disagree about `field`.
    pub fn find(&self, secret: &StoredSecret) -> Result<&SecretStore, Problem> {
        let name = &secret.store;
        let Some(store) = self.0.get(name) else {
            let help = match find_nearest(name, self.0.keys().map(String::as_str)) {
                Some(near) => format!("did you mean `{near}`?"),
                None => format!("add its command to `{}` in data/common.yaml", SecretStores::KEY),
            };
            return Err(Problem::new(format!("unknown secret store `{name}`")).help(help));
        };
        let what = match (store.prints_json || has_placeholder(&store.command, "{field}"), &secret.field) {
            (true, None) => format!("the secret store `{name}` needs a `field`"),
            (false, Some(_)) => format!("the command of the secret store `{name}` has no `{{field}}`"),
            _ => return Ok(store),
        };
        Err(Problem::new(what).note_at("the store is declared at", store.place))
    }
}

impl SecretStore {
    fn read(name: &str, value: &YamlValue) -> Result<SecretStore, Problem> {
        let refuse = |what: &str, place: Place, expected: &str| {
            Problem::new(format!("the secret store `{name}` {what}")).at(place).expected(format!("expected {expected}"))
        };

        const KEYS: [&str; 6] = ["command", "timeout", "first_line", "strip", "json", "prompts"];
        let [command, timeout, first_line, strip, json, prompts] = KEYS.map(|key| Some((key, value.get(key)?)));
        if let Some((key, entry)) = value.map().into_iter().flatten().find(|(key, _)| !KEYS.contains(&&***key)) {
            let [others @ .., last] = KEYS;
            let expected = format!("`{}` or `{last}`", others.join("`, `"));
            return Err(refuse(&format!("has the unknown key `{key}`"), entry.key, &expected));
        }

        let written = command.map_or(value, |(_, given)| given);
        let words = written.list().unwrap_or_default().iter().map(|word| Some(word.scalar()?.text.to_string()));
        let command: Vec<String> = words.collect::<Option<_>>().unwrap_or_default();
        let is_valid = |(program, arguments): (&String, &[String])| {
            !program.is_empty() && !program.contains('{') && has_placeholder(arguments, "{key}")
        };
        if !command.split_first().is_some_and(is_valid) {
            let expected = "a program and arguments with `{key}` in quotes, such as `[pass, show, \"{key}\"]`";
            return Err(refuse("has no valid command", written.place, expected));
        }
        let timeout = timeout.map_or(Ok(DEFAULT_TIMEOUT), |(_, given)| {
            let timeout = given.scalar().and_then(|scalar| parse_timeout(&scalar.text)).filter(|time| !time.is_zero());
            timeout.ok_or_else(|| refuse("has no valid `timeout`", given.place, "a duration such as `30s`"))
        })?;
        let read_flag = |setting: Option<(&str, &YamlValue)>, default| {
            setting.map_or(Ok(default), |(key, given)| match given.scalar().map(|scalar| scalar.resolved) {
                Some(ResolvedScalar::Bool(flag)) => Ok(flag),
                _ => Err(refuse(&format!("has no valid `{key}`"), given.place, "`yes` or `no`")),
            })
        };

        let ending = match (strip, read_flag(first_line, false)?) {
            (None, false) => ValueEnding::Guessed,
            (None, true) => ValueEnding::FirstLine,
            (Some((_, given)), true) => return Err(refuse("has `strip` and `first_line`", given.place, "one of them")),
            (Some((_, given)), false) => match given.as_str() {
                Some("nothing") => ValueEnding::Exact,
                Some("newline") => ValueEnding::AddedNewline,
                Some("whitespace") => ValueEnding::AddedWhitespace,
                _ => return Err(refuse("has no valid `strip`", given.place, "`nothing`, `newline` or `whitespace`")),
            },
        };
        Ok(SecretStore {
            command,
            timeout,
            ending,
            prints_json: read_flag(json, false)?,
            prompts: read_flag(prompts, true)?,
            place: value.place,
        })
    }

    pub fn extract_value<'a>(&self, output: &'a str) -> &'a str {
        match self.ending {
            ValueEnding::Guessed => trim_single_line(output),
            ValueEnding::FirstLine => output.lines().next().unwrap_or_default(),
            ValueEnding::Exact => output,
            ValueEnding::AddedNewline => output.strip_suffix('\n').unwrap_or(output),
            ValueEnding::AddedWhitespace => output.trim_end(),
        }
    }

    /// The program and the arguments that print this secret.
    pub fn build_command(&self, secret: &StoredSecret) -> Vec<String> {
        let field = secret.field.as_deref().unwrap_or_default();
        let fill = |word: &String| {
            word.split("{key}").map(|part| part.replace("{field}", field)).collect::<Vec<_>>().join(&secret.key)
        };
        self.command.iter().map(fill).collect()
    }
}

fn has_placeholder(words: &[String], placeholder: &str) -> bool {
    words.iter().any(|word| word.contains(placeholder))
}
