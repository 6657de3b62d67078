//! Reads the roles of a repository.

use super::ansible_task::{AnsibleTask, TaskFile};
use super::play_sections::{PlaySection, read_play_sections};
use super::read_names::{list_names_in_tasks, list_names_in_template, split_words};
use super::role_uses::list_main_plays;
use super::template_includes::{find_template, list_includes};
use crate::ansible::ansible_inventory::{AnsibleVariable, AnsibleVariables};
use crate::ansible::ansible_value::AnsibleValue;
use crate::ansible::expression::list_names;
use crate::ansible::inventory_reader::{InventoryReader, find_real_folder, list_folder, read_source_text};
use crate::ansible::playbook_roles::AnsiblePlay;
use crate::ansible::used_roles::{RoleFinder, UsedRoles, find_collection, list_role_names};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use suil_base::core::file;

const MAX_DEPTH: usize = 16;

/// Names that mean something else in a layer.
const RESERVED: &str =
    "after after_batch before_batch deployment facts family for_ansible modules name node release role roles suil vars";

/// The tasks of a file, or why it cannot be read.
pub type TaskList = Result<Vec<AnsibleTask>, String>;

#[derive(Default)]
pub struct AnsibleRole {
    /// Set if these are the tasks of a play.
    pub play: Option<PlaySection>,
    pub name: String,
    pub module: String,
    pub folder: PathBuf,
    /// Its folder in messages.
    pub shown: String,
    /// By their paths in the role, such as `tasks/main.yml`.
    pub task_files: BTreeMap<String, TaskList>,
    /// The files in `defaults/` and `vars/`, also by their paths.
    pub variable_files: BTreeMap<String, AnsibleVariables>,
    /// Those that were not read completely.
    pub unread_files: Vec<String>,
    pub dependencies: Vec<AnsibleValue>,
    /// The words of all its YAML files and templates.
    pub words: BTreeSet<String>,
    /// The words in its expressions and conditions.
    pub read_names: BTreeSet<String>,
    /// The variables that its tasks set or include.
    pub set_names: BTreeSet<String>,
    /// Those of them that `set_fact` sets.
    pub fact_names: BTreeSet<String>,
    /// The indexes of the roles whose variables and handlers it sees, because they are in the same play.
    pub companions: BTreeSet<usize>,
    /// The real folders of the playbooks that run it.
    pub playbook_folders: BTreeSet<PathBuf>,
}

pub struct AnsibleRoles {
    pub all: Vec<AnsibleRole>,
    pub finder: RoleFinder,
}

impl AnsibleRoles {
    pub fn read(finder: RoleFinder, plays: &[AnsiblePlay], reader: &mut InventoryReader) -> AnsibleRoles {
        let listed = finder.list_folders().into_iter().flat_map(|folder| list_folder(&folder).unwrap_or_default());
        let is_role =
            |path: &PathBuf| ["tasks", "meta", "defaults", "handlers"].iter().any(|part| path.join(part).is_dir());
        let (mut all, mut seen) = (Vec::<AnsibleRole>::new(), BTreeSet::new());
        for folder in listed.chain(UsedRoles::find(&finder, plays).folders).filter(is_role) {
            if let Some(real) = folder.canonicalize().ok().filter(|real| seen.insert(real.clone())) {
                let mut role = AnsibleRole::read(&folder, reader);
                while RESERVED.split(' ').chain(all.iter().map(|known| &*known.module)).any(|name| name == role.module)
                {
                    role.module.push_str("_role");
                }
                all.push(AnsibleRole { folder: real, ..role });
            }
        }
        for mut role in
            list_main_plays(&finder.root, plays).iter().flat_map(|play| read_play_sections(play, &finder.root, reader))
        {
            for number in 2.. {
                if all.iter().all(|known| known.module != role.module) {
                    break;
                }
                role.module = format!("{}_{number}", role.name);
            }
            all.push(role);
        }

        let mut roles = AnsibleRoles { all, finder };
        let in_plays = plays.iter().map(|play| {
            let names = list_role_names(&play.value, "roles");
            let sections = roles
                .all
                .iter()
                .enumerate()
                .filter(|(_, role)| role.play.as_ref().is_some_and(|section| section.place == play.place()));
            names
                .iter()
                .filter_map(|name| roles.find_in_play(name, play))
                .chain(sections.map(|(index, _)| index))
                .collect()
        });
        let groups: Vec<Vec<usize>> = in_plays.chain((0..roles.all.len()).map(|index| vec![index])).collect();
        for group in groups.into_iter().map(|group| roles.add_dependencies(group)).collect::<Vec<_>>() {
            for (index, role) in roles.all.iter_mut().enumerate().filter(|(index, _)| group.contains(index)) {
                role.companions.extend(group.iter().filter(|other| **other != index));
            }
        }

        roles.find_playbook_folders(plays);
        for role in &mut roles.all {
            role.read_outside_templates(&roles.finder.root);
        }
        roles
    }

