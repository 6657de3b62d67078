//! Forms of a secret: how templates, programs and file formats write the same text.

use super::{backslash_escapes, python_json, shell};
use base64::Engine;
use base64::engine::general_purpose::{STANDARD_NO_PAD, URL_SAFE_NO_PAD};
use std::collections::BTreeSet;

/// A shorter derived form is found by chance.
const SHORTEST_DERIVED: usize = 4;
/// Shorter lines of a secret, such as `}`, are common in other texts. The same is true of a short secret in capitals.
const SHORTEST_LINE: usize = 6;
/// A longer text has few forms: each would be as large as the text, and its lines have theirs.
const LONG: usize = 1024;
/// How often a script of suil quotes the same text for a shell.
const DEEPEST_QUOTING: usize = 3;

/// Returns the text and all its forms, and those of each of its lines, since a diff shows lines.
///
/// A form never has characters that depend on the text before or after the secret, as the first and the last one of
/// base64 do. Line breaks inside a form are the business of [`super::SubstringSet`].
pub fn list_secret_forms(secret: &str) -> BTreeSet<String> {
    let mut forms = BTreeSet::from([secret.to_owned()]);
    let text = secret.trim();
    add_forms(text, &mut forms);
    if text.len() <= LONG {
        for changed in [text.to_uppercase(), text.to_lowercase()] {
            if changed.chars().count() >= SHORTEST_LINE {
                forms.extend(write_escaped(&changed));
            }
        }
        let hex = hex::encode(text);
        forms.extend([hex.to_uppercase(), hex].into_iter().filter(|hex| hex.len() >= SHORTEST_DERIVED));
    }
    if text.contains('\n') {
        for line in text.lines().map(str::trim).filter(|line| line.len() >= SHORTEST_LINE) {
            add_forms(line, &mut forms);
        }
    }
    forms
}

/// Adds the text as other formats write it, and the base64 of each of these.
fn add_forms(text: &str, forms: &mut BTreeSet<String>) {
    let written = if text.len() <= LONG { write_escaped(text) } else { write_json(text) };
    let encoded = written.iter().filter(|form| text.len() <= LONG || *form == text);
    let encoded = encoded.flat_map(|form| encode_base64(form.as_bytes()));
    forms.extend(encoded.filter(|code| code.len() >= SHORTEST_DERIVED));
    forms.extend(written);
}

/// The text as a string of JSON and of languages that write strings alike, without the quotes around it.
fn write_json(text: &str) -> BTreeSet<String> {
    let inside = |quoted: String| {
        quoted.strip_prefix('"').and_then(|text| text.strip_suffix('"')).map(str::to_owned).unwrap_or(quoted)
    };
    let in_ascii = |also: &str| {
        let mut json = String::new();
        python_json::write_string(&mut json, text, also);
        inside(json)
    };
    let json = serde_json::to_string(text).map_or_else(|_| text.to_owned(), inside);
    // As Go and Terraform write it: safe inside HTML.
    let go = json.replace('<', r"\u003c").replace('>', r"\u003e").replace('&', r"\u0026");
    let hcl = json.replace("${", "$${").replace("%{", "%%{");
    // Python prints a string of a list without escaped quotes.
    let python = text.replace('\\', r"\\").replace('\n', r"\n").replace('\r', r"\r").replace('\t', r"\t");
    let rust = inside(format!("{text:?}"));
    [text.to_owned(), in_ascii(""), in_ascii("<>&'"), json, go, hcl, python, rust].into()
}

