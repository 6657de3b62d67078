//! Finds the hosts that the plays give each role, and the parameters that it has there.

use super::ansible_role::{AnsibleRole, AnsibleRoles, read_role_name};
use super::ansible_task::is_keyword;
use crate::ansible::ansible_inventory::{ALL, AnsibleInventory, AnsibleVariable, AnsibleVariables, UNGROUPED};
use crate::ansible::ansible_value::AnsibleValue;
use crate::ansible::expression::is_template;
use crate::ansible::inventory_reader::InventoryReader;
use crate::ansible::playbook_roles::{AnsiblePlay, read_plays};
use crate::ansible::workspace_layers::is_data;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use suil_base::core::CollectMap;
use suil_hosts::catalogue::NameGlob;

const SITES: [&str; 4] = ["site.yml", "site.yaml", "playbooks/site.yml", "playbooks/site.yaml"];

/// Keywords of a play, or of one of its roles, that change what the tasks do.
const UNCONVERTED: [&str; 10] = [
    "check_mode",
    "become_user",
    "delegate_to",
    "environment",
    "ignore_errors",
    "module_defaults",
    "port",
    "run_once",
    "vars_prompt",
    "connection",
];

/// One entry in `roles` of a play.
pub struct RoleUse {
    pub module: String,
    pub file: String,
    pub line: usize,
    /// The groups whose layers get the module. Other hosts get it in their own files.
    pub groups: Vec<String>,
    pub hosts: BTreeSet<String>,
    /// The `when` of the entry, as an expression.
    pub condition: Option<String>,
    /// The `become` of the entry or its play.
    pub becomes_root: Option<bool>,
    /// The variables of the play that the role reads, and its own parameters.
    pub parameters: AnsibleVariables,
    /// All variables of the play, and the parameters.
    pub context: AnsibleVariables,
}

/// Something that a module must not be applied without.
pub struct ModuleTodo {
    pub module: String,
    pub place: String,
    pub why: String,
}

#[derive(Default)]
pub struct RoleUses {
    pub all: Vec<RoleUse>,
    pub todos: Vec<ModuleTodo>,
    /// For each module, the others whose roles may run before it on one of its hosts.
    pub earlier_modules: BTreeMap<String, BTreeSet<String>>,
}

impl RoleUses {
    pub fn find(
        roles: &AnsibleRoles,
        plays: &[AnsiblePlay],
        inventory: &AnsibleInventory,
        reader: &mut InventoryReader,
    ) -> RoleUses {
        let (mut uses, main) = (RoleUses::default(), list_main_plays(&roles.finder.root, plays));
        for play in plays
            .iter()
            .filter(|play| play.value.get("roles").is_some() && !main.iter().any(|own| std::ptr::eq(*own, *play)))
        {
            let why =
                "no node gets its roles, because it is not part of `site.yml` or is in a subfolder of the playbooks";
            reader.untaken.add(&play.file, play.value.line, "play", why);
        }

        let has_site = SITES.iter().any(|name| roles.finder.root.join(name).is_file());
        if !has_site && BTreeSet::from_iter(main.iter().map(|play| &play.file)).len() > 1 {
            for (role, section) in roles.all.iter().filter_map(|role| Some((role, role.play.as_ref()?))) {
                let why = "there is no `site.yml`, so this may be a single job, such as an uninstall".to_owned();
                uses.todos.push(ModuleTodo { module: role.module.clone(), place: section.place.clone(), why });
            }
        }

        for play in main {
            uses.add_play(roles, play, inventory, reader);
        }

        uses.find_earlier_modules(roles);
        uses
    }