    fn find_playbook_folders(&mut self, plays: &[AnsiblePlay]) {
        for play in list_main_plays(&self.finder.root, plays) {
            let names = list_role_names(&play.value, "roles");
            let listed = names.iter().filter_map(|name| self.all.get(self.find_in_play(name, play)?));
            let is_section = |role: &&AnsibleRole| role.play.as_ref().is_some_and(|own| own.place == play.place());
            let used = listed.chain(self.all.iter().filter(is_section)).flat_map(|role| self.list_used(role));
            let modules: BTreeSet<String> = used.map(|role| role.module.clone()).collect();

            let folder = find_real_folder(&play.find_folder(&self.finder.root));
            for role in self.all.iter_mut().filter(|role| modules.contains(&role.module)) {
                role.playbook_folders.insert(folder.clone());
            }
        }
    }

    /// The index of a role that a play names.
    pub fn find_in_play(&self, name: &str, play: &AnsiblePlay) -> Option<usize> {
        self.find(&self.finder.qualify_name(name, play), &play.find_folder(&self.finder.root))
    }

    /// The index of a role that a file in the folder `beside` names.
    pub fn find(&self, name: &str, beside: &Path) -> Option<usize> {
        let folder = self.finder.find(name, beside)?.canonicalize().ok()?;
        self.all.iter().position(|role| role.folder == folder)
    }

    /// The file in which the repository defines a filter of its own.
    pub fn find_filter_plugin(&self, name: &str) -> Option<String> {
        let root = &self.finder.root;
        let paths = ["filter_plugins", "plugins/filter", "playbooks/filter_plugins"]
            .into_iter()
            .flat_map(|part| list_files(root, part));
        let defines = |text: String| ['\'', '"'].iter().any(|quote| text.contains(&format!("{quote}{name}{quote}:")));
        paths.filter(|path| path.ends_with(".py")).find(|path| file::read_text(&root.join(path)).is_ok_and(defines))
    }

    pub fn find_beside(&self, name: &str, role: &AnsibleRole) -> Option<usize> {
        self.find(name, role.folder.parent()?)
    }

    fn add_dependencies(&self, mut open: Vec<usize>) -> BTreeSet<usize> {
        let mut found = BTreeSet::new();
        while let Some(index) = open.pop() {
            if let Some(role) = self.all.get(index).filter(|_| found.insert(index)) {
                open.extend(
                    role.dependencies.iter().filter_map(|entry| self.find_beside(read_role_name(entry)?, role)),
                );
            }
        }
        found
    }

    /// The role, and all roles that it depends on or includes, also through each other.
    pub fn list_used<'a>(&'a self, role: &'a AnsibleRole) -> impl Iterator<Item = &'a AnsibleRole> {
        let mut used = BTreeMap::new();
        let mut unvisited = vec![role];

        while let Some(role) = unvisited.pop() {
            if used.insert(&role.module, role).is_some() {
                continue;
            }

            let tasks = role.list_tasks("");
            let included = tasks
                .iter()
                .filter(|task| task.action.ends_with("_role"))
                .filter_map(|task| task.argument(&["name"])?.text());
            let names = role.dependencies.iter().filter_map(read_role_name).chain(included);
            unvisited.extend(names.filter_map(|name| self.all.get(self.find_beside(name, role)?)));
        }
        used.into_values()
    }

    /// The roles that always run before this one, in their order.
    pub fn list_dependencies<'a>(&'a self, role: &AnsibleRole, seen: &mut BTreeSet<usize>) -> Vec<&'a AnsibleRole> {
        let mut ordered = Vec::new();
        for name in role.dependencies.iter().filter(|entry| entry.get("when").is_none()).filter_map(read_role_name) {
            if let Some(other) =
                self.find_beside(name, role).filter(|index| seen.insert(*index)).and_then(|index| self.all.get(index))
            {
                ordered.extend(self.list_dependencies(other, seen));
                ordered.push(other);
            }
        }
        ordered
    }

    pub fn list_companions<'a>(&'a self, role: &'a AnsibleRole) -> impl Iterator<Item = &'a AnsibleRole> {
        role.companions.iter().filter_map(|index| self.all.get(*index))
    }
}

