//! Finds references in Terraform code: backends, modules, and states that it reads. Only literal values are read;
//! others are [`HclLiteral::Computed`].

use super::file_references::{self, FileReferences};
use super::hcl_source::HclSource;
use super::json_references::{json_to_literal, read_json_references, read_json_settings};
use super::state_references::{self, HclTextPart, RemoteStateRef, VariableValues, read_state_block};
use super::state_uses::find_state_uses;
use super::syntax_tree::{HclBlock, HclBody, HclExpression, HclExpressionKind, HclTemplatePart};
use super::{json_syntax, parser};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use suil_base::core::{FileId, Problems, TextSpan};

/// A literal value, or a mark for a computed one.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum HclLiteral {
    Text(String),
    /// For settings of backends and of states that are read, and for arguments of modules.
    Template(Vec<HclTextPart>),
    Computed,
}

/// Settings by name; those in a map by `map.name`.
pub type BackendSettings = BTreeMap<String, HclLiteral>;

/// A line and a column, from 1.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Serialize, Deserialize)]
pub struct CodePosition {
    pub line: u32,
    pub column: u32,
}

/// A `backend` or `cloud` block; the latter has the kind `cloud`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct BackendBlock {
    pub kind: String,
    pub settings: BackendSettings,
    pub at: CodePosition,
}

/// A `module` block.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct ModuleCall {
    pub name: String,
    /// `None` if the block has none.
    pub source: Option<HclLiteral>,
    pub version: Option<HclLiteral>,
    /// The other arguments, which are the values of the module's variables.
    pub arguments: VariableValues,
    pub at: CodePosition,
}

/// The references in one code file.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct HclReferences {
    pub backends: Vec<BackendBlock>,
    pub modules: Vec<ModuleCall>,
    pub states: Vec<RemoteStateRef>,
    /// The addresses of the blocks that read states and that the code refers to.
    pub used_states: BTreeSet<String>,
    /// The variables that are declared without a default.
    pub required: BTreeSet<String>,
    /// The literal defaults of variables.
    pub defaults: VariableValues,
    /// The local values with literal values, by `local/<name>`.
    pub locals: VariableValues,
    /// The settings of the provider `tfe`, by `tfe` and `tfe.<alias>`.
    pub tfe_providers: BTreeMap<String, BackendSettings>,
    pub files: FileReferences,
    /// Parts that could not be parsed; the rest is valid.
    pub problems: Problems,
}

/// Reads a code file; `path` is for messages. A file without problems is not added to the table of files.
pub fn read_references(path: &Path, text: Arc<str>) -> HclReferences {
    let source = HclSource::unnamed(text);
    match path.extension().is_some_and(|e| e == "json") {
        true => set_problem_file(&source, path, read_json_references(&source)),
        false => {
            let (body, problems) = parser::parse(&source);
            let files = file_references::find_file_references(&source, &body);
            set_problem_file(&source, path, HclReferences { problems, files, ..read_body_references(&source, &body) })
        }
    }
}

/// The literal settings in a backend settings file (`*.tfbackend`), which may be JSON.
///
/// # Errors
/// It is not a valid settings file.
pub fn read_backend_settings(path: &Path, text: Arc<str>) -> Result<BackendSettings, Problems> {
    let source = HclSource::unnamed(text);
    let (settings, problems) = match path.extension().is_some_and(|e| e == "json") {
        true => match json_syntax::parse(&source) {
            Ok(root) => (read_json_settings(&root, json_to_literal).unwrap_or_default(), Problems::new()),
            Err(problem) => (BackendSettings::new(), vec![*problem]),
        },
        false => {
            let (body, problems) = parser::parse(&source);
            (read_body_settings(&source, &body, to_literal), problems)
        }
    };
    let found = set_problem_file(&source, path, HclReferences { problems, ..HclReferences::default() });
    if found.problems.is_empty() { Ok(settings) } else { Err(found.problems) }
}

/// Adds the file to the table of files if there is a problem to show.
fn set_problem_file(source: &HclSource, path: &Path, mut links: HclReferences) -> HclReferences {
    if !links.problems.is_empty() {
        let file = FileId::new(path, Arc::clone(&source.text));
        let own = |place: &mut suil_base::core::Place| place.file = file;
        for problem in &mut links.problems {
            problem.place.iter_mut().for_each(own);
            problem.notes.iter_mut().filter_map(|note| note.place.as_mut()).for_each(own);
        }
    }
    links
}

