//! Finds declarations in Terraform code: variables, and backends.

use super::eval::HclEvaluator;
use super::hcl_source::HclSource;
use super::json_syntax::{self, bodies};
use super::{BackendCode, HclItems, parser};
use indexmap::IndexMap;
use suil_base::core::json_reader::{JsonNode, JsonNodeKind};
use suil_base::core::{FileId, JsonValue, Place, TextSpan};

/// The keywords of blocks that determine where the state is stored.
const KEYWORDS: [&str; 2] = ["backend", "cloud"];

/// Finds the variables that a code file (`*.tf`) declares.
pub fn find_declared_variables(file: FileId) -> HclItems<(String, Place)> {
    let source = HclSource::new(file);
    let (body, problems) = parser::parse(&source);
    let blocks = body.blocks.iter().filter(|block| source.slice(block.keyword) == "variable");
    let names = blocks.filter_map(|block| block.labels.first());
    HclItems { items: names.map(|(name, span)| (name.clone(), source.place(*span))).collect(), problems }
}

/// Finds the variables that a code file in JSON (`*.tf.json`) declares.
pub fn find_declared_variables_json(file: FileId) -> HclItems<(String, Place)> {
    let source = HclSource::new(file);
    search_json(&source, |root| {
        let variables = bodies(root).into_iter().filter_map(|body| body.get("variable"));
        let bodies = variables.flat_map(|(_, json)| bodies(json));
        bodies.flatten().map(|(name, (span, _))| (name.clone(), source.place(*span))).collect()
    })
}

/// The `backend` and `cloud` blocks in all `terraform` blocks of a code file (`*.tf`).
pub fn find_backends(file: FileId) -> HclItems<BackendCode> {
    let source = HclSource::new(file);
    let (body, problems) = parser::parse(&source);
    let outer = body.blocks.iter().filter(|block| source.slice(block.keyword) == "terraform");
    let blocks = outer.flat_map(|block| &block.body.blocks);
    let blocks = blocks.filter(|block| KEYWORDS.contains(&source.slice(block.keyword)));
    let items = blocks.map(|block| BackendCode {
        keyword: source.slice(block.keyword).to_owned(),
        label: block.labels.first().map(|(label, _)| label.clone()),
        text: source.slice(block.span).to_owned(),
        place: source.place(block.keyword),
    });
    HclItems { items: items.collect(), problems }
}

/// The same for a code file in JSON (`*.tf.json`). The text of each block is its settings as a JSON object.
pub fn find_backends_json(file: FileId) -> HclItems<BackendCode> {
    let source = HclSource::new(file);
    search_json(&source, |root| {
        let outer = bodies(root).into_iter().filter_map(|body| body.get("terraform"));
        let mut found = vec![];
        for (keyword, (span, json)) in outer.flat_map(|(_, json)| bodies(json)).flatten() {
            let mut add = |label: Option<&String>, span: &TextSpan, json: &JsonNode| {
                found.push(BackendCode {
                    keyword: keyword.clone(),
                    label: label.cloned(),
                    text: source.slice(json.span).to_owned(),
                    place: source.place(*span),
                });
            };
            match keyword.as_str() {
                "cloud" => add(None, span, json),
                "backend" => {
                    for (label, (span, json)) in bodies(json).into_iter().flatten() {
                        add(Some(label), span, json);
                    }
                }
                _ => {}
            }
        }
        found
    })
}

impl BackendCode {
    /// The literal settings of the block. The second value is true if there are no others.
    pub fn settings(&self) -> (IndexMap<String, JsonValue>, bool) {
        let source = HclSource::new(FileId::new(self.place.path(), self.text.as_str()));
        if self.text.starts_with(['{', '[']) {
            let root = json_syntax::parse(&source).ok();
            let bodies = root.as_ref().map(bodies).unwrap_or_default();
            let texts = bodies.into_iter().flatten().filter_map(|(name, (_, json))| match &json.kind {
                JsonNodeKind::Text(text) => Some((name.clone(), JsonValue::from(text.as_str()))),
                _ => None,
            });
            return (texts.collect(), true);
        }
        let (body, _) = parser::parse(&source);
        let mut settings = IndexMap::new();
        let mut evaluator = HclEvaluator::new(&source);
        let mut whole = true;
        for setting in body.blocks.iter().flat_map(|block| &block.body.attributes) {
            match evaluator.value(&setting.expression) {
                Some(value) => drop(settings.insert(source.slice(setting.name).to_owned(), value.into_value())),
                None => whole = false,
            }
        }
        (settings, whole)
    }
}

fn search_json<T>(source: &HclSource, find: impl FnOnce(&JsonNode) -> Vec<T>) -> HclItems<T> {
    match json_syntax::parse(source) {
        Ok(root) => HclItems { items: find(&root), problems: vec![] },
        Err(problem) => HclItems { items: vec![], problems: vec![*problem] },
    }
}
