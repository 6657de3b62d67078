//! Runs a program that may take minutes. It can be watched and interrupted, and continues if suil ends.
//!
//! Its output goes to files instead of pipes: if suil is killed, Terraform completes its apply and writes its state,
//! while a broken pipe would kill it in between. The files are locked as long as a process has them open, and the
//! program inherits them. So [`is_running`] can tell from the file alone whether the program is still running.

use super::log_tail::{LogTail, read_truncated};
use super::logged_start::log_start;
use super::terraform_errors::needs_init;
use super::terraform_tool::set_unattended;
use super::{TerraformTool, WorkingFolder, to_exit_code};
use rustix::process::{Pid, Signal, kill_process, kill_process_group};
use std::ffi::{OsStr, OsString};
use std::fs::{File, OpenOptions};
use std::os::unix::fs::OpenOptionsExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};
use suil_base::core::{Cancellation, Problem, clock, file, file_lock};

/// The time for an interrupted program to end.
pub const PATIENCE: Duration = Duration::from_secs(120);
/// The longest interval between two checks of a program.
const PAUSE: Duration = Duration::from_millis(20);

/// The settings for one start of a program.
#[derive(Clone, Debug)]
pub struct TerraformCommand<'a> {
    pub arguments: Vec<OsString>,
    /// Added to the environment; `None` removes a variable.
    pub environment: Vec<(OsString, Option<OsString>)>,
    /// A private folder for the output.
    pub logs: &'a Path,
    /// The name of the output files.
    pub name: &'a str,
    /// The number of bytes of stdout and of stderr that are kept.
    pub limits: (usize, usize),
    /// A file for stderr that the caller reads and removes, in place of a file in `logs`.
    pub errors: Option<&'a Path>,
    /// True if it must not be killed: after a second stop request it continues without suil.
    pub precious: bool,
    /// The time to end after an interrupt.
    pub patience: Duration,
}

impl TerraformCommand<'_> {
    fn set_environment(&self, command: &mut Command) {
        for (name, value) in &self.environment {
            match value {
                Some(value) => command.env(name, value),
                None => command.env_remove(name),
            };
        }
    }
}

/// The result of a program that ended, or that suil no longer waits for.
#[derive(Debug)]
pub struct TerraformCommandResult {
    /// Its exit code, as a shell would report it.
    pub code: u8,
    pub stdout: Vec<u8>,
    pub stderr: Vec<u8>,
    /// True if suil interrupted it.
    pub interrupted: bool,
    /// True if it is still running, and suil no longer waits for it.
    pub left: bool,
}

impl TerraformCommandResult {
    pub fn is_success(&self) -> bool {
        self.code == 0 && !self.left
    }

    /// True if it failed because `init` must run first.
    pub fn needs_init(&self) -> bool {
        let failed = !self.is_success() && !self.left && !self.interrupted;
        failed && needs_init(&String::from_utf8_lossy(&self.stderr))
    }
}

/// Receives the progress of a program.
pub trait TerraformObserver {
    /// It runs with this process id.
    fn started(&self, _pid: u32) {}
    /// It wrote this line to stdout.
    fn line(&self, _line: &str) {}

    /// This line is the next one in the log of an apply. Its secrets are redacted.
    fn log(&self, _line: &str) {}
}

/// Ignores all events.
impl TerraformObserver for () {}

/// Stores the lines, for tests.
#[cfg(test)]
impl TerraformObserver for parking_lot::Mutex<Vec<String>> {
    fn line(&self, line: &str) {
        self.lock().push(line.to_owned());
    }
}

impl TerraformTool {
    /// Starts it without a terminal and in its own process group. Ctrl-C reaches it through `cancellation`, as a single
    /// interrupt.
    ///
    /// # Errors
    /// It cannot be started, or its output cannot be written. If it fails, that is in the result.
    pub fn start(
        &self,
        at: &WorkingFolder,
        job: &TerraformCommand<'_>,
        cancellation: &Cancellation,
        observer: &dyn TerraformObserver,
    ) -> Result<TerraformCommandResult, Problem> {
        let mut command = self.base_command();
        set_unattended(&mut command);
        job.set_environment(&mut command);
        let (arguments, _files) = at.prepare(&mut command, &job.arguments)?;
        let job = TerraformCommand { arguments, ..job.clone() };
        run_command(command, &job, cancellation, observer, |e| self.start_problem(e))
    }

    /// Runs a script in `folder` in the same way. Here, the program is a shell.
    pub fn script(
        &self,
        folder: &Path,
        job: &TerraformCommand<'_>,
        cancellation: &Cancellation,
        observer: &dyn TerraformObserver,
    ) -> Result<TerraformCommandResult, Problem> {
        let mut command = self.base_command();
        job.set_environment(&mut command);
        command.current_dir(folder);
        run_command(command, job, cancellation, observer, |e| Problem::io("run", &self.program, e))
    }
}

/// True while a program is running that a [`TerraformCommand`] with this name started in `logs`.
pub fn is_running(logs: &Path, name: &str) -> bool {
    file_lock::is_locked(&stdout_path(logs, name))
}

