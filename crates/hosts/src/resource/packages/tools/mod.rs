//! The package tools, one file for each.

pub mod apk;
pub mod apt;
pub mod dnf;
pub mod pacman;
pub mod zypper;
