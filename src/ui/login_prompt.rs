//! Shows the questions of ssh.

use super::terminal_text::clean_lines;
use super::{print_stderr, prompt};
use std::io::Write;
use suil_base::core::{Mask, Problem};
use suil_hosts::node::transport::prompts::{LoginQuestion, QuestionKind};
use zeroize::Zeroizing;

/// Asks a question of ssh. An empty answer declines it.
pub fn ask_question(question: &LoginQuestion, mask: &Mask) -> Result<Zeroizing<String>, Problem> {
    let text = clean_lines(&mask.apply(question.text.trim_end()));
    let node = &question.node;
    match &question.kind {
        QuestionKind::Notice => {
            print_stderr(&format!("{node}: {text}\n"));
            return Ok(Zeroizing::default());
        }
        QuestionKind::HostKey { .. } => {
            print_stderr(&format!("{node} is reached through a jump host.\n"));
            let is_accepted = prompt::confirm(&text.replace(" (yes/no/[fingerprint])", ""), "")?;
            return Ok(Zeroizing::new(if is_accepted { "yes" } else { "" }.to_owned()));
        }
        QuestionKind::NodePassword(_) if question.is_repeated => {
            print_stderr(&format!("The last password was not accepted by {node}.\n"));
        }
        _ if question.is_repeated => print_stderr(&format!("{node}: the last answer was not accepted.\n")),
        QuestionKind::NodePassword(_) => {
            print_stderr(&format!("{node} asks for a password. Other nodes that ask get it, too.\n"));
        }
        QuestionKind::Passphrase(_) | QuestionKind::JumpPassword(_) | QuestionKind::Other(_) => {}
    }
    prompt::read_secret(text.trim_end_matches(':'), "")
}

/// Gives an answer to the ssh process that reads this process' stdout, byte for byte.
///
/// # Errors
/// ssh has ended.
pub fn print_answer(line: &str) -> std::io::Result<()> {
    std::io::stdout().write_all(line.as_bytes())
}
