//! Advice that names the next command of a run on nodes. The code that finds a problem only says which command helps. The run adds
//! its own options later, so that following the advice never drops one of them.

use super::shell;
use std::fmt;

/// A text with commands in it.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Advice {
    parts: Vec<AdvicePart>,
    /// `None`: all nodes that the run did not finish.
    node: Option<String>,
    /// True if the run has stopped before further nodes, which a repetition must not leave behind.
    has_skipped_nodes: bool,
    original: OriginalCommand,
}

#[derive(Clone, PartialEq, Eq, Debug)]
enum AdvicePart {
    Text(String),
    Command(NextCommand),
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum NextCommand {
    /// The command of this run.
    Repeat,
    /// `suil apply`, also after another command.
    Apply,
    DryRun,
    /// `suil undo` for the run with this id.
    Undo(String),
}

/// The command line of a run, without its nodes.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct OriginalCommand {
    pub verb: OriginalVerb,
    /// The flags that choose the changes, such as `--module`.
    pub plan_flags: Vec<String>,
    /// The flags that only matter while nodes are changed, such as `--batch`.
    pub run_flags: Vec<String>,
    /// The flags that any command needs to reach the same nodes, such as `--user`.
    pub access_flags: Vec<String>,
}

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub enum OriginalVerb {
    #[default]
    Apply,
    /// With the id of the run, if it is known.
    Undo(Option<String>),
    /// Another command, such as `suil run`. Its arguments are not repeated.
    Other,
}

impl Advice {
    pub fn for_node(node: &str) -> Advice {
        Advice { node: Some(node.to_owned()), ..Advice::default() }
    }

    pub fn for_unfinished_nodes() -> Advice {
        Advice::default()
    }

    #[must_use]
    pub fn text(mut self, text: impl Into<String>) -> Advice {
        self.parts.push(AdvicePart::Text(text.into()));
        self
    }

    #[must_use]
    pub fn command(mut self, command: NextCommand) -> Advice {
        self.parts.push(AdvicePart::Command(command));
        self
    }

    #[must_use]
    pub fn join(mut self, other: Advice) -> Advice {
        self.parts.extend(other.parts);
        self
    }

    /// Adds a text, and after it the command of this run.
    #[must_use]
    pub fn repeat_after(self, text: impl Into<String>) -> Advice {
        self.text(text).command(NextCommand::Repeat)
    }

    /// The usual advice after a failure.
    #[must_use]
    pub fn fix_and_continue(self) -> Advice {
        self.repeat_after("fix this, then run ").text(" to continue")
    }

    pub fn set_original(&mut self, original: &OriginalCommand) {
        self.original.clone_from(original);
    }

    /// Makes the commands select all unfinished nodes, because several have the same problem.
    pub fn select_unfinished_nodes(&mut self) {
        self.node = None;
    }

    /// For a command that would do something else if it were repeated on fewer nodes.
    pub fn repeat_on_all_nodes(&mut self) {
        for part in self.parts.iter_mut().filter(|part| **part == AdvicePart::Command(NextCommand::Repeat)) {
            *part = AdvicePart::Text("repeat this command for the same nodes".to_owned());
        }
    }

    pub fn include_skipped_nodes(&mut self) {
        self.has_skipped_nodes = true;
    }

    fn format_command(&self, command: &NextCommand) -> String {
        let OriginalCommand { verb, plan_flags, run_flags, access_flags } = &self.original;
        let is_apply = *verb == OriginalVerb::Apply;

        let mut words = match (command, verb) {
            (NextCommand::Repeat, OriginalVerb::Other) => return format!("the command again{}", self.name_nodes()),
            (NextCommand::Repeat, OriginalVerb::Undo(run)) => ["undo"].into_iter().chain(run.as_deref()).collect(),
            (NextCommand::Undo(run), _) => vec!["undo", run],
            _ => vec!["apply"],
        };

        // `--failed` knows only the results of applies.
        let mut ending = String::new();
        match &self.node {
            Some(_) if is_apply && self.has_skipped_nodes && *command == NextCommand::Repeat => words.push("--failed"),
            Some(node) => words.extend(["--node", node]),
            None if is_apply => words.push("--failed"),
            None => ending = self.name_nodes(),
        }

        let kept_flags = match command {
            NextCommand::Repeat => vec![plan_flags, run_flags, access_flags],
            NextCommand::Apply if is_apply => vec![plan_flags, run_flags, access_flags],
            NextCommand::DryRun if is_apply => vec![plan_flags, access_flags],
            _ => vec![access_flags],
        };
        words.extend(kept_flags.into_iter().flatten().map(String::as_str));
        if *command == NextCommand::DryRun {
            words.push("--dry-run");
        }
        format!("`suil {}`{ending}", shell::join(words))
    }

    fn name_nodes(&self) -> String {
        match &self.node {
            Some(node) => format!(" with `--node {node}`"),
            None => " with `--node` and the nodes that are left".to_owned(),
        }
    }
}

impl From<String> for Advice {
    fn from(text: String) -> Advice {
        Advice::default().text(text)
    }
}

impl fmt::Display for Advice {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.parts.iter().try_for_each(|part| match part {
            AdvicePart::Text(text) => formatter.write_str(text),
            AdvicePart::Command(command) => formatter.write_str(&self.format_command(command)),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_command_keeps_the_flags_that_it_accepts() {
        let undo = || OriginalVerb::Undo(Some("r1".to_owned()));
        for (verb, command, wanted) in [
            (OriginalVerb::Apply, NextCommand::Repeat, "`suil apply --node a --force --batch 1 --user root`"),
            (OriginalVerb::Apply, NextCommand::DryRun, "`suil apply --node a --force --user root --dry-run`"),
            (OriginalVerb::Apply, NextCommand::Undo("r2".to_owned()), "`suil undo r2 --node a --user root`"),
            (undo(), NextCommand::Repeat, "`suil undo r1 --node a --force --batch 1 --user root`"),
            (undo(), NextCommand::Apply, "`suil apply --node a --user root`"),
            (OriginalVerb::Other, NextCommand::Repeat, "the command again with `--node a`"),
        ] {
            let [plan_flags, run_flags, access_flags] =
                ["--force", "--batch 1", "--user root"].map(|flags| flags.split(' ').map(str::to_owned).collect());
            let mut advice = Advice::for_node("a").command(command);

            advice.set_original(&OriginalCommand { verb, plan_flags, run_flags, access_flags });
            assert_eq!(advice.to_string(), wanted);
        }
    }
}
