//! Tests when systemd runs the job of a `timer` whose data changes.

use crate::common::fleet::{FleetWorkspace, run_on_node, wait_for_success};

const NODE: &str = "debian1";

fn apply_timer(workspace: &FleetWorkspace, schedule: &str) {
    workspace.role(&format!(
        "modules: [resources]\nresources:\n  timer job: {{command: 'echo >>/root/runs', {schedule}}}\n"
    ));
    workspace.apply(NODE, 0);
}

/// Reloads systemd, waits until the line of the timer in `list-timers` matches `next_run`, and counts the runs so far.
fn count_runs(next_run: &str) -> String {
    run_on_node(NODE, "systemctl daemon-reload");
    wait_for_success(NODE, &format!("systemctl list-timers --all job.timer | grep -E '{next_run}'"));
    wait_for_success(NODE, "[ $(systemctl show -P ActiveState job.service) = inactive ]");
    run_on_node(NODE, "wc -l </root/runs")
}

#[test]
#[ignore = "needs the fleet"]
fn a_changed_timer_gets_its_new_times_and_no_extra_run() {
    let workspace = FleetWorkspace::new(&[NODE]);
    apply_timer(&workspace, "every: 10h");
    assert_eq!(count_runs(" 9h"), "1\n");

    apply_timer(&workspace, "every: 20h");
    assert_eq!(count_runs(" 19h"), "1\n");

    apply_timer(&workspace, "on_boot: 1s");
    apply_timer(&workspace, "on_boot: 1s, description: changed");
    assert_eq!(count_runs("^(-|n/a) "), "1\n");

    // A timer without a run left needs a restart for a new schedule.
    apply_timer(&workspace, "on_calendar: '2099-01-01'");
    assert_eq!(count_runs("2099-01-01"), "1\n");
}

#[test]
#[ignore = "needs the fleet"]
fn a_new_time_that_has_just_passed_is_not_caught_up_on() {
    let workspace = FleetWorkspace::new(&[NODE]);
    apply_timer(&workspace, "on_calendar: '2099-01-01', persistent: yes");
    run_on_node(
        NODE,
        "touch /root/runs; systemctl stop job.timer; touch -d '3 days ago' /var/lib/systemd/timers/stamp-job.timer; systemctl start job.timer",
    );

    let yesterday = run_on_node(NODE, "date -d yesterday +%F");
    apply_timer(&workspace, &format!("on_calendar: ['{}', '2098-01-01'], persistent: yes", yesterday.trim()));
    assert_eq!(count_runs("2098-01-01"), "0\n");
}

#[test]
#[ignore = "needs the fleet"]
fn a_new_time_since_the_start_of_the_timer_is_not_caught_up_on() {
    let workspace = FleetWorkspace::new(&[NODE]);
    apply_timer(&workspace, "on_calendar: '2099-01-01'");

    let passed = run_on_node(NODE, "touch /root/runs; date -d '+1 second' '+%F %T'");
    let passed = passed.trim();
    wait_for_success(NODE, &format!("[ $(date +%s) -gt $(date -d '{passed}' +%s) ]"));

    apply_timer(&workspace, &format!("on_calendar: ['{passed}', '2098-01-01']"));
    assert_eq!(count_runs("2098-01-01"), "0\n");
    assert_eq!(run_on_node(NODE, "systemctl is-enabled job.timer"), "enabled\n");
}
