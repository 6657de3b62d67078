//! Formats problems: the message, the source line with a caret, notes, help.

use super::{Paint, terminal_text};
use suil_base::core::plural::format_count;
use suil_base::core::{
    Mask, Place, Problem, Problems,
    problem::{self, ProblemKind},
};

/// The largest width of a source line. Longer lines are cut around the caret.
const SOURCE: usize = 100;

/// The exit codes of suil.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum ExitKind {
    /// Success, or no difference.
    Done,
    Failed,
    /// There are differences, and the command reports them with its exit code: always, or with `--detailed-exitcode`.
    Differences,
    Refused,
    Usage,
    Interrupted,
    /// The exit code of a program that suil ran for the user.
    Other(u8),
}

impl ExitKind {
    /// The number of the exit code.
    pub fn code(self) -> u8 {
        match self {
            ExitKind::Done => 0,
            ExitKind::Failed => 1,
            ExitKind::Differences => 2,
            ExitKind::Refused => 3,
            ExitKind::Usage => 64,
            ExitKind::Interrupted => 130,
            ExitKind::Other(code) => code,
        }
    }
}

impl From<ExitKind> for std::process::ExitCode {
    fn from(exit: ExitKind) -> Self {
        exit.code().into()
    }
}

/// Renders one problem. Every line has a line end.
pub fn render(problem: &Problem, mask: &Mask, paint: Paint) -> String {
    let screen = console::Term::stderr();
    let columns = if screen.is_term() { screen.size().1.into() } else { usize::MAX };
    render_with_width(columns, problem, mask, paint)
}

/// Renders one problem for a terminal of this width.
fn render_with_width(columns: usize, problem: &Problem, mask: &Mask, paint: Paint) -> String {
    let show = |text: &str| terminal_text::clean_lines(&mask.apply(text));
    let mut out = String::new();
    let first = match problem.kind {
        ProblemKind::Warning => paint.warning(&format!("suil: warning: {}", show(&problem.what))),
        _ => paint.bad(&format!("suil: {}", show(&problem.what))),
    };
    first.split('\n').for_each(|line| push_broken_line(&mut out, columns, line));
    let expected = problem.expected.as_deref().map(show);
    match (problem.place, expected) {
        (Some(place), expected) => render_source_line(&mut out, columns, place, expected.as_deref(), mask, paint),
        (None, Some(expected)) => push_labelled(&mut out, columns, "note", &expected, paint),
        (None, None) => {}
    }
    for note in &problem.notes {
        let place = note.place.map(|place| format!(" {place}")).unwrap_or_default();
        push_labelled(&mut out, columns, "note", &show(&format!("{}{place}", note.text)), paint);
    }
    if let Some(help) = &problem.help {
        push_labelled(&mut out, columns, "help", &show(help), paint);
    }
    out
}

/// `--> file:line:column`, then the source line with a caret below the marked part.
fn render_source_line(
    out: &mut String,
    columns: usize,
    place: Place,
    expected: Option<&str>,
    mask: &Mask,
    paint: Paint,
) {
    let number = place.line.to_string();
    let pad = " ".repeat(number.len());
    push_line(out, &format!("{pad}{} {}", paint.quiet("-->"), terminal_text::clean_line(&place.to_string())));
    let bar = paint.quiet("|");
    let Some(raw) = place.source_line().filter(|raw| mask.apply(raw) == *raw && !place.may_show_secret()) else {
        // The line no longer exists, or contains a secret, so only its place is shown.
        if let Some(expected) = expected {
            push_line(out, &format!("{pad} {} {expected}", paint.quiet("=")));
        }
        return;
    };
    let start = (place.column.max(1) - 1) as usize;
    let chars: Vec<char> = raw.chars().collect();
    let end = (start + place.width.max(1) as usize).min(chars.len().max(start + 1));
    let piece = |from: usize, to: usize| -> String { chars.iter().take(to).skip(from).collect::<String>() };
    let (before, marked, after) = (piece(0, start), piece(start, end), piece(end, chars.len()));
    let before = terminal_text::clean_line(&before);
    let marked = terminal_text::clean_line(&marked);
    let room = SOURCE.min(columns.saturating_sub(number.len() + 3).max(40));
    let (before, marked, after) = cut_around_caret(room, before, marked, terminal_text::clean_line(&after));
    let caret = "^".repeat(terminal_text::measure_width(&marked).max(1));
    let caret = match expected {
        Some(expected) => format!("{} {expected}", paint.bad(&caret)),
        None => paint.bad(&caret),
    };
    push_line(out, &format!("{pad} {bar}"));
    let shown = format!("{before}{marked}{after}");
    push_line(out, format!("{} {bar} {shown}", paint.quiet(&number)).trim_end());
    let gap = " ".repeat(terminal_text::measure_width(&before) + start.saturating_sub(chars.len()));
    for (i, part) in caret.split('\n').enumerate() {
        let more = if i == 0 { String::new() } else { " ".repeat(terminal_text::measure_width(&marked).max(1) + 1) };
        let line = format!("{pad} {bar} {gap}{more}{part}");
        push_line(out, &terminal_text::break_line(&line, &format!("{pad} {bar} "), columns));
    }
}

