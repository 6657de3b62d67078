//! `replace`: every match of a regular expression in a file that others edit as well.

use super::edit_attributes::{EditOptions, FileValidation, build_regex};
use super::file_edit::{ContentRewrite, FileEdit, declare_edit_kind, edit_methods};
use crate::impl_declared;
use crate::resource::shared::*;
use regex::bytes::{Captures, Regex, RegexBuilder};
use suil_base::core::shell;

pub const KIND: ResourceKind = declare_edit_kind(
    "replace",
    "Replaces every match of a regular expression in a file.",
    ReplaceAttributes::TABLE,
    build,
);

#[derive(Attributes)]
struct ReplaceAttributes {
    /// The regular expression to look for.
    #[attribute(name = "match", in_id, required_when = "without a label", read = read_pattern)]
    pattern: Regex,
    /// The replacement, in which `\1` is the first group of the match.
    #[attribute(required_when = "unless `with` is set")]
    text: Option<String>,
    /// Another name for `text`.
    with: Option<String>,
    /// The largest number of matches to accept; with more matches, suil fails.
    #[attribute(if_omitted = "no limit")]
    count: Option<i64>,
    #[attribute(flatten)]
    validation: FileValidation,
}

#[derive(Debug)]
pub(super) struct ReplaceResource {
    common: CommonAttributes,
    pub(super) edit: FileEdit,
    pattern: Regex,
    /// The replacement as it was written.
    text: String,
    parts: Vec<ReplacementPart>,
    /// The largest number of matches; 0: any number.
    count: usize,
}

/// A part of the text that replaces a match.
#[derive(Clone, PartialEq, Eq, Debug)]
enum ReplacementPart {
    Text(String),
    /// `\1`: the text of a group. `\0` is the whole match.
    Group(usize),
}

fn build(from: &ResourceAttributes<'_>) -> BuiltResource {
    let ReplaceAttributes { pattern, text, with, count, validation } = Attributes::read(from)?;
    let edit = FileEdit::new(from, &EditOptions { validation, create: false })?;

    // `with` is a reserved word in Starlark, so a call can only pass it as `**{"with": …}`.
    let Some(text) = text.xor(with) else {
        return Err(from
            .problem("it needs exactly one new text")
            .expected("expected `text = \"…\"`, which may be empty"));
    };
    let parts = parse_replacement(&text);
    let groups = pattern.captures_len() - 1;
    for part in &parts {
        if let ReplacementPart::Group(group) = part
            && *group > groups
        {
            return Err(from
                .attribute_problem("with", &format!("contains `\\{group}`, and `match` has {groups} groups"))
                .expected("expected the number of a group in parentheses"));
        }
    }

    let count = count.unwrap_or(0);
    let count = usize::try_from(count)
        .map_err(|_| from.attribute_problem("count", &format!("is {count}")).expected("expected a number from 0"))?;
    let common = from.common(format!("{}: {pattern}", edit.path))?;
    Ok(Arc::new(ReplaceResource { common, edit, pattern, text, parts, count }))
}

fn read_pattern(given: &GivenAttribute<'_>) -> Result<Regex, Problem> {
    let pattern = build_regex(given, RegexBuilder::new(&given.text()?).multi_line(true))?;
    if pattern.is_match(b"") {
        return Err(given.problem("finds nothing at all, too").expected("expected at least one character"));
    }
    Ok(pattern)
}

fn parse_replacement(text: &str) -> Vec<ReplacementPart> {
    let mut parts = Vec::new();
    let mut open = String::new();
    let mut chars = text.chars().peekable();
    while let Some(c) = chars.next() {
        let next = if c == '\\' { chars.peek().copied() } else { None };
        match next.and_then(|next| next.to_digit(10)) {
            Some(group) => {
                parts.push(ReplacementPart::Text(std::mem::take(&mut open)));
                parts.push(ReplacementPart::Group(group as usize));
                chars.next();
            }
            None => {
                open.push(c);
                if next == Some('\\') {
                    chars.next();
                }
            }
        }
    }
    parts.push(ReplacementPart::Text(open));
    parts.retain(|part| *part != ReplacementPart::Text(String::new()));
    parts
}

impl_declared!(ReplaceResource, KIND.name);

impl Resource for ReplaceResource {
    edit_methods!();

    fn wanted(&self) -> PlainValue {
        PlainValue::from_texts([("path", &*self.edit.path), ("match", self.pattern.as_str()), ("text", &self.text)])
    }
}

impl ReplaceResource {
    fn expand(&self, found: &Captures<'_>) -> Vec<u8> {
        let mut out = Vec::new();
        for part in &self.parts {
            match part {
                ReplacementPart::Text(text) => out.extend_from_slice(text.as_bytes()),
                ReplacementPart::Group(group) => {
                    out.extend_from_slice(found.get(*group).map(|part| part.as_bytes()).unwrap_or_default());
                }
            }
        }
        out
    }
}

