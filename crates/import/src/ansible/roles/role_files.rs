//! The templates and files of a draft, and the variables that its templates read.

use super::Converted;
use super::ansible_role::{AnsibleRole, AnsibleRoles, list_files};
use super::template_includes::{find_template, list_includes, list_tags};
use crate::ansible::ansible_vault::VAULT_HEADER;
use crate::ansible::expression::is_template;
use crate::untaken::UntakenItems;
use lazy_regex::{Regex, regex};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use suil_base::core::{Problem, file};
use suil_base::template::{
    ModuleFiles, ModuleTemplates, OnlyTemplate, check_relative_path, is_ansible_fact, is_ansible_filter,
};

const LARGEST_FILE: u64 = 256 << 20;

/// The folder of templates that do not compile. In `templates/`, they would make the module invalid.
const UNCONVERTED: &str = "unconverted";

/// The result of a search for the `src` of a task.
pub enum FoundSource {
    /// Its name in `files/` or `templates/` of the module.
    File(String),
    Folder(String),
    /// The text of a file that ansible-vault has encrypted.
    Vault(String),
}

pub struct RoleFiles<'a> {
    /// The role in which sources are searched.
    pub role: &'a AnsibleRole,
    /// The role whose module gets the files.
    owner: &'a AnsibleRole,
    roles: &'a AnsibleRoles,
    /// The folder of the playbooks.
    root: PathBuf,
    /// By their paths in the module.
    pub copies: BTreeMap<String, Vec<u8>>,
    /// The folder that each copy comes from, by its path in the module.
    origins: BTreeMap<String, PathBuf>,
}

impl<'a> RoleFiles<'a> {
    /// Copies `templates/` and `files/` of a role, and lists those that it leaves out.
    pub fn copy(role: &'a AnsibleRole, roles: &'a AnsibleRoles, untaken: &mut UntakenItems) -> RoleFiles<'a> {
        let root = roles.finder.root.canonicalize().unwrap_or_default();
        let mut files = RoleFiles { role, owner: role, roles, root, copies: BTreeMap::new(), origins: BTreeMap::new() };

