//! Adds values to the text of a layer. Everything that it contains stays as it is, with its comments.

use crate::layer_text::{write_flow, write_items, write_members};
use std::path::Path;
use suil_base::core::{OrderBy, Place, PlainValue, Problems};
use suil_base::data::{TaggedValue, load_data_file};

/// New text at a line and a column of the old one. A line ends before its column 0.
struct Insertion {
    line: usize,
    column: usize,
    text: String,
}

/// A list or a mapping in the text.
struct Collection {
    /// The first key or item.
    first: Option<Place>,
    /// The start of the value.
    start: Place,
    is_list: bool,
}

/// Returns the text with the values of `new`. Mappings are joined, lists get the items at their end, and any other value
/// that exists stays.
///
/// # Errors
/// The text is no valid layer.
pub fn add_to_layer(path: &Path, text: &str, new: &PlainValue) -> Result<String, Problems> {
    let Some(file) = load_data_file(path, text.as_bytes())? else {
        // Only comments, or nothing.
        return Ok(format!("{text}{}", write_layer(new)));
    };
    let mut lines: Vec<String> = text.split_inclusive('\n').map(str::to_owned).collect();
    if let Some(last) = lines.last_mut().filter(|last| !last.ends_with('\n')) {
        last.push('\n');
    }
    let mut insertions = Vec::new();
    collect_insertions(&lines, &file, new, 0, &mut insertions);
    // From the end, so that the other places stay right.
    insertions.order_by_key(|insertion| (insertion.line, insertion.column));
    for Insertion { line, column, text } in insertions.into_iter().rev() {
        match lines.get_mut(line) {
            Some(old) if column > 0 => {
                let at = old.char_indices().nth(column).map_or(old.len(), |(at, _)| at);
                old.insert_str(at, &text);
            }
            _ => lines.insert(line.min(lines.len()), text),
        }
    }
    Ok(lines.concat())
}

/// The text of a new layer, with a blank line before each module.
pub fn write_layer(data: &PlainValue) -> String {
    let mut out = String::new();
    for (key, value) in data.as_map().into_iter().flatten() {
        match key.as_str() {
            "modules" => out.push_str(&format!("modules: {}\n", write_flow(value))),
            _ => write_plain_entry(&mut out, 0, key, value),
        }
    }
    out
}

fn write_plain_entry(out: &mut String, indent: usize, key: &str, value: &PlainValue) {
    if indent == 0 && !out.is_empty() {
        out.push('\n');
    }
    write_members(out, indent, &PlainValue::from_iter([(key, value.clone())]));
}

fn collect_insertions(lines: &[String], old: &TaggedValue, new: &PlainValue, depth: usize, out: &mut Vec<Insertion>) {
    match new {
        PlainValue::Map(map) if old.is_map() => {
            let mut missing = PlainValue::map();
            for (key, value) in map {
                match old.get(key) {
                    Some(entry) => collect_insertions(lines, &entry.value, value, depth + 1, out),
                    None => missing.set(key, value.clone()),
                }
            }
            let first = old.members().values().map(|entry| entry.key).min_by_key(|place| (place.line, place.column));
            let collection = Collection { first, start: old.place, is_list: false };
            out.extend(collection.insert(lines, &missing, depth));
        }
        PlainValue::List(_) if old.is_list() => {
            let first = old.items().first().map(|item| item.place);
            out.extend(Collection { first, start: old.place, is_list: true }.insert(lines, new, depth));
        }
        _ => {}
    }
}

impl Collection {
    fn insert(&self, lines: &[String], new: &PlainValue, depth: usize) -> Option<Insertion> {
        if new.as_map().is_some_and(|map| map.is_empty()) {
            return None;
        }
        let place = self.first.unwrap_or(self.start);
        let (line, column) = ((place.line as usize).checked_sub(1)?, (place.column as usize).checked_sub(1)?);
        let before: String = lines.get(line)?.chars().take(column).collect();
        let lead = before.trim_start_matches([' ', '-']);
        // A block has only blanks and dashes before its first key or item.
        if self.first.is_some() && lead.is_empty() {
            let indent = if self.is_list { before.rfind('-')? } else { column };
            let mut text = String::new();
            match new {
                PlainValue::Map(map) => {
                    map.iter().for_each(|(key, value)| write_plain_entry(&mut text, indent, key, value));
                    if depth == 0 {
                        text.insert(0, '\n');
                    }
                }
                _ => write_items(&mut text, indent, new.as_list()?),
            }
            return Some(Insertion { line: self.find_end(lines, line, indent), column: 0, text });
        }
        let inner = write_flow(new);
        let inner = inner.get(1..inner.len().checked_sub(1)?)?;
        match self.first {
            Some(_) => Some(Insertion { line, column, text: format!("{inner}, ") }),
            None => {
                // An empty `[]` or `{}`, perhaps behind a tag.
                let open = if self.is_list { '[' } else { '{' };
                let at = lines.get(line)?.chars().skip(column).position(|c| c == open)?;
                Some(Insertion { line, column: column + at + 1, text: inner.to_owned() })
            }
        }
    }

