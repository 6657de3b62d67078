//! Commands of the user, and waits.

pub(super) mod command;
pub mod command_settings;
pub(super) mod wait;
