//! N05, N06: sudo passwords, requiretty and narrow rules.

use crate::common::{
    clock::let_time_pass,
    fleet::{ENDLESS_LOGIN, FleetWorkspace, SUDO_WITHOUT_PASSWORD, add_account, node_address, run_on_node},
    processes::CommandOutput,
    terminal::TerminalSession,
};
use std::fs;
use std::process::Stdio;
use std::time::Duration;

const PASSWORD: &str = r#"a'b"c$d;e f\\g%h"#;
const ASKS: &str = "ALL=(ALL:ALL) ALL";

fn workspace(users: &[&str]) -> FleetWorkspace {
    let workspace = FleetWorkspace::new(&[]);
    workspace.role("modules: [who]\n");
    workspace.module(
        "who",
        "Config = schema()\n",
        "def resources(config):\n    return [file(\"/etc/who-\" + config.suil.ssh_user, content = \"root\\n\")]\n",
    );
    for user in users {
        let settings = format!("  ssh_user: {user}\n  shares_machine: yes\n");
        workspace.node(&format!("n-{user}"), &node_address("debian1"), &settings);
    }
    workspace
}

/// Adds four users whom sudo asks for a password, and one whom it does not ask. The second user gets the lecture, the
/// third a slow sudo, and the fourth has another password.
fn add_five_users() {
    for (user, password, rule) in [
        ("one", PASSWORD, ASKS),
        ("lectured", PASSWORD, ASKS),
        ("slow", PASSWORD, ASKS),
        ("other", "other", ASKS),
        ("free", "x", SUDO_WITHOUT_PASSWORD),
    ] {
        add_account("debian1", user, "/bin/bash", rule);
        // As octal escapes, because another test searches the arguments of all processes for the password.
        let escaped: String = password.bytes().map(|byte| format!("\\{byte:03o}")).collect();
        run_on_node("debian1", &format!("printf '{user}:{escaped}\\n' | chpasswd"));
    }
    run_on_node("debian1", "printf 'Defaults:lectured lecture=always\\n' >>/etc/sudoers.d/lectured");
    run_on_node(
        "debian1",
        // On purpose: the prompt of this sudo comes late, as with a slow directory server.
        "printf '#!/bin/sh\\n[ \"$PAM_USER\" != slow ] || sleep 6\\n' >/root/slow; chmod 755 /root/slow; \
         sed -i '2i auth optional pam_exec.so quiet /root/slow' /etc/pam.d/sudo",
    );
}

const FIVE: [&str; 5] = ["one", "lectured", "slow", "other", "free"];

/// N05
#[test]
#[ignore = "needs the fleet"]
fn the_sudo_password_of_the_environment_is_used_once_a_node_and_seen_nowhere() {
    add_five_users();
    let workspace = workspace(&FIVE);
    let before = refusals();
    let mut command = workspace.command(&["apply", "--role", "web", "--confirm", "-vv"]);
    let child = command.env("SUIL_SUDO_PASSWORD", PASSWORD).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
    let mut child = child.expect("suil starts");
    while child.try_wait().expect("a child").is_none() {
        expect_unseen();
        let_time_pass(Duration::from_millis(20));
    }
    let ran = CommandOutput::from(child.wait_with_output().expect("an end")).expect(1);
    for user in ["one", "lectured", "slow", "free"] {
        assert_eq!(workspace.outcome(&format!("n-{user}")), "done", "{}", ran.stderr);
        assert_eq!(run_on_node("debian1", &format!("cat /etc/who-{user}")), "root\n");
    }
    assert_eq!(workspace.outcome("n-other"), "not reached");
    assert!(ran.stderr.contains("sudo refused the password"), "{}", ran.stderr);
    let tries = refusals() - before;
    assert!(tries <= 1, "one try at most: {tries}");
    for text in [
        &ran.stdout,
        &ran.stderr,
        &workspace.read(".runs/latest/events.jsonl"),
        &workspace.read(".runs/latest/summary.yaml"),
    ] {
        assert!(!text.contains("c$d;e"), "{text}");
    }
}

/// Returns how often sudo refused the user with another password since the node booted.
fn refusals() -> u32 {
    let count =
        "journalctl -q -b --no-pager | grep -c 'pam_unix(sudo:auth): authentication failure.*user=other' || true";
    run_on_node("debian1", count).trim().parse().expect("a count")
}

/// Returns how often sudo refused the user `one` because it got no password.
fn missing_passwords() -> u32 {
    let count = "journalctl -q -b --no-pager | grep -c 'one : a password is required' || true";
    run_on_node("debian1", count).trim().parse().expect("a count")
}

