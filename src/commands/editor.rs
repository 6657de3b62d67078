//! Starts the user's editor. Other processes are started only in `node`, `driver` and `git`. This one is started here,
//! because editing is like a prompt and not a step of a run.

use crate::project::settings::read_variable;
use rustix::process::{Pid, Signal, kill_process};
use std::os::fd::AsFd;
use std::path::{Path, PathBuf};
use std::process::{ExitStatus, Stdio};
use suil_base::core::{Problem, Problems, own_variables::remove_private_variables, problem::ProblemKind, shell};
use tokio::runtime::Runtime;
use tokio::signal::unix::{SignalKind, signal};

/// The editors to try if none is set.
const USUAL: [&str; 2] = ["vi", "nano"];

/// An editor. While this value exists, no signal ends suil before it has cleaned up.
pub struct Editor {
    words: Vec<String>,
    runtime: Runtime,
    stop: tokio::sync::watch::Receiver<bool>,
}

impl Editor {
    /// `VISUAL`, or else `EDITOR`, or else a common editor.
    ///
    /// # Errors
    /// No editor is set or installed, or the setting is not a command.
    pub fn find() -> Result<Editor, Problem> {
        Editor::from_variables(&["VISUAL", "EDITOR"])
    }

    /// The same with other variables.
    pub fn from_variables(names: &[&str]) -> Result<Editor, Problem> {
        let set = names.iter().copied().find_map(|name| Some((name, read_variable(name)?)));
        let words = match set {
            Some((name, command)) => shell::split(&command).filter(|words| !words.is_empty()).ok_or_else(|| {
                Problem::new(format!("`{name}` is not a valid command: it is blank, or a quote is not closed"))
            })?,
            None => vec![find_default_editor().ok_or_else(|| {
                Problem::new("no editor is set or installed")
                    .help("set EDITOR to the command of your editor, such as `EDITOR=nano`")
            })?],
        };
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build();
        let runtime = runtime.map_err(|e| Problem::new(format!("cannot start a thread for the editor: {e}")))?;
        let stop = runtime.block_on(async { watch_signals() });
        let stop = stop.map_err(|e| Problem::new(format!("cannot listen for signals: {e}")))?;
        Ok(Editor { words, runtime, stop })
    }

    /// The command as a user would type it.
    pub fn name(&self) -> String {
        shell::join(self.words.iter().map(String::as_str))
    }

    /// Opens `file` in the editor, whose temporary files are in `folder`.
    ///
    /// # Errors
    /// The editor cannot be started or failed, or suil received a signal to end.
    pub fn open(&self, file: &Path, folder: &Path) -> Result<(), Problem> {
        let status = self.runtime.block_on(self.run(file, folder))?;
        match status.success() {
            true => Ok(()),
            false => Err(Problem::new(format!("the editor `{}` failed ({status})", self.name()))
                .note("nothing was written")
                .help("save the file and exit the editor normally; set EDITOR to use another one")),
        }
    }

    #[allow(clippy::disallowed_methods, reason = "the editor of `suil edit`, see the head of this file")]
    async fn run(&self, file: &Path, folder: &Path) -> Result<ExitStatus, Problem> {
        let (program, arguments) =
            self.words.split_first().ok_or_else(|| Problem::new("no editor is set or installed"))?;
        let mut command = tokio::process::Command::new(program);
        command.args(choose_privacy_options(program)).args(arguments).arg(file).env("TMPDIR", folder);
        remove_private_variables(command.as_std_mut());
        // suil's output may go to a pipe, but an editor needs the terminal.
        if crate::ui::terminal_width().is_none() {
            let screen = std::io::stderr().as_fd().try_clone_to_owned();
            command.stdout(screen.map_or_else(|_| Stdio::null(), Stdio::from));
        }
        let mut child = command.spawn().map_err(|e| Problem::io("start the editor", program.as_ref(), &e))?;
        let mut stop = self.stop.clone();
        let stopped = tokio::select! {
            status = child.wait() => Some(status),
            _ = stop.wait_for(|stop| *stop) => None,
        };
        if stopped.is_none()
            && let Some(pid) = child.id().and_then(|id| i32::try_from(id).ok()).and_then(Pid::from_raw)
        {
            // It may have ended already.
            let _ = kill_process(pid, Signal::TERM);
        }
        let status = match stopped {
            Some(status) => status,
            None => child.wait().await,
        };
        if *self.stop.borrow() {
            return Err(edit_interrupted_problem());
        }
        status.map_err(|e| Problem::io("wait for the editor", program.as_ref(), &e))
    }

    /// Asks a question that Ctrl-C can end.
    ///
    /// # Errors
    /// There is no terminal, or the user pressed Ctrl-C.
    pub fn confirm(&self, question: &'static str, instead: &'static str) -> Result<bool, Problems> {
        let answer = async {
            let asked = tokio::task::spawn_blocking(move || crate::ui::prompt::confirm(question, instead));
            let Ok(mut interrupt) = signal(SignalKind::interrupt()) else { return Ok(false) };
            let mut stop = self.stop.clone();
            tokio::select! {
                answer = asked => match answer {
                    Ok(Err(problem)) if problem.kind == ProblemKind::Interrupted => Err(edit_interrupted_problem()),
                    answer => answer.unwrap_or(Ok(false)),
                },
                _ = interrupt.recv() => Err(edit_interrupted_problem()),
                _ = stop.wait_for(|stop| *stop) => Err(edit_interrupted_problem()),
            }
        };
        Ok(crate::ui::prompt::keep_terminal_modes(|| self.runtime.block_on(answer))?)
    }

    /// Ends without waiting for an open question.
    pub fn close(self) {
        self.runtime.shutdown_background();
    }
}

fn edit_interrupted_problem() -> Problem {
    Problem::new("interrupted, nothing was written").kind(ProblemKind::Interrupted)
}

/// Ctrl-C only concerns the editor, which is in the same terminal; other signals end the edit.
fn watch_signals() -> std::io::Result<tokio::sync::watch::Receiver<bool>> {
    let (told, stop) = tokio::sync::watch::channel(false);
    let mut interrupt = signal(SignalKind::interrupt())?;
    tokio::spawn(async move { while interrupt.recv().await.is_some() {} });
    for kind in [SignalKind::terminate(), SignalKind::hangup(), SignalKind::quit()] {
        let mut signals = signal(kind)?;
        let told = told.clone();
        tokio::spawn(async move {
            while signals.recv().await.is_some() {
                let _ = told.send(true);
            }
        });
    }
    Ok(stop)
}

fn find_default_editor() -> Option<String> {
    USUAL.iter().find(|name| find_program(name).is_some()).map(|name| (*name).to_owned())
}

/// The path of a program.
fn find_program(program: &str) -> Option<PathBuf> {
    let path = read_variable("PATH").unwrap_or_default();
    let folders = std::env::split_paths(&path);
    folders.map(|folder| folder.join(program)).find(|path| path.is_file())
}

/// Options that prevent an editor from storing the text elsewhere. Vim, which is often installed as `vi`, keeps deleted
/// lines in the home folder.
fn choose_privacy_options(program: &str) -> &'static [&'static str] {
    let path = find_program(program).unwrap_or_else(|| PathBuf::from(program));
    let path = path.canonicalize().unwrap_or(path);
    match path.file_name().and_then(|name| name.to_str()) {
        Some(name) if ["vim", "nvim", "gvim"].iter().any(|vim| name.starts_with(vim)) => {
            &["-n", "-i", "NONE", "-c", "silent! set noundofile nobackup nowritebackup"]
        }
        _ => &[],
    }
}
