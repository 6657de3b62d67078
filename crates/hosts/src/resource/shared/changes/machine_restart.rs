//! The restart of a machine, as a change carries it.

use std::time::Duration;

/// The restart of a machine. The run does it in several steps, since the connection ends with the machine.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct MachineRestart {
    /// The limit until the machine can be used again.
    pub timeout: Duration,
    /// A command that succeeds when the machine can be used.
    pub test: Option<String>,
}
