//! Finds text that could be a secret. A harmless text that is left out is named, so the search may find too much.

use regex::RegexSet;
use std::sync::LazyLock;
use suil_base::core::secret_names::{ends_with_secret_name, split_at_assignments};

/// Programs, and the start of the argument that gives them a password. Both are patterns.
const PROGRAMS: &[(&str, &str)] = &[
    (r"\w*(?i:mysql|maria)\S*|xtrabackup|7z[arz]?|rar|unrar", r"-h?p[^\s$]"),
    (r"sshpass|mongo\w*|mydumper|ncftp\w*|cqlsh|rabbitmqadmin|useradd|usermod|login", "-p"),
    (r"(?:redis|valkey|keydb)-cli", r"-a|(?i:auth)\s"),
    (r"ldap\w+", "-[a-zA-Z]*w"),
    (r"zip|unzip|ipmitool|sqlcmd|bcp|mosquitto_[ps]ub", "-[a-zA-Z]*P"),
    ("lftp", r"(?:-u|--user)\s*\S+,|user\s"),
    ("curl", r"(?:-[a-zA-Z]*[uU]|--(?:proxy-)?user)\s*\S*:|-b|--cookie\s"),
    (r"smb\w+|rpcclient|net", r"(?:-U|--user)\s*\S+%"),
    ("openssl", r"-[kK]\s"),
    (r"snmp\w+", "-[cAX]"),
    ("htpasswd", "-[a-zA-Z]*b"),
    ("swaks|send[eE]mail", "-[ax]p"),
    ("sqlplus|rman|expdp|impdp", r"\w+/\S"),
];

/// Patterns for secrets in any command.
const FORMS: &[&str] = &[
    r"\s(?:-u|--user)[\s=]+\S*:",
    r"(?i)\b(?:bearer|basic|identified by)\s+\S|authorization:",
    // A login in an address. For HTTP, the name alone may be a token.
    r"://[^/\s]*:[^/\s]*@|https?://[^/\s]+@",
    // These names are too common to count everywhere.
    r"(?i:[?&][\w-]*(?:key|auth|sig|signature))=|(?:KEY|AUTH)\s*=\s*[^\s/]|(?i:\bx-[\w-]*key):",
    // A password on the standard input.
    r"--pass\w*-(?:fd|stdin)|\b(?:echo|printf)\s.*\|.*\b(?:\w*passwd|kinit|cryptsetup|stdin|sudo\s+-S)\b",
    // The placeholder of a secret that suil knows.
    "hmac-sha256:",
];

static PATTERNS: LazyLock<RegexSet> = LazyLock::new(|| {
    // The arguments of a program end with its command, but not within quotes.
    let between = r#"(?:[^|;&]|"[^"]*"|'[^']*')*"#;
    let calls = PROGRAMS.iter().map(|(name, argument)| format!(r#"\b(?:{name})(?:\s{between})?\s["']?(?:{argument})"#));
    RegexSet::new(calls.chain(FORMS.iter().map(|form| (*form).to_owned())))
        .expect("the tables should have valid patterns")
});

/// True if a part of the text could be a secret: the value of a password, a token, or a long random word.
pub fn may_contain_secret(text: &str) -> bool {
    let is_set = |value: &str| !value.trim_matches(['"', '\'']).is_empty();
    let mut before_last = text.split_whitespace().rev().skip(1);
    split_at_assignments(text).any(|(name, value)| ends_with_secret_name(name) && is_set(value))
        || before_last.any(|word| word.starts_with('-') && ends_with_secret_name(word))
        || PATTERNS.is_match(text)
        || text.split(is_boundary).any(is_random)
}

fn is_boundary(c: char) -> bool {
    !c.is_ascii_alphanumeric() && c != '-'
}

/// A UUID, or 16 characters and more that change between letters and digits.
fn is_random(word: &str) -> bool {
    let parts: Vec<&str> = word.split('-').collect();
    let is_hex = |part: &&str| part.chars().all(|c| c.is_ascii_hexdigit());
    let is_uuid = parts.iter().map(|part| part.len()).eq([8, 4, 4, 4, 12]) && parts.iter().all(is_hex);
    let changes = |part: &str| {
        let kinds: Vec<bool> = part.chars().map(|c| c.is_ascii_digit()).collect();
        kinds.windows(2).filter(|pair| pair.first() != pair.last()).count()
    };
    is_uuid || parts.iter().any(|part| part.len() >= 16 && changes(part) >= 4)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_looks_like_a_secret_is_found() {
        for text in [
            "0 3 * * * root mysqldump -phunter2 shop",
            "0 3 * * * root PGPASSWORD=x pg_dump",
            "* * * * * root curl -u me:x https://example.com",
            "* * * * * root curl https://me:x@example.com/",
            "* * * * * root curl -H 'Authorization: Bearer x' example.com",
            "* * * * * root curl https://ping.example.com/8f14e45f-ceea-467f-a0e6-d5a6b1c2d3e4",
            "* * * * * root notify --token abc",
            "username=x,password=y,uid=0",
            "* * * * * root notify xoxb4f8Zk29sLq01Zp",
        ] {
            assert!(may_contain_secret(text), "{text}");
        }
    }

    #[test]
    fn usual_lines_are_no_secrets() {
        for text in [
            "30 3 * * * root /usr/local/bin/backup --keep 14 /srv/data",
            "0 4 * * 0 root cp /etc/passwd /etc/group /var/backups",
            "*/5 * * * * www-data php /var/www/shop2/cron.php >/dev/null 2>&1",
            "credentials=/etc/cifs-credentials,uid=1000,vers=3.0",
            "0 1 * * * root find /var/log -name 'app-2024-*.log' -mtime +30 -delete",
            "net.ipv4.conf.all.rp_filter",
            "MAILTO=root@example.com",
        ] {
            assert!(!may_contain_secret(text), "{text}");
        }
    }
}
