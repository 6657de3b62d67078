//! Turns the JSON of `ansible-inventory --list` into the entries of `data/synced-nodes.yaml`.

use super::ansible_inventory::{ALL, AnsibleInventory, AnsibleVariable, UNGROUPED};
use super::ansible_value::AnsibleValue;
use super::inventory_reader::VariableFiles;
use super::listed_logins::{ListedHost, ListedLogin};
use super::workspace_layers::is_data;
use crate::layer_text::{quote, write_flow};
use crate::untaken::UntakenItems;
use std::collections::{BTreeMap, BTreeSet};
use suil_base::core::{PlainValue, Problem, plural::format_count, problem::ProblemKind};
use suil_hosts::catalogue::synced_nodes::{LoginSync, SyncTarget};

const HEADER: &str =
    "# `suil nodes sync` writes this file. To change a node, give it a file of its own, which overrides its entry.\n";

const FORM: &str =
    r#"expected groups with their hosts, such as `{"web": ["web-01"]}`, as `ansible-inventory --list` prints them"#;

#[derive(Default)]
pub struct ListedHosts {
    /// The entry of each node, by its name.
    pub entries: BTreeMap<String, PlainValue>,
    /// The groups with hosts that are neither a role nor a group of the hierarchy.
    pub ignored_groups: BTreeSet<String>,
    /// The roles that still need their files.
    pub new_roles: BTreeSet<String>,
    /// The hosts whose names a node cannot have.
    pub ignored_hosts: Vec<String>,
    /// The hosts that Ansible reaches neither by SSH nor locally.
    unreachable_hosts: Vec<String>,
    /// The hosts whose own files say something else than the list, by the key.
    overridden_hosts: BTreeMap<String, Vec<String>>,
    /// The imported hosts that the list no longer has.
    former_hosts: Vec<String>,
    /// The hosts that lack a connection setting, by its variable and the reason.
    incomplete_logins: BTreeMap<(String, &'static str), Vec<String>>,
}

impl ListedHosts {
    /// Messages quote only names, because other variables may be secrets.
    ///
    /// # Errors
    /// The text is no such JSON, has no host, or has a name or an address that a node cannot have.
    pub fn parse(text: &str, target: &SyncTarget) -> Result<ListedHosts, Problem> {
        let (root, inventory) = parse_list(text)?;
        let mut listed = ListedHosts::default();

        for (host, groups) in inventory.list_groups_by_host() {
            if !is_plain_name(host) {
                listed.ignored_hosts.push(host.to_owned());
                continue;
            }

            let of_groups = groups.iter().rev().chain(&[ALL]).filter_map(|group| root.get_path(&[group, "vars"]));
            let variables = root.get_path(&["_meta", "hostvars", host]).into_iter().chain(of_groups).collect();
            let host = ListedHost { name: host, variables, list: &root, inventory: &inventory };
            let Some(deployment) = listed.build_deployment(&host, target)? else { continue };

            let mut entry = listed.build_entry(&host, &groups, target)?;
            if deployment != PlainValue::map() {
                entry.set("deployment", deployment);
            }
            listed.note_overridden_keys(host.name, &entry, target);
            listed.entries.insert(host.name.to_owned(), entry);
        }
        listed.former_hosts = list_former_hosts(&inventory, target);

        if listed.entries.is_empty() && !listed.unreachable_hosts.is_empty() {
            return Err(Problem::new("the list of nodes has no host that Ansible reaches by SSH"));
        }
        match listed.describe_ignored_hosts() {
            // Tags such as `Build Server` are usual, but other strange names suggest a broken list.
            Some(problem)
                if listed.entries.is_empty() || listed.ignored_hosts.iter().any(|host| !host.contains(' ')) =>
            {
                Err(problem)
            }
            _ => Ok(listed),
        }
    }

    pub fn list_warnings(&self) -> Vec<Problem> {
        let name_hosts = |hosts: &[String]| match hosts {
            [first, others @ ..] if !others.is_empty() => format!("`{first}` and {} more", others.len()),
            _ => format!("`{}`", hosts.join("")),
        };

        let mut warnings = Vec::from_iter(self.describe_ignored_hosts());
        if !self.unreachable_hosts.is_empty() {
            let hosts = name_hosts(&self.unreachable_hosts);
            warnings.push(Problem::new(format!("left out {hosts}, because Ansible does not connect by SSH there")));
        }
        for (key, hosts) in &self.overridden_hosts {
            let subject = if key == "roles" { "the roles".to_owned() } else { format!("`{key}`") };
            let problem = Problem::new(format!("the list does not change {subject} of {}", name_hosts(hosts)));
            warnings.push(problem.help("the file of a node overrides the list, so change or remove the value there"));
        }
        if !self.former_hosts.is_empty() {
            let problem = Problem::new(format!("the list does not remove {}", name_hosts(&self.former_hosts)));
            warnings.push(problem.help("a node with a file of its own stays, so delete the file if the host is gone"));
        }
        for ((variable, reason), hosts) in &self.incomplete_logins {
            let problem = Problem::new(format!("`{variable}` of {} is left out: {reason}", name_hosts(hosts)));
            warnings.push(problem.help("if suil needs it to log in, write the setting under `deployment`"));
        }
        warnings.into_iter().map(|problem| problem.kind(ProblemKind::Warning)).collect()
    }

