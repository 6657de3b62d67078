//! Runs the program of a secret store on the control machine.

use std::io::Read;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;
use suil_base::core::{LoggedStep, clock, own_variables::remove_private_variables};
use zeroize::Zeroizing;

/// The largest secret, in bytes.
const LARGEST: usize = 1 << 20;

const POLL: Duration = Duration::from_millis(5);

/// How long to wait for the end of stdout and stderr after the program has ended. An agent that it started may keep them open.
const REST: Duration = Duration::from_secs(1);

type ProgramOutput = Zeroizing<Vec<u8>>;

pub enum SecretProgramFailure {
    NotStarted(std::io::Error),
    TimedOut,
    TooLarge,
    /// Its exit status, and the end of its stderr.
    Failed(String, String),
}

/// Returns what the program prints. It stays in suil's process group, so that it can ask for a passphrase on the terminal, and
/// Ctrl-C reaches it.
///
/// # Errors
/// It does not succeed within `timeout`.
pub fn run_secret_program(
    words: &[String],
    folder: &Path,
    timeout: Duration,
) -> Result<ProgramOutput, SecretProgramFailure> {
    let (program, arguments) = words.split_first().map_or(("", &[][..]), |(program, rest)| (program, rest));
    let (step, deadline) = (LoggedStep::start(format_args!("secret store {program}")), clock::instant() + timeout);
    let folder = std::path::absolute(folder).map_err(SecretProgramFailure::NotStarted)?;
    #[expect(clippy::disallowed_methods, reason = "this is `node`")]
    let mut command = Command::new(if program.contains('/') { folder.join(program) } else { program.into() });
    remove_private_variables(&mut command);
    command.args(arguments).current_dir(folder).stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().map_err(SecretProgramFailure::NotStarted)?;
    let (stdout, stderr) = (read_in_background(child.stdout.take()), read_in_background(child.stderr.take()));
    let status = loop {
        match child.try_wait() {
            Ok(Some(status)) => break status,
            Ok(None) if clock::instant() < deadline => std::thread::sleep(POLL),
            _ => {
                // It may have ended by now.
                let _ = child.kill().and_then(|()| child.wait());
                return Err(SecretProgramFailure::TimedOut);
            }
        }
    };
    step.finish(status);
    match stdout.recv_timeout(deadline.saturating_duration_since(clock::instant()).max(REST)) {
        Ok(output) if output.len() > LARGEST => Err(SecretProgramFailure::TooLarge),
        Ok(output) if status.success() => Ok(output),
        Err(_) if status.success() => Err(SecretProgramFailure::TimedOut),
        output => {
            let (errors, output) = (stderr.recv_timeout(REST).unwrap_or_default(), output.unwrap_or_default());
            Err(SecretProgramFailure::Failed(status.to_string(), summarize_errors(&errors, &output)))
        }
    }
}

fn read_in_background(pipe: Option<impl Read + Send + 'static>) -> Receiver<ProgramOutput> {
    let (sender, receiver) = channel();
    std::thread::spawn(move || {
        let mut bytes = Zeroizing::new(Vec::with_capacity(1 << 14));
        if pipe.is_some_and(|pipe| pipe.take(LARGEST as u64 + 1).read_to_end(&mut bytes).is_ok()) {
            // Nobody waits for it after a timeout.
            let _ = sender.send(bytes);
        }
    });
    receiver
}

/// The last lines of stderr. Lines that repeat a part of stdout are left out, because that may be the secret.
fn summarize_errors(stderr: &[u8], stdout: &[u8]) -> String {
    let (stderr, stdout) = (String::from_utf8_lossy(stderr), String::from_utf8_lossy(stdout));
    let is_safe = |line: &&str| !stdout.lines().map(str::trim).any(|part| !part.is_empty() && line.contains(part));
    let lines: Vec<&str> = stderr.lines().map(str::trim).filter(|line| !line.is_empty()).filter(is_safe).collect();
    let last = lines.iter().skip(lines.len().saturating_sub(4));
    last.map(|line| line.chars().take(300).collect::<String>()).collect::<Vec<_>>().join("; ")
}
