//! The destination of a node's connection, as `ssh -G` resolves it.
//!
//! ssh is asked for each node and each run. Only ssh knows how it rewrites a name, so no answer is shared or stored.

use super::ssh_options;
use crate::node::session::session_process;
use crate::node::{NodeFailure, NodeTarget};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use suil_base::core::digest;

/// The settings that ssh will use for one node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct SshDestination {
    /// Lines of `option value`.
    settings: String,
    /// The same for all jump hosts. They are read only for kept connections.
    jump_settings: String,
    /// The socket of an open master connection of the user to this node.
    pub(crate) user_master: Option<PathBuf>,
}

/// Jump hosts can name each other in a circle.
const MAX_JUMP_HOSTS: usize = 8;

impl SshDestination {
    /// Asks ssh.
    ///
    /// # Errors
    /// ssh does not start, or refuses its configuration.
    pub async fn resolve(target: &NodeTarget) -> Result<SshDestination, NodeFailure> {
        let settings = read_settings(target, &ssh_options::build_data_options(target), &target.login()).await?;
        let mut jump_settings = String::new();
        let mut pending = if target.persist.is_zero() { Vec::new() } else { list_jump_hosts(&settings) };
        for _ in 0..MAX_JUMP_HOSTS {
            let Some(host) = pending.pop() else { break };
            // If the settings of a jump host are wrong, the login reports it.
            let found = read_settings(target, &[], &host).await.unwrap_or_default();
            pending.extend(list_jump_hosts(&found));
            jump_settings.push_str(&found);
        }
        let user_master = find_open_master(target, &settings).await;
        Ok(SshDestination { settings, jump_settings, user_master })
    }

    fn get(&self, option: &str) -> Option<&str> {
        find_setting(&self.settings, option)
    }

    pub(crate) fn host(&self) -> Option<&str> {
        self.get("hostname")
    }

    pub(crate) fn port(&self) -> Option<u16> {
        self.get("port")?.parse().ok()
    }

    pub(crate) fn user(&self) -> Option<&str> {
        self.get("user")
    }

    /// `user@host`, as ssh writes it in its questions.
    pub(crate) fn account(&self) -> Option<String> {
        Some(format!("{}@{}", self.user()?, self.get("hostkeyalias").or(self.host())?))
    }

    pub(crate) fn jump_hosts(&self) -> Option<&str> {
        self.get("proxyjump")
    }

    /// The value is `no`, `yes` or the path of a socket.
    pub(crate) fn forwards_agent(&self) -> bool {
        self.get("forwardagent").is_some_and(|value| value != "no")
    }

    /// The file to which ssh would add a key. ssh prints the list without quotes, so a space only ends a path if
    /// another path begins after it.
    pub(crate) fn known_hosts_file(&self, home: Option<&Path>) -> Option<PathBuf> {
        let first = self.get("userknownhostsfile")?.split(" /").next()?.split(" ~/").next()?;
        Some(ssh_options::expand_home(first, home))
    }

    /// A digest of host, port, user, jump hosts and all other settings.
    pub(crate) fn digest(&self) -> String {
        digest::sha256(format!("{}\0{}", self.settings, self.jump_settings).as_bytes())
    }
}

/// The socket at the user's `ControlPath`, if it is open and surely leads to the node.
///
/// The user's own ssh does not know the data. If the data leads elsewhere and the path does not show that, the socket
/// may be that of another machine: the same private address behind another jump host, or another forwarded port.
async fn find_open_master(target: &NodeTarget, settings: &str) -> Option<PathBuf> {
    let path = find_setting(settings, "controlpath").filter(|path| UnixStream::connect(path).is_ok())?;
    let without_data = read_settings(target, &[], &target.login()).await.ok()?;
    let is_same = |options: &[&str]| {
        options.iter().all(|option| find_setting(settings, option) == find_setting(&without_data, option))
    };
    let is_same_route = is_same(&["hostname", "proxyjump", "proxycommand", "hostkeyalias"]);
    (is_same_route && (is_same(&["port"]) || !is_same(&["controlpath"]))).then(|| path.into())
}

async fn read_settings(target: &NodeTarget, options: &[String], host: &str) -> Result<String, NodeFailure> {
    let mut command = session_process::build_command("ssh");
    command.args(["-G", "-T"]).args(options).args(["--", host]);
    match session_process::run_process(&mut command).await {
        Ok(output) if output.status.success() => Ok(String::from_utf8_lossy(&output.stdout).into_owned()),
        Ok(output) => {
            let words = String::from_utf8_lossy(&output.stderr);
            Err(NodeFailure::before_greeting(target, output.status.code(), &words, ""))
        }
        Err(error) => Err(NodeFailure::cannot_start(target, "ssh", &error)),
    }
}

fn find_setting<'a>(settings: &'a str, option: &str) -> Option<&'a str> {
    settings.lines().find_map(|line| line.strip_prefix(option)?.strip_prefix(' ')).filter(|value| *value != "none")
}

/// The jump hosts, in the form of a destination that may have a port.
fn list_jump_hosts(settings: &str) -> Vec<String> {
    let hosts = find_setting(settings, "proxyjump").into_iter().flat_map(|hosts| hosts.split(','));
    hosts.map(|host| format!("ssh://{}", host.trim_start_matches("ssh://"))).collect()
}
