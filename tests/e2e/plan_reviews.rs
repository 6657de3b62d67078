//! The answer to a plan for each rule and flag of consent, on a real node.

use super::takeovers::{NODE, manage_web, start_web_service, write_module};
use crate::common::fleet::{FleetWorkspace, node_address, run_on_node};
use crate::common::git::git;
use crate::common::processes::CommandOutput;

const KEY: &str = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl leaver";

fn run_apply(workspace: &FleetWorkspace, flags: &str) -> CommandOutput {
    workspace.suil(&Vec::from_iter(["apply"].into_iter().chain(flags.split_whitespace())))
}

fn apply_all(workspace: &FleetWorkspace) {
    run_apply(workspace, "--node * --confirm").expect(0);
}

/// Returns `go`, `warn`, `ask`, or `refuse` with the exit code. Every answer but `go` must come with `message`.
fn find_answer(workspace: &FleetWorkspace, flags: &str, message: &str) -> String {
    let plan = run_apply(workspace, &format!("{flags} --dry-run"));

    let (answer, messages) = if plan.status != 0 {
        (format!("refuse-{}", plan.status), plan.stderr)
    } else if plan.stdout.contains("needs your consent") {
        ("ask".to_owned(), run_apply(workspace, &format!("{flags} --confirm")).expect(3).stderr)
    } else if !plan.stderr.is_empty() {
        ("warn".to_owned(), plan.stderr)
    } else {
        return "go".to_owned();
    };

    assert!(messages.contains(message), "{answer} with `{flags}`: no {message:?} in\n{messages}");
    answer
}

/// Each row has flags, and the answer to them. Without `--node`, all nodes are selected.
#[track_caller]
fn assert_answers(workspace: &FleetWorkspace, message: &str, rows: &[(&str, &str)]) {
    for (flags, wanted) in rows {
        let flags = if flags.contains("--node") { (*flags).to_owned() } else { format!("--node * {flags}") };
        assert_eq!(find_answer(workspace, &flags, message), *wanted, "{message}: {flags}");
    }
}

fn create_workspace(resources: &str) -> FleetWorkspace {
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.role("modules: [web]\n");
    write_module(&workspace, resources);
    workspace
}

#[test]
#[ignore = "needs the fleet"]
fn takeovers() {
    let workspace = start_web_service();
    let with_consent = |answer| [("", answer), ("--take-over other --take-back", answer), ("--take-over web", "go")];

    manage_web(&workspace, "port=8098", "");
    assert_answers(&workspace, "replace files that were made by hand", &with_consent("ask"));

    manage_web(&workspace, "port=8099\\nworkers=2", "settings = 'tr = \" \" </etc/web/web.conf'");
    assert_answers(&workspace, "workers: 8 → 2", &with_consent("ask"));

    let service = "service('web', restart_on = ['file /etc/web/new'], settings = '! test -e /etc/web/new')";
    write_module(&workspace, &format!("file('/etc/web/new', content = 'new'), {service}"));
    assert_answers(&workspace, "fails with the new files", &with_consent("ask"));

    run_on_node(NODE, "ln -s /bin/false /usr/local/sbin/unshare");
    assert_answers(&workspace, "a preview needs root", &with_consent("warn"));

    manage_web(&workspace, "port=8099\\nworkers=2", "settings = 'tr = \" \" </etc/web/web.conf'");
    assert_answers(&workspace, "replace files that were made by hand", &with_consent("ask"));
}

#[test]
#[ignore = "needs the fleet"]
fn newer_work_and_second_names() {
    let workspace = create_workspace("file('/etc/shop', content = 'old')");
    workspace.write(".gitignore", ".runs/\nfacts/\n");
    for command in [&["init"][..], &["add", "."], &["commit", "-m", "Old"]] {
        git(workspace.path(), command);
    }
    write_module(&workspace, "file('/etc/shop', content = 'new')");
    git(workspace.path(), &["commit", "-am", "New"]);
    apply_all(&workspace);

    git(workspace.path(), &["checkout", "HEAD~"]);
    let rows = [("", "ask"), ("--take-over web", "ask"), ("--take-back", "go")];
    assert_answers(&workspace, "back newer work", &rows);

    git(workspace.path(), &["checkout", "main"]);
    workspace.write("data/roles/idle.yaml", "modules: []\n");
    let second_name = format!("role: idle\ndeployment:\n  ssh_host: {}\n", node_address(NODE));
    workspace.write("data/nodes/second.yaml", &second_name);
    let rows = [("", "refuse-3"), ("--node second", "refuse-3"), ("--take-over web --take-back", "refuse-3")];
    assert_answers(&workspace, "are the same machine", &rows);

    workspace.write("data/nodes/second.yaml", &format!("{second_name}  shares_machine: yes\n"));
    assert_answers(&workspace, "", &[("", "go")]);
}

#[test]
#[ignore = "needs the fleet"]
fn rules_without_consent() {
    let in_any_case = |answer| [("", answer), ("--take-over web --take-back", answer)];

    run_on_node(NODE, "install -m 600 /dev/null /etc/closed");
    let workspace = create_workspace("file('/etc/closed', content = 'new')");
    assert_answers(&workspace, "", &in_any_case("go"));

    let guard = "in_force('logins', read = 'echo locked out', blocks = ['file /etc/a'])";
    write_module(&workspace, &format!("file('/etc/a'), {guard}"));
    assert_answers(&workspace, "suil does not change `file /etc/a`", &in_any_case("refuse-1"));

    write_module(&workspace, "file('/etc/a'), in_force('logins', read = 'echo locked out')");
    assert_answers(&workspace, "apply its changes and then fail", &in_any_case("warn"));

    write_module(&workspace, "in_force('logins', read = 'echo locked out')");
    assert_answers(&workspace, "locked out", &in_any_case("refuse-1"));

    write_module(&workspace, "file('/etc/a', needs = ['file /etc/b'])");
    let other = "def resources(config):\n    return [file('/etc/b', needs = ['file /etc/a'])]\n";
    workspace.module("other", "Config = schema()\n", other);
    workspace.role("modules: [web, other]\n");
    assert_answers(&workspace, "resources need each other", &in_any_case("refuse-1"));
}

#[test]
#[ignore = "needs the fleet"]
fn things_that_have_left_the_data() {
    let workspace = start_web_service();
    run_on_node(
        NODE,
        &format!("useradd -m kim; mkdir ~kim/.ssh; echo {KEY} >~kim/.ssh/authorized_keys; chown -R kim ~kim"),
    );

    workspace.role(&format!("modules: [accounts]\naccounts: {{users: [{{name: kim, ssh_keys: [{KEY}]}}]}}\n"));
    apply_all(&workspace);
    workspace.role("modules: [accounts]\naccounts: {users: [{name: kim}]}\n");
    assert_answers(&workspace, "", &[("", "go"), ("--take-back", "go")]);
    apply_all(&workspace);

    workspace.role("modules: [web]\n");
    let service = "service('web', running = True, restart_on = ['file /etc/web/more'])";
    write_module(&workspace, &format!("file('/etc/web/more', content = ''), {service}"));
    apply_all(&workspace);
    workspace.role("modules: []\n");
    assert_answers(&workspace, "", &[("", "go"), ("--prune", "go")]);
}
