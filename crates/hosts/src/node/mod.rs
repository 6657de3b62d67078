//! Connects to nodes, runs the session protocol, and reads facts.
//!
//! Input: a [`NodeTarget`] (the connection settings) and a [`SessionContext`] (the settings of the run). Output: a
//! [`NodeSession`], its [`SystemProbe`], facts, and results of actions. Never prints, never prompts by itself, and
//! never decides what a node should be like.
//!
//! Begin reading at `session.rs`; `collector/session.sh` is the other end of the channel.

mod control_download;
mod interactive_command;
mod local_command;
pub(crate) mod node_description;
mod node_failure;
mod os_release;
mod remote_revision;
pub mod secret_program;
pub mod session;
mod system_probe;
mod target;
pub mod transport;

pub use interactive_command::InteractiveCommand;
pub use local_command::{CommandResult, LocalCommand};
pub use node_failure::{NodeFailure, NodeFailureReason};
pub use os_release::{SystemRelease, find_family, identify_system};
pub use remote_revision::RevisionCache;
pub use session::access_backup::{AccessBackup, RollbackStatus};
pub use session::journal_session::JournalLimits;
pub use session::node_facts::{CollectorJob, NodeFacts};
pub use session::node_lock::NodeLock;
pub use session::node_session::{NodeSession, ScriptOutput};
pub use session::script_answer::ScriptAnswer;
pub use session::session_context::{SessionContext, SessionLog, SessionTimeouts, SudoPassword};
pub use session::session_pool::{ClosedSession, OPEN_NODES, ParkedSession, SessionPlace, SessionPool};
pub use session::session_steps::{SentSteps, SessionStep};
pub use session::text_limit::ResponseMemory;
pub use session::user_script::UserScript;
pub use system_probe::SystemProbe;
pub use target::{LoginPurpose, NodeTarget, PrivilegeEscalation, Transport};
pub use transport::ended_program::wait_for_ended_programs;
pub use transport::host_key::HostKey;
pub use transport::login_limiter::LoginLimiter;
pub use transport::ssh_destination::SshDestination;
pub use transport::system_ssh::SystemSsh;
