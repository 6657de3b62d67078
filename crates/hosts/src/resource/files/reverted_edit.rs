//! Takes back an edit that has left the data. Only the lines that the edit has changed return, so all other changes of the file stay.

use super::file_edit::{ContentRewrite, FileEdit, find_edit, join_lines, split_lines, trim_line_end};
use crate::resource::shared::node_memory::NodeMemory;
use crate::resource::shared::node_text::redact::HIDDEN;
use crate::resource::shared::path::{self, PathState, PathType};
use crate::resource::shared::*;
use similar::DiffTag;
use std::ops::Range;
use suil_base::core::differences::diff_items;

#[derive(Debug)]
pub struct RevertedEdit {
    common: CommonAttributes,
    edit: Arc<dyn Resource>,
    file: FileEdit,
    /// The file from before the first edit, and the same text with the edit.
    before: Vec<u8>,
    after: Vec<u8>,
    /// True if an edit has created the file, so that it goes with its last line.
    removes_empty_file: bool,
}

/// The state of an edit in the present text of its file.
#[derive(PartialEq, Eq, Debug)]
pub enum EditState {
    /// With the text of the file without the edit.
    InForce(Vec<u8>),
    Gone,
    ChangedOnNode,
}

fn split(text: &[u8]) -> Vec<&[u8]> {
    text.split_inclusive(|byte| *byte == b'\n').collect()
}

/// The ranges of lines in both texts that are equal, or else the ranges that differ. Line ends are ignored.
fn align(old: &[&[u8]], new: &[&[u8]], are_equal: bool) -> Vec<(Range<usize>, Range<usize>)> {
    let [old, new] = [old, new].map(|lines| Vec::from_iter(lines.iter().map(|line| trim_line_end(line))));
    let ranges = diff_items(&old, &new).into_iter().map(|step| step.as_tag_tuple());
    ranges.filter(|(tag, ..)| (*tag == DiffTag::Equal) == are_equal).map(|(_, old, new)| (old, new)).collect()
}

/// The lines of `old` that `new` lacks.
fn list_replaced_lines<'a>(old: &'a [u8], new: &[u8]) -> Vec<&'a [u8]> {
    let lines = split(old);
    align(&lines, &split(new), false).into_iter().filter_map(|(range, _)| lines.get(range)).flatten().copied().collect()
}

/// The position of a single added line that has changed places with the line above it. An alignment may take either for the moved one.
fn find_swapped_line(then: &[&[u8]], now: &[&[u8]], added: &Range<usize>) -> Option<usize> {
    let [above, line] = then.get(added.start.checked_sub(1)?..added.end)? else { return None };
    let position = now.iter().position(|one| one == line)?;
    now.get(position..)?.contains(above).then_some(position)
}

impl RevertedEdit {
    /// Returns `None` if the edit does not fit the earlier text.
    pub fn new(edit: Arc<dyn Resource>, before: &[u8], removes_empty_file: bool) -> Option<RevertedEdit> {
        let (file, rewrite) = find_edit(&*edit)?;
        let (file, after) = (file.clone(), rewrite.rewrite(before).ok()?);
        let common = CommonAttributes { place: None, needs: Vec::new(), ..edit.common().clone() };
        Some(RevertedEdit { common, edit, file, before: before.to_vec(), after, removes_empty_file })
    }

    /// True if the edit has removed lines with `ensure: absent`.
    pub fn is_of_removal(&self) -> bool {
        !self.edit.is_wanted()
    }

    pub fn judge(&self, now: &[u8]) -> EditState {
        let Some(Ok(edited_again)) = find_edit(&*self.edit).map(|(_, edit)| edit.rewrite(now)) else {
            return EditState::ChangedOnNode;
        };
        if self.before == self.after {
            return EditState::Gone;
        }

        if edited_again == now {
            self.revert(now).map_or(EditState::ChangedOnNode, EditState::InForce)
        } else if list_replaced_lines(now, &edited_again) == list_replaced_lines(&self.before, &self.after) {
            EditState::Gone
        } else {
            EditState::ChangedOnNode
        }
    }

