//! Prompts the user. Without a terminal, the problem names the option that replaces the answer.

use rustix::termios::{OptionalActions, tcgetattr, tcsetattr};
use std::io::{BufRead, IsTerminal};
use suil_base::core::Problem;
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

pub(super) fn explain_terminal_error(error: &std::io::Error) -> Problem {
    Problem::io("read from", std::path::Path::new("terminal"), error)
}

/// Asks a question. `y` or `yes` means yes; other answers and the end of the input mean no.
///
/// # Errors
/// There is no terminal; `instead` is the remedy.
pub fn confirm(question: &str, instead: &str) -> Result<bool, Problem> {
    let term = open_terminal(question, instead)?;
    term.write_str(&format!("{question} [y/N] ")).map_err(|e| explain_terminal_error(&e))?;
    let mut answer = String::new();
    std::io::stdin().lock().read_line(&mut answer).map_err(|e| explain_terminal_error(&e))?;
    if !answer.ends_with('\n') {
        let _ = term.write_line("");
    }
    Ok(matches!(answer.trim().to_lowercase().as_str(), "y" | "yes"))
}

/// Asks for a text that is not shown while it is typed.
///
/// # Errors
/// There is no terminal; `instead` is the remedy.
pub fn read_secret(question: &str, instead: &str) -> Result<Zeroizing<String>, Problem> {
    let term = open_terminal(question, instead)?;
    term.write_str(&format!("{question}: ")).map_err(|e| explain_terminal_error(&e))?;
    term.read_secure_line().map(Zeroizing::new).map_err(|e| explain_terminal_error(&e))
}

/// Calls `ask`, and restores the modes of the terminal. A prompt that Ctrl-C ended would leave the echo off.
pub fn keep_terminal_modes<T>(ask: impl FnOnce() -> T) -> T {
    let before = tcgetattr(std::io::stdin());
    let answer = ask();
    // The terminal may be gone.
    let _ = before.and_then(|modes| tcsetattr(std::io::stdin(), OptionalActions::Now, &modes));
    answer
}
