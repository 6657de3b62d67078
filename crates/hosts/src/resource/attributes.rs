//! The attributes of one resource in module code, and their problems.

use super::{FileContent, ResourceId, SecretParts, files::path, find_kind};
use std::sync::Arc;
use std::time::Duration;
use suil_base::core::{Place, PlainValue, Problem, duration::parse_timeout, nearest::find_nearest};

/// The attributes of every resource.
#[derive(Clone, Debug)]
pub struct CommonAttributes {
    pub name: String,
    pub place: Option<Place>,
    pub needs: Vec<ResourceId>,
    pub declaration: Arc<ResourceDeclaration>,
}

impl CommonAttributes {
    /// For a resource that only a prune builds.
    pub fn without_declaration(kind: &'static str, name: &str) -> CommonAttributes {
        let declaration = ResourceDeclaration::new(kind, name, PlainValue::map());
        CommonAttributes { name: name.to_owned(), place: None, needs: Vec::new(), declaration: Arc::new(declaration) }
    }
}

/// A resource as declared in module code, without defaults.
#[derive(Clone, Debug)]
pub struct ResourceDeclaration {
    pub kind: &'static str,
    /// The name in module code.
    pub name: String,
    /// The attributes; without `content`, `source` and `template` if the kind has a content.
    pub attributes: PlainValue,
    pub content: Option<FileContent>,
    pub secrets: SecretParts,
}

impl ResourceDeclaration {
    pub fn new(kind: &'static str, name: &str, attributes: PlainValue) -> ResourceDeclaration {
        ResourceDeclaration { kind, name: name.to_owned(), attributes, content: None, secrets: SecretParts::default() }
    }
}

/// Implements the methods of [`super::Resource`] that are the same for every kind, from the field `common`.
#[macro_export]
macro_rules! common_methods {
    ($kind:expr) => {
        fn kind(&self) -> &'static str {
            $kind
        }

        fn name(&self) -> &str {
            &self.common.name
        }

        fn place(&self) -> Option<suil_base::core::Place> {
            self.common.place
        }

        fn needs(&self) -> Vec<$crate::resource::ResourceId> {
            self.common.needs.clone()
        }

        fn declaration(&self) -> &$crate::resource::ResourceDeclaration {
            &self.common.declaration
        }
    };
}

/// Implements the methods that a resource takes from the file in its field `file`.
#[macro_export]
macro_rules! file_content_methods {
    () => {
        fn wanted(&self) -> suil_base::core::PlainValue {
            self.file.wanted()
        }

        fn texts(&self) -> Vec<(String, String)> {
            self.file.texts()
        }

        fn hashed_contents(&self) -> Vec<&[u8]> {
            self.file.hashed_contents()
        }
    };
}

/// Implements the methods of [`common_methods`] for a resource that has them from the file in its field `file`.
#[macro_export]
macro_rules! file_methods {
    ($kind:expr) => {
        fn kind(&self) -> &'static str {
            $kind
        }

        fn name(&self) -> &str {
            self.file.name()
        }

        fn place(&self) -> Option<suil_base::core::Place> {
            self.file.place()
        }

        fn needs(&self) -> Vec<$crate::resource::ResourceId> {
            self.file.needs()
        }

        fn declaration(&self) -> &$crate::resource::ResourceDeclaration {
            self.file.declaration()
        }
    };
}

/// Reads attributes by name and type. Unknown names are reported before a resource is built.
#[derive(Debug)]
pub struct ResourceAttributes<'a> {
    pub kind: &'static str,
    pub name: &'a str,
    pub values: &'a PlainValue,
    /// The content of a file, which the module read from `content`, `source` or `template`.
    pub content: Option<FileContent>,
    pub secrets: SecretParts,
    pub place: Option<Place>,
}

impl<'a> ResourceAttributes<'a> {
    /// Attributes without a content and without secrets.
    pub fn new(kind: &'static str, name: &'a str, values: &'a PlainValue, place: Option<Place>) -> Self {
        ResourceAttributes { kind, name, values, content: None, secrets: SecretParts::default(), place }
    }

    /// A problem with this resource, at its place.
    pub fn problem(&self, what: &str) -> Problem {
        let problem = Problem::new(format!("{} `{}`: {what}", self.kind, self.name.escape_debug()));
        match self.place {
            Some(place) => problem.at(place),
            None => problem,
        }
    }

    /// A problem with one attribute. `fault` continues the sentence that begins with its key.
    pub fn attribute_problem(&self, key: &str, fault: &str) -> Problem {
        self.problem(&format!("`{key}` {fault}")).about_attribute(key)
    }

    pub fn missing_problem(&self, key: &str) -> Problem {
        self.attribute_problem(key, "is missing").expected(format!("expected `{key} = \"…\"`"))
    }

    fn wrong_type_problem(&self, key: &str, expected: &str, found: &PlainValue) -> Problem {
        self.attribute_problem(key, &format!("is {}", found.type_name())).expected(format!("expected {expected}"))
    }

    /// The value of `key`; `None` (as in Starlark) counts as missing.
    pub fn value(&self, key: &str) -> Option<&PlainValue> {
        self.values.get(key).filter(|value| !value.is_null())
    }

