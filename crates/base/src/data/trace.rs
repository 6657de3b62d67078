//! Finds where a value comes from: each layer that changed one key. Runs only for `suil explain`, separate from the
//! merge.

use super::tagged_value::{MergeStrategy, TaggedContent};
use super::{TaggedValue, YamlKind, YamlValue, is_same_value, merge_layer};
use crate::core::{Place, Result};

/// The effect of one layer on the key.
#[derive(Clone, Debug)]
pub struct TraceStep {
    /// Counts from 0 in the order of the layers.
    pub layer: usize,
    /// The place in the layer.
    pub place: Place,
    /// The tag, or `set`, `deep merge`, `concatenate`, `replace`.
    pub strategy: &'static str,
    /// The key's value with this layer and all below it; `None`: the layer removed it.
    pub after: Option<YamlValue>,
}

/// Follows the key `path` through `layers`, lowest first. A segment that is a number reaches into a list.
pub fn trace_key<'a>(layers: impl IntoIterator<Item = &'a TaggedValue>, path: &[&str]) -> Result<Vec<TraceStep>> {
    let mut steps = Vec::new();
    let mut value = None;
    for (layer, later) in layers.into_iter().enumerate() {
        let later = later.filtered(|key| path.first().is_none_or(|first| *first == key));
        let before = value.as_ref().and_then(|value| get_path(value, path)).cloned();
        value = merge_layer(value, &later)?;
        let after = value.as_ref().and_then(|value| get_path(value, path)).cloned();
        let Some(touch) = find_mention(&later, path) else {
            continue;
        };
        let changed = match (&before, &after) {
            (Some(before), Some(after)) => !is_same_value(before, after),
            (None, None) => false,
            _ => true,
        };
        if touch.exact && (before.is_some() || after.is_some()) || changed {
            steps.push(TraceStep { layer, place: touch.place, strategy: touch.strategy(before.as_ref()), after });
        }
    }
    Ok(steps)
}

/// The value at the end of `path`.
pub fn get_path<'a>(value: &'a YamlValue, path: &[&str]) -> Option<&'a YamlValue> {
    path.iter().try_fold(value, |value, key| match &value.kind {
        YamlKind::Map(map) => map.get(*key).map(|entry| &entry.value),
        YamlKind::List(list) => key.parse::<usize>().ok().and_then(|index| list.get(index)),
        _ => None,
    })
}

/// How a layer affects a key: it contains the key, or has a tag on a key above it.
struct KeyMention {
    place: Place,
    tag: Option<MergeStrategy>,
    shape: ValueShape,
    exact: bool,
}

#[derive(PartialEq)]
enum ValueShape {
    Map,
    List,
    Other,
}

impl KeyMention {
    fn strategy(&self, before: Option<&YamlValue>) -> &'static str {
        let below = before.map(|value| &value.kind);
        match (self.tag, below, &self.shape) {
            (Some(strategy), ..) => strategy.name(),
            (None, None, _) => "set",
            (None, Some(YamlKind::Map(_)), ValueShape::Map) => "deep merge",
            (None, Some(YamlKind::List(_)), ValueShape::List) => "concatenate",
            (None, Some(_), ValueShape::List) if !self.exact => "concatenate",
            _ => "replace",
        }
    }
}

fn find_mention(later: &TaggedValue, path: &[&str]) -> Option<KeyMention> {
    let mut here = later.clone();
    let mut place = later.place;
    let mut tag = None;
    for key in path {
        let next = here.get(key);
        tag = here.tag.map(|tag| tag.strategy).or(tag);
        match next {
            Some(member) => {
                // A tag on a key above decides, unless there is a nearer one.
                place = member.key;
                here = member.value;
            }
            None if here.is_map() && tag.is_none() => return None,
            None => return Some(KeyMention { place, tag, shape: classify_shape(&here), exact: false }),
        }
    }
    let own = here.tag.map(|tag| tag.strategy);
    let above = tag.filter(|tag| matches!(tag, MergeStrategy::Replace | MergeStrategy::Delete));
    Some(KeyMention { place, tag: own.or(above), shape: classify_shape(&here), exact: true })
}

fn classify_shape(node: &TaggedValue) -> ValueShape {
    match &node.content {
        _ if node.is_map() => ValueShape::Map,
        _ if node.is_list() => ValueShape::List,
        TaggedContent::Nothing | TaggedContent::Plain(_) | TaggedContent::List(_) | TaggedContent::Map(_) => {
            ValueShape::Other
        }
    }
}

#[cfg(test)]
mod tests;
