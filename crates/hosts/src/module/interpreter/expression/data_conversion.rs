//! Converts the data that an expression reads to Starlark, and its result back to data. A value that only passes through stays as
//! the user wrote it.

use super::super::starlark_mapping::{StarlarkMapping, as_dict};
use super::super::value_conversion::{ValueRoom, to_plain_value, to_starlark, type_name};
use super::entry_value::EntryValue;
use super::expression_place::ExpressionPlaces;
use super::secret_value::{SecretTable, SecretTrial, refuse_computing, unpack_text};
use starlark::values::dict::AllocDict;
use starlark::values::list::{AllocList, ListRef};
use starlark::values::structs::StructRef;
use starlark::values::tuple::TupleRef;
use starlark::values::{Heap, Value, ValueLike};
use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use suil_base::core::{Place, PlainValue, Problem};
use suil_base::data::expression::{ComputedValue, SOURCE_KEY};
use suil_base::data::{Ciphertext, ResolvedScalar, YamlEntry, YamlKind, YamlMap, YamlValue};

pub struct DataConverter<'a> {
    secrets: SecretTable,
    tag: Place,
    places: &'a ExpressionPlaces,
    has_octal_numbers: bool,
    /// How the inputs spell true and false below each key, and below any key (the empty one). A field for text gets that word.
    truth_words: HashMap<(String, bool), Arc<str>>,
    omitted_keys: BTreeSet<String>,
    room: ValueRoom,
}

/// Where in the result a value is.
#[derive(Clone, Copy)]
struct ResultPosition<'a> {
    /// The nearest key above it.
    key: &'a str,
    depth: usize,
    place: Place,
}

impl<'a> DataConverter<'a> {
    pub fn new(trial: SecretTrial, tag: Place, places: &'a ExpressionPlaces, has_octal_numbers: bool) -> Self {
        let (truth_words, omitted_keys, room) = Default::default();
        DataConverter {
            secrets: SecretTable::new(trial),
            tag,
            places,
            has_octal_numbers,
            truth_words,
            omitted_keys,
            room,
        }
    }

