//! Tests files in `files/` as Windows saves them, and files that a hook changes.

use crate::common::{node_sandbox::NodeSandbox, terraform_tree::assert_says};
use std::fs;
use std::os::unix::fs::PermissionsExt;

#[test]
fn scripts_and_blocks_are_text_and_other_files_stay_as_they_are() {
    let sandbox = NodeSandbox::new(&[]);
    let (script, notes) = ("\u{feff}#!/bin/sh\r\necho a\r\n", "\u{feff}a = 1\r\n");
    sandbox.write("files/site/run", script);
    sandbox.write("files/site/notes.txt", notes);
    sandbox.write("files/plain.sh", "echo a\r\n");
    sandbox.write_node_file("conf", "first\n");
    sandbox.resources(&[
        "tree @/site: {source: site}",
        "file @/plain: {source: plain.sh}",
        "block @/conf: {source: site/notes.txt}",
    ]);
    sandbox.apply(&["--confirm"]).expect(0);

    assert_eq!(sandbox.read_node_file("site/run"), "#!/bin/sh\necho a\n");
    assert_ne!(fs::metadata(sandbox.node().join("site/run")).expect("a file").permissions().mode() & 0o100, 0);
    assert_eq!(sandbox.read_node_file("plain"), "echo a\n");
    assert_eq!(sandbox.read_node_file("site/notes.txt"), notes);
    let block = sandbox.read_node_file("conf");
    assert!(block.contains("\na = 1\n") && !block.contains(['\r', '\u{feff}']), "{block:?}");
}

#[test]
fn utf16_is_read_only_with_its_byte_order_mark() {
    let sandbox = NodeSandbox::new(&[]);
    sandbox.write("files/text", "");
    let save_as_utf16 = |text: &str| {
        let bytes = Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes));
        fs::write(sandbox.path().join("files/text"), bytes).expect("written");
    };

    save_as_utf16("#!/bin/sh\n");
    for name in ["block @/conf", "unit a.service", "cron a", "sudoer a"] {
        sandbox.resources(&[&format!("{name}: {{source: text}}")]);
        assert_says(&sandbox.suil(&["validate"]).expect(1), &["`files/text` is not UTF-8", "save the file as UTF-8"]);
    }

    save_as_utf16("\u{feff}#!/bin/sh\r\necho ü\r\n");
    sandbox.resources(&["file @/script: {source: text}"]);
    sandbox.apply(&["--confirm"]).expect(0);
    assert_eq!(sandbox.read_node_file("script"), "#!/bin/sh\necho ü\n");
}

#[test]
fn a_hook_that_changes_what_the_plan_has_read_fails_the_run() {
    for (entry, path, status) in [
        ("file @/a: {source: a}", "files/a", 1),
        ("file @/a: {template: a}", "templates/a", 1),
        ("file @/a: {content: !FILE files/a}", "files/a", 1),
        ("file @/a: {source: a}", "files/log", 0),
    ] {
        let sandbox = NodeSandbox::new(&[]);
        sandbox.write("files/a", "old");
        sandbox.write(path, "old");
        sandbox.resources(&[entry]);
        let role = sandbox.read("data/roles/demo.yaml");
        sandbox.write("data/roles/demo.yaml", &format!("{role}before_batch: [sh, -c, 'echo new >{path}']\n"));

        let ran = sandbox.apply(&["--confirm"]).expect(status);
        if status == 1 {
            assert_says(&ran, &[&format!("has changed `{path}`"), "make && suil apply"]);
            assert_eq!(sandbox.read_node_file("a"), "none");
        }
    }
}

#[test]
fn a_file_of_ten_megabytes_can_be_edited() {
    let sandbox = NodeSandbox::new(&[]);
    let text = "0.0.0.0 ads.example\n".repeat(500_000);
    sandbox.write_node_file("hosts", &text);
    sandbox.resources(&["line @/hosts: {line: 192.0.2.1 web}"]);
    sandbox.apply(&["--confirm"]).expect(0);
    assert!(sandbox.read_node_file("hosts") == format!("{text}192.0.2.1 web\n"));

    sandbox.write_node_file("hosts", &text.repeat(2));
    assert_says(&sandbox.apply(&["--dry-run"]).expect(1), &["too large to edit", "10 MiB"]);
}
