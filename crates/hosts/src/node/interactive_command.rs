//! `suil ssh`: the command that opens a terminal on a node, with the connection settings of suil.

use super::{NodeTarget, Transport, UserScript, transport::ssh_options};
use std::os::unix::process::CommandExt;
use suil_base::core::{Problem, own_variables::remove_private_variables, shell};

/// A command line for interactive use.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct InteractiveCommand {
    words: Vec<String>,
}

/// Programs with an option `-t` that gives a terminal in a container.
const CONTAINERS: [&str; 5] = ["docker", "podman", "nerdctl", "kubectl", "oc"];

impl InteractiveCommand {
    /// Builds the command line for `target`. It runs `command`, or a shell if `command` is empty. `own` is the login
    /// shell of suil's user, for a node that is this machine. `terminal` is true if suil has a terminal.
    ///
    /// # Errors
    /// The `exec` command cannot take a command, or there is no folder for a control socket.
    pub fn to_target(
        target: &NodeTarget,
        command: &[String],
        own: &str,
        terminal: bool,
    ) -> Result<InteractiveCommand, Problem> {
        let text = (!command.is_empty()).then(|| UserScript::from_words(command).text);
        let words = match target.transport {
            Transport::Auto | Transport::Openssh | Transport::Russh => {
                let mut words = vec!["ssh".to_owned()];
                words.extend(ssh_options::build_interactive_options(target).map_err(|failure| *failure.problem)?);
                if text.is_some() && terminal {
                    words.push("-t".to_owned());
                }
                words.extend(["--".to_owned(), target.login()]);
                words.extend(text);
                words
            }
            Transport::Local => {
                let shell = target.exec.first().map_or(own, String::as_str).to_owned();
                let words = [shell].into_iter().chain(target.exec.iter().skip(1).cloned());
                words.chain(text.into_iter().flat_map(|text| ["-c".to_owned(), text])).collect()
            }
            Transport::Exec => build_exec_command(target, text, terminal)?,
        };
        Ok(InteractiveCommand { words })
    }

    /// The command line as a user would type it.
    pub fn line(&self) -> String {
        shell::join(self.words.iter().map(String::as_str))
    }

    /// Replaces suil by this command, so the exit code is that of the command.
    pub fn exec(self) -> Problem {
        let Some((program, args)) = self.words.split_first() else { return Problem::new("the command is empty") };
        #[allow(clippy::disallowed_methods)]
        let mut command = std::process::Command::new(program);
        remove_private_variables(&mut command);
        tracing::debug!("command: {}", self.line());
        let error = command.args(args).exec();
        match error.kind() {
            std::io::ErrorKind::NotFound => Problem::new(format!("the program `{program}` is not installed")),
            _ => Problem::io("start", program.as_ref(), &error),
        }
    }
}

/// The command for a shell, with a terminal if the program is known to support one.
fn build_exec_command(target: &NodeTarget, text: Option<String>, terminal: bool) -> Result<Vec<String>, Problem> {
    let mut words = match target.exec.as_slice() {
        // A line with only plain words can be split.
        [_, flag, line] if flag == "-c" && !line.contains(|c: char| "'\"\\$`|&;<>(){}*?[]~#\n".contains(c)) => {
            line.trim_start_matches("exec ").split_whitespace().map(str::to_owned).collect()
        }
        words => words.to_vec(),
    };
    let base = |word: &String| word.rsplit('/').next().unwrap_or_default().to_owned();
    let container = words.first().is_some_and(|first| CONTAINERS.contains(&base(first).as_str()));
    if let (true, true, Some(at)) = (terminal, container, words.iter().position(|word| word == "exec")) {
        words.insert(at + 1, "-t".to_owned());
    }
    if let Some(text) = text {
        if !words.last().is_some_and(|last| base(last).ends_with("sh")) {
            let line = shell::join(words.iter().map(String::as_str));
            let what = format!("node `{}`: cannot pass a command to `{line}`", target.node);
            return Err(Problem::new(what)
                .note("the command in `exec` does not end with a shell")
                .help(format!("open a shell without a command: `suil ssh {}`", target.node)));
        }
        words.extend(["-c".to_owned(), text]);
    }
    Ok(words)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(transport: Transport, exec: &[&str], command: &[&str], terminal: bool) -> String {
        let mut target = NodeTarget::new("web");
        (target.transport, target.persist) = (transport, std::time::Duration::ZERO);
        target.exec = exec.iter().map(|word| (*word).to_owned()).collect();
        let command: Vec<String> = command.iter().map(|word| (*word).to_owned()).collect();
        InteractiveCommand::to_target(&target, &command, "/bin/zsh", terminal)
            .map_or_else(|problem| problem.what, |hand| hand.line())
    }

    #[test]
    fn ssh_may_ask_a_person_and_gives_a_command_a_terminal() {
        let shell = line(Transport::Openssh, &[], &[], true);
        assert!(shell.starts_with("ssh -o StrictHostKeyChecking=ask ") && shell.ends_with(" -- web"), "{shell}");
        assert!(!shell.contains("BatchMode") && !shell.contains("RequestTTY") && !shell.contains(" -T"), "{shell}");
        let command = line(Transport::Russh, &[], &["ls", "a;b"], true);
        assert!(command.ends_with(&format!(" -t -- web {}", shell::quote("ls 'a;b'"))), "{command}");
        assert!(!line(Transport::Openssh, &[], &["ls"], false).contains(" -t "));
    }

    #[test]
    fn other_transports_give_their_own_shell() {
        assert_eq!(line(Transport::Local, &[], &[], true), "/bin/zsh");
        assert_eq!(line(Transport::Local, &[], &["ls -l | wc"], true), "/bin/zsh -c 'ls -l | wc'");
        let docker = ["/bin/sh", "-c", "exec docker exec -i web sh"];
        assert_eq!(line(Transport::Exec, &docker, &[], true), "docker exec -t -i web sh");
        assert_eq!(line(Transport::Exec, &docker, &["ls"], false), "docker exec -i web sh -c ls");
        assert_eq!(line(Transport::Exec, &["machinectl", "login", "web"], &[], true), "machinectl login web");
        assert!(
            line(Transport::Exec, &["serial", "web"], &["ls"], true).starts_with("node `web`: cannot pass a command")
        );
    }
}