/// True while a program is running that a [`TerraformCommand`] with a name that ends in `.<step>` started in `logs`.
pub fn is_any_running(logs: &Path, step: &str) -> bool {
    let end = format!(".{step}.out");
    std::fs::read_dir(logs).into_iter().flatten().flatten().any(|entry| {
        let name = entry.file_name();
        let name = name.to_str().filter(|name| name.ends_with(&end)).and_then(|name| name.strip_suffix(".out"));
        name.is_some_and(|name| is_running(logs, name))
    })
}

/// Removes the output of a program that suil no longer waits for.
pub fn remove_logs(logs: &Path, name: &str) {
    for path in [stdout_path(logs, name), stderr_path(logs, name)] {
        let _ = std::fs::remove_file(path);
    }
}

/// Removes files of killed runs from the folders in `all`, if they are a day old and no program is writing them.
pub fn remove_old_logs(all: &Path) {
    let old = |path: &Path| {
        let changed = path.metadata().and_then(|found| found.modified()).ok();
        let age = changed.and_then(|at| (clock::now() - chrono::DateTime::<chrono::Utc>::from(at)).to_std().ok());
        age.is_some_and(|age| age > Duration::from_secs(24 * 3600))
    };
    // The folder of a running apply is empty between two of its programs, and is not old.
    for folder in std::fs::read_dir(all).into_iter().flatten().flatten().filter(|folder| old(&folder.path())) {
        for entry in std::fs::read_dir(folder.path()).into_iter().flatten().flatten() {
            let name = entry.file_name().to_string_lossy().into_owned();
            let name = name.strip_suffix(".out").or(name.strip_suffix(".err")).unwrap_or(&name).to_owned();
            if old(&entry.path()) && !is_running(&folder.path(), &name) {
                let _ = std::fs::remove_file(entry.path());
            }
        }
        // A folder that is not empty stays.
        let _ = std::fs::remove_dir(folder.path());
    }
}

fn stdout_path(logs: &Path, name: &str) -> PathBuf {
    logs.join(format!("{name}.out"))
}

fn stderr_path(logs: &Path, name: &str) -> PathBuf {
    logs.join(format!("{name}.err"))
}

fn run_command(
    mut command: Command,
    job: &TerraformCommand<'_>,
    cancellation: &Cancellation,
    observer: &dyn TerraformObserver,
    missing: impl Fn(&std::io::Error) -> Problem,
) -> Result<TerraformCommandResult, Problem> {
    file::ensure_private_folder(job.logs)?;
    let out = stdout_path(job.logs, job.name);
    let err = job.errors.map_or_else(|| stderr_path(job.logs, job.name), Path::to_owned);
    let (stdout, stderr) = (create_log(&out)?, create_log(&err)?);
    // No `FileLock`: this lock must stay when suil closes its copies of the file.
    stdout.lock().map_err(|e| Problem::io("lock", &out, &e))?;
    stderr.lock().map_err(|e| Problem::io("lock", &err, &e))?;
    command.args(&job.arguments).stdin(Stdio::null()).process_group(0);
    let same = |file: &File, path: &Path| file.try_clone().map_err(|e| Problem::io("open", path, &e));
    command.stdout(Stdio::from(same(&stdout, &out)?)).stderr(Stdio::from(same(&stderr, &err)?));
    let step = log_start(&command);
    let child = command.spawn().map_err(|e| missing(&e))?;
    // This closes suil's copies of the files, so that only the program holds the lock.
    drop((command, stdout, stderr));
    observer.started(child.id());
    let mut lines = LogTail::new(&out)?;
    let (status, interrupted) = wait_for_exit(child, job, cancellation, || lines.read_new_lines(observer))
        .map_err(|e| Problem::io("wait for", command_name(job).as_ref(), &e))?;
    lines.read_new_lines(observer);
    let (stdout, stderr) = (read_truncated(&out, job.limits.0)?, read_truncated(&err, job.limits.1)?);
    if let Some(status) = status {
        step.finish(status);
        remove_logs(job.logs, job.name);
    }
    Ok(TerraformCommandResult {
        code: status.map_or(0, to_exit_code),
        stdout,
        stderr,
        interrupted,
        left: status.is_none(),
    })
}

fn command_name(job: &TerraformCommand<'_>) -> OsString {
    job.arguments.first().cloned().unwrap_or_else(|| OsStr::new(job.name).to_owned())
}

/// A new file that only its owner can read.
fn create_log(path: &Path) -> Result<File, Problem> {
    // An earlier program with this name may still be writing to its file, so the file is not reused.
    let _ = std::fs::remove_file(path);
    let file = OpenOptions::new().create_new(true).append(true).read(true).mode(0o600).open(path);
    file.map_err(|e| Problem::io("make", path, &e))
}

