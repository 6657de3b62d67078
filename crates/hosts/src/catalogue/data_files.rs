//! The data files of a workspace, including those that no node reads at present.

use super::layer_pattern::LayerPattern;
use super::workspace::Workspace;
use crate::library::ModuleOrigin;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use suil_base::core::source_text::decode_lossily;
use suil_base::core::{OrderBy, Problem, Problems, Result, file, file_tree::TreeBounds};
use suil_base::data::yaml::is_variable_file;

/// The file in `data/` with the key for the digests of secrets. An environment with its own recipients has its own key.
pub fn name_digest_key_file(environment: Option<&str>) -> String {
    environment.map_or("digest-key.yaml".to_owned(), |name| format!("digest-key.{name}.yaml"))
}

/// True for such a file, by its path below `data/`. It is not a layer.
pub fn is_digest_key_file(path: &str) -> bool {
    path.starts_with("digest-key.") && path.ends_with(".yaml")
}

/// Folders that tools write.
const SKIPPED_FOLDERS: [&str; 3] = ["facts", "node_modules", "stacks.out"];

/// The deepest nesting of folders.
const DEEPEST: usize = 64;

/// A data file of the workspace.
#[derive(Clone, Debug)]
pub struct DataFile {
    /// The path for messages.
    pub shown: PathBuf,
    /// The real path, with symlinks followed.
    pub path: PathBuf,
    /// True if a layer of the hierarchy, or a module, reads it.
    pub read: bool,
}

impl DataFile {
    /// True if the file may contain secrets. Files that nothing reads, or that are reached through a symlink out of the
    /// workspace, may have any format: they count only if they contain the marker of a secret.
    fn may_hold_secrets(&self, bytes: &[u8], is_inside: bool) -> bool {
        self.read && is_inside || decode_lossily(bytes).contains("!ENC[")
    }
}

impl Workspace {
    /// The data files and Terraform's variable files that may contain secrets, each with its content. Files that cannot be read are added to
    /// `problems`.
    pub fn secret_sources(&self, problems: &mut Problems) -> Result<Vec<(DataFile, Vec<u8>)>> {
        let mut found = Vec::new();
        let bounds = TreeBounds::of_workspace(self.root()).map_err(|e| Problem::io("find", self.root(), &e))?;
        for source in self.sources()?.into_iter().chain(self.list_variable_files()) {
            match file::read(&source.path) {
                Ok(bytes) if source.may_hold_secrets(&bytes, bounds.resolve(&source.path).is_ok()) => {
                    found.push((source, bytes))
                }
                Ok(_) => {}
                Err(error) => problems.push(Problem::io("read", &source.shown, &error)),
            }
        }
        Ok(found)
    }

    /// Terraform's variable files below the root, sorted. Hidden folders, rendered layers and other workspaces are left out.
    fn list_variable_files(&self) -> Vec<DataFile> {
        let Ok(root) = self.root().canonicalize() else { return Vec::new() };
        let (mut files, mut folders) = (Vec::new(), vec![PathBuf::new()]);

        while let Some(folder) = folders.pop() {
            for entry in fs::read_dir(root.join(&folder)).into_iter().flatten().flatten() {
                let (name, Ok(kind)) = (entry.file_name().to_string_lossy().into_owned(), entry.file_type()) else {
                    continue;
                };
                let is_skipped = name.starts_with('.') || SKIPPED_FOLDERS.contains(&name.as_str());

                if kind.is_dir() && !is_skipped && !entry.path().join("data/common.yaml").exists() {
                    folders.push(folder.join(name));
                } else if kind.is_file() && is_variable_file(&name) {
                    files.push(DataFile { shown: folder.join(name), path: entry.path(), read: false });
                }
            }
        }
        files.order_by(|a, b| a.shown.cmp(&b.shown));
        files
    }

    /// Every data file once, by its path in messages: the files below `data/`, those that the hierarchy can read, and
    /// the data of the workspace's own modules. Stock modules are in the binary and remote modules are pinned, so they
    /// are left out.
    pub fn sources(&self) -> Result<Vec<DataFile>> {
        let data = self.root().join("data");
        let patterns = &self.hierarchy().patterns;
        let mut walk = FolderWalk { found: Vec::new(), seen: BTreeSet::new() };
        for base in std::iter::once(String::new()).chain(patterns.iter().filter_map(find_outer_folder)) {
            walk.read_folder(&data.join(&base), &base, 0)?;
        }
        let mut sources = Vec::new();
        for (path, real) in walk.found {
            let read = path == "common.yaml" || patterns.iter().any(|pattern| pattern.matches(&path));
            let below = !path.starts_with("../") && (path.ends_with(".yaml") || path.ends_with(".yml"));
            if read || below {
                sources.push(DataFile { read, shown: to_display_path(&path), path: real });
            }
        }
        for module in self.library().iter().filter(|module| module.origin == ModuleOrigin::Workspace) {
            for rel in module.walk("data")?.iter().filter(|rel| rel.ends_with(".yaml")) {
                match module.real_path(rel) {
                    Some(path) => sources.push(DataFile { shown: module.display_path(rel), path, read: true }),
                    // The file no longer exists, or a symlink leads out of the workspace, which is an error.
                    None => drop(module.read(rel)?),
                }
            }
        }
        sources.order_by(|a, b| a.shown.cmp(&b.shown));
        let mut seen = BTreeSet::new();
        sources.retain(|source| seen.insert(source.path.clone()));
        Ok(sources)
    }
}

