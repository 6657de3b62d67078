//! A node's own file: its roles, its groups and its modules.

use super::layer_keys::YamlLayerKind;
use super::layer_set::{LayerKey, LayerSet};
use super::module_graph::remove_duplicates;
use super::node_roles::{NodeGroups, NodeRoles};
use super::node_system::{NodeSystem, NodeSystemCache};
use super::role_includes::NamedRole;
use super::run_order::{ListedModules, ModuleList};
use super::workspace::Workspace;
use super::workspace_lists::read_names;
use super::yaml_layer::{YamlLayer, collect_problems};
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::{Arc, OnceLock};
use suil_base::core::{Place, Problem, Problems, Result};
use suil_base::data::{
    MergeStrategy, ResolvedScalar, TaggedValue, YamlValue, merge_layer,
    tagged_value::{TaggedContent, TaggedEntry},
};

/// One node of the inventory.
#[derive(Debug)]
pub struct NodeFile {
    pub name: Arc<str>,
    /// The node's index in the inventory; `u32::MAX` if it is not there.
    pub number: u32,
    pub roles: NodeRoles,
    /// The place of the first role; without a role, the start of the file.
    pub role_place: Place,
    /// How many of them the file names itself. The others are included.
    pub(super) named_roles: usize,
    /// The same roles in the order of their layers.
    pub(super) layer_roles: Vec<NamedRole>,
    /// The values of the keys that the hierarchy names.
    pub groups: NodeGroups,
    /// Its group of the kind that `environments` names.
    pub environment: Option<Arc<str>>,
    pub layer: Arc<YamlLayer>,
    listed: OnceLock<Result<Arc<ListedModules>>>,
    view: OnceLock<Result<Arc<LayerSet>>>,
}

/// The files of nodes that have been read.
#[derive(Debug)]
pub struct NodeFiles {
    numbers: HashMap<Arc<str>, u32>,
    cards: Mutex<HashMap<String, Result<Arc<NodeFile>>>>,
    probes: Mutex<NodeSystemCache>,
}

impl NodeFiles {
    pub fn new<'a>(names: impl Iterator<Item = &'a String>) -> NodeFiles {
        let numbers = names.zip(0..).map(|(name, number)| (Arc::from(name.as_str()), number)).collect();
        NodeFiles { numbers, cards: Mutex::default(), probes: Mutex::default() }
    }

    pub fn get(&self, workspace: &Workspace, node: &str) -> Result<Arc<NodeFile>> {
        let mut cards = self.cards.lock();
        if let Some(node_file) = cards.get(node) {
            return node_file.clone();
        }
        let node_file = self.read(workspace, node);
        cards.insert(node.to_owned(), node_file.clone());
        node_file
    }

    fn read(&self, workspace: &Workspace, node: &str) -> Result<Arc<NodeFile>> {
        let Some(layer) = workspace.node_layer(node)? else {
            let place = workspace.hierarchy().node().place;
            return Err(Problem::new(format!("the file of node `{node}` is empty"))
                .note_at("node files are found by the pattern at", place)
                .help("add its role: `role: web`; a node without one has `modules` of its own, or `{}`")
                .into());
        };
        let (name, number) = match self.numbers.get_key_value(node) {
            Some((name, number)) => (name.clone(), *number),
            None => (Arc::from(node), u32::MAX),
        };
        // The node's file overrides its synced entry.
        let files = [Some(&layer), workspace.synced_layer(node)];
        let find_file = |keys: &[&str]| {
            files
                .into_iter()
                .flatten()
                .map(|layer| &layer.whole)
                .find(|file| keys.iter().any(|key| file.get(key).is_some()))
        };
        let roles = read_roles(node, find_file(&["role", "roles"]).unwrap_or(&layer.whole))?;
        let layer_roles = workspace.add_included_roles(&roles)?;
        let included_roles = layer_roles.iter().filter(|(role, _)| roles.iter().all(|(named, _)| named != role));
        let groups = read_groups(workspace, |key| find_file(&[key])?.get(key))?;
        let is_environment = |key: &str| workspace.environments().is_some_and(|setting| setting.group == key);
        let environment = groups.iter().find(|(key, _)| is_environment(key)).map(|(_, name)| name.clone());
        Ok(Arc::new(NodeFile {
            name,
            number,
            role_place: roles.first().map_or(layer.whole.place, |(_, place)| *place),
            roles: roles.iter().chain(included_roles).map(|(role, _)| role.as_str()).collect(),
            named_roles: roles.len(),
            layer_roles,
            groups,
            environment,
            layer,
            listed: OnceLock::new(),
            view: OnceLock::new(),
        }))
    }

    /// The cached probe of a node.
    pub fn probe(&self, workspace: &Workspace, node: &str) -> Result<NodeSystem, Problem> {
        let mut probes = self.probes.lock();
        probes.read(workspace.root(), node)
    }

    /// The warnings about the cached probes that have been read.
    pub fn probe_warnings(&self) -> Problems {
        self.probes.lock().warnings()
    }
}

