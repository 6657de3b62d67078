//! Passes the variables of templates in the data around module code. They may list thousands of nodes, and converting them to
//! Starlark and back would cost that much for each node.

#![allow(unsafe_code, reason = "the interpreter's derive implements an unsafe marker trait; none is written here")]

use crate::module::RevealedConfig;
use crate::module::resource_data::VARS_KEY;
use allocative::Allocative;
use starlark::starlark_simple_value;
use starlark::values::{NoSerialize, ProvidesStaticType, StarlarkPagablePanic, StarlarkValue, starlark_value};
use suil_base::core::PlainValue;

/// The argument `vars` of a resource in the data. Module code never gets one.
#[derive(Debug, ProvidesStaticType, NoSerialize, StarlarkPagablePanic, Allocative)]
pub struct TemplateVariables {
    #[allocative(skip)]
    pub values: PlainValue,
}

starlark_simple_value!(TemplateVariables);

impl std::fmt::Display for TemplateVariables {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("<variables>")
    }
}

#[starlark_value(type = "variables")]
impl<'v> StarlarkValue<'v> for TemplateVariables {}

/// A config that consists of resources, without the variables of its templates. Only `resources_of_data()` reads those.
pub fn hide_template_variables(config: &PlainValue) -> RevealedConfig {
    let mut visible = RevealedConfig(config.clone());
    let PlainValue::Map(entries) = &mut visible.0 else { return visible };

    entries.shift_remove(VARS_KEY);
    for entry in entries.values_mut() {
        if let PlainValue::Map(attributes) = entry
            && attributes.contains_key("template")
        {
            attributes.shift_remove(VARS_KEY);
        }
    }
    visible
}
