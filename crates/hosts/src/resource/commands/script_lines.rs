//! Finds out at which line a script of the user has failed. On the node, `number_commands` in `collector/commands/command.sh`
//! puts a mark with the line number before each command, and reports the last mark after a failure.

use suil_base::core::{Place, shell};

/// Longer scripts get no marks, because the node starts one shell for each line, to parse it.
const MOST_LINES: usize = 300;
/// Scripts with these words get no marks: a mark would change these variables, or end up in the script's redirected output.
const DISTURBED_WORDS: [&str; 4] = ["PIPESTATUS", "$_", "exec >", "exec 2>"];

/// Returns a script that runs `setup` and then `code`, as `user`. `None` if the code has only one line, or cannot take marks.
pub fn build_numbered_script(setup: &str, code: &str, user: Option<&str>) -> Option<String> {
    let lines = code.trim_end().lines().count();
    let would_be_disturbed = DISTURBED_WORDS.iter().any(|word| code.contains(word));
    if !(2..=MOST_LINES).contains(&lines) || would_be_disturbed {
        return None;
    }

    // `run` is the shell code that runs `$suil_code`. The last line of this function sets that variable to the marked code.
    let run = match user {
        Some(user) => {
            // `run_as USER TEXT`: no space follows the setup, so it forms one word with the code.
            let quoted_setup = shell::quote(&format!("set -e\n{setup}"));
            format!("run_as {} {quoted_setup}\"$suil_code\"", shell::quote(user))
        }
        // The parentheses in `eval` make the shell read the whole code before it runs any of it.
        None => format!("set +u\n{setup}eval \"( $suil_code\n)\""),
    };
    Some(format!("(\nsuil_code=$(number_commands {})\n{run}\n)\n", shell::quote(code)))
}

/// The lines of the command that has failed, counted from 1. A loop or a here-document has several.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct FailedLines {
    pub first: usize,
    pub last: usize,
}

impl FailedLines {
    /// Separates the report of a numbered script from the rest of its stderr.
    pub fn split_off(stderr: &str) -> Option<(&str, FailedLines)> {
        let (rest, report) = stderr.rsplit_once("suil: failed at line ")?;
        let (first, last) = report.trim_end().split_once('-')?;
        Some((rest, FailedLines { first: first.parse().ok()?, last: last.parse().ok()? }))
    }

    /// Returns the place of the first failed line in the user's file, if `code` is written there line by line, below
    /// the place where its resource is `declared`.
    pub fn find_place(self, code: &str, declared: Place) -> Option<Place> {
        let text = declared.file.text();
        let file_lines = Vec::from_iter((1..).zip(text.lines()).skip(declared.line as usize));
        let code_lines = Vec::from_iter(code.lines().map(str::trim));

        let is_code = |lines: &&[(u32, &str)]| lines.iter().map(|(_, line)| line.trim()).eq(code_lines.iter().copied());
        let code_in_file = file_lines.windows(code_lines.len().max(1)).find(is_code)?;
        let (line, content) = *code_in_file.get(self.first.checked_sub(1)?)?;
        let indent = content.len() - content.trim_start().len();
        Some(Place { line, column: indent as u32 + 1, width: content.trim().chars().count() as u32, ..declared })
    }
}
