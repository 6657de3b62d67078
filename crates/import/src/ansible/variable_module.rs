//! The module that has the variables.

use super::workspace_layers::MODULE;
use std::collections::BTreeSet;

/// Words that Starlark does not accept as the name of an argument.
const RESERVED: [&str; 34] = [
    "and", "as", "assert", "async", "await", "break", "class", "continue", "def", "del", "elif", "else", "except",
    "finally", "for", "from", "global", "if", "import", "in", "is", "lambda", "load", "nonlocal", "not", "or", "pass",
    "raise", "return", "try", "while", "with", "yield", "None",
];

const README: &str = "# vars\n\nThe variables of the inventory. With this module, all templates in Ansible's dialect can read them.\n\
                      In YAML, write `!VALUE vars.NAME`. A new variable needs no entry here.\n";

/// The uses of a variable, for its field in the schema of a draft.
#[derive(Default)]
pub struct VariableField {
    pub types: BTreeSet<&'static str>,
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

/// The path and the text of the module's only file. Without a schema, it accepts any variable.
pub fn write_module() -> (String, String) {
    (format!("modules/{MODULE}/README.md"), README.to_owned())
}
