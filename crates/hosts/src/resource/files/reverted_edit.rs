//! Takes back an edit, such as a `line`, that is no longer declared. Only the lines that the edit changed are restored,
//! so all other changes to the file stay.

use super::edited_lines::EditedLines;
use super::file_edit::{ContentRewrite, FileEdit, find_edit, join_lines, split_lines, trim_line_end};
use super::line_search::{find_differing_lines, find_line_end};
use crate::resource::shared::node_memory::NodeMemory;
use crate::resource::shared::node_text::redact::HIDDEN;
use crate::resource::shared::path::{self, PathState, PathType};
use crate::resource::shared::*;
use similar::DiffTag;
use std::ops::Range;
use suil_base::core::differences::diff_items;

#[derive(Debug)]
pub struct RevertedEdit {
    /// The original edit, with `reversal` in place of its own rewrite.
    file: FileEdit,
    reversal: Arc<Reversal>,
    /// True if an edit created the file, so that the file is removed with its last line.
    removes_empty_file: bool,
}

/// The rewrite that takes `original` back.
#[derive(Debug)]
struct Reversal {
    original: Arc<dyn ContentRewrite>,
    /// The file from before the first edit. Edits that were made together share it.
    before: Arc<[u8]>,
    /// What the edit has changed in that text.
    places: Vec<EditedLines>,
}

/// The state of an edit in the present text of its file.
#[derive(PartialEq, Eq, Debug)]
pub enum EditState {
    /// The file still has the edit. The value is the content of the file without it.
    InForce(Vec<u8>),
    /// The file no longer has the edit, or the edit never changed it.
    Gone,
    /// Someone has changed the lines of the edit, so suil leaves them alone.
    ChangedOnNode,
}

/// Compares two texts. Returns pairs of line ranges in `old` and `new`: the equal ranges with `are_equal`, or else the
/// differing ones. Ignores line ends.
pub(super) fn align(old: &[&[u8]], new: &[&[u8]], are_equal: bool) -> Vec<(Range<usize>, Range<usize>)> {
    let [old, new] = [old, new].map(|lines| Vec::from_iter(lines.iter().map(|line| trim_line_end(line))));
    let ranges = diff_items(&old, &new).into_iter().map(|step| step.as_tag_tuple());
    ranges.filter(|(tag, ..)| (*tag == DiffTag::Equal) == are_equal).map(|(_, old, new)| (old, new)).collect()
}

/// The lines of `old` that `new` lacks.
pub(super) fn list_replaced_lines<'a>(old: &'a [u8], new: &[u8]) -> Vec<&'a [u8]> {
    let [old_range, new_range] = find_differing_lines(old, new);
    let lines = split_lines(&old[old_range]);
    let are_equal = false;
    align(&lines, &split_lines(&new[new_range]), are_equal)
        .into_iter()
        .filter_map(|(range, _)| lines.get(range))
        .flatten()
        .copied()
        .collect()
}

/// Finds a single added line that has since changed places with the line above it. A diff may report either of the two
/// lines as the one that moved. `then` is the file right after the edit, and `added` is a range in it.
fn find_swapped_line(then: &[&[u8]], now: &[&[u8]], added: &Range<usize>) -> Option<usize> {
    let [above, line] = then.get(added.start.checked_sub(1)?..added.end)? else { return None };
    let position = now.iter().position(|other| other == line)?;
    now.get(position..)?.contains(above).then_some(position)
}

impl RevertedEdit {
    /// Returns `None` if the edit does not fit the earlier text.
    /// `before` is the content of the file from before the first edit.
    pub fn new(edit: Arc<dyn Resource>, before: Arc<[u8]>, removes_empty_file: bool) -> Option<RevertedEdit> {
        let mut file = find_edit(&*edit)?.0.clone();
        let after = file.rewrite.rewrite(&before).ok()?;
        let places = EditedLines::list(&*file.rewrite, &before, &after);
        let reversal = Arc::new(Reversal { original: file.rewrite, before, places });

        file.rewrite = reversal.clone();
        // The edit is no longer declared, so it has no place in the data and needs nothing.
        file.common = CommonAttributes { place: None, needs: Vec::new(), ..file.common };
        Some(RevertedEdit { file, reversal, removes_empty_file })
    }

