//! Builds the tree from the parser's events. After a problem it goes on, so that one run reports all of them; only a
//! syntax error ends it.

mod mapping;
mod scalars;
pub(super) mod tags;

use super::super::yaml_value::{ResolvedScalar, YamlScalar};
use super::super::{TaggedValue, YamlKind, YamlValue};
use super::anchor::{AnchoredValue, Anchors};
use super::secret_span::{SecretSpan, YamlReadMode};
use super::{MAX_DEPTH, MAX_PROBLEMS, syntax};
use crate::core::{FileId, Place, Problem, Problems};
use granit_parser::{Event, Parser, Span, StrInput, StructureStyle};
use std::sync::{Arc, LazyLock};
use tags::ParsedTag;

pub struct YamlBuilder<'a> {
    file: FileId,
    source: &'a str,
    parser: Parser<'a, StrInput<'a>>,
    problems: Problems,
    anchors: Anchors,
    path: Vec<KeyPathStep>,
    /// `None` if the places of secrets are not wanted.
    reading: Option<YamlReadMode>,
    spots: Vec<SecretSpan>,
    /// The ends of the last event and of the one before it.
    ends: (usize, usize),
    /// The number of open collections in brackets.
    flow: usize,
    /// The problems about keys and items without a value.
    missing_values: Vec<Problem>,
}

/// One step of a key path.
enum KeyPathStep {
    Key(Arc<str>),
    Item(usize),
}

/// An event of the parser, with its span.
type ParserEvent<'a> = (Event<'a>, Span);

