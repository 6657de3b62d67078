//! `!LOOKUP {…}`: every option is checked when the file is loaded.

use super::super::yaml_value::{IpFilter, LookupQuery, LookupSource, SelfInclusion};
use super::super::{ResolvedScalar, TaggedValue, YamlValue};
use super::own_value_tags::is_dotted_path;
use crate::core::{Place, Problem, Problems, nearest::find_nearest};

/// The keys of a `!LOOKUP`.
pub const LOOKUP_OPTIONS: [&str; 14] = [
    "field",
    "nodes",
    "role",
    "module",
    "where",
    "ip",
    "format",
    "self",
    "from",
    "required",
    "one",
    "fields",
    "same",
    "environment",
];

/// Parses the mapping of a `!LOOKUP` at `place`. `key` is the key of the lookup, for messages.
pub fn parse(node: &TaggedValue, place: Place, key: &str) -> Result<LookupQuery, Problems> {
    if !node.is_map() {
        return Err(not_a_mapping_problem(node, place, key).into());
    }
    let mut read = LookupParser { node, key, place, problems: Problems::new() };
    read.check_names();
    let fields = read.read_fields();
    let lookup = LookupQuery {
        field: match node.get("fields") {
            Some(_) => fields.iter().map(|(_, path)| path.as_str()).collect::<Vec<_>>().join(", "),
            None => read.field(),
        },
        fields,
        merge: None,
        same: read.read_names("same"),
        nodes: read.text("nodes").unwrap_or_else(|| "*".to_owned()),
        roles: read.read_names("role"),
        modules: read.read_names("module"),
        groups: read.read_groups(),
        environments: read.read_names("environment"),
        ip: read.read_choice("ip", &[("v4", IpFilter::V4), ("v6", IpFilter::V6), ("any", IpFilter::Any)]),
        format: read.format(),
        self_: read
            .read_choice(
                "self",
                &[
                    ("include", SelfInclusion::Include),
                    ("exclude", SelfInclusion::Exclude),
                    ("only", SelfInclusion::Only),
                ],
            )
            .unwrap_or(SelfInclusion::Include),
        from: read
            .read_choice("from", &[("data", LookupSource::Data), ("facts", LookupSource::Facts)])
            .unwrap_or(LookupSource::Data),
        required: read.flag("required").unwrap_or(true),
        one: read.flag("one").unwrap_or(false),
    };
    if read.problems.is_empty() { Ok(lookup) } else { Err(read.problems) }
}

fn not_a_mapping_problem(node: &TaggedValue, place: Place, key: &str) -> Problem {
    let text = node.plain().and_then(YamlValue::scalar).map(|s| s.text.to_string()).filter(|text| !text.is_empty());
    let found = match &text {
        Some(text) => format!("`{text}`"),
        None if node.is_list() => "a list".to_owned(),
        None => "nothing".to_owned(),
    };
    let field = text.unwrap_or_else(|| "module.key".to_owned());
    Problem::new(format!("the lookup at `{key}` has no options"))
        .at(place)
        .expected(format!("expected a mapping, found {found}"))
        .help(format!("write `!LOOKUP {{field: {field}}}`, or `!VALUE {field}` for the value of the same node"))
}

/// A number counts as its text, as it does in the file of a node.
fn read_group_name(value: &YamlValue) -> Option<String> {
    let scalar = value.scalar()?;
    let is_name = matches!(scalar.resolved, ResolvedScalar::Str | ResolvedScalar::Int(_)) && !scalar.text.is_empty();
    is_name.then(|| scalar.text.to_string())
}

struct LookupParser<'a> {
    node: &'a TaggedValue,
    key: &'a str,
    place: Place,
    problems: Problems,
}

