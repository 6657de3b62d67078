//! Validates a module's data against its schema, and collects all problems.

mod collection;
mod default;
mod label;
mod resource_entries;
mod scalar;
mod secret_value;
mod untyped_value;

pub use default::check_default;
pub use secret_value::is_plain_mapping;
pub use untyped_value::has_open_lookup;

use super::{Schema, SchemaField, SchemaFields, SchemaType};
use crate::module::is_stock_place;
use crate::module::module_config::{ModuleConfig, ModuleConfigHeader, RevealedConfig, RevealedSecret, SecretRevealer};
use crate::module::resource_advice::{advise_on_attribute, advise_on_shape};
use indexmap::IndexMap;
use secret_value::{mark_intended_secret, mark_named_secrets};
use suil_base::core::{Mask, Place, PlainValue, Problem, Problems, Result, nearest::find_nearest};
use suil_base::data::{self, Ciphertext, ResolvedScalar, YamlScalar, YamlValue};
use untyped_value::NumberForm;

/// Deeper data is refused.
const DEPTH: usize = 64;

/// Returns the config of `module`. Without a schema, the data is accepted unchanged.
pub fn check_config(
    module: &str,
    schema: Option<&Schema>,
    slice: Option<&YamlValue>,
    header: &ModuleConfigHeader,
    reveal: &mut SecretRevealer,
) -> Result<ModuleConfig> {
    SchemaValidator::new(module, reveal, false).config(schema, slice, header)
}

/// The problems of incomplete data, to which another layer will be added: all except missing keys.
pub fn check_partial_config(
    module: &str,
    schema: Option<&Schema>,
    slice: Option<&YamlValue>,
    header: &ModuleConfigHeader,
    reveal: &mut SecretRevealer,
) -> Problems {
    let mut check = SchemaValidator::new(module, reveal, false);
    check.partial = true;
    check.config(schema, slice, header).err().unwrap_or_default()
}

/// As [`check_config`], for tests: a secret may be a plain string.
pub fn check_test_config(
    module: &str,
    schema: Option<&Schema>,
    slice: Option<&YamlValue>,
    header: &ModuleConfigHeader,
) -> Result<ModuleConfig> {
    let mut refuse = |_: &Ciphertext, _: Place, path: &str| -> Result<RevealedSecret, Problem> {
        Err(Problem::new(format!("`{path}` is encrypted")).expected("expected a plain string: a test has no key"))
    };
    SchemaValidator::new(module, &mut refuse, true).config(schema, slice, header)
}

/// A value with its secrets decrypted, and the same value with their digests.
struct CheckedValue {
    plain: PlainValue,
    public: PlainValue,
}

impl From<PlainValue> for CheckedValue {
    fn from(plain: PlainValue) -> CheckedValue {
        CheckedValue { public: plain.clone(), plain }
    }
}

struct SchemaValidator<'a, 'r> {
    module: &'a str,
    reveal: &'a mut SecretRevealer<'r>,
    /// A secret may be a plain string.
    lenient: bool,
    /// Another layer will be added, so missing keys are no problem.
    partial: bool,
    /// A note for each missing key.
    os_layer_note: Option<String>,
    revealed: bool,
    mask: Mask,
    secret_pieces: RevealedConfig,
    path: Vec<ConfigPathStep>,
    /// The fields beside the present one that take a secret.
    secret_fields: Vec<String>,
    problems: Problems,
}

/// One step of the path from the module's data to a value.
enum ConfigPathStep {
    Key(String),
    /// An item of a list, by its `name` if it has one.
    Item {
        index: usize,
        name: Option<String>,
    },
}

impl<'a, 'r> SchemaValidator<'a, 'r> {
    fn new(module: &'a str, reveal: &'a mut SecretRevealer<'r>, lenient: bool) -> SchemaValidator<'a, 'r> {
        SchemaValidator {
            module,
            reveal,
            lenient,
            partial: false,
            os_layer_note: None,
            revealed: true,
            mask: Mask::new(),
            secret_pieces: RevealedConfig(PlainValue::map()),
            path: Vec::new(),
            secret_fields: Vec::new(),
            problems: Problems::new(),
        }
    }

