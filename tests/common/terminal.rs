//! Runs a program at a terminal of 80 columns, with `script` of util-linux.

use crate::common::processes::wait_until;
use std::io::Write;
use std::os::unix::fs::{MetadataExt, chown};
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};
use suil_base::core::shell;

pub struct TerminalSession {
    child: Child,
    /// Contains the output, the name of the terminal, and its modes at the end.
    folder: tempfile::TempDir,
    /// The length of the output that was waited for.
    seen: usize,
}

impl TerminalSession {
    /// Starts the program of `command`, with its arguments, folder and variables. A `Command` does not tell its user,
    /// so the owner of the folder runs it. As root, a local node would share this machine's lists with other runs.
    pub fn start(command: &Command) -> TerminalSession {
        let folder = tempfile::tempdir().expect("a folder");
        let words = [command.get_program()].into_iter().chain(command.get_args());
        let (words, at) = (shell::join(words.map(|word| word.to_str().expect("UTF-8"))), folder.path().display());
        let line =
            format!("trap : INT; stty cols 80 rows 24; tty >{at}/name; {words}; s=$?; stty >{at}/modes; exit $s");
        let mut script = Command::new("script");
        script.args(["-qec", &line, "/dev/null"]).env_clear().envs([("TERM", "xterm"), ("PATH", "/usr/bin:/bin")]);
        // A pager would wait for a key as soon as the output outgrows the screen.
        script.env("PAGER", "");
        script.envs(command.get_envs().filter_map(|(name, value)| Some((name, value?))));
        script.stdin(Stdio::piped()).stdout(std::fs::File::create(folder.path().join("output")).expect("a file"));

        let workspace = command.get_current_dir().expect("a folder");
        script.current_dir(workspace);
        if rustix::process::getuid().is_root() {
            let owner = workspace.metadata().expect("an owner");
            chown(folder.path(), Some(owner.uid()), Some(owner.gid())).expect("an owner");
            script.uid(owner.uid()).gid(owner.gid());
        }
        TerminalSession { child: script.spawn().expect("script"), folder, seen: 0 }
    }

    fn read(&self, file: &str) -> String {
        String::from_utf8_lossy(&std::fs::read(self.folder.path().join(file)).expect("a file")).into_owned()
    }

    /// Waits until `text` appears after the text that was waited for last.
    pub fn wait_for(&mut self, text: &str) {
        wait_until(text, || {
            let has_ended = self.child.try_wait().expect("a status").is_some();
            let found = self.read("output")[self.seen..].find(text);
            assert!(found.is_some() || !has_ended, "the program ended without `{text}`");
            found.inspect(|at| self.seen += at + text.len()).is_some()
        });
    }

    /// Waits for a question whose answer is not shown.
    pub fn wait_for_secret(&mut self, question: &str) {
        self.wait_for(question);
        wait_until("the echo is off", || {
            let modes = Command::new("stty").args(["-F", self.read("name").trim()]).output().expect("stty");
            !has_echo(&String::from_utf8_lossy(&modes.stdout))
        });
    }

    pub fn type_keys(&mut self, keys: &str) {
        self.child.stdin.as_mut().expect("stdin").write_all(keys.as_bytes()).expect("typed");
    }

    pub fn answer(&mut self, question: &str, answer: &str) {
        self.wait_for(question);
        self.type_keys(&format!("{answer}\n"));
    }

    pub fn answer_secret(&mut self, question: &str, answer: &str) {
        self.wait_for_secret(question);
        self.type_keys(&format!("{answer}\n"));
    }

    /// Waits for the end with this exit code, checks that the echo is on, and returns the output.
    #[track_caller]
    pub fn finish(mut self, status: i32) -> String {
        wait_until("the program ends", || self.child.try_wait().expect("a status").is_some());
        assert_eq!(self.child.wait().expect("a status").code(), Some(status));
        assert!(has_echo(&self.read("modes")), "the echo is still off");
        self.read("output")
    }
}

fn has_echo(modes: &str) -> bool {
    !modes.split_whitespace().any(|mode| mode == "-echo")
}

impl Drop for TerminalSession {
    #[allow(clippy::print_stderr, reason = "shows the screen of a failed test")]
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
        if std::thread::panicking() {
            eprintln!("{}", self.read("output"));
        }
    }
}
