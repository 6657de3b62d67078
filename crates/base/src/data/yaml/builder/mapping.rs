//! Mappings: keys, merge keys (`<<`), and keys that are refused.

use super::super::super::TaggedValue;
use super::super::super::scalar_resolution::{is_date, resolve_scalar};
use super::super::super::tagged_value::{TaggedEntry, TaggedMap};
use super::super::super::yaml_value::ResolvedScalar;
use super::super::anchor::AnchoredValue;
use super::super::misleading_characters::check_plain_text;
use super::scalars::refused_scalar_problem;
use super::tags::ParsedTag;
use super::{KeyPathStep, ParserEvent, YamlBuilder};
use crate::core::{Place, Problem};
use granit_parser::{Event, ScalarStyle};
use std::sync::Arc;

/// A key as it was written.
struct MappingKey {
    text: Arc<str>,
    place: Place,
    /// A plain `<<`.
    merge: bool,
    /// It was reported; its value is read and dropped.
    bad: bool,
}

impl<'a> YamlBuilder<'a> {
    /// Builds a mapping after its start event. Merged keys come first, and the mapping's own keys win, as in other YAML
    /// 1.1 readers.
    pub(super) fn mapping(&mut self, place: Place, depth: usize) -> Option<AnchoredValue> {
        let mut own = TaggedMap::new();
        let mut merged: Option<(Place, TaggedMap)> = None;
        let (mut size, mut deepest) = (1, 0);
        loop {
            let (event, span) = self.next_event()?;
            if matches!(event, Event::MappingEnd { .. }) {
                break;
            }
            let key = self.read_key((event, span), depth)?;
            self.path.push(KeyPathStep::Key(key.text.clone()));
            let first = match (&merged, key.merge) {
                (Some((at, _)), true) => Some(*at),
                _ => own.get(&key.text).filter(|_| !key.merge && !key.bad).map(|member| member.key),
            };
            if let Some(first) = first {
                self.report_duplicate(&key, first);
            }
            let pulled = self.next_event()?;
            let value = self.value(pulled, depth, Some(key.place))?;
            size += value.size;
            deepest = deepest.max(value.depth);
            if key.merge && first.is_none() {
                merged = Some((key.place, self.read_merge_key(&value.node, key.place)));
            } else if !key.bad && first.is_none() {
                own.insert(key.text, TaggedEntry { key: key.place, value: value.node });
            }
            self.path.pop();
        }
        let members = match merged {
            Some((_, mut members)) => {
                members.extend(own);
                members
            }
            None => own,
        };
        Some(AnchoredValue { node: TaggedValue::map(members, place), size, depth: deepest + 1 })
    }

    /// The keys that a `<<` adds. If several mappings have a key, the first one wins.
    fn read_merge_key(&mut self, value: &TaggedValue, key: Place) -> TaggedMap {
        let sources = if value.is_list() { value.items() } else { vec![value.clone()] };
        let mut members = TaggedMap::new();
        for source in sources {
            if !source.is_map() {
                let found = source.plain().map_or("a tag", |value| value.type_name());
                self.problem(
                    Problem::new("`<<` needs a mapping, or a list of mappings")
                        .at(key)
                        .expected(format!("expected `<<: *anchor`, found {found}"))
                        .help("write \"<<\" in quotes for a key with that name"),
                );
                continue;
            }
            for (name, member) in source.members() {
                members.entry(name).or_insert(member);
            }
        }
        members
    }

    fn report_duplicate(&mut self, key: &MappingKey, first: Place) {
        let path = self.key();
        let problem = Problem::new(format!("the key `{path}` is written twice"))
            .at(key.place)
            .expected("expected each key once in a mapping")
            .note_at("it is first written at", first);

        let help = match self.find_resource_kind() {
            _ if key.merge => Some("write one `<<: [*a, *b]`; the first wins".to_owned()),
            Some("line" | "block" | "setting" | "replace" | "acl" | "authorized_key") if !key.text.contains(": ") => {
                Some(format!("give each entry its own label, in quotes: `\"{}: LABEL\":`", key.text))
            }
            Some(_) => Some("move the attributes to the first entry, or give this entry another name".to_owned()),
            None => None,
        };
        self.problem(Problem { help, ..problem });
    }

