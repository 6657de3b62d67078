//! Records the values of a plan as digests, and finds the changes of a later plan that it did not have.

use crate::driver::ResourceAction;
use crate::stacks::plan_json::{get_list, get_text};
use crate::store::{ShownAttribute, ShownValues};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::{CollectMap, digest};

/// The only attribute of an output.
const OUTPUT_VALUE: &str = "value";
/// Any item of a list or set, in a path.
const ANY_ITEM: &str = "*";
/// The start of a digest that has a key.
const KEYED: &str = "k";
const DIGITS: usize = 20;

/// The JSON of a plan.
#[derive(Clone, Copy)]
pub struct PlanValues<'a> {
    pub json: &'a Value,
    pub redacted: &'a Value,
}

/// Selects the values that get a keyed digest, which prevents guessing them.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum KeyedValues {
    Secrets,
    All,
}

/// An attribute that a second plan changes in a way that was not shown.
#[derive(PartialEq, Eq, Debug)]
pub struct UnshownChange {
    pub address: String,
    pub attribute: String,
    /// True if only its new value differs.
    pub has_other_value: bool,
}

/// A resource or an output that a plan creates or updates.
struct ChangedObject<'a> {
    change: &'a Value,
    redacted: &'a Value,
    is_output: bool,
    /// True for what a failed apply has left of a new resource.
    is_tainted: bool,
}

/// Identifies a key without revealing it.
pub fn to_key_id(key: &str) -> String {
    digest::hmac_sha256(key.as_bytes(), b"key").chars().take(DIGITS).collect()
}

impl<'a> PlanValues<'a> {
    /// Without a key, only the names of the attributes that need one are recorded.
    pub fn record(self, key: Option<&str>, keyed: KeyedValues) -> ShownValues {
        let mut shown = ShownValues { key_id: key.map(to_key_id).unwrap_or_default(), ..ShownValues::default() };

        for (address, object) in self.list_objects() {
            let record = |name: &str| {
                let needs_key = keyed == KeyedValues::All || object.has_secret(name);
                let attribute = match key {
                    None if needs_key => ShownAttribute::default(),
                    key => object.record(name, key.filter(|_| needs_key)),
                };
                (name.to_owned(), attribute)
            };
            shown.objects.insert(address, object.list_attributes().into_iter().map(record).collect_map());
        }
        shown
    }

    /// Compares this plan with the one that was shown. `has_new_state` is true if something was applied in between.
    pub fn list_unshown(self, shown: &ShownValues, keys: &[String], has_new_state: bool) -> Vec<UnshownChange> {
        let key = keys.iter().map(String::as_str).find(|key| to_key_id(key) == shown.key_id);
        let differs = |digest: Option<&String>, value: &Value| match digest {
            Some(digest) if digest.starts_with(KEYED) => key.is_some() && *digest != to_digest(value, key),
            Some(digest) => *digest != to_digest(value, None),
            None => false,
        };

        let mut unshown = Vec::new();
        for (address, object) in self.list_objects() {
            let attributes = shown.objects.get(&address);
            let mut names = object.list_attributes();
            if object.is_created() {
                names.extend(attributes.into_iter().flat_map(BTreeMap::keys).map(String::as_str));
            }

            for name in names {
                let mut report = |has_other_value| {
                    unshown.push(UnshownChange {
                        address: address.clone(),
                        attribute: name.to_owned(),
                        has_other_value,
                    })
                };
                let Some(attribute) = attributes.and_then(|all| all.get(name)) else {
                    if object.has_value(name) || object.overwrites() || object.is_output {
                        report(false);
                    }
                    continue;
                };

                // The old value of a computed attribute, such as a time, may differ with every refresh.
                let compares_before = object.overwrites() && (attribute.after.is_some() || has_new_state);
                if compares_before && differs(attribute.before.as_ref(), &object.read_before(name)) {
                    report(false);
                } else if differs(attribute.after.as_ref(), &object.read_after(name, &attribute.unknown)) {
                    report(true);
                }
            }
        }
        unshown
    }

    fn list_objects(self) -> BTreeMap<String, ChangedObject<'a>> {
        let mut objects = BTreeMap::new();

        let [resources, redacted_resources] = [self.json, self.redacted].map(|plan| get_list(plan, "resource_changes"));
        for (resource, redacted) in resources.iter().zip(redacted_resources) {
            let object = ChangedObject {
                change: get_member(resource, "change"),
                redacted: get_member(redacted, "change"),
                is_output: false,
                is_tainted: get_text(resource, "action_reason") == "replace_because_tainted",
            };
            if object.is_created() || ResourceAction::read(object.change) == ResourceAction::Update {
                // Addresses with secret keys are equal after the redaction.
                let mut address = get_text(redacted, "address").to_owned();
                while objects.contains_key(&address) {
                    address.push('\'');
                }
                objects.insert(address, object);
            }
        }

