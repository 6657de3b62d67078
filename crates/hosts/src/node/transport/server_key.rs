//! Checks the key of a server for the built-in ssh client, by the rules of ssh.

use super::client_settings::ClientSettings;
use super::host_key;
use super::known_hosts::{KnownHostKeys, KnownHostLine, format_host_name};
use crate::node::{HostKey, NodeFailure, NodeFailureReason, NodeTarget};
use ::russh::Preferred;
use ::russh::keys::ssh_key::{Algorithm, PublicKey};
use parking_lot::Mutex;
use std::path::PathBuf;
use std::sync::Arc;
use suil_base::core::{OrderBy, Problem};

/// The known keys of one server, and the result of checking its key. Shared with the handler of russh.
#[derive(Clone)]
pub(crate) struct ServerKeyCheck {
    known: Arc<KnownHostKeys>,
    /// The name in known-hosts files.
    name: String,
    /// The file for new keys.
    file: Option<PathBuf>,
    status: Arc<Mutex<Option<ServerKeyStatus>>>,
}

#[derive(Clone)]
enum ServerKeyStatus {
    Known,
    Unknown(PublicKey),
    Changed(PublicKey, KnownHostLine),
    Revoked(PublicKey, PathBuf),
    /// A new key cannot be written, so a later change would not be noticed.
    NotSaved(Problem),
}

impl ServerKeyCheck {
    /// Reads the known keys of the server.
    pub fn new(target: &NodeTarget, settings: &ClientSettings) -> Result<ServerKeyCheck, NodeFailure> {
        let (host, port) = (&settings.host, settings.port);
        let known = KnownHostKeys::read(&settings.known_hosts, host, port).map_err(|(file, words)| {
            let what = format!("node `{}`: cannot read the known hosts in `{}`: {words}", target.node, file.display());
            NodeFailure::new(target, NodeFailureReason::Local, Problem::new(what))
        })?;
        Ok(ServerKeyCheck {
            known: Arc::new(known),
            name: format_host_name(host, port),
            file: settings.known_hosts.first().cloned(),
            status: Arc::default(),
        })
    }

