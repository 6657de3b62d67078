//! Answers Ansible's protocol for inventory scripts.

use crate::commands::CliResult;
use crate::project::CliContext;
use crate::ui::{self, ExitKind};
use std::collections::{BTreeMap, BTreeSet};
use std::io::IsTerminal;
use suil_base::core::{CollectMap, Mask, PlainValue, Problem, Problems, problem, problem::ProblemKind};
use suil_base::data::Vault;
use suil_hosts::catalogue::ansible_inventory::{
    AnsibleGroup, InventoryVariables, POSITIONS_KEY, SecretAccess, build_group_variables, build_host_variables,
    list_children, remove_deleted_variables, warn_of_missing_parents,
};
use suil_hosts::catalogue::{Catalogue, NodeEntry, NodeSelection, Workspace};
use suil_hosts::library::{FOR_ANSIBLE_KEY, VARS_KEY};
use suil_hosts::run::StoreReader;
use zeroize::Zeroizing;

const ALL: &str = "all";

/// In `SUIL_REVEAL_GROUPS`, it means the variables of the group `all` without its hosts.
const LOCALHOST: &str = "localhost";

struct InventoryGroup<'a> {
    source: AnsibleGroup,
    members: Vec<&'a NodeEntry>,
}

struct RevealedSecrets<'a> {
    vault: Option<&'a Vault>,
    /// Empty if the secrets of all groups are revealed.
    groups: BTreeSet<&'a str>,
}

/// Print the nodes as an inventory for Ansible
///
/// Prints the JSON of an inventory script: the roles as groups, the connection settings, `vars` and `for_ansible`.
#[derive(clap::Args, Debug)]
#[command(after_help = "\
No node is contacted. Without `--reveal-secrets`, a task that reads a secret fails.
SUIL_REVEAL_GROUPS=dev,test limits the secrets to these groups.

Example:
  suil inventory --host web-01")]
pub struct PrintInventoryOptions {
    /// Print all groups and nodes; this is the default
    #[arg(long, conflicts_with = "host")]
    list: bool,
    /// Print only the variables of this node
    #[arg(long, value_name = "NODE")]
    host: Option<String>,
    /// Print the secrets in plain text; refused if the output is a terminal
    #[arg(long)]
    reveal_secrets: bool,
}

/// Prints nothing if a node is broken: a play would take a part of the hosts for all of them.
pub fn print_inventory(options: &PrintInventoryOptions, context: &CliContext) -> CliResult {
    let host = options.host.as_deref();
    if options.reveal_secrets && std::io::stdout().is_terminal() {
        let problem = Problem::new("`--reveal-secrets` does not print to a terminal").kind(ProblemKind::Refused);
        return Err(problem.help("leave it out, or let Ansible run this command").into());
    }

    let loaded =
        if options.reveal_secrets { context.load_workspace()? } else { context.load_workspace_without_keys()? };
    let workspace = &loaded.workspace;
    let selection = host.map_or_else(|| NodeSelection::node("*"), |host| NodeSelection::names([host]));
    let catalogue = Catalogue::build(workspace, &selection)?;
    let groups = find_groups(workspace, &catalogue.entries)?;

    let vault = options
        .reveal_secrets
        .then(|| loaded.vault.with_fetcher(StoreReader::new(workspace, ui::progress::print_secret_progress)));
    let limit = context.settings(workspace.root())?.reveal_groups.unwrap_or_default();
    let named_groups = limit.split(',').map(str::trim).filter(|name| !name.is_empty());
    let secrets = RevealedSecrets { vault: vault.as_ref(), groups: named_groups.collect() };
    if host.is_none() {
        secrets.check_names(&groups)?;
    }
    if let Some(vault) = &vault {
        let is_needed = |entry: &NodeEntry, key: &str| {
            [VARS_KEY, FOR_ANSIBLE_KEY].contains(&key) && matches!(secrets.for_node(entry), SecretAccess::Open(_))
        };
        catalogue.fetch_stored_secrets(vault, is_needed);
    }

    let (mut hosts, mut warnings) = (BTreeMap::new(), Problems::new());
    for entry in &catalogue.entries {
        hosts.insert(&*entry.name, build_host_variables(workspace, entry, secrets.for_node(entry))?);

        // Ansible gets these braces as they are, and may never be followed by a plan that warns of them.
        let unreplaced = entry.list_unreplaced_variables(|module| module == VARS_KEY);
        warnings.extend(unreplaced.into_iter().map(|text| text.problem.kind(ProblemKind::Warning)));
    }

    problem::sort(&mut warnings);
    warnings.dedup_by_key(|warning| warning.place);
    warnings.extend(warn_of_missing_parents(workspace, &catalogue.entries));

    let document = match host {
        Some(host) => hosts.remove(host).unwrap_or_default().into(),
        None => build_document(workspace, &groups, hosts, &secrets, &mut warnings)?,
    };
    ui::print_warnings(&warnings, &Mask::new());
    ui::print_stdout_bytes(Zeroizing::new(document.to_json() + "\n").as_bytes())?;
    Ok(ExitKind::Done)
}

