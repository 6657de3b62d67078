//! The words and names in the files that suil keeps on a node.

use suil_base::core::digest;

/// The part of a file name that identifies a node, whose own name may be too long for a file.
pub fn build_node_key(node: &str) -> String {
    digest::sha256(node.as_bytes()).chars().take(16).collect()
}

/// Escapes a word so that it contains no tab and no line end.
pub fn escape_word(word: &str) -> String {
    word.replace('\\', r"\\").replace('\t', r"\t").replace('\n', r"\n").replace('\r', r"\r")
}

pub fn unescape_word(word: &str) -> String {
    let mut out = String::with_capacity(word.len());
    let mut chars = word.chars();
    while let Some(c) = chars.next() {
        match (c, if c == '\\' { chars.next() } else { None }) {
            ('\\', Some('t')) => out.push('\t'),
            ('\\', Some('n')) => out.push('\n'),
            ('\\', Some('r')) => out.push('\r'),
            ('\\', Some(other)) => out.push(other),
            _ => out.push(c),
        }
    }
    out
}
