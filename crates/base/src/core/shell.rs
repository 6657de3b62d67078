//! Quoting for POSIX sh.

/// Quotes `word` so that any POSIX shell reads it as one word. Plain words are not changed.
pub fn quote(word: &str) -> String {
    let is_plain =
        |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'@' | b'%' | b'=' | b':' | b'+'..=b'/');
    if !word.is_empty() && word.bytes().all(is_plain) {
        return word.to_owned();
    }

    let mut quoted = String::with_capacity(word.len() + 2);
    for part in word.split('\'') {
        quoted.push_str(if quoted.is_empty() { "'" } else { r"'\''" });
        quoted.push_str(part);
    }
    quoted + "'"
}

/// Returns a quoted format from which `printf` makes these bytes. It contains only ASCII, and no NUL.
pub fn quote_for_printf(bytes: &[u8]) -> String {
    let mut format = String::with_capacity(bytes.len() + 2);
    format.push('\'');
    for &byte in bytes {
        match byte {
            b'%' => format.push_str("%%"),
            b'\n' | b'\t' | b' '..=b'~' if !matches!(byte, b'\'' | b'\\') => format.push(char::from(byte)),
            _ => {
                format.push('\\');
                format.extend([byte >> 6, byte >> 3 & 7, byte & 7].map(|digit| char::from(b'0' + digit)));
            }
        }
    }
    format.push('\'');
    format
}

/// Quotes each word and joins them with spaces.
pub fn join<'a>(words: impl IntoIterator<Item = &'a str>) -> String {
    words.into_iter().map(quote).collect::<Vec<_>>().join(" ")
}

/// Splits a command as a shell does: at spaces, except in quotes and after backslashes. `None` if a quote is not
/// closed.
///
/// `shell_words` takes `#` for the start of a comment. Ansible and Terraform do not, so arguments would get lost.
pub fn split(command: &str) -> Option<Vec<String>> {
    split_with_escapes(command, |c| matches!(c, '"' | '\\' | '$' | '`'))
}

/// The same for a program with its own rule for which characters a backslash escapes within double quotes.
pub fn split_with_escapes(command: &str, is_escapable: fn(char) -> bool) -> Option<Vec<String>> {
    let mut words = Vec::new();
    let mut word: Option<String> = None;
    let mut chars = command.chars();
    let mut quote = None;
    while let Some(c) = chars.next() {
        match (quote, c) {
            (Some(open), c) if c == open => quote = None,
            (Some('"'), '\\') => {
                let next = chars.next()?;
                let word = word.get_or_insert_default();
                if !is_escapable(next) {
                    word.push('\\');
                }
                word.push(next);
            }
            (Some(_), c) => word.get_or_insert_default().push(c),
            (None, '\'' | '"') => {
                quote = Some(c);
                word.get_or_insert_default();
            }
            (None, '\\') => word.get_or_insert_default().push(chars.next()?),
            (None, c) if c.is_whitespace() => words.extend(word.take()),
            (None, c) => word.get_or_insert_default().push(c),
        }
    }
    words.extend(word);
    quote.is_none().then_some(words)
}

/// cron ends a command at a `%` that is not escaped, which would shorten `date +%F`.
pub fn escape_for_cron(command: &str) -> String {
    let mut out = String::with_capacity(command.len());
    let mut escaped = false;
    for c in command.chars() {
        if c == '%' && !escaped {
            out.push('\\');
        }
        escaped = c == '\\' && !escaped;
        out.push(c);
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quote_is_closed_and_opened_again() {
        assert_eq!(quote("it's"), r"'it'\''s'");
        assert_eq!(quote(""), "''");
        assert_eq!(join(["chmod", "0644", "/a b"]), "chmod 0644 '/a b'");
    }

    #[test]
    fn a_command_is_split_as_a_shell_does() {
        for (command, want) in [
            ("vi", &["vi"][..]),
            ("  code  --wait ", &["code", "--wait"]),
            (
                r#"'/opt/my editor/ed' -c "set \"x\"" a\ b '' "\n""#,
                &["/opt/my editor/ed", "-c", r#"set "x""#, "a b", "", r"\n"],
            ),
            ("echo #1 b", &["echo", "#1", "b"]),
            ("", &[]),
        ] {
            assert_eq!(
                split(command).as_deref(),
                Some(want.iter().map(|w| (*w).to_owned()).collect::<Vec<_>>().as_slice())
            );
        }
        for open in ["'x", "\"x", "x\\"] {
            assert_eq!(split(open), None);
        }
    }
}