impl AnsibleRole {
    fn read(folder: &Path, reader: &mut InventoryReader) -> AnsibleRole {
        let name = folder.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let mut role = AnsibleRole {
            module: name.replace(|c: char| !c.is_ascii_alphanumeric() && c != '-', "_"),
            name,
            folder: folder.to_owned(),
            shown: reader.show(folder).to_string(),
            ..AnsibleRole::default()
        };
        for part in ["defaults", "handlers", "meta", "tasks", "templates", "vars"] {
            list_files(folder, part).iter().for_each(|path| role.read_file(part, path, reader));
        }
        role.collect_set_names();
        role
    }

    /// A role that no play runs is taken to belong to the playbooks in `root`.
    pub fn list_playbook_folders<'a>(&'a self, root: &'a Path) -> Vec<&'a Path> {
        if self.playbook_folders.is_empty() {
            return vec![root];
        }
        self.playbook_folders.iter().map(PathBuf::as_path).collect()
    }

    /// Adds the words of the templates that it uses from elsewhere, so that it gets the variables of plays that they read.
    fn read_outside_templates(&mut self, root: &Path) {
        let tasks = self.list_tasks("");
        let sources = tasks.iter().filter(|task| task.action == "template").filter_map(|task| task.argument(&["src"]));
        let own = list_files(&self.folder, "templates").into_iter().filter(|_| self.play.is_none());
        let mut open: Vec<String> = sources.filter_map(AnsibleValue::to_text).chain(own).collect();

        let mut folders = vec![self.folder.clone(), self.folder.join("tasks")];
        folders.extend(self.list_playbook_folders(root).into_iter().map(Path::to_owned));

        let mut seen = BTreeSet::new();
        while let Some(name) = open.pop() {
            let path = find_template(&Vec::from_iter(folders.iter().map(PathBuf::as_path)), &name);
            let Some(path) = path.filter(|path| seen.insert(path.canonicalize().ok())) else { continue };
            // The task that needs an unreadable template gets a todo.
            let Ok(text) = read_source_text(&path, &name) else { continue };

            self.words.extend(split_words(&text));
            self.read_names.extend(list_names_in_template(&text));
            open.extend(list_includes(&text).into_iter().flatten().flatten().map(str::to_owned));
            folders.extend(path.parent().map(Path::to_owned).filter(|folder| !folders.contains(folder)));
        }
    }

    /// True if the role is part of a collection that has its own module of this name.
    pub fn has_collection_module(&self, name: &str) -> bool {
        let has_plugin = |collection: &Path| {
            ["action", "modules"].iter().any(|kind| collection.join(format!("plugins/{kind}/{name}.py")).is_file())
        };
        self.folder.parent().and_then(find_collection).is_some_and(has_plugin)
    }

    pub fn collect_set_names(&mut self) {
        let included =
            self.variable_files.iter().filter(|(path, _)| !is_main(path, "vars") && !is_main(path, "defaults"));
        self.set_names.extend(included.flat_map(|(_, all)| all.iter().map(|variable| variable.name.clone())));
        for task in self.list_tasks("") {
            let facts = task.arguments.iter().filter(|_| task.action == "set_fact").map(|(name, _)| name.clone());
            self.fact_names.extend(facts.clone());
            self.set_names.extend(facts.chain(task.keyword("register").and_then(AnsibleValue::to_text)));
        }
    }

    pub fn read_file(&mut self, part: &str, path: &str, reader: &mut InventoryReader) {
        let (real, shown) = (self.folder.join(path), format!("{}/{path}", self.shown));
        let text = read_source_text(&real, &shown).map_err(|problem| problem.what);
        self.words.extend(text.iter().flat_map(|text| split_words(text)));
        self.read_names.extend(text.iter().flat_map(|text| list_names_in_template(text)));

        if part == "templates"
            || real.extension().is_some_and(|end| !["yml", "yaml", "json"].iter().any(|known| end == *known))
        {
            return;
        }
        if matches!(part, "defaults" | "vars") {
            if !reader.read_variables(&real, self.variable_files.entry(path.to_owned()).or_default()) {
                self.unread_files.push(path.to_owned());
            }
            return;
        }
        let parsed = text.and_then(|text| {
            let root = reader
                .parse_yaml(&text, &shown)
                .map_err(|(line, why)| format!("line {line} is not valid YAML: {why}"))?;
            self.read_names.extend(root.iter().flat_map(list_names_in_tasks));
            Ok((root.filter(|root| !root.is_null()), Rc::new(TaskFile { shown, text })))
        });
        match (part, parsed) {
            ("meta", Ok((root, _))) if is_main(path, "meta") => {
                self.dependencies =
                    root.and_then(|root| Some(root.get("dependencies")?.list()?.to_vec())).unwrap_or_default();
            }
            ("meta", Err(_)) if is_main(path, "meta") => self.unread_files.push(path.to_owned()),
            ("meta", _) => {}
            (_, parsed) => {
                let tasks =
                    parsed.and_then(|(root, file)| match root.as_ref().is_none_or(|root| root.list().is_some()) {
                        true => Ok(AnsibleTask::parse_list(root.as_ref(), &file)),
                        false => Err("it is encrypted, or not a list of tasks".to_owned()),
                    });
                self.task_files.insert(path.to_owned(), tasks);
            }
        }
    }

