//! Ansible's filters for lists and mappings.

use super::DEEPEST;
use super::filter_call::{FilterCall, FilterDefinition, FilterResult, is_list, to_tuple};
use indexmap::{IndexMap, IndexSet};
use minijinja::value::{Value, ValueKind};
use minijinja::{Error, State};

pub const FILTERS: &[FilterDefinition] = &[
    ("combine", "* recursive list_merge", combine),
    ("dict2items", "key_name value_name", split_mapping),
    ("items2dict", "key_name value_name", join_items),
    ("extract", "container morekeys", extract),
    ("flatten", "levels skip_nulls", |_, call| {
        let levels = call.count("levels")?.unwrap_or(DEEPEST).min(DEEPEST);
        Ok(flatten(call.list_items(&call.input)?, levels, call.flag("skip_nulls", true))?.into())
    }),
    ("union", "b", |_, call| select_members(call, |_, _| true)),
    ("intersect", "b", |_, call| select_members(call, |first, second| first && second)),
    ("difference", "b", |_, call| select_members(call, |_, second| !second)),
    ("symmetric_difference", "b", |_, call| select_members(call, |first, second| first != second)),
    ("product", "*", multiply_lists),
    ("zip zip_longest", "* fillvalue", zip_lists),
    ("subelements", "subelements skip_missing", list_subelements),
    ("rekey_on_member", "key duplicates", rekey),
];

fn flatten(items: Vec<Value>, levels: usize, skips_nulls: bool) -> Result<Vec<Value>, Error> {
    let mut flat = Vec::new();
    for item in items {
        if is_list(&item) && levels > 0 {
            flat.extend(flatten(item.try_iter()?.collect(), levels - 1, skips_nulls)?);
        } else if !(skips_nulls && (item.is_none() || matches!(item.as_str(), Some("None" | "null")))) {
            flat.push(item);
        }
    }
    Ok(flat)
}

fn combine(_: &mut State, call: &FilterCall) -> FilterResult {
    let all = flatten([&call.input].into_iter().chain(&call.rest).cloned().collect(), 1, true)?;
    // From the last, which wins, to the first.
    let mut all = all.into_iter().rev();
    let last = all.next().unwrap_or_else(|| Value::from_pairs(Vec::<(Value, Value)>::new()));
    all.try_fold(last, |upper, lower| merge_mappings(call, &lower, &upper, 0))
}

fn merge_mappings(call: &FilterCall, lower: &Value, upper: &Value, depth: usize) -> FilterResult {
    let mut merged: IndexMap<Value, Value> = call.list_pairs(lower)?.into_iter().collect();
    if lower == upper {
        return Ok(upper.clone());
    }
    let is_deep = call.flag("recursive", false) && depth < DEEPEST;
    for (key, new) in call.list_pairs(upper)? {
        let value = match merged.get(&key) {
            Some(old) if is_deep && old.kind() == ValueKind::Map && new.kind() == ValueKind::Map => {
                merge_mappings(call, old, &new, depth + 1)?
            }
            Some(old) if is_list(old) && is_list(&new) => merge_lists(call, old, &new)?,
            _ => new,
        };
        merged.insert(key, value);
    }
    Ok(Value::from_pairs(merged))
}

fn merge_lists(call: &FilterCall, old: &Value, new: &Value) -> FilterResult {
    let (mut old, new) = (call.list_items(old)?, call.list_items(new)?);
    let rule = call.text("list_merge", "replace")?;
    if rule.ends_with("_rp") {
        old.retain(|item| !new.contains(item));
    }
    Ok(Value::from(match rule {
        "replace" => new,
        "keep" => old,
        "append" | "append_rp" => [old, new].concat(),
        "prepend" | "prepend_rp" => [new, old].concat(),
        _ => return Err(call.refuse("has an unknown `list_merge`")),
    }))
}

fn split_mapping(_: &mut State, call: &FilterCall) -> FilterResult {
    let (key_name, value_name) = (call.text("key_name", "key")?, call.text("value_name", "value")?);
    let items = call.list_pairs(&call.input)?.into_iter();
    Ok(items.map(|(key, value)| Value::from_pairs([(key_name, key), (value_name, value)])).collect::<Vec<_>>().into())
}

fn read_member(call: &FilterCall, item: &Value, key: &Value) -> FilterResult {
    item.get_item(key)
        .ok()
        .filter(|value| !value.is_undefined())
        .ok_or_else(|| call.refuse("finds an item without the key"))
}

