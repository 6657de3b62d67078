//! A workspace: its hierarchy, modules, nodes and roles, and a cache of its files.

use super::batch_hooks::BatchHooks;
use super::batch_sizes::NodeCount;
use super::common_file::{COMMON, CommonFile, PROTECT_DRAFTS, PRUNE, RECIPIENTS, SYNC_LOGINS};
use super::data_files::is_digest_key_file;
use super::data_slips::DataSlip;
use super::environments::Environments;
use super::fact_store::{FactStore, PROBE};
use super::hierarchy::Hierarchy;
use super::inventory::{Inventory, check_name};
use super::layer_keys::YamlLayerKind;
use super::layer_pattern::{LayerPattern, PatternValues, unknown_variable_problem};
use super::layer_set::LayerSets;
use super::module_graph::ModuleGraph;
use super::node_file::{NodeFile, NodeFiles};
use super::node_system::NodeSystem;
use super::output_nodes::OutputNodes;
use super::requires;
use super::run_retention::RunRetention;
use super::schema_defaults::{SchemaDefaults, SchemaDefaultsSource};
use super::secret_stores::SecretStores;
use super::synced_nodes::{SyncedLayers, read_synced_layers};
use super::yaml_layer::{YamlLayer, YamlLayerCache, collect_problems};
use crate::library::{ModuleDir, ModuleLibrary};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use suil_base::core::source_text::decode_lossily;
use suil_base::core::{
    Place, Problem, Problems, Result,
    digest::sha256,
    file_tree::{DiskTree, EmptyTree, FileTree, OverlayTree},
    nearest::find_nearest,
    problem::ProblemKind,
};
use suil_base::data::{YamlValue, expression::ExpressionCompiler};

/// The content of `data/`, `modules/` and the cached probes. Each file is read once.
#[derive(Debug)]
pub struct Workspace {
    root: PathBuf,
    tree: Arc<dyn FileTree>,
    always_prunes: bool,
    protects_drafts: bool,
    hierarchy: Hierarchy,
    library: ModuleLibrary,
    graph: ModuleGraph,
    files: YamlLayerCache,
    deployment: Option<Arc<YamlLayer>>,
    recipients: Option<YamlValue>,
    environments: Option<Environments>,
    secret_stores: SecretStores,
    hooks: BatchHooks,
    pub(super) common_batch_sizes: Option<Vec<NodeCount>>,
    retention: RunRetention,
    synced: SyncedLayers,
    pub output_nodes: OutputNodes,
    nodes: Inventory,
    roles: OnceLock<Inventory>,
    cards: NodeFiles,
    stacks: LayerSets,
    warnings: Problems,
    /// The keys of `data/common.yaml` that nothing reads.
    common_slips: Vec<DataSlip>,
    file_slips: OnceLock<Vec<DataSlip>>,
    /// The family and the release of each OS layer in `data/`.
    pub(super) layer_systems: OnceLock<Vec<(String, Option<String>)>>,
    /// The OS layers of `data/` and of all modules.
    pub(super) os_layers: OnceLock<Vec<Arc<YamlLayer>>>,
    /// The names below `vars` in all files.
    pub(super) variable_names: OnceLock<BTreeSet<Arc<str>>>,
    facts: Arc<FactStore>,
    /// The keys of node files that the hierarchy names.
    groups: Vec<Arc<str>>,
    schemas: Option<SchemaDefaultsSource>,
    defaults: OnceLock<Arc<dyn SchemaDefaults>>,
    expressions: OnceLock<Box<dyn ExpressionCompiler>>,
}

/// Searches `start` and its parents for a workspace.
pub fn find_workspace(start: &Path) -> Option<PathBuf> {
    start.ancestors().find(|folder| folder.join(COMMON).is_file()).map(Path::to_owned)
}

impl Workspace {
    /// Reads the files that concern the whole workspace: `data/common.yaml`, `modules.yaml`, and the dependencies of
    /// modules.
    pub fn open(root: &Path) -> Result<Workspace> {
        Workspace::read(root, Arc::new(DiskTree::new(root)), None)
    }

