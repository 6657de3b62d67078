//! Puts a line break into every text field of every stock module. A value may come from the facts of another node, so
//! its second line must never become a setting or a command.

use std::collections::BTreeSet;
use std::sync::Arc;
use suil_base::core::{PlainValue, Problem, Problems};
use suil_base::data::load_data_file;
use suil_base::template::ModuleFiles;
use suil_hosts::catalogue::NodeIdentity;
use suil_hosts::library::stock_modules;
use suil_hosts::module::{Module, ModuleConfigHeader};
use suil_hosts::resource::{Facts, Resource, list_wanted_lines};

/// The fields whose text is written or run as it is. Each has the words with which its documentation says so.
const RAW: [(&str, &str); 13] = [
    ("apps.items[].build", "shell command"),
    ("apps.items[].migrate", "shell command"),
    ("certificates.items[].credentials", "the plugin's file"),
    ("files.files.*.content", "whole text"),
    ("files.files.*.secret", "whole text"),
    ("firewall.extra", "lines of nftables"),
    ("motd.contact", "shown as it is written"),
    ("motd.text", "text shown after login"),
    ("nginx.extra", "lines to add"),
    ("nginx.main_extra", "lines to add"),
    ("nginx.sites[].extra", "lines to add"),
    ("nginx.sites[].key", "private key"),
    ("services.health_checks.*.run", "for sh"),
];

/// Texts for the second line. A pattern may allow only words, digits or paths.
const SECOND_LINES: [&str; 3] = ["injected", "47114711", "/injected"];

/// Texts for a field that no test of its module sets.
const SAMPLES: [&str; 4] = ["sample", "1", "/sample", "https://example.com/sample"];

#[derive(Clone, PartialEq)]
enum Step {
    Field(String),
    Item,
    Key,
    Value,
}

/// The way from a module's config to a text, with the schema of that text.
struct TextField {
    steps: Vec<Step>,
    schema: PlainValue,
    doc: String,
}

/// A config from the tests of a module, with its node.
struct Example {
    case: PlainValue,
    header: ModuleConfigHeader,
}

#[test]
fn no_line_break_leaves_its_value() {
    let (mut wrong, mut count) = (BTreeSet::new(), 0);
    for folder in stock_modules() {
        let examples = read_examples(&folder);
        let finder = Arc::new(crate::modules::stock_modules::find_stock_module);
        let module = Module::load(&folder.name.clone(), Arc::new(folder), Some(finder));
        let mut fields = Vec::new();
        list_text_fields(&module.json_schema().expect("a schema").unwrap_or_default(), Vec::new(), &mut fields);
        for field in fields {
            let name = format!("{}{}", module.name(), format_steps(&field.steps));
            match RAW.iter().find(|(raw, _)| *raw == name) {
                Some((_, words)) => assert!(field.doc.contains(words), "{name}: {}", field.doc),
                None => wrong.extend(try_field(&module, &examples, &field).map(|fault| format!("{name}: {fault}"))),
            }
            count += 1;
        }
    }
    assert!(count > 200, "{count}");
    assert!(wrong.is_empty(), "{}", Vec::from_iter(wrong).join("\n"));
}

/// Returns the fault, if a second line escapes, or if no example shows that the line break is what is refused.
fn try_field(module: &Module, examples: &[Example], field: &TextField) -> Option<String> {
    let mut last_refusal = String::new();
    let mut systems = BTreeSet::new();
    for example in examples {
        let config = example.case.get("config").cloned().unwrap_or_else(PlainValue::map);
        let own = find_text(&config, &field.steps);
        let default = field.schema.get("default").and_then(PlainValue::as_str).map(str::to_owned);
        // One example of each family is enough for a field that it does not set.
        if own.is_none() && systems.contains(&example.header.family) {
            continue;
        }
        for text in own.into_iter().chain(default).chain(SAMPLES.map(str::to_owned)) {
            let Some(control) = set_text(&config, &field.steps, &text) else { break };
            let refusal = build_resources(module, example, &control).err();
            let mut is_always_refused = true;
            for (end, second) in ['\n', '\r'].into_iter().flat_map(|end| SECOND_LINES.map(|second| (end, second))) {
                let broken = set_text(&config, &field.steps, &format!("{}{end}{second}", text.trim_end()))?;
                match build_resources(module, example, &broken) {
                    Ok(resources) => {
                        is_always_refused = false;
                        let escaped = resources.iter().find(|one| has_own_line(&***one, &example.header, end, second));
                        if let Some(resource) = escaped {
                            return Some(format!("{end:?} starts a line in `{}`", resource.id()));
                        }
                    }
                    Err(problems) => is_always_refused &= problems.iter().any(|problem| is_of_schema(problem, field)),
                }
            }
            if is_always_refused {
                return None;
            }
            last_refusal = refusal.iter().flatten().map(|problem| problem.what.clone()).collect();
            if refusal.is_none() {
                systems.insert(example.header.family.clone());
                break;
            }
        }
    }
    systems.is_empty().then(|| format!("no test of the module has a value for it: {last_refusal}"))
}