    /// # Errors
    /// The value is not a string.
    pub fn text(&self, key: &str) -> Result<Option<String>, Problem> {
        match self.value(key) {
            None => Ok(None),
            Some(PlainValue::Str(text)) if text.contains('\0') => {
                Err(self.attribute_problem(key, "contains a NUL byte").expected("expected text that a shell can store"))
            }
            Some(PlainValue::Str(text)) => Ok(Some(text.clone())),
            Some(other) => Err(self.wrong_type_problem(key, "a string", other)),
        }
    }

    /// Text for one line of a file on the node. The line break at the end of a YAML block (`|`) is removed.
    ///
    /// # Errors
    /// The value is not a string, or contains a line break.
    pub fn line(&self, key: &str) -> Result<Option<String>, Problem> {
        self.text(key)?.map(|text| self.check_line(key, &text)).transpose()
    }

    /// A list of such lines.
    ///
    /// # Errors
    /// An item is not a string, or contains a line break.
    pub fn lines(&self, key: &str) -> Result<Vec<String>, Problem> {
        self.list(key)?.unwrap_or_default().iter().map(|text| self.check_line(key, text)).collect()
    }

    /// Returns a text of `key` without its last line break.
    ///
    /// # Errors
    /// It contains another one. For systemd, a carriage return ends a line, too.
    pub fn check_line(&self, key: &str, text: &str) -> Result<String, Problem> {
        let text = text.strip_suffix('\n').unwrap_or(text);
        match text.contains(['\n', '\r']) {
            true => Err(self.attribute_problem(key, "contains a line break").expected("expected one line")),
            false => Ok(text.to_owned()),
        }
    }

    /// A string or a whole number, as text: a uid, a version, a value of sysctl.
    ///
    /// # Errors
    /// The value is neither.
    pub fn text_or_number(&self, key: &str) -> Result<Option<String>, Problem> {
        match self.value(key) {
            Some(PlainValue::Int(n)) => Ok(Some(n.to_string())),
            Some(PlainValue::Str(_)) | None => self.text(key),
            Some(other) => Err(self.wrong_type_problem(key, "a string or a whole number", other)),
        }
    }

    /// # Errors
    /// The value is missing, or is not a string.
    pub fn required(&self, key: &str) -> Result<String, Problem> {
        self.text(key)?
            .ok_or_else(|| self.attribute_problem(key, "is missing").expected(format!("expected `{key} = \"…\"`")))
    }

    /// # Errors
    /// The value is not a boolean.
    pub fn boolean(&self, key: &str) -> Result<Option<bool>, Problem> {
        match self.value(key) {
            None => Ok(None),
            Some(PlainValue::Bool(value)) => Ok(Some(*value)),
            Some(other) => Err(self.wrong_type_problem(key, "True or False", other)),
        }
    }

    /// # Errors
    /// The value is not a whole number.
    pub fn number(&self, key: &str) -> Result<Option<i64>, Problem> {
        match self.value(key) {
            None => Ok(None),
            Some(PlainValue::Int(value)) => Ok(Some(*value)),
            Some(other) => Err(self.wrong_type_problem(key, "a whole number", other)),
        }
    }

    /// A duration such as `90s`, or a number of seconds.
    ///
    /// # Errors
    /// The value is not a duration.
    pub fn duration(&self, key: &str) -> Result<Option<Duration>, Problem> {
        let Some(text) = self.text_or_number(key)? else { return Ok(None) };
        parse_timeout(&text).map(Some).ok_or_else(|| {
            self.attribute_problem(key, &format!("is `{}`", text.escape_debug()))
                .expected("expected a duration such as `90s`, `10m` or `1h`")
        })
    }

    /// A list of strings; `None` if it is missing. A single string counts as a list of one.
    ///
    /// # Errors
    /// The value or an item has another type.
    pub fn list(&self, key: &str) -> Result<Option<Vec<String>>, Problem> {
        match self.value(key) {
            None => Ok(None),
            Some(PlainValue::Str(_)) => Ok(self.text(key)?.map(|text| vec![text])),
            Some(PlainValue::List(items)) => items
                .iter()
                .map(|item| match item {
                    PlainValue::Str(text) if !text.contains('\0') => Ok(text.clone()),
                    other => Err(self.wrong_type_problem(key, "a list of strings", other)),
                })
                .collect::<Result<_, _>>()
                .map(Some),
            Some(other) => Err(self.wrong_type_problem(key, "a list of strings", other)),
        }
    }

    /// Other resources, by their ids.
    ///
    /// # Errors
    /// The value is not a list of `kind name`.
    pub fn ids(&self, key: &str) -> Result<Vec<ResourceId>, Problem> {
        self.list(key)?
            .unwrap_or_default()
            .into_iter()
            .map(|id| match id.split_once(' ') {
                Some((kind, name)) if !name.is_empty() => Ok(ResourceId::new(kind, name)),
                _ => {
                    let problem = self
                        .attribute_problem(key, &format!("contains `{id}`"))
                        .expected("expected resources, or their ids such as \"file /etc/motd\"");
                    Err(if id.starts_with('/') { problem.help(format!("write `file {id}`")) } else { problem })
                }
            })
            .collect()
    }

