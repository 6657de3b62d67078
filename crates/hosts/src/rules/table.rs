//! One row for each rule: its level, and its flag of consent.

use super::{ConsentFlag, Level};

macro_rules! rules {
    ($($(#[$comment:meta])* $name:ident: $level:ident $(, consent: $flag:ident)?;)+) => {
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
        pub enum Rule {
            $($(#[$comment])* $name,)+
        }

        impl Rule {
            pub const ALL: &[Rule] = &[$(Rule::$name),+];

            pub fn level(self) -> Level {
                match self {
                    $(Rule::$name => Level::$level,)+
                }
            }

            pub fn consent(self) -> Option<ConsentFlag> {
                match self {
                    $(Rule::$name => None $(.or(Some(ConsentFlag::$flag)))?,)+
                }
            }
        }
    };
}

rules! {
    /// A takeover changes more than the data says.
    Takeover: Ask, consent: TakeOver;
    /// The preview of a takeover fails.
    FailedPreview: Ask, consent: TakeOver;
    /// The plan changes who can reach the node, in a way that the data may not mean.
    ChangedAccess: Ask, consent: TakeOver;
    /// A new user gets a number that still owns files.
    ReusedUid: Ask, consent: TakeOver;
    /// A service without attributes, which an older release has left alone, would be started.
    StartedBareService: Ask, consent: TakeOver;
    /// A lookup finds nodes that an older release has left out.
    GrownLookup: Ask, consent: TakeOver;
    /// The plan takes back work that this checkout lacks.
    NewerWork: Ask, consent: TakeBack;
    /// The plan repeats a change that was undone from another clone.
    UndoneChange: Ask, consent: TakeBack;
    /// The plan stops a unit, and with it a server that the data does not stop.
    StoppedServer: Ask, consent: Accept;
    /// A machine has two names in the data.
    SharedMachine: Refuse;
    /// Resources of several modules need each other.
    NeedsCycle: Refuse;
    /// The node's pending triggers or its list of resources cannot be read.
    UnreadableMemory: Refuse;
    /// A run with `--module` cannot revoke an SSH key, because another module cannot be evaluated.
    UnjudgedKey: Refuse;
    /// The plan would revoke a key, a sudo rule or a group, and its data may have a slip.
    UnsureRevocation: Refuse;
    /// A new user would get root or sudo rules from a group of the same name.
    AccidentalGroup: Refuse;
    /// The plan puts a new secret where all users can read it.
    ExposedSecret: Refuse;
    /// systemd or cron would pass on a secret with other characters than it has.
    GarbledSecret: Refuse;
    /// Only a restart would put a changed file in force, and the data does not say whether the service may restart.
    UnsettledRestart: Refuse;
    /// A service that is new, or was enabled for its bare name, has attributes, but none that says whether it runs.
    StatelessService: Refuse;
    /// A file of a service changes, but the service is stopped, and the data does not start it.
    StoppedListener: Warn;
    /// No node reads a layer that this node has read before, so nothing is pruned.
    LostLayer: Warn;
    /// A setting is removed, but stays in force for its service.
    NeededSetting: Warn;
    /// A command writes to a file whose whole content another module manages. The check after the run finds the difference.
    OverwrittenCommand: Warn;
    /// A text of the data has a variable or a fact of the node in braces, or a password has any braces.
    UnreplacedVariable: Refuse;
    /// Another text of the data has `{{ name }}`, which may belong to another program.
    BracesInText: Warn;
    /// A script has Windows line ends.
    WindowsScript: Refuse;
    /// A script for sh has a test that only bash knows.
    BashTest: Refuse;
    /// The node has answered that an operation would fail, or would have no effect.
    Obstacle: Refuse;
    /// The package lists of the node lack a package that the plan installs.
    UnknownPackage: Warn;
    /// An apply reaches a `todo` of a draft.
    UnfinishedDraft: Refuse;
    /// The plan changes a resource that a failing check blocks.
    BlockedChange: Refuse;
    /// The node differs from the data, and the plan has no operation that could remove the difference.
    UncuredDifference: Refuse;
    /// Another shard could perform a step at the same time that must run on one node at a time.
    SharedStepInShard: Refuse;
    /// A database gets a new password while the application that has the old one must still serve.
    RotationDuringDeploy: Refuse;
    /// `prune: yes` would remove the resources of a whole role or stock module.
    LostModule: Ask, consent: Prune;
    /// The node cannot isolate the preview of a takeover.
    UnisolatedPreview: Warn, consent: TakeOver;
    /// The node differs from the data in a way that no operation is known to remove.
    LastingDifference: Warn;
    /// The facts of a module are unknown, so the plan may lack operations.
    FailedCollector: Warn;
    /// The old version of an application must serve for a while without its database password.
    LoginLostBeforeSwitch: Warn;
    /// A resource, or the code of a module, has a warning of its own.
    ModuleWarning: Warn;
    /// The node cannot record what the run creates.
    MissingListTool: Warn;
    /// A removed resource has triggered a command that has left the data.
    LostCommand: Warn;
    /// All users can read a secret that is on the node already, or its successor.
    ReadableSecret: Warn;
    /// A line has left the data, but stays in its file.
    StayingLine: Warn;
    /// A checkout was edited on the node.
    EditedCheckout: Warn;
    /// A layer cannot be planned yet.
    WaitingLayer: Warn;
    /// The folder `facts/` cannot be written.
    UnwrittenFacts: Warn;
    /// Another run has locked the node, or has left work that ended after it.
    OtherRun: Warn;
    /// Someone has put the node on hold. The run leaves such a node alone, whatever the rest of its review says.
    HeldNode: Warn;
    /// The node was last applied in another environment.
    MovedNode: Warn;
    /// The machine was also configured under a name that suil cannot judge.
    UnclearName: Warn;
    /// A command that leaves no resources reaches one machine by two addresses.
    SharedMachineOfCommand: Warn;
    /// A part of the node's memory is damaged, but the run can do without it.
    DamagedMemory: Warn;
    /// Nothing is pruned, because the resources of a draft are not known.
    UnknownDraft: Warn;
    /// A module that `--module` leaves out cannot be evaluated, so its triggers are lost.
    UnknownModule: Warn;
    /// An SSH key or a sudo rule has left the data, but suil must not revoke it.
    KeptRight: Warn;
    /// An older release has left such a right in force, so it waits for a prune.
    OldRight: Warn;
    /// The next run could not log in.
    MissingLoginUser: Warn;
    /// A firewall is enabled but not started, so no login tests it before the next boot.
    UntestedFirewall: Warn;
    /// The checkout may lack work that the node has, although the plan takes back none for certain.
    UnclearHistory: Warn;
    /// The plan changes what another node on the same machine manages.
    ContestedResource: Warn;
    /// The plan changes what a module declares that stays with Ansible.
    ContestedDraft: Warn;
    /// The plan does that, or overwrites a state that Ansible may have made, and `protect_drafts` is not off.
    ProtectedDraft: Ask, consent: TakeOver;
    /// The last run on the node was cut off.
    InterruptedRun: Warn;
    /// The node has no room for the journal of this run.
    FullJournal: Warn;
}
