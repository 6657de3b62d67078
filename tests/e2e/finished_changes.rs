//! Tests the restarts of changes that were done between the plan and the apply. `runs::local_runs::waiting_nodes` has the commands.

use super::takeovers::{NODE, start_web_service};
use crate::common::fleet::{fleet_dir, run_on_node};

/// The cause is a group, because the time of a file would show the missing restart anyway.
const MAIN: &str = r#"
def resources(config):
    crew = group(config.crew)
    return [
        command("hurdle", run = "test -e /srv/open", unless = "test -e /srv/open"),
        crew,
        service("web", running = True, restart_on = [crew]),
    ]
"#;

#[test]
#[ignore = "needs the fleet"]
fn the_restart_of_a_finished_change_outlasts_a_failure() {
    let workspace = start_web_service();
    workspace.module("web", "Config = schema(crew = t.string())\n", MAIN);
    workspace.role("modules: [web]\nweb: {crew: one}\n");
    run_on_node(NODE, "touch /srv/open");
    workspace.apply(NODE, 0);

    let read_process = || run_on_node(NODE, "systemctl show -p MainPID web");
    let first_process = read_process();
    let hook = format!("ssh -F {}/ssh_config root@$SUIL_HOSTS groupadd two", fleet_dir().display());
    workspace.role(&format!("modules: [web]\nweb: {{crew: two}}\nbefore_batch: '{hook}'\n"));
    run_on_node(NODE, "rm /srv/open");
    workspace.apply(NODE, 1);
    assert_eq!((workspace.outcome(NODE), read_process()), ("failed".to_owned(), first_process.clone()));

    workspace.role("modules: [web]\nweb: {crew: two}\n");
    run_on_node(NODE, "touch /srv/open");
    workspace.apply(NODE, 0);
    assert_ne!(read_process(), first_process);
}
