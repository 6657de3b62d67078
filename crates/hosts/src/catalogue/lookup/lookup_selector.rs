//! Decides which nodes a lookup reads. Its answer, the order of a run and the graph of stacks all ask here.

use super::super::environments::sees_environment;
use super::super::name_glob::NameGlob;
use super::super::node_file::NodeFile;
use super::super::workspace::Workspace;
use std::collections::BTreeSet;
use std::sync::Arc;
use suil_base::core::nearest::{find_nearest, is_misspelling};
use suil_base::core::{Place, Problem, Problems, Result};
use suil_base::data::LookupQuery;

/// The options `nodes`, `environment`, `role`, `where` and `module` of a lookup. `self` and `same` narrow its nodes for each reader.
pub struct LookupSelector<'a> {
    workspace: &'a Workspace,
    query: &'a LookupQuery,
    glob: NameGlob,
    reader_environment: Option<&'a str>,
}

impl<'a> LookupSelector<'a> {
    pub fn new(workspace: &'a Workspace, query: &'a LookupQuery, reader_environment: Option<&'a str>) -> Self {
        LookupSelector { workspace, query, glob: NameGlob::new(&query.nodes), reader_environment }
    }

    /// True if the lookup reads this node.
    ///
    /// # Errors
    /// The answer depends on the node's modules, and its list of modules is broken.
    pub fn selects(&self, node: &NodeFile) -> Result<bool> {
        let is_candidate = self.has_role(node)
            && self.is_in_groups(node)
            && self.sees_environment(node.environment.as_deref())
            && self.matches_name(&node.name);
        if !is_candidate {
            return Ok(false);
        }
        if self.query.modules.is_empty() {
            return Ok(true);
        }

        let layers = node.lookup_layers(self.workspace)?;
        Ok(self.query.modules.iter().any(|module| layers.modules.contains(module)))
    }

    /// False if the name alone rules a node out, so that its file need not be read.
    pub fn matches_name(&self, node: &str) -> bool {
        self.glob.matches(node)
    }

