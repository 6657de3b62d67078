//! Tests links in a workspace or tree that lead to files outside it.

use crate::common::{
    layer_sandbox::LayerSandbox, node_sandbox::NodeSandbox, processes::CommandOutput, test_key::KEY_FILE,
};
use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;

const NODE: &str = crate::common::node_sandbox::NODE;

/// Creates a workspace with a module that copies `files/x` to the node, and a file beside the workspace.
fn create_copying_workspace() -> NodeSandbox {
    let sandbox = NodeSandbox::new(&["app"]);
    sandbox.module("app", "", "def resources(config):\n    return [file(\"@/x\", source = \"x\", mode = \"0644\")]\n");
    sandbox.write("modules/app/files/x", "");
    fs::create_dir_all(sandbox.path().join("../private")).expect("a folder");
    fs::write(sandbox.path().join("../private/id"), "canary: private key\n").expect("a file");
    sandbox
}

/// Replaces a file of the workspace with a link.
fn link(sandbox: &NodeSandbox, target: impl AsRef<Path>, path: &str) {
    let path = sandbox.path().join(path);
    fs::create_dir_all(path.parent().expect("a parent")).expect("folders");
    let _ = fs::remove_file(&path);
    symlink(target, path).expect("a link");
}

#[track_caller]
fn refused(ran: &CommandOutput, link: &str) {
    assert_ne!(ran.status, 0, "{}", ran.stdout);
    let words = format!("the link `{link}` points outside the workspace");
    assert!(ran.stderr.contains(&words), "{}", ran.stderr);
    assert!(!ran.stderr.contains("canary") && !ran.stdout.contains("canary"), "{}{}", ran.stdout, ran.stderr);
}

#[test]
fn a_link_of_a_module_reads_nothing_outside() {
    let sandbox = create_copying_workspace();
    link(&sandbox, sandbox.path().join("../private/id"), "modules/app/files/x");
    let ran = sandbox.suil(&["plan", "--role", "demo"]);
    refused(&ran, "modules/app/files/x");
    assert!(ran.stderr.contains("`linked_folders: ["), "{}", ran.stderr);

    let folder = sandbox.path().join("../private").canonicalize().expect("a path");
    let common = sandbox.read("data/common.yaml");
    sandbox.write("data/common.yaml", &format!("{common}linked_folders: [{}]\n", folder.display()));
    sandbox.apply(&["--confirm"]).expect(0);
    assert_eq!(sandbox.read_node_file("x"), "canary: private key\n");
    sandbox.write("data/common.yaml", &format!("{common}linked_folders: ../private\n"));
    let wrong = sandbox.suil(&["plan", "--role", "demo"]).expect(1);
    assert!(wrong.stderr.contains("data/common.yaml:3:17") && wrong.stderr.contains("a list of folders"), "{wrong:?}");
}

/// suil does not hold files of more than 16 MiB in memory, so other code reads them.
#[test]
fn a_large_file_outside_is_not_read_either() {
    let sandbox = create_copying_workspace();
    fs::File::create(sandbox.path().join("../private/large")).and_then(|file| file.set_len(40 << 20)).expect("a file");
    link(&sandbox, sandbox.path().join("../private/large"), "modules/app/files/x");
    refused(&sandbox.suil(&["plan", "--role", "demo"]), "modules/app/files/x");
}

#[test]
fn a_template_does_not_show_the_environment_of_suil() {
    let mut sandbox = create_copying_workspace();
    sandbox.set("SUIL_AGE_KEY", &fs::read_to_string(KEY_FILE).expect("the demo key"));
    sandbox.module(
        "app",
        "",
        "def resources(config):\n    return [file(\"@/x\", template = \"x.j2\", mode = \"0644\")]\n",
    );
    link(&sandbox, "/proc/self/environ", "modules/app/templates/x.j2");
    let path = sandbox.node().join("x").display().to_string();
    let ran = sandbox.suil(&["explain", "--resource", NODE, &path]);
    refused(&ran, "modules/app/templates/x.j2");
    assert!(!ran.stderr.contains("AGE-SECRET-KEY"), "{}", ran.stderr);
    // suil cannot list such a folder.
    let common = sandbox.read("data/common.yaml");
    sandbox.write("data/common.yaml", &format!("{common}linked_folders: [/proc, /]\n"));
    refused(&sandbox.suil(&["explain", "--resource", NODE, &path]), "modules/app/templates/x.j2");
}

