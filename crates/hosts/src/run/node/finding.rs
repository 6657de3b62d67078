//! The findings of operations and checks, and the restores that answer them. Health has its own type, `HealthLoss`.

use crate::node::{NodeFailure, NodeFailureReason, RollbackStatus};
use crate::plan::Operation;
use crate::plan::health::{HealthLoss, LossSubject};
use crate::plan::undo::StepId;
use std::collections::BTreeSet;
use suil_base::core::{Place, Problem, Problems};

#[derive(Clone, Debug)]
pub(crate) enum Finding {
    FailedOperation {
        operation: usize,
        stage: FailureStage,
        problem: Problem,
    },
    /// The result of the operation is not known. `access` is set if an operation may have cut the connection.
    LostConnection {
        operation: usize,
        problem: Problem,
        access: Option<AccessLoss>,
    },
    LostAccess(AccessLoss),
    /// The user has stopped the run before the operation `next`, or during its checks.
    Interrupted {
        next: usize,
    },
    /// The node is not as the data says after the last operation, or its lists cannot be completed.
    Difference(Problem),
    /// suil can no longer ask the node.
    Unreadable(Problem),
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum FailureStage {
    /// Another run has the lock now, so the node is no longer suil's to change.
    Unlocked,
    /// The script did not run, for example because an upload has failed.
    Preparation,
    /// A service's check has refused the configuration, so the service has not read it.
    Validation,
    Script,
}

#[derive(Clone, Debug)]
pub(crate) struct AccessLoss {
    pub operation: usize,
    pub cause: AccessCause,
    /// The message of ssh or of the node.
    pub evidence: String,
    pub place: Option<Place>,
    /// The operations that had the same test of the login, and may be the cause instead.
    pub other_suspects: Vec<usize>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum AccessCause {
    /// The open connection is cut as well.
    Connection,
    Login,
    /// A login works now, but would not after the next start of sshd.
    NextStart,
    Sudo,
}

#[derive(Clone, Debug)]
pub(crate) enum RestoreScope {
    /// The `steps` that these `failed` services have read. Revocations that they have read are `spared` at first.
    Services {
        failed: BTreeSet<usize>,
        steps: BTreeSet<usize>,
        spared: BTreeSet<usize>,
    },
    /// Changes of the access that no daemon has applied, with the names of their resources.
    UnappliedAccess {
        operations: Vec<usize>,
        resources: Vec<String>,
    },
    /// All changes of the access that no login has proven.
    Access,
    /// The node restores the same by itself, and suil waits for it.
    AccessByNode,
    /// Stays open until [`RestoreScope::KeepUndo`] or [`RestoreScope::Redo`].
    Undo(UndoAttempt),
    KeepUndo,
    /// Takes the open undo back, because it has not helped, or has caused these losses.
    Redo {
        caused: Vec<HealthLoss>,
    },
    /// Starts units that have stopped along with a restored one.
    StoppedUnits(Vec<String>),
}

#[derive(Clone, Debug)]
pub(crate) struct UndoAttempt {
    pub steps: BTreeSet<StepId>,
    /// True if it leaves nothing of this run that can be restored.
    pub is_whole_run: bool,
    pub kind: AttemptKind,
    /// Everything that was broken before it.
    pub damage: BTreeSet<LossSubject>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum AttemptKind {
    /// It is kept whatever follows, as for `--undo-on-failure`.
    Unconditional,
    /// It is kept unless it breaks something.
    Ordinary,
    /// The same for only some files of a service. They may be tried again with the others.
    Narrow,
    /// It is kept only if it cures something.
    Trial,
}

#[derive(Clone, Debug)]
pub(crate) enum RestoreEnd {
    Restored,
    /// With the units that have read their earlier files again, and the units that were stopped.
    ServicesRestored {
        restarted: BTreeSet<String>,
        stopped: BTreeSet<String>,
    },
    /// The files are back, but a service does not work with them.
    OnlyFilesRestored(String),
    Undone(UndoResult),
    /// With the last line of the node.
    Failed(String),
    /// The restore, or the login after it, got no answer.
    NoLogin(NodeFailure),
    ByNode(Result<RollbackStatus, NodeFailure>),
}

#[derive(Clone, Debug, Default)]
pub(crate) struct UndoResult {
    pub steps: BTreeSet<StepId>,
    /// The things that stay, each with the reason.
    pub stays: Vec<(String, String)>,
    pub valid_again: Vec<String>,
    pub problems: Problems,
}

#[derive(Clone, Debug)]
pub(crate) struct Restore {
    pub scope: RestoreScope,
    pub end: RestoreEnd,
}

impl Finding {
    /// The operation at which the run has stopped.
    pub fn operation(&self) -> Option<usize> {
        match self {
            Finding::FailedOperation { operation, .. } | Finding::LostConnection { operation, .. } => Some(*operation),
            Finding::LostAccess(loss) => Some(loss.operation),
            Finding::Interrupted { next } => Some(*next),
            Finding::Difference(_) | Finding::Unreadable(_) => None,
        }
    }

    pub fn access_loss(&self) -> Option<&AccessLoss> {
        match self {
            Finding::LostAccess(loss) => Some(loss),
            Finding::LostConnection { access, .. } => access.as_ref(),
            _ => None,
        }
    }
}

impl AccessLoss {
    pub fn new(operation: &Operation, failure: &NodeFailure) -> AccessLoss {
        let cause = match failure.reason {
            NodeFailureReason::Lost => AccessCause::Connection,
            NodeFailureReason::Local => AccessCause::NextStart,
            _ => AccessCause::Login,
        };
        let evidence = failure.problem.what.clone();
        AccessLoss { operation: operation.id, cause, evidence, place: operation.place, other_suspects: Vec::new() }
    }
}

impl RestoreEnd {
    pub fn has_failed(&self) -> bool {
        matches!(self, RestoreEnd::Failed(_) | RestoreEnd::OnlyFilesRestored(_))
    }

    /// True if the session cannot finish the restore of the access, so that only the node itself can.
    pub fn is_unfinished(&self) -> bool {
        use NodeFailureReason::{Limit, Locked, Lost};
        matches!(self, RestoreEnd::NoLogin(failure) if matches!(failure.reason, Lost | Limit | Locked))
    }
}

impl UndoResult {
    /// The ids of this run's operations that it has undone.
    pub fn list_operations(&self) -> BTreeSet<usize> {
        self.steps.iter().filter(|step| step.age == 0).map(|step| step.operation).collect()
    }
}
