//! The comments of an inventory's files, and the values that they belong to.
//!
//! They are kept by file and line, apart from the values, so they cannot change a value or a comparison. Of an encrypted
//! file, only the number of comments is known here.

use super::ansible_inventory::AnsibleVariable;
use super::ansible_value::AnsibleValue;
use super::ansible_yaml::find_comments;
use crate::layer_text::{LayerValue, ValueComments};
use crate::untaken::UntakenItems;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use suil_base::core::plural::format_count;

/// The comments that belong to the values on one line.
#[derive(Clone, Default, Debug)]
struct LineComments {
    comments: ValueComments,
    /// The lines of the comments themselves.
    lines: Vec<usize>,
}

#[derive(Clone, Default, Debug)]
pub struct SourceComments {
    /// By the file and the line of their value. Comments without a value have the line 0.
    by_value: BTreeMap<(Rc<str>, usize), LineComments>,
}

impl SourceComments {
    /// Adds the comments of a plain YAML file. A comment on its own line belongs to the next value.
    pub fn add_yaml(&mut self, file: &Rc<str>, text: &str, root: Option<&AnsibleValue>) {
        let entries = root.and_then(AnsibleValue::map).unwrap_or_default();
        let values: BTreeSet<usize> =
            entries.iter().flat_map(|(_, entry)| entry.list_parts()).map(|v| v.line).collect();
        let last_entry = entries.iter().map(|(_, entry)| entry.line).max().unwrap_or_default();
        let lines: Vec<&str> = text.lines().collect();
        let get_line = |number: usize| lines.get(number.checked_sub(1)?).copied();
        let is_blank = |number: usize| get_line(number).is_some_and(|line| line.trim().is_empty());

        for (number, column) in find_comments(text) {
            let line = get_line(number).unwrap_or_default();
            let (before, comment) = line.split_at(line.char_indices().nth(column).map_or(0, |(at, _)| at));
            // The text of `- |` begins on the next line.
            let is_above = before.trim().is_empty() || before.trim().starts_with("- ") || before.trim() == "-";
            let previous = values.range(..number).next_back().filter(|_| !is_above);

            if values.contains(&number) {
                self.note_line(file, number, number).beside = Some(comment.to_owned());
            } else if let Some(previous) = previous {
                self.note_line(file, *previous, number).above.push(comment.to_owned());
            } else if let Some(next) = values.range(number..).next() {
                let above = &mut self.note_line(file, *next, number).above;
                push_paragraph_line(above, comment, is_blank(number.saturating_sub(1)));
                above.extend(is_blank(number + 1).then(String::new));
            } else {
                let below = &mut self.note_line(file, last_entry, number).below;
                push_paragraph_line(below, comment, is_blank(number.saturating_sub(1)));
            }
        }
    }

    /// Adds the comments of an INI file. Only those above a variable in `[group:vars]` have a value.
    pub fn add_ini(&mut self, file: &Rc<str>, text: &str) {
        let (mut waiting, mut has_variables) = (Vec::new(), false);
        for (number, line) in (1..).zip(text.lines().map(str::trim)).filter(|(_, line)| !line.is_empty()) {
            if let Some(comment) = line.strip_prefix(['#', ';']) {
                waiting.push((number, format!("#{comment}")));
                continue;
            }

            let is_section = line.starts_with('[');
            if is_section {
                has_variables = line.contains(":vars]");
            }
            let value_line = if has_variables && !is_section { number } else { 0 };
            for (number, comment) in waiting.drain(..) {
                self.note_line(file, value_line, number).above.push(comment);
            }
        }
        self.add_unplaced(file, waiting.into_iter().map(|(number, _)| number));
    }

    /// Adds the lines of comments that are not copied.
    pub fn add_unplaced(&mut self, file: &Rc<str>, lines: impl IntoIterator<Item = usize>) {
        for line in lines {
            self.note_line(file, 0, line);
        }
    }

    fn note_line(&mut self, file: &Rc<str>, value_line: usize, comment_line: usize) -> &mut ValueComments {
        let known = self.by_value.entry((file.clone(), value_line)).or_default();
        known.lines.push(comment_line);
        &mut known.comments
    }
}

fn push_paragraph_line(lines: &mut Vec<String>, comment: &str, begins_paragraph: bool) {
    if begins_paragraph && lines.last().is_none_or(|last| !last.is_empty()) {
        lines.push(String::new());
    }
    lines.push(comment.to_owned());
}

