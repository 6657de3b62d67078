//! Finds references in Terraform code in JSON: backends, modules, and states that it reads.

use super::big_float::BigFloat;
use super::hcl_source::HclSource;
use super::json_syntax::{self, bodies};
use super::references::{
    BackendBlock, BackendSettings, CodePosition, HclLiteral, HclReferences, ModuleCall, join_list, to_position,
};
use super::state_references::{
    META_ARGUMENTS, RemoteStateRef, VariableValues, build_tfe_reference, escape_key, join_literals, name_provider,
    to_reference, to_template,
};
use super::state_uses::find_json_state_uses;
use super::{json_file_references, parser};
use std::sync::Arc;
use suil_base::core::TextSpan;
use suil_base::core::json_reader::{JsonNode, JsonNodeKind, JsonObject};

pub(super) fn read_json_references(source: &HclSource) -> HclReferences {
    let root = match json_syntax::parse(source) {
        Ok(root) => root,
        Err(problem) => return HclReferences { problems: vec![*problem], ..HclReferences::default() },
    };
    let files = json_file_references::find_json_file_references(source, &root);
    let mut links = HclReferences { files, used_states: find_json_state_uses(source), ..HclReferences::default() };
    for (keyword, (_, block)) in bodies(&root).into_iter().flatten() {
        match keyword.as_str() {
            "terraform" => {
                for (keyword, (span, own)) in bodies(block).into_iter().flatten() {
                    match keyword.as_str() {
                        "cloud" => links.backends.push(read_json_backend(source, "cloud", *span, own)),
                        "backend" => {
                            for (kind, (span, own)) in bodies(own).into_iter().flatten() {
                                links.backends.push(read_json_backend(source, kind, *span, own));
                            }
                        }
                        _ => {}
                    }
                }
            }
            "module" => {
                for (name, (span, own)) in bodies(block).into_iter().flatten() {
                    for body in bodies(own) {
                        let get = |name: &str| body.get(name).and_then(|(_, json)| json_to_literal(json));
                        let at = to_position(source, *span);
                        links.modules.push(ModuleCall {
                            name: name.clone(),
                            source: get("source"),
                            version: get("version"),
                            arguments: read_json_arguments(body),
                            at,
                        });
                    }
                }
            }
            "data" | "ephemeral" => {
                let kinds = bodies(block).into_iter().flatten();
                for (kind, (_, blocks)) in kinds {
                    for (name, (span, own)) in bodies(blocks).into_iter().flatten() {
                        let at = to_position(source, *span);
                        links.states.extend(bodies(own).into_iter().filter_map(|b| read_json_state(kind, name, b, at)));
                    }
                }
            }
            "variable" => {
                for (name, (_, own)) in bodies(block).into_iter().flatten() {
                    let mut defaults = bodies(own).into_iter().filter_map(|body| body.get("default")).peekable();
                    links.required.extend(defaults.peek().is_none().then(|| name.clone()));
                    links.defaults.extend(defaults.flat_map(|(_, json)| read_json_default(name, json)));
                }
            }
            "locals" => {
                for (name, (_, json)) in bodies(block).into_iter().flatten() {
                    links.locals.extend(read_json_default(&format!("local/{name}"), json));
                }
            }
            "provider" => {
                let kinds = bodies(block).into_iter().flatten();
                for (_, (_, own)) in kinds.filter(|(kind, _)| *kind == "tfe") {
                    let settings = bodies(own).into_iter().map(|body| read_json_map(body, json_to_literal));
                    links.tfe_providers.extend(settings.map(name_provider));
                }
            }
            _ => {}
        }
    }
    links
}

fn read_json_backend(source: &HclSource, kind: &str, span: TextSpan, json: &JsonNode) -> BackendBlock {
    let settings = bodies(json).into_iter().next().map(|map| read_json_map(map, json_to_template)).unwrap_or_default();
    BackendBlock { kind: kind.to_owned(), settings, at: to_position(source, span) }
}

pub(super) fn read_json_settings(json: &JsonNode, read: HclJsonReader) -> Option<BackendSettings> {
    match &json.kind {
        JsonNodeKind::Map(map) => Some(read_json_map(map, read)),
        _ => None,
    }
}

/// Like `HclValueReader`, for JSON.
pub(super) type HclJsonReader = fn(&JsonNode) -> Option<HclLiteral>;

fn read_json_map(map: &JsonObject, read: HclJsonReader) -> BackendSettings {
    let mut settings = BackendSettings::new();
    for (name, (_, value)) in map {
        // A nested block may be in a list of one.
        let inner = read_json_settings(value, read).or_else(|| match &value.kind {
            JsonNodeKind::List(items) => items.iter().find_map(|item| read_json_settings(item, read)),
            _ => None,
        });
        match inner {
            Some(inner) => settings.extend(inner.into_iter().map(|(key, value)| (format!("{name}.{key}"), value))),
            None => {
                let value = match &value.kind {
                    JsonNodeKind::List(items) => Some(join_list(items.iter().map(read))),
                    _ => read(value),
                };
                settings.extend(value.map(|value| (name.clone(), value)));
            }
        }
    }
    settings
}

