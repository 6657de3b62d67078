//! The nodes of the fleet (`tests/fleet`), and a workspace for them.

pub use crate::common::borrowed_nodes::{fleet_dir, node_address, run_on_console};
use crate::common::files::write_file;
use crate::common::processes::CommandOutput;
use std::fs;
use std::path::Path;
use std::process::{Child, Command, Output, Stdio};

/// Runs a command on a node as root, outside suil.
pub fn run_on_node(node: &str, command: &str) -> String {
    let mut output = ssh(node, command);
    for _ in 0..100 {
        // sshd does not listen for a moment after a reload; in that case the command did not run.
        if output.status.code() != Some(255) || !String::from_utf8_lossy(&output.stderr).contains("Connection refused")
        {
            break;
        }
        std::thread::sleep(std::time::Duration::from_millis(100));
        output = ssh(node, command);
    }
    assert!(output.status.success(), "`{command}` on {node}: {}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// The tests log in thousands of times. `ssh_logins` and `fleet_sessions` use the default key exchange.
pub const QUICK_EXCHANGE: &str = "KexAlgorithms=curve25519-sha256";

fn ssh(node: &str, command: &str) -> Output {
    let (user, command) = match node.starts_with("cloud") {
        true => ("deploy", &*format!("sudo bash -c {}", suil_base::core::shell::quote(command))),
        false => ("root", command),
    };
    let login = format!("{user}@{}", node_address(node));
    Command::new("ssh")
        .arg("-F")
        .arg(fleet_dir().join("ssh_config"))
        .args(["-o", "BatchMode=yes", "-o", QUICK_EXCHANGE, &login, command])
        .stdin(Stdio::null())
        .output()
        .expect("ssh runs")
}

/// Waits until a node's sshd answers; panics after a minute.
pub fn wait_for_sshd(node: &str) {
    let address = format!("{}:22", node_address(node)).parse().expect("an address");
    for _ in 0..600 {
        let second = std::time::Duration::from_secs(1);
        if std::net::TcpStream::connect_timeout(&address, second).is_ok() {
            return;
        }
        std::thread::sleep(std::time::Duration::from_millis(100));
    }
    panic!("{node} has no sshd again");
}

/// Waits up to a minute until a command succeeds on the node.
pub fn wait_for_success(node: &str, command: &str) {
    run_on_node(node, &format!("for _ in $(seq 1200); do {command} && exit; sleep 0.05; done; exit 1"));
}

/// Makes each `sleep` on the node run `script` first, with the seconds in `$1`. suil's watches and guards measure time
/// by counting these calls, so a test can count them too, or hold one back until an event. `script` may call `/bin/sleep`.
pub fn before_each_sleep(node: &str, script: &str) {
    let program = format!("#!/bin/sh\n{script}\nexec /bin/sleep \"$@\"");
    run_on_node(node, &format!("cat >/usr/local/bin/sleep <<'END'\n{program}\nEND\nchmod 755 /usr/local/bin/sleep"));
}

/// Keeps suil's watch of a service from running out while a service `NAME` with the file `/run/failing-NAME` is still up.
/// A long `watch_time` does the same, but a rollback would then take that long too.
pub fn extend_watches_for_failing_services(node: &str) {
    before_each_sleep(
        node,
        r#"case $1 in 0 | 1) for mark in /run/failing-*; do
    while [ -e "$mark" ] && systemctl is-active "${mark#*-}" | grep -qx 'active\|deactivating'; do /bin/sleep 0.1; done
done ;; esac"#,
    );
}

/// True if a node has this file.
pub fn file_exists(node: &str, path: &str) -> bool {
    run_on_node(node, &format!("[ ! -e {path} ] || echo yes")) == "yes\n"
}

/// A workspace in a folder of its own.
pub struct FleetWorkspace {
    folder: tempfile::TempDir,
}

impl FleetWorkspace {
    /// Creates a workspace with the role `web` for `nodes`. suil logs in as `deploy`.
    pub fn new(nodes: &[&str]) -> FleetWorkspace {
        let workspace = FleetWorkspace { folder: tempfile::tempdir().expect("a folder") };
        let fleet = fleet_dir();
        workspace.write(
            "data/common.yaml",
            &format!(
                "deployment:\n  ssh_user: deploy\n  ssh_key: {key}\n  ssh_options:\n    - UserKnownHostsFile={hosts}\n    - IdentitiesOnly=yes\n    - {QUICK_EXCHANGE}\n\
                 hierarchy:\n  - os/{{family}}/{{release}}.yaml\n  - roles/{{role}}.yaml\n  - nodes/{{node}}.yaml\n",
                key = fleet.join("key").display(),
                hosts = fleet.join("known_hosts").display(),
            ),
        );
        for node in nodes {
            workspace.node(node, &node_address(node), "");
        }
        workspace
    }

    pub fn node(&self, node: &str, host: &str, more: &str) {
        let text = format!("role: web\ndeployment:\n  ssh_host: {host}\n{more}");
        self.write(&format!("data/nodes/{node}.yaml"), &text);
    }

    pub fn role(&self, text: &str) {
        self.write("data/roles/web.yaml", text);
    }

    /// Adds a module `name` whose code is `main` and whose schema is `config`.
    pub fn module(&self, name: &str, config: &str, main: &str) {
        self.write(&format!("modules/{name}/code/config.star"), config);
        self.write(&format!("modules/{name}/code/main.star"), main);
    }

    pub fn write(&self, path: &str, text: &str) {
        write_file(self.path(), path, text);
    }

    pub fn path(&self) -> &Path {
        self.folder.path()
    }

    pub fn command(&self, args: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_suil"));
        command.args(args).current_dir(self.path()).stdin(Stdio::null());
        command.env_remove("SUIL_AGE_KEY").env_remove("SUIL_SUDO_PASSWORD");
        command
    }

    pub fn suil(&self, args: &[&str]) -> CommandOutput {
        CommandOutput::from(self.command(args).output().expect("suil runs"))
    }

    pub fn start(&self, args: &[&str]) -> Child {
        self.command(args).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("suil starts")
    }

    /// Gives the nodes these entries of `accounts.users`, applies them to `node`, and expects this exit code.
    pub fn apply_users(&self, node: &str, users: &str, exit: i32) -> CommandOutput {
        self.role(&format!("modules: [accounts]\naccounts: {{users: [{users}]}}\n"));
        self.apply(node, exit)
    }

    /// Applies the data to `node`, and expects this exit code.
    pub fn apply(&self, node: &str, exit: i32) -> CommandOutput {
        self.suil(&["apply", "--node", node, "--confirm"]).expect(exit)
    }

    pub fn read(&self, path: &str) -> String {
        fs::read_to_string(self.path().join(path)).unwrap_or_else(|e| panic!("{path}: {e}"))
    }

    /// Returns the outcome of a node in the last run, such as `done`.
    pub fn outcome(&self, node: &str) -> String {
        let summary: serde_json::Value =
            serde_saphyr::from_str(&self.read(".runs/latest/summary.yaml")).expect("a summary");
        summary["nodes"][node]["outcome"].as_str().unwrap_or("none").to_owned()
    }
}

/// A change of a node for a part of a test. It is undone when this is dropped.
pub struct NodeChange {
    node: String,
    command: String,
}

impl Drop for NodeChange {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            run_on_node(&self.node, &self.command);
        }
    }
}

