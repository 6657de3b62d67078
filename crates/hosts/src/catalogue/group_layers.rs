//! Checks the layers of groups, such as `sites/berlin.yaml`: whether a node reads each of them.

use super::data_slips::{DataSlip, SlipScope};
use super::layer_pattern::{LayerPattern, PatternValues, PatternVariable};
use super::node_entry::NodeEntry;
use super::node_file::NodeFile;
use super::workspace::Workspace;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use suil_base::core::nearest::{is_misspelling, is_similar};
use suil_base::core::{CollectMap, Problem, Problems};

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

/// Finds the groups of these nodes that lack a layer, while a group of a similar name has one.
pub(super) fn find_misspelt_groups(workspace: &Workspace, entries: &[NodeEntry]) -> Vec<DataSlip> {
    let mut members: BTreeMap<(&str, &str), Vec<&NodeEntry>> = BTreeMap::new();
    for entry in entries {
        entry.groups.iter().for_each(|(key, name)| members.entry((&**key, &**name)).or_default().push(entry));
    }
    if workspace.groups().is_empty() {
        return Vec::new();
    }

    let files = workspace.all_data_files().unwrap_or_default();
    let is_unmatched = |path: &&String| workspace.hierarchy().patterns.iter().all(|pattern| !pattern.matches(path));
    let unmatched = Vec::from_iter(files.iter().filter(is_unmatched));

    let mut slips = Vec::new();
    for key in workspace.groups() {
        let layers = GroupLayers::list(workspace, key, &files);
        for ((_, name), nodes) in members.iter().filter(|((own_key, _), _)| **own_key == **key) {
            slips.extend(
                layers.check_unmatched_files(name, nodes, &unmatched).or_else(|| layers.check_group(name, nodes)),
            );
        }
        slips.extend(entries.iter().filter_map(|entry| layers.check_variable(entry)));
    }
    slips
}

/// The layers for one key of node files, such as `site`.
struct GroupLayers<'a> {
    workspace: &'a Workspace,
    key: &'a str,
    /// For each pattern with the key, one file of each group.
    files: Vec<BTreeMap<&'a str, &'a String>>,
}

