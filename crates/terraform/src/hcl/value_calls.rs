//! Calls of `lookup` and `coalesce` in the settings of states. They are computed when their arguments are known.

use super::hcl_source::HclSource;
use super::references::HclLiteral;
use super::state_references::{
    HclTextPart, VariableValues, escape_key, find_value, has_attributes, is_absent, join_parts, to_template,
};
use super::syntax_tree::HclExpression;
use serde::{Deserialize, Serialize};

/// A call whose arguments contain variables.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum HclCall {
    /// `map` is the name of a value. A default of `None` is `null`.
    Lookup { map: String, key: HclLiteral, default: Option<HclLiteral> },
    /// The arguments, without those that are `null`.
    Coalesce(Vec<HclLiteral>),
}

/// The length that a call adds to a text. With the limit for texts, it limits how deeply calls are nested.
const CALL_LENGTH: usize = 64;

/// The value of a call of any function.
pub(super) fn read_call(source: &HclSource, function: &str, arguments: &[HclExpression]) -> HclLiteral {
    let read = |argument| to_template(source, argument);
    match (function, arguments) {
        ("coalesce", _) => HclCall::Coalesce(arguments.iter().filter_map(read).collect()).into_literal(),
        ("lookup", [map, key, rest @ ..]) => {
            let map = read(map);
            let Some(map) = map.as_ref().and_then(HclLiteral::as_variable) else { return HclLiteral::Computed };
            match (read(key), rest) {
                // This is the same as `map.key`, so the result may be a map, too.
                (Some(HclLiteral::Text(key)), []) => {
                    join_parts(vec![HclTextPart::Variable(format!("{map}.{}", escape_key(&key)))])
                }
                (Some(key), [] | [_]) => {
                    let default = rest.first().map_or(Some(HclLiteral::Computed), read);
                    HclCall::Lookup { map: map.to_owned(), key, default }.into_literal()
                }
                _ => HclLiteral::Computed,
            }
        }
        _ => HclLiteral::Computed,
    }
}

impl HclCall {
    fn into_literal(self) -> HclLiteral {
        join_parts(vec![HclTextPart::Call(Box::new(self))])
    }

    /// The length of the call, for the limit of texts.
    pub(super) fn measure(&self) -> usize {
        let arguments: usize = match self {
            HclCall::Lookup { map, key, default } => {
                map.len() + key.measure() + default.as_ref().map_or(0, HclLiteral::measure)
            }
            HclCall::Coalesce(arguments) => arguments.iter().map(HclLiteral::measure).sum(),
        };
        CALL_LENGTH + arguments
    }

    /// The result with these values; `None` if it is `null`. The result is a call again if it depends on a local value
    /// that is not resolved yet.
    pub(super) fn compute(&self, values: &VariableValues) -> Option<HclLiteral> {
        match self {
            HclCall::Lookup { map, key, default } => compute_lookup(map, key, default.as_ref(), values),
            HclCall::Coalesce(arguments) => Some(compute_coalesce(arguments, values)),
        }
    }
}

fn compute_lookup(
    map: &str,
    key: &HclLiteral,
    default: Option<&HclLiteral>,
    values: &VariableValues,
) -> Option<HclLiteral> {
    let defer = |map: &str, key| HclCall::Lookup { map: map.to_owned(), key, default: default.cloned() }.into_literal();
    let key = key.fill_variables(values).unwrap_or(HclLiteral::Computed);
    if !has_attributes(values, map) {
        let value = find_value(values, map).unwrap_or(HclLiteral::Computed);
        return Some(value.as_variable().map_or_else(|| value.to_unknown(), |other| defer(other, key)));
    }
    match key {
        HclLiteral::Text(key) if !key.is_empty() => {
            let name = format!("{map}.{}", escape_key(&key));
            if is_absent(values, &name) { default?.fill_variables(values) } else { find_value(values, &name) }
        }
        key if key.uses_values() => Some(defer(map, key)),
        key => Some(key.to_unknown()),
    }
}

fn compute_coalesce(arguments: &[HclLiteral], values: &VariableValues) -> HclLiteral {
    let filled = arguments.iter().filter_map(|argument| argument.fill_variables(values));
    let mut filled = filled.filter(|value| !matches!(value, HclLiteral::Text(text) if text.is_empty()));
    match filled.next() {
        Some(first) if first.uses_values() => {
            HclCall::Coalesce(std::iter::once(first).chain(filled).collect()).into_literal()
        }
        first => first.unwrap_or(HclLiteral::Computed),
    }
}
