//! The value of one attribute, and the ways to read it.

use super::attributes::{ResourceAttributes, add_suggestion};
use crate::resource::shared::{AttributeDefault, AttributeType, AttributeValue, ResourceId};
use std::time::Duration;
use suil_base::core::{PlainValue, Problem, duration::parse_timeout};

/// An attribute that the declaration has.
#[derive(Clone, Copy)]
pub struct GivenAttribute<'a> {
    pub from: &'a ResourceAttributes<'a>,
    pub key: &'static str,
    pub value: &'a PlainValue,
}

type ReadValue<T> = fn(&GivenAttribute<'_>) -> Result<T, Problem>;

impl ResourceAttributes<'_> {
    /// Returns `None` if the attribute is omitted, or if module code has set it to `None`.
    pub fn read_optional<T>(&self, key: &'static str, read: ReadValue<T>) -> Result<Option<T>, Problem> {
        let value = self.values.get(key).filter(|value| !value.is_null());
        value.map(|value| read(&GivenAttribute { from: self, key, value })).transpose()
    }

    pub fn read_or_default<T: AttributeValue>(
        &self,
        key: &'static str,
        default: AttributeDefault,
        read: ReadValue<T>,
    ) -> Result<T, Problem> {
        if let Some(value) = self.read_optional(key, read)? {
            return Ok(value);
        }

        // Without a default value, an omitted list is empty, and any other attribute is required.
        let AttributeDefault::Value(yaml) = default else { return T::EMPTY.ok_or_else(|| self.missing_problem(key)) };

        // The default is text in YAML. It gets its type, and is then read as if the user had written it.
        let value = match T::TYPE {
            AttributeType::Flag => PlainValue::from(yaml == "yes"),
            AttributeType::Number => yaml.parse::<i64>().ok().into(),
            _ => yaml.trim_matches('"').into(),
        };
        read(&GivenAttribute { from: self, key, value: &value })
    }
}

impl GivenAttribute<'_> {
    /// `fault` continues the sentence that begins with the key.
    pub fn problem(&self, fault: &str) -> Problem {
        self.from.attribute_problem(self.key, fault)
    }

    pub fn wrong_type(&self, expected: &str) -> Problem {
        self.problem(&format!("is {}", self.value.type_name())).expected(format!("expected {expected}"))
    }

    pub fn unknown_choice(&self, word: &str, choices: &[&str]) -> Problem {
        let problem =
            self.problem(&format!("is `{word}`")).expected(format!("expected one of `{}`", choices.join("`, `")));
        add_suggestion(problem, word, choices)
    }

    pub fn text(&self) -> Result<String, Problem> {
        match self.value {
            PlainValue::Str(text) if text.contains('\0') => {
                Err(self.problem("contains a NUL byte").expected("expected text that a shell can store"))
            }
            PlainValue::Str(text) => Ok(text.clone()),
            _ => Err(self.wrong_type("a string")),
        }
    }

    /// Text for one line of a file on the node. The line break at the end of a YAML block (`|`) is removed.
    pub fn line(&self) -> Result<String, Problem> {
        self.from.check_line(self.key, &self.text()?)
    }

    pub fn lines(&self) -> Result<Vec<String>, Problem> {
        self.list()?.iter().map(|text| self.from.check_line(self.key, text)).collect()
    }

    /// A string or a whole number, as text: a uid, a version, a value of sysctl.
    pub fn text_or_number(&self) -> Result<String, Problem> {
        match self.value {
            PlainValue::Int(number) => Ok(number.to_string()),
            PlainValue::Str(_) => self.text(),
            _ => Err(self.wrong_type("a string or a whole number")),
        }
    }

    pub fn number(&self) -> Result<i64, Problem> {
        match self.value {
            PlainValue::Int(number) => Ok(*number),
            _ => Err(self.wrong_type("a whole number")),
        }
    }

    /// A duration such as `90s`, or a number of seconds.
    pub fn duration(&self) -> Result<Duration, Problem> {
        let text = self.text_or_number()?;
        parse_timeout(&text).ok_or_else(|| {
            self.problem(&format!("is `{}`", text.escape_debug()))
                .expected("expected a duration such as `90s`, `10m` or `1h`")
        })
    }

    /// A single string counts as a list of one.
    pub fn list(&self) -> Result<Vec<String>, Problem> {
        let read_item = |item: &PlainValue| match item {
            PlainValue::Str(text) if !text.contains('\0') => Ok(text.clone()),
            _ => Err(GivenAttribute { value: item, ..*self }.wrong_type("a list of strings")),
        };
        match self.value {
            PlainValue::Str(_) => Ok(vec![self.text()?]),
            PlainValue::List(items) => items.iter().map(read_item).collect(),
            _ => Err(self.wrong_type("a list of strings")),
        }
    }

    /// Other resources, each as `KIND NAME`.
    pub fn ids(&self) -> Result<Vec<ResourceId>, Problem> {
        let read_id = |id: String| match id.split_once(' ') {
            Some((kind, name)) if !name.is_empty() => Ok(ResourceId::new(kind, name)),
            _ => {
                let problem = self
                    .problem(&format!("contains `{id}`"))
                    .expected("expected resources, or their ids such as \"file /etc/motd\"");
                Err(if id.starts_with('/') { problem.help(format!("write `file {id}`")) } else { problem })
            }
        };
        self.list()?.into_iter().map(read_id).collect()
    }

    /// The name of a user or a group, or its number. It must not be read as an option, or as two names.
    pub fn account(&self) -> Result<String, Problem> {
        let name = self.text_or_number()?;
        if !name.trim().is_empty() && !name.starts_with('-') && !name.contains([':', '/', '\n', '\r']) {
            return Ok(name);
        }

        let problem = self
            .problem(&format!("is `{}`", name.escape_debug()))
            .expected("expected the name of an account, or its number");
        Err(match name.split_once(':') {
            Some((owner, group)) if self.key == "owner" => {
                problem.help(format!("write `owner: {owner}` and `group: {group}`"))
            }
            _ => problem,
        })
    }

    /// An absolute and clean path, without a slash at the end.
    pub fn path(&self) -> Result<String, Problem> {
        self.check_path(&self.text()?)
    }

    pub fn check_path(&self, path: &str) -> Result<String, Problem> {
        self.from.absolute_path(&format!("`{}`", self.key), path)
    }
}
