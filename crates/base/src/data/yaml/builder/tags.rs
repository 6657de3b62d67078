//! The tags that suil knows.

use super::super::super::tagged_value::{MergeStrategy, MergeTag, TaggedContent};
use super::super::super::{Ciphertext, TaggedValue, YamlKind, YamlValue, yaml_value::LookupSource};
use super::super::secret_span::{OPEN, YamlReadMode};
use super::super::{lookup_tag, own_value_tags, stored_secret_tag};
use super::{YamlBuilder, make_placeholder};
use crate::core::{Place, Problem, nearest::find_nearest};
use granit_parser::Span;
use std::sync::Arc;

/// The tag before a value.
pub enum ParsedTag {
    Strategy(MergeTag),
    Lookup(Place),
    /// `!VALUE`, `!TEXT`, `!FILE` or `!CODE`
    OwnValue(LookupSource, Place),
    /// `!SECRET_FROM`
    StoredSecret(Place),
    /// `!SECRET` of a view.
    Open(Place),
    /// The text of an inline `!ENC[…]`.
    Secret(String, Place),
    /// `!!str` and the like.
    Standard(CoreTag, Place),
    /// Reported already.
    Bad,
}

/// The tags of YAML itself that a data file can need.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum CoreTag {
    Str,
    Int,
    Float,
    Bool,
    Null,
    List,
    Map,
}

const KNOWN: [&str; 11] = [
    "!replace",
    "!append",
    "!merge",
    "!delete",
    "!LOOKUP",
    "!VALUE",
    "!TEXT",
    "!FILE",
    "!CODE",
    "!ENC[…]",
    stored_secret_tag::TAG,
];

