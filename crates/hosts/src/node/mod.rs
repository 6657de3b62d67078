//! Connects to nodes, runs the session protocol, and reads facts.
//!
//! Input: a [`NodeTarget`] (the connection settings) and a [`SessionContext`] (the settings of the run). Output: a
//! [`NodeSession`], its [`SystemProbe`], facts, and results of actions. Never prints, never prompts by itself, and
//! never decides what a node should be like.
//!
//! Begin reading at `session.rs`; `collector/session.sh` is the other end of the channel.

pub mod access_backup;
mod channel;
mod client_settings;
mod connector;
mod control_download;
mod control_socket;
mod ended_program;
pub mod host_key;
mod interactive_command;
mod kept_connection;
mod known_hosts;
mod local;
mod local_command;
mod login;
mod login_keys;
mod login_limiter;
mod marker_scanner;
mod node_facts;
mod node_failure;
pub mod node_lock;
mod openssh;
mod os_release;
pub mod prompts;
mod remote_revision;
mod response_parser;
mod russh;
mod server_key;
mod session;
mod session_context;
mod session_process;
mod session_program;
mod session_response;
mod shell_library;
mod ssh_destination;
mod ssh_errors;
mod ssh_options;
mod sudo_failure;
mod system_probe;
mod system_ssh;
mod target;
mod text_limit;
mod unfinished_work;
mod upload;
mod user_script;

pub use access_backup::{AccessBackup, RollbackStatus};
pub use ended_program::wait_for_ended_programs;
pub use host_key::HostKey;
pub use interactive_command::InteractiveCommand;
pub use local_command::{CommandResult, LocalCommand};
pub use login_limiter::LoginLimiter;
pub use node_facts::{CollectorJob, NodeFacts};
pub use node_failure::{NodeFailure, NodeFailureReason};
pub use node_lock::NodeLock;
pub use os_release::{SystemRelease, find_family, identify_system};
pub use remote_revision::RevisionCache;
pub use session::{NodeSession, ScriptOutput};
pub use session_context::{SessionContext, SessionLog, SessionTimeouts, SudoPassword};
pub use ssh_destination::SshDestination;
pub use system_probe::SystemProbe;
pub use system_ssh::SystemSsh;
pub use target::{LoginPurpose, NodeTarget, PrivilegeEscalation, Transport};
pub use text_limit::ResponseMemory;
pub use user_script::UserScript;
