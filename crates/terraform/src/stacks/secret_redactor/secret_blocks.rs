//! Redacts long texts, lists and maps in a plan's text whose key is the name of a secret.

use crate::driver::secret_names::COVER;
use lazy_regex::{Captures, Lazy, Regex, lazy_regex};
use std::sync::LazyLock;
use suil_base::core::secret_names::compile_with_secret_names;

static OPENED: LazyLock<Regex> = LazyLock::new(|| {
    compile_with_secret_names(r#"(?i){names}s?"?[ \t]*(?:=|:)[ \t]*(?:<<[-~]?([A-Za-z_]+)|([\[{]))$"#)
});

/// A quoted text, with the characters that would make it a name.
static QUOTED: Lazy<Regex> = lazy_regex!(r#"("(?:[^"\\\n]|\\.)*")([ \t]*[=:])?"#);

enum SecretBlock {
    /// Ends at a line with this marker.
    Text(String),
    /// Ends at this bracket, with no more indentation than the name of the list or map.
    List(char, usize),
}

/// Redacts such blocks.
pub fn redact_blocks(text: String) -> String {
    if !text.lines().any(|line| OPENED.is_match(line.trim_end())) {
        return text;
    }

    let mut out = String::with_capacity(text.len());
    let mut within: Option<SecretBlock> = None;
    for line in text.split_inclusive('\n') {
        let plain = line.trim();
        let indent = line.len() - line.trim_start().len();
        let ends = match &within {
            None => false,
            Some(SecretBlock::Text(end)) => plain.split_whitespace().next() == Some(end),
            // The sign of a change needs two columns before the name.
            Some(SecretBlock::List(end, from)) => plain.starts_with(*end) && indent <= from + 2,
        };
        let left = matches!(within, Some(SecretBlock::List(_, from)) if !plain.is_empty() && indent < from);
        if ends || left {
            within = None;
        }
        match &within {
            Some(SecretBlock::Text(_)) if !plain.is_empty() => out.push_str(&line.replacen(plain, COVER, 1)),
            Some(SecretBlock::List(..)) => out.push_str(&redact_quoted(line)),
            _ => out.push_str(line),
        }
        if let Some(found) = OPENED.captures(line.trim_end()).filter(|_| within.is_none()) {
            within = found.get(1).map(|end| SecretBlock::Text(end.as_str().to_owned()));
            let end = if found.get(2).is_some_and(|open| open.as_str() == "[") { ']' } else { '}' };
            within = within.or(Some(SecretBlock::List(end, indent)));
        }
    }
    out
}

/// Masks quoted texts, except names.
fn redact_quoted(line: &str) -> String {
    let cover = |found: &Captures<'_>| match found.get(2) {
        Some(_) => found.get(0).map_or_else(String::new, |all| all.as_str().to_owned()),
        None => COVER.to_owned(),
    };
    QUOTED.replace_all(line, cover).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_stands_over_lines_under_the_name_of_a_secret_is_covered() {
        let text = r#"
      + db_password   = <<-EOT
            one
              - two

        EOT # forces replacement
      + user          = "bob"
      ~ tokens        = {
          + "a b" = "x"
          ~ c     = "y" -> "z"
          + deep  = {
              + d = "w"
            }
        }
      + passwords     = [
          + "v",
        ]
      + plain         = [
          + "u",
        ]
"#;
        let want = r#"
      + db_password   = <<-EOT
            ***
              ***

        EOT # forces replacement
      + user          = "bob"
      ~ tokens        = {
          + "a b" = ***
          ~ c     = *** -> ***
          + deep  = {
              + d = ***
            }
        }
      + passwords     = [
          + ***,
        ]
      + plain         = [
          + "u",
        ]
"#;
        assert_eq!(redact_blocks(text.to_owned()), want);
        let cut = "secret = <<EOT\nleft open";
        assert_eq!(redact_blocks(cut.to_owned()), "secret = <<EOT\n***");
        let left = "      tokens = [\n          \"x\",\n  # other\n  + a = \"b\"\n";
        assert_eq!(redact_blocks(left.to_owned()), left.replace("\"x\"", "***"));
    }
}
