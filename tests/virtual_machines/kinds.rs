//! The contract of the kinds that need a kernel of their own, and a power cut after a run.

use super::Machine;
use crate::common::fleet::FleetWorkspace;
use crate::common::processes::CommandOutput;
use crate::resources::kind_contract::{ROWS, Row, TrialNode, find_faults, list_examples};

impl TrialNode for Machine {
    fn workspace(&self) -> &FleetWorkspace {
        &self.workspace
    }

    fn run(&self, script: &str) -> String {
        Machine::run(self, script)
    }

    fn run_suil(&self, args: &[&str]) -> CommandOutput {
        self.control("net", &[&[env!("CARGO_BIN_EXE_suil")], args].concat())
    }
}

/// Each of these takes so long on an emulated processor that it has tests of its own.
const SLOW_KINDS: [&str; 3] = ["reboot", "container", "volume"];

fn check_kinds(is_included: fn(&str) -> bool, rows: &[(&str, Row)]) {
    let mut examples = list_examples("machine");
    examples.retain(|example| is_included(example.kind.name));
    assert!(!examples.is_empty());
    let faults = find_faults(&Machine::fresh(), &examples, rows);
    assert!(faults.is_empty(), "{} faults:\n\n{}", faults.len(), faults.join("\n\n"));
}

#[test]
#[ignore = "needs a virtual machine"]
fn reboot_keeps_the_contract() {
    check_kinds(|kind| kind == "reboot", &ROWS);
}

#[test]
#[ignore = "needs a virtual machine"]
fn container_keeps_the_first_rows_of_the_contract() {
    check_kinds(|kind| kind == "container", &ROWS[..2]);
}

#[test]
#[ignore = "needs a virtual machine"]
fn container_keeps_the_other_rows_of_the_contract() {
    check_kinds(|kind| kind == "container", &ROWS[2..6]);
}

#[test]
#[ignore = "needs a virtual machine"]
fn container_keeps_the_undo_row_of_the_contract() {
    check_kinds(|kind| kind == "container", &ROWS[6..]);
}

#[test]
#[ignore = "needs a virtual machine"]
fn volume_keeps_the_contract() {
    check_kinds(|kind| kind == "volume", &ROWS);
}

#[test]
#[ignore = "needs a virtual machine"]
fn all_other_kinds_keep_the_contract() {
    check_kinds(|kind| !SLOW_KINDS.contains(&kind), &ROWS);
}

#[test]
#[ignore = "needs a virtual machine"]
fn a_power_cut_right_after_a_run_loses_nothing() {
    let machine = Machine::fresh();
    // Without a sync, the journal is written only after ten minutes.
    machine.run("echo one >/etc/old.conf && sync && mount -o remount,commit=600 /");
    let code = "def resources(config):\n    return [line('/etc/old.conf', line = 'two'), link('/etc/new', target = 'old.conf')]\n";
    machine.workspace.module("app", "Config = schema()\n", code);
    machine.apply("modules: [app]\n", 0);
    machine.control("kill", &[]).expect(0);
    machine.control("up", &[]).expect(0);
    assert_eq!(machine.run("cat /etc/new /var/lib/suil/originals/etc/old.conf"), "one\ntwo\none\n");
}
