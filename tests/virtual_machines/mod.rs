//! Tests on a virtual machine of `tests/fleet/vm`. They need root and take minutes, so they are ignored by default. Run
//! them with the parts `machines…` of `.ci/long`, or with `.ci/long only virtual_machines::NAME`.
//!
//! The tests overwrite the disks of `vm1` and `vm2`. `VM_DIR` names their folder.

mod kinds;
mod network;
mod selinux;
mod storage;
mod undone_files;
mod undone_firewall;
mod undone_network;
mod undone_runs;

use crate::common::fleet::FleetWorkspace;
use crate::common::processes::CommandOutput;
use parking_lot::{Mutex, MutexGuard};
use std::cell::Cell;
use std::process::{Command, Stdio};

/// The spare disks of a new machine.
const ALL_DISKS: &str = "b c d";

/// Returns `vm1`, or `vm2` for the second of the two tests that nextest runs at once.
fn choose_name() -> String {
    let slot = std::env::var("NEXTEST_TEST_GROUP_SLOT").ok().and_then(|slot| slot.parse::<u8>().ok());
    format!("vm{}", slot.unwrap_or(0) + 1)
}

/// A virtual machine, and a workspace in which it is the node `vm`. Only one test at a time has it.
struct Machine {
    workspace: FleetWorkspace,
    has_other_disks: Cell<bool>,
    _lock: MutexGuard<'static, ()>,
}

/// A saved state does not have the order of the disks, so the next test must not find the machine running with another one.
impl Drop for Machine {
    fn drop(&mut self) {
        if self.has_other_disks.get() {
            self.control("kill", &[]);
        }
    }
}

impl Machine {
    /// Returns the machine as it is after its first boot. suil logs in as `deploy`.
    fn fresh() -> Machine {
        Machine::start("base", "fresh")
    }

    /// The same with Debian's policy of SELinux, enforcing. It has nginx and PHP, but no `semanage`.
    fn enforcing() -> Machine {
        Machine::start("selinux", "enforcing")
    }

    /// Returns to the saved state `tag`, or makes it from new disks with this image.
    fn start(image: &str, tag: &str) -> Machine {
        static LOCK: Mutex<()> = Mutex::new(());
        let lock = LOCK.lock();
        let machine = Machine { workspace: FleetWorkspace::new(&[]), has_other_disks: Cell::new(false), _lock: lock };
        if machine.control("back", &[tag]).status != 0 {
            let reset = machine.command("reset", &[]).env("VM_IMAGE", image).output().expect("vm runs");
            CommandOutput::from(reset).expect(0);
            machine.control("save", &[tag]).expect(0);
        }
        let folder = std::env::var("VM_DIR").unwrap_or_else(|_| "/var/tmp/vm".to_owned());
        // All machines have the same address. `SetEnv` keeps them from sharing a master connection.
        let login = format!(
            "  ssh_key: {folder}/key\n  ssh_options: !replace\n    - UserKnownHostsFile={folder}/known_hosts\n    \
             - HostKeyAlias=vm\n    - IdentitiesOnly=yes\n    - KexAlgorithms=curve25519-sha256\n    - SetEnv=VM={}\n",
            choose_name()
        );
        machine.workspace.node("vm", "10.78.1.10", &login);
        machine
    }

    /// Builds the command `vm ACTION NAME ARGS…`, which runs in the workspace.
    fn command(&self, action: &str, args: &[&str]) -> Command {
        let mut command = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fleet/vm"));
        command.arg(action).arg(choose_name()).args(args);
        command.current_dir(self.workspace.path()).stdin(Stdio::null());
        command
    }

    /// Runs `vm ACTION NAME ARGS…`.
    fn control(&self, action: &str, args: &[&str]) -> CommandOutput {
        CommandOutput::from(self.command(action, args).output().expect("vm runs"))
    }

    /// Logs in as root, outside suil, and returns the output of a command that must succeed.
    fn run(&self, command: &str) -> String {
        self.control("ssh", &[command]).expect(0).stdout
    }

    /// Restarts the machine, and waits until a login works.
    fn reboot(&self) {
        self.control("reboot", &[]).expect(0);
    }

    /// Cuts the power, and starts the machine with these spare disks.
    fn restart_with_disks(&self, disks: &str) {
        self.control("kill", &[]).expect(0);
        self.has_other_disks.set(disks != ALL_DISKS);
        CommandOutput::from(self.command("up", &[]).env("VM_DISKS", disks).output().expect("vm runs")).expect(0);
    }

    /// Applies `role` as the node's data, and expects this exit code.
    fn apply(&self, role: &str, exit: i32) -> CommandOutput {
        self.workspace.role(role);
        self.control("net", &[env!("CARGO_BIN_EXE_suil"), "apply", "--node", "vm", "--confirm"]).expect(exit)
    }
}
