//! Reads a `source` as text where the program that gets it accepts only plain text. All other files stay byte for byte.

use crate::resource::FileContent;
use std::path::Path;
use suil_base::core::source_text::{decode_source_text, normalize_source_text};
use suil_base::core::{Problem, file};

/// `#!` behind the byte-order marks of UTF-8 and UTF-16.
const MARKED_SHEBANGS: [&[u8]; 3] = [b"\xef\xbb\xbf#!", b"\xff\xfe#\0!\0", b"\xfe\xff\0#\0!"];
const BYTE_ORDER_MARKS: [&[u8]; 3] = [b"\xef\xbb\xbf", b"\xff\xfe", b"\xfe\xff"];

/// Returns the text as UTF-8, without a byte-order mark, and with LF line ends.
pub(super) fn read_as_text(shown_path: &Path, content: FileContent) -> Result<FileContent, Problem> {
    let bytes = match &content {
        FileContent::Bytes(bytes) => bytes.to_vec(),
        FileContent::File { path, .. } => file::read(path).map_err(|error| Problem::io("read", shown_path, &error))?,
        FileContent::Download(_) => return Ok(content),
    };

    let text = decode_source_text(shown_path, &bytes)?;
    Ok(FileContent::Bytes(normalize_source_text(&text).as_bytes().into()))
}

/// True for a script that Linux cannot run as it was saved. Only its first line counts, since an installer may end in binary data.
pub(super) fn is_windows_script(path: &str, content: &FileContent) -> bool {
    let FileContent::Bytes(bytes) = content else { return false };
    if MARKED_SHEBANGS.iter().any(|start| bytes.starts_with(start)) {
        return true;
    }

    let has_mark = BYTE_ORDER_MARKS.iter().any(|mark| bytes.starts_with(mark));
    let is_script = bytes.starts_with(b"#!") || Path::new(path).extension().is_some_and(|ending| ending == "sh");
    is_script && (has_mark || bytes.iter().find(|byte| matches!(byte, b'\r' | b'\n')) == Some(&b'\r'))
}
