//! A mapping with access by key and by attribute: `config["workers"]`, `config.workers`.
//!
//! Otherwise it behaves like a dict: `in`, `len`, iteration, `get`, `items`, `keys`, `values`, `==`, `|`. If a key has
//! the name of one of these methods, the attribute is the method; use the index to get the key. Where the interpreter
//! only takes a real dict, as in `dict(x)` and `**x`, [`super::guarded_source`] unwraps the mapping.

#![allow(unsafe_code, reason = "the interpreter's derive implements an unsafe marker trait; none is written here")]

use super::config_reads::{ConfigPath, ConfigRead, ConfigReads, HEADER_KEY};
use super::value_conversion::to_starlark;
use allocative::Allocative;
use starlark::values::dict::{AllocDict, DictRef};
use starlark::values::{
    Heap, ProvidesStaticType, StarlarkPagablePanic, StarlarkValue, Trace, Value, ValueLike, starlark_value,
};
use suil_base::core::PlainValue;

#[derive(Debug, Trace, ProvidesStaticType, StarlarkPagablePanic, Allocative)]
pub struct StarlarkMapping<'v> {
    /// Its values must only be reached through `read_all` or `read_key`. Its keys always count as read.
    dict: Value<'v>,
    /// Set for a config and for its header.
    #[trace(static)]
    #[allocative(skip)]
    origin: Option<Box<MappingOrigin>>,
}

#[derive(Debug)]
struct MappingOrigin {
    path: ConfigPath,
    reads: ConfigReads,
}

impl<'v> StarlarkMapping<'v> {
    pub fn alloc(dict: Value<'v>, heap: Heap<'v>) -> Value<'v> {
        heap.alloc_complex_no_freeze(StarlarkMapping { dict, origin: None })
    }

    /// Converts the config at `path`. Each later use of it is added to `reads`.
    pub fn alloc_config(config: &PlainValue, path: ConfigPath, reads: &ConfigReads, heap: Heap<'v>) -> Value<'v> {
        reads.add(ConfigRead::Keys(path.clone()));
        let Some(entries) = config.as_map() else { return to_starlark(config, heap) };

        let convert = |key: &str, value| {
            if is_header(&path, key) {
                StarlarkMapping::alloc_config(value, path.join(key), reads, heap)
            } else {
                to_starlark(value, heap)
            }
        };
        let dict = heap.alloc(AllocDict(entries.iter().map(|(key, value)| (key.as_str(), convert(key, value)))));
        let origin = Some(Box::new(MappingOrigin { path, reads: reads.clone() }));
        heap.alloc_complex_no_freeze(StarlarkMapping { dict, origin })
    }

    fn read_all(&self) -> Value<'v> {
        if let Some(origin) = &self.origin {
            let read = if origin.path.keys.is_empty() { ConfigRead::Fields } else { ConfigRead::Value };
            origin.reads.add(read(origin.path.clone()));
        }
        self.dict
    }

    /// The header records its reads itself.
    fn read_key(&self, key: &str) -> Value<'v> {
        if let Some(origin) = self.origin.as_ref().filter(|origin| !is_header(&origin.path, key)) {
            origin.reads.add(ConfigRead::Value(origin.path.join(key)));
        }
        self.dict
    }
}

fn is_header(parent: &ConfigPath, key: &str) -> bool {
    parent.keys.is_empty() && key == HEADER_KEY
}

/// True for the mapping at `keys` in the first argument of the module's function.
pub fn is_in_own_config(value: Value, keys: &[&str]) -> bool {
    let origin = value.downcast_ref::<StarlarkMapping>().and_then(|mapping| mapping.origin.as_ref());
    origin.is_some_and(|origin| origin.path.other_module.is_none() && origin.path.keys == keys)
}

/// The dict in `value`, or `value` itself if it is one.
pub fn as_dict<'v>(value: Value<'v>) -> Option<DictRef<'v>> {
    DictRef::from_value(unwrap_mapping(value))
}

/// The dict in a record; other values are returned unchanged.
pub fn unwrap_mapping<'v>(value: Value<'v>) -> Value<'v> {
    value.downcast_ref::<StarlarkMapping>().map_or(value, StarlarkMapping::read_all)
}

impl std::fmt::Display for StarlarkMapping<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        std::fmt::Display::fmt(&self.read_all(), f)
    }
}

impl serde::Serialize for StarlarkMapping<'_> {
    fn serialize<S: serde::Serializer>(&self, s: S) -> Result<S::Ok, S::Error> {
        self.read_all().serialize(s)
    }
}

#[starlark_value(type = "mapping")]
impl<'v> StarlarkValue<'v> for StarlarkMapping<'v> {
    type Canonical = Self;

    fn get_attr(&self, attribute: &str, heap: Heap<'v>) -> Option<Value<'v>> {
        match self.dict.get_attr(attribute, heap) {
            Ok(Some(_)) => self.read_all().get_attr(attribute, heap).ok()?,
            _ => as_dict(self.read_key(attribute))?.get_str(attribute),
        }
    }

    fn has_attr(&self, attribute: &str, heap: Heap<'v>) -> bool {
        self.get_attr(attribute, heap).is_some()
    }

    fn dir_attr(&self) -> Vec<String> {
        let mut names = self.dict.dir_attr();
        if let Some(dict) = as_dict(self.dict) {
            names.extend(dict.keys().filter_map(|key| key.unpack_str().map(str::to_owned)));
        }
        names
    }

    fn at(&self, index: Value<'v>, heap: Heap<'v>) -> starlark::Result<Value<'v>> {
        index.unpack_str().map_or(self.dict, |key| self.read_key(key)).at(index, heap)
    }

    fn is_in(&self, other: Value<'v>) -> starlark::Result<bool> {
        self.dict.is_in(other)
    }

    fn length(&self) -> starlark::Result<i32> {
        self.dict.length()
    }

    fn to_bool(&self) -> bool {
        self.dict.to_bool()
    }

    fn iterate_collect(&self, heap: Heap<'v>) -> starlark::Result<Vec<Value<'v>>> {
        Ok(self.dict.iterate(heap)?.collect())
    }

    fn equals(&self, other: Value<'v>) -> starlark::Result<bool> {
        self.read_all().equals(unwrap_mapping(other))
    }

    fn bit_or(&self, other: Value<'v>, heap: Heap<'v>) -> starlark::Result<Value<'v>> {
        self.read_all().bit_or(unwrap_mapping(other), heap)
    }
}
