//! Blocks that read the state of another stack. Their settings may depend on the variables of their module.

use super::hcl_source::HclSource;
use super::references::{BackendSettings, CodePosition, HclLiteral, find_attribute, to_literal, to_position};
use super::state_settings::{read_config, read_items};
use super::syntax_tree::{HclBlock, HclBody, HclExpression, HclExpressionKind, HclTemplatePart, TraversalStep};
use super::value_calls::{HclCall, read_call};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::{CollectMap, OrderBy};

/// A block `data "terraform_remote_state"` or `data "tfe_outputs"`.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RemoteStateRef {
    pub name: String,
    pub backend: Option<HclLiteral>,
    pub workspace: Option<HclLiteral>,
    /// `None` if it is missing or not a map.
    pub config: Option<BackendSettings>,
    /// The names of maps with further settings. Settings in `config` override those in the maps, and later maps
    /// override earlier ones.
    pub config_maps: Vec<String>,
    /// The items of `for_each`, by key. A single item without a key is the map that contains the items.
    pub for_each: VariableValues,
    /// The provider configuration of a `tfe_outputs` block, `tfe` or `tfe.<alias>`; `None` for
    /// `terraform_remote_state`.
    pub provider: Option<String>,
    pub at: CodePosition,
}

/// A part of a text that is known only when its module is used, or when a workspace is selected.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum HclTextPart {
    Text(String),
    /// `terraform.workspace`
    Workspace,
    /// `var.<name>`; an attribute of it is `<name>.<attribute>`. `local.<name>` is `local/<name>`, `each.key` is
    /// `each/key`.
    Variable(String),
    Call(Box<HclCall>),
    /// A variable of the root module that has no value. Messages name it.
    Unset(String),
}

impl HclTextPart {
    /// The length of the part, for the limit of texts.
    fn measure(&self) -> usize {
        match self {
            HclTextPart::Text(text) | HclTextPart::Variable(text) | HclTextPart::Unset(text) => text.len(),
            HclTextPart::Workspace => 1,
            HclTextPart::Call(call) => call.measure(),
        }
    }
}

/// The values of variables by name, with the attributes of objects as `<name>.<attribute>`; `None` is `null`. An empty
/// object has only the entry `<name>.`. That entry is computed if the object has further keys that are unknown.
pub type VariableValues = BTreeMap<String, Option<HclLiteral>>;

/// The name of `path.module` among the values of variables. No variable can have this name.
pub const MODULE_FOLDER: &str = "path.module/";

/// Longer texts count as computed, since variables that contain each other could grow without end.
const LONGEST_TEXT: usize = 4096;

impl HclLiteral {
    /// The value with the variables of its module inserted; `None` if it is `null`.
    pub fn fill_variables(&self, values: &VariableValues) -> Option<HclLiteral> {
        let fill = |part: &HclTextPart| match part {
            HclTextPart::Variable(name) => find_value(values, name),
            HclTextPart::Call(call) => call.compute(values),
            part => Some(join_parts(vec![part.clone()])),
        };
        match self {
            HclLiteral::Template(parts) => match parts.as_slice() {
                [only] => fill(only),
                parts => Some(join_literals(parts.iter().map(fill))),
            },
            other => Some(other.clone()),
        }
    }

    fn parts(&self) -> &[HclTextPart] {
        match self {
            HclLiteral::Template(parts) => parts,
            _ => &[],
        }
    }

    /// The name of the value, if this is only a reference to it.
    pub fn as_variable(&self) -> Option<&str> {
        match self.parts() {
            [HclTextPart::Variable(name)] => Some(name),
            _ => None,
        }
    }

    /// The first variable in the value that has no value itself.
    pub fn find_unset_variable(&self) -> Option<&str> {
        self.parts().iter().find_map(|part| match part {
            HclTextPart::Unset(name) => Some(name.as_str()),
            _ => None,
        })
    }

    /// An unknown value that is derived from this one. It keeps the name of a variable without a value.
    #[must_use]
    pub fn to_unknown(&self) -> HclLiteral {
        let unset = |name: &str| HclLiteral::Template(vec![HclTextPart::Unset(name.to_owned())]);
        self.find_unset_variable().map_or(HclLiteral::Computed, unset)
    }

    /// True if variables, local values or items of `for_each` are still to be inserted.
    pub(super) fn uses_values(&self) -> bool {
        self.parts().iter().any(|part| match part {
            HclTextPart::Variable(name) => name != MODULE_FOLDER,
            part => matches!(part, HclTextPart::Call(_)),
        })
    }