    fn read_key(&mut self, pulled: ParserEvent<'a>, depth: usize) -> Option<MappingKey> {
        let (event, span) = pulled;
        let place = self.place(&span);
        let bad = MappingKey { text: Arc::from("?"), place, merge: false, bad: true };
        match event {
            Event::Scalar { value: text, style, anchor_id: id, tag, .. } => {
                let mark = self.parse_tag(tag.as_deref(), &span);
                if let Some(mark) = &mark {
                    self.report_tagged_key(mark, &text);
                }
                let plain = matches!(style, ScalarStyle::Plain { .. });
                let refused = mark.is_some() || !self.check_key(&text, plain, place);
                let text: Arc<str> = Arc::from(&*text);
                let node = super::super::super::yaml_value::YamlScalar {
                    text: text.clone(),
                    plain: false,
                    resolved: ResolvedScalar::Str,
                };
                let node = super::super::super::YamlValue { kind: super::super::super::YamlKind::Scalar(node), place };
                self.anchors.define(id, AnchoredValue { node: node.into(), size: 1, depth: 0 });
                Some(MappingKey { merge: plain && &*text == "<<", text, place, bad: refused })
            }
            Event::Alias { anchor_id: id, .. } => {
                let name = self.anchors.get(id).and_then(|a| a.node.plain()?.scalar().cloned());
                match name {
                    Some(scalar) if self.check_key(&scalar.text, scalar.plain, place) => {
                        Some(MappingKey { text: scalar.text, place, merge: false, bad: false })
                    }
                    Some(_) => Some(bad),
                    None => {
                        self.report_bad_key(place, "an alias of a value that is not text");
                        Some(bad)
                    }
                }
            }
            Event::SequenceStart { .. } | Event::MappingStart { .. } => {
                let found = if matches!(event, Event::SequenceStart { .. }) { "a list" } else { "a mapping" };
                self.report_bad_key(place, found);
                self.value((event, span), depth, None)?;
                Some(bad)
            }
            event => {
                self.value((event, span), depth, None)?;
                Some(bad)
            }
        }
    }

    fn report_tagged_key(&mut self, mark: &ParsedTag, text: &str) {
        let place = match mark {
            ParsedTag::Strategy(tag) => tag.place,
            ParsedTag::Lookup(place)
            | ParsedTag::StoredSecret(place)
            | ParsedTag::OwnValue(_, place)
            | ParsedTag::Open(place)
            | ParsedTag::Secret(_, place)
            | ParsedTag::Standard(_, place) => *place,
            ParsedTag::Bad => return,
        };
        self.problem(
            Problem::new(format!("the key `{text}` has a tag"))
                .at(place)
                .expected("expected the tag after the colon")
                .help(format!("write `{text}: !tag value`")),
        );
    }

    fn report_bad_key(&mut self, place: Place, found: &str) {
        let path = self.key();
        let what =
            if path.is_empty() { "a key is not text".to_owned() } else { format!("a key of `{path}` is not text") };
        self.problem(
            Problem::new(what)
                .at(place)
                .expected(format!("expected a word, found {found}"))
                .help("to use it as text, put the key in quotes"),
        );
    }

    /// Whole numbers are keys by their text. Everything else that YAML 1.1 does not read as a string is refused: two
    /// tools would read two keys.
    fn check_key(&mut self, text: &str, plain: bool, place: Place) -> bool {
        if !plain {
            return true;
        }
        if let Some(problem) = check_plain_text(text, place) {
            self.problem(problem);
            return false;
        }
        let found = match resolve_scalar(text) {
            Ok(ResolvedScalar::Str) if is_date(text) => "a date",
            Ok(ResolvedScalar::Str | ResolvedScalar::Int(_)) => return true,
            Ok(ResolvedScalar::Null) => "nothing",
            Ok(ResolvedScalar::Bool(_)) => "a boolean",
            Ok(ResolvedScalar::Float(_)) => "a number",
            Err(refusal) => {
                let path = self.key();
                self.problem(refused_scalar_problem(refusal, &path, text, place));
                return false;
            }
        };
        let path = self.key();
        let of = if path.is_empty() { String::new() } else { format!(" of `{path}`") };
        self.problem(
            Problem::new(format!("the key `{text}`{of} is not text"))
                .at(place)
                .expected(format!("expected a word; YAML reads this as {found}"))
                .help(format!("write \"{text}\" in quotes")),
        );
        false
    }
}
