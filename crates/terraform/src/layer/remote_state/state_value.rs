//! Finds a value in a state.

use suil_base::core::{JsonValue, OrderBy, nearest::find_nearest};

/// The value for a name.
#[derive(Clone, PartialEq, Debug)]
pub enum StateValue {
    Value {
        value: JsonValue,
        /// The secret parts of the value.
        secrets: Vec<JsonValue>,
    },
    /// It does not exist. The text says where suil searched for it, and which names exist.
    Absent(String),
}

impl StateValue {
    /// Finds an output in the result of `terraform output -json`.
    pub fn output(outputs: &JsonValue, name: &str, label: &str) -> StateValue {
        let Some(output) = outputs.get(name) else {
            let JsonValue::Map(known) = outputs else { return StateValue::empty_state(label, "outputs") };
            let hint = match find_nearest(name, known.keys().map(String::as_str)) {
                _ if known.is_empty() => return StateValue::empty_state(label, "outputs"),
                Some(near) => format!("did you mean `{near}`?"),
                None => format!("it has `{}`", known.keys().take(10).cloned().collect::<Vec<_>>().join("`, `")),
            };
            return StateValue::Absent(format!("the state of layer `{label}` has no output `{name}`; {hint}"));
        };
        let value = output.get("value").cloned().unwrap_or_default();
        let secrets = match output.get("sensitive") {
            Some(JsonValue::Bool(true)) => vec![value.clone()],
            _ => Vec::new(),
        };
        StateValue::Value { value, secrets }
    }

    /// Finds a resource in the result of `terraform show -json`.
    pub fn resource(state: &JsonValue, address: &str, label: &str) -> StateValue {
        let mut known: Vec<(&str, &JsonValue)> = Vec::new();
        let mut due: Vec<&JsonValue> =
            state.get("values").and_then(|values| values.get("root_module")).into_iter().collect();
        while let Some(module) = due.pop() {
            let items = |name| match module.get(name) {
                Some(JsonValue::List(items)) => items.as_slice(),
                _ => &[],
            };
            let current = items("resources").iter().filter(|resource| resource.get("deposed_key").is_none());
            known.extend(current.filter_map(|resource| Some((resource.get("address")?.as_str()?, resource))));
            due.extend(items("child_modules"));
        }
        if let Some((_, resource)) = known.iter().find(|(name, _)| *name == address) {
            let value = resource.get("values").cloned().unwrap_or_default();
            let mut secrets = Vec::new();
            if let Some(marks) = resource.get("sensitive_values") {
                collect_sensitive(&value, marks, &mut secrets);
            }
            return StateValue::Value { value, secrets };
        }
        if known.is_empty() {
            return StateValue::empty_state(label, "resources");
        }
        known.order_by_key(|(name, _)| *name);
        let instance = |name: &str| name.strip_prefix(address).is_some_and(|rest| rest.starts_with('['));
        let instances: Vec<String> =
            known.iter().filter(|(name, _)| instance(name)).take(5).map(|(name, _)| format!("`{name}`")).collect();
        let hint = match find_nearest(address, known.iter().map(|(name, _)| *name)) {
            _ if !instances.is_empty() => format!("; it has {}", instances.join(", ")),
            Some(near) => format!("; did you mean `{near}`?"),
            None => String::new(),
        };
        StateValue::Absent(format!("the state of layer `{label}` has no resource `{address}`{hint}"))
    }

    fn empty_state(label: &str, what: &str) -> StateValue {
        StateValue::Absent(format!("the state of layer `{label}` has no {what}: it may never have been applied"))
    }
}

/// Collects the values that `marks` declares as secret. `true` in place of a value means all of it.
fn collect_sensitive(value: &JsonValue, marks: &JsonValue, secrets: &mut Vec<JsonValue>) {
    match (value, marks) {
        (value, JsonValue::Bool(true)) => secrets.push(value.clone()),
        (JsonValue::Map(map), JsonValue::Map(marks)) => {
            for (key, marks) in marks {
                if let Some(value) = map.get(key) {
                    collect_sensitive(value, marks, secrets);
                }
            }
        }
        (JsonValue::List(items), JsonValue::List(marks)) => {
            for (value, marks) in items.iter().zip(marks) {
                collect_sensitive(value, marks, secrets);
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use suil_base::template::layer_template::decode_json;

    #[test]
    fn an_output_is_a_value_and_a_sensitive_one_a_secret() {
        let outputs = decode_json(
            r#"{"word": {"sensitive": false, "value": "clay"}, "key": {"sensitive": true, "value": ["a", 2]}}"#,
        )
        .expect("json");
        let word = StateValue::Value { value: "clay".into(), secrets: vec![] };
        assert_eq!(StateValue::output(&outputs, "word", "l"), word);
        let key = JsonValue::List(vec!["a".into(), 2.into()]);
        assert_eq!(
            StateValue::output(&outputs, "key", "l"),
            StateValue::Value { value: key.clone(), secrets: vec![key] }
        );
        let absent = |name: &str| match StateValue::output(&outputs, name, "l") {
            StateValue::Absent(words) => words,
            found => panic!("{found:?}"),
        };
        assert_eq!(absent("wrod"), "the state of layer `l` has no output `wrod`; did you mean `word`?");
        assert_eq!(absent("zzzzzzzz"), "the state of layer `l` has no output `zzzzzzzz`; it has `word`, `key`");
        let none = StateValue::output(&JsonValue::Map(Default::default()), "word", "l");
        assert_eq!(none, StateValue::empty_state("l", "outputs"));
    }

    #[test]
    fn a_resource_is_found_in_modules_and_what_is_marked_is_secret() {
        let state = decode_json(
            r#"{"values": {"root_module": {
                "resources": [
                    {"address": "a.pot[0]", "values": {"n": 1}},
                    {"address": "a.pot[1]", "values": {"n": 2}},
                    {"address": "a.old", "deposed_key": "0a", "values": {"n": 3}},
                    {"address": "a.old", "values": {"n": 4}}],
                "child_modules": [{"resources": [{"address": "module.m.a.key",
                    "values": {"pem": "PRIVATE", "list": ["x", "y"], "all": {"k": 1}, "open": "z"},
                    "sensitive_values": {"pem": true, "list": [false, true], "all": true, "gone": true}}]}]}}}"#,
        )
        .expect("json");
        let value = |address: &str| match StateValue::resource(&state, address, "l") {
            StateValue::Value { value, secrets } => (value.to_json_line(), JsonValue::List(secrets).to_json_line()),
            StateValue::Absent(words) => (words, String::new()),
        };
        assert_eq!(value("a.old").0, r#"{"n": 4}"#);
        assert_eq!(value("module.m.a.key").1, r#"["PRIVATE", "y", {"k": 1}]"#);
        assert_eq!(value("a.pot").0, "the state of layer `l` has no resource `a.pot`; it has `a.pot[0]`, `a.pot[1]`");
        assert_eq!(value("a.odl").0, "the state of layer `l` has no resource `a.odl`; did you mean `a.old`?");
        assert_eq!(StateValue::resource(&JsonValue::Null, "a.b", "l"), StateValue::empty_state("l", "resources"));
    }
}
