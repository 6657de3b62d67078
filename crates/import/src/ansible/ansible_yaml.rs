//! Reads Ansible's YAML files. suil's own reader refuses much of what they may contain: null, unknown tags, lists.

use super::ansible_value::{AnsibleValue, AnsibleValueKind, TOO_LARGE};
use granit_parser::{Event, Parser, ScalarStyle, Span, StrInput};
use std::collections::HashMap;
use suil_base::core::PlainValue;
use suil_base::core::hidden_characters::name_invisible_character;
use suil_base::data::{ResolvedScalar, YamlScalar, scalar_resolution::resolve_scalar};

/// The deepest nesting, and the largest number of values with aliases expanded.
const MAX_DEPTH: usize = 64;
const MAX_VALUES: usize = 200_000;

const SEVERAL_MERGES: &str = "it has several `<<`, and all are merged; some versions of PyYAML only read the last one";

/// Parses the first document; `None` if it is empty.
///
/// # Errors
/// Why the text is not valid, with its line.
pub fn parse_yaml(text: &str) -> Result<Option<AnsibleValue>, (usize, String)> {
    parse_first_document(text).map_err(|(line, words)| {
        // The parser often fails only on the next line.
        let near = (1..).zip(text.lines()).skip(line.saturating_sub(2)).take(2);
        let named = near.filter_map(|(line, text)| Some((line, name_invisible_character(text)?))).next();
        named.map_or((line, words), |(line, name)| (line, format!("unexpected {name}: type the line again")))
    })
}

fn parse_first_document(text: &str) -> Result<Option<AnsibleValue>, (usize, String)> {
    let mut options = granit_parser::Options::default();
    options.set_emit_comments(false);
    options.flow_nesting_limit = MAX_DEPTH;
    options.block_nesting_limit = MAX_DEPTH;
    let parser = Parser::new_from_str_with_options(text, options);
    let is_json = serde_json::from_str::<serde::de::IgnoredAny>(text).is_ok();
    let mut reader = AnsibleYamlReader { parser, anchors: HashMap::new(), values: 0, is_json };
    loop {
        let (event, span) = reader.next_event()?;
        match event {
            Event::StreamStart { .. } | Event::DocumentStart { .. } => {}
            Event::StreamEnd { .. } | Event::DocumentEnd { .. } => return Ok(None),
            event => return reader.value(event, &span).map(Some),
        }
    }
}

/// The line of each comment in a valid text, and the number of characters before its `#`.
pub fn find_comments(text: &str) -> Vec<(usize, usize)> {
    let mut options = granit_parser::Options::default();
    options.max_buffered_comment_events = usize::MAX;
    let events = Parser::new_from_str_with_options(text, options).map_while(Result::ok);
    let comments = events.filter(|(event, _)| matches!(event, Event::Comment { .. }));
    comments.map(|(_, span)| (span.start.line(), span.start.col())).collect()
}

struct AnsibleYamlReader<'a> {
    parser: Parser<'a, StrInput<'a>>,
    /// The values of anchors, each with its size.
    anchors: HashMap<usize, (AnsibleValue, usize)>,
    values: usize,
    /// Ansible tries JSON first, in which `1e3` is a number.
    is_json: bool,
}

impl<'a> AnsibleYamlReader<'a> {
    fn next_event(&mut self) -> Result<(Event<'a>, Span), (usize, String)> {
        match self.parser.next_event() {
            Some(Ok(event)) => Ok(event),
            Some(Err(error)) => Err((error.marker().line(), error.info())),
            None => Ok((Event::stream_end(), Span::default())),
        }
    }

