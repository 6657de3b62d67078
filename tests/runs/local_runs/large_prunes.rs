//! Tests a prune of many paths, which the node saves and removes together.

use crate::common::node_sandbox::NodeSandbox;
use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::Path;

const NOTHING: &str = "def resources(config):\n    return []\n";

/// Applies a tree with three folders and two symlinks, and then takes them out of the data.
fn abandon_tree(files: usize) -> NodeSandbox {
    let sandbox = NodeSandbox::new(&["demo"]);
    let links = "[link('@/' + name, target = 'site/0/000') for name in ['one', 'two']]";
    sandbox.module(
        "demo",
        "",
        &format!("def resources(config):\n    return [tree('@/site', source = 'site'), {links}]\n"),
    );
    for number in 0..files {
        sandbox.write(&format!("modules/demo/files/site/{}/{number:03}", number % 3), &format!("page {number}\n"));
    }
    for name in ["1/-a b it's \"é\" $x*", "1/back\\slash", "1/1:2", "single/file"] {
        sandbox.write(&format!("modules/demo/files/site/{name}"), "#!/bin/sh\n");
    }

    sandbox.apply(&["--confirm"]).expect(0);
    sandbox.module("demo", "", NOTHING);
    sandbox
}

/// Each path with its mode, and with its content or target.
fn describe_paths(folder: &Path) -> Vec<String> {
    let entries = ignore::WalkBuilder::new(folder).standard_filters(false).sort_by_file_name(Ord::cmp).build();
    let describe = |path: &Path| {
        let mode = path.symlink_metadata().expect("a path").mode();
        format!("{path:?} {mode:o} {:?} {:?}", fs::read_link(path).ok(), fs::read_to_string(path).ok())
    };
    entries.map(|entry| describe(entry.expect("an entry").path())).collect()
}

fn undo(sandbox: &NodeSandbox) -> String {
    let ran = sandbox.suil(&["undo", "--role", "demo", "--confirm"]).expect(0);
    ran.stdout + &ran.stderr
}

#[test]
fn many_paths_go_in_a_few_steps_and_an_undo_brings_them_back() {
    let sandbox = abandon_tree(300);
    fs::set_permissions(sandbox.node().join("site/2"), fs::Permissions::from_mode(0o750)).expect("a mode");
    let (paths, list) = (describe_paths(&sandbox.node()), sandbox.managed_list());

    let log = sandbox.apply(&["--confirm", "--prune", "-vv"]).expect(0).stderr;
    assert_eq!(["journal_sync_all", "journal_save_file "].map(|word| log.matches(word).count()), [2, 0]);
    assert_eq!(fs::read_dir(sandbox.node()).expect("a folder").count(), 0);
    assert_eq!((sandbox.performed().len(), sandbox.managed_list().as_str()), (311, ""));

    undo(&sandbox);
    assert_eq!(describe_paths(&sandbox.node()), paths);
    let sort = |list: &str| std::collections::BTreeSet::from_iter(list.lines().map(str::to_owned));
    assert_eq!(sort(&sandbox.managed_list()), sort(&list));
}

#[test]
fn a_file_that_cannot_be_removed_fails_by_itself_and_later_paths_stay() {
    let sandbox = abandon_tree(9);
    let close =
        |mode| fs::set_permissions(sandbox.node().join("site/2"), fs::Permissions::from_mode(mode)).expect("a mode");
    close(0o555);
    let paths = describe_paths(&sandbox.node());

    let ran = sandbox.apply(&["--confirm", "--prune"]).expect(1);
    assert_eq!(sandbox.performed().last().map(String::as_str), Some("!remove @/site/2/002"), "{}", ran.stderr);
    assert_eq!(["site/1/007", "site/single/file"].map(|path| sandbox.read_node_file(path)), ["none", "#!/bin/sh\n"]);
    let list = sandbox.managed_list();
    assert!(!list.contains("@/site/1/007") && list.contains("@/site/2/002 made"), "{list}");

    undo(&sandbox);
    assert_eq!(describe_paths(&sandbox.node()), paths);
    close(0o755);
}

#[test]
fn an_undo_still_names_the_file_that_was_a_hard_link() {
    let sandbox = abandon_tree(9);
    fs::hard_link(sandbox.node().join("site/0/003"), sandbox.node().join("other")).expect("a hard link");
    sandbox.apply(&["--confirm", "--prune"]).expect(0);

    let output = undo(&sandbox);
    assert!(output.contains("not as a hard link"), "{output}");
    assert_eq!(["site/0/000", "site/0/003"].map(|path| sandbox.read_node_file(path)), ["page 0\n", "page 3\n"]);
}

#[test]
fn a_foreign_file_keeps_its_folder_even_if_a_file_of_suil_is_missing() {
    let sandbox = abandon_tree(9);
    sandbox.remove_node_file("site/0/003");
    sandbox.write_node_file("site/0/.foreign", "kept");

    let ran = sandbox.apply(&["--confirm", "--prune"]).expect(0);
    assert!(ran.stdout.contains("not empty"), "{}", ran.stdout);
    assert_eq!(sandbox.read_node_file("site/0/.foreign"), "kept");
    assert!(!sandbox.node().join("site/1").exists());
}