fn join_items(_: &mut State, call: &FilterCall) -> FilterResult {
    let (key, value) = (call.text("key_name", "key")?.into(), call.text("value_name", "value")?.into());
    let pair = |item: &Value| Ok((read_member(call, item, &key)?, read_member(call, item, &value)?));
    Ok(Value::from_pairs(call.list_items(&call.input)?.iter().map(pair).collect::<Result<Vec<_>, Error>>()?))
}

fn extract(_: &mut State, call: &FilterCall) -> FilterResult {
    let more = match call.get("morekeys") {
        Some(keys) if is_list(keys) => call.list_items(keys)?,
        key => key.into_iter().cloned().collect(),
    };
    let keys = [&call.input].into_iter().chain(&more);
    Ok(keys.fold(call.require("container")?.clone(), |value, key| value.get_item(key).unwrap_or_default()))
}

/// The distinct items of both lists for which `keeps` is true. It gets whether each list contains the item.
fn select_members(call: &FilterCall, keeps: fn(bool, bool) -> bool) -> FilterResult {
    let (first, second) = (call.list_items(&call.input)?, call.list_items(call.require("b")?)?);
    // Equal mappings have different hashes if their keys have different orders.
    if first.iter().chain(&second).any(|item| item.as_object().is_some()) {
        let mut kept = Vec::new();
        for item in first.iter().chain(&second) {
            if keeps(first.contains(item), second.contains(item)) && !kept.contains(item) {
                kept.push(item.clone());
            }
        }
        return Ok(kept.into());
    }
    let (first, second) = (IndexSet::<Value>::from_iter(first), IndexSet::<Value>::from_iter(second));
    let kept = first.union(&second).filter(|item| keeps(first.contains(*item), second.contains(*item)));
    Ok(kept.cloned().collect::<Vec<_>>().into())
}

fn list_lists(call: &FilterCall) -> Result<Vec<Vec<Value>>, Error> {
    [&call.input].into_iter().chain(&call.rest).map(|list| call.list_items(list)).collect()
}

fn multiply_lists(state: &mut State, call: &FilterCall) -> FilterResult {
    let mut rows = vec![Vec::new()];
    for list in list_lists(call)? {
        state.consume_fuel(rows.len().saturating_mul(list.len()).saturating_mul(call.rest.len() + 1) as u64)?;
        let extend =
            |row: &Vec<Value>| list.iter().map(|item| [row, std::slice::from_ref(item)].concat()).collect::<Vec<_>>();
        rows = rows.iter().flat_map(extend).collect();
    }
    Ok(rows.into_iter().map(to_tuple).collect::<Vec<_>>().into())
}

fn zip_lists(_: &mut State, call: &FilterCall) -> FilterResult {
    let lists = list_lists(call)?;
    let lengths = lists.iter().map(Vec::len);
    let length = if call.name == "zip" { lengths.min() } else { lengths.max() };
    let fill = call.find("fillvalue").cloned().unwrap_or(Value::from(()));
    let row = |at: usize| to_tuple(lists.iter().map(|list| list.get(at).unwrap_or(&fill).clone()).collect());
    Ok((0..length.unwrap_or(0)).map(row).collect::<Vec<_>>().into())
}

/// The items of a list, or the values of a mapping.
fn list_members(call: &FilterCall) -> Result<Vec<Value>, Error> {
    match call.input.kind() {
        ValueKind::Map => Ok(call.list_pairs(&call.input)?.into_iter().map(|(_, item)| item).collect()),
        _ => call.list_items(&call.input),
    }
}

fn list_subelements(_: &mut State, call: &FilterCall) -> FilterResult {
    let path = call.require("subelements")?;
    let keys =
        path.as_str().map_or_else(|| call.list_items(path), |path| Ok(path.split('.').map(Value::from).collect()))?;
    let mut pairs = Vec::new();
    for member in list_members(call)? {
        match keys.iter().try_fold(member.clone(), |value, key| read_member(call, &value, key)) {
            Ok(items) => {
                pairs.extend(call.list_items(&items)?.into_iter().map(|item| to_tuple(vec![member.clone(), item])))
            }
            Err(_) if call.flag("skip_missing", false) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(pairs.into())
}

fn rekey(_: &mut State, call: &FilterCall) -> FilterResult {
    let mut mapping = IndexMap::new();
    for member in list_members(call)? {
        let is_repeated = mapping.insert(read_member(call, &member, call.require("key")?)?, member).is_some();
        if is_repeated && call.text("duplicates", "error")? != "overwrite" {
            return Err(call.refuse("finds a key twice"));
        }
    }
    Ok(Value::from_pairs(mapping))
}
