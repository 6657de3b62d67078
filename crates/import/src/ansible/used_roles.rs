//! The roles that the plays use: directly, through tasks, or as dependencies of other roles.

use super::ansible_config::AnsibleConfig;
use super::ansible_value::AnsibleValue;
use super::ansible_vault::VAULT_HEADER;
use super::ansible_yaml::parse_yaml;
use super::inventory_reader::list_folder;
use super::playbook_roles::AnsiblePlay;
use super::roles::list_files;
use crate::untaken::UntakenItems;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use suil_base::core::file;

const MAX_DEPTH: usize = 8;

/// The folder that has a folder for each namespace of collections.
const COLLECTIONS: &str = "ansible_collections";

/// Folders whose files set no variables in a play, and those of other roles.
const SKIPPED: [&str; 7] = ["files", "templates", "group_vars", "host_vars", "molecule", "tests", "roles"];

pub struct UsedRoles {
    pub folders: Vec<PathBuf>,
    /// False if a role was not found, or an expression chooses it.
    pub is_complete: bool,
}

/// The folders in which Ansible searches for roles.
#[derive(Clone)]
pub struct RoleFinder {
    /// The folder of the playbooks.
    pub root: PathBuf,
    /// The folders of `roles_path`.
    pub configured: Vec<PathBuf>,
    /// The folders of `collections_path`.
    collection_folders: Vec<PathBuf>,
}

impl RoleFinder {
    pub fn new(root: &Path, config: &AnsibleConfig) -> RoleFinder {
        let (configured, collection_folders) = (config.list_role_folders(), config.list_collection_folders());
        RoleFinder { root: root.to_owned(), configured, collection_folders }
    }

    pub fn list_folders(&self) -> Vec<PathBuf> {
        [self.configured.clone(), vec![self.root.join("roles"), self.root.join("playbooks/roles")]].concat()
    }

    /// The folder of a role that a file in the folder `beside` names.
    pub fn find(&self, name: &str, beside: &Path) -> Option<PathBuf> {
        let sibling =
            find_collection(beside).map(|_| beside.join(name)).filter(|path| !name.is_empty() && path.is_dir());
        if let Some(folder) = self.find_in_collections(name, beside).or(sibling) {
            return Some(folder);
        }

        let last = [beside.to_owned(), self.root.join("roles"), self.root.join("playbooks/roles")];
        let searched = [beside.join("roles")].into_iter().chain(self.configured.iter().cloned()).chain(last);
        searched.map(|folder| folder.join(name)).find(|path| !name.is_empty() && path.is_dir())
    }

    /// The folder of the role `NAMESPACE.COLLECTION.ROLE`.
    fn find_in_collections(&self, name: &str, beside: &Path) -> Option<PathBuf> {
        let [namespace, collection, role] = Vec::from_iter(name.splitn(3, '.'))[..] else { return None };
        if [namespace, collection, role].iter().any(|part| part.is_empty() || part.contains('/')) {
            return None;
        }

        let adjacent = [beside, &self.root, &self.root.join("playbooks")].map(|folder| folder.join("collections"));
        let searched = adjacent.into_iter().chain(self.collection_folders.iter().cloned());
        let namespaces = searched.map(|path| if path.ends_with(COLLECTIONS) { path } else { path.join(COLLECTIONS) });
        let found = namespaces.map(|path| path.join(namespace).join(collection)).find(|path| path.is_dir())?;
        Some(found.join("roles").join(role.replace('.', "/"))).filter(|path| path.is_dir())
    }

    /// The full name of a role, if one of the `collections` of the play has it. Otherwise, the name stays as it is.
    pub fn qualify_name(&self, name: &str, play: &AnsiblePlay) -> String {
        let collections = play.value.get("collections").map(AnsibleValue::list_texts).unwrap_or_default();
        let mut full_names = collections.iter().map(|collection| format!("{collection}.{name}"));
        let folder = play.find_folder(&self.root);
        full_names.find(|full| self.find_in_collections(full, &folder).is_some()).unwrap_or_else(|| name.to_owned())
    }
}

/// The folder of the collection whose roles are in `folder`.
pub fn find_collection(folder: &Path) -> Option<&Path> {
    let is_inside = folder.ends_with("roles") && folder.ancestors().nth(3)?.ends_with(COLLECTIONS);
    folder.parent().filter(|_| is_inside)
}

