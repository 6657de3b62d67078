//! The outputs that a stack will have after its apply, from its plan or from its code.

use crate::driver::ResourceAction;
use crate::graph::Stack;
use crate::stacks::init::{list_code_files, read_code};
use crate::stacks::{PlanSummary, StackEnvironment};
use lazy_regex::{Lazy, Regex, lazy_regex};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use suil_base::core::CollectMap;

/// An expression whose value and type Terraform does not know during a plan.
pub const UNKNOWN: &str = "jsondecode(timestamp())";

/// The plans of a stack's dependencies in this run, by key. A dependency that is applied has an empty one.
pub type PlannedDependencies = BTreeMap<String, PlannedDependency>;

#[derive(Clone, Debug, Default)]
pub struct PlannedDependency {
    /// `None` if it cannot be planned yet.
    pub summary: Option<PlanSummary>,
    /// `None` if another process made the plan.
    pub outputs: Option<ChangedOutputs>,
}

/// The outputs that a plan changes, as expressions; `None` for one that it removes. They contain secrets.
#[derive(Clone, Default)]
pub struct ChangedOutputs(pub(super) Arc<BTreeMap<String, Option<String>>>);

impl std::fmt::Debug for ChangedOutputs {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.0.keys()).finish()
    }
}

impl ChangedOutputs {
    /// Reads the JSON of a plan.
    pub fn read(plan: &Value) -> ChangedOutputs {
        let changes = plan.get("output_changes").and_then(Value::as_object).into_iter().flatten();
        let changed = changes.filter(|(_, change)| ResourceAction::read(change) != ResourceAction::Nothing);
        let outputs = changed.map(|(name, change)| {
            let [after, unknown] = ["after", "after_unknown"].map(|key| change.get(key).unwrap_or(&Value::Null));
            let kind = plan.pointer("/planned_values/outputs").and_then(|all| all.get(name)?.get("type"));
            // A state has no output whose value is null.
            let exists = !after.is_null() || *unknown == true;
            (name.clone(), exists.then(|| to_expression(after, unknown, kind.unwrap_or(&Value::Null))))
        });
        ChangedOutputs(Arc::new(outputs.collect_map()))
    }
}

impl PlannedDependency {
    /// True if its apply may change the output with this name.
    pub fn changes_output(&self, name: &str) -> bool {
        self.summary.as_ref().is_none_or(|summary| summary.outputs.iter().any(|own| own == name))
    }

    /// The outputs that its apply removes.
    pub fn list_removed(&self) -> impl Iterator<Item = String> {
        let outputs = self.outputs.iter().flat_map(|outputs| outputs.0.iter());
        outputs.filter(|(_, value)| value.is_none()).map(|(name, _)| name.clone())
    }

    pub fn has_changes(&self) -> bool {
        self.summary.as_ref().is_none_or(|summary| !summary.is_empty())
    }
}

/// The names of the outputs in the code of a stack; `None` if suil cannot know all of them.
pub fn list_declared_outputs(environment: &StackEnvironment, stack: &Stack) -> Option<BTreeSet<String>> {
    static OUTPUT: Lazy<Regex> = lazy_regex!(r#"\boutput\s+"?([^"\s]+)"#);
    let folder = environment.root.join(&Some(stack).filter(|stack| !stack.external)?.path);
    if stack.layer.is_none() {
        return Some(read_code(&folder).ok()?.into_iter().flat_map(|(_, file)| file.outputs.into_keys()).collect());
    }
    let options = &environment.layers.options;
    let mut names = BTreeSet::new();
    for folder in [folder.join(&options.base), environment.root.join(&options.stacks)] {
        for path in list_code_files(&folder).ok()? {
            let text =
                std::fs::read_to_string(Some(&path).filter(|path| path.extension().is_some_and(|end| end != "json"))?);
            let text = text.ok().filter(|text| !text.contains("file("))?;
            names.extend(OUTPUT.captures_iter(&text).filter_map(|found| Some(found.get(1)?.as_str().to_owned())));
        }
    }
    // A template may compute a name.
    Some(names).filter(|names| !names.iter().any(|name| name.contains('{')))
}

/// A value of a plan as HCL. `unknown` marks its unknown parts, and `kind` is its type, or null.
fn to_expression(value: &Value, unknown: &Value, kind: &Value) -> String {
    let (name, inner) = match kind {
        Value::Array(parts) => (parts.first().and_then(Value::as_str), parts.get(1)),
        kind => (kind.as_str(), None),
    };
    let is_collection = matches!(name, Some("list" | "set" | "map"));
    let part = |value: &Value, get: &dyn Fn(&Value) -> Option<&Value>| {
        let kind = if is_collection { inner } else { inner.and_then(get) };
        to_expression(value, get(unknown).unwrap_or(&Value::Null), kind.unwrap_or(&Value::Null))
    };
    let text = match value {
        _ if *unknown == true => return UNKNOWN.to_owned(),
        Value::String(text) => return quote(text),
        Value::Array(items) => {
            let items = items.iter().enumerate().map(|(at, item)| part(item, &|all| all.get(at)));
            format!("[{}]", items.collect::<Vec<_>>().join(", "))
        }
        Value::Object(known) => {
            // An unknown attribute is only among the marks.
            let keys: BTreeSet<&String> =
                known.keys().chain(unknown.as_object().into_iter().flat_map(|all| all.keys())).collect();
            let entry = |key: &String| {
                format!("{} = {}", quote(key), part(known.get(key).unwrap_or(&Value::Null), &|all| all.get(key)))
            };
            format!("{{ {} }}", keys.into_iter().map(entry).collect::<Vec<_>>().join(", "))
        }
        other => other.to_string(),
    };
    match name {
        Some(name) if is_collection || value.is_null() && matches!(name, "string" | "number" | "bool") => {
            format!("to{name}({text})")
        }
        _ => text,
    }
}

/// A text as a string of HCL.
pub(super) fn quote(text: &str) -> String {
    let escaped = text.chars().map(|c| match c {
        '"' | '\\' | '$' | '%' => format!("\\u{:04x}", u32::from(c)),
        c if c.is_control() => format!("\\u{:04x}", u32::from(c)),
        c => c.to_string(),
    });
    format!("\"{}\"", escaped.collect::<String>())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_the_unknown_parts_of_a_changed_output_are_unknown() {
        let change = |action, after, unknown| json!({"actions": [action], "after": after, "after_unknown": unknown});
        let plan = json!({
            "output_changes": {
                "same": change("no-op", json!(1), json!(false)),
                "gone": change("delete", json!(null), json!(false)),
                "id": change("update", json!(null), json!(true)),
                "ids": change("update", json!({"a": ["${x}", null]}), json!({"a": [false, true], "b": true})),
                "zones": change("create", json!({"all": ["a", null]}), json!(false)),
            },
            "planned_values": {"outputs": {"zones": {"type": ["object", {"all": ["set", "string"]}]}}},
        });
        let outputs = ChangedOutputs::read(&plan).0;
        let found: Vec<String> =
            outputs.values().map(|text| text.as_deref().unwrap_or("-").replace(UNKNOWN, "?")).collect();
        assert_eq!(
            found,
            ["-", "?", r#"{ "a" = ["\u0024{x}", ?], "b" = ? }"#, r#"{ "all" = toset(["a", tostring(null)]) }"#]
        );
    }
}