    fn describe_ignored_hosts(&self) -> Option<Problem> {
        let first = self.ignored_hosts.first()?;
        Some(
            Problem::new(format!("`{}` cannot be the name of a node", first.escape_debug()))
                .note("expected letters, digits, `.`, `-`, `_` and `:`")
                .note(format!("left out: {}", format_count(self.ignored_hosts.len(), "host"))),
        )
    }

    /// An import has copied the values into the files. Elsewhere they override on purpose, so only a change is news.
    fn note_overridden_keys(&mut self, host: &str, entry: &PlainValue, target: &SyncTarget) {
        for key in target.list_overridden_keys(host, entry) {
            let has_changed = target.synced.get(host).is_some_and(|old| old.get_path(&key) != entry.get_path(&key));
            if target.is_inventory || has_changed {
                self.overridden_hosts.entry(key.join(".")).or_default().push(host.to_owned());
            }
        }
    }

    /// `None` for a host that cannot be a node.
    fn build_deployment(&mut self, host: &ListedHost, target: &SyncTarget) -> Result<Option<PlainValue>, Problem> {
        let mut login = match target.login_sync {
            LoginSync::Nothing => ListedLogin::default(),
            LoginSync::Account => host.read_login().keep_account(),
            LoginSync::Everything => host.read_login(),
        };
        if login.has_other_connection {
            self.unreachable_hosts.push(host.name.to_owned());
            return Ok(None);
        }

        // The file of a node can say what its variable does not.
        let has_own_file = target.has_own_file(host.name);
        let mut read = |names: &[&str]| match read_name(host, names) {
            Err(_) if has_own_file => {
                login.left_out.extend(names.last().map(|name| ((*name).to_owned(), "it is no plain value")));
                Ok(None)
            }
            Err(problem) => Err(problem
                .help(format!("set `deployment.ssh_host` and `ssh_port` in a file for the node `{}`", host.name))),
            read => read,
        };

        let mut deployment = PlainValue::map();
        if let Some(address) = read(&["ansible_ssh_host", "ansible_host"])? {
            deployment.set("ssh_host", address);
        }
        if let Some(port) = read(&["ansible_ssh_port", "ansible_port"])? {
            let no_port = || Problem::new(format!("`ansible_port` of the host `{}` is not a port", host.name));
            deployment
                .set("ssh_port", i64::from(port.parse::<u16>().ok().filter(|port| *port > 0).ok_or_else(no_port)?));
        }

        login.settings.into_iter().for_each(|(key, value)| deployment.set(key, value));
        for left_out in login.left_out {
            self.incomplete_logins.entry(left_out).or_default().push(host.name.to_owned());
        }
        Ok(Some(deployment))
    }

    fn build_entry(&mut self, host: &ListedHost, groups: &[&str], target: &SyncTarget) -> Result<PlainValue, Problem> {
        let mut entry = PlainValue::from_iter([("roles", PlainValue::Null)]);
        let mut ignored: BTreeSet<&str> =
            groups.iter().copied().filter(|name| !target.roles.contains(*name) && *name != UNGROUPED).collect();
        for key in &target.group_keys {
            let members: Vec<(&str, &str)> =
                groups.iter().filter_map(|name| Some((*name, name.strip_prefix(&**key)?.strip_prefix('_')?))).collect();
            ignored.retain(|name| members.iter().all(|(member, _)| member != name));
            match (read_name(host, &[key])?, members.as_slice()) {
                (Some(name), _) => entry.set(&**key, name),
                (None, []) => {}
                (None, [(_, name)]) if is_plain_name(name) => entry.set(&**key, *name),
                (None, _) => {
                    return Err(Problem::new(format!(
                        "the groups `{key}_…` of the host `{}` do not give it one valid `{key}`",
                        host.name
                    )));
                }
            }
        }

        // Plays and `group_names` can test any group, so the inventory of Ansible needs all of them.
        let new_roles = ignored.extract_if(.., |name| target.is_inventory && is_plain_name(name));
        self.new_roles.extend(new_roles.map(str::to_owned));
        let roles = groups.iter().filter(|name| target.roles.contains(**name) || self.new_roles.contains(**name));
        entry.set("roles", roles.map(|name| PlainValue::from(*name)).collect::<PlainValue>());

        self.ignored_groups.extend(ignored.into_iter().map(str::to_owned));
        Ok(entry)
    }

