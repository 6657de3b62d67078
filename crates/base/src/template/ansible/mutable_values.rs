//! Lists and mappings that a template makes and then changes, as in `{% set _ = names.append(name) %}`.

use super::DEEPEST;
use super::filter_call::{is_list, refuse};
use indexmap::IndexMap;
use minijinja::value::{Enumerator, Object, ObjectRepr, Value, ValueKind};
use minijinja::{Error, ErrorKind, State};
use parking_lot::Mutex;
use std::sync::Arc;

#[derive(Debug)]
struct MutableList(Mutex<Vec<Value>>);

#[derive(Debug)]
struct MutableMapping(Mutex<IndexMap<Value, Value>>);

pub fn make_mutable(value: Value) -> Result<Value, Error> {
    Ok(match value.kind() {
        ValueKind::Map => Value::from_object(MutableMapping(Mutex::new(list_pairs(&value)?.into_iter().collect()))),
        _ if is_list(&value) => Value::from_object(MutableList(Mutex::new(value.try_iter()?.collect()))),
        _ => value,
    })
}

fn list_pairs(mapping: &Value) -> Result<Vec<(Value, Value)>, Error> {
    mapping.try_iter()?.map(|key| mapping.get_item(&key).map(|item| (key, item))).collect()
}

/// Refuses a value that would make `target` contain itself. Each part of the value costs a step.
fn check_added<T: Object + 'static>(state: &State, target: &T, value: &Value, depth: usize) -> Result<(), Error> {
    state.consume_fuel(1)?;
    if depth > DEEPEST || value.downcast_object_ref::<T>().is_some_and(|inner| std::ptr::eq(inner, target)) {
        return Err(refuse("a value cannot contain itself"));
    }
    let parts: Vec<Value> = match value.kind() {
        ValueKind::Map => list_pairs(value)?.into_iter().flat_map(<[Value; 2]>::from).collect(),
        _ if is_list(value) => value.try_iter()?.collect(),
        _ => Vec::new(),
    };
    parts.iter().try_for_each(|part| check_added(state, target, part, depth + 1))
}

impl Object for MutableList {
    fn repr(self: &Arc<Self>) -> ObjectRepr {
        ObjectRepr::Seq
    }

    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        self.0.lock().get(key.as_usize()?).cloned()
    }

    fn enumerate(self: &Arc<Self>) -> Enumerator {
        Enumerator::Seq(self.0.lock().len())
    }

    fn call_method(self: &Arc<Self>, state: &mut State<'_, '_>, method: &str, args: &[Value]) -> Result<Value, Error> {
        let check = |value: &Value| check_added(state, &**self, value, 0);
        match (method, args) {
            ("append", [item]) => check(item).map(|()| self.0.lock().push(item.clone()))?,
            ("extend", [items]) if is_list(items) => {
                check(items)?;
                let items: Vec<Value> = items.try_iter()?.collect();
                self.0.lock().extend(items);
            }
            ("insert", [at, item]) => {
                check(item)?;
                let (at, mut items) = (usize::try_from(at.clone())?, self.0.lock());
                let at = at.min(items.len());
                items.insert(at, item.clone());
            }
            ("pop", []) => return self.0.lock().pop().ok_or_else(|| refuse("the list is empty")),
            ("copy", []) => return Ok(self.0.lock().clone().into()),
            _ => return Err(Error::from(ErrorKind::UnknownMethod)),
        }
        Ok(Value::from(()))
    }
}

impl Object for MutableMapping {
    fn get_value(self: &Arc<Self>, key: &Value) -> Option<Value> {
        // Only a scalar is a key. Hashing another one could lock this mapping again.
        key.as_object().is_none().then(|| self.0.lock().get(key).cloned())?
    }

    fn enumerate(self: &Arc<Self>) -> Enumerator {
        Enumerator::Values(self.0.lock().keys().cloned().collect())
    }

    fn call_method(self: &Arc<Self>, state: &mut State<'_, '_>, method: &str, args: &[Value]) -> Result<Value, Error> {
        match (method, args) {
            ("update", [other]) if other.kind() == ValueKind::Map => {
                check_added(state, &**self, other, 0)?;
                let pairs = list_pairs(other)?;
                if pairs.iter().any(|(key, _)| key.as_object().is_some()) {
                    return Err(refuse("`update` needs strings or numbers as keys"));
                }
                self.0.lock().extend(pairs);
                Ok(Value::from(()))
            }
            ("copy", []) => Ok(Value::from_pairs(self.0.lock().clone())),
            _ => Err(Error::from(ErrorKind::UnknownMethod)),
        }
    }
}
