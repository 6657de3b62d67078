//! The questions of ssh, recognised by the texts of OpenSSH's `sshconnect.c` and `sshconnect2.c`.

use crate::node::{NodeFailure, NodeFailureReason, NodeTarget};
use suil_base::core::{Problem, shell};

/// A question that ssh asks during the login to a node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LoginQuestion {
    pub node: String,
    /// The words of ssh. A server may have written a part of them.
    pub text: String,
    pub kind: QuestionKind,
    /// The previous answer was wrong.
    pub is_repeated: bool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum QuestionKind {
    /// For the key file at this path.
    Passphrase(String),
    /// For this user of the node.
    NodePassword(String),
    /// For this `user@host`, which is not the node.
    JumpPassword(String),
    /// The key of a jump host is not known. The text has the fingerprint, so that an answer holds for no other key.
    HostKey { host: String, text: String },
    /// Any other question, such as a one-time code or a PIN.
    Other(String),
    /// A text that needs no answer, such as the request to touch a hardware key.
    Notice,
}

impl QuestionKind {
    /// `hint` is the value of `SSH_ASKPASS_PROMPT`, and `own_account` the `user@host` of the node.
    pub(super) fn parse(hint: &str, text: &str, own_account: Option<&str>) -> QuestionKind {
        let password = |account: &str| match account.rsplit_once('@') {
            Some((user, _)) if Some(account) == own_account => QuestionKind::NodePassword(user.to_owned()),
            _ => QuestionKind::JumpPassword(account.to_owned()),
        };
        let other = || QuestionKind::Other(text.to_owned());
        if hint == "none" {
            QuestionKind::Notice
        } else if let Some((account, words)) = text.strip_prefix('(').and_then(|rest| rest.split_once(") ")) {
            // The server wrote `words`, so they never select another account or a key.
            let words = words.trim().to_lowercase();
            if words == "password:" || words.starts_with("password for ") { password(account) } else { other() }
        } else if let Some(path) = text.strip_prefix("Enter passphrase for key '") {
            QuestionKind::Passphrase(path.trim_end().trim_end_matches("':").to_owned())
        } else if let Some(rest) = text.strip_prefix("The authenticity of host '") {
            let host = rest.split([' ', '\'']).next().unwrap_or_default().to_owned();
            QuestionKind::HostKey { host, text: text.to_owned() }
        } else {
            text.strip_suffix("'s password: ").map_or_else(other, password)
        }
    }
}

impl LoginQuestion {
    /// The failure of a login that got no answer to this question, for the reason `why`.
    pub(super) fn explain_missing_answer(&self, target: &NodeTarget, why: &str) -> NodeFailure {
        let (need, help) = match &self.kind {
            QuestionKind::Passphrase(path) => (
                format!("the key `{path}` needs its passphrase"),
                format!("add it to the ssh agent: `ssh-add {}`", shell::quote(path)),
            ),
            QuestionKind::NodePassword(user) => (
                format!("the login as `{user}` needs a password"),
                format!("install your key: `{}`", target.copy_key_command()),
            ),
            QuestionKind::JumpPassword(account) => (
                format!("the jump host needs the password of `{account}`"),
                "install your key there with `ssh-copy-id`".to_owned(),
            ),
            QuestionKind::HostKey { host, .. } => (
                format!("the host key of the jump host `{host}` is not known"),
                format!("compare its fingerprint and accept it: `{}`", target.test_command()),
            ),
            QuestionKind::Other(_) | QuestionKind::Notice => (
                "the login needs an answer".to_owned(),
                "run suil at a terminal, or log in first with `ControlMaster` in your ssh configuration".to_owned(),
            ),
        };
        let problem = Problem::new(format!("node `{}`: {need}, and {why}", target.node)).help(help);
        let problem = match self.kind {
            QuestionKind::HostKey { .. } | QuestionKind::Other(_) => {
                problem.note(format!("ssh asked: {}", self.text.trim()))
            }
            _ => problem,
        };
        NodeFailure::new(target, NodeFailureReason::Login, problem)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> QuestionKind {
        QuestionKind::parse("", text, Some("root@web"))
    }

    #[test]
    fn a_password_belongs_to_the_node_or_to_a_jump_host() {
        for text in ["root@web's password: ", "(root@web) Password: ", "(root@web) Password for root@gate:"] {
            assert_eq!(parse(text), QuestionKind::NodePassword("root".into()), "{text}");
        }
        assert_eq!(parse("root@gate's password: "), QuestionKind::JumpPassword("root@gate".into()));
    }

    #[test]
    fn a_server_cannot_ask_for_the_answers_that_others_got() {
        let passphrase = "Enter passphrase for key '/home/a/.ssh/id': ";
        assert_eq!(parse(passphrase), QuestionKind::Passphrase("/home/a/.ssh/id".into()));
        for words in [passphrase, "root@gate's password: ", "(root@gate) Password: ", "New password: "] {
            let text = format!("(root@web) {words}");
            assert_eq!(parse(&text), QuestionKind::Other(text));
        }
    }
}
