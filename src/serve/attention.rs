//! The reasons for which a node or a stack needs attention.

use chrono::{DateTime, Utc};
use suil_base::core::{PlainValue, clock};

/// The number of nodes or stacks that the overview names for each state.
const NAMED: usize = 10;

/// In the order of the overview.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum AttentionState {
    Failed,
    /// The node did not answer, or its run stopped before its turn.
    NotReached,
    /// `suil status` has found that the node does not work.
    Failing,
    Unproven,
    Drifted,
    /// The check for drift has no result.
    Unchecked,
    LeftBehind,
    Held,
    Locked,
    /// The last plan of a node was not applied.
    Differs,
    Undone,
    Running,
}

impl AttentionState {
    pub const OF_NODES: [AttentionState; 8] = [
        Self::Failed,
        Self::NotReached,
        Self::Failing,
        Self::Unproven,
        Self::Held,
        Self::Differs,
        Self::Undone,
        Self::Running,
    ];

    pub fn as_str(self) -> &'static str {
        match self {
            AttentionState::Failed => "failed",
            AttentionState::NotReached => "not reached",
            AttentionState::Failing => "failing",
            AttentionState::Undone => "undone",
            AttentionState::Unproven => "unproven",
            AttentionState::Drifted => "drifted",
            AttentionState::Unchecked => "unchecked",
            AttentionState::LeftBehind => "left behind",
            AttentionState::Held => "on hold",
            AttentionState::Locked => "locked",
            AttentionState::Differs => "differs",
            AttentionState::Running => "running",
        }
    }
}

#[derive(Clone, Debug)]
pub struct Attention {
    /// The name of the node, the key of the stack, or the id of the run.
    pub name: String,
    pub state: AttentionState,
    /// One line.
    pub reason: String,
    /// The run that shows the cause.
    pub run: Option<String>,
    pub since: Option<DateTime<Utc>>,
    /// The command that settles it.
    pub command: Option<String>,
}

impl Attention {
    pub fn new(name: &str, state: AttentionState, reason: String) -> Attention {
        Attention { name: name.to_owned(), state, reason, run: None, since: None, command: None }
    }

    pub fn to_plain_value(&self) -> PlainValue {
        PlainValue::from_iter([
            ("name", PlainValue::from(&self.name)),
            ("state", PlainValue::from(self.state.as_str())),
            ("reason", PlainValue::from(&self.reason)),
            ("run", PlainValue::from(self.run.clone())),
            ("since", PlainValue::from(self.since.map(clock::format_timestamp))),
            ("command", PlainValue::from(self.command.clone())),
        ])
    }
}

/// Returns `[{kind, state, count, first}]` with the worst state first.
pub fn group_by_state(nodes: &[&Attention], runs: &[&Attention], stacks: &[&Attention]) -> PlainValue {
    let mut groups = std::collections::BTreeMap::<_, Vec<&Attention>>::new();
    for (kind, items) in [("node", nodes), ("run", runs), ("stack", stacks)] {
        items.iter().for_each(|item| groups.entry((item.state, kind)).or_default().push(item));
    }

    let describe = |((state, kind), items): ((AttentionState, &str), Vec<&Attention>)| {
        PlainValue::from_iter([
            ("kind", PlainValue::from(kind)),
            ("state", PlainValue::from(state.as_str())),
            ("count", PlainValue::from(items.len())),
            ("first", items.iter().take(NAMED).map(|item| item.to_plain_value()).collect()),
        ])
    };
    groups.into_iter().map(describe).collect()
}