/// The folder of a layer outside `data/`: `../` and the folders before the first variable.
fn find_outer_folder(pattern: &LayerPattern) -> Option<String> {
    let fixed = pattern.text.split('{').next().unwrap_or_default();
    let (folder, _) = fixed.rsplit_once('/')?;
    pattern.text.starts_with("../").then(|| folder.to_owned())
}

/// The path of a file in `data/` for messages, relative to the workspace.
fn to_display_path(path: &str) -> PathBuf {
    path.strip_prefix("../").map_or_else(|| Path::new("data").join(path), PathBuf::from)
}

/// Lists the files below a folder. A folder that several paths lead to is read once.
struct FolderWalk {
    /// The path from `data/`, and the real path.
    found: Vec<(String, PathBuf)>,
    /// The folders that have been read.
    seen: BTreeSet<PathBuf>,
}

impl FolderWalk {
    fn read_folder(&mut self, folder: &Path, base: &str, depth: usize) -> Result<(), Problem> {
        // A missing layer is empty, and so is one behind a broken symlink.
        let Ok(real) = folder.canonicalize() else { return Ok(()) };
        if !self.seen.insert(real) {
            return Ok(());
        }
        let failed = |error: &std::io::Error| Problem::io("read the folder", &to_display_path(base), error);
        if depth > DEEPEST {
            return Err(Problem::new(format!("folder `{}` is nested too deep", to_display_path(base).display())));
        }
        let mut entries = Vec::new();
        for entry in fs::read_dir(folder).map_err(|error| failed(&error))? {
            let entry = entry.map_err(|error| failed(&error))?;
            entries.extend(entry.file_name().into_string().ok().filter(|name| !name.starts_with('.')));
        }
        entries.sort();
        for name in entries {
            let path = folder.join(&name);
            let rel = if base.is_empty() { name } else { format!("{base}/{name}") };
            if path.is_dir() {
                self.read_folder(&path, &rel, depth + 1)?;
            } else if let Ok(real) = path.canonicalize() {
                self.found.push((rel, real));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_file_that_can_be_a_layer_is_there_once() {
        let root = tempfile::tempdir().expect("a folder");
        let hierarchy = "hierarchy: [all.yml, 'roles/{role}', '../hosts/{node}.yaml', '../top.yaml']\n";
        for (path, text) in [
            ("data/common.yaml", hierarchy),
            ("data/all.yml", "{}"),
            ("data/roles/web", "{}"),
            ("data/roles/.hidden.yaml", "{}"),
            ("data/notes.txt", ""),
            ("data/old/unread.yaml", "{}"),
            ("hosts/n1.yaml", "role: web\n"),
            ("top.yaml", "{}"),
            ("facts/x.yaml", "{}"),
            ("modules/app/requires.yaml", ""),
            ("modules/app/data/a.yaml", "{}"),
            ("modules/app/code/main.star", ""),
        ] {
            let path = root.path().join(path);
            fs::create_dir_all(path.parent().expect("a folder")).expect("folders");
            fs::write(path, text).expect("a file");
        }
        std::os::unix::fs::symlink(".", root.path().join("data/loop")).expect("a link");
        std::os::unix::fs::symlink("all.yml", root.path().join("data/same.yaml")).expect("a link");
        std::os::unix::fs::symlink("nowhere", root.path().join("data/dangling.yaml")).expect("a link");
        let workspace = Workspace::open(root.path()).expect("a workspace");
        let sources = workspace.sources().expect("sources");
        let found: Vec<(String, bool)> =
            sources.iter().map(|source| (source.shown.display().to_string(), source.read)).collect();
        let want = [
            ("data/all.yml", true),
            ("data/common.yaml", true),
            ("data/old/unread.yaml", false),
            ("data/roles/web", true),
            ("hosts/n1.yaml", true),
            ("modules/app/data/a.yaml", true),
            ("top.yaml", true),
        ];
        assert_eq!(found, want.map(|(path, read)| (path.to_owned(), read)));
    }
}
