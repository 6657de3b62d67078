//! Tests what suil knows about devices, and that it destroys nothing, with the real tools on files.

use super::posix_shells::shells;
use suil_hosts::resource::FactRequest;

#[test]
fn what_holds_anything_is_never_formatted() {
    for shell in shells().into_iter().filter(|shell| shell.name != "busybox") {
        let folder = tempfile::tempdir().expect("a folder");
        let at = |name: &str| folder.path().join(name).display().to_string();
        let prepare = format!(
            "set -eu\ncd {}\ntruncate -s 16M empty ext4 raw\nmkfs.ext4 -q -L 'my data' ext4\n\
             printf x | dd of=raw bs=1 seek=5000 conv=notrunc 2>/dev/null\nswap_make \"$PWD/swap\" 1048576\n",
            folder.path().display()
        );
        assert!(shell.run(&prepare, &[]).status.success(), "{}", shell.name);
        let requests = ["empty", "ext4", "raw", "swap", "none"]
            .map(|name| FactRequest::new("filesystem", [at(name).as_str(), "ext4"]));
        let facts = shell.ask(&requests);
        let holds = requests.each_ref().map(|request| {
            let fields = facts.known_fields(request).expect("an answer");
            fields.text("holds").or_else(|| fields.text("device")).unwrap_or_default()
        });
        let ext4 = "a filesystem of type ext4 with the label my data";
        assert_eq!(holds, ["", ext4, "data of an unknown kind", "swap", "missing"], "{}", shell.name);
        for (name, words) in [("ext4", ext4), ("raw", "data of an unknown kind"), ("swap", "swap")] {
            let output = shell.run(&format!("set -eu\nfilesystem_make {} ext4 ''\n", at(name)), &[]);
            let said = String::from_utf8_lossy(&output.stderr).into_owned();
            assert!(!output.status.success() && said.contains(&format!("it holds {words}")), "{}: {said}", shell.name);
        }
        let make =
            format!("set -eu\nfilesystem_make {0} ext4 new\nmount_by_uuid {0} '/srv ext4 defaults 0 2'\n", at("empty"));
        let output = shell.run(&make, &[]);
        let line = String::from_utf8_lossy(&output.stdout).into_owned();
        assert!(line.starts_with("UUID=") && line.trim_end().ends_with(" /srv ext4 defaults 0 2"), "{line}");
        let found = shell.ask(&requests);
        let label = found.known_fields(&requests[0]).expect("an answer").text("label");
        assert_eq!(label.as_deref(), Some("new"), "{}", shell.name);
    }
}

#[test]
fn a_filesystem_grows_to_the_size_of_its_device() {
    for shell in shells().into_iter().filter(|shell| shell.name != "busybox") {
        let folder = tempfile::tempdir().expect("a folder");
        let script = format!(
            "set -eu\ncd {}\ntruncate -s 16M disk\nmkfs.ext4 -q disk\ntruncate -s 64M disk\n\
             echo \"$(filesystem_size disk)\"\nfilesystem_grow \"$PWD/disk\"\nfilesystem_size disk\n",
            folder.path().display()
        );
        let output = shell.run(&script, &[]);
        assert_eq!(String::from_utf8_lossy(&output.stdout), "16777216\n67108864", "{}: {output:?}", shell.name);
    }
}
