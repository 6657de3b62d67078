//! Settings of the machine and its kernel, and its restart.

pub(super) mod hostname;
pub(super) mod kernel_module;
pub(super) mod locale;
pub mod reboot;
pub(super) mod sysctl;
mod sysctl_value;
pub(super) mod timezone;

/// The normal name of a setting that a machine has once, so that two declarations with different values conflict.
const ONLY_ONE: &str = "of the machine";
