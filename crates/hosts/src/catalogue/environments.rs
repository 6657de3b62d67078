//! `environments` in `data/common.yaml`: the group whose values, such as staging and production, are kept apart.

use super::layer_pattern::{LayerPattern, PatternValues, PatternVariable};
use super::name_glob::NameGlob;
use super::node_file::NodeFile;
use super::workspace::{Workspace, build_path};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use suil_base::core::source_text::decode_lossily;
use suil_base::core::{Place, Problem, Problems, Result, nearest::find_nearest};
use suil_base::data::{KeyReader, LookupQuery, YamlValue};

/// The word with which a lookup asks for every environment.
const ALL: &str = "all";

#[derive(Clone, Debug)]
pub struct Environments {
    /// The key of node files that names the environment, such as `stage`.
    pub group: String,
    pub place: Place,
    /// Each is changed only if those before it have succeeded.
    order: Vec<String>,
    /// The lists of the environments that do not use the workspace's `recipients`, as they are written.
    pub recipients: BTreeMap<String, YamlValue>,
    /// The names in `order` and `recipients`.
    names: Vec<(String, Place)>,
}

impl Environments {
    pub const KEY: &str = "environments";

    /// Reads the name of a group, or a mapping with the settings.
    pub(super) fn read(value: &YamlValue) -> Result<Environments> {
        let keys = KeyReader::new(value);
        let [group, order, recipients] = ["group", "order", "recipients"].map(|key| keys.get(key));
        if let Some((key, place)) = keys.list_unknown().next() {
            let problem = Problem::new(format!("unknown key `{key}` in `environments`")).at(place);
            return Err(problem.expected("expected `group`, `order` or `recipients`").into());
        }

        let group = group.unwrap_or(value);
        let Some(name) = group.as_str() else {
            let problem = Problem::new("`environments` names no group").at(group.place);
            return Err(problem.expected("expected a key of node files, as in `group: stage`").into());
        };

        let mut environments = Environments {
            group: name.to_owned(),
            place: group.place,
            order: Vec::new(),
            recipients: BTreeMap::new(),
            names: Vec::new(),
        };
        order.map_or(Ok(()), |order| environments.read_order(order))?;
        recipients.map_or(Ok(()), |lists| environments.read_recipients(lists))?;
        Ok(environments)
    }

    fn read_order(&mut self, order: &YamlValue) -> Result<(), Problem> {
        let explain = |place| {
            Problem::new("`order` in `environments` is invalid")
                .at(place)
                .expected("expected a list with each name once, such as `[staging, production]`")
        };

        for item in order.list().ok_or_else(|| explain(order.place))? {
            let name = item.scalar().map(|scalar| scalar.text.to_string()).filter(|name| !self.order.contains(name));
            let name = name.ok_or_else(|| explain(item.place))?;
            self.names.push((name.clone(), item.place));
            self.order.push(name);
        }
        Ok(())
    }

    fn read_recipients(&mut self, lists: &YamlValue) -> Result<(), Problem> {
        let Some(lists) = lists.map() else {
            let problem = Problem::new(format!("`recipients` in `environments` is {}", lists.type_name()));
            return Err(problem.at(lists.place).expected("expected a list for each name, as in `production: [anna]`"));
        };

        for (name, entry) in lists {
            self.names.push((name.to_string(), entry.key));
            self.recipients.insert(name.to_string(), entry.value.clone());
        }
        Ok(())
    }

    /// The environments that must succeed before this one is changed.
    pub fn list_earlier(&self, environment: &str) -> &[String] {
        let position = self.order.iter().position(|name| name == environment);
        self.order.get(..position.unwrap_or(0)).unwrap_or_default()
    }

    /// Reads the group from the lines of a node file, which need not be valid.
    fn guess(&self, text: &str) -> Option<String> {
        let rest = text.lines().find_map(|line| line.strip_prefix(&self.group)?.strip_prefix(':'))?;
        let name = rest.split('#').next()?.trim().trim_matches(['"', '\'']);
        (!name.is_empty()).then(|| name.to_owned())
    }
}

/// True if a lookup in the `reader` environment may read a node of the `other` one. A Terraform layer has none, and reads all.
pub(super) fn sees_environment(lookup: &LookupQuery, reader: Option<&str>, other: Option<&str>) -> bool {
    if lookup.environments.is_empty() {
        reader.is_none() || reader == other
    } else {
        lookup.environments.iter().any(|name| name == ALL || Some(name.as_str()) == other)
    }
}

impl Workspace {
    /// The environment of a node, even if its file is broken. `None` without the setting, or if the file does not tell.
    pub fn find_environment(&self, node: &str) -> Option<String> {
        let environments = self.environments()?;
        match self.node_file(node) {
            Ok(file) => file.environment.as_deref().map(str::to_owned),
            Err(_) => {
                let bytes = self.data_file(&build_path(self.hierarchy().node(), node))?;
                environments.guess(&decode_lossily(&bytes))
            }
        }
    }

    /// The environments that have nodes, or that the setting names.
    pub fn list_environments(&self) -> BTreeSet<String> {
        let named = self.environments().into_iter().flat_map(|setting| &setting.names).map(|(name, _)| name.clone());
        self.node_names().filter_map(|node| self.find_environment(node)).chain(named).collect()
    }