pub(super) fn to_position(source: &HclSource, span: TextSpan) -> CodePosition {
    let place = source.place(span);
    CodePosition { line: place.line, column: place.column }
}

fn read_body_references(source: &HclSource, body: &HclBody) -> HclReferences {
    let mut links = HclReferences { used_states: find_state_uses(source), ..HclReferences::default() };
    for block in &body.blocks {
        let at = to_position(source, block.keyword);
        let labels: Vec<&str> = block.labels.iter().map(|(label, _)| label.as_str()).collect();
        match (source.slice(block.keyword), labels.as_slice()) {
            ("terraform", []) => {
                links.backends.extend(block.body.blocks.iter().filter_map(|own| read_backend_block(source, own)))
            }
            ("module", [name]) => {
                let get = |name: &str| find_attribute(source, &block.body, name).and_then(|e| to_literal(source, e));
                let name = (*name).to_owned();
                let (written, version) = (get("source"), get("version"));
                let arguments = state_references::read_arguments(source, &block.body);
                links.modules.push(ModuleCall { name, source: written, version, arguments, at });
            }
            ("data" | "ephemeral", [kind, name]) => links.states.extend(read_state_block(source, kind, name, block)),
            ("variable", [name]) => {
                let default = find_attribute(source, &block.body, "default");
                links.required.extend(default.is_none().then(|| (*name).to_owned()));
                links
                    .defaults
                    .extend(default.into_iter().flat_map(|e| state_references::read_default(source, name, e)));
                if let Some(written) = find_attribute(source, &block.body, "type") {
                    state_references::add_optional_defaults(source, name, written, &mut links.defaults);
                }
            }
            ("locals", []) => {
                for own in &block.body.attributes {
                    let name = format!("local/{}", source.slice(own.name));
                    links.locals.extend(state_references::read_default(source, &name, &own.expression));
                }
            }
            ("provider", ["tfe"]) => {
                let (name, settings) =
                    state_references::name_provider(read_body_settings(source, &block.body, to_literal));
                links.tfe_providers.insert(name, settings);
            }
            _ => {}
        }
    }
    links
}

fn read_backend_block(source: &HclSource, block: &HclBlock) -> Option<BackendBlock> {
    let kind = match (source.slice(block.keyword), block.labels.as_slice()) {
        ("backend", [(label, _)]) => label.clone(),
        ("cloud", []) => "cloud".to_owned(),
        _ => return None,
    };
    Some(BackendBlock {
        kind,
        settings: read_body_settings(source, &block.body, state_references::to_template),
        at: to_position(source, block.keyword),
    })
}

pub(super) fn find_attribute<'a>(source: &HclSource, body: &'a HclBody, name: &str) -> Option<&'a HclExpression> {
    body.attributes.iter().find(|own| source.slice(own.name) == name).map(|own| &own.expression)
}

fn read_body_settings(source: &HclSource, body: &HclBody, read: HclValueReader) -> BackendSettings {
    let mut settings = BackendSettings::new();
    for own in &body.attributes {
        add_setting(source, source.slice(own.name), &own.expression, read, &mut settings);
    }
    for block in &body.blocks {
        let name = source.slice(block.keyword);
        let inner = read_body_settings(source, &block.body, read);
        settings.extend(inner.into_iter().map(|(key, value)| (format!("{name}.{key}"), value)));
    }
    settings
}

/// Reads a value in one of two ways: only literal ones, or with the parts of a template.
pub(super) type HclValueReader = fn(&HclSource, &HclExpression) -> Option<HclLiteral>;

pub(super) fn read_map_settings(
    source: &HclSource,
    expression: &HclExpression,
    read: HclValueReader,
) -> Option<BackendSettings> {
    match &expression.node {
        HclExpressionKind::Parentheses(inner) => read_map_settings(source, inner, read),
        HclExpressionKind::Map(pairs) => {
            let mut settings = BackendSettings::new();
            for (key, value) in pairs {
                let name = match &key.node {
                    HclExpressionKind::Name => source.slice(key.span),
                    HclExpressionKind::Text(text) => text.as_str(),
                    _ => continue,
                };
                add_setting(source, name, value, read, &mut settings);
            }
            Some(settings)
        }
        _ => None,
    }
}

fn add_setting(
    source: &HclSource,
    name: &str,
    value: &HclExpression,
    read: HclValueReader,
    settings: &mut BackendSettings,
) {
    if let Some(inner) = read_map_settings(source, value, read) {
        settings.extend(inner.into_iter().map(|(key, value)| (format!("{name}.{key}"), value)));
    } else if let HclExpressionKind::List(items) = &value.node {
        settings.insert(name.to_owned(), join_list(items.iter().map(|item| read(source, item))));
    } else if let Some(value) = read(source, value) {
        settings.insert(name.to_owned(), value);
    }
}

