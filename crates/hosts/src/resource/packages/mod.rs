//! Packages, repositories, alternatives and Python environments.

pub(super) mod alternative;
pub mod installed_package;
pub(super) mod openpgp_key;
pub(super) mod package;
pub(super) mod package_source;
pub(super) mod package_tool;
pub(super) mod package_transaction;
pub(super) mod python_environment;
pub(super) mod repository;
mod repository_key;
mod repository_settings;
mod tools;
