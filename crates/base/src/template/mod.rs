//! Jinja templates of modules and of Terraform layers.
//!
//! Strict: an undefined name is an error, and nothing is escaped. Where minijinja and Jinja2 differ, this module follows
//! Jinja2 as far as possible.

mod ansible;
mod cycler;
pub mod filter;
mod function_names;
pub mod jinja_number;
mod jinja_tags;
pub mod layer_template;
mod missing_values;
mod module_files;
mod module_templates;
pub mod printf;
pub mod python_methods;
pub mod python_text;
mod render_context;
mod rewrite_functions;
mod rewritten_template;
mod source_map;
mod template_engine;
pub mod template_error;
mod template_header;
mod tojson_filter;
mod unknown_names;

pub use ansible::{
    OnlyTemplate, VariableEvaluation, VariableTemplate, apply_operator, find_ansible_fact, is_ansible_fact,
    is_ansible_filter,
};
pub use module_files::{LoadScope, ModuleFiles, ModuleFinder, check_relative_path, list_loaded_modules};
pub use module_templates::{ModuleTemplates, RenderRequest, RenderedText, TemplateDialect};
pub use source_map::TemplateSpan;

use crate::core::PlainValue;
use minijinja::syntax::SyntaxConfig;
use minijinja::value::{Value, ValueKind};
use minijinja::{AutoEscape, Environment, Output, State, UndefinedBehavior};

/// Steps of one rendering; a template that loops over a thousand items needs some ten thousand.
const STEPS: u64 = 10_000_000;

/// How white space around blocks is treated.
#[derive(Clone, Copy)]
pub struct TemplateWhitespace {
    pub trim_blocks: bool,
    pub lstrip_blocks: bool,
    pub keep_trailing_newline: bool,
}

impl TemplateWhitespace {
    fn to_syntax(self) -> SyntaxConfig {
        let syntax = SyntaxConfig::builder()
            .trim_blocks(self.trim_blocks)
            .lstrip_blocks(self.lstrip_blocks)
            .keep_trailing_newline(self.keep_trailing_newline)
            .build();
        syntax.unwrap_or_default()
    }
}

/// The engine with everything in which it follows Jinja2; it has no templates and no loader.
pub fn build_environment(space: TemplateWhitespace) -> Environment<'static> {
    let mut environment = Environment::new();
    environment.set_undefined_behavior(UndefinedBehavior::Strict);
    environment.set_auto_escape_callback(|_| AutoEscape::None);
    environment.set_fuel(Some(STEPS));
    // Needed for the names in errors. The values that it also collects are never shown.
    environment.set_debug(true);
    environment.set_syntax(space.to_syntax());
    environment.set_unknown_method_callback(python_methods::call_method);
    environment.set_formatter(print_value);
    filter::add_filters(&mut environment);
    environment
}

fn print_value(out: &mut Output, state: &mut State, value: &Value) -> Result<(), minijinja::Error> {
    // The engine's own error names the origin of an undefined value best.
    let plain = matches!(state.auto_escape(), AutoEscape::None);
    if plain && !value.is_undefined() && value.kind() != ValueKind::Invalid {
        return out.write_str(&python_text::to_str(value)?).map_err(minijinja::Error::from);
    }
    minijinja::escape_formatter(out, state, value)
}

fn to_template_value(plain: &PlainValue) -> Value {
    match plain {
        PlainValue::Null => Value::from(()),
        PlainValue::Bool(b) => Value::from(*b),
        PlainValue::Int(n) => Value::from(*n),
        PlainValue::Float(x) => Value::from(*x),
        PlainValue::Str(text) => Value::from(text.as_str()),
        PlainValue::List(list) => Value::from(list.iter().map(to_template_value).collect::<Vec<Value>>()),
        PlainValue::Map(map) => {
            Value::from_pairs(map.iter().map(|(key, item)| (key.as_str(), to_template_value(item))))
        }
    }
}
