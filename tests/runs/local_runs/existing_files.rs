//! Tests the access of files that a node had before suil managed them.

use crate::common::node_sandbox::NodeSandbox;
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;

const FILES: &str = "file('@/a', content = 'new'), file('@/b', content = 'by hand'), file('@/c', source = '@/b'), \
                     file('@/d', content = 'new', mode = '0600'), tree('@', source = 'site')";

#[test]
fn an_existing_file_keeps_its_mode_unless_the_data_sets_one() {
    let sandbox = NodeSandbox::new(&["demo"]);
    sandbox.write("modules/demo/files/site/e", "of a tree");
    sandbox.module("demo", "", &format!("def resources(config):\n    return [{FILES}]\n"));

    let paths = ["a", "b", "c", "d", "e"].map(|name| sandbox.node().join(name));
    for path in &paths {
        fs::write(path, "by hand").expect("a file");
        fs::set_permissions(path, Permissions::from_mode(0o640)).expect("a mode");
    }

    assert_eq!(sandbox.apply(&["--confirm"]).expect(0).stderr, "");
    let again = sandbox.apply(&["--dry-run"]).expect(0);
    assert!(again.stdout.contains("nothing to do") && again.stderr.is_empty(), "{}{}", again.stdout, again.stderr);

    let modes = paths.map(|path| fs::metadata(path).expect("a file").permissions().mode() & 0o777);
    assert_eq!(modes, [0o640, 0o640, 0o640, 0o600, 0o640]);
}
