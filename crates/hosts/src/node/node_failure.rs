//! Why a node cannot be used, from the messages of ssh, shells and sudo.

use super::transport::ssh_errors::classify_ssh_error;
use super::{NodeTarget, Transport, transport::ssh_options};
use std::time::Duration;
use suil_base::core::{Advice, Problem, duration::format_duration};

/// A problem with a node. The reason decides what the run does about it.
#[derive(Clone, Debug)]
pub struct NodeFailure {
    pub reason: NodeFailureReason,
    pub problem: Box<Problem>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum NodeFailureReason {
    /// No answer, connection refused, or unknown host name.
    Unreachable,
    /// The server, or its jump host, took the connection and did not greet in time.
    Late,
    /// The login was refused.
    Login,
    /// The host key is in no known-hosts file; see `host_key.rs`.
    UnknownHost,
    /// The host key differs from the known one.
    ChangedHost,
    /// The server was too busy for another login, also after retries.
    Busy,
    /// A kept connection gave no answer: suil tries a new one.
    Silent,
    /// The login shell did not start the session.
    Shell,
    /// sudo refused, or needs a password that suil does not have.
    Sudo,
    /// A timeout passed.
    Limit,
    /// The connection was lost.
    Lost,
    /// Another run is changing the node.
    Locked,
    /// A failure on the control machine, or in the session itself.
    Local,
}

impl From<NodeFailure> for Problem {
    fn from(failure: NodeFailure) -> Problem {
        *failure.problem
    }
}

impl NodeFailure {
    /// A failure that is not caused by the connection to the node.
    pub(crate) fn local(problem: Problem) -> NodeFailure {
        NodeFailure { reason: NodeFailureReason::Local, problem: Box::new(problem) }
    }

    pub(super) fn new(target: &NodeTarget, reason: NodeFailureReason, problem: Problem) -> NodeFailure {
        let problem = match target.place {
            Some(place) if problem.place.is_none() => problem.at(place),
            _ => problem,
        };

        // A question or an edit of the known hosts cannot overrule the data.
        let is_about_key = matches!(reason, NodeFailureReason::UnknownHost | NodeFailureReason::ChangedHost);
        if is_about_key && target.host_key.is_some() {
            let what = format!("node `{}`: its host key differs from `ssh_host_key`", target.node);
            let refusal =
                Problem::new(what).help("check the address, and that the server got this key when it was created");
            let problem = Box::new(Problem { place: problem.place, ..refusal });
            return NodeFailure { reason: NodeFailureReason::ChangedHost, problem };
        }
        NodeFailure { reason, problem: Box::new(problem) }
    }

    /// True if the node did not answer. A node that refuses the login has answered.
    pub fn is_unreachable(&self) -> bool {
        use NodeFailureReason::{Busy, Late, Limit, Lost, Silent, Unreachable};
        matches!(self.reason, Unreachable | Late | Busy | Silent | Limit | Lost)
    }

    /// The node was not read within `--plan-timeout`.
    pub fn late_plan(target: &NodeTarget, limit: Duration) -> NodeFailure {
        let what = format!("node `{}` was not read within {}", target.node, format_duration(limit));
        NodeFailure::new(
            target,
            NodeFailureReason::Limit,
            Problem::new(what).help("check the node, or raise `--plan-timeout`"),
        )
    }

    /// A program on this machine cannot be started.
    pub(super) fn cannot_start(target: &NodeTarget, program: &str, error: &std::io::Error) -> NodeFailure {
        let what = format!("node `{}`: cannot start `{program}`: {error}", target.node);
        NodeFailure::new(target, NodeFailureReason::Local, Problem::new(what))
    }

    /// The channel ended before the first answer of the session. `words` is the text on stderr, `noise` the text on
    /// stdout.
    pub(super) fn before_greeting(target: &NodeTarget, status: Option<i32>, words: &str, noise: &str) -> NodeFailure {
        let node = &target.node;
        let said = join_login_output(words, noise);
        if let Some(text) = find_expired_password_message(&format!("{noise}\n{words}")) {
            if text.contains(EXPIRED_ACCOUNT) {
                let problem = Problem::new(format!("node `{node}`: the account of the login user has expired"));
                return NodeFailure::new(target, NodeFailureReason::Login, problem.help("log in as another user"));
            }

            let what = format!("node `{node}`: the login user must change the password first: {text}");
            let help = format!(
                "log in with `{}` and change it, or give the user a key and a password that does not expire",
                target.login_command()
            );
            return NodeFailure::new(target, NodeFailureReason::Login, Problem::new(what).help(help));
        }
        if status == Some(255)
            && let Some(failure) = classify_ssh_error(target, words)
        {
            return failure;
        }
        let shell = last_line(noise).or_else(|| last_line(words));
        let what = match (&shell, status) {
            (Some(line), _) => format!("node `{node}`: the login shell refused: {line}"),
            (None, Some(status)) => {
                format!("node `{node}`: the login shell ended with status {status} and printed nothing")
            }
            (None, None) => format!("node `{node}`: the connection closed before the session started"),
        };
        let mut problem = Problem::new(what).expected("expected a login shell that runs `exec /bin/sh -c …`");
        if said.lines().count() > 1 {
            problem = problem.note(format!("it printed:\n{said}"));
        }
        let help = format!("check the login shell of the user with `{}`", target.test_command());
        NodeFailure::new(target, NodeFailureReason::Shell, problem.help(help))
    }

