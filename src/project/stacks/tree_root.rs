//! Finds the root of a tree of stacks, and its store.

use super::envelope_keys::read_settings;
use super::layer_options::{self, find_current_folder};
use super::stack_tree::{self, StackTreeArgs};
use crate::project::CliContext;
use crate::project::settings::read_variable;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use suil_base::core::{Problem, Problems};
use suil_terraform::layer::TreeOptions;
use suil_terraform::store::{self, Store, StoreLookup};

/// Files that mark a root without `stackorder.yaml` and layers. The first one that exists here or in a parent folder is
/// used.
const MARKS: [&str; 2] = [".git", "data/common.yaml"];

/// The root of the tree: the given folder, or else the nearest one, beginning with the current folder, with a
/// `stackorder.yaml`; or with the folders of layers; or with `.git`; or with the data of a workspace; or else the
/// current folder. For the last three, the subfolder `infra` is used if the tree is there.
///
/// # Errors
/// There is no current folder, a variable `STACKS_*` is invalid, or nothing marks a tree and the current folder is the
/// home folder or `/`.
pub fn find_root(named: Option<&Path>, context: &CliContext) -> Result<PathBuf, Problems> {
    let layers = layer_options::read(false)?;
    if let Some(folder) = named.or(context.workspace.as_deref()) {
        return match folder.is_dir() {
            true if named.is_none() => Ok(prefer_infra_folder(find_current_folder()?.join(folder), &layers)),
            true => Ok(find_current_folder()?.join(folder)),
            false => Err(Problem::new(format!("the folder `{}` does not exist", folder.display())).into()),
        };
    }
    let here = find_current_folder()?;
    let with = |mark: &str| here.ancestors().find(|folder| folder.join(mark).exists()).map(Path::to_owned);
    let found = with("stackorder.yaml").or_else(|| layers.find_root(&here));
    match found.or_else(|| MARKS.iter().find_map(|mark| with(mark)).map(|folder| prefer_infra_folder(folder, &layers)))
    {
        Some(found) => Ok(found),
        None if is_home_or_system_root(&here) => {
            Err(Problem::new(format!("`{}` is not a tree of stacks", here.display()))
                .note("a tree has a `stackorder.yaml`, folders of layers, a `.git` or a `data/common.yaml` at its root")
                .help("change to the tree, or name it with `--repo-root DIR`")
                .into())
        }
        None => Ok(prefer_infra_folder(here, &layers)),
    }
}

/// True for `/` and the home folder, which are never a tree.
fn is_home_or_system_root(folder: &Path) -> bool {
    let home = read_variable("HOME").map(PathBuf::from).and_then(|home| home.canonicalize().ok());
    let folder = folder.canonicalize().unwrap_or_else(|_| folder.to_owned());
    folder.parent().is_none() || home.is_some_and(|home| home == folder)
}

/// True for a folder with a `stackorder.yaml` or with the folders of layers.
pub fn is_marked_root(folder: &Path, layers: &TreeOptions) -> bool {
    folder.join("stackorder.yaml").exists()
        || folder.join(&layers.stacks).is_dir() && folder.join(&layers.environments).is_dir()
}

/// The subfolder `infra` of a workspace if the tree is there. Then the workspace itself has no stacks.
fn prefer_infra_folder(folder: PathBuf, layers: &TreeOptions) -> PathBuf {
    let infra = folder.join("infra");
    match !is_marked_root(&folder, layers) && !folder.join(&layers.stacks).exists() && is_marked_root(&infra, layers) {
        true => infra,
        false => folder,
    }
}

/// Opens the store of the tree at `root`, or the one in SUIL_STORE.
pub fn open_store(root: &Path, context: &CliContext) -> Result<Arc<dyn Store>, Problems> {
    let settings = read_settings(context)?;
    Ok(store::open(settings.store.as_ref(), root)?)
}

/// A store, restricted to the rows of one repository.
pub struct StoreView {
    pub store: Arc<dyn Store>,
    /// `None` if the store belongs to this tree alone, whose name may have changed.
    pub repo: Option<String>,
}

impl StoreView {
    /// True for rows of this repository. Letter case does not matter.
    pub fn has_repo(&self, repo: &str) -> bool {
        self.repo.as_ref().is_none_or(|name| name.eq_ignore_ascii_case(repo))
    }
}

/// Opens the store for a command that only reads; `None` if there is no store yet. A store in SUIL_STORE may contain
/// rows of other repositories.
pub fn open_existing_store(place: &StackTreeArgs, context: &CliContext) -> Result<Option<StoreView>, Problems> {
    try_open_existing_store(place, context)?.map_err(Problems::from)
}

/// The same for a command that also works without the store. If this user cannot read the store, that is a separate
/// problem.
pub fn try_open_existing_store(
    place: &StackTreeArgs,
    context: &CliContext,
) -> Result<Result<Option<StoreView>, Problem>, Problems> {
    let root = find_root(place.repo_root.as_deref(), context)?;
    let settings = read_settings(context)?;
    let store = match store::open_existing(settings.store.as_ref(), &root)? {
        StoreLookup::None => return Ok(Ok(None)),
        StoreLookup::Open(store) => store,
        StoreLookup::Unreadable(problem) => return Ok(Err(problem)),
    };
    let named = || stack_tree::find_root_and_repo(place, context).ok().map(|(_, name)| name);
    let repo = match (&place.repo, &settings.store) {
        (Some(name), _) => Some(name.clone()),
        (None, Some(_)) => named(),
        (None, None) => None,
    };
    Ok(Ok(Some(StoreView { store, repo })))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_tree_of_a_workspace_is_its_folder_infra_unless_it_has_stacks_itself() {
        let room = tempfile::tempdir().expect("a folder");
        let (root, layers) = (room.path().to_owned(), TreeOptions::default());
        let found = || prefer_infra_folder(root.clone(), &layers);
        let make = |folder: &str| std::fs::create_dir_all(root.join(folder)).expect("made");
        make("infra/stacks");
        assert_eq!(found(), root);
        make("infra/environments");
        assert_eq!(found(), root.join("infra"));
        make("stacks");
        assert_eq!(found(), root);
    }
}
