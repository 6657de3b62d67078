//! Validates resources in the data, and the variables for their templates.

use super::untyped_value::NumberForm;
use super::{CheckedValue, ConfigPathStep, SchemaValidator};
use crate::module::resource_advice::translate_ansible_word;
use crate::module::resource_data::{VARS_KEY, list_attributes, split_key};
use crate::module::schema::SchemaFields;
use suil_base::core::{PlainValue, Problem, nearest::find_nearest};
use suil_base::data::{YamlEntry, YamlKind, YamlMap, YamlValue};

impl SchemaValidator<'_, '_> {
    pub(super) fn check_resources(&mut self, kinds: &SchemaFields, entries: &YamlMap) -> CheckedValue {
        let mut checked = CheckedValue::from(PlainValue::map());
        let mut resource_above: Option<&str> = None;
        for (key, entry) in entries {
            if let Some(above) = resource_above.filter(|above| is_attribute_of(above, key, entry)) {
                let problem = Problem::new(format!("`{key}` is an attribute, but it is not inside a resource"));
                self.problems.push(problem.at(entry.key).help(format!("indent it below `{above}:`")));
                continue;
            }

            resource_above = Some(key);
            if let Some(value) = self.check_entry(kinds, key, entry) {
                checked.plain.set(&**key, value.plain);
                checked.public.set(&**key, value.public);
            }
        }
        checked
    }

    fn check_entry(&mut self, kinds: &SchemaFields, key: &str, entry: &YamlEntry) -> Option<CheckedValue> {
        // The top-level `vars` was added without a key of its own. Messages name its values as `vars.NAME`.
        if key == VARS_KEY && entry.key == entry.value.place {
            let module = std::mem::replace(&mut self.module, VARS_KEY);
            let is_mapping = matches!(entry.value.kind, YamlKind::Map(_) | YamlKind::Lookup(_));
            let vars =
                if is_mapping { self.check_variables(&entry.value) } else { self.report_not_a_mapping(&entry.value) };
            self.module = module;
            return Some(vars);
        }

        let (kind, name) = split_key(key);
        let problem = match kinds.get(kind) {
            // Until its facts are read, a `!CODE` may give any resources, and its key may be only a label.
            _ if entry.value.as_code().is_some() && !self.lenient => return None,
            Some(rule) if !name.is_empty() => {
                return self.with_step(ConfigPathStep::Key(key.to_owned()), |check| check.value(rule, &entry.value));
            }
            Some(_) => Problem::new(format!("the resource `{kind}` has no name"))
                .help(format!("write the name before the colon, as in `{kind} NAME:`, or loop: `{kind}s: !CODE '[{kind}(name) for name in vars.names]'`")),
            None => {
                let help = match find_nearest(kind, kinds.keys().map(String::as_str)) {
                    _ if key == VARS_KEY => format!("`vars` is a top-level key, beside `{}`", self.module),
                    Some(near) => format!("did you mean `{near}`?"),
                    None => format!("`suil modules {}` lists the kinds", self.module),
                };
                Problem::new(format!("unknown kind of resource `{kind}`"))
                    .help(translate_ansible_word(kind).unwrap_or(&help))
            }
        };
        self.problems.push(problem.at(entry.key).expected("expected a kind and a name, such as `package nginx`"));
        None
    }

    pub(super) fn check_variables(&mut self, value: &YamlValue) -> CheckedValue {
        self.raw(value, true, NumberForm::AsWritten)
    }
}

fn is_attribute_of(resource_key: &str, key: &str, entry: &YamlEntry) -> bool {
    // `user: {name: …}` is a resource in Ansible's form.
    let is_candidate = !key.contains(' ') && key != VARS_KEY && entry.value.get("name").is_none();
    let (kind, name) = split_key(resource_key);
    is_candidate && !name.is_empty() && list_attributes(kind).iter().any(|attribute| attribute.name == key)
}
