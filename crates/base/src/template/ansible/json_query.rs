//! `json_query`: JMESPath over the values of a template. The crate only parses, because its values lose the order of keys.

use super::filter_call::{FilterCall, FilterResult, is_list};
use crate::core::PlainValue;
use crate::template::to_template_value;
use jmespath::ast::{Ast, Comparator};
use minijinja::Error;
use minijinja::value::{Value, ValueKind};

/// The parser recurses once for each character of a nested expression.
const LONGEST: usize = 500;

pub fn query_value(call: &FilterCall) -> FilterResult {
    let expression = call.text("expr", "")?;
    // With serde_json's `arbitrary_precision`, the parser reads a fraction as a mapping.
    let is_fraction = |literal: &str| literal.contains('.') && literal.trim().parse::<f64>().is_ok();
    if expression.len() > LONGEST || expression.split('`').skip(1).step_by(2).any(is_fraction) {
        return Err(call.refuse("reads expressions of up to 500 bytes, without fractions"));
    }
    evaluate(call, &jmespath::parse(expression).map_err(|_| call.refuse("has an invalid expression"))?, &call.input)
}

/// In JMESPath, zero is true.
fn is_true(value: &Value) -> bool {
    value.is_number() || value.is_true()
}

fn evaluate(call: &FilterCall, node: &Ast, value: &Value) -> FilterResult {
    let on = |node: &Ast| evaluate(call, node, value);
    let items = |value: Value| is_list(&value).then(|| call.list_items(&value)).transpose();
    let member = |key: Value| value.get_item(&key).ok().filter(|item| !item.is_undefined());
    let found: Option<Value> = match node {
        Ast::Identity { .. } => Some(value.clone()),
        Ast::Field { name, .. } => member(name.into()).filter(|_| value.kind() == ValueKind::Map),
        Ast::Index { idx, .. } => member((*idx).into()).filter(|_| is_list(value)),
        Ast::Literal { value, .. } => PlainValue::from_json(&value.to_string()).ok().as_ref().map(to_template_value),
        Ast::Subexpr { lhs, rhs, .. } => Some(evaluate(call, rhs, &on(lhs)?)?),
        Ast::Not { node, .. } => Some((!is_true(&on(node)?)).into()),
        Ast::And { lhs, rhs, .. } | Ast::Or { lhs, rhs, .. } => {
            let first = on(lhs)?;
            Some(if is_true(&first) == matches!(node, Ast::And { .. }) { on(rhs)? } else { first })
        }
        Ast::Condition { predicate, then, .. } => is_true(&on(predicate)?).then(|| on(then)).transpose()?,
        Ast::Comparison { comparator, lhs, rhs, .. } => compare(comparator, &on(lhs)?, &on(rhs)?).map(Value::from),
        Ast::Projection { lhs, rhs, .. } => match items(on(lhs)?)? {
            Some(items) => {
                let all = items.iter().map(|item| evaluate(call, rhs, item)).collect::<Result<Vec<_>, _>>()?;
                Some(all.into_iter().filter(|item| !item.is_none()).collect::<Vec<_>>().into())
            }
            None => None,
        },
        Ast::Flatten { node, .. } => match items(on(node)?)? {
            Some(outer) => {
                let inner = outer.into_iter().map(|item| Ok(items(item.clone())?.unwrap_or(vec![item])));
                Some(inner.collect::<Result<Vec<_>, Error>>()?.concat().into())
            }
            None => None,
        },
        Ast::ObjectValues { node, .. } => list_values(call, &on(node)?).ok(),
        Ast::MultiList { .. } | Ast::MultiHash { .. } if value.is_none() => None,
        Ast::MultiList { elements, .. } => Some(elements.iter().map(on).collect::<Result<Vec<_>, _>>()?.into()),
        Ast::MultiHash { elements, .. } => {
            let pairs = elements.iter().map(|pair| Ok((pair.key.as_str(), on(&pair.value)?)));
            Some(Value::from_pairs(pairs.collect::<Result<Vec<_>, Error>>()?))
        }
        Ast::Function { name, args, .. } => {
            Some(call_function(call, name, &args.iter().map(on).collect::<Result<Vec<_>, _>>()?)?)
        }
        Ast::Slice { .. } | Ast::Expref { .. } => return Err(call.refuse("has no slices and no `&`")),
    };
    Ok(found.into())
}

fn compare(comparator: &Comparator, a: &Value, b: &Value) -> Option<bool> {
    let is_alike = a.kind() == b.kind();
    Some(match comparator {
        Comparator::Equal => is_alike && a == b,
        Comparator::NotEqual => !is_alike || a != b,
        _ if !is_alike || !matches!(a.kind(), ValueKind::Number | ValueKind::String) => return None,
        Comparator::LessThan => a < b,
        Comparator::LessThanEqual => a <= b,
        Comparator::GreaterThan => a > b,
        Comparator::GreaterThanEqual => a >= b,
    })
}

fn list_values(call: &FilterCall, mapping: &Value) -> FilterResult {
    Ok(call.list_pairs(mapping)?.into_iter().map(|(_, item)| item).collect::<Vec<_>>().into())
}

fn call_function(call: &FilterCall, name: &str, args: &[Value]) -> FilterResult {
    let texts: Vec<Option<&str>> = args.iter().map(Value::as_str).collect();
    Ok(match (name, args, texts.as_slice()) {
        ("contains", _, [Some(text), Some(part)]) => text.contains(part).into(),
        ("starts_with", _, [Some(text), Some(part)]) => text.starts_with(part).into(),
        ("ends_with", _, [Some(text), Some(part)]) => text.ends_with(part).into(),
        ("contains", [list, item], _) if is_list(list) => call.list_items(list)?.contains(item).into(),
        ("length", [value], _) => call.list_items(value)?.len().into(),
        ("keys", [mapping], _) if mapping.kind() == ValueKind::Map => call.list_items(mapping)?.into(),
        ("values", [mapping], _) => list_values(call, mapping)?,
        _ => return Err(call.refuse(&format!("has no function `{name}` for these arguments"))),
    })
}
