//! `facts/<node>/configured` says that suil has set something up on the node's machine. It outlives the node's file.
//!
//! No run depends on a note, so a read-only workspace or a damaged note is no error.

use std::fs;
use std::path::{Path, PathBuf};
use suil_base::core::{PlainValue, file};

/// What the data said about the node when it was last planned.
pub struct MachineNote {
    /// `None` if the name of the node is its address.
    pub ssh_host: Option<String>,
    pub roles: PlainValue,
    /// The commit that was checked out.
    pub commit: Option<String>,
}

fn find_path(root: &Path, node: &str) -> PathBuf {
    root.join("facts").join(node).join("configured")
}

impl MachineNote {
    pub fn read(root: &Path, node: &str) -> Option<MachineNote> {
        let document = PlainValue::from_yaml(&file::read_text(&find_path(root, node)).ok()?).ok()?;
        let get_text = |key: &str| document.get(key).and_then(PlainValue::as_str).map(str::to_owned);
        Some(MachineNote {
            ssh_host: get_text("ssh_host"),
            roles: document.get("roles")?.clone(),
            commit: get_text("commit"),
        })
    }

    pub fn write(&self, root: &Path, node: &str) {
        let document = PlainValue::from_iter([
            ("ssh_host", PlainValue::from(self.ssh_host.clone())),
            ("roles", self.roles.clone()),
            ("commit", PlainValue::from(self.commit.clone())),
        ]);

        let (path, text) = (find_path(root, node), document.to_yaml());
        if !file::read_text(&path).is_ok_and(|stored| stored == text) {
            let _ = file::write_unsynced(&path, text.as_bytes(), 0o600);
        }
    }

    pub fn remove(root: &Path, node: &str) {
        let _ = fs::remove_file(find_path(root, node));
    }

    /// The notes of the nodes for which `is_wanted` is true, by name.
    pub fn list(root: &Path, is_wanted: impl Fn(&str) -> bool) -> Vec<(String, MachineNote)> {
        let folders = fs::read_dir(root.join("facts")).into_iter().flatten().flatten();
        let mut nodes: Vec<String> = folders.filter_map(|folder| folder.file_name().into_string().ok()).collect();
        nodes.retain(|node| is_wanted(node));
        nodes.sort();

        nodes.into_iter().filter_map(|node| MachineNote::read(root, &node).map(|note| (node, note))).collect()
    }
}
