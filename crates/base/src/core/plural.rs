//! Counts with their nouns.

/// `1 node`, `2 nodes`.
pub fn format_count(n: usize, one: &str) -> String {
    let stem = one.strip_suffix('y').filter(|stem| !stem.ends_with(['a', 'e', 'o', 'u']));
    match (n, stem) {
        (1, _) => format!("1 {one}"),
        (n, Some(stem)) => format!("{n} {stem}ies"),
        (n, None) => format!("{n} {one}s"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_are_in_words() {
        assert_eq!(format_count(1, "node"), "1 node");
        assert_eq!(format_count(2, "entry"), "2 entries");
        assert_eq!(format_count(0, "node"), "0 nodes");
    }
}
