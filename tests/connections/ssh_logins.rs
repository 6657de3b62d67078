//! Logins with the real ssh to a real sshd on this machine's loopback address.

mod built_in_client;
mod destinations;
mod questions;
mod same_as_ssh;
mod ssh_sandbox;
