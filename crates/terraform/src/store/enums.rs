//! The enumerations of the store: states, modes and the like.

/// Declares an enumeration whose values each have one name, for the store, programs and users.
#[macro_export]
macro_rules! words {
    ($(#[$doc:meta])* $name:ident { $($(#[$one:meta])* $variant:ident = $word:literal),* $(,)? }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
        pub enum $name { $($(#[$one])* $variant),* }

        impl $name {
            /// All values.
            pub const ALL: &[$name] = &[$($name::$variant),*];

            /// The name.
            pub fn word(self) -> &'static str {
                match self { $($name::$variant => $word),* }
            }

            /// The value with this name.
            pub fn of(word: &str) -> Option<$name> {
                $name::ALL.iter().copied().find(|one| one.word() == word)
            }
        }

        impl serde::Serialize for $name {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.serialize_str(self.word())
            }
        }

        impl std::fmt::Display for $name {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str(self.word())
            }
        }
    };
}

words! {
    /// The trigger of a run.
    StackRunTrigger {
        /// A user ran a command.
        Manual = "manual",
        /// A timer or a pipeline started it.
        Schedule = "schedule",
        /// A pull request has a new commit.
        PullRequest = "pull_request",
        /// Someone wrote a command in a pull request.
        Comment = "comment",
        /// A branch has new commits.
        Push = "push",
        /// Someone asked for it again on the page of a check.
        Rerequest = "rerequest",
    }
}

words! {
    /// The action of a run on its stacks.
    StackRunMode {
        Plan = "plan",
        Apply = "apply",
        Destroy = "destroy",
        Drift = "drift",
    }
}

words! {
    /// The state of a run.
    StackRunState {
        Pending = "pending",
        Planning = "planning",
        Planned = "planned",
        Applying = "applying",
        Applied = "applied",
        Failed = "failed",
        Unconfirmed = "unconfirmed",
        /// A newer run of the same stacks replaced it.
        Superseded = "superseded",
    }
}

words! {
    /// The state of a stack in a run.
    StackState {
        Pending = "pending",
        Planning = "planning",
        Planned = "planned",
        Applying = "applying",
        Applied = "applied",
        Failed = "failed",
        /// A stack that it depends on failed; the row contains its key.
        Blocked = "blocked",
        /// There was nothing to do, so nothing was applied.
        Noop = "noop",
        Unconfirmed = "unconfirmed",
        /// It was started, and its result is unknown.
        Unknown = "unknown",
        /// It was not selected.
        Skipped = "skipped",
    }
}

words! {
    /// A step of the work on a stack with a result of its own.
    StackPhase {
        Plan = "plan",
        Apply = "apply",
        Destroy = "destroy",
    }
}

words! {
    /// The result of a drift check.
    DriftState {
        Clean = "clean",
        Drifted = "drifted",
        Failed = "failed",
        /// The backend has no state of the stack.
        NoState = "no_state",
        /// No drift was found, but the plan did not cover the whole stack.
        Partial = "partial",
    }
}

words! {
    /// The result of a named check.
    StackCheckState {
        Pass = "pass",
        Warn = "warn",
        Fail = "fail",
    }
}

words! {
    /// The actions in the audit log.
    AuditAction {
        /// A run locked a stack.
        Take = "take",
        /// The lock was moved to another process or run.
        Move = "move",
        /// The run released its lock.
        Release = "release",
        /// The lock was removed.
        Unlock = "unlock",
        /// The apply of a stack begins.
        Apply = "apply",
        /// The destruction of a stack begins.
        Destroy = "destroy",
        /// A run continues with a stack that had failed or was interrupted. Its new results replace the old ones.
        Resume = "resume",
        /// The hook after an apply has failed. The stack remains applied.
        HookFailed = "hook_failed",
        /// Someone without permission wrote a command.
        CommandIgnored = "command_ignored",
        /// The configuration of the default branch is invalid, so the last valid one stays in force.
        ConfigInvalid = "config_invalid",
    }
}

impl StackRunState {
    /// True for the final state of a run.
    pub fn is_final(self) -> bool {
        matches!(
            self,
            StackRunState::Applied | StackRunState::Failed | StackRunState::Unconfirmed | StackRunState::Superseded
        )
    }

    /// True while stacks of the run begin or are worked on.
    pub fn is_active(self) -> bool {
        matches!(self, StackRunState::Pending | StackRunState::Planning | StackRunState::Applying)
    }

    /// True if the state of a run may change to `next`. A failed run may be resumed, a superseded one may not.
    pub fn may_become(self, next: StackRunState) -> bool {
        use StackRunState::*;
        match (self, next) {
            (a, b) if a == b => true,
            (Applied | Superseded | Unconfirmed, _) => false,
            (Failed, Planning | Applying | Superseded) => true,
            (Failed, _) => false,
            (_, Failed | Superseded) => true,
            (Pending, _) => true,
            (Planning, Planned | Applying | Applied | Unconfirmed) => true,
            (Planned, Planning | Applying | Applied) => true,
            (Applying, Planning | Applied) => true,
            _ => false,
        }
    }
}

impl StackState {
    /// True if the work on the stack has ended, at least until the next phase.
    pub fn is_settled(self) -> bool {
        !matches!(self, StackState::Pending | StackState::Planning | StackState::Applying)
    }
}
