//! `todo("tasks/main.yml:14", "why")` marks unfinished work. A module with one can be planned, but not applied.

use super::Module;
use super::interpreter::TodoCall;
use suil_base::core::{Problem, problem::ProblemKind};

/// The number of calls that a run names.
const NAMED_IN_RUN: usize = 3;

impl Module {
    /// A warning with all calls, also those that no node reaches.
    pub fn list_todos(&self) -> Option<Problem> {
        let warning = self.describe_todos(usize::MAX)?.kind(ProblemKind::Warning);
        Some(warning.help("replace each with resources, or remove it; until then, `suil apply` refuses the module"))
    }

    pub fn warn_of_todos(&self) -> Option<Problem> {
        let warning = self.describe_todos(0)?.kind(ProblemKind::Warning);
        Some(warning.help("its plan is not complete; `suil validate` lists what is left to do"))
    }

    pub fn refuse_todos(&self) -> Option<Problem> {
        let problem = self.describe_todos(NAMED_IN_RUN)?.kind(ProblemKind::Refused);
        Some(problem.help("`suil validate` lists them; `--module NAME` applies the finished modules"))
    }

    fn describe_todos(&self, named: usize) -> Option<Problem> {
        self.inner.program().ok()?;
        let calls = self.inner.sources.list_todos();
        let count = match calls.len() {
            0 => return None,
            1 => "1 todo".to_owned(),
            count => format!("{count} todos"),
        };
        let problem = Problem::new(format!("module `{}` is a draft with {count}", self.name()));
        let add_note = |problem: Problem, call: &TodoCall| problem.note(format!("{}: {}", call.place, call.text));
        Some(calls.iter().take(named).fold(problem, add_note))
    }
}