    fn value(&mut self, event: Event<'a>, span: &Span) -> Result<AnsibleValue, (usize, String)> {
        let line = span.start.line();
        let before = self.values;
        self.count(1, line)?;
        let is_unsafe = match &event {
            Event::Scalar { tag, .. } | Event::SequenceStart { tag, .. } | Event::MappingStart { tag, .. } => {
                tag.as_ref().is_some_and(|tag| tag.original() == "!unsafe")
            }
            _ => false,
        };
        let mut difference = None;
        let (kind, id) = match event {
            Event::Scalar { value: text, style, anchor_id: id, tag, .. } => {
                let tag = tag.map(|tag| tag.original()).unwrap_or_default();
                (read_scalar(&text, matches!(style, ScalarStyle::Plain { .. }), &tag, self.is_json), id)
            }
            Event::SequenceStart { anchor_id: id, .. } => {
                let mut items = Vec::new();
                loop {
                    let (event, span) = self.next_event()?;
                    match event {
                        Event::SequenceEnd { .. } | Event::StreamEnd { .. } => break,
                        event => items.push(self.value(event, &span)?),
                    }
                }
                (AnsibleValueKind::List(items), id)
            }
            Event::MappingStart { anchor_id: id, .. } => {
                let mapping = self.read_mapping(line)?;
                difference = mapping.difference;
                (mapping.kind, id)
            }
            Event::Alias { anchor_id: id, .. } => {
                let Some((value, size)) = self.anchors.get(&id).cloned() else {
                    return Err((line, "an alias has no anchor".to_owned()));
                };
                self.count(size, line)?;
                return Ok(value);
            }
            _ => return Err((line, "a value is missing".to_owned())),
        };
        let mut value = AnsibleValue { difference, ..AnsibleValue::new(kind, line) };
        // `ansible-inventory --list` writes the two tags so.
        match value.map() {
            Some([(key, text)]) if matches!(key.as_str(), "__ansible_vault" | "__ansible_unsafe") => {
                let text = text.to_text().unwrap_or_default();
                let is_vault = key == "__ansible_vault";
                value.kind = if is_vault { AnsibleValueKind::Vault(text) } else { AnsibleValueKind::Literal(text) };
            }
            _ if is_unsafe => mark_literal(&mut value),
            _ => {}
        }
        if id != 0 {
            self.anchors.insert(id, (value.clone(), self.values - before));
        }
        Ok(value)
    }

    fn count(&mut self, values: usize, line: usize) -> Result<(), (usize, String)> {
        self.values += values;
        if self.values > MAX_VALUES { Err((line, "the file has too many values".to_owned())) } else { Ok(()) }
    }

    /// As in PyYAML, the entries of `<<` come first. A later `<<` overrides an earlier one, but within its list, the
    /// first mapping overrides the others.
    fn read_mapping(&mut self, line: usize) -> Result<AnsibleValue, (usize, String)> {
        let (mut entries, mut merged, mut difference) = (Vec::new(), Vec::new(), None);
        loop {
            let (event, span) = self.next_event()?;
            if matches!(event, Event::MappingEnd { .. } | Event::StreamEnd { .. }) {
                break;
            }
            let written = if let Event::Scalar { value: text, .. } = &event { Some(text.to_string()) } else { None };
            let is_merge =
                matches!(&event, Event::Scalar { value: text, style: ScalarStyle::Plain { .. }, .. } if text == "<<");
            let key = self.value(event, &span)?;
            difference = difference.or(key.compare_as_key());
            let is_unsupported = matches!(key.kind, AnsibleValueKind::Unsupported(_));
            let (event, span) = self.next_event()?;
            let value = self.value(event, &span)?;
            let Some(name) = written.filter(|_| is_unsupported).or_else(|| key.to_text()) else {
                return Err((key.line, "a key is not text".to_owned()));
            };
            // The line of a block text is that of its first line, so the key's line says more.
            let value = AnsibleValue { line: key.line, ..if is_unsupported { key } else { value } };
            if is_merge { merged.push(value) } else { entries.push((name, value)) }
        }
        let mut inherited = Vec::new();
        for source in merged.iter().flat_map(|value| value.list().unwrap_or(std::slice::from_ref(value)).iter().rev()) {
            let map = source.map().ok_or_else(|| (source.line, "the value of `<<` is not a mapping".to_owned()))?;
            inherited.extend_from_slice(map);
            difference = difference.or(source.difference);
        }
        let difference = difference.or((merged.len() > 1).then_some(SEVERAL_MERGES));
        Ok(AnsibleValue { difference, ..AnsibleValue::from_entries(inherited.into_iter().chain(entries), line) })
    }
}

fn mark_literal(value: &mut AnsibleValue) {
    match &mut value.kind {
        AnsibleValueKind::Scalar(PlainValue::Str(text)) => value.kind = AnsibleValueKind::Literal(std::mem::take(text)),
        AnsibleValueKind::List(items) => items.iter_mut().for_each(mark_literal),
        AnsibleValueKind::Map(entries) => entries.iter_mut().for_each(|(_, entry)| mark_literal(entry)),
        _ => {}
    }
}