impl<'a> GroupLayers<'a> {
    fn list(workspace: &'a Workspace, key: &'a str, files: &'a [String]) -> GroupLayers<'a> {
        let list_files = |pattern: &LayerPattern| {
            let matching = files.iter().filter(|path| pattern.matches(path));
            matching.filter_map(|path| Some((pattern.find_group(key, path)?, path))).collect_map()
        };
        GroupLayers { workspace, key, files: workspace.hierarchy().patterns.iter().map(list_files).collect() }
    }

    /// Finds a file with the name of a group that has no layer, such as `sites/berlin.yaml.txt`. The pattern may be wrong too.
    fn check_unmatched_files(&self, name: &str, nodes: &[&NodeEntry], unmatched: &[&String]) -> Option<DataSlip> {
        if self.files.iter().any(|files| files.contains_key(name)) {
            return None;
        }

        let has_name = |path: &&&String| {
            let ending = path.rsplit('/').next().and_then(|file| file.strip_prefix(name));
            ending.is_some_and(|ending| ending.is_empty() || ending.starts_with(".yaml"))
        };
        let path = unmatched.iter().filter(has_name).find(|path| self.workspace.correct_layer_path(path).is_none())?;
        let pattern =
            self.workspace.hierarchy().patterns.iter().find(|one| one.groups().any(|key| *key == *self.key))?;

        let problem = Problem::new(format!(
            "`data/{path}` is not read, although the {} `{name}` has no other file",
            self.key
        ))
        .at(pattern.place)
        .about_value(path)
        .help(format!(
            "make the file's path and this pattern agree, as in `{0}s/{{{0}}}.yaml`, or move the file out of `data/`",
            self.key
        ));
        Some(DataSlip::certain(problem, SlipScope::Nodes(nodes.iter().map(|node| node.name.clone()).collect())))
    }

    /// In Ansible and Hiera, a variable chooses the group. It is a slip only if nothing else reads that group's file.
    fn check_variable(&self, entry: &NodeEntry) -> Option<DataSlip> {
        if entry.groups.iter().any(|(key, _)| **key == *self.key) {
            return None;
        }

        let variables = entry.merged_slice(crate::library::VARS_KEY)?;
        let value = variables.get(self.key)?;
        let name = value.as_str()?;
        let path = self.files.iter().find_map(|files| files.get(name)).filter(|_| self.is_spare(name))?;

        let problem = Problem::new(format!("`data/{path}` is not read, because `{}` is below `vars`", self.key))
            .at(value.place)
            .about_value(path)
            .help(format!("write `{}: {name}` at the top level of the node's file", self.key));
        Some(DataSlip::unsure(problem, SlipScope::Nodes([entry.name.clone()].into())))
    }

    fn check_group(&self, name: &str, nodes: &[&NodeEntry]) -> Option<DataSlip> {
        let has_no_layer = self.files.iter().all(|files| !files.contains_key(name));
        let others = self.files.iter().filter(|files| !files.contains_key(name)).flatten();
        let mut similar =
            others.filter(|(other, _)| is_similar(name, other) || has_no_layer && other.starts_with(name));

        let scope = SlipScope::Nodes(nodes.iter().map(|node| node.name.clone()).collect());
        let is_slip = |other: &str| is_misspelling(name, other) && (has_no_layer || self.is_spare(other));
        if let Some((other, path)) = similar.clone().find(|(other, _)| is_slip(other)) {
            return Some(DataSlip::certain(self.explain(name, nodes.first()?, other, path), scope));
        }

        let (other, path) = similar.find(|(other, _)| self.is_spare(other))?;
        Some(DataSlip::unsure(self.explain(name, nodes.first()?, other, path), scope))
    }

    /// True if no node is in the group. This reads the files of all nodes, so it comes last.
    fn is_spare(&self, name: &str) -> bool {
        let mut nodes = self.workspace.node_names().filter_map(|node| self.workspace.node_file(node).ok());
        !nodes.any(|node| node.find_group(self.key) == Some(name))
    }

    fn explain(&self, name: &str, node: &NodeEntry, other: &str, path: &str) -> Problem {
        let key = self.key;
        let own_path = path.rsplit_once(other).map_or(path.to_owned(), |(start, end)| [start, name, end].concat());
        let file = self.workspace.node_file(&node.name).ok();
        let place = file.and_then(|file| Some(file.layer.whole.get(key)?.value.place)).unwrap_or(node.place);

        Problem::new(format!("the {key} `{name}` has no file `data/{own_path}`, but there is `data/{path}`"))
            .at(place)
            .about_value(path)
            .help(format!(
                "did you mean `{other}`? If `{name}` is right, rename that file, or create an empty `data/{own_path}`"
            ))
    }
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
    let read: Vec<(&LayerPattern, BTreeSet<String>)> =
        of_groups.iter().map(|pattern| (*pattern, list_read_paths(pattern, &nodes))).collect();
    for path in files {
        let matching: Vec<&LayerPattern> = patterns.iter().filter(|p| p.matches(path)).collect();
        let own = |pattern: &&LayerPattern| read.iter().find(|(other, _)| other.text == pattern.text);
        let Some(found) = matching.iter().map(own).collect::<Option<Vec<_>>>().filter(|found| !found.is_empty()) else {
            continue;
        };
        if found.iter().any(|(_, paths)| paths.iter().any(|glob| super::NameGlob::new(glob).matches(path))) {
            continue;
        }
        let mut keys: Vec<String> =
            found.iter().flat_map(|(pattern, _)| pattern.groups()).map(|k| format!("`{k}`")).collect();
        if found.iter().any(|(pattern, _)| pattern.uses(PatternVariable::Role)) {
            keys.push("`role`".to_owned());
        }
        let what = format!("`data/{path}` is not read: no node has this {}", keys.join(" and "));
        problems.push(Problem::warning(what).about_value(path));
    }
}

/// The layers that the nodes read by this pattern.
pub(super) fn list_read_paths(pattern: &LayerPattern, nodes: &[Arc<NodeFile>]) -> BTreeSet<String> {
    let mut paths = BTreeSet::new();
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
            paths.extend(pattern.path(values));
        }
    }
    paths
}