    /// The length of the value, for the limit of texts.
    pub(super) fn measure(&self) -> usize {
        match self {
            HclLiteral::Text(text) => 1 + text.len(),
            other => 1 + other.parts().iter().map(HclTextPart::measure).sum::<usize>(),
        }
    }

    /// The value in a workspace. A variable without a value makes it computed.
    pub fn fill_workspace(&self, workspace: &str) -> HclLiteral {
        match self {
            HclLiteral::Template(parts) => {
                let filled = parts.iter().map(|part| match part {
                    HclTextPart::Text(text) => Some(text.as_str()),
                    HclTextPart::Workspace => Some(workspace),
                    HclTextPart::Variable(_) | HclTextPart::Call(_) | HclTextPart::Unset(_) => None,
                });
                filled.collect::<Option<String>>().map_or(HclLiteral::Computed, HclLiteral::Text)
            }
            other => other.clone(),
        }
    }

    /// True if the value depends on `terraform.workspace`.
    pub fn uses_workspace(&self) -> bool {
        matches!(self, HclLiteral::Template(parts) if parts.contains(&HclTextPart::Workspace))
    }
}

impl RemoteStateRef {
    /// The same block with `fill` applied to each setting. A setting that becomes `null` is left out.
    #[must_use]
    pub fn map_settings(&self, fill: impl Fn(&HclLiteral) -> Option<HclLiteral>) -> RemoteStateRef {
        let settings = |config: &BackendSettings| {
            config.iter().filter_map(|(name, value)| Some((name.clone(), fill(value)?))).collect_map()
        };
        RemoteStateRef {
            name: self.name.clone(),
            backend: self.backend.as_ref().and_then(&fill),
            workspace: self.workspace.as_ref().and_then(&fill),
            config: self.config.as_ref().map(settings),
            config_maps: self.config_maps.clone(),
            for_each: self.for_each.clone(),
            provider: self.provider.clone(),
            at: self.at,
        }
    }

    /// True if a variable, a local value or an item of `for_each` determines the state.
    pub fn uses_values(&self) -> bool {
        let config = self.config.iter().flat_map(BackendSettings::values);
        !self.config_maps.is_empty()
            || self.backend.iter().chain(&self.workspace).chain(config).any(HclLiteral::uses_values)
    }

    /// True if `terraform.workspace` determines the state.
    pub fn uses_workspace(&self) -> bool {
        let config = self.config.iter().flat_map(BackendSettings::values);
        self.backend.iter().chain(&self.workspace).chain(config).any(HclLiteral::uses_workspace)
    }
}

/// The value of `var.<name>`. An object and a variable without a known value are computed.
pub fn find_value(values: &VariableValues, name: &str) -> Option<HclLiteral> {
    if let Some(value) = values.get(name) {
        return value.clone();
    }
    if is_absent(values, name) {
        return None;
    }
    let outer = name.rmatch_indices('.').find_map(|(at, _)| values.get(name.get(..at)?)?.as_ref());
    Some(outer.map_or(HclLiteral::Computed, HclLiteral::to_unknown))
}

/// True if the value `name` is an object with known attributes, or an empty one.
pub(super) fn has_attributes(values: &VariableValues, name: &str) -> bool {
    let start = format!("{name}.");
    values.range(start.clone()..).next().is_some_and(|(other, _)| other.starts_with(&start))
}

/// True for an attribute that its object certainly does not have.
pub(super) fn is_absent(values: &VariableValues, name: &str) -> bool {
    let Some((object, _)) = name.rsplit_once('.') else { return false };
    let has_unknown_keys = values.get(&format!("{object}.")).is_some_and(Option::is_some);
    has_attributes(values, object) && !has_unknown_keys && !values.contains_key(name) && !has_attributes(values, name)
}

/// Joins several values to one text; `null` is not allowed in a text.
pub(super) fn join_literals(values: impl Iterator<Item = Option<HclLiteral>>) -> HclLiteral {
    let mut parts = Vec::new();
    for value in values {
        match value {
            Some(HclLiteral::Text(text)) => parts.push(HclTextPart::Text(text)),
            Some(HclLiteral::Template(more)) => parts.extend(more),
            Some(HclLiteral::Computed) | None => return HclLiteral::Computed,
        }
    }
    join_parts(parts)
}

