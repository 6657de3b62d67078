//! The rules that a kind of resource declares. None has a default, so that a new kind must answer each question.
//!
//! Each node keeps a list of the resources that suil manages on it. With that list, `--prune` removes those that have
//! left the data.

use super::{Attribute, Facts, Resource, ResourceAttributes, ResourceChange, ResourceId, UndoRule, build_resource};
use std::sync::Arc;
use suil_base::core::{PlainValue, Problem};

/// The result of building a resource.
pub type BuiltResource = Result<Arc<dyn Resource>, Problem>;

/// One kind of resource.
#[derive(Clone, Copy)]
pub struct ResourceKind {
    /// The name in module code.
    pub name: &'static str,
    /// One short sentence, for lists of kinds.
    pub purpose: &'static str,
    pub naming: ResourceNaming,
    /// Its attributes, besides `needs` and `final`.
    pub attributes: &'static [Attribute],
    pub build: fn(&ResourceAttributes<'_>) -> BuiltResource,
    /// Joins the changes of several resources of a module into one transaction, in the given order.
    pub join: Option<fn(&[ResourceChange]) -> ResourceChange>,
    /// The parts of a node that the resource of this name touches.
    pub footprint: fn(&str) -> Footprint,
    /// The programs besides sh, coreutils, grep and sed that its changes run on a node. The plan checks that the node has them,
    /// so a program that the kind's own facts ask about is left out.
    pub tools: &'static [&'static str],
    pub failure: FailedChange,
    pub undo: UndoRule,
    /// `None` if the node's list of managed resources does not record this kind. suil then neither reports nor removes such a
    /// resource after it has left the data.
    pub removal: Option<RemovalRule>,
    pub mount_order: MountOrder,
}

impl ResourceKind {
    pub fn attribute_names(&self) -> impl Iterator<Item = &'static str> + use<> {
        self.attributes.iter().map(|attribute| attribute.name)
    }

    /// True if the kind has `content`. Then `source` and `template` are other ways to set it; for other kinds, `source` is an
    /// ordinary attribute.
    pub fn has_content(&self) -> bool {
        self.attribute_names().any(|name| name == "content")
    }
}

/// What the name of a resource means.
#[derive(Clone, Copy, Debug)]
pub struct ResourceNaming {
    /// A word in capitals, as in `file PATH`.
    pub placeholder: &'static str,
    /// It continues the sentence "PATH is".
    pub meaning: &'static str,
}

impl ResourceNaming {
    pub const TITLE: ResourceNaming = ResourceNaming { placeholder: "TITLE", meaning: "a few words of your choice" };
    pub const EDITED_FILE: ResourceNaming = ResourceNaming {
        placeholder: "PATH",
        meaning: "the absolute path of the file to edit, optionally followed by `: LABEL`",
    };
}

/// The parts of a node that a resource touches.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Footprint {
    /// All paths that it may own. Some of them exist only on other systems.
    pub paths: Vec<String>,
    /// The units that it stands for.
    pub units: Vec<String>,
    pub reach: Reach,
}

/// The state that a change may alter. It is saved before a change that could cut suil's access.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Reach {
    /// Only the paths of its footprint.
    Paths,
    /// Users and groups.
    Accounts,
    /// The keys of this user.
    Keys(String),
    /// This unit, whose program may change the network.
    Unit(String),
    /// Accounts and the network, through a tool of the system.
    Node,
    /// Anything, through a command of the user. The network is watched even if the plan shows no risk.
    Program,
}

impl Footprint {
    pub const NODE: Footprint = Footprint::without_paths(Reach::Node);

    pub const fn without_paths(reach: Reach) -> Footprint {
        Footprint { paths: Vec::new(), units: Vec::new(), reach }
    }

    /// One path and nothing else.
    pub fn of_path(path: &str) -> Footprint {
        Footprint { paths: vec![path.to_owned()], ..Footprint::without_paths(Reach::Paths) }
    }

