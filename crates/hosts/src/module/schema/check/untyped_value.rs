//! Converts values of any type that have no secret. A long list, such as a lookup over all nodes, is converted once for all nodes.

use super::DEPTH;
use crate::module::schema::checked_lists::{CheckedLists, SHORTEST_SHARED_LIST};
use std::sync::{Arc, LazyLock};
use suil_base::core::{PlainList, PlainValue};
use suil_base::data::{ResolvedScalar, YamlKind, YamlScalar, YamlValue};

/// A shared list has at most this many levels, and only stands where that many are left.
const SHARED_LEVELS: usize = DEPTH / 2;

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum NumberForm {
    Resolved,
    /// A number that would be printed differently, such as `1.10`, stays a text.
    AsWritten,
}

impl NumberForm {
    fn shared_lists(self) -> &'static CheckedLists {
        static RESOLVED: LazyLock<CheckedLists> = LazyLock::new(CheckedLists::default);
        static AS_WRITTEN: LazyLock<CheckedLists> = LazyLock::new(CheckedLists::default);
        match self {
            NumberForm::Resolved => &RESOLVED,
            NumberForm::AsWritten => &AS_WRITTEN,
        }
    }

    pub fn convert(self, scalar: &YamlScalar) -> PlainValue {
        let is_printed_differently = || match scalar.resolved {
            ResolvedScalar::Int(number) => number.to_string() != *scalar.text,
            ResolvedScalar::Float(number) => format!("{number:?}") != *scalar.text,
            _ => false,
        };
        if self == NumberForm::AsWritten && is_printed_differently() {
            PlainValue::Str(scalar.text.to_string())
        } else {
            scalar.to_plain_value()
        }
    }
}

/// Returns `None` if the value has a secret, or more than this many levels.
pub fn convert_public_value(value: &YamlValue, levels: usize, numbers: NumberForm) -> Option<PlainValue> {
    let below = levels.checked_sub(1)?;
    match &value.kind {
        YamlKind::Scalar(scalar) => Some(numbers.convert(scalar)),
        YamlKind::Lookup(lookup) => Some(PlainValue::Str(lookup.to_marker())),
        YamlKind::Secret(_) => None,
        YamlKind::List(items) => {
            if below > SHARED_LEVELS
                && let Some(shared) = share_list(items, numbers)
            {
                return Some(PlainValue::List(shared));
            }
            items.iter().map(|item| convert_public_value(item, below, numbers)).collect()
        }
        YamlKind::Map(map) => {
            let mut converted = PlainValue::map();
            for (key, entry) in map.iter() {
                converted.set(&**key, convert_public_value(&entry.value, below, numbers)?);
            }
            Some(converted)
        }
    }
}

fn share_list(items: &Arc<Vec<YamlValue>>, numbers: NumberForm) -> Option<PlainList> {
    if items.len() < SHORTEST_SHARED_LIST {
        return None;
    }
    if let Some(shared) = numbers.shared_lists().find(items) {
        return Some(shared);
    }
    if items.iter().any(has_open_lookup) {
        return None;
    }

    let converted = items.iter().map(|item| convert_public_value(item, SHARED_LEVELS, numbers));
    Some(numbers.shared_lists().share(items, converted.collect::<Option<Vec<PlainValue>>>()?))
}

/// True if the value contains a lookup without an answer. A shared list has none, and is not searched.
pub fn has_open_lookup(value: &YamlValue) -> bool {
    match &value.kind {
        YamlKind::Lookup(_) => true,
        YamlKind::Scalar(_) | YamlKind::Secret(_) => false,
        YamlKind::Map(map) => map.values().any(|entry| has_open_lookup(&entry.value)),
        YamlKind::List(items) => {
            let has_list = |numbers: NumberForm| numbers.shared_lists().find(items).is_some();
            let is_shared = items.len() >= SHORTEST_SHARED_LIST
                && (has_list(NumberForm::Resolved) || has_list(NumberForm::AsWritten));
            !is_shared && items.iter().any(has_open_lookup)
        }
    }
}
