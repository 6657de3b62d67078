//! Finds two roles of a node that give one resource or variable different values. Neither role is more specific than the other, so
//! the order of the roles must not decide in silence.

use super::lookup::NodeLookups;
use super::node_file::NodeFile;
use super::workspace::Workspace;
use super::yaml_layer::YamlLayer;
use crate::library::{RESOURCES_MODULE, VARS_KEY};
use std::collections::BTreeMap;
use std::sync::Arc;
use suil_base::core::{Place, Problem};
use suil_base::data::{ResolvedScalar, TaggedValue, YamlEntry, YamlKind, YamlValue, is_same_value};

/// Two values for one key. It is only a problem for nodes whose higher layers do not override that key.
#[derive(Debug)]
pub struct RoleConflict {
    path: Vec<Arc<str>>,
    earlier: RoleValue,
    later: RoleValue,
}

#[derive(Clone, Debug)]
struct RoleValue {
    role: String,
    value: YamlValue,
    key_place: Place,
}

/// `layers` has each role of the node with its layer, lowest first.
pub fn find_role_conflicts(workspace: &Workspace, layers: &[(&str, Arc<YamlLayer>)]) -> Vec<RoleConflict> {
    if layers.iter().all(|(role, _)| layers.first().is_some_and(|(first, _)| first == role)) {
        return Vec::new();
    }

    // An import from Ansible has a module `vars`, and its groups override each other as they did there.
    let is_imported = workspace.library().get(VARS_KEY).is_some();
    let sections = if is_imported { &[RESOURCES_MODULE][..] } else { &[RESOURCES_MODULE, VARS_KEY] };

    let mut search = ConflictSearch { workspace, values: BTreeMap::new(), conflicts: Vec::new() };
    for (role, layer) in layers {
        for (section, member) in sections.iter().filter_map(|section| Some((section, layer.data.get(section)?))) {
            search.add_value(role, vec![Arc::from(*section)], member.key, &member.value);
        }
    }
    search.conflicts
}

struct ConflictSearch<'a> {
    workspace: &'a Workspace,
    /// By their path: the values that no role has overridden on purpose.
    values: BTreeMap<Vec<Arc<str>>, Vec<RoleValue>>,
    conflicts: Vec<RoleConflict>,
}

impl ConflictSearch<'_> {
    fn add_value(&mut self, role: &str, path: Vec<Arc<str>>, key_place: Place, written: &TaggedValue) {
        // A tag such as `!replace` says what happens to the lower values.
        if written.tag.is_some_and(|tag| tag.strategy.removes_values()) {
            self.values.retain(|known, _| !known.starts_with(&path));
        }
        let Ok(Some(value)) = written.resolve_tags() else { return };

        let later = RoleValue { role: role.to_owned(), value, key_place };
        let known = self.values.entry(path.clone()).or_default();
        known.retain(|earlier| !self.workspace.covers_role(role, &earlier.role));
        for earlier in known.iter().filter(|earlier| !can_join(&earlier.value, &later.value)) {
            self.conflicts.push(RoleConflict { path: path.clone(), earlier: earlier.clone(), later: later.clone() });
        }
        known.push(later);

        for (key, member) in written.members() {
            self.add_value(role, [&path[..], &[key]].concat(), member.key, &member.value);
        }
    }
}

/// True if the merge of two values loses nothing that the earlier one says.
fn can_join(earlier: &YamlValue, later: &YamlValue) -> bool {
    let is_unset = |value: &YamlValue| match &value.kind {
        YamlKind::Scalar(scalar) => scalar.resolved == ResolvedScalar::Null,
        YamlKind::Map(map) => map.is_empty(),
        _ => false,
    };
    match (&earlier.kind, &later.kind) {
        (YamlKind::Map(_), YamlKind::Map(_)) | (YamlKind::List(_), YamlKind::List(_)) => true,
        (YamlKind::Scalar(one), YamlKind::Scalar(other)) if one.text == other.text => true,
        _ => is_unset(earlier) || is_same_value(earlier, later),
    }
}

/// The same for computed values, whose keys the search could not compare one by one.
fn can_join_whole(earlier: &YamlValue, later: &YamlValue) -> bool {
    let agrees = |(key, entry): (&Arc<str>, &YamlEntry)| {
        earlier.get(key).is_none_or(|other| can_join_whole(other, &entry.value))
    };
    can_join(earlier, later) && later.map().into_iter().flatten().all(agrees)
}

/// True if the value at `keys` still comes from `place`.
fn is_in_force(data: &YamlValue, keys: &[&str], place: Place) -> bool {
    let Some((key, below)) = keys.split_first() else { return data.place == place };
    data.list_layer_values()
        .into_iter()
        .filter_map(|value| value.get(key))
        .any(|value| is_in_force(value, below, place))
}

impl RoleConflict {
    /// The problem of a node with this merged data; `None` if a higher layer has settled the conflict, or if the values of a
    /// `!CODE` can be joined.
    pub fn check_node(&self, node_file: &NodeFile, data: &YamlValue, lookups: &NodeLookups) -> Option<Problem> {
        let RoleConflict { path, earlier, later } = self;
        let (node, keys) = (&node_file.name, Vec::from_iter(path.iter().map(|key| &**key)));
        if !is_in_force(data, &keys, later.value.place) {
            return None;
        }

        let values = [&earlier.value, &later.value];
        let is_label = values.iter().any(|value| lookups.gives_resources(value));
        let is_scalar = later.value.map().is_none() && later.value.list().is_none() && later.value.as_code().is_none();
        if values.iter().any(|value| value.as_code().is_some()) && !is_label && !is_scalar {
            // `None`, and an expression that waits for facts, contradict nothing.
            let [earlier, later] =
                values.map(|value| lookups.expand(value, node_file.number).filter(|value| value.as_code().is_none()));
            if can_join_whole(&earlier?, &later?) {
                return None;
            }
        }

        let subject = match keys.as_slice() {
            [RESOURCES_MODULE, resource] => format!("`{resource}`"),
            [RESOURCES_MODULE, resource, attribute @ ..] => format!("`{}` of `{resource}`", attribute.join(".")),
            _ => format!("`{}`", keys.join(".")),
        };
        let (earlier_role, later_role) = (&earlier.role, &later.role);
        let include = format!("add `roles: [{earlier_role}]` to the role `{later_role}`");
        // A value can have only one tag.
        let replace = match later.value.kind {
            YamlKind::Secret(_) | YamlKind::Lookup(_) => "set the value in the file of the node",
            _ => "write `!replace` before this value",
        };

        let problem =
            Problem::new(format!("the roles `{earlier_role}` and `{later_role}` give {subject} different values"))
                .at(later.key_place)
                .note_at(format!("`{earlier_role}` sets it at"), earlier.key_place)
                .note(format!("it is part of the data of node `{node}`"))
                .help(format!("if these are two things, rename one. To override it, {include}, or {replace}"));
        Some(problem)
    }
}
