//! Names the credentials that a change makes invalid, and finds them in the content of files.
//!
//! An automatic undo avoids taking such a *revocation* back, so that a revoked credential stays revoked. So the change of a file
//! counts as one only if its content shows that a credential is lost.
//!
//! A [`Mask`] replaces each secret of the data by a placeholder such as `‹secret 0123›`.

use crate::resource::shared::node_text::named_secrets::split_named_secret;
use crate::resource::shared::{
    FileContent, FoundFile, OperationVerb, ResourceChange, Revocation, TextDiff, parse_public_key,
};
use std::collections::BTreeSet;
use suil_base::core::{Mask, secret_names::is_switch_or_empty};

/// Settings whose names only look like the name of a password.
const NO_PASSWORDS: &[&str] =
    &["proxy_pass", "proxypass", "cgi_pass", "uwsgi_pass", "grpc_pass", "memcached_pass", "nopasswd"];

pub(crate) const OLD_PASSWORD: &str = "the old password";

const QUOTES: [char; 2] = ['"', '\''];

impl ResourceChange {
    /// The password of a database user that this change replaces.
    pub fn find_replaced_database_password(&self) -> Option<&Revocation> {
        let is_password =
            |revocation: &&Revocation| revocation.account.is_none() && revocation.credential.starts_with(OLD_PASSWORD);
        // A change that replaces files is about a password in a file, such as htpasswd.
        self.revokes.iter().find(is_password).filter(|_| self.replaces.is_empty())
    }
}

impl Revocation {
    pub fn new(credential: String) -> Revocation {
        Revocation { credential, account: None }
    }

    /// `thing` is a part of a Linux account, such as "the old password".
    pub fn of_user(thing: &str, user: &str) -> Revocation {
        Revocation { credential: format!("{thing} of user `{user}`"), account: Some(user.to_owned()) }
    }

    pub fn of_database_user(thing: &str, user: &str) -> Revocation {
        Revocation::new(format!("{thing} of database user `{user}`"))
    }
}

/// Names the key in a line of authorized_keys, unless one of `new_lines` still gives it the same access.
pub fn name_lost_key(old_line: &str, new_lines: &str) -> Option<String> {
    let (kind, body) = parse_public_key(old_line)?;
    let (old_start, comment) = old_line.split_once(body)?;

    // The start of a line has the options and the type of its key. The type alone means that the key has no restrictions.
    let mut new_starts = list_active_lines(new_lines).filter_map(|line| Some(line.split_once(body)?.0.trim()));
    if new_starts.any(|start| start == kind || start == old_start.trim()) {
        return None;
    }

    let name = match comment.trim() {
        "" => format!("…{}", body.get(body.len().saturating_sub(12)..)?),
        comment => comment.to_owned(),
    };
    let is_restricted = list_active_lines(new_lines).any(|line| line.contains(body));
    Some(format!("{}the SSH key {name}", if is_restricted { "the old options of " } else { "" }))
}

/// The credentials that a change takes out of an existing file. `mask` has the secrets of its module.
pub fn find_file_revocations(change: &ResourceChange, mask: &Mask) -> Vec<Revocation> {
    let [file] = change.replaces.as_slice() else { return Vec::new() };
    let is_empty = change.diff.text.is_none() && matches!(file.found, FoundFile::Missing | FoundFile::Size(0));
    if is_empty || change.verb == OperationVerb::Create {
        return Vec::new();
    }

    let path = file.path.as_str();
    let has_name = |name: &str| path.rsplit('/').take(2).any(|part| part.contains(name));
    if has_name("authorized_keys") {
        return find_lost_keys(change, path);
    }

    let text = change.diff.text.as_ref();
    let loses_lines = || {
        change.verb == OperationVerb::Remove
            || text.is_some_and(|text| !subtract_lines(&text.before, &text.after).is_empty())
    };
    let (thing, is_lost) = match text {
        _ if path.starts_with("/etc/sudoers") => ("the old sudo rules", loses_lines()),
        _ if has_name("htpasswd") => ("the old passwords", loses_lines()),
        Some(text) => ("the old secret", loses_named_secret(text) || replaces_value_by_secret(text, mask)),
        None => ("the old secret", writes_only_a_secret(change, mask)),
    };

    // A file with sudo rules is usually named after its user.
    let account = path.strip_prefix("/etc/sudoers.d/").map(str::to_owned);
    Vec::from_iter(is_lost.then(|| Revocation { credential: format!("{thing} in {path}"), account }))
}

