//! Tests how a node writes the files of many operations at once, under every shell.

use super::posix_shells::shells;
use crate::common::files::write_program;
use rustix::fs::XattrFlags;
use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::Path;
use suil_base::core::{PlainValue, shell};
use suil_hosts::resource::files::written_file::{WrittenFile, build_writing_script};
use suil_hosts::resource::{FactAnswer, FactFields, Facts, OperationVerb, PlannedEffects, build_resource};

/// The programs that the script may use. Each start is written to the file `started`.
const TOOLS: &[&str] =
    &["mkdir", "cat", "dd", "sha256sum", "chown", "chmod", "sync", "mv", "rm", "stat", "id", "readlink", "cp", "touch"];

fn write_counting_tools(folder: &Path, started: &Path) {
    for tool in TOOLS {
        let text = format!("#!/bin/sh\necho {tool} >>{}\nPATH=${{PATH#*:}}\nexec {tool} \"$@\"\n", started.display());
        write_program(&folder.join(tool), &text);
    }
}

/// The script for files with these names and texts, as a plan makes it.
fn writing_script(folder: &Path, files: &[(String, String)]) -> String {
    let actions = files.iter().map(|(name, text)| {
        let mut yaml =
            PlainValue::from_iter([("content", text.as_str()), ("mode", "0640")].map(|(k, v)| (k, v.into())));
        yaml.set("owner", "nobody");
        let path = folder.join(name);
        let file = build_resource("file", path.to_str().expect("text"), &yaml, None, None).expect("a file");
        let mut facts = Facts::default();
        for request in file.requests() {
            let kind = if request.args.first().map(String::as_str) == path.to_str() { "missing" } else { "directory" };
            let fields =
                [("type", kind), ("mode", "0755"), ("uid", "0"), ("gid", "0"), ("me_uid", "0"), ("me_gid", "0")];
            facts.insert(request, FactAnswer::Known(FactFields::from_pairs(fields)));
        }
        let changes = file.compare(&facts, &PlannedEffects::default(), false).expect("changes");
        changes.into_iter().next().expect("a change").action
    });
    let actions: Vec<_> = actions.collect();
    let verb = |name: &String| if folder.join(name).exists() { OperationVerb::Change } else { OperationVerb::Create };
    let pairs = actions.iter().zip(files);
    let written: Vec<WrittenFile<'_>> =
        pairs.filter_map(|(action, (name, _))| WrittenFile::read(verb(name), action)).collect();
    assert_eq!(written.len(), actions.len());
    build_writing_script(&written, ".suil-staged")
}

fn names(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("an entry").file_name());
    let mut names: Vec<String> = entries.map(|name| name.into_string().expect("text")).collect();
    names.sort();
    names
}

/// Checks that the folder has exactly these files, each with its text, access and a name of its own.
fn expect_files(folder: &Path, files: &[(String, String)], shell: &str) {
    for (name, text) in files {
        let path = folder.join(name);
        assert_eq!(&fs::read_to_string(&path).expect("a file"), text, "{shell} {name}");
        let found = fs::metadata(&path).expect("there");
        assert_eq!((found.permissions().mode() & 0o7777, found.uid() != 0, found.nlink()), (0o640, true, 1), "{shell}");
    }
    assert_eq!(names(folder).len(), files.len(), "{shell}: nothing else is left");
}

#[test]
#[ignore = "needs root"]
fn many_files_cost_a_node_as_many_programs_as_one() {
    // Only root can give files to other users.
    let odd = "it's ä Ж\u{1}\u{7f} \\n %s $x `y`\r\n\ttab\n\n";
    let every: String = (1..0x900).filter_map(char::from_u32).collect();
    for shell in shells() {
        let root = tempfile::tempdir().expect("a folder");
        let (tools, folder, started) =
            (root.path().join("tools"), root.path().join("a b"), root.path().join("started"));
        fs::create_dir(&tools).and_then(|()| fs::create_dir(&folder)).expect("folders");
        write_counting_tools(&tools, &started);
        let mut files: Vec<(String, String)> = (0..120).map(|n| (format!("f{n}.conf"), format!("{odd}{n}"))).collect();
        files.extend([("every".to_owned(), every.clone()), ("empty".to_owned(), String::new())]);
        let script = writing_script(&folder, &files);
        let text = format!("set -eu\nPATH={}:$PATH\n(\n{script})\n", shell::quote(tools.to_str().expect("text")));
        let output = shell.run(&text, &[]);
        assert_eq!(String::from_utf8_lossy(&output.stderr), "", "{}", shell.name);
        expect_files(&folder, &files, shell.name);
        let started = fs::read_to_string(&started).expect("a list");
        assert!(started.lines().count() <= 8, "{}: {started}", shell.name);
    }
}

