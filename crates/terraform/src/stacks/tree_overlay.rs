//! A temporary copy of the tree in which some parts come from an earlier revision. Everything else consists of
//! symlinks, so that all paths in the code are valid.

use crate::layer;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::Write;
use std::os::unix::fs::{OpenOptionsExt, symlink};
use std::path::{Path, PathBuf};
use suil_base::core::{Problem, Result, file::create_private_folder, file_tree::FileTree};
use suil_base::git::GitRevision;

/// Folders that are never in a copy.
const LEFT_OUT: [&str; 3] = [".git", ".suil", ".terraform"];

/// The input for a copy.
pub struct TreeOverlay<'a> {
    pub old: &'a GitRevision,
    /// The tree.
    pub root: &'a Path,
    /// The folder for the copy, which is empty.
    pub top: &'a Path,
    /// Folders and files to take from the revision, relative to the root.
    pub wanted: &'a BTreeSet<String>,
    /// Output folders of layers, with their real paths. They contain only symlinks to the files that still exist there.
    pub outputs: &'a BTreeMap<String, PathBuf>,
}

impl TreeOverlay<'_> {
    /// Creates the copy.
    pub fn build(&self) -> Result<(), Problem> {
        self.folder("", false)?;
        for (output, real) in self.outputs {
            let there = self.top.join(output);
            create_private_folder(&there)?;
            link_output_files(real, &there)?;
        }
        Ok(())
    }

    /// Fills one folder. With `all`, everything is taken from the revision, because a parent folder is.
    fn folder(&self, path: &str, all: bool) -> Result<(), Problem> {
        let mut names: BTreeMap<String, Option<bool>> = BTreeMap::new();
        if let Ok(entries) = fs::read_dir(self.root.join(path)) {
            names.extend(entries.flatten().filter_map(|entry| Some((entry.file_name().into_string().ok()?, None))));
        }
        for (name, is_folder) in self.old.entries(path).unwrap_or_default() {
            names.insert(name, Some(is_folder));
        }
        for (name, old) in names {
            let child = if path.is_empty() { name.clone() } else { format!("{path}/{name}") };
            if !LEFT_OUT.contains(&name.as_str()) && !self.outputs.contains_key(&child) {
                self.entry(&child, old, all)?;
            }
        }
        Ok(())
    }

    fn entry(&self, path: &str, old: Option<bool>, all: bool) -> Result<(), Problem> {
        let (here, there) = (self.root.join(path), self.top.join(path));
        let is_here = here.symlink_metadata().is_ok();
        let wanted = all || self.wanted.contains(path);
        let below = format!("{path}/");
        let holds = |next: Option<&String>| next.is_some_and(|next| next.starts_with(&below));
        let output = self.outputs.range(below.clone()..).next().map(|(output, _)| output);
        let above = holds(self.wanted.range(below.clone()..).next()) || holds(output);
        // A state in a commit is an old one, so only the one on the disk is used.
        let is_state = layer::is_state_file(path);
        match old {
            Some(true) if wanted || above || !is_here => {
                create_private_folder(&there)?;
                self.folder(path, wanted || !is_here && !above)
            }
            Some(false) if (wanted || !is_here) && !is_state => self.write(path, &there),
            None if above && here.is_dir() => {
                create_private_folder(&there)?;
                self.folder(path, false)
            }
            _ if is_here => create_link(&here, &there),
            _ => Ok(()),
        }
    }

    fn write(&self, path: &str, to: &Path) -> Result<(), Problem> {
        let failed = |e: std::io::Error| Problem::io("restore", to, &e);
        let bytes = self.old.read(path).map_err(failed)?;
        let mode = if self.old.is_executable(path) { 0o700 } else { 0o600 };
        let file = fs::OpenOptions::new().write(true).create_new(true).mode(mode).open(to);
        file.and_then(|mut file| file.write_all(&bytes)).map_err(failed)
    }
}

fn create_link(from: &Path, to: &Path) -> Result<(), Problem> {
    symlink(from, to).map_err(|e| Problem::io("link", to, &e))
}

