//! Checks before operations whose result can be larger than their arguments. [`super::guarded_source`] adds the calls.

use super::limit::{check_memory, count_guard_call};
use super::sized_range::SizedRange;
use super::sized_text::SizedText;
use super::starlark_mapping::{as_dict, unwrap_mapping};
use starlark::environment::GlobalsBuilder;
use starlark::starlark_module;
use starlark::values::float::UnpackFloat;
use starlark::values::list::ListRef;
use starlark::values::structs::StructRef;
use starlark::values::tuple::{TupleRef, UnpackTuple};
use starlark::values::{Heap, UnpackValue, Value, ValueLike};

/// The prefix of these functions' names. Messages leave it out.
pub const PREFIX: &str = "__suil_";
/// The size of a list item in bytes.
const ITEM: usize = size_of::<Value>();
/// The largest text of a value.
const SHOWN: usize = 64 << 20;
/// The size that is assumed for a value that is not a string. So a text is made of a million values at most.
const SHOWN_ITEM: usize = 64;
/// Deeper values cannot be converted to text: the interpreter would overflow its stack.
const SHOWN_DEPTH: usize = 1_000;
/// The largest number of digits of a number that is read from text, and of bits that a number may be shifted by.
const DIGITS: usize = 20_000;

/// Checks `left * right`.
fn check_product<'v>(left: Value<'v>, right: Value<'v>, heap: Heap<'v>) -> starlark::Result<()> {
    let (whole, times) = match (left.unpack_i32(), right.unpack_i32()) {
        (Some(_), Some(_)) => return Ok(()),
        (Some(times), None) => (right, times),
        (None, Some(times)) => (left, times),
        (None, None) => {
            // The product of two numbers that fit into a float takes a few hundred bytes.
            let huge = |value| matches!(UnpackFloat::unpack_value(value), Ok(Some(UnpackFloat(x))) if x.is_infinite());
            return check_memory(
                heap,
                if left.get_type() == "int" && (huge(left) || huge(right)) { usize::MAX } else { 0 },
            );
        }
    };
    check_memory(heap, shallow_size(whole).saturating_mul(usize::try_from(times).unwrap_or(0)))
}

/// Checks `left + right`.
fn check_sum<'v>(left: Value<'v>, right: Value<'v>, heap: Heap<'v>) -> starlark::Result<()> {
    match left.unpack_i32() {
        Some(_) => Ok(()),
        None => check_memory(heap, shallow_size(left).saturating_add(shallow_size(right))),
    }
}

/// Checks `format % value`.
fn check_filled<'v>(format: Value<'v>, value: Value<'v>, heap: Heap<'v>) -> starlark::Result<()> {
    match format.unpack_str() {
        Some(text) => check_memory(heap, text.len().saturating_add(text_size(value, heap)?)),
        None => Ok(()),
    }
}

/// Checks `value << bits`.
fn check_shifted<'v>(bits: Value<'v>, heap: Heap<'v>) -> starlark::Result<()> {
    let too_many = bits.unpack_i32().is_some_and(|bits| usize::try_from(bits).is_ok_and(|bits| bits > DIGITS));
    check_memory(heap, if too_many { usize::MAX } else { 0 })
}

/// The memory of a value without the values inside it.
fn shallow_size(value: Value) -> usize {
    match value.unpack_str() {
        Some(text) => text.len(),
        None => ListRef::from_value(value)
            .map(|list| list.len())
            .or_else(|| TupleRef::from_value(value).map(|tuple| tuple.len()))
            .unwrap_or(0)
            .saturating_mul(ITEM),
    }
}

/// The estimated size of a value as text. A list that occurs several times counts each time, as in the text.
///
/// # Errors
/// The text would be too large.
pub fn text_size<'v>(value: Value<'v>, heap: Heap<'v>) -> starlark::Result<usize> {
    let mut room = SHOWN;
    match take_room(value, SHOWN_DEPTH, &mut room, heap) {
        Some(()) => Ok(SHOWN - room),
        None => check_memory(heap, usize::MAX).map(|()| SHOWN),
    }
}

fn take_room<'v>(value: Value<'v>, depth: usize, room: &mut usize, heap: Heap<'v>) -> Option<()> {
    if let Some(text) = value.unpack_str() {
        *room = room.checked_sub(text.len())?;
        return Some(());
    }
    *room = room.checked_sub(SHOWN_ITEM)?;
    let depth = depth.checked_sub(1)?;
    if let Some(list) = ListRef::from_value(value) {
        return list.iter().try_for_each(|item| take_room(item, depth, room, heap));
    }
    if let Some(tuple) = TupleRef::from_value(value) {
        return tuple.iter().try_for_each(|item| take_room(item, depth, room, heap));
    }
    if let Some(dict) = as_dict(value) {
        return dict.iter().try_for_each(|(key, item)| {
            take_room(key, depth, room, heap)?;
            take_room(item, depth, room, heap)
        });
    }
    if let Some(fields) = StructRef::from_value(value) {
        return fields.iter().try_for_each(|(_, item)| take_room(item, depth, room, heap));
    }
    if value.get_type() == "set" {
        return value.iterate(heap).ok()?.try_for_each(|item| take_room(item, depth, room, heap));
    }
    Some(())
}