    /// All tasks of the files whose paths begin with `start`, without blocks.
    pub fn list_tasks(&self, start: &str) -> Vec<AnsibleTask> {
        let files = self.task_files.iter().filter(|(path, _)| path.starts_with(start));
        files.flat_map(|(_, tasks)| tasks.iter().flatten().cloned()).flat_map(AnsibleTask::flatten).collect()
    }

    /// The handlers, also those in the files of tasks that a handler imports.
    pub fn list_handlers(&self) -> Vec<AnsibleTask> {
        let own = self.list_tasks("handlers/");
        let names =
            own.iter().filter(|task| task.action == "import_tasks").filter_map(|task| task.arguments.first()?.1.text());
        let imported =
            names.flat_map(|name| self.list_tasks(&format!("tasks/{}", name.rsplit("tasks/").next().unwrap_or(name))));
        imported.chain(own.iter().cloned()).collect()
    }

    /// The variables that the role always loads from its folder `defaults` or `vars`.
    pub fn list_variables(&self, folder: &'static str) -> impl Iterator<Item = &AnsibleVariable> {
        self.variable_files.iter().filter(move |(path, _)| is_main(path, folder)).flat_map(|(_, all)| all.iter())
    }

    /// The variables of a file for `include_vars` that read what a `set_fact` sets. That may happen after the include, so they
    /// cannot be computed there.
    pub fn list_late_variables(&self, path: &str) -> Vec<&AnsibleVariable> {
        let file = self.variable_files.get(path).filter(|_| !is_main(path, "vars") && !is_main(path, "defaults"));
        let (mut late, mut rest): (Vec<&AnsibleVariable>, Vec<_>) =
            (Vec::new(), file.into_iter().flat_map(|all| all.iter()).collect());
        loop {
            let is_late = |name: &str| self.fact_names.contains(name) || late.iter().any(|known| known.name == name);
            let reads_late =
                |variable: &&AnsibleVariable| variable.value.list_texts().into_iter().flat_map(list_names).any(is_late);
            let Some(at) = rest.iter().position(reads_late) else { return late };
            late.push(rest.remove(at));
        }
    }

    pub fn find_variable(&self, folder: &'static str, name: &str) -> Option<&AnsibleVariable> {
        self.list_variables(folder).filter(|variable| variable.name == name).last()
    }
}

/// True for `main.yml` and the files in `main/` of this folder.
pub fn is_main(path: &str, folder: &str) -> bool {
    let rest = path.strip_prefix(folder).and_then(|rest| rest.strip_prefix("/main"));
    rest.is_some_and(|rest| ["", ".yml", ".yaml", ".json"].contains(&rest) || rest.starts_with('/'))
}

/// The name in an entry of `roles` or `dependencies`.
pub fn read_role_name(entry: &AnsibleValue) -> Option<&str> {
    entry.get("role").or_else(|| entry.get("name")).unwrap_or(entry).text()
}

/// The files in and below `part` of a folder, with their paths from that folder. Hidden files are included.
pub fn list_files(folder: &Path, part: &str) -> Vec<String> {
    let (mut files, mut open, mut seen) = (Vec::new(), vec![part.to_owned()], BTreeSet::new());
    while let Some(path) = open.pop() {
        let real = folder.join(&path);
        if real.is_file() {
            files.push(path);
        } else if path.split('/').count() < MAX_DEPTH && seen.insert(real.canonicalize().ok()) {
            let names = std::fs::read_dir(real)
                .into_iter()
                .flatten()
                .flatten()
                .filter_map(|one| one.file_name().into_string().ok());
            open.extend(names.filter(|name| name != ".git").map(|name| format!("{path}/{name}")));
        }
    }
    files.sort();
    files
}
