//! Text of others in Markdown: it stays in spans and blocks of code, so that it cannot mention anyone, add a link, or
//! end the block.

/// A span of code, also inside a table.
pub fn code_span(text: &str) -> String {
    let plain: String = text
        .chars()
        .map(|c| {
            if c.is_control() {
                ' '
            } else if c == '|' {
                '¦'
            } else {
                c
            }
        })
        .collect();
    let plain = plain.trim();
    let fence = "`".repeat(longest_run(plain, '`') + 1);
    let space = if plain.starts_with('`') || plain.ends_with('`') || plain.is_empty() { " " } else { "" };
    format!("{fence}{space}{plain}{space}{fence}")
}

/// The text for HTML, such as a summary of details.
pub fn escape_html(text: &str) -> String {
    let plain: String = text.chars().map(|c| if c.is_control() { ' ' } else { c }).collect();
    plain.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('@', "&#64;")
}

/// A block of code. Its fence is longer than every run of backticks inside.
pub fn code_block(text: &str) -> String {
    let fence = "`".repeat(longest_run(text, '`').max(2) + 1);
    let end = if text.ends_with('\n') || text.is_empty() { "" } else { "\n" };
    format!("{fence}\n{text}{end}{fence}\n")
}

fn longest_run(text: &str, wanted: char) -> usize {
    let (mut longest, mut run) = (0, 0);
    for c in text.chars() {
        run = if c == wanted { run + 1 } else { 0 };
        longest = longest.max(run);
    }
    longest
}

/// Shortens a text to `most` bytes at the end of a line, and adds the number of lines that are left out.
pub fn cut_lines(text: &str, most: usize, address: &str) -> String {
    if text.len() <= most {
        return text.to_owned();
    }
    let end = (0..=most).rev().find(|at| text.is_char_boundary(*at)).unwrap_or(0);
    let kept = text.get(..end).unwrap_or_default();
    // A single long line is cut in the middle.
    let kept = kept.rfind('\n').map_or(kept, |at| kept.get(..=at).unwrap_or(kept));
    let left = text.get(kept.len()..).unwrap_or_default().lines().count();
    let line = if kept.ends_with('\n') || kept.is_empty() { "" } else { "\n" };
    let lines = if left == 1 { "line" } else { "lines" };
    format!("{kept}{line}… {left} more {lines}: {address}\n")
}

/// The address of the page about a run. Without a server, `base_url` is that of the workflow run at GitHub.
pub fn format_run_url(base_url: &str, run: &str) -> String {
    if base_url.contains("/actions/runs/") { base_url.to_owned() } else { format!("{base_url}/#/runs/{run}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_text_leaves_its_code() {
        assert_eq!(code_span("stacks/a"), "`stacks/a`");
        assert_eq!(code_span("a`b|c\n@anna"), "``a`b¦c @anna``");
        assert_eq!(code_span("`a"), "`` `a ``");
        assert_eq!(code_block("x\n```\n````\n@anna"), "`````\nx\n```\n````\n@anna\n`````\n");
        assert_eq!(escape_html("<b>@a & b"), "&lt;b&gt;&#64;a &amp; b");
    }

    #[test]
    fn a_long_text_ends_with_a_line_and_names_the_rest() {
        assert_eq!(cut_lines("a\nb\n", 4, "X"), "a\nb\n");
        assert_eq!(cut_lines("aaaa\nbbbb\ncccc\n", 11, "X"), "aaaa\nbbbb\n… 1 more line: X\n");
        assert_eq!(cut_lines("ééé", 3, "X"), "é\n… 1 more line: X\n");
    }
}
