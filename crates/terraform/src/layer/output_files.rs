//! The files of an output folder, in memory.

use super::{OutputEntries, OutputEntry, RenderContext, SourceEntryKind};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use suil_base::core::{Problem, Problems, Result};

/// Files by their paths in the output folder.
pub type OutputFiles = BTreeMap<PathBuf, OutputFile>;

/// The content of a file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct OutputFile {
    pub bytes: Vec<u8>,
    pub executable: bool,
}

/// Reads all files that a render would write.
pub fn collect_output_files(context: &RenderContext, entries: &OutputEntries) -> Result<OutputFiles> {
    let mut walk = OutputFileReader { context, files: OutputFiles::new(), problems: Problems::new() };
    for (name, piece) in entries {
        let plain = |text: &str| OutputFile { bytes: text.as_bytes().to_vec(), executable: false };
        match piece {
            OutputEntry::Text { text, .. } => drop(walk.files.insert(name.into(), plain(text))),
            OutputEntry::Template(file) => drop(walk.files.insert(name.into(), plain(&file.text()))),
            OutputEntry::File(path) => walk.file(path, name.into()),
            OutputEntry::Folder(path) => walk.folder(path, Path::new(name), &mut Vec::new()),
        }
    }
    if walk.problems.is_empty() { Ok(walk.files) } else { Err(walk.problems) }
}

struct OutputFileReader<'a> {
    context: &'a RenderContext,
    files: OutputFiles,
    problems: Problems,
}

impl OutputFileReader<'_> {
    fn file(&mut self, path: &Path, name: PathBuf) {
        let sources = &self.context.sources;
        match sources.bytes(path) {
            Ok(bytes) => drop(self.files.insert(name, OutputFile { bytes, executable: sources.is_executable(path) })),
            Err(e) => self.problems.extend(sources.io_problem("read", path, &e)),
        }
    }

    /// Adds a folder, with symlinks followed. `above` are its parent folders.
    fn folder(&mut self, path: &Path, name: &Path, above: &mut Vec<PathBuf>) {
        let sources = &self.context.sources;
        let real = match sources.real_path(path) {
            Ok(real) => real,
            Err(e) => return self.problems.extend(sources.io_problem("read", path, &e)),
        };
        let shown = |path: &Path| sources.display_path(path).display().to_string();
        if above.contains(&real) {
            let what = format!("`{}` is a link to a folder that contains it", shown(path));
            return self.problems.push(Problem::new(what));
        }
        let items = match sources.folder(path) {
            Ok(items) => items,
            Err(found) => return self.problems.extend(found),
        };
        above.push(real);
        for item in items.iter() {
            let (path, name) = (path.join(&item.name), name.join(&item.name));
            match item.kind {
                SourceEntryKind::File => self.file(&path, name),
                SourceEntryKind::Folder => self.folder(&path, &name, above),
                SourceEntryKind::Dangling => {
                    self.problems.push(Problem::new(format!("`{}` is a broken link", shown(&path))));
                }
                SourceEntryKind::Other => {
                    self.problems.push(Problem::new(format!("`{}` is not a regular file", shown(&path))))
                }
            }
        }
        above.pop();
    }
}