        for (name, change) in get_member(self.json, "output_changes").as_object().into_iter().flatten() {
            if ResourceAction::read(change) != ResourceAction::Nothing {
                let redacted = get_member(get_member(self.redacted, "output_changes"), name);
                let object = ChangedObject { change, redacted, is_output: true, is_tainted: false };
                objects.insert(format!("output.{name}"), object);
            }
        }
        objects
    }
}

impl<'a> ChangedObject<'a> {
    fn is_created(&self) -> bool {
        use ResourceAction::{Create, ForgetAndCreate, Replace};
        matches!(ResourceAction::read(self.change), Create | Replace | ForgetAndCreate)
    }

    /// True if someone may rely on the values that the change replaces.
    fn overwrites(&self) -> bool {
        !self.is_output && !self.is_tainted && !get_member(self.change, "before").is_null()
    }

    fn get(&self, change: &'a Value, side: &str, name: &str) -> &'a Value {
        let whole = get_member(change, side);
        if self.is_output || *whole == true { whole } else { get_member(whole, name) }
    }

    fn read_before(&self, name: &str) -> Value {
        normalize(self.get(self.change, "before", name), &[])
    }

    fn read_after(&self, name: &str, unknown: &BTreeSet<Vec<String>>) -> Value {
        normalize(self.get(self.change, "after", name), &Vec::from_iter(unknown.iter().map(Vec::as_slice)))
    }

    fn has_mark(&self, side: &str, name: &str) -> bool {
        !list_marked_paths(self.get(self.change, side, name)).is_empty()
    }

    fn has_value(&self, name: &str) -> bool {
        self.has_mark("after_unknown", name) || !self.read_after(name, &BTreeSet::new()).is_null()
    }

    fn has_secret(&self, name: &str) -> bool {
        let is_redacted = |side| self.get(self.change, side, name) != self.get(self.redacted, side, name);
        ["before", "after"].into_iter().any(is_redacted)
            || ["before_sensitive", "after_sensitive"].iter().any(|side| self.has_mark(side, name))
    }

    /// The attributes that change, and all that a new resource gets.
    fn list_attributes(&self) -> BTreeSet<&'a str> {
        if self.is_output {
            return [OUTPUT_VALUE].into();
        }

        let sides = ["before", "after", "after_unknown"].map(|side| get_member(self.change, side).as_object());
        let mut names: BTreeSet<&str> = sides.into_iter().flatten().flatten().map(|(name, _)| name.as_str()).collect();
        names.retain(|name| {
            self.has_mark("after_unknown", name)
                || self.read_before(name) != self.read_after(name, &BTreeSet::new())
                || self.is_created() && self.has_value(name)
        });
        names
    }

    fn record(&self, name: &str, key: Option<&str>) -> ShownAttribute {
        let mut unknown = list_marked_paths(self.get(self.redacted, "after_unknown", name));
        let is_known = !unknown.remove(&Vec::new());

        ShownAttribute {
            before: Some(to_digest(&self.read_before(name), key)),
            after: is_known.then(|| to_digest(&self.read_after(name, &unknown), key)),
            unknown,
            has_differed: false,
        }
    }
}

fn get_member<'a>(value: &'a Value, name: &str) -> &'a Value {
    value.get(name).unwrap_or(&Value::Null)
}

fn to_digest(value: &Value, key: Option<&str>) -> String {
    let digest = match key {
        _ if value.is_null() => String::new(),
        Some(key) => format!("{KEYED}{}", digest::hmac_sha256(key.as_bytes(), value.to_string().as_bytes())),
        None => digest::sha256(value.to_string().as_bytes()),
    };
    digest.chars().take(DIGITS).collect()
}

/// The paths that lead to `true` in marks such as `after_unknown`.
fn list_marked_paths(marks: &Value) -> BTreeSet<Vec<String>> {
    let list_below = |step: &str, inner: &Value| -> Vec<Vec<String>> {
        list_marked_paths(inner).into_iter().map(|path| [vec![step.to_owned()], path].concat()).collect()
    };
    match marks {
        Value::Bool(true) => [Vec::new()].into(),
        Value::Array(items) => items.iter().flat_map(|item| list_below(ANY_ITEM, item)).collect(),
        Value::Object(members) => members.iter().flat_map(|(name, member)| list_below(name, member)).collect(),
        _ => BTreeSet::new(),
    }
}