/// Creates symlinks for the files in an output folder, except Terraform code. The provider lock file is copied.
fn link_output_files(from: &Path, to: &Path) -> Result<(), Problem> {
    const CHOICE: &str = ".terraform.lock.hcl";
    for entry in fs::read_dir(from).into_iter().flatten().flatten() {
        let (name, path) = (entry.file_name(), entry.path());
        match name.to_str() {
            Some(CHOICE) => {
                fs::copy(&path, to.join(CHOICE)).map_err(|e| Problem::io("copy", &path, &e))?;
            }
            Some(text) if layer::is_terraform_input(text) => {}
            _ => create_link(&path, &to.join(&name))?,
        }
    }
    Ok(())
}

/// Removes a copy. States that Terraform wrote in it (backups, and those that it could not store in the backend) are
/// moved to the real tree first. If that fails, the copy is kept.
pub fn remove_overlay(root: &Path, top: &Path) {
    if move_states_back(root, top, Path::new("")).is_ok() {
        // Symlinks are removed, not followed.
        let _ = fs::remove_dir_all(top);
    }
}

fn move_states_back(root: &Path, top: &Path, path: &Path) -> std::io::Result<()> {
    for entry in fs::read_dir(top.join(path))? {
        let entry = entry?;
        let (name, kind) = (entry.file_name(), entry.file_type()?);
        let path = path.join(&name);
        let text = name.to_string_lossy();
        if text.starts_with(".terraform") {
            continue;
        }
        if kind.is_dir() {
            move_states_back(root, top, &path)?;
        } else if kind.is_file() && layer::is_state_file(&text) {
            let to = root.join(&path);
            fs::create_dir_all(to.parent().unwrap_or(root))?;
            if fs::rename(entry.path(), &to).is_err() {
                fs::copy(entry.path(), &to)?;
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn states_that_terraform_wrote_into_a_picture_come_to_their_places_before_it_is_removed() {
        let room = tempfile::tempdir().expect("a folder");
        let (root, top) = (room.path().join("tree"), room.path().join("picture"));
        for (folder, names) in [
            (&root, ["s/a/terraform.tfstate", "s/a/terraform.tfstate.backup", "shared/x.tfstate"].as_slice()),
            (&top, &["s/a/terraform.tfstate.backup", "s/b/errored.tfstate", "s/a/.terraform/terraform.tfstate"]),
            (&top, &["s/a/main.tf", "s/a/.terraform.tfstate.lock.info"]),
        ] {
            for name in names {
                let path = folder.join(name);
                create_private_folder(path.parent().expect("a parent")).expect("a folder");
                fs::write(path, folder.file_name().expect("a name").as_encoded_bytes()).expect("a file");
            }
        }
        create_link(&root.join("s/a/terraform.tfstate"), &top.join("s/a/terraform.tfstate")).expect("a link");
        create_link(&root.join("shared"), &top.join("shared")).expect("a link");
        remove_overlay(&root, &top);
        assert!(!top.exists());
        let read = |path: &str| fs::read_to_string(root.join(path)).unwrap_or_default();
        let all = ["s/a/terraform.tfstate", "s/a/terraform.tfstate.backup", "s/b/errored.tfstate", "shared/x.tfstate"];
        assert_eq!(all.map(read), ["tree", "picture", "picture", "tree"]);
        assert!(!root.join("s/a/.terraform").exists() && !root.join("s/a/main.tf").exists());
    }

    #[test]
    fn a_picture_whose_states_cannot_be_brought_back_stays() {
        let room = tempfile::tempdir().expect("a folder");
        let (root, top) = (room.path().join("tree"), room.path().join("picture"));
        create_private_folder(&top.join("s")).expect("a folder");
        create_private_folder(&root).expect("a folder");
        fs::write(top.join("s/errored.tfstate"), "state").expect("a file");
        fs::write(root.join("s"), "in the way").expect("a file");
        remove_overlay(&root, &top);
        assert_eq!(fs::read_to_string(top.join("s/errored.tfstate")).expect("a file"), "state");
    }
}
