//! Invalid resource declarations of module code. All are reported together, each at the line of the data that causes
//! it.

use crate::resource::{
    CommonAttributes, Declared, FactRequest, Facts, PlannedEffects, Resource, ResourceChange, ResourceDeclaration,
};
use suil_base::core::{Place, PlainValue, Problem, ProblemSubject};
use suil_base::data::{YamlValue, yaml_value::YamlKind};

/// The problem of one declaration.
pub struct WrongDeclaration {
    pub problem: Problem,
    /// The name from the module's code, which often comes from the data.
    pub name: String,
    pub attributes: PlainValue,
}

impl WrongDeclaration {
    /// Returns the problem at the value in the data that causes it. If the data has no such value, the module's code is
    /// wrong, and the place is not changed.
    pub fn into_problem(self, data: Option<&YamlValue>) -> Problem {
        let Some(place) = data.and_then(|data| self.find_place(data)) else { return self.problem };
        let declared = self.problem.place;
        let problem = self.problem.at(place);
        match declared {
            Some(declared) => problem.note_at("the module declares it at", declared),
            None => problem,
        }
    }

    /// The values that a subject has in this declaration.
    fn list_values(&self, subject: &ProblemSubject) -> Vec<String> {
        match subject {
            ProblemSubject::Attribute(key) => match self.attributes.get(key) {
                Some(PlainValue::List(items)) => items.iter().filter_map(to_text).collect(),
                value => value.and_then(to_text).into_iter().collect(),
            },
            ProblemSubject::Value(text) if !text.is_empty() => vec![text.clone()],
            _ => Vec::new(),
        }
    }

    fn find_place(&self, data: &YamlValue) -> Option<Place> {
        // The name distinguishes the list item from others with the same value.
        let row = find_row(data, &self.name);
        let texts: Vec<String> = self.problem.subjects.iter().flat_map(|subject| self.list_values(subject)).collect();

        let in_row = row.and_then(|row| texts.iter().find_map(|text| find_text(row, text)));
        in_row.or_else(|| texts.iter().find_map(|text| find_text(data, text))).or_else(|| find_text(row?, &self.name))
    }
}

fn to_text(value: &PlainValue) -> Option<String> {
    match value {
        PlainValue::Str(text) if !text.is_empty() => Some(text.clone()),
        PlainValue::Int(number) => Some(number.to_string()),
        _ => None,
    }
}

fn is_text(value: &YamlValue, text: &str) -> bool {
    matches!(&value.kind, YamlKind::Scalar(scalar) if *scalar.text == *text)
}

/// The innermost mapping that has `name` as a value.
fn find_row<'a>(value: &'a YamlValue, name: &str) -> Option<&'a YamlValue> {
    match &value.kind {
        YamlKind::List(items) => items.iter().find_map(|item| find_row(item, name)),
        YamlKind::Map(map) => {
            let below = map.values().find_map(|entry| find_row(&entry.value, name));
            below.or_else(|| map.values().any(|entry| is_text(&entry.value, name)).then_some(value))
        }
        _ => None,
    }
}

/// The place of the first value with this text.
fn find_text(value: &YamlValue, text: &str) -> Option<Place> {
    match &value.kind {
        YamlKind::List(items) => items.iter().find_map(|item| find_text(item, text)),
        YamlKind::Map(map) => map.values().find_map(|entry| find_text(&entry.value, text)),
        _ => is_text(value, text).then_some(value.place),
    }
}

/// The place of the first value with this text, or of the value that has it as a key.
pub fn find_value(data: &YamlValue, text: &str) -> Option<Place> {
    find_text(data, text).or_else(|| find_key(data, text))
}

fn find_key(data: &YamlValue, key: &str) -> Option<Place> {
    match &data.kind {
        YamlKind::List(items) => items.iter().find_map(|item| find_key(item, key)),
        YamlKind::Map(map) => {
            let own = data.get(key).map(|value| value.place);
            own.or_else(|| map.values().find_map(|entry| find_key(&entry.value, key)))
        }
        _ => None,
    }
}

/// Replaces an invalid resource, so that the module's code continues and later problems are found as well.
#[derive(Debug)]
pub struct WrongResource {
    common: CommonAttributes,
}

impl WrongResource {
    pub fn new(declaration: ResourceDeclaration, place: Option<Place>) -> WrongResource {
        WrongResource { common: CommonAttributes::new(declaration, place) }
    }
}

impl Declared for WrongResource {
    fn kind(&self) -> &'static str {
        self.common.declaration.kind
    }

    fn common(&self) -> &CommonAttributes {
        &self.common
    }
}

impl Resource for WrongResource {
    fn requests(&self) -> Vec<FactRequest> {
        Vec::new()
    }

    fn wanted(&self) -> PlainValue {
        PlainValue::map()
    }

    fn compare(&self, _: &Facts, _: &PlannedEffects, _: bool) -> Result<Vec<ResourceChange>, Problem> {
        Ok(Vec::new())
    }

    fn simulate(&self, _: &mut Facts) {}
}
