//! One operation of a saved plan: everything that identifies it, as digests.

use super::digest_document;
use crate::plan::{Operation, plan_json};
use serde::{Serialize, Serializer};
use suil_base::core::{Mask, PlainValue, digest};

/// An operation of a saved plan.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct SavedOperation {
    pub module: String,
    /// As in [`Operation::resource`].
    pub resource: String,
    pub title: String,
    /// The digest of everything that the operation does and shows, without its number and the place of its code.
    pub sha256: String,
    /// The input of the digest.
    pub fields: PlainValue,
}

impl Serialize for SavedOperation {
    /// The fields, and the digest behind them.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut plain = self.fields.clone();
        plain.set("sha256", &self.sha256);
        plain.serialize(serializer)
    }
}

impl SavedOperation {
    /// The script and the diff are replaced by digests of texts with masked secrets. `replaces` has the digests of the
    /// current contents, since a diff does not show binary or large ones.
    pub fn from_operation(operation: &Operation, replaces: PlainValue, mask: &Mask) -> SavedOperation {
        let masked = |text: &str| PlainValue::Str(mask.apply(text));
        let title = mask.apply(&operation.change.title);
        let resource = mask.apply(&operation.resource());
        let fields = PlainValue::from_iter([
            ("module", PlainValue::from(&operation.module)),
            ("resource", PlainValue::from(&resource)),
            ("verb", PlainValue::from(plan_json::format_verb(operation.change.verb))),
            ("title", PlainValue::from(&title)),
            ("script", PlainValue::from(digest::sha256(mask.apply(&operation.change.action.to_script()).as_bytes()))),
            (
                "uploads",
                operation.change.action.uploads.iter().map(|u| plan_json::upload_to_plain_value(u, mask)).collect(),
            ),
            ("diff", PlainValue::from(digest_document(&plan_json::diff_to_plain_value(&operation.change.diff, mask)))),
            ("replaces", replaces),
            ("triggered_by", operation.triggered_by.iter().map(|id| masked(id.as_str())).collect()),
            ("judged_then", PlainValue::from(operation.change.judged_then.as_ref().map(|note| masked(note.as_str())))),
            ("owed", PlainValue::from(operation.owed.as_deref().map(masked))),
            ("guards_access", PlainValue::Bool(operation.change.guards_access)),
        ]);
        SavedOperation { module: operation.module.clone(), resource, title, sha256: digest_document(&fields), fields }
    }

    /// True if the digest matches the fields.
    pub(super) fn is_intact(&self) -> bool {
        digest_document(&self.fields) == self.sha256
    }

    /// The names of the fields in which two operations differ.
    pub fn changed_fields<'a>(&'a self, other: &'a SavedOperation) -> impl Iterator<Item = &'a str> {
        let fields = self.fields.as_map().into_iter().flatten();
        fields.filter(|(name, value)| other.fields.get(name) != Some(*value)).map(|(name, _)| name.as_str())
    }

    /// The resources of the operation.
    pub fn resources(&self) -> impl Iterator<Item = &str> {
        self.resource.split(", ")
    }
}
