//! Makes a workspace from an Ansible inventory.
//!
//! Groups become roles, connection variables become `deployment`, and all other variables the data of a small module of
//! the workspace. Expressions become tags or their results, and vaults become secrets. On request, roles become
//! draft modules. All else is listed.

mod ansible_config;
mod ansible_inventory;
mod ansible_value;
mod ansible_vault;
mod ansible_yaml;
mod connection_variables;
mod copied_variables;
mod embedded_lookups;
mod expression;
mod group_results;
mod host_range;
mod inventory_reader;
mod inventory_search;
mod kept_variables;
mod listed_hosts;
mod listed_logins;
mod looked_up_file;
mod playbook_roles;
mod python_literal;
mod role_variables;
mod roles;
mod secret_lookups;
mod source_comments;
mod used_roles;
mod value_computer;
mod value_converter;
mod value_shape;
mod variable_module;
mod workspace_layers;
mod workspace_writer;

use super::untaken::{UntakenItem, UntakenItems};
use ansible_config::AnsibleConfig;
use ansible_inventory::{ALL, AnsibleInventory};
use ansible_vault::AnsibleVault;
use inventory_reader::InventoryReader;
use inventory_search::FoundInventory;
pub use kept_variables::INVENTORY_SCRIPT;
pub use listed_hosts::ListedHosts;
use playbook_roles::AnsiblePlay;
pub use playbook_roles::PlaybookRole;
use role_variables::RoleVariables;
pub use roles::DraftModule;
use roles::{AnsibleRoles, DraftSources, RoleUses};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use suil_base::core::{Problem, Problems};
use suil_base::data::secret::Recipients;
use used_roles::RoleFinder;
use workspace_layers::WorkspaceLayers;

/// The file with the whole list of what was not taken over.
pub const LIST: &str = "from-ansible.md";

/// A workspace that is not written yet.
pub struct ImportedWorkspace {
    /// The real path of the folder with the playbooks.
    pub repository: PathBuf,
    /// The path and the content of each file.
    pub files: Vec<(String, Vec<u8>)>,
    pub node_count: usize,
    pub role_count: usize,
    pub untaken: Vec<UntakenItem>,
    /// The expressions that were replaced by their results.
    pub fixed: Vec<UntakenItem>,
    pub roles: Vec<PlaybookRole>,
    pub drafts: Vec<DraftModule>,
    pub has_recipients: bool,
}

pub struct ImportOptions<'a> {
    /// An inventory, or the folder of the playbooks.
    pub source: &'a Path,
    pub password_files: &'a [PathBuf],
    pub drafts_roles: bool,
    /// The JSON of `ansible-inventory --list`, with the hosts of a cloud.
    pub host_list: Option<&'a str>,
}

