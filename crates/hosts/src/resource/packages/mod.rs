//! Packages, repositories, alternatives and Python environments.

pub(super) mod alternative;
mod debconf_answers;
pub mod installed_package;
pub(super) mod late_answers;
pub mod leaving_packages;
pub(super) mod openpgp_key;
pub mod package;
mod package_attributes;
mod package_change;
pub mod package_contents;
pub mod package_graph;
pub(super) mod package_source;
pub mod pruned_package;
pub(super) mod python_environment;
mod python_package;
pub(super) mod repository;
mod repository_key;
mod repository_settings;
pub mod restored_file;
mod tool_rules;
mod tools;
