//! The order of roles: `after` in role files.

use super::module_graph::list_cycle_problems;
use super::node_roles::NodeRoles;
use super::workspace::Workspace;
use super::yaml_layer::collect_problems;
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::{CollectMap, Place, Problem, Problems, Result, nearest::find_nearest, problem};

/// For each role, all roles that come before it, directly or indirectly.
#[derive(Clone, Default, Debug)]
pub struct RoleOrder {
    before: BTreeMap<String, BTreeSet<String>>,
}

impl RoleOrder {
    /// The roles that come before `role`, directly or indirectly.
    pub fn before(&self, role: &str) -> impl Iterator<Item = &str> {
        self.before.get(role).into_iter().flatten().map(String::as_str)
    }

    #[must_use]
    pub fn to_reversed(&self) -> RoleOrder {
        let mut before: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
        for (role, earlier_roles) in &self.before {
            for earlier in earlier_roles {
                before.entry(earlier.clone()).or_default().insert(role.clone());
            }
        }
        RoleOrder { before }
    }

    /// True if a node with the first roles must end before a node with the others begins.
    pub fn is_before(&self, first: &NodeRoles, then: &NodeRoles) -> bool {
        first != then && then.iter().any(|role| self.before(role).any(|other| first.contains(other)))
    }

    /// The problem of nodes with several roles that must each come before the other.
    ///
    /// Nodes with the same roles have no order among each other.
    pub fn check_nodes<'a>(&self, nodes: impl IntoIterator<Item = (&'a str, &'a NodeRoles)>) -> Option<Problem> {
        let mut open: BTreeMap<NodeRoles, &str> = BTreeMap::new();
        for (node, roles) in nodes {
            open.entry(roles.to_sorted()).or_insert(node);
        }
        loop {
            let free = |roles: &NodeRoles| !open.keys().any(|other| self.is_before(other, roles));
            let ready: Vec<NodeRoles> = open.keys().filter(|roles| free(roles)).cloned().collect();
            if ready.is_empty() {
                break;
            }
            open.retain(|roles, _| !ready.contains(roles));
        }
        let names: Vec<String> = open.iter().map(|(roles, node)| format!("`{node}` ({roles})")).collect();
        (!names.is_empty()).then(|| {
            Problem::new(format!("nodes with several roles must each come before the other: {}", names.join(", ")))
                .help("change `after` in the files of these roles, or give the nodes other roles")
        })
    }
}

impl FromIterator<(String, BTreeSet<String>)> for RoleOrder {
    /// Takes for each role all roles that come before it, directly or indirectly.
    fn from_iter<T: IntoIterator<Item = (String, BTreeSet<String>)>>(before: T) -> RoleOrder {
        RoleOrder { before: before.collect_map() }
    }
}

