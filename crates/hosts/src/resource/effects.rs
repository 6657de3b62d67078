//! The effects of the earlier operations of a plan.

use super::{Facts, Resource, ResourceId};
use std::collections::BTreeSet;
use std::sync::Arc;

/// An effect of an operation that later comparisons use, so that a dry run works on a new node.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Effect {
    /// A file or folder will exist.
    Path(String),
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
    pub brought: BTreeSet<Effect>,
    /// The ids of resources that change in this plan.
    pub changed: BTreeSet<ResourceId>,
    /// Those resources in order, so that a later module is compared with their result: two modules may own a line each
    /// in one file.
    pub settled: Vec<Arc<dyn Resource>>,
    /// The facts after these changes; `None` before the first.
    pub(super) expected: Option<Facts>,
    /// The packages that the whole plan installs, including those after the current comparison.
    pub coming: BTreeSet<Effect>,
    /// The paths of all resources of the plan, whether they change or not.
    pub declared_paths: BTreeSet<String>,
}

impl PlannedEffects {
    pub fn has(&self, what: &Effect) -> bool {
        self.brought.contains(what)
    }

    /// True if the plan installs a package earlier, which may provide what is missing now.
    pub fn any_package(&self) -> bool {
        self.brought.iter().any(|b| matches!(b, Effect::Package(_)))
    }

    /// True if the plan installs a new package earlier, other than `name`.
    pub fn any_new_package_but(&self, name: &str) -> bool {
        self.brought.iter().any(|b| matches!(b, Effect::NewPackage(new) if new != name))
    }

    /// True if a new package may contain a file at `path`.
    pub fn may_bring_file(&self, path: &str) -> bool {
        // Folders in which packages do not install files.
        const NOT_OF_PACKAGES: &[&str] = &[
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
        self.any_new_package_but("") && !NOT_OF_PACKAGES.iter().any(|folder| path.starts_with(folder))
    }
}
