//! Inserts a check for its programs before each pipeline of a command for sh.
//!
//! The status of a command hides a missing program in a pipeline, in `$(…)` and before `;`. A check in its place runs
//! with the same folder and `PATH`, and only if the pipeline runs.

use super::shell_programs::{is_plain_word, is_wrapper};

/// Words of lines that decide for themselves what a failure means, or whose syntax is not followed here.
const KEYWORDS: [&str; 11] = ["!", "{", "[[", "if", "while", "until", "case", "for", "function", "time", "coproc"];

/// The state of the scan of one pair of parentheses, or of the whole text.
#[derive(Default)]
struct ShellLevel<'a> {
    pipeline_start: Option<usize>,
    programs: Vec<&'a str>,
    words: Vec<&'a str>,
    word_start: Option<usize>,
    is_quoted: bool,
    /// True between `|` and the next word.
    is_continued: bool,
}

impl<'a> ShellLevel<'a> {
    fn begin_word(&mut self, at: usize) {
        self.word_start.get_or_insert(at);
        self.pipeline_start.get_or_insert(at);
        self.is_continued = false;
    }

    fn end_word(&mut self, text: &'a str, at: usize) {
        self.words.extend(self.word_start.take().and_then(|start| text.get(start..at)));
    }

    /// Returns `None` for a keyword.
    fn end_command(&mut self, text: &'a str, at: usize) -> Option<()> {
        self.end_word(text, at);
        let words = std::mem::take(&mut self.words);
        if words.first().is_some_and(|word| KEYWORDS.contains(word)) {
            return None;
        }
        let is_before_program = |word: &str| is_wrapper(word) || word.contains('=') && !word.starts_with("PATH=");
        let program = words.into_iter().find(|word| !is_before_program(word));
        // A variable alone may be empty, or contain arguments.
        self.programs.extend(program.filter(|word| {
            is_plain_word(&word.replace('"', ""))
                && !word.starts_with('-')
                && (word.contains('/') || !word.contains('$'))
        }));
        Some(())
    }

    fn end_pipeline(&mut self, pipelines: &mut Vec<(usize, String)>) {
        let programs = std::mem::take(&mut self.programs).join(" ");
        pipelines.extend(self.pipeline_start.take().filter(|_| !programs.is_empty()).map(|start| (start, programs)));
    }
}

/// Returns `command` with `CHECK PROGRAM… &&` before each pipeline; `None` if it handles failures itself.
pub fn insert_program_checks(command: &str, check: &str) -> Option<String> {
    let mut pipelines = list_pipelines(command)?;
    pipelines.sort();
    let mut text = command.to_owned();
    for (start, programs) in pipelines.iter().rev() {
        text.insert_str(*start, &format!("{check} {programs} && "));
    }
    Some(text)
}

/// The position of each pipeline, and its programs as they are written.
fn list_pipelines(text: &str) -> Option<Vec<(usize, String)>> {
    let (mut pipelines, mut outer, mut level) = (Vec::new(), Vec::new(), ShellLevel::default());
    let mut chars = text.char_indices().peekable();
    while let Some((at, c)) = chars.next() {
        let (before, rest) = text.split_at(at);
        let starts = |signs: &[&str]| signs.iter().any(|sign| rest.starts_with(sign));
        if starts(&["`", "$?", "${?", "$(("]) || !level.is_quoted && starts(&["||", "<<", "((", "$'"]) {
            return None;
        }
        match c {
            '\\' if starts(&["\\\n"]) => drop(chars.next()),
            '\\' => {
                level.begin_word(at);
                chars.next();
            }
            '$' if starts(&["${"]) => {
                level.begin_word(at);
                chars.find(|(_, c)| "}(\"'".contains(*c)).filter(|(_, c)| *c == '}')?;
            }
            '$' if starts(&["$("]) => {
                level.begin_word(at);
                chars.next();
                outer.push(std::mem::take(&mut level));
            }
            '"' => {
                level.begin_word(at);
                level.is_quoted = !level.is_quoted;
            }
            _ if level.is_quoted => {}
            '\'' => {
                level.begin_word(at);
                chars.find(|(_, c)| *c == '\'')?;
            }
            '#' if level.word_start.is_none() => while chars.next_if(|(_, c)| *c != '\n').is_some() {},
            '(' if level.word_start.is_some() || !level.words.is_empty() => return None,
            '(' => {
                level.begin_word(at);
                outer.push(std::mem::take(&mut level));
            }
            ' ' | '\t' => level.end_word(text, at),
            '&' | '|' if before.ends_with(['<', '>']) => {}
            '&' if starts(&["&>"]) || before.ends_with('|') => return None,
            '\n' if level.is_continued => {}
            '|' => {
                level.end_command(text, at)?;
                level.is_continued = true;
            }
            '\n' | ';' | '&' | ')' => {
                level.end_command(text, at)?;
                level.end_pipeline(&mut pipelines);
                if c == ')' {
                    level = outer.pop()?;
                }
            }
            _ => level.begin_word(at),
        }
    }
    level.end_command(text, text.len())?;
    level.end_pipeline(&mut pipelines);
    (outer.is_empty() && !level.is_quoted).then_some(pipelines)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_pipeline_gets_a_check_of_its_programs() {
        for (command, wanted) in [
            ("a -v 2>&1 |\n b; c", "C a b && a -v 2>&1 |\n b; C c && c"),
            ("cd x && LANG=C timeout 5 ./a", "C cd && cd x && C ./a && LANG=C timeout 5 ./a"),
            ("v=\"$(a 'b; c' \"d | e\")\" # f; g", "v=\"$(C a && a 'b; c' \"d | e\")\" # f; g"),
            ("(a) | \"$HOME/b\" ${c:-d; e}", "C \"$HOME/b\" && (C a && a) | \"$HOME/b\" ${c:-d; e}"),
            ("command -v a; env -u B c; PATH=/d e; $F g", "command -v a; env -u B c; PATH=/d e; $F g"),
        ] {
            assert_eq!(insert_program_checks(command, "C").as_deref(), Some(wanted));
        }
    }

    #[test]
    fn lines_that_handle_failures_or_have_other_syntax_get_none() {
        for command in ["a || b", "if a; then b; fi", "a; echo $?", "cat <<E\na\nE", "f() (a)", "echo $((a))", "a '"] {
            assert_eq!(insert_program_checks(command, "C"), None, "{command}");
        }
    }
}