/// Converts an inventory. `find_recipients` is called only if there are passwords for vaults.
pub fn import_inventory(
    options: &ImportOptions,
    find_recipients: impl FnOnce() -> Result<Recipients, Problems>,
) -> Result<ImportedWorkspace, Problems> {
    let ImportOptions { source, password_files, drafts_roles, host_list } = *options;
    let found = inventory_search::find_inventory(source, host_list.is_some())?;
    let vault = (!password_files.is_empty()).then(|| AnsibleVault::new(password_files, find_recipients)).transpose()?;
    let (config, plays) = (AnsibleConfig::read(&found.playbooks), playbook_roles::find_plays(&found.playbooks));
    let mut untaken = UntakenItems::default();
    // Every variable of the inventory overrides these.
    let mut lowest = config.to_variables(&mut untaken);
    if let Some(user) = playbook_roles::find_login_user(&plays, config.get("remote_user"), &mut untaken) {
        lowest.set(user);
    }
    lowest.iter_mut().for_each(|variable| variable.is_outside_inventory = true);
    let mut inventory = AnsibleInventory::default();
    inventory.group(ALL).variables = lowest;
    let merges = config.get("hash_behaviour") == Some("merge");
    let mut reader = InventoryReader {
        root: &found.playbooks,
        inventory,
        untaken: &mut untaken,
        merges,
        vault: vault.as_ref(),
        vault_problems: Problems::new(),
        has_closed_vault: false,
        may_be_saved: false,
        accepts_dynamic: drafts_roles || host_list.is_some(),
        is_dynamic: host_list.is_some(),
    };
    let mut layers = read_layers(&mut reader, &found, &plays, host_list)?;
    let finder = RoleFinder::new(&found.playbooks, &config);
    let mut of_roles = RoleVariables::read(&finder, &plays);
    of_roles.lacks_inventory = reader.untaken.has_whole_file() || config.get("vars_plugins").is_some();
    let all_roles = drafts_roles.then(|| AnsibleRoles::read(finder.clone(), &plays, &mut reader));
    let mut uses = all_roles.as_ref().map(|roles| RoleUses::find(roles, &plays, &layers.inventory, &mut reader));
    for role_use in uses.iter_mut().flat_map(|uses| &mut uses.all) {
        role_use.becomes_root.get_or_insert(config.becomes_root());
    }

    let has_closed_vault = reader.has_closed_vault;
    if !reader.vault_problems.is_empty() {
        return Err(reader.vault_problems);
    }
    let of_hosts = layers.merge_host_variables();
    if drafts_roles {
        layers.ensure_lowest_layer();
    } else {
        of_roles.report_overrides(&of_hosts, &mut untaken);
        playbook_roles::report_play_variables(&plays, &mut untaken);
        used_roles::report_role_vaults(&finder, &plays, &mut untaken);
    }
    if !merges {
        layers.add_defaults(of_roles.find_read_defaults(of_hosts.values()));
    }
    let mut written = workspace_writer::write_layers(&layers, &found.playbooks, &of_roles, uses, &mut untaken);
    let mut drafts = Vec::new();
    let cloud_variables = &layers.inventory.cloud_variables;
    if let Some((roles, layers)) = all_roles.as_ref().zip(written.modules.as_ref()) {
        let sources = DraftSources {
            roles,
            variables: &written.fields,
            layers,
            vault: vault.as_ref(),
            has_closed_vault,
            cloud_variables,
        };
        drafts.extend(roles.all.iter().map(|role| DraftModule::write(&sources, role, &mut untaken)));
    }

    if drafts_roles || !written.fields.is_empty() {
        written.files.push(variable_module::write_module());
    }

    written.stores.extend(drafts.iter().flat_map(|draft| draft.stores.clone()));
    let recipients = vault.map(|vault| vault.recipients.names()).unwrap_or_default();
    let common = workspace_writer::write_common(&layers, &recipients, &written.stores);
    let common = ("data/common.yaml".to_owned(), common);
    let roles = playbook_roles::find_playbook_roles(&plays, &mut untaken);
    let (untaken, fixed) = (untaken.into_sorted(), written.fixed.into_sorted());
    let origin = if found.paths.is_empty() { source.display().to_string() } else { format_paths(&found.paths) };
    let list = write_list(&origin, &untaken, &fixed) + &write_role_table(&roles, &drafts);

    let texts = [common]
        .into_iter()
        .chain(written.files)
        .chain([(LIST.to_owned(), list), (INVENTORY_SCRIPT.0.to_owned(), INVENTORY_SCRIPT.1.to_owned())]);
    let mut files: Vec<_> = texts.map(|(path, text)| (path, text.into_bytes())).collect();
    for draft in &mut drafts {
        files.extend(
            std::mem::take(&mut draft.files)
                .into_iter()
                .map(|(path, bytes)| (format!("modules/{}/{path}", draft.name), bytes)),
        );
    }
    let (node_count, role_count) = (layers.count_nodes(), layers.count_roles());
    Ok(ImportedWorkspace {
        repository: inventory_reader::find_real_folder(&found.playbooks),
        files,
        node_count,
        role_count,
        untaken,
        fixed,
        roles,
        drafts,
        has_recipients: !recipients.is_empty(),
    })
}