/// Gives converted values their comments, and remembers which comments were copied.
pub struct CommentCopier<'a> {
    source: &'a SourceComments,
    /// The comments of each line that no value of the current layer has taken yet.
    left: BTreeMap<(Rc<str>, usize), ValueComments>,
    copied: BTreeSet<(Rc<str>, usize)>,
}

impl<'a> CommentCopier<'a> {
    pub fn new(source: &'a SourceComments) -> CommentCopier<'a> {
        CommentCopier { source, left: BTreeMap::new(), copied: BTreeSet::new() }
    }

    /// A comment is written once in a layer, but a range of hosts has it in several layers.
    pub fn begin_layer(&mut self) {
        self.left.clear();
    }

    /// Returns the converted `value` of a variable with the comments of the variable and its parts.
    pub fn add_comments(&mut self, variable: &AnsibleVariable, value: LayerValue) -> LayerValue {
        self.add_to_value(&variable.value, &variable.file, value, false)
    }

    fn add_to_value(&mut self, source: &AnsibleValue, file: &Rc<str>, value: LayerValue, is_item: bool) -> LayerValue {
        let file = source.file.as_ref().unwrap_or(file);
        // In `- name: a  # comment`, the comment is beside the first key.
        let has_first_part = is_item && matches!(value, LayerValue::List(_) | LayerValue::Map(_));
        let has_first_part = has_first_part && source.list_parts().get(1).is_some_and(|part| part.line == source.line);
        let comments = self.take_comments(file, source.line, !has_first_part);

        let value = self.add_to_parts(source, file, value);
        if comments == ValueComments::default() { value } else { LayerValue::Commented(Box::new((comments, value))) }
    }

    fn add_to_parts(&mut self, source: &AnsibleValue, file: &Rc<str>, value: LayerValue) -> LayerValue {
        // The parts of an alias have the earlier lines of their anchor, whose comments stay there.
        let is_written_here = |part: &&AnsibleValue| part.line >= source.line || part.file.is_some();
        let mut add_to_part = |part: Option<&AnsibleValue>, value, is_item| match part.filter(is_written_here) {
            Some(part) => self.add_to_value(part, file, value, is_item),
            None => value,
        };

        match value {
            LayerValue::Replace(inner) => LayerValue::Replace(Box::new(self.add_to_parts(source, file, *inner))),
            LayerValue::List(items) => {
                let mut parts = source.list().unwrap_or_default().iter();
                LayerValue::List(items.into_iter().map(|item| add_to_part(parts.next(), item, true)).collect())
            }
            LayerValue::Map(entries) => {
                let add_to_entry = |(key, entry): (String, LayerValue)| {
                    let entry = add_to_part(source.get(&key), entry, false);
                    (key, entry)
                };
                LayerValue::Map(entries.into_iter().map(add_to_entry).collect())
            }
            value => value,
        }
    }

    fn take_comments(&mut self, file: &Rc<str>, line: usize, takes_beside: bool) -> ValueComments {
        let place = (file.clone(), line);
        let Some(known) = self.source.by_value.get(&place).filter(|_| line > 0) else {
            return ValueComments::default();
        };
        self.copied.insert(place.clone());

        let left = self.left.entry(place).or_insert_with(|| known.comments.clone());
        let mut taken = std::mem::take(left);
        if !takes_beside {
            left.beside = taken.beside.take();
        }
        taken
    }

    /// Lists the comments that no layer has, as one item at the first of them.
    pub fn report_left_out(&self, untaken: &mut UntakenItems) {
        let left_out = self.source.by_value.iter().filter(|(place, _)| !self.copied.contains(place));
        let lines: BTreeSet<(&Rc<str>, usize)> =
            left_out.flat_map(|((file, _), known)| known.lines.iter().map(move |line| (file, *line))).collect();
        let Some((file, line)) = lines.first() else { return };

        let files = BTreeSet::from_iter(lines.iter().map(|(file, _)| file));
        let counts = format!("{} in {}", format_count(lines.len(), "line"), format_count(files.len(), "file"));
        untaken.add(
            file,
            *line,
            "comments",
            &format!("{counts}; suil copies only the comments of variables outside vaults"),
        );
    }
}