    /// A workspace without a folder, which only has the stock modules.
    pub fn open_empty() -> Result<Workspace> {
        let common = b"hierarchy: ['roles/{role}.yaml', 'nodes/{node}.yaml']";
        let tree = OverlayTree { below: Arc::new(EmptyTree), files: [(COMMON.to_owned(), common.to_vec())].into() };
        Workspace::read(Path::new(""), Arc::new(tree), None)
    }

    /// The same workspace with the files of `tree`, for example a revision. Files that are the same in both are parsed
    /// once. Cached probes and facts are always read from the disk, since they describe nodes, not data. So are remote
    /// modules that the revision does not contain.
    pub fn with_tree(&self, tree: Arc<dyn FileTree>) -> Result<Workspace> {
        Workspace::read(&self.root, tree, Some(self))
    }

    /// The same workspace with these files added or replaced, which are not written.
    pub fn with_files(&self, files: BTreeMap<String, Vec<u8>>) -> Result<Workspace> {
        self.with_tree(Arc::new(OverlayTree { below: self.tree.clone(), files }))
    }

    /// The same workspace as if no facts had been read.
    pub fn with_unread_facts(&self) -> Result<Workspace> {
        Ok(Workspace { facts: Arc::new(FactStore::new(&self.root)), ..self.with_tree(self.tree.clone())? })
    }

    pub(super) fn without_environments(&self) -> Result<Workspace> {
        let cards = NodeFiles::new(self.nodes.names.iter());
        Ok(Workspace { environments: None, cards, ..self.with_tree(self.tree.clone())? })
    }

    /// The same workspace with the facts that a run reads. Stored facts replace all others.
    #[must_use]
    pub fn with_facts_of_run(self, run: &FactStore) -> Workspace {
        Workspace { facts: Arc::new(run.share_readings()), ..self }
    }

    fn read(root: &Path, tree: Arc<dyn FileTree>, beside: Option<&Workspace>) -> Result<Workspace> {
        let common = CommonFile::read(&*tree)?;
        // A revision that is only compared may be from before the upgrade.
        if beside.is_none() {
            common.check_edition_line()?;
        }

        let mut problems = Problems::new();
        let hierarchy = collect_problems(common.hierarchy(), &mut problems);
        let hooks = collect_problems(common.hooks(), &mut problems);
        let folders = collect_problems(common.check_linked_folders(), &mut problems);
        let mut library = collect_problems(ModuleLibrary::read(&tree, root), &mut problems);
        if let (Some(library), Some(beside)) = (&mut library, beside) {
            library.add_installed_from(&beside.library);
        }
        let runs = collect_problems(common.run_retention(), &mut problems);
        let secret_stores = collect_problems(common.secret_stores(), &mut problems);
        let graph =
            library.as_ref().and_then(|library| collect_problems(requires::read_module_graph(library), &mut problems));
        let (Some(hierarchy), Some(hooks), Some(()), Some(library), Some(graph), Some(runs), Some(secret_stores)) =
            (hierarchy, hooks, folders, library, graph, runs, secret_stores)
        else {
            return Err(problems);
        };
        common.read_switch(SYNC_LOGINS)?;
        let mut nodes = Inventory::list(&*tree, hierarchy.node())?;
        let groups = hierarchy.groups();
        let (synced, output_nodes) = read_synced_layers(&*tree, &library, &groups)?;
        nodes.names.extend(synced.keys().cloned());
        let mut workspace = Workspace {
            files: YamlLayerCache::new(tree.clone(), beside.map(|other| &other.files), groups.clone()),
            groups,
            schemas: beside.and_then(|other| other.schemas),
            defaults: OnceLock::new(),
            expressions: OnceLock::new(),
            layer_systems: OnceLock::new(),
            os_layers: OnceLock::new(),
            variable_names: OnceLock::new(),
            facts: beside.map_or_else(|| Arc::new(FactStore::new(root)), |other| other.facts.clone()),
            always_prunes: common.read_switch(PRUNE)?.unwrap_or(false),
            protects_drafts: common.read_switch(PROTECT_DRAFTS)?.unwrap_or(true),
            common_slips: common.find_slips(&library),
            deployment: common.deployment(),
            recipients: common.value(RECIPIENTS),
            environments: common.environments()?,
            secret_stores,
            synced,
            output_nodes,
            hooks,
            common_batch_sizes: common.batch_sizes()?,
            retention: runs,
            root: root.to_owned(),
            tree,
            hierarchy,
            library,
            graph,
            cards: NodeFiles::new(nodes.names.iter()),
            nodes,
            roles: OnceLock::new(),
            stacks: LayerSets::default(),
            warnings: Problems::new(),
            file_slips: OnceLock::new(),
        };
        workspace.warnings = workspace.check_groups()?;
        workspace.check_environments()?;
        Ok(workspace)
    }

