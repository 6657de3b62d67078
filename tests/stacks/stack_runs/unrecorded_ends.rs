//! Tests runs whose end could not be recorded, as on a full disk, and runs after the clock was set back.

use super::{applied, forget, tree, well};
use suil_base::core::PlainValue;
use suil_terraform::store::{self, ProcessIdentity, StackRunFilter, StackRunState, StackState, StackStatusRow};

#[test]
fn resume_takes_an_applied_run_whose_locks_a_gone_process_holds() {
    let sandbox = tree(&[("a", &[]), ("b", &["a"])]);
    well(&sandbox.run(&["infra", "apply", "--all", "--fresh", "--confirm"]));
    forget(&sandbox);
    let store = store::open(None, &sandbox.path()).expect("a store");
    let mut run = store.runs(&StackRunFilter::default()).expect("read").remove(0);
    assert_eq!(run.state, StackRunState::Applied);
    let this = ProcessIdentity::current("anna");
    run.process = ProcessIdentity { start: format!("{}9", this.start), pid: 4711, ..this };
    let rows = store.stacks(&run.id).expect("read");
    let last = StackStatusRow { state: StackState::Applying, ended: None, ..rows[1].clone() };
    store.put_stacks(&[last]).expect("written");
    let keys: Vec<String> = rows.into_iter().map(|row| row.stack).collect();
    store.take_locks(&run, &keys, "").expect("asked").or_refuse().expect("free");
    drop(store);

    let left = sandbox.run(&["infra", "apply", "--all", "--fresh", "--confirm"]);
    assert!(left.status == 3 && left.stderr.contains(&format!("`suil infra resume {}`", run.id)), "{left:?}");
    well(&sandbox.run(&["infra", "resume"]));
    assert_eq!(applied(&sandbox), Vec::<String>::new(), "nothing was left to do");
    sandbox.run(&["infra", "locks"]).is(0, "no locks\n", "");
    let left = sandbox.run(&["infra", "runs", "show", &run.id, "--output", "json"]);
    assert!(!left.stdout.contains("applying") && left.stdout.contains("\"state\": \"applied\""), "{left:?}");
    let left = sandbox.run(&["infra", "resume"]);
    assert!(left.status == 3 && left.stderr.contains("no run can be resumed"), "{left:?}");
}

#[test]
fn the_latest_run_is_the_last_one_though_the_clock_was_set_back() {
    let sandbox = tree(&[("a", &[])]);
    let store = store::open(None, &sandbox.path()).expect("a store");
    well(&sandbox.run(&["infra", "plan", "--all"]));
    let run = store.runs(&StackRunFilter::default()).expect("read").remove(0);
    // Changes the run's id to one of the day after tomorrow: its first 48 bits are milliseconds.
    let digits: String = run.id.chars().filter(|digit| *digit != '-').take(12).collect();
    let later = u64::from_str_radix(&digits, 16).expect("a number") + 2 * 24 * 3600 * 1000;
    let later = format!("{later:012x}");
    let id = format!("{}-{}{}", &later[..8], &later[8..], &run.id[13..]);
    store.begin(&store::StackRunRow { id: id.clone(), ..run }, &[]).expect("begun");
    for _ in 0..2 {
        well(&sandbox.run(&["infra", "plan", "--all"]));
        let left = sandbox.run(&["infra", "runs", "show", "latest", "--output", "json"]);
        let answer = PlainValue::from_json(&left.stdout).expect("JSON");
        let newest = store.runs(&StackRunFilter::default()).expect("read").remove(0);
        assert!(newest.id > id && left.stdout.contains(&newest.id), "{answer:?}");
    }
}
