//! `modules.lock`: what the versions in `modules.yaml` meant when the modules were installed.

use super::InstalledVersion;
use super::manifest::is_module_name;
use super::module_source::ModuleSource;
use std::collections::BTreeMap;
use std::path::Path;
use suil_base::core::{Place, PlainValue, Problem, Problems, Result, file, file_tree::FileTree};
use suil_base::data::{YamlValue, load_data_file};

/// The path of the file in the workspace.
pub const LOCK_FILE: &str = "modules.lock";
/// The format of the file.
const FORMAT: &str = "1";
const COMMENT: &str = "# Written by `suil install` and `suil update`. Commit this file.\n";
const HELP: &str = "restore the file from git, or remove it and install the modules again with `suil install`";

/// The installed modules, by name.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct ModuleLock {
    pub modules: BTreeMap<String, LockedModule>,
}

/// The commit and digest of a module of some version.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LockedModule {
    pub source: ModuleSource,
    /// The commit, if the source is a git repository.
    pub commit: Option<String>,
    /// The SHA-256 of the list of its files, each with its own SHA-256.
    pub sha256: String,
    /// The module of `modules.yaml` that needs this one, if `modules.yaml` does not list it itself.
    pub needed_by: Option<String>,
}

impl LockedModule {
    /// A few digits that tell this version from others.
    pub fn short_id(&self) -> &str {
        let id = self.commit.as_ref().unwrap_or(&self.sha256);
        id.get(..8).unwrap_or(id)
    }

    pub(super) fn installed_version(&self) -> InstalledVersion {
        InstalledVersion { id: self.short_id().to_owned(), sha256: self.sha256.clone() }
    }
}

impl ModuleLock {
    /// Reads the file of a workspace. A missing file is an empty list.
    pub fn read(tree: &dyn FileTree) -> Result<ModuleLock> {
        let shown = tree.display_path(LOCK_FILE);
        let bytes = match tree.read(LOCK_FILE) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(ModuleLock::default()),
            Err(error) => return Err(Problem::io("read", &shown, &error).into()),
        };
        let with_help =
            |problems: Problems| problems.into_iter().map(|problem| problem.help(HELP)).collect::<Problems>();
        let file = load_data_file(&shown, &bytes).map_err(with_help)?;
        let file = file.map(|file| file.resolve_tags()).transpose()?.flatten();
        let Some(file) = file else { return Ok(ModuleLock::default()) };
        let format = read_text(&file, "format").unwrap_or_default();
        if format != FORMAT {
            let problem = Problem::new(format!("`{LOCK_FILE}` has the format `{format}`")).at(file.place);
            let problem = problem.expected(format!("expected `format: {FORMAT}`"));
            let is_newer = format.parse::<u32>().is_ok_and(|format| format > 1);
            return Err(problem.help(if is_newer { "use a newer suil" } else { HELP }).into());
        }
        let mut lock = ModuleLock::default();
        let mut problems = Problems::new();
        for (name, entry) in file.get("modules").and_then(YamlValue::map).into_iter().flatten() {
            match read_module(name, &entry.value, entry.key) {
                Ok(module) => {
                    lock.modules.insert(name.to_string(), module);
                }
                Err(problem) => problems.push(problem.help(HELP)),
            }
        }
        if problems.is_empty() { Ok(lock) } else { Err(problems) }
    }

    /// Writes the file, unless it is the same.
    pub fn write(&self, root: &Path) -> Result<(), Problem> {
        let (path, text) = (root.join(LOCK_FILE), self.to_text());
        match file::read(&path) {
            Ok(bytes) if bytes == text.as_bytes() => Ok(()),
            _ => file::write(&path, text.as_bytes(), 0o644),
        }
    }

    fn to_text(&self) -> String {
        let module = |(name, module): (&String, &LockedModule)| {
            let source = &module.source;
            let values = [
                ("repo", Some(&source.repo)),
                ("folder", source.folder.as_ref()),
                ("version", Some(&source.version)),
                ("commit", module.commit.as_ref()),
                ("sha256", Some(&module.sha256)),
                ("needed_by", module.needed_by.as_ref()),
            ];
            let values = values.into_iter().filter_map(|(key, value)| Some((key, PlainValue::from(value?))));
            (name.clone(), values.collect::<PlainValue>())
        };
        let modules: PlainValue = self.modules.iter().map(module).collect();
        format!("{COMMENT}format: {FORMAT}\n{}", PlainValue::from_iter([("modules", modules)]).to_yaml())
    }
}