/// Follows PyYAML, also where suil's own files have other rules.
fn read_scalar(text: &str, plain: bool, tag: &str, is_json: bool) -> AnsibleValueKind {
    let is_text = match tag {
        "" => !plain,
        "!vault" | "!vault-encrypted" => return AnsibleValueKind::Vault(text.to_owned()),
        "!" | "!!str" | "!unsafe" => true,
        _ => return AnsibleValueKind::Unsupported("it has a tag of YAML: write the value without it"),
    };
    let resolved = match resolve_scalar(text) {
        _ if is_text => ResolvedScalar::Str,
        Ok(ResolvedScalar::Float(_)) if !is_json && !is_float_of_pyyaml(text) => ResolvedScalar::Str,
        Ok(ResolvedScalar::Float(number)) if !number.is_finite() => return TOO_LARGE,
        Ok(ResolvedScalar::Str) if is_base_sixty(text) => {
            return AnsibleValueKind::Unsupported("Ansible reads it as a number in base 60: quote it");
        }
        Ok(resolved) => resolved,
        Err(_) => return TOO_LARGE,
    };
    AnsibleValueKind::Scalar(YamlScalar { text: text.into(), plain, resolved }.to_plain_value())
}

/// False for `1e3`, `1.5e3` and `-.5`.
fn is_float_of_pyyaml(text: &str) -> bool {
    let has_signed_exponent = text.split_once(['e', 'E']).is_none_or(|(_, power)| power.starts_with(['-', '+']));
    let lacks_digit = ["-.", "+."].iter().any(|start| text.starts_with(start)) && !text.ends_with(['f', 'F']);
    text.contains('.') && has_signed_exponent && !lacks_digit
}

/// True for `22:22` and `0:30.5`.
fn is_base_sixty(text: &str) -> bool {
    let is_number = |part: &str| part.chars().all(|c| c.is_ascii_digit() || c == '_');
    let text = text.strip_prefix(['-', '+']).unwrap_or(text);
    let (whole, fraction) = text.split_once('.').map_or((text, None), |(whole, rest)| (whole, Some(rest)));
    whole.split_once(':').is_some_and(|(first, rest)| {
        first.starts_with(|c: char| c.is_ascii_digit() && (c != '0' || fraction.is_some()))
            && is_number(first)
            && fraction.is_none_or(is_number)
            && rest.split(':').all(|part| part.len() <= 2 && is_number(part) && part.parse().is_ok_and(|n: u8| n < 60))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(text: &str) -> String {
        match parse_yaml(text) {
            Ok(Some(value)) => value.describe(),
            Ok(None) => "nothing".to_owned(),
            Err((line, words)) => format!("{line}: {words}"),
        }
    }

    #[test]
    fn what_suil_refuses_in_its_own_files_is_read() {
        assert_eq!(shown("- {hosts: all, gather_facts: no}"), r#"[{"hosts":"all","gather_facts":false}]"#);
        assert_eq!(shown("a: &x {b: 1, c: 2}\nd:\n  <<: *x\n  c: 3"), r#"{"a":{"b":1,"c":2},"d":{"b":1,"c":3}}"#);
        assert_eq!(shown("a: 1\na: 2"), r#"{"a":2}"#);
        assert_eq!(shown("!vault 61x"), r#"Vault("61x")"#);
        assert_eq!(shown("!unsafe ['{{ a }}']"), r#"[Literal("{{ a }}")]"#);
        assert_eq!(shown("a:"), r#"{"a":null}"#);
        assert_eq!(shown("# nothing"), "nothing");
        assert_eq!(shown("---\n"), "null");
        assert!(shown("a: [1").starts_with('1'), "{}", shown("a: [1"));
    }

    /// The expected values are those of PyYAML 6.0.
    #[test]
    fn merged_and_repeated_keys_have_the_order_and_the_values_of_pyyaml() {
        for (mapping, wanted) in [
            ("{n: 0, <<: [*a, *b]}", r#"{"z":2,"y":1,"x":1,"n":0}"#),
            ("{<<: *a, <<: *b}", r#"{"x":1,"y":2,"z":2}"#),
            ("{'<<': *a}", r#"{"<<":{"x":1,"y":1}}"#),
            ("{p: 1, q: 2, p: 3}", r#"{"p":3,"q":2}"#),
        ] {
            let all = shown(&format!("[&a {{x: 1, y: 1}}, &b {{z: 2, y: 2}}, {mapping}]"));
            assert!(all.ends_with(&format!(",{wanted}]")), "{all}");
        }
        assert_eq!(shown("a: {<<: [1]}"), "1: the value of `<<` is not a mapping");
    }
}
