//! Reads the answer of a node into a type, and writes it back for a simulation.

use crate::resource::shared::Choice;
use std::collections::BTreeMap;
use suil_base::core::CollectMap;

/// Named fields of bytes: `mode`, `owner`, `sha256`, …
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct FactFields(pub BTreeMap<String, Vec<u8>>);

impl FactFields {
    /// The field as text. Bytes that are not UTF-8 are replaced.
    pub fn text(&self, name: &str) -> Option<String> {
        self.0.get(name).map(|bytes| String::from_utf8_lossy(bytes).into_owned())
    }

    pub fn bytes(&self, name: &str) -> Option<&[u8]> {
        self.0.get(name).map(Vec::as_slice)
    }

    pub fn set(&mut self, name: &str, value: impl Into<Vec<u8>>) {
        self.0.insert(name.to_owned(), value.into());
    }

    pub fn write(&mut self, name: &str, value: &impl FieldValue) {
        if let Some(bytes) = value.to_bytes() {
            self.set(name, bytes);
        }
    }

    pub fn from_pairs<'a>(pairs: impl IntoIterator<Item = (&'a str, &'a str)>) -> FactFields {
        FactFields(pairs.into_iter().map(|(k, v)| (k.to_owned(), v.as_bytes().to_vec())).collect_map())
    }
}

/// An answer of a node as a type. With `#[derive(Fields)]`, each field has the name of a field of the answer, and only an `Option` may be
/// missing.
///
/// | option in `#[field(…)]` | meaning |
/// | --- | --- |
/// | `name = "…"` on a field | its name in the answer |
/// | `flatten` on a field | it is a type with further fields, as is the content of a tuple variant |
/// | `state = "present", …` on a variant | the fields and values that select the variant |
pub trait Fields: Sized {
    fn read(reader: &mut FieldReader<'_>) -> Self;

    fn write(&self, fields: &mut FactFields);

    /// Reads an answer of a node, or says what is wrong with it.
    fn parse(fields: &FactFields) -> Result<Self, String> {
        let mut reader = FieldReader { fields, missing: Vec::new(), invalid: None };
        let fact = Self::read(&mut reader);
        match reader.invalid {
            Some(name) => Err(format!("the answer has an invalid `{name}`")),
            None if reader.missing.is_empty() => Ok(fact),
            None => Err(format!("the answer lacks `{}`", reader.missing.join("`, `"))),
        }
    }

    /// Reads an answer that [`Fields::parse`] has accepted. Tests may omit fields, which are then blank.
    fn from_fields(fields: &FactFields) -> Self {
        Self::read(&mut FieldReader { fields, missing: Vec::new(), invalid: None })
    }

    fn to_fields(&self) -> FactFields {
        let mut fields = FactFields::default();
        self.write(&mut fields);
        fields
    }
}

/// Notes what is wrong with an answer, and goes on with blank values.
pub struct FieldReader<'a> {
    fields: &'a FactFields,
    missing: Vec<&'static str>,
    invalid: Option<&'static str>,
}

