//! Tests how a node removes the files of many operations at once, under every shell.

use super::posix_shells::shells;
use std::fs;

#[test]
fn the_removal_stops_at_the_first_path_that_stays() {
    for shell in shells() {
        let root = tempfile::tempdir().expect("a folder");
        let path = |name: &str| root.path().join(name);
        for name in ["first", "-o", "target", "last"] {
            fs::write(path(name), "").expect("a file");
        }
        std::os::unix::fs::symlink("target", path("link")).expect("a symlink");
        fs::create_dir(path("folder")).expect("a folder");

        let script = "set -eu\nremove_files_in \"$1\" ./first ./missing ./-o ./link ./folder ./last\n";
        let output = shell.run(script, &[root.path().to_str().expect("text")]);

        assert!(!output.status.success(), "{}", shell.name);
        let exists =
            ["first", "-o", "link", "target", "folder", "last"].map(|name| path(name).symlink_metadata().is_ok());
        assert_eq!(exists, [false, false, false, true, true, true], "{}", shell.name);
    }
}
