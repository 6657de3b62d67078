//! The Terraform program, and the ways to run it.

use super::WorkingFolder;
use super::command_inputs::PrivateFiles;
use super::logged_start::{log_exec, log_start};
use super::signal_forwarding::{self, TerraformExit};
use std::ffi::OsStr;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Command, ExitStatus, Output, Stdio};
use suil_base::core::{Problem, Result, own_variables::remove_private_variables, problem::ProblemKind};

/// A program with Terraform's command line.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TerraformTool {
    /// A name for the search in `PATH`, or a path.
    pub program: PathBuf,
}

/// The result of a program, with its output.
#[derive(Debug)]
pub struct CapturedOutput {
    pub status: ExitStatus,
    pub stdout: Vec<u8>,
    pub stderr: Vec<u8>,
}

impl TerraformTool {
    pub fn new(program: impl Into<PathBuf>) -> TerraformTool {
        TerraformTool { program: program.into() }
    }

    /// Replaces suil by the program, so that terminal, signals and exit status are the program's own. If the program gets
    /// secrets in private files, suil waits for it instead, and removes them.
    pub fn exec(&self, at: &WorkingFolder, arguments: &[impl AsRef<OsStr>]) -> Result<ExitStatus, Problem> {
        let (mut command, files) = self.command(at, arguments)?;
        if !files.is_empty() {
            return self.wait(command).map(|exit| exit.status);
        }
        log_exec(&command);
        Err(self.start_problem(&command.exec()))
    }

    /// Runs it in suil's terminal, and waits for its end even after Ctrl-C.
    pub fn run_in_terminal(&self, at: &WorkingFolder, arguments: &[impl AsRef<OsStr>]) -> Result<ExitStatus, Problem> {
        let (command, _files) = self.command(at, arguments)?;
        self.wait(command).map(|exit| exit.status)
    }

    /// Runs it in suil's terminal, and sends its stdout to stderr, since suil's own stdout is for suil's result.
    ///
    /// # Errors
    /// It cannot be started, or it was interrupted.
    pub fn run_to_stderr(&self, at: &WorkingFolder, arguments: &[impl AsRef<OsStr>]) -> Result<ExitStatus, Problem> {
        let (mut command, _files) = self.command(at, arguments)?;
        command.stdout(Stdio::from(std::io::stderr()));
        self.wait_uninterrupted(command)
    }

    /// Runs it without a terminal, so that it does not prompt, and returns its output.
    ///
    /// # Errors
    /// It cannot be started. If it fails, that is in the result.
    pub fn capture(&self, at: &WorkingFolder, arguments: &[impl AsRef<OsStr>]) -> Result<CapturedOutput, Problem> {
        let mut command = self.unattended_command();
        let (arguments, _files) = at.prepare(&mut command, arguments)?;
        command.args(arguments).stdin(Stdio::null());
        let step = log_start(&command);
        let Output { status, stdout, stderr } = command.output().map_err(|e| self.start_problem(&e))?;
        step.finish(status);
        Ok(CapturedOutput { status, stdout, stderr })
    }

    /// The same for `init`, without creating the workspace where the backend allows that.
    pub fn capture_init(&self, at: &WorkingFolder, arguments: &[impl AsRef<OsStr>]) -> Result<CapturedOutput, Problem> {
        if at.named_workspace().is_some() {
            let in_default = self.capture(&at.in_default_workspace(), arguments)?;
            if in_default.status.success()
                || !at.is_uninitialised() && super::terraform_errors::lacks_providers(&in_default.stderr)
            {
                return Ok(in_default);
            }
        }
        let first = self.capture(at, arguments)?;
        match at.without_missing_workspace(&String::from_utf8_lossy(&first.stderr)) {
            Some(other) if !first.status.success() => self.capture(&other, arguments),
            _ => Ok(first),
        }
    }

    /// Runs it in suil's terminal. With `quiet`, its stdout goes to suil's stderr, and its stdin is empty.
    ///
    /// # Errors
    /// It cannot be started, or it was interrupted.
    pub fn run_visibly(
        &self,
        at: &WorkingFolder,
        arguments: &[impl AsRef<OsStr>],
        quiet: bool,
    ) -> Result<ExitStatus, Problem> {
        let (mut command, _files) = self.command(at, arguments)?;
        if quiet {
            command.stdin(Stdio::null()).stdout(Stdio::from(std::io::stderr()));
        }
        self.wait_uninterrupted(command)
    }

    pub(super) fn wait(&self, command: Command) -> Result<TerraformExit, Problem> {
        let step = log_start(&command);
        let exit = signal_forwarding::run_forwarding_signals(command).map_err(|e| self.start_problem(&e))?;
        step.finish(exit.status);
        Ok(exit)
    }

    /// Waits for a program that is one of several steps. An interrupt ends all of them.
    fn wait_uninterrupted(&self, command: Command) -> Result<ExitStatus, Problem> {
        match self.wait(command)? {
            TerraformExit { status, interrupted } if !interrupted || status.success() => Ok(status),
            _ => {
                Err(Problem::new(format!("`{}` was interrupted", self.program.display()))
                    .kind(ProblemKind::Interrupted))
            }
        }
    }

    /// A command that runs in `at`, and the private files that it needs until it ends.
    fn command(&self, at: &WorkingFolder, arguments: &[impl AsRef<OsStr>]) -> Result<(Command, PrivateFiles), Problem> {
        let mut command = self.base_command();
        let (arguments, files) = at.prepare(&mut command, arguments)?;
        command.args(arguments);
        Ok((command, files))
    }

    /// A command that no user watches: Terraform does not prompt and does not check for a newer version.
    pub(super) fn unattended_command(&self) -> Command {
        let mut command = self.base_command();
        set_unattended(&mut command);
        command
    }

    #[allow(clippy::disallowed_methods, reason = "all other processes of Terraform start through this command")]
    pub(super) fn base_command(&self) -> Command {
        let mut command = Command::new(&self.program);
        remove_private_variables(&mut command);
        command
    }

    pub(super) fn start_problem(&self, error: &std::io::Error) -> Problem {
        let problem = match error.kind() {
            std::io::ErrorKind::NotFound => {
                Problem::new(format!("the program `{}` is not installed", self.program.display()))
            }
            _ => Problem::io("run", &self.program, error),
        };
        problem.help("install Terraform or OpenTofu, or set STACKS_TERRAFORM_PATH")
    }
}

/// Sets the environment variables for a command that no user watches.
pub(super) fn set_unattended(command: &mut Command) {
    command.env("TF_IN_AUTOMATION", "1").env("TF_INPUT", "0").env("CHECKPOINT_DISABLE", "1");
}