/// Waits for the end, and forwards stop requests. Without a status, suil no longer waits for the program.
fn wait_for_exit(
    mut child: Child,
    job: &TerraformCommand<'_>,
    cancellation: &Cancellation,
    mut look: impl FnMut(),
) -> std::io::Result<(Option<ExitStatus>, bool)> {
    let pid = i32::try_from(child.id()).ok().and_then(Pid::from_raw);
    let mut pause = Duration::from_millis(1);
    let (mut asked, mut killed) = (None::<Instant>, false);
    loop {
        if let Some(status) = child.try_wait()? {
            return Ok((Some(status), asked.is_some()));
        }
        if cancellation.is_requested_twice() && job.precious {
            return Ok((None, true));
        }
        match (asked, pid) {
            // Only once: Terraform takes a second interrupt as a request to stop at once.
            (None, Some(pid)) if cancellation.is_requested() => {
                asked = Some(clock::instant());
                let _ = kill_process(pid, Signal::INT);
            }
            (Some(at), Some(pid)) if !killed && (cancellation.is_requested_twice() || at.elapsed() > job.patience) => {
                killed = true;
                let _ = kill_process_group(pid, Signal::KILL);
            }
            _ => {}
        }
        look();
        std::thread::sleep(pause);
        pause = (pause * 2).min(PAUSE);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use parking_lot::Mutex;

    fn job<'a>(logs: &'a Path, script: &str) -> TerraformCommand<'a> {
        TerraformCommand {
            arguments: ["-c", script].map(OsString::from).into(),
            environment: vec![("GREETING".into(), Some("hello".into()))],
            logs,
            name: "it",
            limits: (64, 64),
            errors: None,
            precious: false,
            patience: Duration::from_millis(300),
        }
    }

    #[test]
    fn what_it_says_is_told_line_by_line_and_kept_up_to_a_limit() {
        let logs = tempfile::tempdir().expect("a folder");
        let heard = Mutex::default();
        let script = "echo $GREETING; seq 100; echo bad >&2; exit 3";
        let sh = TerraformTool::new("sh");
        let ended =
            sh.script(logs.path(), &job(logs.path(), script), &Cancellation::default(), &heard).expect("it runs");
        assert_eq!((ended.code, ended.stderr.as_slice(), ended.interrupted), (3, b"bad\n".as_slice(), false));
        let heard = heard.into_inner();
        assert_eq!((heard.len(), heard.first().map(String::as_str)), (101, Some("hello")));
        let text = String::from_utf8(ended.stdout).expect("UTF-8");
        assert!(text.starts_with("hello\n1\n") && text.ends_with("\n100\n") && text.contains("bytes are left out"));
        assert_eq!(std::fs::read_dir(logs.path()).expect("a folder").count(), 0, "nothing is left");
    }

    #[test]
    fn one_interrupt_then_it_is_killed() {
        let logs = tempfile::tempdir().expect("a folder");
        /// Requests a stop as soon as the program writes a line.
        struct Asks(Cancellation);
        impl TerraformObserver for Asks {
            fn line(&self, _: &str) {
                self.0.request();
            }
        }
        let run = |script, patience| {
            let asks = Asks(Cancellation::default());
            let job = TerraformCommand { patience, ..job(logs.path(), script) };
            TerraformTool::new("sh").script(logs.path(), &job, &asks.0, &asks).expect("it runs")
        };
        // A busy machine may be slow, so the program gets enough time to react to the interrupt.
        let ended = run("trap 'exit 7' INT; echo ready; while :; do sleep 0.05; done", Duration::from_secs(600));
        assert_eq!((ended.code, ended.interrupted), (7, true));
        let ended = run("trap '' INT; echo ready; sleep 60 & wait; wait", Duration::from_millis(300));
        assert_eq!((ended.code, ended.interrupted), (128 + 9, true));
    }

    #[test]
    fn what_is_left_to_itself_is_known_to_run_until_it_ends() {
        let logs = tempfile::tempdir().expect("a folder");
        let cancellation = Cancellation::default();
        cancellation.request();
        cancellation.request();
        let mut job = job(logs.path(), "trap '' INT; until [ -e go ]; do sleep 0.05; done; echo over");
        job.precious = true;
        let ended = TerraformTool::new("sh").script(logs.path(), &job, &cancellation, &()).expect("it runs");
        assert!(ended.left && is_running(logs.path(), "it") && !is_running(logs.path(), "other"));
        std::fs::write(logs.path().join("go"), "").expect("a file");
        crate::test_clock::wait_until("the program ends", || !is_running(logs.path(), "it"));
        assert_eq!(std::fs::read_to_string(stdout_path(logs.path(), "it")).expect("a log"), "over\n");
    }

    #[test]
    fn old_logs_go_and_the_empty_folder_of_a_running_apply_stays() {
        let all = tempfile::tempdir().expect("a folder");
        let [running, killed] = ["running", "killed"].map(|name| all.path().join(name));
        for folder in [&running, &killed] {
            std::fs::create_dir(folder).expect("a folder");
        }
        std::fs::write(killed.join("a.out"), "").expect("a log");
        for path in [killed.join("a.out"), killed.clone()] {
            File::open(path).and_then(|file| file.set_modified(std::time::UNIX_EPOCH)).expect("a time");
        }
        remove_old_logs(all.path());
        assert_eq!((running.exists(), killed.exists()), (true, false));
    }
}
