//! Two colleagues change one node, one with this build of suil and one with a released version. `RELEASED_SUIL` names that program.

use super::sample_services::{SampleService, declare, start_services};
use super::takeovers::{NODE, assert_has};
use crate::common::fleet::{FleetWorkspace, file_exists, run_on_node};
use crate::common::processes::{CommandOutput, wait_until};
use std::process::{Command, Stdio};

const THIS_BUILD: &str = env!("CARGO_BIN_EXE_suil");
/// An entry that neither version knows.
const LATER_ENTRY: &str = "later_kind\t{}\tmade";

fn find_released_suil() -> String {
    std::env::var("RELEASED_SUIL").expect("RELEASED_SUIL names a released suil; `.ci/long versions` builds one")
}

struct Colleague<'a> {
    program: &'a str,
    workspace: &'a FleetWorkspace,
}

impl Colleague<'_> {
    /// Each command begins as in a new clone, so that it knows only what the node remembers.
    fn build_command(&self, args: &[&str]) -> Command {
        for folder in [".runs", "facts"].map(|name| self.workspace.path().join(name)) {
            if folder.exists() {
                std::fs::remove_dir_all(folder).expect("a removed folder");
            }
        }

        let mut command = Command::new(self.program);
        command.args(args).args(["--node", NODE]).current_dir(self.workspace.path()).stdin(Stdio::null());
        command
    }

    #[track_caller]
    fn run(&self, args: &[&str], exit: i32) -> CommandOutput {
        CommandOutput::from(self.build_command(args).output().expect("suil runs")).expect(exit)
    }

    /// Kills an apply between the change of a file and the restart that it triggers.
    fn kill_before_restart(&self) {
        run_on_node(NODE, "mkfifo /run/pause");
        let mut command = self.build_command(&["apply", "--confirm"]);
        let mut suil = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().expect("suil starts");

        wait_until("the run pauses", || file_exists(NODE, "/run/paused"));
        suil.kill().and_then(|()| suil.wait()).expect("suil ends");

        run_on_node(NODE, "timeout 5 sh -c 'echo >/run/pause'; rm /run/pause");
        wait_until("the session has ended", || !file_exists(NODE, "/run/suil.lock"));
    }
}

/// The service restarts for its configuration, and for the file `/srv/extra` if the data has it.
fn declare_shop(workspace: &FleetWorkspace, conf: &str, has_extra_file: bool) {
    let (extra_file, extra_trigger) =
        if has_extra_file { ("file('/srv/extra', content = 'extra'),", "'file /srv/extra'") } else { ("", "") };

    let resources = format!(
        r"
        file('/etc/shop.conf', content = '{conf}'),
        file('/srv/shop.code', content = '1'),
        file('/srv/shop.data', content = '1'),
        {extra_file}
        unit('shop.service', content = '[Service]\nExecStart=/usr/bin/python3 /opt/sample.py shop 8101\n[Install]\nWantedBy=multi-user.target\n'),
        command('pause', run = 'touch /run/paused; cat /run/pause; false', only_if = 'test -p /run/pause', undo = 'true'),
        command('copy', run = 'cp /etc/shop.conf /srv/copy', triggered_by = ['file /etc/shop.conf'], undo = 'true'),
        service('shop', running = True, enabled = True, restart_on = ['file /etc/shop.conf', {extra_trigger}]),
        health_check('shop-page', url = 'http://127.0.0.1:8101/'),
        "
    );
    declare(workspace, &[], &resources);
}

fn list_open_work() -> String {
    run_on_node(NODE, "ls /var/lib/suil | grep -oE '^(owed|unproven)' || true")
}

fn read_list() -> String {
    run_on_node(NODE, "cat /var/lib/suil/managed")
}

fn take_turns(first_program: &str, second_program: &str) {
    let workspace = start_services(&[NODE], &[]);
    run_on_node(NODE, "rm -rf /var/lib/suil");
    let [first, second] = [first_program, second_program].map(|program| Colleague { program, workspace: &workspace });
    let shop = SampleService::new("shop", 8101);

    // The first colleague leaves an unproven run, a pending restart and a pending command.
    declare_shop(&workspace, "old", true);
    first.run(&["apply", "--confirm"], 0);
    run_on_node(NODE, &format!("echo '{LATER_ENTRY}\t{NODE}' >>/var/lib/suil/managed"));
    declare_shop(&workspace, "new", true);
    first.kill_before_restart();
    assert_eq!([list_open_work(), shop.request(NODE)], ["owed\nunproven\n", "200 old, 1"]);

    // The second one finds them, and finishes the work.
    let plan = second.run(&["plan", "--detailed-exitcode"], 2);
    assert_has(&plan.stdout, &["unproven on", "restart shop", "ended between `write /etc/shop.conf` and `run copy`"]);
    let (_, unproven) = plan.stdout.split_once("unproven on").expect("an unproven run");
    let killed_run = unproven.split_whitespace().skip_while(|word| *word != "run").nth(1).expect("its id");

    second.run(&["apply", "--confirm"], 0);
    assert_eq!([list_open_work(), shop.request(NODE)], ["", "200 new, 1"]);
    assert_eq!(run_on_node(NODE, "cat /srv/copy"), "new");

    // The versions agree on every entry, so an idle run of the other one writes nothing.
    let list = read_list();
    assert_has(&first.run(&["apply", "--confirm"], 0).stdout, &["nothing to do"]);
    assert_eq!(read_list(), list);

    // Only the node still knows that suil made the file, and that the file triggers a restart.
    declare_shop(&workspace, "new", false);
    for (pruning, undoing) in [(&second, &second), (&second, &first), (&first, &second)] {
        assert_has(&pruning.run(&["apply", "--prune", "--confirm"], 0).stdout, &["remove /srv/extra", "restart shop"]);
        assert!(!file_exists(NODE, "/srv/extra"));

        undoing.run(&["undo", "--confirm"], 0);
        assert_eq!(run_on_node(NODE, "cat /srv/extra"), "extra");
    }

    // The second colleague takes back the killed run of the first.
    second.run(&["undo", killed_run, "--confirm"], 0);
    assert_eq!([list_open_work(), shop.request(NODE)], ["", "200 old, 1"]);

    declare_shop(&workspace, "old", true);
    for colleague in [&first, &second] {
        assert_eq!(colleague.run(&["plan", "--detailed-exitcode"], 0).stderr, "");
    }
    assert_eq!(read_list().matches(LATER_ENTRY).count(), 1);
}

#[test]
#[ignore = "needs the fleet and a released suil"]
fn this_build_continues_the_work_of_a_released_version() {
    take_turns(&find_released_suil(), THIS_BUILD);
}

#[test]
#[ignore = "needs the fleet and a released suil"]
fn a_released_version_continues_the_work_of_this_build() {
    take_turns(THIS_BUILD, &find_released_suil());
}
