//! All kinds of resources: the facts that each needs, how it is compared with them, and the changes that remove a
//! difference.
//!
//! Input: attributes from module code, facts from a node. Output: requests for facts, changes. Without side effects:
//! nothing here connects, reads a clock or starts a process.

mod account_limits;
mod alternative;
mod archive;
mod attributes;
mod authorized_key;
mod block;
pub mod build_resource;
mod checkout;
mod command;
pub mod command_settings;
pub mod compare;
mod container;
mod container_spec;
mod copied_file;
mod cron;
mod cron_schedule;
mod crontab_job;
mod database;
mod database_server;
mod database_user;
mod directory;
mod download;
pub mod fact;
mod fact_protocol;
mod fact_simulation;
mod file;
pub mod file_access;
mod file_edit;
mod filesystem;
mod folder_content;
mod grant;
mod group;
mod hostname;
pub mod installed_package;
mod job_user;
mod kernel_module;
pub mod key_removal;
mod line;
mod link;
mod locale;
pub mod managed_list;
mod mariadb_grant;
mod mariadb_user;
pub mod merge_declarations;
mod mount;
mod mount_source;
pub mod mounts_below;
mod named_secrets;
mod old_releases;
mod openpgp_key;
mod other_writer;
mod package;
mod package_source;
mod password_verifier;
pub mod path;
mod path_conflict;
mod private_lines;
mod python_environment;
mod reboot;
pub mod redact;
pub mod removal;
mod replace;
mod repository;
mod repository_key;
mod repository_settings;
mod resource_paths;
pub mod saved_layer_plan;
pub mod secret_content;
mod service;
mod service_guard;
mod setting;
pub mod shared_content;
mod sudoer;
mod swap;
mod swap_area;
mod sysctl;
mod sysctl_value;
mod timer;
mod timestamp;
mod timezone;
pub mod trigger_list;
mod unit;
mod unit_text;
mod user;
mod user_login;
mod volume;
mod wait;
mod web_source;
pub mod written_file;

pub use attributes::{CommonAttributes, ResourceAttributes, ResourceDeclaration};
pub use authorized_key::parse_public_key;
pub use build_resource::{KINDS, ResourceKind, build_resource};
pub use checkout::{REMOTE_FACT as REMOTE_REVISION_FACT, RemoteRevision};
pub use compare::{PlannedChange, find_coming_packages, plan_changes, sort_resources};
pub use fact::{FactAnswer, FactFields, FactRequest, Facts};
pub use file::LEFT_AS_IT_WAS;
pub(crate) use mount_source::unescape_fstab;
pub use named_secrets::cover_named_secrets;
pub use openpgp_key::PublicKeys;
pub(crate) use package::split_package_transaction;
pub use path_conflict::find_conflicts;
pub use private_lines::list_wanted_lines;
pub use reboot::MachineRestart;
pub(crate) use resource_paths::list_resource_paths;
pub use saved_layer_plan::SavedLayerPlan;
pub use service_guard::ServiceGuard;
pub use web_source::ControlDownload;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use suil_base::core::{Place, PlainValue, Problem};

/// A thing on a node with a desired state. Each kind has its own file in this module.
pub trait Resource: Send + Sync + std::fmt::Debug {
    /// The kind, as in module code: `file`, `package`, …
    fn kind(&self) -> &'static str;

    /// Identifies the resource among those of its kind: a path, the name of a package, …
    fn name(&self) -> &str;

    /// The place of the declaration in the module's code.
    fn place(&self) -> Option<Place>;

    /// The declaration in the module's code.
    fn declaration(&self) -> &ResourceDeclaration;

    /// The facts that [`Resource::compare`] needs.
    fn requests(&self) -> Vec<FactRequest>;

    /// The same without those that only show what a removal would affect. Their answers are not stored.
    fn state_requests(&self) -> Vec<FactRequest> {
        let of_removals =
            [mounts_below::FACT, mounts_below::HOME_FACT, archive::ADDITIONS_FACT, directory::ENTRIES_FACT];
        self.requests().into_iter().filter(|request| !of_removals.contains(&request.kind)).collect()
    }

    /// The desired state as data: for tests, for `--output json`, and to compare the declarations of two modules. It
    /// has the sha256 of a content, never the text.
    fn wanted(&self) -> PlainValue;

    /// The texts that the resource writes to a node, each with its name, for example a path. Contents that must not be
    /// shown, are too large or are not text are left out.
    fn texts(&self) -> Vec<(String, String)> {
        Vec::new()
    }