impl Workspace {
    /// The order of these roles. Roles between two of them count as well.
    ///
    /// # Errors
    /// Every `after` that names an unknown role or the role itself, and every cycle.
    pub fn role_order<'a>(&self, roles: impl IntoIterator<Item = &'a str>) -> Result<RoleOrder> {
        let mut edges = RoleEdges::new();
        let mut problems = Problems::new();
        let mut open: Vec<String> = roles.into_iter().map(str::to_owned).collect();
        while let Some(role) = open.pop() {
            if edges.contains_key(&role) {
                continue;
            }
            let found = collect_problems(self.read_after(&role), &mut problems).unwrap_or_default();
            open.extend(found.iter().map(|(name, _)| name.clone()));
            edges.insert(role, found);
        }
        problems.extend(list_cycle_problems(&edges, "roles come after each other", "after"));
        problem::sort(&mut problems);
        if !problems.is_empty() {
            return Err(problems);
        }
        Ok(edges.keys().map(|role| (role.clone(), find_all_before(&edges, role))).collect())
    }

    /// The place of the name in `after` that puts the `later` roles after the `earlier` ones.
    pub fn find_after_place(&self, later: &NodeRoles, earlier: &NodeRoles) -> Option<Place> {
        let order = self.role_order(later.iter()).ok()?;
        let mut names = later.iter().filter_map(|role| self.read_after(role).ok()).flatten();
        let found =
            names.find(|(name, _)| earlier.contains(name) || order.before(name).any(|role| earlier.contains(role)));
        found.map(|(_, place)| place)
    }

    /// The names in `after` of a role, which must be roles of the workspace, with their places.
    fn read_after(&self, role: &str) -> Result<Vec<(String, Place)>> {
        let Some(layer) = self.role_layer_of(role)? else { return Ok(Vec::new()) };
        let Some(member) = layer.whole.get("after") else { return Ok(Vec::new()) };
        let names = super::workspace_lists::read_names("after", &member.value)?;
        let known: BTreeSet<&str> = self.role_names()?.collect();
        let mut problems = Problems::new();
        for (other, place) in &names {
            let problem = if other == role {
                Problem::new(format!("role `{role}` comes after itself"))
                    .expected("expected another role")
                    .help("remove it from `after`")
            } else if !known.contains(other.as_str()) {
                let what = format!("role `{role}` comes after `{other}`, which does not exist");
                let problem = Problem::new(what).expected("expected the name of a role");
                match find_nearest(other, known.iter().copied()) {
                    Some(near) => problem.help(format!("did you mean `{near}`?")),
                    None => problem.help("`suil roles` lists all"),
                }
            } else {
                continue;
            };
            problems.push(problem.at(*place));
        }
        if problems.is_empty() { Ok(names) } else { Err(problems) }
    }
}

/// The names in `after` of each role.
type RoleEdges = BTreeMap<String, Vec<(String, Place)>>;

fn find_all_before(edges: &RoleEdges, role: &str) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    let mut open = vec![role];
    while let Some(role) = open.pop() {
        for (name, _) in edges.get(role).into_iter().flatten() {
            if found.insert(name.clone()) {
                open.push(name);
            }
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    fn workspace(roles: &[(&str, &str)]) -> (tempfile::TempDir, Workspace) {
        let folder = tempfile::tempdir().expect("a folder");
        let write = |path: &str, text: &str| {
            let path = folder.path().join("data").join(path);
            fs::create_dir_all(path.parent().expect("a parent")).expect("folders");
            fs::write(path, text).expect("a file");
        };
        write("common.yaml", "hierarchy: [\"roles/{role}.yaml\", \"nodes/{node}.yaml\"]\n");
        for (role, after) in roles {
            write(&format!("roles/{role}.yaml"), &format!("modules: []\nafter: [{after}]\n"));
        }
        let workspace = Workspace::open(folder.path()).expect("a workspace");
        (folder, workspace)
    }

    fn words(problems: Problems) -> Vec<String> {
        problems.iter().map(|p| format!("{}: {}", p.place.expect("a place"), p.what)).collect()
    }

    #[test]
    fn a_role_that_is_not_selected_still_stands_between_two() {
        let (_folder, workspace) = workspace(&[("db", ""), ("app", "db"), ("web", "app"), ("log", "")]);
        let role_order = workspace.role_order(["web", "db", "log"]).expect("a sequence");
        assert_eq!(role_order.before("web").collect::<Vec<_>>(), ["app", "db"]);
        assert_eq!(role_order.before("log").count(), 0);
    }

    #[test]
    fn unknown_roles_the_role_itself_and_cycles_are_told_with_their_places() {
        let (_folder, workspace) = workspace(&[("a", "c"), ("b", "a"), ("c", "b"), ("me", "me"), ("x", "bb, zebra")]);
        let problems = workspace.role_order(["a", "me", "x"]).expect_err("problems");
        assert_eq!(problems[2].help.as_deref(), Some("did you mean `b`?"));
        let want = [
            "data/roles/b.yaml:2:9: roles come after each other in a cycle: a -> c -> b -> a",
            "data/roles/me.yaml:2:9: role `me` comes after itself",
            "data/roles/x.yaml:2:9: role `x` comes after `bb`, which does not exist",
            "data/roles/x.yaml:2:13: role `x` comes after `zebra`, which does not exist",
        ];
        assert_eq!(words(problems), want);
    }
}
