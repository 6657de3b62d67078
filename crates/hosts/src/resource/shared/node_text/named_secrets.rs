//! Finds settings of a node whose names show that their values are secrets: `password=…`, `"api_token": …`.

use std::borrow::Cow;
use suil_base::core::mask::mask_url_passwords;
use suil_base::core::secret_names::{
    ends_with_credential_name, ends_with_secret_name, is_switch_or_empty, may_name_a_secret, split_at_assignments,
};

/// Folders with files that contain secrets: the paths of such files may be shown.
const FOLDERS: &[&str] = &["/etc/", "/var/", "/run/", "/usr/", "/opt/", "/srv/", "/home/", "/root/", "/proc/"];

/// Returns `text` with the values of such settings, and passwords in addresses, replaced by `cover`.
pub fn cover_named_secrets<'a>(text: &'a str, cover: &dyn Fn(&str) -> String) -> Cow<'a, str> {
    let lines = text.split_inclusive('\n').map(|line| cover_line(line, cover));
    let covered: Vec<Cow<'_, str>> = lines.collect();
    match covered.iter().all(|line| matches!(line, Cow::Borrowed(_))) {
        true => Cow::Borrowed(text),
        false => Cow::Owned(covered.concat()),
    }
}

/// False only if [`cover_named_secrets`] would change nothing. For many lines at once, it is much faster.
pub fn may_have_named_secret(text: &str) -> bool {
    // Some other letters count as those of ASCII if case is ignored.
    !text.is_ascii() || may_name_a_secret(text) || text.contains("://")
}

/// Splits a line into the text before the secret, and the rest. The line has `NAME=VALUE` or `NAME: VALUE`, or is just
/// `NAME VALUE`.
pub fn split_named_secret(text: &str) -> Option<(&str, &str)> {
    // The value is the rest of the line, since it may contain anything.
    let spaced = text.trim_start().split_once([' ', '\t']).map(|(name, value)| (name, value.trim_start()));
    let spaced = spaced.filter(|(_, value)| !value.contains([' ', '\t']) && !value.starts_with(['=', ':']));
    let named = split_at_assignments(text).chain(spaced).filter(|(name, _)| ends_with_secret_name(name));
    named.map(|(_, value)| text.split_at(text.len() - value.len())).find(|(name, value)| is_secret(name, value))
}

/// Like [`split_named_secret`], for a name at any place of the line, as in `stats auth admin:PASSWORD`.
fn split_credential(text: &str) -> Option<(&str, &str)> {
    let is_comment = text.trim_start().starts_with(['#', ';']);
    let spaced = text
        .match_indices([' ', '\t'])
        .map(|(at, _)| text.split_at(at))
        .map(|(name, value)| (name, value.trim_start()));
    // `proxy_pass` and its like are followed by an address.
    let spaced = spaced.filter(|(name, _)| !is_comment && !name.ends_with("_pass"));
    let named = spaced
        .filter(|(name, value)| ends_with_credential_name(name) && (begins_with_value(value) || is_login(name, value)));

    let assigned =
        split_at_assignments(text).filter(|(name, value)| ends_with_credential_name(name) && begins_with_value(value));
    let pairs = named.chain(assigned).map(|(_, value)| text.split_at(text.len() - value.len()));
    pairs.filter(|(name, value)| is_secret(name, value)).min_by_key(|(name, _)| name.len())
}

/// True for a setting with a user and a password: `BasicAuth kim PASSWORD`. The capital `A` tells it from the `auth`
/// rules of PAM.
fn is_login(name: &str, value: &str) -> bool {
    name.split_whitespace().count() == 1 && name.ends_with("Auth") && value.split_whitespace().count() == 2
}