    /// One of the choices that the kind describes for `key`, the first of which is the default.
    ///
    /// # Errors
    /// The value is not one of them.
    pub fn choice(&self, key: &str) -> Result<&'static str, Problem> {
        let attribute = find_kind(self.kind).and_then(|kind| kind.attributes.iter().find(|known| known.name == key));
        let Some(choices @ [default, ..]) = attribute.map(|attribute| attribute.choices) else {
            return Err(self.attribute_problem(key, "has no choices in the description of its kind"));
        };

        let Some(text) = self.text(key)? else { return Ok(*default) };
        choices.iter().find(|choice| **choice == text).copied().ok_or_else(|| {
            let known: Vec<String> = choices.iter().map(|choice| format!("`{choice}`")).collect();
            let problem = self
                .attribute_problem(key, &format!("is `{text}`"))
                .expected(format!("expected one of {}", known.join(", ")));
            add_suggestion(problem, &text, choices)
        })
    }

    /// `ensure`: true for `present`.
    ///
    /// # Errors
    /// The value is neither `present` nor `absent`.
    pub fn present(&self) -> Result<bool, Problem> {
        Ok(self.choice("ensure")? == "present")
    }

    /// A file mode. It must be text: a bare number could be meant as octal or decimal.
    ///
    /// # Errors
    /// The value is not an octal mode.
    pub fn mode(&self, key: &str) -> Result<Option<u32>, Problem> {
        const EXPECTED: &str = "expected an octal mode in quotes with a leading zero, such as \"0644\"";
        match self.value(key) {
            None => Ok(None),
            Some(PlainValue::Str(text)) => path::parse_mode(text).map(Some).ok_or_else(|| {
                self.attribute_problem(key, &format!("is `{text}`, which is not octal")).expected(EXPECTED)
            }),
            Some(PlainValue::Int(number)) => {
                Err(self.attribute_problem(key, &format!("is the bare number {number}")).expected(EXPECTED))
            }
            Some(other) => Err(self.wrong_type_problem(key, EXPECTED.trim_start_matches("expected "), other)),
        }
    }

    /// The name of a user or a group, or its number.
    ///
    /// # Errors
    /// The name would be read as an option or as two names.
    pub fn account(&self, key: &str) -> Result<Option<String>, Problem> {
        match self.text_or_number(key)? {
            Some(name) if name.trim().is_empty() || name.starts_with('-') || name.contains([':', '/', '\n', '\r']) => {
                let problem = self
                    .attribute_problem(key, &format!("is `{}`", name.escape_debug()))
                    .expected("expected the name of an account, or its number");
                Err(match name.split_once(':').filter(|_| key == "owner") {
                    Some((owner, group)) => problem.help(format!("write `owner: {owner}` and `group: {group}`")),
                    None => problem,
                })
            }
            name => Ok(name),
        }
    }

    /// Checks that `path` is absolute and clean; returns it without a slash at the end.
    ///
    /// # Errors
    /// The path is relative, or contains `.`, `..` or a NUL byte.
    pub fn absolute_path(&self, what: &str, path: &str) -> Result<String, Problem> {
        let clean = path.starts_with('/')
            && !path.contains('\0')
            && !path.contains("//")
            && !path.split('/').any(|part| part == "." || part == "..");
        if !clean {
            let problem = self
                .problem(&format!("{what} `{}` is not a clean path", path.escape_debug()))
                .about_value(path)
                .expected("expected an absolute path without `.`, `..` and double slashes");
            return Err(match path.strip_prefix("~/") {
                Some(inside) => problem.help(format!("`~` is not expanded; write `/home/USER/{inside}`")),
                None => problem,
            });
        }
        Ok(if path == "/" { path.to_owned() } else { path.trim_end_matches('/').to_owned() })
    }

    /// The attributes of every resource. `name` identifies it on the node.
    ///
    /// # Errors
    /// `needs` does not contain resources.
    pub fn common(&self, name: impl Into<String>) -> Result<CommonAttributes, Problem> {
        Ok(CommonAttributes {
            name: name.into(),
            place: self.place,
            needs: self.ids("needs")?,
            declaration: Arc::new(self.declaration()),
        })
    }

    fn declaration(&self) -> ResourceDeclaration {
        let is_given = |(key, value): &(&String, &PlainValue)| {
            !value.is_null() && (self.content.is_none() || !["content", "source", "template"].contains(&key.as_str()))
        };
        let given = self.values.as_map().into_iter().flatten().filter(is_given);
        ResourceDeclaration {
            kind: self.kind,
            name: self.name.to_owned(),
            attributes: given.map(|(key, value)| (key.clone(), value.clone())).collect(),
            content: self.content.clone(),
            secrets: self.secrets.clone(),
        }
    }
}

/// Adds "did you mean" if a known word is similar.
pub fn add_suggestion(problem: Problem, word: &str, known: &[&str]) -> Problem {
    match find_nearest(word, known.iter().copied()) {
        Some(near) => problem.help(format!("did you mean `{near}`?")),
        None => problem,
    }
}
