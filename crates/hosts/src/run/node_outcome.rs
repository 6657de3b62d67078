//! The result of a node in a run.

use crate::plan::{NodePlan, ON_HOLD};
use suil_base::core::{Advice, OriginalCommand, PlainValue, Problem, problem::ProblemKind};

/// The names of all results, in the order of the last line of output.
pub const OUTCOME_NAMES: [&str; 7] =
    ["failed", "in doubt", "not reached", "done", "planned", "waiting", "nothing to do"];

/// The result of a node.
#[derive(Clone, Debug)]
pub enum NodeOutcome {
    /// All operations were performed, and the check found no differences.
    Done { operations: usize, health: Option<NodeHealth> },
    /// No operation was needed.
    Nothing,
    /// An operation or the check failed.
    Failed {
        performed: usize,
        planned: usize,
        problems: Vec<Problem>,
        operations: UndoneOperations,
        health: Option<NodeHealth>,
    },
    /// The connection was lost during an operation, which may or may not have been performed.
    InDoubt { performed: usize, planned: usize, problem: Problem },
    /// Nothing was changed: the node was not reached, or the run ended before its batch.
    NotReached { problems: Vec<Problem> },
    /// A dry run, or the user said no: this number of operations is planned.
    Planned { operations: usize },
    /// The node can be planned only after this round.
    Waiting { why: String },
}

/// The state of a node after its run, according to its health checks, services and ports.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum NodeHealth {
    Works,
    /// Something was broken by this run or by an unproven one, and works again.
    Recovered,
    Broken,
    /// The run ended before the checks did.
    Unproven,
}

impl NodeHealth {
    pub fn parse(word: &str) -> Option<NodeHealth> {
        let all = [NodeHealth::Works, NodeHealth::Recovered, NodeHealth::Broken, NodeHealth::Unproven];
        all.into_iter().find(|health| health.as_str() == word)
    }

    pub fn as_str(self) -> &'static str {
        match self {
            NodeHealth::Works => "works",
            NodeHealth::Recovered => "recovered",
            NodeHealth::Broken => "broken",
            NodeHealth::Unproven => "unproven",
        }
    }
}

/// The ids of the operations that had succeeded on a node that failed.
#[derive(Clone, Debug, Default)]
pub struct UndoneOperations {
    pub undone: Vec<usize>,
    pub kept: Vec<usize>,
}

impl NodeOutcome {
    /// A failure after which nothing was undone.
    pub fn failed(performed: usize, planned: usize, problems: Vec<Problem>) -> NodeOutcome {
        NodeOutcome::Failed { performed, planned, problems, operations: UndoneOperations::default(), health: None }
    }

    /// The result of a plan that is not applied.
    pub fn unapplied(plan: &NodePlan) -> NodeOutcome {
        if plan.has_work() { NodeOutcome::Planned { operations: plan.operations.len() } } else { NodeOutcome::Nothing }
    }

    /// Returns `None` if nothing has checked the node.
    pub fn health(&self) -> Option<NodeHealth> {
        match self {
            NodeOutcome::Done { health, .. } | NodeOutcome::Failed { health, .. } => *health,
            _ => None,
        }
    }

    /// Gives the commands in its advice the options of the run.
    pub fn complete_advice(&mut self, original: &OriginalCommand) {
        self.change_advice(|advice| advice.set_original(original));
    }

    pub fn change_advice(&mut self, change: impl Fn(&mut Advice)) {
        let problems = match self {
            NodeOutcome::Failed { problems, .. } | NodeOutcome::NotReached { problems } => problems.as_mut_slice(),
            NodeOutcome::InDoubt { problem, .. } => std::slice::from_mut(problem),
            NodeOutcome::Done { .. }
            | NodeOutcome::Nothing
            | NodeOutcome::Planned { .. }
            | NodeOutcome::Waiting { .. } => return,
        };
        for problem in problems {
            problem.change_advice(&change);
        }
    }

