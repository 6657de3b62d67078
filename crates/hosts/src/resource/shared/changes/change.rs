//! A change of a resource, and the differences that it shows.
//!
//! A saved plan has a digest of each change, and is refused if the change differs when it is applied. A field that saved plans
//! "do not cover" is left out of that digest.

use crate::resource::shared::{
    Effect, MachineRestart, Obstacle, OperationAction, ReplacedFile, ResourceId, ServiceGuard, Undo,
};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use suil_base::core::{Problem, shell};

/// One step that removes a difference.
#[derive(Clone, Debug, Default)]
pub struct ResourceChange {
    pub verb: OperationVerb,
    /// One line that starts with a verb: `write /etc/motd`, `install nginx, curl`, `restart nginx`.
    pub title: String,
    pub diff: ResourceDiff,
    pub action: OperationAction,
    /// The command as the module or the data has it, for people. Saved plans cover it through `action`.
    pub shown_code: Option<String>,
    /// True if the user has written that command, even if a stock module passes it on.
    pub has_code_of_data: bool,
    /// Runs in place of the action. It notices more failures of `shown_code`, and reports their line. Saved plans do not cover it.
    pub checked_script: Option<String>,
    pub traits: ChangeTraits,
    /// Shell code that runs before the action. For example, it lets an edit be made again if a new package has just brought
    /// the file. Saved plans do not cover it.
    pub preparation: String,
    /// One note for the plan. Most name a test that is only made when the operation runs, such as `validate`; others give
    /// advice. The field has the name of its key in JSON results.
    pub judged_then: Option<ChangeNote>,
    /// More lines of the plan, each with a label. Saved plans do not cover them.
    pub remarks: Vec<(&'static str, String)>,
    /// The effects that later comparisons of the same plan can rely on.
    pub brings: Vec<Effect>,
    /// The files whose content it replaces, edits or removes. The node keeps their originals.
    pub replaces: Vec<ReplacedFile>,
    /// A script with the same effect on files. Before suil first replaces a configuration that it did not write (a takeover),
    /// the node runs it in isolation, to show which settings would change.
    pub preview: Option<String>,
    pub undo: Undo,
    /// The keys, passwords and accounts that stop working through it. Saved plans do not cover them.
    pub revokes: Vec<Revocation>,
    /// The new file that only root can read, because it has a secret and the data names no owner, group or mode.
    pub closed_file: Option<String>,
    /// Checks on the node that refuse the plan if the operation would fail. Saved plans do not cover them.
    pub obstacles: Vec<Obstacle>,
    /// The template unit that it removes, with all instances.
    pub removed_template: Option<String>,
    /// True if the operation could cut suil's own access to the node, so that a new login is tested after it.
    pub guards_access: bool,
    /// The service that the change starts, restarts or reloads.
    pub service: Option<ServiceGuard>,
    /// The tests that run on the node right before the change, and may skip it.
    pub guard: Option<CommandGuard>,
    pub attempts: OperationAttempts,
    /// Set if the machine restarts. Then the action only begins the restart.
    pub restart: Option<MachineRestart>,
    /// True if the resource is new afterwards. Only kinds with [`crate::resource::shared::Creation::Stated`] set it.
    pub creates: bool,
    /// The node keeps a list of what suil manages on it. These are its new entries for the parts that the change adds, such as
    /// the groups of a user.
    pub made_parts: Vec<ResourceId>,
    /// The parent folders that it creates, unless an earlier operation has brought them.
    pub made_parents: Vec<ResourceId>,
    /// The entries that it takes out of that list.
    pub removed_parts: Vec<ResourceId>,
}

/// The properties by which the engine orders and runs a change, whatever its kind.
#[derive(Clone, Copy, Debug, Default)]
pub struct ChangeTraits {
    /// Set if it changes something that nodes share: its name in messages, such as `migration`. The nodes of a run then perform
    /// it one after the other, and stop at the first failure.
    pub one_node_at_a_time: Option<&'static str>,
    /// True if it cannot be reversed. Once it has run, no automatic undo restores what it builds on.
    pub is_irreversible: bool,
    /// True if the node finishes it even if the connection is lost.
    pub outlives_connection: bool,
    /// True if it comes before all other operations of its node. It must need none of them.
    pub goes_first: bool,
    /// True if the resources that react to this resource need not react to this change.
    pub triggers_nothing: bool,
    /// True if the change is needed only because of what the node remembers of earlier runs. The check after a run does not
    /// read that again, and so must ignore the change.
    pub follows_memory: bool,
    /// Set if it prepares the next version of a service, while the present version has to keep serving.
    pub before_switch: Option<SwitchPreparation>,
    /// Set if it only changes units of systemd, and starts none. It may then share a reload of systemd with its neighbours.
    pub unit_work: Option<UnitWork>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum UnitWork {
    /// Writes or removes the files of units that may be running.
    ChangesFiles,
    /// Stops or disables a unit, and may then remove its file.
    TurnsOff,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SwitchPreparation {
    /// Slow work that needs no other server. Steps that would disturb the present version wait for it.
    Isolated,
    /// It may log in to other servers, with the credentials of the next version.
    WithLogins,
}

impl ChangeTraits {
    pub fn prepares_switch(self) -> bool {
        self.before_switch.is_some()
    }
}

/// A credential that a change makes invalid. An automatic undo brings it back only if that cures the node, and every undo names it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Revocation {
    /// Its name in messages: ``the old password of database user `shop` ``. It never contains the secret itself.
    pub credential: String,
    /// The Linux account that it belongs to. `None` for the credentials of databases and programs.
    pub account: Option<String>,
}

/// A line of the plan below a change. Its variant decides whether the short form of a plan shows it. Saved plans cover its text.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ChangeNote {
    /// Something that the change expects from an earlier operation of the same plan. Only the full plan shows it.
    Precondition(String),
    /// The conditions under which a command runs, such as `unless`. Shown if the user wrote them.
    Guards(String),
    /// The command that checks a file. Shown if the user wrote it.
    Validation(String),
    /// A consequence or a risk. Always shown.
    Advice(String),
}

impl ChangeNote {
    /// The note of a file that `command` checks before it is put in place.
    pub fn validated_by(command: &str) -> ChangeNote {
        ChangeNote::Validation(format!("validated by `{command}`"))
    }

