//! Merges a layer over the layers below it. Unchanged parts are shared, not copied.
//!
//! Mappings merge key by key, lists concatenate, anything else is replaced; a tag changes that for its value (the
//! table in the manual, "Data").

mod by_name;
mod deferred;
mod delete;

pub use deferred::DeferredMerge;

use super::tagged_value::{MergeStrategy, TaggedContent, TaggedEntry};
use super::{ResolvedScalar, TaggedValue, YamlEntry, YamlKind, YamlMap, YamlValue};
use crate::core::{Place, Problem, Problems, Result};
use std::sync::{Arc, LazyLock};

/// Merges a layer over the result of the lower layers. `None` means nothing: no lower layer, or everything deleted.
///
/// # Errors
/// Every value of the layer that its tag cannot be applied to, with its key path and both places.
pub fn merge_layer(lower: Option<YamlValue>, later: &TaggedValue) -> Result<Option<YamlValue>> {
    let mut run = ValueMerger { problems: Problems::new() };
    let value = run.join(lower, later, &MergePath::ROOT);
    if run.problems.is_empty() { Ok(value) } else { Err(run.problems) }
}

/// True if two values are equal, their types included: `1`, `"1"` and `1.0` are three values. The order of keys
/// does not count, places do not count.
pub fn is_same_value(a: &YamlValue, b: &YamlValue) -> bool {
    match (&a.kind, &b.kind) {
        (YamlKind::Scalar(a), YamlKind::Scalar(b)) => match (a.resolved, b.resolved) {
            (ResolvedScalar::Str, ResolvedScalar::Str) => a.text == b.text,
            (a, b) => a == b,
        },
        (YamlKind::List(a), YamlKind::List(b)) => {
            Arc::ptr_eq(a, b) || a.len() == b.len() && a.iter().zip(b.iter()).all(|(a, b)| is_same_value(a, b))
        }
        (YamlKind::Map(a), YamlKind::Map(b)) => {
            let has = |(key, entry): (&Arc<str>, &YamlEntry)| {
                b.get(key).is_some_and(|other| is_same_value(&entry.value, &other.value))
            };
            Arc::ptr_eq(a, b) || a.len() == b.len() && a.iter().all(has)
        }
        (YamlKind::Secret(a), YamlKind::Secret(b)) => a == b,
        (YamlKind::Lookup(a), YamlKind::Lookup(b)) => a == b,
        _ => false,
    }
}

struct ValueMerger {
    problems: Problems,
}

/// The keys that lead to a value. It is on the stack, so a merge without problems allocates nothing for it.
struct MergePath<'a> {
    parent: Option<&'a MergePath<'a>>,
    key: &'a str,
}

impl MergePath<'_> {
    const ROOT: MergePath<'static> = MergePath { parent: None, key: "" };

    fn to_dotted(&self) -> String {
        match self.parent {
            Some(parent) if parent.parent.is_some() => format!("{}.{}", parent.to_dotted(), self.key),
            _ => self.key.to_owned(),
        }
    }
}

impl ValueMerger {
    fn join(&mut self, lower: Option<YamlValue>, later: &TaggedValue, path: &MergePath) -> Option<YamlValue> {
        if let Some(deferred) = lower.as_ref().and_then(|lower| deferred::defer_merge(lower, later)) {
            return Some(deferred);
        }

        let strategy = later.tag.map(|tag| tag.strategy);
        if strategy == Some(MergeStrategy::Delete) {
            return self.delete(lower?, later, path);
        }
        let Some(lower) = lower.filter(|_| strategy != Some(MergeStrategy::Replace)) else {
            return self.content(later, path);
        };
        match lower.kind {
            YamlKind::Map(below) if later.is_map() => {
                let map = self.join_map(below, later, path);
                Some(YamlValue { kind: YamlKind::Map(map), place: lower.place })
            }
            YamlKind::List(below) if strategy == Some(MergeStrategy::Merge) => {
                let list = self.join_by_name(below, later, path);
                Some(YamlValue { kind: YamlKind::List(list), place: lower.place })
            }
            YamlKind::List(below) if later.is_list() || strategy == Some(MergeStrategy::Append) => {
                let list = self.append(below, later, path);
                Some(YamlValue { kind: YamlKind::List(list), place: lower.place })
            }
            _ => self.content(later, path),
        }
    }

    /// The value merged over nothing, without its own tag.
    fn content(&mut self, later: &TaggedValue, path: &MergePath) -> Option<YamlValue> {
        let kind = match &later.content {
            TaggedContent::Plain(value) => return Some(value.clone()),
            TaggedContent::Nothing => return None,
            TaggedContent::List(list) => {
                YamlKind::List(Arc::new(list.iter().filter_map(|item| self.item(item, path)).collect()))
            }
            TaggedContent::Map(_) => YamlKind::Map(self.join_map(Arc::new(YamlMap::new()), later, path)),
        };
        Some(YamlValue { kind, place: later.place })
    }

