//! The order across modules, and the digests in a node's memory.

use crate::common::node_sandbox::NodeSandbox;
use std::fs;
use suil_base::core::digest::sha256;

/// Declares files, written `NAME` or `NAME<NEEDED`, in the modules `one` and `two`.
fn declare_files(modules: [&str; 2]) -> NodeSandbox {
    let sandbox = NodeSandbox::new(&["one", "two"]);

    for (module, files) in ["one", "two"].into_iter().zip(modules) {
        let declare = |file: &str| match file.split_once('<') {
            Some((name, needed)) => format!("file('@/{name}', needs = ['file @/{needed}']), "),
            None => format!("file('@/{file}'), "),
        };
        let files: String = files.split(' ').map(declare).collect();
        sandbox.module(module, "", &format!("def resources(config):\n    return [{files}]\n"));
    }
    sandbox
}

#[test]
fn a_module_waits_for_what_it_needs_of_a_later_one() {
    for (modules, order) in [
        (["a b", "x<a y"], "abxy"),
        (["a b<y c", "x y z"], "axybcz"),
        (["a b c", "x b<x"], "axbc"),
        (["a<y b", "x<b y"], "yabx"),
    ] {
        let sandbox = declare_files(modules);
        sandbox.apply(&["--confirm"]).expect(0);
        assert_eq!(sandbox.performed().concat().replace("write @/", ""), order, "{modules:?}");
    }
}

#[test]
fn a_cycle_between_modules_names_its_places() {
    let sandbox = declare_files(["a<x", "x<a"]);
    let message = sandbox.apply(&["--confirm"]).expect(1).stderr;

    for part in ["resources need each other", "modules/one/code/main.star:2:", "modules/two/code/main.star:2:"] {
        assert!(message.contains(part), "{message}");
    }
    assert_eq!(sandbox.read_node_file("a"), "none");
}

#[test]
fn the_edit_of_a_secret_file_is_found_without_a_digest_that_gives_it_away() {
    let sandbox = NodeSandbox::new(&["demo"]);
    sandbox.suil(&["keygen"]).expect(0);
    sandbox.write("pin", "pin-4711");
    let encrypt = sandbox.command_of("sh", &["-c", "\"$0\" encrypt --from-stdin <pin", &sandbox.suil_path()]).output();
    sandbox.data(&format!("demo:\n  pin: {}", String::from_utf8_lossy(&encrypt.expect("sh runs").stdout)));

    let files =
        "file('@/a', content = config.pin), file('@/b', content = config.pin[::-1]), file('@/c', content = 'open')";
    sandbox.module("demo", "pin = t.secret()", &format!("def resources(config):\n    return [{files}]\n"));
    sandbox.apply(&["--confirm"]).expect(0);

    let list = fs::read_to_string(sandbox.managed_list_path()).expect("a list");
    let has_plain_digest = |name| list.contains(&sha256(sandbox.read_node_file(name).as_bytes())[..8]);
    assert_eq!(["a", "b", "c"].map(has_plain_digest), [false, false, true], "{list}");

    sandbox.write_node_file("a", "by hand");
    let plan = sandbox.apply(&["--dry-run", "--force"]).expect(0).stdout;
    assert_eq!(plan.matches("edited on the node since run").count(), 1, "{plan}");
}
