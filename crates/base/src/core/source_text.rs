//! The text of files that people write: data, code and templates.

use super::{FileId, Place, Problem};
use encoding_rs::{Encoding, UTF_8};
use std::borrow::Cow;
use std::path::Path;

/// Returns the text of a file: UTF-8, or what its byte-order mark says. The mark stays in the text.
///
/// # Errors
/// The file has another encoding, or a merge conflict of git: with the first place.
pub fn decode_source_text<'a>(path: &Path, bytes: &'a [u8]) -> Result<Cow<'a, str>, Problem> {
    let encoding = find_encoding(bytes);
    let (text, is_malformed) = encoding.decode_without_bom_handling(bytes);

    // No text contains NUL. Without this rule, UTF-16 that has no mark would pass for UTF-8 and confuse the parser.
    if is_malformed || text.contains('\0') {
        return Err(describe_wrong_encoding(path, bytes, encoding, &text));
    }

    match find_merge_conflict(&text) {
        None => Ok(text),
        Some(line) => Err(Problem::new(format!("`{}` has a merge conflict of git", path.display()))
            .at(Place { file: FileId::new(path, &*text), line, column: 1, width: MARKER_LENGTH })
            .expected("expected one of the two versions")
            .help("edit the file, and remove the lines with `<<<<<<<`, `=======` and `>>>>>>>`")),
    }
}

/// Returns the same text as [`decode_source_text`], with `�` for what is malformed.
pub fn decode_lossily(bytes: &[u8]) -> Cow<'_, str> {
    find_encoding(bytes).decode_without_bom_handling(bytes).0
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

fn find_encoding(bytes: &[u8]) -> &'static Encoding {
    Encoding::for_bom(bytes).map_or(UTF_8, |(encoding, _)| encoding)
}

fn describe_wrong_encoding(path: &Path, bytes: &[u8], encoding: &'static Encoding, lossy_text: &str) -> Problem {
    let name = encoding.name();
    let problem = Problem::new(format!("`{}` is not {name}", path.display())).help("save the file as UTF-8");
    let file = FileId::new(path, lossy_text);
    if encoding != UTF_8 {
        return problem.at(Place::start(file)).expected(format!("expected {name}, as the byte-order mark says"));
    }

    let valid_text = bytes.utf8_chunks().next().map_or("", |chunk| chunk.valid());
    let good_text = valid_text.split('\0').next().unwrap_or_default();
    let offset = good_text.len();
    let byte = bytes.get(offset).copied().unwrap_or_default();
    problem
        .at(find_end(file, good_text))
        .expected(format!("expected UTF-8, found the byte 0x{byte:02x} at offset {offset}"))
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
        decode_source_text(Path::new("a.yaml"), bytes).map(Cow::into_owned).map_err(show)
    }

    fn to_utf16(text: &str) -> [Vec<u8>; 2] {
        [u16::to_le_bytes, u16::to_be_bytes].map(|to_bytes| text.encode_utf16().flat_map(to_bytes).collect())
    }

    #[test]
    fn a_byte_order_mark_decides_the_encoding() {
        let text = "\u{feff}a: ü\n";
        assert_eq!(read(text.as_bytes()).as_deref(), Ok(text));

        for bytes in to_utf16(text) {
            assert_eq!(read(&bytes).as_deref(), Ok(text));

            let message = read(&bytes[..bytes.len() - 1]).expect_err("half a character");
            assert!(message.contains("`a.yaml` is not UTF-16"), "{message}");
        }
    }

    #[test]
    fn a_file_in_another_encoding_is_named_with_a_readable_line() {
        for bytes in ["a: 1\n", "a: ü\n"].into_iter().flat_map(to_utf16) {
            let message = read(&bytes).expect_err("no mark");
            assert!(message.contains("`a.yaml` is not UTF-8 | expected UTF-8, found the byte 0x00"), "{message}");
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