/// The text with the escapes of JSON, JSON inside JSON, XML, HTML, URLs, shells, C, Python, YAML, cron, systemd and fstab.
fn write_escaped(text: &str) -> BTreeSet<String> {
    if text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte)) {
        return [text.to_owned()].into();
    }
    let mut forms = write_json(text);
    let nested: Vec<String> = forms
        .iter()
        .flat_map(|json| [json.replace('\\', r"\\").replace('"', "\\\""), write_xml(json, XML_QUOTES[0])])
        .collect();
    forms.extend(nested);
    forms.extend(XML_QUOTES.map(|quotes| write_xml(text, quotes)));
    for kept in ["", "/", "!*'()"] {
        let url = write_url(text, kept, |byte| format!("%{byte:02X}"));
        forms.extend([url.replace("%20", "+"), url]);
    }
    forms.insert(write_url(text, "", |byte| format!("%{byte:02x}")));
    let backslash = |special: &dyn Fn(char) -> bool| -> String {
        text.chars().flat_map(|c| special(c).then_some('\\').into_iter().chain([c])).collect()
    };
    forms.extend(backslash_escapes::list_escaped_forms(text));

    // A script may be a word of another script, such as a guard that runs as another user, or a cron job that a script installs.
    let for_sed = backslash(&|c| "\\&\n".contains(c));
    let quoted_by_python = text.replace('\'', r#"'"'"'"#);
    let words = [text.to_owned(), for_sed, quoted_by_python, backslash_escapes::write_starlark(text)];
    for mut word in words.into_iter().flat_map(|word| [shell::escape_for_cron(&word), word]) {
        forms.insert(word.clone());
        for _ in 0..DEEPEST_QUOTING {
            word = word.replace('\'', r"'\''");
            forms.insert(word.clone());
        }
    }
    forms.extend([
        text.replace('\'', "''"),
        backslash(&|c| r#"\"$`"#.contains(c)),
        backslash(&|c| c.is_ascii() && !c.is_ascii_alphanumeric() && !"-_./:=@%+,".contains(c)),
        text.replace('%', r"\%"),
        text.replace('%', "%%"),
        text.replace('\\', r"\134").replace(' ', r"\040").replace('\t', r"\011"),
    ]);
    forms
}

/// How `"`, `'` and `/` are escaped together with `&`, `<` and `>`: in attributes, by Go, by Jinja2 and by minijinja,
/// in text.
const XML_QUOTES: [[&str; 3]; 5] = [
    ["&quot;", "&#39;", "/"],
    ["&quot;", "&apos;", "/"],
    ["&#34;", "&#39;", "/"],
    ["&quot;", "&#x27;", "&#x2f;"],
    ["\"", "'", "/"],
];

fn write_xml(text: &str, [double, single, slash]: [&str; 3]) -> String {
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '"' => out.push_str(double),
            '\'' => out.push_str(single),
            '/' => out.push_str(slash),
            c => out.push(c),
        }
    }
    out
}

/// Percent-encodes `text`. Characters in `kept` are not encoded.
fn write_url(text: &str, kept: &str, escape: fn(u8) -> String) -> String {
    let write = |byte: u8| match char::from(byte) {
        c if c.is_ascii_alphanumeric() || "-_.~".contains(c) || (c.is_ascii() && kept.contains(c)) => c.to_string(),
        _ => escape(byte),
    };
    text.bytes().map(write).collect()
}

