//! Tests that adjacent changes of units share one `daemon-reload`, and that systemd still knows each file in time.

use super::node_story::{NODE, NodeStory};
use crate::common::fleet::run_on_node;

fn declare_units(story: &NodeStory, description: &str, more: &[&str]) {
    let content = format!(r"[Unit]\nDescription={description}\n[Service]\nExecStart=/bin/sleep infinity\n");
    let units = ["a", "b", "c", "d"].map(|name| format!(r#"unit {name}.service: {{content: "{content}"}}"#));
    story.declare_resources(1, &[&units.each_ref().map(String::as_str), more].concat());
}

#[test]
#[ignore = "needs the fleet"]
fn a_change_an_undo_and_a_prune_of_four_units_each_need_one_reload() {
    let story = NodeStory::start();
    let read_reloads = || run_on_node(NODE, "journalctl --sync; journalctl _PID=1").matches("Reloading").count();
    let count_reloads = |words: &str| {
        let earlier = read_reloads();
        story.run(words, 0, &[]);
        read_reloads() - earlier
    };
    let read_descriptions = || run_on_node(NODE, "systemctl show --value -p Description a b c d | xargs");

    declare_units(&story, "old", &[]);
    story.apply(&[]);
    story.check("systemctl start a b c d");

    declare_units(&story, "new", &[]);
    assert_eq!(count_reloads("apply --confirm"), 1);
    assert_eq!(read_descriptions(), "new new new new\n");

    assert_eq!(count_reloads("undo --confirm"), 1);
    assert_eq!(read_descriptions(), "old old old old\n");

    // Each running service has a reload of its own before its stop.
    story.check("systemctl stop a b c d");
    story.declare_resources(1, &["directory /srv:"]);
    assert_eq!(count_reloads("apply --confirm"), 1);
    assert_eq!(read_descriptions(), "a.service b.service c.service d.service\n");
}

#[test]
#[ignore = "needs the fleet"]
fn systemd_knows_the_earlier_files_after_a_failure() {
    let story = NodeStory::start();
    declare_units(&story, "old", &[]);
    story.apply(&[]);
    story.check("systemctl start a b c d; mkdir /etc/systemd/system/e.service.d; mount -r -t tmpfs none /etc/systemd/system/e.service.d");

    declare_units(&story, "new", &[r#"unit e.service.d/own.conf: {content: "[Unit]\n"}"#]);
    story.run("apply --confirm", 1, &["own.conf"]);
    let in_force = run_on_node(NODE, "systemctl show --value -p Description a b c d | xargs");
    assert_eq!(in_force, run_on_node(NODE, "sed -n s/Description=//p /etc/systemd/system/[a-d].service | xargs"));
}

#[test]
#[ignore = "needs the fleet"]
fn a_unit_outlives_the_removal_of_a_unit_that_it_no_longer_requires() {
    let story = NodeStory::start();
    let build_unit = |name: &str, lines: &str| {
        format!(r#"unit {name}.service: {{content: "[Unit]\n{lines}[Service]\nExecStart=/bin/sleep infinity\n"}}"#)
    };
    story
        .declare_resources(1, &[&build_unit("app", r"Requires=helper.service\n"), &build_unit("helper", "")])
        .apply(&[]);
    story.check("systemctl start app");

    story.declare_resources(1, &[&build_unit("app", ""), "unit helper.service: {ensure: absent}"]).apply(&[]);
    assert_eq!(run_on_node(NODE, "systemctl is-active app helper | xargs"), "active inactive\n");
}

#[test]
#[ignore = "needs the fleet"]
fn a_socket_does_not_revive_a_disabled_service_by_its_alias() {
    let story = NodeStory::start();
    story.declare_resources(1, &["package rsyslog:", "service rsyslog: {running: yes, enabled: yes}"]).apply(&[]);
    story.declare_resources(1, &["package rsyslog:", "service rsyslog: {running: no, enabled: no}"]).apply(&[]);
    story.check("! pgrep rsyslogd");
}