    /// The same workspace, with the defaults of its modules' schemas for `!VALUE`.
    #[must_use]
    pub fn with_schemas(mut self, schemas: SchemaDefaultsSource) -> Workspace {
        self.schemas = Some(schemas);
        self
    }

    pub(super) fn schema_defaults(&self) -> Option<&dyn SchemaDefaults> {
        let schemas = self.schemas?;
        Some(&**self.defaults.get_or_init(|| schemas(&self.library)))
    }

    pub(super) fn expression_compiler(&self) -> Option<&dyn ExpressionCompiler> {
        let schemas = self.schema_defaults()?;
        Some(
            &**self.expressions.get_or_init(|| schemas.open_expressions(Arc::new(ModuleDir::of_workspace(&self.tree)))),
        )
    }

    /// The keys of node files that the hierarchy names, such as `site`.
    pub fn groups(&self) -> &[Arc<str>] {
        &self.groups
    }

    /// Finds the variables in the hierarchy that no node file has as a key. A group that has layers may just have lost its last
    /// node, and gets a warning. Any other variable is refused as misspelt.
    fn check_groups(&self) -> Result<Problems> {
        let is_unused = |key: &str| !self.nodes.names.iter().any(|node| self.may_have_key(node, &[key]));
        let (mut problems, mut warnings) = (Problems::new(), Problems::new());

        for pattern in self.hierarchy.patterns.iter().filter(|_| !self.nodes.names.is_empty()) {
            for key in pattern.groups().filter(|key| is_unused(key)) {
                let has_layers = self.data_files().unwrap_or_default().iter().any(|path| pattern.matches(path));
                if has_layers && super::layer_pattern::find_similar_variable(key).is_none() {
                    let what = format!("no node has the key `{key}`, so the layer `{}` is not read", pattern.text);
                    warnings.push(Problem::warning(what).at(pattern.place));
                } else {
                    problems.push(unknown_variable_problem(&pattern.text, key, pattern.place));
                }
            }
        }
        if problems.is_empty() { Ok(warnings) } else { Err(problems) }
    }

    pub fn root(&self) -> &Path {
        &self.root
    }

    /// The files that were read so far, except the `source` files of resources.
    pub fn list_opened_files(&self) -> Vec<PathBuf> {
        self.tree.list_read_files()
    }

    pub fn library(&self) -> &ModuleLibrary {
        &self.library
    }

    pub fn hierarchy(&self) -> &Hierarchy {
        &self.hierarchy
    }

    pub fn graph(&self) -> &ModuleGraph {
        &self.graph
    }

    /// The rules for keeping records of runs: `runs` of `data/common.yaml`.
    pub fn run_retention(&self) -> RunRetention {
        self.retention
    }

    /// `recipients` of `data/common.yaml`.
    pub fn recipients(&self) -> Option<&YamlValue> {
        self.recipients.as_ref()
    }

