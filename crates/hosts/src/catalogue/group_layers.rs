//! Checks the layers of groups, such as `sites/berlin.yaml`: whether a node reads each of them.

use super::layer_pattern::{LayerPattern, PatternValues, PatternVariable};
use super::node_entry::NodeEntry;
use super::node_file::NodeFile;
use super::workspace::Workspace;
use std::collections::BTreeMap;
use std::sync::Arc;
use suil_base::core::{Problem, Problems, nearest::find_nearest};

/// Warns of each node that has neither a role nor modules.
pub fn warn_of_idle_nodes(workspace: &Workspace, entries: &[NodeEntry]) -> Problems {
    let idle = entries.iter().filter(|entry| entry.roles.is_empty() && entry.modules.is_empty());
    let nodes = idle.filter_map(|entry| workspace.node_file(&entry.name).ok());

    let warn = |node: Arc<NodeFile>| {
        Problem::warning(format!("node `{}` has no role and no modules, so suil changes nothing on it", node.name))
            .at(node.role_place)
            .help("add `role: NAME` or `modules: [NAME]`")
    };
    // An inventory lists all hosts, also those that suil is not meant to manage.
    let is_only_synced =
        |node: &NodeFile| workspace.synced_layer(&node.name).is_some_and(|layer| Arc::ptr_eq(layer, &node.layer));
    nodes.filter(|node| node.layer.whole.get("modules").is_none() && !is_only_synced(node)).map(warn).collect()
}

/// Warns of each unread layer whose name resembles a missing layer of one of these nodes.
pub fn warn_of_misspelt_groups(workspace: &Workspace, entries: &[NodeEntry]) -> Problems {
    let mut warnings = Problems::new();
    if entries.iter().all(|entry| entry.groups.is_empty()) {
        return warnings;
    }

    // The whole check reads the files of all nodes, which a run on a few nodes should not wait for.
    let nodes = Vec::from_iter(entries.iter().filter_map(|entry| workspace.node_file(&entry.name).ok()));
    let of_groups = workspace.hierarchy().patterns.iter().filter(|pattern| pattern.groups().next().is_some());
    if of_groups.flat_map(|pattern| list_read_paths(pattern, &nodes)).all(|(path, _)| workspace.has_file(&path)) {
        return warnings;
    }

    check_group_layers(workspace, &workspace.data_files().unwrap_or_default(), &mut warnings);
    let is_selected = |place| nodes.iter().any(|node| node.role_place == place);
    warnings.retain(|warning| warning.notes.iter().any(|note| note.place.is_some_and(is_selected)));
    warnings
}

/// Adds a warning for each file of a group that no node belongs to. `files` are all layers, as paths below `data/`.
pub fn check_group_layers(workspace: &Workspace, files: &[String], problems: &mut Problems) {
    let nodes: Vec<Arc<NodeFile>> = workspace.node_names().filter_map(|node| workspace.node_file(node).ok()).collect();
    let patterns = &workspace.hierarchy().patterns;
    let of_groups: Vec<&LayerPattern> = patterns.iter().filter(|pattern| pattern.groups().next().is_some()).collect();
    if of_groups.is_empty() || nodes.len() < workspace.node_names().len() {
        // The groups of a broken node are not known.
        return;
    }
    // For each pattern, the paths that nodes read, with `*` in place of the module and the system.
    let read: Vec<(&LayerPattern, BTreeMap<String, &NodeFile>)> =
        of_groups.iter().map(|pattern| (*pattern, list_read_paths(pattern, &nodes))).collect();
    for path in files {
        let matching: Vec<&LayerPattern> = patterns.iter().filter(|p| p.matches(path)).collect();
        let own = |pattern: &&LayerPattern| read.iter().find(|(other, _)| other.text == pattern.text);
        let Some(found) = matching.iter().map(own).collect::<Option<Vec<_>>>().filter(|found| !found.is_empty()) else {
            continue;
        };
        if found.iter().any(|(_, paths)| paths.keys().any(|glob| super::NameGlob::new(glob).matches(path))) {
            continue;
        }
        let keys: Vec<String> =
            found.iter().flat_map(|(pattern, _)| pattern.groups()).map(|k| format!("`{k}`")).collect();
        let problem = Problem::warning(format!("`data/{path}` is not read: no node has this {}", keys.join(" and ")));
        let known = found.iter().flat_map(|(_, paths)| paths.iter());
        let near = find_nearest(path, known.clone().map(|(path, _)| path.as_str()));
        let reader = known.into_iter().find(|(path, _)| Some(path.as_str()) == near).map(|(_, node)| node);
        problems.push(match (near, reader) {
            (Some(near), Some(node)) if !workspace.has_file(near) => problem
                .note_at(format!("`data/{near}` does not exist, and is the layer of the node at"), node.role_place),
            _ => problem,
        });
    }
}

/// The layers that the nodes read by this pattern, each with its first node.
fn list_read_paths<'a>(pattern: &LayerPattern, nodes: &'a [Arc<NodeFile>]) -> BTreeMap<String, &'a NodeFile> {
    let mut paths = BTreeMap::new();
    for node in nodes {
        let roles: Vec<Option<&str>> = match pattern.uses(PatternVariable::Role) {
            true => node.roles.iter().map(Some).collect(),
            false => vec![None],
        };
        for role in roles {
            let any = Some("*");
            let values = PatternValues {
                node: Some(&node.name),
                role,
                family: any,
                release: any,
                module: any,
                groups: &node.groups,
            };
            if let Some(path) = pattern.path(values) {
                paths.entry(path).or_insert(&**node);
            }
        }
    }
    paths
}