/// True if the schema alone refuses a text of this field, whatever the other values are.
fn is_of_schema(problem: &Problem, field: &TextField) -> bool {
    let is_strict = ["pattern", "enum", "format", "anyOf"].iter().any(|key| field.schema.get(key).is_some());
    let name = field.steps.iter().rev().find_map(|step| if let Step::Field(name) = step { Some(name) } else { None });
    is_strict
        && problem.notes.iter().any(|note| note.text.starts_with("rule"))
        && name.is_some_and(|name| problem.what.contains(name.as_str()))
}

/// True if `second` begins a line of a file or a script, and is not inside quotes that began on the line before.
fn has_own_line(resource: &dyn Resource, header: &ModuleConfigHeader, end: char, second: &str) -> bool {
    let facts = Facts { family: header.family.clone().unwrap_or_default(), ..Facts::default() };
    let mut texts: Vec<String> = resource.texts().into_iter().map(|(_, text)| text.to_string()).collect();
    if texts.is_empty() {
        texts.extend(list_wanted_lines(resource, &facts).into_iter().map(|line| format!("\n{line}")));
    }
    let scripts = ["run", "only_if", "unless", "read", "repair", "undo", "validate"];
    let attributes = &resource.declaration().attributes;
    texts.extend(scripts.iter().filter_map(|name| attributes.get(name)?.as_str()).map(str::to_owned));
    texts.iter().any(|text| {
        text.match_indices(&format!("{end}{second}")).any(|(at, _)| {
            let joined = text[..at].replace(&format!("{end}{second}"), "").replace("\\'", "");
            let before = joined.rsplit('\n').next().unwrap_or_default();
            !['\'', '"'].iter().any(|quote| before.matches(*quote).count() % 2 == 1)
        })
    })
}

fn build_resources(module: &Module, example: &Example, data: &PlainValue) -> Result<Vec<Arc<dyn Resource>>, Problems> {
    let tagged = load_data_file("data.yaml".as_ref(), data.to_json().as_bytes())?.expect("a mapping");
    let mut config = module.test_config(tagged.resolve_tags()?.as_ref(), &example.header)?;
    let read = |name: &String| (name.clone(), example.case.get_path(&["others", name]).cloned().unwrap_or_default());
    config.others = module.list_read_modules().iter().map(read).collect();
    let mut facts = example.case.get("collected").cloned().unwrap_or_else(PlainValue::map);
    for fact in module.declare_facts(&Arc::new(config.clone()))? {
        let value = facts.get(&fact.name).cloned().unwrap_or_else(|| fact.value_if_missing());
        facts.set(&fact.name, value);
    }
    module.resources(&Arc::new(module.add_facts(config, Some(&facts), &Default::default())?))
}

fn read_examples(folder: &dyn ModuleFiles) -> Vec<Example> {
    let read = |path: &String| {
        let case = load_data_file(path.as_ref(), &folder.read(path).ok()??).ok()??.resolve_tags().ok()??;
        let case = case.to_plain_value(&mut |_, _| PlainValue::Null);
        let node = |key: &str| case.get_path(&["node", key]);
        let family = node("family").and_then(PlainValue::as_str).unwrap_or("debian");
        let header = ModuleConfigHeader {
            node: "test.example.com".to_owned(),
            family: Some(family.to_owned()),
            id: Some(node("id").and_then(PlainValue::as_str).unwrap_or(family).replace("redhat", "rocky")),
            release: node("release").cloned().unwrap_or(PlainValue::Int(if family == "debian" { 12 } else { 9 })),
            architecture: Some("x86_64".to_owned()),
            identity: NodeIdentity::example().to_plain_value(),
            ssh_user: "root".to_owned(),
            ssh_port: 22,
            ..ModuleConfigHeader::default()
        };
        case.get("fails").is_none().then_some(Example { case, header })
    };
    folder.walk("tests").expect("a folder").iter().filter_map(read).collect()
}

