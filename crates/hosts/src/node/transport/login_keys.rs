//! Chooses the keys with which the built-in ssh client logs in.

use super::client_settings::ClientSettings;
use ::russh::keys::agent::AgentIdentity;
use ::russh::keys::agent::client::AgentClient;
use ::russh::keys::ssh_key::{Algorithm, PrivateKey, PublicKey};
use ::russh::keys::{load_public_key, load_secret_key};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The keys that can be offered to a server.
#[derive(Default)]
pub(crate) struct LoginKeys {
    pub keys: Vec<LoginKey>,
    /// Why other keys are not used, for the message of a refused login.
    pub notes: Vec<String>,
}

pub(crate) enum LoginKey {
    File(PathBuf, Arc<PrivateKey>),
    /// A key with which the agent signs, and its comment.
    Agent(PublicKey, String),
}

/// russh signs with RSA key files only through the crate `rsa`, which has an open security advisory.
const RSA: &str = "the built-in client does not sign with RSA key files; use an ed25519 key, or `transport: openssh`";

impl LoginKeys {
    pub async fn collect(settings: &ClientSettings) -> LoginKeys {
        let mut found = LoginKeys::default();
        let mut identities = found.list_agent_keys(settings.agent.as_deref()).await;
        let mut files = Vec::new();
        for path in &settings.key_files {
            let known = read_public_key(path);
            let at =
                identities.iter().position(|(key, _)| known.as_ref().is_some_and(|k| k.key_data() == key.key_data()));
            if let Some((key, comment)) = at.map(|at| identities.remove(at)) {
                found.keys.push(LoginKey::Agent(key, comment));
            } else if path.exists() {
                files.extend(found.read_key_file(path));
            }
            if add_suffix(path, "-cert.pub").exists() {
                found.notes.push(format!("the built-in client does not use the certificate of {}", path.display()));
            }
        }
        let others = identities.into_iter().map(|(key, comment)| LoginKey::Agent(key, comment));
        match settings.key_files_first {
            true => found.keys.extend(files.into_iter().chain(others)),
            false => found.keys.extend(others.chain(files)),
        }
        found
    }

    /// The keys of the agent that sign as any other key does.
    async fn list_agent_keys(&mut self, socket: Option<&Path>) -> Vec<(PublicKey, String)> {
        let Some(socket) = socket else { return Vec::new() };
        let mut agent = match AgentClient::connect_uds(socket).await {
            Ok(agent) => agent,
            Err(error) => {
                self.notes.push(format!("the agent at {} does not answer: {error}", socket.display()));
                return Vec::new();
            }
        };
        let identities = match agent.request_identities().await {
            Ok(identities) => identities,
            Err(error) => {
                self.notes.push(format!("the keys of the agent cannot be read: {error}"));
                return Vec::new();
            }
        };
        let mut keys = Vec::new();
        for identity in identities {
            match identity {
                AgentIdentity::PublicKey { key, comment } if is_plain(&key.algorithm()) => keys.push((key, comment)),
                AgentIdentity::PublicKey { comment, .. } | AgentIdentity::Certificate { comment, .. } => {
                    self.notes.push(format!("`{comment}` of the agent is a hardware key or a certificate"));
                }
            }
        }
        keys
    }

    /// Reads a private key that is not in the agent.
    fn read_key_file(&mut self, path: &Path) -> Option<LoginKey> {
        let shown = path.display();
        let why = match load_secret_key(path, None) {
            Ok(_) if is_open_to_others(path) => format!("other users have access to {shown}: `chmod 600 {shown}`"),
            Ok(key) if is_plain(&key.algorithm()) && !matches!(key.algorithm(), Algorithm::Rsa { .. }) => {
                return Some(LoginKey::File(path.to_owned(), Arc::new(key)));
            }
            Ok(key) if matches!(key.algorithm(), Algorithm::Rsa { .. }) => format!("{shown}: {RSA}"),
            Ok(_) => format!("{shown} is a hardware key"),
            Err(_) if is_rsa_key(path) => format!("{shown}: {RSA}"),
            Err(::russh::keys::Error::KeyIsEncrypted) => {
                format!("{shown} is locked with a passphrase: add it to the agent, `ssh-add {shown}`")
            }
            Err(error) => format!("{shown} cannot be used: {error}"),
        };
        self.notes.push(why);
        None
    }
}

/// The rule by which ssh refuses a private key.
fn is_open_to_others(path: &Path) -> bool {
    path.metadata().is_ok_and(|file| file.uid() == rustix::process::getuid().as_raw() && file.mode() & 0o077 != 0)
}

fn is_plain(algorithm: &Algorithm) -> bool {
    matches!(algorithm, Algorithm::Ed25519 | Algorithm::Ecdsa { .. } | Algorithm::Rsa { .. })
}

/// The public key of a key file, which may be locked with a passphrase. The file itself may be the public key.
fn read_public_key(path: &Path) -> Option<PublicKey> {
    let text = std::fs::read(path).unwrap_or_default();
    let own = PrivateKey::from_openssh(&text).ok().map(|key| key.public_key().clone());
    own.or_else(|| load_public_key(path).ok()).or_else(|| load_public_key(add_suffix(path, ".pub")).ok())
}

fn is_rsa_key(path: &Path) -> bool {
    let text = std::fs::read_to_string(path).unwrap_or_default();
    text.contains("BEGIN RSA PRIVATE KEY") || read_public_key(path).is_some_and(|key| key.algorithm().is_rsa())
}

fn add_suffix(path: &Path, suffix: &str) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(suffix);
    name.into()
}
