//! `suil edit`.

use super::secret_workspace::{COMMON, Key, blank, nest, read, recipients, seal, sealed, snapshot};
use crate::common::{
    files::write_program,
    processes::wait_until,
    sandbox::Sandbox,
    signals::{deliver_signal, send_signal},
};
use rustix::process::Signal;
use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

const FILE: &str = "data/nodes/n.yaml";

/// Returns a file with comments, odd indentation, CRLF and a folded block.
fn text(anna: &Key) -> String {
    let start = "# first\r\nrole: r   \r\napp:\r\n     one:   !ENC[‹oyster one›]   # why\r\n     two: &t '!ENC[‹oyster two›]'\r\n";
    let block = "     block: >-\r\n          !ENC[‹oyster three›]\r\n\r\n     list: [ !ENC[‹oyster four›],x ]\r\n     end: !ENC[‹oyster five›]";
    let (folded, rest) = block.split_once("\r\n\r\n").expect("a blank line");
    sealed(start, &[anna], None) + &sealed(folded, &[anna], Some(64)) + "\r\n\r\n" + &sealed(rest, &[anna], None)
}

/// Creates a workspace with this file, and a folder for views that the test can read.
fn create_editable_workspace(anna: &Key, text: &str) -> Sandbox {
    let files = [
        ("data/common.yaml", COMMON.to_owned()),
        ("data/roles/r.yaml", "modules: [app]\n".to_owned()),
        ("modules/app/requires.yaml", String::new()),
        (FILE, text.to_owned()),
    ];
    let sandbox = nest(&files, anna);
    recipients(&sandbox, &[anna]);
    let run = sandbox.path().join("../run");
    fs::create_dir_all(&run).expect("a folder");
    let runtime = run.display().to_string();
    sandbox.set("XDG_RUNTIME_DIR", &runtime)
}

/// Creates an editor that runs this script; `$1` is the view.
fn editor(sandbox: &Sandbox, script: &str) -> String {
    let path = sandbox.path().join("../editor");
    write_program(&path, &format!("#!/bin/sh\n{script}\n"));
    path.canonicalize().expect("a path").display().to_string()
}

fn edit(sandbox: Sandbox, script: &str) -> (Sandbox, crate::common::processes::CommandOutput) {
    let editor = editor(&sandbox, script);
    let sandbox = sandbox.set("EDITOR", &editor);
    let left = sandbox.run(&["edit", FILE]);
    nothing_left(&sandbox);
    (sandbox, left)
}

/// Checks that no view is left, and that no file of the workspace has the plaintext.
#[track_caller]
fn nothing_left(sandbox: &Sandbox) {
    let views: Vec<PathBuf> = fs::read_dir(sandbox.path().join("../run"))
        .expect("a folder")
        .map(|entry| entry.expect("an entry").path())
        .collect();
    assert!(views.is_empty(), "{views:?}");
    for (path, bytes, ..) in snapshot(sandbox) {
        let text = String::from_utf8_lossy(&bytes);
        assert!(!text.contains("oyster") && !text.contains("pearl"), "{}: {text}", path.display());
    }
}

/// Returns the marker of a secret in the line that begins with `start`.
fn marker<'a>(text: &'a str, start: &str) -> &'a str {
    let line = text.lines().find(|line| line.trim_start().starts_with(start)).unwrap_or_else(|| panic!("{start}"));
    let from = line.find("!ENC[").expect("a marker");
    &line[from..=from + line[from..].find(']').expect("closed")]
}

#[test]
fn only_the_ciphertext_of_what_changed_is_another_one() {
    let anna = Key::new();
    let old = text(&anna);
    let (sandbox, left) =
        edit(create_editable_workspace(&anna, &old), "sed -i 's/oyster one/pearl 1/; s/oyster three/pearl 3/' \"$1\"");
    left.is(0, &format!("2 secrets changed in {FILE}\n"), "");
    let new = read(&sandbox, FILE);
    assert_eq!(blank(&new), blank(&old));
    for same in ["two:", "list:", "end:"] {
        assert_eq!(marker(&new, same), marker(&old, same));
    }
    assert_ne!(marker(&new, "one:"), marker(&old, "one:"));
    let shown = edit(sandbox, "cat \"$1\"; exit 3").1;
    assert!(
        shown.stderr.contains("!SECRET \"pearl 1\"   # why\r\n")
            || shown.stderr.contains("!SECRET \"pearl 1\"   # why")
    );
    assert!(
        shown.stderr.contains("block: !SECRET \"pearl 3\"") && shown.stderr.contains("[ !SECRET \"oyster four\",x ]")
    );
}