    pub fn environments(&self) -> Option<&Environments> {
        self.environments.as_ref()
    }

    /// True with `prune: yes`.
    pub fn always_prunes(&self) -> bool {
        self.always_prunes
    }

    /// True if a plan needs consent to change what a module declares that stays with Ansible.
    pub fn protects_drafts(&self) -> bool {
        self.protects_drafts
    }

    pub fn secret_stores(&self) -> &SecretStores {
        &self.secret_stores
    }

    /// The node's entry in the file of `suil nodes sync`.
    pub(super) fn synced_layer(&self, node: &str) -> Option<&Arc<YamlLayer>> {
        self.synced.get(node)
    }

    /// True if `suil nodes sync` or the output of a stack lists the node.
    pub fn is_synced(&self, node: &str) -> bool {
        self.synced.contains_key(node)
    }

    pub(super) fn common_hooks(&self) -> &BatchHooks {
        &self.hooks
    }

    /// Warnings about the workspace as a whole, about files that no node can read, and about the cached probes that
    /// have been read.
    pub fn warnings(&self) -> Problems {
        let slips = self.list_file_slips().iter().map(|slip| slip.problem.clone().kind(ProblemKind::Warning));
        let of_files = slips.chain(self.find_ansible_variables());
        self.warnings.iter().cloned().chain(of_files).chain(self.cards.probe_warnings()).collect()
    }

    /// The slips that show without the data of any node.
    pub(super) fn list_file_slips(&self) -> &[DataSlip] {
        self.file_slips.get_or_init(|| [self.common_slips.clone(), self.find_unread_files()].concat())
    }

    pub(super) fn layer_sets(&self) -> &LayerSets {
        &self.stacks
    }

    pub(super) fn deployment_layer(&self) -> Option<Arc<YamlLayer>> {
        self.deployment.clone()
    }

    /// The names of all nodes, in the order of their code points.
    pub fn node_names(&self) -> impl ExactSizeIterator<Item = &str> {
        self.nodes.names.iter().map(String::as_str)
    }

    pub fn has_node(&self, node: &str) -> bool {
        self.nodes.names.contains(node)
    }

    /// The path of a node's file in the workspace, whether it exists or not.
    ///
    /// # Errors
    /// The name has a slash or a leading dot.
    pub fn node_file_path(&self, node: &str) -> Result<String, Problem> {
        check_name("node", node)?;
        Ok(format!("data/{}", build_path(self.hierarchy.node(), node)))
    }

    /// The names of all roles, in the order of their code points.
    pub fn role_names(&self) -> Result<impl Iterator<Item = &str>, Problem> {
        if self.roles.get().is_none() {
            let roles = Inventory::list(&*self.tree, self.hierarchy.role())?;
            self.roles.get_or_init(|| roles);
        }
        Ok(self.roles.get().into_iter().flat_map(|roles| roles.names.iter().map(String::as_str)))
    }

    /// The paths below `data/` of all files that may be layers and are not hidden, sorted.
    pub fn data_files(&self) -> Result<Vec<String>, Problem> {
        let mut files = self.all_data_files()?;
        files.retain(|path| path.ends_with(".yaml") && !is_digest_key_file(path));
        Ok(files)
    }

    /// A digest of all of [`Workspace::data_files`].
    pub fn digest_data(&self) -> Result<String, Problem> {
        let describe = |path: &String| format!("{path}\0{}\n", sha256(&self.data_file(path).unwrap_or_default()));
        Ok(sha256(self.data_files()?.iter().map(describe).collect::<String>().as_bytes()))
    }

    /// The files below `data/` that are not hidden, whatever their names are.
    pub(super) fn all_data_files(&self) -> Result<Vec<String>, Problem> {
        let mut files = Vec::new();
        list_files(&*self.tree, "", 0, &mut files)?;
        Ok(files)
    }

    /// True if `data/` contains this file.
    pub(super) fn has_file(&self, path: &str) -> bool {
        self.tree.is_file(&format!("data/{path}"))
    }

