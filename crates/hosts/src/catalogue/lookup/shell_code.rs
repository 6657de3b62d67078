//! Keeps secrets and the values of other nodes from becoming code in the commands of the data. A node must not get root on another
//! one by reporting a fact.

use super::joined_text::TextUse;
use super::node_values::NodeValues;
use super::own_value::OwnValue;
use super::{NodeLookups, to_address};
use crate::library::{APPS_MODULE, RELEASE_STEPS, RESOURCES_MODULE};
use std::sync::Arc;
use suil_base::core::{Place, Problem, shell};
use suil_base::data::yaml_value::{LookupQuery, LookupSource, TextPart};
use suil_base::data::{YamlKind, YamlValue};

impl NodeLookups {
    fn is_text_with_secret(&self, lookup: &Arc<LookupQuery>) -> bool {
        let value = self.own.get(&to_address(lookup)).and_then(|(_, own)| own.value.as_ref());
        value.is_some_and(|value| matches!(&value.kind, YamlKind::Secret(cipher) if !cipher.parts.is_empty()))
    }

    /// The markers in `value` must be resolved.
    pub(super) fn has_foreign_value(&self, value: &YamlValue) -> bool {
        value.any(&|kind| match kind {
            YamlKind::Lookup(lookup) => {
                lookup.reads_other_nodes() || self.own.get(&to_address(lookup)).is_some_and(|(_, own)| own.is_foreign)
            }
            _ => false,
        })
    }
}

impl NodeValues<'_> {
    /// Resolves the commands below `path` in `resources` again, now with quotes. The kinds quote the items of a list themselves.
    pub(super) fn protect_commands(&mut self, value: &YamlValue, path: &[&str]) {
        let may_be_code =
            || self.workspace.schema_defaults().is_some_and(|all| all.may_be_code(RESOURCES_MODULE, path));
        if !value.any(&|kind| matches!(kind, YamlKind::Lookup(_))) || !self.problems.is_empty() || !may_be_code() {
            return;
        }
        self.protect_code(value, path);
    }

    /// The same for `build` and `migrate` in the data of `apps`.
    pub(super) fn protect_release_commands(&mut self, apps: &YamlValue) {
        let lists = apps.list_layer_values().into_iter().filter_map(|apps| apps.get("items"));
        for item in lists.flat_map(YamlValue::list_layer_values).filter_map(YamlValue::list).flatten() {
            for step in RELEASE_STEPS {
                let Some(command @ YamlValue { kind: YamlKind::Lookup(_), .. }) = item.get(step) else { continue };
                let path = ["items", "0", step];
                if self.workspace.schema_defaults().is_some_and(|all| all.may_be_code(APPS_MODULE, &path)) {
                    self.protect_code(command, &path);
                }
            }
        }
    }

    fn protect_code(&mut self, value: &YamlValue, path: &[&str]) {
        let is_foreign = self.lookups.has_foreign_value(value);

        match &value.kind {
            YamlKind::Map(map) => {
                map.iter().for_each(|(key, entry)| self.protect_commands(&entry.value, &[path, &[key]].concat()))
            }
            YamlKind::Lookup(lookup) if lookup.from == LookupSource::Code => {
                lookup.list_merged_parts().iter().for_each(|part| self.protect_commands(part, path));
            }
            YamlKind::Lookup(lookup) if lookup.from == LookupSource::Text => {
                let quoted = self.join_text(&lookup.field, value.place, TextUse::Code);
                self.lookups.own.insert(to_address(lookup), (lookup.clone(), OwnValue { is_foreign, ..quoted }));
            }
            YamlKind::Lookup(_) if is_foreign => self.problems.push(
                Problem::new("a whole command or resource cannot come from a lookup or a fact")
                    .at(value.place)
                    .help("write it here, and insert single values with `!TEXT \"ping {vars.address}\"`"),
            ),
            YamlKind::Lookup(lookup) if path.len() > 1 && self.lookups.is_text_with_secret(lookup) => {
                self.problems.push(
                    Problem::new("suil cannot quote the secret in a command that `!VALUE` copies")
                        .at(value.place)
                        .help("write the `!TEXT` here"),
                )
            }
            _ => {}
        }
    }

    /// Reads a value that follows the code `before`.
    pub(super) fn read_shell_word(
        &mut self,
        path: &str,
        before: &[TextPart],
        place: Place,
        own: &mut OwnValue,
    ) -> Vec<TextPart> {
        self.has_read_foreign_value = false;
        let mut parts = before.to_vec();
        for part in self.read_parts(path, place, own) {
            parts.push(match part {
                TextPart::Secret(cipher) => TextPart::ShellWord { cipher, can_be_quoted: can_quote_after(&parts) },
                other => other,
            });
        }

        let parts = parts.split_off(before.len());
        if !self.has_read_foreign_value {
            return parts;
        }

        let quote = |part: &TextPart| match part {
            TextPart::Plain(text) => TextPart::Plain(shell::quote(text)),
            secret => secret.clone(),
        };
        let quoted: Vec<TextPart> = parts.iter().map(quote).collect();
        if quoted != parts && !can_quote_after(before) {
            self.problems.push(
                Problem::new(format!(
                    "`{{{path}}}` has special characters, and suil cannot quote it at this place of the command"
                ))
                .at(place)
                .note("it comes from a lookup or a fact")
                .help("leave out the quotes around it, as in `\"Bearer \"{vars.token}`, because suil adds its own"),
            );
        }
        quoted
    }
}

/// False inside quotes, since another program often runs their content, and after syntax that has its own rules for quotes.
pub(super) fn can_quote_after(parts: &[TextPart]) -> bool {
    let texts =
        parts.iter().filter_map(|part| if let TextPart::Plain(text) = part { Some(text.as_str()) } else { None });
    let code: String = texts.collect();

    let has_own_rules = ["<<", "`", "#", "$(", "${", "$'", "eval "].iter().any(|syntax| code.contains(syntax));
    !has_own_rules && !code.ends_with(['\\', '$']) && shell::split(&code).is_some()
}
