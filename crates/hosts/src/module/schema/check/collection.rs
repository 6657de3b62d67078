//! Validates lists and mappings with values of one type.

use super::default::to_yaml_value;
use super::{CheckedValue, ConfigPathStep, SchemaValidator, add_rule_note};
use crate::module::schema::checked_lists::SHORTEST_SHARED_LIST;
use crate::module::schema::{SchemaField, SchemaRange};
use suil_base::core::PlainValue;
use suil_base::data::{YamlKind, YamlValue};

impl SchemaValidator<'_, '_> {
    pub fn list(
        &mut self,
        field: &SchemaField,
        value: &YamlValue,
        item: &SchemaField,
        length: SchemaRange<i64>,
        unique: bool,
    ) -> Option<CheckedValue> {
        let YamlKind::List(items) = &value.kind else { return self.report_wrong_type(field, value) };
        let may_be_shared = items.len() >= SHORTEST_SHARED_LIST && !self.partial && !self.lenient;
        if may_be_shared && let Some(checked) = field.checked_lists.find(items) {
            return Some(PlainValue::List(checked).into());
        }

        if !length.has(items.len() as i64) {
            let words = format!("expected a list{}, found {}", length.describe_count("item"), items.len());
            let problem = self.problem("is too short or too long").at(value.place).expected(words);
            self.problems.push(add_rule_note(problem, field));
        }
        let (mut plain, mut public) = (Vec::with_capacity(items.len()), Vec::with_capacity(items.len()));
        for (index, entry) in items.iter().enumerate() {
            let name = entry.get("name").and_then(YamlValue::scalar).map(|name| name.text.to_string());
            let Some(both) = self.with_step(ConfigPathStep::Item { index, name }, |check| check.value(item, entry))
            else {
                continue;
            };
            if unique && let Some(first) = plain.iter().position(|earlier| *earlier == both.plain) {
                let problem =
                    self.problem("contains an item twice").at(entry.place).expected("expected each item once");
                let problem = match items.get(first) {
                    Some(earlier) => problem.note_at("first", earlier.place),
                    None => problem,
                };
                self.problems.push(add_rule_note(problem, field));
            }
            plain.push(both.plain);
            public.push(both.public);
        }

        let is_public =
            || !value.any(&|kind| matches!(kind, YamlKind::Secret(_) | YamlKind::Lookup(_))) && plain == public;
        if may_be_shared && self.problems.is_empty() && is_public() {
            return Some(PlainValue::List(field.checked_lists.share(items, public)).into());
        }
        Some(CheckedValue { plain: PlainValue::from(plain), public: PlainValue::from(public) })
    }

    pub fn map(
        &mut self,
        field: &SchemaField,
        value: &YamlValue,
        key: Option<&SchemaField>,
        rule: &SchemaField,
    ) -> Option<CheckedValue> {
        let Some(map) = value.map() else { return self.report_wrong_type(field, value) };
        let mut both = CheckedValue { plain: PlainValue::map(), public: PlainValue::map() };
        for (name, entry) in map {
            self.path.push(ConfigPathStep::Key(name.to_string()));
            if let Some(key) = key {
                self.value(key, &to_yaml_value(&PlainValue::from(&**name), entry.key));
            }
            let found = self.value(rule, &entry.value);
            self.path.pop();
            if let Some(found) = found {
                both.plain.set(&**name, found.plain);
                both.public.set(&**name, found.public);
            }
        }
        Some(both)
    }
}