    pub(super) fn tree(&self) -> &dyn FileTree {
        &*self.tree
    }

    /// The content of a data file, by its path below `data/`.
    pub(super) fn data_file(&self, path: &str) -> Option<Vec<u8>> {
        self.tree.read(&format!("data/{path}")).ok()
    }

    /// A layer by its path below `data/`.
    pub(super) fn layer(&self, path: &str, kind: YamlLayerKind) -> Result<Option<Arc<YamlLayer>>> {
        let is_for_all = || self.hierarchy.patterns.iter().any(|one| one.is_for_all_nodes() && one.text == path);
        let kind = if kind == YamlLayerKind::Other && is_for_all() { YamlLayerKind::AllNodes } else { kind };
        self.files.layer(&format!("data/{path}"), kind, &self.library)
    }

    /// The data files of a module, lowest first.
    pub(super) fn module_layers(
        &self,
        module: &ModuleDir,
        os: Option<(&String, &String)>,
    ) -> Result<Vec<Arc<YamlLayer>>> {
        let mut problems = Problems::new();
        let mut names: Vec<String> = module.list("data")?;
        names.retain(|name| name.ends_with(".yaml"));
        let own = names.into_iter().map(|name| format!("data/{name}"));
        let os = os.map(|(family, release)| format!("data/os/{family}/{release}.yaml"));
        let mut layers = Vec::new();
        for rel in own.chain(os) {
            layers.extend(collect_problems(self.module_file(module, &rel), &mut problems).flatten());
        }
        if problems.is_empty() { Ok(layers) } else { Err(problems) }
    }

    pub(super) fn module_file(&self, module: &ModuleDir, rel: &str) -> Result<Option<Arc<YamlLayer>>> {
        self.files.module_layer(module, rel, &self.library)
    }

    /// The node's own file, parsed.
    ///
    /// # Errors
    /// All problems in that file, or the node has no file.
    pub fn node_file(&self, node: &str) -> Result<Arc<NodeFile>> {
        self.cards.get(self, node)
    }

    /// The file of the role that a node has; `None` if the file is empty.
    pub(super) fn role_layer(&self, role: &str, named: Place) -> Result<Option<Arc<YamlLayer>>> {
        let expected =
            |problem: Problem| problem.kind(ProblemKind::Failed).at(named).expected("expected the name of a role");
        check_name("role", role).map_err(expected)?;
        match self.role_layer_of(role)? {
            None if !self.files.exists(&format!("data/{}", build_path(self.hierarchy.role(), role))) => {
                Err(expected(self.unknown_role_problem(role)?).into())
            }
            layer => Ok(layer),
        }
    }

    /// The file of a role of the inventory.
    pub(super) fn role_layer_of(&self, role: &str) -> Result<Option<Arc<YamlLayer>>> {
        self.layer(&build_path(self.hierarchy.role(), role), YamlLayerKind::Role)
    }

    /// The file of a node, or else its synced entry; `None` if the file is empty.
    pub(super) fn node_layer(&self, node: &str) -> Result<Option<Arc<YamlLayer>>> {
        check_name("node", node)?;
        let path = build_path(self.hierarchy.node(), node);
        match self.layer(&path, YamlLayerKind::Node)?.or_else(|| self.synced_layer(node).cloned()) {
            None if !self.files.exists(&format!("data/{path}")) => Err(self.unknown_node_problem(node).into()),
            layer => Ok(layer),
        }
    }

    /// False if the node's file can be read and contains no role.
    pub(super) fn may_have_role(&self, node: &str) -> bool {
        self.may_have_key(node, &["role", "roles"])
    }

    /// False if the node's file can be read and contains none of these keys.
    fn may_have_key(&self, node: &str, keys: &[&str]) -> bool {
        if self.synced_layer(node).is_some_and(|layer| keys.iter().any(|key| layer.whole.get(key).is_some())) {
            return true;
        }
        match self.layer(&build_path(self.hierarchy.node(), node), YamlLayerKind::Node) {
            Ok(Some(layer)) => keys.iter().any(|key| layer.whole.get(key).is_some()),
            Ok(None) => false,
            Err(_) => true,
        }
    }

