//! Lists the nodes, roles and modules of a workspace.

use super::node_roles::{NodeGroups, NodeRoles};
use super::node_system::NodeSystem;
use super::workspace::Workspace;
use super::yaml_layer::collect_problems;
use crate::library::ModuleOrigin;
use suil_base::core::{Place, Problem, Problems, Result, problem};
use suil_base::data::TaggedValue;

/// A node, from its own file and its cached probe.
#[derive(Clone, Debug)]
pub struct NodeRow {
    pub name: String,
    pub roles: NodeRoles,
    pub groups: NodeGroups,
    pub system: NodeSystem,
    /// True for a node that was never probed.
    pub provisional: bool,
    /// The place of the first role's name in the node's file.
    pub place: Place,
}

/// A role and its nodes.
#[derive(Clone, Debug)]
pub struct RoleRow {
    pub name: String,
    pub nodes: Vec<String>,
    /// As the role lists them.
    pub modules: Vec<String>,
    /// The roles that a rolling run finishes before this one.
    pub after: Vec<String>,
}

/// A module, in the run order of the whole graph.
#[derive(Clone, Debug)]
pub struct ModuleRow {
    pub name: String,
    pub origin: ModuleOrigin,
    /// As its `requires.yaml` lists them.
    pub requires: Vec<String>,
}

impl Workspace {
    /// All nodes, by name.
    pub fn nodes(&self) -> Result<Vec<NodeRow>> {
        let (rows, problems) = self.valid_nodes();
        to_result(rows, problems)
    }

    /// The nodes whose files can be read, by name, and the problems of the others.
    pub fn valid_nodes(&self) -> (Vec<NodeRow>, Problems) {
        let mut problems = Problems::new();
        let mut rows = Vec::new();
        for name in self.node_names() {
            let Some(node_file) = collect_problems(self.node_file(name), &mut problems) else { continue };
            let Some(system) = collect_problems(self.probe(name).map_err(Problems::from), &mut problems) else {
                continue;
            };
            rows.push(NodeRow {
                name: name.to_owned(),
                roles: node_file.roles.clone(),
                groups: node_file.groups.clone(),
                provisional: !system.is_known(),
                system,
                place: node_file.role_place,
            });
        }
        (rows, problems)
    }

    /// All roles, by name.
    ///
    /// # Errors
    /// All broken role and node files.
    pub fn roles(&self) -> Result<Vec<RoleRow>> {
        let mut problems = Problems::new();
        let nodes = collect_problems(self.nodes(), &mut problems).unwrap_or_default();
        let roles: Vec<String> = self.role_names()?.map(str::to_owned).collect();
        let mut rows = Vec::new();
        for name in &roles {
            let layer = collect_problems(self.role_layer_of(name), &mut problems).flatten();
            collect_problems(self.check_included_roles(name), &mut problems);
            collect_problems(self.hooks(name), &mut problems);
            collect_problems(self.batch_sizes(Some(name)), &mut problems);
            let names = |key: &str, problems: &mut Problems| match layer.as_ref().and_then(|layer| layer.whole.get(key))
            {
                Some(member) => collect_problems(read_names(key, &member.value), problems).unwrap_or_default(),
                None => Vec::new(),
            };
            rows.push(RoleRow {
                name: name.clone(),
                nodes: nodes.iter().filter(|node| node.roles.contains(name)).map(|node| node.name.clone()).collect(),
                modules: names("modules", &mut problems).into_iter().map(|(name, _)| name).collect(),
                after: names("after", &mut problems).into_iter().map(|(name, _)| name).collect(),
            });
        }
        let order = collect_problems(self.role_order(roles.iter().map(String::as_str)), &mut problems);
        if let Some(order) = order {
            problems.extend(order.check_nodes(nodes.iter().map(|node| (node.name.as_str(), &node.roles))));
        }
        to_result(rows, problems)
    }

    /// All modules, in the run order of the whole graph.
    pub fn modules(&self) -> Vec<ModuleRow> {
        let names: Vec<String> = self.library().iter().map(|module| module.name.clone()).collect();
        let order = self.graph().order(&names);
        let modules = order.iter().filter_map(|name| self.library().get(name));
        modules
            .map(|module| ModuleRow {
                name: module.name.clone(),
                origin: module.origin.clone(),
                requires: self.graph().requires(&module.name).map(str::to_owned).collect(),
            })
            .collect()
    }
}

fn to_result<T>(rows: Vec<T>, mut problems: Problems) -> Result<Vec<T>> {
    problem::sort(&mut problems);
    if problems.is_empty() { Ok(rows) } else { Err(problems) }
}

/// The names in a list, each with its place.
pub(super) fn read_names(key: &str, value: &TaggedValue) -> Result<Vec<(String, Place)>> {
    let Some(value) = value.resolve_tags()? else { return Ok(Vec::new()) };
    let wrong = |found: &str, place| {
        Problem::new(format!("`{key}` contains {found}")).at(place).expected("expected a list of names")
    };
    let Some(items) = value.list() else { return Err(wrong(value.type_name(), value.place).into()) };
    let name = |item: &suil_base::data::YamlValue| match item.as_str() {
        Some(name) => Ok((name.to_owned(), item.place)),
        None => Err(wrong(item.type_name(), item.place)),
    };
    Ok(items.iter().map(name).collect::<Result<Vec<_>, Problem>>()?)
}