#[starlark_module]
pub fn add_size_guard_functions(builder: &mut GlobalsBuilder) {
    fn __suil_multiply<'v>(left: Value<'v>, right: Value<'v>, heap: Heap<'v>) -> starlark::Result<Value<'v>> {
        count_guard_call();
        check_product(left, right, heap)?;
        left.mul(right, heap)
    }

    fn __suil_add<'v>(left: Value<'v>, right: Value<'v>, heap: Heap<'v>) -> starlark::Result<Value<'v>> {
        count_guard_call();
        check_sum(left, right, heap)?;
        left.add(right, heap)
    }

    fn __suil_format<'v>(left: Value<'v>, right: Value<'v>, heap: Heap<'v>) -> starlark::Result<Value<'v>> {
        count_guard_call();
        check_filled(left, right, heap)?;
        left.percent(right, heap)
    }

    fn __suil_shift<'v>(left: Value<'v>, right: Value<'v>, heap: Heap<'v>) -> starlark::Result<Value<'v>> {
        count_guard_call();
        check_shifted(right, heap)?;
        left.left_shift(right, heap)
    }

    /// `left *= right`
    fn __suil_times<'v>(left: Value<'v>, right: Value<'v>, heap: Heap<'v>) -> starlark::Result<Value<'v>> {
        count_guard_call();
        check_product(left, right, heap)?;
        Ok(right)
    }

    /// `left += right`
    fn __suil_added<'v>(left: Value<'v>, right: Value<'v>, heap: Heap<'v>) -> starlark::Result<Value<'v>> {
        count_guard_call();
        check_sum(left, right, heap)?;
        Ok(right)
    }

    /// `left %= right`
    fn __suil_filled<'v>(left: Value<'v>, right: Value<'v>, heap: Heap<'v>) -> starlark::Result<Value<'v>> {
        count_guard_call();
        check_filled(left, right, heap)?;
        Ok(right)
    }

    /// `left <<= right`
    fn __suil_shifted<'v>(left: Value<'v>, right: Value<'v>, heap: Heap<'v>) -> starlark::Result<Value<'v>> {
        count_guard_call();
        let _ = left;
        check_shifted(right, heap)?;
        Ok(right)
    }

    /// The value that a loop iterates over. Only here, the items of a long range are not counted.
    fn __suil_turns<'v>(value: Value<'v>, heap: Heap<'v>) -> starlark::Result<Value<'v>> {
        count_guard_call();
        Ok(value.downcast_ref::<SizedRange>().map_or(value, |range| heap.alloc(range.0)))
    }

    /// The owner of a method whose result can be much larger than its arguments.
    fn __suil_methods<'v>(owner: Value<'v>, heap: Heap<'v>) -> starlark::Result<Value<'v>> {
        count_guard_call();
        Ok(if owner.unpack_str().is_some() { SizedText::alloc(owner, heap) } else { owner })
    }

    /// A value in a place where the interpreter takes a dict, but no mapping of a config.
    fn __suil_dict<'v>(value: Value<'v>) -> starlark::Result<Value<'v>> {
        count_guard_call();
        Ok(unwrap_mapping(value))
    }

    /// A value that is converted to text.
    fn __suil_shown<'v>(value: Value<'v>, heap: Heap<'v>) -> starlark::Result<Value<'v>> {
        count_guard_call();
        text_size(value, heap)?;
        Ok(value)
    }

    /// The values in an f-string.
    fn __suil_all_shown<'v>(
        #[starlark(args)] values: UnpackTuple<Value<'v>>,
        heap: Heap<'v>,
    ) -> starlark::Result<bool> {
        count_guard_call();
        let mut size = 0_usize;
        for value in values.items {
            size = size.saturating_add(text_size(value, heap)?);
        }
        check_memory(heap, size)?;
        Ok(true)
    }

    /// A text that is converted to a number.
    fn __suil_digits<'v>(value: Value<'v>, heap: Heap<'v>) -> starlark::Result<Value<'v>> {
        count_guard_call();
        let too_long = value.unpack_str().is_some_and(|text| text.len() > DIGITS);
        check_memory(heap, if too_long { usize::MAX } else { 0 })?;
        Ok(value)
    }
}
