//! Searches the merged data of one node for braces.

use super::UnreplacedVariable;
use super::expressions::{
    advise_line, advise_tag, escape_braces, find_tag_in_text, find_untagged_path, guess_path, is_fact_name,
    list_expressions,
};
use super::text_purpose::TextPurpose;
use crate::library::{FOR_ANSIBLE_KEY, RESOURCES_MODULE, VARS_KEY};
use crate::rules::Rule;
use std::collections::HashSet;
use std::sync::Arc;
use suil_base::core::nearest::is_misspelling;
use suil_base::core::{OrderBy, Place, Problem};
use suil_base::data::yaml::own_value_tags::{TextPiece, split_text};
use suil_base::data::{YamlEntry, YamlKind, YamlValue, yaml_value::LookupSource};

/// Templates do evaluate `ansible_managed`. The others contain the keys of resources, which are checked as keys.
const SKIPPED_KEYS: [&str; 5] = ["ansible_managed", "needs", "restart_on", "reload_on", "triggered_by"];

struct DataSearch<'a> {
    data: &'a YamlValue,
    module: Option<Arc<str>>,
    /// The values that a `!VALUE` or `!TEXT` of this module has led to.
    followed: HashSet<(&'a str, TextPurpose)>,
    found: Vec<UnreplacedVariable>,
}

/// The position of a value in the data.
#[derive(Clone, Copy)]
struct ValuePosition<'a> {
    keys: &'a [&'a str],
    is_list_item: bool,
    /// The purpose of the `!VALUE` or `!TEXT` that reads the value.
    read_for: Option<TextPurpose>,
}

pub fn find_unreplaced_variables(data: &YamlValue, modules: &[String]) -> Vec<UnreplacedVariable> {
    if !data.any(&may_name_a_value) {
        return Vec::new();
    }

    let has_module = |name: &str| modules.iter().any(|module| module == name);
    let mut search = DataSearch { data, module: None, followed: HashSet::new(), found: Vec::new() };
    for (key, entry) in data.map().into_iter().flatten() {
        search.module = match &**key {
            "deployment" => None,
            _ if has_module(key) => Some(key.clone()),
            VARS_KEY if has_module(RESOURCES_MODULE) => Some(RESOURCES_MODULE.into()),
            _ => continue,
        };
        search.followed.clear();
        search.check_value(&entry.value, ValuePosition { keys: &[key], is_list_item: false, read_for: None });
    }

    // A variable may be used in several ways, and the strictest one decides.
    let mut found = search.found;
    let mut reported = HashSet::new();
    found.order_by_key(|text| text.rule != Rule::UnreplacedVariable);
    found.retain(|text| reported.insert((text.module.clone(), text.problem.place)));
    found
}

fn may_name_a_value(kind: &YamlKind) -> bool {
    match kind {
        YamlKind::Map(map) => map.keys().any(|key| key.bytes().any(|byte| byte == b'{')),
        YamlKind::Lookup(lookup) => lookup.field.contains("{{"),
        _ => read_written_text(kind).is_some_and(|text| text.bytes().any(|byte| matches!(byte, b'{' | b'!'))),
    }
}

/// The text of a scalar, or of a password that is written in plain text.
fn read_written_text(kind: &YamlKind) -> Option<&str> {
    match kind {
        YamlKind::Scalar(scalar) => Some(&scalar.text),
        YamlKind::Secret(secret) if secret.is_written_in_clear => secret.known.as_ref()?.as_str(),
        _ => None,
    }
}

/// The path of a variable, or of a module's value, that the data has.
fn find_written_path(data: &YamlValue, name: &str) -> Option<String> {
    let (first, rest) = name.split_once('.').unwrap_or((name, ""));
    if data.get(VARS_KEY).is_some_and(|vars| vars.get(first).is_some()) {
        return Some(format!("{VARS_KEY}.{name}"));
    }
    (!rest.is_empty() && find_value(data, name).is_some()).then(|| name.to_owned())
}

fn find_value<'a>(data: &'a YamlValue, path: &str) -> Option<&'a YamlValue> {
    path.split('.')
        .try_fold(data, |value, key| value.get(key).or_else(|| value.list()?.get(key.parse::<usize>().ok()?)))
}

/// Returns the first variable or fact of the node that the text has in braces.
pub fn find_known_name(data: &YamlValue, text: &str) -> Option<String> {
    let expressions = list_expressions(text);
    let mut names = expressions.iter().flat_map(|expression| expression.list_names());
    names.find(|name| is_fact_name(name) || find_written_path(data, name).is_some()).map(str::to_owned)
}

