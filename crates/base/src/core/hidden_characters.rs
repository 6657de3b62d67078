//! Invisible characters that control a terminal or change the reading order, and how each output format writes them. Text
//! of nodes, files and servers can contain them.

use super::PlainValue;

/// True for DEL, control characters above U+007F, marks of the writing direction, line separators, the byte order mark,
/// U+FFFE and U+FFFF. Control characters below U+0020 are not included, since every output format has its own way to
/// write line ends.
pub fn is_hidden(c: char) -> bool {
    matches!(c,
        '\u{7f}'..='\u{9f}'
        | '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}'
        | '\u{2028}' | '\u{2029}'
        | '\u{feff}' | '\u{fffe}' | '\u{ffff}')
}

/// The names of invisible characters.
pub fn get_invisible_name(c: char) -> Option<&'static str> {
    Some(match c {
        '\u{a0}' => "no-break space",
        '\u{202f}' => "narrow no-break space",
        '\u{2000}'..='\u{200a}' | '\u{205f}' | '\u{3000}' => "wide or narrow space",
        '\u{200b}' => "zero-width space",
        '\u{200c}' | '\u{200d}' => "zero-width joiner",
        '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => "text direction mark",
        '\u{2028}' | '\u{2029}' | '\u{85}' => "line separator",
        '\u{2060}' => "word joiner",
        '\u{ad}' => "soft hyphen",
        '\u{feff}' => "byte-order mark",
        _ => return None,
    })
}

/// Names the first invisible character of a line, such as `no-break space (U+00A0)`.
pub fn name_invisible_character(line: &str) -> Option<String> {
    line.chars().find_map(|c| Some(format!("{} (U+{:04X})", get_invisible_name(c)?, u32::from(c))))
}

fn has_hidden(text: &str) -> bool {
    // Most output is plain ASCII, which can be checked many bytes at a time.
    if text.is_ascii() { text.contains('\u{7f}') } else { text.contains(is_hidden) }
}

/// Replaces each hidden character by the result of `write` for its code.
pub fn replace_hidden(text: &str, write: impl Fn(u32) -> String) -> String {
    if !has_hidden(text) {
        return text.to_owned();
    }
    let mut out = String::with_capacity(text.len());
    let mut rest = text;
    while let Some((at, c)) = rest.char_indices().find(|(_, c)| is_hidden(*c)) {
        let (before, behind) = rest.split_at(at);
        out.push_str(before);
        out.push_str(&write(u32::from(c)));
        rest = behind.get(c.len_utf8()..).unwrap_or_default();
    }
    out.push_str(rest);
    out
}

/// The same JSON without hidden characters. They can only be in strings, where `\u202e` is the same character.
pub fn escape_json(json: &str) -> String {
    replace_hidden(json, |code| format!("\\u{code:04x}"))
}

/// Indented JSON for output.
pub fn write_json(value: &PlainValue) -> String {
    escape_json(&value.to_json())
}

/// JSON on one line for output.
pub fn write_json_line(value: &PlainValue) -> String {
    escape_json(&value.to_json_line())
}

/// YAML for output. Texts with hidden characters get double quotes, because only those allow `\u202e`.
pub fn write_yaml(value: &PlainValue) -> String {
    let yaml = value.to_yaml();
    if !has_hidden(&yaml) {
        return yaml;
    }
    // Each such text is first written as a unique word, which is then replaced.
    let word = (0_u64..).map(|n| format!("hidden-text-{n}-")).find(|word| !yaml.contains(word)).unwrap_or_default();
    let mut quoted = Vec::new();
    let marked = mark_texts(value, &mut |text| {
        quoted.push(quote_text(text));
        format!("{word}{}-", quoted.len() - 1)
    });
    let yaml = marked.to_yaml();
    let mut parts = yaml.split(word.as_str());
    let mut out = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (number, rest) = part.split_once('-').unwrap_or_default();
        out.push_str(number.parse().ok().and_then(|i: usize| quoted.get(i)).map_or("", String::as_str));
        out.push_str(rest);
    }
    out
}

/// Replaces each text with hidden characters by the result of `mark`.
fn mark_texts(value: &PlainValue, mark: &mut dyn FnMut(&str) -> String) -> PlainValue {
    match value {
        PlainValue::Str(text) if text.contains(is_hidden) => PlainValue::Str(mark(text)),
        PlainValue::List(items) => PlainValue::List(items.iter().map(|item| mark_texts(item, mark)).collect()),
        PlainValue::Map(map) => {
            let entries = map.iter().map(|(key, value)| {
                let key = if key.contains(is_hidden) { mark(key) } else { key.clone() };
                (key, mark_texts(value, mark))
            });
            PlainValue::Map(entries.collect())
        }
        other => other.clone(),
    }
}

/// A quoted string that is valid in both JSON and YAML.
fn quote_text(text: &str) -> String {
    let mut out = vec![b'"'];
    text.chars().for_each(|c| write_quoted_char(c, &mut out));
    out.push(b'"');
    String::from_utf8(out).unwrap_or_default()
}

/// Writes a character for a quoted string of JSON or YAML.
pub fn write_quoted_char(c: char, out: &mut Vec<u8>) {
    let code = u32::from(c);
    if code < 0x20 || is_hidden(c) || matches!(c, '"' | '\\') {
        out.extend_from_slice(b"\\u");
        let digits = [12, 8, 4, 0].map(|shift| char::from_digit(code >> shift & 0xf, 16).unwrap_or('0'));
        digits.iter().for_each(|digit| out.push(*digit as u8));
    } else {
        out.extend_from_slice(c.encode_utf8(&mut [0; 4]).as_bytes());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn delete_is_escaped_in_a_text_of_ascii() {
        assert_eq!(escape_json("\"a\u{7f}\""), r#""a\u007f""#);
    }

    /// All characters that could mislead a terminal or a reader.
    fn all_hidden() -> String {
        ('\u{7f}'..='\u{ffff}').filter(|c| is_hidden(*c)).collect()
    }

    #[test]
    fn json_and_yaml_hold_the_same_value_and_no_hidden_character() {
        let hidden = all_hidden();
        assert!(hidden.contains('\u{202e}') && hidden.contains('\u{9b}') && !hidden.contains('é'));
        let texts = [
            hidden.clone(),
            format!("first line\nsecond: {hidden} # no comment\n"),
            "\\u202e and hidden-text-0-0-".to_owned(),
            "\u{202e}yes".to_owned(),
            "plain".to_owned(),
            "\u{9b}".repeat(3000),
        ];
        let mut value = PlainValue::from_iter([
            (format!("key {hidden}"), PlainValue::from("x")),
            ("list".to_owned(), texts.iter().map(PlainValue::from).collect()),
        ]);
        value.set("nested", PlainValue::from_iter([("a", value.clone())]));
        for (text, read) in [
            (write_json(&value), PlainValue::from_json as fn(&str) -> _),
            (write_json_line(&value), PlainValue::from_json),
            (write_yaml(&value), PlainValue::from_yaml),
        ] {
            assert!(!text.contains(is_hidden), "{text}");
            assert_eq!(read(&text).unwrap_or_else(|e| panic!("{e}\n{text}")), value, "{text}");
        }
    }

    #[test]
    fn what_holds_no_hidden_character_is_written_as_before() {
        let value = PlainValue::from_iter([("a", PlainValue::from("ключ 😀\nnext\n")), ("b", PlainValue::Null)]);
        assert_eq!(write_yaml(&value), value.to_yaml());
        assert_eq!(write_json(&value), value.to_json());
    }
}
