//! Checks the layers of groups, such as `sites/berlin.yaml`: whether a node reads each of them.

use super::layer_pattern::{LayerPattern, PatternValues, PatternVariable};
use super::node_file::NodeFile;
use super::workspace::Workspace;
use std::collections::BTreeMap;
use std::sync::Arc;
use suil_base::core::{Problem, Problems, nearest::find_nearest};

/// Adds a warning for each file of a group that no node belongs to, and for each node that does nothing, because it has
/// neither a role nor modules. `files` are all layers, as paths below `data/`.
pub fn check_group_layers(workspace: &Workspace, files: &[String], problems: &mut Problems) {
    let nodes: Vec<Arc<NodeFile>> = workspace.node_names().filter_map(|node| workspace.node_file(node).ok()).collect();
    let has_no_modules = |node: &NodeFile| {
        node.layer.whole.get("modules").is_none() && node.list_modules(workspace).is_ok_and(|listed| listed.is_empty())
    };
    for node in nodes.iter().filter(|node| node.roles.is_empty() && has_no_modules(node)) {
        problems.push(
            Problem::warning(format!("node `{}` has no role and no modules, so suil changes nothing on it", node.name))
                .at(node.role_place)
                .help("add `role: NAME` or `modules: [NAME]`"),
        );
    }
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
