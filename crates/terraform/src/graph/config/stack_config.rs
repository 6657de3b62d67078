//! Reads `.stackorder.yaml`, with the settings of instances.

use super::super::stack_key;
use super::ConfigText;
use crate::layer::settings_reader::{self, SettingsReader};
use serde::{Deserialize, Serialize};
use std::path::Path;
use suil_base::core::{OrderBy, Problem, Problems, Result};
use suil_base::data::YamlValue;

/// The configuration of a stack, or of one instance.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct StackConfig {
    pub depends_on: Vec<ConfigText>,
    pub ignore_inferred: Vec<ConfigText>,
    /// The instances in the order of their names; `None` if the file has none.
    pub instances: Option<Vec<(ConfigText, StackConfig)>>,
    pub workspace: Option<ConfigText>,
    pub backend_config: Vec<ConfigText>,
    pub var_files: Vec<ConfigText>,
    /// Patterns of files that it reads.
    pub watch: Vec<ConfigText>,
    pub env: Vec<EnvVarConfig>,
    pub tool: Option<String>,
    pub tool_version: Option<String>,
    pub environment: Option<ConfigText>,
    pub allowed_teams: Vec<String>,
    pub plan_output: Option<String>,
    pub prevent_destroy: Option<bool>,
}

/// An environment variable with its settings.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
pub struct EnvVarConfig {
    pub name: String,
    pub plan: Option<ConfigText>,
    pub apply: Option<ConfigText>,
    pub drift: Option<ConfigText>,
}

/// The key with the name of an instance in a list.
const NAME_KEY: &str = "name";

/// Prefixes that environment variables must not have, and names that are not allowed.
const PREFIXES: [&str; 5] = ["STACKORDER_", "SUIL_", "GITHUB_", "ACTIONS_", "RUNNER_"];
const NAMES: [&str; 2] = ["PATH", "HOME"];

impl StackConfig {
    /// Reads the file. An empty one has no settings.
    pub fn read(shown: &Path, bytes: &[u8]) -> Result<StackConfig> {
        let Some(value) = settings_reader::load_mapping(shown, bytes)? else { return Ok(StackConfig::default()) };
        let mut problems = Problems::new();
        let own = SettingsReader::read(&value, super::STACK_FILE, &mut problems, |reader| {
            let common = StackConfig::read_common(reader);
            StackConfig {
                instances: read_instances(reader),
                tool: reader.choice("tool", &["terraform", "tofu"]),
                tool_version: reader.text("tool_version").map(|text| text.text),
                ..common
            }
        });
        if problems.is_empty() { Ok(own) } else { Err(problems) }
    }

    /// Reads the settings that both a stack and an instance may have.
    fn read_common(reader: &mut SettingsReader) -> StackConfig {
        StackConfig {
            depends_on: read_stack_keys(reader, "depends_on"),
            ignore_inferred: read_stack_keys(reader, "ignore_inferred"),
            workspace: read_workspace(reader),
            backend_config: reader.templates("backend_config"),
            var_files: reader.templates("var_files"),
            env: read_env_vars(reader),
            environment: reader.template("environment"),
            allowed_teams: read_allowed_teams(reader).unwrap_or_default(),
            plan_output: reader.choice("plan_output", &["full", "summary"]),
            watch: reader.pattern_templates("watch"),
            prevent_destroy: reader.value("prevent_destroy").map(|_| reader.bool("prevent_destroy", false)),
            ..StackConfig::default()
        }
    }
}

/// `apply.allowed_teams` of a stack.
fn read_allowed_teams(reader: &mut SettingsReader) -> Option<Vec<String>> {
    reader.within("apply", |reader| {
        let texts = reader.texts("allowed_teams").unwrap_or_default();
        texts.into_iter().map(|text| text.text).collect()
    })
}

/// The keys of other stacks. Their format is checked after they are rendered.
fn read_stack_keys(reader: &mut SettingsReader, key: &str) -> Vec<ConfigText> {
    reader.templates(key)
}

fn read_workspace(reader: &mut SettingsReader) -> Option<ConfigText> {
    let text = reader.template("workspace")?;
    if super::super::go_template::is_template(&text.text) {
        return Some(text);
    }
    match check_workspace_name(&text.text) {
        None => Some(text),
        Some(expected) => {
            if let Some(value) = reader.value("workspace") {
                reader.reject_value("workspace", value, expected);
            }
            None
        }
    }
}

/// Why a text is not a valid name of a workspace.
pub fn check_workspace_name(name: &str) -> Option<&'static str> {
    name.contains(['/', ':', ' ', '\t']).then_some("expected a name without `/`, `:` and spaces")
}

