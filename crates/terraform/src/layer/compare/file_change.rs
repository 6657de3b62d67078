//! Compares two sets of files.

use crate::layer::output_files::{OutputFile, OutputFiles};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use suil_base::core::Mask;
use suil_base::core::differences::format_unified_diff;

/// A file with a difference.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LayerFileChange {
    /// Its path in the output folder.
    pub path: PathBuf,
    /// `None` if this side does not have the file.
    pub before: Option<MaskedFile>,
    pub after: Option<MaskedFile>,
    /// True if a secret in it was added, removed or changed.
    pub secret: bool,
}

/// A file on one side.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MaskedFile {
    /// The text with secrets masked, and with a line end added if neither side has one; `None` if it is not text.
    pub text: Option<String>,
    pub executable: bool,
}

impl LayerFileChange {
    /// `added`, `removed`, or `changed`.
    pub fn status(&self) -> &'static str {
        match (&self.before, &self.after) {
            (None, _) => "added",
            (_, None) => "removed",
            _ => "changed",
        }
    }

    /// The texts of both sides, empty if a side does not have the file; `None` if one is not text.
    pub fn texts(&self) -> Option<(&str, &str)> {
        fn text(side: Option<&MaskedFile>) -> Option<&str> {
            side.map_or(Some(""), |side| side.text.as_deref())
        }
        Some((text(self.before.as_ref())?, text(self.after.as_ref())?))
    }

    /// The difference as a unified diff; `None` if a side is not text.
    pub fn unified(&self) -> Option<String> {
        let (before, after) = self.texts()?;
        Some(format_unified_diff(before, after))
    }
}

/// Lists the files with differences, by name.
pub fn compare_files(before: &OutputFiles, after: &OutputFiles, mask: &Mask) -> Vec<LayerFileChange> {
    let names: BTreeSet<&PathBuf> = before.keys().chain(after.keys()).collect();
    let differs = |name: &&PathBuf| before.get(*name) != after.get(*name);
    names.into_iter().filter(differs).map(|name| compare_file(name, before.get(name), after.get(name), mask)).collect()
}

fn compare_file(path: &Path, before: Option<&OutputFile>, after: Option<&OutputFile>, mask: &Mask) -> LayerFileChange {
    let side = |file: &OutputFile| {
        let text = std::str::from_utf8(&file.bytes).ok().filter(|text| !text.contains('\0'));
        MaskedFile { text: text.map(|text| mask.apply(text)), executable: file.executable }
    };
    let (mut before, mut after) = (before.map(side), after.map(side));
    // Rendering removes the last line end of every file, so a missing one is shown only if the other side has it.
    let mut texts: Vec<&mut String> =
        [&mut before, &mut after].into_iter().flatten().flat_map(|s| &mut s.text).collect();
    if texts.iter().all(|text| !text.is_empty() && !text.ends_with('\n')) {
        texts.iter_mut().for_each(|text| text.push('\n'));
    }
    let covers = |side: &Option<MaskedFile>| {
        let text = side.as_ref().and_then(|side| side.text.as_deref()).unwrap_or_default();
        let mut covers: Vec<String> = Mask::placeholder_digests(text).map(str::to_owned).collect();
        covers.sort();
        covers
    };
    let secret = covers(&before) != covers(&after);
    LayerFileChange { path: path.to_owned(), before, after, secret }
}
