//! The values of one layer, with the tags that control the merge.

use super::{YamlEntry, YamlKind, YamlMap, YamlValue, merge_layer};
use crate::core::{Place, Result};
use indexmap::IndexMap;
use std::sync::Arc;

/// A value of one layer. Cloning is cheap: what is inside is shared.
#[derive(Clone, Debug)]
pub struct TaggedValue {
    pub tag: Option<MergeTag>,
    pub content: TaggedContent,
    pub place: Place,
}

/// The meaning of a tag, and its place.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct MergeTag {
    pub strategy: MergeStrategy,
    pub place: Place,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MergeStrategy {
    Replace,
    Append,
    Merge,
    Delete,
}

impl MergeStrategy {
    pub const ALL: [MergeStrategy; 4] =
        [MergeStrategy::Replace, MergeStrategy::Append, MergeStrategy::Merge, MergeStrategy::Delete];

    /// True if the value of the lower layers, or a part of it, is dropped.
    pub fn removes_values(self) -> bool {
        matches!(self, MergeStrategy::Replace | MergeStrategy::Delete)
    }

    /// The tag as a person writes it.
    pub fn name(self) -> &'static str {
        match self {
            MergeStrategy::Replace => "!replace",
            MergeStrategy::Append => "!append",
            MergeStrategy::Merge => "!merge",
            MergeStrategy::Delete => "!delete",
        }
    }
}

/// The value behind a tag. A subtree without tags is a [`YamlValue`] already, so the merge shares it.
#[derive(Clone, Debug)]
pub enum TaggedContent {
    Plain(YamlValue),
    List(Arc<Vec<TaggedValue>>),
    Map(Arc<TaggedMap>),
    /// The missing value of a bare `!delete`.
    Nothing,
}

pub type TaggedMap = IndexMap<Arc<str>, TaggedEntry>;

/// A value of a mapping, with the place of its key.
#[derive(Clone, Debug)]
pub struct TaggedEntry {
    pub key: Place,
    pub value: TaggedValue,
}

impl From<YamlValue> for TaggedValue {
    fn from(value: YamlValue) -> TaggedValue {
        TaggedValue { tag: None, place: value.place, content: TaggedContent::Plain(value) }
    }
}

impl TaggedValue {
    // Trees are kept as long as the workspace, so they have exactly the room that they need.

    /// Makes a list; one with no tag inside becomes plain.
    pub fn list(items: Vec<TaggedValue>, place: Place) -> TaggedValue {
        if items.iter().all(TaggedValue::is_plain) {
            let mut plain = Vec::with_capacity(items.len());
            plain.extend(items.into_iter().filter_map(TaggedValue::into_plain_value));
            return YamlValue { kind: YamlKind::List(Arc::new(plain)), place }.into();
        }
        TaggedValue { tag: None, content: TaggedContent::List(Arc::new(items)), place }
    }

    /// Makes a mapping; one with no tag inside becomes plain.
    pub fn map(mut members: TaggedMap, place: Place) -> TaggedValue {
        if members.values().all(|member| member.value.is_plain()) {
            let entry = |(name, member): (Arc<str>, TaggedEntry)| {
                Some((name, YamlEntry { key: member.key, value: member.value.into_plain_value()? }))
            };
            let mut plain = YamlMap::with_capacity(members.len());
            plain.extend(members.into_iter().filter_map(entry));
            return YamlValue { kind: YamlKind::Map(Arc::new(plain)), place }.into();
        }
        members.shrink_to_fit();
        TaggedValue { tag: None, content: TaggedContent::Map(Arc::new(members)), place }
    }

    pub fn with_tag(self, tag: Option<MergeTag>) -> TaggedValue {
        TaggedValue { tag, ..self }
    }

    fn is_plain(&self) -> bool {
        self.tag.is_none() && matches!(self.content, TaggedContent::Plain(_))
    }

    fn into_plain_value(self) -> Option<YamlValue> {
        match self.content {
            TaggedContent::Plain(value) if self.tag.is_none() => Some(value),
            _ => None,
        }
    }

    /// The value, where neither it nor anything in it has a tag.
    pub fn plain(&self) -> Option<&YamlValue> {
        match &self.content {
            TaggedContent::Plain(value) if self.tag.is_none() => Some(value),
            _ => None,
        }
    }

    /// As [`YamlValue::any`].
    pub fn any(&self, test: &dyn Fn(&YamlKind) -> bool) -> bool {
        match self.plain() {
            Some(plain) => plain.any(test),
            None if self.tag.is_some() => self.clone().with_tag(None).any(test),
            None => {
                self.members().values().any(|one| one.value.any(test)) || self.items().iter().any(|item| item.any(test))
            }
        }
    }

    /// True for a mapping, with any tag.
    pub fn is_map(&self) -> bool {
        matches!(&self.content, TaggedContent::Map(_) | TaggedContent::Plain(YamlValue { kind: YamlKind::Map(_), .. }))
    }

    /// True for a list, with any tag.
    pub fn is_list(&self) -> bool {
        matches!(
            &self.content,
            TaggedContent::List(_) | TaggedContent::Plain(YamlValue { kind: YamlKind::List(_), .. })
        )
    }

    /// The value of `key`, if this is a mapping that has it.
    pub fn get(&self, key: &str) -> Option<TaggedEntry> {
        match &self.content {
            TaggedContent::Map(map) => map.get(key).cloned(),
            TaggedContent::Plain(value) => {
                let entry = value.map()?.get(key)?;
                Some(TaggedEntry { key: entry.key, value: entry.value.clone().into() })
            }
            _ => None,
        }
    }

    /// The keys of a mapping with their values, in order; empty for other values.
    pub fn members(&self) -> TaggedMap {
        match &self.content {
            TaggedContent::Map(map) => (**map).clone(),
            TaggedContent::Plain(YamlValue { kind: YamlKind::Map(map), .. }) => map
                .iter()
                .map(|(name, entry)| (name.clone(), TaggedEntry { key: entry.key, value: entry.value.clone().into() }))
                .collect(),
            _ => TaggedMap::new(),
        }
    }

    /// The items of a list, in order; empty for other values.
    pub fn items(&self) -> Vec<TaggedValue> {
        match &self.content {
            TaggedContent::List(list) => (**list).clone(),
            TaggedContent::Plain(YamlValue { kind: YamlKind::List(list), .. }) => {
                list.iter().cloned().map(TaggedValue::from).collect()
            }
            _ => Vec::new(),
        }
    }

    /// This mapping with only the keys for which `keep` is true. Tags and order stay.
    pub fn filtered(&self, mut keep: impl FnMut(&str) -> bool) -> TaggedValue {
        let filtered = match &self.content {
            TaggedContent::Plain(YamlValue { kind: YamlKind::Map(map), .. }) => {
                let kept = map.iter().filter(|(name, _)| keep(name));
                let mut map: YamlMap = kept.map(|(name, entry)| (name.clone(), entry.clone())).collect();
                map.shrink_to_fit();
                YamlValue { kind: YamlKind::Map(Arc::new(map)), place: self.place }.into()
            }
            TaggedContent::Map(map) => {
                let kept = map.iter().filter(|(name, _)| keep(name));
                TaggedValue::map(kept.map(|(name, member)| (name.clone(), member.clone())).collect(), self.place)
            }
            _ => TaggedValue::map(TaggedMap::new(), self.place),
        };
        filtered.with_tag(self.tag)
    }

    /// The value merged over nothing, with all tags applied. `None` if a `!delete` leaves nothing.
    pub fn resolve_tags(&self) -> Result<Option<YamlValue>> {
        merge_layer(None, self)
    }
}