fn find_lost_keys(change: &ResourceChange, path: &str) -> Vec<Revocation> {
    let names = match &change.diff.text {
        Some(text) => subtract_lines(&text.before, &text.after)
            .iter()
            .filter_map(|line| name_lost_key(line, &text.after))
            .collect(),
        None if change.verb == OperationVerb::Remove => vec!["the SSH keys".to_owned()],
        None => Vec::new(),
    };

    let account = path.split_once("/.ssh/").and_then(|(home, _)| home.rsplit('/').next());
    let revoke = |name| Revocation { credential: format!("{name} in {path}"), account: account.map(str::to_owned) };
    names.into_iter().map(revoke).collect()
}

fn list_active_lines(text: &str) -> impl Iterator<Item = &str> {
    text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with(['#', ';']))
}

/// The lines of `text` that `other` does not have, without comments.
fn subtract_lines<'a>(text: &'a str, other: &str) -> Vec<&'a str> {
    let other: BTreeSet<&str> = list_active_lines(other).collect();
    list_active_lines(text).filter(|line| !other.contains(line)).collect()
}

/// True if the value of a setting such as `password=…` changes or is removed.
fn loses_named_secret(text: &TextDiff) -> bool {
    let list_secrets = |text, other| -> BTreeSet<&str> {
        subtract_lines(text, other).into_iter().filter_map(read_named_secret).collect()
    };
    !list_secrets(&text.before, &text.after).is_subset(&list_secrets(&text.after, &text.before))
}

fn read_named_secret(line: &str) -> Option<&str> {
    let (name, rest) = split_named_secret(line)?;
    let name = name.to_lowercase();
    let value = read_first_value(rest);

    // `$NAME` is a variable, but a hash such as `$6$salt$…` has further dollar signs.
    let is_variable = value.rfind('$') == Some(0);
    let is_public = is_variable || is_switch_or_empty(value) || NO_PASSWORDS.iter().any(|other| name.contains(other));
    (!is_public).then_some(value)
}

/// The value at the start of `text`, without its quotes.
fn read_first_value(text: &str) -> &str {
    let value = match QUOTES.into_iter().find(|quote| text.starts_with(*quote)) {
        Some(quote) => text.split(quote).nth(1),
        None => text.split([' ', '\t', ',', ';', '"', '\'']).next(),
    };
    value.unwrap_or_default()
}

/// True if a secret of the data is written where the file has another value.
fn replaces_value_by_secret(text: &TextDiff, mask: &Mask) -> bool {
    if !mask.has_secrets() {
        return false;
    }

    let before = mask.apply(&text.before);
    let after = mask.apply(&text.after);
    let old_lines = subtract_lines(&before, &after);
    let replaces_at = |line: &str, at: usize| {
        // `start` is the text before the new secret, such as `password=`.
        let (start, rest) = line.split_at(at);
        let start = start.trim_end_matches(QUOTES);
        let placeholder = rest.split_inclusive('›').next().unwrap_or(rest);

        // With an empty `start`, any removed line would match. That is right only if the file has nothing but secrets.
        let can_match_lines = !start.is_empty() || (is_only_placeholders(&after) && !before.contains(placeholder));
        let mut old_values = old_lines.iter().filter_map(|old| old.strip_prefix(start));
        can_match_lines
            && old_values.any(|old| !old.contains(placeholder) && !is_switch_or_empty(read_first_value(old)))
    };
    subtract_lines(&after, &before).iter().any(|line| line.match_indices('‹').any(|(at, _)| replaces_at(line, at)))
}

/// Without the old content, a secret is only known to differ if the file consists of nothing else.
fn writes_only_a_secret(change: &ResourceChange, mask: &Mask) -> bool {
    let [upload] = change.action.uploads.as_slice() else { return false };
    let FileContent::Bytes(content) = &upload.content else { return false };
    mask.is_in(content) && is_only_placeholders(&mask.apply(&String::from_utf8_lossy(content)))
}

fn is_only_placeholders(masked: &str) -> bool {
    masked.trim().split_inclusive('›').all(|part| part.trim_start().starts_with('‹'))
}

#[cfg(test)]
mod tests;
