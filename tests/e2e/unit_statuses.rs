//! Tests what `suil status` says about units. `runs::local_runs::node_status` has the health checks.

use super::takeovers::{NODE, assert_has, start_web_service};
use crate::common::fleet::run_on_node;

#[test]
#[ignore = "needs the fleet"]
fn status_names_the_failed_units_and_timers_of_suil() {
    let workspace = start_web_service();
    workspace.role(
        "modules: [resources]
resources:
  service web: {running: yes}
  timer dump: {on_calendar: yearly, command: /bin/false}
  timer tidy: {on_calendar: yearly, command: /bin/true}
",
    );
    workspace.apply(NODE, 0);
    let read_status = |exit| workspace.suil(&["status", "--detailed-exitcode"]).expect(exit).stdout;

    run_on_node(NODE, "systemd-run -q --wait --unit foreign false || systemctl is-failed foreign");
    assert_has(&read_status(0), &["debian1  well"]);

    run_on_node(NODE, "systemctl start dump; systemctl stop tidy.timer web");
    let list_state =
        || run_on_node(NODE, "find /var/lib/suil -printf '%p %T@\\n' | sort; systemctl is-active web || :");
    let before = list_state();
    let faults = ["dump.service has failed", "tidy.timer is not running", "web.service is not running"];
    assert_has(&read_status(2), &faults);
    assert_eq!(list_state(), before);

    run_on_node(NODE, "systemctl disable -q tidy.timer");
    assert_has(&read_status(2), &faults);
    run_on_node(NODE, "systemctl enable -q tidy.timer");

    // The node itself remembers the timers.
    workspace.role("modules: [resources]\nresources:\n  service web: {running: no}\n");
    let status = read_status(2);
    assert_has(&status, &faults[..2]);
    assert!(!status.contains("web.service"), "{status}");
}
