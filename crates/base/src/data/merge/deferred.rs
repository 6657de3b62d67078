//! The merge of a `!CODE` with a value of another layer. A computed list joins other lists, as a written one does, but only the node
//! decides whether the result is a list. And `None` leaves the lower value in place. So the merge waits until the expression has its value.

use super::super::tagged_value::{MergeStrategy, TaggedContent};
use super::super::yaml_value::LookupSource;
use super::super::{LookupQuery, TaggedValue, YamlKind, YamlValue, is_same_value};
use std::sync::Arc;

/// Two values of which at least one is a `!CODE`.
#[derive(Clone, Debug)]
pub struct DeferredMerge {
    /// The lower value, and the upper one without its tags.
    pub parts: [YamlValue; 2],
    pub upper: TaggedValue,
}

impl PartialEq for DeferredMerge {
    fn eq(&self, other: &DeferredMerge) -> bool {
        let strategy = |merge: &DeferredMerge| merge.upper.tag.map(|tag| tag.strategy);
        strategy(self) == strategy(other) && self.parts.iter().zip(&other.parts).all(|(a, b)| is_same_value(a, b))
    }
}

/// Returns one marker that contains both values. `None` if they can be merged at once.
pub(super) fn defer_merge(lower: &YamlValue, upper: &TaggedValue) -> Option<YamlValue> {
    let upper_code = upper.plain().and_then(YamlValue::as_code);
    let code = upper_code.or(lower.as_code())?;

    let needs_lower_value = match upper.tag.map(|tag| tag.strategy) {
        Some(MergeStrategy::Replace) => false,
        Some(_) => !matches!(upper.content, TaggedContent::Nothing),
        None => upper_code.is_some() || upper.is_list() || upper.is_map(),
    };
    if !needs_lower_value {
        return None;
    }

    let untagged = upper.clone().with_tag(None).resolve_tags().ok()??;
    let merge = DeferredMerge { parts: [lower.clone(), untagged], upper: upper.clone() };
    let marker = LookupQuery {
        merge: Some(Box::new(merge)),
        ..LookupQuery::of_own_node(LookupSource::Code, code.field.clone())
    };
    Some(YamlValue { kind: YamlKind::Lookup(Arc::new(marker)), place: upper.place })
}