    /// The algorithms to offer. Known types of keys come first, since a key of another type counts as changed.
    ///
    /// # Errors
    /// Why the built-in client cannot check the key of this server.
    pub fn choose_algorithms(&self) -> Result<Preferred, &'static str> {
        let lines = if self.known.keys.is_empty() { &self.known.keys_of_default_port } else { &self.known.keys };
        let known: Vec<Algorithm> = lines.iter().map(|line| line.key.algorithm()).collect();
        // russh verifies RSA only through the crate `rsa`, which has an open security advisory.
        let is_rsa = |algorithm: &Algorithm| matches!(algorithm, Algorithm::Rsa { .. });
        if known.is_empty() && self.known.has_authority {
            return Err("it cannot verify host certificates, and an authority signs the key of this host");
        }
        if !known.is_empty() && known.iter().all(is_rsa) {
            return Err("it cannot verify RSA host keys, and no other key of this host is known");
        }
        let mut order: Vec<Algorithm> = Preferred::DEFAULT.key.iter().filter(|one| !is_rsa(one)).cloned().collect();
        order.order_by_key(|algorithm| !known.contains(algorithm));
        Ok(Preferred { key: order.into(), ..Preferred::DEFAULT })
    }

    /// Checks the key that the server presents. With `learns`, an unknown key is added to the known-hosts file and
    /// accepted.
    pub fn accepts(&self, key: &PublicKey, learns: bool) -> bool {
        let status = match self.find_status(key) {
            ServerKeyStatus::Unknown(key) if learns => self.learn(key),
            status => status,
        };
        let accepted = matches!(status, ServerKeyStatus::Known);
        *self.status.lock() = Some(status);
        accepted
    }

    fn learn(&self, key: PublicKey) -> ServerKeyStatus {
        let (Some(file), Some(line)) = (&self.file, self.format_line(&key)) else {
            return ServerKeyStatus::Unknown(key);
        };
        match host_key::append_known_host(file, &line) {
            Ok(()) => ServerKeyStatus::Known,
            Err(error) => ServerKeyStatus::NotSaved(Problem::io("add a host key to", file, &error)),
        }
    }

    /// A revoked key is always refused, and one equal line makes a key known.
    fn find_status(&self, key: &PublicKey) -> ServerKeyStatus {
        let is_equal = |line: &&KnownHostLine| line.key.key_data() == key.key_data();
        if let Some(line) = self.known.revoked.iter().find(is_equal) {
            return ServerKeyStatus::Revoked(key.clone(), line.file.clone());
        }
        if self.known.keys.iter().any(|line| is_equal(&line)) {
            return ServerKeyStatus::Known;
        }
        // The server chooses which types it has, so a known key of any type makes this one a change.
        match self.known.keys.iter().min_by_key(|line| line.key.algorithm() != key.algorithm()) {
            Some(line) => ServerKeyStatus::Changed(key.clone(), line.clone()),
            None if self.known.keys_of_default_port.iter().any(|line| is_equal(&line)) => ServerKeyStatus::Known,
            None => ServerKeyStatus::Unknown(key.clone()),
        }
    }

    /// A line for a known-hosts file.
    fn format_line(&self, key: &PublicKey) -> Option<String> {
        Some(format!("{} {}", self.name, format_key(key)?))
    }

    /// The failure if the key was not accepted.
    pub fn explain_refusal(&self, target: &NodeTarget) -> Option<NodeFailure> {
        let status = self.status.lock().clone()?;
        match status {
            ServerKeyStatus::Known => None,
            ServerKeyStatus::NotSaved(problem) => Some(NodeFailure::new(target, NodeFailureReason::Local, problem)),
            ServerKeyStatus::Unknown(key) => {
                let mut failure = NodeFailure::before_greeting(target, Some(255), "Host key verification failed.", "");
                if let Some((kind, print)) = describe_key(&key) {
                    *failure.problem = failure.problem.note(format!("the node presents {kind} {print}"));
                }
                Some(failure)
            }
            ServerKeyStatus::Changed(key, line) => Some(explain_changed_key(target, &key, &line)),
            ServerKeyStatus::Revoked(key, file) => {
                let print = describe_key(&key).map(|(_, print)| print).unwrap_or_default();
                let what = format!("node `{}`: the host key of {} is revoked", target.node, target.address());
                let problem = Problem::new(what).note(format!("{print} is revoked in {}", file.display()));
                Some(NodeFailure::new(target, NodeFailureReason::ChangedHost, problem))
            }
        }
    }

    /// The unknown key that the server presented.
    pub fn unknown_key(&self, target: &NodeTarget) -> Option<HostKey> {
        let status = self.status.lock().clone()?;
        let ServerKeyStatus::Unknown(key) = status else { return None };
        let (kind, fingerprint) = describe_key(&key)?;
        let (lines, file) = (self.format_line(&key)?, self.file.clone()?);
        Some(HostKey { node: target.node.clone(), address: target.address(), kind, fingerprint, lines, file })
    }
}

fn explain_changed_key(target: &NodeTarget, key: &PublicKey, line: &KnownHostLine) -> NodeFailure {
    let print = |key: &PublicKey| describe_key(key).map(|(_, print)| print).unwrap_or_default();
    let words = format!(
        "REMOTE HOST IDENTIFICATION HAS CHANGED\n{}\nOffending key in {}:{}\n",
        print(key),
        line.file.display(),
        line.number
    );
    let known = print(&line.key);
    let mut failure = NodeFailure::before_greeting(target, Some(255), &words, "");
    if !failure.problem.notes.iter().any(|note| note.text.contains(&known)) {
        *failure.problem = failure.problem.note(format!("the known key is {known}"));
    }
    failure
}

/// The type and the base64 text of a key.
fn format_key(key: &PublicKey) -> Option<String> {
    let key = key.to_openssh().ok()?;
    Some(key.split_whitespace().take(2).collect::<Vec<&str>>().join(" "))
}

fn describe_key(key: &PublicKey) -> Option<(String, String)> {
    host_key::parse_known_host(&format!("host {}", format_key(key)?))
}
