//! Logins that need a person. Passwords need accounts, so `e2e/password_logins.rs` tests them.

use super::ssh_sandbox::{SshSandbox, expect_failure};
use crate::common::{processes::wait_until, terminal::TerminalSession};

fn run_at_terminal(sandbox: &SshSandbox) -> TerminalSession {
    TerminalSession::start(&sandbox.suil(&["run", "--node", "*", "--", "true"]))
}

#[test]
#[ignore = "needs ssh and sshd"]
fn a_passphrase_is_asked_once_for_all_nodes_and_again_if_it_is_wrong() {
    let sandbox = SshSandbox::new("lock_key");
    let mut terminal = run_at_terminal(&sandbox);
    terminal.answer_secret("Enter passphrase", "mistyped");
    terminal.answer_secret("Enter passphrase", "sesame");
    let screen = terminal.finish(0);
    assert!(screen.matches("Enter passphrase").count() == 2 && !screen.contains("sesame"), "{screen}");
}

#[test]
#[ignore = "needs ssh and sshd"]
fn a_jump_host_asks_once_even_if_the_answer_takes_longer_than_the_timeout() {
    let sandbox = SshSandbox::new("jump_host; lock_key; data 'connect_timeout: 5s'");
    let mut terminal = run_at_terminal(&sandbox);
    terminal.wait_for(sandbox.shell("ssh-keygen -lf host.pub | cut -d' ' -f2").trim());
    wait_until("ssh gives up", || sandbox.find_in_log("Connection closed by").len() == 3);
    terminal.answer("[y/N]", "yes");
    terminal.answer_secret("Enter passphrase", "sesame");
    let screen = terminal.finish(0);
    assert_eq!((screen.matches("[y/N]").count(), screen.matches("Enter passphrase").count()), (1, 1), "{screen}");
}

#[test]
#[ignore = "needs ssh and sshd"]
fn a_declined_jump_host_is_not_asked_about_again() {
    let sandbox = SshSandbox::new("jump_host");
    let mut terminal = run_at_terminal(&sandbox);
    terminal.answer("[y/N]", "no");
    let screen = terminal.finish(1);
    assert!(screen.contains("jump host `gate` is not known") && sandbox.find_in_log("Accepted").is_empty(), "{screen}");
}

#[test]
#[ignore = "needs ssh and sshd"]
fn ctrl_c_ends_a_question_and_restores_the_terminal() {
    let sandbox = SshSandbox::new("lock_key");
    let mut terminal = run_at_terminal(&sandbox);
    terminal.wait_for_secret("Enter passphrase");
    terminal.type_keys("\x03");
    terminal.finish(130);
}

#[test]
#[ignore = "needs ssh and sshd"]
fn a_proxy_command_that_reads_the_terminal_is_named() {
    let sandbox = SshSandbox::new("client 'ProxyCommand head -n 1 /dev/tty'");
    let screen = run_at_terminal(&sandbox).finish(1);
    assert!(screen.contains("asks at the terminal by itself"), "{screen}");
}

#[test]
#[ignore = "needs ssh and sshd"]
fn without_a_terminal_the_failure_names_the_question() {
    let password = ": >authorized; server 'PasswordAuthentication yes'";
    let jump_password = format!("{password}; jump_host; echo gate $(cat host.pub) >>known");
    for (setup, texts) in [
        ("lock_key", ["needs its passphrase, and suil has no terminal", "ssh-add"]),
        ("jump_host", ["the host key of the jump host `gate` is not known", "SHA256:"]),
        (password, ["suil needs a terminal", "ssh-copy-id node"]),
        (&jump_password, ["the jump host needs the password of", "@gate`"]),
    ] {
        let sandbox = SshSandbox::new(setup);
        expect_failure(sandbox.run("node", "true"), &texts);
        let counts = ["Connection from", "method password"].map(|text| sandbox.find_in_log(text).len());
        assert_eq!(counts, [1, 0], "{setup}");
    }
}

#[test]
#[ignore = "needs ssh and sshd"]
fn a_whole_fingerprint_is_confirmed_and_added_to_a_path_with_a_space() {
    let setup = ": >known; known_with_space; mv data/nodes/node3.yaml data/nodes/web-02.prod.fra.example.com.yaml";
    let sandbox = SshSandbox::new(setup);
    let mut terminal = run_at_terminal(&sandbox);
    terminal.answer("[y/N]", "yes");
    let screen = terminal.finish(0);
    assert_eq!(screen.matches(sandbox.shell("ssh-keygen -lf host.pub | cut -d' ' -f2").trim()).count(), 3, "{screen}");
    sandbox.shell("ssh -o BatchMode=yes node true");
}

#[test]
#[ignore = "needs sshd"]
fn the_log_has_no_passphrase_and_waits_while_a_question_is_open() {
    let sandbox = SshSandbox::new("lock_key");
    // This node logs in, and runs its command, while the others wait for the answer.
    sandbox.shell(
        "echo 'until [ -e asked ]; do sleep 0.05; done; sh; touch ended' >late
        { grep ^role: data/nodes/node3.yaml; echo 'deployment: {transport: exec, exec: [sh, late]}'; } >data/nodes/late.yaml",
    );
    let mut terminal = TerminalSession::start(&sandbox.suil(&["run", "-vv", "--node", "*", "--", "true"]));
    terminal.wait_for_secret("Enter passphrase");
    sandbox.shell("touch asked");
    wait_until("the other node has ended", || sandbox.shell("ls").contains("ended"));
    terminal.type_keys("sesame\n");
    let screen = terminal.finish(0);
    assert!(screen.contains("late: the command: status 0") && screen.contains("node: ssh -T -o "), "{screen}");
    let question = screen.lines().find(|line| line.contains("Enter passphrase")).expect("a question");
    assert!(!question.contains("Z late: ") && !screen.contains("sesame"), "{screen}");
}
