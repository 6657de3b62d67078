//! A kind declares each attribute once, as a field. The field gives the reading, the table of the manual, the editor's schema and the
//! wanted state.

use crate::resource::shared::{Attribute, AttributeDefault, AttributeDiff, AttributeType, Choice};
use crate::resource::shared::{GivenAttribute, ResourceAttributes, ResourceId};
use std::time::Duration;
use suil_base::core::{PlainValue, Problem, digest};

/// The attributes of a kind. With `#[derive(Attributes)]`, the doc comment of each field is its meaning for users.
///
/// An `Option` may be omitted, and is then `None` whatever its default says. Any other field gets its default, or is required. A field
/// takes these options in `#[attribute(…)]`:
///
/// | option | meaning |
/// | --- | --- |
/// | `read = FUNCTION` | reads and checks the value in place of [`AttributeValue::read`], such as `GivenAttribute::line` |
/// | `default = "YAML"`, `if_omitted = "…"`, `required`, `required_when = "…"` | its [`AttributeDefault`] |
/// | `name = "…"`, `shown_as = TYPE`, `choices = LIST`, `in_id`, `for_stock_modules` | the other fields of its [`Attribute`] |
/// | `flatten` | it is a struct with further attributes |
/// | `not_wanted`, `secret` | [`Wanted`] leaves it out, or has its digest |
/// | `plain` | it is a [`PlainAttribute`] |
pub trait Attributes: Sized {
    const TABLE: &'static [Attribute];

    fn read(from: &ResourceAttributes<'_>) -> Result<Self, Problem>;
}

/// The type of an attribute.
pub trait AttributeValue: Sized {
    const TYPE: AttributeType = AttributeType::Text;
    const CHOICES: &'static [&'static str] = &[];
    const DEFAULT: AttributeDefault = AttributeDefault::Required;
    /// For a list: the value of an attribute that is omitted.
    const EMPTY: Option<Self> = None;

    fn read(given: &GivenAttribute<'_>) -> Result<Self, Problem>;
}

impl AttributeValue for String {
    fn read(given: &GivenAttribute<'_>) -> Result<String, Problem> {
        given.text()
    }
}

impl AttributeValue for bool {
    const TYPE: AttributeType = AttributeType::Flag;
    const DEFAULT: AttributeDefault = AttributeDefault::Value("no");

    fn read(given: &GivenAttribute<'_>) -> Result<bool, Problem> {
        given.value.as_bool().ok_or_else(|| given.wrong_type("True or False"))
    }
}

impl AttributeValue for i64 {
    const TYPE: AttributeType = AttributeType::Number;

    fn read(given: &GivenAttribute<'_>) -> Result<i64, Problem> {
        given.number()
    }
}

impl AttributeValue for Duration {
    fn read(given: &GivenAttribute<'_>) -> Result<Duration, Problem> {
        given.duration()
    }
}

impl AttributeValue for Vec<String> {
    const TYPE: AttributeType = AttributeType::Texts;
    const DEFAULT: AttributeDefault = AttributeDefault::Nothing;
    const EMPTY: Option<Self> = Some(Vec::new());

    fn read(given: &GivenAttribute<'_>) -> Result<Vec<String>, Problem> {
        given.list()
    }
}

impl AttributeValue for Vec<ResourceId> {
    const TYPE: AttributeType = AttributeType::Ids;
    const DEFAULT: AttributeDefault = AttributeDefault::Nothing;
    const EMPTY: Option<Self> = Some(Vec::new());

    fn read(given: &GivenAttribute<'_>) -> Result<Vec<ResourceId>, Problem> {
        given.ids()
    }
}

/// The first choice is the default.
impl<T: Choice> AttributeValue for T {
    const CHOICES: &'static [&'static str] = T::WORDS;
    const DEFAULT: AttributeDefault = AttributeDefault::Value(T::WORDS[0]);

    fn read(given: &GivenAttribute<'_>) -> Result<T, Problem> {
        let text = given.text()?;
        T::from_word(&text).ok_or_else(|| given.unknown_choice(&text, T::WORDS))
    }
}

/// Turns attributes into the *wanted state*: a mapping for tests, for JSON output, and to compare two declarations.
///
/// `#[derive(Wanted)]` leaves out `None`, `false` and empty lists, but keeps `Some(false)`.
pub trait Wanted {
    fn add_wanted(&self, wanted: &mut PlainValue);

    fn to_wanted(&self) -> PlainValue {
        let mut wanted = PlainValue::map();
        self.add_wanted(&mut wanted);
        wanted
    }

    /// The same with the name of the resource, under `key`.
    fn to_named_wanted(&self, key: &str, name: &str) -> PlainValue {
        let mut wanted = PlainValue::from_iter([(key, PlainValue::from(name))]);
        self.add_wanted(&mut wanted);
        wanted
    }
}

/// The type of an attribute in a wanted state.
pub trait WantedValue {
    fn to_value(&self) -> PlainValue;

    fn is_set(&self) -> bool {
        true
    }

    fn add_to(&self, wanted: &mut PlainValue, name: &str) {
        if self.is_set() {
            wanted.set(name, self.to_value());
        }
    }
}

impl WantedValue for String {
    fn to_value(&self) -> PlainValue {
        self.into()
    }
}

impl WantedValue for i64 {
    fn to_value(&self) -> PlainValue {
        (*self).into()
    }
}

impl WantedValue for bool {
    fn to_value(&self) -> PlainValue {
        (*self).into()
    }

    fn is_set(&self) -> bool {
        *self
    }
}

impl<T: Choice> WantedValue for T {
    fn to_value(&self) -> PlainValue {
        self.word().into()
    }
}

impl<T: WantedValue> WantedValue for Vec<T> {
    fn to_value(&self) -> PlainValue {
        self.iter().map(T::to_value).collect()
    }

    fn is_set(&self) -> bool {
        !self.is_empty()
    }
}

impl<T: WantedValue> WantedValue for Option<T> {
    fn to_value(&self) -> PlainValue {
        self.as_ref().map_or(PlainValue::Null, T::to_value)
    }

    fn is_set(&self) -> bool {
        self.is_some()
    }
}

/// What a wanted state has in place of a text that may be secret.
pub fn to_digest(text: &str) -> String {
    format!("sha256:{}", digest::sha256(text.as_bytes()))
}

/// An optional text attribute that is simply compared with the field of the same name in the node's answer `F`, such as the
/// `shell` of a user. A struct with `#[attribute(fact = F)]` gets the method `list_plain`, which returns all such attributes.
pub struct PlainAttribute<'a, F> {
    pub name: &'static str,
    pub wanted: Option<&'a str>,
    pub read: fn(&F) -> &str,
    pub write: fn(&mut F, &str),
}

impl<F> PlainAttribute<'_, F> {
    /// `fact` is `None` if the resource does not exist yet.
    pub fn diff(&self, fact: Option<&F>) -> Option<AttributeDiff> {
        let (before, after) = (fact.map(self.read), self.wanted?);
        (before.unwrap_or_default() != after).then(|| AttributeDiff::new(self.name, before, Some(after)))
    }

    pub fn simulate(&self, fact: &mut F) {
        if let Some(value) = self.wanted {
            (self.write)(fact, value);
        }
    }
}
