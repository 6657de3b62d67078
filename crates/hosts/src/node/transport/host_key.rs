//! Unknown host keys: read from one node after the other, shown together, and added only if the user or a setting
//! accepts them.

use super::control_socket::find_socket_folder;
use super::prompts::LoginDialogue;
use crate::node::session::login::{build_connector, resolve_target};
use crate::node::{NodeFailure, NodeTarget, SessionContext};
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD};
use sha2::{Digest, Sha256};
use std::io::Write;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use suil_base::core::{Problem, digest, file};

/// A host key that is not in any known-hosts file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct HostKey {
    pub node: String,
    /// `host:port`.
    pub address: String,
    /// `ED25519`, `ECDSA`, …
    pub kind: String,
    /// `SHA256:…`, as ssh prints it.
    pub fingerprint: String,
    /// The lines for the known-hosts file.
    pub lines: String,
    /// The known-hosts file in the user's configuration.
    pub file: PathBuf,
}

/// Reads the host keys of nodes whose session failed with [`crate::node::NodeFailureReason::UnknownHost`], in the given
/// order. Does not log in or write anything.
pub async fn fetch_host_keys(targets: &[&NodeTarget], context: &SessionContext) -> Vec<Result<HostKey, Problem>> {
    let mut keys = Vec::new();
    for target in targets {
        let _turn = context.pace.acquire().await;
        keys.push(fetch_host_key(target, context).await.map_err(Problem::from));
    }
    keys
}

async fn fetch_host_key(target: &NodeTarget, context: &SessionContext) -> Result<HostKey, NodeFailure> {
    let fetch = |target: NodeTarget| async move { build_connector(target.transport).host_key(&target, context).await };
    // A jump host may ask questions.
    LoginDialogue::run(&resolve_target(target, context).await?, context, fetch).await
}

/// Adds keys to their known-hosts files.
pub fn accept_host_keys(keys: &[HostKey]) -> Result<(), Problem> {
    for key in keys {
        append_known_host(&key.file, &key.lines)
            .map_err(|error| Problem::io("add a host key to", &key.file, &error))?;
    }
    Ok(())
}

/// The type and the base64 of a public key, without its comment.
pub(crate) fn parse_host_key(text: &str) -> Option<String> {
    let mut words = text.split_whitespace();
    let (kind, key) = (words.next()?, words.next()?);
    STANDARD.decode(key).ok()?.get(4..)?.starts_with(kind.as_bytes()).then(|| format!("{kind} {key}"))
}

/// Makes both clients check the host key of the data, in place of the user's known hosts.
pub(crate) fn pin_host_key(target: &mut NodeTarget) -> Result<(), Problem> {
    let Some(key) = &target.host_key else { return Ok(()) };

    // Without an extension, another run would remove it as a dead socket.
    let path = find_socket_folder()?.join(format!("{}.known_hosts", digest::sha256(key.as_bytes())));
    file::write_unsynced(&path, format!("* {key}\n").as_bytes(), 0o600)?;

    // The first value of an option wins.
    target.options.insert(0, format!("UserKnownHostsFile={}", path.display()));
    target.accept_unknown_hosts = false;
    Ok(())
}

pub(crate) fn append_known_host(file: &Path, line: &str) -> std::io::Result<()> {
    if let Some(folder) = file.parent() {
        std::fs::DirBuilder::new().recursive(true).mode(0o700).create(folder)?;
    }
    let unfinished = std::fs::read(file).is_ok_and(|bytes| bytes.last().is_some_and(|b| *b != b'\n'));
    let mut out = std::fs::OpenOptions::new().append(true).create(true).mode(0o600).open(file)?;
    let text = format!("{}{}\n", if unfinished { "\n" } else { "" }, line.trim_end());
    // One write, since ssh may append to the same file at the same time.
    out.write_all(text.as_bytes())
}

/// The type and fingerprint of the key in a line `hosts type base64 …` of a known-hosts file.
pub(crate) fn parse_known_host(line: &str) -> Option<(String, String)> {
    let mut fields = line.split_whitespace().skip_while(|field| field.starts_with('@')).skip(1);
    let (kind, key) = (fields.next()?, fields.next()?);
    let kind = kind.split("-nistp").next().unwrap_or(kind);
    let kind = kind.trim_start_matches("ssh-").trim_start_matches("ecdsa-sha2").trim_start_matches("sk-");
    let kind = if kind.is_empty() { "ECDSA".to_owned() } else { kind.to_uppercase() };
    Some((kind, compute_fingerprint(key)?))
}

/// The fingerprint of a key as ssh prints it: `SHA256:…`. `key` is the base64 of a known-hosts line.
pub(crate) fn compute_fingerprint(key: &str) -> Option<String> {
    let blob = STANDARD.decode(key).ok()?;
    Some(format!("SHA256:{}", STANDARD_NO_PAD.encode(Sha256::digest(&blob))))
}

#[cfg(test)]
mod tests {
    use super::*;

    const LINE: &str = "host ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJdD7y3aLq454yWBdwLWbieU1ebz9/cu7/QEXn9OIeZJ";

    #[test]
    fn a_key_is_described_as_ssh_does_it() {
        let (kind, print) = parse_known_host(LINE).expect("a key");
        assert_eq!(kind, "ED25519");
        assert!(print.starts_with("SHA256:") && print.len() == 50, "{print}");
        assert_eq!(parse_known_host(&format!("@revoked {LINE}")), parse_known_host(LINE));
        let ecdsa = LINE.replace("ssh-ed25519", "ecdsa-sha2-nistp256");
        assert_eq!(parse_known_host(&ecdsa).expect("a key").0, "ECDSA");
    }

    #[test]
    fn keys_are_added_on_lines_of_their_own() {
        let folder = tempfile::tempdir().expect("folder");
        let file = folder.path().join("new/known_hosts");
        append_known_host(&file, "a b c").expect("added");
        std::fs::write(&file, "x y z").expect("written");
        append_known_host(&file, "a b c").expect("added");
        assert_eq!(std::fs::read_to_string(&file).expect("file"), "x y z\na b c\n");
    }
}
