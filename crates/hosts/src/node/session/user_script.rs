//! The argument of `suil run`: a command, a line for sh, or a script file with its own interpreter.

use super::node_session::{NodeSession, ScriptOutput};
use super::session_program;
use crate::built_in_files::read_collector_file;
use crate::node::NodeFailure;
use std::time::Duration;
use suil_base::core::shell;

/// A script and its interpreter.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct UserScript {
    pub text: String,
    /// The interpreter and its argument; empty for sh.
    pub interpreter: Vec<String>,
    /// True for a script of suil itself, which calls functions of the session.
    is_own: bool,
}

impl UserScript {
    /// A command and its arguments, passed on unchanged. A single word is a line for sh.
    pub fn from_words(words: &[String]) -> UserScript {
        let text = match words {
            [line] => line.clone(),
            [name, rest @ ..] => {
                // Without quotes, sh would read `A=1` as an assignment and `if` as a keyword.
                let name = match name.contains('=') || KEYWORDS.contains(&name.as_str()) {
                    true => format!("'{}'", name.replace('\'', r"'\''")),
                    false => shell::quote(name),
                };
                [name].into_iter().chain(rest.iter().map(|word| shell::quote(word))).collect::<Vec<_>>().join(" ")
            }
            [] => String::new(),
        };
        UserScript { text, interpreter: Vec::new(), is_own: false }
    }

    /// The text of a script file. Its first line can name the interpreter (`#!/usr/bin/env python3`); the default is
    /// sh.
    pub fn from_file_text(text: String) -> UserScript {
        let first = text.lines().next().unwrap_or_default();
        let interpreter = first.strip_prefix("#!").map(str::trim).unwrap_or_default();
        let (name, argument) = interpreter.split_once(char::is_whitespace).unwrap_or((interpreter, ""));
        let interpreter: Vec<String> = match name {
            "/bin/sh" if argument.is_empty() => Vec::new(),
            _ => [name, argument.trim()].into_iter().filter(|word| !word.is_empty()).map(str::to_owned).collect(),
        };
        UserScript { text, interpreter, is_own: false }
    }

    /// The script that reads what people have set up on a node.
    pub fn read_own_setup() -> UserScript {
        let text = session_program::strip_comments(read_collector_file("adopt.sh"));
        UserScript { text: text + "adopt_everything\n", interpreter: Vec::new(), is_own: true }
    }

    /// The same command in the current release of an item of `apps`. It needs root.
    #[must_use]
    pub fn in_application(&self, name: &str) -> UserScript {
        let functions = session_program::strip_comments(read_collector_file("one-off.sh"));
        let text = format!("{functions}run_in_app {}", shell::join([name, &self.text]));
        UserScript { text, interpreter: Vec::new(), is_own: false }
    }

    /// The script as an operation, which otherwise ends at the first command that fails.
    pub fn to_operation_script(&self) -> String {
        format!("set +eu; {}", self.render())
    }

    fn render(&self) -> String {
        if self.is_own {
            return self.text.clone();
        }
        if self.interpreter.is_empty() {
            return session_program::FUNCTION_RESET.to_owned() + &self.text;
        }
        let interpreter = shell::join(self.interpreter.iter().map(String::as_str));
        format!(
            "suil_keep script {} && exec {interpreter} \"$suil_folder/script\"",
            session_program::quote_word(&self.text)
        )
    }
}

const KEYWORDS: [&str; 16] =
    ["if", "then", "else", "elif", "fi", "do", "done", "case", "esac", "while", "until", "for", "{", "}", "!", "in"];

impl NodeSession {
    /// Runs a user's script with `/dev/null` as stdin, and without functions of suil. Its status may be anything.
    pub async fn run_user_script(&mut self, script: &UserScript, limit: Duration) -> Result<ScriptOutput, NodeFailure> {
        match script.is_own {
            true => self.run("the command", &script.render(), limit).await,
            false => self.ask("the command", &script.render(), limit).await,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(words: &[&str]) -> String {
        UserScript::from_words(&words.iter().map(|word| (*word).to_owned()).collect::<Vec<_>>()).text
    }

    #[test]
    fn several_words_are_arguments_and_one_is_a_line_for_sh() {
        assert_eq!(words(&["df -h | tail -1"]), "df -h | tail -1");
        assert_eq!(words(&["grep", "a b", "$HOME", "x;y"]), "grep 'a b' '$HOME' 'x;y'");
        assert_eq!(words(&["A=1", "env"]), "'A=1' env");
        assert_eq!(words(&["if", "x"]), "'if' x");
    }

    #[test]
    fn the_first_line_of_a_file_names_what_reads_it() {
        let reads = |text: &str| UserScript::from_file_text(text.to_owned()).interpreter.join("|");
        assert_eq!(reads("#!/usr/bin/env python3\nprint(1)\n"), "/usr/bin/env|python3");
        assert_eq!(reads("#! /bin/bash -eu\n"), "/bin/bash|-eu");
        assert_eq!(reads("#!/bin/sh\ntrue\n"), "");
        assert_eq!(reads("true\n"), "");
    }
}
