//! Formats lists of nodes: consecutive numbers are combined, and long lists are broken at commas.

use super::terminal_text::{self};
use suil_base::core::plural::format_count;
use suil_hosts::catalogue::number_ranges;

/// Sorts names, numbers in them by value. Names that differ in one number become `web-[01-12,20].example.com`, if there
/// are at least four, or three with consecutive numbers. `--node` takes this as a pattern.
pub fn fold_names<'a>(names: impl IntoIterator<Item = &'a str>) -> Vec<String> {
    let mut names: Vec<&str> = names.into_iter().collect();
    names.sort_by_cached_key(|name| (split_numbers(name), *name));
    let mut rest = names.as_slice();
    let mut out = Vec::new();
    while let Some((first, others)) = rest.split_first() {
        let folded = find_numbered_names(rest).and_then(|group| Some((group.fold()?, group.numbers.len())));
        match folded {
            Some((text, length)) => {
                out.push(text);
                rest = rest.get(length..).unwrap_or_default();
            }
            None => {
                out.push((*first).to_owned());
                rest = others;
            }
        }
    }
    out
}

/// The parts of a name, such that names are in order if their parts are: each text, and the number after it by its length
/// and digits.
fn split_numbers(name: &str) -> Vec<(&str, usize, &str)> {
    let mut parts = Vec::new();
    let mut rest = name;
    while !rest.is_empty() {
        let (text, behind) = rest.split_at(rest.find(|c: char| c.is_ascii_digit()).unwrap_or(rest.len()));
        let (number, behind) = behind.split_at(behind.find(|c: char| !c.is_ascii_digit()).unwrap_or(behind.len()));
        let digits = number.trim_start_matches('0');
        parts.push((text, digits.len(), digits));
        rest = behind;
    }
    parts
}

/// Names that differ only in one number.
struct NumberedNames<'a> {
    before: &'a str,
    after: &'a str,
    numbers: Vec<&'a str>,
}

impl NumberedNames<'_> {
    /// All names as one. `None` if there are too few to save space.
    fn fold(&self) -> Option<String> {
        let mut ranges: Vec<(&str, &str, usize)> = Vec::new();
        for number in &self.numbers {
            match ranges.last_mut().filter(|(_, last, _)| increment_number(last).as_deref() == Some(*number)) {
                Some((_, last, length)) => (*last, *length) = (number, *length + 1),
                None => ranges.push((number, number, 1)),
            }
        }
        let is_short = self.numbers.len() > 3 || ranges.iter().any(|(.., length)| *length > 2);
        let format = |(first, last, length): &(&str, &str, usize)| match length {
            1 => (*first).to_owned(),
            2 => format!("{first},{last}"),
            _ => format!("{first}-{last}"),
        };
        let ranges: Vec<String> = ranges.iter().map(format).collect();
        is_short.then(|| format!("{}[{}]{}", self.before, ranges.join(","), self.after))
    }
}

/// The longest start of `names` in which only one number differs.
fn find_numbered_names<'a>(names: &[&'a str]) -> Option<NumberedNames<'a>> {
    let (first, second) = (*names.first()?, names.get(1)?);
    let split = |(from, to): (usize, usize)| Some((first.get(..from)?, first.get(from..to)?, first.get(to..)?));
    let mut numbers = number_ranges::find_numbers(first).filter_map(split);
    let (before, number, after) = numbers.find(|(before, _, after)| find_number(second, before, after).is_some())?;
    let others = names.iter().skip(1).map_while(|name| find_number(name, before, after));
    Some(NumberedNames { before, after, numbers: std::iter::once(number).chain(others).collect() })
}

/// The number in a name that consists of `before`, the number and `after`.
fn find_number<'a>(name: &'a str, before: &str, after: &str) -> Option<&'a str> {
    let middle = name.strip_prefix(before)?.strip_suffix(after)?;
    (!middle.is_empty() && middle.bytes().all(|byte| byte.is_ascii_digit())).then_some(middle)
}

