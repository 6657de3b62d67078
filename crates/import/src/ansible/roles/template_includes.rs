//! Finds the templates that a template loads with `include`, `import`, `from` or `extends`, and the folders in which Ansible
//! searches for them.

use super::Converted;
use lazy_regex::{Lazy, Regex, lazy_regex};
use std::path::{Path, PathBuf};

/// A comment, a raw block, or else a tag of Jinja.
static TAG: Lazy<Regex> = lazy_regex!(r"(?s)\{#.*?#\}|\{%[-+]?\s*raw\s*[-+]?%\}.*?endraw|(\{\{.*?\}\}|\{%.*?%\})");

static LOADING_TAG: Lazy<Regex> = lazy_regex!(r"^\{%[-+]?\s*(?:include|import|extends|from)\b");

/// A tag that loads a template by a constant name, or includes one from a list of constant names.
static CONSTANT_LOADING_TAG: Lazy<Regex> = lazy_regex!(
    r#"(?x) ^\{%[-+]? \s*
    (?: (?:include|import|extends|from) \s* (?:'[^'\\]*'|"[^"\\]*")
      | include \s* \[ \s* (?:'[^'\\]*'|"[^"\\]*") (?: \s*,\s* (?:'[^'\\]*'|"[^"\\]*") )* \s* ,? \s* \] )
    \s* (?: [-+]?%\} | (?:as|ignore|import|with|without)\b )"#
);

static STRING: Lazy<Regex> = lazy_regex!(r#"'([^']*)'|"([^"]*)""#);

/// A template that sets its own delimiters, and has what may be a tag that loads another.
static LOADING_WITH_OWN_SYNTAX: Lazy<Regex> = lazy_regex!(
    r"(?s)\A#jinja2:[^\n]*(?:block_start_string|line_statement_prefix).*[^\w\s][ \t]*(?:include|import|extends|from)\b"
);

/// The statements and expressions of a template, with their delimiters.
pub fn list_tags(template: &str) -> Vec<&str> {
    TAG.captures_iter(template).filter_map(|tag| Some(tag.get(1)?.as_str())).collect()
}

/// Returns the names in each tag that loads a template. Of several names, Jinja loads the first that exists.
///
/// # Errors
/// A name is not constant. The reason follows the words "the template".
pub fn list_includes(template: &str) -> Converted<Vec<Vec<&str>>> {
    if LOADING_WITH_OWN_SYNTAX.is_match(template) {
        return Err("has its own delimiters, and may include other templates: copy them into `templates/`".to_owned());
    }

    let mut includes = Vec::new();
    for tag in list_tags(template).into_iter().filter(|tag| LOADING_TAG.is_match(tag)) {
        if !CONSTANT_LOADING_TAG.is_match(tag) {
            return Err(
                "computes the name of a template that it includes: check that `templates/` has all that it may mean"
                    .to_owned(),
            );
        }
        let names = STRING.captures_iter(tag).filter_map(|found| Some(found.get(1).or(found.get(2))?.as_str()));
        includes.push(names.collect());
    }
    Ok(includes)
}

/// Searches `templates/` of each folder, and then the folder itself.
pub fn find_template(folders: &[&Path], name: &str) -> Option<PathBuf> {
    let mut paths = folders.iter().flat_map(|folder| [folder.join("templates").join(name), folder.join(name)]);
    paths.find(|path| path.is_file())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_constant_names_are_listed() {
        for (template, names) in [
            ("{% include 'a' %}{%- extends \"b\" -%}", Some("a b")),
            ("{%+ include'a' ignore missing without context %}", Some("a")),
            ("{% include ['a', \"b\",] %}", Some("a|b")),
            ("{% import 'a' as m %}{% from 'b' import m with context %}", Some("a b")),
            ("{# {% include x %} #}{% raw %}{% include x %}{% endraw %} include x;", Some("")),
            ("{% include 'a' ~ x %}", None),
            ("{% include 'a' if x else 'b' %}", None),
            ("{% include 'a' 'b' %}", None),
            ("{% include(x) %}", None),
            ("{% include [x, 'a'] %}", None),
            ("{% include ['a'] + x %}", None),
            ("{% import x as m %}", None),
            ("{% from 'a' | upper import m %}", None),
            ("{% extends\nx %}", None),
            ("#jinja2: block_start_string:'[%', block_end_string:'%]'\n[% include 'a' %]", None),
        ] {
            let found = list_includes(template).ok().map(|all| Vec::from_iter(all.iter().map(|one| one.join("|"))));
            assert_eq!(found.map(|all| all.join(" ")).as_deref(), names, "{template}");
        }
    }
}
