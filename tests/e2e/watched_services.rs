//! Tests services that are watched while later operations go on.

use crate::common::fleet::{
    FleetWorkspace, before_each_sleep, extend_watches_for_failing_services, node_address, run_on_node, wait_for_success,
};
use serde_json::Value;

const NODE: &str = "debian7";

/// `app(name, text, …)` declares a service whose program is its own configuration file.
pub const APP: &str = r#"
def app(name, text, reads = [], **more):
    files = [file("/etc/" + name, content = text + "\n"), unit(name + ".service", content = UNIT % name)]
    return files + [service(name, running = True, enabled = True, restart_on = files + reads, **more)]
UNIT = "[Service]\nExecStart=/bin/sh /etc/%s\n[Install]\nWantedBy=multi-user.target\n"
GOOD = "exec sleep infinity"
"#;

fn write_module(workspace: &FleetWorkspace, name: &str, resources: &str) {
    workspace.module(name, "Config = schema()\n", &format!("{APP}def resources(config):\n    return {resources}\n"));
}

/// The starts (`>`) and ends (`<`) of the operations of the last run whose titles end with one of `names`.
fn read_order(workspace: &FleetWorkspace, names: &[&str]) -> String {
    let describe = |line: &str| {
        let event: Value = serde_json::from_str(line).expect("an event");
        let name = names
            .iter()
            .find(|name| event["title"].as_str().is_some_and(|title| title.ends_with(&format!(" {name}"))))?;
        Some(format!("{}{name}", if event["event"] == "starting" { '>' } else { '<' }))
    };
    workspace.read(".runs/latest/events.jsonl").lines().filter_map(describe).collect::<Vec<_>>().join(" ")
}

#[test]
#[ignore = "needs the fleet"]
fn the_operations_that_depend_on_a_service_wait_for_its_verdict() {
    run_on_node(NODE, "touch /srv/old");
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.node(NODE, &node_address(NODE), "  service_watch_time: 1s\n");
    workspace.role("modules: [first, second]\n");
    let first = r#"app("a", GOOD) + app("b", GOOD) + [directory("/srv/needs", needs = ["service a"]),
        command("c", run = "touch /srv/c", creates = "/srv/c")] + app("d", GOOD) + [file("/srv/old", ensure = "absent")] + app("e", GOOD)"#;
    write_module(&workspace, "first", first);
    write_module(&workspace, "second", r#"[directory("/srv/second")]"#);
    workspace.write("modules/second/requires.yaml", "requires: [first]\n");
    workspace.apply(NODE, 0);
    for (service, later) in [("a", "/srv/needs"), ("b", "c"), ("d", "/srv/old"), ("e", "/srv/second")] {
        assert_eq!(read_order(&workspace, &[service, later]), format!(">{service} <{service} >{later} <{later}"));
    }
    assert_eq!(
        run_on_node(NODE, "systemctl is-active a b d e; systemctl is-enabled a b d e | uniq"),
        "active\n".repeat(4) + "enabled\n"
    );
    assert!(workspace.apply(NODE, 0).stdout.contains("nothing to do"));
}

