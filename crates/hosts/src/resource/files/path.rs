//! The facts about a path, which files, directories, links, lines and blocks share.

mod many_files;
mod path_state;
mod preconditions;
mod simulate;

pub use many_files::BundledRequests;
pub use path_state::{PathAccess, PathState, PathType};
pub use preconditions::{
    AFTER_INSTALL, RemovalCommand, add_place, build_expected_removal, build_removal, check_parent, name_bringer,
    reject_stray_link, resolve_links, unknown_state_problem, wrong_type_problem,
};
pub use simulate::{
    build_missing_fields, forget_content, is_missing, simulate_content, simulate_emptied_folder, simulate_path,
    simulate_type,
};

use crate::resource::{FactAnswer, FactFields, FactRequest};
use std::fmt::Write;

pub const PATH_FACT: &str = "path";

/// Which facts about the content of a file are needed.
#[derive(Clone, Copy, Debug)]
pub enum ContentDetail<'a> {
    /// None: for a folder, a link, or something to be removed.
    Nothing,
    /// The content, up to 10 MiB: for edits.
    Content,
    /// The digest, and also the content if the digest differs from this one: for the diff.
    Differing(&'a str),
    /// The digest only.
    Digest(&'a str),
}

/// Returns the request for `path`.
pub fn request_path(path: &str, want: ContentDetail<'_>) -> FactRequest {
    let want = match want {
        ContentDetail::Nothing => "-".to_owned(),
        ContentDetail::Content => "+".to_owned(),
        ContentDetail::Differing(sha256) => sha256.to_owned(),
        ContentDetail::Digest(sha256) => format!("={sha256}"),
    };
    FactRequest::new(PATH_FACT, [path, &want])
}

/// Converts the raw answer of `facts_path` to named fields: `type`, `mode`, `uid`, `gid`, `owner`, `group`, `size`,
/// `mtime`, the same with `to_` for the target of a symlink, `target`, `real`, `sha256`, `content`, `me_uid`, `me_gid`.
pub fn parse_path_answer(raw: FactFields) -> FactAnswer {
    let mut fields = FactFields::default();
    for (name, value) in &raw.0 {
        let outcome = match name.as_str() {
            "stat" => parse_stat(&mut fields, "", value),
            "to_stat" if value.is_empty() => {
                fields.set("to_type", "missing");
                Ok(())
            }
            "to_stat" => parse_stat(&mut fields, "to_", value),
            "uid" | "gid" => {
                fields.set(&format!("me_{name}"), value.as_slice());
                Ok(())
            }
            "type" if value != b"missing" => Ok(()),
            "sha256" if value.is_empty() => Ok(()),
            _ => {
                fields.set(name, value.as_slice());
                Ok(())
            }
        };
        if let Err(words) = outcome {
            return FactAnswer::Unknown(words);
        }
    }
    match fields.bytes("type") {
        Some(_) => FactAnswer::Known(fields),
        None => FactAnswer::Unknown("the node did not report what is at the path".to_owned()),
    }
}

/// `81a4:0:0:1234:1796016608.1:root:root`, where the first is the raw mode in hexadecimal, and the number of links follows
/// the time.
fn parse_stat(fields: &mut FactFields, prefix: &str, line: &[u8]) -> Result<(), String> {
    let line = String::from_utf8_lossy(line);
    let garbled = || format!("stat printed a line that suil cannot read: {line}");
    let parts: Vec<&str> = line.splitn(7, ':').collect();
    let [raw, uid, gid, size, mtime, owner, group] = parts.as_slice() else { return Err(garbled()) };
    let raw = u32::from_str_radix(raw, 16).map_err(|_| garbled())?;
    for number in [uid, gid, size] {
        number.parse::<u64>().map_err(|_| garbled())?;
    }
    let (mtime, links) = &mtime.split_once('.').unwrap_or((mtime, "1"));
    if let (0o100_000, Ok(links @ 2..)) = (raw & 0o170_000, links.parse::<u64>()) {
        fields.set("other_links", (links - 1).to_string());
    }
    mtime.parse::<i64>().map_err(|_| garbled())?;
    let kind = match raw & 0o170_000 {
        0o100_000 => "file",
        0o040_000 => "directory",
        0o120_000 => "link",
        0o010_000 => "fifo",
        0o020_000 => "character device",
        0o060_000 => "block device",
        0o140_000 => "socket",
        _ => return Err(garbled()),
    };
    let mode = format_mode(raw & 0o7777);
    let named = [("type", kind), ("mode", &mode), ("uid", uid), ("gid", gid), ("size", size), ("mtime", mtime)];
    for (name, value) in named {
        fields.set(&format!("{prefix}{name}"), value);
    }
    // stat prints `UNKNOWN` for a number without a name.
    for (name, value) in [("owner", owner), ("group", group)] {
        if *value != "UNKNOWN" {
            fields.set(&format!("{prefix}{name}"), *value);
        }
    }
    Ok(())
}

/// True for `parent` itself and everything in it.
pub fn is_below(path: &str, parent: &str) -> bool {
    path.strip_prefix(parent).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// The folder that contains `path`.
pub fn parent_folder(path: &str) -> &str {
    match path.rfind('/') {
        None | Some(0) => "/",
        Some(end) => path.get(..end).unwrap_or("/"),
    }
}

/// Reads an octal mode, with or without `0` or `0o` before it.
pub fn parse_mode(text: &str) -> Option<u32> {
    let digits = text.strip_prefix("0o").or_else(|| text.strip_prefix("0O")).unwrap_or(text);
    let octal = (1..=5).contains(&digits.len()) && digits.bytes().all(|b| (b'0'..=b'7').contains(&b));
    u32::from_str_radix(digits, 8).ok().filter(|mode| octal && *mode <= 0o7777)
}

/// `0644`, and `02775` with a special bit.
pub fn format_mode(mode: u32) -> String {
    let mut text = String::from("0");
    let _ = write!(text, "{mode:03o}");
    text
}

/// The folder of `path`, and each folder above it.
pub fn list_folders_above(path: &str) -> impl Iterator<Item = &str> {
    std::iter::successors(Some(parent_folder(path)), |folder| (*folder != "/").then(|| parent_folder(folder)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mode_is_octal_however_it_is_written() {
        for (text, want) in [
            ("0644", Some(0o644)),
            ("644", Some(0o644)),
            ("0o644", Some(0o644)),
            ("2775", Some(0o2775)),
            ("02775", Some(0o2775)),
            ("0", Some(0)),
            ("0999", None),
            ("u=rw,g=r", None),
            ("", None),
            ("0o", None),
            ("+644", None),
            ("77777", None),
        ] {
            assert_eq!(parse_mode(text), want, "{text}");
        }
        assert_eq!(format_mode(0o644), "0644");
        assert_eq!(format_mode(0o2775), "02775");
        assert_eq!(format_mode(0), "0000");
    }

    #[test]
    fn a_raw_line_becomes_fields_and_a_name_that_is_none_is_left_out() {
        let raw = FactFields::from_pairs([
            ("type", "file"),
            ("stat", "89ed:7:8:12:-5:UNKNOWN:EXAMPLE\\domain users"),
            ("uid", "0"),
        ]);
        let FactAnswer::Known(fields) = parse_path_answer(raw) else { panic!("unknown") };
        let want = [
            ("type", "file"),
            ("mode", "04755"),
            ("uid", "7"),
            ("gid", "8"),
            ("size", "12"),
            ("mtime", "-5"),
            ("group", "EXAMPLE\\domain users"),
            ("me_uid", "0"),
        ];
        assert_eq!(fields, FactFields::from_pairs(want));
    }

    /// Lines of another tool or for another file never count as the answer.
    #[test]
    fn a_line_that_is_no_stat_line_is_unknown() {
        for line in ["", "drwxr-xr-x 3 root root 4096 Nov 30 02:44 .", "81a4:0:0:x:5:root:root", "f1a4:0:0:1:5:a:b"] {
            let answer = parse_path_answer(FactFields::from_pairs([("type", "file"), ("stat", line)]));
            assert!(matches!(answer, FactAnswer::Unknown(_)), "{line}");
        }
    }
}
