//! The modules of a run, and their configs on a node.

use super::desired_state::build_header;
use crate::catalogue::{NodeEntry, SchemaDefaults, stays_with_ansible};
use crate::library::{self, ModuleDir, ModuleLibrary};
use crate::module::{CollectorKind, Module, ModuleConfig, ModuleConfigHeader, RevealedSecret, SecretRevealer};
use crate::resource::Resource;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};
use suil_base::core::{CollectMap, Problem, Result, secret_digest::HIDDEN_SECRET};
use suil_base::data::{YamlKind, YamlValue, expression::ExpressionCompiler, secret::NO_KEY};
use suil_base::template::{LoadScope, ModuleFiles, ModuleFinder};

/// The modules of a run. Each is compiled once for all nodes.
pub struct ModuleSet {
    modules: BTreeMap<String, Module>,
    /// The modules whose facts are Terraform layers.
    with_layers: OnceLock<BTreeSet<String>>,
    with_ansible: BTreeSet<String>,
    stock_names: BTreeSet<String>,
}

impl ModuleSet {
    /// The files on the disk that resources have used as their `source` so far.
    pub fn list_used_sources(&self) -> Vec<std::path::PathBuf> {
        self.modules.values().flat_map(Module::list_used_sources).collect()
    }

    /// Takes all modules of the workspace and the binary. Nothing is compiled before it is needed.
    pub fn open(library: &ModuleLibrary) -> ModuleSet {
        let by_name = |dir: ModuleDir| (dir.name.clone(), Arc::new(dir) as Arc<dyn ModuleFiles>);
        let stock: BTreeMap<String, Arc<dyn ModuleFiles>> =
            library::stock_modules().chain([library::open_shared_code()]).map(by_name).collect_map();
        let used: BTreeMap<String, Arc<dyn ModuleFiles>> = library.iter().cloned().map(by_name).collect_map();
        let others: ModuleFinder = Arc::new(move |scope, name| match scope {
            LoadScope::Stock => stock.get(name).cloned(),
            LoadScope::Workspace => used.get(name).cloned(),
        });
        let modules = library.iter().map(|dir| {
            let module = Module::load(&dir.name, Arc::new(dir.clone()), Some(others.clone()));
            (dir.name.clone(), module)
        });

        // The catalogue reports a broken mark.
        let marked = library.iter().filter(|dir| stays_with_ansible(dir).unwrap_or(false));
        let with_ansible = marked.map(|dir| dir.name.clone()).collect();
        let stock_names =
            library.iter().filter(|dir| dir.origin == library::ModuleOrigin::Stock).map(|dir| dir.name.clone());
        ModuleSet {
            modules: modules.collect_map(),
            with_layers: OnceLock::new(),
            with_ansible,
            stock_names: stock_names.collect(),
        }
    }

    pub fn is_stock(&self, name: &str) -> bool {
        self.stock_names.contains(name)
    }

    pub fn stays_with_ansible(&self, name: &str) -> bool {
        self.with_ansible.contains(name)
    }

    /// True if a run with these values of `--module` includes the module.
    pub fn is_selected(&self, name: &str, only: &BTreeSet<String>) -> bool {
        if only.is_empty() { !self.stays_with_ansible(name) } else { only.contains(name) }
    }

    pub fn get(&self, name: &str) -> Option<&Module> {
        self.modules.get(name)
    }

    /// Validates the config of a module on a node, and adds the configs and the facts that its code reads.
    pub fn build_config(
        &self,
        entry: &NodeEntry,
        module: &Module,
        ssh_user: &str,
        reveal: &mut SecretRevealer,
    ) -> Result<ModuleConfig> {
        let header = build_header(entry, ssh_user);
        let mut config = module.config(module.select_data(|key| entry.slice(key)).as_ref(), &header, reveal)?;
        for name in module.list_read_modules() {
            let other = self.get(name).filter(|_| entry.modules.contains(name));
            let read = other.map(|other| ModuleSet::hide_secrets(entry, other, &header)).transpose()?;
            config.is_complete &= read.as_ref().is_none_or(|other| other.is_complete);
            config.others.insert(name.clone(), read.map(|other| other.public).unwrap_or_default());
        }
        match module.takes_facts() && config.revealed && config.is_complete {
            true => match entry.read_facts(module.name())? {
                Some(found) => module.add_facts(config, Some(&found.values), &found.secrets),
                None => module.add_facts(config, None, &BTreeMap::new()),
            },
            false => Ok(config),
        }
    }

    /// The config of a module on a node, with a placeholder for each secret.
    pub fn build_hidden_config(entry: &NodeEntry, module: &Module, ssh_user: &str) -> Result<ModuleConfig> {
        ModuleSet::hide_secrets(entry, module, &build_header(entry, ssh_user))
    }

