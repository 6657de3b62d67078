//! Ansible's filters for texts, paths and times.

use super::filter_call::{FilterCall, FilterDefinition, FilterResult, to_tuple};
use crate::template::python_methods::call_method;
use minijinja::value::Value;
use minijinja::{Error, State};
use std::fmt::Write;

pub const FILTERS: &[FilterDefinition] = &[
    ("comment", "style * decoration newline beginning end prefix prefix_count postfix postfix_count", write_comment),
    ("quote", "", |_, call| {
        let text = if call.input.is_none() { String::new() } else { call.input_text()? };
        Ok(crate::core::shell::quote(&text).replace(r"'\''", r#"'"'"'"#).into())
    }),
    ("split", "sep maxsplit", |state, call| {
        let args = ["sep", "maxsplit"].map(|name| Value::from(call.get(name).cloned()));
        call_method(state, &call.input_string()?.into(), "split", &args)
    }),
    ("basename", "", |_, call| Ok(split_path(call.input_string()?).1.into())),
    ("dirname", "", |_, call| {
        let folder = split_path(call.input_string()?).0;
        Ok(Some(folder.trim_end_matches('/')).filter(|short| !short.is_empty()).unwrap_or(folder).into())
    }),
    ("splitext", "", |_, call| {
        let path = call.input_string()?;
        let name = split_path(path).1.trim_start_matches('.');
        let (stem, ending) = path.split_at(path.len() - name.rfind('.').map_or(0, |dot| name.len() - dot));
        Ok(to_tuple(vec![stem.into(), ending.into()]))
    }),
    ("path_join", "", join_paths),
    ("normpath", "", |_, call| Ok(normalize_path(call.input_string()?).into())),
    ("pprint", "", |_, call| Err(call.refuse("has another layout in Ansible: use `to_nice_json`"))),
    ("urlsplit", "query", split_url),
    ("strftime", "second utc", format_time),
];

/// The most lines before and after the text of a comment.
const MOST_LINES: usize = 1000;

fn write_comment(_: &mut State, call: &FilterCall) -> FilterResult {
    let (beginning, decoration, end) = match call.text("style", "plain")? {
        "plain" => ("", "# ", ""),
        "erlang" => ("", "% ", ""),
        "c" => ("", "// ", ""),
        "cblock" => ("/*", " * ", " */"),
        "xml" => ("<!--", " - ", "-->"),
        _ => return Err(call.refuse("has only the styles `plain`, `erlang`, `c`, `cblock` and `xml`")),
    };
    let (decoration, newline) = (call.text("decoration", decoration)?, call.text("newline", "\n")?);
    let bare = decoration.trim_end();
    let repeat = |line, count: &str| Ok::<_, Error>(vec![line; call.count(count)?.unwrap_or(1).min(MOST_LINES)]);
    let body = format!("{decoration}{}", call.input_string()?.replace(newline, &format!("{newline}{decoration}")));
    let body = body.replace(&format!("{decoration}{newline}"), &format!("{bare}{newline}"));
    let mut lines = Vec::from_iter(Some(call.text("beginning", beginning)?).filter(|line| !line.is_empty()));
    match call.text("prefix", bare)? {
        "" => {}
        prefix => lines.extend(repeat(if prefix == newline { "" } else { prefix }, "prefix_count")?),
    }
    lines.push(&body);
    lines.extend(repeat(call.text("postfix", bare)?, "postfix_count")?);
    lines.extend(Some(call.text("end", end)?).filter(|line| !line.is_empty()));
    Ok(lines.join(newline).into())
}

/// The part up to the last slash, and the name after it.
fn split_path(path: &str) -> (&str, &str) {
    path.split_at(path.rfind('/').map_or(0, |slash| slash + 1))
}

fn join_paths(_: &mut State, call: &FilterCall) -> FilterResult {
    if call.input.as_str().is_some() {
        return Ok(call.input.clone());
    }
    let mut path = String::new();
    for part in call.list_items(&call.input)? {
        let part = part.as_str().ok_or_else(|| call.refuse("needs strings"))?;
        if part.starts_with('/') {
            path.clear();
        } else if !path.is_empty() && !path.ends_with('/') {
            path.push('/');
        }
        path.push_str(part);
    }
    Ok(path.into())
}

fn normalize_path(path: &str) -> String {
    // POSIX keeps exactly two slashes at the start.
    let root = match path.len() - path.trim_start_matches('/').len() {
        0 => "",
        2 => "//",
        _ => "/",
    };
    let mut parts = Vec::new();
    for part in path.split('/').filter(|part| !["", "."].contains(part)) {
        match (part, parts.last()) {
            ("..", Some(last)) if *last != ".." => _ = parts.pop(),
            ("..", None) if !root.is_empty() => {}
            _ => parts.push(part),
        }
    }
    if root.is_empty() && parts.is_empty() { ".".to_owned() } else { format!("{root}{}", parts.join("/")) }
}

/// One part of an address with a scheme and a host. Like Python's `urlsplit`, and unlike a parser of URIs, it takes any
/// characters and leaves them as they are.
fn split_url(_: &mut State, call: &FilterCall) -> FilterResult {
    let url = call.input_string()?;
    let (url, fragment) = url.split_once('#').unwrap_or((url, ""));
    let (url, query) = url.split_once('?').unwrap_or((url, ""));
    let (scheme, rest) = url.split_once("://").ok_or_else(|| call.refuse("needs an address with `://`"))?;
    let (netloc, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    let (login, server) = netloc.rsplit_once('@').map_or((None, netloc), |(login, server)| (Some(login), server));
    let (host, port) = server.rsplit_once(':').filter(|(_, port)| !port.contains(']')).unwrap_or((server, ""));
    Ok(match call.text("query", "")? {
        "scheme" => scheme.to_lowercase().into(),
        "netloc" => netloc.into(),
        "hostname" => Some(host.trim_matches(['[', ']']).to_lowercase()).filter(|host| !host.is_empty()).into(),
        "port" => port.parse::<u16>().ok().into(),
        "username" => login.and_then(|login| login.split(':').next()).into(),
        "password" => login.and_then(|login| Some(login.split_once(':')?.1)).into(),
        "path" => path.into(),
        "query" => query.into(),
        "fragment" => fragment.into(),
        _ => return Err(call.refuse("needs the name of a part, such as `'hostname'`")),
    })
}

fn format_time(_: &mut State, call: &FilterCall) -> FilterResult {
    let Some(second) = call.get("second").filter(|_| call.flag("utc", false)) else {
        return Err(super::refuse_impure("`strftime` without a second and `utc=true`", "a clock or a time zone"));
    };
    let time =
        second.to_string().parse::<f64>().ok().and_then(|x| chrono::DateTime::from_timestamp(x.floor() as i64, 0));
    let time = time.ok_or_else(|| call.refuse("needs a number as `second`"))?;
    let (format, mut text) = (call.input_string()?, String::new());
    // The C library has other results for these.
    if ["%Z", "%f", "%+", "%v", "%s"].iter().any(|field| format.contains(field))
        || write!(text, "{}", time.format(format)).is_err()
    {
        return Err(call.refuse("does not know a field of the format"));
    }
    Ok(text.into())
}
