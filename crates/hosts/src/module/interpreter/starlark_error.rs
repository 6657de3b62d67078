//! Converts errors of the interpreter to problems with a place in the author's code.

#![allow(unsafe_code, reason = "the interpreter's derive implements an unsafe marker trait; none is written here")]

use super::guarded_source::AddedColumns;
use super::todo_calls::TodoCall;
use super::{limit, size_guard};
use crate::module::is_stock_place;
use parking_lot::Mutex;
use starlark::any::ProvidesStaticType;
use starlark::codemap::FileSpan;
use std::collections::BTreeMap;
use suil_base::core::{FileId, Place, Problem, ProblemSubject, Problems};

/// The compiled texts of a module, by their path in messages.
#[derive(Default, Debug, ProvidesStaticType)]
pub struct StarlarkSources {
    files: Mutex<BTreeMap<String, FileId>>,
    /// The texts that suil added to the lines of a file before it was compiled.
    added: Mutex<BTreeMap<String, AddedColumns>>,
    todos: Mutex<BTreeMap<String, Vec<TodoCall>>>,
}

impl StarlarkSources {
    /// Adds a text, if it is new.
    pub fn add(&self, shown: &str, text: &str) -> FileId {
        let mut known = self.files.lock();
        *known.entry(shown.to_owned()).or_insert_with(|| FileId::new(shown, text))
    }

    /// Adds the inserted columns of a file.
    pub fn add_columns(&self, shown: &str, added: AddedColumns) {
        self.added.lock().insert(shown.to_owned(), added);
    }

    pub fn add_todos(&self, shown: &str, calls: Vec<TodoCall>) {
        self.todos.lock().insert(shown.to_owned(), calls);
    }

    pub fn list_todos(&self) -> Vec<TodoCall> {
        self.todos.lock().values().flatten().cloned().collect()
    }

    /// The place of `def <function>(` in a text, for problems with the result of the function.
    pub fn definition(&self, shown: &str, function: &str) -> Option<Place> {
        let file = *self.files.lock().get(shown)?;
        let start = format!("def {function}(");
        let line = file.text().lines().position(|line| line.starts_with(&start))?;
        Some(Place { file, line: line as u32 + 1, column: 5, width: function.chars().count() as u32 })
    }

    /// The names in quotes with which the texts call a function, sorted.
    pub fn list_first_arguments(&self, function: &str) -> Vec<String> {
        let (files, call) = (self.files.lock(), format!("{function}("));
        let mut names = std::collections::BTreeSet::new();
        for text in files.values().map(|file| file.text()) {
            let quoted = text.split(&call).skip(1).filter_map(|rest| rest.trim_start().strip_prefix(['"', '\'']));
            names.extend(quoted.filter_map(|rest| rest.split(['"', '\'']).next()).map(str::to_owned));
        }
        names.into_iter().collect()
    }

    /// True if one of the texts calls this function.
    pub fn has_call(&self, function: &str) -> bool {
        self.has_text(&format!("{function}("))
    }

    pub fn has_text(&self, text: &str) -> bool {
        self.files.lock().values().any(|file| file.text().contains(text))
    }

    /// The place of a span.
    pub fn place(&self, span: &FileSpan) -> Option<Place> {
        let file = *self.files.lock().get(span.filename())?;
        let at = span.resolve_span();
        let added = self.added.lock();
        let column = |line: usize, column: usize| match added.get(span.filename()) {
            Some(added) => added.original_column(line, column),
            None => column,
        };
        let begin = column(at.begin.line, at.begin.column);
        let end = column(at.end.line, at.end.column);
        let width = if at.begin.line == at.end.line { end.saturating_sub(begin) } else { 0 };
        Some(Place { file, line: at.begin.line as u32 + 1, column: begin as u32 + 1, width: width as u32 })
    }
}

/// The name of an expression in the data, where the code of a module has the name of that module.
pub const EXPRESSION_TAG: &str = "!CODE";

/// How a message begins that is about this code.
pub fn name_code(module: &str) -> String {
    if module == EXPRESSION_TAG { format!("`{module}`") } else { format!("module `{module}`") }
}

/// Problems inside an interpreter error.
#[derive(Debug)]
pub struct StarlarkProblems(pub Problems);

impl std::fmt::Display for StarlarkProblems {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let whats: Vec<&str> = self.0.iter().map(|p| p.what.as_str()).collect();
        f.write_str(&whats.join("; "))
    }
}

impl std::error::Error for StarlarkProblems {}

/// Wraps problems in an interpreter error, which carries them to the caller.
pub fn to_starlark_error(problems: impl Into<Problems>) -> starlark::Error {
    starlark::Error::new_other(StarlarkProblems(problems.into()))
}

