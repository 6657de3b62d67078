//! Tests that a change of a local module affects its users, also if the module was removed or renamed, is a link, is
//! outside the tree, or has a computed path.

use super::changed_files::{ask, commit, state, words};
use crate::common::git::git;
use crate::common::sandbox::Sandbox;
use std::os::unix::fs::symlink;
use suil_base::core::PlainValue;

fn module(source: &str) -> String {
    format!("module \"it\" {{\n  source = \"{source}\"\n}}\n")
}

/// Creates a tree of these files and commits it.
pub(super) fn committed(files: &[(&str, &str)]) -> Sandbox {
    let sandbox = Sandbox::with(files);
    sandbox.write(".gitignore", ".suil/\n");
    git(&sandbox.path(), &["init", "-q"]);
    commit(&sandbox);
    sandbox
}

/// Returns the affected stacks with their reasons.
pub(super) fn reasons(answer: &PlainValue) -> String {
    let all = answer.get("affected").and_then(PlainValue::as_list).unwrap_or_default();
    let one = |one: &PlainValue| {
        format!("{}: {}", one.get("key").and_then(PlainValue::as_str).expect("a key"), words(one, "reasons"))
    };
    all.iter().map(one).collect::<Vec<_>>().join("; ")
}

/// Returns the same for a list of changed paths.
pub(super) fn ask_about(sandbox: &Sandbox, changed: &str) -> String {
    sandbox.write(".suil/changed", changed);
    reasons(&ask(sandbox, "", &["--changed-from", ".suil/changed"]).1)
}

/// Creates a tree in which `stacks/cellar` uses `modules/racks`, `stacks/attic` uses it through `modules/outer`, and
/// `stacks/yard` does not use it.
fn users() -> Sandbox {
    committed(&[
        ("stacks/cellar/main.tf", &(state("cellar") + &module("../../modules/racks"))),
        ("stacks/attic/main.tf", &(state("attic") + &module("../../modules/outer"))),
        ("stacks/yard/main.tf", &state("yard")),
        ("modules/outer/main.tf", &module("../racks")),
        ("modules/racks/main.tf", ""),
        ("modules/racks/files/x.txt", ""),
    ])
}

const BOTH: &str = "stacks/attic: module; stacks/cellar: module";

#[test]
fn a_module_that_goes_touches_its_users() {
    let sandbox = users();
    git(&sandbox.path(), &["rm", "-qr", "modules/racks"]);
    let (_, answer) = ask(&sandbox, "", &[]);
    assert_eq!(reasons(&answer), BOTH);
    assert!(!sandbox.run(&["infra", "affected"]).stderr.contains("is not part of a stack"));
    // A list of changed paths gives the same answer, although suil does not know the old tree then.
    for path in ["modules/racks/main.tf", "modules/racks/files/x.txt", "modules/racks", "modules"] {
        assert_eq!(ask_about(&sandbox, path), BOTH, "{path}");
    }
    assert_eq!(ask_about(&sandbox, "modules/racksides/main.tf"), "");
    let why = sandbox.run(&["infra", "why", "stacks/cellar"]);
    assert!(why.stdout.contains("modules/racks/"), "{why:?}");
}

#[test]
fn a_module_that_is_renamed_or_becomes_a_link_touches_its_users() {
    let sandbox = users();
    git(&sandbox.path(), &["mv", "modules/racks", "modules/shelves"]);
    assert_eq!(reasons(&ask(&sandbox, "", &[]).1), BOTH);
    commit(&sandbox);
    symlink("shelves", sandbox.path().join("modules/racks")).expect("a link");
    assert_eq!(reasons(&ask(&sandbox, "", &[]).1), BOTH, "a link in its place");
    commit(&sandbox);
    sandbox.write("modules/shelves/main.tf", "# new\n");
    assert_eq!(reasons(&ask(&sandbox, "", &[]).1), BOTH, "what the link leads to");
    commit(&sandbox);
    sandbox.write("modules/other/main.tf", "");
    commit(&sandbox);
    std::fs::remove_file(sandbox.path().join("modules/racks")).expect("removed");
    symlink("other", sandbox.path().join("modules/racks")).expect("a link");
    assert_eq!(reasons(&ask(&sandbox, "", &[]).1), BOTH, "the link leads elsewhere");
}

#[test]
fn code_behind_a_link_touches_the_stack_when_it_goes() {
    let sandbox = users();
    sandbox.write("common/tags.tf", "");
    symlink("../../common/tags.tf", sandbox.path().join("stacks/yard/tags.tf")).expect("a link");
    commit(&sandbox);
    git(&sandbox.path(), &["rm", "-q", "common/tags.tf"]);
    assert_eq!(reasons(&ask(&sandbox, "", &[]).1), "stacks/yard: changed");
}

