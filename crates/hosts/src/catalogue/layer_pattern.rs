//! One layer pattern: a path below `data/` with variables.

use super::name_glob::NameGlob;
use std::ops::Range;
use std::path::{Component, Path};
use std::sync::Arc;
use suil_base::core::{Place, Problem, Result, nearest::find_nearest};
use suil_base::data::YamlValue;

/// The variables of a pattern.
const VARIABLES: [(&str, PatternVariable); 5] = [
    ("node", PatternVariable::Node),
    ("role", PatternVariable::Role),
    ("family", PatternVariable::Family),
    ("release", PatternVariable::Release),
    ("module", PatternVariable::Module),
];

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum PatternVariable {
    Node,
    Role,
    Family,
    Release,
    Module,
}

/// One layer pattern, a path below `data/`.
#[derive(Clone, Debug)]
pub struct LayerPattern {
    pub text: String,
    pub place: Place,
    parts: Vec<PatternPart>,
    /// One glob for each folder and for the file name; `None` if only the path `text` matches.
    globs: Option<Arc<[NameGlob]>>,
}

#[derive(Clone, PartialEq, Debug)]
enum PatternPart {
    Text(String),
    Name(PatternVariable),
    /// A key of node files, such as `site`.
    Group(String),
}

/// Names that a key of node files cannot have, because they have a meaning already.
const TAKEN: [&str; 10] =
    ["name", "roles", "modules", "facts", "deployment", "after", "before_batch", "after_batch", "suil", "hierarchy"];

/// The known values of a node when its layers are searched for.
#[derive(Clone, Copy, Debug, Default)]
pub struct PatternValues<'a> {
    pub node: Option<&'a str>,
    pub role: Option<&'a str>,
    pub family: Option<&'a str>,
    pub release: Option<&'a str>,
    pub module: Option<&'a str>,
    /// The keys of the node's file that the hierarchy names.
    pub groups: &'a [(Arc<str>, Arc<str>)],
}

impl LayerPattern {
    pub fn read(value: &YamlValue) -> Result<LayerPattern, Problem> {
        let Some(text) = value.as_str() else {
            let what = format!("a layer of the `hierarchy` is {}", value.type_name());
            return Err(Problem::new(what).at(value.place).expected("expected a path such as `roles/{role}.yaml`"));
        };
        LayerPattern::parse(text, value.place)
    }

    pub fn parse(text: &str, place: Place) -> Result<LayerPattern, Problem> {
        let bad = |what: String| Problem::new(what).at(place);
        let mut parts = Vec::new();
        let mut rest = text;
        while let Some((before, after)) = rest.split_once('{') {
            let Some((name, after)) = after.split_once('}') else {
                return Err(bad(format!("layer `{text}` has an unclosed `{{`")));
            };
            let part = match VARIABLES.iter().find(|(known, _)| *known == name) {
                Some((_, variable)) => PatternPart::Name(*variable),
                None if is_group_key(name) => PatternPart::Group(name.to_owned()),
                None => return Err(unknown_variable_problem(text, name, place)),
            };
            parts.extend((!before.is_empty()).then(|| PatternPart::Text(before.to_owned())));
            parts.push(part);
            rest = after;
        }
        parts.extend((!rest.is_empty()).then(|| PatternPart::Text(rest.to_owned())));
        if leaves_workspace(text) {
            return Err(
                bad(format!("layer `{text}` is outside the workspace")).expected("expected a path below `data/`")
            );
        }
        let is_path = !text.contains('{') && !NameGlob::is_pattern(text);
        let globs = || text.split('/').map(|part| NameGlob::new(&to_glob(part))).collect();
        Ok(LayerPattern { text: text.to_owned(), place, parts, globs: (!is_path).then(globs) })
    }

    pub fn uses(&self, variable: PatternVariable) -> bool {
        self.parts.contains(&PatternPart::Name(variable))
    }

    pub fn is_for_all_nodes(&self) -> bool {
        self.parts.iter().all(|part| matches!(part, PatternPart::Text(_)))
    }

    /// True if the path depends on the operating system of the node.
    pub fn is_os(&self) -> bool {
        self.uses(PatternVariable::Family) || self.uses(PatternVariable::Release)
    }

    /// True if the pattern contains this variable and no other.
    pub fn uses_only(&self, variable: PatternVariable) -> bool {
        let others = |part: &PatternPart| match part {
            PatternPart::Text(_) => false,
            PatternPart::Name(other) => *other != variable,
            PatternPart::Group(_) => true,
        };
        self.uses(variable) && !self.parts.iter().any(others)
    }

    /// The keys of node files that the pattern contains.
    pub fn groups(&self) -> impl Iterator<Item = &str> {
        self.parts.iter().filter_map(|part| match part {
            PatternPart::Group(key) => Some(key.as_str()),
            PatternPart::Text(_) | PatternPart::Name(_) => None,
        })
    }