    /// `key` is the nearest key above the value.
    pub fn write_input<'v>(&mut self, value: &YamlValue, key: &str, heap: Heap<'v>) -> Value<'v> {
        match &value.kind {
            // As a number, `0644` would become 420, and `1.10` would become 1.1.
            YamlKind::Scalar(scalar) if scalar.is_unusual_number() => heap.alloc(&*scalar.text),
            YamlKind::Scalar(scalar) => {
                if let ResolvedScalar::Bool(truth) = scalar.resolved {
                    for key in [key, ""] {
                        self.truth_words.entry((key.to_owned(), truth)).or_insert_with(|| scalar.text.clone());
                    }
                }
                to_starlark(&scalar.to_plain_value(), heap)
            }
            YamlKind::List(items) => heap.alloc(AllocList(items.iter().map(|item| self.write_input(item, key, heap)))),
            YamlKind::Map(map) => {
                let pairs = map.iter().map(|(key, entry)| (&**key, self.write_input(&entry.value, key, heap)));
                StarlarkMapping::alloc(heap.alloc(AllocDict(pairs)), heap)
            }
            YamlKind::Secret(secret) => heap.alloc(self.secrets.add(secret)),
            // An expression runs only when all its inputs are known.
            YamlKind::Lookup(_) => Value::new_none(),
        }
    }

    pub fn read_result(mut self, result: Value<'_>) -> Result<ComputedValue, Problem> {
        let mut leaves = Vec::new();
        self.flatten(result, 0, &mut leaves)?;

        let gives_resources = leaves.iter().any(|leaf| leaf.downcast_ref::<EntryValue>().is_some());
        let value = if gives_resources {
            Some(self.read_entries(leaves)?)
        } else {
            self.read_value(result, ResultPosition { key: "", depth: 0, place: self.tag })?
        };
        Ok(ComputedValue { value, gives_resources, omitted_keys: self.omitted_keys.into_iter().collect() })
    }

    fn read_entries(&mut self, leaves: Vec<Value<'_>>) -> Result<YamlValue, Problem> {
        let mut entries = YamlMap::new();
        for leaf in leaves {
            let entry = leaf
                .downcast_ref::<EntryValue>()
                .ok_or_else(|| Problem::new(format!("`!CODE` gives {} among its resources", type_name(leaf))))?;
            let place = entry.place.map_or(self.tag, |call| self.places.locate(call, self.tag));
            let attributes = self.read_value(entry.attributes, ResultPosition { key: "", depth: 0, place })?;
            if let Some(value) = attributes {
                YamlEntry { key: place, value }.add_with_free_key(&entry.key, &mut entries);
            }
        }
        Ok(YamlValue { kind: YamlKind::Map(Arc::new(entries)), place: self.tag })
    }

    /// Collects the values in nested lists, without `None`.
    fn flatten<'v>(&mut self, value: Value<'v>, depth: usize, leaves: &mut Vec<Value<'v>>) -> Result<(), Problem> {
        self.take_room(value, depth)?;
        match list_items(value) {
            Some(items) => items.into_iter().try_for_each(|item| self.flatten(item, depth + 1, leaves))?,
            None => leaves.extend((!value.is_none()).then_some(value)),
        }
        Ok(())
    }

    fn take_room(&mut self, value: Value<'_>, depth: usize) -> Result<(), Problem> {
        self.room.take(value, depth).map_err(|found| Problem::new(format!("`!CODE` gives {found}")))
    }

    /// Returns `None` for `None`, which a list or a mapping leaves out.
    fn read_value(&mut self, value: Value<'_>, position: ResultPosition<'_>) -> Result<Option<YamlValue>, Problem> {
        self.take_room(value, position.depth)?;
        let inside = ResultPosition { depth: position.depth + 1, ..position };

        let kind = if value.is_none() {
            return Ok(None);
        } else if let Some(items) = list_items(value) {
            let mut list = Vec::with_capacity(items.len());
            for item in items {
                list.extend(self.read_value(item, inside)?);
            }
            YamlKind::List(Arc::new(list))
        } else if let Some(pairs) = list_pairs(value) {
            YamlKind::Map(Arc::new(self.read_mapping(pairs, inside)?))
        } else {
            self.read_scalar(value, position)?
        };
        Ok(Some(YamlValue { kind, place: position.place }))
    }

    fn read_mapping(
        &mut self,
        pairs: Vec<(Value<'_>, Value<'_>)>,
        inside: ResultPosition<'_>,
    ) -> Result<YamlMap, Problem> {
        let mut map = YamlMap::with_capacity(pairs.len());
        for (key, item) in pairs {
            if key.unpack_str().is_none() && key.unpack_i32().is_none() {
                return Err(Problem::new(format!("`!CODE` gives a mapping with {} as a key", type_name(key))));
            }
            let key = key.to_str();
            if self.secrets.restore(&key)?.is_some() {
                return Err(refuse_computing().note("a secret cannot be a key"));
            }

            let nobody = || YamlValue { kind: YamlKind::List(Arc::default()), place: inside.place };
            let value = self.read_value(item, ResultPosition { key: &key, ..inside })?;
            match value.or_else(|| (key == SOURCE_KEY).then(nobody)) {
                Some(value) => _ = map.insert(key.into(), YamlEntry { key: inside.place, value }),
                None => _ = self.omitted_keys.insert(key),
            }
        }
        Ok(map)
    }

    fn read_scalar(&self, value: Value<'_>, position: ResultPosition<'_>) -> Result<YamlKind, Problem> {
        let ResultPosition { key, place, .. } = position;
        if let Some(secret) = unpack_text(value).map(|text| self.secrets.restore(text)).transpose()?.flatten() {
            return Ok(YamlKind::Secret(secret));
        }

        let plain = match value.downcast_ref::<EntryValue>() {
            Some(entry) => PlainValue::from(entry.key.as_str()),
            None => to_plain_value(value).map_err(|found| {
                let problem = Problem::new(format!("`!CODE` gives {found}")).at(place);
                problem.help("read a key that has the name of a method with brackets, as in `user[\"keys\"]`")
            })?,
        };
        match &plain {
            PlainValue::Int(_) if key == "mode" && self.has_octal_numbers => {
                return Err(Problem::new("`!CODE` gives a number as `mode`")
                    .at(place)
                    .help("write a mode in quotes: `\"0644\"`"));
            }
            PlainValue::Str(password) if key == "plain_password" => {
                return Ok(YamlKind::Secret(Arc::new(Ciphertext::from_clear_text(password))));
            }
            _ => {}
        }

        let mut kind = YamlValue::from_plain_value(&plain, place).kind;
        if let (YamlKind::Scalar(scalar), PlainValue::Bool(truth)) = (&mut kind, plain)
            && let Some(word) = [key, ""].iter().find_map(|key| self.truth_words.get(&((*key).to_owned(), truth)))
        {
            scalar.text = word.clone();
        }
        Ok(kind)
    }
}

fn list_items(value: Value<'_>) -> Option<Vec<Value<'_>>> {
    let of_list = ListRef::from_value(value).map(|list| list.iter().collect());
    of_list.or_else(|| Some(TupleRef::from_value(value)?.iter().collect()))
}

fn list_pairs(value: Value<'_>) -> Option<Vec<(Value<'_>, Value<'_>)>> {
    let of_dict = as_dict(value).map(|dict| dict.iter().collect());
    of_dict.or_else(|| Some(StructRef::from_value(value)?.iter().map(|(key, item)| (key.to_value(), item)).collect()))
}
