//! The top-level keys of layer files: names of modules, `deployment`, and a few that control the run.

use super::{batch_hooks, batch_sizes};
use crate::library::{FOR_ANSIBLE_KEY, ModuleLibrary, VARS_KEY};
use std::sync::Arc;
use suil_base::core::{Problem, Problems, nearest::find_nearest};
use suil_base::data::TaggedValue;

/// The kind of a layer file.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum YamlLayerKind {
    Module,
    Role,
    Node,
    /// A layer whose pattern has no variable, such as `all.yaml`.
    AllNodes,
    Other,
}

/// Keys that the run sets itself.
const RESERVED: [&str; 8] = ["role", "roles", "modules", "family", "release", "facts", "name", "node"];

/// True for a key that controls the run and is not data.
pub fn is_control_key(kind: YamlLayerKind, key: &str, library: &ModuleLibrary, groups: &[Arc<str>]) -> bool {
    match kind {
        YamlLayerKind::Node => {
            matches!(key, "role" | "roles" | "modules") || groups.iter().any(|group| **group == *key)
        }
        YamlLayerKind::Role if key == batch_sizes::KEY => library.get(key).is_none() && library.absent(key).is_none(),
        YamlLayerKind::Role => matches!(key, "modules" | "roles" | "after") || batch_hooks::KEYS.contains(&key),
        YamlLayerKind::AllNodes => key == "modules",
        YamlLayerKind::Module | YamlLayerKind::Other => false,
    }
}

/// Finds unknown top-level keys in a file of this kind. `groups` are the keys that the hierarchy names.
pub fn check(file: &TaggedValue, kind: YamlLayerKind, library: &ModuleLibrary, groups: &[Arc<str>]) -> Problems {
    let mut problems = Problems::new();
    for (key, member) in file.members() {
        let (key, place) = (&*key, member.key);
        if key == "deployment"
            || key == VARS_KEY
            || key == FOR_ANSIBLE_KEY
            || is_control_key(kind, key, library, groups)
            || library.get(key).is_some()
            || library.absent(key).is_some()
        {
            continue;
        }
        let what = match RESERVED.contains(&key) {
            true => format!("the key `{key}` is set by the run itself"),
            false => format!("unknown top-level key `{key}`"),
        };
        let problem = Problem::new(what).at(place);
        let problem = match (key, RESERVED.contains(&key)) {
            ("role", _) if kind == YamlLayerKind::Role => {
                problem.expected("expected `roles: [NAME]` to include a role")
            }
            ("role", _) => problem.expected("expected it in node files only"),
            ("roles", _) => problem.expected("expected it in node and role files only"),
            ("modules", _) => problem.expected("expected it in role and node files, or in a layer for all nodes"),
            (_, true) => problem.expected("expected no such key in a layer"),
            ("after", _) => problem.expected("expected it in role files only"),
            (key, _) if key == batch_sizes::KEY || batch_hooks::KEYS.contains(&key) => {
                problem.expected("expected it in data/common.yaml and role files only")
            }
            ("hierarchy" | "prune" | "recipients" | "runs" | "secret_stores", _) => {
                problem.expected("expected it in data/common.yaml only")
            }
            (group, _) if groups.iter().any(|known| **known == *group) => {
                problem.expected("expected it in node files only")
            }
            _ if kind == YamlLayerKind::Node => {
                problem.expected("expected `role`, `deployment` or the name of a module")
            }
            _ => problem.expected("expected `deployment` or the name of a module"),
        };
        let steering =
            ["deployment", "role", "roles", "modules", "after", batch_sizes::KEY].into_iter().chain(batch_hooks::KEYS);
        let steering = steering.chain(groups.iter().map(|key| &**key));
        let steering = steering.filter(|key| *key == "deployment" || is_control_key(kind, key, library, groups));
        let known = library.iter().map(|module| module.name.as_str()).chain(steering).chain([VARS_KEY]);
        problems.push(match find_nearest(key, known) {
            _ if super::deployment::is_connection_setting(key) => problem.help("put it under `deployment`"),
            Some(near) if near != key => problem.help(format!("did you mean `{near}`?")),
            _ if kind == YamlLayerKind::Module => problem.help("put the module's defaults below a key with its name"),
            _ if kind == YamlLayerKind::Node && member.value.plain().is_some_and(|value| value.scalar().is_some()) => {
                problem.help(format!(
                    "if it names a group, add `{key}/{{{key}}}.yaml` to the `hierarchy` of data/common.yaml"
                ))
            }
            _ => problem,
        });
    }
    problems
}