/// Leaves out the unknown parts of a value. Empty collections become null, since providers switch between the two.
fn normalize(value: &Value, unknown: &[&[String]]) -> Value {
    if unknown.iter().any(|path| path.is_empty()) {
        return Value::Null;
    }
    let normalize_below = |step: &str, inner: &Value| {
        let paths = unknown.iter().filter_map(|path| path.split_first()).filter(|(first, _)| *first == step);
        normalize(inner, &Vec::from_iter(paths.map(|(_, rest)| rest)))
    };

    match value {
        Value::Array(items) if items.is_empty() => Value::Null,
        Value::Array(items) => {
            let mut items: Vec<Value> = items.iter().map(|item| normalize_below(ANY_ITEM, item)).collect();
            if !unknown.is_empty() {
                items.sort_by_cached_key(Value::to_string);
            }
            Value::Array(items)
        }
        Value::Object(members) => {
            let members = members.iter().map(|(name, member)| (name.clone(), normalize_below(name, member)));
            let sorted: BTreeMap<String, Value> = members.filter(|(_, member)| !member.is_null()).collect_map();
            if sorted.is_empty() { Value::Null } else { sorted.into_iter().collect() }
        }
        scalar => scalar.clone(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// Reads `[actions, before, after, after_unknown]`. The attribute `pin` is sensitive.
    fn build_plan(change: &Value) -> Value {
        let (actions, reason) = match change[0].as_str() {
            Some("tainted") => (json!(["delete", "create"]), "replace_because_tainted"),
            Some("replace") => (json!(["delete", "create"]), ""),
            action => (json!([action]), ""),
        };
        let change = json!({
            "actions": actions, "before": change[1], "after": change[2], "after_unknown": change[3], "after_sensitive": {"pin": true},
        });
        json!({"resource_changes": [{"address": "a.b", "action_reason": reason, "change": change}]})
    }

    fn to_values(json: &Value) -> PlanValues<'_> {
        PlanValues { json, redacted: json }
    }

    #[test]
    fn a_second_plan_may_only_fill_in_what_was_unknown() {
        let tag = json!(["update", {"tag": 1, "size": 1, "etag": 1}, {"tag": 2, "size": 1, "etag": 1}]);
        let rules =
            json!(["create", null, {"rules": [{"port": 22}, {"port": 80}]}, {"rules": [{"net": true}, {"net": true}]}]);
        let disk = json!(["create", null, {"encrypted": true, "pin": 1}, {"id": true}]);
        let zone = json!(["replace", {"zone": 1, "size": 1}, {"size": 1}, {"zone": true}]);

        for (first, second, unshown) in [
            (&tag, json!(["update", {"tag": 1, "etag": 2, "labels": {}}, {"tag": 2, "etag": 2}]), ""),
            (&tag, json!(["update", {"tag": 1, "size": 9}, {"tag": 2, "size": 1}]), "size"),
            (&tag, json!(["update", {"tag": 9}, {"tag": 2}]), "tag"),
            (&tag, json!(["update", {"tag": 1}, {"tag": 3}]), "tag"),
            (&tag, json!(["update", {"tag": 1}, {}, {"tag": true}]), "tag"),
            (&tag, json!(["create", null, {"tag": 2, "size": 1}]), "size"),
            (&rules, json!(["create", null, {"rules": [{"port": 80, "net": "a"}, {"port": 22, "net": "b"}]}]), ""),
            (&rules, json!(["create", null, {"rules": [{"port": 80, "net": "a"}, {"port": 23, "net": "b"}]}]), "rules"),
            (&disk, json!(["create", null, {"pin": 1}, {"id": true}]), "encrypted"),
            (&disk, json!(["create", null, {"encrypted": true, "pin": 2}, {"id": true}]), "pin"),
            (&disk, json!(["tainted", {"id": 1, "note": ""}, {"encrypted": true, "pin": 1}, {"id": true}]), ""),
            (&disk, json!(["replace", {"id": 1}, {"encrypted": true, "pin": 1}, {"id": true}]), "id"),
            (&zone, json!(["update", {"zone": 1, "size": 1}, {"zone": 2, "size": 1}]), ""),
            (&zone, json!(["replace", {"zone": 1, "size": 9}, {"zone": 2, "size": 1}]), "size"),
        ] {
            let shown = to_values(&build_plan(first)).record(Some("key"), KeyedValues::Secrets);
            let found = to_values(&build_plan(&second)).list_unshown(&shown, &["key".to_owned()], true);
            assert_eq!(String::from_iter(found.into_iter().map(|change| change.attribute)), unshown, "{second}");
        }
    }

    #[test]
    fn nothing_that_is_recorded_depends_on_a_secret_alone() {
        let record = |pin: u32, key| {
            to_values(&build_plan(&json!(["create", null, {"pin": pin}]))).record(key, KeyedValues::Secrets).objects
        };
        assert_eq!(record(1, None), record(2, None));
        assert_ne!(record(1, Some("a")), record(1, Some("b")));
    }
}
