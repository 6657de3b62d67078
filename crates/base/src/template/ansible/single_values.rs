//! Ansible's filters, tests and facts for module code.

use super::VariableTemplate;
use super::magic_variables::{FACTS, find_variable};
use crate::core::PlainValue;
use crate::template::{to_template_value, unknown_names};
use minijinja::value::{Value, ValueKind};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;

/// Applies an operator such as `| basename` or `is version` to the first argument. Returns `None` if it rejects the arguments.
pub fn apply_operator(
    operator: &str,
    positional: Vec<PlainValue>,
    named: Vec<(String, PlainValue)>,
) -> Option<PlainValue> {
    static COMPILED: Mutex<BTreeMap<String, Option<Arc<VariableTemplate>>>> = Mutex::new(BTreeMap::new());
    let (mut vars, mut arguments) = (PlainValue::map(), Vec::new());
    let all = positional.into_iter().map(|value| (String::new(), value));
    for (number, (label, value)) in all.chain(named.into_iter().map(|(name, value)| (name + "=", value))).enumerate() {
        vars.set(format!("a{number}"), value);
        arguments.extend((number > 0).then(|| format!("{label}a{number}")));
    }
    let text = format!("{{{{ a0 {operator}({}) }}}}", arguments.join(", "));
    let compile = |text: &String| VariableTemplate::new(text).map(Arc::new);
    let template = COMPILED.lock().entry(text).or_insert_with_key(compile).clone();
    template?.evaluate(&vars).value
}

/// True if the dialect has this filter.
pub fn is_ansible_filter(name: &str) -> bool {
    let name = name.strip_prefix(super::FULL_NAME).unwrap_or(name);
    unknown_names::FILTERS.split(' ').chain(["d", "e"]).chain(super::list_filters()).any(|known| known == name)
}

/// True if the dialect has this key of `ansible_facts`.
pub fn is_ansible_fact(name: &str) -> bool {
    FACTS.split(' ').any(|known| known == name)
}

/// A key of `ansible_facts`, from the config of a module; `None` if the node was never probed.
pub fn find_ansible_fact(name: &str, config: &PlainValue) -> Option<PlainValue> {
    let vars = PlainValue::from_iter([("suil", config.get("suil")?.clone())]);
    from_template_value(&find_variable(&format!("ansible_{name}"), &to_template_value(&vars), "")?)
}

fn from_template_value(value: &Value) -> Option<PlainValue> {
    let to_entry = |key: Value| Some((key.to_string(), from_template_value(&value.get_item(&key).ok()?)?));
    match value.kind() {
        ValueKind::Number => value.as_i64().map(PlainValue::Int),
        ValueKind::Seq => value.try_iter().ok()?.map(|item| from_template_value(&item)).collect(),
        ValueKind::Map => value.try_iter().ok()?.map(to_entry).collect(),
        _ => value.as_str().map(PlainValue::from),
    }
}
