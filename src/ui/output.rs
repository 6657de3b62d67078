//! The three formats of a result: text for users, JSON and YAML for programs.
//!
//! JSON and YAML are always one document. It is printed when the command has ended, with `version` first and all
//! problems and warnings last. `docs/reference/output.md` describes the formats.

use super::problem_view::merge_repeated;
use base64::prelude::{BASE64_STANDARD, Engine};
use parking_lot::{Mutex, MutexGuard};
use suil_base::core::OUTPUT_VERSION;
use suil_base::core::hidden_characters::{write_json, write_quoted_char, write_yaml};
use suil_base::core::{Mask, Place, PlainValue, Problem, output_mask::mask_output_value, problem::ProblemKind};
use zeroize::Zeroizing;

/// The format of a result.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, clap::ValueEnum)]
pub enum OutputFormat {
    #[default]
    Text,
    Json,
    Yaml,
}

/// The parts of the document, until the command ends.
struct PendingOutput {
    form: OutputFormat,
    result: Option<PlainValue>,
    /// Set while a list is being printed: its items are printed, but the end of the document is not.
    open: Option<OutputFormat>,
    problems: Vec<PlainValue>,
}

/// A process runs one command, and any part of it may report a problem at any time, as on stderr.
static KEPT: Mutex<PendingOutput> =
    Mutex::new(PendingOutput { form: OutputFormat::Text, result: None, open: None, problems: Vec::new() });

fn lock_pending_output() -> MutexGuard<'static, PendingOutput> {
    KEPT.lock()
}

/// Sets the output format of the command.
pub fn set_format(form: OutputFormat) {
    lock_pending_output().form = form;
}

/// Prints a result. As text, prints `text` at once. For JSON and YAML, only builds `value`, which is printed by
/// [`print_pending_output`].
pub fn print_result(
    output: OutputFormat,
    text: impl FnOnce() -> String,
    value: impl FnOnce() -> PlainValue,
) -> Result<(), Problem> {
    if output == OutputFormat::Text {
        return super::print_stdout(&text());
    }
    let mut value = value();
    mask_output_value(&mut value);
    let mut kept = lock_pending_output();
    kept.form = output;
    kept.result = Some(value);
    Ok(())
}

/// Prints a document with its own format that is not a result of suil: a JSON Schema, settings of an editor.
pub fn print_document(output: OutputFormat, value: &PlainValue) -> Result<(), Problem> {
    super::print_stdout(&match output {
        OutputFormat::Text | OutputFormat::Json => write_json(value) + "\n",
        OutputFormat::Yaml => write_yaml(value),
    })
}

/// Prints `{version, value, encoding, problems}` with a decrypted value. `encoding` is `text`, or `base64` if the value
/// is not UTF-8. No copy is kept, and every buffer is overwritten.
pub fn print_plaintext(form: OutputFormat, plaintext: &[u8]) -> Result<(), Problem> {
    lock_pending_output().open = Some(form);
    super::print_stdout_bytes(&format_plaintext(form, plaintext))
}

/// The part of the document before `problems`.
fn format_plaintext(form: OutputFormat, plaintext: &[u8]) -> Zeroizing<Vec<u8>> {
    let coded;
    let (encoding, text) = match std::str::from_utf8(plaintext) {
        Ok(text) => ("text", text),
        Err(_) => {
            coded = Zeroizing::new(BASE64_STANDARD.encode(plaintext));
            ("base64", coded.as_str())
        }
    };
    let (head, tail) = match form {
        OutputFormat::Json => (
            format!("{{\n  \"version\": {OUTPUT_VERSION},\n  \"value\": \""),
            format!("\",\n  \"encoding\": \"{encoding}\""),
        ),
        _ => (format!("version: {OUTPUT_VERSION}\nvalue: \""), format!("\"\nencoding: {encoding}\n")),
    };
    // Enough space for every byte as `\u0000`: a growing vector would leave copies in memory.
    let mut out = Zeroizing::new(Vec::with_capacity(text.len() * 6 + head.len() + tail.len()));
    out.extend_from_slice(head.as_bytes());
    text.chars().for_each(|c| write_quoted_char(c, &mut out));
    out.extend_from_slice(tail.as_bytes());
    out
}

/// Stores problems for JSON and YAML. With text output, they are only on stderr.
pub(super) fn add_problems(problems: &[Problem], mask: &Mask) {
    let mut kept = lock_pending_output();
    if kept.form != OutputFormat::Text {
        kept.problems.extend(merge_repeated(problems.to_vec()).iter().map(|p| problem_to_plain_value(p, mask)));
    }
}

