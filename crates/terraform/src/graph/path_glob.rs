//! Patterns for whole paths: `*` matches within a name, `**` any number of names; also `?`, `[a-z]`, `{a,b}`, `\`.
//!
//! `globset` would change what they match: its `?` and `[…]` take one byte, so not `é`, and it refuses `[z-a]` and a
//! single `}`.

use suil_base::core::glob_matcher::{self, GlobStep, parse_class};

/// The largest number of patterns from the braces of one pattern.
const MOST: usize = 256;

/// A parsed pattern.
#[derive(Clone, Debug)]
pub struct PathGlob {
    /// The patterns after its braces are expanded. A path must match at least one.
    alternatives: Vec<Vec<GlobSegment>>,
}

/// The part of a pattern between two slashes.
#[derive(Clone, Debug)]
enum GlobSegment {
    /// `**`
    AnyNames,
    Literal(String),
    Pattern(Vec<GlobStep>),
}

impl PathGlob {
    /// # Errors
    /// A bracket or a brace is not closed, or the pattern is too large.
    pub fn new(pattern: &str) -> Result<PathGlob, &'static str> {
        let mut alternatives = Vec::new();
        let mut unparsed = vec![pattern.to_owned()];
        let mut count = 1;
        while let Some(text) = unparsed.pop() {
            let Some(expansions) = expand_braces(&text)? else {
                alternatives.push(split_names(&text).map(parse_segment).collect::<Result<_, _>>()?);
                continue;
            };

            count += expansions.len();
            if count > MOST {
                return Err("it expands to too many patterns");
            }
            unparsed.extend(expansions);
        }
        Ok(PathGlob { alternatives })
    }

    /// True if the whole `path` matches.
    pub fn matches(&self, path: &str) -> bool {
        let is_star = |segment: &GlobSegment| matches!(segment, GlobSegment::AnyNames);
        (self.alternatives.iter())
            .any(|segments| glob_matcher::matches_items(segments, split_names(path), is_star, GlobSegment::matches))
    }

    /// The literal names at the beginning of every match.
    pub fn fixed_prefix(&self) -> String {
        let [segments] = self.alternatives.as_slice() else { return String::new() };
        let names = segments.iter().map_while(|segment| match segment {
            GlobSegment::Literal(name) => Some(name.as_str()),
            _ => None,
        });
        names.collect::<Vec<_>>().join("/")
    }
}

impl GlobSegment {
    fn matches(&self, name: &str) -> bool {
        match self {
            GlobSegment::AnyNames => true,
            GlobSegment::Literal(literal) => literal == name,
            GlobSegment::Pattern(steps) => glob_matcher::matches(steps, name),
        }
    }
}

fn split_names(path: &str) -> impl Iterator<Item = &str> + Clone {
    path.split('/').filter(|name| !name.is_empty())
}

/// The expansions of the first brace of a pattern; `None` if it has no brace.
fn expand_braces(pattern: &str) -> Result<Option<Vec<String>>, &'static str> {
    let (mut depth, mut open, mut cuts, mut escaped, mut class) = (0, 0, Vec::new(), false, false);
    for (at, c) in pattern.char_indices() {
        if std::mem::take(&mut escaped) {
            continue;
        }
        match c {
            '\\' => escaped = true,
            '[' if depth == 0 => class = true,
            ']' => class = false,
            _ if class => {}
            '{' => {
                if depth == 0 {
                    open = at;
                    cuts.push(at);
                }
                depth += 1;
            }
            ',' if depth == 1 => cuts.push(at),
            '}' if depth > 0 => {
                depth -= 1;
                if depth == 0 {
                    cuts.push(at);
                    let (before, after) = (pattern.get(..open).unwrap_or(""), pattern.get(at + 1..).unwrap_or(""));
                    let between = cuts.windows(2).filter_map(|cut| match cut {
                        [from, to] => pattern.get(from + 1..*to),
                        _ => None,
                    });
                    return Ok(Some(between.map(|middle| format!("{before}{middle}{after}")).collect()));
                }
            }
            _ => {}
        }
    }
    if depth > 0 { Err("a `{` is not closed") } else { Ok(None) }
}

