//! The code of the module that has the variables.

use super::value_shape::join_schema_types;
use super::workspace_layers::MODULE;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use suil_base::core::PlainValue;

/// Words that Starlark does not accept as the name of an argument.
const RESERVED: [&str; 34] = [
    "and", "as", "assert", "async", "await", "break", "class", "continue", "def", "del", "elif", "else", "except",
    "finally", "for", "from", "global", "if", "import", "in", "is", "lambda", "load", "nonlocal", "not", "or", "pass",
    "raise", "return", "try", "while", "with", "yield", "None",
];

const MAIN: &str = "# This module only holds values. To use one in a module of yours, write `!VALUE vars.NAME` in its data, or put\n\
                    # resources here: `config.NAME` is the value on the node, and None if it has none.\n\
                    def resources(config):\n    return []\n";

/// The uses of a variable, for its field in the schema.
#[derive(Default)]
pub struct VariableField {
    pub types: BTreeSet<&'static str>,
    pub files: BTreeSet<Rc<str>>,
    /// The number of layers that set it.
    pub layers: usize,
    /// The places of its values that were not taken over completely.
    pub lost: BTreeSet<String>,
    /// The places of its expressions that were replaced by their results.
    pub fixed: BTreeSet<String>,
}

pub fn is_identifier(name: &str) -> bool {
    name.starts_with(|c: char| c.is_ascii_alphabetic() || c == '_')
        && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
        && !RESERVED.contains(&name)
}

/// The paths and texts of the module's files.
pub fn write_module(fields: &BTreeMap<String, VariableField>) -> [(String, String); 2] {
    [("config", write_schema(fields)), ("main", MAIN.to_owned())]
        .map(|(name, text)| (format!("modules/{MODULE}/code/{name}.star"), text))
}

/// One field for each variable. A field without files is only there to override the default of a role later.
fn write_schema(fields: &BTreeMap<String, VariableField>) -> String {
    let mut text = format!(
        "# The variables of the inventory. Other data reads them as `!VALUE {MODULE}.NAME`.\n\nConfig = schema(\n"
    );
    let mut words = String::new();
    for (name, field) in fields {
        let kind = join_schema_types(&field.types);
        let files: Vec<&str> = field.files.iter().map(|file| &**file).take(3).collect();
        let doc = PlainValue::from(format!("from {}", files.join(", "))).to_json_line();
        let open = kind.strip_suffix(')').unwrap_or(kind);
        let comma = if open.ends_with('(') { "" } else { ", " };
        let call = if files.is_empty() {
            "t.any(secrets = True, optional = True)".to_owned()
        } else {
            format!("{open}{comma}optional = True, doc = {doc})")
        };
        match is_identifier(name) {
            true => text.push_str(&format!("    {name} = {call},\n")),
            false => words.push_str(&format!("        {}: {call},\n", PlainValue::from(name).to_json_line())),
        }
    }
    if !words.is_empty() {
        text.push_str(&format!("    **{{\n{words}    }}\n"));
    }
    text + ")\n"
}