    /// A list item merged over nothing. Its tag has no effect and is removed; a `!delete` removes the item. A scalar
    /// that had a tag here is a string, as in the conformance corpus. A schema still interprets its text.
    fn item(&mut self, item: &TaggedValue, path: &MergePath) -> Option<YamlValue> {
        if item.tag.is_some_and(|tag| tag.strategy == MergeStrategy::Delete) {
            return None;
        }
        let mut value = self.content(item, path)?;
        if let (Some(_), YamlKind::Scalar(scalar)) = (item.tag, &mut value.kind) {
            scalar.resolved = ResolvedScalar::Str;
        }
        Some(value)
    }

    fn join_map(&mut self, mut below: Arc<YamlMap>, later: &TaggedValue, path: &MergePath) -> Arc<YamlMap> {
        match &later.content {
            TaggedContent::Plain(YamlValue { kind: YamlKind::Map(over), .. }) => join_plain_map(below, over),
            TaggedContent::Map(members) => {
                let map = Arc::make_mut(&mut below);
                for (key, member) in members.iter() {
                    self.join_member(map, key, member, &MergePath { parent: Some(path), key });
                }
                below
            }
            _ => below,
        }
    }

    fn join_member(&mut self, map: &mut YamlMap, key: &Arc<str>, member: &TaggedEntry, path: &MergePath) {
        let Some(entry) = map.get_mut(key) else {
            if let Some(value) = self.join(None, &member.value, path) {
                map.insert(key.clone(), YamlEntry { key: member.key, value });
            }
            return;
        };
        let below = std::mem::replace(&mut entry.value, make_placeholder(member.key));
        let place = below.place;
        match self.join(Some(below), &member.value, path) {
            Some(value) => {
                if value.place != place {
                    entry.key = member.key;
                }
                entry.value = value;
            }
            // The keys above must keep their order.
            None => drop(map.shift_remove(key)),
        }
    }

    /// Concatenates; a single value counts as a list of one.
    fn append(&mut self, mut below: Arc<Vec<YamlValue>>, later: &TaggedValue, path: &MergePath) -> Arc<Vec<YamlValue>> {
        match &later.content {
            TaggedContent::Plain(YamlValue { kind: YamlKind::List(over), .. }) => return join_plain_list(below, over),
            TaggedContent::List(items) => {
                let list = Arc::make_mut(&mut below);
                list.extend(items.iter().filter_map(|item| self.item(item, path)));
            }
            _ => Arc::make_mut(&mut below).extend(self.content(later, path)),
        }
        below
    }

    fn problem(&mut self, problem: Problem) {
        self.problems.push(problem);
    }
}

/// Fills a slot while its value is being merged.
fn make_placeholder(place: Place) -> YamlValue {
    static EMPTY: LazyLock<Arc<Vec<YamlValue>>> = LazyLock::new(Arc::default);
    YamlValue { kind: YamlKind::List(EMPTY.clone()), place }
}

/// One value with no tags over another.
fn join_plain(lower: YamlValue, upper: &YamlValue) -> YamlValue {
    let place = lower.place;
    match (lower.kind, &upper.kind) {
        (YamlKind::Map(below), YamlKind::Map(over)) => {
            YamlValue { kind: YamlKind::Map(join_plain_map(below, over)), place }
        }
        (YamlKind::List(below), YamlKind::List(over)) => {
            YamlValue { kind: YamlKind::List(join_plain_list(below, over)), place }
        }
        _ => upper.clone(),
    }
}

fn join_plain_map(mut below: Arc<YamlMap>, over: &Arc<YamlMap>) -> Arc<YamlMap> {
    if below.is_empty() {
        return over.clone();
    }
    if over.is_empty() {
        return below;
    }
    let map = Arc::make_mut(&mut below);
    for (key, entry) in over.iter() {
        let Some(slot) = map.get_mut(key) else {
            map.insert(key.clone(), entry.clone());
            continue;
        };
        match (&slot.value.kind, &entry.value.kind) {
            (YamlKind::Map(_), YamlKind::Map(_)) | (YamlKind::List(_), YamlKind::List(_)) => {
                let lower = std::mem::replace(&mut slot.value, entry.value.clone());
                slot.value = join_plain(lower, &entry.value);
            }
            (YamlKind::Lookup(_), _) | (_, YamlKind::Lookup(_)) => {
                let deferred = deferred::defer_merge(&slot.value, &entry.value.clone().into());
                *slot = deferred.map_or_else(|| entry.clone(), |value| YamlEntry { key: entry.key, value });
            }
            _ => *slot = entry.clone(),
        }
    }
    below
}

fn join_plain_list(mut below: Arc<Vec<YamlValue>>, over: &Arc<Vec<YamlValue>>) -> Arc<Vec<YamlValue>> {
    if below.is_empty() {
        return over.clone();
    }
    if !over.is_empty() {
        Arc::make_mut(&mut below).extend(over.iter().cloned());
    }
    below
}

#[cfg(test)]
mod tests;
