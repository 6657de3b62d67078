//! The changes between two commits, and whether two sets of changes are the same.

/// The output of `git diff-tree -p --full-index`.
#[derive(Debug)]
pub struct GitPatch(pub(super) Vec<u8>);

impl GitPatch {
    /// True if both change the same files in the same way. If they start from different versions of a file, the changed
    /// lines, the lines around them and the heading of their block must be equal.
    pub fn has_same_changes(&self, other: &GitPatch) -> bool {
        let (own, others) = (self.list_lines(), other.list_lines());
        own.len() == others.len() && own.iter().zip(&others).all(|(own, other)| is_same_line(own, other))
    }

    fn list_lines(&self) -> Vec<&[u8]> {
        self.0.split(|byte| *byte == b'\n').collect()
    }
}

fn is_same_line(own: &[u8], other: &[u8]) -> bool {
    if let Some((own, other)) = read_versions(own).zip(read_versions(other)) {
        return own.0 != other.0 || own.1 == other.1;
    }
    read_heading(own).zip(read_heading(other)).map_or(own == other, |(own, other)| own == other)
}

/// The ids of the old and the new content in `index OLD..NEW MODE`.
fn read_versions(line: &[u8]) -> Option<(&str, &str)> {
    std::str::from_utf8(line.strip_prefix(b"index ")?).ok()?.split(' ').next()?.split_once("..")
}

/// The heading in `@@ -1,7 +1,7 @@ HEADING`. The numbers move with changes elsewhere in the file.
fn read_heading(line: &[u8]) -> Option<&[u8]> {
    line.strip_prefix(b"@@ ")?.splitn(3, |byte| *byte == b'@').nth(2)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_edit_in_another_place_is_another_change() {
        let patch = |index: &str, hunk: &str, line: &str| {
            GitPatch(format!("index {index} 100644\n@@ {hunk}\n-a\n+{line}\n").into_bytes())
        };
        let approved = patch("1..2", "-4,7 +4,7 @@ staging {", "b");
        for (index, hunk, line, is_same) in [
            ("1..2", "-4,7 +4,7 @@ staging {", "b", true),
            ("3..4", "-9,7 +9,7 @@ staging {", "b", true),
            ("1..5", "-9,7 +9,7 @@ staging {", "b", false),
            ("3..4", "-9,7 +9,7 @@ production {", "b", false),
            ("3..4", "-4,7 +4,7 @@ staging {", "c", false),
        ] {
            assert_eq!(approved.has_same_changes(&patch(index, hunk, line)), is_same, "{index} {hunk} {line}");
        }
    }
}
