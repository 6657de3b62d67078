//! The command line of the system's ssh.

use super::control_socket;
use crate::node::{NodeFailure, NodeFailureReason, NodeTarget};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// A connection without a sign of life is dropped after three of these intervals, in seconds.
pub(crate) const ALIVE: u32 = 15;

/// Turns off settings of the user's configuration that make sense in a terminal, but not for a program.
const CHANNEL: [&str; 6] = [
    "RequestTTY=no",
    "RemoteCommand=none",
    "ClearAllForwardings=yes",
    "ForwardX11=no",
    // With a forwarded agent, root of the node could log in to other hosts. `ClearAllForwardings` does not turn it off.
    "ForwardAgent=no",
    "PermitLocalCommand=no",
];

/// The options of a session, without the host. They do not set key exchange, which is the user's choice.
///
/// # Errors
/// There is no folder for the socket of the master connection.
pub(crate) fn build_session_options(target: &NodeTarget) -> Result<Vec<String>, NodeFailure> {
    let mut args = vec!["-T".to_owned()];
    args.extend(build_options(target, "yes"));
    args.extend(to_arguments(CHANNEL));
    args.extend(build_master_options(target)?);
    Ok(args)
}

/// The options for a user at a terminal, where ssh may prompt.
///
/// A session with a forwarded agent does not use suil's master connection. That forwards no agent, and one that did
/// would keep the agent available on the node after the session.
///
/// # Errors
/// There is no folder for the socket of the master connection.
pub(crate) fn build_interactive_options(target: &NodeTarget) -> Result<Vec<String>, NodeFailure> {
    let mut args = build_options(target, "ask");
    let forwards_agent = target.destination.as_ref().is_some_and(|destination| destination.forwards_agent());
    let persist = if forwards_agent { Duration::ZERO } else { target.persist };
    args.extend(match control_socket::find_user_master(target) {
        Some(_) => to_arguments(["ControlMaster=no"]),
        None => build_master_options(&NodeTarget { persist, ..target.clone() })?,
    });
    Ok(args)
}

/// The options that the data sets. They cannot turn off the check of host keys.
pub(crate) fn build_data_options(target: &NodeTarget) -> Vec<String> {
    let mut args = to_arguments(target.options.iter().filter(|option| !is_reserved_option(option)));
    if let Some(port) = target.port {
        args.extend(["-p".to_owned(), port.to_string()]);
    }
    if let Some(key) = &target.key {
        args.extend(["-o", "IdentitiesOnly=yes", "-i", key].map(str::to_owned));
    }
    args
}

/// The options of all connections. ssh uses the first value of an option.
fn build_options(target: &NodeTarget, unknown_hosts: &str) -> Vec<String> {
    let checking = if target.accept_unknown_hosts { "accept-new" } else { unknown_hosts };
    let mut args = to_arguments([format!("StrictHostKeyChecking={checking}")]);
    args.extend(build_data_options(target));
    args.extend(to_arguments([
        // Many processes that rewrite one known-hosts file at once would lose lines.
        "UpdateHostKeys=no".to_owned(),
        format!("ConnectTimeout={}", target.connect_timeout.saturating_sub(target.spent).as_secs().max(1)),
        format!("ServerAliveInterval={ALIVE}"),
        "ServerAliveCountMax=3".to_owned(),
        // suil recognises failures by ssh's messages.
        "LogLevel=INFO".to_owned(),
    ]));
    args
}

fn build_master_options(target: &NodeTarget) -> Result<Vec<String>, NodeFailure> {
    let local = |problem| NodeFailure::new(target, NodeFailureReason::Local, problem);
    Ok(match control_socket::build_socket_path(target).map_err(local)? {
        None => to_arguments(["ControlMaster=no", "ControlPath=none"]),
        Some(path) => to_arguments([
            "ControlMaster=auto".to_owned(),
            format!("ControlPath={}", path.display()),
            format!("ControlPersist={}", target.persist.as_secs()),
        ]),
    })
}

/// Puts `-o` before each option.
pub(crate) fn to_arguments(options: impl IntoIterator<Item = impl Into<String>>) -> Vec<String> {
    options.into_iter().flat_map(|option| ["-o".to_owned(), option.into()]).collect()
}

/// Options that only suil sets.
fn is_reserved_option(option: &str) -> bool {
    let name = option.split(['=', ' ', '\t']).next().unwrap_or_default();
    ["StrictHostKeyChecking", "BatchMode", "ControlMaster", "ControlPath", "ControlPersist", "RequestTTY"]
        .iter()
        .any(|own| own.eq_ignore_ascii_case(name))
}

/// Resolves `~/` in the path of an option.
pub(crate) fn expand_home(path: &str, home: Option<&Path>) -> PathBuf {
    match (path.strip_prefix("~/"), home) {
        (Some(rest), Some(home)) => home.join(rest),
        _ => PathBuf::from(path),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn host_keys_are_checked_whatever_the_data_says() {
        let mut target = NodeTarget::new("web");
        target.options = vec!["StrictHostKeyChecking=no".to_owned(), "ProxyJump=gate".to_owned()];
        let args = build_session_options(&target).expect("arguments").join(" ");
        assert!(args.contains("StrictHostKeyChecking=yes") && !args.contains("StrictHostKeyChecking=no"));
        assert!(args.contains("ProxyJump=gate") && !args.contains("KexAlgorithms"));
        target.accept_unknown_hosts = true;
        assert!(
            build_session_options(&target).expect("arguments").join(" ").contains("StrictHostKeyChecking=accept-new")
        );
    }
}