/// The roles in a node file, each with its place: `role: web`, or `roles: [web, db]`.
fn read_roles(node: &str, file: &TaggedValue) -> Result<Vec<(String, Place)>> {
    let (one, many) = (file.get("role"), file.get("roles"));
    if let (Some(one), Some(many)) = (&one, &many) {
        let problem = Problem::new(format!("node `{node}` has both `role` and `roles`")).at(many.key);
        return Err(problem.note_at("the other is at", one.key).help("name all roles in `roles`").into());
    }
    if let Some(member) = one {
        let role = read_plain_text(&member.value).ok_or_else(|| {
            let problem = Problem::new(format!("the role of node `{node}` is not a plain string"))
                .at(member.value.tag.map_or(member.value.place, |tag| tag.place))
                .expected("expected the name of a role, as in `role: web`, without a tag")
                .note(describe_found(&member.value));
            if member.value.is_list() { problem.help("several roles are `roles: [web, db]`") } else { problem }
        })?;
        return Ok(vec![role]);
    }
    let roles = many.map(|member| read_names("roles", &member.value)).transpose()?.unwrap_or_default();
    for (at, (role, place)) in roles.iter().enumerate() {
        if let Some((_, first)) = roles.iter().take(at).find(|(other, _)| other == role) {
            let problem = Problem::new(format!("node `{node}` has the role `{role}` twice")).at(*place);
            return Err(problem.note_at("first named at", *first).help("remove one of them").into());
        }
    }
    Ok(roles)
}

/// The values of the keys that the hierarchy names. A node need not have all of them.
fn read_groups(workspace: &Workspace, find: impl Fn(&str) -> Option<TaggedEntry>) -> Result<NodeGroups> {
    let mut problems = Problems::new();
    let mut groups = Vec::new();
    for key in workspace.groups() {
        let Some(member) = find(key) else { continue };
        match read_plain_text(&member.value) {
            Some((name, _)) if !name.starts_with('.') && !name.contains('/') => {
                groups.push((key.clone(), name.into()));
            }
            _ => {
                let place = member.value.tag.map_or(member.value.place, |tag| tag.place);
                let problem = Problem::new(format!("`{key}` is not the name of a group")).at(place);
                let problem = problem.expected("expected a plain name, without a tag, a slash or a leading dot");
                let problem = problem.note(describe_found(&member.value));
                problems.push(
                    match workspace.hierarchy().patterns.iter().find(|p| p.groups().any(|own| *own == **key)) {
                        Some(pattern) => problem.note_at("the hierarchy reads this key at", pattern.place),
                        None => problem,
                    },
                );
            }
        }
    }
    if problems.is_empty() { Ok(groups.into()) } else { Err(problems) }
}

/// A string without a tag. A number counts as its text.
fn read_plain_text(value: &TaggedValue) -> Option<(String, Place)> {
    let plain = value.plain()?;
    let scalar = plain.scalar()?;
    let named = matches!(scalar.resolved, ResolvedScalar::Str | ResolvedScalar::Int(_)) && !scalar.text.is_empty();
    named.then(|| (scalar.text.to_string(), plain.place))
}

fn describe_found(value: &TaggedValue) -> String {
    let tag = value.tag.map(|tag| format!("{} ", tag.strategy.name())).unwrap_or_default();
    match &value.content {
        TaggedContent::Plain(plain) => match plain.scalar() {
            Some(scalar) => format!("found `{tag}{}`", scalar.text),
            None => format!("found {}", plain.type_name()),
        },
        _ => format!("found `{}`", tag.trim()),
    }
}

impl NodeFile {
    /// A node that is not in the inventory. `layer` takes the place of its file.
    pub(super) fn imagine(name: &str, roles: NodeRoles, groups: NodeGroups, layer: Arc<YamlLayer>) -> NodeFile {
        let (role_place, (listed, view)) = (layer.whole.place, Default::default());
        let layer_roles = roles.iter().map(|role| (role.to_owned(), role_place)).collect();
        NodeFile {
            name: name.into(),
            number: u32::MAX,
            named_roles: roles.iter().count(),
            roles,
            role_place,
            layer_roles,
            groups,
            environment: None,
            layer,
            listed,
            view,
        }
    }

    /// The name of the node's group of this kind: that of `site`, for example.
    pub fn find_group(&self, key: &str) -> Option<&str> {
        self.groups.iter().find(|(own, _)| **own == *key).map(|(_, name)| &**name)
    }

