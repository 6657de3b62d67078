//! Tests that the real cron runs the command that the user wrote.

use crate::common::fleet::{FleetWorkspace, install_package, run_on_node, wait_for_success};

#[test]
#[ignore = "needs the fleet"]
fn cron_gets_backslashes_long_commands_and_sources_as_they_are_written() {
    let workspace = FleetWorkspace::new(&["debian1"]);
    install_package("debian1", "cron");
    let long_word = "x".repeat(1100);
    workspace.write("files/job", "\u{feff}@reboot root echo source >/srv/4\r\n");
    workspace.role(&format!(
        r#"modules: [resources]
resources:
  cron backslashes:
    schedule: "@reboot"
    command: printf '%s \%s\n' '\\files\backup' a >/srv/1
  cron long: {{schedule: "@reboot", command: echo {long_word} >/srv/2}}
  cron spaces: {{schedule: "@reboot", command: 'echo "<$A>" >/srv/3', environment: ["A= a "]}}
  cron source: {{source: job}}
"#
    ));
    workspace.apply("debian1", 0);

    run_on_node("debian1", "rm -f /run/crond.reboot; systemctl restart cron");
    wait_for_success("debian1", "cd /srv && test -s 1 -a -s 2 -a -s 3 -a -s 4");
    assert_eq!(run_on_node("debian1", "cat /srv/[1-4]"), format!("\\\\files\\backup a\n{long_word}\n< a >\nsource\n"));
}
