//! Finds the inventory in a folder of Ansible files.

use super::inventory_reader::list_folder;
use std::path::{Path, PathBuf};
use suil_base::core::{Problem, file};

/// An inventory, and the folder of the playbooks that belong to it.
pub struct FoundInventory {
    /// Files and folders that Ansible reads together.
    pub paths: Vec<PathBuf>,
    pub playbooks: PathBuf,
}

/// Finds the only inventory at or below `source`: what `ansible.cfg` names, or else a file with a usual name.
///
/// # Errors
/// There is none, or there are several.
pub fn find_inventory(source: &Path) -> Result<FoundInventory, Problem> {
    if source.is_file() {
        return Ok(FoundInventory { playbooks: find_playbook_folder(source), paths: vec![source.to_owned()] });
    }
    if !source.is_dir() {
        return Err(Problem::new(format!("`{}` does not exist", source.display()))
            .help("name the folder with Ansible's playbooks, or an inventory file"));
    }
    let named = read_configured_inventory(source);
    if !named.is_empty() {
        return Ok(FoundInventory { paths: named, playbooks: source.to_owned() });
    }
    let mut level = vec![source.to_owned()];
    for _ in 0..4 {
        let mut found = Vec::new();
        for folder in &level {
            found.extend(list_folder(folder)?.into_iter().filter(|path| is_inventory_file(path)));
        }
        match found.as_slice() {
            [] => {}
            [one] => {
                let playbooks = if level.len() == 1 { source.to_owned() } else { find_playbook_folder(one) };
                return Ok(FoundInventory { playbooks, paths: found });
            }
            several => {
                let names: Vec<String> = several.iter().take(12).map(|path| format!("`{}`", path.display())).collect();
                return Err(Problem::new(format!("`{}` has several inventories", source.display()))
                    .note(names.join(", "))
                    .help(format!(
                        "name one: `suil init --from-ansible {} NEW-FOLDER`",
                        names.first().map(String::as_str).unwrap_or_default().trim_matches('`')
                    )));
            }
        }
        let below = level.iter().flat_map(|folder| list_folder(folder).unwrap_or_default());
        level = below.filter(|path| path.is_dir() && !is_skipped(path)).collect();
    }
    Err(Problem::new(format!("`{}` has no inventory", source.display()))
        .help("name the file with the hosts: `suil init --from-ansible FILE NEW-FOLDER`"))
}

/// Folders that never contain the inventory of the user's own hosts.
fn is_skipped(path: &Path) -> bool {
    let name = path.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
    let skipped = ["roles", "group_vars", "host_vars", "tests", "molecule", "collections", "node_modules", "templates"];
    skipped.contains(&name.as_str())
}

/// `hosts`, `inventory`, `hosts.ini`, `inventory-sample.yml`, …
fn is_inventory_file(path: &Path) -> bool {
    let name = path.file_name().map(|name| name.to_string_lossy().to_lowercase()).unwrap_or_default();
    let (stem, ending) = name.split_once('.').unwrap_or((&name, ""));
    let is_named = stem.starts_with("hosts") || stem.starts_with("inventory") || stem.ends_with("hosts");
    path.is_file() && is_named && matches!(ending, "" | "ini" | "yml" | "yaml" | "cfg")
}

/// The value of `inventory` in `ansible.cfg`, if it exists.
fn read_configured_inventory(folder: &Path) -> Vec<PathBuf> {
    let text = file::read_text(&folder.join("ansible.cfg")).unwrap_or_default();
    let mut in_defaults = false;
    for line in text.lines().map(str::trim) {
        if line.starts_with('[') {
            in_defaults = line.starts_with("[defaults]");
        } else if in_defaults && let Some((name, value)) = line.split_once('=') {
            if !matches!(name.trim(), "inventory" | "hostfile") {
                continue;
            }
            let value = value.split([';', '#']).next().unwrap_or_default();
            let paths = value.split(',').map(|path| folder.join(path.trim().trim_start_matches("./")));
            return paths.filter(|path| path.exists() && path != folder).collect();
        }
    }
    Vec::new()
}

/// The nearest folder above an inventory that looks like that of the playbooks.
fn find_playbook_folder(inventory: &Path) -> PathBuf {
    let own = inventory.parent().filter(|path| !path.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let is_root =
        |path: &&Path| ["ansible.cfg", "roles", "site.yml", "playbooks"].iter().any(|n| path.join(n).exists());
    own.ancestors().take(4).filter(|path| !path.as_os_str().is_empty()).find(is_root).unwrap_or(own).to_owned()
}
