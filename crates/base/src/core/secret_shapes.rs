//! Secrets that can be told by their form: private keys, and the tokens of well-known services.

use lazy_regex::{Captures, Lazy, Regex, lazy_regex};

/// Every token contains one of these, as a pattern. It rules out most texts quickly.
pub const TOKEN_HEADS: &str = "eyJ|AKIA|ASIA|AGPA|AIDA|AROA|ANPA|ANVA|AIPA|gh[pousr]_|github_pat_|glpat-|xox|xapp-|k_live_|k_test_|\
                               AGE-SECRET-KEY|://|(?i:bearer)";

static TOKEN: Lazy<Regex> = lazy_regex!(
    r"(?x)
        \beyJ[A-Za-z0-9_-]{6,}\.[A-Za-z0-9_-]{6,}\.[A-Za-z0-9_-]*
      | \b(?:AKIA|ASIA|AGPA|AIDA|AROA|ANPA|ANVA|AIPA)[A-Z0-9]{16}\b
        # Tokens of apps and workflows contain a JSON web token and have up to 520 characters.
      | \bgh[pousr]_[A-Za-z0-9._-]{19,}[A-Za-z0-9_-]
      | \bgithub_pat_[A-Za-z0-9_]{20,}
      | \bglpat-[A-Za-z0-9_.-]{16,}
      | \bxox[a-z]-[A-Za-z0-9-]{8,}
      | \bxapp-[A-Za-z0-9-]{8,}
      | \b[rs]k_(?:live|test)_[A-Za-z0-9]{6,}
      | \bAGE-SECRET-KEY-1[0-9A-Z]+
      | https://hooks\.slack\.com/services/[A-Za-z0-9/_-]+
      | (?i:\bbearer)[\x20\t]+[A-Za-z0-9._~+/=-]{16,}"
);

static PRIVATE_KEY: Lazy<Regex> = lazy_regex!(
    r"-----BEGIN [A-Z0-9 ]*PRIVATE KEY[A-Z ]*-----\s*((?s:.)+?)\s*-----END |(AGE-SECRET-KEY-1[0-9A-Z]{58})"
);

/// A password after an option: `mysql -pPASSWORD`, `sshpass -p PASSWORD`, `curl -u USER:PASSWORD`.
static OPTION_VALUE: Lazy<Regex> = lazy_regex!(
    r#"(?x)
    ( \b(?:mysql|mariadb)[^|;&]*?\s-p
    | \bsshpass\s+-p\s*
    | \bredis-cli\b[^|;&]*?\s-a\s+
    | \s(?:-u|--user)[\s=]*["']?[\w.@-]+: )
    (?: "[^"]*" | '[^']*' | [^\s"']+ )"#
);

static LONG_WORD: Lazy<Regex> = lazy_regex!("[A-Za-z0-9+/_-]{16,}={0,2}");

/// Replaces the tokens of well-known services with `cover`.
pub fn cover_tokens(text: &str, cover: &str) -> String {
    TOKEN.replace_all(text, regex::NoExpand(cover)).into_owned()
}

/// The same for all that looks like a token or a password. It also takes checksums and public keys for tokens.
pub fn cover_possible_tokens(line: &str, cover: &str) -> String {
    let line = cover_tokens(line, cover);
    let line = OPTION_VALUE.replace_all(&line, |found: &Captures<'_>| {
        format!("{}{cover}", found.get(1).map_or("", |option| option.as_str()))
    });

    let cover_random = |found: &Captures<'_>| {
        let word = found.get_match().as_str();
        if looks_random(word) { cover } else { word }.to_owned()
    };
    LONG_WORD.replace_all(&line, cover_random).into_owned()
}

/// Names and paths have their digits at the ends of short parts. A UUID is no token, because `/etc/fstab` is full of them.
fn looks_random(word: &str) -> bool {
    let count_changes = |part: &str| {
        let pairs = part.bytes().zip(part.bytes().skip(1));
        pairs.filter(|(left, right)| left.is_ascii_digit() != right.is_ascii_digit()).count()
    };
    let is_base64 =
        word.len() >= 24 && word.ends_with('=') && word.contains(char::is_lowercase) && count_changes(word) > 0;

    is_base64 || word.split(['/', '_', '-', '+', '=']).any(|part| part.len() >= 16 && count_changes(part) >= 3)
}

/// The secret part of each private key in `text`. Code that only names the border lines of a key has none.
pub fn find_private_keys(text: &str) -> Vec<&str> {
    if !text.contains("PRIVATE KEY") && !text.contains("AGE-SECRET-KEY") {
        return Vec::new();
    }

    let is_encoded = |c: char| c.is_ascii_alphanumeric() || c == '+' || c == '/';
    let found = PRIVATE_KEY.captures_iter(text);
    let bodies = found.filter_map(|found| found.get(1).or(found.get(2))).map(|body| body.as_str());
    bodies.filter(|body| body.split(|c| !is_encoded(c)).any(|row| row.len() >= 40)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_looks_like_a_token_or_password_is_covered() {
        for (line, shown) in [
            ("STRIPE=sk_live_abcdefgh", "STRIPE=*"),
            ("mysqldump -uroot -pRoot-Pw-77 shop | gzip", "mysqldump -uroot -p* shop | gzip"),
            ("sshpass -p 'two words' ssh a", "sshpass -p * ssh a"),
            ("curl -u kim:hunter2 https://example.com/", "curl -u kim:* https://example.com/"),
            ("license 9f86d081884c7d659a2feaa0c55ad015", "license *"),
            ("k yAnz5TF+lXXJte14tji3/lMNq+hd2rYU/gJBgB3fBmk=", "k *"),
        ] {
            assert_eq!(cover_possible_tokens(line, "*"), shown);
        }
        for line in [
            "UUID=0a3407de-014b-458b-b5c1-848e92a327a3 / ext4 defaults 0 1",
            "ssl_ciphers ECDHE-RSA-AES128-GCM-SHA256:TLS_CHACHA20_POLY1305_SHA256;",
            "include /usr/lib/x86_64-linux-gnu/php8/20220829/extensions",
            "mkdir -p /var/backups && mysqldump -p shop",
            "ClientAliveCountMaximum=3",
        ] {
            assert_eq!(cover_possible_tokens(line, "*"), line);
        }
    }

    #[test]
    fn a_private_key_needs_a_body() {
        let armor = |body: &str| format!("-----BEGIN EC PRIVATE KEY-----\n{body}\n-----END EC PRIVATE KEY-----\n");
        let body = format!("{0}\n{0}", "Ab1+".repeat(16));

        assert_eq!(find_private_keys(&format!("a\n{}", armor(&body))), [&body]);
        assert_eq!(find_private_keys(&armor("paste your key here")), [""; 0]);
        assert_eq!(find_private_keys(&armor(&body).replace("EC PRIVATE", "PUBLIC")), [""; 0]);
    }
}
