//! `todo("tasks/main.yml:14", "why")` marks unfinished work. A module with one can be planned, but not applied. With
//! `todo_scope = "node"` in `main.star`, that holds only for the nodes that reach the call.

use super::interpreter::TodoCall;
use super::{Module, ModuleConfig};
use suil_base::core::{Place, Problem, Problems, plural::format_count, problem::ProblemKind};

/// The number of calls that a run names.
const NAMED_IN_RUN: usize = 3;

impl Module {
    /// All calls, also those that no node reaches.
    pub fn list_todo_calls(&self) -> Vec<TodoCall> {
        if self.inner.program().is_ok() { self.inner.sources.list_todos() } else { Vec::new() }
    }

    /// The calls that stop a node whose code has run with `config`.
    pub fn list_blocking_todos(&self, config: &ModuleConfig) -> Vec<TodoCall> {
        let mut calls = self.list_todo_calls();
        let reached = config.list_reached_todos();
        let is_at = |call: &TodoCall, place: &Option<Place>| {
            place.is_some_and(|place| place.line == call.place.line && place.path() == call.place.path())
        };

        // A call whose place is not known may be any of them.
        let are_known = reached.iter().all(|place| calls.iter().any(|call| is_at(call, place)));
        if !calls.is_empty() && are_known && self.has_todos_by_node() {
            calls.retain(|call| reached.iter().any(|place| is_at(call, place)));
        }
        calls
    }

    fn has_todos_by_node(&self) -> bool {
        let scope =
            self.inner.program().ok().flatten().and_then(|program| program.frozen.get_option("todo_scope").ok()?);
        scope.is_some_and(|scope| scope.unpack_str() == Some("node"))
    }

    /// A warning with the calls that stop every node.
    pub fn list_todos(&self) -> Option<Problem> {
        let warning = self.describe_todos(&ModuleConfig::default(), usize::MAX)?.kind(ProblemKind::Warning);
        Some(warning.help("replace each with resources, or remove it; until then, `suil apply` refuses the module"))
    }

    pub fn warn_of_todos(&self, config: &ModuleConfig) -> Option<Problem> {
        let warning = self.describe_todos(config, 0)?.kind(ProblemKind::Warning);
        Some(warning.help(format!(
            "its plan is not complete; `suil modules --drafts {}` lists what is left to do",
            self.name()
        )))
    }

    pub fn refuse_todos(&self, config: &ModuleConfig) -> Option<Problem> {
        let problem = self.describe_todos(config, NAMED_IN_RUN)?.kind(ProblemKind::Refused);
        Some(
            problem.help(
                "finish them. With `stays_with_ansible: yes` in its requires.yaml, runs without `--module` skip it",
            ),
        )
    }

    /// Code that fails after it has reached a todo usually lacks the value of that todo.
    pub fn blame_todos(&self, config: &ModuleConfig, problems: Problems) -> Problems {
        let Some(refusal) = self.refuse_todos(config).filter(|_| self.has_todos_by_node()) else { return problems };
        let add_note = |refusal: Problem, problem: Problem| match problem.place {
            Some(place) => refusal.note_at(format!("then {}, at", problem.what), place),
            None => refusal.note(problem.what),
        };
        problems.into_iter().fold(refusal, add_note).into()
    }

    fn describe_todos(&self, config: &ModuleConfig, named: usize) -> Option<Problem> {
        let calls = self.list_blocking_todos(config);
        if calls.is_empty() {
            return None;
        }

        let problem =
            Problem::new(format!("module `{}` is a draft with {}", self.name(), format_count(calls.len(), "todo")));
        let add_note = |problem: Problem, call: &TodoCall| problem.note(format!("{}: {}", call.place, call.text));
        Some(calls.iter().take(named).fold(problem, add_note))
    }
}