        // All plays share these folders, and `find_source` copies each file that a task names.
        let tasks = role.list_tasks("");
        let is_needed = |part: &&str| {
            role.play.is_none()
                || tasks.iter().any(|task| match *part {
                    "templates" => task.action == "template",
                    _ => {
                        task.action == "copy"
                            && task.argument(&["src"]).and_then(|source| source.text()).is_some_and(is_template)
                    }
                })
        };
        for path in ["files", "templates"].into_iter().filter(is_needed).flat_map(|part| list_files(&role.folder, part))
        {
            let (shown, name) = (format!("{}/{path}", role.shown), path.rsplit('/').next().unwrap_or_default());
            match files.read(&role.folder.join(&path)) {
                Ok(bytes) if is_vault(&bytes) => untaken.add_secret(
                    &shown,
                    name,
                    "encrypted: it becomes a secret only if a converted `copy` names it",
                ),
                Ok(bytes) => {
                    files.add(&path, bytes);
                    files.note_origin(&path, &role.folder.join(&path));
                }
                Err(why) => untaken.add(&shown, 0, name, &why),
            }
        }
        files
    }

    fn read(&self, path: &Path) -> Converted<Vec<u8>> {
        let real = path.canonicalize().map_err(|error| error.to_string())?;
        if !real.starts_with(&self.root) && !real.starts_with(&self.role.folder) {
            return Err("the file is outside the folder of the playbooks".to_owned());
        }
        match real.metadata().is_ok_and(|found| found.len() > LARGEST_FILE) {
            true => Err("the file is larger than 256 MiB".to_owned()),
            false => file::read(&real).map_err(|error| error.to_string()),
        }
    }

    fn add(&mut self, path: &str, bytes: Vec<u8>) {
        let is_broken = path.starts_with("templates/") && list_variables(&bytes).is_err();
        self.copies.insert(if is_broken { format!("{UNCONVERTED}/{path}") } else { path.to_owned() }, bytes);
    }

    fn note_origin(&mut self, path: &str, source: &Path) {
        self.origins.extend(source.parent().map(|folder| (path.to_owned(), folder.to_owned())));
    }

    /// Adds a file to `folder` under this name, or a similar one if another file has it. Returns the name.
    pub fn add_as(&mut self, folder: &str, name: &str, bytes: Vec<u8>) -> String {
        let mut name = name.to_owned();
        while self.copies.get(&format!("{folder}/{name}")).is_some_and(|known| *known != bytes) {
            name.insert_str(0, "other-");
        }
        self.add(&format!("{folder}/{name}"), bytes);
        name
    }

    /// Searches as Ansible does, and copies the result to `folder` of the module.
    pub fn find_source(&mut self, folder: &str, source: &str) -> Converted<FoundSource> {
        let (role, root) = (&self.role.folder, &self.root);
        let searched = [
            role.join(folder),
            role.clone(),
            role.join("tasks"),
            root.join(folder),
            root.clone(),
            root.join("playbooks").join(folder),
        ];
        let found = searched.iter().map(|start| start.join(source)).find(|path| path.exists());
        let found = found.ok_or_else(|| format!("the repository has no `{source}`"))?;
        let parts = source.split('/').filter(|part| !["", ".", ".."].contains(part)).skip_while(|part| *part == folder);
        let name = parts.collect::<Vec<_>>().join("/");
        if found.is_dir() {
            for path in list_files(&found, ".") {
                let bytes = self.read(&found.join(&path))?;
                if is_vault(&bytes) || name.is_empty() {
                    return Err("its folder has an encrypted file, or is all of `files/`".to_owned());
                }
                self.add(&format!("{folder}/{name}{}", path.trim_start_matches('.').replace("/./", "/")), bytes);
            }
            return Ok(FoundSource::Folder(name));
        }
        Ok(match self.read(&found)? {
            bytes if is_vault(&bytes) => FoundSource::Vault(String::from_utf8_lossy(&bytes).into_owned()),
            bytes => {
                let name = self.add_as(folder, &name, bytes);
                self.note_origin(&format!("{folder}/{name}"), &found);
                FoundSource::File(name)
            }
        })
    }

    /// The names of the files in and below a folder of the module.
    pub fn list_names(&self, folder: &str) -> Vec<String> {
        let paths = self.copies.keys().map(|path| path.strip_prefix(&format!("{UNCONVERTED}/")).unwrap_or(path));
        paths.filter_map(|path| path.strip_prefix(folder)?.strip_prefix('/')).map(str::to_owned).collect()
    }

    /// Copies the templates that these templates include, and returns the variables that all of them read.
    ///
    /// # Errors
    /// One of them needs something that suil does not have.
    pub fn list_template_variables(&mut self, names: Vec<String>) -> Converted<BTreeSet<String>> {
        // Each template comes with the folder of the task's own template, which Ansible searches last.
        let with_origin = |name: String| (self.origins.get(&format!("templates/{name}")).cloned(), name);
        let mut open = Vec::from_iter(names.into_iter().map(with_origin));
        let (mut variables, mut seen) = (BTreeSet::new(), BTreeSet::new());

        while let Some((origin, name)) = open.pop() {
            if !seen.insert((origin.clone(), name.clone())) {
                continue;
            }
            let bytes = self.get_template(&name).ok_or_else(|| format!("the role has no template `{name}`"))?;
            variables.extend(list_variables(bytes).map_err(|_| format!("suil cannot compile the template `{name}`"))?);

            let text = String::from_utf8_lossy(bytes).into_owned();
            let explain = |why: String| format!("the template `{name}` {why}");
            check_tags(&text).map_err(explain)?;
            for choices in list_includes(&text).map_err(explain)? {
                let included = self.copy_included(&choices, origin.as_deref()).map_err(explain)?;
                open.push((origin.clone(), included.to_owned()));
            }
        }
        Ok(variables)
    }

    fn get_template(&self, name: &str) -> Option<&Vec<u8>> {
        let find = |start: &str| self.copies.get(&format!("{start}templates/{name}"));
        find("").or_else(|| find(&format!("{UNCONVERTED}/")))
    }

    /// Copies the first of `choices` that Ansible finds, and returns its name. The including template is not edited, so
    /// the copy must have exactly that name.
    fn copy_included<'n>(&mut self, choices: &[&'n str], origin: Option<&Path>) -> Converted<&'n str> {
        let origin = origin.ok_or("is the text of a task, and includes another template")?;
        for name in choices {
            let explain = |why: &str| format!("includes `{name}`, but {why}");
            check_relative_path(name).ok_or_else(|| explain("a module has no such path below `templates/`"))?;

            let found = self.read_included(name, origin).map_err(|why| explain(&why))?;
            if self.get_template(name).is_some_and(|known| Some(known) != found.as_ref()) {
                return Err(explain("the module has another template of this name"));
            }
            if let Some(bytes) = found {
                self.add(&format!("templates/{name}"), bytes);
                return Ok(name);
            }
        }
        Err(format!("includes `{}`, which the repository does not have", choices.join("` or `")))
    }

    /// Ansible searches the role, the roles that have called it, the folder of the playbook, and `origin`.
    fn read_included(&self, name: &str, origin: &Path) -> Converted<Option<Vec<u8>>> {
        let (role, tasks) = (self.role, self.role.folder.join("tasks"));
        let mut found = BTreeSet::new();

        if let Some(own) = find_template(&[&role.folder], name) {
            found.insert(Some(own));
        } else {
            let having = self.roles.all.iter().filter(|other| find_template(&[&other.folder], name).is_some());
            let calls_role = |other: &&AnsibleRole| {
                other.play.is_none() && self.roles.list_used(other).any(|used| used.module == role.module)
            };
            if let Some(caller) = having.into_iter().find(calls_role) {
                return Err(format!("Ansible may take it from the role `{}`", caller.name));
            }

            let folders = self.owner.list_playbook_folders(&self.root);
            found.extend(folders.into_iter().map(|folder| find_template(&[&tasks, folder, origin], name)));
        }

        if found.len() > 1 {
            return Err("the file depends on the playbook".to_owned());
        }
        match found.pop_first().flatten().map(|path| self.read(&path)).transpose()? {
            Some(bytes) if is_vault(&bytes) => Err("that template is encrypted".to_owned()),
            bytes => Ok(bytes),
        }
    }
}