impl UsedRoles {
    pub fn find(finder: &RoleFinder, plays: &[AnsiblePlay]) -> UsedRoles {
        let root = finder.root.as_path();
        // Each name, with the folder beside which Ansible searches first.
        let mut open: Vec<(String, PathBuf)> = Vec::new();
        for play in plays {
            let folder = play.find_folder(root);
            let names = list_role_names(&play.value, "roles");
            open.extend(names.iter().map(|name| (finder.qualify_name(name, play), folder.clone())));
        }
        for (_, tasks) in ["tasks", "handlers", "playbooks"].iter().flat_map(|name| read_yaml_files(&root.join(name))) {
            open.extend(list_role_names(&tasks, "dependencies").into_iter().map(|name| (name, root.to_owned())));
        }
        let (mut used, mut seen) = (UsedRoles { folders: Vec::new(), is_complete: true }, BTreeSet::new());
        while let Some((name, beside)) = open.pop() {
            let Some(folder) = finder.find(&name, &beside) else {
                used.is_complete = false;
                continue;
            };
            if !seen.insert(folder.canonicalize().ok()) {
                continue;
            }
            for (_, value) in ["meta", "tasks", "handlers"].iter().flat_map(|name| read_yaml_files(&folder.join(name)))
            {
                let parent = folder.parent().unwrap_or(root);
                open.extend(list_role_names(&value, "dependencies").into_iter().map(|name| (name, parent.to_owned())));
            }
            used.folders.push(folder);
        }
        used.folders.sort();
        used
    }
}

/// The roles in the list `key` of `value`, and those that its tasks include. A name that is not known is empty.
pub fn list_role_names(value: &AnsibleValue, key: &str) -> Vec<String> {
    let mut roles: Vec<&AnsibleValue> = value.get(key).and_then(AnsibleValue::list).into_iter().flatten().collect();
    let mut open = vec![value];
    while let Some(value) = open.pop() {
        open.extend(value.list().unwrap_or_default());
        for (key, entry) in value.map().unwrap_or_default() {
            match key.rsplit('.').next() {
                Some("include_role" | "import_role") => roles.push(entry),
                _ => open.push(entry),
            }
        }
    }
    let to_name = |role: &AnsibleValue| {
        let text = role.get("role").or_else(|| role.get("name")).unwrap_or(role).text().unwrap_or_default();
        text.split(' ').find_map(|word| word.strip_prefix("name=")).unwrap_or(text).to_owned()
    };
    roles.into_iter().map(to_name).collect()
}

/// The valid YAML files in and below a folder, level by level. `walkdir` goes into the depth first, and does not leave out
/// the names that Ansible ignores.
pub fn read_yaml_files(folder: &Path) -> Vec<(PathBuf, AnsibleValue)> {
    let (mut files, mut level) = (Vec::new(), vec![folder.to_owned()]);
    for _ in 0..=MAX_DEPTH {
        let paths = level.iter().flat_map(|folder| list_folder(folder).unwrap_or_default());
        let (folders, others): (Vec<_>, Vec<_>) = paths.partition(|path| path.is_dir());
        let is_yaml =
            |path: &PathBuf| path.extension().is_some_and(|end| end == "yml" || end == "yaml") && path.is_file();
        for path in others.into_iter().filter(is_yaml) {
            let value = file::read_text(&path).ok().and_then(|text| parse_yaml(&text).ok().flatten());
            files.extend(value.map(|value| (path, value)));
        }
        level = folders.into_iter().filter(|path| !SKIPPED.iter().any(|name| path.ends_with(name))).collect();
    }
    files
}

/// Lists the files with secrets in the roles that the plays use.
pub fn report_role_vaults(finder: &RoleFinder, plays: &[AnsiblePlay], untaken: &mut UntakenItems) {
    for folder in UsedRoles::find(finder, plays).folders {
        for path in ["defaults", "files", "vars"]
            .into_iter()
            .flat_map(|part| list_files(&folder, part))
            .map(|path| folder.join(path))
        {
            let is_small = path.metadata().is_ok_and(|found| found.len() < 1 << 24);
            if is_small && file::read_text(&path).is_ok_and(|text| text.contains(&format!("{VAULT_HEADER};"))) {
                let (shown, name) =
                    (path.strip_prefix(&finder.root).unwrap_or(&path), path.file_name().unwrap_or_default());
                untaken.add_secret(
                    &shown.to_string_lossy(),
                    &name.to_string_lossy(),
                    "a vault of a role: `--roles` takes it over",
                );
            }
        }
    }
}