impl FieldReader<'_> {
    pub fn read<T: FieldValue>(&mut self, name: &'static str) -> T {
        let Some(bytes) = self.fields.bytes(name) else {
            self.missing.extend(T::IS_REQUIRED.then_some(name));
            return T::blank();
        };

        T::from_bytes(bytes).unwrap_or_else(|| {
            self.invalid = Some(name);
            T::blank()
        })
    }

    /// Chooses the variant of an enum, and returns its index. `forms` has the fields and values that select each variant, such as
    /// `state=present`. If none fits, the fault is noted for the first variant that the answer does not contradict.
    pub fn choose_form(&mut self, forms: &[&[(&'static str, &str)]]) -> usize {
        let fields = self.fields;
        // `None` if the answer lacks the field.
        let agrees = |(name, value): &(&str, &str)| fields.bytes(name).map(|found| found == value.as_bytes());
        if let Some(number) = forms.iter().position(|form| form.iter().all(|field| agrees(field) == Some(true))) {
            return number;
        }

        let nearest = forms.iter().position(|form| form.iter().all(|field| agrees(field) != Some(false))).unwrap_or(0);
        for field in forms.get(nearest).copied().unwrap_or_default() {
            match agrees(field) {
                None => self.missing.push(field.0),
                Some(false) => self.invalid = Some(field.0),
                Some(true) => {}
            }
        }
        nearest
    }
}

/// The type of a field.
pub trait FieldValue: Sized {
    const IS_REQUIRED: bool = true;
    /// True if an empty field is a value of its own.
    const MAY_BE_EMPTY: bool = false;

    fn blank() -> Self;

    /// `None` if they are invalid.
    fn from_bytes(bytes: &[u8]) -> Option<Self>;

    /// `None` leaves the field out.
    fn to_bytes(&self) -> Option<Vec<u8>>;
}

/// Bytes that are not UTF-8 are replaced.
impl FieldValue for String {
    const MAY_BE_EMPTY: bool = true;

    fn blank() -> String {
        String::new()
    }

    fn from_bytes(bytes: &[u8]) -> Option<String> {
        Some(String::from_utf8_lossy(bytes).into_owned())
    }

    fn to_bytes(&self) -> Option<Vec<u8>> {
        Some(self.clone().into_bytes())
    }
}

impl FieldValue for Vec<u8> {
    const MAY_BE_EMPTY: bool = true;

    fn blank() -> Vec<u8> {
        Vec::new()
    }

    fn from_bytes(bytes: &[u8]) -> Option<Vec<u8>> {
        Some(bytes.to_vec())
    }

    fn to_bytes(&self) -> Option<Vec<u8>> {
        Some(self.clone())
    }
}

/// One item on each line.
impl FieldValue for Vec<String> {
    const MAY_BE_EMPTY: bool = true;

    fn blank() -> Vec<String> {
        Vec::new()
    }

    fn from_bytes(bytes: &[u8]) -> Option<Vec<String>> {
        Some(String::from_utf8_lossy(bytes).lines().map(str::to_owned).collect())
    }

    fn to_bytes(&self) -> Option<Vec<u8>> {
        Some(self.join("\n").into_bytes())
    }
}

/// `yes`, or else `no` or nothing.
impl FieldValue for bool {
    fn blank() -> bool {
        false
    }

    fn from_bytes(bytes: &[u8]) -> Option<bool> {
        matches!(bytes, b"yes" | b"no" | b"").then(|| bytes == b"yes")
    }

    fn to_bytes(&self) -> Option<Vec<u8>> {
        Some(format_flag(*self).into())
    }
}

impl FieldValue for u64 {
    fn blank() -> u64 {
        0
    }

    fn from_bytes(bytes: &[u8]) -> Option<u64> {
        str::from_utf8(bytes).ok()?.parse().ok()
    }

    fn to_bytes(&self) -> Option<Vec<u8>> {
        Some(self.to_string().into_bytes())
    }
}

/// The first choice is the blank one.
impl<T: Choice> FieldValue for T {
    fn blank() -> T {
        const { T::ALL[0] }
    }

    fn from_bytes(bytes: &[u8]) -> Option<T> {
        T::from_word(str::from_utf8(bytes).ok()?)
    }

    fn to_bytes(&self) -> Option<Vec<u8>> {
        Some(self.word().into())
    }
}

/// An empty field is `None` too, unless `T` is a text or a list.
impl<T: FieldValue> FieldValue for Option<T> {
    const IS_REQUIRED: bool = false;

    fn blank() -> Option<T> {
        None
    }

    fn from_bytes(bytes: &[u8]) -> Option<Option<T>> {
        if bytes.is_empty() && !T::MAY_BE_EMPTY {
            return Some(None);
        }
        T::from_bytes(bytes).map(Some)
    }

    fn to_bytes(&self) -> Option<Vec<u8>> {
        self.as_ref()?.to_bytes()
    }
}

/// `None` for an empty field.
pub fn non_empty(text: &str) -> Option<&str> {
    (!text.is_empty()).then_some(text)
}

pub fn format_flag(flag: bool) -> &'static str {
    if flag { "yes" } else { "no" }
}

#[cfg(test)]
mod tests {
    use crate::resource::shared::{Choice, FactFields, Fields};

    #[derive(PartialEq, Debug, Fields)]
    enum Disk {
        #[field(state = "absent")]
        Absent,
        #[field(state = "present")]
        Present { size: u64, label: Option<String>, is_used: bool, bus: Bus },
    }

    #[derive(Clone, Copy, PartialEq, Debug, Choice)]
    enum Bus {
        Usb,
        Nvme,
    }

    fn parse(answer: &str) -> Result<Disk, String> {
        Disk::parse(&FactFields::from_pairs(answer.split(' ').filter_map(|field| field.split_once('='))))
    }

    #[test]
    fn a_complete_answer_is_written_as_it_was_read() {
        let disk = Disk::Present { size: 7, label: None, is_used: true, bus: Bus::Nvme };
        assert_eq!(parse("state=present size=7 is_used=yes bus=nvme").as_ref(), Ok(&disk));
        assert_eq!(Disk::parse(&disk.to_fields()), Ok(disk));
        assert_eq!(parse("state=absent"), Ok(Disk::Absent));
    }

    #[test]
    fn a_missing_or_invalid_field_is_named() {
        for (answer, words) in [
            ("", "the answer lacks `state`"),
            ("state=present bus=usb", "the answer lacks `size`, `is_used`"),
            ("state=lost", "the answer has an invalid `state`"),
            ("state=present size= is_used=no bus=usb", "the answer has an invalid `size`"),
            ("state=present size=7 is_used=maybe bus=usb", "the answer has an invalid `is_used`"),
            ("state=present size=7 is_used=no bus=ide", "the answer has an invalid `bus`"),
        ] {
            assert_eq!(parse(answer), Err(words.to_owned()));
        }
    }
}
