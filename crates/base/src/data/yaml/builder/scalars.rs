//! Builds scalars: resolves plain text, keeps quoted text, recognises secrets.

use super::super::super::scalar_resolution::{ScalarError, resolve_scalar};
use super::super::super::tagged_value::{MergeStrategy, TaggedContent};
use super::super::super::yaml_value::{ResolvedScalar, YamlScalar};
use super::super::super::{Ciphertext, TaggedValue, YamlKind, YamlValue};
use super::super::misleading_characters::check_plain_text;
use super::super::secret_marker;
use super::tags::{CoreTag, ParsedTag};
use super::{KeyPathStep, YamlBuilder, make_placeholder};
use crate::core::{Place, Problem};
use granit_parser::ScalarStyle;
use std::sync::Arc;

impl YamlBuilder<'_> {
    pub(super) fn scalar(
        &mut self,
        text: &str,
        style: ScalarStyle,
        mark: Option<ParsedTag>,
        place: Place,
        key: Option<Place>,
    ) -> TaggedValue {
        // For a missing value the parser returns `~`, or an empty text if there is a tag.
        let plain = matches!(style, ScalarStyle::Plain { .. });
        let written = if plain && place.width == 0 && (text == "~" || text.is_empty()) { "" } else { text };
        if let Some(problem) = check_plain_text(text, place).filter(|_| plain) {
            self.problem(problem);
            return make_placeholder(place);
        }
        match mark {
            Some(ParsedTag::Secret(marker, at)) => self.inline_secret(&marker, at, plain && written.is_empty()),
            Some(ParsedTag::Strategy(tag)) if plain && written.is_empty() => {
                if tag.strategy == MergeStrategy::Delete {
                    return Self::bare_delete(tag);
                }
                self.report_missing_value(key, tag.place);
                make_placeholder(place)
            }
            // On a list item a tag has no effect, and the text after it stays text: conformance case 214.
            Some(ParsedTag::Strategy(_)) if plain && key.is_none() => {
                let scalar = YamlScalar { text: Arc::from(written), plain, resolved: ResolvedScalar::Str };
                self.apply_tag(mark, YamlValue { kind: YamlKind::Scalar(scalar), place }.into())
            }
            Some(ParsedTag::Bad | ParsedTag::Open(_)) => make_placeholder(place),
            Some(ParsedTag::Strategy(_)) | None => {
                let value = self.untagged(written, plain, place, key);
                self.apply_tag(mark, value)
            }
            Some(ParsedTag::Lookup(_) | ParsedTag::OwnValue(..) | ParsedTag::StoredSecret(_)) => {
                let scalar = YamlScalar { text: Arc::from(written), plain: false, resolved: ResolvedScalar::Str };
                let node = YamlValue { kind: YamlKind::Scalar(scalar), place }.into();
                self.apply_tag(mark, node)
            }
            Some(ParsedTag::Standard(standard, at)) => self.apply_core_tag(standard, written, place, at),
        }
    }

    fn untagged(&mut self, text: &str, plain: bool, place: Place, key: Option<Place>) -> TaggedValue {
        if !plain {
            return self.text(text, place);
        }
        let resolved = match resolve_scalar(text) {
            Ok(ResolvedScalar::Null) if text.is_empty() && self.find_resource_kind().is_some() => {
                return TaggedValue::map(Default::default(), key.unwrap_or(place));
            }
            Ok(ResolvedScalar::Null) => {
                self.report_missing_value(key, place);
                return make_placeholder(place);
            }
            Ok(resolved) => resolved,
            Err(refusal) => {
                let path = self.key();
                self.problem(refused_scalar_problem(refusal, &path, text, place));
                return make_placeholder(place);
            }
        };
        YamlValue { kind: YamlKind::Scalar(YamlScalar { text: Arc::from(text), plain: true, resolved }), place }.into()
    }

    /// Text in quotes or a block; a secret if it starts like one.
    fn text(&mut self, text: &str, place: Place) -> TaggedValue {
        let kind = if secret_marker::is_marker(text) {
            match secret_marker::parse_marker(text) {
                Ok(cipher) => YamlKind::Secret(Arc::new(cipher)),
                Err(found) => {
                    self.report_bad_secret(&found, place);
                    return make_placeholder(place);
                }
            }
        } else {
            YamlKind::Scalar(YamlScalar { text: Arc::from(text), plain: false, resolved: ResolvedScalar::Str })
        };
        YamlValue { kind, place }.into()
    }

    /// A `plain_password` counts as a secret, even if it is written in plain text.
    pub(super) fn hide_clear_password(&self, mut value: TaggedValue) -> TaggedValue {
        if let [KeyPathStep::Key(top), .., KeyPathStep::Key(key)] = self.path.as_slice()
            && (&**top, &**key) == ("resources", "plain_password")
            && let TaggedContent::Plain(YamlValue { kind, .. }) = &mut value.content
            && let YamlKind::Scalar(scalar) = kind
            && scalar.resolved != ResolvedScalar::Null
        {
            *kind = YamlKind::Secret(Arc::new(Ciphertext::from_clear_text(&scalar.text)));
        }
        value
    }

    fn inline_secret(&mut self, marker: &str, place: Place, alone: bool) -> TaggedValue {
        if !alone {
            self.report_trailing_content(place, "more text");
            return make_placeholder(place);
        }
        match secret_marker::parse_marker(marker) {
            Ok(cipher) => YamlValue { kind: YamlKind::Secret(Arc::new(cipher)), place }.into(),
            Err(found) => {
                self.report_bad_secret(&found, place);
                make_placeholder(place)
            }
        }
    }

    fn report_bad_secret(&mut self, found: &str, place: Place) {
        let key = self.key();
        self.problem(
            Problem::new(format!("the secret `{key}` cannot be read"))
                .at(place)
                .expected(format!("expected `!ENC[<base64>]`, found {found}"))
                .help("`suil encrypt` writes a valid secret; other text cannot start with `!ENC[`"),
        );
    }

    /// Reports a key or an item without a value.
    fn report_missing_value(&mut self, key: Option<Place>, place: Place) {
        let path = self.key();
        let item = key.is_none() && !path.is_empty();
        let what = if item { "item" } else { "key" };
        // In `{password: a,b}` and `{password:a}`, a part of the secret is read as a key.
        let path = key.unwrap_or(place).hide_if_secret(&path);
        let problem = Problem::new(format!("the {what} `{path}` has no value"))
            .at(key.unwrap_or(place))
            .expected("expected a value: `{}` for an empty mapping, `[]` for an empty list, `!delete` to remove it");
        let problem = match key {
            Some(key) if self.in_flow() && is_rest_of_text(key) => problem
                .expected("expected `key: value`, because a comma between braces ends the text before it")
                .help("put a text that contains a comma in quotes"),
            Some(_) if path.contains(' ') && !path.starts_with("resources.") => {
                problem.help("if this is a resource, move it below `resources:`")
            }
            _ => match self.advise_on_misplaced_resource() {
                Some(help) => problem.expected("expected each resource directly below `resources:`").help(help),
                None => problem,
            },
        };
        self.missing_values.push(problem.clone());
        self.problem(problem);
    }

    fn apply_core_tag(&mut self, standard: CoreTag, text: &str, place: Place, at: Place) -> TaggedValue {
        let resolved = match (standard, resolve_scalar(text)) {
            (CoreTag::Str, _) => Some(ResolvedScalar::Str),
            (CoreTag::Int, Ok(found @ ResolvedScalar::Int(_))) => Some(found),
            (CoreTag::Float, Ok(found @ ResolvedScalar::Float(_))) => Some(found),
            (CoreTag::Float, Ok(ResolvedScalar::Int(n))) => Some(ResolvedScalar::Float(n as f64)),
            (CoreTag::Bool, Ok(found @ ResolvedScalar::Bool(_))) => Some(found),
            _ => None,
        };
        let Some(resolved) = resolved else {
            let key = self.key();
            self.problem(
                Problem::new(format!("the tag of `{key}` does not match its value"))
                    .at(at)
                    .expected("expected a value of the type that the tag names"),
            );
            return make_placeholder(place);
        };
        if resolved == ResolvedScalar::Str {
            return self.text(text, place);
        }
        YamlValue { kind: YamlKind::Scalar(YamlScalar { text: Arc::from(text), plain: true, resolved }), place }.into()
    }
}

/// True for `world` in `{content: Hello, world}`.
fn is_rest_of_text(key: Place) -> bool {
    let line = key.source_line().unwrap_or_default();
    let mut characters = line.chars();
    let before: String = characters.by_ref().take(key.column.saturating_sub(1) as usize).collect();
    let after: String = characters.skip(key.width as usize).collect();
    before.trim_end().ends_with(',') && !after.trim_start().starts_with(':')
}

/// The problem of a scalar that suil does not take.
pub fn refused_scalar_problem(refusal: ScalarError, path: &str, text: &str, place: Place) -> Problem {
    match refusal {
        ScalarError::NotANumber => Problem::new(format!("`{path}` is not a number"))
            .at(place)
            .expected("expected a number: `.nan` is not equal to itself, so every comparison would find a difference")
            .help(format!("write \"{text}\" in quotes if text is meant")),
        ScalarError::TooLarge => Problem::new(format!("`{path}` is too large for a whole number of 64 bits"))
            .at(place)
            .expected(format!("expected a number from {} to {}", i64::MIN, i64::MAX))
            .help("write it in quotes if text is meant"),
    }
}
