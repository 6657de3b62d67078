//! Each row has a plan and its result: the outcome, the health, the undone operations, and the seconds of waiting. `warns` says that
//! there is a warning, and `open` that the node stays unproven.

use super::scripted_node::{ScriptedMachine, ScriptedResult, ScriptedWitness};
use crate::plan::Edition;
use crate::run::node::run_state::RunPolicy;
use crate::run::{NodeOutcome, RunMode};

fn build_policy(edition: Edition) -> RunPolicy {
    RunPolicy { run_id: "r1".to_owned(), edition, has_journal: true, has_all_modules: true, ..RunPolicy::default() }
}

/// Returns the short form of the result, and all of its messages.
fn play(machine: &mut ScriptedMachine, line: &'static str, policy: RunPolicy) -> (String, String) {
    let began = machine.seconds;
    let ScriptedResult { outcome, warnings, .. } = machine.run(line, policy);

    let mut parts = vec![outcome.as_str().to_owned()];
    parts.extend(outcome.health().map(|health| health.as_str().to_owned()));
    if let NodeOutcome::Failed { operations, .. } = &outcome
        && !operations.undone.is_empty()
    {
        parts.push(format!("{:?}", operations.undone));
    }
    parts.extend((machine.seconds > began).then(|| format!("{}s", machine.seconds - began)));
    parts.extend((!warnings.is_empty()).then(|| "warns".to_owned()));
    parts.extend(machine.unproven.is_some().then(|| "open".to_owned()));

    let problems = outcome.problems().into_iter().chain(&warnings);
    let lines = problems.flat_map(|problem| {
        [&problem.what].into_iter().chain(problem.notes.iter().map(|note| &note.text)).chain(&problem.help)
    });
    (parts.join(" "), lines.cloned().collect::<Vec<_>>().join("\n"))
}

/// Plays a table. A row begins at the margin with its runs, which ` / ` separates, and its results for the last run follow with an
/// indent: the editions, a colon, and the short form. A line with `>` has a part of the messages of edition 3.
#[track_caller]
fn check_table(table: &'static str) {
    let mut mistakes = Vec::new();
    let mut runs = "";

    for line in table.lines().filter(|line| !line.is_empty()) {
        let Some(expectation) = line.strip_prefix("    ") else {
            runs = line;
            continue;
        };

        let (editions, wanted) = expectation
            .strip_prefix("> ")
            .map_or_else(|| expectation.split_once(": ").expect("editions"), |text| ("3", text));
        for edition in Edition::ALL.into_iter().filter(|edition| editions.contains(&edition.number().to_string())) {
            let (result, messages) = play_runs(runs, edition);
            let is_right = if expectation.starts_with('>') { messages.contains(wanted) } else { result == wanted };
            if !is_right {
                mistakes.push(format!("{runs}\n{edition:?}: wanted `{wanted}`, found `{result}`\n{messages}\n"));
            }
        }
    }
    assert!(mistakes.is_empty(), "{}", mistakes.join("\n"));
}

/// A run may begin with an option in brackets.
fn play_runs(runs: &'static str, edition: Edition) -> (String, String) {
    let mut machine = ScriptedMachine::default();
    let mut last = Default::default();

    for (index, run) in runs.split(" / ").enumerate() {
        let mut policy = RunPolicy { run_id: format!("r{}", index + 1), ..build_policy(edition) };
        let (option, line) = run.strip_prefix('[').and_then(|rest| rest.split_once(']')).unwrap_or(("", run));
        match option.split_once(' ').unwrap_or((option, "")) {
            ("accept", name) => policy.flags.consents.accept = vec![name.to_owned()],
            ("undo-on-failure", _) => policy.flags.undo_on_failure = true,
            ("no-journal", _) => policy.has_journal = false,
            ("undo", position) => {
                machine.defers_verdict = position == "first";
                policy = RunPolicy { mode: RunMode::Undo, has_journal: false, has_all_modules: false, ..policy }
            }
            ("timeout", seconds) => machine.check_timeout = seconds.parse().ok(),
            ("check-port", port) => machine.check_port = port.parse().ok(),
            ("witness", "") => machine.witness = Some(ScriptedWitness::Idle),
            ("witness", "pending") => machine.witness = Some(ScriptedWitness::Pending),
            ("witness", "waiting") => machine.witness = Some(ScriptedWitness::Waiting),
            ("witness", "failing") => machine.witness = Some(ScriptedWitness::Failing),
            ("witness", "backs-off") => machine.witness = Some(ScriptedWitness::BackingOff),
            ("witness", "loses-worker") => machine.witness = Some(ScriptedWitness::LosingWorker),
            ("cut-off", _) => machine.is_cut_off_by_other = true,
            (other, _) => assert!(["", "idle"].contains(&other), "{other}"),
        }
        last = play(&mut machine, line.trim(), policy);
    }
    last
}

