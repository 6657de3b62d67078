//! Commands of the user, waits, health checks, and the values that programs use.

pub(super) mod command;
mod command_environment;
pub mod command_settings;
mod exclusive_attributes;
pub(super) mod health_check;
pub mod in_force;
pub mod script_failures;
pub mod script_lines;
pub(super) mod unfinished_command;
pub(super) mod wait;
