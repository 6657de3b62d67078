//! The effects of the earlier operations of a plan.

use crate::resource::shared::path::is_below;
use crate::resource::shared::{Facts, Resource, ResourceId};
use std::collections::BTreeSet;
use std::sync::Arc;

/// An effect of an operation that later comparisons use, so that a dry run works on a new node.
///
/// A sorted set has all effects of one variant together, from the one with an empty text on. The `range` calls below use that.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Effect {
    /// A file or folder will exist.
    Path(String),
    /// A folder gets files whose names are not known yet.
    Filled(String),
    /// A folder loses its content, and gets files whose names are not known yet.
    Replaced(String),
    /// A file gets a content that is not known yet.
    Unread(String),
    /// The home of a new user, with the files of /etc/skel.
    Home(String),
    /// A filesystem is mounted on the folder, which then has the owner and the mode of that filesystem.
    Mounted(String),
    User(String),
    Group(String),
    /// A package will be installed or upgraded; it may provide files, units, users and commands with any name.
    Package(String),
    /// The package was not installed before.
    NewPackage(String),
    /// A unit file will exist.
    Unit(String),
    Repository(String),
}

/// The effects of the earlier operations of a plan.
#[derive(Clone, Debug, Default)]
pub struct PlannedEffects {
    /// What the changes so far will bring to the node.
    pub brought: BTreeSet<Effect>,
    /// The ids of resources that change in this plan.
    pub changed: BTreeSet<ResourceId>,
    /// The changed resources in order, so that a later module is compared with their result: two modules may own a line each in
    /// one file.
    pub settled: Vec<Arc<dyn Resource>>,
    /// True if one of the changed resources may change files that it does not name.
    pub may_have_side_effects: bool,
    /// True if a command of the plan may have run by now, which could change anything.
    pub follows_command: bool,
    /// The facts after these changes; `None` before the first.
    pub(crate) expected: Option<Facts>,
    /// The packages that the whole plan installs, including those after the current comparison.
    pub coming: BTreeSet<Effect>,
    /// The paths of all resources of the plan, whether they change or not.
    pub declared_paths: BTreeSet<String>,
    /// All resources of the plan.
    pub declared: Arc<[Arc<dyn Resource>]>,
}

impl PlannedEffects {
    pub fn has(&self, what: &Effect) -> bool {
        self.brought.contains(what)
    }

    /// True if the plan installs a package earlier, which may provide what is missing now.
    pub fn any_package(&self) -> bool {
        matches!(self.brought.range(Effect::Package(String::new())..).next(), Some(Effect::Package(_)))
    }

    /// True if the plan installs a new package earlier, other than `name`.
    pub fn any_new_package_but(&self, name: &str) -> bool {
        // At most one new package is `name`, so it is enough to look at two.
        let mut first_two = self.brought.range(Effect::NewPackage(String::new())..).take(2);
        first_two.any(|effect| matches!(effect, Effect::NewPackage(new) if new != name))
    }

    /// True if an earlier operation fills or replaces a folder above `path`.
    pub fn is_filled(&self, path: &str) -> bool {
        self.is_replaced(path) || list_folders_above(path).any(|folder| self.has(&Effect::Filled(folder.to_owned())))
    }

    /// The folders that earlier operations fill or replace.
    pub fn list_filled(&self) -> impl Iterator<Item = &str> {
        // `Replaced` directly follows `Filled` in the order of the variants.
        self.brought.range(Effect::Filled(String::new())..).map_while(|effect| match effect {
            Effect::Filled(folder) | Effect::Replaced(folder) => Some(folder.as_str()),
            _ => None,
        })
    }

    /// True if a resource of the plan sets the mode of `path`.
    pub fn has_declared_mode(&self, path: &str) -> bool {
        self.declared.iter().any(|resource| {
            let Some((claimed, _)) = resource.claim().filter(|(claimed, _)| is_below(path, claimed)) else {
                return false;
            };
            let wanted = resource.wanted_path();
            wanted.mode.is_some() && (claimed == path || wanted.is_recursive)
        })
    }

    /// True if an earlier operation replaces a folder above `path`.
    pub fn is_replaced(&self, path: &str) -> bool {
        list_folders_above(path).any(|folder| self.has(&Effect::Replaced(folder.to_owned())))
    }

    /// True for a start file of a shell in the home of a new user.
    pub fn may_bring_skeleton(&self, path: &str) -> bool {
        const NAMES: &[&str] =
            &[".profile", ".bashrc", ".bash_profile", ".bash_logout", ".zshrc", ".zprofile", ".kshrc"];
        path.rsplit_once('/')
            .is_some_and(|(home, name)| NAMES.contains(&name) && self.has(&Effect::Home(home.to_owned())))
    }

    /// True if a new package, or the new content of a folder, may have a file at `path`.
    pub fn may_bring_file(&self, path: &str) -> bool {
        // Starts of paths at which packages do not install files.
        const NOT_OF_PACKAGES: &[&str] = &[
            "/etc/containers/env/",
            "/etc/containers/registry-logins",
            "/etc/containers/systemd/",
            "/etc/sudoers.d/",
            "/etc/systemd/system/",
            "/home/",
            "/media/",
            "/mnt/",
            "/proc/",
            "/root/",
            "/run/",
            "/srv/",
            "/sys/",
            "/tmp/",
            "/usr/local/",
        ];
        let is_named_after_suil =
            path.rsplit('/').next().is_some_and(|name| name.split(['-', '.', '_']).any(|word| word == "suil"));
        let is_of_packages = !is_named_after_suil && !NOT_OF_PACKAGES.iter().any(|folder| path.starts_with(folder));
        let has_new_package = self.any_new_package_but("");
        self.is_filled(path) || (is_of_packages && has_new_package)
    }
}

/// The folders above a path.
fn list_folders_above(path: &str) -> impl Iterator<Item = &str> {
    path.match_indices('/').filter_map(|(end, _)| path.get(..end))
}