    /// Returns `None` if the lines of the edit are no longer in their places.
    fn revert(&self, now: &[u8]) -> Option<Vec<u8>> {
        let (before, after, mut lines) = (split(&self.before), split(&self.after), split(now));
        let unchanged = align(&after, &lines, true);
        let locate = |line: usize| {
            let (then, now) = unchanged.iter().find(|(then, _)| then.contains(&line))?;
            Some(now.start + line - then.start)
        };

        for (old, new) in align(&before, &after, false).into_iter().rev() {
            let swapped = || find_swapped_line(&after, &lines, &new).filter(|_| old.is_empty()).map(|at| vec![at]);
            let mut added = new.clone().map(locate).collect::<Option<Vec<usize>>>().or_else(swapped)?;
            let start = match added.first() {
                Some(first) => *first,
                None => (0..new.start).rev().find_map(locate).map_or(0, |above| above + 1),
            };

            // The edit may have added the header of a section, which later lines need.
            if old.is_empty() && find_edit(&*self.edit)?.1.adds_header() {
                let last = *added.last()?;
                let next = lines.iter().skip(last + 1).map(|line| line.trim_ascii()).find(|line| !line.is_empty());
                let has_neighbour = next.is_some_and(|line| !line.starts_with(b"["));
                if has_neighbour || last - start >= added.len() {
                    added = vec![last];
                }
            }

            for position in added.into_iter().rev() {
                lines.remove(position);
            }
            lines.splice(start..start, before.get(old)?.iter().copied());
        }

        let (_, line_end) = split_lines(now);
        Some(join_lines(&Vec::from_iter(lines.into_iter().map(Into::into)), line_end))
    }

    /// The entry of `resources` with the same effect. `None` if it would show private text.
    pub fn describe_entry(&self, facts: &Facts) -> Option<String> {
        let replaced = list_replaced_lines(&self.before, &self.after);
        let earlier = match replaced.as_slice() {
            [] => None,
            [line] if !self.is_of_removal() && self.list_private_lines(facts).is_empty() => {
                Some(str::from_utf8(trim_line_end(line)).ok()?)
            }
            _ => return None,
        };

        Some(format_entry(&self.id(), &find_edit(&*self.edit)?.1.describe_reversal(earlier)?))
    }
}

/// An entry of `resources` in one line. Its values are quoted unless they are plain words.
pub fn format_entry(id: &ResourceId, attributes: &[(&str, String)]) -> String {
    let quote = |text: &str| {
        let is_word =
            !text.is_empty() && text != "null" && text.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit());
        if is_word { text.to_owned() } else { PlainValue::from(text).to_json_line() }
    };

    let key = if id.as_str().contains(':') { quote(id.as_str()) } else { id.to_string() };
    let attributes = Vec::from_iter(attributes.iter().map(|(name, value)| format!("{name}: {}", quote(value))));
    format!("{key}: {{{}}}", attributes.join(", "))
}

impl ContentRewrite for RevertedEdit {
    fn rewrite(&self, now: &[u8]) -> Result<Vec<u8>, String> {
        match self.judge(now) {
            EditState::InForce(reverted) => Ok(reverted),
            EditState::Gone | EditState::ChangedOnNode => Ok(now.to_vec()),
        }
    }

    fn title(&self) -> String {
        format!("take back an edit of {}", self.file.path)
    }

    fn present(&self) -> bool {
        false
    }

    /// It comes before the operations that could bring its file.
    fn deferred(&self) -> String {
        "false".to_owned()
    }

    fn describe_search(&self) -> Vec<(&'static str, String)> {
        Vec::new()
    }
}

impl Declared for RevertedEdit {
    fn kind(&self) -> &'static str {
        self.edit.kind()
    }

    fn common(&self) -> &CommonAttributes {
        &self.common
    }
}

impl Resource for RevertedEdit {
    fn requests(&self) -> Vec<FactRequest> {
        self.file.requests()
    }

    fn wanted(&self) -> PlainValue {
        PlainValue::from_texts([("path", self.file.path.as_str()), ("ensure", "absent")])
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, _force: bool) -> Result<Vec<ResourceChange>, Problem> {
        if let Some(found) = self.find_emptied_file(facts) {
            return Ok(vec![path::build_removal(&self.file.path, &found, path::RemovalCommand::File)]);
        }

        let mut changes = self.file.compare(self, facts, effects, false)?;
        for change in &mut changes {
            // The node cannot repeat this edit, so the operation fails if the file has changed.
            change.preparation.clear();
            if let Some(text) = &mut change.diff.text {
                text.covers.extend(self.list_private_lines(facts).into_iter().map(|line| (line, HIDDEN.to_owned())));
            }
        }
        Ok(changes)
    }