    fn hide_secrets(entry: &NodeEntry, module: &Module, header: &ModuleConfigHeader) -> Result<ModuleConfig> {
        let mut hide = |_: &_, _, _: &str| Ok(RevealedSecret::Marker(HIDDEN_SECRET.to_owned()));
        module.config(module.select_data(|key| entry.slice(key)).as_ref(), header, &mut hide)
    }

    /// False if the module needs a secret store, and has no such resource with placeholders for its secrets. A run that has not
    /// selected the module then need not ask the store.
    pub fn may_declare(
        &self,
        entry: &NodeEntry,
        name: &str,
        ssh_user: &str,
        is_wanted: impl Fn(&[Arc<dyn Resource>]) -> bool,
    ) -> bool {
        let needs_store = |module: &&Module| {
            let data = module.select_data(|key| entry.slice(key));
            data.is_some_and(|data| data.any(&|kind| matches!(kind, YamlKind::Secret(cipher) if cipher.needs_store())))
        };
        let Some(module) = self.get(name).filter(needs_store) else { return true };
        self.declare_without_secrets(entry, module, ssh_user).map_or(true, |resources| is_wanted(&resources))
    }

    /// False if the module declares none of these kinds of resources on the node, whatever its lookups find.
    pub fn may_declare_kind(&self, entry: &NodeEntry, name: &str, kinds: &[&str]) -> bool {
        let Some(module) = self.get(name) else { return false };
        let is_in_data = module.has_resource_data() && entry.may_list_kind(name, kinds);
        is_in_data || name != library::RESOURCES_MODULE && kinds.iter().any(|kind| module.may_mention(kind))
    }

    /// The top-level keys of a node's data that the module gets.
    pub fn list_data_keys(&self, entry: &NodeEntry, name: &str) -> Vec<String> {
        let mut keys = vec![name.to_owned()];
        let Some(module) = self.get(name) else { return keys };
        keys.extend(module.list_read_modules().iter().filter(|other| entry.modules.contains(*other)).cloned());

        let data = module.select_data(|key| entry.slice(key));
        if module.has_resource_data() && data.is_some_and(|data| data.get(library::VARS_KEY).is_some()) {
            keys.push(library::VARS_KEY.to_owned());
        }
        keys
    }

    /// The resources of a module, with a placeholder for each secret. This needs neither a key nor a secret store.
    pub fn declare_without_secrets(
        &self,
        entry: &NodeEntry,
        module: &Module,
        ssh_user: &str,
    ) -> Result<Vec<Arc<dyn Resource>>> {
        let mut pretend = |_: &_, _, _: &str| Ok(RevealedSecret::Plaintext(NO_KEY.to_owned().into()));
        module.resources(&Arc::new(self.build_config(entry, module, ssh_user, &mut pretend)?))
    }

    /// As [`Module::find_unused_code`], for a module of a node.
    pub fn find_unused_code(&self, module: &Module) -> Option<Problem> {
        module.find_unused_code(self.modules.values())
    }

    pub fn iter(&self) -> impl Iterator<Item = &Module> {
        self.modules.values()
    }

    /// The names of the modules whose facts are Terraform layers.
    pub fn list_layer_modules(&self) -> &BTreeSet<String> {
        let has =
            |module: &&Module| matches!(module.collector(), Ok(Some(own)) if own.language == CollectorKind::Layers);
        self.with_layers.get_or_init(|| self.iter().filter(has).map(|module| module.name().to_owned()).collect())
    }
}

impl std::fmt::Debug for ModuleSet {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.modules.keys()).finish()
    }
}

impl SchemaDefaults for ModuleSet {
    fn add_defaults(&self, module: &str, data: Option<&YamlValue>) -> Result<Option<YamlValue>> {
        match self.get(module) {
            Some(module) => module.add_defaults(data),
            None => Ok(data.cloned()),
        }
    }

    fn has_key(&self, module: &str, path: &[&str]) -> Result<bool> {
        self.get(module).map_or(Ok(false), |module| Ok(module.rule_place(path)?.is_some()))
    }

    fn keys(&self, module: &str) -> Vec<String> {
        self.get(module).and_then(|module| module.keys().ok()).unwrap_or_default()
    }

    fn may_be_code(&self, module: &str, path: &[&str]) -> bool {
        self.get(module).is_some_and(|module| module.may_be_code(path))
    }

    fn open_expressions(&self, workspace: Arc<dyn ModuleFiles>) -> Box<dyn ExpressionCompiler> {
        Box::new(crate::module::WorkspaceExpressions::new(workspace))
    }

    fn has_layers(&self, module: &str) -> bool {
        self.list_layer_modules().contains(module)
    }
}

/// The schemas of these modules, for values that read each other.
pub fn find_schema_defaults(library: &ModuleLibrary) -> Arc<dyn SchemaDefaults> {
    Arc::new(ModuleSet::open(library))
}