#[test]
#[ignore = "needs the fleet"]
fn the_other_operations_do_not_wait_for_a_verdict() {
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.role("modules: [first, free]\n");
    // The watch of `b` ends by the last operation, not by the clock.
    let first = r#"app("b", "until [ -d /srv/free ]; do sleep 0.1; done; exit 1", watch_time = "2m")"#;
    let first = format!(r#"{first} + app("a", GOOD) + [directory("/srv/needs", needs = ["service a"])]"#);
    write_module(&workspace, "first", &first);
    write_module(&workspace, "free", r#"[directory("/srv/free")]"#);
    let ran = workspace.apply(NODE, 1);
    assert!(ran.stderr.contains("b.service is back in its previous state"), "{}", ran.stderr);
    assert_eq!(read_order(&workspace, &["a", "/srv/needs"]), ">a <a >/srv/needs </srv/needs");
    assert_eq!(run_on_node(NODE, "ls -d /srv/needs /srv/free"), "/srv/free\n/srv/needs\n");
}

#[test]
#[ignore = "needs the fleet"]
fn a_probe_ends_the_watch_and_a_service_that_does_not_get_ready_is_rolled_back() {
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.role("modules: [apps]\n");
    let declare = |text: &str, timeout: &str| {
        let ready = format!(r#"ready = {{"path": "/run/ready", "timeout": "{timeout}"}}"#);
        let later = r#"command("later", run = "cp /run/ready /srv/later", creates = "/srv/later")"#;
        write_module(&workspace, "apps", &format!(r#"app("a", {text}, watch_time = 1, {ready}) + [{later}]"#));
    };
    // On purpose: the service is ready only after its `watch_time`.
    declare(r#""sleep 2; touch /run/ready; " + GOOD"#, "1h");
    workspace.apply(NODE, 0);
    for (text, timeout, words) in [
        ("GOOD", "2s", "a.service is not ready after 2 s: /run/ready does not exist"),
        (r#""echo gave up; exit 1""#, "1h", "gave up"),
    ] {
        run_on_node(NODE, "until [ -e /run/ready ]; do sleep 0.1; done; rm /run/ready");
        declare(text, timeout);
        let ran = workspace.apply(NODE, 1);
        assert!(ran.stderr.contains(words) && ran.stderr.contains("is back in its previous state"), "{}", ran.stderr);
    }
}

#[test]
#[ignore = "needs the fleet"]
fn a_node_that_only_watches_lets_the_next_one_begin() {
    let workspace = FleetWorkspace::new(&[NODE, "debian8"]);
    workspace.role("modules: [apps]\n");
    write_module(&workspace, "apps", r#"app("a", GOOD, ready = {"path": "/srv/go", "timeout": "90s"})"#);
    std::thread::scope(|scope| {
        let apply = scope.spawn(|| workspace.suil(&["apply", "--role", "web", "--parallel", "1", "--confirm"]));
        for script in ["systemctl is-active a", "touch /srv/go"] {
            [NODE, "debian8"].iter().for_each(|node| wait_for_success(node, script));
        }
        let ran = apply.join().expect("an end");
        assert_eq!([NODE, "debian8"].map(|node| workspace.outcome(node)), ["done"; 2], "{}", ran.stderr);
    });
}

#[test]
#[ignore = "needs the fleet"]
fn one_process_watches_all_services() {
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.role("modules: [apps]\n");
    run_on_node(
        NODE,
        r#"cd /usr/local/bin; printf '#!/bin/sh\necho "$*" >>/srv/calls; exec /bin/systemctl "$@"' >systemctl; chmod +x systemctl"#,
    );
    // `b` ends when one call has asked for both services.
    let text = r#""until grep -q 'ActiveExit.* -- a.service b.service' /srv/calls; do sleep 0.1; done; exit 1""#;
    write_module(
        &workspace,
        "apps",
        &format!(r#"app("a", GOOD, watch_time = 15) + app("b", {text}, watch_time = 15)"#),
    );
    let ran = workspace.apply(NODE, 1);
    assert!(ran.stderr.contains("b.service was started and has stopped again"), "{}", ran.stderr);
    assert_eq!(run_on_node(NODE, "systemctl is-active a"), "active\n");
}

#[test]
#[ignore = "needs the fleet"]
fn the_ageing_of_an_address_is_no_change_of_the_network() {
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.role("modules: [apps]\n");
    // The kernel tests the first address for duplicates, and deprecates the second. Only a proof of the access logs in again.
    let wait =
        "until ip addr | grep -q deprecated && ! ip addr | grep -q tentative; do sleep 0.1; done; touch /srv/aged";
    write_module(&workspace, "apps", &format!(r#"[command("wait", run = "{wait}", creates = "/srv/aged")]"#));
    run_on_node(
        NODE,
        "echo 8 >/proc/sys/net/ipv6/conf/eth0/dad_transmits && ip addr add fd00::1/64 dev eth0 && \
         ip addr add fd00::2/64 dev eth0 nodad preferred_lft 8",
    );
    workspace.apply(NODE, 0);
    assert_eq!(run_on_node(NODE, "journalctl --sync; journalctl -u ssh | grep -c 'Accepted .* for deploy'"), "1\n");
}

#[test]
#[ignore = "needs the fleet"]
fn services_that_fail_while_later_operations_run_are_rolled_back_and_the_others_stay() {
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.role("modules: [apps]\n");
    write_module(&workspace, "apps", r#"app("a", GOOD, watch_time = 0) + app("b", GOOD, watch_time = 0)"#);
    workspace.apply(NODE, 0);
    // On purpose: both end only after a later operation, and after the default time.
    let bad = r#""until [ -d /srv/later ]; do sleep 0.1; done; sleep 4; echo gave up; exit 1", watch_time = "25s""#;
    let resources = format!(
        r#"app("a", {bad}) + app("b", GOOD + " # new") + app("new", {bad}) + [directory("/srv/later"),
        command("never", run = "touch /srv/never", creates = "/srv/never")]"#
    );
    write_module(&workspace, "apps", &resources);
    let ran = workspace.apply(NODE, 1);
    for words in [
        "`restart a`, failed",
        "gave up",
        "a.service is back in its previous state",
        "new.service is back in its previous state",
        "performed meanwhile: 3 `write /etc/b`, 4 `restart b`",
    ] {
        assert!(ran.stderr.contains(words), "{words} in\n{}", ran.stderr);
    }
    let state = "cat /etc/a /etc/b; systemctl is-active a b; ls -d /srv/later /srv/never /etc/new /etc/systemd/system/*/new.service /var/lib/suil/owed 2>/dev/null; true";
    assert_eq!(
        run_on_node(NODE, state),
        "exec sleep infinity\nexec sleep infinity # new\nactive\nactive\n/srv/later\n"
    );
    assert_eq!(workspace.outcome(NODE), "failed");
}

#[test]
#[ignore = "needs the fleet"]
fn no_operation_starts_after_a_watch_has_failed() {
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.role("modules: [apps]\n");
    // The validation of the file ends only when the node knows the verdict.
    let resources = r#"app("a", "until [ -e /srv/asked ]; do sleep 0.1; done; exit 1", watch_time = "2m") + [
        file("/srv/slow", content = "", validate = "touch /srv/asked; until [ -e /run/suil-*/halt ]; do sleep 0.1; done; true %s"),
        directory("/srv/never")]"#;
    write_module(&workspace, "apps", resources);
    let ran = workspace.apply(NODE, 1);
    assert!(ran.stderr.contains("performed meanwhile: 4 `write /srv/slow`\n"), "{}", ran.stderr);
    assert_eq!(run_on_node(NODE, "ls -d /srv/slow /srv/never /etc/a 2>/dev/null; true"), "/srv/slow\n");
}

/// Starts services that read `/etc/shared`. If the file names one of them, that service runs `last_words` and fails.
/// Each later start creates `/run/restarted-NAME`.
fn start_readers(names: &str, last_words: &str) -> FleetWorkspace {
    let script = format!(
        r#"cat >/root/reader <<'END'
touch /run/restarted-$1
[ -e /run/failing-$1 ] || exec /bin/sleep infinity
{last_words}
exit 1
END
echo old >/etc/shared
for name in {names}; do cat >/etc/systemd/system/$name.service <<'END'
[Service]
ExecStartPre=/bin/sh -c 'rm -f /run/failing-%N; ! grep -q bad-%N /etc/shared || touch /run/failing-%N'
ExecStart=/bin/sh /root/reader %N
END
done
systemctl start {names}"#
    );
    run_on_node(NODE, &script);
    for name in names.split(' ') {
        wait_for_success(NODE, &format!("rm /run/restarted-{name}"));
    }
    extend_watches_for_failing_services(NODE);
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.role("modules: [apps]\n");
    workspace
}

#[test]
#[ignore = "needs the fleet"]
fn a_second_rollback_does_not_bring_back_what_the_first_has_undone() {
    let workspace = start_readers("a b", "until [ -e /run/restarted-b ]; do /bin/sleep 0.1; done");
    let resources = r#"[line("/etc/shared", line = "bad-a bad-b"), line("/etc/shared", line = "fine"),
        service("a", running = True, restart_on = ["line /etc/shared: fine"]),
        service("b", running = True, restart_on = ["line /etc/shared: bad-a bad-b"])]"#;
    write_module(&workspace, "apps", resources);
    let ran = workspace.apply(NODE, 1);
    assert_eq!(
        run_on_node(NODE, "cat /etc/shared; systemctl is-active a b"),
        "old\nactive\nactive\n",
        "{}",
        ran.stderr
    );
}

#[test]
#[ignore = "needs the fleet"]
fn a_service_that_would_get_mixed_files_waits_for_the_verdict() {
    // On purpose: a suil that does not wait would restart `b` in this time. No event shows that it waits.
    let workspace = start_readers("a b", "/bin/sleep 2");
    let resources = r#"[file("/etc/shared", content = "bad-a"), file("/etc/own", content = ""),
        service("a", running = True, restart_on = ["file /etc/shared"]),
        service("b", running = True, restart_on = ["file /etc/shared", "file /etc/own"])]"#;
    write_module(&workspace, "apps", resources);
    workspace.suil(&["apply", "--node", NODE, "--confirm", "--take-over", "a", "--take-over", "b"]).expect(1);
    assert_eq!(read_order(&workspace, &["a", "b"]), ">a <a");
}

#[test]
#[ignore = "needs the fleet"]
fn a_service_that_restarts_with_its_dependency_has_not_failed() {
    let workspace = start_readers("web db", "");
    // The watch of `web` lasts until the restart of `db` has begun.
    let wait = "until [ -e /run/db-begun ]; do /bin/sleep 0.1; done";
    before_each_sleep(NODE, &format!("case $1 in 0 | 1) {wait} ;; esac"));
    // On purpose: the restart of `db` is slow, so that the watch sees `web` while it is down.
    let units = r"printf 'ExecStartPre=/bin/touch /run/db-begun\nExecStartPre=/bin/sleep 3\n' >>db.service; printf '[Unit]\nRequires=db.service\nAfter=db.service\n' >>web.service";
    run_on_node(NODE, &format!("cd /etc/systemd/system; {units}; systemctl daemon-reload"));
    let resources = r#"[
        file("/etc/web", content = ""), service("web", running = True, restart_on = ["file /etc/web"]),
        file("/etc/db", content = ""), service("db", running = True, restart_on = ["file /etc/db"])]"#;
    write_module(&workspace, "apps", resources);
    workspace.apply(NODE, 0);
    let order = read_order(&workspace, &["web", "db"]);
    assert!(order.starts_with(">web >db "), "{order}");
}

#[test]
#[ignore = "needs the fleet"]
fn the_watch_begins_again_after_a_quick_restart_with_a_dependency() {
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.role("modules: [apps]\n");
    write_module(&workspace, "apps", r#"app("db", GOOD, watch_time = 0) + app("web", GOOD, watch_time = 0)"#);
    workspace.apply(NODE, 0);
    run_on_node(
        NODE,
        r"cd /etc/systemd/system; mkdir web.service.requires; ln -s ../db.service web.service.requires; systemctl daemon-reload",
    );
    // The seconds of the watch pass at once, and each leaves a file. `db` restarts in the 10th second. The second life of
    // `web` ends in the 65th, after the first watch would have ended.
    before_each_sleep(
        NODE,
        r#"if [ "$1" = 1 ]; then
    echo >>/run/seconds; second=$(wc -l </run/seconds); touch /run/second-$second
    until [ $second != 10 ] || { [ -e /run/second-life ] && systemctl is-active -q web; }; do /bin/sleep 0.1; done
    until [ $second != 65 ] || systemctl is-failed -q web; do /bin/sleep 0.1; done
    exit
fi"#,
    );
    let resources = r#"app("web", "[ ! -e /run/second-10 ] || touch /run/second-life; until [ -e /run/second-65 ]; do sleep 0.1; done; exit 1", watch_time = 60)
        + [file("/srv/slow", content = "", validate = "until [ -e /run/second-10 ]; do sleep 0.1; done; true %s")]
        + app("db", GOOD + " # new", watch_time = 0)"#;
    write_module(&workspace, "apps", &format!("({resources})"));
    let ran = workspace.apply(NODE, 1);
    assert!(ran.stderr.contains("web.service is back in its previous state"), "{}", ran.stderr);
}

#[test]
#[ignore = "needs the fleet"]
fn the_watch_ends_if_a_dependency_crashes_in_a_loop() {
    let workspace = FleetWorkspace::new(&[NODE]);
    workspace.role("modules: [apps]\n");
    write_module(&workspace, "apps", r#"app("db", GOOD, watch_time = 0) + app("web", GOOD, watch_time = 0)"#);
    workspace.apply(NODE, 0);
    run_on_node(
        NODE,
        r"cd /etc/systemd/system; mkdir web.service.requires db.service.d; ln -s ../db.service web.service.requires
        printf '[Unit]\nStartLimitIntervalSec=0\n[Service]\nRestart=on-failure\n' >db.service.d/loop.conf
        systemctl daemon-reload",
    );

    // On purpose: each life of `db` ends before the watch of `web` does.
    write_module(&workspace, "apps", r#"app("db", "sleep 2; exit 1") + app("web", GOOD + " # new")"#);
    let ran = workspace.apply(NODE, 1);
    assert!(ran.stderr.contains("a unit that it depends on keeps restarting"), "{}", ran.stderr);
    assert_eq!(run_on_node(NODE, "systemctl is-active db web; cat /etc/db"), "active\nactive\nexec sleep infinity\n");
}

#[test]
#[ignore = "needs the fleet"]
fn services_that_ended_with_a_failed_one_run_again_after_its_rollback() {
    let workspace = start_readers("db web idle", "until [ -e /run/restarted-web ]; do /bin/sleep 0.1; done");
    let bind = r"printf '[Unit]\nBindsTo=db.service\n' | tee -a web.service >>idle.service; systemctl daemon-reload";
    run_on_node(NODE, &format!("cd /etc/systemd/system; {bind}"));
    let resources = r#"[file("/etc/shared", content = "bad-db"), service("db", running = True, restart_on = ["file /etc/shared"]),
        file("/etc/web", content = ""), service("web", running = True, restart_on = ["file /etc/web"])]"#;
    write_module(&workspace, "apps", resources);
    let ran = workspace.suil(&["apply", "--node", NODE, "--confirm", "--take-over", "db"]).expect(1);
    assert!(!ran.stderr.contains("of this run failed"), "{}", ran.stderr);
    assert_eq!(run_on_node(NODE, "systemctl is-active db web idle; true"), "active\n".repeat(3), "{}", ran.stderr);
}
