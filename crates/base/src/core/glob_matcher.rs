//! The steps of a pattern, and a matcher that takes linear time per step, whatever the pattern is.

/// One step of a pattern over a name.
#[derive(Clone, PartialEq, Debug)]
pub enum GlobStep {
    /// `*`: any number of characters.
    Any,
    /// `?`
    One,
    Char(char),
    /// `[a-z]`
    Class {
        negated: bool,
        ranges: Vec<(char, char)>,
    },
}

impl GlobStep {
    /// True if the step matches this character. [`GlobStep::Any`] matches any number, which [`matches()`] handles.
    pub fn matches_char(&self, c: char) -> bool {
        match self {
            GlobStep::Any | GlobStep::One => true,
            GlobStep::Char(own) => *own == c,
            GlobStep::Class { negated, ranges } => {
                ranges.iter().any(|(low, high)| (*low..=*high).contains(&c)) != *negated
            }
        }
    }
}

/// True if the steps match the whole `name`. The time is proportional to the product of both lengths.
pub fn matches(pattern: &[GlobStep], name: &str) -> bool {
    let chars: Vec<char> = name.chars().collect();
    let (mut at, mut next) = (0, 0);
    let mut star: Option<(usize, usize)> = None;
    loop {
        match (pattern.get(at), chars.get(next)) {
            (None, None) => return true,
            (Some(GlobStep::Any), _) => {
                star = Some((at, next));
                at += 1;
                continue;
            }
            (Some(part), Some(one)) if part.matches_char(*one) => {
                at += 1;
                next += 1;
                continue;
            }
            _ => {}
        }
        match star {
            Some((part, from)) if from < chars.len() => {
                star = Some((part, from + 1));
                at = part + 1;
                next = from + 1;
            }
            _ => return false,
        }
    }
}

/// Parses a character class whose `[` is before `at`, and returns its end; `None` if it is never closed. One of
/// `negations` at its start negates it.
pub fn parse_class(chars: &[char], mut at: usize, negations: &[char]) -> Option<(GlobStep, usize)> {
    let negated = chars.get(at).is_some_and(|c| negations.contains(c));
    at += usize::from(negated);
    let first = at;
    let mut ranges = Vec::new();
    loop {
        let &low = chars.get(at)?;
        if low == ']' && at > first {
            return Some((GlobStep::Class { negated, ranges }, at + 1));
        }
        match (chars.get(at + 1), chars.get(at + 2)) {
            (Some('-'), Some(&high)) if high != ']' => {
                ranges.push((low, high));
                at += 3;
            }
            _ => {
                ranges.push((low, low));
                at += 1;
            }
        }
    }
}
