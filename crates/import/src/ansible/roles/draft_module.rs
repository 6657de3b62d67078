//! Writes the files of the module for one role.

use super::DraftSources;
use super::ansible_role::{AnsibleRole, read_role_name};
use super::module_todos::list_module_todos;
use super::role_files::RoleFiles;
use super::role_scope::{DraftField, RoleScope};
use super::starlark_code::{HELPERS, write_literal, write_string, write_wrapped};
use super::task_writer::TaskWriter;
use crate::ansible::secret_lookups::StoreCommands;
use crate::ansible::variable_module::is_identifier;
use crate::layer_text::{LayerValue, quote, write_entry};
use crate::untaken::UntakenItems;
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::{CollectMap, PlainValue};
use suil_hosts::library::STAYS_WITH_ANSIBLE;
use suil_hosts::module::list_called_functions;

pub struct DraftModule {
    pub name: String,
    /// The folder of the role.
    pub source: String,
    /// The tasks of the role, and the handlers that they notify.
    pub task_count: usize,
    pub converted_count: usize,
    pub todo_count: usize,
    /// By their paths in the module.
    pub files: BTreeMap<String, Vec<u8>>,
    pub stores: StoreCommands,
}

impl DraftModule {
    pub fn write(sources: &DraftSources, role: &AnsibleRole, untaken: &mut UntakenItems) -> DraftModule {
        let mut convert = |used_results| {
            let files = RoleFiles::copy(role, sources.roles, untaken);
            let mut writer = TaskWriter::new(RoleScope::new(sources, role), files, used_results);
            writer.scope.declare_own_variables();
            writer.write_role();
            writer
        };
        let used_results = convert(None).used_results;
        let writer = convert(Some(used_results));
        let (requires, todos) = (list_requirements(&writer), list_module_todos(&writer.scope));
        let (task_count, converted_count) = count_tasks(&writer, untaken);

        // A translation that is dropped takes its todos with it, so only the finished code can be counted.
        let (resources, functions) = (write_resources(&writer, &todos), write_functions(&writer.scope));
        let calls = [&resources, &functions].into_iter().flat_map(|code| list_called_functions(code));
        let todo_count = calls.filter(|name| name == "todo").count();

        let mut texts = BTreeMap::from([
            ("README.md", write_readme(role)),
            ("code/config.star", write_schema(&writer.scope.fields)),
            ("code/main.star", write_main(&writer, &resources, todo_count)),
            ("code/variables.star", functions),
            ("data/variables.yaml", write_data(&writer.scope)),
            ("requires.yaml", write_requirements(&requires)),
        ]);
        texts.retain(|_, text| !text.is_empty());
        let files = texts
            .into_iter()
            .map(|(path, text)| (path.to_owned(), text.into_bytes()))
            .chain(writer.files.copies)
            .collect_map();
        let name = role.module.clone();
        let source = role.play.as_ref().map_or(&role.shown, |section| &section.place).clone();
        DraftModule { name, source, task_count, converted_count, todo_count, files, stores: writer.scope.stores }
    }

    pub fn to_plain_value(&self) -> PlainValue {
        PlainValue::from_iter([
            ("module", PlainValue::from(&self.name)),
            ("source", PlainValue::from(&self.source)),
            ("tasks", PlainValue::from(self.task_count)),
            ("converted", PlainValue::from(self.converted_count)),
            ("todos", PlainValue::from(self.todo_count)),
        ])
    }
}

fn write_readme(role: &AnsibleRole) -> String {
    let origin = match &role.play {
        Some(section) => format!("`{}` in the play at {}", section.key, section.place),
        None => format!("the Ansible role `{}`", role.name),
    };
    format!("# {}\n\nA draft of {origin}.\n", role.module)
}

/// Returns the numbers of all tasks and of the converted ones, and lists the files that the draft does not reach.
fn count_tasks(writer: &TaskWriter, untaken: &mut UntakenItems) -> (usize, usize) {
    let (role, mut places) = (writer.scope.role, BTreeSet::new());
    for path in role.task_files.keys().filter(|path| !path.starts_with("handlers/")) {
        let own: Vec<String> = role.list_tasks(path).iter().map(|task| task.place()).collect();
        if !own.is_empty() && !own.iter().any(|place| writer.tally.contains_key(place)) {
            let name = path.rsplit('/').next().unwrap_or_default();
            untaken.add(
                &format!("{}/{path}", role.shown),
                0,
                name,
                "the draft lacks its tasks, because no converted task includes it",
            );
        }
        places.extend(own);
    }
    places
        .extend(role.list_handlers().iter().map(|task| task.place()).filter(|place| writer.tally.contains_key(place)));
    (places.len(), places.iter().filter(|place| writer.tally.get(*place) == Some(&true)).count())
}