fn list_text_fields(schema: &PlainValue, steps: Vec<Step>, fields: &mut Vec<TextField>) {
    let below = |step: Step| [steps.clone(), vec![step]].concat();
    let inner = schema.get("anyOf").and_then(PlainValue::as_list).filter(|all| all[1].to_json().contains("null"));
    let (doc, schema) = (schema.get("description"), inner.map_or(schema, |all| &all[0]));
    let doc = doc.and_then(PlainValue::as_str).unwrap_or_default().to_owned();
    match schema.get("type").and_then(PlainValue::as_str) {
        Some("object") => {
            for (name, field) in schema.get("properties").and_then(PlainValue::as_map).into_iter().flatten() {
                list_text_fields(field, below(Step::Field(name.clone())), fields);
            }
            if let Some(value) = schema.get("additionalProperties").filter(|value| value.as_map().is_some()) {
                list_text_fields(schema.get("propertyNames").unwrap_or(&PlainValue::map()), below(Step::Key), fields);
                list_text_fields(value, below(Step::Value), fields);
            }
        }
        Some("array") => list_text_fields(schema.get("items").expect("items"), below(Step::Item), fields),
        Some("integer" | "number" | "boolean") => {}
        _ => fields.extend((!steps.is_empty()).then(|| TextField { steps, schema: schema.clone(), doc })),
    }
}

fn format_steps(steps: &[Step]) -> String {
    let format = |step: &Step| match step {
        Step::Field(name) => format!(".{name}"),
        Step::Item => "[]".to_owned(),
        Step::Key => " (a key)".to_owned(),
        Step::Value => ".*".to_owned(),
    };
    steps.iter().map(format).collect()
}

/// The first text that the config has at this path.
fn find_text(value: &PlainValue, steps: &[Step]) -> Option<String> {
    let Some((step, rest)) = steps.split_first() else {
        return value.as_str().map(str::to_owned).or_else(|| value.as_int().map(|number| number.to_string()));
    };
    match step {
        Step::Field(name) => find_text(value.get(name)?, rest),
        Step::Item => value.as_list()?.iter().find_map(|item| find_text(item, rest)),
        Step::Key => value.as_map()?.keys().next().cloned(),
        Step::Value => value.as_map()?.values().find_map(|item| find_text(item, rest)),
    }
}

/// Replaces that text, or adds one; `None` if the config has no item that could have it.
fn set_text(value: &PlainValue, steps: &[Step], text: &str) -> Option<PlainValue> {
    let Some((step, rest)) = steps.split_first() else { return Some(text.into()) };
    let choose = |items: Vec<&PlainValue>| items.iter().position(|item| find_text(item, rest).is_some()).unwrap_or(0);
    let mut map = value.as_map().cloned().unwrap_or_default();
    match step {
        Step::Field(name) => {
            drop(map.insert(name.clone(), set_text(map.get(name).unwrap_or(&PlainValue::Null), rest, text)?))
        }
        Step::Item => {
            let mut items = value.as_list().filter(|items| !items.is_empty()).unwrap_or(&[PlainValue::Null]).to_vec();
            let at = choose(items.iter().collect());
            items[at] = set_text(&items[at], rest, text)?;
            return Some(PlainValue::from(items));
        }
        Step::Key => {
            let first = map.shift_remove_index(0).map_or_else(|| "sample".into(), |(_, first)| first);
            map.insert(text.to_owned(), first);
        }
        Step::Value => {
            if map.is_empty() {
                map.insert("sample".to_owned(), PlainValue::Null);
            }
            let at = choose(map.values().collect());
            let (_, item) = map.get_index_mut(at)?;
            *item = set_text(item, rest, text)?;
        }
    }
    Some(PlainValue::Map(map))
}
