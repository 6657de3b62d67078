//! Terraform and OpenTofu: renders layers, and orders, plans and applies stacks. This crate knows nothing of hosts and
//! never prints.
//!
//! - [`hcl`]: reads Terraform's language;
//! - [`driver`]: the only code that starts Terraform;
//! - [`store`]: runs, locks and drift, in SQLite or PostgreSQL;
//! - [`layer`]: variables and templates become an output folder that Terraform runs in;
//! - [`graph`]: which stacks exist, what each depends on, what a change affects;
//! - [`stacks`]: plans, applies and destroys stacks in order, watches drift;
//! - [`surgery`]: moves resources between states; [`versions`]: which modules and providers are behind.
//!
//! Rendering follows cisco-open/stacks 2.0.21, as measured by a corpus of its results. Deliberate differences are noted
//! in the code. Begin reading at [`layer::render_layer`] and [`graph`].

#![deny(unsafe_code)]
#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "the folders of tests need not be private"))]

pub mod driver;
pub mod graph;
pub mod hcl;
pub mod layer;
pub mod stacks;
pub mod store;
pub mod surgery;
pub mod versions;

#[cfg(test)]
#[allow(dead_code, reason = "each crate uses only some of these helpers")]
#[path = "../../../tests/common/clock.rs"]
mod test_clock;