pub(super) fn join_parts(parts: Vec<HclTextPart>) -> HclLiteral {
    let mut joined: Vec<HclTextPart> = Vec::new();
    let mut length = 0;
    for part in parts {
        length += part.measure();
        match (joined.last_mut(), part) {
            (Some(HclTextPart::Text(before)), HclTextPart::Text(text)) => before.push_str(&text),
            (_, part) => joined.push(part),
        }
    }
    match joined.as_slice() {
        _ if length > LONGEST_TEXT => HclLiteral::Computed,
        [] => HclLiteral::Text(String::new()),
        [HclTextPart::Text(text)] => HclLiteral::Text(text.clone()),
        _ => HclLiteral::Template(joined),
    }
}

/// The value of an expression, with `terraform.workspace` and variables as parts; `None` if it is `null`.
pub(super) fn to_template(source: &HclSource, expression: &HclExpression) -> Option<HclLiteral> {
    match &expression.node {
        HclExpressionKind::Parentheses(inner) | HclExpressionKind::SingleInterpolation(inner) => {
            to_template(source, inner)
        }
        HclExpressionKind::Traversal(base, steps) => Some(read_traversal(source, base, steps)),
        HclExpressionKind::Call(name, arguments) => Some(read_call(source, source.slice(*name), arguments)),
        HclExpressionKind::Template(parts) => Some(join_literals(parts.iter().map(|part| match part {
            HclTemplatePart::Text(text) => Some(HclLiteral::Text(text.clone())),
            HclTemplatePart::Value(inner) => to_template(source, inner),
            _ => None,
        }))),
        _ => to_literal(source, expression),
    }
}

fn read_traversal(source: &HclSource, base: &HclExpression, steps: &[TraversalStep]) -> HclLiteral {
    let names = steps.iter().map(|step| match step {
        TraversalStep::Name(span) => Some(source.slice(*span).to_owned()),
        TraversalStep::Key(HclExpression { node: HclExpressionKind::Text(text), .. }) => Some(escape_key(text)),
        _ => None,
    });
    let names: Option<Vec<String>> = names.collect();
    match (&base.node, names) {
        (HclExpressionKind::Name, Some(names)) => {
            let names: Vec<&str> = names.iter().map(String::as_str).collect();
            to_reference(source.slice(base.span), &names)
        }
        _ => HclLiteral::Computed,
    }
}

pub(super) fn to_reference(base: &str, names: &[&str]) -> HclLiteral {
    match (base, names) {
        ("terraform", ["workspace"]) => HclLiteral::Template(vec![HclTextPart::Workspace]),
        ("path", ["module"]) => HclLiteral::Template(vec![HclTextPart::Variable(MODULE_FOLDER.to_owned())]),
        ("path", ["root"]) => HclLiteral::Text(".".to_owned()),
        ("var", names) if !names.is_empty() => HclLiteral::Template(vec![HclTextPart::Variable(names.join("."))]),
        ("local" | "each", names) if !names.is_empty() => {
            HclLiteral::Template(vec![HclTextPart::Variable(format!("{base}/{}", names.join(".")))])
        }
        _ => HclLiteral::Computed,
    }
}

/// A `data` block that reads a state.
pub(super) fn read_state_block(source: &HclSource, kind: &str, name: &str, block: &HclBlock) -> Option<RemoteStateRef> {
    let get = |name: &str| find_attribute(source, &block.body, name);
    let value = |name: &str| get(name).and_then(|expression| to_template(source, expression));
    let at = to_position(source, block.keyword);
    let for_each = get("for_each").map(|expression| read_items(source, expression)).unwrap_or_default();
    match kind {
        "terraform_remote_state" => {
            let (config, config_maps) = get("config").map(|own| read_config(source, own)).unwrap_or_default();
            Some(RemoteStateRef {
                name: name.to_owned(),
                backend: value("backend"),
                workspace: value("workspace"),
                config,
                config_maps,
                for_each,
                provider: None,
                at,
            })
        }
        "tfe_outputs" => {
            let provider = get("provider").map_or("tfe", |expression| source.slice(expression.span));
            let read = build_tfe_reference(name, value("organization"), value("workspace"), provider, at);
            Some(RemoteStateRef { for_each, ..read })
        }
        _ => None,
    }
}