/// The number after `number`, with the same width if that has leading zeros.
fn increment_number(number: &str) -> Option<String> {
    let next = number.parse::<u64>().ok()?.checked_add(1)?;
    let width = number.len();
    let text = if number.starts_with('0') { format!("{next:0width$}") } else { next.to_string() };
    (!number.starts_with('0') || text.len() == width).then_some(text)
}

/// The nodes in lines of about `columns`: `db, web-[01-12] (13 nodes)`.
pub fn wrap_nodes(nodes: &[&str], columns: usize) -> Vec<String> {
    let mut lines = wrap_names(&fold_names(nodes.iter().copied()), 0, columns);
    if let (Some(last), more @ 2..) = (lines.last_mut(), nodes.len()) {
        last.push_str(&format!(" ({})", format_count(more, "node")));
    }
    lines
}

/// Joins names with commas into lines of at most `columns`. The first line begins after `used` columns. A name that is too
/// long for a line is broken after a comma in its brackets.
pub fn wrap_names(names: &[String], used: usize, columns: usize) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    let mut width = used;
    for (i, name) in names.iter().enumerate() {
        let name = if i + 1 < names.len() { format!("{name},") } else { name.clone() };
        let is_long = terminal_text::measure_width(&name) > columns;
        let pieces: Vec<&str> = if is_long { name.split_inclusive(',').collect() } else { vec![&name] };
        for (j, piece) in pieces.into_iter().enumerate() {
            let gap = if i > 0 && j == 0 { " " } else { "" };
            let more = gap.len() + terminal_text::measure_width(piece);
            match lines.last_mut() {
                Some(line) if width + more <= columns => {
                    line.push_str(gap);
                    line.push_str(piece);
                    width += more;
                }
                last => {
                    width = if last.is_some() { 0 } else { used } + more - gap.len();
                    lines.push(piece.to_owned());
                }
            }
        }
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;
    use suil_hosts::catalogue::NameGlob;

    #[test]
    fn numbers_that_follow_each_other_are_folded() {
        let fold = |names: &str| super::fold_names(names.split(' ')).join(" ");
        assert_eq!(fold("db web-01 web-02 web-03 web-05"), "db web-[01-03,05]");
        assert_eq!(fold("web-08.a web-09.a web-10.a web-11.b"), "web-[08-10].a web-11.b");
        assert_eq!(fold("n9 n10 n11"), "n[9-11]");
        assert_eq!(fold("a1b1 a1b2 a1b3"), "a1b[1-3]");
        assert_eq!(fold("web-01 web-02"), "web-01 web-02");
        assert_eq!(fold("a b c"), "a b c");
        assert_eq!(fold("n1 n5 n9"), "n1 n5 n9");
        assert_eq!(fold("n1 n5 n9 n13 n14 n20.a"), "n[1,5,9,13,14] n20.a");
        assert_eq!(fold("x98 x99 x100 x102"), "x[98-100,102]");
        assert_eq!(fold("n1 n10 n11 n2 n3 n8 n9 b"), "b n[1-3,8-11]");
    }

    #[test]
    fn a_long_list_is_broken_at_commas() {
        let parts: Vec<String> = ["alpha", "beta", "gamma"].map(str::to_owned).to_vec();
        assert_eq!(wrap_names(&parts, 0, 12), ["alpha, beta,", "gamma"]);
        assert_eq!(wrap_names(&parts, 3, 12), ["alpha,", "beta, gamma"]);
        let parts = ["db", "web-[01,03,05,07,09].a"].map(str::to_owned);
        assert_eq!(wrap_names(&parts, 0, 12), ["db, web-[01,", "03,05,07,", "09].a"]);
    }

    #[test]
    fn folded_names_are_a_pattern_that_matches_them() {
        for names in ["web-01.a web-02.a web-03.a web-07.a", "n8 n9 n10 n11 n100 n102", "r1n1 r1n2 r1n3 r1n5 r2n1"] {
            let folded = super::fold_names(names.split(' '));
            assert!(folded.len() < names.split(' ').count());
            for name in names.split(' ') {
                assert!(folded.iter().any(|pattern| NameGlob::new(pattern).matches(name)), "{name} {folded:?}");
            }
        }
    }
}
