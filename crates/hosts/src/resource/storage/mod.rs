//! Volumes, filesystems, mounts and swap.

mod device_fact;
pub(super) mod filesystem;
pub(super) mod mount;
mod mount_attributes;
mod mount_source;
pub mod mounts_below;
mod swap;
pub(super) mod swap_area;
pub(super) mod volume;