/// A key of the hierarchy gives groups such as `site_berlin`, as `suil nodes sync` reads them.
fn list_groups(entry: &NodeEntry) -> impl Iterator<Item = (String, AnsibleGroup)> {
    let roles = entry.roles.iter().map(|role| (role.to_owned(), AnsibleGroup::Role(role.to_owned())));
    let of_hierarchy = entry
        .groups
        .iter()
        .map(|(key, value)| (format!("{key}_{value}"), AnsibleGroup::OfHierarchy(key.clone(), value.clone())));
    roles.chain(of_hierarchy).chain([(ALL.to_owned(), AnsibleGroup::All)])
}

fn find_groups<'a>(
    workspace: &Workspace,
    entries: &'a [NodeEntry],
) -> Result<BTreeMap<String, InventoryGroup<'a>>, Problems> {
    let roles = workspace.role_names()?.map(|role| (role.to_owned(), AnsibleGroup::Role(role.to_owned())));
    let mut groups: BTreeMap<String, InventoryGroup> = roles
        .chain([(ALL.to_owned(), AnsibleGroup::All)])
        .map(|(name, source)| (name, InventoryGroup { source, members: Vec::new() }))
        .collect_map();

    for entry in entries {
        for (name, source) in list_groups(entry) {
            groups.entry(name).or_insert(InventoryGroup { source, members: Vec::new() }).members.push(entry);
        }
    }

    // A new node comes last, so that `groups['db'][0]` stays the same host.
    for (name, group) in &mut groups {
        group.members.sort_by_cached_key(|entry| read_position(entry, name).unwrap_or(i64::MAX));
    }
    Ok(groups)
}

fn read_position(entry: &NodeEntry, group: &str) -> Option<i64> {
    entry.get_path(&[FOR_ANSIBLE_KEY, POSITIONS_KEY, group])?.scalar()?.to_plain_value().as_int()
}

fn build_document<'a>(
    workspace: &Workspace,
    groups: &BTreeMap<String, InventoryGroup<'a>>,
    mut hosts: BTreeMap<&'a str, InventoryVariables>,
    secrets: &RevealedSecrets,
    warnings: &mut Problems,
) -> Result<PlainValue, Problems> {
    let mut document = PlainValue::map();
    for (name, group) in groups {
        let names: PlainValue = group.members.iter().map(|entry| PlainValue::from(&*entry.name)).collect();
        let mut printed = PlainValue::from_iter([("hosts", names)]);

        let mut variables = build_group_variables(workspace, &group.source, secrets.for_group(name))?;
        for entry in &group.members {
            let deleted = remove_deleted_variables(hosts.entry(&entry.name).or_default(), &mut variables);
            warnings.extend(deleted.iter().map(|variable| warn_of_deleted_variable(variable, name, entry)));
        }
        if !variables.is_empty() {
            printed.set("vars", variables);
        }

        let children = find_children(workspace, group, groups)?;
        if !children.is_empty() {
            printed.set("children", children.into_iter().map(PlainValue::from).collect::<PlainValue>());
        }
        document.set(name, printed);
    }

    let hosts: PlainValue = hosts.into_iter().map(|(name, variables)| (name, PlainValue::from(variables))).collect();
    document.set("_meta", PlainValue::from_iter([("hostvars", hosts)]));
    Ok(document)
}

fn warn_of_deleted_variable(variable: &str, group: &str, entry: &NodeEntry) -> Problem {
    Problem::warning(format!("the group `{group}` does not pass `{variable}` on to localhost or added hosts"))
        .note(format!("it is deleted for node `{}`, which would inherit it too", entry.name))
        .help("give that node another value instead, or move the variable to a group that the node is not in")
}

/// The roles of a node are its groups, so a child is left out if it would bring a node that lacks the role.
fn find_children(
    workspace: &Workspace,
    parent: &InventoryGroup,
    groups: &BTreeMap<String, InventoryGroup>,
) -> Result<Vec<String>, Problems> {
    let AnsibleGroup::Role(role) = &parent.source else { return Ok(Vec::new()) };

    let mut children = list_children(workspace, role)?;
    let is_inside = |child: &InventoryGroup| child.members.iter().all(|entry| entry.roles.contains(role));
    children.retain(|name| groups.get(name).is_some_and(is_inside));
    Ok(children)
}

impl<'a> RevealedSecrets<'a> {
    fn check_names(&self, groups: &BTreeMap<String, InventoryGroup>) -> Result<(), Problem> {
        match self.groups.iter().find(|name| **name != LOCALHOST && !groups.contains_key(**name)) {
            Some(name) => Err(Problem::new(format!("SUIL_REVEAL_GROUPS names the unknown group `{name}`"))
                .help("`suil roles` lists the groups; separate several with commas")),
            None => Ok(()),
        }
    }

    fn for_node(&self, entry: &NodeEntry) -> SecretAccess<'a> {
        self.open_if(list_groups(entry).any(|(name, _)| self.groups.contains(name.as_str())))
    }

    fn for_group(&self, name: &str) -> SecretAccess<'a> {
        let is_of_localhost = name == ALL && self.groups.contains(LOCALHOST);
        self.open_if(self.groups.contains(name) || self.groups.contains(ALL) || is_of_localhost)
    }

    fn open_if(&self, is_named: bool) -> SecretAccess<'a> {
        match self.vault {
            Some(vault) if is_named || self.groups.is_empty() => SecretAccess::Open(vault),
            Some(_) => SecretAccess::Closed("a secret: SUIL_REVEAL_GROUPS leaves out this host"),
            None => SecretAccess::Closed("a secret: suil inventory needs --reveal-secrets"),
        }
    }
}
