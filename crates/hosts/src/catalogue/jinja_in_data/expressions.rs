//! Recognises `{{ … }}` in a text, and writes the text as suil expects it.

use lazy_regex::{Lazy, Regex, lazy_regex};
use std::ops::Range;
use suil_base::core::{Place, PlainValue};

static EXPRESSION: Lazy<Regex> = lazy_regex!(r"\{\{-?([^{}]{1,200}?)-?\}\}");

/// A text in quotes, a filter, a name of Go or Mustache, or else a name of Jinja with its attributes.
static TOKEN: Lazy<Regex> = lazy_regex!(r#""[^"]*"|'[^']*'|(?:\| *|[.$#/])[\w.]+|([A-Za-z_][\w.]*)"#);

/// An expression that begins with a name. `{{ .Name }}` and `{{ range … }}` belong to Go.
static JINJA: Lazy<Regex> = lazy_regex!(r"^[A-Za-z_][\w.]*(?:$|[(\[]| *[-|~+*]| if )");

/// The variables of Ansible that have a fact of suil with the same meaning.
const ANSIBLE_FACTS: [(&str, &str); 13] = [
    ("inventory_hostname", "node"),
    ("ansible_hostname", "hostname"),
    ("ansible_fqdn", "fqdn"),
    ("ansible_default_ipv4.address", "address"),
    ("ansible_default_ipv6.address", "address6"),
    ("ansible_os_family", "family"),
    ("ansible_distribution", "id"),
    ("ansible_distribution_release", "codename"),
    ("ansible_distribution_version", "version"),
    ("ansible_distribution_major_version", "release"),
    ("ansible_architecture", "architecture"),
    ("ansible_processor_vcpus", "cpus"),
    ("ansible_memtotal_mb", "memory"),
];

/// Returns the path by which `!VALUE` reads the value that Jinja knows by this name.
pub type PathFinder<'a> = dyn Fn(&str) -> Option<String> + 'a;

pub struct BraceExpression {
    /// With the braces.
    pub span: Range<usize>,
    /// The text between the braces, with `a.b` for `a['b']`.
    code: String,
    /// `${{ … }}` usually belongs to GitHub Actions.
    follows_dollar: bool,
}

pub fn list_expressions(text: &str) -> Vec<BraceExpression> {
    let found = EXPRESSION.captures_iter(text);
    let read = |found: regex::Captures<'_>| {
        let span = found.get(0)?.range();
        let code = found.get(1)?.as_str().trim().replace("['", ".").replace("']", "");
        Some(BraceExpression { follows_dollar: text.get(..span.start)?.ends_with('$'), span, code })
    };
    found.filter_map(read).collect()
}

impl BraceExpression {
    pub fn list_names(&self) -> impl Iterator<Item = &str> {
        let tokens = TOKEN.captures_iter(&self.code);
        let names = tokens.filter_map(|token| Some(token.get(1)?.as_str()));
        names.filter(|name| !(self.follows_dollar && name.contains('.')))
    }

    pub fn looks_like_jinja(&self) -> bool {
        !self.follows_dollar && JINJA.is_match(&self.code)
    }

    /// True if it has no filter, operator or call.
    pub fn is_only_a_name(&self) -> bool {
        self.list_names().next() == Some(&self.code)
    }
}

/// Finds `{vars.name}` or `{suil.name}`, which only a `!TEXT` replaces.
pub fn find_untagged_path(text: &str) -> Option<&str> {
    static PATH: Lazy<Regex> = lazy_regex!(r"(?:^|[^{$])\{((?:vars|suil)\.[\w.-]+)\}");
    Some(PATH.captures(text)?.get(1)?.as_str())
}

/// Finds `!VALUE vars.name` within a text, where YAML does not take it for a tag.
pub fn find_tag_in_text(text: &str) -> Option<&str> {
    let (_, rest) = text.split_once("!VALUE ")?;
    rest.split(|c: char| !c.is_alphanumeric() && !"._".contains(c)).next()
}