fn parse_segment(name: &str) -> Result<GlobSegment, &'static str> {
    if name == "**" {
        return Ok(GlobSegment::AnyNames);
    }

    let chars: Vec<char> = name.chars().collect();
    let mut steps = Vec::new();
    let mut at = 0;
    while let Some(&c) = chars.get(at) {
        at += 1;
        match c {
            '*' => steps.push(GlobStep::Any),
            '?' => steps.push(GlobStep::One),
            '[' => {
                let (step, next) = parse_class(&chars, at, &['!', '^']).ok_or("a `[` is not closed")?;
                steps.push(step);
                at = next;
            }
            '\\' => {
                steps.push(GlobStep::Char(*chars.get(at).ok_or("it ends with a `\\`")?));
                at += 1;
            }
            c => steps.push(GlobStep::Char(c)),
        }
    }
    let plain = steps.iter().map(|step| match step {
        GlobStep::Char(c) => Some(*c),
        _ => None,
    });
    let literal: Option<String> = plain.collect();
    Ok(literal.map_or(GlobSegment::Pattern(steps), GlobSegment::Literal))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_star_stays_in_a_name_and_two_span_any_number_of_names() {
        let table = [
            ("stacks/**", "stacks", true),
            ("stacks/**", "stacks/a/b", true),
            ("stacks/**", "stacksx/a", false),
            ("stacks/*", "stacks/a/b", false),
            ("**/*.md", "a.md", true),
            ("**/*.md", "x/y/a.md", true),
            ("**/README*", "READMEs/note.txt", false),
            ("a/**/b", "a/b", true),
            ("a/**/b/**/c", "a/x/b/y/b/z/c", true),
            ("a**", "ab/c", false),
            ("env/*.tfvars", "env/eu.tfvars", true),
            ("{stacks,infra}/*/{a,b{1,2}}", "infra/x/b2", true),
            ("{stacks,infra}/*/{a,b{1,2}}", "infra/x/b3", false),
            ("[!a-c]x", "dx", true),
            ("[a-c]x", "dx", false),
            ("a\\*", "a*", true),
            ("a\\*", "ab", false),
            ("*/**", "stacks", true),
            ("caf?", "café", true),
            ("caf??", "café", false),
            ("[à-ü][!é]", "éè", true),
            ("*\\\\xc3", "a\\xc3", true),
            ("*\\{a\\}\\[0]}", "x{a}[0]}", true),
            ("[]-a][+--][a!]", "^-!", true),
            ("[z-a]", "m", false),
            ("[[:alpha:]]", "a]", true),
            ("a[!x]b", "a/b", false),
            ("***", "a/b", false),
            ("a{,/b}", "a", true),
            ("**/a", "x\ny//a/", true),
        ];
        for (pattern, path, want) in table {
            assert_eq!(PathGlob::new(pattern).expect(pattern).matches(path), want, "{pattern} {path}");
        }
    }

    #[test]
    fn what_is_never_closed_is_refused() {
        for pattern in ["a[", "{a,b", "a\\", "x/[a-"] {
            assert!(PathGlob::new(pattern).is_err(), "{pattern}");
        }
        assert!(PathGlob::new(&"{a,b}".repeat(9)).is_err());
    }

    #[test]
    fn a_long_pattern_matches() {
        assert!(PathGlob::new(&"?".repeat(50_000)).expect("a glob").matches(&"é".repeat(50_000)));
    }

    #[test]
    fn many_stars_take_no_exponential_time() {
        let glob = PathGlob::new(&format!("{}b", "**/*a*/".repeat(60))).expect("a glob");
        assert!(!glob.matches(&"aa/".repeat(150)));
    }

    #[test]
    fn the_fixed_part_is_what_every_match_begins_with() {
        let fixed = |pattern: &str| PathGlob::new(pattern).expect(pattern).fixed_prefix();
        assert_eq!(
            (fixed("env/prod/*.tfvars"), fixed("**"), fixed("a/b")),
            ("env/prod".into(), "".into(), "a/b".into())
        );
    }
}
