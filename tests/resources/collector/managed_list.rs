//! Tests the list of what suil manages: written, read and kept under every shell.

use super::posix_shells::{Shell, shells};
use crate::common::files::write_program;
use std::fs;
use std::path::Path;
use std::sync::Arc;
use suil_hosts::resource::{
    ResourceId, fact,
    node_memory::{ListState, MemoryUpdate, NodeMemory, request_managed_list},
};

/// Updates the list as a user other than root, whose home is `home`.
fn run(shell: &Shell, home: &Path, node: &str, update: &MemoryUpdate, operation: &str) -> Arc<NodeMemory> {
    let request = request_managed_list(node);
    let ask = fact::build_request_script(std::slice::from_ref(&request));
    let [before, after] = update.scripts(node);
    let text = format!("set -eu\nsuil_own=1000 HOME={}\n{before}(\n{operation}\n)\n{after}{ask}", home.display());
    let output = shell.run(&text, &[]);
    assert_eq!(String::from_utf8_lossy(&output.stderr), "", "{}", shell.name);
    NodeMemory::read(&fact::parse_facts(&[request], &output.stdout))
}

fn file(path: &Path) -> ResourceId {
    ResourceId::new("file", &path.display().to_string())
}

#[test]
fn an_entry_tells_what_was_there_before_the_operation() {
    for shell in shells() {
        let home = tempfile::tempdir().expect("a folder");
        let home = home.path();
        let (new, old, odd) = (home.join("new"), home.join("old"), ResourceId::new("file", "/it's *\\t [a]\t$x\nend"));
        fs::write(&old, "").expect("a file");
        let mut update = MemoryUpdate::default();
        for path in [&new, &old] {
            update.add_made(file(path), path.to_str());
        }
        update.add_made(odd.clone(), None);
        let list = &run(&shell, home, "web", &update, &format!("touch {}", new.display())).managed;
        assert_eq!([&file(&new), &file(&old), &odd].map(|id| list.is_made(id)), [true, false, true], "{}", shell.name);

        // Each later run finds what suil created, and still counts it as suil's own.
        let mut again = MemoryUpdate::default();
        [file(&new), file(&old)].into_iter().for_each(|id| again.add_found(id));
        again.remove(odd.clone());
        let list = &run(&shell, home, "web", &again, "true").managed;
        assert!(list.is_made(&file(&new)) && list.contains(&file(&old)) && !list.contains(&odd), "{}", shell.name);
        // Another workspace has another name for the same machine.
        let mut other = MemoryUpdate::default();
        [file(&old), odd.clone()].into_iter().for_each(|id| other.add_found(id));
        let list = &run(&shell, home, "we", &other, "true").managed;
        assert!(list.contains(&odd) && !list.contains(&file(&new)), "{}", shell.name);
        let list = &run(&shell, home, "web", &MemoryUpdate::default(), "true").managed;
        assert!(list.is_made(&file(&new)) && !list.contains(&odd), "{}", shell.name);
        let stat = fs::metadata(home.join(".local/state/suil/managed")).expect("a list");
        assert_eq!(std::os::unix::fs::PermissionsExt::mode(&stat.permissions()) & 0o777, 0o600);
    }
}

#[test]
fn a_user_without_a_home_has_no_list() {
    for shell in shells() {
        let mut update = MemoryUpdate::default();
        update.add_made(ResourceId::new("user", "kim"), None);
        assert_eq!(
            run(&shell, Path::new("/nowhere"), "web", &update, "true").list_state,
            ListState::Unstorable,
            "{}",
            shell.name
        );
    }
}

#[test]
fn a_package_transaction_that_fails_enters_what_it_brought() {
    let tools = tempfile::tempdir().expect("a folder");
    let answer = "case $* in *' half') printf half-configured ;; *' gone') printf config-files ;; *) exit 1 ;; esac";
    write_program(&tools.path().join("dpkg-query"), &format!("#!/bin/sh\n{answer}\n"));
    for shell in shells() {
        let home = tempfile::tempdir().expect("a folder");
        let packages = ["half", "gone", "none"].map(|name| ResourceId::new("package", name));
        let mut update = MemoryUpdate::default();
        packages.iter().for_each(|id| update.add_made(id.clone(), None));
        update.add_made(ResourceId::new("file", "/a"), None);
        let filter = format!(":\n)\nPATH={}:$PATH\nmanaged_keep_packages\n( :", tools.path().display());
        let list = &run(&shell, home.path(), "web", &update, &filter).managed;
        assert_eq!(list.iter().map(|(id, _)| id.as_str()).collect::<Vec<_>>(), ["package half"], "{}", shell.name);
    }
}

#[test]
fn changes_that_are_written_together_count_in_their_order() {
    for shell in shells() {
        let home = tempfile::tempdir().expect("a folder");
        let ids = ["made", "anew", "gone"].map(|name| ResourceId::new("user", name));
        let [made, anew, gone] = &ids;
        let (mut old, mut first, mut second) = <(MemoryUpdate, MemoryUpdate, MemoryUpdate)>::default();
        old.add_made(anew.clone(), None);
        first.add_made(made.clone(), None);
        first.add_made(gone.clone(), None);
        first.remove(anew.clone());
        second.add_found(made.clone());
        second.add_found(anew.clone());
        second.remove(gone.clone());
        run(&shell, home.path(), "web", &old, "true");
        let later: String = [first, second].iter().flat_map(|update| update.deferred_scripts("web")).collect();
        let steps = format!("suil_folder=$HOME\n{later}{}", MemoryUpdate::FLUSH);
        let list = &run(&shell, home.path(), "web", &MemoryUpdate::default(), &steps).managed;
        let found = ids.each_ref().map(|id| (list.contains(id), list.is_made(id)));
        assert_eq!(found, [(true, true), (true, false), (false, false)], "{}", shell.name);
        assert_eq!(list.iter().count(), 2, "{}", shell.name);
    }
}

#[test]
fn a_path_that_a_killed_step_has_made_counts_as_made() {
    for shell in shells() {
        let home = tempfile::tempdir().expect("a folder");
        let paths = ["written", "not yet", "older"].map(|name| home.path().join(name));
        fs::write(&paths[2], "").expect("a file");
        let mut update = MemoryUpdate::default();
        paths.iter().for_each(|path| update.add_made(file(path), path.to_str()));
        let [before, _] = update.deferred_scripts("web");
        let steps = format!("suil_folder=$HOME\n({before}: >\"$HOME/written\")\nmanaged_recover \"$HOME\"");
        let list = &run(&shell, home.path(), "web", &MemoryUpdate::default(), &steps).managed;
        assert_eq!(paths.each_ref().map(|path| list.is_made(&file(path))), [true, false, false], "{}", shell.name);
    }
}