    /// True if the edit has removed lines with `ensure: absent`.
    pub fn is_of_removal(&self) -> bool {
        !self.reversal.original.present()
    }

    /// True if the edit has removed lines, and the file still lacks them.
    pub fn is_lasting_removal(&self, now: &[u8]) -> bool {
        let Reversal { original, places, .. } = &*self.reversal;
        self.is_of_removal() && !places.is_empty() && original.rewrite(now).is_ok_and(|edited| edited == now)
    }

    pub(super) fn as_edit(&self) -> &FileEdit {
        &self.file
    }

    /// Adapts a change of [`RevertedEdit::as_edit`] to a reversal.
    pub(super) fn complete_change(&self, change: &mut ResourceChange, facts: &Facts) {
        // The `preparation` would let the node repeat the edit on a file that has changed since the plan. It cannot
        // do that for a reversal, so the operation fails instead.
        change.preparation.clear();
        if let Some(text) = &mut change.diff.text {
            text.covers.extend(self.list_private_lines(facts).into_iter().map(|line| (line, HIDDEN.to_owned())));
        }
    }

    pub fn judge(&self, now: &[u8]) -> EditState {
        self.reversal.judge(now)
    }

    /// The entry of `resources` that a user could write to take the edit back; `None` if it would show private text.
    pub fn describe_entry(&self, facts: &Facts) -> Option<String> {
        let earlier = match self.reversal.list_restored_lines().as_slice() {
            [] => None,
            [line] if !self.is_of_removal() && self.list_private_lines(facts).is_empty() => {
                Some(str::from_utf8(trim_line_end(line)).ok()?)
            }
            _ => return None,
        };
        Some(format_entry(&self.id(), &self.reversal.original.describe_reversal(earlier)?))
    }

    /// The restored lines that no plan may show.
    fn list_private_lines(&self, facts: &Facts) -> Vec<String> {
        let is_public = is_readable_by_all(self, facts) && !NodeMemory::read(facts).has_secret_in(&self.file.path);
        let lines = self.reversal.list_restored_lines().into_iter();
        let lines = lines.map(|line| String::from_utf8_lossy(trim_line_end(line)).into_owned());
        let is_written_by_suil = false;
        let may_have_secret = |line: &str| !cover_possible_secrets(line, is_written_by_suil).is_empty();
        lines.filter(|line| !is_public || may_have_secret(line)).collect()
    }

    /// Returns the state of the file if it is to be removed, because nothing is left in it without the edit.
    fn find_emptied_file(&self, facts: &Facts) -> Option<PathState> {
        if !self.removes_empty_file {
            return None;
        }

        let state: PathState = facts.read(&self.file.request()).ok()?;
        let is_emptied = self.judge(state.content.as_deref()?) == EditState::InForce(Vec::new());
        (is_emptied && state.kind == PathType::File).then_some(state)
    }
}

impl Reversal {
    fn list_restored_lines(&self) -> Vec<&[u8]> {
        self.places.iter().flat_map(|place| &place.old).map(Vec::as_slice).collect()
    }

    fn judge(&self, now: &[u8]) -> EditState {
        let Ok(edited_again) = self.original.rewrite(now) else { return EditState::ChangedOnNode };
        if self.places.is_empty() {
            return EditState::Gone;
        }

        // If repeating the edit changes nothing, the file still has it. If it replaces the same lines as the first
        // time, those lines are back.
        if edited_again == now {
            let reverted = EditedLines::revert(&self.places, &*self.original, now);
            reverted.or_else(|| self.revert_by_comparison(now)).map_or(EditState::ChangedOnNode, EditState::InForce)
        } else if list_replaced_lines(now, &edited_again) == self.list_restored_lines() {
            EditState::Gone
        } else {
            EditState::ChangedOnNode
        }
    }