    /// The first answer of the session did not arrive in time.
    pub(super) fn no_greeting(target: &NodeTarget, seconds: u64, words: &str, noise: &str) -> NodeFailure {
        let node = &target.node;
        let said = join_login_output(words, noise);
        if let Some(text) = find_expired_password_message(&said) {
            return NodeFailure::before_greeting(target, None, &text, "");
        }
        let what = format!("node `{node}`: the session did not start within {seconds} s");
        let mut problem = Problem::new(what).expected("expected the login shell to start it");
        problem = match said.is_empty() {
            true => {
                problem.note("the node printed nothing: the login is slow (directory service, DNS), or the shell hangs")
            }
            false => problem.note(format!("the login shell printed:\n{said}")),
        };
        let help = format!("try `{}`; if the login is only slow, raise `connect_timeout`", target.test_command());
        NodeFailure::new(target, NodeFailureReason::Limit, problem.help(help))
    }

    /// A program of the connection was stopped when it used the terminal.
    pub(super) fn needs_terminal(target: &NodeTarget) -> NodeFailure {
        let what = format!("node `{}`: a program of its connection asks at the terminal by itself", target.node);
        let problem = Problem::new(what)
            .note(
                "suil only passes on the questions of OpenSSH 8.5 or later, not those of a `ProxyCommand` or of `exec`",
            )
            .help(format!("see the question with `{}`", target.test_command()));
        NodeFailure::new(target, NodeFailureReason::Login, problem)
    }

    /// The node did not answer a request for this number of seconds.
    pub(super) fn silent(target: &NodeTarget, doing: &str, seconds: u64) -> NodeFailure {
        let node = &target.node;
        let what = format!("node `{node}`: timed out after {seconds} s: it stopped answering in the middle of {doing}");
        let advice = Advice::for_node(node).repeat_after("check that the node is up, then ");
        NodeFailure::new(target, NodeFailureReason::Lost, Problem::new(what).advise(advice))
    }

    /// The machine behind a kept connection is gone, or has restarted.
    pub(super) fn silent_kept_connection(target: &NodeTarget) -> NodeFailure {
        let problem = Problem::new(format!("node `{}`: the open connection does not answer", target.node));
        NodeFailure::new(target, NodeFailureReason::Silent, problem)
    }

    /// The connection was lost later.
    pub(super) fn lost(target: &NodeTarget, doing: &str, words: &str) -> NodeFailure {
        if words.contains("not responding") {
            return NodeFailure::silent(target, doing, (3 * ssh_options::ALIVE).into());
        }
        let what = format!("node `{}`: connection closed in the middle of {doing}", target.node);
        let mut problem = Problem::new(what);
        if let Some(line) = last_line(words) {
            let speaker = if target.transport == Transport::Exec { "`exec`" } else { "ssh" };
            problem = problem.note(format!("{speaker} printed: {line}"));
        }
        let advice = Advice::for_node(&target.node).repeat_after("check on the node what was done, then ");
        NodeFailure::new(target, NodeFailureReason::Lost, problem.advise(advice))
    }

    /// The process that should answer no longer exists.
    pub(super) fn shell_killed(target: &NodeTarget, doing: &str) -> NodeFailure {
        let node = &target.node;
        let problem = Problem::new(format!("node `{node}`: the shell that ran {doing} was killed on the node"))
            .note("by a user of the node, or by the kernel, because memory or processes ran out")
            .note("its child processes may still be running")
            .advise(Advice::for_node(node).repeat_after("check on the node what was done, then "));
        // The node was reached, so the connection settings are right.
        NodeFailure { reason: NodeFailureReason::Lost, problem: Box::new(problem) }
    }
}

const EXPIRED_ACCOUNT: &str = "account has expired";

/// sshd and PAM require a new password first, and a session without a terminal cannot set one.
fn find_expired_password_message(text: &str) -> Option<String> {
    const SIGNS: &[&str] = &[
        "required to change your password",
        "password has expired",
        "Password change required",
        "Current password:",
        EXPIRED_ACCOUNT,
    ];
    text.lines().find(|line| SIGNS.iter().any(|sign| line.contains(sign))).map(|line| line.trim().to_owned())
}

pub(super) fn is_password_expired(noise: &str) -> bool {
    find_expired_password_message(noise).is_some()
}

pub(super) fn join_login_output(words: &str, noise: &str) -> String {
    let text = format!("{}\n{}", noise.trim(), words.trim());
    let text: String = text.trim().chars().filter(|c| !c.is_control() || *c == '\n').collect();
    let last: Vec<String> = text.lines().rev().take(12).map(|line| line.chars().take(300).collect()).collect();
    last.into_iter().rev().collect::<Vec<_>>().join("\n")
}

pub(super) fn last_line(text: &str) -> Option<String> {
    let line = text.lines().rev().map(str::trim).find(|line| !line.is_empty())?;
    Some(line.chars().filter(|c| !c.is_control()).take(300).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shell_that_refuses_is_not_called_unreachable() {
        let target = NodeTarget::new("web");
        let failure =
            NodeFailure::before_greeting(&target, Some(1), "banner\n", "This account is currently not available.\n");
        assert_eq!(failure.reason, NodeFailureReason::Shell);
        let what = "node `web`: the login shell refused: This account is currently not available.";
        assert_eq!(failure.problem.what, what);
        let failure = NodeFailure::before_greeting(&target, Some(2), "invalid option -- 'c'\n", "");
        assert!(failure.problem.what.ends_with("refused: invalid option -- 'c'"));
        let silent = NodeFailure::before_greeting(&target, Some(3), "", "");
        assert!(silent.problem.what.ends_with("ended with status 3 and printed nothing"));
    }

    #[test]
    fn colours_of_a_node_never_reach_the_terminal() {
        let failure = NodeFailure::no_greeting(&NodeTarget::new("web"), 9, "", "\u{1b}[31mred\u{1b}[0m\u{7}\n");
        assert!(failure.problem.notes.iter().all(|note| !note.text.contains(['\u{1b}', '\u{7}'])));
    }
}