    fn find_earlier_modules(&mut self, roles: &AnsibleRoles) {
        let list_used = |role| roles.list_used(role).map(|used| &used.module).collect::<BTreeSet<_>>();
        let used: BTreeMap<&String, _> = roles.all.iter().map(|role| (&role.module, list_used(role))).collect_map();

        for (index, later) in self.all.iter().enumerate() {
            // The hosts of a cloud are not known.
            let shares_host = |other: &&RoleUse| {
                other.hosts.is_empty() || later.hosts.is_empty() || !other.hosts.is_disjoint(&later.hosts)
            };
            let uses = self.all.iter().take(index + 1).filter(shares_host);
            let earlier: BTreeSet<&String> =
                uses.filter_map(|other| used.get(&other.module)).flatten().copied().collect();

            for module in used.get(&later.module).into_iter().flatten() {
                let others = earlier.iter().filter(|other| *other != module && **other != &later.module);
                self.earlier_modules.entry((*module).clone()).or_default().extend(others.map(|other| (*other).clone()));
            }
        }
    }

    fn add_play(
        &mut self,
        roles: &AnsibleRoles,
        play: &AnsiblePlay,
        inventory: &AnsibleInventory,
        reader: &mut InventoryReader,
    ) {
        let no_keywords = AnsibleValue::from_entries([], play.value.line);
        let find_section = |key: &str| {
            let is_meant = |role: &&AnsibleRole| {
                role.play.as_ref().is_some_and(|section| section.key == key && section.place == play.place())
            };
            roles.all.iter().find(is_meant).map(|role| (&no_keywords, Some(role)))
        };
        let folder = play.find_folder(&roles.finder.root);
        let find_role = |entry| roles.all.get(roles.find_in_play(read_role_name(entry)?, play)?);
        let listed = play
            .value
            .get("roles")
            .and_then(AnsibleValue::list)
            .into_iter()
            .flatten()
            .map(|entry| (entry, find_role(entry)));
        let entries: Vec<_> = find_section("pre_tasks")
            .into_iter()
            .chain(listed)
            .chain(find_section("tasks"))
            .chain(find_section("post_tasks"))
            .collect();

        let selected = select_hosts(&play.list_patterns(), inventory);
        let Some((groups, hosts)) = selected.filter(|(groups, hosts)| !groups.is_empty() || !hosts.is_empty()) else {
            let why =
                "no node gets its roles, because its `hosts` is an expression or matches nothing in the inventory";
            return entries
                .first()
                .into_iter()
                .for_each(|_| reader.untaken.add(&play.file, play.value.line, "play", why));
        };
        let (of_play, unread) = read_play_variables(play, &folder, reader);
        let first_use = self.all.len();
        for (entry, role) in entries {
            let name = read_role_name(entry).unwrap_or("play");
            let Some(role) = role else {
                reader.untaken.add(
                    &play.file,
                    entry.line,
                    name,
                    "the role was not found: install it into `roles/` or `collections/`, and import again",
                );
                continue;
            };
            if [entry, &play.value]
                .iter()
                .filter_map(|one| one.get("tags"))
                .any(|tags| tags.list_texts().contains(&"never"))
            {
                reader.untaken.add(
                    &play.file,
                    entry.line,
                    name,
                    "no node gets the role, because it has the tag `never`",
                );
                continue;
            }
            let mut own = read_parameters(entry, &play.file, reader);
            own.retain(|variable| is_data(&variable.name));
            let mut context = of_play.clone();
            context.extend(&own);

            let conditions = entry
                .get("when")
                .map(|when| when.as_items().iter().filter_map(AnsibleValue::to_text).collect::<Vec<_>>());
            let condition = conditions.map(|all| format!("{{{{ true if ({}) else false }}}}", all.join(") and (")));
            let groups = if condition.is_some() { Vec::new() } else { groups.clone() };

            // The variables and keywords also apply to the role's dependencies.
            for used in roles.list_dependencies(role, &mut BTreeSet::new()).into_iter().chain([role]) {
                for (line, why) in list_unconverted_keywords(play, entry, &hosts).into_iter().chain(unread.clone()) {
                    self.todos.push(ModuleTodo {
                        module: used.module.clone(),
                        place: format!("{}:{line}", play.file),
                        why,
                    });
                }

                let is_listed = used.module == role.module;
                let mut parameters = context.clone();
                parameters.retain(|variable| match own.get(&variable.name) {
                    Some(_) => is_listed || used.words.contains(&variable.name),
                    None => reads_play_variable(roles, used, &variable.name),
                });

                // A dependency runs only once in a play.
                let is_new = self.all.iter().skip(first_use).all(|earlier| earlier.module != used.module);
                if is_listed || is_new && !parameters.is_empty() {
                    self.all.push(RoleUse {
                        module: used.module.clone(),
                        file: play.file.clone(),
                        line: entry.line,
                        groups: groups.clone(),
                        hosts: hosts.clone(),
                        condition: condition.clone(),
                        becomes_root: entry
                            .get("become")
                            .or(play.value.get("become"))
                            .map(|flag| flag.to_flag() != Some(false)),
                        parameters,
                        context: context.clone(),
                    });
                }
            }
        }
    }
}

