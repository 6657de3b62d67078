//! Creates files and folders for tests.

use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use suil_base::core::OrderBy;

/// Reads a file of this repository. Unlike with `include_str!`, an edit of the file does not recompile the tests.
pub fn read_repository_file(path: impl AsRef<Path>) -> String {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(path);
    fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// Writes a file below `root`, and creates its folders.
pub fn write_file(root: &Path, path: &str, text: &str) {
    let path = root.join(path);
    fs::create_dir_all(path.parent().expect("a parent")).expect("folders");
    fs::write(path, text).expect("a file");
}

/// Writes a program that can be started at once.
///
/// Another process writes the file. If this process did, a child that another thread starts at that moment would
/// inherit the open file, and the kernel would refuse to start the program: "Text file busy".
pub fn write_program(path: &Path, text: &str) {
    fs::create_dir_all(path.parent().expect("a parent")).expect("folders");
    let mut shell = Command::new("sh");
    shell.args(["-c", r#"rm -f "$0" && cat >"$0" && chmod 755 "$0""#]).arg(path).stdin(Stdio::piped());
    let mut shell = shell.spawn().expect("a shell starts");
    shell.stdin.take().expect("its stdin").write_all(text.as_bytes()).expect("the text");
    assert!(shell.wait().expect("its end").success(), "{} is not written", path.display());
}

/// Copies a program, so that the copy can be started at once: see `write_program`.
pub fn copy_program(from: &Path, to: &Path) {
    let copied = Command::new("install").args(["-p", "-m", "755"]).args([from, to]).status().expect("`install` starts");
    assert!(copied.success(), "{} is not copied", from.display());
}

/// Copies a folder and everything in it.
pub fn copy_folder(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("a folder");
    for entry in fs::read_dir(from).expect("a folder to copy") {
        let path = entry.expect("an entry").path();
        let target = to.join(path.file_name().expect("a name"));
        match path.is_dir() {
            true => copy_folder(&path, &target),
            false => drop(fs::copy(&path, &target).expect("a copy")),
        }
    }
}

/// Copies a folder of this repository without the files that its `.gitignore` lists, such as the records that the
/// README's first command leaves in `data-example`.
pub fn copy_from_repository(folder: &str, to: &Path) {
    let from = Path::new(env!("CARGO_MANIFEST_DIR")).join(folder);
    let mut walk = ignore::WalkBuilder::new(&from);
    for entry in walk.standard_filters(false).git_ignore(true).require_git(false).follow_links(true).build() {
        let path = entry.expect("an entry").into_path();
        let target = to.join(path.strip_prefix(&from).expect("a path inside"));
        match path.is_dir() {
            true => fs::create_dir_all(target).expect("a folder"),
            false => drop(fs::copy(path, target).expect("a copy")),
        }
    }
}

/// Returns the shell files of the collector, sorted.
pub fn list_collector_files() -> Vec<PathBuf> {
    let (mut open, mut files) = (vec![Path::new(env!("CARGO_MANIFEST_DIR")).join("collector")], Vec::new());
    while let Some(path) = open.pop() {
        match std::fs::read_dir(&path) {
            Ok(entries) => open.extend(entries.map(|entry| entry.expect("an entry").path())),
            Err(_) => files.extend(Some(path).filter(|path| path.extension().is_some_and(|end| end == "sh"))),
        }
    }
    files.sort();
    files
}

/// Returns the functions that scripts on a node can call, in the order in which a session gets them.
pub fn read_node_library() -> String {
    let is_in = |path: &PathBuf, folder: &str| path.parent().is_some_and(|parent| parent.ends_with(folder));
    let mut parts = list_collector_files();
    parts.retain(|path| !is_in(path, "collector") && !is_in(path, "guards"));
    parts.order_by_key(|path| (!is_in(path, "common"), !is_in(path, "facts")));
    parts.iter().map(|part| std::fs::read_to_string(part).expect("collector code")).collect()
}

/// Opens a file whose lock is shared by all tests on this machine, also by those that `.ci/long due` runs from a copy.
pub fn open_machine_lock(name: &str) -> fs::File {
    let path = std::env::temp_dir().join(format!("suil-tests-{name}.lock"));
    // The file may belong to another user.
    fs::File::open(&path).or_else(|_| fs::File::create(&path)).expect("a lock file")
}
