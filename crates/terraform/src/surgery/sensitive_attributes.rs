//! Replaces all sensitive values in a state by digests, so that it can be shown.

use super::state_json::StateJson;
use super::terraform_state::TerraformState;
use crate::driver::{TerraformTool, WorkingFolder};
use std::collections::HashMap;
use suil_base::core::{Mask, PlainValue, Problem, Result, secret_digest};

/// One step of a path into an attribute.
#[derive(Clone, PartialEq, Eq, Debug)]
enum AttributeStep {
    Key(String),
    At(usize),
}

/// The attributes that the providers' schemas declare as sensitive, by the address of an instance.
#[derive(Clone, Default, Debug)]
pub struct SensitiveAttributes {
    paths: HashMap<String, Vec<Vec<AttributeStep>>>,
    /// True if the schemas could not be read. Then every text in an attribute counts as secret.
    all: bool,
}

impl SensitiveAttributes {
    /// Without schemas, every attribute counts as sensitive.
    pub fn everything() -> SensitiveAttributes {
        SensitiveAttributes { all: true, ..SensitiveAttributes::default() }
    }

    /// Reads the sensitive attributes of the state in a folder.
    pub fn query(tool: &TerraformTool, at: &WorkingFolder) -> Result<SensitiveAttributes, Problem> {
        let finished = tool.capture(at, &["show", "-json", "-no-color"])?;
        let text = String::from_utf8_lossy(&finished.stdout);
        match PlainValue::from_json(&text) {
            Ok(shown) if finished.status.success() => Ok(SensitiveAttributes::read(&shown)),
            _ => Err(Problem::new(format!("`{} show` failed", tool.program.display()))),
        }
    }

    fn read(shown: &PlainValue) -> SensitiveAttributes {
        let mut paths = HashMap::new();
        let mut modules: Vec<&PlainValue> = shown.get_path(&["values", "root_module"]).into_iter().collect();
        while let Some(module) = modules.pop() {
            modules.extend(module.get_list("child_modules"));
            for resource in module.get_list("resources") {
                let Some(address) = resource.get("address").and_then(PlainValue::as_str) else { continue };
                let mut found = Vec::new();
                if let Some(tree) = resource.get("sensitive_values") {
                    collect_marked_paths(tree, &mut Vec::new(), &mut found);
                }
                paths.insert(address.to_owned(), found);
            }
        }
        SensitiveAttributes { paths, all: false }
    }

    /// The state as JSON, with every secret replaced by its digest. All of them are added to `mask`.
    pub fn redact_state(&self, state: &TerraformState, mask: &Mask) -> StateJson {
        let mut json = state.to_json();
        let Some(head) = json.as_map_mut() else { return json };
        if let Some(outputs) = head.get_mut("outputs").and_then(StateJson::as_map_mut) {
            for output in outputs.values_mut().filter_map(StateJson::as_map_mut) {
                let secret = output.get("sensitive") == Some(&StateJson::Bool(true));
                if let (true, Some(value)) = (secret || self.all, output.get_mut("value")) {
                    redact_value(value, mask);
                }
            }
        }
        let Some(StateJson::List(groups)) = head.get_mut("resources") else { return json };
        for group in groups {
            let text = |key: &str| group.get(key).and_then(StateJson::as_str).unwrap_or_default().to_owned();
            let [module, mode, kind, name] = ["module", "mode", "type", "name"].map(text);
            let dot = if module.is_empty() { "" } else { "." };
            let data = if mode == "managed" { String::new() } else { format!("{mode}.") };
            let address = format!("{module}{dot}{data}{kind}.{name}");
            let Some(StateJson::List(instances)) = group.as_map_mut().and_then(|group| group.get_mut("instances"))
            else {
                continue;
            };
            instances.iter_mut().for_each(|instance| self.cover_instance(&address, instance, mask));
        }
        json
    }

    fn cover_instance(&self, resource: &str, instance: &mut StateJson, mask: &Mask) {
        let key = match instance.get("index_key") {
            Some(StateJson::Text(text)) => {
                super::terraform_address::TerraformInstanceKey::Text(text.clone()).to_string()
            }
            Some(StateJson::Number(digits)) => format!("[{digits}]"),
            _ => String::new(),
        };
        let mut paths = self.paths.get(&format!("{resource}{key}")).cloned().unwrap_or_default();
        let marks = instance.get("sensitive_attributes").and_then(StateJson::as_list).unwrap_or_default();
        paths.extend(marks.iter().map(to_attribute_path));
        let Some(object) = instance.as_map_mut() else { return };
        for private in ["private", "identity"] {
            if let Some(value @ StateJson::Text(_)) = object.get_mut(private) {
                redact_value(value, mask);
            }
        }
        for attributes in ["attributes", "attributes_flat"] {
            let Some(attributes) = object.get_mut(attributes) else { continue };
            if self.all {
                redact_value(attributes, mask);
            }
            paths.iter().filter(|path| !path.is_empty()).for_each(|path| redact_at_path(attributes, path, mask));
        }
    }
}