#[test]
#[ignore = "needs root"]
fn replaced_files_keep_what_the_plan_does_not_change() {
    for shell in shells() {
        let root = tempfile::tempdir().expect("a folder");
        let path = |name: &str| root.path().join(name);
        for name in ["a", "c"] {
            fs::write(path(name), "old\n").expect("a file");
        }
        // Not every file system has such attributes.
        let is_marked = rustix::fs::setxattr(path("c"), "user.note", b"kept", XattrFlags::empty()).is_ok();
        // One file with two names becomes two files.
        fs::hard_link(path("a"), path("b")).expect("a link");
        let files = ["a", "b", "c", "new"].map(|name| (name.to_owned(), format!("text of {name}\n")));
        let script = writing_script(root.path(), &files);
        let output = shell.run(&format!("set -eu\n(\n{script})\n"), &[]);
        if shell.name == "busybox" {
            // Its cp cannot copy attributes, so each file is written by itself.
            assert!(!output.status.success());
            assert_eq!(names(root.path()), ["a", "b", "c"]);
            assert_eq!(fs::read_to_string(path("a")).expect("a file"), "old\n");
            continue;
        }
        assert_eq!(String::from_utf8_lossy(&output.stderr), "", "{}", shell.name);
        expect_files(root.path(), &files, shell.name);
        let mut value = [0; 8];
        let kept = rustix::fs::getxattr(path("c"), "user.note", &mut value).unwrap_or(0);
        assert_eq!(&value[..kept], if is_marked { &b"kept"[..] } else { b"" }, "{}", shell.name);

        // Another user could exchange a file while it is read.
        fs::set_permissions(root.path(), fs::Permissions::from_mode(0o777)).expect("a mode");
        let output = shell.run(&format!("set -eu\n(\n{})\n", writing_script(root.path(), &files)), &[]);
        assert_eq!(String::from_utf8_lossy(&output.stderr), "other users can write in the folder\n");
    }
}

/// Then each operation runs by itself, and finds the node as the plan was made for.
#[test]
#[ignore = "needs root"]
fn if_one_file_cannot_be_created_none_is() {
    // Only root can give files to other users.
    for shell in shells() {
        let root = tempfile::tempdir().expect("a folder");
        let files = ["a", "b", "c"].map(|name| (name.to_owned(), "new\n".to_owned()));
        let script = writing_script(root.path(), &files);
        fs::write(root.path().join("b"), "of another\n").expect("a file");
        let output = shell.run(&format!("set -eu\n(\n{script})\n"), &[]);
        let words = String::from_utf8_lossy(&output.stderr).into_owned();
        assert_eq!((output.status.success(), words.as_str()), (false, "b was created after the plan was made\n"));
        assert_eq!(names(root.path()), ["b"], "{}", shell.name);
        assert_eq!(fs::read_to_string(root.path().join("b")).expect("a file"), "of another\n");

        fs::remove_file(root.path().join("b")).expect("removed");
        let tools = tempfile::tempdir().expect("a folder");
        write_program(&tools.path().join("mv"), "#!/bin/sh\nPATH=${PATH#*:}\nmv -f -- ./a ..\nexit 1\n");
        let text = format!("set -eu\nPATH={}:$PATH\n(\n{script})\n", tools.path().display());
        assert!(!shell.run(&text, &[]).status.success());
        assert_eq!(names(root.path()), Vec::<String>::new(), "{}", shell.name);
    }
}
