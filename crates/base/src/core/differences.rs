//! Compares texts and lists. `similar` would compile all its algorithms again for each type and each crate that calls it,
//! so this module numbers the items, and calls only one algorithm.

use super::clock;
use similar::algorithms::{Capture, Compact, Replace, myers};
use similar::udiff::UnifiedHunkHeader;
use similar::{Change, DiffOp, DiffableStr};
use std::collections::HashMap;
use std::hash::Hash;
use std::time::{Duration, Instant};

/// The number of unchanged lines around a change.
pub const CONTEXT: usize = 3;

/// The difference between two texts. Each line has its line end.
pub struct LineDiff<'a> {
    before: Vec<&'a str>,
    after: Vec<&'a str>,
    steps: Vec<DiffOp>,
}

/// Changes that are close to each other, with their context.
pub struct DiffHunk<'a> {
    /// `@@ -1,3 +1,3 @@`
    pub header: String,
    pub lines: Vec<Change<&'a str>>,
}

impl<'a> LineDiff<'a> {
    pub fn new(before: &'a str, after: &'a str) -> LineDiff<'a> {
        LineDiff::until(before, after, None)
    }

    /// Returns a correct difference, which may not be the shortest if the search takes longer than `timeout`.
    pub fn within(before: &'a str, after: &'a str, timeout: Duration) -> LineDiff<'a> {
        LineDiff::until(before, after, clock::instant().checked_add(timeout))
    }

    fn until(before: &'a str, after: &'a str, deadline: Option<Instant>) -> LineDiff<'a> {
        let (before, after) = (before.tokenize_lines(), after.tokenize_lines());
        let steps = diff_numbers(&number_items(&before, &after), before.len(), deadline);
        LineDiff { before, after, steps }
    }

    /// All lines of both texts, also the unchanged ones.
    pub fn list_lines(&self) -> Vec<Change<&'a str>> {
        self.list_lines_of(&self.steps)
    }

    pub fn list_hunks(&self) -> Vec<DiffHunk<'a>> {
        let groups = similar::group_diff_ops(self.steps.clone(), CONTEXT);
        let build_hunk = |steps: &Vec<DiffOp>| DiffHunk {
            header: UnifiedHunkHeader::new(steps).to_string(),
            lines: self.list_lines_of(steps),
        };
        groups.iter().filter(|steps| !steps.is_empty()).map(build_hunk).collect()
    }

    fn list_lines_of(&self, steps: &[DiffOp]) -> Vec<Change<&'a str>> {
        steps.iter().flat_map(|step| step.iter_changes(&self.before, &self.after)).collect()
    }

    /// The text of `diff -u`, without the names of the files.
    pub fn format_unified(&self) -> String {
        let mut text = String::new();
        for hunk in self.list_hunks() {
            text += &format!("{}\n", hunk.header);
            for line in hunk.lines {
                let remark = if line.missing_newline() { "\n\\ No newline at end of file\n" } else { "" };
                text += &format!("{}{}{remark}", line.tag(), line.value());
            }
        }
        text
    }
}

pub fn format_unified_diff(before: &str, after: &str) -> String {
    LineDiff::new(before, after).format_unified()
}

pub fn diff_items<T: Hash + Eq>(before: &[T], after: &[T]) -> Vec<DiffOp> {
    diff_numbers(&number_items(before, after), before.len(), None)
}

/// Equal items get the same number.
fn number_items<T: Hash + Eq>(before: &[T], after: &[T]) -> Vec<usize> {
    let mut numbers = HashMap::new();
    let assign_number = |item| {
        let next = numbers.len();
        *numbers.entry(item).or_insert(next)
    };
    before.iter().chain(after).map(assign_number).collect()
}

/// Compares the first `count` numbers with the others.
fn diff_numbers(numbers: &[usize], count: usize, deadline: Option<Instant>) -> Vec<DiffOp> {
    let (before, after) = numbers.split_at(count);
    let mut steps = Compact::new(Replace::new(Capture::new()), before, after);

    let Ok(()) = myers::diff_deadline(&mut steps, before, 0..before.len(), after, 0..after.len(), deadline);
    steps.into_inner().into_inner().into_ops()
}

#[cfg(test)]
mod tests {
    use super::*;

    proptest::proptest! {
        #[test]
        fn the_unified_diff_is_that_of_the_library(before in "[a-c\r\n\n\n]{0,600}", after in "[a-c\r\n\n\n]{0,600}", at in 0..600usize) {
            let edited = before.get(..at).unwrap_or_default().to_owned() + "x\n" + before.get(at..).unwrap_or_default();
            for after in [&after, &edited, &before] {
                let expected = similar::TextDiff::from_lines(&before, after).unified_diff().to_string();
                assert_eq!(format_unified_diff(&before, after), expected);
            }
        }
    }
}
