//! Limits where the files of a tree may be after symlinks are followed: in the workspace or repository, or in a folder
//! that `linked_folders` of `data/common.yaml` lists.

use crate::core::{PlainValue, file};
use std::fmt;
use std::io::{self, Error};
use std::path::{Path, PathBuf};

/// The file with the setting, from a workspace.
const COMMON: &str = "data/common.yaml";

/// The setting that lists more folders.
pub const LINKED_FOLDERS: &str = "linked_folders";

/// The folder that a tree belongs to, and the settings that allow more.
#[derive(Clone, Debug)]
pub struct TreeBounds {
    root: PathBuf,
    /// The outermost folder, without links.
    top: PathBuf,
    /// The name of the outermost folder in messages.
    name: &'static str,
}

impl TreeBounds {
    /// The workspace at `root`.
    pub fn of_workspace(root: &Path) -> io::Result<TreeBounds> {
        Ok(TreeBounds { root: root.to_owned(), top: root.canonicalize()?, name: "workspace" })
    }

    /// The git repository around the tree at `root`; outside git, the tree itself.
    pub fn of_repository(root: &Path) -> io::Result<TreeBounds> {
        let real = root.canonicalize()?;
        let top = real.ancestors().find(|folder| folder.join(".git").exists()).map(Path::to_owned);
        Ok(TreeBounds { root: root.to_owned(), top: top.unwrap_or(real), name: "repository" })
    }

    /// Returns `path` without links.
    ///
    /// # Errors
    /// The path does not exist, or a symlink leads to a place that is not allowed: an [`OutsideLink`].
    pub fn resolve(&self, path: &Path) -> io::Result<PathBuf> {
        let real = path.canonicalize()?;
        match self.contains(&real) {
            true => Ok(real),
            // Pipes and devices are never files of a tree.
            false if !real.is_file() && !real.is_dir() => file::read(&real).map(|_| real),
            false => Err(Error::other(self.find_link(path, real))),
        }
    }

    /// Reads a text file of the tree.
    pub fn read_text(&self, path: &Path) -> io::Result<String> {
        file::read_text(&self.resolve(path)?)
    }

    /// The settings are read here and not before: hardly any workspace has a link that leads out.
    fn contains(&self, real: &Path) -> bool {
        real.starts_with(&self.top) || self.linked_folders().iter().any(|folder| real.starts_with(folder))
    }

    fn linked_folders(&self) -> Vec<PathBuf> {
        let real = self.root.canonicalize().unwrap_or_else(|_| self.root.clone());
        let workspaces = real.ancestors().take_while(|folder| folder.starts_with(&self.top));
        let Some(workspace) = workspaces.into_iter().find(|folder| folder.join(COMMON).is_file()) else {
            return Vec::new();
        };
        // A settings file that is itself a symlink to a place outside allows nothing.
        let path = workspace.join(COMMON).canonicalize().ok().filter(|path| path.starts_with(&self.top));
        let text = path.and_then(|path| file::read_text(&path).ok()).unwrap_or_default();
        let settings = PlainValue::from_yaml(&text).unwrap_or_default();
        let listed = settings.get_list(LINKED_FOLDERS);
        let folders = listed.iter().filter_map(|folder| workspace.join(folder.as_str()?).canonicalize().ok());
        folders.filter(|folder| !is_system_folder(folder)).collect()
    }

    /// The outermost symlink in `path` that leads out of the tree.
    fn find_link(&self, path: &Path, target: PathBuf) -> OutsideLink {
        let mut steps: Vec<&Path> = path.ancestors().filter(|step| step.starts_with(&self.root)).collect();
        steps.reverse();
        let outside =
            |step: &&&Path| step.is_symlink() && step.canonicalize().is_ok_and(|real| !real.starts_with(&self.top));
        let link = steps.iter().find(outside).copied().unwrap_or(path);
        let target = link.canonicalize().unwrap_or(target);
        OutsideLink { link: link.strip_prefix(&self.root).unwrap_or(link).to_owned(), target, tree: self.name }
    }
}

/// `/`, or a folder with files about this machine or its processes. None of them can be listed.
fn is_system_folder(folder: &Path) -> bool {
    folder.parent().is_none() || ["/proc", "/sys", "/dev"].iter().any(|system| folder.starts_with(system))
}

/// A link that leads out of a tree, as the cause of an I/O error.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct OutsideLink {
    /// The path of the link, from the root of the tree.
    pub link: PathBuf,
    pub target: PathBuf,
    tree: &'static str,
}

impl OutsideLink {
    /// The link that `error` is about.
    pub fn from_error(error: &Error) -> Option<&OutsideLink> {
        error.get_ref()?.downcast_ref()
    }

    /// The remedy.
    pub fn help(&self) -> String {
        let folder = if self.target.is_dir() { Some(&*self.target) } else { self.target.parent() };
        match folder.filter(|folder| !is_system_folder(folder)) {
            Some(folder) => format!(
                "copy it into the {}, or list the folder in {COMMON}: `{LINKED_FOLDERS}: [{}]`",
                self.tree,
                folder.display()
            ),
            None => "remove the link".to_owned(),
        }
    }
}

impl fmt::Display for OutsideLink {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let OutsideLink { link, target, tree } = self;
        write!(f, "the link `{}` points outside the {tree}, to `{}`", link.display(), target.display())
    }
}

impl std::error::Error for OutsideLink {}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use std::os::unix::fs::symlink;

    #[test]
    fn a_link_may_lead_to_the_tree_and_to_listed_folders() {
        let room = tempfile::tempdir().expect("a folder");
        let at = |path: &str| room.path().join(path);
        for folder in ["repo/.git", "repo/work/data", "repo/shared", "listed", "other"] {
            fs::create_dir_all(at(folder)).expect("a folder");
            fs::write(at(folder).join("file"), "").expect("a file");
        }
        symlink(at("repo/work/data"), at("repo/work/inside")).expect("a link");
        symlink("../shared", at("repo/work/shared")).expect("a link");
        symlink("../../listed", at("repo/work/listed")).expect("a link");
        symlink("../../other", at("repo/work/other")).expect("a link");
        let allowed = |bounds: &TreeBounds| {
            let names = ["data", "inside", "shared", "listed", "other"];
            let mut found =
                names.into_iter().filter(|name| bounds.resolve(&at("repo/work").join(name).join("file")).is_ok());
            found.by_ref().collect::<Vec<_>>().join(" ")
        };
        let workspace = TreeBounds::of_workspace(&at("repo/work")).expect("a workspace");
        let repository = TreeBounds::of_repository(&at("repo/work")).expect("a repository");
        assert_eq!(allowed(&workspace), "data inside");
        assert_eq!(allowed(&repository), "data inside shared");
        let settings = "deployment: !replace {sudo: no}\nlinked_folders: [../../listed, /, /proc]\n";
        fs::write(at("repo/work/data/common.yaml"), settings).expect("a file");
        assert_eq!(allowed(&workspace), "data inside listed");
        assert_eq!(allowed(&repository), "data inside shared listed");

        let error = workspace.resolve(&at("repo/work/other/file")).expect_err("outside");
        let link = OutsideLink::from_error(&error).expect("a link");
        assert_eq!(link.link, Path::new("other"));
        assert!(link.help().contains("linked_folders: ["), "{}", link.help());
        let missing = workspace.resolve(&at("repo/work/none")).expect_err("missing");
        assert_eq!(missing.kind(), io::ErrorKind::NotFound);
    }
}