    /// The path below `data/`; `None` if a variable is not known yet, or the node has no such key.
    pub fn path(&self, known: PatternValues) -> Option<String> {
        let mut path = String::with_capacity(self.text.len() + 32);
        for part in &self.parts {
            path.push_str(match part {
                PatternPart::Text(text) => text,
                PatternPart::Name(PatternVariable::Node) => known.node?,
                PatternPart::Name(PatternVariable::Role) => known.role?,
                PatternPart::Name(PatternVariable::Family) => known.family?,
                PatternPart::Name(PatternVariable::Release) => known.release?,
                PatternPart::Name(PatternVariable::Module) => known.module?,
                PatternPart::Group(key) => known.groups.iter().find(|(own, _)| **own == **key).map(|(_, name)| name)?,
            });
        }
        Some(path)
    }

    /// True if this is the path for some values of the variables.
    pub fn matches(&self, path: &str) -> bool {
        let Some(globs) = &self.globs else { return path == self.text };
        let mut parts = path.split('/');
        globs.iter().all(|glob| parts.next().is_some_and(|part| glob.matches(part))) && parts.next().is_none()
    }

    /// The position of each of suil's own variables in a matching path.
    pub fn find_variables(&self, path: &str) -> Vec<(PatternVariable, Range<usize>)> {
        let to_variable = |(part, range): (&PatternPart, _)| match part {
            PatternPart::Name(variable) => Some((*variable, range)),
            _ => None,
        };
        self.locate_parts(path).into_iter().filter_map(to_variable).collect()
    }

    /// The name of a group in a matching path.
    pub fn find_group<'p>(&self, key: &str, path: &'p str) -> Option<&'p str> {
        let is_key = |part: &PatternPart| matches!(part, PatternPart::Group(own) if own == key);
        path.get(self.locate_parts(path).into_iter().find(|(part, _)| is_key(part))?.1)
    }

    /// A variable ends where the next text of the pattern begins.
    fn locate_parts(&self, path: &str) -> Vec<(&PatternPart, Range<usize>)> {
        let (mut located, mut start) = (Vec::new(), 0);
        for (index, part) in self.parts.iter().enumerate() {
            let rest = path.get(start..).unwrap_or_default();
            let length = match (part, self.parts.get(index + 1..).unwrap_or_default()) {
                (PatternPart::Text(text), _) => text.len(),
                (_, [PatternPart::Text(last)]) => rest.len().saturating_sub(last.len()),
                (_, [PatternPart::Text(next), ..]) => rest.find(next).unwrap_or(rest.len()),
                _ => rest.len(),
            };
            located.push((part, start..start + length));
            start += length;
        }
        located
    }

    /// The folder to list for the names that match this pattern, and the text before and after the name. The text after
    /// it may contain a slash.
    pub fn split(&self) -> (String, String, String) {
        let before = match self.parts.first() {
            Some(PatternPart::Text(text)) => text.as_str(),
            _ => "",
        };
        let after = match self.parts.iter().skip_while(|part| matches!(part, PatternPart::Text(_))).nth(1) {
            Some(PatternPart::Text(text)) => text.as_str(),
            _ => "",
        };
        let (folder, prefix) = before.rsplit_once('/').unwrap_or(("", before));
        (folder.to_owned(), prefix.to_owned(), after.to_owned())
    }
}

/// Converts a part of a pattern to a glob.
fn to_glob(part: &str) -> String {
    let mut out = String::new();
    let mut rest = part;
    while let Some((before, after)) = rest.split_once('{') {
        out.push_str(before);
        out.push('*');
        rest = after.split_once('}').map_or("", |(_, rest)| rest);
    }
    out + rest
}

/// True for a name that may be a key of node files.
fn is_group_key(name: &str) -> bool {
    let is_word = |c: char| c.is_ascii_alphanumeric() || c == '_' || c == '-';
    name.starts_with(|c: char| c.is_ascii_alphabetic()) && name.chars().all(is_word) && !TAKEN.contains(&name)
}

/// The problem of a variable that suil does not know and no node file has as a key.
pub fn unknown_variable_problem(pattern: &str, name: &str, place: Place) -> Problem {
    let known = VARIABLES.map(|(known, _)| format!("`{{{known}}}`")).join(", ");
    let problem = Problem::new(format!("layer `{pattern}` has an unknown variable `{{{name}}}`")).at(place);
    let problem = problem.expected(format!("expected one of {known}, or a key of node files"));
    match find_similar_variable(name) {
        Some(near) => problem.help(format!("did you mean `{{{near}}}`?")),
        None if is_group_key(name) => problem.help(format!(
            "add the key to the files of nodes: `{name}: NAME`, or delete this layer from the `hierarchy`"
        )),
        None => problem.help("choose another name: letters, digits, `-` and `_`, and no key that suil itself uses"),
    }
}

pub fn find_similar_variable(name: &str) -> Option<&'static str> {
    find_nearest(name, VARIABLES.map(|(known, _)| known))
}

/// True for an absolute path, and for one that leads out of the folder that contains `data/`.
fn leaves_workspace(text: &str) -> bool {
    let mut depth = 1;
    for part in Path::new(text).components() {
        depth += match part {
            Component::Normal(_) => 1,
            Component::CurDir => 0,
            Component::ParentDir => -1,
            Component::RootDir | Component::Prefix(_) => return true,
        };
        if depth < 0 {
            return true;
        }
    }
    false
}
