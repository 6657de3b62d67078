//! Tests `edition` in `data/common.yaml`, and the access of existing files in both editions.

use crate::common::editions::remove_edition;
use crate::common::files::read_repository_file;
use crate::common::node_sandbox::NodeSandbox;
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use suil_hosts::edition::Edition;
use suil_hosts::rules::{EditionDifference, Rule};

fn create_sandbox(edition: &str) -> NodeSandbox {
    let sandbox = NodeSandbox::new(&["demo"]);
    remove_edition(&sandbox.path());
    let common = format!("{edition}\n{}", sandbox.read("data/common.yaml"));
    fs::write(sandbox.path().join("data/common.yaml"), common).expect("a file");
    sandbox
}

fn write_closed_file(path: &Path) {
    fs::write(path, "by hand").and_then(|()| fs::set_permissions(path, Permissions::from_mode(0o640))).expect("a file");
}

/// Applies resources to the files `a` to `e`, which have the mode 0640. Returns the warnings and the modes.
fn apply_to_existing_files(sandbox: &NodeSandbox, resources: &str) -> (String, Vec<u32>) {
    let paths = ["a", "b", "c", "d", "e"].map(|name| sandbox.node().join(name));
    paths.iter().for_each(|path| write_closed_file(path));
    sandbox.write("modules/demo/files/site/e", "of a tree");
    sandbox.module("demo", "", &format!("def resources(config):\n    return [{resources}]\n"));
    let warnings = sandbox.apply(&["--confirm"]).expect(0).stderr;
    let again = sandbox.apply(&["--dry-run"]).expect(0);
    assert!(again.stdout.contains("nothing to do") && again.stderr.is_empty(), "{}{}", again.stdout, again.stderr);
    (warnings, paths.iter().map(|path| fs::metadata(path).expect("a file").permissions().mode() & 0o777).collect())
}

const FILES: &str = "file('@/a', content = 'new'), file('@/b', content = 'by hand'), file('@/c', source = '@/b'), \
                     file('@/d', content = 'new', mode = '0600'), tree('@', source = 'site')";

#[test]
fn an_existing_file_keeps_its_mode_from_edition_2() {
    for edition in ["edition: 2", "edition: 3"] {
        let (warnings, modes) = apply_to_existing_files(&create_sandbox(edition), FILES);
        assert_eq!((warnings.as_str(), modes), ("", vec![0o640, 0o640, 0o640, 0o600, 0o640]));
    }
}

#[test]
fn edition_1_sets_the_default_and_warns_once() {
    for edition in ["", "edition: 1"] {
        let (warnings, modes) = apply_to_existing_files(&create_sandbox(edition), FILES);
        assert_eq!(modes, [0o644, 0o644, 0o644, 0o600, 0o644]);
        assert_eq!(warnings.matches("because the data does not set it").count(), 1, "{warnings}");
        assert!(warnings.contains("and 1 more") && warnings.contains("`edition: 2`"), "{warnings}");
    }
}

#[test]
fn an_unknown_edition_is_refused() {
    for (value, words) in [("4", "needs a newer suil"), ("0", "unknown edition `0`"), ("[2]", "`edition` is a list")] {
        let error = create_sandbox(&format!("edition: {value}")).suil(&["validate"]).expect(1).stderr;
        assert!(error.contains(words) && error.contains("data/common.yaml:1:10"), "{error}");
    }
}

#[test]
fn a_saved_plan_is_stale_if_another_edition_changes_it() {
    let sandbox = create_sandbox("");
    write_closed_file(&sandbox.node().join("a"));
    sandbox.module("demo", "", "def resources(config):\n    return [file('@/a', content = 'a')]\n");
    sandbox.suil(&["plan", "--role", "demo", "--out", "plan.json"]).expect(0);
    sandbox.set_edition(Edition::Second);
    sandbox.suil(&["apply", "--plan", "plan.json", "--confirm"]).expect(3);
}

#[test]
fn the_manual_has_every_difference() {
    let page = read_repository_file("docs/hosts/editions.md");
    let format_row = |rule: &Rule| {
        let EditionDifference { subject, effects, .. } = rule.difference()?;
        Some(format!("| {subject} | {} | {} |", effects.join(" | "), rule.since()?.number()))
    };
    let rows = Vec::from_iter(Rule::ALL.iter().filter_map(format_row));
    assert_eq!(page.lines().filter(|line| line.starts_with('|')).skip(2).collect::<Vec<_>>(), rows);
}
