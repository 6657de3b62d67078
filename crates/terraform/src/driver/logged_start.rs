//! Starts of Terraform in the log of `-v`. The environment and the values of variables are left out.

use std::process::Command;
use suil_base::core::{LoggedStep, shell};

/// The options whose values may be secrets that suil does not know.
const PRIVATE_OPTIONS: [&str; 2] = ["var", "backend-config"];

/// Logs the start of `command`. The step is named by the words up to the subcommand.
pub(super) fn log_start(command: &Command) -> LoggedStep {
    let words = list_public_words(command);
    let options = words.iter().skip(1).take_while(|word| word.starts_with('-')).count();
    let step = LoggedStep::start(format_args!("{}", shell::join(words.iter().take(options + 2).map(String::as_str))));
    tracing::trace!("command: {}", shell::join(words.iter().map(String::as_str)));
    step
}

/// Logs a command that replaces suil, and so has no end in the log.
pub(super) fn log_exec(command: &Command) {
    tracing::debug!("command: {}", shell::join(list_public_words(command).iter().map(String::as_str)));
}

fn list_public_words(command: &Command) -> Vec<String> {
    let is_private = |word: &str| word.starts_with('-') && PRIVATE_OPTIONS.contains(&word.trim_start_matches('-'));
    let hide = |setting: &str| setting.split_once('=').map_or("***".to_owned(), |(name, _)| format!("{name}=***"));
    let mut words = vec![command.get_program().to_string_lossy().into_owned()];
    for word in command.get_args().map(|word| word.to_string_lossy()) {
        words.push(match word.split_once('=') {
            _ if words.last().is_some_and(|last| is_private(last)) => hide(&word),
            Some((option, setting)) if is_private(option) => format!("{option}={}", hide(setting)),
            _ => word.into_owned(),
        });
    }
    // The id of an imported `random_password` is the password.
    if let Some((id, before)) = words.split_last_mut()
        && before.iter().any(|word| word == "import")
    {
        *id = "***".to_owned();
    }
    words
}
