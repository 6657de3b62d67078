//! Tests of the rules that this repository sets for its own code.

mod ci_scripts; // the selection of tests, the schedule and the lints of `.ci/`
mod fleet_script; // the fleet starts in the container of a job
mod import_rules; // which module of suil may import which
mod outside_references; // documents that pages and comments name are in the repository
mod real_systems; // the guards of the scripts that test a real system
mod searched_messages; // no product code searches or edits a message of suil
mod shell_formats; // code for nodes uses no data as a format
mod sleeping_tests; // no test sleeps or reads the clock
mod test_files; // every file below tests/ belongs to this program
mod test_parts; // every ignored test belongs to the core or to a part of `.ci/long`
mod workflow_limits; // every long part fits the time limit of its job
