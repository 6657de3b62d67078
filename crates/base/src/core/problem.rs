//! Problems: errors as data, so that they can be tested, counted and sorted. `ui` renders them.

use super::Advice;
use super::{OrderBy, Place, ProblemSubject, file_tree::OutsideLink, full_file_system::describe_full_file_system};

/// An error or a warning: what went wrong, where, what was expected, and what helps.
///
/// `what` is one line, lower case, with no full stop; names are in backticks. `expected` starts with the word
/// `expected` and is printed under the caret.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Problem {
    pub what: String,
    pub place: Option<Place>,
    pub expected: Option<String>,
    pub notes: Vec<ProblemNote>,
    pub help: Option<String>,
    /// The value that `help` was made from, if it names the next command.
    pub advice: Option<Box<Advice>>,
    /// Its subjects, the most exact one first.
    pub subjects: Vec<ProblemSubject>,
    pub kind: ProblemKind,
}

/// The exit code of a problem.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum ProblemKind {
    /// Exit 1.
    #[default]
    Failed,
    /// Exit 3: a stale plan, a held lock.
    Refused,
    /// Exit 64: the command line is wrong.
    Usage,
    /// Exit 130.
    Interrupted,
    /// Reported, but nothing fails because of it.
    Warning,
}

/// A line below a problem: overridden layers, the place of the rule, the node's error text.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ProblemNote {
    pub text: String,
    pub place: Option<Place>,
}

/// All problems of one stage.
pub type Problems = Vec<Problem>;

/// The result of a stage: a value, or every problem that the stage found.
pub type Result<T, E = Problems> = std::result::Result<T, E>;

impl Problem {
    pub fn new(what: impl Into<String>) -> Problem {
        Problem { what: what.into(), ..Problem::default() }
    }

    pub fn usage(what: impl Into<String>) -> Problem {
        Problem { what: what.into(), kind: ProblemKind::Usage, ..Problem::default() }
    }

    pub fn warning(what: impl Into<String>) -> Problem {
        Problem { what: what.into(), kind: ProblemKind::Warning, ..Problem::default() }
    }

    /// A failed file operation. The message contains the path and the system's error text.
    pub fn io(doing: &str, path: &std::path::Path, error: &std::io::Error) -> Problem {
        let mut problem = Problem::new(format!("cannot {doing} `{}`: {}", path.display(), format_io_error(error)));
        if let Some(full) = describe_full_file_system(path, error) {
            problem = problem.note(full);
        }
        match OutsideLink::from_error(error) {
            Some(outside) => problem.help(outside.help()),
            None => problem,
        }
    }

    pub fn at(mut self, place: Place) -> Problem {
        self.place = Some(place);
        self
    }

    pub fn about(mut self, subjects: impl IntoIterator<Item = ProblemSubject>) -> Problem {
        self.subjects.extend(subjects);
        self
    }

    pub fn about_attribute(self, key: &str) -> Problem {
        self.about([ProblemSubject::Attribute(key.to_owned())])
    }

    pub fn about_value(self, value: &str) -> Problem {
        self.about([ProblemSubject::Value(value.to_owned())])
    }

    /// True if a subject of any type has this name.
    pub fn is_about(&self, name: &str) -> bool {
        self.subjects.iter().any(|subject| subject.text() == Some(name))
    }

    pub fn expected(mut self, text: impl Into<String>) -> Problem {
        self.expected = Some(text.into());
        self
    }

    pub fn note(mut self, text: impl Into<String>) -> Problem {
        self.notes.push(ProblemNote { text: text.into(), place: None });
        self
    }

    /// A note that ends in a place: `<text> <file:line:column>`.
    pub fn note_at(mut self, text: impl Into<String>, place: Place) -> Problem {
        self.notes.push(ProblemNote { text: text.into(), place: Some(place) });
        self
    }

    pub fn help(mut self, text: impl Into<String>) -> Problem {
        self.help = Some(text.into());
        self.advice = None;
        self
    }

    /// Sets a help that names the next command.
    pub fn advise(mut self, advice: Advice) -> Problem {
        self.help = Some(advice.to_string());
        self.advice = Some(Box::new(advice));
        self
    }

    /// Changes the commands in the help, if it has any.
    pub fn change_advice(&mut self, change: impl FnOnce(&mut Advice)) {
        if let Some(advice) = &mut self.advice {
            change(advice);
            self.help = Some(advice.to_string());
        }
    }

    pub fn kind(mut self, kind: ProblemKind) -> Problem {
        self.kind = kind;
        self
    }
}

impl From<Problem> for Problems {
    fn from(problem: Problem) -> Problems {
        vec![problem]
    }
}

/// Sorts by place (problems with none last) and drops repeats.
pub fn sort(problems: &mut Problems) {
    problems.order_by_key(|p| {
        let place = p.place.map(|at| (at.path(), at.line, at.column));
        (place.is_none(), place, p.what.clone())
    });
    problems.dedup();
}

/// The text of an I/O error without the number that the standard library adds.
fn format_io_error(error: &std::io::Error) -> String {
    let text = error.to_string();
    if error.kind() == std::io::ErrorKind::InvalidData && text.to_lowercase().contains("utf-8") {
        return "it is not UTF-8".to_owned();
    }
    match text.find(" (os error") {
        Some(end) => text[..end].to_lowercase(),
        None => text,
    }
}
