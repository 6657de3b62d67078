//! Finds the states that the code of a stack reads, in its own folder and in its local modules.

use super::scanned_tree::ScannedTree;
use super::stack_variables::describe_unset_variable;
use super::state_location::{self, StateLocation, StateLocationError};
use super::state_read_values::{add_locals, fill_arguments, fill_block, find_unset_config};
use super::state_store::describe_store;
use super::terraform_folder::{FileBlock, TerraformFolder};
use super::terraform_modules::TerraformModules;
use super::{TreePlace, layer_scan, stack_key};
use crate::hcl::{HclLiteral, MODULE_FOLDER, RemoteStateRef, VariableValues, merge_defaults};
use crate::layer::TreeOptions;
use std::collections::{BTreeMap, BTreeSet, HashSet, VecDeque};
use suil_base::core::CollectMap;

/// A block that reads a state. Only `terraform.workspace` is still unresolved in its settings.
#[derive(Clone, Debug)]
pub struct StateRead {
    /// The folder of its code: that of the stack or of a module.
    pub folder: String,
    pub block: RemoteStateRef,
    pub at: TreePlace,
    /// True if it is in a module.
    pub is_in_module: bool,
    /// True if a variable or local value determines the state.
    pub is_by_value: bool,
    /// True if the code of its folder refers to it.
    pub is_used: bool,
    /// A variable without a value that should be the map in `config`.
    unset_config: Option<String>,
}

/// The reason why the state that a block reads is unknown.
#[derive(PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum UnknownState {
    /// A setting needs a variable that has no value.
    UnsetVariable { setting: String, variable: String },
    /// Any other reason, as a part of a message.
    Other(String),
}

impl UnknownState {
    /// The variable without a value that `setting` needs, or else `other`.
    fn new(setting: &str, variable: Option<&str>, other: &str) -> UnknownState {
        match variable {
            Some(name) => UnknownState::UnsetVariable { setting: setting.to_owned(), variable: name.to_owned() },
            None => UnknownState::Other(other.to_owned()),
        }
    }
}

impl std::fmt::Display for UnknownState {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            UnknownState::UnsetVariable { setting, variable } => {
                write!(f, "`{setting}` {}", describe_unset_variable(variable))
            }
            UnknownState::Other(why) => f.write_str(why),
        }
    }
}

/// The state that a block reads.
#[derive(Debug)]
pub struct StateQuery {
    pub location: StateLocation,
    /// The workspace in the block, or `default`.
    pub workspace: String,
    /// True if the environment may select another store.
    pub is_store_open: bool,
}

/// The number of different sets of values with which a module is followed, for each root module. Modules that call each
/// other could continue forever. After this limit, their variables count as computed.
const VALUE_SETS: usize = 1000;

/// Finds the blocks that read states.
pub struct StateReadFinder<'a> {
    /// The code of all folders that run or are used as modules.
    codes: BTreeMap<&'a str, &'a TerraformFolder>,
    pub modules: &'a TerraformModules,
    /// The folders whose code reads a state, directly or through a module.
    reading: HashSet<&'a str>,
    options: &'a TreeOptions,
}

impl<'a> StateReadFinder<'a> {
    pub fn new(
        stacks: &BTreeMap<&'a str, &'a TerraformFolder>,
        modules: &'a TerraformModules,
        options: &'a TreeOptions,
    ) -> StateReadFinder<'a> {
        let mut codes: BTreeMap<&str, &TerraformFolder> =
            modules.codes.iter().map(|(path, code)| (path.as_str(), code)).collect_map();
        codes.extend(stacks.iter().map(|(path, code)| (*path, *code)));
        let mut users: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for (folder, uses) in &modules.uses {
            for used in uses.iter().filter_map(|used| modules.local_folder(&used.to)) {
                users.entry(used).or_default().push(folder);
            }
        }
        let mut open: Vec<&str> =
            codes.iter().filter(|(_, code)| !code.states.is_empty()).map(|(path, _)| *path).collect();
        let mut reading = HashSet::new();
        while let Some(folder) = open.pop() {
            if reading.insert(folder) {
                open.extend(users.get(folder).into_iter().flatten());
            }
        }
        StateReadFinder { codes, modules, reading, options }
    }

    /// True if the code in `folder` reads a state, directly or through a module.
    pub fn is_reading(&self, folder: &str) -> bool {
        self.reading.contains(folder)
    }

    /// The states that the root module in `folder` reads with these values of its variables.
    pub fn find_reads(&self, folder: &'a str, variables: VariableValues) -> Vec<StateRead> {
        let mut reads = Vec::new();
        let mut seen: BTreeMap<&str, BTreeSet<VariableValues>> = BTreeMap::new();
        // The nearest modules come first, so that their reads are known before the limit is reached.
        let mut open = VecDeque::from([(folder, variables)]);
        let root = self.codes.get(folder).copied();
        while let Some((path, mut values)) = open.pop_front() {
            let Some(code) = self.codes.get(path).filter(|_| self.reading.contains(path)) else { continue };
            let known = seen.entry(path).or_default();
            if known.len() >= VALUE_SETS {
                values.clear();
            }
            values.insert(MODULE_FOLDER.to_owned(), Some(HclLiteral::Text(self.describe_folder(folder, path))));
            if !known.insert(values.clone()) {
                continue;
            }
            add_locals(&code.locals, &mut values);
            let is_in_module = path != folder;
            for read in &code.states {
                let block = set_provider(&read.what, &[Some(*code), root]);
                reads.extend(fill_block(&block, &values).into_iter().map(|block| StateRead {
                    folder: path.to_owned(),
                    block,
                    at: read.place(read.what.at),
                    is_in_module,
                    is_by_value: read.what.uses_values(),
                    is_used: code.used_states.contains(&read.what.address()),
                    unset_config: find_unset_config(&read.what, &values),
                }));
            }
            for called in &code.modules {
                for used in self.find_called_modules(path, called) {
                    if used == folder || !self.reading.contains(used) {
                        continue;
                    }
                    let given = fill_arguments(&called.what.arguments, &values);
                    let defaults = self.codes.get(used).map(|code| &code.defaults);
                    open.push_back((
                        used,
                        defaults.map_or_else(VariableValues::new, |defaults| merge_defaults(given, defaults)),
                    ));
                }
            }
        }
        reads
    }

    /// The value of `path.module` for the code in `module`, if Terraform runs in `root`.
    fn describe_folder(&self, root: &str, module: &str) -> String {
        if root == module {
            return ".".to_owned();
        }
        // The modules of a layer's base are copied to the folder in which it runs.
        let base = layer_scan::find_base_folder(self.options, &format!("{root}/."));
        let below = base.as_deref().and_then(|base| module.strip_prefix(base.trim_end_matches('.')));
        let up = if root.is_empty() { 0 } else { root.split('/').count() };
        below.map_or_else(|| format!("{}{module}", "../".repeat(up)), str::to_owned)
    }

    /// The folders of local modules that a `module` block of `folder` may refer to.
    fn find_called_modules(
        &self,
        folder: &str,
        called: &FileBlock<crate::hcl::ModuleCall>,
    ) -> impl Iterator<Item = &'a str> {
        let modules = self.modules;
        let at = called.place(called.what.at);
        // If several blocks have the same module, only the place of the first one is recorded.
        let path = match &called.what.source {
            Some(HclLiteral::Text(source)) => stack_key::resolve_path(folder, source),
            _ => None,
        };
        let source = match &called.what.source {
            Some(HclLiteral::Text(source)) => source.clone(),
            _ => String::new(),
        };
        modules.uses.get(folder).into_iter().flatten().filter_map(move |used| {
            let module = modules.local_folder(&used.to)?;
            let same = used.at == at || used.source == source || path.as_deref() == Some(module);
            same.then_some(module)
        })
    }
}

