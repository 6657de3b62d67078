//! Writes a plain value as YAML. The library tests each text against all rules of YAML, which takes half of the time of a long
//! output. So the layout and ordinary words are written here, with the same result, and only the other texts go to the library.

use super::PlainValue;
use std::fmt::Write;

/// The library folds longer texts.
const LONGEST_WORDS: usize = 80;

/// YAML 1.1 or 1.2 reads these as something else than text, in any letter case.
const RESERVED_WORDS: [&str; 11] = ["y", "n", "no", "on", "off", "yes", "nan", "inf", "null", "true", "false"];

pub(super) fn write_document(value: &PlainValue) -> String {
    let mut text = String::new();
    write_value(value, 0, &mut text);
    text
}

/// Continues the last line of `out`, which has `indent` characters.
fn write_value(value: &PlainValue, indent: usize, out: &mut String) {
    match value {
        PlainValue::Map(map) if !map.is_empty() => {
            for (number, (key, member)) in map.iter().enumerate() {
                write_spaces(if number == 0 { 0 } else { indent }, out);
                write_member(key, member, indent, out);
            }
        }
        PlainValue::List(items) if !items.is_empty() => {
            for (number, item) in items.iter().enumerate() {
                write_spaces(if number == 0 { 0 } else { indent }, out);
                write_item(item, indent, out);
            }
        }
        PlainValue::Str(text) if is_ordinary(text) || is_host_and_port(text) => out.extend([text, "\n"]),
        PlainValue::Str(text) if is_ipv4_like(text) => out.extend(["\"", text, "\"\n"]),
        PlainValue::Int(number) => drop(writeln!(out, "{number}")),
        PlainValue::Bool(is_true) => out.push_str(if *is_true { "true\n" } else { "false\n" }),
        _ => write_with_library(value, 0, out),
    }
}

fn write_member(key: &str, value: &PlainValue, indent: usize, out: &mut String) {
    if !is_ordinary(key) || may_take_lines(value) {
        return write_with_library(&PlainValue::from_iter([(key, value.clone())]), indent, out);
    }
    out.push_str(key);

    if !has_members(value) {
        out.push_str(": ");
        return write_value(value, indent, out);
    }

    // The dashes of a list stand below its key.
    let indent = if value.as_list().is_some() { indent } else { indent + 2 };
    out.push_str(":\n");
    write_spaces(indent, out);
    write_value(value, indent, out);
}

fn write_item(item: &PlainValue, indent: usize, out: &mut String) {
    if may_take_lines(item) {
        return write_with_library(&PlainValue::from(vec![item.clone()]), indent, out);
    }
    out.push_str("- ");
    write_value(item, indent + 2, out);
}

fn write_with_library(value: &PlainValue, indent: usize, out: &mut String) {
    for (number, line) in serde_saphyr::to_string(value).unwrap_or_default().split_inclusive('\n').enumerate() {
        write_spaces(if number == 0 || line == "\n" { 0 } else { indent }, out);
        out.push_str(line);
    }
}

fn may_take_lines(value: &PlainValue) -> bool {
    value.as_str().is_some_and(|text| text.len() > LONGEST_WORDS || text.as_bytes().contains(&b'\n'))
}

fn write_spaces(count: usize, out: &mut String) {
    (0..count / 2).for_each(|_| out.push_str("  "));
}

fn has_members(value: &PlainValue) -> bool {
    value.as_map().is_some_and(|map| !map.is_empty()) || value.as_list().is_some_and(|items| !items.is_empty())
}

/// True for a text that surely needs no quotes.
fn is_ordinary(text: &str) -> bool {
    let bytes = text.as_bytes();
    let is_harmless = |byte: &u8| matches!(byte, b'a'..=b'z' | b'A'..=b'Z' | b'-'..=b'9' | b'_' | b' ' | b'@' | b'+');

    matches!(bytes.first(), Some(b'a'..=b'z' | b'A'..=b'Z' | b'/'))
        && bytes.last() != Some(&b' ')
        && bytes.len() <= LONGEST_WORDS
        && bytes.iter().all(is_harmless)
        && (bytes.len() > 5 || !RESERVED_WORDS.iter().any(|word| text.eq_ignore_ascii_case(word)))
}

fn is_host_and_port(text: &str) -> bool {
    let host = text.trim_end_matches(|c: char| c.is_ascii_digit());
    host.len() < text.len() && text.len() <= LONGEST_WORDS && host.strip_suffix(':').is_some_and(is_ordinary)
}

/// YAML 1.1 reads any digits and dots as a number.
fn is_ipv4_like(text: &str) -> bool {
    text.len() <= LONGEST_WORDS
        && text.starts_with(|c: char| c.is_ascii_digit())
        && text.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.')
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn any_text() -> impl Strategy<Value = String> {
        prop_oneof![
            4 => "[a-zA-Z/][-a-z0-9_./ @+]{0,6}",
            2 => "(?i-u)y|n|yes|no|on|off|true|false|null|nan|inf|none",
            2 => "[-0-9.:ex_ #'\"\\\\~=<a\n\t\u{85}ä]{0,5}",
            1 => "a[ab ]{76,82}",
            1 => "[0-9.]{1,9}|[a. ]{1,3}:[0-9]{0,3}",
            1 => "[a \n]{0,6}|([a-z]{1,9} ){15,30}[a\n]",
        ]
    }

    fn any_value() -> impl Strategy<Value = PlainValue> {
        let scalar = prop_oneof![
            1 => Just(PlainValue::Null),
            1 => any::<bool>().prop_map(PlainValue::Bool),
            1 => any::<i64>().prop_map(PlainValue::Int),
            1 => any::<f64>().prop_map(PlainValue::Float),
            5 => any_text().prop_map(PlainValue::Str),
        ];
        scalar.prop_recursive(5, 24, 3, |inner| {
            let key = prop_oneof![9 => "k[a-z]", 1 => any_text()];
            prop_oneof![
                prop::collection::vec(inner.clone(), 0..4).prop_map(PlainValue::from),
                prop::collection::vec((key, inner), 0..4).prop_map(PlainValue::from_iter),
            ]
        })
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(3000))]

        #[test]
        fn the_text_is_that_of_the_library(value in any_value()) {
            prop_assert_eq!(write_document(&value), serde_saphyr::to_string(&value).expect("YAML"));
        }
    }
}
