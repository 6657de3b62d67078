//! `quote.nginx`, `quote.php`, …: a text as a value in a format, so that the program reads exactly that text. A format that
//! needs no quotes for a text gets none.

use super::arguments::StarlarkArguments;
use super::builtin::{StarlarkBuiltin, StarlarkCallContext};
use super::namespace::StarlarkNamespace;
use super::value_conversion::type_name;
use starlark::environment::GlobalsBuilder;
use starlark::values::Value;
use suil_base::core::{Problems, shell};

/// The value, or what the format cannot contain.
type QuotedText = Result<String, &'static str>;

macro_rules! list_formats {
    ($($name:literal: $quote:expr),*) => {
        &[$(($name, StarlarkBuiltin { name: concat!("quote.", $name), body: |args, call| call_format(args, call, $quote) })),*]
    };
}

static MEMBERS: &[(&str, StarlarkBuiltin)] = list_formats! {
    "shell": |text| Ok(shell::quote(text)),
    "unit": |text| escape_for_unit(text).map(|text| format!("\"{text}\"")),
    "unit_command": |text| escape_for_unit(text).map(|text| format!("'{}'", text.replace('$', "$$"))),
    "environment": |text| check_for_systemd(text).map(|()| put_in_quotes(text, "\\\"`$", "")),
    "cron": quote_for_cron,
    "nginx": quote_for_nginx,
    "php": |text| Ok(quote_for_php(text)),
    "mariadb": |text| Ok(quote_for_mariadb(text)),
    "postgresql": |text| Ok(format!("'{}'", escape(text, "\\", "\n\r").replace('\'', "''"))),
    "redis": |text| Ok(put_in_quotes(text, "\\\"", "\n\r"))
};

pub fn add_quote_functions(builder: &mut GlobalsBuilder) {
    builder.set("quote", StarlarkNamespace { name: "quote", members: MEMBERS });
}

/// The text may be a secret, so no message shows it.
fn call_format<'v>(
    mut args: StarlarkArguments<'v>,
    call: StarlarkCallContext<'v, '_>,
    quote: fn(&str) -> QuotedText,
) -> Result<Value<'v>, Problems> {
    let value = args.next("text")?;
    let subject = args.text("what")?.unwrap_or_else(|| "the text".to_owned());
    args.reject_unused()?;
    let Some(text) = value.unpack_str() else {
        let problem = args.problem(format_args!("cannot quote {}", type_name(value)));
        return Err(problem.expected("expected a string").into());
    };
    let quoted = if text.contains('\0') { Err("NUL") } else { quote(text) };
    let explain = |what| args.problem(format_args!("{subject} contains {what}, which this format cannot express"));
    Ok(call.heap.alloc(quoted.map_err(explain)?))
}

/// Puts a backslash before the characters of `special`, and writes those of `line_ends` as `\n` and `\r`.
fn escape(text: &str, special: &str, line_ends: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '\n' if line_ends.contains(c) => escaped.push_str("\\n"),
            '\r' if line_ends.contains(c) => escaped.push_str("\\r"),
            _ if special.contains(c) => escaped.extend(['\\', c]),
            _ => escaped.push(c),
        }
    }
    escaped
}

fn put_in_quotes(text: &str, special: &str, line_ends: &str) -> String {
    format!("\"{}\"", escape(text, special, line_ends))
}

fn is_word(text: &str, more: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c.is_ascii_alphanumeric() || more.contains(c))
}

/// systemd ignores a whole setting that contains a noncharacter of Unicode.
fn check_for_systemd(text: &str) -> Result<(), &'static str> {
    let is_noncharacter = |c: char| u32::from(c) & 0xFFFE == 0xFFFE || ('\u{FDD0}'..='\u{FDEF}').contains(&c);
    if text.contains(is_noncharacter) { Err("a code that is no character") } else { Ok(()) }
}

/// systemd replaces `%` and reads escapes, also between quotes.
fn escape_for_unit(text: &str) -> QuotedText {
    check_for_systemd(text)?;
    Ok(escape(text, "\\\"'", "\n\r").replace('%', "%%"))
}

/// One word of a command. cron ends a command at `%`, and its versions differ in what they make of two backslashes.
fn quote_for_cron(text: &str) -> QuotedText {
    if text.contains(['\n', '\r']) {
        return Err("a line break");
    }
    let parts: Vec<String> = text.split('\\').map(|part| shell::quote(part).replace('%', "\\%")).collect();
    Ok(parts.join("\"$(printf '\\134')\""))
}

fn quote_for_nginx(text: &str) -> QuotedText {
    match () {
        // Many directives take it for a variable, and nginx has no escape for it.
        () if text.contains('$') => Err("`$`"),
        () if is_word(text, "_./:*@=,+~-[]") => Ok(text.to_owned()),
        () => Ok(put_in_quotes(text, "\\\"", "\n\r")),
    }
}

/// Without quotes, PHP replaces some words and the names of its constants.
fn quote_for_php(text: &str) -> String {
    const KEYWORDS: [&str; 8] = ["yes", "no", "on", "off", "true", "false", "none", "null"];
    let is_constant = is_word(text, "_") && !text.starts_with(|c: char| c.is_ascii_digit() || c.is_ascii_lowercase());
    if is_word(text, "_./:,@+-") && !is_constant && !KEYWORDS.contains(&text.to_ascii_lowercase().as_str()) {
        return text.to_owned();
    }
    // PHP takes `\"` at the end of a line for the end of a path of Windows. It joins parts in quotes.
    put_in_quotes(text, "\\\"$", "").replace("\\\"\n", "\\\"\"\"\n").replace("\\\"\r", "\\\"\"\"\r")
}

fn quote_for_mariadb(text: &str) -> String {
    let is_plain = text.trim() == text && !text.contains(|c: char| "#\\\"'".contains(c) || c.is_control());
    if is_plain { text.to_owned() } else { put_in_quotes(text, "\\\"", "\n\r") }
}