/// Adds the settings of the provider `tfe` to a block that uses it. Those in the block's own folder come first.
fn set_provider(read: &RemoteStateRef, codes: &[Option<&TerraformFolder>]) -> RemoteStateRef {
    let mut read = read.clone();
    let Some(name) = &read.provider else { return read };
    let settings = codes.iter().flatten().find_map(|code| code.tfe_providers.get(name));
    let config = read.config.get_or_insert_default();
    for (name, value) in settings.into_iter().flatten().filter(|(name, _)| *name != "alias") {
        config.entry(name.clone()).or_insert_with(|| value.clone());
    }
    read
}

impl StateRead {
    /// The state that the block reads in a workspace of its stack, whose code runs in `folder`; `None` if no stack of
    /// the tree can have it.
    pub fn resolve(
        &self,
        tree: &ScannedTree,
        folder: &str,
        workspace: &str,
    ) -> Result<Option<StateQuery>, UnknownState> {
        let query = self.locate(folder, workspace);
        match &self.block.backend {
            // No plain stack has this backend, but a layer may.
            Some(HclLiteral::Text(kind)) if kind != "s3" && !tree.root.every_backend => Ok(query.ok().flatten()),
            _ => query,
        }
    }

    fn locate(&self, folder: &str, workspace: &str) -> Result<Option<StateQuery>, UnknownState> {
        let unknown = |setting: &str, value: Option<&HclLiteral>, other: &str| {
            UnknownState::new(setting, value.and_then(HclLiteral::find_unset_variable), other)
        };
        let own = if workspace.is_empty() { "default" } else { workspace };
        let block = self.block.map_settings(|value| Some(value.fill_workspace(own)));
        let backend = match &block.backend {
            Some(HclLiteral::Text(kind)) if kind == "_local" => "local",
            Some(HclLiteral::Text(kind)) => kind.as_str(),
            Some(_) => return Err(unknown("backend", self.block.backend.as_ref(), "`backend` is computed")),
            None => return Err(UnknownState::Other("it has no `backend`".to_owned())),
        };
        if backend == "inmem" {
            return Ok(None);
        }
        let Some(config) = &block.config else {
            return Err(UnknownState::new("config", self.unset_config.as_deref(), "its `config` is not a literal map"));
        };
        let workspace = match &block.workspace {
            Some(HclLiteral::Text(name)) => name.clone(),
            Some(_) => return Err(unknown("workspace", self.block.workspace.as_ref(), "`workspace` is computed")),
            None => "default".to_owned(),
        };
        match state_location::locate_state(backend, config, &workspace, folder) {
            Ok(location) => {
                let is_store_open = describe_store(backend, config, folder).is_open;
                Ok(Some(StateQuery { location, workspace, is_store_open }))
            }
            Err(StateLocationError::Computed(name) | StateLocationError::Missing(name)) => {
                let value = self.block.config.as_ref().and_then(|config| config.get(name));
                // `tfe_outputs` has no map of workspaces.
                let name = if self.block.provider.is_some() { name.trim_end_matches("s.name") } else { name };
                Err(unknown(name, value, &format!("`{name}` is not a literal value")))
            }
            Err(StateLocationError::Unknown) => {
                Err(UnknownState::Other(format!("suil does not know the backend `{backend}`")))
            }
        }
    }
}
