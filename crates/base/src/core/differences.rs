//! Compares texts and lists. `similar` compiles all its algorithms again for each type and each crate that calls it,
//! so all other code calls it through this module.

use similar::{Algorithm, DiffOp, TextDiff};
use std::collections::HashMap;
use std::hash::Hash;
use std::time::Duration;

pub fn diff_lines<'a>(before: &'a str, after: &'a str) -> TextDiff<'a, 'a, str> {
    TextDiff::from_lines(before, after)
}

/// Returns a correct difference, which may not be the shortest if the search takes longer than `timeout`.
pub fn diff_lines_within<'a>(before: &'a str, after: &'a str, timeout: Duration) -> TextDiff<'a, 'a, str> {
    TextDiff::configure().timeout(timeout).diff_lines(before, after)
}

pub fn format_unified_diff(before: &str, after: &str) -> String {
    diff_lines(before, after).unified_diff().to_string()
}

pub fn diff_items<T: Hash + Eq>(before: &[T], after: &[T]) -> Vec<DiffOp> {
    let mut numbers = HashMap::new();
    let mut assign_number = |item| {
        let next = numbers.len();
        *numbers.entry(item).or_insert(next)
    };
    let all: Vec<usize> = before.iter().chain(after).map(&mut assign_number).collect();
    let (before, after) = all.split_at(before.len());
    diff_numbers(before, after)
}

fn diff_numbers(before: &[usize], after: &[usize]) -> Vec<DiffOp> {
    similar::capture_diff_slices(Algorithm::Myers, before, after)
}

#[cfg(test)]
mod tests {
    use super::*;

    proptest::proptest! {
        #[test]
        fn numbered_items_have_the_difference_of_the_items(before in "[a-d]{0,150}", after in "[a-d]{0,150}") {
            let (before, after) = (before.as_bytes(), after.as_bytes());
            assert_eq!(diff_items(before, after), similar::capture_diff_slices(Algorithm::Myers, before, after));
        }
    }
}