/// Returns the problems of an interpreter error: those that it carries, or its own message.
pub fn from_starlark_error(module: &str, sources: &StarlarkSources, error: &starlark::Error) -> Problems {
    let frames: Vec<_> =
        error.call_stack().frames.iter().filter(|frame| !frame.name.starts_with(size_guard::PREFIX)).collect();
    // `fail()` of stock code is about the user's data or call, and the user cannot edit that code.
    let is_refusal = matches!(error.kind(), starlark::ErrorKind::Fail(_));
    let locate = |span: &FileSpan| sources.place(span).filter(|place| !(is_refusal && is_stock_place(*place)));
    let calls = frames.iter().rev().filter_map(|frame| frame.location.as_ref());
    let place = error.span().into_iter().chain(calls).find_map(locate);
    let mut found = match find_carried_problems(error) {
        Some(carried) => carried.0.clone(),
        None => {
            let text = error.without_diagnostic().to_string();
            let text = text.strip_prefix("fail: ").unwrap_or(&text);

            // A stock module begins its refusals with its name, which the problem already has.
            let shortened = text.strip_prefix(&format!("{module}: ")).filter(|_| is_refusal && place.is_none());
            vec![translate_error(module, &shortened.map_or_else(|| lowercase_first(text.trim_start()), str::to_owned))]
        }
    };
    for problem in &mut found {
        if problem.place.is_none() {
            problem.place = place;
        }
        for frame in frames.iter().rev().skip(1) {
            if let Some(at) = frame.location.as_ref().and_then(locate)
                && Some(at) != problem.place
            {
                problem.notes.push(suil_base::core::ProblemNote {
                    text: format!("`{}` is called at", frame.name),
                    place: Some(at),
                });
            }
        }
    }
    found
}

fn find_carried_problems(error: &starlark::Error) -> Option<&StarlarkProblems> {
    use starlark::ErrorKind as K;
    match error.kind() {
        K::Fail(e) | K::StackOverflow(e) | K::Value(e) | K::Function(e) | K::Scope(e) | K::Parser(e) | K::Freeze(e) => {
            e.downcast_ref()
        }
        K::Internal(e) | K::Native(e) | K::Other(e) => e.downcast_ref(),
        _ => None,
    }
}

/// Reads a message of the interpreter, or the text of a `fail()`.
fn translate_error(module: &str, text: &str) -> Problem {
    let mut help = None;
    let mut what = String::new();
    for line in text.lines().map(str::trim).filter(|line| !line.is_empty()) {
        if !what.is_empty() {
            what.push_str("; ");
        }
        what.push_str(line);
    }
    if let Some((before, after)) = what.split_once(", did you mean ") {
        help = Some(format!("did you mean {after}"));
        what = before.to_owned();
    }
    if let Some((_, name)) = what.split_once("bject of type `namespace` has no attribute ") {
        what = format!("{name} does not exist here");
        help.get_or_insert("docs/reference/module-api.md lists all types and functions".to_owned());
    }
    if let Some((_, name)) = what.split_once("bject of type `mapping` has no attribute ") {
        what = format!("this mapping has no key {name}");
        // The interpreter also suggests methods, which nobody means who writes a key.
        const METHODS: [&str; 9] =
            ["clear", "get", "items", "keys", "pop", "popitem", "setdefault", "update", "values"];
        help = help.filter(|text| !METHODS.iter().any(|method| text.contains(&format!("`{method}`"))));
    }
    // Names of the interpreter's internal types do not help an author.
    if let Some((_, expected)) = what.split_once("rror unpacking value for parameter ") {
        let expected = expected.rsplit_once(" of type `").map_or("", |(_, name)| name.trim_end_matches('`'));
        what = format!("an argument has the wrong type: expected `{expected}`");
    }
    if let Some((_, rest)) = what.split_once("nvalid input `")
        && let Some(c) = rest.chars().next().filter(|c| !c.is_ascii_graphic())
    {
        // Spaces and quotes from a web page look like those of the keyboard.
        what = format!("the character U+{:04X} is not allowed here", u32::from(c));
        help = Some("type the line again".to_owned());
    }
    if let Some((_, number)) = what.split_once("integer cannot have leading 0, got ") {
        help = Some(format!("write a mode in quotes: `\"{}\"`", number.trim_matches('`')));
    }
    if let Some((_, number)) = what.split_once("too big to fit in i32") {
        what = format!("the number{number} is too large here").replace("number: ", "number ");
    }
    // The interpreter's own messages about limits contain numbers that the author cannot change.
    if what.contains("duration limit") {
        what = format!("its code takes more than {} steps", limit::STEPS_IN_WORDS);
        help = Some("look for a loop, a `range` or a recursion that is longer than it needs to be".to_owned());
    } else if what.to_lowercase().contains("heap") && what.contains("limit") {
        what = "its code uses too much memory".to_owned();
        help = Some("look for a list, a string or a number that is larger than it needs to be".to_owned());
    }
    let problem = Problem::new(format!("{}: {}", name_code(module), what.trim_end_matches('.')));
    let problem = problem.about(ProblemSubject::read_foreign_message(what.trim_end_matches('.')));
    match help {
        Some(help) => problem.help(help),
        None => problem,
    }
}

/// Lower-cases the first letter of a sentence, unless the word is an abbreviation or a name.
fn lowercase_first(text: &str) -> String {
    let mut chars = text.chars();
    match (chars.next(), text.chars().nth(1)) {
        (Some(first), Some(second)) if first.is_uppercase() && second.is_lowercase() => {
            first.to_lowercase().chain(chars).collect()
        }
        _ => text.to_owned(),
    }
}