/// Changes a node, and undoes the change with `back` when the result is dropped.
pub fn change_node(node: &str, command: &str, back: &str) -> NodeChange {
    run_on_node(node, command);
    NodeChange { node: node.to_owned(), command: back.to_owned() }
}

/// Adds a user with the fleet's key, this login shell and the sudo rule `rule`.
pub fn add_account(node: &str, name: &str, shell: &str, rule: &str) {
    run_on_node(
        node,
        &format!(
            "useradd -m -s {shell} {name} && install -d -m 700 -o {name} -g {name} /home/{name}/.ssh && \
             install -m 600 -o {name} -g {name} /root/.ssh/authorized_keys /home/{name}/.ssh/authorized_keys && \
             printf '%s\\n' '{name} {rule}' >/etc/sudoers.d/{name} && chmod 440 /etc/sudoers.d/{name}"
        ),
    );
}

/// A setting of a node with which the test hangs if suil waits for the time limit of a connection or a login.
pub const ENDLESS_LOGIN: &str = "  connect_timeout: 1h\n";

pub const SUDO_WITHOUT_PASSWORD: &str = "ALL=(ALL:ALL) NOPASSWD: ALL";

/// Installs a package on a node if it is missing.
pub fn install_package(node: &str, package: &str) {
    run_on_node(
        node,
        &format!(
            "command -v {package} >/dev/null || DEBIAN_FRONTEND=noninteractive apt-get -qq install -y {package} >/dev/null 2>&1 || \
             {{ apt-get -qq update && DEBIAN_FRONTEND=noninteractive apt-get -qq install -y {package}; }} >/dev/null"
        ),
    );
}

/// Returns the password of the user `ops`.
pub fn ops_password() -> String {
    fs::read_to_string(fleet_dir().join("ops-password")).expect("the fleet is up").trim().to_owned()
}
