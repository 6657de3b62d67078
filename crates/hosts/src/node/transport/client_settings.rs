//! The settings of the built-in ssh client for one node.

use super::ssh_options::expand_home;
use crate::node::{NodeFailure, NodeFailureReason, NodeTarget, SessionContext};
use std::path::PathBuf;
use suil_base::core::Problem;

/// Everything that the built-in client has to know to log in to a node.
#[derive(Clone, Debug)]
pub(crate) struct ClientSettings {
    pub host: String,
    pub port: u16,
    /// The login user; `None` is the local user.
    pub user: Option<String>,
    /// The known-hosts files. New keys are added to the first one.
    pub known_hosts: Vec<PathBuf>,
    pub key_files: Vec<PathBuf>,
    /// The key files are tried before the other keys of the agent.
    pub key_files_first: bool,
    /// The socket of the ssh agent.
    pub agent: Option<PathBuf>,
}

/// The user's key files that are tried if no key is set.
const KEY_FILES: [&str; 3] = ["id_ed25519", "id_ecdsa", "id_rsa"];

impl ClientSettings {
    /// Reads the settings from the data. ssh's configuration has no effect.
    ///
    /// # Errors
    /// The data has an option that the built-in client does not support.
    pub fn from_target(target: &NodeTarget, context: &SessionContext) -> Result<ClientSettings, NodeFailure> {
        if let Some(option) = target.options.iter().find(|option| find_known_hosts_option(option).is_none()) {
            let what = format!(
                "node `{}`: the built-in ssh client (`russh`) does not support the option `{option}`",
                target.node
            );
            let help = "use the system's ssh, `transport: openssh`: it supports every option and reads `~/.ssh/config`";
            return Err(NodeFailure::new(target, NodeFailureReason::Local, Problem::new(what).help(help)));
        }
        let expand = |path: &str| expand_home(path, context.home.as_deref());
        let folder = context.home.as_ref().map(|home| home.join(".ssh"));
        let own: Vec<PathBuf> = match target.options.iter().find_map(|option| find_known_hosts_option(option)) {
            Some(files) => split_paths(files).into_iter().map(expand).collect(),
            None => folder.iter().map(|folder| folder.join("known_hosts")).collect(),
        };
        let key_files = match (&target.key, &folder) {
            (Some(key), _) => vec![expand(key)],
            (None, Some(folder)) => KEY_FILES.map(|name| folder.join(name)).into(),
            (None, None) => Vec::new(),
        };
        Ok(ClientSettings {
            host: target.host_name().to_owned(),
            port: target.port.unwrap_or(22),
            user: target.resolved_user(),
            known_hosts: own.into_iter().chain([PathBuf::from("/etc/ssh/ssh_known_hosts")]).collect(),
            key_files,
            key_files_first: target.key.is_some(),
            agent: context.agent.clone(),
        })
    }
}

/// Splits a list of paths at spaces outside of double quotes. The path of an existing file needs no quotes.
fn split_paths(list: &str) -> Vec<&str> {
    if std::path::Path::new(list).is_file() {
        return vec![list];
    }
    let parts = list.split('"').enumerate();
    parts.flat_map(|(at, part)| if at % 2 == 1 { vec![part] } else { part.split_whitespace().collect() }).collect()
}

/// The value of the only option that the transport `russh` supports.
fn find_known_hosts_option(option: &str) -> Option<&str> {
    let (key, value) = option.split_once(['=', ' '])?;
    key.trim().eq_ignore_ascii_case("UserKnownHostsFile").then(|| value.trim())
}
