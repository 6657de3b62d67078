//! The environment variables of a command.

use crate::resource::shared::*;
use suil_base::core::shell;

/// Names and values. A value may be a secret, so the wanted state, which suil prints and stores, has only its digest.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct CommandEnvironment(Vec<(String, String)>);

impl CommandEnvironment {
    /// Returns one `export` line for each variable.
    pub fn format_exports(&self) -> String {
        self.0.iter().map(|(name, value)| format!("export {name}={}\n", quote_value(name, value))).collect()
    }

    pub fn list_names(&self) -> Vec<&str> {
        self.0.iter().map(|(name, _)| name.as_str()).collect()
    }

    pub fn hashed_contents(&self) -> impl Iterator<Item = &[u8]> {
        self.0.iter().map(|(_, value)| value.as_bytes())
    }
}

impl WantedValue for CommandEnvironment {
    fn to_value(&self) -> PlainValue {
        self.0.iter().map(|(name, value)| (name.clone(), PlainValue::from(to_digest(value)))).collect()
    }

    fn is_set(&self) -> bool {
        !self.0.is_empty()
    }
}

/// A mapping, or a list of `NAME=value` as for `cron`.
impl AttributeValue for CommandEnvironment {
    const TYPE: AttributeType = AttributeType::Pairs;
    const DEFAULT: AttributeDefault = AttributeDefault::Nothing;
    const EMPTY: Option<Self> = Some(CommandEnvironment(Vec::new()));

    fn read(given: &GivenAttribute<'_>) -> Result<CommandEnvironment, Problem> {
        let variables: Result<_, _> = match given.value.as_map() {
            Some(map) => map.iter().map(|(name, value)| read_variable(given, name, value)).collect(),
            None => given.list()?.iter().map(|setting| parse_setting(given, setting)).collect(),
        };
        variables.map(CommandEnvironment)
    }
}

fn parse_setting(given: &GivenAttribute<'_>, setting: &str) -> Result<(String, String), Problem> {
    const EXPECTED: &str = "expected names and values, such as `{\"PGHOST\": \"/run/postgresql\"}`";
    let (name, value) =
        setting.split_once('=').ok_or_else(|| given.problem("contains a text without `=`").expected(EXPECTED))?;
    read_variable(given, name, &value.into())
}

fn read_variable(given: &GivenAttribute<'_>, name: &str, value: &PlainValue) -> Result<(String, String), Problem> {
    let text = match value {
        PlainValue::Str(text) => text.clone(),
        PlainValue::Int(number) => number.to_string(),
        other => {
            let problem = given.problem(&format!("sets `{}` to {}", name.escape_debug(), other.type_name()));
            return Err(problem.expected("expected a string"));
        }
    };

    let is_word = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_';
    let begins_with_digit = name.starts_with(|first: char| first.is_ascii_digit());
    if name.is_empty() || !name.bytes().all(is_word) || begins_with_digit {
        let problem = given.problem(&format!("contains the name `{}`", name.escape_debug()));
        return Err(problem.expected("expected letters, digits and underscores, and no digit at the start"));
    }
    if text.contains('\0') {
        let problem = given.from.problem(&format!("the value of `{name}` in `environment` contains a NUL byte"));
        return Err(problem.about_attribute(given.key).expected("expected text that a shell can store"));
    }
    Ok((name.to_owned(), text))
}

/// Quotes a value for the shell. In a list such as `PATH=/opt/bin:$PATH`, the variable's own name means its present
/// value. Any other `$` is text.
fn quote_value(name: &str, value: &str) -> String {
    let parts = Vec::from_iter(value.split(':'));
    let is_own_name = |part: &&str| **part == format!("${name}") || **part == format!("${{{name}}}");
    let Some(at) = parts.iter().position(is_own_name).filter(|_| parts.len() > 1) else { return shell::quote(value) };

    // If the variable is unset, its colon is left out too: an empty item in `PATH` would mean the current folder.
    let [before, after] = [parts.get(..at), parts.get(at + 1..)].map(|parts| parts.unwrap_or_default().join(":"));
    match (before.is_empty(), after.is_empty()) {
        // `$PATH:/b` becomes `"${PATH:+$PATH:}"/b`.
        (true, _) => format!("\"${{{name}:+${name}:}}\"{}", shell::quote(&after)),
        // `/a:$PATH` becomes `/a"${PATH:+:$PATH}"`.
        (false, true) => format!("{}\"${{{name}:+:${name}}}\"", shell::quote(&before)),
        // `/a:$PATH:/b` becomes `/a"${PATH:+:$PATH}":/b`.
        (false, false) => format!("{}\"${{{name}:+:${name}}}\":{}", shell::quote(&before), shell::quote(&after)),
    }
}
