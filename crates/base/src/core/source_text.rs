//! The text of files that people write: data, code and templates.

use super::{FileId, Place, Problem};
use std::borrow::Cow;
use std::path::Path;

/// Returns the text of a file. A byte-order mark stays in it.
///
/// # Errors
/// The text is not UTF-8, or has a merge conflict of git: with the first place.
pub fn decode_source_text<'a>(path: &Path, bytes: &'a [u8]) -> Result<&'a str, Problem> {
    if let Some(text) = decode_utf16(bytes) {
        return Err(Problem::new(format!("`{}` is not UTF-8", path.display()))
            .at(Place::start(FileId::new(path, text)))
            .expected("expected UTF-8, found UTF-16")
            .help("save the file as UTF-8"));
    }
    let text = std::str::from_utf8(bytes).map_err(|error| describe_wrong_byte(path, bytes, error.valid_up_to()))?;
    match find_merge_conflict(text) {
        None => Ok(text),
        Some(line) => Err(Problem::new(format!("`{}` has a merge conflict of git", path.display()))
            .at(Place { file: FileId::new(path, text), line, column: 1, width: MARKER_LENGTH })
            .expected("expected one of the two versions")
            .help("edit the file, and remove the lines with `<<<<<<<`, `=======` and `>>>>>>>`")),
    }
}

/// Returns `text` without the byte-order mark that Notepad and PowerShell write at the start of a file.
pub fn strip_byte_order_mark(text: &str) -> &str {
    text.strip_prefix('\u{feff}').unwrap_or(text)
}

/// Removes the line end of a text that has only one line, such as a public key.
pub fn trim_single_line(text: &str) -> &str {
    text.strip_suffix('\n').filter(|line| !line.contains('\n')).map_or(text, |line| line.trim_end_matches('\r'))
}

/// Returns the text of code or of a template as its parser expects it: without a byte-order mark, each line ended by LF.
pub fn normalize_source_text(text: &str) -> Cow<'_, str> {
    let text = text.strip_prefix('\u{feff}').unwrap_or(text);
    match text.contains('\r') {
        true => text.replace("\r\n", "\n").replace('\r', "\n").into(),
        false => text.into(),
    }
}

/// The text, if the bytes are UTF-16, which editors of Windows write with and without a byte-order mark.
fn decode_utf16(bytes: &[u8]) -> Option<String> {
    let is_big_endian = match bytes {
        [0xff, 0xfe, ..] => false,
        [0xfe, 0xff, ..] => true,
        [0, second, ..] if *second != 0 => true,
        [first, 0, third, ..] if *first != 0 && *third != 0 => false,
        _ => return None,
    };
    let units = bytes
        .as_chunks()
        .0
        .iter()
        .map(|&pair| if is_big_endian { u16::from_be_bytes(pair) } else { u16::from_le_bytes(pair) });
    let text: String = char::decode_utf16(units).map(|c| c.unwrap_or(char::REPLACEMENT_CHARACTER)).collect();
    Some(text.trim_start_matches('\u{feff}').to_owned())
}

fn describe_wrong_byte(path: &Path, bytes: &[u8], at: usize) -> Problem {
    let file = FileId::new(path, String::from_utf8_lossy(bytes).into_owned());
    let good = bytes.get(..at).and_then(|b| std::str::from_utf8(b).ok()).unwrap_or_default();
    let byte = bytes.get(at).copied().unwrap_or_default();
    Problem::new(format!("`{}` is not UTF-8", path.display()))
        .at(find_end(file, good))
        .expected(format!("expected UTF-8, found the byte 0x{byte:02x} at offset {at}"))
        .help("save the file as UTF-8")
}

/// The place after `text`, which is the start of the file.
fn find_end(file: FileId, text: &str) -> Place {
    let line = text.bytes().filter(|b| *b == b'\n').count() + 1;
    let last = text.rsplit('\n').next().unwrap_or_default();
    Place { file, line: line as u32, column: last.chars().count() as u32 + 1, width: 1 }
}

/// The length of the markers that git writes.
const MARKER_LENGTH: u32 = 7;

/// The line of the first marker, if a whole conflict follows.
fn find_merge_conflict(text: &str) -> Option<u32> {
    if !text.contains("<<<<<<< ") {
        return None;
    }
    let mut lines = (1..).zip(text.lines());
    let (start, _) = lines.find(|(_, line)| line.starts_with("<<<<<<< "))?;
    lines.find(|(_, line)| *line == "=======")?;
    lines.find(|(_, line)| line.starts_with(">>>>>>> ")).map(|_| start)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(bytes: &[u8]) -> Result<String, String> {
        let show = |problem: Problem| {
            let place = problem.place.expect("a place");
            let line = place.source_line().unwrap_or_default();
            format!("{place} {line} | {} | {}", problem.what, problem.expected.unwrap_or_default())
        };
        decode_source_text(Path::new("a.yaml"), bytes).map(str::to_owned).map_err(show)
    }

    #[test]
    fn a_file_in_another_encoding_is_named_with_a_readable_line() {
        let utf16 =
            |to_bytes: fn(u16) -> [u8; 2], text: &str| text.encode_utf16().flat_map(to_bytes).collect::<Vec<u8>>();
        let want = Err("a.yaml:1:1 a: ü | `a.yaml` is not UTF-8 | expected UTF-8, found UTF-16".to_owned());
        for text in ["a: ü\n", "\u{feff}a: ü\n"] {
            assert_eq!(read(&utf16(u16::to_le_bytes, text)), want, "{text:?}");
            assert_eq!(read(&utf16(u16::to_be_bytes, text)), want, "{text:?}");
        }
        let want =
            "a.yaml:2:5 b: M\u{fffd}ller | `a.yaml` is not UTF-8 | expected UTF-8, found the byte 0xfc at offset 9";
        assert_eq!(read(b"a: 1\nb: M\xfcller\n"), Err(want.to_owned()));
    }

    #[test]
    fn an_open_merge_conflict_is_named_and_other_lines_of_the_kind_are_text() {
        let conflict = "a: 1\n<<<<<<< HEAD\nb: 1\n=======\nb: 2\n>>>>>>> topic\n";
        let want = "a.yaml:2:1 <<<<<<< HEAD | `a.yaml` has a merge conflict of git | expected one of the two versions";
        assert_eq!(read(conflict.as_bytes()), Err(want.to_owned()));
        assert_eq!(read(conflict.replace('\n', "\r\n").as_bytes()), Err(want.to_owned()));
        for text in ["Title\n=======\n", "a: |\n  <<<<<<< HEAD\n  =======\n  >>>>>>> x\n", "<<<<<<< here\n"] {
            assert_eq!(read(text.as_bytes()), Ok(text.to_owned()));
        }
    }

    #[test]
    fn line_ends_and_a_byte_order_mark_make_no_difference() {
        for text in ["a\nb\n", "a\r\nb\r\n", "a\rb\r", "\u{feff}a\nb\n"] {
            assert_eq!(normalize_source_text(text), "a\nb\n", "{text:?}");
        }
    }
}