fn read_text(value: &YamlValue, key: &str) -> Option<String> {
    value.get(key)?.scalar().map(|scalar| scalar.text.to_string()).filter(|text| !text.is_empty())
}

fn read_module(name: &str, value: &YamlValue, place: Place) -> Result<LockedModule, Problem> {
    let wrong = |what: &str| Problem::new(format!("module `{name}` has {what} in `{LOCK_FILE}`")).at(place);
    if !is_module_name(name) {
        return Err(Problem::new(format!("`{name}` is not a valid module name")).at(place));
    }
    let text = |key: &str| read_text(value, key).ok_or_else(|| wrong(&format!("no `{key}`")));
    // The digest is also the name of a folder.
    let is_digest =
        |text: &String| text.len() >= 40 && text.bytes().all(|b| b.is_ascii_digit() || (b'a'..=b'f').contains(&b));
    let sha256 = text("sha256")?;
    let commit = read_text(value, "commit");
    if sha256.len() != 64 || !is_digest(&sha256) || !commit.iter().all(is_digest) {
        return Err(wrong("an invalid `sha256` or `commit`"));
    }
    Ok(LockedModule {
        source: ModuleSource { repo: text("repo")?, folder: read_text(value, "folder"), version: text("version")? },
        commit,
        sha256,
        needed_by: read_text(value, "needed_by"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use suil_base::core::file_tree::DiskTree;

    #[test]
    fn a_written_lock_is_read_as_it_was() {
        let room = tempfile::tempdir().expect("a folder");
        let tree = DiskTree::new(room.path());
        assert_eq!(ModuleLock::read(&tree).expect("no file"), ModuleLock::default());
        let source = |folder: Option<&str>, version: &str| ModuleSource {
            repo: "https://git.example.com/a b: 'c'".to_owned(),
            folder: folder.map(str::to_owned),
            version: version.to_owned(),
        };
        // Texts that YAML would read as numbers.
        let (sha256, commit) = ("1".repeat(64), "2".repeat(40));
        let one = LockedModule {
            source: source(None, "1.10"),
            commit: Some(commit),
            sha256: sha256.clone(),
            needed_by: None,
        };
        let two =
            LockedModule { source: source(Some("x/y"), "no"), commit: None, sha256, needed_by: Some("one".to_owned()) };
        let lock = ModuleLock { modules: [("one".to_owned(), one), ("two".to_owned(), two)].into() };
        lock.write(room.path()).expect("written");
        assert_eq!(ModuleLock::read(&tree).expect("read"), lock);
    }

    #[test]
    fn a_broken_lock_names_the_line_and_the_remedy() {
        let room = tempfile::tempdir().expect("a folder");
        let sha256 = "a".repeat(64);
        for (text, want) in [
            ("format: 2\n".to_owned(), "use a newer suil"),
            ("modules: {}\n".to_owned(), "expected `format: 1`"),
            ("format: 1\nmodules: {a: {repo: x, version: 1}}\n".to_owned(), "has no `sha256`"),
            (
                format!("format: 1\nmodules: {{../a: {{repo: x, version: 1, sha256: {sha256}}}}}\n"),
                "not a valid module name",
            ),
            ("format: 1\nmodules: {a: {repo: x, version: 1, sha256: ../../b}}\n".to_owned(), "an invalid `sha256`"),
            ("<<<<<<< HEAD\nformat: 1\n=======\n".to_owned(), "restore the file from git"),
        ] {
            std::fs::write(room.path().join(LOCK_FILE), &text).expect("a file");
            let problems = ModuleLock::read(&DiskTree::new(room.path())).expect_err(&text);
            let place = problems[0].place.expect("a place");
            assert_eq!(place.path().to_string_lossy(), LOCK_FILE);
            assert!(format!("{problems:?}").contains(want), "{text}{problems:?}");
        }
    }
}
