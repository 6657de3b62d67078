//! Converts values of the data into the form that Ansible reads from an inventory script.

use super::{
    CONNECTION_VARIABLES, InventoryVariables, NULL_EXPRESSION, SecretAccess, UNSAFE_KEY, format_failing_expression,
};
use crate::catalogue::NodeEntry;
use crate::library::VARS_KEY;
use indexmap::IndexMap;
use std::sync::Arc;
use suil_base::core::{FileId, PlainValue, Problem, shell};
use suil_base::data::yaml::own_value_tags::{TextPiece, split_text};
use suil_base::data::yaml_value::LookupSource;
use suil_base::data::{LookupQuery, ResolvedScalar, YamlKind, YamlValue};

/// Ansible reads these facts itself, so they work on a node that suil has never seen.
const FACT_VARIABLES: [(&str, &str); 8] = [
    ("suil.address", "ansible_facts.default_ipv4.address"),
    ("suil.address6", "ansible_facts.default_ipv6.address"),
    ("suil.architecture", "ansible_facts.architecture"),
    ("suil.codename", "ansible_facts.distribution_release"),
    ("suil.cpus", "ansible_facts.processor_vcpus"),
    ("suil.fqdn", "ansible_facts.fqdn"),
    ("suil.hostname", "ansible_facts.hostname"),
    ("suil.node", "inventory_hostname"),
];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum TextMeaning {
    Literal,
    Template,
}

#[derive(Clone, Copy)]
pub(super) struct VariableWriter<'a> {
    pub entry: &'a NodeEntry,
    pub secrets: SecretAccess<'a>,
    /// True for the imagined member of a group. No node may need its values, so a failure must not stop the inventory.
    pub is_group: bool,
    /// The files whose texts are never templates.
    pub literal_files: &'a [FileId],
}

fn mark_unsafe(text: &str) -> PlainValue {
    PlainValue::from_iter([(UNSAFE_KEY, PlainValue::from(text))])
}

/// A part of a template that prints the text. `None` if Jinja would change its line ends.
fn escape_template_text(text: &str) -> Option<String> {
    let escaped = text.replace('{', "{{ '{' }}").replace("#jinja2", "{{ '#' }}jinja2");
    (!text.contains('\r')).then_some(escaped)
}

fn to_literal(text: &str) -> PlainValue {
    if text.contains('{') || text.starts_with("#jinja2") { mark_unsafe(text) } else { text.into() }
}

