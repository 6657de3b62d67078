//! The escapes with which programs print a text that is not plain ASCII, in messages and traces.

/// Returns the text as bash, coreutils, git and Python print it, without the quotes around it.
pub fn list_escaped_forms(text: &str) -> Vec<String> {
    let mut forms = Vec::new();
    // A locale with UTF-8 escapes only control characters.
    for is_escaped in [|c: char| c.is_control(), |c: char| c.is_control() || !c.is_ascii()] {
        for quote in ['\'', '"'] {
            let styles = [write_octal, write_code_point, write_hex_bytes];
            forms.extend(styles.map(|write| write_string(text, quote, is_escaped, write)));
        }
        forms.push(write_string(text, '\'', is_escaped, |c| if c == '\x1b' { r"\E".into() } else { write_octal(c) }));
        forms.push(write_file_name(text, is_escaped));
    }
    forms
}

/// Returns the text as `repr` of module code writes it, without the quotes around it.
pub fn write_starlark(text: &str) -> String {
    let is_escaped = |c: char| c.is_control() || (!c.is_ascii() && (c <= '\u{ff}' || !c.is_alphanumeric()));
    write_string(text, '"', is_escaped, write_code_point)
}

fn write_string(text: &str, quote: char, is_escaped: fn(char) -> bool, write: fn(char) -> String) -> String {
    let escape = |c: char| match c {
        '\n' | '\r' | '\t' => c.escape_default().to_string(),
        c if c == quote || c == '\\' => format!("\\{c}"),
        c if is_escaped(c) => write(c),
        c => c.to_string(),
    };
    text.chars().map(escape).collect()
}

/// A word for a shell, as coreutils names a file: `a'$'\t''b`.
fn write_file_name(text: &str, is_escaped: fn(char) -> bool) -> String {
    let mut out = String::new();
    let mut before = None;
    for c in text.chars() {
        match (before.replace(is_escaped(c)), is_escaped(c)) {
            (Some(false), true) => out.push_str("'$'"),
            (Some(true), false) if c != '\'' => out.push_str("''"),
            _ => {}
        }
        match c {
            '\'' => out.push_str(r"'\''"),
            c if is_escaped(c) => out.push_str(&write_octal(c)),
            c => out.push(c),
        }
    }
    out
}

/// The escape of C: a letter, or else the bytes in octal.
fn write_octal(c: char) -> String {
    match "\x07\x08\t\n\x0b\x0c\r".chars().zip("abtnvfr".chars()).find(|(control, _)| *control == c) {
        Some((_, letter)) => format!("\\{letter}"),
        None => c.to_string().bytes().map(|byte| format!("\\{byte:03o}")).collect(),
    }
}

fn write_hex_bytes(c: char) -> String {
    c.to_string().bytes().map(|byte| format!("\\x{byte:02x}")).collect()
}

fn write_code_point(c: char) -> String {
    match u32::from(c) {
        code @ ..0x100 => format!("\\x{code:02x}"),
        code @ 0x100..0x1_0000 => format!("\\u{code:04x}"),
        code => format!("\\U{code:08x}"),
    }
}
