//! The type and the gaps of a variable's final value, and the schema that fits it.

use super::expression::PathStep;
use std::collections::BTreeSet;
use std::rc::Rc;
use suil_base::core::PlainValue;

#[derive(Clone, Debug)]
pub enum ValueShape {
    Text,
    Int,
    /// True if suil and Python print it alike.
    Float(bool),
    Bool,
    Secret,
    /// A value that a node may not have, or null.
    Optional,
    /// The flag is true if no part is missing.
    List(Rc<[ValueShape]>, bool),
    Map(Rc<[(String, ValueShape)]>, bool),
    /// It is not taken over.
    Missing {
        is_secret: bool,
    },
}

pub const ANY_WITH_SECRETS: &str = "t.any(secrets = True)";

impl ValueShape {
    pub fn of_scalar(value: &PlainValue) -> ValueShape {
        match value {
            PlainValue::Str(_) => ValueShape::Text,
            PlainValue::Int(_) => ValueShape::Int,
            PlainValue::Float(number) => ValueShape::Float((0.001..1e15).contains(&number.abs())),
            PlainValue::Bool(_) => ValueShape::Bool,
            _ => ValueShape::Optional,
        }
    }

    pub fn of_plain(value: &PlainValue) -> ValueShape {
        match value {
            // An empty default says nothing about the items that users will add.
            PlainValue::List(items) if items.is_empty() => ValueShape::of_list(vec![ValueShape::Optional]),
            PlainValue::List(items) => ValueShape::of_list(items.iter().map(ValueShape::of_plain).collect()),
            PlainValue::Map(map) => {
                ValueShape::of_map(map.iter().map(|(key, entry)| (key.clone(), ValueShape::of_plain(entry))).collect())
            }
            scalar => ValueShape::of_scalar(scalar),
        }
    }

    pub fn of_list(items: Vec<ValueShape>) -> ValueShape {
        let is_complete = items.iter().all(ValueShape::is_complete);
        ValueShape::List(items.into(), is_complete)
    }

    pub fn of_map(entries: Vec<(String, ValueShape)>) -> ValueShape {
        let is_complete = entries.iter().all(|(_, shape)| shape.is_complete());
        ValueShape::Map(entries.into(), is_complete)
    }

    pub fn is_complete(&self) -> bool {
        !matches!(self, ValueShape::Missing { .. } | ValueShape::List(_, false) | ValueShape::Map(_, false))
    }

    /// True if `!TEXT` inserts it as Jinja does. Jinja writes `True` for a boolean.
    pub fn is_printable(&self) -> bool {
        matches!(self, ValueShape::Text | ValueShape::Int | ValueShape::Float(true) | ValueShape::Secret)
    }

    /// The part at these steps, if their dotted path leads to it and to nothing else.
    pub fn find(&self, steps: &[PathStep]) -> Option<&ValueShape> {
        let Some((step, rest)) = steps.split_first() else { return Some(self) };
        match (self, step) {
            (ValueShape::Missing { .. }, _) => Some(self),
            // A missing item moves those after it.
            (ValueShape::List(items, _), PathStep::Index(index)) => {
                let is_moved = items.iter().take(*index).any(|item| matches!(item, ValueShape::Missing { .. }));
                items.get(*index).filter(|_| !is_moved)?.find(rest)
            }
            (ValueShape::Map(entries, _), PathStep::Key(key)) => {
                let path = format!("{}.", format_steps(steps));
                let mut found = entries.iter().filter(|(name, _)| path.starts_with(&format!(".{name}.")));
                found.next().filter(|(name, _)| name == key && found.next().is_none())?.1.find(rest)
            }
            _ => None,
        }
    }

    /// True if it has no secret and no gap, which the user may fill with one.
    fn is_public(&self, levels: usize) -> bool {
        let Some(below) = levels.checked_sub(1) else { return false };
        match self {
            ValueShape::Secret | ValueShape::Missing { .. } => false,
            ValueShape::List(items, _) => items.iter().all(|item| item.is_public(below)),
            ValueShape::Map(entries, _) => entries.iter().all(|(_, entry)| entry.is_public(below)),
            _ => true,
        }
    }

    /// The type in a schema; `None` if nothing is known.
    pub fn to_schema_type(&self) -> Option<&'static str> {
        Some(match self {
            ValueShape::Missing { is_secret: false } | ValueShape::Optional => return None,
            ValueShape::Secret | ValueShape::Missing { is_secret: true } => "t.secret()",
            ValueShape::Text => "t.string()",
            ValueShape::Int => "t.int()",
            ValueShape::Float(_) => "t.float()",
            ValueShape::Bool => "t.bool()",
            _ if !self.is_public(8) => ANY_WITH_SECRETS,
            ValueShape::List(items, _) if items.iter().all(|item| matches!(item, ValueShape::Text)) => {
                "t.list(t.string())"
            }
            ValueShape::List(..) => "t.list(t.any())",
            ValueShape::Map(..) => "t.any()",
        })
    }
}

/// The type that accepts the values of all these types.
pub fn join_schema_types(types: &BTreeSet<&'static str>) -> &'static str {
    match types.first() {
        Some(one) if types.len() == 1 => one,
        Some(_) if types.iter().all(|kind| kind.starts_with("t.list")) => "t.list(t.any())",
        Some(_) if !types.iter().any(|kind| kind.contains("secret")) => "t.any()",
        _ => ANY_WITH_SECRETS,
    }
}

/// `.sites.0.name`
pub fn format_steps(steps: &[PathStep]) -> String {
    let format = |step: &PathStep| match step {
        PathStep::Key(key) => format!(".{key}"),
        PathStep::Index(index) => format!(".{index}"),
    };
    steps.iter().map(format).collect()
}
