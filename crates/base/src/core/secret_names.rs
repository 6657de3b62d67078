//! The one owner of the names under which secrets are found. These are guesses, so they may only decide what is masked.

use lazy_regex::{Lazy, Regex, lazy_regex};
use std::sync::LazyLock;

/// The endings of names whose values are secrets, as a pattern of the crate `regex`.
const SECRET_NAMES: &str = concat!(
    "password|passwd|passphrase|secret|token|cli_auth|(?:secret|api|private|access|signing|auth)[_-]?key|",
    r"(?:(?-u:\b)|_)(?:pass|pwd|pw)"
);

/// The same at the end of a text. There the short forms also count as a part of a word, as in `bindpw`.
static ENDING: LazyLock<Regex> = LazyLock::new(|| compile_with_secret_names("(?i)(?:{names}|(bypass)|pass|pwd|pw)$"));

/// The parts of a variable's name that suggest a secret wherever they stand, as in `AWS_ACCESS_KEY_ID`.
static VARIABLE_PART: Lazy<Regex> =
    lazy_regex!("(?i)password|passwd|passphrase|secret|token|credential|private|apikey|(?:^|_)(?:key|pass)(?:_|$)");

/// Words after which a configuration file has a credential, but that are too common for the name of a variable.
const CREDENTIAL_WORDS: &[&str] = &[
    "auth",
    "basicauth",
    "credential",
    "credentials",
    "salt",
    "psk",
    "presharedkey",
    "rocommunity",
    "rwcommunity",
    "bearer",
];

/// Parts of names whose values are usually public. They only decide about a text that is private anyway.
const WEAK_HINTS: &[&str] = &["pass", "pw", "pin", "secret", "token", "key", "cred", "hash", "code"];

/// Values that are never secrets, whatever their name is.
const PLAIN: &[&str] = &["", "yes", "no", "true", "false", "on", "off", "none", "null", "nil", "\"\"", "''", "{", "["];

/// Compiles a fixed pattern, after replacing `{names}` with the usual endings of secret names, such as `password`.
///
/// `lazy_regex!` takes only literals, so each pattern would need its own copy of the names. An invalid pattern panics in
/// the first test that masks a text.
pub fn compile_with_secret_names(pattern: &str) -> Regex {
    Regex::new(&pattern.replace("{names}", &format!("(?:{SECRET_NAMES})"))).expect("a fixed pattern should be valid")
}

/// True if `text` ends with the name of a secret: `--password`, `DB_PW`.
pub fn ends_with_secret_name(text: &str) -> bool {
    ENDING.captures(text).is_some_and(|found| found.get(1).is_none())
}

/// True if `text` ends with the name of one secret or of several.
pub fn names_secrets(text: &str) -> bool {
    ends_with_secret_name(text)
        || text.strip_suffix(['s', 'S']).is_some_and(ends_with_secret_name)
        || text.ends_with("credentials")
}

/// True if the environment variable may have a secret.
pub fn is_secret_variable(name: &str) -> bool {
    let is_folder_of_shell = ["PWD", "OLDPWD"].contains(&name);
    !is_folder_of_shell && (names_secrets(name) || VARIABLE_PART.is_match(name))
}

/// True if the value after `text` is a secret in a configuration file: `password`, `stats auth`.
pub fn ends_with_credential_name(text: &str) -> bool {
    let last_word = text.rsplit(|c: char| !c.is_alphanumeric()).next().unwrap_or_default();
    ends_with_secret_name(text) || CREDENTIAL_WORDS.iter().any(|word| last_word.eq_ignore_ascii_case(word))
}

/// True if any part of the line suggests a secret.
pub fn may_name_a_secret(line: &str) -> bool {
    let line = line.to_lowercase();
    CREDENTIAL_WORDS.iter().chain(WEAK_HINTS).any(|word| line.contains(word))
}

/// True for a value that is never a secret, such as `no`.
pub fn is_switch_or_empty(value: &str) -> bool {
    PLAIN.iter().any(|plain| value.eq_ignore_ascii_case(plain))
}

/// Splits a line at each `=` and `:`: the text up to the end of the name, and the text from the start of the value.
pub fn split_at_assignments(line: &str) -> impl Iterator<Item = (&str, &str)> {
    line.match_indices(['=', ':']).filter_map(|(at, _)| {
        Some((line.get(..at)?.trim_end().trim_end_matches(['"', '\'', ']']), line.get(at + 1..)?.trim_start()))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_that_one_judgement_takes_for_a_secret_is_one_for_all() {
        let pattern = compile_with_secret_names("(?i){names}$");
        for name in ["MYSQL_PWD", "db_pass", "PGPASSWORD", "db_Token", "secret_key", "apiKey", "TS_AUTHKEY", "pw"] {
            assert!(names_secrets(name) && is_secret_variable(name) && pattern.is_match(name), "{name}");
        }
        for name in ["secret_name", "public_key", "key", "token_ttl", "bypass"] {
            assert!(!names_secrets(name) && !pattern.is_match(name), "{name}");
        }
    }

    #[test]
    fn a_variable_may_have_a_secret_by_any_part_of_its_name() {
        assert!(
            ["AWS_ACCESS_KEY_ID", "GOOGLE_CREDENTIALS", "TF_TOKEN_example_com"].into_iter().all(is_secret_variable)
        );
        assert!(!["PWD", "OLDPWD", "HOME", "KEYBOARD"].into_iter().any(is_secret_variable));
    }
}