    /// The file of a resource whose name is `PATH: PART`.
    pub fn of_part(name: &str) -> Footprint {
        Footprint::of_path(name.split_once(": ").map_or(name, |(path, _)| path))
    }

    /// For a resource that a tool of the system changes, such as `mkswap`. Its name is its path, if it begins with a slash.
    pub fn of_tool(name: &str) -> Footprint {
        Footprint { paths: Vec::from_iter(name.starts_with('/').then(|| name.to_owned())), ..Footprint::NODE }
    }
}

/// The state after a change has failed. Unless it is partial, the change triggers nothing.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FailedChange {
    /// The node is as before, because a single last step makes the change, or because the change cleans up after itself.
    Unchanged,
    /// The node restores the earlier state from its undo journal.
    Restored,
    /// A part of the change may be done.
    Partial,
}

/// A mount may be moved to an earlier position in the plan. This says why a resource must then move with it, to stay before it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum MountOrder {
    /// It makes a device, which any mount may use.
    Device,
    /// It brings tools for the mounts of its own module.
    Tool,
    /// It may own a path that the mount needs.
    Owner,
    /// Only if the mount uses its path.
    ByPath,
}

/// How a resource leaves a node after it has left the data.
#[derive(Clone, Copy)]
pub struct RemovalRule {
    pub creation: Creation,
    pub turn: RemovalTurn,
    /// Builds the resource that removes the one with this entry in the node's list. It fails for what is never removed,
    /// such as a top-level folder.
    pub build: fn(&ResourceId) -> BuiltResource,
    pub guard: RemovalGuard,
}

impl RemovalRule {
    /// The usual rule: a change with the verb "create" makes the resource, and `ensure = "absent"` removes it.
    pub const fn by_ensure(turn: RemovalTurn, guard: RemovalGuard) -> RemovalRule {
        RemovalRule { creation: Creation::ByVerb, turn, build: |id| build_absent(id.kind(), id.name(), []), guard }
    }
}

/// Builds a resource with `ensure = "absent"` and these attributes.
pub fn build_absent<const N: usize>(kind: &str, name: &str, attributes: [(&str, &str); N]) -> BuiltResource {
    let attributes = attributes.into_iter().chain([("ensure", "absent")]);
    let attributes: PlainValue = attributes.map(|(key, value)| (key, PlainValue::from(value))).collect();
    build_resource(kind, name, &attributes, None, None)
}

/// How suil recognises that a change creates its resource. `--prune` removes only resources that suil has created.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Creation {
    /// The change has the verb "create".
    ByVerb,
    /// The change sets [`ResourceChange::creates`].
    Stated,
}

/// The stages of a prune, in their order. Within a stage, removals follow the order of the table of kinds.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum RemovalTurn {
    Timers,
    Jobs,
    Containers,
    Services,
    Units,
    Rights,
    Logins,
    Packages,
    Repositories,
    Users,
    Groups,
    Swap,
    Mounts,
    Kernel,
    Links,
    Files,
    Folders,
}

impl RemovalTurn {
    /// True if it comes before the operations of the data, so that an old service frees its port for the new one.
    pub fn is_early(self) -> bool {
        self <= RemovalTurn::Units
    }
}

/// The condition under which a resource stays although suil made it.
#[derive(Clone, Copy, Debug)]
pub enum RemovalGuard {
    /// Nothing keeps it: it is always removed.
    Never,
    /// suil may need the resource of this name to log in as this user.
    Login(fn(name: &str, ssh_user: &str) -> bool),
    /// The file has another content than suil gave it.
    ForeignContent,
    /// The folder is a mount point, or contains more than the run removes.
    Entries,
    /// The folder contains more than the run removes, and this function says that the removal would destroy that content.
    VolatileEntries(fn(&dyn Resource, &Facts) -> bool),
    /// Planning its removal fails, because something outside the data still uses it. The plan reports it with this reason.
    Refusal(&'static str),
    /// It is never removed. The plan only reports it, with this reason.
    Always(&'static str),
}