impl VariableWriter<'_> {
    pub fn convert_section(
        &self,
        key: &str,
        meaning: TextMeaning,
        is_wanted: &dyn Fn(&str) -> bool,
    ) -> Result<InventoryVariables, Problem> {
        let Some(mut section) = self.entry.merged_slice(key) else { return Ok(InventoryVariables::new()) };
        if let YamlKind::Map(variables) = &mut section.kind {
            Arc::make_mut(variables).retain(|name, _| is_wanted(name));
        }

        match self.convert(&section, key, meaning)? {
            Some(PlainValue::Map(converted)) => Ok(converted),
            _ => Err(Problem::new(format!("`{key}` is {}", section.type_name()))
                .at(section.place)
                .expected("expected a mapping")),
        }
    }

    pub fn convert_connection(&self) -> Result<InventoryVariables, Problem> {
        let mut variables = IndexMap::new();
        let Some(deployment) = self.entry.deployment() else { return Ok(variables) };

        for (setting, name) in CONNECTION_VARIABLES {
            let Some(value) = deployment.get(setting) else { continue };
            variables.extend(self.convert(value, setting, TextMeaning::Literal)?.map(|value| (name.to_owned(), value)));
        }

        let connection = match deployment.get("transport").and_then(YamlValue::as_str) {
            Some("local") => Some("local".to_owned()),
            Some("exec") => Some(format_failing_expression("set for_ansible.ansible_connection for this node")),
            _ => None,
        };
        variables.extend(connection.map(|connection| ("ansible_connection".to_owned(), connection.into())));

        let written = deployment.get("ssh_options").and_then(YamlValue::list).unwrap_or_default();
        let arguments = match written.iter().map(YamlValue::as_str).collect::<Option<Vec<&str>>>() {
            Some(options) if options.is_empty() => return Ok(variables),
            Some(options) => to_literal(&shell::join(options.into_iter().flat_map(|option| ["-o", option]))),
            None => format_failing_expression("set for_ansible.ansible_ssh_common_args for this node").into(),
        };
        variables.insert("ansible_ssh_common_args".to_owned(), arguments);
        Ok(variables)
    }

    /// Returns `None` for a tag without a value.
    pub fn convert(&self, value: &YamlValue, name: &str, meaning: TextMeaning) -> Result<Option<PlainValue>, Problem> {
        Ok(Some(match &value.kind {
            YamlKind::Scalar(scalar) => match (scalar.to_plain_value(), meaning) {
                (PlainValue::Str(text), TextMeaning::Literal) => to_literal(&text),
                (PlainValue::Str(text), _) if self.literal_files.contains(&value.place.file) => to_literal(&text),
                (PlainValue::Str(text), TextMeaning::Template) if text == NULL_EXPRESSION => PlainValue::Null,
                (plain, _) => plain,
            },
            YamlKind::List(items) => self.convert_items(items, name, meaning)?.into(),
            YamlKind::Map(map) => {
                let mut converted = IndexMap::new();
                for (key, slot) in map.iter() {
                    // With such a key, a mapping from a node could declare its own text as trusted.
                    if meaning == TextMeaning::Literal && key.starts_with("__ansible_") {
                        return Err(Problem::new(format!("Ansible reserves the key `{key}`")).at(slot.key));
                    }
                    converted.extend(self.convert(&slot.value, key, meaning)?.map(|value| (key.to_string(), value)));
                }
                converted.into()
            }
            YamlKind::Secret(cipher) => {
                let vault = match self.secrets {
                    SecretAccess::Open(vault) => vault,
                    SecretAccess::Closed(reason) => return Ok(Some(format_failing_expression(reason).into())),
                };
                let plaintext = match vault.reveal(cipher, name, value.place) {
                    // Without an inventory, Ansible would only warn, skip every host and exit with 0.
                    Err(_) if cipher.needs_store() => {
                        return Ok(Some(
                            format_failing_expression("its secret store has failed: suil plan shows why").into(),
                        ));
                    }
                    Err(_) if self.is_group => {
                        return Ok(Some(format_failing_expression("suil has no key for this secret").into()));
                    }
                    revealed => revealed?,
                };
                let not_text = || Problem::new(format!("the secret `{name}` is not text")).at(value.place);
                mark_unsafe(plaintext.as_str().ok_or_else(not_text)?)
            }
            YamlKind::Lookup(lookup) => match (self.translate_tag(lookup), self.entry.expand(value)) {
                (Some(expression), _) => expression.into(),
                (None, None | Some(YamlValue { kind: YamlKind::Lookup(_), .. })) if self.is_group => {
                    format_failing_expression("only a node of suil has this value").into()
                }
                (None, None) => return Ok(None),
                (None, Some(YamlValue { kind: YamlKind::Lookup(_), .. })) => {
                    format_failing_expression("its facts were never read: run suil facts").into()
                }
                (None, Some(found)) => return self.convert(&found, name, TextMeaning::Literal),
            },
        }))
    }

    fn convert_items(&self, items: &[YamlValue], name: &str, meaning: TextMeaning) -> Result<Vec<PlainValue>, Problem> {
        let mut converted = Vec::new();
        for item in items {
            // The list that a tag finds is inserted between the other items.
            let found = if matches!(item.kind, YamlKind::Lookup(_)) { self.entry.expand(item) } else { None };
            match found.as_ref().and_then(YamlValue::list) {
                Some(inserted) => converted.extend(self.convert_items(inserted, name, TextMeaning::Literal)?),
                None => converted.extend(self.convert(item, name, meaning)?),
            }
        }
        Ok(converted)
    }

    /// A tag that reads other variables becomes an expression, because a play or `--extra-vars` may override these.
    fn translate_tag(&self, tag: &LookupQuery) -> Option<String> {
        let translate_piece = |piece| match piece {
            TextPiece::Literal(text) => escape_template_text(text),
            TextPiece::Path(path) => self.translate_path(path, is_printed_as_written),
        };

        match tag.from {
            LookupSource::OwnValue => self.translate_path(&tag.field, |_| true),
            LookupSource::Text => {
                // Alone, an expression would keep its type. Jinja does not count a last line end.
                let pieces = split_text(&tag.field).ok()?;
                let is_alone = matches!(pieces.as_slice(), [_] | [_, TextPiece::Literal("\n")]);
                pieces.into_iter().map(translate_piece).collect::<Option<String>>().filter(|_| !is_alone)
            }
            _ => None,
        }
    }

    fn translate_path(&self, path: &str, is_usable: fn(&YamlValue) -> bool) -> Option<String> {
        if let Some((_, variable)) = FACT_VARIABLES.iter().find(|(fact, _)| *fact == path) {
            return Some(format!("{{{{ {variable} }}}}"));
        }

        let steps: Vec<&str> = path.split('.').collect();
        let [VARS_KEY, variable, keys @ ..] = steps.as_slice() else { return None };
        let is_name = |step: &&str| {
            !step.starts_with(char::is_numeric) && step.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
        };
        // The hosts of a group may bring the variable themselves.
        let can_be_read = self.entry.get_path(&steps).map_or(self.is_group, |value| is_usable(&value));
        if !steps.iter().all(is_name) || !can_be_read {
            return None;
        }

        let keys: String = keys.iter().map(|key| format!("['{key}']")).collect();
        Some(format!("{{{{ {variable}{keys} }}}}"))
    }
}

/// `!TEXT` inserts `yes` and `0644` as they are written, and Ansible would print `True` and `420`.
fn is_printed_as_written(value: &YamlValue) -> bool {
    value.scalar().is_none_or(|scalar| match scalar.resolved {
        ResolvedScalar::Int(number) => *scalar.text == number.to_string(),
        resolved => resolved == ResolvedScalar::Str,
    })
}