/// Fails if a template needs a filter, a lookup or a fact that suil does not have.
fn check_tags(template: &str) -> Converted<()> {
    let filters = regex!(r#"'[^']*'|"[^"]*"|\|\s*([\w.]+)"#);
    let lookups = regex!(r#"\b(?:lookup|query|q)\(\s*['"](?:ansible\.builtin\.)?([\w.]+)"#);
    let facts = regex!(r#"\bansible_facts(?:\.|\[['"])(\w+)"#);
    let route_keys = regex!(r#"default_ipv[46](?:['"]\])?(?:\.|\[['"])(\w+)"#);

    for tag in list_tags(template) {
        let unknown = (list_captures(filters, tag).find(|filter| !is_ansible_filter(filter)))
            .or_else(|| list_captures(lookups, tag).find(|plugin| !["file", "vars"].contains(plugin)))
            .or_else(|| list_captures(facts, tag).find(|fact| !is_ansible_fact(fact)))
            .or_else(|| list_captures(route_keys, tag).find(|key| *key != "address"));
        if let Some(unknown) = unknown {
            return Err(format!("needs `{unknown}`, which suil does not have"));
        }
    }
    Ok(())
}

fn list_captures<'t>(pattern: &'t Regex, text: &'t str) -> impl Iterator<Item = &'t str> {
    pattern.captures_iter(text).filter_map(|found| Some(found.get(1)?.as_str()))
}

fn is_vault(bytes: &[u8]) -> bool {
    bytes.starts_with(VAULT_HEADER.as_bytes())
}

fn list_variables(template: &[u8]) -> Result<BTreeSet<String>, Problem> {
    let files: Arc<dyn ModuleFiles> = Arc::new(OnlyTemplate(template.into()));
    ModuleTemplates::new("", files).list_variables(OnlyTemplate::NAME)
}