/// A list of texts as one text, joined by commas.
pub(super) fn join_list(items: impl Iterator<Item = Option<HclLiteral>>) -> HclLiteral {
    let texts = items.map(|item| match item {
        Some(HclLiteral::Text(text)) => Some(text),
        _ => None,
    });
    texts.collect::<Option<Vec<String>>>().map_or(HclLiteral::Computed, |texts| HclLiteral::Text(texts.join(",")))
}

/// The value of an expression; `None` if it is `null`.
pub(super) fn to_literal(source: &HclSource, expression: &HclExpression) -> Option<HclLiteral> {
    Some(match &expression.node {
        HclExpressionKind::Null => return None,
        HclExpressionKind::Bool(b) => HclLiteral::Text(b.to_string()),
        HclExpressionKind::Number => HclLiteral::Text(source.slice(expression.span).to_owned()),
        HclExpressionKind::Text(text) => HclLiteral::Text(text.clone()),
        HclExpressionKind::Template(parts) => {
            let text = parts.iter().map(|part| match part {
                HclTemplatePart::Text(text) => Some(text.as_str()),
                _ => None,
            });
            text.collect::<Option<String>>().map_or(HclLiteral::Computed, HclLiteral::Text)
        }
        HclExpressionKind::Parentheses(inner) => return to_literal(source, inner),
        _ => HclLiteral::Computed,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const CODE: &str = r#"
terraform {
  required_version = ">= 1"
  backend "s3" {
    bucket = "b"
    key    = "${var.x}/k"
    use_lockfile = true
    endpoints = { s3 = "http://e" }
  }
}
module "net" {
  source  = "./net"
  version = var.v
}
data "terraform_remote_state" "a" {
  backend = "remote"
  config = {
    organization = "o"
    workspaces = { name = "w" }
    "quoted" = 1
  }
}
data "other" "a" {}
"#;

    fn read(path: &str, text: &str) -> HclReferences {
        read_references(Path::new(path), Arc::from(text))
    }

    fn text(words: &str) -> HclLiteral {
        HclLiteral::Text(words.to_owned())
    }

    #[test]
    fn what_stands_in_the_code_is_literal_and_the_rest_computed() {
        let links = read("main.tf", CODE);
        assert!(links.problems.is_empty());
        let backend = &links.backends[0];
        assert_eq!((backend.kind.as_str(), backend.at), ("s3", CodePosition { line: 4, column: 3 }));
        let key = vec![HclTextPart::Variable("x".to_owned()), HclTextPart::Text("/k".to_owned())];
        assert_eq!(backend.settings["key"], HclLiteral::Template(key));
        assert_eq!(backend.settings["endpoints.s3"], text("http://e"));
        assert_eq!(backend.settings["use_lockfile"], text("true"));
        assert_eq!(links.modules[0].source, Some(text("./net")));
        assert_eq!(links.modules[0].version, Some(HclLiteral::Computed));
        let config = links.states[0].config.clone().expect("a map");
        assert_eq!(config["workspaces.name"], text("w"));
        assert_eq!(config["quoted"], text("1"));
        assert_eq!(links.states.len(), 1);
    }

    #[test]
    fn json_says_the_same() {
        let json = r#"{"terraform": [{"backend": {"s3": {"bucket": "b", "key": "${x}"}}, "cloud": {"workspaces": [{"name": "w"}]}}],
            "module": {"net": {"source": "./net"}},
            "data": {"terraform_remote_state": {"a": {"backend": "s3", "config": {"bucket": "b"}}}}}"#;
        let links = read("main.tf.json", json);
        assert_eq!(links.backends[0].settings["key"], HclLiteral::Computed);
        assert_eq!(links.backends[1].settings["workspaces.name"], text("w"));
        assert_eq!(links.modules[0].source, Some(text("./net")));
        assert_eq!(links.states[0].config.clone().expect("a map")["bucket"], text("b"));
    }

    #[test]
    fn code_that_is_broken_says_where_and_the_rest_counts() {
        let links = read("x/main.tf", "module \"a\" {\n  source = \"./a\"\n}\nresource = = 1\n");
        assert_eq!(links.modules.len(), 1);
        assert_eq!(links.problems[0].place.map(|p| p.to_string()).as_deref(), Some("x/main.tf:4:12"));
    }
}
