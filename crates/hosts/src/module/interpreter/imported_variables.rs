//! Gives templates in Ansible's dialect the variables that Ansible would give them: the inventory's variables, which the import
//! puts into the module `vars`, and `role_name`.

use super::call::ModuleContext;
use crate::module::module_config::is_module_data;
use suil_base::core::{PlainValue, Problem};
use suil_base::data::YamlValue;
use suil_base::template::VariableTemplate;

pub const IMPORTED_MODULE: &str = "vars";

const HEADER: &str = "ansible_managed";

impl ModuleContext {
    /// Adds the variables that `vars` lacks.
    ///
    /// # Errors
    /// The template would use a default of the module instead of an imported value.
    pub(super) fn add_imported_variables(&self, template: &str, vars: &mut PlainValue) -> Result<(), Problem> {
        let imported = self.config().others.get(IMPORTED_MODULE).and_then(PlainValue::as_map).into_iter().flatten();
        for (name, value) in imported.filter(|(name, value)| *name != "suil" && !value.is_null()) {
            match vars.get(name).filter(|own| !own.is_null()) {
                None => vars.set(name, value.clone()),
                Some(own)
                    if own != value && self.is_default(name, own) && self.inner.templates().reads_variable(name) =>
                {
                    return Err(self.explain_default(name));
                }
                Some(_) => {}
            }
        }
        if vars.get("role_name").is_none() {
            vars.set("role_name", &self.inner.name);
        }
        self.expand_header(template, vars)
    }

    /// True if the field has this `value`, and got it from the schema or from the module's own data.
    fn is_default(&self, name: &str, value: &PlainValue) -> bool {
        let config = self.config();
        let given = config.data.as_ref().and_then(|data| data.get(name));
        let imported = config.others.get(IMPORTED_MODULE).and_then(|all| all.get(name));
        // A secret cannot be compared, and the schema may have changed the type of a value that `!VALUE` has read.
        let is_other = |given: &YamlValue| {
            !config.is_secret(&[name]) && Some(&given.to_plain_value(&mut |_, _| PlainValue::Null)) != imported
        };
        config.plain.get(name) == Some(value)
            && given.is_none_or(|given| is_module_data(&self.inner.name, given) && is_other(given))
    }

    fn explain_default(&self, name: &str) -> Problem {
        let module = &self.inner.name;
        let what =
            format!("module `{module}`: its templates get the default of `{name}`, but the node has `vars.{name}`");
        Problem::new(what)
            .help(format!("add `{module}: {{{name}: !VALUE vars.{name}}}` to the data, or set another value there"))
    }

    /// Teams often put `{{ role_name }}` or `{{ template_path }}` into the header.
    fn expand_header(&self, template: &str, vars: &mut PlainValue) -> Result<(), Problem> {
        let Some(header) = vars.get(HEADER).and_then(PlainValue::as_str).filter(|text| text.contains("{{")) else {
            return Ok(());
        };
        let mut known = vars.clone();
        known.set("template_path", template);
        known.set("inventory_hostname", self.config().node());
        let value = VariableTemplate::new(header).and_then(|header| header.evaluate(&known).value);
        vars.set(
            HEADER,
            value.ok_or_else(|| {
                Problem::new(format!("module `{}`: the expression in `{HEADER}` has no value", self.inner.name)).help(
                    "it can read the variables of the template, `role_name`, `template_path` and `inventory_hostname`",
                )
            })?,
        );
        Ok(())
    }
}
