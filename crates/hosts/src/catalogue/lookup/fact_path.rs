//! Paths into the facts of a module.

use std::collections::BTreeSet;
use suil_base::core::PlainValue;

/// Returns the value at a dotted path, with the keys that lead to it. Keys may contain dots: `a.b` leads to `{a: {b:
/// …}}` and to `{a.b: …}`. If both exist, the former is used.
pub fn find_fact<'a>(facts: &'a PlainValue, path: &str) -> Option<(&'a PlainValue, Vec<String>)> {
    let words: Vec<&str> = path.split('.').filter(|word| !word.is_empty()).collect();
    let mut way = Vec::new();
    walk_path(facts, &words, &mut way).map(|found| (found, way))
}

fn walk_path<'a>(value: &'a PlainValue, words: &[&str], way: &mut Vec<String>) -> Option<&'a PlainValue> {
    if words.is_empty() {
        return Some(value);
    }
    // Several words of the path can be one key only if the mapping has keys with dots.
    let most = match value {
        PlainValue::Map(map) if map.keys().any(|key| key.contains('.')) => words.len(),
        _ => 1,
    };
    for count in 1..=most {
        let (head, rest) = words.split_at_checked(count)?;
        let key = head.join(".");
        let next = match value {
            PlainValue::Map(map) => map.get(&key),
            PlainValue::List(list) => key.parse::<usize>().ok().and_then(|at| list.get(at)),
            _ => None,
        };
        let Some(next) = next else { continue };
        way.push(key);
        if let Some(found) = walk_path(next, rest, way) {
            return Some(found);
        }
        way.pop();
    }
    None
}

/// True if the path leads to an output of a layer that the facts mark as sensitive, or into one.
pub fn is_sensitive(facts: &PlainValue, path: &str) -> bool {
    let layers = facts.get("layers").and_then(PlainValue::as_map).into_iter().flatten();
    let mut outputs = layers.flat_map(|(layer, state)| {
        let names = state.get_list("sensitive");
        names.iter().filter_map(PlainValue::as_str).map(move |name| format!("{layer}.{name}"))
    });
    outputs.any(|output| path.strip_prefix(&output).is_some_and(|rest| rest.is_empty() || rest.starts_with('.')))
}

/// The largest number of fields of one module that are searched for a similar name.
const FIELDS: usize = 1000;

/// Adds the dotted paths of the plain values in `value`, up to three keys deep.
pub fn collect_fields(value: &PlainValue, above: &str, out: &mut BTreeSet<String>) {
    collect_fields_below(value, above, 3, out);
}

fn collect_fields_below(value: &PlainValue, above: &str, depth: usize, out: &mut BTreeSet<String>) {
    match value {
        PlainValue::Map(map) if depth > 0 => {
            map.iter().for_each(|(key, value)| collect_fields_below(value, &format!("{above}.{key}"), depth - 1, out));
        }
        PlainValue::Null | PlainValue::Map(_) => {}
        _ if out.len() < FIELDS => drop(out.insert(above.to_owned())),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_key_with_dots_is_reached_and_a_nested_one_comes_first() {
        let facts = PlainValue::from_yaml(
            "net/v1.2: {cidr: a, deep: {x.y: b}}\nnet/v1: {'2': {cidr: nested}, other: c}\nplain: {list: [p, q]}",
        )
        .expect("yaml");
        let text = |path: &str| find_fact(&facts, path).and_then(|(found, _)| found.as_str().map(str::to_owned));
        assert_eq!(text("net/v1.2.cidr").as_deref(), Some("nested"));
        assert_eq!(text("net/v1.2.deep.x.y").as_deref(), Some("b"));
        assert_eq!(text("net/v1.other").as_deref(), Some("c"));
        assert_eq!(text("plain.list.1").as_deref(), Some("q"));
        assert_eq!(text("net/v1.2.nothing"), None);
        let way = find_fact(&facts, "net/v1.2.deep.x.y").map(|(_, way)| way).unwrap_or_default();
        assert_eq!(way, ["net/v1.2", "deep", "x.y"]);
    }
}
