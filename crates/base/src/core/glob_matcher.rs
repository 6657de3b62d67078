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
    matches_items(pattern, name.chars(), |step| matches!(step, GlobStep::Any), GlobStep::matches_char)
}

/// The same for other items than characters, such as the names of a path. A star matches any number of items, and every
/// other step matches one.
pub fn matches_items<Step, Items: Iterator + Clone>(
    pattern: &[Step],
    mut items: Items,
    is_star: impl Fn(&Step) -> bool,
    matches_item: impl Fn(&Step, Items::Item) -> bool,
) -> bool {
    let mut steps = pattern.iter();
    let mut after_star = None;
    loop {
        let step = steps.next();
        if step.is_some_and(&is_star) {
            after_star = Some((steps.clone(), items.clone()));
            continue;
        }

        match (step, items.next()) {
            (None, None) => return true,
            (Some(step), Some(item)) => {
                if matches_item(step, item) {
                    continue;
                }
            }
            _ => {}
        }

        // The last star takes one more item, and the steps after it start again.
        let Some((later_steps, later_items)) = &mut after_star else { return false };
        if later_items.next().is_none() {
            return false;
        }
        (steps, items) = (later_steps.clone(), later_items.clone());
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
