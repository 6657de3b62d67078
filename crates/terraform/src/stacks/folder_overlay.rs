//! A temporary copy of the repository in which some folders can be changed. Everything else consists of symlinks, so that all
//! paths in the code are valid.

use super::TerraformSession;
use super::init::list_code_files;
use serde_json::Value;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use suil_base::core::{Problem, file};

/// The copy. It is removed when this value is dropped; the files behind the symlinks are not.
#[derive(Debug)]
pub struct FolderOverlay {
    /// The folder that is copied.
    root: PathBuf,
    top: PathBuf,
    /// The folder that can be changed.
    pub folder: PathBuf,
}

impl FolderOverlay {
    /// Creates a copy of `root` in `top`. In it, `folder` is a real folder with symlinks to its files.
    ///
    /// # Errors
    /// `folder` is not below `root`, or a symlink cannot be created.
    pub fn new(root: &Path, folder: &Path, top: &Path) -> Result<FolderOverlay, Problem> {
        let _ = fs::remove_dir_all(top);
        file::ensure_private_folder(top)?;
        let mut overlay = FolderOverlay { root: root.to_owned(), top: top.to_owned(), folder: PathBuf::new() };
        link_entries(root, top)?;
        overlay.folder = overlay.open_folder(folder)?;
        Ok(overlay)
    }

    /// Makes another folder changeable, and returns its path in the copy.
    ///
    /// # Errors
    /// It is not below the folder that is copied, or a symlink cannot be created.
    pub fn open_folder(&self, folder: &Path) -> Result<PathBuf, Problem> {
        let root = &self.root;
        let refuse = || Problem::new(format!("`{}` is not a folder below `{}`", folder.display(), root.display()));
        let below = folder.strip_prefix(root).map_err(|_| refuse())?;
        let (mut from, mut to) = (root.to_owned(), self.top.clone());
        for name in below.components() {
            from.push(name);
            to.push(name);
            if !from.is_dir() {
                return Err(refuse());
            }
            if to.is_symlink() || !to.exists() {
                let _ = fs::remove_file(&to);
                fs::create_dir(&to).map_err(|e| Problem::io("make folder", &to, &e))?;
                link_entries(&from, &to)?;
            }
        }
        Ok(to)
    }

    /// Replaces paths in the copy, as `abspath()` returns them, by the paths that a plan in the real folder has.
    pub fn restore_paths(&self, value: &mut Value) {
        match value {
            Value::String(text) => *text = text.replace(&*self.top.to_string_lossy(), &self.root.to_string_lossy()),
            Value::Array(items) => items.iter_mut().for_each(|item| self.restore_paths(item)),
            Value::Object(members) => members.values_mut().for_each(|member| self.restore_paths(member)),
            _ => {}
        }
    }

    /// Writes a file to a changeable folder, replacing a symlink with its name.
    pub fn put(folder: &Path, name: &str, text: &str) -> Result<(), Problem> {
        let path = folder.join(name);
        let _ = fs::remove_file(&path);
        fs::write(&path, text).map_err(|e| Problem::io("write", &path, &e))
    }
}

impl Drop for FolderOverlay {
    fn drop(&mut self) {
        // Symlinks are removed, not followed. If this fails, the files are removed with the logs of the run.
        let _ = fs::remove_dir_all(&self.top);
    }
}

impl TerraformSession<'_> {
    /// Makes a copy of the repository in which the folder of the stack can be changed.
    pub(super) fn copy_folder(&self) -> Result<FolderOverlay, Problem> {
        let name = format!("{}-{}", self.stack.slug(), std::process::id());
        let top = self.environment.work_folder().join("mirror").join(name);
        FolderOverlay::new(&self.find_outermost_folder()?, &self.stack.folder, &top)
    }

    /// The folder above all that the code can reach: the top of the repository, or one that a path with `..` leads to.
    fn find_outermost_folder(&self) -> Result<PathBuf, Problem> {
        let root = self.environment.root.as_path();
        let mut top = root.ancestors().find(|folder| folder.join(".git").exists()).unwrap_or(root);
        for folder in self.stack.parts.iter().filter(|part| part.is_dir()) {
            let mut steps = 0;
            for path in list_code_files(folder)? {
                let text = file::read_text(&path).map_err(|e| Problem::io("read", &path, &e))?;
                while text.contains(&format!("{}..", "../".repeat(steps))) && steps < folder.components().count() {
                    steps += 1;
                }
            }
            let reached = folder.ancestors().take(steps + 1).last().unwrap_or(folder);
            top = top.ancestors().find(|above| reached.starts_with(above)).unwrap_or(top);
        }
        Ok(top.to_owned())
    }
}

/// Creates symlinks in `to` for all entries of `from`, except `.suil`.
fn link_entries(from: &Path, to: &Path) -> Result<(), Problem> {
    let failed = |e: std::io::Error| Problem::io("list", from, &e);
    for entry in fs::read_dir(from).map_err(failed)? {
        let entry = entry.map_err(failed)?;
        let name = entry.file_name();
        if name == ".suil" {
            continue;
        }
        let link = to.join(&name);
        symlink(entry.path(), &link).map_err(|e| Problem::io("link", &link, &e))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_path_leads_where_it_leads_in_the_tree_and_the_tree_stays_as_it_is() {
        let room = tempfile::tempdir().expect("a folder");
        let root = room.path();
        for (path, text) in [("s/a/main.tf", "a"), ("s/b/main.tf", "b"), ("m/main.tf", "m"), (".suil/x", "x")] {
            let path = root.join(path);
            fs::create_dir_all(path.parent().expect("a parent")).expect("a folder");
            fs::write(path, text).expect("a file");
        }
        let top = root.join(".suil/mirror");
        let mirror = FolderOverlay::new(root, &root.join("s/a"), &top).expect("a mirror");
        let read = |path: &str| fs::read_to_string(mirror.folder.join(path)).unwrap_or_default();
        assert_eq!([read("main.tf"), read("../b/main.tf"), read("../../m/main.tf")], ["a", "b", "m"]);
        assert!(!top.join(".suil").exists());
        FolderOverlay::put(&mirror.folder, "main.tf", "other").expect("written");
        assert_eq!(read("main.tf"), "other");
        let module = mirror.open_folder(&root.join("m")).expect("a folder");
        FolderOverlay::put(&module, "main.tf", "new").expect("written");
        assert_eq!([read("../../m/main.tf"), read("../b/main.tf")], ["new", "b"]);
        assert_eq!(fs::read_to_string(root.join("m/main.tf")).expect("a file"), "m");
        drop(mirror);
        assert!(!top.exists());
        assert_eq!(fs::read_to_string(root.join("s/a/main.tf")).expect("a file"), "a");
    }
}
