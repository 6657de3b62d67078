//! Reads texts of the configuration with their places.

use super::super::go_template;
use super::ConfigText;
use crate::layer::settings_reader::SettingsReader;
use suil_base::core::{FileId, Place};
use suil_base::data::{ResolvedScalar, YamlValue};

impl SettingsReader<'_> {
    /// A text. Numbers keep their spelling: `tool_version: 1.10` is `1.10`.
    pub fn text(&mut self, key: &str) -> Option<ConfigText> {
        let value = self.value(key)?;
        let text = self.text_of(key, value, "expected a string")?;
        Some(text)
    }

    /// A text that may be a template.
    pub fn template(&mut self, key: &str) -> Option<ConfigText> {
        let text = self.text(key)?;
        self.check_template(key, text)
    }

    /// The text of a value.
    pub fn text_of(&mut self, key: &str, value: &YamlValue, expected: &str) -> Option<ConfigText> {
        match value.scalar().filter(|scalar| scalar.resolved != ResolvedScalar::Null) {
            Some(scalar) => Some(ConfigText { text: scalar.text.to_string(), at: value.place.into() }),
            None => {
                self.reject_value(key, value, expected);
                None
            }
        }
    }

    /// The text of a value, which may be a template.
    pub fn template_of(&mut self, key: &str, value: &YamlValue, expected: &str) -> Option<ConfigText> {
        let text = self.text_of(key, value, expected)?;
        self.check_template(key, text)
    }

    fn check_template(&mut self, key: &str, text: ConfigText) -> Option<ConfigText> {
        match go_template::check(&text.text) {
            Ok(()) => Some(text),
            Err(words) => {
                let place = self.place_of(key, &text);
                self.add_problem(
                    key,
                    format!("is not a valid template: {words}"),
                    place,
                    "expected a string with fields such as `{{ .Path }}`",
                );
                None
            }
        }
    }

    /// The place of a text under `key`, or that of the key.
    fn place_of(&self, key: &str, text: &ConfigText) -> Place {
        let entry = self.map().and_then(|map| map.get(key)).or_else(|| self.map().and_then(|map| map.values().next()));
        let file = entry.map_or_else(|| FileId::new(&text.at.file, ""), |entry| entry.key.file);
        Place { file, line: text.at.line, column: text.at.column, width: 0 }
    }

    /// A list of texts.
    pub fn texts(&mut self, key: &str) -> Option<Vec<ConfigText>> {
        let value = self.value(key)?;
        let Some(list) = value.list() else {
            self.reject_value(key, value, "expected a list of strings");
            return None;
        };
        Some(list.iter().filter_map(|item| self.text_of(key, item, "expected a string in this list")).collect())
    }

    /// Refuses patterns that begin with `!`. It negates in other tools, and here the pattern would match nothing.
    pub fn reject_negations(&mut self, key: &str) {
        for item in self.value(key).and_then(YamlValue::list).unwrap_or_default() {
            if let Some(pattern) = item.scalar().filter(|scalar| scalar.text.starts_with('!')) {
                let what = format!("has `{}`, but `!` does not negate a pattern", pattern.text);
                self.add_problem(
                    key,
                    what,
                    item.place,
                    "expected only what to match; `stacks.exclude` leaves stacks out",
                );
            }
        }
    }

    /// A list of patterns that may be templates.
    pub fn pattern_templates(&mut self, key: &str) -> Vec<ConfigText> {
        self.reject_negations(key);
        self.templates(key)
    }

    /// A list of texts that may be templates.
    pub fn templates(&mut self, key: &str) -> Vec<ConfigText> {
        let texts = self.texts(key).unwrap_or_default();
        texts.into_iter().filter_map(|text| self.check_template(key, text)).collect()
    }
}
