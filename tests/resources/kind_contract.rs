//! The contract of all kinds of resources. Each kind has an example in `kind_contract/examples/`, which `README.md` there
//! describes, and goes through the rows of `rows.rs` on a real node.
//!
//! `KINDS=file,line` chooses kinds, and `ROWS=texts,failure` rows.

mod described_defaults;
mod example;
mod from_yaml;
mod rows;
mod trial;

use crate::common::fleet::{FleetWorkspace, run_on_console};
pub use example::{Example, MACHINES};
use parking_lot::Mutex;
pub use rows::{ROWS, Row};
use std::collections::BTreeMap;
use suil_hosts::resource::kinds::TABLE;
pub use trial::{Trial, TrialNode};

fn is_chosen(variable: &str, name: &str) -> bool {
    std::env::var(variable).ok().is_none_or(|names| names.split(',').any(|chosen| chosen == name))
}

/// Returns the examples that name this node.
pub fn list_examples(node: &str) -> Vec<Example> {
    TABLE.iter().map(Example::read).filter(|example| example.node() == node).collect()
}

pub fn find_faults(node: &dyn TrialNode, examples: &[Example], rows: &[(&str, Row)]) -> Vec<String> {
    let mut faults = Vec::new();
    for example in examples.iter().filter(|example| is_chosen("KINDS", example.kind.name)) {
        for (row, check) in rows.iter().filter(|(row, _)| is_chosen("ROWS", row)) {
            let found = Trial::new(node, example, None).run_row(*check);
            faults.extend(found.into_iter().map(|fault| format!("{}, {row}: {fault}", example.kind.name)));
        }
    }
    faults
}

/// Runs a script on a node of the fleet, with the helpers of the contract. Its last command counts even if `set -e` would ignore it.
pub fn run_script(node: &str, script: &str) -> Result<String, String> {
    let script = format!("{}\n[ $? = 0 ]", script.trim_end());
    trial::run_with_functions(&script, |whole| run_on_console(node, whole).expect("the console answers"))
}

/// A container of the fleet, which is the node `debian1` of its workspace.
struct Container(FleetWorkspace);

impl Container {
    fn start() -> Container {
        Container(FleetWorkspace::new(&["debian1"]))
    }
}

impl TrialNode for Container {
    fn workspace(&self) -> &FleetWorkspace {
        &self.0
    }

    fn run(&self, script: &str) -> String {
        run_on_console("debian1", script).expect("the console answers")
    }

    fn run_suil(&self, args: &[&str]) -> crate::common::processes::CommandOutput {
        self.0.suil(args)
    }
}

#[test]
fn every_kind_has_an_example_that_answers_every_row() {
    let gaps: Vec<String> = TABLE.iter().flat_map(|kind| Example::read(kind).list_gaps()).collect();
    assert!(gaps.is_empty(), "{}", gaps.join("\n"));
}

#[test]
#[ignore = "needs the fleet"]
fn on_nodes_the_kinds_for_files_keep_the_contract() {
    check_containers(|name| QUICK_NODES.contains(&name));
}

#[test]
#[ignore = "needs the fleet"]
fn the_kinds_that_install_programs_keep_the_contract() {
    check_containers(|name| PROGRAM_NODES.contains(&name));
}

#[test]
#[ignore = "needs the fleet"]
fn the_kinds_for_services_keep_the_contract() {
    check_containers(|name| SERVICE_NODES.contains(&name));
}

#[test]
#[ignore = "needs the fleet"]
fn all_other_kinds_keep_the_contract() {
    check_containers(|name| ![&QUICK_NODES[..], &PROGRAM_NODES, &SERVICE_NODES, &MACHINES].concat().contains(&name));
}

const QUICK_NODES: [&str; 2] = ["files", "edits"];
const PROGRAM_NODES: [&str; 5] = ["checkout", "fetch", "packages", "python", "repositories"];
const SERVICE_NODES: [&str; 4] = ["databases", "services", "timers", "units"];

fn check_containers(is_included: fn(&str) -> bool) {
    assert!(TABLE.iter().any(|kind| is_chosen("KINDS", kind.name)), "KINDS names no kind of the table");
    let chosen = TABLE.iter().filter(|kind| is_chosen("KINDS", kind.name)).map(Example::read);
    let mut names: Vec<String> =
        chosen.map(|example| example.node().to_owned()).filter(|name| is_included(name)).collect();
    names.sort();
    names.dedup();
    let (waiting, faults) = (Mutex::new(names), Mutex::new(BTreeMap::new()));
    let take = || waiting.lock().pop();
    std::thread::scope(|scope| {
        for _ in 0..3 {
            scope.spawn(|| {
                while let Some(name) = take() {
                    // A node ends with the thread that has borrowed it.
                    let thread = std::thread::Builder::new().name(format!("resources::kind_contract::{name}"));
                    let own = name.clone();
                    let try_kinds = move || find_faults(&Container::start(), &list_examples(&own), &ROWS);
                    let found = thread.spawn(try_kinds).expect("a thread").join();
                    faults.lock().insert(name, found.expect("the trials end"));
                }
            });
        }
    });
    let faults: Vec<String> = faults.into_inner().into_values().flatten().collect();
    assert!(faults.is_empty(), "{} faults:\n\n{}", faults.len(), faults.join("\n\n"));
}

/// Each fault is a function that takes the place of `file`, and returns the resources.
#[test]
#[ignore = "needs the fleet"]
fn on_nodes_each_row_finds_a_planted_fault() {
    let faults = [
        (
            "twice",
            "[file(name, **given), command('c', run = 'true', unless = 'rm /srv/c/c', needs = [])] + \
                   [command('d', run = 'touch /srv/c/c', triggered_by = ['command c'])]",
            "second plan",
        ),
        ("changes", "[file(name, **dict(given, mode = '0640'))]", "`mode`"),
        ("texts", "[file(name, **dict(given, content = given.get('content', '').replace('%', '%%')))]", "`content`"),
        ("in_the_way", "[command('c', run = 'echo one >' + name, unless = 'grep -qx one ' + name)]", "symlink"),
        (
            "failure",
            "[command('c', run = 'echo x >' + name, unless = 'test %s = True' % ('validate' not in given))] + \
                     [file(name, **given)]",
            "earlier state",
        ),
        (
            "removal",
            "[file(name, **given), command('c', run = 'true', unless = '! sed -i s/found/made/ /var/lib/suil/managed', \
                     triggered_by = ['file ' + name])]",
            "did not make",
        ),
        (
            "undo",
            "[file(name, **given), command('c', run = 'touch /srv/c/c', creates = '/srv/c/c', undo = 'true')]",
            "earlier state",
        ),
    ];
    assert_eq!(faults.map(|(row, ..)| row), ROWS.map(|(row, _)| row));
    let node = Container::start();
    let example = Example::read(suil_hosts::resource::find_kind("file").expect("a kind"));
    for ((row, fault, words), (_, check)) in faults.into_iter().zip(ROWS) {
        let found = Trial::new(&node, &example, Some(fault)).run_row(check);
        assert!(found.iter().any(|fault| fault.contains(words)), "{row}: {found:#?}");
    }
}
