//! Ansible's filters for regular expressions, with the syntax and the matches of Python.

use super::filter_call::{FilterCall, FilterDefinition, FilterResult, to_tuple};
use fancy_regex::{Captures, Regex};
use minijinja::value::Value;
use minijinja::{Error, State};

pub const FILTERS: &[FilterDefinition] = &[
    ("regex_replace", "pattern replacement ignorecase multiline count mandatory_count", replace_matches),
    ("regex_search", "regex * ignorecase multiline", search_text),
    ("regex_findall", "regex multiline ignorecase", find_all),
    ("regex_escape", "re_type", |_, call| {
        let special = match call.text("re_type", "python")? {
            "python" => "()[]{}?*+-|^$\\.&~# \t\n\r\x0b\x0c",
            "posix_basic" => "].[^$*\\",
            _ => return Err(call.refuse("has only the types `python` and `posix_basic`")),
        };
        let escape = |c: char| special.contains(c).then_some('\\').into_iter().chain([c]);
        Ok(call.input_text()?.chars().flat_map(escape).collect::<String>().into())
    }),
];

/// Compiles the argument `parameter` with the flags of the call, between `before` and `after`.
pub fn compile_pattern(call: &FilterCall, parameter: &str, [before, after]: [&str; 2]) -> Result<Regex, Error> {
    let pattern = call.text(parameter, "")?;
    let inline = pattern.strip_prefix("(?").and_then(|rest| rest.split_once(')'));
    let (inline, pattern) =
        inline.filter(|(flags, _)| flags.chars().all(|c| "imsx".contains(c))).unwrap_or(("", pattern));
    let is_on = |(flag, name): &(char, &str)| inline.contains(*flag) || call.flag(name, false);
    let flags = [('i', "ignorecase"), ('m', "multiline"), ('s', ""), ('x', "")];
    let flags: String = flags.iter().filter(|flag| is_on(flag)).map(|(flag, _)| flag).collect();
    let pattern = translate_pattern(pattern, flags.contains('m'));
    Regex::new(&format!("{before}(?{flags}:{pattern}){after}"))
        .map_err(|_| call.refuse("has an invalid regular expression"))
}

/// Rewrites what has another meaning in Rust.
fn translate_pattern(pattern: &str, is_multiline: bool) -> String {
    let mut out = String::new();
    // The position in `out` of the first member of the open class.
    let mut class: Option<usize> = None;
    let mut chars = pattern.chars();
    while let Some(c) = chars.next() {
        match (c, class) {
            ('\\', _) => match chars.next() {
                Some('Z') => out.push_str(r"\z"),
                Some(c @ ('<' | '>')) => out.push(c),
                other => out.extend(['\\'].into_iter().chain(other)),
            },
            ('$', None) if !is_multiline => out.push_str(r"(?=\n?\z)"),
            ('{', None) if chars.as_str().starts_with(',') => out.push_str("{0"),
            ('[', None) => {
                out.push('[');
                class = Some(out.len() + usize::from(chars.as_str().starts_with('^')));
            }
            (']', Some(first)) if out.len() > first => {
                out.push(']');
                class = None;
            }
            ('[' | ']' | '&' | '~', Some(_)) => out.extend(['\\', c]),
            _ => out.push(c),
        }
    }
    out
}

/// Up to `limit` matches. As in Python, an empty match may follow another match directly.
pub fn list_matches<'t>(
    call: &FilterCall,
    regex: &Regex,
    text: &'t str,
    limit: usize,
) -> Result<Vec<Captures<'t, str>>, Error> {
    let (mut matches, mut at) = (Vec::new(), 0);
    while at <= text.len() && matches.len() < limit {
        let found = regex.captures_from_pos(text, at).map_err(|_| call.refuse("needs too many steps"))?;
        let Some((whole, found)) = found.and_then(|found| Some((found.get(0)?.range(), found))) else { break };
        let next = text.get(whole.end..).and_then(|rest| rest.chars().next()).map_or(1, char::len_utf8);
        at = whole.end + if whole.is_empty() { next } else { 0 };
        matches.push(found);
    }
    Ok(matches)
}

