//! The stacks and hosts that a commit of a pull request affects, in the form in which the store keeps them.

use serde::{Deserialize, Serialize};
use suil_terraform::graph::{FormerState, Stack};

/// The stacks that a commit affects, compared with the base branch of its pull request. It is stored as JSON.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ResolvedChange {
    /// By wave, then by key.
    pub stacks: Vec<ResolvedStack>,
    /// The stacks that the commit removes, in the order in which they can be destroyed.
    pub removed: Vec<ResolvedStack>,
    /// Why the stacks could not be determined; then `stacks` is empty.
    pub failure: Option<ResolveFailure>,
    /// Notes for the comment, as Markdown.
    pub notes: Vec<String>,
    /// The common ancestor of the commit and the base branch.
    pub merge_base: String,
    /// The changes of hosts, if the repository has a workspace of nodes.
    pub hosts: Option<HostChanges>,
    /// True if `apply.mode` of the default branch is `on_merge`.
    pub applies_on_merge: bool,
    /// True if the base branch is none whose pull requests may be applied.
    pub is_only_planned: bool,
    /// The stacks that the pull request had applied when these were determined. Those that exist stay affected.
    pub applied: Vec<String>,
    /// Problems and warnings with a place in the files.
    pub annotations: Vec<CheckAnnotation>,
}

#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ResolveFailure {
    /// The title of the check.
    pub title: String,
    pub details: String,
}

/// An affected stack with the settings of the default branch.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ResolvedStack {
    pub key: String,
    pub path: String,
    pub instance: String,
    pub workspace: String,
    pub wave: u32,
    pub reasons: Vec<String>,
    pub via: Vec<String>,
    pub environment: String,
    pub tool: String,
    pub tool_version: String,
    pub plan_output: String,
    /// The affected stacks that must run directly before it.
    pub needs: Vec<String>,
    /// All stacks that it depends on directly, affected or not.
    pub dependencies: Vec<String>,
    /// The key under which the default branch has the same state, if that is another one.
    pub former_key: Option<String>,
    /// The other places that its state had in the base branch.
    pub former_states: Vec<FormerState>,
    /// Only for a removed stack: the place of its state, and its `apply.allowed_teams`.
    pub state: Option<String>,
    pub allowed_teams: Vec<String>,
}

impl ResolvedStack {
    /// Its key, and its former one.
    pub fn list_keys(&self) -> impl Iterator<Item = &String> {
        std::iter::once(&self.key).chain(&self.former_key)
    }
}

impl ResolvedChange {
    /// The change of a commit whose runs are known, but whose stacks have not been searched for.
    pub fn unresolved() -> ResolvedChange {
        ResolvedChange { failure: Some(ResolveFailure::default()), ..ResolvedChange::default() }
    }

    /// The affected stacks, then the removed ones.
    pub fn list_all(&self) -> impl Iterator<Item = &ResolvedStack> {
        self.stacks.iter().chain(&self.removed)
    }

    pub fn stack(&self, key: &str) -> Option<&ResolvedStack> {
        self.list_all().find(|stack| stack.key == key)
    }

    /// The keys with their former keys: a stack that was moved keeps its lock.
    pub fn add_former_keys(&self, keys: &[String]) -> Vec<String> {
        let former = keys.iter().filter_map(|key| self.stack(key)?.former_key.as_ref());
        keys.iter().chain(former).cloned().collect()
    }

    pub fn wave_count(&self) -> usize {
        self.stacks.iter().map(|stack| stack.wave as usize + 1).max().unwrap_or(0)
    }
}

/// A message that GitHub shows beside a line of a file.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct CheckAnnotation {
    pub path: String,
    /// From 1.
    pub line: u32,
    pub message: String,
    /// False for a warning.
    pub is_error: bool,
}

/// The changes of all nodes. It is stored with the change.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct HostChanges {
    /// `3 nodes changed`
    pub title: String,
    /// The problems, if the data has errors.
    pub errors: Option<String>,
    pub rows: Vec<HostRow>,
}

/// Nodes that change in the same way.
#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct HostRow {
    pub nodes: Vec<String>,
    pub changes: Vec<String>,
}

impl From<&Stack> for ResolvedStack {
    /// A stack with its settings, and without reasons or an order.
    fn from(stack: &Stack) -> ResolvedStack {
        ResolvedStack {
            key: stack.key.clone(),
            path: stack.path.clone(),
            instance: stack.instance.clone(),
            workspace: stack.workspace.clone(),
            environment: stack.environment.clone(),
            tool: stack.tool.clone(),
            tool_version: stack.tool_version.clone(),
            plan_output: stack.plan_output.clone(),
            ..ResolvedStack::default()
        }
    }
}