/// Reads `env`.
pub fn read_env_vars(reader: &mut SettingsReader) -> Vec<EnvVarConfig> {
    let mut found = Vec::new();
    for (name, place, value) in reader.entries("env") {
        if let Some(expected) = check_env_var_name(name) {
            reader.add_problem("env", format!("names `{name}`"), place, expected);
            continue;
        }
        let mut variable = EnvVarConfig { name: name.to_owned(), ..EnvVarConfig::default() };
        match value.map() {
            None => {
                let expected = "expected a string, or the keys `plan`, `apply`, `drift`";
                let text = reader.template_of(&format!("env.{name}"), value, expected);
                variable.plan = text.clone();
                variable.apply = text.clone();
                variable.drift = text;
            }
            Some(map) => {
                for (mode, entry) in map.iter() {
                    let slot = match &**mode {
                        "plan" => &mut variable.plan,
                        "apply" => &mut variable.apply,
                        "drift" => &mut variable.drift,
                        _ => {
                            let expected = "expected `plan`, `apply` or `drift`";
                            reader.add_problem(
                                "env",
                                format!("of `{name}` has an unknown mode `{mode}`"),
                                entry.key,
                                expected,
                            );
                            continue;
                        }
                    };
                    *slot = reader.template_of(&format!("env.{name}.{mode}"), &entry.value, "expected a string");
                }
                variable.drift = variable.drift.or_else(|| variable.plan.clone());
            }
        }
        found.push(variable);
    }
    found
}

fn check_env_var_name(name: &str) -> Option<&'static str> {
    let ok = |c: char| c.is_ascii_alphanumeric() || c == '_';
    if name.is_empty() || name.starts_with(|c: char| c.is_ascii_digit()) || !name.chars().all(ok) {
        return Some("expected letters, digits and `_`, not starting with a digit");
    }
    let upper = name.to_ascii_uppercase();
    let kept = PREFIXES.iter().any(|prefix| upper.starts_with(prefix)) || NAMES.contains(&upper.as_str());
    kept.then_some(
        "expected a name that is not reserved: not PATH, HOME, STACKORDER_…, SUIL_…, GITHUB_…, ACTIONS_…, RUNNER_…",
    )
}

/// Reads the settings of an instance.
fn read_instance(reader: &mut SettingsReader, name: &str, value: &YamlValue, is_list_item: bool) -> StackConfig {
    let mut problems = Problems::new();
    let own = SettingsReader::read(value, super::STACK_FILE, &mut problems, |reader| {
        let own = StackConfig::read_common(reader);
        if is_list_item {
            // The caller has read the name. This makes it a known key.
            reader.value(NAME_KEY);
        }
        own
    });

    let tell = |problem: Problem| problem.note(format!("it is in instance `{name}`"));
    reader.problems.extend(problems.into_iter().map(tell));
    own
}

fn read_instances(reader: &mut SettingsReader) -> Option<Vec<(ConfigText, StackConfig)>> {
    let value = reader.value("instances")?;
    let mut found: Vec<(ConfigText, StackConfig)> = Vec::new();
    if let Some(list) = value.list() {
        for item in list {
            // `{name: eu, var_files: [...]}` means the same as `eu: {var_files: [...]}`.
            match item.get(NAME_KEY) {
                Some(name) => {
                    let Some(text) = reader.text_of("instances.name", name, "expected the name of an instance") else {
                        continue;
                    };
                    let own = read_instance(reader, &text.text, item, true);
                    found.push((text, own));
                }
                None => {
                    if let Some(text) = reader.text_of("instances", item, "expected the name of an instance") {
                        found.push((text, StackConfig::default()));
                    }
                }
            }
        }
    } else if value.map().is_some() {
        for (name, place, value) in reader.entries("instances") {
            let text = ConfigText { text: name.to_owned(), at: place.into() };
            if value.map().is_none() {
                reader.reject_value(&format!("instances.{name}"), value, "expected keys with values; `{}` for none");
                continue;
            }
            let own = read_instance(reader, name, value, false);
            found.push((text, own));
        }
    } else {
        reader.reject_value("instances", value, "expected a list of names, or a mapping with names as keys");
    }
    for (text, _) in &found {
        if let Some(expected) = stack_key::check_instance_name(&text.text) {
            let at = suil_base::core::Place { line: text.at.line, column: text.at.column, ..value.place };
            reader.add_problem("instances", format!("names `{}`", text.text), at, expected);
        }
    }
    found.order_by(|a, b| a.0.text.cmp(&b.0.text));
    for pair in found.windows(2) {
        if let [(one, _), (other, _)] = pair
            && one.text == other.text
        {
            let at = suil_base::core::Place { line: other.at.line, column: other.at.column, ..value.place };
            reader.add_problem("instances", format!("names `{}` twice", one.text), at, "expected each name once");
        }
    }
    found.dedup_by(|a, b| a.0.text == b.0.text);
    // An empty list counts as missing, so that the next rule applies.
    Some(found).filter(|found| !found.is_empty())
}