#[test]
fn health_is_compared_after_every_ending() {
    check_table(
        "
conf app, restart app
    123: done works
conf app, restart app, command: fails
    123: failed works
conf app, restart app, motd: not in force
    123: failed works
conf app, restart app, motd: ctrl-c, command
    123: failed works
conf app, restart app, command: link lost
    123: in doubt open

conf web: 502, reload web
    1: done broken 10s warns open
    23: failed recovered [1, 2] 10s
conf web: 502, reload web, command: fails
    1: failed broken 10s warns open
    23: failed recovered [1, 2] 10s
conf web: 502, reload web, motd: not in force
    1: failed broken 10s warns open
    23: failed recovered [1, 2] 10s
conf web: 502, reload web, motd: ctrl-c, command
    123: failed unproven open
    > not working yet: http://shop/ answered 200 before the run, and answers 502 now
conf web: 502, reload web, command: link lost
    123: in doubt open
conf web: 502, reload web, conf app: crashes, restart app
    1: failed broken [3] 60s warns open
    23: failed recovered [1, 2, 3] 60s
conf web: 502, reload web, conf ssh: no login, reload ssh
    1: failed broken [3] 10s warns open
    23: failed recovered [1, 2, 3] 10s
[undo] conf web: 502, reload web
    1: done broken 10s warns open
    23: failed broken 10s open
    > bring the change back with `suil apply --node n`
[undo first] conf web: 502, reload web
    3: done unproven open
[undo first] conf web: 502, reload web / [undo]
    3: failed broken 10s open
[undo first] conf web, reload web
    3: done works

conf app: no port, restart app
    23: failed recovered [1, 2] 60s
conf app: loopback, restart app
    12: done broken 10s warns open
    3: failed recovered [1, 2] 10s
    > 127.0.0.1:8000 cannot be reached from outside
conf app: loopback, restart app, command: fails
    1: failed broken 10s warns open
    23: failed recovered [1, 2] 10s
conf app: loopback, restart app, motd: not in force
    1: failed broken 10s warns open
    23: failed recovered [1, 2] 10s
conf app: loopback, restart app, motd: ctrl-c
    123: failed unproven open

conf web: drops settings, reload web
    1: done broken warns open
    23: failed recovered [1, 2]
",
    );
}

#[test]
fn services_and_the_access_are_restored_in_every_edition() {
    check_table(
        "
motd, conf app: crashes, restart app, command
    123: failed recovered [2]
motd, conf web: invalid, reload web
    123: failed works [2]
[no-journal] conf app: crashes, restart app
    123: failed recovered [1]
motd, conf ssh: no login, reload ssh, command
    123: failed recovered [2]
    > shut suil out
conf ssh: cuts link, reload ssh
    123: failed recovered [1]
    > undone automatically by the node
conf ssh: no boot, motd
    123: failed recovered [1]
conf ssh: no boot, command: fails
    123: failed recovered [1]
conf ssh: no login, command: fails, reload ssh
    123: failed works [1]
conf ssh: no login, motd: ctrl-c, reload ssh
    123: failed works [1]
conf ssh: no login, command: link lost, reload ssh
    123: in doubt open
",
    );
}