/// The paths of a tree to values that are `true`.
fn collect_marked_paths(tree: &PlainValue, path: &mut Vec<AttributeStep>, found: &mut Vec<Vec<AttributeStep>>) {
    match tree {
        PlainValue::Bool(true) => found.push(path.clone()),
        PlainValue::Map(map) => {
            for (key, below) in map {
                path.push(AttributeStep::Key(key.clone()));
                collect_marked_paths(below, path, found);
                path.pop();
            }
        }
        PlainValue::List(items) => {
            for (at, below) in items.iter().enumerate() {
                path.push(AttributeStep::At(at));
                collect_marked_paths(below, path, found);
                path.pop();
            }
        }
        _ => {}
    }
}

/// The path in one item of `sensitive_attributes`.
fn to_attribute_path(mark: &StateJson) -> Vec<AttributeStep> {
    let step = |step: &StateJson| {
        let value = step.get("value")?;
        // An index has its type beside it.
        match value.get("value").unwrap_or(value) {
            StateJson::Text(key) => Some(AttributeStep::Key(key.clone())),
            number => number.as_u64().and_then(|at| usize::try_from(at).ok()).map(AttributeStep::At),
        }
    };
    mark.as_list().unwrap_or_default().iter().map_while(step).collect()
}

/// Masks the value at a path. If the path cannot be followed to its end, the last value that was reached is masked.
fn redact_at_path(json: &mut StateJson, path: &[AttributeStep], mask: &Mask) {
    let below = match (&mut *json, path.split_first()) {
        (StateJson::Map(map), Some((AttributeStep::Key(key), rest))) => map.get_mut(key).map(|below| (below, rest)),
        (StateJson::List(items), Some((AttributeStep::At(at), rest))) => items.get_mut(*at).map(|below| (below, rest)),
        _ => None,
    };
    match below {
        Some((below, rest)) => redact_at_path(below, rest, mask),
        None => redact_value(json, mask),
    }
}

/// Masks a value, and adds every text in it to the mask, since other values may contain it.
fn redact_value(value: &mut StateJson, mask: &Mask) {
    fn learn(value: &StateJson, mask: &Mask) {
        match value {
            StateJson::Text(text) => mask.add(text),
            StateJson::Number(digits) if digits.len() > 3 => mask.add(digits),
            StateJson::List(items) => items.iter().for_each(|item| learn(item, mask)),
            StateJson::Map(map) => map.values().for_each(|item| learn(item, mask)),
            _ => {}
        }
    }
    // For a value of a dynamic type, the type is stored beside it.
    if let Some(map) = value.as_map_mut()
        && map.len() == 2
        && map.contains_key("type")
        && let Some(inner) = map.get_mut("value")
    {
        return redact_value(inner, mask);
    }
    if matches!(value, StateJson::Null) || value.as_str().is_some_and(|text| text.starts_with(COVER)) {
        return;
    }
    learn(value, mask);
    let digest = secret_digest::short_digest_secret(value.line().as_bytes());
    *value = StateJson::text(format!("{COVER}{digest}›"));
}

const COVER: &str = "‹secret ";

#[cfg(test)]
mod tests {
    use super::super::terraform_state::tests::{KILN, read};
    use super::*;

    #[test]
    fn what_is_sensitive_is_covered_wherever_it_stands() {
        let text = KILN
            .replace(r#""id": "p0","#, r#""id": "p0", "glaze": {"a": ["salt and ash"]}, "note": "salt and ash","#)
            .replace(r#""id": "b""#, r#""id": "b", "list": [{"key": "deep s3cr3t"}], "plain": "seen""#);
        let shown = PlainValue::from_json(
            r#"{"values": {"root_module": {"child_modules": [{"child_modules": [{"resources": [
                {"address": "module.shop[\"e.u\"].module.shelf.board.b", "sensitive_values": {"list": [{"key": true}], "plain": false}}
            ]}]}]}}}"#,
        );
        let sensitive = SensitiveAttributes::read(&shown.expect("JSON"));
        let mask = Mask::new();
        let covered = mask.apply(&sensitive.redact_state(&read(&text), &mask).pretty());
        for secret in ["salt and ash", "deep s3cr3t", "s3cr3t", "YWJj"] {
            assert!(!covered.contains(secret), "{secret}: {covered}");
        }
        assert!(covered.contains("\"plain\": \"seen\"") && covered.contains("\"id\": \"p0\""), "{covered}");
        assert!(covered.matches("‹secret ").count() >= 5, "{covered}");
    }

    #[test]
    fn where_nothing_is_known_every_value_is_covered() {
        let covered = SensitiveAttributes::everything().redact_state(&read(KILN), &Mask::new()).pretty();
        assert!(!covered.contains("123456789012345678901234567890") && !covered.contains("\"p1\""), "{covered}");
        assert!(covered.contains("clay.wheel"), "{covered}");
    }

    #[test]
    fn the_type_of_a_value_is_no_secret() {
        let (mut json, mask) = (StateJson::parse(r#"{"value": "hush", "type": "string"}"#).expect("JSON"), Mask::new());
        redact_value(&mut json, &mask);
        assert!(json.line().ends_with(r#","type":"string"}"#) && !json.line().contains("hush"), "{}", json.line());
        assert_eq!(mask.apply("a string"), "a string");
    }

    #[test]
    fn a_path_that_leads_nowhere_covers_what_it_reached() {
        let mut json = StateJson::parse(r#"{"input": {"value": "hush", "type": "string"}}"#).expect("JSON");
        redact_at_path(&mut json, &[AttributeStep::Key("input".to_owned()), AttributeStep::At(3)], &Mask::new());
        assert!(!json.line().contains("hush"), "{}", json.line());
    }
}