impl<'a> DataSearch<'a> {
    fn check_value(&mut self, value: &'a YamlValue, position: ValuePosition<'_>) {
        let find_purpose = |text| position.read_for.unwrap_or_else(|| TextPurpose::of_value(position.keys, text));
        let key = position.keys.last().copied().filter(|_| !position.is_list_item);

        match &value.kind {
            YamlKind::Scalar(_) | YamlKind::Secret(_) if may_name_a_value(&value.kind) => {
                let Some(text) = read_written_text(&value.kind) else { return };
                self.check_text(text, value.place, find_purpose(text), key);
            }
            YamlKind::List(items) => {
                items.iter().for_each(|item| self.check_value(item, ValuePosition { is_list_item: true, ..position }));
            }
            YamlKind::Map(map) => {
                for (key, entry) in map.iter().filter(|(key, _)| !SKIPPED_KEYS.contains(&&***key)) {
                    self.check_key(key, entry, position.keys);
                    let keys = &[position.keys, &[&**key]].concat();
                    self.check_value(&entry.value, ValuePosition { keys, is_list_item: false, read_for: None });
                }
            }
            YamlKind::Lookup(lookup) if let Some(merge) = &lookup.merge => {
                merge.parts.iter().for_each(|part| self.check_value(part, position));
            }
            YamlKind::Lookup(lookup) if lookup.from == LookupSource::OwnValue => {
                self.follow_path(&lookup.field, find_purpose(""), position.keys);
            }
            YamlKind::Lookup(lookup) if lookup.from == LookupSource::Text => {
                let purpose = find_purpose(&lookup.field);
                self.check_tagged_text(&lookup.field, value.place, purpose);
                for piece in split_text(&lookup.field).unwrap_or_default() {
                    if let TextPiece::Path(path) = piece {
                        self.follow_path(path, purpose, position.keys);
                    }
                }
            }
            _ => {}
        }
    }

    fn follow_path(&mut self, path: &'a str, purpose: TextPurpose, reader_keys: &[&str]) {
        let Some(value) = find_value(self.data, path).filter(|_| !path.starts_with(FOR_ANSIBLE_KEY)) else { return };

        if self.followed.insert((path, purpose)) {
            // The fields of a mapping become fields of its reader.
            let keys = &[reader_keys, &[path.rsplit('.').next().unwrap_or(path)]].concat();
            self.check_value(value, ValuePosition { keys, is_list_item: false, read_for: Some(purpose) });
        }
    }

    fn check_key(&mut self, key: &str, entry: &YamlEntry, parent_keys: &[&str]) {
        if !key.contains('{') {
            return;
        }

        let mut text = key;
        if parent_keys == [RESOURCES_MODULE] {
            let subject = key.split_once(' ').map_or(key, |(_, subject)| subject);
            let (name, label) = subject.split_once(": ").unwrap_or((subject, ""));
            if entry.value.get("name").is_none()
                && let Some(found) = self.check_text(name, entry.key, TextPurpose::Identifier, Some("name"))
            {
                found.problem = std::mem::take(&mut found.problem)
                    .note("a key cannot read values, so add the attribute `name` below it");
            }
            text = label;
        }

        if let Some(found) = self.check_text(text, entry.key, TextPurpose::of_key(parent_keys), None) {
            found.problem.help = Some("a key cannot read other values: write the value itself".to_owned());
        }
    }

    /// In a `!TEXT`, `{{ port }}` becomes `{ port }`. Four braces are the way to write two, and `${{port}}` is for a shell.
    fn check_tagged_text(&mut self, text: &str, place: Place, purpose: TextPurpose) {
        let text = text.replace("{{{", "").replace("${{", "");
        let names = list_expressions(&text).into_iter().filter(|expression| expression.looks_like_jinja());
        let mut known = names.filter_map(|expression| find_known_name(self.data, text.get(expression.span)?));
        let Some(name) = known.next() else { return };

        let path = find_written_path(self.data, &name).or_else(|| guess_path(&name));
        let path = path.as_deref().unwrap_or("suil.NAME");
        let problem =
            Problem::new(format!("`{{{{ {name} }}}}` is not replaced: a `!TEXT` takes a path in single braces"))
                .at(place)
                .help(format!("write `{{{path}}}` in place of `{{{{ {name} }}}}`"));

        // That is also the way to write a placeholder of Caddy.
        let may_be_escape = text.contains(&format!("{{{{{VARS_KEY}."));
        self.add(problem, purpose.is_strict() || !may_be_escape);
    }