pub(super) fn json_to_literal(json: &JsonNode) -> Option<HclLiteral> {
    Some(match &json.kind {
        JsonNodeKind::Null => return None,
        JsonNodeKind::Bool(b) => HclLiteral::Text(b.to_string()),
        JsonNodeKind::Number(digits) => match BigFloat::parse(digits) {
            Ok(number) => HclLiteral::Text(number.to_string()),
            Err(_) => HclLiteral::Computed,
        },
        JsonNodeKind::Text(text) if text.contains("${") || text.contains("%{") => HclLiteral::Computed,
        JsonNodeKind::Text(text) => HclLiteral::Text(text.clone()),
        JsonNodeKind::List(_) | JsonNodeKind::Map(_) => HclLiteral::Computed,
    })
}

/// The value of a JSON string, which is a template. `terraform.workspace` and variables are kept as parts.
fn json_to_template(json: &JsonNode) -> Option<HclLiteral> {
    let JsonNodeKind::Text(text) = &json.kind else { return json_to_literal(json) };
    if text.contains("%{") || text.contains("$${") {
        return Some(HclLiteral::Computed);
    }
    let mut parts = Vec::new();
    let mut rest = text.as_str();
    while let Some((before, after)) = rest.split_once("${") {
        let Some((inside, after)) = after.split_once('}') else { return Some(HclLiteral::Computed) };
        let mut names = inside.trim().split('.');
        let plain = |name: &&str| !name.is_empty() && name.chars().all(|c| c.is_alphanumeric() || c == '_' || c == '-');
        let base = names.next().unwrap_or_default();
        let names: Vec<&str> = names.collect();
        parts.push((!before.is_empty()).then_some(HclLiteral::Text(before.to_owned())));
        let is_reference = plain(&base) && names.iter().all(plain);
        parts.push(Some(if is_reference { to_reference(base, &names) } else { parse_interpolation(inside) }));
        rest = after;
    }
    parts.push((!rest.is_empty() || parts.is_empty()).then_some(HclLiteral::Text(rest.to_owned())));
    let mut parts: Vec<HclLiteral> = parts.into_iter().flatten().collect();
    match parts.len() {
        1 => parts.pop(),
        _ => Some(join_literals(parts.into_iter().map(Some))),
    }
}

/// The value of the expression between `${` and `}`.
fn parse_interpolation(text: &str) -> HclLiteral {
    let source = HclSource::unnamed(Arc::from(format!("value = ({text})\n")));
    let (body, problems) = parser::parse(&source);
    let attribute = body.attributes.first().filter(|_| problems.is_empty());
    attribute.and_then(|own| to_template(&source, &own.expression)).unwrap_or(HclLiteral::Computed)
}

/// A `data` block that reads a state.
fn read_json_state(kind: &str, name: &str, body: &JsonObject, at: CodePosition) -> Option<RemoteStateRef> {
    let get = |name: &str| body.get(name).map(|(_, json)| json);
    let value = |name: &str| get(name).and_then(json_to_template);
    // If `config` is text, it can only be the name of a map.
    let map = value("config").and_then(|config| config.as_variable().map(str::to_owned));
    match kind {
        "terraform_remote_state" => Some(RemoteStateRef {
            name: name.to_owned(),
            backend: value("backend"),
            workspace: value("workspace"),
            config: match &map {
                Some(_) => Some(BackendSettings::new()),
                None => get("config").and_then(|json| read_json_settings(json, json_to_template)),
            },
            config_maps: map.into_iter().collect(),
            for_each: VariableValues::new(),
            provider: None,
            at,
        }),
        "tfe_outputs" => {
            let provider = match get("provider").map(|json| &json.kind) {
                Some(JsonNodeKind::Text(text)) => text.trim_start_matches("${").trim_end_matches('}').trim(),
                _ => "tfe",
            };
            Some(build_tfe_reference(name, value("organization"), value("workspace"), provider, at))
        }
        _ => None,
    }
}

/// The values that a `module` block passes to the variables of its module.
fn read_json_arguments(body: &JsonObject) -> VariableValues {
    let mut values = VariableValues::new();
    for (name, (_, json)) in body.iter().filter(|(name, _)| !META_ARGUMENTS.contains(&name.as_str())) {
        add_json_value(name, json, &mut values);
    }
    values
}

/// The default of a variable, unless it is computed.
fn read_json_default(name: &str, json: &JsonNode) -> VariableValues {
    let mut values = VariableValues::new();
    add_json_value(name, json, &mut values);
    values.retain(|own, value| own != name || *value != Some(HclLiteral::Computed));
    values
}

fn add_json_value(name: &str, json: &JsonNode, values: &mut VariableValues) {
    let JsonNodeKind::Map(map) = &json.kind else {
        values.insert(name.to_owned(), json_to_template(json));
        return;
    };
    if map.is_empty() {
        values.insert(format!("{name}."), None);
    }
    for (key, (_, value)) in map {
        add_json_value(&format!("{name}.{}", escape_key(key)), value, values);
    }
}