impl YamlBuilder<'_> {
    pub(super) fn parse_tag(&mut self, tag: Option<&granit_parser::Tag>, span: &Span) -> Option<ParsedTag> {
        let tag = tag?;
        let place = span.tag_span().map_or_else(|| self.place(span), |tag| self.place(&tag));
        let range = span.tag_span().and_then(|tag| tag.byte_range());
        let written = range.and_then(|range| self.source.get(range)).map_or_else(|| tag.original(), str::to_owned);
        if let Some(strategy) = MergeStrategy::ALL.into_iter().find(|strategy| strategy.name() == written) {
            return Some(ParsedTag::Strategy(MergeTag { strategy, place }));
        }
        if written == "!LOOKUP" {
            return Some(ParsedTag::Lookup(place));
        }
        if written == stored_secret_tag::TAG {
            return Some(ParsedTag::StoredSecret(place));
        }
        let own = [LookupSource::OwnValue, LookupSource::Text, LookupSource::File, LookupSource::Code];
        if let Some(source) = own.into_iter().find(|source| source.tag() == written) {
            return Some(ParsedTag::OwnValue(source, place));
        }
        if written == OPEN && self.reading == Some(YamlReadMode::View) {
            return Some(ParsedTag::Open(place));
        }
        if written.starts_with("!ENC[") {
            return Some(ParsedTag::Secret(written, place));
        }
        let standard = match tag.core_suffix() {
            Some("str") => Some(CoreTag::Str),
            Some("int") => Some(CoreTag::Int),
            Some("float") => Some(CoreTag::Float),
            Some("bool") => Some(CoreTag::Bool),
            Some("null") => Some(CoreTag::Null),
            Some("seq") => Some(CoreTag::List),
            Some("map") => Some(CoreTag::Map),
            _ if written == "!" => Some(CoreTag::Str),
            _ => None,
        };
        if let Some(standard) = standard {
            return Some(ParsedTag::Standard(standard, place));
        }
        self.report_unknown_tag(&written, place);
        Some(ParsedTag::Bad)
    }

    fn report_unknown_tag(&mut self, written: &str, place: Place) {
        let describe = |tag: &str| {
            Problem::new(format!("unknown tag `{tag}`"))
                .at(place)
                .expected(format!("expected one of `{}`", KNOWN.join("`, `")))
        };
        let of_ansible = match written {
            "!vault" => Some("`suil encrypt` encrypts the value for suil; paste what it prints"),
            "!unsafe" => Some("remove the tag: suil takes each text as it is"),
            _ => None,
        };
        if let Some(help) = of_ansible {
            self.problem(describe(written).help(help));
            return;
        }
        let lower = written.to_lowercase();
        let near = find_nearest(written, KNOWN).or_else(|| {
            let known: Vec<String> = KNOWN.iter().map(|known| known.to_lowercase()).collect();
            let near = find_nearest(&lower, known.iter().map(String::as_str))?;
            KNOWN.into_iter().find(|known| known.to_lowercase() == near)
        });
        // A password that begins with `!` is read as a tag.
        let mut problem = describe(if near.is_some() { written } else { place.hide_if_secret(written) });
        let near = near.or_else(|| lower.starts_with("!enc").then_some("!ENC[…]"));
        if let Some(near) = near {
            problem = problem.help(format!("did you mean `{near}`?"));
        }
        self.problem(problem);
    }

    /// Applies the tag before a list, a mapping or a scalar.
    pub(super) fn apply_tag(&mut self, mark: Option<ParsedTag>, node: TaggedValue) -> TaggedValue {
        match mark {
            None | Some(ParsedTag::Bad) => node,
            Some(ParsedTag::Strategy(tag)) => node.with_tag(Some(tag)),
            Some(ParsedTag::Lookup(place)) => match lookup_tag::parse(&node, place, &self.key()) {
                Ok(lookup) => YamlValue { kind: YamlKind::Lookup(Arc::new(lookup)), place }.into(),
                Err(problems) => {
                    self.problems.extend(problems);
                    make_placeholder(place)
                }
            },
            Some(ParsedTag::OwnValue(source, place)) => {
                match own_value_tags::parse_tag(source, &node, place, &self.key()) {
                    Ok(lookup) => YamlValue { kind: YamlKind::Lookup(Arc::new(lookup)), place }.into(),
                    Err(problem) => {
                        self.problem(problem);
                        make_placeholder(place)
                    }
                }
            }
            Some(ParsedTag::StoredSecret(place)) => match stored_secret_tag::parse(&node, place, &self.key()) {
                Ok(secret) => {
                    YamlValue { kind: YamlKind::Secret(Arc::new(Ciphertext::from_stored(secret))), place }.into()
                }
                Err(problem) => {
                    self.problem(problem);
                    make_placeholder(place)
                }
            },
            Some(ParsedTag::Secret(_, place) | ParsedTag::Open(place)) => {
                let found = if node.is_list() { "a list" } else { "a mapping" };
                self.report_trailing_content(place, found);
                make_placeholder(place)
            }
            Some(ParsedTag::Standard(standard, place)) => {
                let fits = standard == CoreTag::List && node.is_list() || standard == CoreTag::Map && node.is_map();
                if !fits {
                    let found = if node.is_list() { "a list" } else { "a mapping" };
                    let key = self.key();
                    self.problem(
                        Problem::new(format!("the tag of `{key}` does not match its value"))
                            .at(place)
                            .expected(format!("expected no tag before {found}")),
                    );
                }
                node
            }
        }
    }

    /// A secret with something behind its closing bracket.
    pub(super) fn report_trailing_content(&mut self, place: Place, found: &str) {
        let key = self.key();
        let secret = if key.is_empty() { "a secret".to_owned() } else { format!("the secret `{key}`") };
        self.problem(
            Problem::new(format!("{secret} is followed by {found}"))
                .at(place)
                .expected("expected nothing after `!ENC[…]` except a comment"),
        );
    }

    /// The value of a bare `!delete`.
    pub(super) fn bare_delete(tag: MergeTag) -> TaggedValue {
        TaggedValue { tag: Some(tag), content: TaggedContent::Nothing, place: tag.place }
    }
}
