//! One test file of a module.

use crate::catalogue::{NodeHardware, NodeIdentity};
use crate::edition_line;
use crate::module::ModuleConfigHeader;
use std::path::Path;
use suil_base::core::{Place, PlainValue, Problem, Problems};
use suil_base::data::{self, KeyReader, YamlValue};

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

        let (keys, mut problems) = (KeyReader::new(&root), Problems::new());
        let mut reader = ModuleTestReader { root: &keys, problems: &mut problems };
        // It describes the test for people.
        keys.get("about");
        let case = ModuleTestCase {
            module: module.to_owned(),
            test: test.to_owned(),
            header: reader.header(),
            config: keys.get("config").cloned(),
            others: keys.get("others").map(test_data_to_plain_value).unwrap_or_default(),
            facts: reader.resources("facts").unwrap_or_default(),
            collected: keys.get("collected").map(test_data_to_plain_value),
            force: keys.get("force").map(test_data_to_plain_value).and_then(|v| v.as_bool()).unwrap_or(false),
            resources: reader.resources("resources"),
            operations: reader.texts("operations"),
            after: reader.resources("after"),
            check: reader.texts("check"),
            fails: reader.texts("fails").and_then(|all| all.into_iter().next()),
            place: root.place,
        };

        problems.splice(0..0, report_unknown_keys(&keys));
        if problems.is_empty() { Ok(case) } else { Err(problems) }
    }

    /// Returns a problem that names this test.
    pub fn problem(&self, what: &str) -> Problem {
        Problem::new(format!("module `{}`: test `{}`: {what}", self.module, self.test))
    }
}

struct ModuleTestReader<'a> {
    root: &'a KeyReader<'a>,
    problems: &'a mut Problems,
}

impl ModuleTestReader<'_> {
    fn header(&mut self) -> ModuleConfigHeader {
        let node = self.root.get("node").map(KeyReader::new);
        let written = |name: &str| node.as_ref()?.get(name);
        let field = |name: &str| written(name).map(test_data_to_plain_value);
        let text = |name: &str, default: &str| match field(name) {
            Some(PlainValue::Str(text)) => text,
            _ => default.to_owned(),
        };
        let number = |name: &str, default: i64| field(name).and_then(|value| value.as_int()).unwrap_or(default);

        let name = text("name", "test.example.com");
        let role = text("role", "test");
        let roles = field("roles")
            .and_then(|roles| roles.as_list()?.iter().map(|role| role.as_str().map(str::to_owned)).collect());
        let family = text("family", "debian");
        let usual = NodeHardware::example();
        let mut header = ModuleConfigHeader {
            node: name,
            roles: roles.unwrap_or_else(|| vec![role.clone()]),
            role,
            release: field("release").unwrap_or(PlainValue::Int(12)),
            id: Some(text("id", if family == "redhat" { "rocky" } else { &family })),
            family: Some(family),
            architecture: Some(text("architecture", &usual.architecture)),
            cpus: Some(number("cpus", usual.cpus)),
            memory: Some(number("memory", usual.memory)),
            is_container: Some(field("container") == Some(PlainValue::Bool(true))),
            ssh_user: text("ssh_user", "root"),
            ssh_port: field("ssh_port").and_then(|port| port.as_int()?.try_into().ok()).unwrap_or(22),
            identity: NodeIdentity::example().to_plain_value(),
            job_nodes: PlainValue::map(),
            os_layer_note: None,
        };
        let edition = written(edition_line::KEY);

        for key in NodeIdentity::KEYS {
            let Some(value) = written(key) else { continue };
            match value.scalar() {
                // A version such as 24.10 is a text.
                Some(scalar) if key == "version" => header.identity.set(key, &*scalar.text),
                _ => header.identity.set(key, test_data_to_plain_value(value)),
            }
        }

        self.problems.extend(node.iter().flat_map(report_unknown_keys));
        self.problems.extend(edition.and_then(|line| edition_line::check_value(line).err()));
        header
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

fn report_unknown_keys(keys: &KeyReader) -> Problems {
    keys.report_unknown(|key| format!("unknown key `{key}` in a test"))
}

/// Returns the value without places. Tests have no key, so a secret stays its ciphertext.
pub fn test_data_to_plain_value(value: &YamlValue) -> PlainValue {
    value.to_plain_value(&mut |cipher, _| PlainValue::Str(cipher.marker()))
}
