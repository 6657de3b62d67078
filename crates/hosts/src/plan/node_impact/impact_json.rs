//! The JSON form of an impact, for `suil diff --output json`.

use super::{ComparedRevisions, LayerChange, LayerImpact, NodeImpact, ResourceImpact, UnknownImpact};
use crate::catalogue::{
    NodeRoles,
    entry_impact::{DifferenceKind, ValueDifference},
};
use crate::resource::OperationVerb;
use suil_base::core::PlainValue;
use suil_base::core::differences::format_unified_diff;
use suil_base::data::{Vault, YamlValue};

impl NodeImpact {
    /// `{node, change, role, roles, modules, code, values, resources, unseen, layers, reads, unknown}`. Secrets are shown as
    /// digests, or as `secret (no key)`.
    pub fn to_plain_value(&self, revisions: &ComparedRevisions, vault: &Vault) -> PlainValue {
        let pair =
            |before: PlainValue, after: PlainValue| PlainValue::from_iter([("before", before), ("after", after)]);
        let first = |roles: &Option<NodeRoles>| PlainValue::from(roles.as_ref().and_then(NodeRoles::first));
        let all = |roles: &Option<NodeRoles>| PlainValue::from(roles.as_ref().map(NodeRoles::to_plain_value));
        let names = |list: &[String]| list.iter().map(PlainValue::from).collect::<PlainValue>();
        let known = self.resources.iter().filter_map(|(_, found)| found.as_ref().ok()).flatten();
        let unknown = self.resources.iter().filter_map(|(module, found)| Some((module, found.as_ref().err()?)));
        PlainValue::from_iter([
            ("node", PlainValue::from(&self.node)),
            ("change", PlainValue::from(self.change())),
            ("role", pair(first(&self.roles_before), first(&self.roles_after))),
            ("roles", pair(all(&self.roles_before), all(&self.roles_after))),
            ("modules", pair(names(&self.modules_before), names(&self.modules_after))),
            ("code", PlainValue::from_serialize(&self.code)),
            (
                "values",
                self.values.iter().map(|difference| difference_to_plain_value(difference, revisions, vault)).collect(),
            ),
            ("resources", known.map(|changed| resource_to_plain_value(changed, vault)).collect()),
            ("unseen", names(&self.unseen)),
            ("layers", self.layers.iter().map(layer_to_plain_value).collect()),
            ("reads", PlainValue::from_serialize(&self.reads)),
            ("unknown", unknown.map(|(module, why)| reason_to_plain_value(module, why, vault)).collect()),
        ])
    }

    /// `added`, `removed` or `changed`.
    pub fn change(&self) -> &'static str {
        match (&self.roles_before, &self.roles_after) {
            (None, _) => "added",
            (_, None) => "removed",
            _ => "changed",
        }
    }
}

fn layer_to_plain_value(impact: &LayerImpact) -> PlainValue {
    let (files, why) = match &impact.change {
        LayerChange::Changed(files) => (files.iter().map(PlainValue::from).collect(), None),
        LayerChange::Unknown(why) => (PlainValue::from(Vec::new()), Some(PlainValue::from(why))),
        LayerChange::Added | LayerChange::Removed => (PlainValue::from(Vec::new()), None),
    };
    PlainValue::from_iter([
        ("layer", PlainValue::from(&impact.layer)),
        ("change", PlainValue::from(impact.change.as_str())),
        ("files", files),
        ("why", PlainValue::from(why)),
    ])
}

fn difference_to_plain_value(difference: &ValueDifference, revisions: &ComparedRevisions, vault: &Vault) -> PlainValue {
    let side = |value: &YamlValue, file: String| {
        let (line, column) = (value.place.line, value.place.column);
        PlainValue::from_iter([
            ("value", redact_secrets(value, vault)),
            ("file", PlainValue::from(file)),
            ("line", PlainValue::from(line)),
            ("column", PlainValue::from(column)),
        ])
    };
    let before = difference.before.as_ref().map(|value| side(value, revisions.before(value.place)));
    let after = difference.after.as_ref().map(|value| side(value, revisions.after(value.place)));
    PlainValue::from_iter([
        ("key", PlainValue::from(difference.path.join("."))),
        ("change", PlainValue::from(format_kind(difference.what))),
        ("before", PlainValue::from(before)),
        ("after", PlainValue::from(after)),
    ])
}

fn format_kind(what: DifferenceKind) -> &'static str {
    match what {
        DifferenceKind::Added => "added",
        DifferenceKind::Removed => "removed",
        DifferenceKind::Changed => "changed",
        DifferenceKind::Reordered => "reordered",
        DifferenceKind::Sealed => "sealed",
    }
}

/// A value for output: every secret is replaced by its digest, or by `secret (no key)` if no key decrypts it.
pub fn redact_secrets(value: &YamlValue, vault: &Vault) -> PlainValue {
    value.to_plain_value(&mut |cipher, place| match vault.reveal(cipher, "", place) {
        Ok(plaintext) => PlainValue::from(plaintext.digest()),
        Err(_) => PlainValue::from(cipher.to_placeholder()),
    })
}

fn resource_to_plain_value(changed: &ResourceImpact, vault: &Vault) -> PlainValue {
    let show = |text: &str| PlainValue::from(vault.mask().apply(text));
    let attributes = changed.attributes.attributes.iter().map(|attribute| {
        PlainValue::from_iter([
            ("name", show(&attribute.name)),
            ("before", PlainValue::from(attribute.before.as_deref().map(show))),
            ("after", PlainValue::from(attribute.after.as_deref().map(show))),
        ])
    });
    let texts = changed.texts.iter().map(|(name, text)| {
        // The texts are masked already.
        PlainValue::from_iter([("name", show(name)), ("diff", show(&format_unified_diff(&text.before, &text.after)))])
    });
    PlainValue::from_iter([
        ("module", PlainValue::from(&changed.module)),
        ("resource", show(changed.id.as_str())),
        ("change", PlainValue::from(format_verb(changed.verb))),
        ("attributes", attributes.collect()),
        ("texts", texts.collect()),
        ("file", PlainValue::from(changed.place.map(|place| place.path().display().to_string()))),
        ("line", PlainValue::from(changed.place.map(|place| place.line))),
        ("column", PlainValue::from(changed.place.map(|place| place.column))),
    ])
}

fn format_verb(verb: OperationVerb) -> &'static str {
    match verb {
        OperationVerb::Create => "added",
        OperationVerb::Remove => "removed",
        OperationVerb::Change | OperationVerb::Run => "changed",
    }
}

fn reason_to_plain_value(module: &str, why: &UnknownImpact, vault: &Vault) -> PlainValue {
    PlainValue::from_iter([
        ("module", PlainValue::from(module)),
        ("why", PlainValue::from(vault.mask().apply(&why.reason()))),
    ])
}