    /// The text of the file, with one line for each node.
    pub fn to_yaml(&self) -> String {
        self.entries
            .iter()
            .fold(HEADER.to_owned(), |text, (name, entry)| text + &format!("{}: {}\n", quote(name), write_flow(entry)))
    }
}

/// A list without any of the imported hosts comes from a cloud, and says nothing about them.
fn list_former_hosts(inventory: &AnsibleInventory, target: &SyncTarget) -> Vec<String> {
    let (listed, missing): (Vec<_>, Vec<_>) =
        target.list_own_nodes().partition(|node| inventory.hosts.contains_key(*node));
    if !target.is_inventory || listed.is_empty() {
        return Vec::new();
    }
    missing.into_iter().map(str::to_owned).collect()
}

/// The first of these variables that the host has, which must be a name or an address.
fn read_name(host: &ListedHost, names: &[&str]) -> Result<Option<String>, Problem> {
    let Some((name, value)) = names.iter().find_map(|name| Some((name, host.find_variable(name)?))) else {
        return Ok(None);
    };

    let text =
        host.evaluate(value, 0).and_then(|value| read_text(&value).or_else(|| Some(value.as_int()?.to_string())));
    match text.filter(|text| is_plain_name(text)) {
        Some(text) => Ok(Some(text)),
        None => Err(Problem::new(format!("`{name}` of the host `{}` is not a plain name or address", host.name))),
    }
}

fn parse_list(text: &str) -> Result<(PlainValue, AnsibleInventory), Problem> {
    let root = PlainValue::from_json(text)
        .map_err(|why| Problem::new(format!("the list of nodes is not valid JSON: {why}")).note(FORM))?;
    let inventory = read_groups(&root)?;
    if inventory.hosts.is_empty() {
        return Err(Problem::new("the list of nodes has no host").note(FORM));
    }
    Ok((root, inventory))
}

/// Adds the hosts and groups of a list, so that they get their `host_vars`, `group_vars` and plays. The list's own variables are left
/// out, because they include the decrypted values of vaults.
pub(super) fn add_listed_hosts(inventory: &mut AnsibleInventory, text: &str) -> Result<(), Problem> {
    let (root, listed) = parse_list(text)?;
    inventory.synced_hosts = listed.hosts.into_keys().filter(|host| !inventory.hosts.contains_key(host)).collect();

    let variables =
        inventory.synced_hosts.iter().filter_map(|host| root.get_path(&["_meta", "hostvars", host])?.as_map());
    inventory.cloud_variables =
        variables.flat_map(|mapping| mapping.keys()).filter(|name| is_data(name)).cloned().collect();

    for (name, group) in listed.groups.into_iter().filter(|(name, _)| is_plain_name(name)) {
        inventory.group(&name).children.extend(group.children.into_iter().filter(|child| is_plain_name(child)));
        for host in group.hosts.keys().filter(|host| is_plain_name(host)) {
            inventory.add_host(&name, host);
        }
    }
    Ok(())
}

/// Keeps the names of the list's variables that no file defines, and lists them.
pub(super) fn report_cloud_variables(
    inventory: &mut AnsibleInventory,
    files: &[VariableFiles],
    untaken: &mut UntakenItems,
) {
    let of_files = files.iter().flat_map(|files| files.groups.values().chain(files.hosts.values()));
    for layer in of_files.chain(inventory.groups.values().map(|group| &group.variables)) {
        inventory.cloud_variables.retain(|name| layer.get(name).is_none());
    }

    if let Some(first) = inventory.cloud_variables.first() {
        let count = format_count(inventory.cloud_variables.len(), "variable");
        let why =
            format!("the list has {count} from the cloud itself: if plays need them, keep the plugin as a second `-i`");
        untaken.add("--host-list", 0, first, &why);
    }
}

fn read_groups(root: &PlainValue) -> Result<AnsibleInventory, Problem> {
    let mut inventory = AnsibleInventory::default();
    let groups =
        root.as_map().ok_or_else(|| Problem::new(format!("the list of nodes is {}", root.type_name())).note(FORM))?;
    for (name, group) in groups.iter().filter(|(name, _)| *name != "_meta") {
        let wrong = || {
            Problem::new(format!("the group `{}` in the list of nodes is not valid", name.escape_debug())).note(FORM)
        };
        let read_names = |list: Option<&PlainValue>| {
            list.map_or(Some(Vec::new()), |list| list.as_list()?.iter().map(read_text).collect()).ok_or_else(wrong)
        };
        if group
            .as_map()
            .is_some_and(|parts| parts.keys().any(|key| !["hosts", "children", "vars"].contains(&key.as_str())))
        {
            return Err(wrong());
        }
        for host in read_names(if group.as_map().is_some() { group.get("hosts") } else { Some(group) })? {
            inventory.add_host(name, &host);
        }
        inventory.group(name).children = read_names(group.get("children"))?;
        if let Some(priority) = group.get_path(&["vars", "ansible_group_priority"]).filter(|_| name != ALL) {
            let value = AnsibleValue::from_result(priority.clone(), 0);
            inventory.group(name).variables.set(AnsibleVariable::new("ansible_group_priority", value, &"".into()));
        }
    }
    Ok(inventory)
}

/// Ansible marks the texts that come from a cloud.
fn read_text(value: &PlainValue) -> Option<String> {
    value.get("__ansible_unsafe").unwrap_or(value).as_str().map(str::to_owned)
}

fn is_plain_name(name: &str) -> bool {
    name.starts_with(|c: char| c.is_ascii_alphanumeric() || "_:".contains(c))
        && name.len() < 250
        && name.chars().all(|c| c.is_ascii_alphanumeric() || ".-_:".contains(c))
}
