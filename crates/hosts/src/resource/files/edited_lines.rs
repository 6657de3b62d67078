//! Takes an edit back by searching for the lines that it has written. Unlike a comparison of whole texts, this does not become
//! slower with the other changes of the file, and it never confuses the lines of two sections.

use super::file_edit::{ContentRewrite, split_lines, trim_line_end};
use super::line_search::{
    LineRange, find_differing_lines, find_equal_lines, find_line_at, find_line_end, replace_lines,
};
use super::reverted_edit::align;

/// The changes of an edit at one place of its file. All lines but the old ones are without their line ends.
#[derive(Debug)]
pub struct EditedLines {
    pub old: Vec<Vec<u8>>,
    new: Vec<Vec<u8>>,
    above: Vec<u8>,
    below: Vec<u8>,
    /// True if the edit may have added a header above its line.
    may_have_header: bool,
    /// True if no other place had the new lines after the edit.
    was_unique: bool,
}

impl EditedLines {
    /// All places at which `edit` has turned `before` into `after`.
    pub fn list(edit: &dyn ContentRewrite, before: &[u8], after: &[u8]) -> Vec<EditedLines> {
        let [old_range, new_range] = find_differing_lines(before, after);
        let (old_lines, new_lines) = (split_lines(&before[old_range]), split_lines(&after[new_range.clone()]));
        let find_start = |line: usize| new_range.start + new_lines[..line].iter().map(|line| line.len()).sum::<usize>();
        let read_line = |position: usize| trim_line_end(&after[find_line_at(after, position)]).to_vec();

        let (mut places, are_equal) = (Vec::new(), false);
        for (old, new) in align(&old_lines, &new_lines, are_equal) {
            let (start, end) = (find_start(new.start), find_start(new.end));
            let mut place = EditedLines {
                may_have_header: old.is_empty() && edit.adds_header(),
                old: old_lines[old].iter().map(|line| line.to_vec()).collect(),
                new: new_lines[new].iter().map(|line| trim_line_end(line).to_vec()).collect(),
                above: start.checked_sub(1).map(read_line).unwrap_or_default(),
                below: if end < after.len() { read_line(end) } else { Vec::new() },
                was_unique: false,
            };
            place.was_unique = place.find_own_lines(edit, after).is_some();
            places.push(place);
        }
        places
    }

    /// Returns the text without the edit; `None` if the search leaves any doubt about the place of its lines.
    pub fn revert(places: &[EditedLines], edit: &dyn ContentRewrite, now: &[u8]) -> Option<Vec<u8>> {
        let ranges: Vec<LineRange> = places.iter().map(|place| place.locate(edit, now)).collect::<Option<_>>()?;
        if !ranges.is_sorted_by(|one, next| one.end <= next.start) {
            return None;
        }

        let old_texts = Vec::from_iter(places.iter().map(|place| place.old.concat()));
        Some(replace_lines(now, ranges.into_iter().zip(old_texts.iter().map(Vec::as_slice))))
    }

    /// The new lines without a header, if the part of the text that the edit is about has them exactly once.
    fn find_own_lines(&self, edit: &dyn ContentRewrite, content: &[u8]) -> Option<LineRange> {
        let last = self.new.last()?;
        let text = if self.may_have_header { last.clone() } else { self.new.join(find_line_end(content)) };
        let part = edit.find_part(content)?;

        let mut found = find_equal_lines(&content[part.clone()], &text);
        let lines = found.next().filter(|_| found.next().is_none())?;
        Some(part.start + lines.start..part.start + lines.end)
    }

    /// The lines that give way to the old ones.
    fn locate(&self, edit: &dyn ContentRewrite, now: &[u8]) -> Option<LineRange> {
        let lines = self.find_own_lines(edit, now).filter(|_| self.was_unique)?;
        let (upper, lower) = (&now[..lines.start], &now[lines.end..]);

        let has = |text: &[u8], line: &[u8]| find_equal_lines(text, line).next().is_some();
        let is_only_in = |text, other, line: &[u8]| !line.is_empty() && !has(other, line) && has(text, line);
        if is_only_in(lower, upper, &self.above) || is_only_in(upper, lower, &self.below) {
            return None;
        }

        // A header stays for other lines that its section has gained.
        let has_neighbour = lower.trim_ascii_start().first().is_some_and(|sign| *sign != b'[');
        if self.may_have_header && !has_neighbour {
            let text = self.new.join(find_line_end(now));
            return find_equal_lines(now, &text).find(|all| all.end == lines.end).or(Some(lines));
        }
        Some(lines)
    }
}