    fn claim(&self) -> Option<(&str, PathClaim)> {
        self.edit.claim()
    }

    fn simulate(&self, facts: &mut Facts) {
        if self.find_emptied_file(facts).is_none() {
            return self.file.simulate(self, facts);
        }

        path::simulate_state(facts, &self.file.request(), PathState::simulate_removal);
    }
}

impl RevertedEdit {
    /// The returning lines that no plan may show.
    fn list_private_lines(&self, facts: &Facts) -> Vec<String> {
        let is_public = is_readable_by_all(self, facts) && !NodeMemory::read(facts).has_secret_in(&self.file.path);
        let lines = list_replaced_lines(&self.before, &self.after).into_iter();
        let lines = lines.map(|line| String::from_utf8_lossy(trim_line_end(line)).into_owned());
        lines.filter(|line| !is_public || !cover_possible_secrets(line, false).is_empty()).collect()
    }

    fn find_emptied_file(&self, facts: &Facts) -> Option<PathState> {
        let found: PathState = facts.read(&self.file.request()).ok()?;
        let is_emptied = self.judge(found.content.as_deref()?) == EditState::InForce(Vec::new());
        (self.removes_empty_file && is_emptied && found.kind == PathType::File).then_some(found)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn revert(kind: &str, attributes: &str, before: &str) -> RevertedEdit {
        let edit = build_resource(kind, "/f", &PlainValue::from_yaml(attributes).expect("yaml"), None, None);
        RevertedEdit::new(edit.expect("an edit"), before.as_bytes(), false).expect("it fits")
    }

    #[test]
    fn only_the_lines_of_the_edit_return() {
        const SETTING: &str = "{key: a, value: '2'}";
        const IN_SECTION: &str = "{key: a, value: '2', section: s}";

        for (kind, attributes, before, now, wanted) in [
            ("setting", SETTING, "a = 1\nb = 1\n", "new\na = 2\nb = 9\n", "new\na = 1\nb = 9\n"),
            ("setting", SETTING, "# a = 1\n", "a = 2\n", "# a = 1\n"),
            ("setting", SETTING, "a = 1\r\n", "a = 2\r\nb\r\n", "a = 1\r\nb\r\n"),
            ("setting", SETTING, "a = 1", "a = 2\nb\n", "a = 1\nb\n"),
            ("setting", SETTING, "a = 1\n", "a = 3\n", "changed"),
            ("setting", SETTING, "a = 1\n", "a = 1\n", "gone"),
            ("setting", IN_SECTION, "", "[s]\na = 2\n", ""),
            ("setting", IN_SECTION, "", "[s]\na = 2\nb = 3\n", "[s]\nb = 3\n"),
            ("setting", IN_SECTION, "", "[s]\na = 2\n\nb = 3\n", "[s]\n\nb = 3\n"),
            ("setting", IN_SECTION, "", "[s]\nb = 3\na = 2\n", "[s]\nb = 3\n"),
            ("setting", IN_SECTION, "[r]\na = 2\n[s]\na = 1\n", "[r]\na = 2\n[s]\na = 2\n", "[r]\na = 2\n[s]\na = 1\n"),
            ("line", "line: x", "a\n", "a\nx\ny\n", "a\ny\n"),
            ("line", "line: x", "a\n", "a\ny\n", "gone"),
            ("block", "content: x", "a\n", "a\n# BEGIN suil\nx\n# END suil\nb\n", "a\nb\n"),
            ("block", "content: x", "a\n", "a\n# BEGIN suil\ny\n# END suil\n", "changed"),
            ("replace", "{match: old, text: new}", "old 1\nnew\nold 2\n", "new 1\nnew\nnew 2\n", "old 1\nnew\nold 2\n"),
            ("replace", "{match: old, text: new}", "old 1\n", "other 1\n", "changed"),
        ] {
            let result = match revert(kind, attributes, before).judge(now.as_bytes()) {
                EditState::InForce(text) => String::from_utf8(text).expect("text"),
                EditState::Gone => "gone".to_owned(),
                EditState::ChangedOnNode => "changed".to_owned(),
            };
            assert_eq!(result, wanted, "{kind} {attributes}: {now:?}");
        }
    }
}
