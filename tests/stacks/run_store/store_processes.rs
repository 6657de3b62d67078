//! Tests several processes that use one store, and processes that are killed.

use super::{TestStore, keys, on_both_stores, open, run, stack};
use crate::common::{clock::let_time_pass, processes::wait_until};
use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use suil_terraform::store::{
    ChangeCounts, ProcessLiveness, StackOutcome, StackPhase, StackRunMode, StackRunState, StackState, StackStatusRow,
    Store, StoreLock, StoreLockAttempt,
};

on_both_stores! {
    two_processes_contend_and_one_wins_whole
    a_process_that_is_killed_leaves_whole_rows
    the_lock_of_a_process_that_died_is_seen_as_left_over
}

const ROUNDS: usize = 200;
const ROOT: &str = "SUIL_TEST_ROOT";
const URL: &str = "SUIL_TEST_URL";
const HOST: &str = "SUIL_TEST_HOST";
const PART: &str = "SUIL_TEST_PART";

/// The test that [`start`] runs in another process. If it finds [`PART`], it calls [`play_part`] instead.
const STARTED_TEST: &str =
    "stacks::run_store::store_processes::on_sqlite::the_lock_of_a_process_that_died_is_seen_as_left_over";

/// Blocks until the test that started this process closes its stdin, or ends.
fn wait_for_end_of_stdin() {
    std::io::read_to_string(std::io::stdin()).expect("its stdin");
}

/// The work of another process, which the tests start.
fn play_part() {
    let get = |name: &str| std::env::var(name).unwrap_or_default();
    let url = get(URL);
    let store = open(Some(url.as_str()).filter(|url| !url.is_empty()), get(ROOT).as_ref());
    match get(PART).as_str() {
        "contender" => contend(&*store, &get(HOST)),
        "worker" => work(&*store),
        "holder" => {
            let mut run = run(StackRunMode::Apply);
            run.reason = String::new();
            store.begin(&run, &[]).expect("begun");
            store.take_locks(&run, &keys(&["a"]), "it dies").expect("asked").or_refuse().expect("free");
            println!("holds");
            wait_for_end_of_stdin();
        }
        other => panic!("no part `{other}`: the tests set {PART}"),
    }
}

fn start(test_store: &TestStore, part: &str, host: &str) -> Child {
    let mut command = Command::new(std::env::current_exe().expect("this program"));
    command.args(["--exact", STARTED_TEST, "--nocapture", "--test-threads=1"]);
    command.env(ROOT, test_store.root()).env(URL, test_store.url().unwrap_or_default()).env(HOST, host).env(PART, part);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("another process")
}

/// Returns the lines that the other process prints for the tests.
fn told(child: &mut Child) -> impl Iterator<Item = String> + use<> {
    let lines = BufReader::new(child.stdout.take().expect("its stdout")).lines().map_while(Result::ok);
    // The test program prints the beginning of the first line.
    lines.filter_map(|line| Some(line.split_once("told: ")?.1.to_owned()))
}

/// Takes and releases overlapping sets of locks. Each time the process must get either all of them, or none and the
/// name of the holder.
fn contend(store: &dyn Store, host: &str) {
    println!("told: ready");
    wait_for_end_of_stdin();
    let (mut won, mut refused) = (0, 0);
    for round in 0..ROUNDS {
        let mut run = run(StackRunMode::Apply);
        run.who = format!("somebody@{host}");
        run.process.host = host.to_owned();
        // Both sets contain `shared`, one at the beginning and one at the end.
        let mut set = vec![format!("{host}/{round}"), "shared".to_owned(), format!("z/{}", round % 3)];
        if host == "forge" {
            set.reverse();
        }
        let own = |locks: &[StoreLock]| locks.iter().filter(|lock| lock.run == run.id).count();
        match store.take_locks(&run, &set, "contends").expect("asked") {
            StoreLockAttempt::Taken { new } => {
                won += 1;
                assert_eq!(new, 3);
                let locks = store.locks().expect("read");
                assert_eq!((own(&locks), locks.len()), (3, 3), "{locks:?}");
                let_time_pass(Duration::from_micros(300));
                assert_eq!(store.release(&run.id, None, &run.who, "").expect("released").len(), 3);
            }
            taken => {
                refused += 1;
                let problem = taken.or_refuse().expect_err("refused");
                let other = if host == "forge" { "somebody@desk" } else { "somebody@forge" };
                assert!(problem.notes.iter().all(|note| note.text.contains(other)), "{problem:?}");
                assert_eq!(own(&store.locks().expect("read")), 0);
            }
        }
        // There is no queue for locks, so a process that asks again at once would keep the other out.
        let_time_pass(Duration::from_millis(1 + round as u64 % 3));
    }
    println!("told: {won} {refused}");
}

