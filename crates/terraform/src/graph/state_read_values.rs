//! Inserts local values, maps and `for_each` into the settings of a block that reads a state.

use crate::hcl::{HclLiteral, RemoteStateRef, VariableValues, find_value, first_name, unescape_key};
use std::collections::BTreeSet;
use suil_base::core::CollectMap;

/// How many levels of local values that refer to others are resolved.
const LOCAL_DEPTH: usize = 8;

/// Objects are no longer copied to other names if a module would then have more values than this. Each copy can contain
/// several others.
const MOST_VALUES: usize = 10_000;

/// Adds the local values of a folder, with variables inserted.
pub fn add_locals(locals: &VariableValues, values: &mut VariableValues) {
    values.extend(locals.clone());
    let mut open: Vec<String> = locals.keys().cloned().collect();
    for _ in 0..LOCAL_DEPTH {
        open.retain(|name| matches!(values.get(name), Some(Some(HclLiteral::Template(_)))));
        let mut filled = Vec::new();
        for name in &open {
            let value = values.get(name).cloned().flatten();
            filled.extend(fill_value(name, value.as_ref(), values));
        }
        if open.is_empty() || values.len() + filled.len() > MOST_VALUES {
            break;
        }
        open.iter().for_each(|name| drop(values.remove(name)));
        open = filled.iter().map(|(name, _)| name.clone()).collect();
        values.extend(filled);
    }
}

/// The values of a module's variables: the arguments of its `module` block, with the values of the caller inserted.
pub fn fill_arguments(arguments: &VariableValues, values: &VariableValues) -> VariableValues {
    let mut filled = VariableValues::new();
    for (name, value) in arguments {
        match filled.len() {
            ..MOST_VALUES => filled.extend(fill_value(name, value.as_ref(), values)),
            _ => drop(filled.insert(name.clone(), Some(HclLiteral::Computed))),
        }
    }
    filled
}

/// The value `name` with variables inserted. If it is a whole object or set, the values in it are added.
fn fill_value(name: &str, value: Option<&HclLiteral>, values: &VariableValues) -> Vec<(String, Option<HclLiteral>)> {
    if let Some(source) = value.and_then(HclLiteral::as_variable) {
        let inner = list_inner(source, values);
        if !inner.is_empty() {
            let whole = values.get(source).map(|value| (name.to_owned(), value.clone()));
            let inner = inner.into_iter().map(|(key, value)| (format!("{name}.{key}"), value));
            return whole.into_iter().chain(inner).collect();
        }
    }
    vec![(name.to_owned(), value.and_then(|value| value.fill_variables(values)))]
}

/// The block with all values inserted; one for each item of `for_each`, if they are known.
pub fn fill_block(block: &RemoteStateRef, values: &VariableValues) -> Vec<RemoteStateRef> {
    let map = block.for_each.get("").and_then(|map| map.as_ref()?.as_variable());
    let items = map.map_or_else(|| block.for_each.clone(), |map| list_inner(map, values));
    let mut keys: BTreeSet<&str> = items.keys().map(|name| first_name(name)).collect();
    if keys.remove("") && keys.is_empty() {
        return Vec::new();
    }
    if keys.is_empty() {
        let Some(map) = map.and_then(|map| find_value(values, map)) else { return vec![fill_one(block, values)] };
        // The items are unknown for the same reason as the map.
        let mut values = values.clone();
        values.extend(["each/key", "each/value"].map(|name| (name.to_owned(), Some(map.to_unknown()))));
        return vec![fill_one(block, &values)];
    }
    let fill = |key: &str| {
        let mut values = values.clone();
        values.insert("each/key".to_owned(), Some(HclLiteral::Text(unescape_key(key))));
        let value = items.get(key).map(|value| (String::new(), value.clone()));
        let inner = list_inner(key, &items).into_iter().map(|(name, value)| (format!(".{name}"), value));
        for (name, value) in value.into_iter().chain(inner) {
            let filled = fill_value(&format!("each/value{name}"), value.as_ref(), &values);
            values.extend(filled);
        }
        fill_one(block, &values)
    };
    keys.into_iter().map(fill).collect()
}

/// The first variable without a value among the maps in the `config` of a block.
pub fn find_unset_config(block: &RemoteStateRef, values: &VariableValues) -> Option<String> {
    block.config_maps.iter().find_map(|map| find_value(values, map)?.find_unset_variable().map(str::to_owned))
}

fn fill_one(block: &RemoteStateRef, values: &VariableValues) -> RemoteStateRef {
    let mut filled = block.map_settings(|value| value.fill_variables(values));
    let maps: Vec<VariableValues> = block.config_maps.iter().map(|map| list_inner(map, values)).collect();
    if maps.iter().any(VariableValues::is_empty) {
        // The content of such a map is unknown.
        filled.config = None;
        return filled;
    }
    let own = filled.config.take();
    let named = maps.into_iter().flatten().filter_map(|(name, value)| Some((name, value?)));
    filled.config = own.map(|own| named.chain(own).collect_map());
    filled
}

/// The values in the map `name`, by their keys.
fn list_inner(name: &str, values: &VariableValues) -> VariableValues {
    let start = format!("{name}.");
    let inner = values.range(start.clone()..).take_while(|(name, _)| name.starts_with(&start));
    inner.filter_map(|(name, value)| Some((name.strip_prefix(&start)?.to_owned(), value.clone()))).collect_map()
}