/// A copy of the key in the workspace is masked like every known secret.
#[test]
fn the_identities_are_masked() {
    let mut sandbox = create_copying_workspace();
    let key = fs::read_to_string(KEY_FILE).expect("the demo key");
    sandbox.set("SUIL_AGE_KEY", &key);
    sandbox.write("modules/app/files/x", &key);
    let ran = sandbox.suil(&["plan", "--role", "demo"]).expect(0);
    assert!(!ran.stdout.contains("AGE-SECRET-KEY"), "{}", ran.stdout);
}

#[test]
fn links_of_data_and_facts_read_nothing_outside_and_those_inside_are_followed() {
    let sandbox = create_copying_workspace();
    link(&sandbox, "../../shared.yaml", "data/nodes/second.yaml");
    sandbox.write("shared.yaml", "role: demo\n");
    sandbox.suil(&["validate"]).expect(0);
    link(&sandbox, "../../../private/id", "data/nodes/second.yaml");
    refused(&sandbox.suil(&["validate"]), "data/nodes/second.yaml");
    fs::remove_file(sandbox.path().join("data/nodes/second.yaml")).expect("removed");
    link(&sandbox, "../../../private/id", &format!("facts/{NODE}/suil.yaml"));
    refused(&sandbox.suil(&["plan", "--role", "demo"]), &format!("facts/{NODE}/suil.yaml"));
    fs::remove_file(sandbox.path().join(format!("facts/{NODE}/suil.yaml"))).expect("removed");
    fs::write(sandbox.path().join("../private/requires.yaml"), "canary: 1\n").expect("a file");
    link(&sandbox, "../../private", "modules/other");
    refused(&sandbox.suil(&["validate"]), "modules/other");
}

const LAYER: &str = "stacks/kiln/layers/harbor";

#[test]
#[ignore = "needs Terraform"]
fn a_layer_copies_nothing_from_outside_of_the_repository() {
    let sandbox = LayerSandbox::new(&[("stacks/kiln/base/main.tf", ""), ("stacks/kiln/base/files/plain", "")]);
    let outside = tempfile::tempdir().expect("a folder");
    fs::write(outside.path().join("id"), "canary").expect("a file");
    sandbox.write(&format!("{LAYER}/x.tfvars"), "");
    let at = |path: &str| sandbox.path(path);
    for path in ["stacks/kiln/base/id", "stacks/kiln/base/files/id", "stacks/kiln/base/id.tf", "stacks/kiln/id.tfvars"]
    {
        symlink(outside.path().join("id"), at(path)).expect("a link");
        let ran = sandbox.suil(LAYER, &["render"]).expect(1);
        let words = format!("the link `{path}` points outside the repository");
        assert!(ran.stderr.contains(&words) && !ran.stderr.contains("canary"), "{}", ran.stderr);
        fs::remove_file(at(path)).expect("removed");
    }
    // Several trees of one repository share these modules.
    fs::create_dir_all(at(".git")).expect("a folder");
    sandbox.write("shared/net/main.tf", "# shared\n");
    let tree = at("live");
    fs::create_dir_all(&tree).expect("a folder");
    for folder in ["environments", "stacks"] {
        fs::rename(at(folder), tree.join(folder)).expect("moved");
    }
    symlink("../../../../shared/net", tree.join("stacks/kiln/base/net")).expect("a link");
    sandbox.suil(&format!("live/{LAYER}"), &["render"]).expect(0);
    assert_eq!(sandbox.read(&format!("live/{LAYER}/stacks.out/net/main.tf")), "# shared\n");
}