/// The outputs of a workspace in HCP Terraform are those of its state.
pub(super) fn build_tfe_reference(
    name: &str,
    organization: Option<HclLiteral>,
    workspace: Option<HclLiteral>,
    provider: &str,
    at: CodePosition,
) -> RemoteStateRef {
    let settings = [("organization", organization), ("workspaces.name", workspace)];
    RemoteStateRef {
        name: name.to_owned(),
        backend: Some(HclLiteral::Text("remote".to_owned())),
        workspace: None,
        config: Some(settings.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?))).collect_map()),
        config_maps: Vec::new(),
        for_each: VariableValues::new(),
        provider: Some(provider.to_owned()),
        at,
    }
}

/// Arguments of a `module` block that are not variables of the module.
pub(super) const META_ARGUMENTS: [&str; 6] = ["source", "version", "count", "for_each", "providers", "depends_on"];

/// The values that a `module` block passes to the variables of its module.
pub(super) fn read_arguments(source: &HclSource, body: &HclBody) -> VariableValues {
    let mut values = VariableValues::new();
    for own in &body.attributes {
        let name = source.slice(own.name);
        if !META_ARGUMENTS.contains(&name) {
            add_value(source, name, &own.expression, &mut values);
        }
    }
    values
}

/// The default of a variable, or a local value, unless it is computed.
pub(super) fn read_default(source: &HclSource, name: &str, default: &HclExpression) -> VariableValues {
    let mut values = VariableValues::new();
    add_value(source, name, default, &mut values);
    values.retain(|own, value| own != name || *value != Some(HclLiteral::Computed));
    values
}

/// The start of the names of defaults in types.
const TYPE: &str = "type/";

/// Adds the defaults in the type of a variable, such as `object({ region = optional(string, "eu") })`, as
/// `type/<name>.<attribute>/`.
pub(super) fn add_optional_defaults(
    source: &HclSource,
    name: &str,
    written: &HclExpression,
    values: &mut VariableValues,
) {
    let HclExpressionKind::Call(function, arguments) = &written.node else { return };
    match (source.slice(*function), arguments.as_slice()) {
        ("optional", [inner, default]) => {
            add_value(source, &format!("{TYPE}{name}/"), default, values);
            add_optional_defaults(source, name, inner, values);
        }
        ("optional", [inner]) => add_optional_defaults(source, name, inner, values),
        ("object", [HclExpression { node: HclExpressionKind::Map(pairs), .. }]) => {
            for (key, inner) in pairs {
                let key = match &key.node {
                    HclExpressionKind::Text(text) => escape_key(text),
                    _ => source.slice(key.span).to_owned(),
                };
                add_optional_defaults(source, &format!("{name}.{key}"), inner, values);
            }
        }
        _ => {}
    }
}

/// Adds the defaults of missing attributes to objects.
fn fill_optional_attributes(values: &mut VariableValues, defaults: &VariableValues) {
    let typed = defaults.range(TYPE.to_owned()..).map_while(|(name, value)| {
        let (attribute, rest) = name.strip_prefix(TYPE)?.split_once('/')?;
        Some((attribute, rest, value))
    });
    let mut typed: Vec<(&str, &str, &Option<HclLiteral>)> = typed.collect();
    // The default of an object comes before those of its attributes.
    typed.order_by_key(|(attribute, rest, _)| (*attribute, *rest));
    for default in typed.chunk_by(|one, other| one.0 == other.0) {
        let Some((object, attribute)) = default.first().and_then(|(name, ..)| Some((name.rsplit_once('.')?.0, *name)))
        else {
            continue;
        };
        let holds = |name: &str| has_attributes(values, name);
        // The default also replaces `null`.
        let is_set = values.get(attribute).is_some_and(Option::is_some) || holds(attribute);
        if holds(object) && !is_set {
            values.extend(default.iter().map(|(_, rest, value)| (format!("{attribute}{rest}"), (*value).clone())));
        }
    }
}

