//! Lists the nodes of a run with their modules, before suil connects.

use super::node_names::fold_names;
use super::terminal_text::{format_age, measure_width};
use super::{Paint, TextTable, terminal_width};
use std::collections::BTreeSet;
use std::sync::Arc;
use suil_base::core::OrderBy;
use suil_base::core::plural::format_count;
use suil_hosts::catalogue::{Catalogue, NodeRoles, Workspace};
use suil_hosts::plan::ModuleSet;

/// The largest width of the names of a group.
const WIDTH: usize = 60;

pub struct ListedNode {
    name: Arc<str>,
    roles: NodeRoles,
    modules: Arc<[String]>,
}

/// The nodes of the catalogue and the `waiting` nodes, by name.
pub fn list_nodes(workspace: &Workspace, catalogue: &Catalogue, waiting: &[&str]) -> Vec<ListedNode> {
    let mut nodes = Vec::new();
    for entry in &catalogue.entries {
        nodes.push(ListedNode { name: entry.name.clone(), roles: entry.roles.clone(), modules: entry.modules.clone() });
    }

    // The plan of a waiting node reports the problems of its data.
    for file in waiting.iter().filter_map(|node| workspace.node_file(node).ok()) {
        let modules = file.lookup_layers(workspace).map(|layers| layers.modules.clone()).unwrap_or_default();
        nodes.push(ListedNode { name: file.name.clone(), roles: file.roles.clone(), modules });
    }
    nodes.order_by(|one, other| one.name.cmp(&other.name));
    nodes
}

/// One line per group of nodes with the same role and modules, so fifty equal nodes need one line. `read` returns the
/// age of a node's last facts in seconds.
pub fn render(
    listed: &[ListedNode],
    modules: &ModuleSet,
    only: &BTreeSet<String>,
    read: impl Fn(&str) -> Option<i64>,
    paint: Paint,
) -> String {
    let mut groups: Vec<(String, String, Vec<String>)> = Vec::new();
    for entry in listed {
        let modules = entry.modules.iter().filter(|m| modules.is_selected(m, only));
        let modules = modules.map(|m| m.to_string()).collect::<Vec<_>>().join(", ");
        let role = entry.roles.to_string();
        match groups.iter_mut().find(|(r, m, _)| *r == role && *m == modules) {
            Some((_, _, nodes)) => nodes.push(entry.name.to_string()),
            None => groups.push((role, modules, vec![entry.name.to_string()])),
        }
    }
    let mut table = TextTable::new(["NODES", "ROLE", "FACTS", "MODULES"]);
    for (role, modules, nodes) in groups {
        let ages: Vec<Option<i64>> = nodes.iter().map(|node| read(node)).collect();
        table.row([format_group(&nodes), role, format_facts_age(&ages), modules]);
    }

    format!(
        "{}\n{}{}\n",
        paint.heading(&format_count(listed.len(), "node")),
        table.render(terminal_width(), paint),
        render_skipped_modules(listed, modules, only)
    )
}

/// One line, if Ansible still applies some of the modules.
pub fn render_skipped_modules(listed: &[ListedNode], modules: &ModuleSet, only: &BTreeSet<String>) -> String {
    let all = listed.iter().flat_map(|entry| entry.modules.iter().map(String::as_str));
    let skipped: BTreeSet<&str> = all.filter(|name| only.is_empty() && modules.stays_with_ansible(name)).collect();
    match Vec::from_iter(skipped).join(", ") {
        names if names.is_empty() => names,
        names => format!("skipped, staying with Ansible: {names}\n"),
    }
}

/// `web-[01-12]`; only the first and the last name if that is long.
fn format_group(nodes: &[String]) -> String {
    let names = fold_names(nodes.iter().map(String::as_str));
    let text = names.join(", ");
    match nodes {
        [first, _, _, .., last] if names.len() > 3 || measure_width(&text) > WIDTH => {
            format!("{first} … {last} ({})", nodes.len())
        }
        _ => text,
    }
}

/// The age of the oldest facts in a group, and the number of nodes without facts: `3 days`, `never`, `2 never, 5 min`.
fn format_facts_age(ages: &[Option<i64>]) -> String {
    let never = ages.iter().filter(|age| age.is_none()).count();
    match (ages.iter().flatten().max(), never) {
        (None, _) => "never".to_owned(),
        (Some(oldest), 0) => format_age(*oldest),
        (Some(oldest), never) => format!("{never} never, {}", format_age(*oldest)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_group_of_nodes_is_short() {
        let format = |names: &str| format_group(&names.split(' ').map(str::to_owned).collect::<Vec<_>>());
        assert_eq!(format("web-1 web-10 web-2 web-3 web-4 web-5 web-6 web-7 web-8 web-9"), "web-[1-10]");
        assert_eq!(format("a b c"), "a, b, c");
        assert_eq!(format("a b c e"), "a … e (4)");
        let scattered: Vec<String> = (100..160).step_by(2).map(|number| format!("web-{number}")).collect();
        assert_eq!(format_group(&scattered), "web-100 … web-158 (30)");
    }

    #[test]
    fn a_group_has_the_age_of_its_oldest_facts() {
        assert_eq!(format_facts_age(&[None, None]), "never");
        assert_eq!(format_facts_age(&[Some(600), Some(300_000)]), "3 days");
        assert_eq!(format_facts_age(&[None, Some(600)]), "1 never, 10 min");
    }
}
