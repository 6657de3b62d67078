//! Escapes values for unit files, so that none can end its line, and systemd expands no `%` or `$` in it.

use crate::resource::shared::ResourceAttributes;
use suil_base::core::Problem;

/// Returns a text of the attribute `key` as the value of a setting that takes no quotes.
///
/// # Errors
/// It would add a line to the unit, or join the next line to its own.
pub fn format_unit_value(from: &ResourceAttributes<'_>, key: &str, text: &str) -> Result<String, Problem> {
    let line = from.check_line(key, text)?;
    if line.trim_end().ends_with('\\') {
        let problem = from.attribute_problem(key, "ends with a backslash");
        return Err(problem.expected("expected none: systemd would join the next line to it"));
    }
    Ok(line.replace('%', "%%"))
}

/// Text of a command line in which systemd replaces nothing.
pub fn escape_command_text(text: &str) -> String {
    text.replace('%', "%%").replace('$', "$$")
}

/// One path of a list, in quotes. Unlike in a command line, `$` has no meaning there.
pub fn quote_path(path: &str) -> String {
    let escaped = path.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n").replace('\r', "\\r");
    format!("\"{}\"", escaped.replace('%', "%%"))
}

/// One word of a command line, in quotes.
pub fn quote_command_word(text: &str) -> String {
    quote_path(text).replace('$', "$$")
}

#[cfg(test)]
mod tests {
    use super::quote_command_word;

    #[test]
    fn a_quoted_text_stays_on_its_line() {
        assert_eq!(quote_command_word("a\rUser=0\n%u\\"), r#""a\rUser=0\n%%u\\""#);
    }
}