/// Prints the JSON or YAML document at the end of the command. Without a result and problems, prints nothing.
pub fn print_pending_output() -> Result<(), Problem> {
    let mut kept = lock_pending_output();
    let (form, open, result) = (kept.form, kept.open.take(), kept.result.take());
    let mut problems = PlainValue::from(std::mem::take(&mut kept.problems));
    drop(kept);
    mask_output_value(&mut problems);
    let none = problems.as_list().is_none_or(<[PlainValue]>::is_empty);
    let text = match (form, open) {
        (OutputFormat::Text, _) => return Ok(()),
        (_, Some(form)) => ListWriter::tail(form, problems),
        (_, None) if result.is_none() && none => return Ok(()),
        (form, None) => serialize_value(form, &build_document(result.unwrap_or_else(PlainValue::map), problems)),
    };
    super::print_stdout_bytes(text.as_bytes())
}

/// `version` first, `problems` last.
fn build_document(result: PlainValue, problems: PlainValue) -> PlainValue {
    let mut out = PlainValue::from_iter([("version", PlainValue::Int(OUTPUT_VERSION))]);
    match result {
        PlainValue::Map(map) => map.into_iter().for_each(|(key, value)| out.set(key, value)),
        other => out.set("result", other),
    }
    out.set("problems", problems);
    out
}

fn serialize_value(form: OutputFormat, value: &PlainValue) -> String {
    match form {
        OutputFormat::Json => write_json(value) + "\n",
        OutputFormat::Text | OutputFormat::Yaml => write_yaml(value),
    }
}

/// `{what, severity, kind, file, line, column, expected, notes: [{text, file, line, column}], help}`.
pub fn problem_to_plain_value(problem: &Problem, mask: &Mask) -> PlainValue {
    let show = |text: &str| PlainValue::from(mask.apply(text));
    let note = |note: &suil_base::core::ProblemNote| {
        std::iter::once(("text", show(&note.text))).chain(place_to_plain_value(note.place)).collect::<PlainValue>()
    };
    let severity = if problem.kind == ProblemKind::Warning { "warning" } else { "error" };
    let head =
        [("what", show(&problem.what)), ("severity", severity.into()), ("kind", format_kind(problem.kind).into())];
    let tail = [
        ("expected", problem.expected.as_deref().map_or(PlainValue::Null, show)),
        ("notes", problem.notes.iter().map(note).collect()),
        ("help", problem.help.as_deref().map_or(PlainValue::Null, show)),
    ];
    head.into_iter().chain(place_to_plain_value(problem.place)).chain(tail).collect()
}

fn place_to_plain_value(place: Option<Place>) -> [(&'static str, PlainValue); 3] {
    [
        ("file", PlainValue::from(place.map(|p| p.path().display().to_string()))),
        ("line", PlainValue::from(place.map(|p| p.line))),
        ("column", PlainValue::from(place.map(|p| p.column))),
    ]
}

fn format_kind(kind: ProblemKind) -> &'static str {
    match kind {
        ProblemKind::Failed => "failed",
        ProblemKind::Refused => "refused",
        ProblemKind::Usage => "usage",
        ProblemKind::Interrupted => "interrupted",
        ProblemKind::Warning => "warning",
    }
}

/// `{version, key: [items…], problems}`, written item by item, so that ten thousand nodes need at most the memory of
/// their text, or that of one node if the list is streamed. As text, it is only the list, in YAML.
pub struct ListWriter {
    output: OutputFormat,
    key: &'static str,
    buffer: String,
    empty: bool,
    /// The number of bytes that are collected before they are printed.
    gather: usize,
}

impl ListWriter {
    /// A list that is printed only when it is complete, since there may still be problems.
    pub fn new_buffered(output: OutputFormat, key: &'static str) -> ListWriter {
        ListWriter { output, key, buffer: String::new(), empty: true, gather: usize::MAX }
    }

    /// A list that is printed while it grows.
    pub fn new_streaming(output: OutputFormat, key: &'static str) -> ListWriter {
        ListWriter { gather: 64 * 1024, ..ListWriter::new_buffered(output, key) }
    }

    /// Adds an item.
    pub fn add(&mut self, mut item: PlainValue) -> Result<(), Problem> {
        mask_output_value(&mut item);
        let item = self.bare(vec![item]);
        let between = match (self.empty, self.output) {
            (true, _) => self.head(),
            (false, OutputFormat::Json) => ",\n".to_owned(),
            (false, _) => String::new(),
        };
        self.buffer.push_str(&between);
        self.buffer.push_str(&item);
        self.empty = false;
        if self.buffer.len() >= self.gather {
            super::print_stdout_bytes(self.buffer.as_bytes())?;
            self.buffer.clear();
        }
        Ok(())
    }

