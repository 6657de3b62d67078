//! One row for each rule: its level in editions 1, 2 and 3, its flag of consent, and how the editions differ.

use super::{ConsentFlag, EditionDifference, Level, RuleRow};

macro_rules! rules {
    ($(
        $(#[$comment:meta])*
        $name:ident: [$($level:ident),+] $(, consent: $flag:ident)? $(, difference: $difference:tt)?;
    )+) => {
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
        pub enum Rule {
            $($(#[$comment])* $name,)+
        }

        impl Rule {
            pub const ALL: &[Rule] = &[$(Rule::$name),+];

            pub(super) fn row(self) -> RuleRow {
                match self {
                    $(Rule::$name => RuleRow {
                        name: stringify!($name),
                        levels: [$(Level::$level),+],
                        consent: None $(.or(Some(ConsentFlag::$flag)))?,
                        difference: None $(.or(Some(EditionDifference $difference)))?,
                    },)+
                }
            }
        }
    };
}

rules! {
    // The editions differ in these rules. A test compares the table in `docs/hosts/editions.md` with them.
    DeclaredCheck: [Warn, Warn, Refuse], difference: {
        subject: "a run after which one of your health checks fails, if it did not pass before the run either",
        effects: ["succeeds", "fails"],
        remedy: "repair the service, or correct the check",
    };
    LostPort: [Warn, Warn, Refuse], difference: {
        subject: "a run that restarts a service, which then stops or loses a port",
        effects: ["succeeds", "is undone and fails"],
        remedy: "`suil undo` takes the run back",
    };
    Takeover: [Warn, Ask, Ask], consent: TakeOver, difference: {
        subject: "a takeover that changes more than the data says",
        effects: ["goes ahead", "needs your consent"],
        remedy: "write the values that you want into the data",
    };
    LostHealth: [Warn, Refuse, Refuse], difference: {
        subject: "a run that breaks a health check, or a service that it does not change",
        effects: ["succeeds", "is undone and fails"],
        remedy: "`suil undo` takes the run back",
    };
    FailedPreview: [Warn, Warn, Ask], consent: TakeOver, difference: {
        subject: "a takeover whose preview fails, and that replaces no file made by hand",
        effects: ["goes ahead", "needs your consent"],
        remedy: "look for a mistake in the plan",
    };
    MixedUndo: [Warn, Warn, Prevent], difference: {
        subject: "an undo on nodes whose newest runs differ",
        effects: ["takes back each of them", "takes back only the newest one"],
        remedy: "to take back only one run, name it",
    };
    UnclearUndo: [Warn, Warn, Refuse], difference: {
        subject: "an undo if the newest run has nothing to undo, or if a node cannot be read",
        effects: ["goes ahead", "needs the id of a run"],
        remedy: "make sure that the plan takes back the run that you mean",
    };
    NewerWork: [Warn, Warn, Ask], consent: TakeBack, difference: {
        subject: "a run that takes back work which this checkout lacks",
        effects: ["goes ahead", "needs your consent"],
        remedy: "get that work, for example with `git pull`",
    };
    SharedMachine: [Warn, Warn, Refuse], difference: {
        subject: "a run on a machine that has two names in the data",
        effects: ["goes ahead", "is refused"],
        remedy: "check `ssh_host` of both nodes; if this is intended, add `shares_machine: yes` to `deployment`",
    };
    LeftKey: [Warn, Warn, Prevent], difference: {
        subject: "a run after an SSH key has left the data, if suil did not install it or its user has left too",
        effects: ["leaves the key", "revokes the key"],
        remedy: "remove it from authorized_keys, or set `only_ssh_keys` for the user",
    };
    NeededSetting: [Warn, Warn, Prevent], difference: {
        subject: "a `--prune` of a `final` setting, or of a setting whose service has left the data but stays",
        effects: ["removes the setting without a restart", "keeps the setting"],
        remedy: "the removal takes effect at the service's next start, so check its settings before then",
    };
    NeedsCycle: [Warn, Warn, Refuse], difference: {
        subject: "a run in which resources of several modules need each other",
        effects: ["follows the order of the modules", "is refused"],
        remedy: "remove one of these `needs`",
    };
    ModuleSecret: [Warn, Warn, Refuse], difference: {
        subject: "a run in which an installed module reads a secret store",
        effects: ["goes ahead", "is refused"],
        remedy: "set this value in your own data",
    };
    FileAccess: [Warn, Prevent, Prevent], difference: {
        subject: "the owner, group or mode of an existing file",
        effects: ["becomes root or 0644", "stays"],
        remedy: "give the file `owner`, `group` and `mode`",
    };
    TimeClient: [Warn, Prevent, Prevent], difference: {
        subject: "the time client",
        effects: ["becomes timesyncd on Debian 12", "stays"],
        remedy: "set `time.client`",
    };
    TimeZone: [Warn, Prevent, Prevent], difference: {
        subject: "the time zone",
        effects: ["becomes UTC", "stays"],
        remedy: "set `time.zone`",
    };
    LocalDatabaseRule: [Go, Prevent, Prevent], difference: {
        subject: "a rule of PostgreSQL for localhost",
        effects: ["is removed", "stays"],
        remedy: "add it to `postgresql.access`",
    };
    NewPoolUser: [Warn, Refuse, Refuse], difference: {
        subject: "a new user for the scripts of a PHP site",
        effects: ["gives a warning", "is refused"],
        remedy: "set `user` of the pool",
    };
    HiddenSite: [Warn, Refuse, Refuse], difference: {
        subject: "a site of nginx that hides a site made by hand",
        effects: ["gives a warning", "is refused"],
        remedy: "list the old file in `nginx.absent_sites`",
    };
    AbsentSite: [Warn, Prevent, Prevent], difference: {
        subject: "a file in `sites-enabled` that `nginx.absent_sites` names",
        effects: ["stays", "is removed"],
        remedy: "remove it by hand",
    };
    ImportedVariable: [Warn, Refuse, Refuse], difference: {
        subject: "a template of Ansible that gets a default instead of an imported variable",
        effects: ["gives a warning", "is refused"],
        remedy: "set the field in the data, for example to `!VALUE vars.NAME`",
    };
    ClosedUfwPort: [Warn, Warn, Refuse], difference: {
        subject: "a `firewall` that closes a port which ufw or firewalld allows and a program uses",
        effects: ["gives a warning", "is refused"],
        remedy: "add the port to `firewall.allow`",
    };
    EarlyExit: [Go, Go, Prevent], difference: {
        subject: "an application of `apps` that exits before `health` answers",
        effects: ["fails after 60 seconds", "fails at once"],
        remedy: "use `services.health_checks` instead of `health`",
    };
    BrokenByUpdates: [Warn, Warn, Refuse], difference: {
        subject: "a `run --updates` that breaks a service or a health check",
        effects: ["gives a warning", "fails"],
        remedy: "repair the service",
    };
    UnreachablePerShard: [Warn, Warn, Prevent], difference: {
        subject: "a number in `--max-unreachable`",
        effects: ["applies to each shard", "applies to all shards together"],
        remedy: "give a percentage",
    };
    StrippedNodes: [Warn, Warn, Ask], difference: {
        subject: "a `nodes sync` that takes the roles or addresses of over a tenth of the nodes",
        effects: ["goes ahead", "needs your consent"],
        remedy: "check that the list is complete before you commit the file",
    };
    UnprovenExitCode: [Go, Go, Prevent], difference: {
        subject: "`--detailed-exitcode` for an unproven node without operations",
        effects: ["reports no change", "reports a change"],
        remedy: "apply the node",
    };
    UfwJails: [Warn, Refuse, Refuse], difference: {
        subject: "a `firewall` that stops ufw while fail2ban bans through it",
        effects: ["gives a warning", "is refused"],
        remedy: "set `banaction` of the jail",
    };
    FirewalldJails: [Warn, Warn, Refuse], difference: {
        subject: "a `firewall` that stops firewalld while fail2ban bans through it",
        effects: ["gives a warning", "is refused"],
        remedy: "set `banaction` of the jail",
    };
    MissingVersionLock: [Warn, Warn, Prevent], difference: {
        subject: "`packages.versions` on a node whose dnf lacks the plugin versionlock",
        effects: ["does not stop upgrades", "installs the plugin"],
        remedy: "add `python3-dnf-plugin-versionlock` to `packages.install`",
    };
    UnreadableMemory: [Warn, Warn, Refuse], difference: {
        subject: "a run on a node whose pending triggers or list of resources cannot be read",
        effects: ["goes ahead", "is refused"],
        remedy: "repair that file on the node, and check the owner of its folder",
    };
    UnjudgedKey: [Warn, Warn, Refuse], difference: {
        subject: "a run with `--module` that cannot revoke an SSH key, because another module cannot be evaluated",
        effects: ["leaves the key", "is refused"],
        remedy: "leave out `--module`, or repair the other module",
    };
    LeftCompanion: [Warn, Warn, Prevent], difference: {
        subject: "a `--prune` of a package that has brought other packages",
        effects: ["leaves them", "removes them too"],
        remedy: "to remove them, declare them with `ensure: absent`",
    };
    ReplacedService: [Warn, Warn, Prevent], difference: {
        subject: "a `--prune` of a service that a timer of the same name replaces",
        effects: ["leaves the service running", "stops the service"],
        remedy: "stop and disable the service by hand",
    };
    DisplacedService: [Warn, Warn, Prevent], difference: {
        subject: "a `--prune` that stops a service, and fails before the new services have started",
        effects: ["leaves the old service stopped", "starts the old service again"],
        remedy: "`suil undo` takes the run back",
    };
    OwnService: [Go, Go, Prevent], difference: {
        subject: "the first configuration of an unedited service that suil has installed",
        effects: ["is a takeover", "is an ordinary change"],
        remedy: "configure the service in the run that installs it",
    };
    UnfinishableRun: [Warn, Warn, Prevent], difference: {
        subject: "a run that knows beforehand that it cannot finish a role",
        effects: ["changes the roles before it", "leaves the roles before it alone"],
        remedy: "repair the failed node first, or leave it out of the run",
    };
    CrashedService: [Warn, Warn, Refuse], difference: {
        subject: "a run that makes a service crash, if systemd restarts that service or its unit has no `[Install]`",
        effects: ["succeeds", "is undone and fails"],
        remedy: "`suil undo` takes the run back",
    };
    UncheckedService: [Go, Go, Prevent], difference: {
        subject: "a restarted unit that suil wrote, and that has neither port nor check",
        effects: ["is watched for 3 seconds", "is watched for 15 seconds"],
        remedy: "give the service a `watch_time`",
    };
    UnannouncedStop: [Warn, Warn, Refuse], difference: {
        subject: "a run that stops a service which its plan has not named",
        effects: ["succeeds", "is undone and fails"],
        remedy: "`suil undo` takes the run back",
    };
    StoppedServer: [Warn, Warn, Ask], consent: Accept, difference: {
        subject: "a run that stops a unit, and with it a server that the data does not stop",
        effects: ["goes ahead", "needs your consent"],
        remedy: "declare that this service stops",
    };
    BrokenWitness: [Warn, Warn, Refuse], difference: {
        subject: "a run that breaks a node which depends on a changed one",
        effects: ["succeeds", "is undone and fails"],
        remedy: "`suil undo` takes the run back",
    };
    UnselectedWitness: [Go, Go, Prevent], difference: {
        subject: "a node that depends on a changed one, and is not selected",
        effects: ["is not checked", "is checked"],
        remedy: "select that node too",
    };
    SiteProbe: [Warn, Warn, Refuse], difference: {
        subject: "a run that breaks the certificate, a redirect, an upstream, the files or the port of a site",
        effects: ["succeeds", "is undone and fails"],
        remedy: "`suil undo` takes the run back",
    };
    SplitUndo: [Warn, Warn, Prevent], difference: {
        subject: "an undo of an apply that took several rounds",
        effects: ["takes back one round", "takes back all rounds"],
        remedy: "undo each round by its id",
    };
    ReversedUndo: [Go, Go, Prevent], difference: {
        subject: "an undo on roles that come after each other",
        effects: ["has the order of an apply", "begins with the last role"],
        remedy: "undo one role at a time",
    };
    AccidentalGroup: [Warn, Warn, Refuse], difference: {
        subject: "a new user who gets root or sudo rules from a group of the same name",
        effects: ["is created", "is refused"],
        remedy: "set `group` of the user",
    };
    HiddenAdmin: [Warn, Warn, Refuse], difference: {
        subject: "a run after which a user with `admin: no` has root through an alias or an unusual group",
        effects: ["succeeds", "fails"],
        remedy: "remove the sudo rule, or take the user out of the group",
    };
    UnreplacedVariable: [Warn, Warn, Refuse], difference: {
        subject: "`{{ name }}` in a password, a name, a path, an owner or a mode",
        effects: ["reaches the node as it is", "is an error"],
        remedy: "write `!VALUE` or `!TEXT`",
    };
    OpenApplication: [Warn, Warn, Prevent], difference: {
        subject: "the data of an item of `apps`, and a release that was built with its secrets",
        effects: ["can be read by all users", "is closed to all but the web server"],
        remedy: "set `readers`",
    };
    UnseenDrift: [Go, Go, Prevent], difference: {
        subject: "an edited checkout or release, or a removed drop-in that an item of `apps` still uses",
        effects: ["is no drift", "makes `--detailed-exitcode` give 2"],
        remedy: "deploy the edit from the repository",
    };
    SkippedUpstream: [Go, Go, Prevent], difference: {
        subject: "a site of `nginx` whose `upstream` servers restart one after the other",
        effects: ["may answer 502 for 10 seconds", "keeps answering"],
        remedy: "give each server its own `max_fails`",
    };
    FinderFile: [Warn, Warn, Prevent], difference: {
        subject: "a `.DS_Store` or `._*` file in the source of a `tree`",
        effects: ["is copied to the node", "is left out"],
        remedy: "delete the file from the source",
    };
    RepeatedTimer: [Warn, Warn, Prevent], difference: {
        subject: "the first run of a `timer` with `every`",
        effects: ["is repeated at each reload of systemd", "happens once"],
        remedy: "set `on_boot: 1s`",
    };
    UndoneChange: [Warn, Warn, Ask], consent: TakeBack, difference: {
        subject: "a run that repeats a change which was undone from another clone",
        effects: ["goes ahead", "needs your consent"],
        remedy: "revert or correct the data",
    };
    ExcludedUpdate: [Warn, Warn, Prevent], difference: {
        subject: "a package in `updates.exclude` during `suil run --updates`",
        effects: ["is updated", "is left alone"],
        remedy: "hold the package with its package tool",
    };
    UnreadLookup: [Warn, Warn, Prevent], difference: {
        subject: "a comparison in which a lookup gains or loses a node whose facts were never read",
        effects: ["leaves out the reading node", "counts the reading node as affected"],
        remedy: "run `suil facts --node '*'` first",
    };
    OverwrittenCommand: [Warn, Warn, Prevent], difference: {
        subject: "a run in which a command and a `file` of another module undo each other",
        effects: ["succeeds", "fails"],
        remedy: "make the command's change in the file's content or template instead",
    };
    HiddenOverride: [Warn, Warn, Prevent], difference: {
        subject: "a value that overrides `for_ansible` of a lower layer in `suil inventory`",
        effects: ["is ignored", "reaches Ansible"],
        remedy: "set it under `for_ansible` too",
    };
    GroupVariables: [Go, Go, Prevent], difference: {
        subject: "`localhost` and a host of `add_host`, with `suil inventory`",
        effects: ["get no variables", "get the variables of their groups"],
        remedy: "keep these variables in `group_vars`",
    };

    // All editions agree on these rules.
    /// Another text of the data has `{{ name }}`, which may belong to another program.
    BracesInText: [Warn, Warn, Warn];
    /// A script has Windows line ends.
    WindowsScript: [Warn, Warn, Warn];
    /// A script is written for bash, or has a line whose failure would not stop it.
    HiddenScriptFailure: [Warn, Warn, Warn];
    /// The package lists of the node lack a package that the plan installs.
    UnknownPackage: [Warn, Warn, Warn];
    /// An apply reaches a `todo` of a draft.
    UnfinishedDraft: [Refuse, Refuse, Refuse];
    /// The plan changes a resource that a failing check blocks.
    BlockedChange: [Refuse, Refuse, Refuse];
    /// The node differs from the data, and the plan has no operation that could remove the difference.
    UncuredDifference: [Refuse, Refuse, Refuse];
    /// Another shard could perform a step at the same time that must run on one node at a time.
    SharedStepInShard: [Refuse, Refuse, Refuse];
    /// A database gets a new password while the application that has the old one must still serve.
    RotationDuringDeploy: [Refuse, Refuse, Refuse];
    /// `prune: yes` would remove the resources of a whole role or stock module.
    LostModule: [Ask, Ask, Ask], consent: Prune;
    /// The node cannot isolate the preview of a takeover.
    UnisolatedPreview: [Warn, Warn, Warn], consent: TakeOver;
    /// The node differs from the data in a way that no operation is known to remove.
    LastingDifference: [Warn, Warn, Warn];
    /// The facts of a module are unknown, so the plan may lack operations.
    FailedCollector: [Warn, Warn, Warn];
    /// The old version of an application must serve for a while without its database password.
    LoginLostBeforeSwitch: [Warn, Warn, Warn];
    /// A resource, or the code of a module, has a warning of its own.
    ModuleWarning: [Warn, Warn, Warn];
    /// The node cannot record what the run creates.
    MissingListTool: [Warn, Warn, Warn];
    /// A removed resource has triggered a command that has left the data.
    LostCommand: [Warn, Warn, Warn];
    /// The configuration of a service changes, and nothing makes the service read it.
    MissingReload: [Warn, Warn, Warn];
    /// A secret goes into a file that all users may read.
    ReadableSecret: [Warn, Warn, Warn];
    /// A line has left the data, but stays in its file.
    StayingLine: [Warn, Warn, Warn];
    /// A checkout was edited on the node.
    EditedCheckout: [Warn, Warn, Warn];
    /// A layer cannot be planned yet.
    WaitingLayer: [Warn, Warn, Warn];
    /// The folder `facts/` cannot be written.
    UnwrittenFacts: [Warn, Warn, Warn];
    /// Another run has locked the node, or has left work that ended after it.
    OtherRun: [Warn, Warn, Warn];
    /// Someone has put the node on hold. The run leaves such a node alone, whatever the rest of its review says.
    HeldNode: [Warn, Warn, Warn];
    /// The node was last applied in another environment.
    MovedNode: [Warn, Warn, Warn];
    /// The machine was also configured under a name that suil cannot judge.
    UnclearName: [Warn, Warn, Warn];
    /// A command that leaves no resources reaches one machine by two addresses.
    SharedMachineOfCommand: [Warn, Warn, Warn];
    /// A part of the node's memory is damaged, but the run can do without it.
    DamagedMemory: [Warn, Warn, Warn];
    /// Nothing is pruned, because the resources of a draft are not known.
    UnknownDraft: [Warn, Warn, Warn];
    /// A module that `--module` leaves out cannot be evaluated, so its triggers are lost.
    UnknownModule: [Warn, Warn, Warn];
    /// An SSH key has left the data, but suil must not revoke it.
    KeptKey: [Warn, Warn, Warn];
    /// The next run could not log in.
    MissingLoginUser: [Warn, Warn, Warn];
    /// A firewall is enabled but not started, so no login tests it before the next boot.
    UntestedFirewall: [Warn, Warn, Warn];
    /// The checkout may lack work that the node has, although the plan takes back none for certain.
    UnclearHistory: [Warn, Warn, Warn];
    /// The plan changes what another node on the same machine manages.
    ContestedResource: [Warn, Warn, Warn];
    /// The plan changes what a module declares that stays with Ansible.
    ContestedDraft: [Warn, Warn, Warn];
    /// With `protect_drafts: yes`, the plan does that, or overwrites a state that Ansible may have made.
    ProtectedDraft: [Ask, Ask, Ask], consent: TakeOver;
    /// The last run on the node was cut off.
    InterruptedRun: [Warn, Warn, Warn];
    /// The node has no room for the journal of this run.
    FullJournal: [Warn, Warn, Warn];
}
