//! The inventory: the names of all nodes and roles, from the names of their files.

use super::data_files::is_digest_key_file;
use super::layer_pattern::LayerPattern;
use super::output_nodes::OUTPUT_NODES_FILE;
use super::synced_nodes::SYNCED_NODES_FILE;
use std::collections::BTreeSet;
use suil_base::core::{Problem, Result, file_tree::FileTree};

/// The names, in the order of their code points.
#[derive(Clone, Debug, Default)]
pub struct Inventory {
    pub names: BTreeSet<String>,
}

impl Inventory {
    /// Lists the names of all nodes or roles with a file that matches `pattern`. Names with a leading dot come from
    /// editors and are skipped.
    pub fn list(tree: &dyn FileTree, pattern: &LayerPattern) -> Result<Inventory, Problem> {
        let (folder, prefix, after) = pattern.split();
        let (suffix, below) = match after.split_once('/') {
            Some((suffix, below)) => (suffix, Some(below)),
            None => (after.as_str(), None),
        };
        let path = match folder.as_str() {
            "" => "data".to_owned(),
            folder => format!("data/{folder}"),
        };
        let entries = match tree.entries(&path) {
            Ok(entries) => entries,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(Inventory::default()),
            Err(error) => return Err(Problem::io("read the folder", &tree.display_path(&path), &error)),
        };
        let mut inventory = Inventory::default();
        for (file, is_folder) in entries {
            let Some(rest) = file.strip_prefix(prefix.as_str()).filter(|rest| !rest.starts_with('.')) else { continue };
            let is_written_by_suil =
                is_digest_key_file(&file) || [SYNCED_NODES_FILE, OUTPUT_NODES_FILE].contains(&&*file);
            if file.starts_with('.') || folder.is_empty() && is_written_by_suil {
                continue;
            }
            if let Some(name) = rest.strip_suffix(suffix).filter(|name| !name.is_empty())
                && is_folder == below.is_some()
                && below.is_none_or(|_| has_pattern_file(tree, pattern, name))
            {
                inventory.names.insert(name.to_owned());
            }
        }
        Ok(inventory)
    }
}

fn has_pattern_file(tree: &dyn FileTree, pattern: &LayerPattern, name: &str) -> bool {
    use super::layer_pattern::PatternValues;
    let known = PatternValues { node: Some(name), role: Some(name), ..PatternValues::default() };
    pattern.path(known).is_some_and(|path| tree.is_file(&format!("data/{path}")))
}

/// Refuses a name that would lead to a path outside its folder, or to a hidden file.
///
/// # Errors
/// The name contains a slash or begins with a dot.
pub fn check_name(kind: &str, name: &str) -> Result<(), Problem> {
    match name {
        "" => Err(Problem::new(format!("a {kind} has an empty name"))),
        name if name.contains('/') => Err(Problem::new(format!("{kind} `{name}` has a slash in its name"))
            .help(format!("give the name alone, as `suil {kind}s` lists it"))),
        name if name.starts_with('.') => Err(Problem::new(format!("{kind} `{name}` has a leading dot in its name"))
            .help(format!("give the name alone, as `suil {kind}s` lists it"))),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::catalogue::hierarchy::Hierarchy;
    use std::fs;
    use std::path::Path;
    use suil_base::core::file_tree::DiskTree;
    use suil_base::data::load_data_file;

    #[test]
    fn names_are_found_wherever_the_pattern_puts_them() {
        let root = tempfile::tempdir().expect("folder");
        let files = [
            "roles/web.yaml",
            "roles/.old.yaml",
            "roles/db.yml",
            "roles/deep/x.yaml",
            "hosts/h-a/main.yaml",
            "hosts/h-b/other.yaml",
            "hosts/c/main.yaml",
            "hosts/h-d",
        ];
        for file in files {
            let path = root.path().join("data").join(file);
            fs::create_dir_all(path.parent().expect("folder")).expect("folder");
            fs::write(path, "").expect("file");
        }
        let common = load_data_file(
            Path::new("data/common.yaml"),
            b"hierarchy: ['roles/{role}.yaml', 'hosts/h-{node}/main.yaml']\n",
        );
        let value =
            common.expect("file").and_then(|file| file.get("hierarchy")?.value.plain().cloned()).expect("value");
        let hierarchy = Hierarchy::read(&value).expect("hierarchy");
        let list = |pattern: &LayerPattern| Inventory::list(&DiskTree::new(root.path()), pattern).expect("list");
        let (roles, nodes) = (list(hierarchy.role()), list(hierarchy.node()));
        assert_eq!(roles.names.iter().collect::<Vec<_>>(), ["web"]);
        assert_eq!(nodes.names.iter().collect::<Vec<_>>(), ["a"]);
    }
}
