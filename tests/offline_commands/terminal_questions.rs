//! The role picker, and the question before an apply.

use crate::common::{sandbox::Sandbox, terminal::TerminalSession};
use std::process::Command;

#[test]
#[ignore = "needs script of util-linux"]
fn enter_takes_the_role_under_the_cursor_and_only_yes_applies_it() {
    let sandbox = Sandbox::with(&[("data/roles/a.yaml", "modules: []\n")]);
    sandbox.run(&["init", "."]).expect(0);
    let made = sandbox.path().join("made");
    sandbox.write("data/roles/example.yaml", &format!("modules: [greeting]\ngreeting: {{folder: {made:?}}}\n"));
    let mut suil = Command::new(env!("CARGO_BIN_EXE_suil"));
    suil.current_dir(sandbox.path()).env("HOME", sandbox.path()).env("XDG_STATE_HOME", sandbox.path());
    for (keys, status) in [("\n", 0), ("no way\n", 0), ("y\x03", 130), ("Yes\n", 0)] {
        let mut terminal = TerminalSession::start(&suil);
        terminal.answer("type to filter", "\x1b[B");
        terminal.wait_for("[y/N]");
        terminal.type_keys(keys);
        terminal.finish(status);
        assert_eq!(made.exists(), keys == "Yes\n", "{keys:?}");
    }
}
