//! Tests of logins and sessions.

mod fleet_sessions; // sessions with real nodes
mod node_sessions; // sessions with this machine, under each shell
mod node_text_limits; // nodes that print for ever
mod ssh_logins; // logins to an sshd on this machine, beside ssh
