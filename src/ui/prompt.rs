//! Prompts the user. Without a terminal, the problem names the option that replaces the answer.

use super::OutputFormat;
use super::answer_echo::AnswerEcho;
use super::terminal_text::measure_width;
use dialoguer::{Input, Password, theme::Theme};
use rustix::termios::{OptionalActions, tcgetattr, tcsetattr};
use std::fmt;
use std::io::{ErrorKind, IsTerminal};
use suil_base::core::{Problem, problem::ProblemKind};
use zeroize::Zeroizing;

/// The terminal for a prompt. The problem without a terminal names `question` and `instead`.
pub(super) fn open_terminal(question: &str, instead: &str) -> Result<console::Term, Problem> {
    let term = console::Term::stderr();
    if term.is_term() && std::io::stdin().is_terminal() {
        return Ok(term);
    }
    Err(Problem::usage(format!("cannot ask \"{question}\" without a terminal")).help(instead))
}

/// Checks that the user can be asked, before any work is done.
///
/// # Errors
/// There is no terminal; `instead` is the remedy.
pub fn require_terminal(question: &str, instead: &str) -> Result<(), Problem> {
    open_terminal(question, instead).map(|_| ())
}

/// Prints the subject of a question on stderr, unless stdout has shown it as text at the terminal.
pub fn show_before_question(format: OutputFormat, render: impl FnOnce() -> String) {
    if format != OutputFormat::Text || !std::io::stdout().is_terminal() {
        super::print_stderr(&render());
    }
}

pub(super) fn explain_terminal_error(error: &std::io::Error) -> Problem {
    Problem::io("read from", std::path::Path::new("terminal"), error)
}

/// Shows a question as `Apply? [y/N] `, and then as `Apply? yes`.
struct QuestionTheme;

impl Theme for QuestionTheme {
    fn format_input_prompt(&self, f: &mut dyn fmt::Write, question: &str, _: Option<&str>) -> fmt::Result {
        write!(f, "{question} [y/N] ")
    }

    fn format_input_prompt_selection(&self, f: &mut dyn fmt::Write, question: &str, answer: &str) -> fmt::Result {
        write!(f, "{question} {}", if is_yes(answer) { "yes" } else { "no" })
    }
}

fn is_yes(answer: &str) -> bool {
    matches!(answer.trim().to_lowercase().as_str(), "y" | "yes")
}

/// Prints all of `question` but an end that fits in a line with an answer, and returns that end. dialoguer erases its
/// prompt after the answer, and would miss a part of one that the terminal has wrapped.
fn print_long_part<'a>(term: &console::Term, question: &'a str) -> Result<&'a str, Problem> {
    let (before, last) = question.rsplit_once('\n').unwrap_or(("", question));
    let fits = measure_width(last) + " [y/N] yes".len() < usize::from(term.size().1);
    let (before, last) = if fits { (before, last) } else { question.rsplit_once(' ').unwrap_or((before, last)) };
    if !before.is_empty() {
        term.write_line(before).map_err(|e| explain_terminal_error(&e))?;
    }
    Ok(last)
}

/// Asks a question. `y` or `yes` means yes; other answers and the end of the input mean no.
///
/// # Errors
/// There is no terminal; `instead` is the remedy.
pub fn confirm(question: &str, instead: &str) -> Result<bool, Problem> {
    let term = open_terminal(question, instead)?;
    // `Confirm` reads single keys, and would take "no way" for yes.
    let input = Input::<String>::with_theme(&QuestionTheme).with_prompt(print_long_part(&term, question)?);
    let term = console::Term::read_write_pair(std::io::stdin(), AnswerEcho);
    match input.allow_empty(true).interact_on(&term).map_err(std::io::Error::from) {
        Ok(answer) => Ok(is_yes(&answer)),
        Err(e) if e.kind() == ErrorKind::UnexpectedEof => Ok(false),
        Err(e) if e.kind() == ErrorKind::Interrupted => Err(Problem::new("interrupted").kind(ProblemKind::Interrupted)),
        Err(e) => Err(explain_terminal_error(&e)),
    }
}

/// Asks for a text that is not shown while it is typed.
///
/// # Errors
/// There is no terminal; `instead` is the remedy.
pub fn read_secret(question: &str, instead: &str) -> Result<Zeroizing<String>, Problem> {
    let term = open_terminal(question, instead)?;
    let password = Password::new().with_prompt(print_long_part(&term, question)?).allow_empty_password(true);
    password.report(false).interact_on(&term).map(Zeroizing::new).map_err(|e| explain_terminal_error(&e.into()))
}

/// Calls `ask`, and restores the modes of the terminal. A prompt that a signal ended would leave the echo off.
pub fn keep_terminal_modes<T>(ask: impl FnOnce() -> T) -> T {
    let before = tcgetattr(std::io::stdin());
    let answer = ask();
    // The terminal may be gone.
    let _ = before.and_then(|modes| tcsetattr(std::io::stdin(), OptionalActions::Now, &modes));
    answer
}
