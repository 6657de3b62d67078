//! Settings of the machine and its kernel, and its restart.

pub(super) mod hostname;
pub(super) mod kernel_module;
pub(super) mod locale;
pub mod reboot;
pub(super) mod sysctl;
mod sysctl_value;
pub(super) mod timezone;

/// The `normal_name` of a setting that exists once on a machine, such as its time zone. All declarations of the kind share
/// this name, so two different values conflict.
const ONLY_ONE: &str = "of the machine";
