//! The line `edition: 3`, which workspaces and tests of modules may have. It has no effect.

use suil_base::core::Problem;
use suil_base::data::YamlValue;

pub const KEY: &str = "edition";
pub const VALUE: i64 = 3;

/// Refuses any other value, because its author expects a behaviour that suil does not have.
pub fn check_value(value: &YamlValue) -> Result<(), Problem> {
    let what = match value.scalar().map(|scalar| &*scalar.text) {
        Some(text) if text.parse() == Ok(VALUE) => return Ok(()),
        Some(text) => format!("`{KEY}: {}` is not supported", text.escape_debug()),
        None => format!("`{KEY}` is {}", value.type_name()),
    };

    Err(Problem::new(what)
        .at(value.place)
        .expected("expected no such line, because suil has only one behaviour")
        .help("follow the upgrade steps for 0.3.0 in suil's CHANGELOG.md, and then delete this line"))
}
