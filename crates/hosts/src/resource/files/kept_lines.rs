//! `keep_lines` of a file: some lines of a file that suil replaces stay in the new content.

use crate::resource::shared::{FileContent, ResourceAttributes};
use regex::Regex;
use suil_base::core::Problem;

/// The kept lines are inserted after this line of the content. In the written file, an empty line follows them. If no
/// line is kept, the marker is left out.
const MARKER: &str = "# Kept from the earlier file:";

#[derive(Clone, Debug)]
pub struct KeptLines {
    pattern: Regex,
    /// The declared content, with the marker.
    content: String,
}

impl KeptLines {
    /// Fails if the pattern is invalid, or if the content lacks the marker.
    pub fn new(
        from: &ResourceAttributes<'_>,
        pattern: &str,
        content: Option<&FileContent>,
    ) -> Result<KeptLines, Problem> {
        let pattern = Regex::new(pattern).map_err(|error| {
            from.attribute_problem("keep_lines", "is not a regular expression").note(error.to_string())
        })?;

        if let Some(FileContent::Bytes(bytes)) = content
            && let Ok(text) = str::from_utf8(bytes)
            // The first line is needed to recognise a file that suil wrote.
            && text.lines().skip(1).any(|line| line == MARKER)
        {
            return Ok(KeptLines { pattern, content: text.to_owned() });
        }
        let problem = from.problem("its content has no place for `keep_lines`").about_attribute("keep_lines");
        Err(problem.expected(format!("expected the line `{MARKER}` in it, after the first line")))
    }

    /// Returns the content with the matching lines of the old file. If suil wrote the old file, which its first line
    /// shows, only the lines after the marker are kept. Otherwise, a line that is no longer declared would stay
    /// forever.
    pub fn insert_from(&self, old_content: &[u8]) -> FileContent {
        let old_text = String::from_utf8_lossy(old_content);
        let is_from_suil = old_text.lines().next() == self.content.lines().next();
        let lines = old_text.lines().skip_while(|line| is_from_suil && *line != MARKER);
        let ends_kept_section = |line: &str| is_from_suil && line.is_empty();
        let lines = lines.take_while(|line| !ends_kept_section(line));
        let kept = lines.filter(|line| !line.is_empty() && *line != MARKER && self.pattern.is_match(line));
        let kept: String = kept.flat_map(|line| [line, "\n"]).collect();

        let section = if kept.is_empty() { kept } else { format!("{MARKER}\n{kept}\n") };
        let lines = self.content.split_inclusive('\n');
        let content: String = lines.map(|line| if line.trim_end() == MARKER { &section } else { line }).collect();
        FileContent::Bytes(content.into_bytes().into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_of_a_file_made_by_hand_stay_but_earlier_lines_of_suil_do_not() {
        let content = format!("# Written by suil.\n{MARKER}\nlocal new\n");
        let kept = KeptLines { pattern: Regex::new("^local").expect("a pattern"), content };
        let merge = |found: &str| match kept.insert_from(found.as_bytes()) {
            FileContent::Bytes(bytes) => String::from_utf8_lossy(&bytes).into_owned(),
            other => panic!("{other:?}"),
        };
        let merged = merge("local a\n\nremote b\r\nlocal c\r\n");
        assert_eq!(merged, format!("# Written by suil.\n{MARKER}\nlocal a\nlocal c\n\nlocal new\n"));
        assert_eq!(merge(&merged), merged);
        assert_eq!(merge(&merged.replace("local c\n", "local c\nremote d\n")), merged);
        for found in ["", "remote b\n", "# Written by suil.\nlocal old\n"] {
            assert_eq!(merge(found), "# Written by suil.\nlocal new\n");
        }
    }
}