impl LookupParser<'_> {
    fn check_names(&mut self) {
        let members = self.node.members();
        let unknown: Vec<(&str, Place)> = members
            .iter()
            .filter(|(name, _)| !LOOKUP_OPTIONS.contains(&&***name))
            .map(|(n, m)| (&**n, m.key))
            .collect();
        let Some((first, place)) = unknown.first().copied() else {
            return;
        };
        let names: Vec<&str> = unknown.iter().map(|(name, _)| *name).collect();
        let word = if names.len() == 1 { "option" } else { "options" };
        let mut problem =
            Problem::new(format!("the lookup at `{}` has the unknown {word} `{}`", self.key, names.join(", ")))
                .at(place)
                .expected(format!("expected one of `{}`", LOOKUP_OPTIONS.join("`, `")));
        if let Some(near) = find_nearest(first, LOOKUP_OPTIONS) {
            problem = problem.help(format!("did you mean `{near}`?"));
        }
        self.problems.push(problem);
    }

    /// The value of an option; an error if it has a tag.
    fn value(&mut self, option: &str, expected: &str) -> Option<YamlValue> {
        let member = self.node.get(option)?;
        let value = member.value.plain().cloned();
        if value.is_none() {
            self.refuse(option, member.value.place, expected, "a tag");
        }
        value
    }

    fn text(&mut self, option: &str) -> Option<String> {
        let value = self.value(option, "a string")?;
        match value.as_str() {
            Some(text) if !text.is_empty() => return Some(text.to_owned()),
            Some(_) => self.refuse(option, value.place, "a string", "an empty string"),
            None => self.refuse(option, value.place, "a string", value.type_name()),
        }
        None
    }

    /// One name, or a list of them.
    fn read_names(&mut self, option: &str) -> Vec<String> {
        let list = self.node.get(option).and_then(|member| member.value.plain().cloned());
        let Some((items, place)) = list.as_ref().and_then(|list| Some((list.list()?, list.place))) else {
            return self.text(option).into_iter().collect();
        };
        let read = |item: &YamlValue| item.as_str().filter(|name| !name.is_empty()).map(str::to_owned);
        let names = items.iter().map(read).collect::<Option<Vec<_>>>().unwrap_or_default();
        if names.is_empty() {
            self.refuse(option, place, "a name or a list of names", "another list");
        }
        names
    }

    /// The keys of `where`, each with one name or a list of them.
    fn read_groups(&mut self) -> Vec<(String, Vec<String>)> {
        const EXPECTED: &str = "keys of node files with their values, such as `{site: berlin}`";
        let Some(value) = self.value("where", EXPECTED) else { return Vec::new() };
        let Some(map) = value.map().filter(|map| !map.is_empty()) else {
            let found = if value.map().is_some() { "none" } else { value.type_name() };
            self.refuse("where", value.place, EXPECTED, found);
            return Vec::new();
        };

        let mut groups = Vec::new();
        for (key, entry) in map {
            let items = entry.value.list().unwrap_or(std::slice::from_ref(&entry.value));
            match items.iter().map(read_group_name).collect::<Option<Vec<_>>>() {
                Some(names) if !names.is_empty() => groups.push((key.to_string(), names)),
                _ => {
                    let found = if entry.value.list().is_some() { "another list" } else { entry.value.type_name() };
                    self.refuse("where", entry.value.place, "a name or a list of names", found);
                }
            }
        }
        groups
    }

    fn read_fields(&mut self) -> Vec<(String, String)> {
        const EXPECTED: &str = "keys with dotted paths, such as `{address: suil.address}`";
        let Some(value) = self.value("fields", EXPECTED) else { return Vec::new() };
        for (option, member) in ["field", "ip", "format"].iter().filter_map(|name| Some((name, self.node.get(name)?))) {
            let problem = Problem::new(format!("the lookup at `{}` has both `fields` and `{option}`", self.key));
            self.problems.push(problem.at(member.key).expected("expected one of the two"));
        }
        let Some(map) = value.map().filter(|map| !map.is_empty()) else {
            self.refuse(
                "fields",
                value.place,
                EXPECTED,
                if value.map().is_some() { "none" } else { value.type_name() },
            );
            return Vec::new();
        };
        let mut fields = Vec::new();
        for (name, entry) in map {
            match entry.value.as_str().filter(|path| is_dotted_path(path)) {
                Some(path) => fields.push((name.to_string(), path.to_owned())),
                None => self.refuse("fields", entry.value.place, "a dotted path such as `module.key`", "another value"),
            }
        }
        fields
    }

    fn field(&mut self) -> String {
        if self.node.get("field").is_none() {
            let is_misspelt = |name: &str| matches!(find_nearest(name, LOOKUP_OPTIONS), Some("field" | "fields"));
            if self.node.members().iter().any(|(name, _)| !LOOKUP_OPTIONS.contains(&&**name) && is_misspelt(name)) {
                return String::new();
            }
            self.problems.push(
                Problem::new(format!("the lookup at `{}` has no `field`", self.key))
                    .at(self.place)
                    .expected("expected `field`: the dotted path to read on each node"),
            );
            return String::new();
        }
        let field = self.text("field").unwrap_or_default();
        if field.split('.').any(str::is_empty) && !field.is_empty() {
            let place = self.node.get("field").map_or(self.place, |member| member.value.place);
            self.refuse("field", place, "a dotted path such as `module.key`", &format!("`{field}`"));
        }
        field
    }

    fn read_choice<T: Copy>(&mut self, option: &str, words: &[(&str, T)]) -> Option<T> {
        let names: Vec<&str> = words.iter().map(|(word, _)| *word).collect();
        let expected = format!("one of `{}`", names.join("`, `"));
        let value = self.value(option, &expected)?;
        let text = value.as_str().unwrap_or_default();
        let found = words.iter().find(|(word, _)| *word == text);
        if found.is_none() {
            let found = match value.scalar() {
                Some(scalar) if scalar.resolved == ResolvedScalar::Str => format!("`{}`", scalar.text),
                Some(scalar) => format!("`{}`, which is {}", scalar.text, value.type_name()),
                None => value.type_name().to_owned(),
            };
            self.refuse(option, value.place, &expected, &found);
        }
        found.map(|(_, value)| *value)
    }

    fn flag(&mut self, option: &str) -> Option<bool> {
        let value = self.value(option, "`true` or `false`")?;
        match value.scalar().map(|scalar| scalar.resolved) {
            Some(ResolvedScalar::Bool(flag)) => Some(flag),
            _ => {
                self.refuse(option, value.place, "`true` or `false`", value.type_name());
                None
            }
        }
    }

    fn format(&mut self) -> Option<String> {
        let format = self.text("format")?;
        let mut rest = &*format;
        while let Some(at) = rest.find(['{', '}']) {
            let (brace, after) = (rest.get(at..).unwrap_or_default(), rest.get(at + 1..).unwrap_or_default());
            let known = ["{{", "}}", "{value}", "{node}", "{role}"].iter().find_map(|known| brace.strip_prefix(known));
            let Some(next) = known else {
                let end = after.find('}').map_or(brace.len(), |end| end + 2);
                let found = format!("`{}`", brace.get(..end).unwrap_or(brace));
                let place = self.node.get("format").map_or(self.place, |member| member.value.place);
                self.refuse("format", place, "`{value}`, `{node}`, `{role}`, `{{` and `}}` only", &found);
                return None;
            };
            rest = next;
        }
        Some(format)
    }

    fn refuse(&mut self, option: &str, place: Place, expected: &str, found: &str) {
        self.problems.push(
            Problem::new(format!("`{option}` of the lookup at `{}` is not valid", self.key))
                .at(place)
                .expected(format!("expected {expected}, found {found}")),
        );
    }
}
