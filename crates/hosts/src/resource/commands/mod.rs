//! Commands of the user, waits, and the values that programs use.

pub(super) mod command;
pub mod command_settings;
pub(super) mod in_force;
pub(super) mod wait;