    /// Prints the remaining items. [`print_pending_output`] prints the end of the document.
    pub fn finish(mut self) -> Result<(), Problem> {
        if self.empty {
            return print_result(
                self.output,
                || serialize_value(self.output, &PlainValue::from_iter([(self.key, PlainValue::from(Vec::new()))])),
                || PlainValue::from_iter([(self.key, PlainValue::from(Vec::new()))]),
            );
        }
        if self.output == OutputFormat::Json {
            self.buffer.push_str("\n  ]");
        }
        if self.output != OutputFormat::Text {
            lock_pending_output().open = Some(self.output);
        }
        super::print_stdout_bytes(self.buffer.as_bytes())
    }

    fn head(&self) -> String {
        let key = self.key;
        match self.output {
            OutputFormat::Text => format!("{key}:\n"),
            OutputFormat::Yaml => format!("version: {OUTPUT_VERSION}\n{key}:\n"),
            OutputFormat::Json => format!("{{\n  \"version\": {OUTPUT_VERSION},\n  \"{key}\": [\n"),
        }
    }

    fn tail(form: OutputFormat, problems: PlainValue) -> String {
        let text = serialize_value(form, &PlainValue::from_iter([("problems", problems)]));
        match (form, text.strip_prefix("{\n")) {
            (OutputFormat::Json, Some(rest)) => format!(",\n{rest}"),
            _ => text,
        }
    }

    /// The items without the document around them, which is the text of an empty list.
    fn bare(&self, items: Vec<PlainValue>) -> String {
        let text = serialize_value(self.output, &PlainValue::from_iter([(self.key, PlainValue::from(items))]));
        let (head, tail) = match self.output {
            OutputFormat::Json => (format!("{{\n  \"{}\": [\n", self.key), "\n  ]\n}\n"),
            _ => (format!("{}:\n", self.key), ""),
        };
        text.strip_prefix(&head).and_then(|text| text.strip_suffix(tail)).unwrap_or(&text).to_owned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FORMS: [OutputFormat; 2] = [OutputFormat::Json, OutputFormat::Yaml];

    fn read(form: OutputFormat, text: &str) -> PlainValue {
        let read = if form == OutputFormat::Json { PlainValue::from_json(text) } else { PlainValue::from_yaml(text) };
        read.unwrap_or_else(|e| panic!("{form:?}: {e}\n{text}"))
    }

    #[test]
    fn a_plaintext_comes_back_byte_for_byte_whatever_it_is() {
        let all: Vec<u8> = (0..=255).collect();
        let texts =
            ["", "a", "line\n", "\"'\\ \u{0}\u{7f}\u{85}\u{2028}\u{feff}\u{ffff}ключ😀", "yes", "0644", "- a: b #c"];
        for plaintext in texts.iter().map(|text| text.as_bytes()).chain([all.as_slice(), &[0xff]]) {
            for form in FORMS {
                let head = format_plaintext(form, plaintext);
                let text = String::from_utf8(head.to_vec()).expect("UTF-8")
                    + &ListWriter::tail(form, PlainValue::from(Vec::new()));
                let told = read(form, &text);
                let value = told.get("value").and_then(PlainValue::as_str).expect("a value");
                let found = match told.get("encoding").and_then(PlainValue::as_str) {
                    Some("base64") => BASE64_STANDARD.decode(value).expect("base64"),
                    _ => value.as_bytes().to_vec(),
                };
                assert_eq!(found, plaintext, "{form:?}: {text}");
                assert_eq!(told.get("problems"), Some(&PlainValue::from(Vec::new())));
            }
        }
    }

    #[test]
    fn a_listing_is_the_same_document_as_one_that_was_built_at_once() {
        let problems = || PlainValue::from(vec![problem_to_plain_value(&Problem::new("it \"failed\""), &Mask::new())]);
        let items =
            [PlainValue::from("a"), PlainValue::from_iter([("b", PlainValue::from(Vec::new()))]), PlainValue::Null];
        for form in FORMS {
            let mut listing = ListWriter::new_buffered(form, "nodes");
            for item in &items {
                listing.add(item.clone()).expect("added");
            }
            let end = if form == OutputFormat::Json { "\n  ]" } else { "" };
            let text = format!("{}{end}{}", listing.buffer, ListWriter::tail(form, problems()));
            let whole = build_document(
                PlainValue::from_iter([("nodes", items.iter().cloned().collect::<PlainValue>())]),
                problems(),
            );
            assert_eq!(text, serialize_value(form, &whole));
        }
    }

    #[test]
    fn version_stands_first_and_problems_last() {
        let keys =
            |value: &PlainValue| value.as_map().into_iter().flatten().map(|(key, _)| key.clone()).collect::<Vec<_>>();
        for result in [
            PlainValue::from_iter([("a", PlainValue::Null), ("version", PlainValue::Int(1))]),
            PlainValue::from_iter([("version", PlainValue::Int(1)), ("a", PlainValue::Null)]),
        ] {
            assert_eq!(keys(&build_document(result, PlainValue::from(Vec::new()))), ["version", "a", "problems"]);
        }
    }
}
