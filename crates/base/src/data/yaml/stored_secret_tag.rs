//! `!SECRET_FROM {store: vault, key: app/db, field: password}`.

use super::super::yaml_value::StoredSecret;
use super::super::{TaggedValue, YamlValue};
use crate::core::{Place, Problem};

pub const TAG: &str = "!SECRET_FROM";

const OPTIONS: [&str; 3] = ["store", "key", "field"];

/// Parses the mapping after the tag at `place`. `path` is the key of the value, for messages.
pub(super) fn parse(node: &TaggedValue, place: Place, path: &str) -> Result<StoredSecret, Problem> {
    let refuse = |what: &str, place: Place| {
        Problem::new(format!("the `{TAG}` at `{path}` {what}"))
            .at(place)
            .expected("expected `{store: NAME, key: KEY}`, and optionally `field`")
    };
    let options = node.plain().and_then(YamlValue::map).ok_or_else(|| refuse("is not a mapping", place))?;
    if let Some((name, entry)) = options.iter().find(|(name, _)| !OPTIONS.contains(&&***name)) {
        return Err(refuse(&format!("has the unknown option `{name}`"), entry.key));
    }
    let read = |name: &str| {
        let Some(value) = options.get(name).map(|entry| &entry.value) else { return Ok(None) };
        let text = value.scalar().map(|scalar| &*scalar.text).unwrap_or_default();
        if text.is_empty() || text.contains(char::is_control) {
            return Err(refuse(&format!("has a `{name}` that is not one line of text"), value.place));
        }
        if text.starts_with('-') {
            let what = format!("the `{name}` of the `{TAG}` at `{path}` begins with a dash");
            return Err(Problem::new(what)
                .at(value.place)
                .note("the program of the store would take it for an option"));
        }
        Ok(Some(text.to_owned()))
    };
    let require = |name: &str| read(name)?.ok_or_else(|| refuse(&format!("has no `{name}`"), place));
    Ok(StoredSecret { store: require("store")?, key: require("key")?, field: read("field")? })
}
