//! The result of `file(…)` and the other kinds in an expression: an entry for `resources`, as a user would write it in YAML.

#![allow(unsafe_code, reason = "the interpreter's derive implements an unsafe marker trait; none is written here")]

use super::super::arguments::StarlarkArguments;
use super::super::builtin::StarlarkCallContext;
use super::super::resource_value::take_names;
use super::secret_value::hide_placeholders;
use crate::module::resource_data::{NAME, list_attributes};
use allocative::Allocative;
use starlark::values::dict::AllocDict;
use starlark::values::list::AllocList;
use starlark::values::{
    NoSerialize, ProvidesStaticType, StarlarkPagablePanic, StarlarkValue, Trace, Value, starlark_value,
};
use suil_base::core::{Place, Problems};

#[derive(Debug, Trace, ProvidesStaticType, NoSerialize, StarlarkPagablePanic, Allocative)]
pub struct EntryValue<'v> {
    /// Such as `file /etc/motd`. Other resources refer to the entry by it.
    pub key: String,
    /// A dict, with `name`.
    pub attributes: Value<'v>,
    /// The place of the call.
    #[trace(static)]
    #[allocative(skip)]
    pub place: Option<Place>,
}

impl std::fmt::Display for EntryValue<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.key)
    }
}

#[starlark_value(type = "resource")]
impl<'v> StarlarkValue<'v> for EntryValue<'v> {
    type Canonical = Self;
}

/// Declares one entry, or a list with one for each of several names.
pub fn declare_entry<'v>(
    mut args: StarlarkArguments<'v>,
    call: StarlarkCallContext<'v, '_>,
) -> Result<Value<'v>, Problems> {
    let (names, is_list) = take_names(&mut args)?;

    // As in YAML, a label tells the edits of one file apart: `line /etc/hosts: LINE`.
    let label_attribute = list_attributes(&args.function).into_iter().find(|attribute| attribute.is_in_id);
    let label = label_attribute.and_then(|attribute| args.named.get(attribute.name)?.unpack_str());
    let label = label.map(|label| format!(": {label}")).unwrap_or_default();

    let mut entries = names.iter().map(|name| {
        let named = args.named.iter().map(|(key, value)| (key.as_str(), *value));
        let attributes = call.heap.alloc(AllocDict(named.chain([(NAME.name, call.heap.alloc(name.as_str()))])));
        let key = hide_placeholders(&format!("{} {name}{label}", args.function));
        call.heap.alloc_complex_no_freeze(EntryValue { key, attributes, place: args.place })
    });
    Ok(if is_list { call.heap.alloc(AllocList(entries)) } else { entries.next().unwrap_or_else(Value::new_none) })
}