/// The line and the reason for each.
fn list_unconverted_keywords(
    play: &AnsiblePlay,
    entry: &AnsibleValue,
    hosts: &BTreeSet<String>,
) -> Vec<(usize, String)> {
    let is_usual = |value: &AnsibleValue| match value.to_text().unwrap_or_default().as_str() {
        "local" => hosts.iter().all(|host| ["localhost", "127.0.0.1"].contains(&host.as_str())),
        text => ["root", "ssh", "false", "22"].contains(&text),
    };

    let keywords = [&play.value, entry].into_iter().flat_map(|one| one.map().unwrap_or_default());
    let unconverted = keywords.filter(|(key, value)| UNCONVERTED.contains(&key.as_str()) && !is_usual(value));
    let reasons = unconverted.map(|(key, value)| (value.line, format!("`{key}` of its play has no counterpart")));

    // A layer has no conditions, so the module is in the files of the nodes that these select today.
    let pattern =
        play.value.get("hosts").filter(|_| play.list_patterns().iter().any(|name| name.contains(['!', '&', '*', '?'])));
    let selections = [("hosts", pattern), ("when", entry.get("when"))].into_iter().filter_map(|(key, value)| {
        Some((
            value?.line,
            format!("`{key}` of its play was evaluated once: give its nodes a role, so that new ones get it too"),
        ))
    });
    reasons.chain(selections).collect()
}

/// A variable of a play overrides the defaults of a role, but not its `vars/`.
fn reads_play_variable(roles: &AnsibleRoles, role: &AnsibleRole, name: &str) -> bool {
    let is_in_default = |other: &AnsibleRole| {
        let mut read = other.list_variables("defaults").filter(|variable| role.words.contains(&variable.name));
        read.any(|variable| variable.value.list_texts().iter().any(|text| is_template(text) && text.contains(name)))
    };
    is_data(name)
        && role.find_variable("vars", name).is_none()
        && (role.play.is_some()
            || roles.list_used(role).any(|used| used.words.contains(name))
            || roles.list_companions(role).any(is_in_default))
}

/// The parameters and the `vars` in an entry of `roles` or `dependencies`.
pub fn list_parameters(entry: &AnsibleValue) -> impl Iterator<Item = &(String, AnsibleValue)> {
    let inline = entry.map().unwrap_or_default().iter().filter(|(key, _)| key != "role" && !is_keyword(key));
    entry.get("vars").and_then(AnsibleValue::map).unwrap_or_default().iter().chain(inline)
}

fn read_parameters(entry: &AnsibleValue, file: &str, reader: &mut InventoryReader) -> AnsibleVariables {
    to_variables(list_parameters(entry), file, reader)
}

fn to_variables<'v>(
    entries: impl Iterator<Item = &'v (String, AnsibleValue)>,
    file: &str,
    reader: &mut InventoryReader,
) -> AnsibleVariables {
    let mut variables = AnsibleVariables::default();
    for (name, value) in entries {
        let mut value = value.clone();
        reader.convert_vaults(&mut value, file);
        if !is_data(name) && name != "ansible_python_interpreter" {
            reader.untaken.add(file, value.line, name, "a setting of Ansible for one play");
        }
        variables.set(AnsibleVariable::new(name, value, &file.into()));
    }
    variables
}