pub fn is_fact_name(name: &str) -> bool {
    ["suil.", "ansible_", "inventory_hostname"].iter().any(|start| name.starts_with(start))
}

/// The path of a fact, or else of a variable. `None` for a fact that only Ansible has.
pub fn guess_path(name: &str) -> Option<String> {
    if name.starts_with("suil.") || name.starts_with("vars.") {
        return Some(name.to_owned());
    }
    if !is_fact_name(name) {
        return Some(format!("vars.{name}"));
    }

    let name = name.replace("ansible_facts.", "ansible_");
    ANSIBLE_FACTS.iter().find(|(known, _)| *known == name).map(|(_, fact)| format!("suil.{fact}"))
}

/// Returns the help for a text at `place`. `lead` is the start of its line, such as `owner: `.
pub fn advise_line(lead: &str, text: &str, place: Place, find_path: &PathFinder<'_>) -> String {
    let mut replacements = Vec::new();
    for expression in list_expressions(text) {
        match expression.list_names().find_map(find_path) {
            Some(path) if expression.is_only_a_name() => replacements.push((expression.span.clone(), path)),
            Some(_) => {
                return "only a `template` has filters and other expressions: put the result into `vars`, and read it \
                        with `!TEXT \"… {vars.NAME} …\"`"
                    .to_owned();
            }
            None => {}
        }
    }

    let Some((first_span, first_path)) = replacements.first() else {
        return "suil has no such fact: `suil facts` prints the facts that `!VALUE suil.NAME` can read".to_owned();
    };
    if first_span.len() == text.len() {
        return format!("write `{lead}!VALUE {first_path}`");
    }

    let rewritten = rewrite_text(text, &replacements);
    if !can_quote(&rewritten, place) {
        let braces = text.get(first_span.clone()).unwrap_or_default();
        let has_other_braces = text.matches('{').count() > 2 * replacements.len();
        let others = if has_other_braces { "; double all braces that are to stay" } else { "" };
        let tag = spell_tag(place);
        return format!("begin with `{lead}{tag}`, and write `{{{first_path}}}` in place of `{braces}`{others}");
    }
    advise_tag(lead, &rewritten, place)
}

/// The same for a text that lacks only its tag.
pub fn advise_tag(lead: &str, text: &str, place: Place) -> String {
    if !can_quote(text, place) {
        return format!("begin with `{lead}{}`", spell_tag(place));
    }
    format!("write `{lead}!TEXT {}`", PlainValue::from(text).to_json_line())
}

/// `!TEXT`, with the `|` of a block that begins at `place`. Without that sign, YAML would join the lines.
fn spell_tag(place: Place) -> String {
    let text = place.file.text();
    let lines_above = text.lines().take(place.line.saturating_sub(1) as usize);
    let header = lines_above.filter(|line| !line.trim().is_empty()).last().unwrap_or_default();

    let last_word = header.split(" #").next().and_then(|code| code.split_whitespace().last());
    match last_word.filter(|word| word.len() <= 3 && word.starts_with(['|', '>'])) {
        Some(sign) => format!("!TEXT {sign}"),
        None => "!TEXT".to_owned(),
    }
}

/// False for a long text, and for one that may contain a password.
fn can_quote(text: &str, place: Place) -> bool {
    !text.trim_end().contains('\n') && text.len() <= 200 && !place.may_show_secret()
}

pub fn escape_braces(text: &str) -> String {
    text.replace('{', "{{").replace('}', "}}")
}

fn rewrite_text(text: &str, replacements: &[(Range<usize>, String)]) -> String {
    let escape = |literal: Option<&str>| escape_braces(literal.unwrap_or_default());

    let mut rewritten = String::new();
    let mut position = 0;
    for (span, path) in replacements {
        rewritten += &format!("{}{{{path}}}", escape(text.get(position..span.start)));
        position = span.end;
    }
    rewritten + &escape(text.get(position..))
}
