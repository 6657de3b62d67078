//! Formats text for a terminal: widths, tabs, and control characters.

use suil_base::core::hidden_characters::is_hidden;

/// The replacement for a tab. Diffs and source lines are only read, so a short one is better.
const TAB: &str = "    ";

/// The number of columns of `text`.
pub fn measure_width(text: &str) -> usize {
    console::measure_text_width(text)
}

/// Returns one line without tabs and terminal control: control characters become visible symbols, and characters that
/// change the writing direction become `�`.
pub fn clean_line(line: &str) -> String {
    let mut out = String::with_capacity(line.len());
    for c in line.chars() {
        match c {
            '\t' => out.push_str(TAB),
            '\u{7f}' => out.push('\u{2421}'),
            c if (c as u32) < 0x20 => out.push(char::from_u32(0x2400 + c as u32).unwrap_or('\u{fffd}')),
            c if is_hidden(c) => out.push('\u{fffd}'),
            c => out.push(c),
        }
    }
    out
}

/// Cleans each line of `text` and keeps the line ends.
pub fn clean_lines(text: &str) -> String {
    text.split('\n').map(|line| clean_line(line.strip_suffix('\r').unwrap_or(line))).collect::<Vec<_>>().join("\n")
}

/// Breaks a cleaned line at spaces into lines of up to `columns`, each with `indent` and a line break.
///
/// `textwrap` measures correctly only with a feature that would also change what `wordwrap` in templates writes to nodes.
pub fn wrap_line(line: &str, indent: &str, columns: usize) -> String {
    let mut lines: Vec<String> = Vec::new();
    for word in line.split_whitespace() {
        match lines.last_mut().filter(|last| measure_width(last) + 1 + measure_width(word) <= columns) {
            Some(last) => last.push_str(&format!(" {word}")),
            None => lines.push(format!("{indent}{word}")),
        }
    }
    lines.into_iter().map(|line| line + "\n").collect()
}

/// Breaks a line that is wider than `columns` at spaces, and begins each further line with `lead`. Other spaces stay as
/// they are. A text in backticks is not broken, so that it can be copied.
pub fn break_line(line: &str, lead: &str, columns: usize) -> String {
    if line.len() <= columns {
        return line.to_owned();
    }
    let mut is_quoted = false;
    let has_pairs = line.matches('`').count().is_multiple_of(2);
    let is_gap = |c: char| {
        is_quoted ^= has_pairs && c == '`';
        c == ' ' && !is_quoted
    };
    let (mut out, mut used, mut words) = (String::new(), 0, 0);
    for piece in line.split_inclusive(is_gap) {
        let width = measure_width(piece.trim_end());
        // A sign such as the `+` of a diff stays with the first word.
        if words > 0 && width > 0 && used + width > columns {
            out.truncate(out.trim_end().len());
            out.extend(["\n", lead]);
            used = measure_width(lead);
        }
        out.push_str(piece);
        used += measure_width(piece);
        words += usize::from(width > 1);
    }
    out
}

/// Cuts a cleaned line to `columns`. A cut line ends in `…`.
pub fn cut_line(line: &str, columns: usize) -> String {
    if measure_width(line) <= columns {
        return line.to_owned();
    }
    let mut out = String::new();
    let mut used = 0;
    for c in line.chars() {
        let w = measure_width(c.encode_utf8(&mut [0; 4]));
        if used + w + 1 > columns {
            break;
        }
        used += w;
        out.push(c);
    }
    out.push('…');
    out
}

/// An age in one suitable unit: `now`, `5 min`, `3 h`, `12 days`. Times in the future, from another clock, are `now`.
pub fn format_age(seconds: i64) -> String {
    match seconds {
        ..120 => "now".to_owned(),
        120..3600 => format!("{} min", seconds / 60),
        3600..172_800 => format!("{} h", seconds / 3600),
        _ => format!("{} days", seconds / 86_400),
    }
}

/// A duration: `0.4 s`, `12 s`, `3 min 5 s`, `1 h 4 min`.
pub fn format_duration(seconds: f64) -> String {
    let whole = seconds.round() as u64;
    match whole {
        _ if seconds < 9.95 => format!("{:.1} s", seconds.max(0.0)),
        ..60 => format!("{whole} s"),
        60..3600 => format!("{} min {} s", whole / 60, whole % 60),
        _ => format!("{} h {} min", whole / 3600, whole % 3600 / 60),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_that_steers_a_terminal_comes_through() {
        assert_eq!(clean_line("a\tb\u{1b}[2Jc\u{202e}"), "a    b␛[2Jc�");
        assert_eq!(clean_lines("a\r\nb\r"), "a\nb");
    }

    #[test]
    fn a_long_line_breaks_between_words_and_not_in_a_command() {
        assert_eq!(break_line("  one  two three four", "> ", 14), "  one  two\n> three four");
        assert_eq!(break_line("try `ssh a true` now", "", 10), "try\n`ssh a true`\nnow");
        assert_eq!(break_line("one ` two three", "", 9), "one ` two\nthree");
        assert_eq!(break_line("  + /a/long/path b", "    ", 8), "  + /a/long/path\n    b");
        assert_eq!(break_line("\u{1b}[1mäöü\u{1b}[0m äöü", "", 7), "\u{1b}[1mäöü\u{1b}[0m äöü");
    }

    #[test]
    fn a_cut_line_ends_in_an_ellipsis_and_never_splits_a_wide_character() {
        assert_eq!(cut_line("abcdef", 4), "abc…");
        assert_eq!(cut_line("日本語", 4), "日…");
        assert_eq!(cut_line("abcd", 4), "abcd");
    }

    #[test]
    fn ages_and_durations_are_in_words() {
        let ages = [-5, 119, 120, 3599, 3600, 172_799, 172_800, 864_000].map(format_age);
        assert_eq!(ages, ["now", "now", "2 min", "59 min", "1 h", "47 h", "2 days", "10 days"]);
        let spans = [0.04, 9.94, 9.96, 59.4, 61.0, 3840.0].map(format_duration);
        assert_eq!(spans, ["0.0 s", "9.9 s", "10 s", "59 s", "1 min 1 s", "1 h 4 min"]);
    }
}
