//! One test file of a module.

use crate::catalogue::{NodeHardware, NodeIdentity};
use crate::edition_line;
use crate::module::ModuleConfigHeader;
use std::path::Path;
use suil_base::core::{Place, PlainValue, Problem, Problems, nearest::find_nearest};
use suil_base::data::{self, YamlValue};

const KEYS: [&str; 12] = [
    "about",
    "node",
    "config",
    "others",
    "facts",
    "collected",
    "force",
    "resources",
    "operations",
    "after",
    "check",
    "fails",
];

/// A test: inputs and expected results. A result that the test does not name is not checked.
pub struct ModuleTestCase {
    pub module: String,
    pub test: String,
    pub header: ModuleConfigHeader,
    pub config: Option<YamlValue>,
    /// The configs of the node's other modules, by name.
    pub others: PlainValue,
    /// The resources that already exist on the node.
    pub facts: Vec<ModuleTestResource>,
    pub collected: Option<PlainValue>,
    pub force: bool,
    pub resources: Option<Vec<ModuleTestResource>>,
    pub operations: Option<Vec<(String, Place)>>,
    pub after: Option<Vec<ModuleTestResource>>,
    pub check: Option<Vec<(String, Place)>>,
    pub fails: Option<(String, Place)>,
    /// The start of the file, for problems without a better place.
    pub place: Place,
}

/// `kind name: {attributes}`, or just `kind name`.
pub struct ModuleTestResource {
    pub kind: String,
    pub name: String,
    pub attributes: PlainValue,
    /// The test says `unknown`: the node could not read this fact.
    pub unknown: bool,
    pub place: Place,
}

impl ModuleTestCase {
    /// Reads a test file.
    ///
    /// # Errors
    /// The file is not YAML, or has an unknown key or a wrong value.
    pub fn read(module: &str, test: &str, path: &Path, bytes: &[u8]) -> Result<ModuleTestCase, Problems> {
        let empty = || Problem::new(format!("module `{module}`: test `{test}` is empty"));
        let root =
            data::load_data_file(path, bytes)?.and_then(|tagged| tagged.resolve_tags().transpose()).transpose()?;
        let root = root.ok_or_else(empty)?;
        let mut problems = check_keys(&root, &KEYS);
        let mut reader = ModuleTestReader { root: &root, problems: &mut problems };
        let case = ModuleTestCase {
            module: module.to_owned(),
            test: test.to_owned(),
            header: reader.header(),
            config: root.get("config").cloned(),
            others: root.get("others").map(test_data_to_plain_value).unwrap_or_default(),
            facts: reader.resources("facts").unwrap_or_default(),
            collected: root.get("collected").map(test_data_to_plain_value),
            force: root.get("force").map(test_data_to_plain_value).and_then(|v| v.as_bool()).unwrap_or(false),
            resources: reader.resources("resources"),
            operations: reader.texts("operations"),
            after: reader.resources("after"),
            check: reader.texts("check"),
            fails: reader.texts("fails").and_then(|all| all.into_iter().next()),
            place: root.place,
        };
        if problems.is_empty() { Ok(case) } else { Err(problems) }
    }

    /// Returns a problem that names this test.
    pub fn problem(&self, what: &str) -> Problem {
        Problem::new(format!("module `{}`: test `{}`: {what}", self.module, self.test))
    }
}

const NODE_KEYS: [&str; 13] = [
    "name",
    "role",
    "roles",
    "family",
    "release",
    "id",
    "architecture",
    "cpus",
    "memory",
    "container",
    "ssh_user",
    "ssh_port",
    edition_line::KEY,
];

struct ModuleTestReader<'a> {
    root: &'a YamlValue,
    problems: &'a mut Problems,
}