/// Cuts a long line so that the marked part stays visible.
fn cut_around_caret(room: usize, before: String, marked: String, after: String) -> (String, String, String) {
    let whole = terminal_text::measure_width(&before)
        + terminal_text::measure_width(&marked)
        + terminal_text::measure_width(&after);
    if whole <= room {
        return (before, marked, after);
    }
    let marked = terminal_text::cut_line(&marked, room * 6 / 10);
    let room = room - terminal_text::measure_width(&marked);
    // Half of the space is for the text before the caret, unless that is shorter.
    let lead = terminal_text::measure_width(&before).min(room / 2);
    let before = if lead < terminal_text::measure_width(&before) {
        let mut tail: Vec<char> = Vec::new();
        let mut used = 1;
        for c in before.chars().rev() {
            used += terminal_text::measure_width(c.encode_utf8(&mut [0; 4]));
            if used > lead {
                break;
            }
            tail.push(c);
        }
        std::iter::once('…').chain(tail.into_iter().rev()).collect()
    } else {
        before
    };
    let left = room - terminal_text::measure_width(&before);
    (before, marked, terminal_text::cut_line(&after, left))
}

/// `note: …`. Further lines are indented to the first word.
fn push_labelled(out: &mut String, columns: usize, label: &str, body: &str, paint: Paint) {
    for (i, part) in body.trim_end().split('\n').enumerate() {
        match i {
            0 => push_broken_line(out, columns, &format!("{} {part}", paint.heading(&format!("{label}:")))),
            _ => push_broken_line(out, columns, format!("      {part}").trim_end()),
        }
    }
}

fn push_broken_line(out: &mut String, columns: usize, text: &str) {
    push_line(out, &terminal_text::break_line(text, "      ", columns));
}

fn push_line(out: &mut String, text: &str) {
    out.push_str(text);
    out.push('\n');
}

/// Combines equal problems of many nodes, which have the same place and remedy.
pub fn merge_repeated(mut problems: Problems) -> Problems {
    problem::sort(&mut problems);
    let mut folded: Vec<(Problem, usize)> = Vec::new();
    for found in problems {
        let same = |known: &Problem| known.place.is_some() && (known.place, &known.what) == (found.place, &found.what);
        match folded.iter_mut().find(|(known, _)| same(known)) {
            Some((_, more)) => *more += 1,
            None => folded.push((found, 0)),
        }
    }
    let told = |(problem, more): (Problem, usize)| match more {
        0 => problem,
        more => problem.note(format!("{} like this", format_count(more, "more problem"))),
    };
    folded.into_iter().map(told).collect()
}

/// Renders several problems, sorted by place, with blank lines between them. Equal problems at the same place are shown
/// once, with their number.
pub fn render_all(problems: &[Problem], mask: &Mask, paint: Paint) -> String {
    let problems = merge_repeated(problems.to_vec());
    problems.iter().map(|p| render(p, mask, paint)).collect::<Vec<_>>().join("\n")
}

/// Prints warnings, which do not affect the exit code.
pub fn print_warnings(problems: &[Problem], mask: &Mask) {
    if !problems.is_empty() {
        super::print_stderr(&render_all(problems, mask, Paint::ON));
        super::output::add_problems(problems, mask);
    }
}

/// Prints all problems, and returns the exit code for the most serious one. Warnings do not count.
pub fn print_problems(problems: &[Problem], mask: &Mask) -> ExitKind {
    print_combined_problems(problems, problems, mask)
}

/// The same with `combined` instead of `problems` in the text for people. JSON and YAML have the problems one by one.
pub fn print_combined_problems(combined: &[Problem], problems: &[Problem], mask: &Mask) -> ExitKind {
    if !problems.is_empty() {
        super::print_stderr(&render_all(combined, mask, Paint::ON));
        super::output::add_problems(problems, mask);
    }
    to_exit_kind(problems)
}

/// The exit code for problems.
pub fn to_exit_kind(problems: &[Problem]) -> ExitKind {
    let rank = |exit: ExitKind| match exit {
        ExitKind::Done => 0,
        ExitKind::Differences => 1,
        ExitKind::Refused => 2,
        ExitKind::Failed | ExitKind::Other(_) => 3,
        ExitKind::Usage => 4,
        ExitKind::Interrupted => 5,
    };
    problems
        .iter()
        .map(|p| match p.kind {
            ProblemKind::Warning => ExitKind::Done,
            ProblemKind::Failed => ExitKind::Failed,
            ProblemKind::Refused => ExitKind::Refused,
            ProblemKind::Usage => ExitKind::Usage,
            ProblemKind::Interrupted => ExitKind::Interrupted,
        })
        .max_by_key(|exit| rank(*exit))
        .unwrap_or(ExitKind::Failed)
}

#[cfg(test)]
#[path = "problem_test.rs"]
mod tests;
