//! The result of a check. It says what is wrong, and not what follows from that.

use crate::rules::Rule;
use suil_base::core::{OriginalCommand, Problem, problem::ProblemKind};

#[derive(Clone, Debug)]
pub struct Concern {
    pub rule: Rule,
    /// The thing that a consent must name, or the other node of a concern about several nodes. Often empty.
    pub subject: String,
    problem: Problem,
    warning: WarningText,
}

/// The message if the plan goes ahead.
#[derive(Clone, Debug)]
enum WarningText {
    /// The problem, as a warning.
    Usual,
    Own(Box<Problem>),
    /// It is also shown before a question, and after a consent.
    Always(Box<Problem>),
}

impl Concern {
    pub fn new(rule: Rule, problem: Problem) -> Concern {
        Concern { rule, subject: String::new(), problem, warning: WarningText::Usual }
    }

    #[must_use]
    pub fn about(self, subject: &str) -> Concern {
        Concern { subject: subject.to_owned(), ..self }
    }

    /// Sets the exact message for a plan that goes ahead.
    #[must_use]
    pub fn with_warning(self, warning: Problem) -> Concern {
        Concern { warning: WarningText::Own(Box::new(warning)), ..self }
    }

    /// Sets the message for a concern that the plan itself does not show.
    #[must_use]
    pub fn with_notice(self, notice: Problem) -> Concern {
        Concern { warning: WarningText::Always(Box::new(notice.kind(ProblemKind::Warning))), ..self }
    }

    pub(super) fn has_notice(&self) -> bool {
        matches!(self.warning, WarningText::Always(_))
    }

    pub(super) fn to_warning(&self) -> Problem {
        match &self.warning {
            WarningText::Usual => self.problem.clone().kind(ProblemKind::Warning),
            WarningText::Own(warning) | WarningText::Always(warning) => (**warning).clone(),
        }
    }

    /// The kind of the problem gives the exit code, which must never be 0.
    pub(super) fn to_refusal(&self) -> Problem {
        match self.problem.kind {
            ProblemKind::Warning => self.problem.clone().kind(ProblemKind::Refused),
            _ => self.problem.clone(),
        }
    }

    pub(super) fn complete_advice(&mut self, original: &OriginalCommand) {
        self.problem.change_advice(|advice| advice.set_original(original));
        if let WarningText::Own(warning) | WarningText::Always(warning) = &mut self.warning {
            warning.change_advice(|advice| advice.set_original(original));
        }
    }
}
