//! Reads lists of changed paths from git: `--name-only` or `--name-status`, in lines or with `-z`.

use std::path::Path;
use suil_base::core::source_text::{decode_lossily, strip_byte_order_mark};
use suil_base::core::{Problem, Problems};
use suil_base::git::GitChange;

/// Reads a list of changed paths from a file, or from stdin (`-`).
pub fn read_changed_paths(file: &Path) -> Result<Vec<GitChange>, Problems> {
    let stdin = file.as_os_str() == "-";
    let mut bytes = Vec::new();
    let read = match stdin {
        true => std::io::Read::read_to_end(&mut std::io::stdin().lock(), &mut bytes).map(drop),
        false => suil_base::core::file::read_file_or_pipe(file).map(|content| bytes = content),
    };
    read.map_err(|e| Problem::io("read", if stdin { Path::new("stdin") } else { file }, &e))?;
    Ok(parse_changed_paths(strip_byte_order_mark(&decode_lossily(&bytes))))
}

fn parse_changed_paths(text: &str) -> Vec<GitChange> {
    if text.contains('\0') {
        let words: Vec<&str> = text.split('\0').filter(|word| !word.trim().is_empty()).collect();
        let plain = || words.iter().map(|word| GitChange { path: (*word).to_owned(), gone: false }).collect();
        return parse_statuses(&words).unwrap_or_else(plain);
    }
    let lines = text.lines().map(|line| line.trim_end_matches('\r')).filter(|line| !line.trim().is_empty());
    lines.flat_map(parse_line).collect()
}

/// Reads a path, or a status with its paths, separated by tabs. git quotes names that contain tabs.
fn parse_line(line: &str) -> Vec<GitChange> {
    let unquote = |word: &str| unquote_git_path(word).unwrap_or_else(|| word.to_owned());
    if let Some((status, paths)) = line.split_once('\t')
        && let Some(count) = count_paths(status)
        && paths.split('\t').count() == count
    {
        let paths: Vec<String> = paths.split('\t').map(unquote).collect();
        return to_changes(status, &paths);
    }
    vec![GitChange { path: unquote(line), gone: false }]
}

/// Reads `M`, `path`, `R100`, `old`, `new`, …; `None` for other text.
fn parse_statuses(words: &[&str]) -> Option<Vec<GitChange>> {
    let mut found = Vec::new();
    let mut rest = words;
    while let Some((status, after)) = rest.split_first() {
        let (paths, after) = after.split_at_checked(count_paths(status)?)?;
        let paths: Vec<String> = paths.iter().map(|path| (*path).to_owned()).collect();
        found.extend(to_changes(status, &paths));
        rest = after;
    }
    Some(found)
}

/// The number of paths after a git status such as `M` or `R100`; `None` for other text.
fn count_paths(status: &str) -> Option<usize> {
    let (letter, score) = status.split_at_checked(1)?;
    let is_score = score.len() <= 3 && score.bytes().all(|byte| byte.is_ascii_digit());
    match letter {
        "A" | "D" | "M" | "T" | "U" | "X" | "B" if is_score => Some(1),
        "R" | "C" if is_score => Some(2),
        _ => None,
    }
}

/// For a rename, both paths changed; for a copy, only the new one.
fn to_changes(status: &str, paths: &[String]) -> Vec<GitChange> {
    let change = |path: &String, gone| GitChange { path: path.clone(), gone };
    match paths {
        [old, new] if status.starts_with('R') => vec![change(old, true), change(new, false)],
        [.., path] => vec![change(path, status.starts_with('D'))],
        [] => Vec::new(),
    }
}

/// The path in quotes, if git quoted it because of `core.quotePath`; `None` for any other line.
fn unquote_git_path(line: &str) -> Option<String> {
    let (path, quoted_length) = gix_quote::ansi_c::undo(line.into()).ok()?;
    let is_quoted = line.starts_with('"') && quoted_length == line.len() && !path.is_empty();
    is_quoted.then(|| path.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_in_the_quotes_of_git_is_the_path_itself() {
        for (line, want) in [
            (r#""stacks/\303\274 x/\303\251 \"q\".txt""#, Some("stacks/ü x/é \"q\".txt")),
            (r#""a\tb\\c""#, Some("a\tb\\c")),
            ("stacks/a/main.tf", None),
            (r#""half"#, None),
            (r#"""#, None),
            (r#""a"b""#, None),
            (r#""a\""#, None),
            (r#""a\9""#, None),
            (r#""a\40""#, None),
        ] {
            assert_eq!(unquote_git_path(line).as_deref(), want, "{line}");
        }
    }

    #[test]
    fn both_paths_of_a_rename_are_read_and_a_status_is_no_path() {
        let read = |text: &str| {
            let all = parse_changed_paths(text).into_iter();
            all.map(|change| format!("{}{}", if change.gone { "-" } else { "" }, change.path))
                .collect::<Vec<_>>()
                .join(" ")
        };
        for (text, want) in [
            ("a/x\r\nb\n", "a/x b"),
            ("M\ta\nR100\told/x\tnew/x\nD\tgone\nC75\tfrom\tto\n", "a -old/x new/x -gone to"),
            ("R094\t\"a\\tb\"\tc\n", "-a\tb c"),
            ("M\0a\0R100\0old\0new\0A\0n\0", "a -old new n"),
            ("a\0M\0b\0", "a M b"),
            ("M\0a\0b\0", "M a b"),
            ("Makefile\nM\n", "Makefile M"),
        ] {
            assert_eq!(read(text), want, "{text:?}");
        }
    }
}