/// Checks that the password is in no argument, and in no environment except suil's own.
fn expect_unseen() {
    let program = fs::canonicalize(env!("CARGO_BIN_EXE_suil")).expect("suil");
    for entry in fs::read_dir("/proc").expect("/proc").flatten() {
        let shows = |file: &str| {
            let text = fs::read(entry.path().join(file)).unwrap_or_default();
            String::from_utf8_lossy(&text).contains("c$d;e")
        };
        let pid = entry.file_name().to_string_lossy().into_owned();
        assert!(!shows("cmdline"), "process {pid} shows the password in its arguments");
        // Until it executes another program, a child process still has suil's environment.
        let is_other = fs::read_link(entry.path().join("exe")).is_ok_and(|found| found != program);
        assert!(!(is_other && shows("environ")), "process {pid} shows the password in its environment");
    }
}

/// N05: without a terminal and without a password suil asks nothing, and names the nodes that need one.
#[test]
#[ignore = "needs the fleet"]
fn without_a_password_and_a_terminal_the_nodes_that_need_one_are_named_at_once() {
    add_five_users();
    let workspace = workspace(&["one", "free"]);
    let settings = format!("  ssh_user: one\n  shares_machine: yes\n  ssh_persist: 60s\n{ENDLESS_LOGIN}");
    workspace.node("n-one", &node_address("debian1"), &settings);
    // The second run uses the connection that the first one keeps.
    for free in ["done", "nothing to do"] {
        let before = missing_passwords();
        let ran = workspace.suil(&["apply", "--role", "web", "--confirm"]).expect(1);
        assert_eq!(missing_passwords() - before, 1, "a run tries sudo once without a password");
        assert_eq!((workspace.outcome("n-one"), workspace.outcome("n-free")), ("not reached".into(), free.into()));
        assert!(ran.stderr.contains("n-one") && ran.stderr.contains("SUIL_SUDO_PASSWORD"), "{}", ran.stderr);
    }
}

/// N05: on a terminal suil asks for the password once, and does not show it.
#[test]
#[ignore = "needs the fleet"]
fn a_terminal_is_asked_once_for_all_nodes() {
    add_five_users();
    let workspace = workspace(&["one", "lectured", "free"]);
    let mut terminal = TerminalSession::start(&workspace.command(&["plan", "--node", "n-one", "-v"]));
    terminal.answer_secret("sudo password", "");
    let shown = terminal.finish(1);
    assert!(shown.contains("sudo needs a password") && !shown.contains("sending the password"), "{shown}");
    let mut terminal = TerminalSession::start(&workspace.command(&["apply", "--role", "web", "--confirm"]));
    terminal.answer_secret("sudo password", PASSWORD);
    let shown = terminal.finish(0);
    assert_eq!(shown.matches("sudo password").count(), 1, "{shown}");
    assert!(!shown.contains("c$d;e"), "{shown}");
    for user in ["one", "lectured", "free"] {
        assert_eq!(workspace.outcome(&format!("n-{user}")), "done", "{shown}");
    }
}

/// N06
#[test]
#[ignore = "needs the fleet"]
fn requiretty_and_narrow_rules_work_or_are_named() {
    let rules = [
        ("noterm", SUDO_WITHOUT_PASSWORD, "Defaults:noterm requiretty"),
        ("pty", SUDO_WITHOUT_PASSWORD, "Defaults:pty use_pty"),
        ("shonly", "ALL=(root) NOPASSWD: /bin/sh", ""),
        ("named", "ALL=(root) /usr/bin/id, /usr/bin/ls", ""),
    ];
    for (user, rule, more) in rules {
        add_account("debian1", user, "/bin/bash", rule);
        run_on_node("debian1", &format!("printf '%s\\n' '{more}' >>/etc/sudoers.d/{user}"));
    }
    let workspace = workspace(&["noterm", "pty", "shonly", "named"]);
    run_on_node("debian1", "echo named:Xy7-Xy7 | chpasswd");
    let mut command = workspace.command(&["apply", "--role", "web", "--confirm"]);
    let ran = CommandOutput::from(command.env("SUIL_SUDO_PASSWORD", "Xy7-Xy7").output().expect("suil runs")).expect(1);
    assert_eq!(workspace.outcome("n-pty"), "done", "{}", ran.stderr);
    assert_eq!(workspace.outcome("n-shonly"), "done", "{}", ran.stderr);
    assert!(workspace.outcome("n-noterm") == "done" || ran.stderr.contains("(`requiretty`)"), "{}", ran.stderr);
    assert_eq!(workspace.outcome("n-named"), "not reached");
    assert!(ran.stderr.contains("/bin/sh"), "the command that sudo refused: {}", ran.stderr);
}