    /// The name in the last line of a node and in `summary.yaml`.
    pub fn as_str(&self) -> &'static str {
        match self {
            NodeOutcome::Done { .. } => "done",
            NodeOutcome::Nothing => "nothing to do",
            NodeOutcome::Failed { .. } => "failed",
            NodeOutcome::InDoubt { .. } => "in doubt",
            NodeOutcome::NotReached { .. } => "not reached",
            NodeOutcome::Planned { .. } => "planned",
            NodeOutcome::Waiting { .. } => "waiting",
        }
    }

    /// True if the run did not reach its goal for the node.
    pub fn is_failure(&self) -> bool {
        matches!(self, NodeOutcome::Failed { .. } | NodeOutcome::InDoubt { .. } | NodeOutcome::NotReached { .. })
    }

    /// True for a node that was not reached, but is within `--max-unreachable`.
    pub fn is_tolerated(&self) -> bool {
        matches!(self, NodeOutcome::NotReached { problems } if problems.first().is_some_and(|one| one.kind == ProblemKind::Warning))
    }

    pub fn is_on_hold(&self) -> bool {
        matches!(self, NodeOutcome::NotReached { problems } if problems.iter().any(|one| one.is_about(ON_HOLD)))
    }

    /// A hold says nothing about the change, so the other nodes of the role still get it.
    pub fn counts_towards_limit(&self) -> bool {
        self.is_failure() && !self.is_tolerated() && !self.is_on_hold()
    }

    /// Why later roles and environments must not rely on this `node`.
    pub fn describe_failure(&self, node: &str) -> Option<String> {
        let state = if self.is_on_hold() { "is on hold" } else { "failed" };
        (self.is_failure() && !self.is_tolerated()).then(|| format!("`{node}` {state}"))
    }

    pub fn problems(&self) -> Vec<&Problem> {
        match self {
            NodeOutcome::Failed { problems, .. } | NodeOutcome::NotReached { problems } => problems.iter().collect(),
            NodeOutcome::InDoubt { problem, .. } => vec![problem],
            NodeOutcome::Done { .. }
            | NodeOutcome::Nothing
            | NodeOutcome::Planned { .. }
            | NodeOutcome::Waiting { .. } => Vec::new(),
        }
    }

    /// This result combined with that of an earlier round of the same run. Operations that were performed then count as
    /// well.
    #[must_use]
    pub fn with_earlier(self, earlier: &NodeOutcome) -> NodeOutcome {
        let NodeOutcome::Done { operations: done, .. } = earlier else { return self };
        match self {
            NodeOutcome::Done { operations, health } => NodeOutcome::Done { operations: operations + done, health },
            NodeOutcome::Nothing | NodeOutcome::Waiting { .. } => earlier.clone(),
            NodeOutcome::Failed { performed, planned, problems, operations, health } => NodeOutcome::Failed {
                performed: performed + done,
                planned: planned + done,
                problems,
                operations,
                health,
            },
            NodeOutcome::InDoubt { performed, planned, problem } => {
                NodeOutcome::InDoubt { performed: performed + done, planned: planned + done, problem }
            }
            NodeOutcome::NotReached { .. } | NodeOutcome::Planned { .. } => self,
        }
    }

    /// Adds a problem to the result of a node whose work is incomplete.
    #[must_use]
    pub fn with_problem(self, problem: Problem) -> NodeOutcome {
        match self {
            NodeOutcome::Nothing => NodeOutcome::failed(0, 0, vec![problem]),
            NodeOutcome::Done { operations, .. } => NodeOutcome::failed(operations, operations, vec![problem]),
            NodeOutcome::Failed { performed, planned, mut problems, operations, health } => {
                problems.push(problem);
                NodeOutcome::Failed { performed, planned, problems, operations, health }
            }
            other => other,
        }
    }

    /// `{outcome, operations, planned, problems}`, `health` if the node was checked, and `undone` and `not_undone` after a rollback.
    pub fn to_plain_value(&self) -> PlainValue {
        let (operations, planned) = match self {
            NodeOutcome::Done { operations, .. } => (*operations, *operations),
            NodeOutcome::Failed { performed, planned, .. } | NodeOutcome::InDoubt { performed, planned, .. } => {
                (*performed, *planned)
            }
            NodeOutcome::Planned { operations } => (0, *operations),
            NodeOutcome::Nothing | NodeOutcome::NotReached { .. } | NodeOutcome::Waiting { .. } => (0, 0),
        };
        let mut outcome = PlainValue::from_iter([
            ("outcome", PlainValue::from(self.as_str())),
            ("operations", PlainValue::from(operations)),
            ("planned", PlainValue::from(planned)),
            ("problems", self.problems().into_iter().map(|p| PlainValue::from(&p.what)).collect()),
        ]);
        if let NodeOutcome::Waiting { why } = self {
            outcome.set("problems", PlainValue::from(vec![PlainValue::from(why)]));
        }
        if let Some(health) = self.health() {
            outcome.set("health", health.as_str());
        }
        if let NodeOutcome::Failed { operations: UndoneOperations { undone, kept }, .. } = self
            && !undone.is_empty()
        {
            for (key, ids) in [("undone", undone), ("not_undone", kept)] {
                outcome.set(key, ids.iter().copied().map(PlainValue::from).collect::<PlainValue>());
            }
        }
        outcome
    }
}
