//! Commands of the user, waits, health checks, and the values that programs use.

pub(super) mod command;
pub mod command_settings;
pub(super) mod health_check;
pub(super) mod in_force;
pub(super) mod probe;
pub mod script_failures;
pub mod script_lines;
pub(super) mod unfinished_command;
pub(super) mod wait;