    /// The index of the line after the block that begins on `line`. Blank lines and comments after it do not belong to
    /// it.
    fn find_end(&self, lines: &[String], line: usize, indent: usize) -> usize {
        let mut end = line + 1;
        // Inside a `|` block, a line that begins with `#` is text.
        let mut text_indent = lines.get(line).and_then(|first| find_text_indent(first));

        for (at, text) in lines.iter().enumerate().skip(line + 1) {
            let (words, own) = (text.trim(), text.len() - text.trim_start_matches(' ').len());
            let is_text = text_indent.is_some_and(|least| own >= least);
            if words.is_empty() || words.starts_with('#') && !is_text {
                continue;
            }
            if own < indent || own == indent && self.is_list && !words.starts_with('-') {
                break;
            }
            if !is_text {
                text_indent = find_text_indent(text);
            }
            end = at + 1;
        }
        end
    }
}

/// The least indentation of the text, if the line begins a `|` or `>` block.
fn find_text_indent(line: &str) -> Option<usize> {
    let header = line.split(" #").next()?.split_whitespace().next_back()?;
    let is_header = header.strip_prefix(['|', '>'])?.chars().all(|c| c.is_ascii_digit() || "+-".contains(c));

    // The text is deeper than its key, or than its dash if it is an item.
    let rest = line.trim_start_matches([' ', '-']);
    let start = line.len() - rest.len();
    is_header.then_some(if rest.contains(": ") { start + 1 } else { start.saturating_sub(1) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn add(text: &str, new: &str) -> String {
        let new = PlainValue::from_json(new).expect("JSON");
        let out = add_to_layer(Path::new("x.yaml"), text, &new).expect("a layer");
        load_data_file(Path::new("x.yaml"), out.as_bytes()).unwrap_or_else(|e| panic!("{e:?}\n{out}"));
        out
    }

    #[test]
    fn comments_and_values_stay_and_the_rest_is_added() {
        let text = "# our web server\nrole: web # one\nmodules: [nginx]\n\npackages:\n  # for the shop\n  install:\n    - git # why\n\n\
                    # the end\nssh:\n  port: [22]\n  options: {}\n";
        let new = r#"{"modules":["packages"],"packages":{"install":["vim"],"names":{"a":"b"}},"ssh":{"port":[2222],"options":{"UseDNS":"no"},"root_login":"no"},"sysctl":{"parameters":{"vm.swappiness":"10"}}}"#;
        let want = "# our web server\nrole: web # one\nmodules: [packages, nginx]\n\npackages:\n  # for the shop\n  install:\n    - git # why\n    - vim\n  \
                    names:\n    a: b\n\n# the end\nssh:\n  port: [2222, 22]\n  options: {UseDNS: \"no\"}\n  root_login: \"no\"\n\nsysctl:\n  parameters:\n    vm.swappiness: \"10\"\n";
        assert_eq!(add(text, new), want);
    }

    #[test]
    fn every_layout_gets_its_new_items() {
        let new = r#"{"a":{"b":["x"]}}"#;
        for (text, want) in [
            ("", "a:\n  b:\n    - x\n"),
            ("# nothing\n", "# nothing\na:\n  b:\n    - x\n"),
            ("{}\n", "{a: {b: [x]}}\n"),
            ("a: {b: [y]}", "a: {b: [x, y]}\n"),
            ("a: {c: 1}\n", "a: {b: [x], c: 1}\n"),
            ("a:\n  b:\n  - y\n  c: 1\n", "a:\n  b:\n  - y\n  - x\n  c: 1\n"),
            (
                "a:\n  b: !replace\n    - name: y\n      z: 1\n",
                "a:\n  b: !replace\n    - name: y\n      z: 1\n    - x\n",
            ),
            ("a:\n  b: one\n", "a:\n  b: one\n"),
            ("a:\n  c: |\n    # text\n  # comment\n", "a:\n  c: |\n    # text\n  b:\n    - x\n  # comment\n"),
            ("a:\n  b:\n  - w\n  - |-\n    y\n    # text\n", "a:\n  b:\n  - w\n  - |-\n    y\n    # text\n  - x\n"),
        ] {
            assert_eq!(add(text, new), want, "{text}");
        }
    }
}