    /// Those of `names` that the lookup reads. `problems` gets the faults that may keep a node out of the lookup at `place`.
    pub fn list_nodes<'n>(
        &self,
        names: impl IntoIterator<Item = &'n str>,
        place: Place,
        problems: &mut Problems,
    ) -> Vec<Arc<NodeFile>> {
        let mut nodes = Vec::new();
        for name in names.into_iter().filter(|name| self.matches_name(name)) {
            // A broken file that names no environment may be one of this environment.
            let environment = self.workspace.find_environment(name);
            let is_seen = self.sees_environment(environment.as_deref());
            if !is_seen && (environment.is_some() || self.workspace.node_file(name).is_ok()) {
                continue;
            }

            match self.workspace.node_file(name).and_then(|node| Ok((self.selects(&node)?, node))) {
                Ok((true, node)) => nodes.push(node),
                Ok((false, node)) => problems.extend(self.find_typing_errors(&node, place)),
                Err(found) => problems.extend(found),
            }
        }
        nodes
    }

    /// Finds the roles, modules and groups of the lookup that do not exist. `required: no` allows only those without nodes.
    pub fn find_unknown_names(&self, place: Place) -> Problems {
        let roles = self.query.roles.iter().filter_map(|role| self.check_role(role));
        let roles = roles.map(|problem| problem.expected("expected the name of a role in `role`"));
        let modules = self.query.modules.iter().filter_map(|module| self.check_module(module));
        let groups = self.query.groups.iter().filter_map(|(key, names)| self.check_groups(key, names));

        roles.chain(modules).chain(groups).map(|problem| problem.at(place)).collect()
    }

    fn sees_environment(&self, environment: Option<&str>) -> bool {
        sees_environment(self.query, self.reader_environment, environment)
    }

    fn has_role(&self, node: &NodeFile) -> bool {
        self.query.roles.is_empty() || self.query.roles.iter().any(|role| node.roles.contains(role))
    }

    fn is_in_groups(&self, node: &NodeFile) -> bool {
        let is_member =
            |key: &str, names: &[String]| names.iter().any(|name| node.find_group(key) == Some(name.as_str()));
        self.query.groups.iter().all(|(key, names)| is_member(key, names))
    }

    fn check_role(&self, role: &str) -> Option<Problem> {
        let is_unknown = self.workspace.role_names().is_ok_and(|mut all| all.all(|name| name != role));
        let (Ok(problem) | Err(problem)) = is_unknown.then(|| self.workspace.unknown_role_problem(role))?;
        Some(problem)
    }

    fn check_module(&self, module: &str) -> Option<Problem> {
        let library = self.workspace.library();
        if library.get(module).is_some() || library.absent(module).is_some() {
            return None;
        }

        let problem =
            Problem::new(format!("unknown module `{module}`")).expected("expected the name of a module in `module`");
        Some(self.workspace.graph().suggest_module(problem, module))
    }

    fn check_groups(&self, key: &str, names: &[String]) -> Option<Problem> {
        let workspace = self.workspace;
        if !workspace.groups().iter().any(|known| **known == *key) {
            return Some(self.explain_unknown_key(key));
        }
        // In any other environment, such a lookup would find nothing.
        if workspace.environments().is_some_and(|setting| setting.group == key) {
            let problem =
                Problem::new(format!("`where` cannot select by `{key}`, because its values are environments"));
            return Some(problem.help(format!("write `environment: [{}]` instead", names.join(", "))));
        }

        let nodes = || workspace.node_names().filter_map(|node| workspace.node_file(node).ok());
        let has_node = |name: &str| nodes().any(|node| node.find_group(key) == Some(name));
        let unknown = names.iter().find(|name| !has_node(name) && !self.list_layer_groups(key).contains(*name))?;

        let mut known = self.list_layer_groups(key);
        known.extend(nodes().filter_map(|node| node.find_group(key).map(str::to_owned)));
        let problem =
            Problem::new(format!("no node has `{key}: {unknown}`")).expected("expected the name of a group in `where`");
        Some(match find_nearest(unknown, known.iter().map(String::as_str)) {
            Some(near) => problem.help(format!("did you mean `{near}`?")),
            None => problem.help("add this line to the files of its nodes, or create its layer first"),
        })
    }

    fn explain_unknown_key(&self, key: &str) -> Problem {
        let help = match (key, find_nearest(key, self.workspace.groups().iter().map(|known| &**known))) {
            ("role" | "roles", _) => "select by role with `role: NAME`, beside `where`".to_owned(),
            ("module" | "modules", _) => "select by module with `module: NAME`, beside `where`".to_owned(),
            (_, Some(near)) => format!("did you mean `{near}`?"),
            (_, None) => {
                "use a key of the node files that `hierarchy` names, as `sites/{site}.yaml` names `site`".to_owned()
            }
        };

        Problem::new(format!("`where` cannot select by `{key}`, because the hierarchy has no such group"))
            .expected("expected a key of the node files in `where`")
            .help(help)
    }

    /// The groups of one kind that have a layer, such as `berlin` for `sites/berlin.yaml`.
    fn list_layer_groups(&self, key: &str) -> BTreeSet<String> {
        // A folder that cannot be listed is reported when its layers are read.
        let files = self.workspace.data_files().unwrap_or_default();

        let mut groups = BTreeSet::new();
        for pattern in &self.workspace.hierarchy().patterns {
            let paths = files.iter().filter(|path| pattern.matches(path));
            groups.extend(paths.filter_map(|path| pattern.find_group(key, path)).map(str::to_owned));
        }
        groups
    }

    /// A node with a misspelt role or group would drop out of the lookup unnoticed.
    fn find_typing_errors(&self, node: &NodeFile, place: Place) -> Problems {
        let lacks_role = !self.query.roles.is_empty() && node.roles.is_empty();
        let lacks_group =
            self.has_role(node) && self.query.groups.iter().any(|(key, _)| node.find_group(key).is_none());
        if lacks_role || lacks_group {
            // The key itself may be misspelt.
            return node.layer.problems.clone();
        }

        let misspelt = if self.has_role(node) { self.find_misspelt_group(node) } else { self.find_misspelt_role(node) };
        let note = |problem: Problem| {
            problem.note_at(format!("so node `{}` would be missing in the lookup at", node.name), place)
        };
        misspelt.map(note).into_iter().collect()
    }

    fn find_misspelt_role(&self, node: &NodeFile) -> Option<Problem> {
        let is_near = |role: &&str| find_nearest(role, self.query.roles.iter().map(String::as_str)).is_some();
        let problem = node.roles.iter().filter(is_near).find_map(|role| self.check_role(role))?;
        Some(problem.at(node.role_place))
    }

    fn find_misspelt_group(&self, node: &NodeFile) -> Option<Problem> {
        for (key, names) in &self.query.groups {
            let Some(own) = node.find_group(key).filter(|own| names.iter().all(|name| name != own)) else { continue };
            let Some(meant) = names.iter().find(|name| is_misspelling(own, name)) else { continue };
            if self.list_layer_groups(key).contains(own) {
                continue;
            }

            let place = node.layer.whole.get(key).map_or(node.role_place, |member| member.value.place);
            let problem = Problem::new(format!("the {key} `{own}` has no layer, and looks like `{meant}`")).at(place);
            return Some(
                problem.help(format!("did you mean `{meant}`? If `{own}` is right, create an empty layer for it")),
            );
        }
        None
    }
}

/// The roles, modules and groups that a lookup asks for, to follow "a node": " of role `web` with `site: berlin`".
pub(super) fn describe_selection(query: &LookupQuery) -> String {
    let mut text = String::new();
    if !query.roles.is_empty() {
        text += &format!(" of role `{}`", query.roles.join("` or `"));
    }

    let mut conditions = Vec::new();
    if !query.modules.is_empty() {
        conditions.push(format!("module `{}`", query.modules.join("` or `")));
    }
    conditions.extend(query.groups.iter().map(|(key, names)| format!("`{key}: {}`", names.join("` or `"))));
    if !conditions.is_empty() {
        text += &format!(" with {}", conditions.join(" and "));
    }
    text
}