fn two_processes_contend_and_one_wins_whole(test_store: &TestStore) {
    drop(test_store.open());
    let mut children = ["desk", "forge"].map(|host| start(test_store, "contender", host));
    let mut outputs = children.each_mut().map(told);
    // Both begin only when both have opened the store.
    for lines in &mut outputs {
        assert_eq!(lines.next().as_deref(), Some("ready"));
    }
    for child in &mut children {
        drop(child.stdin.take());
    }
    let counts: Vec<(usize, usize)> = outputs
        .into_iter()
        .map(|lines| {
            let line = lines.last().expect("what it counted");
            let (won, refused) = line.split_once(' ').expect("two numbers");
            (won.parse().expect("a number"), refused.parse().expect("a number"))
        })
        .collect();
    for child in &mut children {
        assert!(child.wait().expect("its end").success());
    }
    assert!(counts.iter().all(|(won, refused)| won + refused == ROUNDS && *won > 0), "{counts:?}");
    assert!(counts.iter().any(|(_, refused)| *refused > 0), "they never met: {counts:?}");
    let store = test_store.open();
    assert_eq!(store.locks().expect("read"), []);
    let taken: usize = counts.iter().map(|(won, _)| won).sum();
    assert_eq!(store.audit(None, None, 10_000).expect("read").len(), taken * 6, "each take and each release is told");
}

const STACKS: usize = 40;

/// Starts runs, takes locks and writes outcomes until it is killed.
fn work(store: &dyn Store) {
    loop {
        let mut run = run(StackRunMode::Apply);
        run.reason = String::new();
        let mut stacks: Vec<StackStatusRow> = (0..STACKS).map(|i| stack(&run, &format!("{}/{i}", run.id), 0)).collect();
        store.begin(&run, &stacks).expect("begun");
        let all: Vec<String> = stacks.iter().map(|stack| stack.stack.clone()).collect();
        store.take_locks(&run, &all, "").expect("asked").or_refuse().expect("free");
        println!("told: {}", run.id);
        for stack in stacks.iter_mut().take(8) {
            stack.state = StackState::Applied;
            stack.ended = Some(run.started);
            let outcome = StackOutcome {
                details: Default::default(),
                run: run.id.clone(),
                stack: stack.stack.clone(),
                phase: StackPhase::Apply,
                summary: ChangeCounts::default(),
                addresses: Default::default(),
                digest: None,
                file: None,
                text: Some("the plan\n".repeat(200)),
                error: None,
                unknown: Vec::new(),
                started: run.started,
                ended: run.started,
            };
            store.put_outcome(stack, &outcome).expect("written");
        }
        store.release(&run.id, None, "", "").expect("released");
        store.advance(&run.id, StackRunState::Applied).expect("forward");
    }
}

fn a_process_that_is_killed_leaves_whole_rows(test_store: &TestStore) {
    drop(test_store.open());
    for round in 0..10 {
        let mut child = start(test_store, "worker", "");
        let mut lines = told(&mut child);
        let first = lines.next().expect("a run");
        let_time_pass(Duration::from_millis(3 + round * 17));
        child.kill().expect("killed");
        child.wait().expect("its end");
        test_store.settle();
        let store = test_store.open();
        assert!(store.run(&first).expect("read").is_some(), "what was told is there");
        let locks = store.locks().expect("read");
        for run in store.runs(&Default::default()).expect("read") {
            let stacks = store.stacks(&run.id).expect("read");
            assert_eq!(stacks.len(), STACKS, "{run:?}");
            let outcomes = store.outcomes(&run.id).expect("read");
            let applied = stacks.iter().filter(|stack| stack.state == StackState::Applied).count();
            assert_eq!(outcomes.len(), applied, "a state and its outcome are one");
            for outcome in &outcomes {
                assert!(store.plan_text(&run.id, &outcome.stack, StackPhase::Apply).expect("read").is_some());
            }
            let held = locks.iter().filter(|lock| lock.run == run.id).count();
            assert!(held == 0 || held == STACKS, "{held} locks of {STACKS}");
            assert!(run.state != StackRunState::Applied || held == 0, "{run:?}");
        }
        store.unlock(&locks, "tests", "the next round").expect("unlocked");
    }
}

fn the_lock_of_a_process_that_died_is_seen_as_left_over(test_store: &TestStore) {
    if std::env::var_os(PART).is_some() {
        // This process uses the store of the test that started it, and may be killed before it can clean up.
        std::fs::remove_dir(test_store.root()).expect("an empty folder");
        return play_part();
    }
    let mut child = start(test_store, "holder", "");
    let mut lines = BufReader::new(child.stdout.take().expect("its stdout")).lines();
    assert!(lines.any(|line| line.expect("a line").ends_with("holds")));
    let store = test_store.open();
    let lock = &store.locks().expect("read")[0];
    assert_eq!(lock.liveness(), ProcessLiveness::Alive);
    child.kill().expect("killed");
    wait_until("the process ends", || lock.liveness() != ProcessLiveness::Alive);
    // The test has not waited for the process yet, but it must still count as ended.
    assert_eq!(lock.liveness(), ProcessLiveness::Gone);
    child.wait().expect("its end");
    assert_eq!(lock.liveness(), ProcessLiveness::Gone);
    let problem =
        store.take_locks(&run(StackRunMode::Apply), &keys(&["a"]), "").expect("asked").or_refuse().expect_err("held");
    assert!(problem.notes[0].text.contains(" that no longer exists, since "), "{problem:?}");
    let help = problem.help.unwrap_or_default();
    assert!(help.starts_with(&format!("`suil infra resume {}`", lock.run)), "{help}");
}