impl ModuleTestReader<'_> {
    fn header(&mut self) -> ModuleConfigHeader {
        let node = self.root.get("node");
        if let Some(node) = node {
            self.problems.extend(check_keys(node, &[&NODE_KEYS[..], &NodeIdentity::KEYS].concat()));
        }
        let field = |name: &str| node.and_then(|node| node.get(name)).map(test_data_to_plain_value);
        let text = |name: &str, default: &str| match field(name) {
            Some(PlainValue::Str(text)) => text,
            _ => default.to_owned(),
        };
        let number = |name: &str, default: i64| field(name).and_then(|value| value.as_int()).unwrap_or(default);
        let usual = NodeHardware::example();
        let family = text("family", "debian");
        let mut identity = NodeIdentity::example().to_plain_value();
        for key in NodeIdentity::KEYS {
            // A version such as 24.10 is a text.
            let written = node.and_then(|node| node.get(key)).and_then(YamlValue::scalar).filter(|_| key == "version");
            written
                .map(|scalar| PlainValue::from(&*scalar.text))
                .or(field(key))
                .into_iter()
                .for_each(|value| identity.set(key, value));
        }
        let roles = field("roles")
            .and_then(|roles| roles.as_list()?.iter().map(|role| role.as_str().map(str::to_owned)).collect());
        if let Some(line) = node.and_then(|node| node.get(edition_line::KEY)) {
            self.problems.extend(edition_line::check_value(line).err());
        }

        ModuleConfigHeader {
            roles: roles.unwrap_or_else(|| vec![text("role", "test")]),
            identity,
            job_nodes: PlainValue::map(),
            os_layer_note: None,
            node: text("name", "test.example.com"),
            role: text("role", "test"),
            release: field("release").unwrap_or(PlainValue::Int(12)),
            id: Some(text("id", if family == "redhat" { "rocky" } else { &family })),
            family: Some(family),
            architecture: Some(text("architecture", &usual.architecture)),
            cpus: Some(number("cpus", usual.cpus)),
            memory: Some(number("memory", usual.memory)),
            is_container: Some(field("container") == Some(PlainValue::Bool(true))),
            ssh_user: text("ssh_user", "root"),
            ssh_port: field("ssh_port").and_then(|port| port.as_int()?.try_into().ok()).unwrap_or(22),
        }
    }

    /// Reads a list of texts, or one text.
    fn texts(&mut self, key: &str) -> Option<Vec<(String, Place)>> {
        let value = self.root.get(key)?;
        let items = value.list().unwrap_or(std::slice::from_ref(value));
        let mut texts = Vec::new();
        for item in items {
            match item.scalar() {
                Some(scalar) => texts.push((scalar.text.to_string(), item.place)),
                None => self.add_problem(item, "expected a string"),
            }
        }
        Some(texts)
    }

    fn resources(&mut self, key: &str) -> Option<Vec<ModuleTestResource>> {
        let value = self.root.get(key)?;
        let Some(items) = value.list() else {
            self.add_problem(value, "expected a list of `kind name` or `kind name: {attributes}`");
            return None;
        };
        let mut all = Vec::new();
        for item in items {
            let (id, place, attributes) =
                match (item.as_str(), item.map().and_then(|m| m.first().filter(|_| m.len() == 1))) {
                    (Some(text), _) => (text.to_owned(), item.place, PlainValue::map()),
                    (None, Some((key, slot))) => (key.to_string(), slot.key, test_data_to_plain_value(&slot.value)),
                    (None, None) => {
                        self.add_problem(item, "expected `kind name` or `kind name: {attributes}`");
                        continue;
                    }
                };
            let (kind, name) = id.split_once(' ').unwrap_or((&id, ""));
            let unknown = attributes.as_str() == Some("unknown");
            all.push(ModuleTestResource {
                kind: kind.to_owned(),
                name: name.trim().to_owned(),
                attributes,
                unknown,
                place,
            });
        }
        Some(all)
    }

    fn add_problem(&mut self, value: &YamlValue, expected: &str) {
        let problem = Problem::new(format!("a test has {} where it is not allowed", value.type_name()));
        self.problems.push(problem.at(value.place).expected(expected));
    }
}

fn check_keys(value: &YamlValue, known: &[&str]) -> Problems {
    let keys = value.map().into_iter().flatten().filter(|(key, _)| !known.contains(&&***key));
    keys.map(|(key, slot)| {
        let problem = Problem::new(format!("unknown key `{key}` in a test")).at(slot.key).expected(format!(
            "expected one of {}",
            known.iter().map(|k| format!("`{k}`")).collect::<Vec<_>>().join(", ")
        ));
        match find_nearest(key, known.iter().copied()) {
            Some(guess) => problem.help(format!("did you mean `{guess}`?")),
            None => problem,
        }
    })
    .collect()
}

/// Returns the value without places. Tests have no key, so a secret stays its ciphertext.
pub fn test_data_to_plain_value(value: &YamlValue) -> PlainValue {
    value.to_plain_value(&mut |cipher, _| PlainValue::Str(cipher.marker()))
}
