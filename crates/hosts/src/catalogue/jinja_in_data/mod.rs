//! Finds `{{ name }}` in the data of a node, which Ansible would replace and suil does not.

mod copied_files;
mod data_search;
mod expressions;
mod text_purpose;
mod unquoted;

pub(super) use copied_files::warn_of_copied_templates;
pub(super) use data_search::find_unreplaced_variables;
pub(super) use unquoted::explain_unquoted_jinja;

use super::node_entry::NodeEntry;
use crate::rules::{Level, Rule};
use std::sync::Arc;
use suil_base::core::{Problem, ProblemSubject, Problems, problem::ProblemKind};

/// A text that would reach the node with its braces.
#[derive(Clone, Debug)]
pub struct UnreplacedVariable {
    /// The module that gets the text. `None` for the connection settings.
    module: Option<Arc<str>>,
    pub rule: Rule,
    pub problem: Problem,
}

impl UnreplacedVariable {
    /// The problem as an error or a warning. Both keep the line to write.
    pub fn to_problem(&self) -> Problem {
        let kind = if self.rule.level() == Level::Refuse { ProblemKind::Failed } else { ProblemKind::Warning };
        self.problem.clone().kind(kind)
    }
}

impl NodeEntry {
    pub fn list_unreplaced_variables(&self, is_selected: impl Fn(&str) -> bool) -> Vec<UnreplacedVariable> {
        let selected = self.unreplaced_variables.iter().filter(|text| text.module.as_deref().is_none_or(&is_selected));
        selected.cloned().collect()
    }

    /// Names the braces as the cause of the errors at their places, such as a mode that is not octal.
    pub fn blame_unreplaced_variables(&self, problems: Problems) -> Problems {
        let blame = |problem: Problem| {
            let cause = self.unreplaced_variables.iter().find(|text| text.problem.place == problem.place);
            cause.filter(|_| problem.kind == ProblemKind::Failed).map_or(problem, |text| text.problem.clone())
        };
        let mut problems: Problems = problems.into_iter().map(blame).collect();

        // An error about a resource's name is at its key, but its cause may be in an attribute.
        let has_braces = |subject: &ProblemSubject| subject.text().is_some_and(|text| text.contains("{{"));
        if problems.iter().flat_map(|problem| &problem.subjects).any(has_braces) {
            let causes = self.unreplaced_variables.iter().map(UnreplacedVariable::to_problem);
            problems.extend(causes.filter(|cause| !problems.contains(cause)).collect::<Problems>());
        }
        problems
    }
}