#[test]
fn a_secret_is_added_and_removed_as_it_is_typed_and_other_bytes_are_as_saved() {
    let anna = Key::new();
    let old = text(&anna);
    let script = "sed -i '/two:/d; s/# first/# changed comment/; s/,x/,!SECRET \"pearl new\"/' \"$1\"";
    let editor_room = create_editable_workspace(&anna, &old);
    let editor = editor(&editor_room, script);
    let left = editor_room.set("VISUAL", &editor).set("EDITOR", "false");
    let said = left.run(&["edit", FILE, "--output", "json"]);
    let value: serde_json::Value = serde_json::from_str(&said.stdout).expect("JSON");
    let want = serde_json::json!({
        "version": 1, "file": FILE, "written": true, "changed": [], "added": ["app.list.1"], "removed": ["app.two"], "problems": [],
    });
    assert_eq!(value, want);
    let new = read(&left, FILE);
    let mut lines: Vec<&str> = old.lines().filter(|line| !line.contains("two:")).collect();
    lines[0] = "# changed comment";
    let want = lines.join("\r\n").replace(",x", ",!ENC[X]");
    assert_eq!(blank(&new).replace("X", ""), blank(&want).replace("X", ""));
    assert_eq!(marker(&new, "list:"), marker(&old, "list:"));
    nothing_left(&left);
}

#[test]
fn what_is_not_changed_is_not_written() {
    let anna = Key::new();
    let sandbox = create_editable_workspace(&anna, &text(&anna));
    let before = snapshot(&sandbox);
    let (sandbox, left) = edit(sandbox, "touch \"$1\"");
    left.is(0, &format!("nothing changed in {FILE}\n"), "");
    assert_eq!(snapshot(&sandbox), before);
}

#[test]
fn the_view_is_private_and_the_editor_is_not_handed_the_key() {
    let anna = Key::new();
    let sandbox = create_editable_workspace(&anna, &text(&anna));
    let report = sandbox.path().join("../report").display().to_string();
    let script = format!(
        "stat -c '%a %n' \"$1\" \"$(dirname \"$1\")\" > {report}; env >> {report}; cp \"$1\" \"$1~\"; tr '\\0' ' ' < /proc/$PPID/cmdline >> {report}"
    );
    let (sandbox, left) = edit(sandbox, &script);
    assert_eq!(left.status, 0, "{left:?}");
    let report = fs::read_to_string(sandbox.path().join("../report")).expect("a report");
    let lines: Vec<&str> = report.lines().collect();
    assert!(lines[0].starts_with("600 ") && lines[0].ends_with("/n.yaml"), "{report}");
    assert!(lines[1].starts_with("700 ") && lines[1].contains("/run/suil-edit-"), "{report}");
    assert!(!report.contains("AGE-SECRET-KEY") && !report.contains("oyster"), "{report}");
    assert!(report.contains(&format!("TMPDIR={}", &lines[1][4..])), "{report}");
}

#[test]
fn without_a_private_place_in_memory_the_workspace_has_one() {
    let anna = Key::new();
    let sandbox = create_editable_workspace(&anna, &text(&anna)).set("XDG_RUNTIME_DIR", "/nonexistent");
    let report = sandbox.path().join("../report").display().to_string();
    let (_room, left) = edit(sandbox, &format!("dirname \"$1\" > {report}"));
    assert_eq!(left.status, 0, "{left:?}");
    let folder = fs::read_to_string(&report).expect("a report");
    assert!(folder.starts_with("/dev/shm/suil-edit-") || folder.contains("/.suil/suil-edit-"), "{folder}");
    assert!(!Path::new(folder.trim()).exists());
}

