//! Explains failures of sudo and doas.

use crate::node::{NodeFailure, NodeFailureReason, NodeTarget, PrivilegeEscalation, node_failure};
use suil_base::core::Problem;

/// True if sudo or sudo-rs asks for a password.
pub(crate) fn wants_password(noise: &str) -> bool {
    ["password is required", "interactive authentication is required"].iter().any(|words| noise.contains(words))
}

/// sudo needs a password, and suil has none and cannot prompt for one.
pub(crate) fn explain_missing_password(target: &NodeTarget) -> NodeFailure {
    let problem = Problem::new(format!("node `{}`: sudo needs a password", target.node))
        .expected("expected it from the terminal or from the environment")
        .help("set SUIL_SUDO_PASSWORD, or run suil in a terminal and enter it there");
    NodeFailure::new(target, NodeFailureReason::Sudo, problem)
}

/// The password was wrong, or right but not sufficient.
pub(crate) fn explain_refused_password(target: &NodeTarget, noise: &str) -> NodeFailure {
    if noise.contains("not in the sudoers file") || noise.contains("not allowed to") || noise.contains("may not run") {
        return explain_sudo_failure(target, "refused", noise);
    }
    let problem = Problem::new(format!("node `{}`: sudo refused the password", target.node))
        .note("suil tried it only once, so that the account is not locked")
        .help("run suil again; if SUIL_SUDO_PASSWORD is set, correct it first");
    NodeFailure::new(target, NodeFailureReason::Sudo, problem)
}

/// sudo is missing, or does not allow the user to run the session.
pub(crate) fn explain_sudo_failure(target: &NodeTarget, word: &str, noise: &str) -> NodeFailure {
    let node = &target.node;
    let tool = if target.escalation == PrivilegeEscalation::Doas { "doas" } else { "sudo" };
    let line = node_failure::last_line(noise).unwrap_or_else(|| "it printed nothing".to_owned());
    let rights = "suil runs `/bin/sh` as root: this needs at least `<user> ALL=(root) NOPASSWD: /bin/sh` in sudoers";
    let problem = if word == "missing" {
        let problem = Problem::new(format!("node `{node}`: `{tool}` is not installed, so suil cannot become root"));
        match tool {
            "sudo" => problem.help("log in as root, install sudo, or set `sudo: doas` or `sudo: false`"),
            _ => problem.help("log in as root, or set `sudo: true` or `sudo: false`"),
        }
    } else if noise.contains("must have a tty") {
        Problem::new(format!("node `{node}`: sudo requires a terminal (`requiretty`)"))
            .note(format!("it printed: {line}"))
            .help("add `Defaults:<user> !requiretty` to its sudoers; suil never opens a terminal")
    } else if tool == "doas" {
        Problem::new(format!("node `{node}`: doas refused: {line}"))
            .help("suil cannot enter a password for doas: permit the user with `nopass` in doas.conf")
    } else {
        Problem::new(format!("node `{node}`: sudo refused to run `/bin/sh` as root: {line}")).help(rights)
    };
    NodeFailure::new(target, NodeFailureReason::Sudo, problem)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_kinds_of_sudo_are_asked_again_with_a_password() {
        for (said, wants) in [
            ("sudo: a password is required", true),
            ("sudo: interactive authentication is required", true),
            ("deploy is not in the sudoers file.", false),
            ("sudo: I'm sorry deploy. I'm afraid I can't do that", false),
        ] {
            assert_eq!(wants_password(said), wants, "{said}");
        }
    }
}
