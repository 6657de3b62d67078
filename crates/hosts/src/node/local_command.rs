//! Runs a hook on the control machine.

use super::session::session_process;
use rustix::process::{Pid, Signal, kill_process_group};
use std::path::Path;
use std::time::Duration;
use suil_base::core::{LoggedStep, clock};
use tokio::io::AsyncReadExt;
use tokio::net::unix::pipe::Receiver;
use tokio::time::timeout;

/// A command with its arguments and input.
#[derive(Debug)]
pub struct LocalCommand<'a> {
    /// The program and its arguments. A relative path starts at `folder`.
    pub words: &'a [String],
    pub folder: &'a Path,
    /// Added to the environment, which is that of suil without keys and passwords.
    pub variables: &'a [(&'static str, String)],
    pub limit: Duration,
}

/// The result of a command.
#[derive(Debug, Default)]
pub struct CommandResult {
    /// `None` if a signal ended it.
    pub status: Option<i32>,
    /// The end of its stdout and stderr, in the order of arrival.
    pub output: Vec<u8>,
    /// True if it exceeded its timeout and was terminated.
    pub late: bool,
    pub seconds: f64,
}

/// The number of bytes of output that are kept.
const KEPT: usize = 64 * 1024;
/// How long a command may take to end after SIGTERM, before it is killed.
const GRACE: Duration = Duration::from_secs(5);
/// How long to wait for output after the command has ended. A daemon that it started may keep stdout open.
const REST: Duration = Duration::from_millis(200);

impl LocalCommand<'_> {
    /// Runs the command with /dev/null as stdin. It is terminated with its process group if its timeout passes or `end`
    /// is ready.
    pub async fn run(&self, end: impl Future<Output = ()>) -> std::io::Result<CommandResult> {
        let (reader, writer) = std::io::pipe()?;
        let mut reader = Receiver::from_owned_fd(reader.into())?;
        let begun = clock::instant();
        let step = LoggedStep::start(format_args!("local command {}", self.words.first().map_or("", String::as_str)));
        let mut child = {
            let (program, args) = self.words.split_first().ok_or(std::io::ErrorKind::InvalidInput)?;
            let program = if program.contains('/') { self.folder.join(program) } else { program.into() };
            let mut command = session_process::build_command(&program);
            command.args(args).current_dir(self.folder).envs(self.variables.iter().map(|(name, value)| (name, value)));
            command.stdin(std::process::Stdio::null()).stdout(writer.try_clone()?).stderr(writer);
            command.spawn()?
        };
        let mut returned = CommandResult::default();
        let group = child.id().and_then(|id| i32::try_from(id).ok()).and_then(Pid::from_raw);
        let kill = |signal| group.map(|group| kill_process_group(group, signal));
        let mut chunk = vec![0; 8192];
        let mut open = true;
        let mut asked = false;
        let mut until = tokio::time::Instant::now() + self.limit;
        let mut end = std::pin::pin!(end);
        let status = loop {
            tokio::select! {
                status = child.wait() => break status?,
                read = reader.read(&mut chunk), if open => match read {
                    Ok(n) if n > 0 => append_output(&mut returned.output, chunk.get(..n).unwrap_or_default()),
                    _ => open = false,
                },
                () = tokio::time::sleep_until(until) => {
                    kill(if asked { Signal::KILL } else { Signal::TERM });
                    returned.late |= !asked;
                    asked = true;
                    until = tokio::time::Instant::now() + GRACE;
                }
                () = &mut end, if !asked => {
                    kill(Signal::TERM);
                    asked = true;
                    until = tokio::time::Instant::now() + GRACE;
                }
            }
        };
        if asked {
            // Child processes that are still running.
            kill(Signal::KILL);
        }
        while let Ok(Ok(n)) = timeout(REST, reader.read(&mut chunk)).await {
            if n == 0 {
                break;
            }
            append_output(&mut returned.output, chunk.get(..n).unwrap_or_default());
        }
        step.finish(status);
        returned.status = status.code();
        returned.seconds = begun.elapsed().as_secs_f64();
        Ok(returned)
    }
}

fn append_output(output: &mut Vec<u8>, bytes: &[u8]) {
    output.extend_from_slice(bytes);
    if output.len() > 2 * KEPT {
        output.drain(..output.len() - KEPT);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NO_LIMIT: Duration = Duration::from_secs(3600);

    async fn run(script: &str, limit: Duration) -> CommandResult {
        let words = ["sh", "-c", script].map(str::to_owned);
        let variables = [("SUIL_NODES", "a b".to_owned())];
        let chore = LocalCommand { words: &words, folder: Path::new("/"), variables: &variables, limit };
        chore.run(std::future::pending()).await.expect("it starts")
    }

    #[tokio::test]
    async fn what_a_command_says_and_how_it_ends_comes_back() {
        let returned = run("pwd; echo $SUIL_NODES >&2; cat; exit 3", NO_LIMIT).await;
        assert_eq!((returned.status, returned.late), (Some(3), false));
        assert_eq!(String::from_utf8_lossy(&returned.output), "/\na b\n");
    }

    #[tokio::test]
    async fn a_daemon_that_holds_the_output_is_not_waited_for() {
        // The daemon runs until this test removes the folder.
        let folder = tempfile::tempdir().expect("a folder");
        let script = format!("while [ -d {} ]; do sleep 0.1; done & echo here", folder.path().display());
        let returned = run(&script, NO_LIMIT).await;
        assert_eq!((returned.status, returned.output.as_slice()), (Some(0), &b"here\n"[..]));
    }

    #[tokio::test]
    async fn what_takes_too_long_is_ended_with_all_that_it_started() {
        let folder = tempfile::tempdir().expect("a folder");
        let mark = folder.path().join("mark");
        let script = format!("trap ': >{}; trap - TERM; kill $$' TERM; echo begun; sleep 3600 & wait", mark.display());
        let returned = run(&script, Duration::from_secs(5)).await;
        assert!(returned.late && returned.status.is_none(), "{returned:?}");
        assert!(mark.exists(), "SIGTERM comes first");
        assert_eq!(returned.output, b"begun\n");
    }

    #[tokio::test]
    async fn output_without_end_does_not_fill_the_memory() {
        let returned = run("head -c 5000000 /dev/zero; echo end", NO_LIMIT).await;
        assert!(returned.output.len() <= 2 * KEPT + 8192 && returned.output.ends_with(b"end\n"));
    }
}