fn read_layers(
    reader: &mut InventoryReader,
    found: &FoundInventory,
    plays: &[AnsiblePlay],
    host_list: Option<&str>,
) -> Result<WorkspaceLayers, Problems> {
    for path in &found.paths {
        reader.read(path)?;
    }
    found.others.iter().for_each(|path| reader.report_other_inventory(path));
    if let Some(text) = host_list {
        listed_hosts::add_listed_hosts(&mut reader.inventory, text)?;
    }

    // The groups of a cloud are only known by their use.
    for name in plays.iter().filter(|_| reader.is_dynamic).flat_map(AnsiblePlay::list_patterns) {
        if name != "localhost"
            && !reader.inventory.hosts.contains_key(&name)
            && name.chars().all(|c| c.is_alphanumeric() || "_-".contains(c))
        {
            reader.inventory.group(&name);
        }
    }
    if reader.inventory.hosts.is_empty() && !reader.is_dynamic {
        return Err(Problem::new(format!("`{}` has no hosts", format_paths(&found.paths)))
            .help("name the file with the hosts: `suil init --from-ansible FILE NEW-FOLDER`")
            .into());
    }
    // Ansible reads variables beside the inventory, then beside the playbooks.
    let folders = found.paths.iter().map(|path| folder_of(path));
    let folders = folders.chain([found.playbooks.clone(), found.playbooks.join("playbooks")]);
    let to_real = |folder: &Path| ["group_vars", "host_vars"].map(|name| folder.join(name).canonicalize().ok());
    let mut seen = BTreeSet::new();
    let files = folders.filter(|folder| seen.insert(to_real(folder))).map(|folder| reader.read_variable_files(&folder));
    let mut files: Vec<_> = files.collect::<Result<_, _>>()?;
    match reader.vault {
        Some(vault) => copied_variables::encrypt_copies(&mut reader.inventory, &files, vault),
        None if reader.has_closed_vault && reader.may_be_saved => {
            copied_variables::withhold_possible_copies(&mut reader.inventory)
        }
        None => {}
    }
    copied_variables::remove_copies(&mut reader.inventory, &files);
    listed_hosts::report_cloud_variables(&mut reader.inventory, &files, reader.untaken);

    let layers = files.iter_mut().flat_map(|files| files.groups.values_mut().chain(files.hosts.values_mut()));
    layers.for_each(embedded_lookups::extract_embedded_lookups);
    Ok(WorkspaceLayers::new(std::mem::take(&mut reader.inventory), files))
}

fn format_paths(paths: &[PathBuf]) -> String {
    paths.iter().map(|path| path.display().to_string()).collect::<Vec<_>>().join(", ")
}

fn folder_of(path: &Path) -> PathBuf {
    if path.is_dir() { path.to_owned() } else { path.parent().unwrap_or(Path::new("")).to_owned() }
}

/// The list as a page, for a checklist.
fn write_list(source: &str, untaken: &[UntakenItem], fixed: &[UntakenItem]) -> String {
    let mut text =
        format!("# From Ansible\n\nThis workspace was made from `{source}`. Remove this file when you are done.\n");
    let (secrets, others): (Vec<_>, Vec<_>) = untaken.iter().partition(|item| item.is_secret);
    let fixed =
        ("Fixed values", "the expression, whose result no longer follows what it reads", fixed.iter().collect());
    for (title, column, items) in [("Not taken over", "why", others), ("Secrets", "why", secrets), fixed] {
        if items.is_empty() {
            continue;
        }
        text.push_str(&format!("\n## {title}\n\n| place | name | {column} |\n| --- | --- | --- |\n"));
        for item in items {
            text.push_str(&format!("| {} | `{}` | {} |\n", cell(&item.place()), cell(&item.name), cell(&item.why)));
        }
    }
    text
}

fn cell(text: &str) -> String {
    text.replace('|', "\\|").replace('\n', " ")
}

/// The drafts, or else the roles of the plays with the stock modules that do their work.
fn write_role_table(roles: &[PlaybookRole], drafts: &[DraftModule]) -> String {
    let mut text = String::new();
    if !drafts.is_empty() {
        text.push_str("\n## Draft modules\n\n`suil modules --drafts` lists the todos. A draft hides the stock module of the same name.\n\n");
        text.push_str("| module | role | converted tasks | todos | stock module for this work |\n| --- | --- | --- | --- | --- |\n");
        for DraftModule { name, source, task_count, converted_count, todo_count, .. } in drafts {
            let stock = playbook_roles::find_module(name).map(|module| format!("`{module}`")).unwrap_or_default();
            text.push_str(&format!(
                "| `{name}` | {} | {converted_count} of {task_count} | {todo_count} | {stock} |\n",
                cell(source)
            ));
        }
        return text;
    }
    if !roles.is_empty() {
        text.push_str("\n## Roles of the playbooks\n\n| hosts | Ansible role | stock module | place |\n| --- | --- | --- | --- |\n");
    }
    for PlaybookRole { file, line, hosts, role, module } in roles {
        let module = module.map_or("none: write a module".to_owned(), |module| format!("`{module}`"));
        text.push_str(&format!("| {} | {} | {module} | {file}:{line} |\n", cell(hosts), cell(role)));
    }
    text
}
