//! Configures hosts: from the data of a workspace to changed nodes. This crate knows nothing of Terraform and never
//! prints.
//!
//! In the order in which data passes through them:
//!
//! - [`library`]: where modules come from: the workspace, or the binary;
//! - [`catalogue`]: layers become one entry per node: role, modules, each module's data;
//! - [`resource`]: what each kind of resource needs to know, how it differs, which operations close the difference;
//! - [`module`]: a module's schema, code and templates turn its data into resources;
//! - [`node`]: connects to a node and speaks with it;
//! - [`plan`]: compares what is wanted with what was found;
//! - [`run`]: applies a plan, checks the result and records it.
//!
//! [`rules`] says what warns, asks or refuses, and [`module_test`] runs the tests of a module.
//! [`install`] downloads the modules of other repositories, and [`built_in_files`] has the stock modules and the shell code.
//!
//! Begin reading at [`catalogue::Catalogue::build`], then [`run`].

#![deny(unsafe_code)]
#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "the folders of tests need not be private"))]

pub mod built_in_files;
pub mod catalogue;
pub mod edition_line;
pub mod install;
pub mod library;
pub mod module;
pub mod module_test;
pub mod node;
pub mod plan;
pub mod resource;
pub mod rules;
pub mod run;

#[cfg(test)]
#[allow(dead_code, reason = "each crate uses only some of these helpers")]
#[path = "../../../tests/common/clock.rs"]
mod test_clock;