    pub fn as_str(&self) -> &str {
        use ChangeNote::*;
        let (Precondition(text) | Guards(text) | Validation(text) | Advice(text)) = self;
        text
    }
}

/// A difference that no change removes, such as a setting that another file overrides.
#[derive(Debug, Default)]
pub struct LastingDifference {
    pub problem: Problem,
    /// Texts to search in the data, such as a setting's name, so that the problem points to the right line. The most exact comes first.
    pub subjects: Vec<String>,
    /// The resources that must not change while it lasts.
    pub blocks: Vec<ResourceId>,
    /// The name for `--take-over`, if the user may accept the change of those resources. Such a difference fails no node.
    pub consent: Option<String>,
    /// The resources that cause it, by their normal names. If the data declares one of them, suil ignores the difference.
    pub excused_by: Vec<ResourceId>,
}

/// How long an operation may take, and how often it is tried.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct OperationAttempts {
    /// The time limit of one attempt. `None` uses the limit of the run.
    pub timeout: Option<Duration>,
    /// The further attempts after a failure.
    pub retries: u32,
    /// The time between two attempts.
    pub delay: Duration,
}

/// Tests that run on the node right before a change, and skip it if it is not needed. A skipped change triggers nothing.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CommandGuard {
    /// Shell code that ends the operation if it is no longer needed, or if a test gives no answer.
    pub tests: String,
    /// Runs in place of an action whose script begins with the same tests, so that they do not run twice.
    pub action_without_tests: Option<String>,
}

impl CommandGuard {
    /// A guard that ends the operation for the reason `why`, unless the shell command `test` succeeds.
    pub fn only_if(test: &str, why: &str) -> CommandGuard {
        let tests = format!("{test} || no_longer_needed {}\n", shell::quote(why));
        CommandGuard { tests, action_without_tests: None }
    }

    /// The guard of a reboot that the system may not need.
    pub fn only_if_restart_is_required() -> CommandGuard {
        CommandGuard::only_if("reboot_why", "no restart is required")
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
    /// True if `after` has only the lines that an edit adds, because the file comes with an earlier operation.
    pub is_excerpt: bool,
    /// Lines that must not be shown even if they have no known secret, without their line ends, each with its replacement.
    pub covers: BTreeMap<String, String>,
    /// True if suil has put a secret into the file, which the data may no longer have.
    pub has_had_secret: bool,
    /// Old lines that suil has written as public ones. They are shown whatever `covers` says.
    pub public_lines: BTreeSet<String>,
}

impl AttributeDiff {
    pub fn new(name: &str, before: Option<&str>, after: Option<&str>) -> AttributeDiff {
        AttributeDiff { name: name.to_owned(), before: before.map(str::to_owned), after: after.map(str::to_owned) }
    }
}

impl ResourceDiff {
    pub fn of(name: &str, before: Option<&str>, after: Option<&str>) -> ResourceDiff {
        ResourceDiff { attributes: vec![AttributeDiff::new(name, before, after)], text: None }
    }

    pub fn add(&mut self, name: &str, before: Option<&str>, after: Option<&str>) {
        self.attributes.push(AttributeDiff::new(name, before, after));
    }

    pub fn has(&self, name: &str) -> bool {
        self.attributes.iter().any(|attribute| attribute.name == name)
    }
}