    /// The contents whose sha256 is in [`Resource::wanted`] or may be in a change.
    fn hashed_contents(&self) -> Vec<&[u8]> {
        Vec::new()
    }

    /// Compares the desired state with the facts. Returns the changes that remove the difference, in order; none if
    /// nothing differs. With `force`, most kinds return a change even if nothing differs.
    ///
    /// # Errors
    /// A required fact is unknown, so no decision is possible.
    fn compare(&self, facts: &Facts, effects: &PlannedEffects, force: bool) -> Result<Vec<ResourceChange>, Problem>;

    /// The reactions of this resource to changes of others: `(id of the other, what to do)`.
    fn triggers(&self) -> Vec<ResourceTrigger> {
        Vec::new()
    }

    /// The change that a trigger requests: a restart, a reload, a command. `None` if the resource's own changes include
    /// it, for example if this plan starts the service anyway.
    fn fire(&self, _what: TriggerAction, _facts: &Facts, _own_changes: &[ResourceChange]) -> Option<ResourceChange> {
        None
    }

    /// A pending trigger of an earlier run, found from the facts: the process is older than a file that it depends on,
    /// or the unit needs a daemon-reload. Returns the action, and the reason in one line.
    fn pending_trigger(&self, _facts: &Facts) -> Option<(TriggerAction, String)> {
        None
    }

    /// The unit file of the service, or its folder of drop-ins, if it changed after the process started, and the reason
    /// for a restart. Only the caller knows whether a resource owns that path, or another person changed it.
    fn changed_unit_file(&self, _facts: &Facts) -> Option<(String, String)> {
        None
    }

    /// Ids of resources that must be handled before this one, in addition to the order of the list.
    fn needs(&self) -> Vec<ResourceId> {
        Vec::new()
    }

    /// The path that the resource owns, and which part of it.
    fn claim(&self) -> Option<(&str, PathClaim)> {
        None
    }

    /// The folder that may contain only the paths of some resources.
    fn exclusive_folder(&self) -> Option<&folder_content::ExclusiveFolder> {
        None
    }

    /// Changes `facts` to what a run would find after this resource's changes. Tests of modules plan with the result,
    /// which must need no changes.
    fn simulate(&self, facts: &mut Facts);

    /// The name of the transaction for this resource's changes: all changes of one batch of a module become one
    /// operation, through the `join` of its [`ResourceKind`].
    fn batch(&self) -> Option<&'static str> {
        None
    }

    fn id(&self) -> ResourceId {
        ResourceId::new(self.kind(), self.name())
    }
}

/// `kind name`: identifies a resource on a node, in triggers, plans and messages.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct ResourceId(pub String);

impl ResourceId {
    pub fn new(kind: &str, name: &str) -> ResourceId {
        ResourceId(format!("{kind} {name}"))
    }
}

impl std::fmt::Display for ResourceId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

/// Which part of a path a resource owns.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum PathClaim {
    /// All of it: the next run undoes changes by others.
    Whole,
    /// Owner and mode, but not the content.
    Access,
    /// Some lines.
    Part,
}

/// A reaction of one resource to a change of another.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ResourceTrigger {
    pub on: ResourceId,
    pub action: TriggerAction,
}

/// In order of weight: a restart includes a reload.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum TriggerAction {
    Reload,
    Restart,
    Run,
}

/// The content of a file on a node.
#[derive(Clone, PartialEq, Eq)]
pub enum FileContent {
    Bytes(Arc<[u8]>),
    /// A file of the control machine. It is streamed, never read into memory as a whole.
    File {
        path: PathBuf,
        size: u64,
        sha256: String,
    },
    /// A file of another server, which the control machine downloads right before the operation.
    Download(Arc<ControlDownload>),
}

impl FileContent {
    /// The digest; empty for a download without one.
    pub fn sha256(&self) -> String {
        match self {
            FileContent::Bytes(bytes) => suil_base::core::digest::sha256(bytes),
            FileContent::File { sha256, .. } => sha256.clone(),
            FileContent::Download(download) => download.sha256.clone().unwrap_or_default(),
        }
    }

    /// The size; 0 for a download.
    pub fn size(&self) -> u64 {
        match self {
            FileContent::Bytes(bytes) => bytes.len() as u64,
            FileContent::File { size, .. } => *size,
            FileContent::Download(_) => 0,
        }
    }
}