/// The base64 of `bytes` alone, and the part of it that stays the same inside the base64 of a longer text.
///
/// Four characters encode three bytes, so there are three offsets at which `bytes` can begin.
fn encode_base64(bytes: &[u8]) -> Vec<String> {
    let mut forms = Vec::new();
    for alphabet in [STANDARD_NO_PAD, URL_SAFE_NO_PAD] {
        forms.push(alphabet.encode(bytes));
        // The first character that has bits of `bytes` alone.
        for (before, first) in [(0, 0), (1, 2), (2, 3)] {
            let text = alphabet.encode([&[0; 2][..before], bytes].concat());
            let shares_last = !(before + bytes.len()).is_multiple_of(3);
            forms.extend(text.get(first..text.len() - usize::from(shares_last)).map(str::to_owned));
        }
    }
    forms
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The secret, and a text that another program made with it.
    const CASES: &[(&str, &str, &str)] = &[
        ("as it is", "CANARY-1", "pw=CANARY-1;"),
        ("with a line end", "CANARY-1\n", "pw=CANARY-1;"),
        ("base64 of it alone", "CANARY-1", "Q0FOQVJZLTE="),
        ("base64 of `a:` and it", "CANARY-1", "YTpDQU5BUlktMQ=="),
        ("base64 of `root:` and it", "CANARY-Zebra-4711", "cm9vdDpDQU5BUlktWmVicmEtNDcxMQ=="),
        ("base64 of `x`, it and more", "CANARY-1", "eENBTkFSWS0xIGFuZCBtb3Jl"),
        ("base64url", "a?>~b~??", "YT8-fmJ-Pz8"),
        ("base64 of JSON", "say \"CANARY\"", "eyJhIjoic2F5IFwiQ0FOQVJZXCIifQ=="),
        ("hex", "CANARY-1", "0x43414e4152592d31"),
        ("hex in capitals", "CANARY-1", "43414E4152592D31"),
        ("capitals", "Zebra&1", "ZEBRA&1"),
        ("capitals on a page", "Zebra&1", "ZEBRA&amp;1"),
        ("small letters", "CANARY-1", "canary-1"),
        ("HTML", "a&b\"<'/>", "a&amp;b&quot;&lt;&#39;/&gt;"),
        ("HTML of minijinja", "a&b\"<'/>", "a&amp;b&quot;&lt;&#x27;&#x2f;&gt;"),
        ("HTML of Jinja2 and Go", "a&b\"<'/>", "a&amp;b&#34;&lt;&#39;/&gt;"),
        ("XML text", "a&b\"<'/>", "a&amp;b\"&lt;'/&gt;"),
        ("JSON", "é\"\\\n<b>", r#"é\"\\\n<b>"#),
        ("JSON in ASCII", "é\"\\\n<b>", r#"\u00e9\"\\\n<b>"#),
        ("JSON for a page", "é\"\\\n<b>", r#"\u00e9\"\\\n\u003cb\u003e"#),
        ("JSON of Terraform", "a'&\"b", r#"a'\u0026\"b"#),
        ("JSON in JSON", "a\"b\\c<d", r#"a\\\"b\\\\c\\u003cd"#),
        ("JSON in an attribute", "a\"b\\c", r#"a\&quot;b\\c"#),
        ("a string of Terraform", "a${b}", "a$${b}"),
        ("a list of Python", "a\"\\b", r#"['a"\\b']"#),
        ("shell", "it's", r"'it'\''s'"),
        ("shell in shell", "it's", r"it'\''\'\'''\''s"),
        ("sed in shell", "it's a&b", r"it'\''s a\&b"),
        ("shell by Python", "it's", r#"'it'"'"'s'"#),
        ("shell in double quotes", "a$b\"c", r#""a\$b\"c""#),
        ("shell without quotes", "a b&c", r"a\ b\&c"),
        ("bash -x", "aä☃ b\t\u{1}\u{1b}'\"", r#"$'a\303\244\342\230\203 b\t\001\E\'"'"#),
        ("bash -x with UTF-8", "aä\tb", r"$'aä\tb'"),
        ("mkdir", "aä\t\u{1b}'\"\\", r#"'/a\303\244\t\033\'"\\'"#),
        ("git", "aä'\"", r#""a\303\244'\"""#),
        ("ls", "aäb☃ c", r"'a'$'\303\244''b'$'\342\230\203'' c'"),
        ("ls with a quote", "a\tb\u{1}'q", r"'a'$'\t''b'$'\001'\''q'"),
        ("ls with escapes at the ends", "äbcä", r"''$'\303\244''bc'$'\303\244'"),
        ("repr of Python", "ä\u{1}'\"", r#"'ä\x01\'"'"#),
        ("ascii of Python", "aä☃😀", r"'a\xe4\u2603\U0001f600'"),
        ("bytes of Python", "aä☃", r"b'a\xc3\xa4\xe2\x98\x83'"),
        ("repr of Starlark", "aä日☃'\"", r#""a\xe4日\u2603'\"""#),
        ("repr of Starlark in shell", "a'b\"c", r#"a'\''b\"c"#),
        ("YAML", "it's", "'it''s'"),
        ("URL", "a b/ü&", "a%20b%2F%C3%BC%26"),
        ("path of a URL", "a b/ü&", "a%20b/%C3%BC%26"),
        ("URL in small letters", "a b/ü&", "a%20b%2f%c3%bc%26"),
        ("form", "a b/ü&", "a+b%2F%C3%BC%26"),
        ("crontab", "a%b", r"a\%b"),
        ("crontab in shell", "a%b'c\\%", r"a\%b'\''c\%"),
        ("shell by Python in shell", "it's", r#"it'\''"'\''"'\''s"#),
        ("unit of systemd", "a%b", "a%%b"),
        ("fstab", r"a b\c", r"a\040b\134c"),
        ("a line of several", "-- first line --\nsecond line\n", "> second line"),
        ("base64 of a line of several", "-- first line --\nsecond line\n", "eHNlY29uZCBsaW5leA=="),
    ];

    #[test]
    fn a_text_made_with_a_secret_has_one_of_its_forms() {
        for (what, secret, text) in CASES {
            let forms = list_secret_forms(secret);
            let longest = forms.iter().filter(|form| text.contains(form.as_str())).map(String::len).max();
            assert!(longest.is_some_and(|length| length >= 3), "{what}: {text}");
        }
    }

    /// Neighbouring text changes at most two characters at each end of a form.
    #[test]
    fn the_base64_of_a_longer_text_is_found_at_every_offset() {
        for before in 0..6 {
            for after in 0..4 {
                let whole = format!("{}CANARY-Zebra{}", "x".repeat(before), "y".repeat(after));
                let code = base64::engine::general_purpose::STANDARD.encode(whole);
                let forms = list_secret_forms("CANARY-Zebra");
                let found = forms.iter().filter(|form| code.contains(form.as_str())).map(String::len).max();
                assert!(found.is_some_and(|length| length >= 15), "{before} before, {after} after: {code}");
            }
        }
    }

    #[test]
    fn a_plain_word_has_few_forms_and_a_long_text_no_large_ones() {
        let word = list_secret_forms("Correct1Horse2Battery");
        assert!(word.len() <= 12, "{word:?}");
        let long = "0123456789abcde'\n".repeat(1000);
        let size: usize = list_secret_forms(&long).iter().map(String::len).sum();
        assert!(size < 20 * long.len(), "{size}");
    }
}
