//! Code that hosts and Terraform share. This crate depends on neither of them.
//!
//! - [`core`]: problems with their places, values, files, digests, paths, patterns;
//! - [`git`]: what git says about a folder and its revisions;
//! - [`http`]: clients for HTTP requests;
//! - [`data`]: YAML layers become one tree, every value remembering its place; secrets;
//! - [`template`]: Jinja, in the dialect of modules and in that of Terraform layers.
//!
//! Begin reading at [`core::Problem`] and [`data::YamlValue`].

#![deny(unsafe_code)]
#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "the folders of tests need not be private"))]

pub mod core;
pub mod data;
pub mod git;
pub mod http;
pub mod template;

#[cfg(test)]
#[allow(dead_code, reason = "each crate uses only some of these helpers")]
#[path = "../../../tests/common/clock.rs"]
mod test_clock;