    /// The environment that alone reads a file, by its path below `data/`. `None` for a shared file. `text` is its content.
    ///
    /// # Errors
    /// It belongs to a node whose environment is not known.
    pub fn find_file_environment(&self, path: &str, text: &str) -> Result<Option<String>, Problem> {
        let Some(environments) = self.environments() else { return Ok(None) };
        let patterns = || self.hierarchy().patterns.iter().filter(|pattern| pattern.matches(path));

        // With a pattern such as `{stage}-{role}.yaml`, both `prod` and `prod-eu` may match.
        for pattern in patterns().filter(|pattern| pattern.groups().any(|key| key == environments.group)) {
            let names = self.list_environments().into_iter();
            let matching = names.filter(|name| self.is_layer_of(pattern, path, "*", name));
            if let Some(name) = matching.max_by_key(String::len) {
                return Ok(Some(name));
            }
        }

        let Some(pattern) = patterns().find(|pattern| pattern.uses(PatternVariable::Node)) else { return Ok(None) };
        let nodes = self.node_names().filter(|node| path.contains(node) && self.is_layer_of(pattern, path, node, "*"));
        let node = nodes.max_by_key(|node| node.len());

        let is_node_file = pattern.text == self.hierarchy().node().text;
        let written = environments.guess(text).filter(|_| is_node_file);
        match written.or_else(|| self.find_environment(node?)) {
            None if node.is_some() || is_node_file && !path.ends_with("common.yaml") => {
                Err(Problem::new(format!("`data/{path}` belongs to no environment, so its recipients are not known"))
                    .help(format!("add `{}: NAME` to the file of its node", environments.group)))
            }
            environment => Ok(environment),
        }
    }

    /// True if the pattern gives this path for such a node and environment. Each may be `*`.
    fn is_layer_of(&self, pattern: &LayerPattern, path: &str, node: &str, environment: &str) -> bool {
        let is_environment = |key: &str| self.environments().is_some_and(|setting| setting.group == key);
        let to_value = |key: &Arc<str>| (key.clone(), Arc::from(if is_environment(key) { environment } else { "*" }));
        let groups = Vec::from_iter(self.groups().iter().map(to_value));

        let any = Some("*");
        let values =
            PatternValues { node: Some(node), role: any, family: any, release: any, module: any, groups: &groups };
        pattern.path(values).is_some_and(|glob| NameGlob::new(&glob).matches(path))
    }

    /// A misspelt name would silently give production the recipients of all. An environment may have a layer and no node yet.
    pub(super) fn check_environments(&self) -> Result<()> {
        let Some(Environments { group, place, names, .. }) = self.environments() else { return Ok(()) };
        if !self.groups().iter().any(|key| **key == **group) {
            let problem = Problem::new(format!("no layer of the `hierarchy` has `{{{group}}}`")).at(*place);
            return Err(problem.help(format!("add `{group}s/{{{group}}}.yaml` below the layer of the nodes")).into());
        }

        let mut problems = Problems::new();
        for (name, place) in names.iter().filter(|(name, _)| !self.has_environment(name)) {
            problems.push(self.explain_unknown_environment(name).at(*place));
        }
        if problems.is_empty() { Ok(()) } else { Err(problems) }
    }

    fn has_environment(&self, name: &str) -> bool {
        let Some(Environments { group, .. }) = self.environments() else { return false };
        let has_layer = |pattern: &LayerPattern| {
            let files = self.data_files().unwrap_or_default();
            pattern.groups().any(|key| key == group)
                && files.iter().any(|path| self.is_layer_of(pattern, path, "*", name))
        };

        self.node_names().any(|node| self.find_environment(node).as_deref() == Some(name))
            || self.hierarchy().patterns.iter().any(has_layer)
    }

    fn explain_unknown_environment(&self, name: &str) -> Problem {
        let Some(Environments { group, .. }) = self.environments() else {
            return Problem::new(format!("there is no environment `{name}`"))
                .help("set `environments` in data/common.yaml");
        };

        let known = BTreeSet::from_iter(self.node_names().filter_map(|node| self.find_environment(node)));
        let problem = Problem::new(format!("no node has `{group}: {name}`"));
        match find_nearest(name, known.iter().map(String::as_str)) {
            Some(near) => problem.help(format!("did you mean `{near}`?")),
            None => problem.help("add this line to the files of its nodes, or create its layer first"),
        }
    }

    /// Checks the names in `environment` of a lookup.
    pub(super) fn check_lookup_environments(&self, lookup: &LookupQuery, place: Place) -> Option<Problem> {
        let unknown = lookup.environments.iter().find(|name| *name != ALL && !self.has_environment(name))?;
        Some(self.explain_unknown_environment(unknown).at(place))
    }

    /// Guessing that such a node belongs to all environments or to none could connect staging with production.
    pub(super) fn check_node_environment(&self, node: &NodeFile) -> Result<(), Problem> {
        let Some(Environments { group, .. }) = self.environments().filter(|_| node.environment.is_none()) else {
            return Ok(());
        };

        Err(Problem::new(format!("node `{}` belongs to no environment", node.name))
            .at(node.role_place)
            .expected(format!("expected `{group}: NAME` in this file"))
            .help(format!("a node that serves all environments gets one of its own, such as `{group}: shared`")))
    }
}
