//! A tree during a scan, with the data that all steps share.

use super::config::{self, ConfigPurpose, RootConfig, StackConfig};
use super::repository_paths::{RepositoryPaths, is_outside_tree};
use super::scan_cache::ScanCache;
use super::stack_search::StackDiscovery;
use super::state_location::StateLocation;
use super::symlinks::TreeSymlink;
use super::terraform_folder::TerraformFolder;
use super::tree_listing::{ListedFolder, TreeListing, TreeReader};
use super::{GraphWarning, TreePlace, WarningCode, terraform_folder};
use crate::layer::TreeOptions;
use std::collections::BTreeMap;
use suil_base::core::{FileId, Place, Problem, Problems, Result};

/// The tree and its root configuration.
pub struct ScannedTree<'a> {
    pub files: TreeReader<'a>,
    pub listing: &'a TreeListing,
    pub cache: &'a ScanCache,
    pub root: RootConfig,
    /// `owner/name` of the repository.
    pub repo: &'a str,
    /// The names of the folders of layers.
    pub options: &'a TreeOptions,
    pub links: Vec<TreeSymlink>,
    /// Removed stacks, for which the users and readers of their states are searched for.
    pub removed: Vec<(String, StateLocation)>,
    pub repository: RepositoryPaths,
}

impl<'a> ScannedTree<'a> {
    /// Reads the root configuration.
    pub fn open(
        files: TreeReader<'a>,
        listing: &'a TreeListing,
        cache: &'a ScanCache,
        repo: &'a str,
        options: &'a TreeOptions,
        links: Vec<TreeSymlink>,
        purpose: ConfigPurpose,
    ) -> Result<ScannedTree<'a>> {
        let repository = match files {
            TreeReader::Disk(root) => RepositoryPaths::find(root),
            TreeReader::Tree(_) => RepositoryPaths::default(),
        };
        let (root, removed) = (RootConfig::default(), Vec::new());
        let mut tree = ScannedTree { files, listing, cache, root, repo, options, links, repository, removed };
        reject_folder(&tree, config::ROOT_FILE)?;
        if listing.file(config::ROOT_FILE).is_some() {
            let bytes = tree.read_config_file(config::ROOT_FILE)?;
            tree.root = RootConfig::read(&files.display_path(config::ROOT_FILE), &bytes, purpose)?;
        }
        Ok(tree)
    }

    /// The content of a file of the configuration.
    ///
    /// # Errors
    /// The file cannot be read, or leads out of the tree.
    pub fn read_config_file(&self, path: &str) -> Result<Vec<u8>, Problem> {
        let shown = self.files.display_path(path);
        if self.listing.file(path).is_some_and(|entry| entry.link) && self.files.resolve_link(path).is_none() {
            let what = format!("`{}` is a link to a path outside the tree", shown.display());
            return Err(Problem::new(what).help("replace it with a file"));
        }
        self.cache.read(&self.files, self.listing, path).map_err(|e| Problem::io("read", &shown, &e))
    }

    /// The configuration in a folder; empty if it has none.
    pub fn read_stack_config(&self, folder: &str) -> Result<StackConfig> {
        let path = join_path(folder, config::STACK_FILE);
        if self.listing.file(&path).is_none() {
            reject_folder(self, &path)?;
            return Ok(StackConfig::default());
        }
        StackConfig::read(&self.files.display_path(&path), &self.read_config_file(&path)?)
    }

    /// The code of a folder. `tool` is the setting in its own configuration.
    pub fn read_code(&self, folder: &str, tool: Option<&str>) -> TerraformFolder {
        let tool = tool.or(self.root.tool.as_deref());
        let outside =
            self.list_outside(folder).map(|listed| TreeListing { folders: [(folder.to_owned(), listed)].into() });
        let listing = outside.as_ref().unwrap_or(self.listing);
        TerraformFolder::read(&self.files, listing, self.cache, folder, tool != Some("terraform"))
    }

    /// True if the folder contains code.
    pub fn holds_code(&self, folder: &str) -> bool {
        self.listing.folder(folder).is_some_and(terraform_folder::holds_code)
    }

    /// True if the folder is in the tree, or in the repository around it.
    pub fn is_folder(&self, folder: &str) -> bool {
        self.listing.is_folder(folder) || self.list_outside(folder).is_some()
    }

    /// Resolves the symlinks in the path of a folder outside the tree. Other paths are not changed.
    pub fn resolve_outside(&self, folder: String) -> String {
        let real = is_outside_tree(&folder).then(|| self.files.resolve_link(&folder)).flatten();
        real.and_then(|real| real.to_str().map(str::to_owned)).unwrap_or(folder)
    }

    /// The files of a folder outside the tree.
    fn list_outside(&self, folder: &str) -> Option<ListedFolder> {
        if !is_outside_tree(folder) {
            return None;
        }
        let stamp = self.files.mark(folder);
        let listed = self.files.list_folder(folder);
        self.cache.record_folder(stamp, folder, listed.as_ref());
        listed
    }

    /// The place in a file of the tree. Its text is read again for messages.
    pub fn place(&self, at: &TreePlace) -> Place {
        let path = at.file.rsplit_once(':').map_or(at.file.as_str(), |(_, path)| path);
        let text = self.files.read(path).map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).unwrap_or_default();
        Place { file: FileId::new(&at.file, text), line: at.line, column: at.column, width: 0 }
    }
}

/// Refuses a folder with the name of a configuration file, which would otherwise be ignored.
fn reject_folder(tree: &ScannedTree, path: &str) -> Result<(), Problem> {
    if !tree.listing.is_folder(path) {
        return Ok(());
    }
    let problem = Problem::new(format!("`{}` is a folder", tree.files.display_path(path).display()));
    Err(problem.expected("expected a file").help("move the folder"))
}

/// `name` in `folder`.
pub fn join_path(folder: &str, name: &str) -> String {
    if folder.is_empty() { name.to_owned() } else { format!("{folder}/{name}") }
}

/// Collects what the steps of a scan find.
#[derive(Debug, Default)]
pub struct ScanFindings {
    pub warnings: Vec<GraphWarning>,
    pub problems: Problems,
    pub discovery: StackDiscovery,
    /// The reported problems: all instances have the same text at the same place.
    told: BTreeMap<(String, Option<TreePlace>), ()>,
}

impl ScanFindings {
    pub fn warn(
        &mut self,
        code: WarningCode,
        subject: impl Into<String>,
        message: impl Into<String>,
        at: Option<TreePlace>,
    ) {
        self.warnings.push(GraphWarning::new(code, subject, message, at));
    }

    /// Adds a problem at a place of the configuration, once.
    pub fn fail(&mut self, tree: &ScannedTree, what: String, at: Option<&TreePlace>, expected: &str) {
        if self.told.insert((what.clone(), at.cloned()), ()).is_some() {
            return;
        }
        let mut problem = Problem::new(what);
        if let Some(at) = at {
            problem = problem.at(tree.place(at));
        }
        self.problems.push(if expected.is_empty() { problem } else { problem.expected(expected) });
    }
}
