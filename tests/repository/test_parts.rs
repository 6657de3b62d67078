//! Tests the check with which `.ci/nextest` proves that each ignored test runs in the core or in a part of `.ci/long`.

use crate::common::{processes::CommandOutput, sandbox::Sandbox};
use std::process::Command;

const TABLE: &str = "# A comment\ncore\n    # Another\n    e2e::lockout\n\nhosts nodes\n    e2e\n\nstacks load\n";

fn assign_tests(names: &str) -> CommandOutput {
    let sandbox = Sandbox::new();
    sandbox.write("parts", TABLE);
    sandbox.write("names", names);
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/.ci/assign-tests.awk");
    Command::new("awk").args(["-f", script, "parts", "names"]).current_dir(sandbox.path()).output().expect("awk").into()
}

#[test]
fn the_first_line_that_names_a_module_of_a_test_takes_it() {
    let assigned = "core e2e::lockout\ncore e2e::lockout::ssh\nnodes e2e::lockouts::ssh\n";
    assign_tests("e2e::lockout\ne2e::lockout::ssh\ne2e::lockouts::ssh\n").is(0, assigned, "");
}

#[test]
fn a_test_in_no_part_and_a_line_without_a_test_fail() {
    let assigned = "core e2e::lockout\nnodes e2e::sudo\n";
    assign_tests("e2e::lockout\ne2e::sudo\nnew::one\n").is(1, assigned, "parts: no part runs the test `new::one`\n");
    assign_tests("e2e::sudo\n").is(1, "nodes e2e::sudo\n", "parts:4: `e2e::lockout` takes no test\n");
}
