//! Each program that a run starts costs the node processor time, so the commonest runs have a limit.

use crate::common::fleet::{FleetWorkspace, run_on_node};
use std::ops::RangeInclusive;

const NODE: &str = "debian1";

/// Puts a script before each program of the node, which adds its name to a list. These are hard links, because suil takes
/// a `cp` that is a symlink for BusyBox.
const COUNT_PROGRAMS: &str = r#"
cd /usr/local/sbin
printf '%s\n' '#!/bin/sh' 'echo "${0##*/}" >>/var/programs' 'PATH=/usr/sbin:/usr/bin exec "${0##*/}" "$@"' >count
chmod 755 count
python3 -c 'import os; [os.link("count", name) for name in {*os.listdir("/usr/bin"), *os.listdir("/usr/sbin")} - {"sh", *os.listdir()}]'
true >/var/programs
chmod 666 /var/programs
"#;

fn apply(workspace: &FleetWorkspace, content: &str) {
    let resources = format!("package('cron'), file('/etc/app.conf', content = '{content}'), service('cron')");
    workspace.module("app", "Config = schema()\n", &format!("def resources(config):\n    return [{resources}]\n"));
    workspace.apply(NODE, 0);
}

/// Checks the programs since the last call. The lower limit shows that they are counted.
fn expect_programs(limits: RangeInclusive<usize>) {
    let listing = run_on_node(NODE, "/usr/bin/cat /var/programs; true >/var/programs");
    let programs = Vec::from_iter(listing.lines());
    assert!(limits.contains(&programs.len()), "expected {limits:?} programs, found {}: {programs:?}", programs.len());
}

/// The limits leave room for a slow machine, on which suil reads the facts once more.
#[test]
#[ignore = "needs the fleet"]
fn small_runs_start_few_programs() {
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.role("modules: [app]\n");
    apply(&workspace, "one");
    run_on_node(NODE, COUNT_PROGRAMS);

    apply(&workspace, "one");
    expect_programs(5..=15);

    apply(&workspace, "two");
    expect_programs(30..=80);
}