impl<'a> YamlBuilder<'a> {
    /// `masked` is what the parser reads, `source` what the person wrote; they have the same length.
    pub fn new(file: FileId, source: &'a str, masked: &'a str) -> YamlBuilder<'a> {
        let mut options = granit_parser::Options::default();
        options.set_emit_comments(false);
        options.emit_unresolved_aliases = true;
        options.flow_nesting_limit = MAX_DEPTH;
        options.block_nesting_limit = MAX_DEPTH;
        let parser = Parser::new_from_str_with_options(masked, options);
        YamlBuilder {
            file,
            source,
            parser,
            missing_values: Vec::new(),
            problems: Problems::new(),
            anchors: Anchors::default(),
            path: Vec::new(),
            reading: None,
            spots: Vec::new(),
            ends: (0, 0),
            flow: 0,
        }
    }

    /// Reads the file for the secrets in it.
    pub fn find_secrets(mut self, reading: YamlReadMode) -> (Vec<SecretSpan>, Problems) {
        self.reading = Some(reading);
        self.read();
        (self.spots, self.problems)
    }

    /// Reads the only document of the file.
    pub fn document(mut self) -> (Option<TaggedValue>, Problems) {
        let root = self.read();
        (root, self.problems)
    }

    fn read(&mut self) -> Option<TaggedValue> {
        let (mut root, mut seen) = (None, false);
        loop {
            let (event, span) = self.next_event()?;
            match event {
                Event::StreamStart { .. } | Event::DocumentEnd { .. } => {}
                Event::StreamEnd { .. } => return root,
                Event::DocumentStart { .. } if seen => {
                    let at = self.place(&span);
                    self.problem(
                        Problem::new("a second document starts here")
                            .at(at)
                            .expected("expected one document per file")
                            .help("move it to a file of its own"),
                    );
                    return None;
                }
                Event::DocumentStart { .. } => seen = true,
                Event::Scalar {
                    value: text,
                    style: granit_parser::ScalarStyle::Plain { .. },
                    anchor_id: 0,
                    tag: None,
                    ..
                } if is_null(&text) => {}
                event => root = Some(self.value((event, span), 0, None)?.node),
            }
        }
    }

    /// The next event; `None` ends the reading.
    fn next_event(&mut self) -> Option<ParserEvent<'a>> {
        if self.problems.len() >= MAX_PROBLEMS {
            return None;
        }
        match self.parser.next_event()? {
            Ok(pulled) => {
                self.flow = match &pulled.0 {
                    Event::SequenceStart { style: StructureStyle::Flow, .. }
                    | Event::MappingStart { style: StructureStyle::Flow, .. } => self.flow + 1,
                    Event::SequenceStart { .. } | Event::MappingStart { .. } if self.flow > 0 => self.flow + 1,
                    Event::SequenceEnd { .. } | Event::MappingEnd { .. } => self.flow.saturating_sub(1),
                    _ => self.flow,
                };
                self.ends = (pulled.1.end.byte_offset().unwrap_or_default(), self.ends.0);
                Some(pulled)
            }
            Err(error) => {
                // A line that breaks behind a tag reads as a tag with no value first.
                self.problems.retain(|p| {
                    !(self.missing_values.contains(p)
                        && p.place.is_some_and(|at| at.line as usize == error.marker().line()))
                });
                self.problem(syntax::to_problem(self.file, self.source, &error));
                None
            }
        }
    }

    /// Builds the value that `pulled` begins. `key` is the place of its key.
    fn value(&mut self, pulled: ParserEvent<'a>, depth: usize, key: Option<Place>) -> Option<AnchoredValue> {
        let (event, span) = pulled;
        let place = self.place(&span);
        let (anchored, id) = match event {
            Event::Scalar { value: text, style, anchor_id: id, tag, .. } => {
                let mark = self.parse_tag(tag.as_deref(), &span);
                self.record_secret(&text, style, mark.as_ref(), &span);
                let scalar = self.scalar(&text, style, mark, place, key);
                (to_leaf(self.hide_clear_password(scalar)), id)
            }
            Event::SequenceStart { anchor_id: id, tag, .. } => {
                let mark = self.parse_tag(tag.as_deref(), &span);
                self.check_depth(depth, place)?;
                let built = self.sequence(place, depth + 1)?;
                (self.tag_collection(built, mark), id)
            }
            Event::MappingStart { anchor_id: id, tag, .. } => {
                let mark = self.parse_tag(tag.as_deref(), &span);
                self.check_depth(depth, place)?;
                let built = self.mapping(place, depth + 1)?;
                (self.tag_collection(built, mark), id)
            }
            Event::Alias { anchor_id: id, .. } => {
                let anchored = self.alias(id, &span, depth)?;
                (AnchoredValue { node: self.hide_clear_password(anchored.node), ..anchored }, 0)
            }
            Event::UnresolvedAlias { name, .. } => {
                let name = place.hide_if_secret(&name);
                self.problem(
                    Problem::new(format!("unknown alias `{name}`"))
                        .at(place)
                        .expected(format!("expected an anchor `&{name}` earlier in this file"))
                        .note("anchors only work within one file"),
                );
                (to_leaf(make_placeholder(place)), 0)
            }
            _ => return None,
        };
        self.anchors.define(id, anchored.clone());
        Some(anchored)
    }

    fn sequence(&mut self, place: Place, depth: usize) -> Option<AnchoredValue> {
        let mut items = Vec::new();
        let (mut size, mut deepest) = (1, 0);
        loop {
            let (event, span) = self.next_event()?;
            if matches!(event, Event::SequenceEnd { .. }) {
                return Some(AnchoredValue { node: TaggedValue::list(items, place), size, depth: deepest + 1 });
            }
            self.path.push(KeyPathStep::Item(items.len()));
            let item = self.value((event, span), depth, None)?;
            self.path.pop();
            size += item.size;
            deepest = deepest.max(item.depth);
            items.push(item.node);
        }
    }

    fn alias(&mut self, id: usize, span: &Span, depth: usize) -> Option<AnchoredValue> {
        let place = self.place(span);
        let written = span.byte_range().and_then(|range| self.source.get(range)).unwrap_or_default();
        let name = written.trim_start_matches('*').to_owned();
        let Some(anchored) = self.anchors.get(id).cloned() else {
            self.problem(
                Problem::new(format!("the anchor `{name}` contains itself"))
                    .at(place)
                    .expected("expected an anchor whose value ends before this line"),
            );
            return Some(to_leaf(make_placeholder(place)));
        };
        if depth + anchored.depth > MAX_DEPTH {
            self.check_depth(MAX_DEPTH, place)?;
        }
        if !self.anchors.count_expanded(anchored.size) {
            self.problem(
                Problem::new(format!("the alias `{name}` makes the file too large")).at(place).expected(format!(
                    "expected aliases that expand to at most {} values in total",
                    super::MAX_ALIASED
                )),
            );
            return None;
        }
        Some(anchored)
    }

    fn check_depth(&mut self, depth: usize, place: Place) -> Option<()> {
        if depth < MAX_DEPTH {
            return Some(());
        }
        self.problem(
            Problem::new("the values are nested too deeply")
                .at(place)
                .expected(format!("expected at most {MAX_DEPTH} levels")),
        );
        None
    }

    /// A list or a mapping with its tag.
    fn tag_collection(&mut self, built: AnchoredValue, mark: Option<ParsedTag>) -> AnchoredValue {
        let node = self.apply_tag(mark, built.node);
        AnchoredValue { node, ..built }
    }

    /// The key path of the value that is being read.
    pub(super) fn key(&self) -> String {
        let step = |step: &KeyPathStep| match step {
            KeyPathStep::Key(key) => key.to_string(),
            KeyPathStep::Item(index) => index.to_string(),
        };
        self.path.iter().map(step).collect::<Vec<_>>().join(".")
    }

    /// The kind, if the value that is being read is an entry of `resources`, such as `package tree:`.
    fn find_resource_kind(&self) -> Option<&str> {
        match self.path.as_slice() {
            [KeyPathStep::Key(top), KeyPathStep::Key(key)] if &**top == "resources" => Some(key.split_once(' ')?.0),
            _ => None,
        }
    }

    /// The advice if the key that is being read looks like a resource, but is one level too deep.
    fn advise_on_misplaced_resource(&self) -> Option<String> {
        let [KeyPathStep::Key(top), parent, KeyPathStep::Key(key)] = self.path.as_slice() else { return None };
        if &**top != "resources" || !key.contains(' ') {
            return None;
        }

        Some(match parent {
            KeyPathStep::Key(above) => format!("indent it only as far as `{above}:`"),
            KeyPathStep::Item(_) => "write each resource as a key without `- `".to_owned(),
        })
    }

    pub(super) fn source(&self) -> &str {
        self.source
    }

    pub(super) fn reading(&self) -> Option<YamlReadMode> {
        self.reading
    }

    /// True between brackets or braces.
    pub(super) fn in_flow(&self) -> bool {
        self.flow > 0
    }

    /// The end of the event before the current one.
    pub(super) fn previous_end(&self) -> usize {
        self.ends.1
    }

    pub(super) fn add_secret(&mut self, span: SecretSpan) {
        self.spots.push(span);
    }

    pub(super) fn problem(&mut self, problem: Problem) {
        self.problems.push(problem);
    }

    pub(super) fn place(&self, span: &Span) -> Place {
        let one_line = span.start.line() == span.end.line();
        let width = if one_line { span.end.col().saturating_sub(span.start.col()) } else { 0 };
        Place { width: width as u32, ..syntax::to_place(self.file, &span.start) }
    }
}

fn is_null(text: &str) -> bool {
    super::super::scalar_resolution::resolve_scalar(text) == Ok(ResolvedScalar::Null)
}

fn to_leaf(node: TaggedValue) -> AnchoredValue {
    AnchoredValue { node, size: 1, depth: 0 }
}

/// Replaces a value that has a problem. It never leaves the loader.
fn make_placeholder(place: Place) -> TaggedValue {
    static EMPTY: LazyLock<Arc<str>> = LazyLock::new(|| Arc::from(""));
    let scalar = YamlScalar { text: EMPTY.clone(), plain: false, resolved: ResolvedScalar::Str };
    YamlValue { kind: YamlKind::Scalar(scalar), place }.into()
}

#[cfg(test)]
mod tests;