impl std::fmt::Debug for FileContent {
    /// Never prints the bytes: they may contain a secret.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Content({} bytes)", self.size())
    }
}

/// One step that removes a difference.
#[derive(Clone, Debug, Default)]
pub struct ResourceChange {
    pub verb: OperationVerb,
    /// One line that starts with a verb: `write /etc/motd`, `install nginx, curl`, `restart nginx`.
    pub title: String,
    pub diff: ResourceDiff,
    pub action: OperationAction,
    /// A check that is only possible when the operation runs, such as `validate`.
    pub judged_then: Option<String>,
    /// The effects that later comparisons of the same plan can rely on.
    pub brings: Vec<Effect>,
    /// True if the operation could cut suil's own access to the node.
    pub guards_access: bool,
    /// The script that undoes the change if it cuts the access, in addition to the saved state of files, accounts,
    /// services and the network.
    pub undo: Option<String>,
    /// The service that the change starts, restarts or reloads.
    pub service: Option<ServiceGuard>,
    /// The commands that run on the node right before the change.
    pub guard: Option<CommandGuard>,
    pub attempts: OperationAttempts,
    /// Set if the machine restarts. Then the action only begins the restart.
    pub restart: Option<MachineRestart>,
}

/// How long an operation may take, and how often it is tried.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct OperationAttempts {
    /// The limit of one attempt. `None`: that of the run.
    pub timeout: Option<Duration>,
    /// The further attempts after a failure.
    pub retries: u32,
    /// The time between two attempts.
    pub delay: Duration,
}

/// The guards of a command, which run again right before it. Plans and the digests of saved plans use
/// [`OperationAction::script`]; these two texts run in its place.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CommandGuard {
    /// Ends the operation if the command is no longer needed, or if a guard gives no answer.
    pub questions: String,
    pub run: String,
}

impl CommandGuard {
    /// A part of the node's message if a guard gave no answer.
    pub const NOT_RUN: &str = "so the command was not run";

    /// Returns why the command did not run, if `questions` ended the operation with this status and stdout.
    pub fn read_refusal(status: i32, stdout: &str) -> Option<&str> {
        stdout.trim_end().strip_prefix("no longer needed: ").filter(|_| status == 113)
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum OperationVerb {
    Create,
    #[default]
    Change,
    Remove,
    /// The step has no attributes: a command, a restart.
    Run,
}

/// The differences to show.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct ResourceDiff {
    /// Attributes: name, current value, desired value.
    pub attributes: Vec<AttributeDiff>,
    /// The content before and after. `None` if it is the same, binary, or too large to show.
    pub text: Option<TextDiff>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct AttributeDiff {
    pub name: String,
    pub before: Option<String>,
    pub after: Option<String>,
}

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct TextDiff {
    /// Empty if the file is new.
    pub before: String,
    pub after: String,
    /// True if others edit the file as well.
    pub shared: bool,
    /// Lines that must not be shown, whatever the mask knows, without their line ends, each with its replacement.
    pub covers: BTreeMap<String, String>,
}

impl ResourceDiff {
    pub fn attribute(mut self, name: &str, before: Option<String>, after: Option<String>) -> ResourceDiff {
        self.attributes.push(AttributeDiff { name: name.to_owned(), before, after });
        self
    }
}

/// The code that runs on the node: a POSIX sh script as root, with the functions of `collector/`, `LC_ALL=C`, the sbin
/// folders in PATH, umask 022 and `/dev/null` as stdin. Uploads are complete and verified by sha256 before it starts;
/// their paths are `$1`, `$2`, …
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct OperationAction {
    pub script: String,
    pub uploads: Vec<FileUpload>,
    /// A layer that is applied on the control machine. Then nothing runs on the node, and the script only describes the
    /// step.
    pub layer: Option<SavedLayerPlan>,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct FileUpload {
    pub content: FileContent,
    /// The path beside which the upload is staged, so that a rename is atomic; `None`: in the session's private folder.
    pub beside: Option<String>,
}

impl OperationAction {
    pub fn script(script: impl Into<String>) -> OperationAction {
        OperationAction { script: script.into(), ..OperationAction::default() }
    }

    /// True if it runs a package tool, which continues if its session ends.
    pub fn changes_packages(&self) -> bool {
        self.script.lines().any(|line| line.starts_with("package_"))
    }
}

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
    expected: Option<Facts>,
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

#[cfg(test)]
mod tests;
