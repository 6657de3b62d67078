//! Tests what suil prints when it panics.

use crate::common::processes::run_in_own_process;
use suil::cli::catch_panics;
use suil::ui::ExitKind;

#[test]
fn a_panic_ends_as_a_failure_and_shows_no_value() {
    // The panic hook belongs to the process: without a process of its own, this test would hide the messages of tests
    // that fail at the same time.
    run_in_own_process("cli::panic_report::a_panic_ends_as_a_failure_and_shows_no_value", || {
        assert_eq!(catch_panics(false, || ExitKind::Refused), ExitKind::Refused);
        assert_eq!(catch_panics(false, || panic!("hunter22")), ExitKind::Failed);
    });
}
