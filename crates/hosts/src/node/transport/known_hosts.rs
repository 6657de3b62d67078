//! Reads known-hosts files as ssh does: as bytes, ignoring lines that it does not understand.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use russh::keys::parse_public_key_base64;
use russh::keys::ssh_key::PublicKey;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use suil_base::core::digest::hmac_sha1;

/// A line with a key.
#[derive(Debug, Clone)]
pub(crate) struct KnownHostLine {
    pub file: PathBuf,
    /// The line number, from one.
    pub number: usize,
    pub key: PublicKey,
}

/// The lines of known-hosts files that concern one host.
#[derive(Default)]
pub(crate) struct KnownHostKeys {
    /// The keys of the host.
    pub keys: Vec<KnownHostLine>,
    /// Keys of the same host on port 22. ssh accepts them if it knows none for the port.
    pub keys_of_default_port: Vec<KnownHostLine>,
    /// Keys that are revoked, for all hosts.
    pub revoked: Vec<KnownHostLine>,
    /// An authority signs the key of this host.
    pub has_authority: bool,
}

impl KnownHostKeys {
    /// Reads the lines for `host` from all `files`. A file that is missing or may not be read has none.
    pub fn read(files: &[PathBuf], host: &str, port: u16) -> Result<KnownHostKeys, (PathBuf, String)> {
        let mut found = KnownHostKeys::default();
        for file in files {
            match std::fs::read(file) {
                Ok(bytes) => found.add_lines(file, &bytes, host, port),
                Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::PermissionDenied) => {}
                Err(error) => return Err((file.clone(), error.to_string())),
            }
        }
        Ok(found)
    }

    fn add_lines(&mut self, file: &Path, bytes: &[u8], host: &str, port: u16) {
        for (at, line) in bytes.split(|byte| *byte == b'\n').enumerate() {
            let line = String::from_utf8_lossy(line);
            let mut fields = line.split_whitespace().peekable();
            let marker = fields.next_if(|field| field.starts_with('@'));
            let Some(hosts) = fields.next().filter(|hosts| !hosts.starts_with('#')) else { continue };
            // A file may have thousands of lines, so a key is only parsed if it is needed.
            let list = match marker {
                None if names_host(hosts, host, port) => &mut self.keys,
                None if port != 22 && names_host(hosts, host, 22) => &mut self.keys_of_default_port,
                Some("@revoked") => &mut self.revoked,
                Some("@cert-authority") => {
                    self.has_authority |= names_host(hosts, host, port) || names_host(hosts, host, 22);
                    continue;
                }
                _ => continue,
            };
            if let Some(key) = fields.nth(1).and_then(|key| parse_public_key_base64(key).ok()) {
                list.push(KnownHostLine { file: file.to_owned(), number: at + 1, key });
            }
        }
    }
}

/// True if the first field of a line names the host: by `name`, `[name]:port`, a pattern, or a digest. A pattern with
/// `!` excludes it.
fn names_host(hosts: &str, host: &str, port: u16) -> bool {
    let name = format_host_name(host, port);
    let mut found = false;
    for pattern in hosts.split(',') {
        match (pattern.strip_prefix('!'), pattern.strip_prefix("|1|")) {
            (Some(excluded), _) if matches_pattern(excluded.to_lowercase().as_bytes(), name.as_bytes()) => {
                return false;
            }
            (Some(_), _) => {}
            (None, Some(digest)) => found |= matches_digest(digest, &name),
            (None, None) => found |= matches_pattern(pattern.to_lowercase().as_bytes(), name.as_bytes()),
        }
    }
    found
}

/// The name of a host in known-hosts files: `name`, or `[name]:port`.
pub(crate) fn format_host_name(host: &str, port: u16) -> String {
    let host = host.to_lowercase();
    if port == 22 { host } else { format!("[{host}]:{port}") }
}

/// `salt|digest`, both base64.
fn matches_digest(text: &str, name: &str) -> bool {
    let parts = text.split_once('|').map(|(salt, digest)| (STANDARD.decode(salt), STANDARD.decode(digest)));
    matches!(parts, Some((Ok(salt), Ok(digest))) if hmac_sha1(&salt, name.as_bytes()) == digest)
}

/// `*` matches any text and `?` any character.
fn matches_pattern(pattern: &[u8], name: &[u8]) -> bool {
    let (mut at, mut in_name) = (0, 0);
    // The last star, and the length of the text that it matches.
    let mut star: Option<(usize, usize)> = None;
    while let Some(byte) = name.get(in_name) {
        match pattern.get(at) {
            Some(b'*') => {
                star = Some((at, in_name));
                at += 1;
            }
            Some(found) if *found == b'?' || found == byte => {
                at += 1;
                in_name += 1;
            }
            _ => {
                let Some((star_at, taken)) = star else { return false };
                star = Some((star_at, taken + 1));
                at = star_at + 1;
                in_name = taken + 1;
            }
        }
    }
    pattern.get(at..).is_some_and(|rest| rest.iter().all(|byte| *byte == b'*'))
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: &str = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJdD7y3aLq454yWBdwLWbieU1ebz9/cu7/QEXn9OIeZJ";

    fn read(bytes: &[u8], host: &str, port: u16) -> KnownHostKeys {
        let mut found = KnownHostKeys::default();
        found.add_lines(Path::new("known_hosts"), bytes, host, port);
        found
    }

    #[test]
    fn lines_that_ssh_reads_past_do_not_hide_the_others() {
        let mut bytes =
            b"# M\xfcller\n\n\xff\xfe\nold.example 2048 35 1234567890\nx ssh-new AAAA\nh\tssh-ed25519\n".to_vec();
        bytes.extend(
            format!("web.example,192.0.2.1\t{KEY} M\u{fc}ller\n@revoked * {KEY}\n@cert-authority *.net {KEY}\n")
                .bytes(),
        );
        let found = read(&bytes, "web.example", 22);
        let numbers = |lines: &[KnownHostLine]| lines.iter().map(|line| line.number).collect::<Vec<_>>();
        assert_eq!((numbers(&found.keys), numbers(&found.revoked), found.has_authority), (vec![7], vec![8], false));
        let found = read(&bytes, "192.0.2.1", 2200);
        assert_eq!((numbers(&found.keys), numbers(&found.keys_of_default_port)), (vec![], vec![7]));
        assert!(read(&bytes, "web.net", 22).has_authority);
    }

    #[test]
    fn hosts_are_named_as_ssh_understands_them() {
        for (hosts, host, port, named) in [
            ("web.example", "web.example", 22, true),
            ("web.example", "WEB.example", 22, true),
            ("web.example", "web.example", 2222, false),
            ("[web.example]:2222", "web.example", 2222, true),
            ("*.example,!db.example", "web.example", 22, true),
            ("*.example,!db.example", "db.example", 22, false),
            ("w?b.*", "web.example", 22, true),
            ("w?b", "web.example", 22, false),
            ("|1|O33ESRMWPVkMYIwJ1Uw+n877jTo=|nuuC5vEqXlEZ/8BXQR7m619W6Ak=", "example.com", 22, true),
            ("|1|O33ESRMWPVkMYIwJ1Uw+n877jTo=|nuuC5vEqXlEZ/8BXQR7m619W6Ak=", "example.net", 22, false),
            ("|1|broken", "example.com", 22, false),
        ] {
            assert_eq!(names_host(hosts, host, port), named, "{hosts} {host} {port}");
        }
    }
}