    fn config(
        mut self,
        schema: Option<&Schema>,
        slice: Option<&YamlValue>,
        header: &ModuleConfigHeader,
    ) -> Result<ModuleConfig> {
        self.os_layer_note.clone_from(&header.os_layer_note);
        let body = match (schema, slice) {
            (Some(schema), None) if !schema.is_by_kind => {
                let both = self.fields(&schema.fields, None, None);
                for problem in self.problems.iter_mut().filter(|problem| problem.place.is_none()) {
                    *problem = std::mem::take(problem)
                        .note(format!("node `{}` has no data under `{}:`", header.node, self.module));
                }
                both
            }
            (Some(schema), Some(slice)) => match slice.map() {
                Some(map) if schema.is_by_kind => self.check_resources(&schema.fields, map),
                Some(map) => self.fields(&schema.fields, Some(map), Some(slice.place)),
                None => {
                    mark_named_secrets(&schema.fields, slice.place);
                    let checked = self.report_not_a_mapping(slice);
                    if let Some(problem) = self.problems.last_mut().filter(|_| schema.is_by_kind) {
                        problem.help = Some(advise_on_shape(slice).to_owned());
                    }
                    checked
                }
            },
            (_, None) => PlainValue::map().into(),
            (None, Some(slice)) if slice.map().is_some() => self.raw(slice, true, NumberForm::Resolved),
            (None, Some(slice)) => self.report_not_a_mapping(slice),
        };
        if let Some(entry) = slice.and_then(YamlValue::map).and_then(|map| map.get("suil")) {
            let text = format!("module `{}`: `suil` is set by the run itself", self.module);
            self.problems.push(Problem::new(text).at(entry.key).expected("expected another key"));
        }
        if !self.problems.is_empty() {
            suil_base::core::problem::sort(&mut self.problems);
            return Err(self.problems);
        }

        let header = header.to_plain_value();
        Ok(ModuleConfig {
            plain: RevealedConfig(add_header(header.clone(), body.plain)),
            public: add_header(header, body.public),
            revealed: self.revealed,
            is_complete: true,
            lacks_secret_fact: false,
            others: Default::default(),
            declared: None,
            data: None,
            mask: self.mask,
            secret_pieces: self.secret_pieces,
            warnings: Default::default(),
            is_trial: false,
        })
    }

    fn report_not_a_mapping(&mut self, slice: &YamlValue) -> CheckedValue {
        let text = format!("module `{}`: its data is {}", self.module, slice.type_name());
        self.problems.push(Problem::new(text).at(slice.place).expected("expected a mapping"));
        PlainValue::map().into()
    }

    fn fields(&mut self, fields: &SchemaFields, map: Option<&data::YamlMap>, place: Option<Place>) -> CheckedValue {
        // The header may come as one more key.
        let new_map = || PlainValue::Map(IndexMap::with_capacity(fields.len() + usize::from(self.path.is_empty())));
        let mut both = CheckedValue { plain: new_map(), public: new_map() };
        let secrets = fields.iter().filter(|(_, field)| matches!(field.kind, SchemaType::Secret));
        let outer_secrets = std::mem::replace(&mut self.secret_fields, secrets.map(|(name, _)| name.clone()).collect());

        for (name, field) in fields {
            let found = match map.and_then(|map| map.get(name.as_str())) {
                Some(entry) => {
                    self.with_step(ConfigPathStep::Key(name.clone()), |check| check.value(field, &entry.value))
                }
                None => self.with_step(ConfigPathStep::Key(name.clone()), |check| check.resolve_missing(field, place)),
            };
            if let Some(found) = found {
                both.plain.set(name.as_str(), found.plain);
                both.public.set(name.as_str(), found.public);
            }
        }
        self.secret_fields = outer_secrets;

        for (key, entry) in map.into_iter().flatten() {
            let header = self.path.is_empty() && &**key == "suil";
            if !header && !fields.contains_key(&**key) {
                self.report_unknown_key(key, entry, fields);
            }
        }
        both
    }

    fn report_unknown_key(&mut self, key: &str, entry: &data::YamlEntry, fields: &SchemaFields) {
        let place = entry.key;
        let parent = match self.path.is_empty() {
            true => String::new(),
            false => format!(" in {}", self.label()),
        };
        let known: Vec<&str> = fields.keys().map(String::as_str).collect();
        let expected = match known.as_slice() {
            [] => "expected no key here".to_owned(),
            [one] => format!("expected `{one}`"),
            many => format!("expected one of `{}`", many.join("`, `")),
        };
        let problem = Problem::new(format!("module `{}`: unknown key `{key}`{parent}", self.module));
        let problem = problem.at(place).expected(expected);
        let nearest = find_nearest(key, known);
        if let Some(field) = nearest.and_then(|name| fields.get(name)) {
            mark_intended_secret(field, place);
        }

        let translation = match self.path.as_slice() {
            [ConfigPathStep::Key(resource)] if fields.contains_key("needs") => {
                advise_on_attribute(resource, key, &entry.value)
            }
            _ => None,
        };
        let help = translation.or(nearest.map(|near| format!("did you mean `{near}`?")));
        let help = help.or_else(|| {
            let advice = "add it to modules/vars/code/config.star, or to `for_ansible` if only playbooks read it";
            (self.module == crate::module::resource_data::VARS_KEY).then(|| advice.to_owned())
        });
        self.problems.push(Problem { help, ..problem });
    }

