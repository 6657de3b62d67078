//! Reads small settings files: mappings with known keys. All problems are collected.

use std::path::Path;
use suil_base::core::{FileId, Place, Problem, Problems, Result};
use suil_base::data::{KeyReader, ResolvedScalar, YamlMap, YamlValue, load_data_file};

/// A mapping that is being read. Its known keys are those that are read from it, as in [`KeyReader`].
pub struct SettingsReader<'a> {
    keys: KeyReader<'a>,
    /// The path to it, with a dot at the end; empty at the top.
    above: String,
    file: &'a str,
    pub problems: &'a mut Problems,
}

/// The mapping of a whole file; `None` if it is empty.
///
/// # Errors
/// The file is not valid YAML, or not a mapping.
pub fn load_mapping(shown: &Path, bytes: &[u8]) -> Result<Option<YamlValue>> {
    Ok(load_data_file(shown, bytes)?.map(|file| file.resolve_tags()).transpose()?.flatten())
}

/// The start of a file, as the place of a problem without one.
pub fn to_file_start(shown: &Path, bytes: &[u8]) -> Place {
    Place::start(FileId::new(shown, String::from_utf8_lossy(bytes).into_owned()))
}

impl<'a> SettingsReader<'a> {
    /// Reads `value` with `read`. A key that `read` does not ask for is a problem.
    pub fn read<T>(
        value: &'a YamlValue,
        file: &'a str,
        problems: &'a mut Problems,
        read: impl FnOnce(&mut SettingsReader) -> T,
    ) -> T {
        SettingsReader::new_partial(value, file, problems).read_whole(read)
    }

    /// Reads some keys of `value`, which may have others.
    pub fn new_partial(value: &'a YamlValue, file: &'a str, problems: &'a mut Problems) -> SettingsReader<'a> {
        SettingsReader { keys: KeyReader::new(value), above: String::new(), file, problems }
    }

    /// The mapping, if it is one.
    pub fn map(&self) -> Option<&'a YamlMap> {
        self.keys.map()
    }

    fn read_whole<T>(mut self, read: impl FnOnce(&mut SettingsReader) -> T) -> T {
        let first = self.problems.len();
        let settings = read(&mut self);

        // A misspelt key comes first, because it may be the cause of the other problems.
        let unknown = self.keys.report_unknown(|key| format!("unknown key `{}{key}` in `{}`", self.above, self.file));
        self.problems.splice(first..first, unknown);
        settings
    }

    /// Reads the mapping under `key`, which may only have the keys that `read` asks for.
    pub fn within<T>(&mut self, key: &str, read: impl FnOnce(&mut SettingsReader) -> T) -> Option<T> {
        let value = self.value(key)?;
        if value.map().is_none() {
            self.reject_value(key, value, "expected keys with values");
            return None;
        }
        let above = format!("{}{key}.", self.above);
        let reader = SettingsReader { keys: KeyReader::new(value), above, file: self.file, problems: self.problems };
        Some(reader.read_whole(read))
    }

    pub fn value(&self, key: &str) -> Option<&'a YamlValue> {
        self.keys.get(key)
    }

    /// The keys of the mapping under `key`, their places and their values.
    pub fn entries(&mut self, key: &str) -> Vec<(&'a str, Place, &'a YamlValue)> {
        let Some(value) = self.value(key) else { return Vec::new() };
        match value.map() {
            Some(map) => map.iter().map(|(name, entry)| (&**name, entry.key, &entry.value)).collect(),
            None => {
                self.reject_value(key, value, "expected keys with values");
                Vec::new()
            }
        }
    }

    /// Adds the problem that the value of `key` is invalid.
    pub fn reject_value(&mut self, key: &str, value: &YamlValue, expected: &str) {
        let found = match value.scalar() {
            Some(scalar) => format!("`{}`", scalar.text),
            None => value.type_name().to_owned(),
        };
        self.add_problem(key, format!("is {found}"), value.place, expected);
    }

    /// Adds a problem with `key`.
    pub fn add_problem(&mut self, key: &str, what: impl std::fmt::Display, place: Place, expected: &str) {
        let problem = Problem::new(format!("`{}{key}` {what}", self.above)).at(place);
        self.problems.push(problem.expected(expected));
    }

    /// Requires `version: 1`. `missing` is the problem of a file without the key.
    pub fn check_version(&mut self, missing: Problem) {
        match self.value("version") {
            None => self.problems.push(missing),
            Some(version) if version.scalar().is_some_and(|scalar| &*scalar.text == "1") => {}
            Some(version) => self.reject_value("version", version, "expected 1"),
        }
    }

    pub fn bool(&mut self, key: &str, default: bool) -> bool {
        let Some(value) = self.value(key) else { return default };
        match value.scalar().map(|scalar| scalar.resolved) {
            Some(ResolvedScalar::Bool(b)) => b,
            _ => {
                self.reject_value(key, value, "expected `true` or `false`");
                default
            }
        }
    }

    pub fn number(&mut self, key: &str, least: i64, default: usize) -> usize {
        let Some(value) = self.value(key) else { return default };
        let number = match value.scalar().map(|scalar| scalar.resolved) {
            Some(ResolvedScalar::Int(n)) if n >= least => usize::try_from(n).ok(),
            _ => None,
        };
        number.unwrap_or_else(|| {
            self.reject_value(key, value, &format!("expected a whole number from {least}"));
            default
        })
    }

    /// One of several words.
    pub fn choice(&mut self, key: &str, words: &[&str]) -> Option<String> {
        let value = self.value(key)?;
        // A plain `off` is a word here, although YAML reads it as a boolean.
        let found = value.scalar().map(|scalar| &*scalar.text).filter(|text| words.contains(text));
        if found.is_none() {
            let list = words.iter().map(|word| format!("`{word}`")).collect::<Vec<_>>().join(" or ");
            self.reject_value(key, value, &format!("expected {list}"));
        }
        found.map(str::to_owned)
    }
}
