//! The facts about a path, which files, directories, links, lines and blocks share.

mod many_files;
mod path_answer;
mod path_state;
mod preconditions;
mod simulate;

pub use many_files::BundledRequests;
pub use path_answer::{PathDigest, parse_path_answer};
pub use path_state::{PathAccess, PathState, PathType};
pub use preconditions::{
    AFTER_INSTALL, RemovalCommand, add_place, build_expected_removal, build_removal, check_parent, name_bringer,
    reject_stray_link, resolve_links, unknown_state_problem, wrong_type_problem,
};
pub use simulate::{forget_content, simulate_emptied_folder, simulate_known_state, simulate_state};

use crate::resource::shared::{FactRequest, Mode};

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
    /// The digest only, even if it differs. The text is the wanted digest, and may be empty.
    Digest(&'a str),
}

/// Returns the request for `path`.
pub fn request_path(path: &str, want: ContentDetail<'_>) -> FactRequest {
    // The form in which the shell function `facts_path` takes it.
    let detail = match want {
        ContentDetail::Nothing => "-".to_owned(),
        ContentDetail::Content => "+".to_owned(),
        ContentDetail::Differing(sha256) => sha256.to_owned(),
        ContentDetail::Digest(sha256) => format!("={sha256}"),
    };
    FactRequest::new(PATH_FACT, [path, &detail])
}

/// Returns the request for the folder that contains `path`.
pub fn request_parent(path: &str) -> FactRequest {
    request_path(parent_folder(path), ContentDetail::Nothing)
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
    Mode::parse(text).map(|mode| mode.0)
}

/// `0644`, and `02775` with a special bit.
pub fn format_mode(mode: u32) -> String {
    Mode(mode).to_string()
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
}