/// False for the rest of a sentence or of a rule of PAM: `password authentication failed`, `auth [success=1]`.
fn begins_with_value(rest: &str) -> bool {
    let (word, later_words) = rest.split_once([' ', '\t']).unwrap_or((rest, ""));
    let is_prose =
        word.trim_end_matches([':', ',', '.']).chars().all(|c| c.is_ascii_lowercase()) && !later_words.is_empty();
    let is_syntax = word.starts_with(['[', '=', ':', '(', '`', '-']);
    let is_long_enough = word.chars().filter(|c| c.is_alphanumeric()).count() > 3;
    !is_prose && !is_syntax && is_long_enough
}

fn cover_line<'a>(line: &'a str, cover: &dyn Fn(&str) -> String) -> Cow<'a, str> {
    let text = line.trim_end();
    // The shortest name is the earliest secret, and all after it is covered.
    match split_named_secret(text).into_iter().chain(split_credential(text)).min_by_key(|(name, _)| name.len()) {
        Some((name, value)) => {
            let end = line.get(text.len()..).unwrap_or_default();
            Cow::Owned(format!("{}{}{end}", mask_url_passwords(name), cover(value)))
        }
        None => mask_url_passwords(line),
    }
}

/// For a setting with the name of a secret: false if its value is harmless all the same.
fn is_secret(name: &str, value: &str) -> bool {
    // The placeholder of the mask only looks like a setting.
    if name.trim_end().ends_with("‹secret") {
        return false;
    }

    let word = value.trim_end_matches([',', ';']).trim();
    let path = word.trim_matches(['"', '\'']).trim_start_matches("unix:");
    // `passwd: files systemd` of nsswitch.conf.
    let is_name_service = name.trim().eq_ignore_ascii_case("passwd:");
    let is_file_name = FOLDERS.iter().any(|folder| path.starts_with(folder)) && !path.contains([' ', ',']);
    !(is_name_service || is_switch_or_empty(word) || is_file_name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_covered_where_its_name_says_that_it_is_a_secret() {
        for (text, want) in [
            ("password=CANARY one", "password=*"),
            ("bindpw: CANARY\nuri ldap://x\n", "bindpw: *\nuri ldap://x\n"),
            ("  \"api_token\": \"CANARY\",\n", "  \"api_token\": *\n"),
            ("//nas/x /x cifs username=a,password=CANARY 0 0", "//nas/x /x cifs username=a,password=*"),
            ("password=no password2, secret=CANARY", "password=*"),
            ("url = postgres://kim:CANARY@db/x", "url = postgres://kim:***@db/x"),
            ("env[DB_PASSWORD] = CANARY", "env[DB_PASSWORD] = *"),
            ("    stats auth admin:CANARY", "    stats auth *"),
            ("user kim insecure-password canary", "user kim insecure-password *"),
            ("machine a.test password Canary1 login kim", "machine a.test password *"),
            ("for ‹secret 5050c279629d› password=CANARY", "for ‹secret 5050c279629d› password=*"),
            ("BasicAuth kim canary", "BasicAuth *"),
            ("PresharedKey = CANARY=", "PresharedKey = *"),
            ("  remote_password CANARY", "  remote_password *"),
            ("DB_PASS = 'CANARY'\r\n", "DB_PASS = *\r\n"),
        ] {
            assert_eq!(cover_named_secrets(text, &|_| "*".to_owned()), want);
        }
        for text in [
            "passwd:         files systemd",
            "PasswordAuthentication no",
            "PermitEmptyPasswords: no",
            "password required pam_unix.so",
            "tls_private_key = \"/etc/ssl/private/x.pem\"",
            "auth [success=1 default=ignore] pam_unix.so",
            "FATAL: password authentication failed for user kim",
            "fastcgi_pass unix:/run/php/shop.sock;",
            "location / { proxy_pass http://127.0.0.1:8000; }",
            "# the name of the password file",
            "password =",
            "keepalive = 10",
            "bypass = 10.0.0.0/8",
            "secret_name: public",
            "no table for ‹secret 5050c279629d› in the database",
        ] {
            assert_eq!(cover_named_secrets(text, &|_| "*".to_owned()), text);
        }
    }
}