/// The text of the group with this number or name; `None` if it took no part in the match.
fn read_group<'t>(
    call: &FilterCall,
    regex: &Regex,
    found: &Captures<'t, str>,
    group: &str,
) -> Result<Option<&'t str>, Error> {
    let number = group.parse().ok().or_else(|| regex.capture_names().position(|name| name == Some(group)));
    let number =
        number.filter(|number| *number < found.len()).ok_or_else(|| call.refuse("refers to an unknown group"))?;
    Ok(found.get(number).map(|group| group.as_str()))
}

/// Splits the group of `1…` or `g<name>…`, which follows a backslash, from the rest.
fn split_reference(text: &str) -> Option<(&str, &str)> {
    let digits = text.bytes().take(2).take_while(u8::is_ascii_digit).count();
    match text.strip_prefix("g<") {
        Some(rest) => rest.split_once('>'),
        None => (digits > 0 && !text.starts_with('0')).then(|| text.split_at(digits)),
    }
}

fn write_replacement(
    out: &mut String,
    call: &FilterCall,
    regex: &Regex,
    found: &Captures<'_, str>,
) -> Result<(), Error> {
    let mut rest = call.text("replacement", "")?;
    while let Some((before, after)) = rest.split_once('\\') {
        out.push_str(before);
        if let Some((group, after)) = split_reference(after) {
            out.extend(read_group(call, regex, found, group)?);
            rest = after;
            continue;
        }
        let mut chars = after.chars();
        match chars.next() {
            Some('\\') => out.push('\\'),
            Some('n') => out.push('\n'),
            Some('r') => out.push('\r'),
            Some('t') => out.push('\t'),
            Some(c) if !c.is_ascii_alphanumeric() => out.extend(['\\', c]),
            _ => return Err(call.refuse("has an unknown escape in its replacement")),
        }
        rest = chars.as_str();
    }
    out.push_str(rest);
    Ok(())
}

fn replace_matches(state: &mut State, call: &FilterCall) -> FilterResult {
    let (regex, text) = (compile_pattern(call, "pattern", ["", ""])?, call.input_text()?);
    let matches =
        list_matches(call, &regex, &text, call.count("count")?.filter(|count| *count > 0).unwrap_or(usize::MAX))?;
    if call.count("mandatory_count")?.is_some_and(|count| count > 0 && count != matches.len()) {
        return Err(call.refuse("does not match `mandatory_count` times"));
    }
    let (mut out, mut done) = (String::new(), 0);
    for (whole, found) in matches.iter().filter_map(|found| Some((found.get(0)?, found))) {
        let before = out.len();
        out.extend(text.get(done..whole.start()));
        write_replacement(&mut out, call, &regex, found)?;
        state.consume_fuel((out.len() - before) as u64)?;
        done = whole.end();
    }
    out.extend(text.get(done..));
    Ok(out.into())
}

fn search_text(_: &mut State, call: &FilterCall) -> FilterResult {
    let (regex, text) = (compile_pattern(call, "regex", ["", ""])?, call.input_text()?);
    let Some(found) = list_matches(call, &regex, &text, 1)?.pop() else { return Ok(Value::from(())) };
    let read = |group: &str| read_group(call, &regex, &found, group).map(Value::from);
    if call.rest.is_empty() {
        return read("0");
    }
    let groups = call.rest.iter().map(|reference| {
        let group = reference.as_str().and_then(|text| split_reference(text.strip_prefix('\\')?));
        read(group.ok_or_else(|| call.refuse(r"needs groups such as `'\\1'`"))?.0)
    });
    Ok(groups.collect::<Result<Vec<_>, _>>()?.into())
}

fn find_all(_: &mut State, call: &FilterCall) -> FilterResult {
    let (regex, text) = (compile_pattern(call, "regex", ["", ""])?, call.input_text()?);
    let convert = |found: &Captures<'_, str>| {
        let group = |number: usize| Value::from(found.get(number).map_or("", |group| group.as_str()));
        if found.len() > 2 { to_tuple((1..found.len()).map(group).collect()) } else { group(found.len() - 1) }
    };
    Ok(list_matches(call, &regex, &text, usize::MAX)?.iter().map(convert).collect::<Vec<_>>().into())
}
