//! Identifies the process that holds a lock, to find out whether it is still running.

use rustix::process::{Pid, test_kill_process};
use serde::ser::{Serialize, SerializeStruct, Serializer};
use std::fs;

/// The `start` of a process on macOS. That has no `/proc`, and no containers that share its name, so the process id
/// alone decides. If the id was used again, the process counts as alive.
const WITHOUT_PROC: &str = "pid";

/// A process of suil. Another process can check whether it has ended.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ProcessIdentity {
    /// The name of the machine.
    pub host: String,
    /// The login name of its user.
    pub user: String,
    pub pid: u32,
    /// When it started: `<boot>/<pid namespace>/<ticks>`; empty if the system does not provide that. A process id can
    /// be used again, this value cannot.
    pub start: String,
}

crate::words! {
    /// The state of a process: running, ended or unknown.
    ProcessLiveness {
        Alive = "alive",
        /// It ran on this machine and has ended.
        Gone = "gone",
        /// It runs on another machine or in another container, so its state is unknown.
        Unknown = "unknown",
    }
}

impl Serialize for ProcessIdentity {
    /// `{host, user, pid, life}`
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut out = serializer.serialize_struct("ProcessIdentity", 4)?;
        out.serialize_field("host", &self.host)?;
        out.serialize_field("user", &self.user)?;
        out.serialize_field("pid", &self.pid)?;
        out.serialize_field("life", self.liveness().word())?;
        out.end()
    }
}

impl ProcessIdentity {
    /// This process, run by `user`.
    pub fn current(user: &str) -> ProcessIdentity {
        let pid = std::process::id();
        ProcessIdentity {
            host: read_host_name(),
            user: user.to_owned(),
            pid,
            start: match cfg!(target_os = "macos") {
                true => WITHOUT_PROC.to_owned(),
                false => read_start_identity(pid).unwrap_or_default(),
            },
        }
    }

    /// Returns whether it is running, as far as this machine can determine.
    pub fn liveness(&self) -> ProcessLiveness {
        if self.host != read_host_name() {
            return ProcessLiveness::Unknown;
        }
        let pid = i32::try_from(self.pid).ok().and_then(Pid::from_raw);
        let there = pid.is_some_and(|pid| !matches!(test_kill_process(pid), Err(rustix::io::Errno::SRCH)));
        if self.start == WITHOUT_PROC {
            return if there { ProcessLiveness::Alive } else { ProcessLiveness::Gone };
        }
        let (Some((boot, space, _)), Some((our_boot, our_space))) =
            (split_start_identity(&self.start), read_boot_identity())
        else {
            return ProcessLiveness::Unknown;
        };
        if boot != our_boot {
            return ProcessLiveness::Gone;
        }
        if space != our_space {
            return ProcessLiveness::Unknown;
        }
        match there && read_start_identity(self.pid).is_none_or(|start| start == self.start) {
            true => ProcessLiveness::Alive,
            false => ProcessLiveness::Gone,
        }
    }
}

fn read_host_name() -> String {
    rustix::system::uname().nodename().to_string_lossy().into_owned()
}

/// The current boot of the machine, and the pid namespace, since containers have their own process ids.
fn read_boot_identity() -> Option<(String, String)> {
    let boot = fs::read_to_string("/proc/sys/kernel/random/boot_id").ok()?;
    let space = fs::read_link("/proc/self/ns/pid").ok()?;
    let digits = |text: &str| text.chars().filter(char::is_ascii_hexdigit).collect::<String>();
    let space = space.to_string_lossy().chars().filter(char::is_ascii_digit).collect();
    Some((digits(&boot).chars().take(12).collect(), space))
}

/// `<boot>/<namespace>/<ticks>` of a running process. A zombie counts as ended.
fn read_start_identity(pid: u32) -> Option<String> {
    let (boot, space) = read_boot_identity()?;
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    // The name of the program is in brackets and may contain anything.
    let (_, rest) = stat.rsplit_once(')')?;
    let mut words = rest.split_whitespace();
    match words.next()? {
        "Z" | "X" => Some(String::new()),
        _ => Some(format!("{boot}/{space}/{}", words.nth(18)?)),
    }
}

fn split_start_identity(start: &str) -> Option<(String, String, String)> {
    let mut parts = start.split('/').map(str::to_owned);
    Some((parts.next()?, parts.next()?, parts.next()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn this_process_is_alive_and_one_of_another_start_is_gone() {
        let this = ProcessIdentity::current("anna");
        assert_eq!(this.liveness(), ProcessLiveness::Alive);
        let start = format!("{}0", this.start);
        assert_eq!(ProcessIdentity { start, ..this.clone() }.liveness(), ProcessLiveness::Gone);
        let start = format!("f{}", this.start);
        assert_eq!(
            ProcessIdentity { start, ..this.clone() }.liveness(),
            ProcessLiveness::Gone,
            "the machine was started again"
        );
        let start = this.start.replacen('/', "/1", 1);
        assert_eq!(ProcessIdentity { start, ..this.clone() }.liveness(), ProcessLiveness::Unknown, "another container");
        assert_eq!(
            ProcessIdentity { host: "elsewhere".to_owned(), ..this.clone() }.liveness(),
            ProcessLiveness::Unknown
        );
        assert_eq!(ProcessIdentity { pid: u32::MAX, ..this }.liveness(), ProcessLiveness::Gone);
    }

    #[test]
    fn without_proc_the_process_id_decides_on_the_same_machine() {
        let this = ProcessIdentity { start: WITHOUT_PROC.to_owned(), ..ProcessIdentity::current("anna") };
        assert_eq!(this.liveness(), ProcessLiveness::Alive);
        let ended = ProcessIdentity { pid: i32::MAX.unsigned_abs(), ..this };
        assert_eq!(ended.liveness(), ProcessLiveness::Gone);
        assert_eq!(ProcessIdentity { host: "elsewhere".to_owned(), ..ended }.liveness(), ProcessLiveness::Unknown);
    }
}
