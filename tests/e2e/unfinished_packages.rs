//! Tests that suil never kills a package tool: not after a closed terminal, a second Ctrl-C or the end of suil itself.
//! The next run waits for the tool.

use crate::common::{
    fleet::{FleetWorkspace, file_exists, run_on_node},
    processes::{CommandOutput, wait_until},
    signals::deliver_signal,
};
use rustix::process::Signal;
use std::fs;
use std::process::{Child, Stdio};

const NODE: &str = "debian1";

/// Offers a package whose own script waits until `/run/slow-go` exists, and fails if the file says so.
fn serve_slow_package() {
    let build = "set -e; rm -rf /tmp/slow /srv/slow /run/slow-*; mkdir -p /tmp/slow/DEBIAN /srv/slow; cd /tmp/slow; \
        printf 'Package: slow\\nVersion: 1\\nArchitecture: all\\nMaintainer: e2e <e2e@example.com>\\nDescription: slow\\n' >DEBIAN/control; \
        printf '#!/bin/sh\\ntouch /run/slow-begun\\nwhile [ ! -e /run/slow-go ]; do sleep 0.1; done\\n! grep -q fail /run/slow-go || { echo no luck >&2; exit 1; }\\n' >DEBIAN/postinst; \
        chmod 755 DEBIAN/postinst; dpkg-deb --root-owner-group -b /tmp/slow /srv/slow/slow.deb >/dev/null; cd /srv/slow; \
        { dpkg-deb -f slow.deb; echo \"Filename: ./slow.deb\"; echo \"Size: $(stat -c %s slow.deb)\"; echo \"SHA256: $(sha256sum <slow.deb | cut -d' ' -f1)\"; } >Packages; \
        echo 'deb [trusted=yes] file:/srv/slow ./' >/etc/apt/sources.list.d/slow.list; rm -rf /tmp/slow; \
        apt-get -qq update -o Dir::Etc::sourcelist=sources.list.d/slow.list -o Dir::Etc::sourceparts=- -o APT::Get::List-Cleanup=0";
    run_on_node(NODE, build);
}

/// Starts an apply, and returns in the middle of the package's installation.
fn begin_apply() -> (FleetWorkspace, Child) {
    run_on_node(NODE, "dpkg --purge slow >/dev/null 2>&1; rm -f /run/slow-* /etc/after-slow; true");
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.role("modules: [slow]\n");
    let main = "def resources(config):\n    return [package(\"slow\"), file(\"/etc/after-slow\", content = \"x\")]\n";
    workspace.module("slow", "Config = schema()\n", main);
    let mut command = workspace.command(&["apply", "--node", NODE, "--confirm"]);
    let child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("suil starts");
    wait_until("the package's script runs", || file_exists(NODE, "/run/slow-begun"));
    (workspace, child)
}

fn package_status() -> String {
    run_on_node(NODE, "dpkg-query -W -f '${db:Status-Status}' slow 2>/dev/null; dpkg --audit; true")
}

/// Checks that the next run waits, reports how the installation ended, and does the rest.
fn next_run_waits(workspace: &FleetWorkspace) -> CommandOutput {
    let log = workspace.path().join("next.log");
    let mut command = workspace.command(&["apply", "--node", NODE, "--confirm", "-vv"]);
    let next =
        command.stdout(Stdio::piped()).stderr(fs::File::create(&log).expect("a log")).spawn().expect("suil starts");
    let read_log = || fs::read_to_string(&log).expect("the log");
    // The next run must not plan while dpkg changes the node.
    wait_until("the next run waits", || read_log().contains("| suil_await_work"));
    assert!(!file_exists(NODE, "/etc/after-slow"));
    run_on_node(NODE, "echo >/run/slow-go");
    let output = CommandOutput::from(next.wait_with_output().expect("an end"));
    let output = CommandOutput { stderr: read_log(), ..output }.expect(0);
    assert_eq!(package_status(), "installed");
    assert!(file_exists(NODE, "/etc/after-slow"));
    output
}

#[test]
#[ignore = "needs the fleet"]
fn a_killed_suil_leaves_the_package_tool_at_work_and_the_next_run_waits_for_it() {
    serve_slow_package();
    let (workspace, mut child) = begin_apply();
    child.kill().expect("a kill");
    child.wait().expect("an end");
    let next = next_run_waits(&workspace);
    let told = "`install slow` of an earlier run continued after that run, and has finished";
    assert!(next.stderr.contains(told) || next.stdout.contains(told), "{next:?}");
}

#[test]
#[ignore = "needs the fleet"]
fn a_second_ctrl_c_ends_suil_at_once_and_not_the_package_tool() {
    serve_slow_package();
    let (workspace, child) = begin_apply();
    deliver_signal(&child, Signal::INT);
    deliver_signal(&child, Signal::INT);
    let output = CommandOutput::from(child.wait_with_output().expect("an end")).expect(130);
    assert!(output.stderr.contains("Stopping when the current step is done"), "{output:?}");
    assert!(output.stderr.contains("the node finishes it; the next run waits for it"), "{output:?}");
    next_run_waits(&workspace);
}

#[test]
#[ignore = "needs the fleet"]
fn a_closed_terminal_is_one_ctrl_c_however_often_it_says_so() {
    serve_slow_package();
    let (workspace, child) = begin_apply();
    deliver_signal(&child, Signal::HUP);
    deliver_signal(&child, Signal::HUP);
    run_on_node(NODE, "echo >/run/slow-go");
    CommandOutput::from(child.wait_with_output().expect("an end")).expect(130);
    assert_eq!(package_status(), "installed", "the step in flight is finished");
    assert!(!file_exists(NODE, "/etc/after-slow"), "and no other begins");
    workspace.suil(&["apply", "--node", NODE, "--confirm"]).expect(0);
}

#[test]
#[ignore = "needs the fleet"]
fn the_next_run_says_that_the_package_failed_meanwhile() {
    serve_slow_package();
    let (workspace, mut child) = begin_apply();
    child.kill().expect("a kill");
    child.wait().expect("an end");
    run_on_node(NODE, "echo fail >/run/slow-go");
    wait_until("the session has ended", || run_on_node(NODE, "ls /run/suil.lock 2>/dev/null; true").is_empty());
    let next = workspace.suil(&["apply", "--node", NODE, "--dry-run"]);
    let told = next.stdout + &next.stderr;
    assert!(told.contains("`install slow` of an earlier run failed after that run had ended"), "{told}");
    assert!(told.contains("no luck"), "{told}");
}