#[test]
fn the_next_run_inherits_an_unproven_one() {
    check_table(
        "
conf web: 502, reload web, motd: killed in wait / [idle]
    1: done broken 10s warns open
    23: failed broken 10s open
    > this worked before run r1
    > `suil undo r1 --node n`
conf web: 502, reload web, motd: killed in wait / [idle] / [idle]
    1: done broken warns open
    23: failed broken open
conf web: 502, reload web, command: link lost / motd
    23: failed broken 60s open
conf web: 502, reload web, motd: ctrl-c / conf web, reload web
    123: done recovered
conf web: 502, reload web, motd: ctrl-c / conf web: 502, reload web
    23: failed recovered [1, 2] 10s
conf web: 502, reload web, motd: ctrl-c / [accept shop]
    123: done works
conf app: slow, restart app, motd: killed in wait / [idle]
    123: done recovered 24s
conf app: loopback, restart app / [idle]
    12: done broken warns open

conf app: crashes, command: fails, restart app
    123: failed works open
conf app: crashes, command: fails, restart app / restart app
    123: failed recovered
    > suil undid `conf app` of the unproven run r1
conf app: crashes, command: fails, restart app / command: fails, restart app / conf app: crashes, restart app
    123: failed recovered [1]
conf web: invalid, command: fails, reload web / reload web
    123: failed works
conf app: 404, command: fails, restart app / restart app
    23: failed recovered 60s
conf app, command: fails, restart app / restart app
    123: done works
code app: 404, command: fails, migrate, restart app / migrate, restart app
    23: failed broken 60s open
code app: 404, migrate, restart app / code app: 404, restart app, migrate / [idle]
    > run `suil undo r2 --node n` and then `suil undo r1 --node n`
conf app, code app: 404, migrate, restart app / conf app, restart app
    23: failed broken 120s open
code app: 404, migrate, restart app / conf app, restart app
    23: failed broken 60s open
",
    );
}

#[test]
fn an_idle_run_on_a_proven_node_asks_nothing() {
    let mut machine = ScriptedMachine::default();
    assert_eq!(machine.run("conf app, restart app", build_policy(Edition::Third)).readings, 1);
    assert_eq!(machine.run("", build_policy(Edition::Third)).readings, 0);
}

#[test]
fn a_wait_ends_with_the_answer_the_service_or_its_time() {
    check_table(
        "
conf app: slow, restart app
    123: done works 25s
conf app: slow, reload app
    123: done works 25s
conf app: very slow, restart app
    23: failed recovered [1, 2] 60s
    > suil waited 60 s
[timeout 120] conf app: very slow, restart app
    123: done works 100s
[timeout 5] conf app: 404, restart app
    23: failed recovered [1, 2] 5s
conf app: very slow, restart app, reboot
    123: done works 100s
conf app: dies, restart app
    23: failed recovered [1, 2] 5s
motd: job ends
    123: done works warns
",
    );
}