#[test]
fn an_editor_that_fails_changes_nothing() {
    let anna = Key::new();
    for (script, want) in [
        ("sed -i s/oyster/pearl/ \"$1\"; exit 1", "failed (exit status: 1)"),
        ("sed -i s/oyster/pearl/ \"$1\"; kill -9 $$", "failed (signal: 9 (SIGKILL))"),
        ("rm \"$1\"", "cannot read the file that the editor"),
    ] {
        let sandbox = create_editable_workspace(&anna, &text(&anna));
        let before = snapshot(&sandbox);
        let (sandbox, left) = edit(sandbox, script);
        assert_eq!((left.status, left.stdout.as_str()), (1, ""));
        assert!(left.stderr.contains(want) && left.stderr.contains("note: nothing was written"), "{}", left.stderr);
        assert_eq!(snapshot(&sandbox), before);
    }
}

#[test]
fn a_view_that_is_broken_is_refused_with_its_line_and_without_a_word_of_it() {
    let anna = Key::new();
    for (script, want) in [
        ("echo 'x: [' >> \"$1\"", "n.yaml:9:"),
        (
            "sed -i 's/!SECRET \"oyster one/!SECERT \"pearl/' \"$1\"",
            "unknown tag `!SECERT`\n --> data/nodes/n.yaml:4:13\n",
        ),
        ("sed -i 's/!SECRET \"oyster one\"/!SECRET pearl/' \"$1\"", "is not in quotes\n --> data/nodes/n.yaml:4:13\n"),
        ("sed -i 's/oyster one//' \"$1\"", "nothing to encrypt: the secret is empty\n --> data/nodes/n.yaml:4:"),
        ("sed -i 's/one:/# one:/' \"$1\"", "`!SECRET` is not before a value\n --> data/nodes/n.yaml:4:15\n"),
        ("printf '\\377' >> \"$1\"", "is not UTF-8"),
    ] {
        let sandbox = create_editable_workspace(&anna, &text(&anna));
        let before = snapshot(&sandbox);
        let (sandbox, left) = edit(sandbox, script);
        assert_eq!((left.status, left.stdout.as_str()), (1, ""), "{script}");
        assert!(left.stderr.contains(want), "{script}: {}", left.stderr);
        assert!(left.stderr.contains("nothing was written"), "{}", left.stderr);
        assert!(!left.stderr.contains("pearl") && !left.stderr.contains("oyster"), "{}", left.stderr);
        assert_eq!(snapshot(&sandbox), before);
    }
}

#[test]
fn what_somebody_else_saved_meanwhile_is_kept_and_so_is_what_was_typed() {
    let anna = Key::new();
    let old = text(&anna);
    let sandbox = create_editable_workspace(&anna, &old);
    let file = sandbox.path().join(FILE).display().to_string();
    let (sandbox, left) = edit(sandbox, &format!("sed -i 's/oyster one/pearl/' \"$1\"; echo '# theirs' >> {file}"));
    assert_eq!((left.status, left.stdout.as_str()), (3, ""));
    assert!(left.stderr.contains("changed in the meantime\nnote: your version is in `"), "{}", left.stderr);
    assert_eq!(read(&sandbox, FILE), old.clone() + "# theirs\n");
    let mine = sandbox.path().join(format!("{FILE}.suil-new"));
    assert_eq!(blank(&fs::read_to_string(&mine).expect("mine")), blank(&old));
    assert_eq!(fs::metadata(&mine).expect("mine").mode() & 0o7777, 0o600);
    fs::remove_file(&mine).expect("removed");
    let new = sandbox.path().join("data/nodes/new.yaml").display().to_string();
    let editor = editor(&sandbox, &format!("echo 'a: !SECRET \"pearl\"' > \"$1\"; echo 'role: r' > {new}"));
    let left = sandbox.set("EDITOR", &editor);
    let said = left.run(&["edit", "data/nodes/new.yaml"]);
    assert_eq!(said.status, 3, "{said:?}");
    assert_eq!(read(&left, "data/nodes/new.yaml"), "role: r\n");
    assert!(read(&left, "data/nodes/new.yaml.suil-new").starts_with("a: !ENC["));
}

