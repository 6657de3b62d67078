//! Converts plain values to Starlark and back.

use super::limit::HEAP;
use super::resource_value::ResourceValue;
use super::starlark_mapping::{StarlarkMapping, as_dict};
use super::template_variables::TemplateVariables;
use starlark::values::dict::AllocDict;
use starlark::values::float::StarlarkFloat;
use starlark::values::list::{AllocList, ListRef};
use starlark::values::structs::StructRef;
use starlark::values::tuple::TupleRef;
use starlark::values::{Heap, UnpackValue, Value, ValueLike};
use suil_base::core::PlainValue;

/// The size of a value without its text. This limits the number of values to a million.
const ITEM: usize = 256;
/// Deeper values are refused.
const DEPTH: usize = 64;

/// Converts `plain` to a Starlark value; mappings become records.
pub fn to_starlark<'v>(plain: &PlainValue, heap: Heap<'v>) -> Value<'v> {
    match plain {
        PlainValue::Null => Value::new_none(),
        PlainValue::Bool(b) => Value::new_bool(*b),
        PlainValue::Int(n) => heap.alloc(*n),
        PlainValue::Float(x) => heap.alloc(*x),
        PlainValue::Str(text) => heap.alloc(text.as_str()),
        PlainValue::List(list) => heap.alloc(AllocList(list.iter().map(|item| to_starlark(item, heap)))),
        PlainValue::Map(map) => {
            let pairs = map.iter().map(|(key, value)| (key.as_str(), to_starlark(value, heap)));
            StarlarkMapping::alloc(heap.alloc(AllocDict(pairs)), heap)
        }
    }
}

/// Converts a value of module code to a plain value. A resource becomes its id.
///
/// # Errors
/// Names the part that cannot be converted: a function, a number beyond 64 bits, a key that is not text.
pub fn to_plain_value(value: Value) -> Result<PlainValue, String> {
    read_value(value, 0, &mut ValueRoom::default())
}

/// The memory that a conversion has used. A list that occurs several times is copied each time.
#[derive(Default)]
pub struct ValueRoom(usize);

impl ValueRoom {
    /// Counts a value without the values inside it. `depth` is the number of values around it.
    pub fn take(&mut self, value: Value, depth: usize) -> Result<(), String> {
        self.0 += ITEM + value.unpack_str().map_or(0, str::len);
        if self.0 > HEAP {
            return Err("a value that takes too much memory".to_owned());
        }
        if depth >= DEPTH {
            return Err(format!("a value nested deeper than {DEPTH} levels"));
        }
        Ok(())
    }
}

fn read_value(value: Value, depth: usize, room: &mut ValueRoom) -> Result<PlainValue, String> {
    room.take(value, depth)?;
    if value.is_none() {
        return Ok(PlainValue::Null);
    }
    if let Some(b) = value.unpack_bool() {
        return Ok(PlainValue::Bool(b));
    }
    if let Some(text) = value.unpack_str() {
        return Ok(PlainValue::Str(text.to_owned()));
    }
    if let Ok(Some(n)) = i64::unpack_value(value) {
        return Ok(PlainValue::Int(n));
    }
    if let Some(x) = value.downcast_ref::<StarlarkFloat>() {
        return Ok(PlainValue::Float(x.0));
    }
    if let Some(list) = ListRef::from_value(value) {
        return read_items(list.iter(), depth, room);
    }
    if let Some(tuple) = TupleRef::from_value(value) {
        return read_items(tuple.iter(), depth, room);
    }
    if let Some(dict) = as_dict(value) {
        let mut out = PlainValue::map();
        for (key, item) in dict.iter() {
            let key = match key.unpack_str() {
                Some(text) => text.to_owned(),
                None if key.unpack_i32().is_some() => key.to_str(),
                None => return Err(format!("a mapping whose key {} is not a string", key.to_repr())),
            };
            out.set(key, read_value(item, depth + 1, room)?);
        }
        return Ok(out);
    }
    if let Some(fields) = StructRef::from_value(value) {
        let mut out = PlainValue::map();
        for (key, item) in fields.iter() {
            out.set(key.as_str(), read_value(item, depth + 1, room)?);
        }
        return Ok(out);
    }
    if let Some(thing) = value.downcast_ref::<ResourceValue>() {
        return Ok(PlainValue::Str(thing.resource.id().to_string()));
    }
    if let Some(variables) = value.downcast_ref::<TemplateVariables>() {
        return Ok(variables.values.clone());
    }
    match value.get_type() {
        "int" => Err("a number beyond 64 bits".to_owned()),
        _ => Err(type_name(value)),
    }
}

/// The name of the type in messages.
pub fn type_name(value: Value) -> String {
    match value.get_type() {
        "NoneType" => "nothing".to_owned(),
        "bool" => "a boolean".to_owned(),
        "int" | "float" => "a number".to_owned(),
        "string" => "a string".to_owned(),
        "list" | "tuple" => "a list".to_owned(),
        "dict" | "mapping" | "struct" => "a mapping".to_owned(),
        other => format!("a {other}"),
    }
}

/// A nested list of resources counts as its items: `package("a", "b")` returns a list.
fn read_items<'v>(
    values: impl Iterator<Item = Value<'v>>,
    depth: usize,
    room: &mut ValueRoom,
) -> Result<PlainValue, String> {
    let mut out = Vec::new();
    for value in values {
        match ListRef::from_value(value) {
            Some(inner) if inner.iter().next().is_some_and(|v| v.downcast_ref::<ResourceValue>().is_some()) => {
                for item in inner.iter() {
                    out.push(read_value(item, depth + 1, room)?);
                }
            }
            _ => out.push(read_value(value, depth + 1, room)?),
        }
    }
    Ok(PlainValue::from(out))
}