    fn check_text(
        &mut self,
        text: &str,
        place: Place,
        purpose: TextPurpose,
        key: Option<&str>,
    ) -> Option<&mut UnreplacedVariable> {
        let lead = key.map(|key| format!("{key}: ")).unwrap_or_default();

        if let Some(problem) = self.explain_missing_tag(&lead, text, place) {
            return self.add(problem, true);
        }

        let known_name = find_known_name(self.data, text);
        let is_jinja = list_expressions(text).first()?.looks_like_jinja();
        let may_be_foreign = purpose == TextPurpose::ContentOrCommand || !is_jinja;
        if known_name.is_none() {
            if let Some(problem) = self.explain_unknown_name(text).filter(|_| is_jinja) {
                return self.add(problem.at(place), purpose.is_strict());
            }
            if may_be_foreign {
                return None;
            }
        }

        let find_path = |name: &str| {
            let is_meant = !may_be_foreign || is_fact_name(name);
            find_written_path(self.data, name).or_else(|| guess_path(name).filter(|_| is_meant))
        };
        let name = known_name.as_deref().unwrap_or("…");
        let mut problem = Problem::new(format!("`{{{{ {name} }}}}` is not replaced in data, only in templates"))
            .at(place)
            .help(advise_line(&lead, text, place, &find_path));

        let is_strict = purpose == TextPurpose::Password || purpose == TextPurpose::Identifier && known_name.is_some();
        let mut of_jinja = list_expressions(text).into_iter().filter(|expression| expression.looks_like_jinja());
        let has_own_variable =
            of_jinja.any(|one| find_known_name(self.data, text.get(one.span).unwrap_or_default()).is_some());

        if known_name.is_none() {
            problem = problem.note("the node has no such value in `vars` either");
        }
        if !is_strict {
            problem = problem.note("to keep the braces for another program, write `{{{{ … }}}}` in a `!TEXT`");
        }
        self.add(problem, is_strict || has_own_variable)
    }

    /// Recognises a path in a text that has no `!TEXT`.
    fn explain_missing_tag(&self, lead: &str, text: &str, place: Place) -> Option<Problem> {
        // Caddy has placeholders of the same form, with other names.
        let is_known = |path: &&str| is_fact_name(path) || find_value(self.data, path).is_some();
        if let Some(path) = find_untagged_path(text).filter(is_known) {
            let problem = Problem::new(format!("`{{{path}}}` is not replaced, because the text has no `!TEXT`"))
                .at(place)
                .help(advise_tag(lead, text, place));
            return Some(problem);
        }

        if let Some(path) = find_tag_in_text(text).filter(is_known) {
            let escaped = escape_braces(text);
            let problem = Problem::new(format!("`!VALUE {path}` is not replaced inside a text"))
                .at(place)
                .help(advise_tag(lead, &escaped.replace(&format!("!VALUE {path}"), &format!("{{{path}}}")), place))
                .note(format!("a `!TEXT` reads that value as `{{{path}}}`"));
            return Some(problem);
        }
        None
    }

    /// Recognises a misspelt variable, and the variable of Ansible's loops outside a loop of another program.
    fn explain_unknown_name(&self, text: &str) -> Option<Problem> {
        let variables = self.data.get(VARS_KEY).and_then(YamlValue::map);
        let explain = |name: &str| {
            let problem = Problem::new(format!("`{{{{ {name} }}}}` is not replaced in data, only in templates"));
            if name.split('.').next() == Some("item") && !text.contains("item in ") {
                return Some(
                    problem.help("write a loop as one entry: `tools: !CODE '[package(item) for item in vars.tools]'`"),
                );
            }

            let meant = variables?.keys().find(|variable| is_misspelling(name, variable))?;
            Some(problem.help(format!("did you mean `{{vars.{meant}}}` in a `!TEXT`?")))
        };
        list_expressions(text).iter().flat_map(|expression| expression.list_names().take(1)).find_map(explain)
    }

    fn add(&mut self, problem: Problem, is_harmful: bool) -> Option<&mut UnreplacedVariable> {
        let rule = if is_harmful { Rule::UnreplacedVariable } else { Rule::BracesInText };
        self.found.push(UnreplacedVariable { module: self.module.clone(), rule, problem });
        self.found.last_mut()
    }
}
