//! Connects with the system's ssh, so that `~/.ssh/config`, agents, jump hosts, certificates and hardware keys work as
//! in a terminal.

use super::connector::{BoxFuture, NodeConnection, NodeConnector, StderrTail};
use super::kept_connection::{close_kept_connection, open_kept_connection};
use super::ssh_options::{build_session_options, to_arguments};
use super::{control_socket, host_key};
use crate::node::session::{session_process, session_program};
use crate::node::{HostKey, NodeFailure, NodeFailureReason, NodeTarget, PrivilegeEscalation, SessionContext};
use std::time::Duration;
use suil_base::core::{Problem, shell};
use tokio::process::Command;

pub(crate) struct OpensshConnector;

impl NodeConnector for OpensshConnector {
    fn open<'a>(
        &'a self,
        target: &'a NodeTarget,
        context: &'a SessionContext,
    ) -> BoxFuture<'a, Result<NodeConnection, NodeFailure>> {
        Box::pin(async move {
            let stderr = StderrTail::new(&target.node, context);
            if let Some(socket) = control_socket::find_master(target).filter(|_| target.spent.is_zero()) {
                let is_root = has_quiet_sudo(target, context);
                let command = match is_root {
                    true => session_program::ROOT_START_COMMAND,
                    false => session_program::WAITING_START_COMMAND,
                };
                let opened = open_kept_connection(&socket, command, stderr.clone());
                match tokio::time::timeout(target.kept_connection_limit(), opened).await {
                    Ok(Ok(connection)) => return Ok(NodeConnection { is_root, ..connection }),
                    // ssh connects by itself, or explains why it cannot.
                    Ok(Err(_)) => {}
                    Err(_) => return Err(NodeFailure::silent_kept_connection(target)),
                }
            }
            let mut ssh = build_ssh_command(target, &[], session_program::START_COMMAND)?;
            session_process::start_process(&mut ssh, stderr, false)
                .map_err(|error| NodeFailure::cannot_start(target, "ssh", &error))
        })
    }

    fn host_key<'a>(
        &'a self,
        target: &'a NodeTarget,
        context: &'a SessionContext,
    ) -> BoxFuture<'a, Result<HostKey, NodeFailure>> {
        Box::pin(fetch_host_key(target, context))
    }

    fn forget<'a>(&'a self, target: &'a NodeTarget) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            // A master connection of the user is never closed.
            if let Ok(Some(socket)) = control_socket::build_socket_path(target) {
                close_kept_connection(&socket).await;
            }
        })
    }
}

/// The ssh process that runs `command` on the node. The options in `first` win against all others.
fn build_ssh_command(target: &NodeTarget, first: &[&str], command: &str) -> Result<Command, NodeFailure> {
    let mut ssh = session_process::build_command("ssh");
    ssh.args(to_arguments(first.iter().copied()));
    match &target.askpass {
        Some(askpass) => askpass.configure(&mut ssh),
        None => _ = ssh.args(["-o", "BatchMode=yes"]),
    }
    ssh.args(build_session_options(target)?).args(["--", &target.login()]);
    tracing::trace!("{}: ssh {}", target.node, shell::join(ssh.as_std().get_args().filter_map(|word| word.to_str())));
    ssh.arg(command);
    Ok(ssh)
}

/// True if the login user is likely to become root without a password: nothing shows the opposite yet.
fn has_quiet_sudo(target: &NodeTarget, context: &SessionContext) -> bool {
    target.escalation == PrivilegeEscalation::Sudo
        && !target.sudo_refused
        && target.resolved_user().is_some_and(|user| user != "root")
        && context.sudo.get().is_none()
}

/// Lets ssh write the key to a temporary file, so that all of the user's settings apply, jump hosts included.
async fn fetch_host_key(target: &NodeTarget, context: &SessionContext) -> Result<HostKey, NodeFailure> {
    let failed = |why: &str| {
        let what = format!("node `{}`: cannot read its host key: {why}", target.node);
        NodeFailure::new(target, NodeFailureReason::Local, Problem::new(what))
    };
    let aside = tempfile::NamedTempFile::new().map_err(|error| failed(&error.to_string()))?;
    let first = [
        &format!("UserKnownHostsFile=\"{}\"", aside.path().display()),
        "GlobalKnownHostsFile=/dev/null",
        "StrictHostKeyChecking=accept-new",
        "PreferredAuthentications=none",
    ];
    let mut ssh = build_ssh_command(&NodeTarget { persist: Duration::ZERO, ..target.clone() }, &first, "true")?;
    let output = session_process::run_process(&mut ssh).await.map_err(|error| failed(&error.to_string()))?;
    // With CheckHostIP, ssh writes one line for the name and one for the address. Without the first, the host would
    // stay unknown.
    let lines = std::fs::read_to_string(aside.path()).unwrap_or_default().trim_end().to_owned();
    let Some((kind, fingerprint)) = host_key::parse_known_host(lines.lines().last().unwrap_or_default()) else {
        let words = String::from_utf8_lossy(&output.stderr);
        return Err(NodeFailure::before_greeting(target, output.status.code(), &words, ""));
    };
    let file = target.destination.as_ref().and_then(|found| found.known_hosts_file(context.home.as_deref()));
    let file = file.ok_or_else(|| failed("the ssh configuration has no known-hosts file"))?;
    Ok(HostKey { node: target.node.clone(), address: target.address(), kind, fingerprint, lines, file })
}