#[test]
fn a_source_with_a_variable_is_everything_below_its_literal_beginning() {
    let source = |source: &str| state("press") + "variable \"fruit\" {}\n" + &module(source);
    let sandbox = committed(&[
        ("stacks/press/main.tf", &source("../../presses/${var.fruit}")),
        ("presses/apple/main.tf", ""),
        ("presses/pear/main.tf", ""),
        ("other/main.tf", ""),
    ]);
    let press = "stacks/press: module";
    assert_eq!(ask_about(&sandbox, "presses/pear/main.tf"), press);
    assert_eq!(ask_about(&sandbox, "presses/plum/main.tf"), press);
    assert_eq!(ask_about(&sandbox, "other/main.tf"), "");
    for (text, path) in [
        ("../../presses/v${var.fruit}/x", "presses/v1/x/main.tf"),
        ("${path.module}/../../presses/${var.fruit}", "presses/pear/main.tf"),
    ] {
        sandbox.write("stacks/press/main.tf", &source(text));
        assert_eq!(ask_about(&sandbox, path), press, "{text}");
    }
    sandbox.write("stacks/press/main.tf", &source("example/${var.fruit}/aws"));
    assert_eq!(ask_about(&sandbox, "presses/pear/main.tf"), "", "a registry");
}

#[test]
fn what_is_beside_the_tree_in_its_repository_touches_its_users() {
    let sandbox = committed(&[
        ("infra/stackorder.yaml", "version: 1\n"),
        ("infra/stacks/cart/main.tf", &(state("cart") + &module("../../../shared/wheel"))),
        ("infra/stacks/sled/main.tf", &state("sled")),
        ("infra/stacks/sled/.stackorder.yaml", "var_files: [../../../shared/sled.tfvars]\n"),
        ("infra/stacks/van/main.tf", &(state("van") + &module("../lib/wheel"))),
        ("infra/stacks/bike/main.tf", &(state("bike") + "locals {\n  x = file(\"../../../shared/bike.txt\")\n}\n")),
        ("shared/wheel/main.tf", &module("../axle")),
        ("shared/axle/main.tf", ""),
        ("shared/sled.tfvars", ""),
        ("shared/bike.txt", ""),
        ("app/main.go", ""),
    ]);
    symlink("../../shared", sandbox.path().join("infra/stacks/lib")).expect("a link");
    commit(&sandbox);
    let wheel = "stacks/cart: module; stacks/van: module";
    for (path, want) in [
        ("shared/wheel/main.tf", wheel),
        ("shared/axle/main.tf", wheel),
        ("shared/wheel/new.tf", wheel),
        ("shared/sled.tfvars", "stacks/sled: watch_path"),
        ("shared/bike.txt", "stacks/bike: watch_path"),
        ("app/main.go", ""),
    ] {
        let text = if path == "shared/wheel/main.tf" { module("../axle") + "# new\n" } else { "# new\n".to_owned() };
        sandbox.write(path, &text);
        for folder in ["", "infra", "infra/stacks"] {
            assert_eq!(reasons(&ask(&sandbox, folder, &[]).1), want, "{path} from {folder}");
        }
        sandbox.write("infra/.suil/changed", &format!("{path}\n"));
        let listed = ask(&sandbox, "infra", &["--changed-from", ".suil/changed"]).1;
        assert_eq!(reasons(&listed), want, "{path} in a list");
        if path == "shared/wheel/main.tf" {
            assert_eq!(words(&listed, "changed"), "../shared/wheel/main.tf");
        }
        commit(&sandbox);
    }
    git(&sandbox.path(), &["mv", "shared/wheel", "shared/rim"]);
    assert_eq!(reasons(&ask(&sandbox, "", &[]).1), wheel, "a module beside the tree is gone");
    let left = sandbox.run(&["infra", "graph"]);
    assert!(!left.stderr.contains("outside the tree"), "{left:?}");
    sandbox.write("infra/stacks/sled/main.tf", &(state("sled") + &module("../../../../elsewhere")));
    let left = sandbox.run(&["infra", "affected"]);
    assert!(left.stderr.contains("uses `../../../../elsewhere`, which is outside the"), "{left:?}");
}

#[test]
fn a_source_with_a_variable_is_the_one_folder_that_files_of_variables_name() {
    let config = "instances:\n  a: {var_files: [a.tfvars], backend_config: ['key=a']}\n  b: {var_files: [../../b.tfvars], backend_config: ['key=b']}\n";
    let code =
        state("press") + "variable \"fruit\" {\n  default = \"apple\"\n}\n" + &module("../../presses/${var.fruit}");
    let sandbox = committed(&[
        ("stacks/press/main.tf", &code),
        ("stacks/press/.stackorder.yaml", config),
        ("stacks/press/a.tfvars", "fruit = \"apple\"\n"),
        ("b.tfvars", "fruit = \"pear\"\n"),
        ("presses/apple/main.tf", ""),
        ("presses/pear/main.tf", &module("../../lib/screw")),
        ("lib/screw/main.tf", ""),
    ]);
    assert_eq!(ask_about(&sandbox, "presses/apple/main.tf"), "stacks/press:a: module");
    assert_eq!(ask_about(&sandbox, "presses/pear/main.tf"), "stacks/press:b: module");
    assert_eq!(ask_about(&sandbox, "lib/screw/main.tf"), "stacks/press:b: module");
    assert_eq!(ask_about(&sandbox, "presses/plum/main.tf"), "");
    git(&sandbox.path(), &["rm", "-qr", "presses/pear"]);
    assert_eq!(reasons(&ask(&sandbox, "", &[]).1), "stacks/press:b: module", "the folder is gone");
}
