//! Logins with a password, at a terminal.

use crate::common::fleet::{
    FleetWorkspace, SUDO_WITHOUT_PASSWORD, add_account, fleet_dir, node_address, run_on_node, wait_for_sshd,
};
use crate::common::{processes::CommandOutput, terminal::TerminalSession};

const NODES: [&str; 3] = ["debian4", "debian5", "debian6"];
const KEYS: &str = "/home/typist/.ssh/authorized_keys";

/// Adds the user `typist`, whom sshd asks for a password by `method`.
fn add_typist(node: &str, password: &str, method: &str) {
    add_account(node, "typist", "/bin/sh", SUDO_WITHOUT_PASSWORD);
    let (file, reload) = ("/etc/ssh/sshd_config.d/00-a-typist.conf", "systemctl restart ssh");
    let allow = format!("echo typist:{password} | chpasswd; echo '{method}Authentication yes' >{file}; {reload}");
    run_on_node(node, &allow);
    wait_for_sshd(node);
}

/// A workspace whose only operation is followed by a login of the access guard.
fn create_workspace(nodes: &[&str], command: &str) -> FleetWorkspace {
    let workspace = FleetWorkspace::new(nodes);
    workspace.role("modules: [door]\ndeployment: {ssh_user: typist}\n");
    let run = format!("run = '{command}; touch ~typist/done', creates = '/home/typist/done'");
    let undo = format!("undo = 'mv {KEYS}.old {KEYS}'");
    workspace.module(
        "door",
        "Config = schema()\n",
        &format!("def resources(config):\n    return [command('door', {run}, {undo}, guards_access = True)]\n"),
    );
    workspace
}

fn apply_at_terminal(workspace: &FleetWorkspace) -> TerminalSession {
    TerminalSession::start(&workspace.command(&["apply", "--role", "web", "--confirm"]))
}

#[test]
#[ignore = "needs the fleet"]
fn one_password_serves_all_new_servers_and_a_mistyped_one_reaches_only_one() {
    let methods = ["Password", "KbdInteractive", "Password"];
    for (node, method) in NODES.iter().zip(methods) {
        add_typist(node, "first-word", method);
    }
    let count_failures = || {
        let count =
            |node| run_on_node(node, "journalctl -u ssh | grep -c 'authentication failure.*user=typist' || true");
        NODES.map(|node| count(node).trim().parse::<u32>().expect("a number")).iter().sum::<u32>()
    };
    for node in NODES {
        run_on_node(node, &format!("rm {KEYS}"));
    }
    let before = count_failures();
    let workspace = create_workspace(&NODES, "true");
    let mut terminal = apply_at_terminal(&workspace);
    terminal.answer_secret("assword: ", "mistyped");
    terminal.answer_secret("assword: ", "first-word");
    let screen = terminal.finish(0);
    assert!(screen.matches("assword: ").count() == 2 && !screen.contains("first-word"), "{screen}");
    assert_eq!(count_failures(), before + 1);
    let found = std::process::Command::new("grep").args(["-rq", "first-word"]).arg(workspace.path()).status();
    assert_eq!(found.expect("grep").code(), Some(1), "the password is in no record");
}

#[test]
#[ignore = "needs the fleet"]
fn a_node_does_not_get_the_password_of_its_jump_host() {
    let [gate, node, _] = NODES;
    add_typist(gate, "gate-word", "Password");
    add_typist(node, "node-word", "Password");
    run_on_node(node, &format!("rm {KEYS}"));
    let workspace = create_workspace(&[], "true");
    let known = fleet_dir().join("known_hosts");
    let proxy = format!("ssh -o UserKnownHostsFile={} -W %h:%p typist@{}", known.display(), node_address(gate));
    workspace.node(node, &node_address(node), &format!("  ssh_options: ['ProxyCommand={proxy}']\n"));
    let mut terminal = apply_at_terminal(&workspace);
    terminal.answer_secret(&format!("{}'s password: ", node_address(gate)), "gate-word");
    terminal.answer_secret(&format!("{}'s password: ", node_address(node)), "node-word");
    assert!(!terminal.finish(0).contains("not accepted"));
}

#[test]
#[ignore = "needs the fleet"]
fn neither_a_password_nor_the_users_master_connection_hides_a_lost_key() {
    let node = NODES[0];
    add_typist(node, "first-word", "Password");
    let workspace = create_workspace(&[node], &format!("mv {KEYS} {KEYS}.old"));
    // The second run finds the connection of the first one.
    workspace.node(node, &node_address(node), "  ssh_persist: 5s\n");
    for _ in 0..2 {
        assert!(!apply_at_terminal(&workspace).finish(1).contains("'s password: "));
        run_on_node(node, &format!("test -s {KEYS} && rm ~typist/done"));
    }
    workspace.node(node, &node_address(node), "");

    let (config, ssh) = (workspace.path().join("config"), workspace.path().join("bin/ssh"));
    let (own, fleet) = (workspace.path().display(), fleet_dir());
    workspace.write("config", &format!("ControlPath {own}/master\nInclude {}/ssh_config\n", fleet.display()));
    crate::common::files::write_program(
        &ssh,
        &format!("#!/bin/sh\nexec /usr/bin/ssh -F {} \"$@\"\n", config.display()),
    );
    let call = |args: &[&str]| assert!(std::process::Command::new(&ssh).args(args).status().expect("ssh").success());
    call(&["-M", "-o", "ControlPersist=60", "-l", "typist", node, "true"]);
    let mut apply = workspace.command(&["apply", "--role", "web", "--confirm"]);
    apply.env("PATH", format!("{own}/bin:/usr/bin:/bin"));
    CommandOutput::from(apply.output().expect("suil")).expect(1);
    run_on_node(node, &format!("test -s {KEYS} && rm ~typist/done {KEYS}"));
    // Now only the master connection works.
    let message = CommandOutput::from(apply.output().expect("suil")).expect(1).stderr;
    call(&["-q", "-O", "exit", node]);
    assert!(message.contains("was not started") && message.contains("needs a terminal"), "{message}");
    assert_eq!(workspace.outcome(node), "failed");
    run_on_node(node, "test ! -e ~typist/done");
}

#[test]
#[ignore = "needs the fleet"]
fn the_guard_asks_again_if_the_password_of_the_run_no_longer_holds() {
    add_typist(NODES[1], "first-word", "Password");
    run_on_node(NODES[1], &format!("rm {KEYS}"));
    let workspace = create_workspace(&[NODES[1]], "echo typist:second-word | chpasswd");
    let mut terminal = apply_at_terminal(&workspace);
    terminal.answer_secret("assword: ", "first-word");
    terminal.answer_secret("assword: ", "second-word");
    terminal.finish(0);
}