    /// Guesses the roles of a node from the text of its file, which may be broken. Only for finding more problems, and
    /// for shell completion.
    pub fn guess_roles(&self, node: &str) -> Vec<String> {
        let path = format!("data/{}", build_path(self.hierarchy.node(), node));
        let Ok(bytes) = self.tree.read(&path) else { return Vec::new() };
        let text = decode_lossily(&bytes);
        let mut lines = text.lines();
        let Some((key, rest)) = lines.find_map(|line| line.split_once(':').filter(|(key, _)| is_role_key(key))) else {
            return Vec::new();
        };
        let below = lines.map_while(|line| line.trim_start().strip_prefix("- "));
        let names: Vec<&str> = match rest.split('#').next().unwrap_or_default().trim() {
            "" if key == "roles" => below.collect(),
            list => list.trim_matches(['[', ']']).split(',').collect(),
        };
        let name = |name: &str| name.split('#').next().unwrap_or_default().trim().trim_matches(['"', '\'']).to_owned();
        names.into_iter().map(name).filter(|name| check_name("role", name).is_ok()).collect()
    }

    pub(super) fn unknown_node_problem(&self, node: &str) -> Problem {
        let path = build_path(self.hierarchy.node(), node);
        let problem = Problem::new(format!("node `{node}` has no file `data/{path}`"));
        problem.help(self.advise_on_missing_file(&path, find_nearest(node, self.node_names()), "nodes"))
    }

    pub(super) fn unknown_role_problem(&self, role: &str) -> Result<Problem, Problem> {
        let path = build_path(self.hierarchy.role(), role);
        let problem = Problem::new(format!("role `{role}` has no file `data/{path}`"));
        Ok(problem.help(self.advise_on_missing_file(&path, find_nearest(role, self.role_names()?), "roles")))
    }

    fn advise_on_missing_file(&self, path: &str, nearest_name: Option<&str>, list_command: &str) -> String {
        let misnamed = path.replace(".yaml", ".yml");
        match nearest_name {
            _ if self.has_file(&misnamed) => format!("rename `data/{misnamed}`: suil reads only `.yaml` files"),
            Some(near) => format!("did you mean `{near}`?"),
            None => format!("`suil {list_command}` lists all"),
        }
    }

    /// The newest probe of a node.
    pub fn probe(&self, node: &str) -> Result<NodeSystem, Problem> {
        match self.facts.find_fresh(node, PROBE) {
            Some(probe) => NodeSystem::from_facts(&probe.values).map_err(Problem::new),
            None => self.cards.probe(self, node),
        }
    }

    pub fn facts(&self) -> &Arc<FactStore> {
        &self.facts
    }
}

fn is_role_key(key: &str) -> bool {
    matches!(key, "role" | "roles")
}

fn list_files(tree: &dyn FileTree, folder: &str, depth: usize, files: &mut Vec<String>) -> Result<(), Problem> {
    if depth > 32 {
        return Ok(());
    }
    let path = if folder.is_empty() { "data".to_owned() } else { format!("data/{folder}") };
    let entries =
        tree.entries(&path).map_err(|error| Problem::io("read the folder", &tree.display_path(&path), &error))?;
    for (name, is_folder) in entries.into_iter().filter(|(name, _)| !name.starts_with('.')) {
        let path = if folder.is_empty() { name } else { format!("{folder}/{name}") };
        if is_folder {
            list_files(tree, &path, depth + 1, files)?;
        } else {
            files.push(path);
        }
    }
    Ok(())
}

pub(super) fn build_path(pattern: &LayerPattern, name: &str) -> String {
    pattern.path(PatternValues { node: Some(name), role: Some(name), ..PatternValues::default() }).unwrap_or_default()
}
