//! The life cycle of the modules that keep data on disks. The cases are the YAML files beside this one.
//!
//! A case has the keys of `tests/modules/module_life_cycle/README.md`, but names each restart itself. A step has two more keys:
//! `boot` restarts the machine first, with these spare disks; `outside` is a reader that runs in the machine's network.
//! A step without `data` only plans, and the plan must be empty unless the step has `says`.

#![allow(clippy::print_stderr, reason = "a test that fails shows its steps and their plans")]

use super::Machine;
use crate::virtual_machines::ALL_DISKS;
use suil_base::core::PlainValue;

const FUNCTIONS: &str = include_str!("../../resources/kind_contract/functions.sh");

#[test]
#[ignore = "needs a virtual machine"]
fn storage_keeps_its_data() {
    run_case("storage");
}

#[test]
#[ignore = "needs a virtual machine"]
fn containers_keep_their_data_behind_the_firewall() {
    run_case("containers");
}

#[test]
#[ignore = "needs a virtual machine"]
fn what_was_made_by_hand_stays_or_stops_the_run() {
    run_case("takeover");
}

fn run_case(name: &str) {
    let path = format!("{}/tests/virtual_machines/storage/{name}.yaml", env!("CARGO_MANIFEST_DIR"));
    let case = PlainValue::from_yaml(&std::fs::read_to_string(path).expect("a case")).expect("YAML");
    let machine = Machine::fresh();
    machine.run(&build_script(read_text(&case, "before").expect("before")));
    let mut disks = ALL_DISKS;
    for (number, step) in case.get("steps").and_then(PlainValue::as_list).expect("steps").iter().enumerate() {
        eprintln!("{name}: step {}", number + 1);
        if let Some(wanted) = read_text(step, "boot") {
            restart(&machine, wanted, wanted == disks);
            disks = wanted;
        }
        if let Some(script) = read_text(step, "run") {
            machine.run(&build_script(script));
        }
        run_suil(&machine, step);
        // The data of a missing disk cannot be read.
        let whole = read_text(&case, "whole").filter(|_| disks == ALL_DISKS);
        machine.run(&build_script(&[read_text(step, "holds").expect("holds"), whole.unwrap_or_default()].join("\n")));
        if let Some(script) = read_text(step, "outside") {
            machine.control("net", &["sh", "-c", &build_script(script)]).expect(0);
        }
    }
}

fn read_text<'a>(map: &'a PlainValue, key: &str) -> Option<&'a str> {
    map.get(key).and_then(PlainValue::as_str)
}

fn build_script(lines: &str) -> String {
    format!("{FUNCTIONS}\nset -ex\n{lines}")
}

fn restart(machine: &Machine, disks: &str, has_these_disks: bool) {
    if has_these_disks {
        machine.reboot();
    } else {
        machine.run("sync");
        machine.restart_with_disks(disks);
    }
    // It ends with 1 if a unit has failed, which the readers check.
    machine.run("systemctl is-system-running --wait || :");
    eprintln!("{}", machine.run("journalctl -q -b -p warning _PID=1"));
}

fn run_suil(machine: &Machine, step: &PlainValue) {
    let run =
        |args: &[&str]| machine.control("net", &[&[env!("CARGO_BIN_EXE_suil")], args, &["--node", "vm"]].concat());
    let (fails, says) = (step.get("fails"), step.get("says"));
    let data = read_text(step, "data");
    data.inspect(|role| machine.workspace.role(role));
    let args: &[&str] = match (data, step.get("prune")) {
        (None, _) => &["plan"],
        (_, None) => &["apply", "--confirm"],
        _ => &["apply", "--confirm", "--prune"],
    };
    let consent = read_text(step, "take_over").map_or(Vec::new(), |service| vec!["--take-over", service]);
    let output = run(&[args, &consent].concat()).expect(i32::from(fails.is_some()));
    let mut printed = output.stdout + &output.stderr;
    eprintln!("{printed}");
    for words in fails.or(says).and_then(PlainValue::as_list).unwrap_or_default() {
        assert!(printed.contains(words.as_str().expect("a text")), "{words:?} is missing");
    }
    if fails.is_some() || (data.is_none() && says.is_some()) {
        return;
    }
    if data.is_some() {
        printed = run(&["plan"]).expect(0).stdout;
    }
    assert!(printed.contains("nothing to do"), "{printed}");
}
