//! The ways to a node: OpenSSH, the built-in client and local processes, with keys and known hosts.

mod client_settings;
pub(super) mod connector;
mod control_socket;
pub(super) mod ended_program;
pub mod host_key;
mod kept_connection;
mod known_hosts;
pub(super) mod local;
mod login_keys;
pub(super) mod login_limiter;
pub(super) mod openssh;
pub mod prompts;
pub(super) mod russh;
mod server_key;
pub(super) mod ssh_destination;
pub(super) mod ssh_errors;
pub(super) mod ssh_options;
pub(super) mod system_ssh;