#[test]
fn an_automatic_undo_must_help() {
    check_table("
motd, code app: converts data, restart app, conf web: 502, reload web
    23: failed recovered [4, 5] 60s
conf app: dies, restart app, conf web, reload web
    23: failed recovered [1, 2] 5s
motd: breaks web, code app: converts data, restart app, conf web, reload web
    23: failed recovered [1, 4, 5] 70s
code app: converts data, restart app, command: breaks web
    23: failed broken 120s open
    > undoing `code app` broke more (the health check `page` answered 200 before the run, and answers 500 now), so suil applied it again
conf app: takes worker along, restart app
    23: failed recovered [1, 2] 5s
    > started again: worker.service
[no-journal] conf web: 502, reload web
    23: failed broken 10s open
[undo] conf app: crashes, conf web, restart app, reload web
    123: failed recovered [1]
    > performed meanwhile: 4 `reload web`

code app: slow, migrate, restart app
    123: done works 25s
motd, code app: 404, migrate, restart app
    23: failed broken 60s open
    > `n` is broken, but suil did not undo `code app`, because `migrate` may have built on it and cannot be undone
    > run `suil apply --node n`. To go back, reverse `migrate` by hand, and then run `suil undo r1 --node n`
migrate, code app: crashes, restart app
    23: failed broken open
    > suil did not undo `code app`
code app, migrate, conf app: 404, restart app
    23: failed recovered [3, 4] 60s
code app, migrate, restart app, conf web: 502, reload web
    23: failed recovered [4, 5] 60s
code app: 404, restart app, migrate: fails
    23: failed recovered [1, 2] 60s

key, password, secret app, restart app, conf web: 502, reload web
    23: failed recovered [5, 6] 60s
secret app, code app: crashes, restart app
    123: failed recovered [2]
secret app: crashes, code app, restart app
    123: failed recovered [1, 2]
    > valid again: the old secret
key, password: breaks app
    23: failed recovered [2] 10s
    > valid again: the old password
key, password: breaks app, secret app: 404, restart app
    23: failed recovered [2, 3, 4] 180s
key, password: breaks app, secret app: crashes, restart app
    23: failed recovered [2, 3] 60s
key, password, command: breaks app
    23: failed broken 70s open
    > still revoked: the old password
[undo-on-failure] key, motd, conf web: 502, reload web
    23: failed recovered [1, 2, 3, 4] 10s
    > valid again: the old key
[undo-on-failure] motd, command: fails
    123: failed works [1]
");
}

#[test]
fn a_declared_check_is_always_reported() {
    check_table(
        "
[check-port 1] motd
    12: done broken warns
    3: failed broken 10s open
[check-port 1] motd / [idle]
    12: nothing to do
    3: failed broken open
[check-port 1] motd / [accept page]
    12: nothing to do
    3: done works
[check-port 1] motd / [check-port 8000]
    12: nothing to do
    3: done works
[check-port 1] motd, command: fails
    12: failed works warns
    3: failed works warns open
[check-port 8001] conf app: moves, restart app
    123: done works warns
[check-port 8001] conf app: moves with 404, restart app
    12: done broken 60s warns open
    3: failed recovered [1, 2] 60s open
    > the health check `page` answers 404
[accept web] conf web: 502, reload web / motd
    123: done works
",
    );
}

#[test]
fn a_crash_counts_although_systemd_restarts_the_service() {
    check_table(
        "
code mailer, restart mailer
    12: done works
    3: done works 15s
code mailer: crashes after 6 s, restart mailer
    12: done works
    3: failed recovered [1, 2] 21s
    > mailer crashes, and systemd keeps restarting it
code mailer: ends after 6 s, restart mailer
    3: done works 15s
code mailer: crashes after 6 s, restart mailer, conf app: slow, restart app
    12: done broken 30s warns open
    3: failed recovered [1, 2] 45s
code mailer: crashes after 6 s, migrate, restart mailer, command: fails
    3: failed recovered [1, 3] 21s
[no-journal] code mailer: crashes after 6 s, restart mailer
    3: failed broken 6s open
[no-journal] code mailer: crashes after 6 s, restart mailer / command: fails, restart mailer
    3: failed broken 6s open
[no-journal] code mailer: crashes after 6 s, restart mailer / code mailer, restart mailer
    3: done recovered 15s
code mailer: crashes after 6 s, restart mailer: ctrl-c
    3: failed unproven open
conf app: trips mailer, restart app
    123: done works 15s warns
",
    );
}

#[test]
fn a_certificate_returns_with_its_key() {
    check_table(
        "
certificate web: 502, tls-key web, reload web
    3: failed recovered [1, 2, 3] 10s
    > valid again: the old tls-key
",
    );
}

#[test]
fn a_service_may_stop_only_if_the_plan_has_named_it() {
    check_table(
        "
stop job: names worker
    123: done works
stop job: worker returns
    123: done works
stop job
    12: done broken 10s warns open
    3: failed recovered [1] 10s
    > worker no longer runs
",
    );
}

#[test]
fn a_node_works_only_if_its_witnesses_do() {
    check_table(
        "
[witness] conf app, restart app
    123: done works
[witness] firewall: breaks front
    12: done broken 10s warns open
    3: failed recovered [1] 10s
    > node `n`: on `front`, http://front/ answered 200 before the run, and answers 500 now
    > `--accept front`
[witness] conf app: breaks front, restart app
    3: failed recovered [1, 2] 60s
[witness] conf app: drops clients, restart app
    123: done works 20s
[witness] firewall: breaks front, command: fails
    3: failed recovered [1] 10s
[witness] key, password: breaks front
    3: failed recovered [2] 10s
    > still revoked: the old key
[witness] firewall: breaks front / [accept front] firewall: breaks front
    3: done works
[witness backs-off] firewall: breaks front
    3: failed recovered [1] 35s
[witness loses-worker] firewall: breaks front
    3: failed broken [1] 70s open
    > on `front`, worker no longer runs
[witness failing] motd
    3: failed broken 70s open
    > undoing `motd` did not help, so suil applied it again
[witness failing] motd / [witness]
    3: done works
[witness pending] password: breaks front
    123: done works warns
    > that node has changes pending
[witness waiting] password: breaks front
    123: done works
[witness] command: breaks front / [idle]
    3: failed broken open
    > this worked before run r1
[witness] firewall: breaks front, command: link lost / [idle]
    3: failed broken 60s open
[witness] conf web: 502, reload web
    3: failed recovered [1, 2] 10s

[cut-off] motd
    12: done broken 10s warns open
    3: failed broken 10s open
    > this worked until the run changed other nodes. `suil undo r1`
",
    );
}