#[test]
fn a_new_file_and_a_file_without_secrets_can_get_their_first_one() {
    let anna = Key::new();
    let sandbox = create_editable_workspace(&anna, "role: r\n").set("SUIL_AGE_KEY", "");
    let (sandbox, left) =
        edit(sandbox, "printf 'app:\\n  k: !SECRET |\\n    oyster\\n    pearl\\n  z: 1\\n' >> \"$1\"");
    left.is(0, &format!("1 secret added in {FILE}\n"), "");
    assert!(blank(&read(&sandbox, FILE)) == "role: r\napp:\n  k: !ENC[X]\n  z: 1\n", "{}", read(&sandbox, FILE));
    let editor = editor(&sandbox, "test ! -s \"$1\" && echo 'role: r' > \"$1\"");
    let sandbox = sandbox.set("EDITOR", &editor);
    sandbox.run(&["edit", "data/nodes/m.yaml"]).is(0, "wrote data/nodes/m.yaml, no secret changed\n", "");
    assert_eq!(read(&sandbox, "data/nodes/m.yaml"), "role: r\n");
    let said = sandbox.run(&["edit", "data/none/m.yaml"]);
    assert!(
        said.status == 1 && said.stderr.starts_with("suil: cannot find the folder of `data/none/m.yaml`"),
        "{said:?}"
    );
    let said = sandbox.run(&["edit", FILE]);
    assert!(said.stderr.contains("cannot decrypt the secret `app.k`: no key is set"), "{said:?}");
}

#[test]
fn what_cannot_be_edited_is_told_before_the_editor_opens() {
    let (anna, ben) = (Key::new(), Key::new());
    let foreign = format!("role: r\na: !ENC[{}]\n", seal("x", &[&ben]));
    for (text, want) in [
        (foreign.as_str(), "the secret `a` is encrypted for another key\n --> data/nodes/n.yaml:2:4\n"),
        ("role: [\n", "a list is not closed\n --> data/nodes/n.yaml:1:7\n"),
        ("a: 1\n---\nb: 2\n", "a second document starts here\n --> data/nodes/n.yaml:2:1\n"),
        ("a: !ENC[YWJ]\n", "the secret `a` cannot be read\n --> data/nodes/n.yaml:1:4\n"),
        ("a: \"!SECRET x\"\n", "cannot show the secrets of `data/nodes/n.yaml` in plain text"),
    ] {
        let sandbox = create_editable_workspace(&anna, text);
        let opened = sandbox.path().join("../opened");
        let (_, left) = edit(sandbox, &format!("touch {}", opened.display()));
        assert_eq!(left.status, 1, "{text}");
        assert!(left.stderr.contains(want), "{}", left.stderr);
        assert!(!opened.exists());
    }
    let sandbox = create_editable_workspace(&anna, "role: r\n");
    let said = sandbox.run(&["edit", "data"]);
    assert!(said.stderr.starts_with("suil: `data` is a folder\n"), "{said:?}");
    fs::set_permissions(sandbox.path().join(FILE), fs::Permissions::from_mode(0o444)).expect("mode");
    assert!(sandbox.run(&["edit", FILE]).stderr.starts_with("suil: `data/nodes/n.yaml` is read-only\n"));
    fs::set_permissions(sandbox.path().join(FILE), fs::Permissions::from_mode(0o644)).expect("mode");
    let sandbox = sandbox.set("EDITOR", "'open");
    assert!(sandbox.run(&["edit", FILE]).stderr.starts_with("suil: `EDITOR` is not a valid command"));
    let sandbox = sandbox.set("EDITOR", "/nonexistent/editor --wait");
    let said = sandbox.run(&["edit", FILE]);
    assert!(said.stderr.starts_with("suil: cannot start the editor `/nonexistent/editor`: no such file"), "{said:?}");
}

