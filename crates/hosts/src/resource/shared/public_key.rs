//! Reads a line of `authorized_keys`.

/// The type and body of the key in a line. The options before them may contain quoted spaces.
pub fn parse_public_key(line: &str) -> Option<(&str, &str)> {
    let mut quoted = false;
    let mut words = line.split(|c: char| {
        quoted ^= c == '"';
        c.is_ascii_whitespace() && !quoted
    });

    let is_type = |word: &&str| {
        ["ssh-", "ecdsa-", "sk-ssh-", "sk-ecdsa-"].iter().any(|start| word.starts_with(start)) && !word.contains('=')
    };
    let kind = words.by_ref().find(is_type)?;
    let body = words.find(|word| !word.is_empty())?;

    // The body begins with the length of the type as four bytes, which is `AAAA` in Base64.
    let is_base64 = |c: char| c.is_ascii_alphanumeric() || "+/=".contains(c);
    (body.len() >= 32 && body.starts_with("AAAA") && body.chars().all(is_base64)).then_some((kind, body))
}