    /// The text of a key that is not data: the first role, or the name of a group.
    pub fn own_key(&self, key: &str) -> Option<&str> {
        if key == "role" { self.roles.first() } else { self.find_group(key) }
    }

    /// Finds the key that decides the node's layers.
    pub fn layer_key(&self, workspace: &Workspace, system: &NodeSystem) -> Result<LayerKey> {
        let listed = self.listed.get_or_init(|| self.list_modules(workspace)).clone()?;
        Ok(LayerKey::new(self, listed, system))
    }

    /// The layers of the node for lookups: without OS layers, so that they do not depend on a probe.
    pub fn lookup_layers(&self, workspace: &Workspace) -> Result<Arc<LayerSet>> {
        let view = || {
            Ok(workspace.layer_sets().get(workspace, &self.layer_key(workspace, &NodeSystem::default())?.without_os()))
        };
        self.view.get_or_init(view).clone()
    }

    /// The modules that the layers for all nodes, the roles and the node list, each once.
    pub(super) fn list_modules(&self, workspace: &Workspace) -> Result<Arc<ListedModules>> {
        let (mut problems, mut layers, hierarchy) = (Problems::new(), Vec::new(), workspace.hierarchy());
        // The node's own list always comes after the lists of its roles.
        let own_number = hierarchy.role_number().max(hierarchy.node_number());
        for (number, pattern) in hierarchy.patterns.iter().enumerate() {
            if pattern.is_for_all_nodes() {
                // A broken file is reported when the data is merged.
                let layer = workspace.layer(&pattern.text, YamlLayerKind::AllNodes).ok().flatten();
                layers.extend(layer.map(|layer| (None, layer)));
            }
            for (role, place) in self.layer_roles.iter().filter(|_| number == hierarchy.role_number()) {
                let layer = collect_problems(workspace.role_layer(role, *place), &mut problems).flatten();
                layers.extend(layer.map(|layer| (Some(role.as_str()), layer)));
            }
            layers.extend((number == own_number).then(|| (None, self.layer.clone())));
        }
        if !problems.is_empty() {
            return Err(problems);
        }

        let mut modules: Option<YamlValue> = None;
        let mut lists: Vec<(Option<&str>, ModuleList)> = Vec::new();
        for (role, layer) in &layers {
            let Some(member) = layer.whole.get("modules") else { continue };
            if member.value.tag.is_none() && !member.value.is_list() {
                let what = format!("`modules` of `{}` is not a list", layer.shown);
                let problem = Problem::new(what).at(member.value.place);
                problems.push(problem.expected("expected a list of module names, as in `modules: [nginx]`"));
                continue;
            }
            modules = collect_problems(merge_layer(modules, &member.value), &mut problems).flatten();

            match member.value.tag.map(|tag| tag.strategy) {
                Some(MergeStrategy::Delete) => continue,
                Some(MergeStrategy::Replace) => lists.clear(),
                _ => {}
            }
            let is_included =
                |other: Option<&str>| role.zip(other).is_some_and(|(role, other)| workspace.covers_role(role, other));
            let included = lists.iter().filter(|(other, _)| is_included(*other));
            let list = ModuleList {
                layer: (!Arc::ptr_eq(layer, &self.layer)).then_some(layer.id),
                names: member.value.items().iter().filter_map(read_plain_text).map(|(name, _)| name).collect(),
                included_names: included.flat_map(|(_, list)| list.names.iter().cloned()).collect(),
            };
            lists.push((*role, list));
        }

        let listed = ListedModules {
            names: remove_duplicates(&read_module_names(workspace, modules.as_ref(), &mut problems)),
            lists: lists.into_iter().map(|(_, list)| list).collect(),
        };
        if problems.is_empty() { Ok(workspace.layer_sets().share_modules(listed)) } else { Err(problems) }
    }
}

fn read_module_names(workspace: &Workspace, modules: Option<&YamlValue>, problems: &mut Problems) -> Vec<String> {
    let Some(modules) = modules else { return Vec::new() };
    let Some(items) = modules.list() else {
        let what = format!("`modules` is {}", modules.type_name());
        problems.push(Problem::new(what).at(modules.place).expected("expected a list of module names"));
        return Vec::new();
    };
    let mut names = Vec::new();
    for item in items {
        let Some(name) = item.as_str() else {
            let what = format!("`modules` contains {}", item.type_name());
            problems.push(Problem::new(what).at(item.place).expected("expected the name of a module"));
            continue;
        };
        if workspace.library().get(name).is_none() && workspace.library().absent(name).is_none() {
            let problem = Problem::new(format!("unknown module `{name}`")).at(item.place);
            problems.push(workspace.graph().suggest_module(problem.expected(workspace.library().expected()), name));
        }
        names.push(name.to_owned());
    }
    names
}