pub(super) fn add_value(source: &HclSource, name: &str, expression: &HclExpression, values: &mut VariableValues) {
    let pairs = match &expression.node {
        HclExpressionKind::Map(pairs) => pairs,
        // In a set of texts, each text is its own key.
        HclExpressionKind::List(items) => {
            values.insert(name.to_owned(), Some(HclLiteral::Computed));
            if items.is_empty() {
                values.insert(format!("{name}."), None);
            }
            let texts = items.iter().map(|item| match to_template(source, item) {
                Some(HclLiteral::Text(text)) => Some((format!("{name}.{}", escape_key(&text)), HclLiteral::Text(text))),
                _ => None,
            });
            let texts: Option<Vec<(String, HclLiteral)>> = texts.collect();
            return values.extend(texts.into_iter().flatten().map(|(key, text)| (key, Some(text))));
        }
        _ => {
            values.insert(name.to_owned(), to_template(source, expression));
            return;
        }
    };
    if pairs.is_empty() {
        values.insert(format!("{name}."), None);
    }
    for (key, value) in pairs {
        let key = match &key.node {
            HclExpressionKind::Name => source.slice(key.span).to_owned(),
            HclExpressionKind::Text(text) => escape_key(text),
            _ => {
                values.insert(name.to_owned(), Some(HclLiteral::Computed));
                if has_attributes(values, name) {
                    values.insert(format!("{name}."), Some(HclLiteral::Computed));
                }
                return;
            }
        };
        add_value(source, &format!("{name}.{key}"), value, values);
    }
}

/// Escapes a key for use in the name of a value, where a dot separates the parts.
pub fn escape_key(key: &str) -> String {
    key.replace('.', "\u{1}")
}

/// Reverses `escape_key`.
pub fn unescape_key(name: &str) -> String {
    name.replace('\u{1}', ".")
}

/// The name of the variable in the name of a value.
pub fn first_name(name: &str) -> &str {
    name.split('.').next().unwrap_or_default()
}

/// The values of a module's variables: those in the `module` block, or else their defaults.
pub fn merge_defaults(mut given: VariableValues, defaults: &VariableValues) -> VariableValues {
    let names: BTreeSet<String> = given.keys().map(|name| first_name(name).to_owned()).collect();
    let absent = defaults.iter().filter(|(name, _)| !name.starts_with(TYPE) && !names.contains(first_name(name)));
    given.extend(absent.map(|(name, value)| (name.clone(), value.clone())));
    fill_optional_attributes(&mut given, defaults);
    given
}

/// The name by which `data` blocks refer to a `tfe` provider, and its settings.
pub(super) fn name_provider(settings: BackendSettings) -> (String, BackendSettings) {
    let name = match settings.get("alias") {
        Some(HclLiteral::Text(alias)) => format!("tfe.{alias}"),
        _ => "tfe".to_owned(),
    };
    (name, settings)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::hcl::read_references;
    use std::path::Path;
    use std::sync::Arc;

    fn text(words: &str) -> HclLiteral {
        HclLiteral::Text(words.to_owned())
    }

    fn read_config(path: &str, code: &str) -> BackendSettings {
        let references = read_references(Path::new(path), Arc::from(code));
        assert!(references.problems.is_empty(), "{:?}", references.problems);
        references.states[0].config.clone().expect("a map")
    }

    #[test]
    fn code_and_json_keep_the_same_parts_of_a_text() {
        let code = r#"data "terraform_remote_state" "a" {
  backend = "s3"
  config = {
    bucket = "${var.site.name}-${terraform.workspace}"
    key    = var.key
    prefix = "${lower(var.key)}"
    region = "${"eu"}"
  }
}"#;
        let json = r#"{"data": {"terraform_remote_state": {"a": {"backend": "s3", "config": {
            "bucket": "${var.site.name}-${terraform.workspace}", "key": "${var.key}", "prefix": "${lower(var.key)}", "region": "eu"
        }}}}}"#;
        let config = read_config("main.tf", code);
        assert_eq!(config, read_config("main.tf.json", json));
        assert_eq!((&config["prefix"], &config["region"]), (&HclLiteral::Computed, &text("eu")));
        let values: VariableValues =
            [("site.name".to_owned(), Some(text("mill"))), ("key".to_owned(), None)].into_iter().collect();
        let bucket = config["bucket"].fill_variables(&values).expect("a text");
        assert_eq!((bucket.fill_workspace("dev"), bucket.uses_workspace()), (text("mill-dev"), true));
        assert_eq!(config["key"].fill_variables(&values), None);
        assert_eq!(config["key"].fill_workspace("dev"), HclLiteral::Computed);
    }

    #[test]
    fn a_text_that_grows_without_end_is_computed() {
        let twice =
            HclLiteral::Template(vec![HclTextPart::Variable("a".to_owned()), HclTextPart::Variable("a".to_owned())]);
        let mut value = text("word");
        for _ in 0..64 {
            value = twice.fill_variables(&[("a".to_owned(), Some(value))].into()).expect("a value");
        }
        assert_eq!(value, HclLiteral::Computed);
    }
}