impl ContentRewrite for ReplaceResource {
    fn rewrite(&self, before: &[u8]) -> Result<Vec<u8>, String> {
        let (path, pattern) = (&self.edit.path, self.pattern.as_str());
        let count = self.pattern.find_iter(before).count();
        if self.count > 0 && count > self.count {
            return Err(format!("`{path}` contains {count} matches of `{pattern}`, and `count` is {}", self.count));
        }

        let after = self.pattern.replace_all(before, |found: &Captures<'_>| self.expand(found)).into_owned();
        if self.pattern.is_match(&after) {
            return Err(format!("`{pattern}` matches its own result in `{path}`, so every run would change the file"));
        }
        Ok(after)
    }

    fn title(&self) -> String {
        format!("replace text in {}", self.edit.path)
    }

    fn present(&self) -> bool {
        true
    }

    fn describe_search(&self) -> Vec<(&'static str, String)> {
        // As it was written: the mask would not know a secret whose escapes were resolved.
        vec![("replaces", format!("`{}`", self.pattern)), ("with", format!("`{}`", self.text))]
    }

    fn deferred(&self) -> String {
        // A character that no text contains separates the parts of the command.
        let mut command = format!("s\u{1}{}\u{1}", self.pattern.as_str());
        for part in &self.parts {
            match part {
                ReplacementPart::Text(text) => {
                    command.push_str(&text.replace('\\', r"\\").replace('&', r"\&").replace('\n', "\\\n"));
                }
                ReplacementPart::Group(0) => command.push('&'),
                ReplacementPart::Group(group) => command.push_str(&format!("\\{group}")),
            }
        }
        command.push_str("\u{1}g");
        let count = self.count.to_string();
        format!("with_replacement {{path}} {}", shell::join([command.as_str(), self.pattern.as_str(), &count]))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rewrite(yaml: &str, before: &str) -> Result<String, String> {
        let yaml = PlainValue::from_yaml(yaml).expect("yaml");
        let replace = build_resource("replace", "/f", &yaml, None, None).map_err(|problem| problem.what)?;
        let mut facts = Facts::default();
        let request = path::request_path("/f", path::ContentDetail::Content);
        let fields = [("type", "file"), ("mode", "0644"), ("sha256", "00"), ("content", before)];
        facts.insert(request.clone(), FactAnswer::Known(FactFields::from_pairs(fields)));
        replace.compare(&facts, &PlannedEffects::default(), false).map_err(|problem| problem.what)?;
        replace.simulate(&mut facts);
        Ok(facts.known_fields(&request)?.text("content").unwrap_or_default())
    }

    #[test]
    fn every_match_is_replaced_with_its_groups() {
        let both =
            rewrite(r"{match: '^deb http://(\S+)', with: 'deb https://\1 \\1'}", "deb http://a\ndeb http://b x\n");
        assert_eq!(both.as_deref(), Ok("deb https://a \\1\ndeb https://b \\1 x\n"));
        assert_eq!(rewrite("{match: x, with: ''}", "axb").as_deref(), Ok("ab"));
        assert_eq!(rewrite("{match: x, with: y}", "ab").as_deref(), Ok("ab"));
    }

    #[test]
    fn what_would_never_come_to_rest_is_refused() {
        for (yaml, words) in [
            ("{match: a, with: aa}", "matches its own result"),
            ("{match: a, with: b, count: 1}", "contains 2 matches of `a`, and `count` is 1"),
            ("{match: 'a*', with: b}", "finds nothing at all"),
            (r"{match: a, with: '\1'}", "`match` has 0 groups"),
            ("{match: '(', with: b}", "not a valid regular expression"),
        ] {
            let words_found = rewrite(yaml, "a a").expect_err(yaml);
            assert!(words_found.contains(words), "{words_found}");
        }
    }

    #[test]
    fn the_plan_for_a_file_of_a_package_shows_the_text_as_written() {
        let attributes =
            PlainValue::from_iter([("match", PlainValue::from("^a")), ("text", PlainValue::from(r"b\\c"))]);
        let replace = build_resource("replace", "/etc/f", &attributes, None, None).expect("built");
        let mut facts = Facts::default();
        for request in replace.requests() {
            facts.insert(request, FactAnswer::Known(FactFields::from_pairs([("type", "missing")])));
        }
        let effects = PlannedEffects { brought: [Effect::Package("p".to_owned())].into(), ..PlannedEffects::default() };
        let changes = replace.compare(&facts, &effects, false).expect("planned");
        assert_eq!(changes[0].remarks, [("replaces", "`^a`".to_owned()), ("with", r"`b\\c`".to_owned())]);
    }
}
