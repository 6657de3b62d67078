//! Tests a `tree` with more files than a plan can show.

use crate::common::node_sandbox::NodeSandbox;

fn build_sandbox() -> NodeSandbox {
    let sandbox = NodeSandbox::new(&["demo"]);
    sandbox.module("demo", "", "def resources(config):\n    return tree('@/site', source = 'site', only = True)\n");
    for number in 0..600 {
        sandbox.write(&format!("modules/demo/files/site/{}/{number}", number % 2), &format!("page {number}\n"));
    }
    sandbox
}

#[test]
fn the_plan_is_a_summary_unless_all_is_asked_for() {
    let sandbox = build_sandbox();
    let plan = |more: &[&str]| sandbox.suil(&[&["plan", "--role", "demo"], more].concat()).expect(0).stdout;
    let brief = plan(&[]);
    assert!(brief.contains("write 603 paths in ") && brief.contains("600 files, 3 folders"), "{brief}");
    assert!(brief.lines().count() < 20 && brief.contains("plan: 603 operations"), "{brief}");
    assert_eq!(plan(&["--full"]).matches("page ").count(), 600);
}

#[test]
fn single_differences_are_found_and_shown() {
    let sandbox = build_sandbox();
    sandbox.apply(&["--confirm"]).expect(0);
    assert_eq!(sandbox.managed_list().matches(" made\n").count(), 603);
    for path in ["site/0/300", "site/1/stray", "site/10"] {
        sandbox.write_node_file(path, "by hand\n");
    }
    sandbox.remove_node_file("site/1/599");
    let ran = sandbox.apply(&["--confirm"]).expect(0);
    assert_eq!(sandbox.performed(), ["remove 2 paths from @/site", "write @/site/0/300", "write @/site/1/599"]);
    assert!(ran.stdout.contains("by hand"), "{}", ran.stdout);
    assert!(sandbox.apply(&["--confirm"]).expect(0).stdout.contains("nothing to do"));
}

#[test]
fn a_symlink_among_many_files_is_not_taken_for_its_target() {
    let sandbox = build_sandbox();
    sandbox.apply(&["--confirm"]).expect(0);
    let site = sandbox.node().join("site");
    for (path, elsewhere) in [("0/300", "file"), ("1", "folder")] {
        std::fs::rename(site.join(path), sandbox.node().join(elsewhere)).expect("moved");
        std::os::unix::fs::symlink(sandbox.node().join(elsewhere), site.join(path)).expect("a symlink");
    }
    let private = std::os::unix::fs::PermissionsExt::from_mode(0o600);
    for path in ["file", "folder/1"] {
        std::fs::set_permissions(sandbox.node().join(path), std::fs::Permissions::clone(&private)).expect("a mode");
    }
    sandbox.apply(&["--confirm"]).expect(0);
    assert_eq!(
        sandbox.performed(),
        [
            "set mode of @/site/0/300 through the symlink to @/file",
            "set mode of @/site/1/1 through the symlink to @/folder/1"
        ]
    );
}