    fn resolve_missing(&mut self, field: &SchemaField, place: Option<Place>) -> Option<CheckedValue> {
        if let Some(default) = &field.default {
            return Some(default.clone().into());
        }
        if field.optional {
            return (!field.is_left_out).then(|| PlainValue::Null.into());
        }
        if self.partial {
            return None;
        }
        // An object with only optional fields is valid without any.
        if let SchemaType::Object(fields) = &field.kind
            && fields.values().all(|field| field.optional || field.default.is_some())
        {
            return Some(self.fields(fields, None, place));
        }
        let problem = self
            .problem("is missing")
            .about_attribute(&self.dotted_path())
            .expected(format!("expected {}", field.kind.describe()));
        let problem = match place {
            Some(place) => problem.at(place),
            None => problem,
        };
        self.problems.push(self.os_layer_note.iter().fold(add_rule_note(problem, field), Problem::note));
        None
    }

    fn value(&mut self, field: &SchemaField, value: &YamlValue) -> Option<CheckedValue> {
        if let data::YamlKind::Scalar(YamlScalar { resolved: ResolvedScalar::Null, .. }) = &value.kind
            && !matches!(field.kind, SchemaType::Any { .. })
        {
            if field.optional {
                return Some(PlainValue::Null.into());
            }
            return self.report_wrong_value(field, value, "is empty");
        }
        if let SchemaType::OneOrList { item, list } = &field.kind {
            return self.value(if value.list().is_some() { list } else { item }, value);
        }

        let is_secret = matches!(value.kind, data::YamlKind::Secret(_));
        if is_secret && !matches!(field.kind, SchemaType::Secret | SchemaType::Text | SchemaType::Any { .. }) {
            let problem = self.problem("is a secret, but its type is not").at(value.place);
            let problem = problem.expected(format!("expected {}", field.kind.describe()));
            let help = match self.secret_fields.as_slice() {
                _ if field.place.is_some_and(|place| !is_stock_place(place)) => {
                    "declare it as `t.secret()` in the rule, or write the value in plain text".to_owned()
                }
                [] => "write the value in plain text, or use the module `resources`, whose texts may be secrets"
                    .to_owned(),
                names => format!("use `{}` for a secret", names.join("` or `")),
            };
            self.problems.push(add_rule_note(problem.help(help), field));
            return None;
        }
        if let data::YamlKind::Lookup(lookup) = &value.kind {
            // Outside tests, a marker stays only until its facts are read.
            if !self.lenient {
                return None;
            }
            let problem =
                self.problem(&format!("is a lookup of `{}` without a value yet", lookup.field)).at(value.place);
            self.problems.push(add_rule_note(problem, field));
            return None;
        }
        match &field.kind {
            SchemaType::Any { secrets } => Some(self.raw(value, *secrets, NumberForm::Resolved)),
            SchemaType::Variables => Some(self.check_variables(value)),
            SchemaType::Secret => self.secret(field, value),
            SchemaType::Text if is_secret => self.secret(field, value),
            SchemaType::List { item, length, unique } => self.list(field, value, item, *length, *unique),
            SchemaType::Map { key, value: rule } => self.map(field, value, key.as_deref(), rule),
            SchemaType::Object(fields) => match value.map() {
                Some(map) => Some(self.fields(fields, Some(map), Some(value.place))),
                None => self.report_wrong_type(field, value),
            },
            _ => self.scalar(field, value),
        }
    }

    fn report_wrong_type(&mut self, field: &SchemaField, value: &YamlValue) -> Option<CheckedValue> {
        mark_intended_secret(field, value.place);
        self.report_wrong_value(field, value, &format!("is {}", value.type_name()));

        if matches!(field.kind, SchemaType::Object(_)) && value.as_str().is_some_and(|text| text.contains(':')) {
            self.problems.last_mut()?.help = Some("a key needs a space after its colon".to_owned());
        }
        if matches!(field.kind, SchemaType::Text) && value.list().is_some() {
            let help = "join the items, as in `!CODE '\", \".join(vars.names)'`, or loop over the list in a `template`. A lookup gives a list unless it has `one: yes`";
            self.problems.last_mut()?.help = Some(help.to_owned());
        }
        None
    }

    fn report_wrong_value(&mut self, field: &SchemaField, value: &YamlValue, words: &str) -> Option<CheckedValue> {
        let problem = self.problem(words).at(value.place).expected(format!("expected {}", field.kind.describe()));
        self.problems.push(add_rule_note(problem, field));
        None
    }

    fn with_step<T>(&mut self, step: ConfigPathStep, f: impl FnOnce(&mut Self) -> T) -> T {
        self.path.push(step);
        let result = f(self);
        self.path.pop();
        result
    }
}

fn add_rule_note(problem: Problem, field: &SchemaField) -> Problem {
    match field.place {
        Some(place) => problem.note_at("rule:", place),
        None => problem,
    }
}

/// Adds the header as the first key.
fn add_header(header: PlainValue, mut body: PlainValue) -> PlainValue {
    if let PlainValue::Map(map) = &mut body {
        map.shift_insert(0, "suil".to_owned(), header);
    }
    body
}
