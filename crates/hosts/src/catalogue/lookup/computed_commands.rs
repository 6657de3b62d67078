//! Does for the result of a `!CODE` what [`super::shell_code`] does for a `!TEXT`: a secret in a command gets quotes, and the values of
//! other nodes cannot become code.

use super::node_values::NodeValues;
use super::own_value::OwnValue;
use super::shell_code::can_quote_after;
use super::to_address;
use std::sync::Arc;
use suil_base::core::{Problem, shell};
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
        let needs_care =
            |own: &OwnValue| !own.foreign_inputs.is_empty() || own.value.as_ref().is_some_and(YamlValue::has_secret);
        if self.lookups.own.values().any(|(_, own)| needs_care(own)) {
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
                let (Some(mut result), foreign_inputs) = (own.value.clone(), own.foreign_inputs.clone()) else {
                    return;
                };

                // The label of resources is no part of their path.
                let position =
                    if own.gives_resources { &DataPosition { keys: Vec::new(), ..*position } } else { position };
                let mut commands = Vec::new();
                self.quote_secrets(&mut result, position, &mut commands);
                let refusal = commands.iter().find_map(|command| refuse_foreign_code(command, &foreign_inputs));
                self.problems.extend(refusal.map(|problem| problem.at(value.place)));
                self.lookups.own.entry(to_address(marker)).and_modify(|(_, own)| own.value = Some(result));
            }
            _ => {}
        }
    }

    /// Quotes the secrets in the commands of a computed value, and adds each of its commands to `commands`.
    fn quote_secrets(&self, value: &mut YamlValue, position: &DataPosition<'_>, commands: &mut Vec<YamlValue>) {
        let keys: Vec<&str> = position.keys.iter().map(|key| &**key).collect();
        let may_be_code = self.workspace.schema_defaults().is_some_and(|all| all.may_be_code(position.module, &keys));
        let is_command = may_be_code && !position.is_list_item && value.map().is_none();
        commands.extend(is_command.then(|| value.clone()));

        match &mut value.kind {
            YamlKind::Map(map) => {
                for (key, entry) in Arc::make_mut(map) {
                    self.quote_secrets(&mut entry.value, &position.enter_key(key), commands);
                }
            }
            YamlKind::List(items) => {
                Arc::make_mut(items)
                    .iter_mut()
                    .for_each(|item| self.quote_secrets(item, &position.enter_list(), commands));
            }
            YamlKind::Secret(secret) if is_command && !secret.parts.is_empty() => {
                *secret = Arc::new(quote_parts(&secret.parts));
            }
            _ => {}
        }
    }
}

/// `command` is a text or a list of words. A value of another node may only be an argument in it.
fn refuse_foreign_code(command: &YamlValue, foreign_inputs: &[YamlValue]) -> Option<Problem> {
    let has_foreign_text = |test: &dyn Fn(&str) -> bool| {
        foreign_inputs.iter().any(|input| {
            input.any(&|kind| match kind {
                YamlKind::Scalar(scalar) => !scalar.text.is_empty() && test(&scalar.text),
                YamlKind::Map(map) => map.keys().any(|key| test(key)),
                _ => false,
            })
        })
    };
    let words: Vec<&str> = match command.list() {
        Some(words) => words.iter().map(|word| word.as_str().unwrap_or_default()).collect(),
        None => command.as_str().unwrap_or_default().split_whitespace().collect(),
    };

    if has_foreign_text(&|text| words.first() == Some(&text)) {
        let problem = Problem::new("the program of a command cannot come from a lookup or a fact");
        return Some(problem.help("name the program in the expression, as in `[\"ping\", address]`"));
    }

    // After `sh -c`, a word of a list is code again.
    let is_read_by_shell =
        command.list().is_none() || words.contains(&"-c") && words.iter().any(|word| word.ends_with("sh"));
    (is_read_by_shell && has_foreign_text(&|text| shell::quote(text) != text)).then(|| {
        Problem::new("this `!CODE` makes a command, and reads a text with special characters from a lookup or a fact")
            .help("give the command as a list of words without a shell, or make it in a `!CODE` of its own")
    })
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
