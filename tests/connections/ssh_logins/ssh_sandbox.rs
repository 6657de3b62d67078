//! A workspace with an ssh configuration, an agent and an sshd of its own.

use crate::common::processes::{CommandOutput, wait_until};
use parking_lot::Mutex;
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::os::fd::OwnedFd;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;

/// Its nodes `node`, `node2` and `node3` all lead to its server. `setup.sh` has its files.
pub struct SshSandbox {
    folder: tempfile::TempDir,
    pub port: u16,
    agent: Child,
    addresses: Vec<SocketAddr>,
    /// `None` after the end of the test.
    connections: Arc<Mutex<Option<Vec<TcpStream>>>>,
}

impl SshSandbox {
    pub fn new(setup: &str) -> SshSandbox {
        let folder = tempfile::tempdir().expect("a folder");
        let socket = folder.path().join("agent");
        let mut agent = Command::new("ssh-agent");
        agent.args(["-D", "-a"]).arg(&socket).envs([("SSH_ASKPASS", "false"), ("SSH_ASKPASS_REQUIRE", "force")]);
        let agent = agent.stdout(Stdio::null()).stderr(Stdio::null()).spawn().expect("ssh-agent");
        let connections = Arc::new(Mutex::new(Some(Vec::new())));
        let mut sandbox = SshSandbox { folder, port: 0, agent, addresses: Vec::new(), connections };
        sandbox.port = sandbox.listen("127.0.0.1", 0);
        sandbox.shell("begin");
        wait_until("the agent listens", || socket.exists());
        sandbox.shell(setup);
        sandbox
    }

    /// Serves `port`, or a free one for 0, and returns it. Each connection gets an sshd that reads the configuration again.
    pub fn listen(&mut self, host: &str, port: u16) -> u16 {
        let listener = TcpListener::bind((host, port)).expect("a port");
        let address = listener.local_addr().expect("an address");
        self.addresses.push(address);
        let (folder, connections) = (self.path().to_owned(), self.connections.clone());
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let copy = || stream.try_clone().expect("a copy");
                let Some(()) = connections.lock().as_mut().map(|all| all.push(copy())) else { return };
                let mut sshd = Command::new("/usr/sbin/sshd");
                sshd.args(["-i", "-f"]).arg(folder.join("all_sshd_config")).arg("-E").arg(folder.join("log"));
                sshd.stdin(OwnedFd::from(copy())).stdout(OwnedFd::from(copy())).stderr(Stdio::null());
                std::thread::spawn(move || {
                    sshd.status().expect("sshd");
                    stream.shutdown(Shutdown::Both)
                });
            }
        });
        address.port()
    }

    pub fn path(&self) -> &Path {
        self.folder.path()
    }

    pub fn command(&self, program: &str, args: &[&str]) -> Command {
        let mut command = Command::new(program);
        command.args(args).current_dir(self.path()).stdin(Stdio::null()).env_clear();
        command.env("PATH", format!("{}/bin:/usr/bin:/bin", self.path().display())).env("PORT", self.port.to_string());
        command.env("HOME", self.path()).env("SSH_AUTH_SOCK", self.path().join("agent")).env("COLUMNS", "80");
        command
    }

    /// Runs a script with the functions of `setup.sh`, and returns its output.
    #[track_caller]
    pub fn shell(&self, script: &str) -> String {
        let script = format!("{}\n{script}", include_str!("setup.sh"));
        run_to_end(&mut self.command("sh", &["-c", &script])).expect(0).stdout
    }

    pub fn suil(&self, args: &[&str]) -> Command {
        self.command(env!("CARGO_BIN_EXE_suil"), args)
    }

    pub fn run(&self, nodes: &str, command: &str) -> CommandOutput {
        run_to_end(&mut self.suil(&["run", "--node", nodes, "--", command]))
    }

    /// The rest of each line in the server's log that contains `text`.
    pub fn find_in_log(&self, text: &str) -> Vec<String> {
        let log = std::fs::read_to_string(self.path().join("log")).unwrap_or_default();
        log.lines().filter_map(|line| Some(line.split_once(text)?.1.to_owned())).collect()
    }
}

impl Drop for SshSandbox {
    /// Master connections end when their connection is cut.
    fn drop(&mut self) {
        for stream in self.connections.lock().take().into_iter().flatten() {
            let _ = stream.shutdown(Shutdown::Both);
        }
        for address in &self.addresses {
            let _ = TcpStream::connect(address);
        }
        let _ = self.agent.kill();
        let _ = self.agent.wait();
    }
}

pub fn run_to_end(command: &mut Command) -> CommandOutput {
    command.output().expect("the program starts").into()
}

/// Checks that suil failed, with all of `texts` in its message.
#[track_caller]
pub fn expect_failure(output: CommandOutput, texts: &[&str]) {
    let message = output.expect(1).stderr;
    assert!(texts.iter().all(|text| message.contains(text)), "{texts:?}\n{message}");
}