fn list_requirements(writer: &TaskWriter) -> Vec<String> {
    let (roles, role) = (writer.scope.roles(), writer.scope.role);
    let plain = role.dependencies.iter().filter(|entry| entry.get("when").is_none());
    let found = plain.filter_map(|entry| roles.all.get(roles.find_beside(read_role_name(entry)?, role)?));
    let mut seen = BTreeSet::new();
    let names = found.map(|other| &other.module).chain(&writer.requires).filter(|name| seen.insert(*name));
    names.map(|name| quote(name)).collect()
}

/// Even a finished draft may take back the work of a later role, so only its owner can switch it on.
fn write_requirements(requires: &[String]) -> String {
    let list = if requires.is_empty() { String::new() } else { format!("requires: [{}]\n", requires.join(", ")) };
    format!("{list}{STAYS_WITH_ANSIBLE}: yes\n")
}

fn write_resources(writer: &TaskWriter, todos: &BTreeSet<String>) -> String {
    let mut body = String::new();
    todos.iter().for_each(|todo| write_wrapped(&mut body, 1, todo));
    ["wanted"]
        .into_iter()
        .chain(writer.lists.iter().map(String::as_str))
        .for_each(|list| write_wrapped(&mut body, 1, &format!("{list} = []")));
    body.push('\n');
    writer.lines.iter().for_each(|(depth, line)| write_wrapped(&mut body, depth + 1, line));
    format!("def resources(config):\n{}\n\n    return wanted\n", body.trim_end())
}

fn write_main(writer: &TaskWriter, resources: &str, todo_count: usize) -> String {
    let functions: Vec<&str> = writer.scope.functions.values().map(|function| function.name.as_str()).collect();
    let mut text = write_load(resources, "@stock//lib/ansible.star", &HELPERS)
        + &write_load(resources, "variables.star", &functions);
    if writer.files.copies.keys().any(|path| path.starts_with("templates/")) {
        text.push_str("\ntemplate_dialect = \"ansible\"\n");
    }
    if todo_count > 0 {
        text.push_str("\n# A todo stops only the nodes that reach it.\ntodo_scope = \"node\"\n");
    }
    format!("{text}\n{resources}").trim_start().to_owned()
}

fn write_functions(scope: &RoleScope) -> String {
    let mut text = String::new();
    for function in scope.functions.values() {
        text.push_str(&format!("\n# {}\ndef {}({}):\n", function.comment, function.name, function.parameters));
        function
            .body
            .iter()
            .for_each(|line| write_wrapped(&mut text, 1 + usize::from(line.starts_with(' ')), line.trim_start()));
    }
    (write_load(&text, "@stock//lib/ansible.star", &HELPERS) + &text).trim_start().to_owned()
}

/// The `load` statement for the `functions` that `code` calls.
fn write_load(code: &str, file: &str, functions: &[&str]) -> String {
    let calls = list_called_functions(code);
    let is_called = |name: &&&str| calls.iter().any(|call| call == *name);
    let names: Vec<String> = functions.iter().filter(is_called).map(|name| write_string(name)).collect();
    let mut text = String::new();
    if !names.is_empty() {
        write_wrapped(&mut text, 0, &format!("load({}, {})", write_string(file), names.join(", ")));
    }
    text
}

fn write_schema(fields: &BTreeMap<String, DraftField>) -> String {
    let (mut plain, mut quoted) = (String::new(), String::new());
    for (name, field) in fields {
        let rule = match &field.default {
            None => "if_given = True".to_owned(),
            Some(PlainValue::Null) => "optional = True".to_owned(),
            Some(value) => format!("default = {}", write_literal(value)),
        };
        let doc = field.doc.as_ref().map(|doc| format!(", doc = {}", write_string(doc))).unwrap_or_default();
        let open = field.kind.strip_suffix(')').unwrap_or(field.kind);
        let call = format!("{open}{}{rule}{doc}),", if open.ends_with('(') { "" } else { ", " });
        match is_identifier(name) {
            true => write_wrapped(&mut plain, 1, &format!("{name} = {call}")),
            false => write_wrapped(&mut quoted, 2, &format!("{}: {call}", write_string(name))),
        }
    }
    let quoted = if quoted.is_empty() { quoted } else { format!("    **{{\n{quoted}    }}\n") };
    if fields.is_empty() { "Config = schema()\n".to_owned() } else { format!("Config = schema(\n{plain}{quoted})\n") }
}

fn write_data(scope: &RoleScope) -> String {
    let to_entry =
        |(name, field): (&String, &DraftField)| Some((name.clone(), LayerValue::Tagged(field.data.clone()?)));
    let (entries, mut text): (Vec<_>, _) = (scope.fields.iter().filter_map(to_entry).collect(), String::new());
    if !entries.is_empty() {
        write_entry(&mut text, 0, &scope.role.module, &LayerValue::Map(entries));
    }
    text
}