#[test]
fn new_secrets_without_recipients_are_refused_and_other_changes_are_not() {
    let anna = Key::new();
    let sandbox = create_editable_workspace(&anna, &text(&anna));
    sandbox.write("data/common.yaml", COMMON);
    let before = snapshot(&sandbox);
    let (sandbox, left) = edit(sandbox, "sed -i 's/oyster one/pearl/' \"$1\"");
    assert!(left.status == 1 && left.stderr.contains("no recipient is set to encrypt for"), "{left:?}");
    assert_eq!(snapshot(&sandbox), before);
    let (_, left) = edit(sandbox, "sed -i 's/# first/# 1st/' \"$1\"");
    left.is(0, &format!("wrote {FILE}, no secret changed\n"), "");
}

#[test]
fn a_former_secret_is_not_saved_as_plain_text_unasked() {
    let anna = Key::new();
    for plain in ["\"oyster one\"", "1234", "[oyster one]"] {
        let sandbox = create_editable_workspace(&anna, &text(&anna));
        let before = snapshot(&sandbox);

        let (sandbox, left) = edit(sandbox, &format!("sed -i 's/!SECRET \"oyster one\"/{plain}/' \"$1\""));
        assert_eq!((left.status, left.stdout.as_str()), (3, ""), "{left:?}");
        assert!(left.stderr.starts_with("suil: the former secret `app.one` would be in plain text"), "{left:?}");
        assert_eq!(snapshot(&sandbox), before);
    }
}

fn start(sandbox: &Sandbox, script: &str, anna: &Key) -> Child {
    let editor = editor(sandbox, script);
    Command::new(env!("CARGO_BIN_EXE_suil"))
        .args(["edit", FILE])
        .current_dir(sandbox.path())
        .env_clear()
        .env("PATH", "/usr/bin:/bin")
        .env("SUIL_AGE_KEY", &anna.identity)
        .env("XDG_RUNTIME_DIR", sandbox.path().join("../run"))
        .env("EDITOR", editor)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("suil starts")
}

#[test]
fn a_signal_ends_the_edit_and_the_view_is_gone() {
    let anna = Key::new();
    for signal in [Signal::TERM, Signal::HUP, Signal::QUIT] {
        let sandbox = create_editable_workspace(&anna, &text(&anna));
        let before = snapshot(&sandbox);
        let began = sandbox.path().join("../began");
        let child = start(&sandbox, &format!("touch {}; exec sleep 60", began.display()), &anna);
        wait_until("the editor begins", || began.exists());
        send_signal(&child, signal);
        let output = child.wait_with_output().expect("an end");
        let said = String::from_utf8_lossy(&output.stderr);
        assert_eq!((output.status.code(), said.as_ref()), (Some(130), "suil: interrupted, nothing was written\n"));
        nothing_left(&sandbox);
        assert_eq!(snapshot(&sandbox), before);
    }
}

#[test]
fn ctrl_c_is_for_the_editor() {
    let anna = Key::new();
    let sandbox = create_editable_workspace(&anna, &text(&anna));
    let began = sandbox.path().join("../began");
    let go = sandbox.path().join("../go");
    let script = format!(
        "touch {}; while [ ! -e {} ]; do sleep 0.05; done; sed -i 's/oyster one/pearl/' \"$1\"",
        began.display(),
        go.display()
    );
    let child = start(&sandbox, &script, &anna);
    wait_until("the editor begins", || began.exists());
    deliver_signal(&child, Signal::INT);
    fs::write(&go, "").expect("a file");
    let output = child.wait_with_output().expect("an end");
    assert_eq!(String::from_utf8_lossy(&output.stdout), format!("1 secret changed in {FILE}\n"));
    nothing_left(&sandbox);
}

#[test]
fn the_view_of_a_killed_edit_is_removed_by_the_next_one() {
    let anna = Key::new();
    let sandbox = create_editable_workspace(&anna, &text(&anna));
    let began = sandbox.path().join("../began");
    let mut child =
        start(&sandbox, &format!("touch {0}; while [ -e {0} ]; do sleep 0.05; done", began.display()), &anna);
    wait_until("the editor begins", || began.exists());
    child.kill().expect("killed");
    child.wait().expect("an end");
    assert_eq!(fs::read_dir(sandbox.path().join("../run")).expect("a folder").count(), 1);
    let (_, left) = edit(sandbox, "true");
    assert_eq!(left.status, 0, "{left:?}");
}
