//! Reads one data file: every value with its place, every problem of the file in one report.
//!
//! Input: bytes and their path. Output: a [`TaggedValue`] tree, or nothing for an empty file. Size, depth and alias
//! expansion are limited; anchors work within one file.

mod anchor;
mod builder;
mod control_characters;
mod lookup_tag;
mod misleading_characters;
pub mod own_value_tags;
mod secret_marker;
pub mod secret_span;
mod stored_secret_tag;
mod syntax;
mod variable_files;

pub use variable_files::is_variable_file;

use super::TaggedValue;
use crate::core::source_text::decode_source_text;
use crate::core::{FileId, Problem, Problems, Result, problem};
use secret_span::{SecretSpan, YamlReadMode};
use std::path::Path;
use std::sync::Arc;
use zeroize::Zeroizing;

pub use lookup_tag::LOOKUP_OPTIONS;
pub use secret_marker::parse_marker;

/// The largest data file, in bytes.
pub const MAX_BYTES: usize = 8 * 1024 * 1024;
/// The deepest nesting of lists and mappings, with aliases expanded.
pub const MAX_DEPTH: usize = 128;
/// The largest number of values that the aliases of a file may expand to.
pub const MAX_ALIASED: usize = 100_000;
/// Problems reported for one file; the rest would repeat the first ones.
const MAX_PROBLEMS: usize = 50;

/// Loads the data file `bytes`; `path` is for messages. An empty file (nothing, comments, `---` or `~`) is `None`.
///
/// # Errors
/// Everything that is wrong with the file, sorted by place.
pub fn load_data_file(path: &Path, bytes: &[u8]) -> Result<Option<TaggedValue>> {
    load_any_value(path, bytes).and_then(|root| match root {
        Some(root) if !root.is_map() || root.tag.is_some() => Err(not_a_mapping_problem(path, &root).into()),
        root => Ok(root),
    })
}

/// Loads a file whose outermost value may have any type.
pub fn load_any_value(path: &Path, bytes: &[u8]) -> Result<Option<TaggedValue>> {
    let (file, text) = decode_file(path, bytes)?;
    let masked = secret_marker::mask_markers(&text);
    let (root, problems) = builder::YamlBuilder::new(file, &text, &masked).document();
    to_result(root, problems)
}

/// Finds the secrets of a data file, in their order in the file.
///
/// # Errors
/// As for [`load_data_file`]: in a broken file, secrets cannot be distinguished from other text.
pub fn find_secrets(path: &Path, bytes: &[u8]) -> Result<Vec<SecretSpan>> {
    let (file, text) = decode_file(path, bytes)?;
    if is_variable_file(&path.to_string_lossy()) {
        return variable_files::find_variable_secrets(file, &text);
    }

    let masked = secret_marker::mask_markers(&text);
    let (spots, problems) = builder::YamlBuilder::new(file, &text, &masked).find_secrets(YamlReadMode::Data);
    to_result(spots, problems)
}

/// Finds the secrets of a decrypted view, those in plain text as well. Problems never quote its lines, since the text
/// is not kept.
pub fn find_view_secrets(path: &Path, text: &str) -> Result<Vec<SecretSpan>> {
    check_size(path, text.len())?;
    let file = FileId::new(path, "");
    to_result((), control_characters::find_control_characters(file, text))?;
    let masked = Zeroizing::new(secret_marker::mask_markers(text).into_owned());
    let (spots, problems) = builder::YamlBuilder::new(file, text, &masked).find_secrets(YamlReadMode::View);
    to_result(spots, problems)
}

/// The text of a file, entered in the table of places.
fn decode_file(path: &Path, bytes: &[u8]) -> Result<(FileId, Arc<str>)> {
    check_size(path, bytes.len())?;
    let text: Arc<str> = Arc::from(decode_source_text(path, bytes)?);
    let file = FileId::new(path, text.clone());
    let problems = control_characters::find_control_characters(file, &text);
    if problems.is_empty() { Ok((file, text)) } else { Err(problems) }
}

fn check_size(path: &Path, size: usize) -> Result<(), Problem> {
    if size <= MAX_BYTES {
        return Ok(());
    }
    let limit = MAX_BYTES / (1024 * 1024);
    let what = format!("`{}` is too large: {size} bytes", path.display());
    Err(Problem::new(what).help(format!("a data file can have at most {limit} MiB")))
}

fn to_result<T>(read: T, mut problems: Problems) -> Result<T> {
    if problems.is_empty() {
        return Ok(read);
    }
    problem::sort(&mut problems);
    problems.truncate(MAX_PROBLEMS);
    Err(problems)
}

fn not_a_mapping_problem(path: &Path, root: &TaggedValue) -> Problem {
    let (place, found) = match &root.tag {
        Some(tag) => (tag.place, "a tag before the whole file"),
        None if root.is_list() => (root.place, "a list"),
        None => (root.place, root.plain().map_or("something else", super::YamlValue::type_name)),
    };
    Problem::new(format!("`{}` is not a mapping", path.display()))
        .at(place)
        .expected(format!("expected keys with values, found {found}"))
}
