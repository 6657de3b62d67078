//! Does for the result of a `!CODE` what [`super::shell_code`] does for a `!TEXT`: a secret in a command gets quotes, and the values of
//! other nodes cannot become code.

use super::node_values::NodeValues;
use super::shell_code::can_quote_after;
use super::to_address;
use std::sync::Arc;
use suil_base::core::Problem;
use suil_base::data::yaml_value::TextPart;
use suil_base::data::{Ciphertext, YamlKind, YamlValue};

/// A place in the data of a module.
#[derive(Clone)]
struct DataPosition<'a> {
    module: &'a str,
    keys: Vec<Arc<str>>,
    /// The kinds quote the words of a command that is a list.
    is_list_item: bool,
}

impl DataPosition<'_> {
    fn enter_key(&self, key: &Arc<str>) -> Self {
        DataPosition { keys: [&self.keys[..], std::slice::from_ref(key)].concat(), is_list_item: false, ..*self }
    }

    fn enter_list(&self) -> Self {
        if self.is_list_item {
            self.clone()
        } else {
            DataPosition { is_list_item: true, ..self.enter_key(&"0".into()) }
        }
    }
}

impl NodeValues<'_> {
    /// `data` is the data of `module`, with its markers resolved.
    pub(super) fn protect_computed_commands(&mut self, module: &str, data: &YamlValue) {
        if self
            .lookups
            .own
            .values()
            .any(|(_, own)| own.has_foreign_syntax || own.value.as_ref().is_some_and(YamlValue::has_secret))
        {
            self.visit_written(data, &DataPosition { module, keys: Vec::new(), is_list_item: false });
        }
    }

    fn visit_written(&mut self, value: &YamlValue, position: &DataPosition<'_>) {
        match &value.kind {
            YamlKind::Map(map) => {
                map.iter().for_each(|(key, entry)| self.visit_written(&entry.value, &position.enter_key(key)))
            }
            YamlKind::List(items) => items.iter().for_each(|item| self.visit_written(item, &position.enter_list())),
            YamlKind::Lookup(marker) if value.as_code().is_some() => {
                marker.list_merged_parts().iter().for_each(|part| self.visit_written(part, position));
                let Some((_, own)) = self.lookups.own.get(&to_address(marker)) else { return };
                let (Some(mut result), has_foreign_syntax) = (own.value.clone(), own.has_foreign_syntax) else {
                    return;
                };

                // The label of resources is no part of their path.
                let position =
                    if own.gives_resources { &DataPosition { keys: Vec::new(), ..*position } } else { position };
                if self.quote_secrets(&mut result, position) && has_foreign_syntax {
                    let problem = Problem::new(
                        "this `!CODE` makes a command, and reads a text with special characters from a lookup or a fact",
                    );
                    let help =
                        "give the command as a list of words, which suil quotes, or make it in a `!CODE` of its own";
                    self.problems.push(problem.at(value.place).help(help));
                }
                self.lookups.own.entry(to_address(marker)).and_modify(|(_, own)| own.value = Some(result));
            }
            _ => {}
        }
    }

    /// Quotes the secrets in the commands of a computed value. Returns true if it has a command.
    fn quote_secrets(&self, value: &mut YamlValue, position: &DataPosition<'_>) -> bool {
        let mut has_command = false;
        match &mut value.kind {
            YamlKind::Map(map) => {
                for (key, entry) in Arc::make_mut(map) {
                    has_command |= self.quote_secrets(&mut entry.value, &position.enter_key(key));
                }
            }
            YamlKind::List(items) => {
                for item in Arc::make_mut(items) {
                    has_command |= self.quote_secrets(item, &position.enter_list());
                }
            }
            text => {
                let keys: Vec<&str> = position.keys.iter().map(|key| &**key).collect();
                let is_code =
                    self.workspace.schema_defaults().is_some_and(|all| all.may_be_code(position.module, &keys));
                has_command = is_code && !position.is_list_item;
                if let YamlKind::Secret(secret) = text
                    && has_command
                    && !secret.parts.is_empty()
                {
                    *secret = Arc::new(quote_parts(&secret.parts));
                }
            }
        }
        has_command
    }
}

fn quote_parts(parts: &[TextPart]) -> Ciphertext {
    let mut quoted = Vec::with_capacity(parts.len());
    for part in parts.iter().cloned() {
        quoted.push(match part {
            TextPart::Secret(cipher) => TextPart::ShellWord { cipher, can_be_quoted: can_quote_after(&quoted) },
            other => other,
        });
    }
    Ciphertext::join(quoted)
}
