//! Reads the keys of a mapping of settings, and finds the keys that nobody has asked for.

use super::{YamlMap, YamlValue};
use crate::core::{Place, Problem, Problems, nearest::find_nearest};
use indexmap::IndexSet;
use std::cell::RefCell;

/// A mapping whose known keys are those that it was asked for. So ask for every key, whatever the other values are, and
/// in the order in which a message should list them.
pub struct KeyReader<'a> {
    map: Option<&'a YamlMap>,
    known: RefCell<IndexSet<String>>,
}

impl<'a> KeyReader<'a> {
    /// A value that is not a mapping has no keys.
    pub fn new(value: &'a YamlValue) -> KeyReader<'a> {
        KeyReader { map: value.map(), known: RefCell::default() }
    }

    pub fn map(&self) -> Option<&'a YamlMap> {
        self.map
    }

    pub fn get(&self, key: &str) -> Option<&'a YamlValue> {
        self.known.borrow_mut().insert(key.to_owned());
        self.map?.get(key).map(|entry| &entry.value)
    }

    /// The keys that it was not asked for, with their places.
    pub fn list_unknown(&self) -> impl Iterator<Item = (&'a str, Place)> {
        let keys = self.map.into_iter().flatten().map(|(key, entry)| (&**key, entry.key));
        keys.filter(|(key, _)| !self.known.borrow().contains(*key))
    }

    /// Returns a problem for each unknown key, which lists the known keys. `describe` says what is wrong.
    pub fn report_unknown(&self, describe: impl Fn(&str) -> String) -> Problems {
        let report = |(key, place)| {
            let problem = Problem::new(describe(key)).at(place);
            self.suggest_key(key, problem.expected(format!("expected one of {}", self.format_known())))
        };
        self.list_unknown().map(report).collect()
    }

    /// Adds "did you mean" to a problem, if a known key is similar to `unknown_key`.
    pub fn suggest_key(&self, unknown_key: &str, problem: Problem) -> Problem {
        match find_nearest(unknown_key, self.known.borrow().iter().map(String::as_str)) {
            Some(near) => problem.help(format!("did you mean `{near}`?")),
            None => problem,
        }
    }

    /// The known keys in backticks. If a key also exists with `_file`, it is listed once.
    fn format_known(&self) -> String {
        let known = self.known.borrow();
        let is_file_form = |key: &str| key.strip_suffix("_file").is_some_and(|plain| known.contains(plain));

        let plain_keys: Vec<_> = known.iter().filter(|key| !is_file_form(key)).map(|key| format!("`{key}`")).collect();
        let list = plain_keys.join(", ");
        if plain_keys.len() == known.len() {
            return list;
        }
        format!("{list}; with `_file` after a key, its value is the path of a file with the value")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::data::load_data_file;

    #[test]
    fn the_known_keys_are_those_that_were_asked_for() {
        let file = load_data_file("a.yaml".as_ref(), b"port: 1\nhots: a\n").expect("YAML").expect("a mapping");
        let value = file.resolve_tags().expect("no tags").expect("a mapping");
        let keys = KeyReader::new(&value);
        assert_eq!(["port", "host", "port"].map(|key| keys.get(key).is_some()), [true, false, true]);

        let problems = keys.report_unknown(|key| format!("unknown key `{key}`"));
        assert_eq!(problems.len(), 1);
        assert_eq!(problems[0].what, "unknown key `hots`");
        assert_eq!(problems[0].place.map(|place| place.line), Some(2));
        assert_eq!(problems[0].expected.as_deref(), Some("expected one of `port`, `host`"));
        assert_eq!(problems[0].help.as_deref(), Some("did you mean `host`?"));
    }

    #[test]
    fn a_key_that_may_name_a_file_is_listed_once() {
        let known = ["a", "times", "a_file"].into_iter().map(str::to_owned).collect();
        let list = KeyReader { map: None, known: RefCell::new(known) }.format_known();
        assert!(list.starts_with("`a`, `times`; with `_file` after a key"), "{list}");
    }
}