    /// Returns `None` if the lines of the edit are no longer in their places.
    fn revert_by_comparison(&self, now: &[u8]) -> Option<Vec<u8>> {
        let edited = self.original.rewrite(&self.before).ok()?;
        let (before, after, mut lines) = (split_lines(&self.before), split_lines(&edited), split_lines(now));
        let line_end = find_line_end(now);

        // `locate` finds the current position of a line of `after`.
        let are_equal = true;
        let unchanged = align(&after, &lines, are_equal);
        let locate = |line: usize| {
            let (then, now) = unchanged.iter().find(|(then, _)| then.contains(&line))?;
            Some(now.start + line - then.start)
        };

        // Put the `old` lines back in place of the `new` ones, from the end of the file, so that positions stay valid.
        let are_equal = false;
        for (old, new) in align(&before, &after, are_equal).into_iter().rev() {
            let mut added = match new.clone().map(locate).collect::<Option<Vec<usize>>>() {
                None if old.is_empty() => vec![find_swapped_line(&after, &lines, &new)?],
                positions => positions?,
            };
            let start = match added.first() {
                Some(first) => *first,
                // The edit has only removed lines. They return below the nearest earlier line that the file still has.
                None => (0..new.start).rev().find_map(locate).map_or(0, |above| above + 1),
            };

            // If the edit added the header of a section, the header stays for other lines that the section has gained.
            if old.is_empty() && self.original.adds_header() {
                let last = *added.last()?;
                let next = lines.iter().skip(last + 1).map(|line| line.trim_ascii()).find(|line| !line.is_empty());
                let has_neighbour = next.is_some_and(|line| !line.starts_with(b"["));
                let has_lines_between = last - start >= added.len();
                if has_neighbour || has_lines_between {
                    added = vec![last];
                }
            }

            for position in added.into_iter().rev() {
                lines.remove(position);
            }
            lines.splice(start..start, before.get(old)?.iter().copied());
        }
        Some(join_lines(lines, line_end))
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

impl ContentRewrite for Reversal {
    fn rewrite(&self, now: &[u8]) -> Result<Vec<u8>, String> {
        match self.judge(now) {
            EditState::InForce(reverted) => Ok(reverted),
            EditState::Gone | EditState::ChangedOnNode => Ok(now.to_vec()),
        }
    }

    fn title(&self, path: &str) -> String {
        format!("take back an edit of {path}")
    }

    fn add_wanted(&self, wanted: &mut PlainValue) {
        wanted.set("ensure", "absent");
    }

    fn present(&self) -> bool {
        false
    }

    /// The node never needs this command, because a reversal comes before all operations that could bring its file.
    fn to_shell_command(&self, _path: &str) -> String {
        "false".to_owned()
    }

    fn describe_search(&self) -> Vec<(&'static str, String)> {
        Vec::new()
    }
}

impl Declared for RevertedEdit {
    fn kind(&self) -> &'static str {
        self.file.kind()
    }

    fn common(&self) -> &CommonAttributes {
        &self.file.common
    }
}

impl Resource for RevertedEdit {
    fn requests(&self) -> Vec<FactRequest> {
        self.file.requests()
    }

    fn wanted(&self) -> PlainValue {
        self.file.wanted()
    }

    fn compare(&self, facts: &Facts, effects: &PlannedEffects, _force: bool) -> Result<Vec<ResourceChange>, Problem> {
        if let Some(state) = self.find_emptied_file(facts) {
            return Ok(vec![path::build_removal(&self.file.path, &state, path::RemovalCommand::File)]);
        }

        let force = false;
        let mut changes = self.file.compare(facts, effects, force)?;
        changes.iter_mut().for_each(|change| self.complete_change(change, facts));
        Ok(changes)
    }

    fn claim(&self) -> Option<(&str, PathClaim)> {
        self.file.claim()
    }

    fn simulate(&self, facts: &mut Facts) {
        if self.find_emptied_file(facts).is_none() {
            return self.file.simulate(facts);
        }

        path::simulate_state(facts, &self.file.request(), PathState::simulate_removal);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn revert(kind: &str, attributes: &str, before: &str) -> RevertedEdit {
        let edit = build_resource(kind, "/f", &PlainValue::from_yaml(attributes).expect("yaml"), None, None);
        RevertedEdit::new(edit.expect("an edit"), before.as_bytes().into(), false).expect("it fits")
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