/// Also returns the line and the reason for each of its `vars_files` that was not read.
fn read_play_variables(
    play: &AnsiblePlay,
    folder: &Path,
    reader: &mut InventoryReader,
) -> (AnsibleVariables, Vec<(usize, String)>) {
    let written = play
        .value
        .get("vars")
        .map_or(&[][..], AnsibleValue::as_items)
        .iter()
        .flat_map(|one| one.map().unwrap_or_default());
    let (mut variables, mut unread) = (to_variables(written, &play.file, reader), Vec::new());
    for entry in play.value.get("vars_files").map_or(&[][..], AnsibleValue::as_items) {
        let name = entry.text().unwrap_or_default();
        let path = [folder.join(name), folder.join("vars").join(name)].into_iter().find(|path| path.is_file());
        if !path.is_some_and(|path| reader.read_variables(&path, &mut variables)) {
            unread.push((entry.line, format!("its play has variables in `{name}`, which was not imported")));
        }
    }
    (variables, unread)
}

/// The plays that describe the hosts, in their order. Other playbooks are often for one job, such as a restore or an upgrade.
pub fn list_main_plays<'p>(root: &Path, plays: &'p [AnsiblePlay]) -> Vec<&'p AnsiblePlay> {
    let Some(site) = SITES.into_iter().map(|name| root.join(name)).find(|path| path.is_file()) else {
        return plays.iter().filter(|play| !play.file.trim_start_matches("playbooks/").contains('/')).collect();
    };
    let (mut main, mut seen) = (Vec::new(), BTreeSet::new());
    let mut open = vec![(site, None)];
    while let Some((path, line)) = open.pop() {
        let is_here = |play: &&AnsiblePlay| {
            Some(play.value.line) == line && root.join(&play.file).canonicalize().ok() == path.canonicalize().ok()
        };
        main.extend(plays.iter().find(is_here));
        if line.is_none() && seen.insert(path.canonicalize().ok()) {
            open.extend(read_plays(&path).iter().rev().map(|entry| match read_imported_playbook(entry) {
                Some(name) => (path.with_file_name(name), None),
                None => (path.clone(), Some(entry.line)),
            }));
        }
    }
    main
}

pub fn read_imported_playbook(entry: &AnsibleValue) -> Option<&str> {
    entry.get("import_playbook").or_else(|| entry.get("ansible.builtin.import_playbook"))?.text()
}

/// The hosts of a pattern, and its groups if it is only a list of names. `None` if it is not understood.
fn select_hosts(patterns: &[String], inventory: &AnsibleInventory) -> Option<(Vec<String>, BTreeSet<String>)> {
    let find = |name: &str| -> BTreeSet<String> {
        let glob = NameGlob::new(if name == ALL { "*" } else { name });
        let groups =
            inventory.groups.keys().filter(|group| glob.matches(group)).flat_map(|group| inventory.list_hosts(group));
        let is_meant =
            |host: &&str| glob.matches(host) || name == UNGROUPED && inventory.groups_of(host) == [UNGROUPED];
        inventory.hosts.keys().map(String::as_str).filter(is_meant).chain(groups).map(str::to_owned).collect()
    };
    if patterns.iter().any(|pattern| pattern.contains(['{', '[', '~'])) {
        return None;
    }
    let (limits, names): (Vec<&String>, Vec<&String>) =
        patterns.iter().partition(|pattern| pattern.starts_with(['!', '&']));
    let mut hosts = if names.is_empty() { find(ALL) } else { names.iter().flat_map(|name| find(name)).collect() };
    for (operator, others) in
        limits.iter().map(|limit| limit.split_at(1)).map(|(operator, name)| (operator, find(name)))
    {
        hosts.retain(|host| others.contains(host) == (operator == "&"));
    }
    let groups = names
        .into_iter()
        .filter(|name| limits.is_empty() && *name != UNGROUPED && inventory.groups.contains_key(*name));
    Some((groups.cloned().collect(), hosts))
}
